#!/bin/bash
# The last of two hosts goes off although its dead peer cannot be fenced, and a site returns before its storage.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for a shell in a node
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

is_lost() { in_node node1 vrms status --json | jq -e 'any(.hosts[]; .state == "lost")'; }

set_up() {
	# No command of this test may reach the machine's own systemctl.
	in_node node1 sh -c 'grep -q vrms-lab-init "$(command -v systemctl)"'
	lab vm add db
	wait_until 120 "db runs" booted_beyond db 0
	in_node node1 crm_resource --wait --timeout 120s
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

start_failures_are() { [ "$(in_node node1 cibadmin --query | grep -c "name=\"fail-count-$1#start")" = "$2" ]; }
has_started() { [ -n "$(vm_node "$1")" ]; }

# db waits behind a resource for its storage, and web lacks its own disk.
storage_boots_last() {
	local before
	mkdir "$SAN/nas"
	truncate -s 16M "$SAN/nas/lun" "$SAN/nas/web.raw"
	in_node node1 vrms vm add web --memory 32M --disk /srv/nas/web.raw --param force_stop=true
	in_node node1 cibadmin --create --scope resources --xml-text '<clone id="luns">
		<primitive id="lun" class="ocf" provider="vrms" type="SanLun"><instance_attributes id="lun-i">
		<nvpair id="lun-p" name="paths" value="/srv/nas/lun"/></instance_attributes></primitive></clone>'
	in_node node1 crm_resource --wait --timeout 120s
	in_node node1 cibadmin --create --scope constraints --xml-text '<rsc_order id="db-after" first="luns" then="db"/>'
	in_node node1 crm_resource --wait --timeout 120s
	wait_until 60 "the CIB is saved" in_node node1 grep -q db-after /var/lib/pacemaker/cib/cib.xml
	before=$(boots db)
	lab power off node1 node2
	mv "$SAN/nas" "$SAN/away"
	lab power on node1 node2
	wait_until 240 "web has failed on both hosts" start_failures_are web 2
	wait_until 240 "lun has failed on both hosts" start_failures_are lun 2
	mv "$SAN/away" "$SAN/nas"
	wait_until 240 "db runs again" booted_beyond db "$before"
	wait_until 240 "no host bars web" start_failures_are web 0
	wait_until 240 "web runs again" has_started web
	same "fences" 0 "$(fence_count)"
}

lab_up --nodes 2 --vrmsd
run_case set_up "a VM runs on node1"
run_case peer_is_dead "the host powers off without the fence, and the VM returns"
run_case storage_boots_last "the VMs start by themselves when the storage returns after a power cut"
finish
