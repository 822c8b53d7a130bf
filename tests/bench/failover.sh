#!/bin/bash
# failover.sh - the time from a power cut to the fence and to the last of six VMs, beside its limit.
# usage: failover.sh [--nodes 3..32] [--cuts N] [--token MS] [--json]   (default: 8 cuts, at 3 and at 8 hosts)
#        (set by "make bench": VRMS_LAB_STAGE, VRMS_BENCH_DIR)
#
# Each size of cluster gets two labs, one after the other:
#   1. VRMS.  vrmsd chooses the token; one cut is made at that token and one at Corosync's default (--token
#      skips this).  For the other cuts this script sets that token, because vrmsd would keep the default for
#      a minute after each boot of a host.
#   2. The limit has the same token and cluster properties, but Dummy resources, no vrmsd and no second
#      opinion.  After each cut, "virsh create" starts all six VMs at once where the Dummies have gone.
# All six resources run on the host that is cut.  Above four hosts the VMs are Dummies in every lab, and only
# the time to the fence is reported.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lab/lib.sh"
# shellcheck source=tests/bench/failover-lib.sh
. "$(dirname "$0")/failover-lib.sh"
: "${VRMS_BENCH_DIR:?is not set; run \"make bench\"}"
set -e

sizes=(3 8) cuts=8 given_token="" json=() vms=(vm{1..6})
usage() {
	sed -n 's/^# usage: /usage: /p' "$0" >&2
	exit 2
}
while [ $# -gt 0 ]; do
	case $1 in
	--nodes) [ "$2" -ge 3 ] || usage; sizes=("$2"); shift ;;
	--cuts) cuts=$2; shift ;;
	--token) given_token=$2; shift ;;
	--json) json=(--json) ;;
	*) usage ;;
	esac
	shift
done
results=$(mktemp)
trap 'rm -f "$results"; take_down >&2' EXIT

has_vms() { [ "$hosts" -le 4 ]; }

add_dummy() { # NAME
	cib_modify resources <<-EOF
		<resources><primitive id="$1" class="ocf" provider="pacemaker" type="Dummy">
		<operations><op id="$1-monitor" name="monitor" interval="10s" timeout="30s"/></operations>
		</primitive></resources>
	EOF
}

# build SIDE OPTION...: starts a lab with six resources.
build() {
	local name
	if has_vms; then lab_up -n "$hosts" "${@:2}"; else lab_up -n "$hosts" --no-libvirt "${@:2}"; fi
	ASK=node1 victim=""
	default_token=$(tokens node1)
	if [ "$1" = vrms ]; then
		# The DC halves this limit for a host whose load it has not heard of (throttle_get_job_limit() of
		# Pacemaker).  The default of two processors would then delay starts in some cuts and not in others.
		in_node "$ASK" crm_attribute --name node-action-limit --update 16
		properties=$(in_node "$ASK" cibadmin --query --scope crm_config)
	else
		in_node "$ASK" cibadmin --replace --scope crm_config --xml-text "$properties"
	fi
	for name in "${nodes[@]}"; do
		! has_vms || in_node "$name" virsh domcapabilities >/dev/null # libvirt probes QEMU only once.
	done
	for name in "${vms[@]}"; do
		if has_vms && [ "$1" = vrms ]; then
			lab vm add "$name"
		else
			! has_vms || lab vm add "$name" --files-only
			add_dummy "$name"
		fi
	done
}

# Prints the milliseconds that "virsh create" takes for all VMs at once, placed as in the EVENTS of a cut.
time_virsh() { # EVENTS
	local node names times
	# shellcheck disable=SC2016 # for the node's shell
	times=$(
		jq -rs 'map(select(.event == "vm_started" and (.subject | startswith("vm")))) | group_by(.node)[]
			| "\(.[0].node) \(map(.subject) | join(" "))"' <<<"$1" | while read -r node names; do
			in_node "$node" bash -ec 'echo "$EPOCHREALTIME"
				for vm in $0; do virsh -q create "/srv/vm/$vm.xml" >&2 & pids+=($!); done
				for pid in "${pids[@]}"; do wait "$pid"; done
				echo "$EPOCHREALTIME"' "$names" </dev/null || echo failed &
		done
	)
	[[ $times != *failed* ]] || return 1
	jq -s '(max - min) * 1000 | round' <<<"$times"
}

destroy_vms() {
	local node
	for node in $(others "$victim"); do
		in_node "$node" sh -c 'virsh -q list --name | xargs -r -n 1 -P 0 virsh -q destroy'
	done
}

# cut SIDE: cuts the victim's power and appends one line to the results.
cut() {
	local events virsh_ms=null token dc
	ASK=$(others "$victim" | head -n 1)
	dc=$(find_dc)
	token=$(tokens "${nodes[@]}")
	events=$("$VRMS_BENCH_DIR/cut_power" "$LAB" "$victim" "${vms[@]}")
	if has_vms && [ "$1" = limit ]; then
		virsh_ms=$(time_virsh "$events")
		destroy_vms
	fi
	jq -cs --arg side "$1" --arg victim "$victim" --arg dc "$dc" \
		"{hosts: $hosts, has_vms: $(has_vms && echo true || echo false), side: \$side, victim: \$victim,
		  dc: (\$victim == \$dc), token_ms: $token, virsh_ms: $virsh_ms, events: .}" <<<"$events" >>"$results"
	say "$1: $victim cut, DC $dc, token $token ms: $(jq -rs 'map(select(.event == "fenced"))[0].ms' <<<"$events") ms" \
		"to the fence, $(jq -s '.[-1].ms' <<<"$events") ms in all, virsh $virsh_ms"
}

# vrmsd shortens the token in steps.  It has arrived when all hosts have had one value for eight seconds.
is_tuned() {
	token=$(tokens "${nodes[@]}")
	[ "$token" -lt "$default_token" ] && sleep 8 && [ "$(tokens "${nodes[@]}")" = "$token" ]
}

has_default_token() { [ "$(tokens "$@")" = "$default_token" ]; } # NODE...

# shellcheck disable=SC2046 # one word for each host
find_token() {
	prepare 1
	wait_until 300 "vrmsd has chosen the token" is_tuned
	cut tuned
	stop_tuning $(others "$victim")
	wait_until 60 "the default token is back" has_default_token $(others "$victim")
	prepare 1
	cut default
}

for hosts in "${sizes[@]}"; do
	mapfile -t nodes < <(seq -f 'node%g' "$hosts")
	token=$given_token
	build vrms --vrmsd
	if [ -z "$token" ]; then find_token; else stop_tuning "${nodes[@]}"; fi
	cut_in_turns vrms
	build limit
	cut_in_turns limit
done >&2
"$(dirname "$0")/failover_report.py" "${json[@]}" <"$results"
