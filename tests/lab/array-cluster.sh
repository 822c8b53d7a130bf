#!/bin/bash
# Six VMs write while the array is busy, silent, and restarts with and without its keys; a fenced
# host stays out through that, and a host that boots without its storage comes in later.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
. "${srcdir:-.}/tests/lab/lib.sh"

type tgtd >/dev/null 2>&1 || skip_all "tgtd is not installed"
compgen -G '/usr/lib/*/qemu/block-iscsi.so' >/dev/null || skip_all "QEMU has no iscsi:// (Debian package: qemu-block-extra)"

VMS=(vm1 vm2 vm3 vm4 vm5 vm6)
LUN=iscsi://10.77.2.254/iqn.2026-01.local.vrms-lab:$LAB/1
lives() { for vm in "${VMS[@]}"; do record "$vm" | cut -d' ' -f1,3; done | xargs; } # boots, failed writes
key_is() { [ "$(in_node node1 fence_vrms_scsi -o status -n "$1" -l "$LUN" 2>/dev/null)" = "Status: $2" ]; }
log_lines() { grep -h "$1" "$DIR"/nodes/*/var/log/{pacemaker/pacemaker.log,libvirt/qemu/*.log}; } # PATTERN
logged() { # PATTERN
	QUIET=1 wait_until 90 "a log says: $1" log_lines "$1"
	say "$(log_lines "$1" | tail -n 1)"
}
diagnose() { grep -E 'fence_vrms_scsi +\[|SanLun\(|^vrms:|error: ' "$DIR"/nodes/*/var/log/{pacemaker/pacemaker.log,libvirt/qemu/*.log} | sed "s,^$DIR/nodes/,# ,"; }
all_write() {
	local vm start
	local -A before
	start=$(now_ms)
	for vm in "${VMS[@]}"; do before[$vm]=$(ticks "$vm"); done
	for vm in "${VMS[@]}"; do QUIET=1 wait_until 90 "$vm writes" counts "$vm" $((before[$vm] + 1)); done
	say "all have written twice more after $(seconds $(($(now_ms) - start)))"
}
costs_no_vm() { # EVENT DURATION
	local before
	before=$(lives)
	lab array "$@"
	all_write
	same "boots and failed writes" "$before" "$(lives)"
	lacks fail-count in_node node1 cibadmin -Q -o status
}

set_up() {
	online 90
	in_node node1 crm_attribute --name no-quorum-policy --update freeze
	in_node node1 cibadmin --create --scope resources --xml-text "<clone id='storages'>
		<primitive id='storage' class='ocf' provider='vrms' type='SanLun'><instance_attributes id='s'>
		<nvpair id='s1' name='luns' value='$LUN'/><nvpair id='s2' name='register' value='false'/>
		<nvpair id='s3' name='publish' value='false'/></instance_attributes>
		<operations><op id='s4' name='monitor' interval='5s' timeout='20s'/></operations></primitive></clone>"
	for vm in "${VMS[@]}"; do lab vm add "$vm"; done
	all_write
}

case_busy() {
	costs_no_vm busy 10s
	logged 'SanLun.*after a wait of.*busy'
	logged '^vrms:.*after a wait of.*busy'
}
case_silent() {
	costs_no_vm silent 25s
	logged 'SanLun.*waiting for up to.*no answer'
}
case_restart() {
	costs_no_vm restart 3s
	logged '^vrms:.*after a wait of'
}
case_forget() {
	costs_no_vm forget 3s
	logged 'had forgotten the key'
}

# The host sleeps through its fence and the array's loss of memory, so nothing tells it of either.
case_fenced() {
	local vm old=()
	for vm in "${VMS[@]}"; do vm_absent_from "$vm" node3 || old+=("$vm"); done
	[ ${#old[@]} -gt 0 ] || fail "node3 has no VM"
	lab bmc node3 dead
	lab freeze node3
	for vm in "${old[@]}"; do wait_until 90 "$vm runs elsewhere" booted_beyond "$vm" 1; done
	lab partition node3
	lab array restart
	key_is node3 OFF || fail "node3 is in after a restart of the array"
	lab array forget
	lab thaw node3
	written() { for vm in "${old[@]}"; do in_node node3 virsh domblkstat "$vm" vda | grep wr_req; done | xargs; }
	all_write
	before=$(written)
	for _ in $(seq 40); do
		for vm in "${old[@]}"; do same "the boot that writes to the disk of $vm" 2 "$(boots "$vm")"; done
		sleep 0.2
	done
	same "writes of the old copies" "$before" "$(written)"
	key_is node3 OFF || fail "node3 has let itself in"
	logged 'not registered again while'
}

waits() { in_node node1 cibadmin -Q -o status | grep 'name="vrms-storage" value="waiting"'; }
is_back() (lacks 'name="(standby|vrms-storage)"' in_node node1 cibadmin -Q -o status)
# The key leaves the first LUN early in a fence.  The fence device switches the power off after the
# last LUN, in the background, and would hit a node3 that has been switched on meanwhile.
fence_is_over() {
	local node
	in_node node1 cibadmin --query --xpath "//node_state[@uname='node3'][@expected='down']" || return
	for node in node1 node2; do
		has_no_process "$node" -f "[f]ence_vrms_lab -o off" || return
	done
}
case_boot_without_storage() {
	local host before
	lab bmc node3 alive
	lab power off node3
	lab heal
	wait_until 90 "node3 is fenced" key_is node3 OFF
	wait_until 90 "its fence is over" fence_is_over
	lab power on node3
	lab unplug node3 san
	wait_until 90 "node3 waits in standby" waits
	host=$(vm_node vm1) before=$(boots vm1)
	in_node "$host" kill -KILL "$(qemu_pid vm1 "$host")"
	wait_until 60 "vm1, killed on $host, runs again" booted_beyond vm1 "$before"
	lab plug node3 san
	wait_until 60 "node3 has its key" key_is node3 ON
	wait_until 60 "node3 has left standby" is_back
}

lab_up --san iscsi --token 3000
run_case set_up "six VMs write to their LUNs"
run_case case_busy "busy for 10 s"
run_case case_silent "silent for 25 s"
run_case case_restart "a restart with the keys"
run_case case_forget "a restart without the keys"
run_case case_fenced "a fenced host stays out through both"
run_case case_boot_without_storage "a host without its storage holds nobody up, and gets its key later"
finish
