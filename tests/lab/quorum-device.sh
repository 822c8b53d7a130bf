#!/bin/bash
# quorum-device.sh - of two hosts with a quorum device, the one that the guests need wins a split.
#
# corosync-qnetd gives a tie to node1, so node2 has to win in each case.
# SPDX-License-Identifier: GPL-2.0-or-later
VRMS_LAB_SHARED=yes
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lab/helpers/remote-lib.sh
. "$(dirname "$0")/helpers/remote-lib.sh"
ASK=node2

is_preferred() { in_node "$1" test -e /run/vrms/preferred; }
only_prefers() { is_preferred "$1" && in_node "$(node_of_others "$1")" test ! -e /run/vrms/preferred; }
has_vote() { in_node "$1" corosync-quorumtool -s | matches 'A,V,.*(local)'; }

set_up() { lab vm add web; }

is_held() { in_node node2 vrms tune status | matches 'with a quorum device'; }
token_stays_as_configured() {
	wait_until 60 "vrmsd holds the token" is_held
	contains "the token" "$(in_node node2 corosync-cmapctl -g runtime.config.totem.token)" "= 3000"
}

serves_both_hosts() { corosync-qnetd-tool -s -p "$DIR/run/qnetd.sock" | matches '^Connected clients:[[:space:]]*2$'; }
crashed_server_returns() {
	local pid
	pid=$(cat "$DIR/run/qnetd.pid")
	kill -SEGV "$pid"
	wait_until 60 "corosync-qnetd has started again" grep -vx "$pid" "$DIR/run/qnetd.pid"
	wait_until 60 "both hosts are connected to it" serves_both_hosts
}

begin() { # HOST: of the VM
	lab heal
	lab power on node1 node2
	online 180
	at_rest
	vm_is web "$1" Started || in_node node2 vrms vm migrate --yes web "$1"
	wait_until 60 "the heuristic prefers $1" only_prefers "$1"
	wait_until 60 "node1 has the device's vote" has_vote node1
	booted=$(boots web)
}

expect_node2_to_win() { # BOOTS: that it costs the VM
	wait_until 60 "the heuristic prefers node2" only_prefers node2
	lab partition node1
	wait_until 120 "node1 is fenced" is_off node1
	wait_until 120 "web runs on node2" vm_is web node2 Started
	wait_until 60 "web has booted $1 more times" has_booted "$1"
	same "hosts that are off" node1 "$(hosts_off)"
}
has_booted() { [ "$(boots web)" = $((booted + $1)) ]; }

host_with_the_vms_wins() {
	begin node2
	expect_node2_to_win 0
}

host_without_the_guests_network_loses() {
	begin node1
	lab unplug node1 guests
	expect_node2_to_win 1
}

drained_host_loses_even_so() {
	begin node2
	in_node node2 crm_attribute --node node1 --name standby --update on
	lab unplug node2 guests
	sleep 2 # vrmsd has noticed the cable by then.
	expect_node2_to_win 0
	lab plug node2 guests
	in_node node2 crm_standby --node node1 --delete
}

# node2 got the vote with a heuristic that failed, and corosync-qdevice does not run that again.
is_denied() { in_node node1 corosync-qdevice-tool -sv | matches 'Poll timer running:.*Yes *$'; }
booting_host_takes_no_vote() {
	begin node1
	lab power off node1
	wait_until 120 "web runs on node2" vm_is web node2 Started
	lab partition node1
	lab power on node1
	wait_until 60 "corosync-qnetd denies node1 its vote" is_denied
	sleep 5
	in_node node2 corosync-quorumtool -s | matches '^Quorate: *Yes' || fail "node2 has lost its quorum"
	prints_nothing hosts_off
}

lab_up -n 2 --quorum-device --vrmsd
run_case set_up "two hosts have a quorum device and a VM"
run_case token_stays_as_configured "vrmsd does not shorten the token"
run_case crashed_server_returns "the lab restarts corosync-qnetd after a crash, as its unit does"
run_case host_with_the_vms_wins "the host with the VMs wins a split"
run_case host_without_the_guests_network_loses "it loses if its guests have no network"
run_case drained_host_loses_even_so "it wins even then against a host in standby"
run_case booting_host_takes_no_vote "a host that boots behind a broken link leaves the survivor its quorum"
finish
