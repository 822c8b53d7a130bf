#!/bin/bash
# two-nodes.sh - two hosts lose sight of each other, and a power switch takes 5 s: exactly one goes off.
#
# VRMS_PAIR_CUTS: how often the host with the broken guests' network has to lose; without it 1.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for the shell in the node
. "$(dirname "$0")/lib.sh"

one_is_off() { is_off node1 || is_off node2; }
both_beat() {
	in_node "$1" vrms status --json | jq -e '[.beats.slots[] | select(.state == "fresh")] | length == 2'
}
diagnose() {
	tail -n 8 "$DIR/log/powerd.log"
	grep -hE '"(claim|verdict|fence|ring)"' "$DIR"/nodes/*/var/log/vrms/*.jsonl |
		jq -r '"# \(.wall) \(.node) \(.event) \(.state // .members) \(.text // "")"' | sort | tail -n 30
}

# BETTER runs the VM, LESSER nothing.
whole() {
	local node
	lab heal
	lab power on node1 node2 >/dev/null
	online 120
	for node in node1 node2; do
		lab bmc "$node" 5s
		lab plug "$node" guests
		QUIET=1 wait_until 60 "$node sees both beats" both_beat "$node"
	done
	QUIET=1 wait_until 60 "the VM runs" vm_is duo "" Started
	BETTER=$(vm_node duo)
	LESSER=$(node_of_others "$BETTER")
}

orders() { grep -c "Requesting that $1 perform 'off' .* using fence" "$DIR/nodes/$1/var/log/pacemaker/pacemaker.log" || :; }

# cut_is_won_by NODE [ORDERS]: the loser has given so many orders, so none is on its way.
cut_is_won_by() {
	local loser before
	loser=$(node_of_others "$1")
	before=$(orders "$loser")
	lab partition node1
	wait_until 90 "one host is off" one_is_off
	is_off "$loser" || fail "$1 is off, not $loser"
	QUIET=1 wait_until 60 "the VM runs on $1" vm_is duo "$1" Started
	same "orders of $loser" $((before + ${2:-0})) "$(orders "$loser")"
}

broken_cable() {
	for _ in $(seq "${VRMS_PAIR_CUTS:-1}"); do
		whole
		lab unplug "$BETTER" guests
		cut_is_won_by "$LESSER"
	done
}
more_vms() { whole; cut_is_won_by "$BETTER"; }
member() { whole; in_node "$BETTER" stonith_admin --fence "$LESSER" --timeout 60; is_off "$LESSER"; }
# The case before has left one host.  Pacemaker would take the second opinion's success for the fence.
own_fence() {
	local node=node1
	! is_off node1 || node=node2
	is_off "$(node_of_others "$node")" || fail "both hosts are on"
	! in_node "$node" stonith_admin --fence "$node" --timeout 60 || fail "$node is on, and counts as fenced"
	contains "the verdict" "$(in_node "$node" vrms events --json --since 5min)" VERDICT_OWN_FENCE
}
dead_device() { whole; lab bmc "$LESSER" dead; cut_is_won_by "$LESSER" 1; }
no_vrmsd() { whole; in_node "$BETTER" sh -c 'kill -KILL $(pidof vrmsd)'; cut_is_won_by "$LESSER"; }
no_san() {
	whole
	in_node "$BETTER" sh -c 'mount -t tmpfs gone /srv/beat && kill -KILL $(pidof vrmsd) && sleep 1 &&
		setsid --fork vrmsd -c /etc/corosync/vrmsd.conf </dev/null >/dev/null 2>&1'
	cut_is_won_by "$LESSER"
}

lab_up -n 2 --vrmsd --token 900
lab vm add duo
in_node node1 crm_resource --resource fence --set-parameter pcmk_off_timeout --parameter-value 10s >/dev/null
run_case broken_cable "the host whose guests' network works wins"
run_case dead_device "the better host cannot fence: the other one has its turn"
run_case no_vrmsd "a host that cannot claim waits"
run_case no_san "a host that cannot read the claims waits"
run_case more_vms "else the host with more VMs wins"
# If the host leaves the ring before an admin's fence is confirmed, Pacemaker fences it again.  So it stays off.
run_case member "an admin can fence a member"
run_case own_fence "the last host does not report its own fence and stay on"
finish
