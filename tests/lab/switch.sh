#!/bin/bash
# switch.sh - a switch restarts again and again, and no host is fenced and no VM is stopped.
#
# In each round all three hosts lose each other, and their links come back one by one.  The first
# two hosts that meet have quorum, and about 0.6 s later Pacemaker asks for the fence of the third.
# The second opinion has to refuse that fence whenever the third host returns within the grace.
#
# The first restart ends on these events.  In the others the third host returns around the moment of the
# request, which is a race inside Pacemaker.  tests/cli/sim_limits.sh has returns around the end of the grace.
#
# VRMS_SWITCH_ROUNDS: the number of those other restarts (default: 3).
# VRMS_SEED: chooses their outages, orders and gaps (default: 1).
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

ROUNDS=${VRMS_SWITCH_ROUNDS:-3}
TOKEN_MS=200

sleep_ms() { sleep "$(($1 / 1000)).$(printf %03d $(($1 % 1000)))"; }
hosts_off() { lab power status node1 node2 node3 | sed -n 's/ off$//p'; }
fence_requests() {
	awk '/pacemaker-controld.*Requesting fencing/ { count++ } END { print count + 0 }' \
		"$DIR"/nodes/*/var/log/pacemaker/pacemaker.log
}

# The DC is idle only when none of its fence requests is pending.
is_idle() {
	local dc
	dc=$(in_node node1 crmadmin --dc_lookup --timeout 2s | grep -oE 'node[0-9]+') &&
		in_node node1 crmadmin --status "$dc" --timeout 2s | matches S_IDLE
}
round_has_ended() { [ -n "$(hosts_off)" ] || { online 1 && is_idle; }; }

has_short_token() { # NODE
	is "$(in_node "$1" corosync-cmapctl -g runtime.config.totem.token | sed 's/.*= //')" "$TOKEN_MS"
}
# On a busy machine, the ring falls apart by itself with this token.  The setup would then find no quorum.
shorten_token() {
	local n
	for n in 1 2 3; do
		in_node "node$n" sed -i "s/token: .*/token: $TOKEN_MS/" /etc/corosync/corosync.conf
	done
	in_node node1 corosync-cfgtool -R
	for n in 1 2 3; do
		wait_until 60 "node$n has the short token" has_short_token "node$n"
	done
}

set_up() {
	local n
	for n in 1 2 3; do
		lab vm add "vm$n"
	done
	make_opinion_patient "$VERDICT"
	for n in 1 2 3; do
		wait_until 90 "vm$n counts" booted_beyond "vm$n" 0
	done
	shorten_token
	wait_until 90 "the cluster is idle" round_has_ended
}

restart_switch() { # ROUND
	local outage_ms=$((1000 + RANDOM % 2000)) last=node$((1 + RANDOM % 3))
	local gap_ms=$((RANDOM % 1200))
	say "round $1: an outage of $outage_ms ms, and $last returns $gap_ms ms after the other two"
	lab partition node1 / node2 / node3
	sleep_ms "$outage_ms"
	lab partition "$last"
	sleep_ms "$gap_ms"
	lab heal
}

nothing_is_harmed() {
	local vm
	QUIET=1 wait_until 120 "all hosts are online and the cluster is idle" round_has_ended
	prints_nothing hosts_off
	for vm in vm1 vm2 vm3; do
		QUIET=1 wait_until 30 "$vm counts on" counts "$vm" "$(ticks "$vm")"
		same "boots of $vm" 1 "$(boots "$vm")"
	done
}

all_are_alone() {
	local node
	for node in node1 node2 node3; do
		is "$(in_node "$node" crm_node --quorum)" 0 || return
	done
}

last_host_is_spared() {
	local asked refused
	lab partition node1 / node2 / node3
	wait_until 60 "no host has quorum" all_are_alone
	asked=$(opinions asked node3) refused=$(opinions refused node3)
	lab partition node3
	wait_until 120 "Pacemaker asks for the fence of node3" has_more_opinions "$asked" asked node3
	lab heal
	wait_until 120 "the second opinion refuses it" has_more_opinions "$refused" refused node3
	nothing_is_harmed
}

switch_restarts() {
	local round
	RANDOM=${VRMS_SEED:-1}
	for ((round = 1; round <= ROUNDS; round++)); do
		restart_switch "$round"
		nothing_is_harmed
	done
	say "Pacemaker has asked for $(fence_requests) fences, and none was carried out"
}

lab_up --vrmsd --token 3000
run_case set_up "three VMs run at a token of $TOKEN_MS ms"
run_case last_host_is_spared "the fence of the host that returns last is refused"
run_case switch_restarts "$ROUNDS more restarts of the switch fence no host and stop no VM"
finish
