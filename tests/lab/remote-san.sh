#!/bin/bash
# A remote host is fenced at the storage while its power controller is dead.  SanLun lets it in,
# because Pacemaker runs no fence agent there.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lab/helpers/remote-lib.sh
. "$(dirname "$0")/helpers/remote-lib.sh"

luns() { in_node node1 crm_resource --resource san --get-parameter luns; }
scsi() { in_node "$1" fence_vrms_scsi --luns "$(luns)" "${@:2}"; } # HOST WORD...
key_of() { scsi "$1" -o list | grep "^$2,"; }                     # HOST TARGET
has_no_qemu() { has_no_process node2 -f guest=one,; }

set_up() {
	wait_until 120 "the ring knows the key of a remote host" key_of node1 node2
	same "the key as the host itself has it" "$(key_of node1 node2)" "$(key_of node2 node2)"
	in_node node1 crm configure primitive storage ocf:vrms:SanLun params "luns=$(luns)" \
		op monitor interval=10s timeout=60s op start timeout=60s op stop timeout=60s
	in_node node1 crm configure clone storages storage meta interleave=true
	wait_until 180 "node2 has its key" scsi node1 -o status -n node2
	wait_until 180 "node3 has its key" scsi node1 -o status -n node3
	lab vm add one --on node2 --on node3
	in_node node1 crm configure order storage-first Mandatory: storages one
	in_node node1 crm configure colocation with-storage inf: one storages
	wait_until 180 "the VM runs on node2" vm_is one node2 Started
	wait_until 120 "its guest writes" booted_beyond one 0
	wait_until 60 "vrmsd watches the key" in_node node2 pgrep -x fence_vrms_scsi
}

fenced() {
	local boots
	at_rest
	boots=$(boots one)
	lab bmc node2 dead
	lab partition node2
	wait_until 240 "the VM starts anew" booted_beyond one "$boots"
	wait_until 60 "the old copy ends" has_no_qemu
	lab heal
	contains "its key" "$(scsi node1 -o status -n node2 2>&1)" OFF
	in_node node2 test -e /run/vrms/shut-out
}

rebooted() {
	lab bmc node2 alive
	lab power off node2
	lab power on node2
	reconnect node2
	wait_until 240 "node2 has its key again" scsi node1 -o status -n node2
}

lab_up -n 1 --remotes 2 --san iscsi --vrmsd
run_case set_up "SanLun registers the keys of remote hosts, and a guest writes"
run_case fenced "a remote host that is fenced at the storage ends its VM"
run_case rebooted "it is let in again after a reboot"
finish
