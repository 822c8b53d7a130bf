#!/bin/bash
# one-way.sh - a loss is dated rightly although Corosync delivers the new ring late.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

is_attached() { in_node "$1" vrms status --json | jq -e '.attached and .quorate'; }
# Corosync may leave out either end of the broken path.
find_lost() {
	[[ $(cat "$DIR"/nodes/node2/var/log/corosync/*) =~ Members\ left:\ (1\ )?([13]) ]] && lost=node${BASH_REMATCH[2]}
}
lost_ms() { in_node node2 vrms failovers --json | jq -e --arg lost "$lost" '[.. | objects | select(.host == $lost) | .at_ms] | max'; }

# The others cannot synchronize their ring until the host that they have left out is off.
late_ring() {
	local left_ms lost
	wait_until 60 "vrmsd is in the ring" is_attached node2
	in_node node3 nft "table ip deaf { chain in { type filter hook input priority 0;
		ip saddr { 10.77.0.1, 10.77.1.1 } drop; }; }"
	wait_until 60 "a ring has formed without node1 or node3" find_lost
	left_ms=$(now_ms)
	sleep 10 # is the length of the outage
	lab power off "$lost"
	wait_until 120 "the loss is reported" lost_ms
	in_node node2 vrms failovers
	[ "$(lost_ms)" -le $((left_ms + 2000)) ] || fail "the loss is dated $(($(lost_ms) - left_ms)) ms after the ring"
}

lab_up -n 3 --vrmsd --token 1000
run_case late_ring "a host that does not hear another one is lost from the beginning of that outage"
finish
