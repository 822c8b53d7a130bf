#!/bin/bash
# long-actions.sh - a power cut in a quiet cluster, during another VM's migration, and during another
# guest's shutdown: seconds until the lost VM has booted elsewhere.  Left alone, the migration and the
# shutdown would each take a minute or more.
# usage: long-actions.sh [--rounds N] [--json]
#        (set by "make bench": VRMS_LAB_STAGE, VRMS_BENCH_DIR)
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lab/lib.sh"
# shellcheck source=tests/lab/helpers/long-actions-lib.sh
. "$(dirname "$0")/../lab/helpers/long-actions-lib.sh"
: "${VRMS_BENCH_DIR:?is not set; run \"make bench\"}"

TOKEN_MS=1000 LATER_MS_MAX=3000
rounds=3 json=""
while [ $# -gt 0 ]; do
	case $1 in
	--rounds) rounds=$2; shift ;;
	--json) json=yes ;;
	*) sed -n 's/^# usage: /usage: /p' "$0" >&2; exit 2 ;;
	esac
	shift
done
results=$(mktemp)
trap 'rm -f "$results"; take_down >&2' EXIT

# The VM "busy" runs on the DC, and the VM "lost" on the node whose power is cut.  Each of these
# functions calls cut_power once, in the middle of its action.
during_nothing() { cut_power; }
during_migration() {
	slow_migrations_to "$spare"
	in_node "$ASK" crm_resource --resource busy --move --node "$spare" >/dev/null 2>&1
	wait_until 60 "busy migrates" is_copying busy "$ASK"
	cut_power
	fast_migrations_to "$spare"
	wait_until 120 "busy has migrated after all" vm_is busy "$spare" Started
	wait_until 60 "the cluster is idle" is_idle
	in_node "$ASK" crm_resource --resource busy --clear >/dev/null
}
during_shutdown() {
	order_guest busy deaf
	in_node "$ASK" vrms vm stop --yes busy &
	wait_until 60 "busy is being shut down" is_shutting_down busy
	cut_power
	in_node "$ASK" virsh -q destroy busy # the rest of its minute shows nothing
	wait $! || fail "vrms vm stop has failed"
	in_node "$ASK" vrms vm start --yes busy
}

cut_power() {
	local ms
	sleep 1
	ms=$("$VRMS_BENCH_DIR/wait_boots" 180000 "$SAN/disk/lost.raw" -- "$PROGRAM" --lab "$LAB" power off "$victim" |
		awk '$1 ~ /^[0-9]+$/ { print $1 }') || fail "the lost VM has not come back"
	say "during $action: $ms ms"
	echo "$action $ms" >>"$results"
}

measure() {
	local name
	lab_up -n 3 --token $TOKEN_MS
	for name in busy lost; do
		lab vm add $name --deadline 60s || fail "no VM $name"
		wait_until 90 "$name runs" vm_is $name "" Started
	done
	for _ in $(seq "$rounds"); do
		for action in nothing migration shutdown; do
			ASK=$(dc_node)
			read -r victim spare <<<"$(other_nodes "$ASK")"
			put_on busy "$ASK"
			put_on lost "$victim"
			"during_$action"
			lab power on "$victim"
			online 90 || fail "$victim has not come back"
		done
	done
}

measure >&2
figures=$(jq -R -n --argjson token $TOKEN_MS '[inputs | split(" ")] | group_by(.[0]) |
	map({key: .[0][0], value: (map(.[1] | tonumber) | sort)}) | {token_ms: $token, running_ms: from_entries}' <"$results")
if [ -n "$json" ]; then
	echo "$figures"
	exit
fi
printf 'A power cut, three nodes, token %s ms, %s cuts each; s until the lost VM runs\n\n' $TOKEN_MS "$rounds"
printf '%-18s %8s %8s %8s %8s\n' during least median most later
jq -r '.running_ms as $all | def median: .[length / 2 | floor];
	("nothing", "migration", "shutdown") | [., ($all[.] | first, median, last, median - ($all.nothing | median))] | @tsv' <<<"$figures" |
	awk -v most=$LATER_MS_MAX '
		{ printf "%-18s %8.2f %8.2f %8.2f %+8.2f\n", $1, $2 / 1000, $3 / 1000, $4 / 1000, $5 / 1000; late += $5 > most }
		END { printf "\nasked: at most %d s later: %s\n", most / 1000, late ? "NOT REACHED" : "reached" }'
