#!/bin/bash
# vrms status, node, failovers and rebalance on three nodes, and definitions that reach a node
# which was away.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for jq, and for shells in nodes
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

REST_LIMIT_S=60
ODD='-数据 库'

says() { in_node "$1" vrms status --json | jq -e --arg odd "$ODD" "$2"; } # NODE FILTER
show() { in_node "$@" | sed 's/^/# /'; }
definition() { echo "$DIR/nodes/$1/etc/vrms/vm/$ODD.xml"; } # NODE
compare_now() { in_node node1 sh -c 'vrms compare-definitions 3>&1'; } # as vrmsd does once a minute

# Six VMs of one size, of which vm1 to vm3 share node1.
set_up() {
	local vm
	for vm in 1 2 3 4 5 6; do lab vm add "vm$vm" --param force_stop=true; done
	for vm in 1:1 2:1 3:1 4:2 5:3 6:3; do
		echo "<rsc_location id='at${vm%:*}' rsc='vm${vm%:*}' node='node${vm#*:}' score='INFINITY'/>"
	done | sed '1i<constraints>' | sed '$a</constraints>' | in_node node1 cibadmin --modify --scope constraints --xml-pipe
	wait_until 120 "the VMs are in their places" says node1 \
		'[.vms[] | select(.state == "running").host[4:]] | add == "111233"'
	at_rest
	in_node node1 cibadmin --delete-all --force --xpath "//rsc_location[starts-with(@id, 'at')]"
}

healthy() {
	echo "<domain type='qemu'><name>$ODD</name><memory>16384</memory><os><type>hvm</type></os></domain>" >"$SAN/odd.xml"
	in_node node3 virsh -q define /srv/odd.xml
	wait_until 60 "node1 knows the load of all VMs, and node3's own domain" says node1 \
		'([.vms[].load | numbers] | length == 6) and any(.vms[]; .name == $odd and .host == "node3" and .protected == false)'
	show node1 vrms status
	contains verdict "$(in_node node2 vrms status)" "quorum 3 of 3, 6 VMs run, survives the loss of any 1 host"
	same errors "[]" "$(says node2 .doctor)"
	same "without cibadmin, from vrmsd's copy" 7 \
		"$(in_node node2 sh -c 'vrms=$(command -v vrms); PATH=/none $vrms status --json' | jq '.vms | length')"
	show node1 vrms node show node3
	contains links "$(in_node node1 vrms node show node3)" "link 1   to node2: connected"
}

# The first question for its capabilities makes libvirt start QEMU, which a busy machine does slowly.
doctor_finds() { matches "$1" <<<"$(in_node node2 vrms doctor)"; } # ID

# The doctor is run by hand.  Its error leaves long before the next periodic run, in ten minutes.
findings_are_current() {
	in_node node3 virsh -q define "$(in_node node3 crm_resource --resource vm1 --get-parameter config)"
	in_node node3 virsh -q autostart vm1
	wait_until 180 "the doctor finds the autostart" doctor_finds host.autostart
	says node2 'any(.problems[]; .id == "host.autostart" and (.text | endswith(" ago)")))'
	in_node node3 virsh -q undefine vm1
	lab partition --network 1 node3
	wait_until 60 "the lost link is an error" says node1 'any(.checkup.findings[]; .id == "ring.link-down" and .found_s == null)'
	lab heal
	wait_until 180 "both errors have left" says node2 '.health != "error"'
}

boot_into() { # CODE: the first three guests run that instead of their boot sector
	local vm
	for vm in vm1 vm2 vm3; do
		printf '%b' "$1" | dd of="$SAN/disk/$vm.raw" conv=notrunc,fsync status=none
		in_node "$(vm_node "$vm")" virsh -q reset "$vm"
	done
}

busy_vms_are_parted() {
	boot_into '\xeb\xfe' # jmp to itself
	wait_until 120 "their load is measured" says node1 \
		'all(.vms[:6][]; .load_hour != null) and ([.vms[:3][].load_hour] | min) > 2.5 * ([.vms[3:6][].load_hour, 0.02] | max)'
	show node2 vrms rebalance
	wait_until 20 "each has a node of its own" says node1 '[.vms[:3][].host] | unique | length == 3'
	same "moves of a second run" '[]' "$(in_node node3 vrms rebalance --dry-run --json | jq -c .vms)"
}

calm_down() { boot_into '\xfa\xf4'; } # cli, hlt

definitions_spread() {
	mkdir -p "$(dirname "$(definition node2)")"
	cp "$SAN/odd.xml" "$(definition node2)"
	compare_now
	cmp "$SAN/odd.xml" "$(definition node3)"
}

recorded() { in_node node1 cibadmin --query --xpath "//op//nvpair[starts-with(@name, 'vrms_definition_')]"; }
is_recorded_anew() { [ "$(recorded)" != "$1" ]; }
history() { in_node node1 cibadmin --query --xpath "//lrm_resource[@id='kept']" | grep -o 'call-id="[0-9]*"' | sort; }
retitle() { # NODE ROUND: the edit is taken up, or it is kept and reported as a conflict
	local status=0
	in_node "$1" sh -c "sed -i 's|<title>[^<]*|<title>$2 of $1|' /etc/vrms/vm/kept.xml && vrms vm sync kept" || status=$?
	[ "$status" = 0 ] || { [ "$status" = 2 ] && grep -q "$2 of $1" "$DIR/nodes/$1"/etc/vrms/vm/kept.conflict-*; }
}
versions_are_recorded() {
	local before calls round
	in_node node1 vrms vm add kept --memory 32M --virt-type qemu --backup no --only node2 --param force_stop=true --yes
	at_rest
	before=$(recorded) calls=$(history)
	in_node node3 sed -i 's|</name>|&<title>by hand</title>|' /etc/vrms/vm/kept.xml
	wait_until 40 "the CIB has the version of the edit" is_recorded_anew "$before"
	wait_until 40 "node2 has the edit" in_node node2 grep -q "by hand" /etc/vrms/vm/kept.xml
	at_rest
	same "Pacemaker's operations" "$calls" "$(history)"

	in_node node1 vrms vm stop --force kept
	for round in 1 2 3; do # Of two edits at once, all hosts take the same one.
		retitle node1 "$round" &
		retitle node3 "$round"
		wait $!
		in_node node2 vrms vm sync kept
		cmp "$DIR"/nodes/node[12]/etc/vrms/vm/kept.xml
		cmp "$DIR"/nodes/node[23]/etc/vrms/vm/kept.xml
		grep -q "$round of node" "$DIR/nodes/node2/etc/vrms/vm/kept.xml"
		rm -f "$DIR"/nodes/*/etc/vrms/vm/kept.conflict-*
	done
	# A CIB from a backup has the same XML under a greater number than hosts that are new.
	recorded | sed 's/value="[0-9]*/value="8000000000000000/' | in_node node1 cibadmin --modify --xml-pipe
	compare_now
	contains version "$(recorded)" 8000000000000001-
	recorded | sed 's/value="[^"]*"/value="9000000000000000-0000000000000000"/' |
		in_node node1 cibadmin --modify --xml-pipe
	contains start "$(in_node node1 vrms vm start kept 2>&1 || echo " (failed)")" "is outdated on this host"
	says node1 'any(.problems[]; .id == "definitions.outdated")' >/dev/null
	in_node node2 vrms vm sync --force kept
	in_node node1 vrms vm start kept

	in_node node1 vrms vm stop --force kept
	in_node node1 cibadmin --delete-all --force --xpath "//rsc_location[@rsc='kept']"
	in_node node1 cibadmin --delete --xml-text '<primitive id="kept"/>'
	await_copy node1 node3
	in_node node3 vrms vm remove /etc/vrms/vm/kept.xml
	in_node node2 test ! -e /etc/vrms/vm/kept.xml
}

is_told() { in_node "$1" vrms failovers --json | jq -e "$2"; }
loss_is_told() {
	local had
	had=$(says node1 '[.vms[] | select(.protected and .host == "node3").name]')
	lab power off node3
	wait_until 120 "all its VMs are in the story" is_told node2 \
		".failovers[-1] | .host == \"node3\" and .fenced and .journals_missing == 0 and
		([.vms[] | select(.from == \"node3\" and .down_ms > 0).name] | sort) == $had"
	show node1 vrms failovers
	show node1 vrms status
}

has_pacemaker() { in_node "$1" pgrep -x pacemakerd; }
returning_node_is_up_to_date() {
	lab power off node3
	sed -i s/16384/32768/ "$(definition node2)"
	lab power on node3 &
	wait_until 90 "Pacemaker starts on node3" has_pacemaker node3
	cmp "$(definition node2)" "$(definition node3)"
	wait
	wait_until 60 "it learns of its own loss" says node3 '.last_failover.host == "node3"'
}

# A VM that libvirt starts by itself would disturb the later cases.
recover() { rm -f "$DIR"/nodes/node3/etc/libvirt/qemu/autostart/vm1.xml; }

lab_up --nodes 3 --vrmsd
run_case set_up "six VMs"
run_case healthy "status and node show know all hosts"
run_case findings_are_current "errors come and go with their causes"
run_case busy_vms_are_parted "rebalance parts three busy VMs, once"
run_case calm_down "the guests stop spinning"
run_case definitions_spread "a definition reaches all nodes"
run_case versions_are_recorded "an edit restarts nothing, and no VM starts from an outdated copy"
run_case loss_is_told "failovers tells a power cut"
run_case returning_node_is_up_to_date "a node has the newest definition before Pacemaker starts"
finish
