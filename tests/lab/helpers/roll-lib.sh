# roll-lib.sh - what the tests of "vrms roll" share.  A test sets VMS to the number of its VMs.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

REST_LIMIT_S=300

exec </dev/null # No command may ask a question.
status_is() { vrms status --json | jq -e "$1"; } # FILTER
record_has() { is "$(in_node "$ASK" crm_attribute --quiet --query --name "vrms-roll-$1")" "$2"; }
placed() { lab vm list --json | jq -r '.[] | select(.state == "Started") | "\(.name) \(.node)"' | sort; }
vms_on() { placed | sed -n "s/ $1\$//p"; } # NODE
all_run() { is "$(placed | wc -l)" "$VMS"; }
all_boots() { local n; for n in $(seq "$VMS"); do echo "vm$n $(boots "vm$n")"; done; }
reboots() { sed -n 's/.* \(node[0-9]*\) restart, .*/\1/p' "$DIR/log/powerd.log" | paste -s -d ' '; }
arrivals() { # NODE: how many migrations have ended there
	awk -v text="migrated to host $1 in" 'index($0, text) { n++ } END { print n + 0 }' "$DIR"/nodes/*/var/log/pacemaker/pacemaker.log
}

add_vms() {
	local n
	for n in $(seq "$VMS"); do
		lab vm add "vm$n" --param force_stop=true --monitor 60s
	done
	wait_until 300 "all $VMS VMs run" all_run
	at_rest
	for n in $(seq "$VMS"); do
		QUIET=1 wait_until 120 "vm$n has booted" booted_beyond "vm$n" 0
	done
}

# roll STATUS ARGUMENT...: runs "vrms roll", shows its output and keeps it in $said.
roll() {
	local status=0
	said=$(vrms roll "${@:2}" 2>&1) || status=$?
	printf '%s\n' "vrms roll ${*:2}" "$said" | sed 's/^/# /'
	[ "$1" = any ] || same "exit status" "$1" "$status"
}

none_restarted() { # BOOTS: what all_boots has printed before
	local n
	for n in $(seq "$VMS"); do
		QUIET=1 wait_until 120 "vm$n counts on" counts "vm$n" "$(ticks "vm$n")"
	done
	same "boots of the guests" "$1" "$(all_boots)"
}
