#!/bin/bash
# A command on a host that has just been cut off, or that is joining, reports only what the cluster has done.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

REST_LIMIT_S=120

standby_of() { in_node "$2" crm_standby --node "$1" --query --quiet; } # NODE ASKED-NODE

# From Pacemaker 2.1.7 on, the DC logs this when cibadmin has changed the section nodes or status.
elections() { awk '/starting an election after/ { n++ } END { print n + 0 }' "$DIR"/nodes/*/var/log/pacemaker/pacemaker.log; }
helper() { in_node node1 /usr/libexec/vrms/vm-cib-status "$@"; }

no_election() {
	local before status=0
	at_rest
	before=$(elections)
	in_node node1 vrms drain node3 --yes
	same "standby after the drain" on "$(standby_of node3 node1)"
	in_node node1 vrms undrain node3
	helper --merge /cib/status <<<'<status><node_state id="3"><transient_attributes id="3"><instance_attributes id="brief">
		<nvpair id="brief-standby" name="standby" value="on"/></instance_attributes></transient_attributes></node_state></status>'
	contains "the undrain" "$(in_node node1 vrms undrain node3)" "has left standby"
	at_rest
	same "elections" "$before" "$(elections)"
	helper --patch <<<'<diff format="2"><version><source admin_epoch="0" epoch="1" num_updates="0"/>
		<target admin_epoch="0" epoch="2" num_updates="0"/></version></diff>' || status=$?
	same "the status of a stale patch" 103 "$status"
	if printf '%s\n' 2.1.7 "$(in_node node1 crm_attribute --name dc-version --query --quiet)" | sort -CV; then
		in_node node1 cibadmin --modify --scope nodes --xml-text '<node id="3" description="x"/>'
		wait_until 60 "the election after cibadmin is counted" has_elected_since "$before"
		at_rest
	fi
}
has_elected_since() { [ "$(elections)" -gt "$1" ]; }

host_joins() {
	lab power off node1
	wait_until 120 "node1 is fenced" in_node node2 sh -c 'crm_mon -1 | grep "OFFLINE:.*node1"'
	in_node node2 crm_standby --node node3 --update on
	lab power on node1
	# The command is refused while node1 is the DC of a partition of its own.
	in_node node1 timeout 120 sh -c 'until vrms undrain node3; do sleep 0.05; done' 2>&1 | uniq
	await_copy node1 node2
	same "standby in the cluster's CIB" off "$(standby_of node3 node2)"
}

dc_is_cut_off() {
	local dc other
	lab wait
	dc=$(in_node node1 crmadmin --dc_lookup --quiet)
	other=node$((${dc#node} % 3 + 1))
	in_node "$dc" crm_standby --node "$other" --update on
	# Without fencing, the DC lives long enough to show what the command has done.
	in_node "$dc" crm_attribute --name stonith-enabled --update false
	ASK=$dc at_rest
	lab partition "$dc"
	! in_node "$dc" vrms undrain "$other" || fail "the command has reported success"
	same "standby in the DC's copy" on "$(standby_of "$other" "$dc")"
	! in_node "$dc" vrms doctor mute quorum.none 1h 2>"$DIR/refusal" || fail "the minority has written a mute"
	contains "the refusal" "$(cat "$DIR/refusal")" "has no quorum"
}

# The token leaves the command some seconds before the DC notices that it is alone.
lab_up -n 3 --no-libvirt --token 5000
run_case no_election "a drain and an undrain start no election"
run_case host_joins "a joining host does not decide from the copy on its disk"
run_case dc_is_cut_off "a DC that has just been cut off changes nothing"
finish
