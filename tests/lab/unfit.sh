#!/bin/bash
# unfit.sh - the plan follows when a host loses or gains something that a running VM needs.
#
# The pools of huge pages are plain files, and no guest is started with such pages.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

PAGES="<memoryBacking><hugepages><page size='2048'/></hugepages><source type='memfd'/></memoryBacking>"

pool() { # NODE RESERVED FREE
	mkdir -p "$SAN/pages-$1/hugepages-2048kB"
	echo "$2" >"$SAN/pages-$1/hugepages-2048kB/nr_hugepages"
	echo "$3" >"$SAN/pages-$1/hugepages-2048kB/free_hugepages"
}
diagnose() { [ ! -e "$SAN/roll.txt" ] || cat "$SAN/roll.txt"; }
is_recorded() { in_node node1 crm_attribute --query --name vrms-unfit-node2; }

set_up() {
	local node
	for node in node1 node2; do
		pool "$node" 8 8
		in_node "$node" mount --bind /srv/pages-"$node" /sys/kernel/mm/hugepages
		in_node "$node" ip link add dmz type bridge
	done
	lab vm add db --memory 16 --param force_stop=true
	wait_until 120 "db has booted" booted_beyond db 0
	in_node node1 crm_resource --wait --timeout 120s
	[ "$(vm_node db)" = node1 ] || vrms vm migrate --yes db node1
	sed -i "s|</name>|&$PAGES|; s|</devices>|<interface type='bridge'><source bridge='dmz'/></interface>&|" "$SAN/vm/db.xml"
	vrms plan --apply >/dev/null
}

a_stopped_vm_keeps_a_host() {
	lab vm add idle --memory 16 --param force_stop=true
	wait_until 120 "idle has booted" booted_beyond idle 0
	vrms vm stop idle
	sed -i "s|</devices>|<interface type='bridge'><source bridge='spare'/></interface>&|" "$SAN/vm/idle.xml"
	vrms checkup
	exits_with "$NO_SUCH_OBJECT" is_recorded
	in_node node1 ip link add spare type bridge
	vrms checkup
	contains "the record" "$(is_recorded)" idle
	lab vm remove idle
	vrms checkup
}

add_refuses() {
	echo "<domain type='qemu'><name>new</name><memory unit='MiB'>16</memory>$PAGES
		<os><type arch='x86_64' machine='q35'>hvm</type></os></domain>" >"$SAN/new.xml"
	pool node2 7 7
	refused "node2: the VM needs 8 huge pages of 2.0 MiB, but 7 are reserved" vrms vm add /srv/new.xml --no-start
	pool node2 8 3
	refused "but 3 are free" vrms vm add /srv/new.xml --dry-run
}

pages_are_followed() {
	pool node1 8 0
	pool node2 8 0
	refused "db cannot start on node2: " vrms doctor
	wait_until 180 "vrmsd has recorded it" is_recorded
	refused "node2 as a host for db" vrms plan
	pool node2 8 8
	vrms checkup
	vrms plan >/dev/null
}

a_bridge_is_followed() {
	in_node node2 ip link delete dmz
	vrms checkup
	refused "node2 lacks something that db needs" vrms drain node1 --dry-run
	same "the host of db" node1 "$(vm_node db)"
}

# The running domain has no card on that bridge, as the fresh check of the drain finds.
a_possible_drain_is_made() {
	pool node1 8 8 # A VM that leaves frees its pages.
	vrms drain node1 >/dev/null
	same "the host of db" node2 "$(vm_node db)"
	same "boots of db" 1 "$(boots db)"
}

# The record keeps db from node2, where it has to return in the second turn.  The periodic checkup is
# switched off, so that only the roll can renew the record.
a_roll_renews_the_record() {
	local node
	for node in node1 node2; do
		echo 'doctor_interval = 0' >>"$DIR/nodes/$node/etc/corosync/vrmsd.conf"
		in_node "$node" kill -HUP "$(in_node "$node" pgrep -ox vrmsd)"
	done
	sed -i "s|$PAGES||; s|<interface type='bridge'><source bridge='dmz'/></interface>||" "$SAN/vm/db.xml"
	vrms undrain node1 >/dev/null
	in_node node1 crm_attribute --set-name vrms-plan-unfit --name vrms-unfit-node2 --update db
	in_node node1 setsid --fork sh -c 'exec vrms roll node2 node1 --accept-risk </dev/null >/srv/roll.txt 2>&1'
	wait_until 120 "db has left node2" vm_is db node1 Started
	wait_until 300 "db is back" is_back
	same "boots of db" 1 "$(boots db)"
}
is_back() { in_node node2 virsh domstate db | grep running; }

[ -d /sys/kernel/mm/hugepages ] || skip_all "this kernel has no huge pages"
lab_up --nodes 2 --vrmsd --boot-delay 1s
run_case set_up "a VM runs, and its definition asks for huge pages and a bridge"
run_case a_stopped_vm_keeps_a_host "a stopped VM is kept only from hosts that are worse than another"
run_case add_refuses "vm add refuses a VM for which a host has too few huge pages"
run_case pages_are_followed "the plan counts on a host only while it has free pages"
run_case a_bridge_is_followed "a drain is not planned onto a host without the VM's bridge"
run_case a_possible_drain_is_made "the record does not prevent a migration that can succeed"
run_case a_roll_renews_the_record "a roll moves the VM to a host that has become fit during its turn"
finish
