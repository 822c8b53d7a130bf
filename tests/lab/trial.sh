#!/bin/bash
# A trial beside a cluster: a VM that dies, a freeze, two losses, and the report.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/manual-lib.sh disable=SC2317 # cases are called by name
. "$(dirname "$0")/helpers/manual-lib.sh"

journals() { cat "$DIR"/nodes/*/var/log/vrms/journal.jsonl; }
state() { configuration; token node1; token node2; token node3; }
would_tune() {
	for node in node1 node2 node3; do
		jq -se 'map(select(.event == "need")) | last.token_ms < 1200' "$DIR/nodes/$node/var/log/vrms/journal.jsonl" || return
	done
}
has_fenced() { [ "$(fence_count)" = "$1" ]; }
# The fencer of a host that lacks an agent may be restarted, and then has no history.
is_fenced() { in_node "$ASK" cibadmin --query --xpath "//node_state[@uname='$1'][@expected='down']"; } # NODE
has_seen_failure() { [[ $(journals) = *"left to its monitor"* ]]; }

set_up() {
	lab vm add vm1 --agent heartbeat --monitor 1h
	wait_until 120 "vm1 runs" vm_is vm1 "" Started
	state >"$SAN/before"
	for node in node1 node2 node3; do
		# Settings that would act, and budgets for nodes that share a machine.
		printf '%s\n' 'tuning = always' 'plan = keep' 'plan_interval = 5s' 'shorten_after = 2s' \
			'false_loss_every_guarded = 10min' 'disturbance_every = 1min' >"$DIR/nodes/$node/etc/vrms/vrmsd.conf"
		KEYS=y typed "$node" vrms-setup.8 'vrms setup --observe' 1
	done
	contains "tune on" "$(in_node node1 vrms tune on 2>&1)" "only watches"
}

vm_dies() {
	local node
	node=$(vm_node vm1)
	in_node "$node" kill -KILL "$(qemu_pid vm1 "$node")"
	wait_until 30 "the journal has the failure" has_seen_failure
	sleep 5
	same "failures that Pacemaker knows" 0 "$(fail_count vm1 "$node")"
}

lose() { # NODE COUNT
	lab power off "$1"
	wait_until 90 "$1 is fenced" has_fenced "$2"
	lab power on "$1"
	online 120
}

troubles() {
	wait_until 200 "all tuners would shorten the token" would_tune
	lose node2 1
	wait_until 200 "all tuners would shorten the token again" would_tune
	now_ms >"$SAN/frozen"
	lab freeze node3
	sleep 3
	lab thaw node3
	sleep 10
	lose node3 2
}

report() {
	typed node1 vrms-setup.8 'vrms report'
	in_node node2 vrms report --json >"$SAN/report"
	jq -e '[.losses[].host] == ["node2", "node3"] and .losses[0].tuned_ms < 3000
		and .no_backup == ["vm1"] and .vm_failures[0].vm == "vm1" and .unread == {}' "$SAN/report"
	local at_s late_ms
	late_ms=$(journals | jq -se 'map(select(.reason == "MEMBER_LOST" and .name == "node2").late_ms) | max')
	same "token, consensus and Corosync's delay in delivering the ring" $((8030 + late_ms)) \
		"$(jq '.losses[0].noticed_ms' "$SAN/report")"
	at_s=$(jq -e --argjson at "$(cat "$SAN/frozen")" '.stalls[] | select(.host == "node3" and .what == "host"
		and (.at_ms - $at | fabs) < 2000 and .outcome == "fenced").at_ms / 1000 | floor' "$SAN/report")
	contains "the freeze" "$(in_node node1 grep -B1 'node3 froze' /root/trial.html)" "$(date -d "@$at_s" +%H:%M)"
}

untouched() {
	state | diff "$SAN/before" -
	lacks '"event":"token"' journals
}

ends() {
	in_node node1 vrms setup --yes --beats /srv/beats
	in_node node1 vrms tune on
	same "losses, after the trial" 2 "$(in_node node1 vrms report --json | jq '.losses | length')"
	# The spare levels fence where the hosts that are not set up lack the second opinion.
	for node in node2 node3; do
		in_node "$node" mount --bind /dev/null /usr/sbin/fence_vrms_verdict
	done
	lab power off node1
	ASK=node2 wait_until 90 "node1 is fenced" is_fenced node1
	same "the fences of node1" 1 "$(count_lines "targeting node1 using fence returned 0" cat "$DIR"/nodes/node[23]/var/log/pacemaker/pacemaker.log)"
	sed -n '/pacemaker-fenced\[[0-9]*\] \(terminated\|exited\)/s/^/# /p' "$DIR"/nodes/node[23]/var/log/pacemaker/pacemaker.log
}

lab_up --no-sizes
run_case set_up "a trial begins"
run_case vm_dies "Pacemaker is told of no failure"
run_case troubles "two losses and a freeze"
run_case report "the report has them, the freeze with its minute"
run_case untouched "configuration and token are as before"
run_case ends "vrms setup ends the trial"
finish
