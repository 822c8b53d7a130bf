#!/bin/bash
# node-add-remove.sh - vrms node add and remove: hosts are retired, lost and replaced, and no other guest notices.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lab/helpers/old-host.sh
. "$(dirname "$0")/helpers/old-host.sh"

configuration() { in_node node1 cibadmin --query --scope configuration | grep -v last-lrm-refresh; }
votes() { in_node node1 corosync-quorumtool -s | sed -n 's/^\(Expected votes\|Flags\): *//p' | xargs; }
has_no_slot() { vrms doctor --facts | jq -e --arg name "$1" 'all(.vrmsd.beats.slots[]?; .name != $name)'; }
fence_events() { fence_history | grep_or_none -v 'action="on"'; } # without unfencing
keys() {
	local luns
	luns=$(in_node node1 crm_resource --resource san --get-parameter luns)
	grep 'key .*0000000' <(in_node node1 fence_vrms_scsi -o monitor --verbose -l "$luns" 2>&1) # node1 always has one.
}
keys_of() { count_lines "0000000$1\$" keys; } # NODE_ID: how many the LUNs have
is_empty() { ! vm_is vm1 "$1" Started && vm_is vm1 "" Started; }
undisturbed() { same "boots of the guest" 1 "$(boots vm1)"; }

set_up() {
	lab vm add vm1
	wait_until 120 "vm1 runs" vm_is vm1 "" Started
	[ "$(vm_node vm1)" = node3 ] || vrms vm migrate vm1 node3
	vrms plan --apply
	in_node node1 cibadmin --create --scope constraints --xml-text \
		'<rsc_location id="likes" rsc="vm1" node="node3" score="5"/>'
}

# The votes come from the running Corosync.  tests/cli/node_refused.sh has the other refusals.
a_removal_that_costs_the_quorum_is_refused() {
	in_node node1 corosync-quorumtool -e 4
	refused "lose their quorum" vrms node remove node3 --yes
	in_node node1 corosync-quorumtool -e 3
}

a_running_host_is_removed() {
	[ "$(keys_of 3)" -gt 0 ] || fail "node3 has no keys"
	echo "repository = /srv/backup" >"$DIR/nodes/node3/etc/vrms/backup.conf"
	vrms node remove node3 --yes >"$DIR/said"
	same "the answer" "node3 is removed from the cluster." "$(tail -n 1 "$DIR/said")"
	in_node node3 test ! -e /etc/vrms/backup.conf
	undisturbed
	lacks node3 configuration
	contains "votes" "$(votes)" "2 2Node Quorate"
	same "keys of node3" 0 "$(keys_of 3)"
	lacks node3 vrms san show /srv/beat/area
	lacks '^(corosync|pacemakerd|vrmsd)$' in_node node3 ps -e -o comm=
	wait_until 60 "vrmsd has read the freed slot" has_no_slot node3
	lacks '^host\.leftover ' list_findings
	lacks node3 in_node node2 crm_node --list
	same "actions at a time of a pair's second opinion" 1 "$(in_node node1 crm_resource --resource vrms-setup-verdict1-san --get-parameter pcmk_action_limit)"
}

a_failed_addition_changes_nothing() {
	local before program conf=$DIR/nodes/node2/etc/corosync/corosync.conf hosts=$DIR/nodes/node2/etc/hosts
	lab reinstall node3
	before=$(configuration; votes; cat "$conf")
	in_node node3 nft 'table ip wall { chain in { type filter hook input priority 0; ip saddr 10.77.1.2 udp dport 5406 drop; }; }'
	refused "node2: UDP port 5406 of 10.77.1.3 does not answer" vrms node add node3 --yes
	in_node node3 nft delete table ip wall
	cp "$hosts" "$SAN/hosts"
	sed 's/^10.77.0.3/10.77.0.9/' "$SAN/hosts" >"$hosts"
	refused "but 10.77.0.9 on node2" vrms node add node3 --address node3 --address 10.77.1.3 --yes
	cat "$SAN/hosts" >"$hosts"
	in_node node2 mount --bind -o ro /etc/corosync /etc/corosync
	refused "step 4 has failed, and the changes were undone" vrms node add node3 --yes
	in_node node2 umount /etc/corosync
	for program in corosync cibadmin; do
		in_node node3 mount --bind /bin/false "/usr/sbin/$program"
		refused "the changes were undone" vrms node add node3 --yes
		in_node node3 umount "/usr/sbin/$program"
		same "the cluster after $program has failed" "$before" "$(configuration; votes; cat "$conf")"
	done
	same "keys of node3" 0 "$(keys_of 3)"
	lacks node3 vrms san show /srv/beat/area
	undisturbed
}

# shellcheck disable=SC2016 # a script for the node
a_blank_host_is_added_after_a_failure() {
	lab reinstall node3
	printf 'nodelist {\nnode {\nring0_addr: 192.0.2.1\n}\n}\n' >"$DIR/nodes/node3/etc/corosync/corosync.conf"
	refused "another cluster" vrms node add node3 --yes
	rm "$DIR/nodes/node3/etc/corosync/corosync.conf"
	refused "node3 does not have the address 10.77.1.9" vrms node add node3 --address 10.77.0.3 --address 10.77.1.9 --yes
	refused "node3 does not have the address localhost" vrms node add node3 --address 10.77.0.3 --address localhost --yes
	in_node node3 hostname node2
	refused "which Corosync would take for node2" vrms node add node3 --yes
	in_node node3 hostname node3
	in_node node1 crm_attribute --name have-watchdog --update true
	in_node node3 mkdir -p /run/systemd/system
	in_node node3 sh -c '! command -v systemctl || mount --bind /bin/false "$(command -v systemctl)"'
	refused "the cluster uses sbd" vrms node add node3 --yes
	in_node node3 rmdir /run/systemd/system
	in_node node1 crm_attribute --name have-watchdog --update false
	in_node node1 sh -c 'umask 077; echo secret >"/root/backup key"; echo "key_file = \"/root/backup key\"" >/etc/vrms/backup.conf'
	in_node node2 mount --bind /bin/false /usr/bin/virsh
	in_node node1 crm_attribute --name vrms-backups --update /srv/missing
	local said
	! said=$(vrms node add node3 --yes 2>&1) || fail "node3 is admitted without a path for migrations"
	contains "a dead path" "$said" "node3 has joined, but stays in standby: node2: qemu"
	contains "a missing repository" "$said" "Setup has left something to you"
	in_node node1 crm_attribute --name vrms-backups --delete
	in_node node2 umount /usr/bin/virsh
	vrms node add node3 --yes
	same "votes" "3 Quorate" "$(votes)"
	same "the key of the backups" "600 7" "$(in_node node3 stat -c "%a %s" "/root/backup key")"
	contains "the second link" "$(in_node node2 cat /etc/corosync/corosync.conf)" "ring1_addr: 10.77.1.3"
	[ "$(keys_of 3)" -gt 0 ] || fail "node3 has no keys"
	vrms vm migrate vm1 node3
	undisturbed
	lacks '<fence_event ' fence_events
}

a_dead_host_is_replaced_only_after_its_fence() {
	in_node node1 crm_attribute --name maintenance-mode --update true
	in_node node1 crm_resource --wait
	lab reinstall node2
	wait_until 120 "node2 is lost" in_node node1 cibadmin --query --xpath \
		'//node_state[@uname="node2"][@in_ccm="false" or @in_ccm="0"]'
	refused "neither fenced nor stopped" vrms node remove node2 --yes
	refused "neither fenced nor stopped" vrms node add node2 --yes
	in_node node1 crm_attribute --name maintenance-mode --delete
	wait_until 120 "node2 is fenced" in_node node1 cibadmin --query --xpath \
		'//node_state[@uname="node2"][@expected="down"]'
	wait_until 120 "the power of node2 follows" is_off node2
	lab reinstall node2
	vrms node add node2 --yes
	vrms vm migrate vm1 node2
	undisturbed
}

a_dead_host_is_removed() {
	lab power off node3
	wait_until 120 "node3 is fenced" in_node node1 cibadmin --query --xpath \
		'//node_state[@uname="node3"][@expected="down"]'
	wait_until 120 "its heartbeat is old" vrms node remove node3 --dry-run
	vrms node remove node3 --yes
	lacks node3 configuration
	contains "votes" "$(votes)" "2 2Node Quorate"
	undisturbed
}

lab_up -n 3 --vrmsd --san iscsi
run_case set_up "a VM runs on node3"
run_case a_removal_that_costs_the_quorum_is_refused "a removal that would cost the quorum is refused"
run_case a_running_host_is_removed "a running host is removed, and nothing is left of it"
run_case a_running_vm_comes_from_a_single_host "a running VM is imported from the removed host without a reboot"
run_case a_failed_addition_changes_nothing "an addition that is refused or fails leaves the cluster as it was"
run_case a_blank_host_is_added_after_a_failure "a blank host is added, by a second run after a failure"
run_case a_dead_host_is_replaced_only_after_its_fence "a dead host is replaced, but only after its fence"
run_case a_dead_host_is_removed "a dead host is removed"
finish
