#!/bin/bash
# What a site with hundreds of VMs depends on: Pacemaker's limits are raised, and whoever waits leaves its CIB daemon alone.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for jq and for the nodes' shells
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lab/helpers/large-site-lib.sh
. "$(dirname "$0")/helpers/large-site-lib.sh"

PORT=5432

says() { vrms status --json | jq -e "$1"; }
buffer_of() { in_node "$1" vrms doctor --facts | jq -e .ipc_buffer_bytes; }

set_up() {
	lab vm add db --param force_stop=true
	lab vm add app --param force_stop=true
	wait_until 90 "db runs" booted_beyond db 0
	wait_until 90 "app runs" booted_beyond app 0
	at_rest
	note_queries
}

setup_has_raised_the_limits() {
	local pair
	for pair in load-threshold=10000% shutdown-escalation=24h cluster-ipc-limit=100000; do
		same "${pair%=*}" "${pair#*=}" "$(in_node node1 crm_attribute --quiet --query --name "${pair%=*}")"
	done
	same "the buffer, which the lab sets in place of systemd" \
		"$(sed -n 's/^Environment=PCMK_ipc_buffer=//p' "$(dirname "$0")/../../agents/vm/vrms-buffer.conf")" "$(buffer_of node1)"
	lacks '^(limit\.|host\.throttle)' list_findings
}

# The start of app follows that of a resource which takes eight seconds.
start_slowly() {
	vrms vm stop app --yes
	in_node node1 crm_resource --resource slow --meta --set-parameter target-role --parameter-value Stopped
	at_rest
	: >"$SAN/queries"
	in_node node1 crm_resource --resource slow --meta --delete-parameter target-role
	"$@"
	vrms vm start app --yes
	vm_is app "" Started
}

a_command_waits_without_asking_pacemaker() {
	in_node node1 cibadmin --create --scope resources --xml-text '<primitive id="slow" class="ocf" provider="pacemaker" type="Dummy">
		<instance_attributes id="slow-p"><nvpair id="slow-s" name="op_sleep" value="8"/></instance_attributes></primitive>'
	in_node node1 cibadmin --create --scope constraints --xml-text '<rsc_order id="slow-first" first="slow" then="app" kind="Optional"/>'
	at_rest
	start_slowly true
	local count
	count=$(whole_queries_by vrms)
	((count >= 1 && count <= 8)) || fail "vrms vm start has fetched the CIB $count times"
}

a_command_ends_although_vm_watch_hangs() {
	start_slowly in_node node1 pkill -STOP -x vm-watch
	in_node node1 pkill -CONT -x vm-watch
}

a_guest_waits_without_asking_pacemaker() {
	local before
	vrms vm stop app db --yes
	vrms vm edit db --ready "tcp:127.0.0.1:$PORT" --ready-timeout 1h
	vrms vm edit app --after db
	before=$(boots app)
	: >"$SAN/queries"
	vrms vm start db app --yes
	wait_until 60 "app waits for db" says '.vms[] | select(.name == "app").state == "waiting"'
	sleep 5
	same "whole queries while app waits" 0 "$(whole_queries_by vm-wait)"
	same "boots of app" "$before" "$(boots app)"
	open_port "$(vm_node db)" "$PORT" booted_beyond app "$before"
	same "whole queries before app boots" 1 "$(whole_queries_by vm-wait)"
}

# libvirtd gives up on a client that misses its keepalives, as vm-watch does when the CIB changes faster than it can follow.
vm_watch_outlives_a_closed_connection() {
	local before
	before=$(in_node node2 pgrep --oldest -x vm-watch)
	in_node node2 kill -PIPE "$before"
	sleep 2
	same "the pid of vm-watch" "$before" "$(in_node node2 pgrep --oldest -x vm-watch)"
}

has_mark() { in_node node1 test -e /run/vrms/unscheduled; }
has_no_mark() { in_node node1 test ! -e /run/vrms/unscheduled; }

# vm-watch asks the DC every four seconds, and the DC calls itself idle during the delay.
a_delayed_transition_is_awaited() {
	at_rest
	wait_until 60 "the DC has scheduled" has_no_mark
	in_node node1 crm_attribute --name transition-delay --update 20s
	in_node node1 crm_resource --resource slow --meta --set-parameter priority --parameter-value 1
	sleep 10
	has_mark || fail "vm-watch has taken the idle DC for one that has scheduled"
	wait_until 90 "the DC has scheduled" has_no_mark
	in_node node1 crm_attribute --name transition-delay --update 0
}

copy_has() { in_node node2 python3 -c 'import socket
copy = socket.socket(socket.AF_UNIX)
copy.connect("/run/vrms/cib-whole")
print(copy.makefile().read())' | matches "$1"; }

a_refused_change_stays_out_of_the_copy() {
	refused "schema" in_node node1 cibadmin --create --scope resources --xml-text '<primitive id="refused"/>'
	in_node node1 crm_attribute --node node1 --lifetime reboot --name after-refusal --update 1
	wait_until 30 "vm-watch has the next change" copy_has after-refusal
	! copy_has 'id="refused"' || fail "vm-watch has the refused resource"
}

# Sets "stuck" to the DC, whose scheduler hangs, and "hung" to another host, whose vm-watch hangs.
hang_scheduler_and_vm_watch() { # PRIORITY
	at_rest
	stuck=$(dc)
	hung=$(others_than "$stuck" | tail -n 1)
	wait_until 60 "the DC has scheduled" in_node "$hung" test ! -e /run/vrms/unscheduled
	in_node "$hung" pkill -STOP -x vm-watch
	in_node "$stuck" pkill -STOP -x pacemakerd # It would kill the scheduler.
	in_node "$stuck" pkill -STOP -x pacemaker-sched
	in_node node1 crm_resource --resource slow --meta --set-parameter priority --parameter-value "$1"
}
end_hangs() {
	in_node "$stuck" pkill -CONT -x 'pacemakerd|pacemaker-sched'
	in_node "$hung" pkill -CONT -x vm-watch
}

a_hung_vm_watch_hides_no_stuck_scheduler() {
	local stuck hung
	hang_scheduler_and_vm_watch 2
	wait_until 60 "the status has the error" is_unscheduled
	end_hangs
	wait_until 60 "the status is green" is_scheduled
}

two_witnesses_that_disagree_give_a_warning() {
	local stuck hung
	hang_scheduler_and_vm_watch 3
	ASK=$stuck
	in_node "$(others_than "$stuck" | head -n 1)" pkill -x vrmsd
	wait_until 60 "the status has the warning" says 'any(.problems[]; .id == "pacemaker.unscheduled" and .level == "warning")'
	end_hangs
}

a_new_pacemakerd_does_not_raise_the_buffer() {
	in_node node3 pkill -KILL -x pacemakerd
	in_node node3 setsid -f sh -c 'exec env PCMK_logfacility=none PCMK_ipc_buffer=4194304 pacemakerd -f >/dev/null 2>&1'
	wait_until 30 "pacemakerd runs again" in_node node3 pgrep -x pacemakerd
	same "the buffer of the adopted daemons" 1048576 "$(buffer_of node3)"
}

restart_pacemaker() { # NODE [VARIABLE=VALUE]
	in_node "$1" pacemakerd --shutdown
	wait_until 120 "Pacemaker has ended" has_no_process "$1" -x pacemakerd
	in_node "$1" setsid -f sh -c 'exec env "$@" pacemakerd -f >/dev/null 2>&1' - PCMK_logfacility=none "${@:2}"
	online 120
	at_rest
}

add_resources() { # FIRST LAST
	in_node node1 cibadmin --modify --allow-create --scope resources --xml-text "<resources>$(
		seq -f "<primitive id='off%g' class='ocf' provider='pacemaker' type='Dummy'/>" "$1" "$2")</resources>"
}

is_unscheduled() { says 'any(.problems[]; .id == "pacemaker.unscheduled" and .level == "error") and .survives == 0'; }
# Once the controller of the asked host has exited too, the status has the error for that instead.
is_not_green() { says 'any(.problems[]; (.id | IN("pacemaker.unscheduled", "pacemaker.silent")) and .level == "error") and .survives != 1'; }
is_scheduled() { says 'all(.problems[]; .id != "pacemaker.unscheduled") and .survives == 1'; }

# Random text does not compress, so the estimate of the CIB's size misses it.
an_overflow_is_an_error() {
	local i
	for i in 1 2 3; do restart_pacemaker "node$i"; done
	is_scheduled
	for i in 1 2 3 4 5; do
		in_node node1 cibadmin --create --scope resources --xml-text \
			"<primitive id='big$i' class='ocf' provider='pacemaker' type='Dummy' description='$(head -c 30000 /dev/urandom | base64 -w0)'/>"
	done
	wait_until 60 "the status has the error" is_unscheduled
	mark_logs
	wait_until 120 "the DC gives up" is_logged 1 'Could not recover from internal error'
	wait_until 60 "the next DC has no more success" is_logged 1 'into less than IPC limit'
	is_not_green
	in_node node1 cibadmin --delete-all --force --xpath '//primitive[starts-with(@id, "big")]'
	wait_until 180 "the cluster works again" is_scheduled
	at_rest
}

a_small_buffer_counts_until_pacemaker_restarts() {
	local i
	same "Pacemaker's default" 131072 "$(buffer_of node3)"
	in_node node1 crm_attribute --name stop-all-resources --update true
	in_node node1 crm_attribute --name enable-startup-probes --update false
	add_resources 1 240
	says '.problems[] | select(.id == "limit.ipc-buffer").level == "warning"'
	contains "the doctor" "$(list_findings)" "limit.ipc-buffer"
	add_resources 241 470
	says '(.problems[] | select(.id == "limit.ipc-buffer").level == "error") and .survives != 1'
	for i in 1 2 3; do
		says 'any(.problems[]; .id == "limit.ipc-buffer")'
		restart_pacemaker "node$i" PCMK_ipc_buffer=1048576
	done
	says 'all(.problems[]; .id != "limit.ipc-buffer")'
}

lab_up --nodes 3 --vrmsd
run_case set_up "two VMs run"
run_case setup_has_raised_the_limits "setup has raised Pacemaker's limits"
run_case a_command_waits_without_asking_pacemaker "a command that waits for eight seconds fetches the CIB only a few times"
run_case a_command_ends_although_vm_watch_hangs "a command sees the start although vm-watch hangs"
run_case a_guest_waits_without_asking_pacemaker "a guest in the start order asks Pacemaker only before it boots"
run_case vm_watch_outlives_a_closed_connection "SIGPIPE does not end vm-watch"
run_case a_refused_change_stays_out_of_the_copy "a change that Pacemaker refuses does not reach the copy of vm-watch"
run_case a_delayed_transition_is_awaited "a change counts as unscheduled until transition-delay is over"
run_case a_hung_vm_watch_hides_no_stuck_scheduler "the status sees a stuck scheduler although one vm-watch hangs"
run_case an_overflow_is_an_error "the status has an error for as long as the DC cannot read the CIB"
run_case a_small_buffer_counts_until_pacemaker_restarts "the status and the doctor judge by the buffer that is in force"
run_case a_new_pacemakerd_does_not_raise_the_buffer "the buffer of the daemons that a new pacemakerd adopts stays in force"
run_case two_witnesses_that_disagree_give_a_warning "the status warns if only one of two hosts sees a stuck scheduler"
finish
