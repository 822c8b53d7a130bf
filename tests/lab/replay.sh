#!/bin/bash
# replay.sh - a cluster with fail-over lists and a start order loses a host ten times.  Its journals, replayed on the CIB
# from before, must give each VM the same hosts.  With VRMS_COMPARE_TIMES, which "make bench" sets, the
# downtimes must also be nearly the same.
#
# No file of a cluster says how long a fence and a start take.  Three earlier losses measure that, and are not compared.
# The lists are written once, so they are out of date from the second loss on.
# VRMS_REPLAY_DIR names a directory that keeps the cluster's files.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

NODES="node1 node2 node3 node4"
VMS="db app web mail dns files"
JOURNAL=/var/log/vrms/journal.jsonl
FILES=${VRMS_REPLAY_DIR:-$DIR/replay}

placed() { lab vm list --json | jq -c 'map({(.name): .node}) | add'; }
all_run_without() { # NODE
	in_node "$(node_of_others "$1")" vrms status --json |
		jq -e --arg lost "$1" 'all(.vms[]; .state == "running" and .host != $lost)'
}

lose_host_of() { # VM
	local node
	node=$(vm_node "$1")
	lab power off "$node"
	sleep 10 # Polling would slow the fail-over down.
	wait_until 180 "the VMs of $node run again" all_run_without "$node"
	lab power on "$node"
	online 180
	at_rest
}

set_up() {
	local vm
	mkdir -p "$FILES"
	for vm in $VMS; do lab vm add "$vm" --memory 16; done
	for vm in $VMS; do wait_until 180 "$vm runs" booted_beyond "$vm" 0; done
	at_rest
	for vm in db web dns; do lose_host_of "$vm"; done
	in_node node1 vrms failovers --json >"$FILES/earlier.json"
	in_node node1 vrms vm edit db --ready 8s
	in_node node1 vrms vm edit app --after db --ready 4s
	in_node node1 vrms vm edit web --after app
	at_rest
	# A guest waits only if the VM before it is lost too.
	for vm in app web; do
		[ "$(vm_node "$vm")" = "$(vm_node db)" ] || in_node node1 vrms vm migrate --yes "$vm" "$(vm_node db)"
	done
	in_node node1 vrms plan --apply >/dev/null
	at_rest
}

ten_losses() {
	local since node vm file
	since=$(date -u +%FT%T)
	in_node node1 cibadmin --query >"$FILES/cib.xml"
	for file in corosync.conf vrmsd.conf; do in_node node1 cat "/etc/corosync/$file" >"$FILES/$file"; done
	: >"$FILES/hosts.jsonl"
	for vm in db mail app dns web files db app mail db; do
		lose_host_of "$vm"
		placed >>"$FILES/hosts.jsonl"
	done
	in_node node1 vrms failovers --json >"$FILES/failovers.json"
	for node in $NODES; do in_node "$node" cat "$JOURNAL"; done |
		jq -c --arg since "$since" 'select(.wall >= $since)' >"$FILES/journal.jsonl"
	python3 "$(dirname "$0")/helpers/replay.py" "$(dirname "$PROGRAM")/vrms-sim" "$FILES"
}

lab_up --nodes 4 --vrmsd --token 3000 --timeout 5min
run_case set_up "three losses show how long a fence and a start take, and the cluster gets an order and lists"
run_case ten_losses "the replay of ten losses gives the same hosts"
finish
