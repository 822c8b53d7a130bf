#!/bin/bash
# The last of two hosts goes off although its dead peer cannot be fenced.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for a shell in a node
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

is_off() { lab power status "$1" | matches -w off; }
is_lost() { in_node node1 vrms status --json | jq -e 'any(.hosts[]; .state == "lost")'; }

set_up() {
	# No command of this test may reach the machine's own systemctl.
	in_node node1 sh -c 'grep -q vrms-lab-init "$(command -v systemctl)"'
	lab vm add db
	wait_until 120 "db runs" booted_beyond db 0
	[ "$(vm_node db)" = node1 ] || in_node node1 vrms vm migrate --yes db node1
	in_node node1 crm_resource --wait --timeout 120s
}

# node1 keeps quorum, so its Pacemaker would wait 20 minutes for the fence before it stops.
peer_is_dead() {
	local before
	before=$(boots db)
	lab bmc node2 dead
	lab power off node2
	wait_until 120 "node2 is lost" is_lost
	contains "the output" "$(in_node node1 timeout 300 vrms site off --yes)" "db is off on node1"
	wait_until 240 "node1 is off" is_off node1
	lab bmc node2 alive
	lab power on node1 node2
	wait_until 240 "db runs again" booted_beyond db "$before"
	in_node node1 crm_resource --wait --timeout 120s
	same "boots of db" $((before + 1)) "$(boots db)"
}

lab_up --nodes 2 --vrmsd
run_case set_up "a VM runs on node1"
run_case peer_is_dead "the host powers off without the fence, and the VM returns"
finish
