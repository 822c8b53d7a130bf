#!/bin/bash
# self-stop.sh - a host that the storage shuts out, and whose power controller is dead.
# SPDX-License-Identifier: GPL-2.0-or-later
. "$(dirname "$0")/lib.sh"

has_no_qemu() { has_no_process "$1" -f "guest=$2,"; } # NODE VM
is_let_in() { in_node "$1" test ! -e /run/vrms/shut-out; }
goes_on() { # BOOTS
	wait_until 30 "the VM counts" counts one $(($(ticks one) + 2))
	same "boots" "$1" "$(boots one)"
}
note_host() {
	wait_until 60 "the VM runs" vm_is one "" Started
	wait_until 30 "and counts" booted_beyond one 0
	HOST=$(vm_node one) BOOTS=$(boots one)
	lab bmc "$HOST" dead
}
comes_back() {
	wait_until 90 "$HOST is unfenced without a reboot" is_let_in "$HOST"
	goes_on $((BOOTS + 1))
}

silent() {
	note_host
	lab unplug "$HOST" san
	sleep 3
	lab plug "$HOST" san
	goes_on "$BOOTS"
}

# When a fence device changes, Pacemaker unfences all hosts again and restarts their VMs.  So no VM runs then.
returned() {
	make_opinion_patient vrms-setup-verdict{1-san,2-fence}
	lab vm add one
	note_host
	lab partition node1
	wait_until 60 "a fence is asked for" has_more_opinions 0 asked
	lab heal
	wait_until 120 "the second opinion refuses it" has_more_opinions 0 refused
	online 60
	in_node node1 crm_resource --wait --timeout 120s
	goes_on "$BOOTS"
	lacks "perform 'off' .* using (san|fence)" cat "$DIR"/nodes/*/var/log/pacemaker/pacemaker.log
	lab vm remove one
	end_patience vrms-setup-verdict{1-san,2-fence}
}

lun_is_reused() {
	lab vm add heir --files-only
	prints_nothing record heir
	lab vm remove heir
}

parted() {
	note_host
	in_node "$HOST" virsh -q create /dev/stdin \
		<<<'<domain type="qemu"><name>own</name><memory unit="MiB">8</memory><os><type>hvm</type></os></domain>'
	lab unplug "$HOST" guests # so it loses
	lab partition "$HOST"
	wait_until 60 "the VM starts anew" booted_beyond one "$BOOTS"
	has_no_qemu "$HOST" one || fail "the old copy lives"
	in_node "$HOST" virsh -q destroy own || fail "the host's own VM was ended"
	contains "its story" "$(in_node "$HOST" vrms explain vm one)" "the storage has shut this host out"
	sleep 8 # its new Pacemaker has quorum, and wants to fence the winner
	contains "its status" "$(in_node "$HOST" vrms status 2>&1)" "shut this host out"
	lab heal
	comes_back
}

woken() {
	note_host
	lab freeze "$HOST"
	wait_until 60 "the VM starts anew" booted_beyond one "$BOOTS"
	lab thaw "$HOST"
	wait_until 10 "the old copy ends" has_no_qemu "$HOST" one
	comes_back
}

recover() {
	lab heal
	lab power off node1 node2
	lab power on node1 node2
	online 120
}

lab_up -n 2 --san iscsi --vrmsd --token 1000
run_case returned "a host that returns in time is spared by both levels"
run_case lun_is_reused "the LUN of a removed VM has no boots when the next VM gets it"
lab vm add one
lab vm order one deaf
run_case silent "storage that is silent ends no VM"
run_case woken "a host that wakes up costs no second outage"
run_case parted "the loser of two ends its VMs, spares its own, and stays out until it joins"
finish
