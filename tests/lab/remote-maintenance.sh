#!/bin/bash
# Drain, rebalance, roll, a test of the fence and the site's switch with remote hosts and exclusive lists.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for jq
# shellcheck source=tests/lab/helpers/roll-lib.sh
. "$(dirname "$0")/helpers/roll-lib.sh"
# shellcheck source=tests/lab/helpers/remote-lib.sh
. "$(dirname "$0")/helpers/remote-lib.sh"

VMS=2
ASK=node3

show() { "$@" 2>&1 | sed 's/^/# /'; }
connections_of() { vrms_report status --json | jq -r --arg host "$1" '.hosts[] | select(.holder == $host).name'; }
all_online() { status_is 'all(.hosts[]; .state == "online")'; }
cib_count() { in_node "$ASK" cibadmin --query | xmllint --xpath "count($1)" -; }
move_to() { [ "$(vm_node "$1")" = "$2" ] || show vrms vm migrate "$1" "$2"; }

set_up() {
	keep_long_token
	add_vms
	vrms plan --apply --exclusive >/dev/null
	move_to vm1 node4
	move_to vm2 node5
	at_rest
	all_boots >"$SAN/guests"
	ASK=node4 show vrms status
	ASK=node4 status_is '.votes.expected == 3 and .survives == 1 and ([.hosts[] | select(.remote)] | length) == 2'
}

hosts_are_drained() {
	local holder
	show vrms drain node4
	prints_nothing vms_on node4
	show vrms undrain node4
	move_to vm1 node5
	show vrms rebalance --fill node4 --yes
	same "VMs that the rebalance has brought to node4" 1 "$(vms_on node4 | wc -l)"
	move_to vm1 node4
	move_to vm2 node5
	holder=$(holder_of node4)
	ASK=node5 show vrms drain "$holder"
	prints_nothing connections_of "$holder"
	same "host of vm1" node4 "$(vm_node vm1)"
	show vrms undrain "$holder"
	none_restarted "$(cat "$SAN/guests")"
	same "fences" 0 "$(fence_count)"
}

a_firewall_keeps_a_connection_away() {
	local holder shut
	holder=$(holder_of node4)
	shut=$(node_of_others "$holder")
	in_node node4 nft "add table inet wall; add chain inet wall in { type filter hook input priority 0; };
		add rule inet wall in ip saddr 10.77.0.${shut#node} tcp dport 3121 drop"
	contains "the findings" "$(vrms doctor --json)" "$shut does not reach pacemaker_remote on node4"
	show vrms drain "$holder"
	same "holder of node4" "node$((6 - ${holder#node} - ${shut#node}))" "$(holder_of node4)"
	in_node node4 nft delete table inet wall
	show vrms undrain "$holder"
	same "preferences" 0 "$(cib_count "//rsc_location[starts-with(@id, 'vrms-reach-')]")"
	same "fences" 0 "$(fence_count)"
}

# A firewall holds the migration of the connection up, so that a new client on node5 still goes to the old holder.  That
# host's CIB manager answers the controller only after Pacemaker has asked for the stop of the connection.  The holder
# must not be the DC, because a DC would not ask for the stop without its CIB manager.
a_new_client_meets_the_hand_over() {
	local log controller drain
	holder=$(node_of_others "$(dc)")
	trap 'in_node "$holder" pkill -CONT -x pacemaker-based; in_node node5 nft flush ruleset' EXIT
	ASK=$(dc) log=$DIR/nodes/$holder/var/log/pacemaker/pacemaker.log
	# A busy holder runs one action at a time, and the stop of another connection cannot end while its CIB stands still.
	move_connection node4 "$ASK"
	move_connection node5 "$holder"
	controller=$(in_node "$holder" pgrep -x pacemaker-contr)
	in_node node5 nft "add table inet wall; add chain inet wall in { type filter hook input priority 0; };
		add rule inet wall in ip saddr != 10.77.0.${holder#node} tcp dport 3121 tcp flags & psh == psh drop"
	mkfifo "$SAN/hand-over"
	tail -n 0 -F "$log" >"$SAN/hand-over" &
	exec 3<"$SAN/hand-over"
	show vrms drain "$holder" &
	drain=$!
	timeout 120 grep -q 'Result of migrate_to operation for node5' <&3
	wait_until 30 "the CIB has that result" cib_has "//lrm_resource[@id='node5']/*[@operation='migrate_to' and @rc-code='0']"
	in_node "$holder" pkill -STOP -x pacemaker-based
	in_node node5 attrd_updater --name late-client --update 1
	in_node node5 nft delete table inet wall
	timeout 30 grep -q 'execution of stop operation for node5' <&3
	sleep 0.3
	in_node "$holder" pkill -CONT -x pacemaker-based
	wait "$drain"
	same "the controller of $holder" "$controller" "$(in_node "$holder" pgrep -x pacemaker-contr)"
	same "delays" 0 "$(cib_count "//*[starts-with(@id, 'vrms-stop-delay-')]")"
	show vrms undrain "$holder"
	same "fences" 0 "$(fence_count)"
}

# The command restarts pacemaker-remoted, as an upgrade does.  The boot takes longer than the starts of
# the connection on all ring hosts would.
hosts_are_rolled() {
	local holder
	in_node "$ASK" cibadmin --modify --xml-text "<op id='$(in_node "$ASK" cibadmin --query |
		xmllint --xpath "string(//primitive[@id='node4']//op[@name='start']/@id)" -)' timeout='4s'/>"
	holder=$(holder_of node5)
	cat >"$SAN/upgrade" <<'END'
[ "$(hostname)" = node4 ] || exit 0
pkill -TERM -x pacemaker-remot
while pgrep -x pacemaker-remot; do sleep 0.2; done
PCMK_logfile=/var/log/pacemaker/pacemaker.log setsid --fork pacemaker-remoted
END
	ASK=node5 roll 0 node4 "$holder" --accept-risk --timeout 5min -- sh /srv/upgrade
	same "reboots" "node4 $holder" "$(reboots)"
	wait_until 120 "all hosts are online" all_online
	same "bans" 0 "$(cib_count "//rsc_location[starts-with(@id, 'vrms-off-')]")"
	none_restarted "$(cat "$SAN/guests")"
	same "fences" 0 "$(fence_count)"
}

is_parked() { status_is "any(.hosts[]; .name == \"$1\" and .state == \"drained\" and .holder == null)"; }

a_drained_host_is_left_alone() {
	# The answer to the ban of the connection is lost with that connection.
	install -D /dev/stdin "$SAN/lossy/cibadmin" <<-'END'
		#!/bin/bash -e
		PATH=${PATH#*:}
		[[ $* = *--modify*vrms-off-node4* ]] || exec cibadmin "$@"
		touch /srv/lossy/lost
		cibadmin "$@"
		while [ -n "$(ss -Ht state established sport = 3121)" ]; do sleep 0.5; done
		exit 124
	END
	show in_node node4 env "PATH=/srv/lossy:/usr/sbin:/usr/bin" vrms drain node4
	test -e "$SAN/lossy/lost"
	is_parked node4
	in_node node4 systemctl reboot
	wait_until 120 "node4 is off" is_off node4
	wait_until 180 "node4 undrains itself" in_node node4 vrms undrain node4
	wait_until 120 "all hosts are online" all_online
	show vrms drain node4
	roll 0 node4 --accept-risk --timeout 5min
	wait_until 120 "node4 is disconnected after its turn" is_parked node4
	in_node node4 mkdir -p /run/systemd/system
	show vrms drain node4 --reboot --timeout 5min
	is_parked node4
	in_node "$ASK" crm_standby --node node4 --update off
	wait_until 120 "node4 is connected without vrms undrain" all_online
	same "fences" 0 "$(fence_count)"
}

# A new client can crash the controller that stops the connection.  The scheduler is held up, so
# that the connection outlasts the ban by some seconds.
a_host_awaits_its_disconnection_in_silence() {
	local controller
	controller=$(dc)
	install -D /dev/stdin "$SAN/silent/cibadmin" <<-'END'
		#!/bin/bash -e
		PATH=${PATH#*:}
		if [[ $* = *--modify*vrms-off-node4* ]]; then
			touch /srv/silent/bans
			until [ -e /srv/silent/held ]; do sleep 0.1; done
		elif [ -e /srv/silent/held ] && [ ! -e /srv/silent/released ]; then
			echo "$*" >>/srv/silent/calls
		fi
		exec cibadmin "$@"
	END
	: >"$SAN/silent/calls"
	in_node node4 env "PATH=/srv/silent:/usr/sbin:/usr/bin" vrms drain node4 >/dev/null &
	wait_until 120 "node4 is about to ban its connection" test -e "$SAN/silent/bans"
	in_node "$controller" pkill -STOP -x pacemaker-sched
	touch "$SAN/silent/held"
	sleep 3
	touch "$SAN/silent/released"
	in_node "$controller" pkill -CONT -x pacemaker-sched
	wait $!
	is_parked node4
	show vrms undrain node4
	prints_nothing cat "$SAN/silent/calls"
}

a_host_reboots_and_is_fenced() {
	in_node node5 mkdir -p /run/systemd/system
	show vrms drain node5 --reboot --timeout 5min
	same "fences" 0 "$(fence_count)"
	show vrms fence test node5 --yes --timeout 5min
	same "power cuts" 1 "$(grep -c ' node5 off, ' "$DIR/log/powerd.log")"
	none_restarted "$(cat "$SAN/guests")"
}

the_site_goes_off_and_on() {
	local host boots
	move_to vm1 node4
	boots=$(boots vm1)
	show vrms site off --yes
	for host in node1 node2 node3 node4 node5; do
		wait_until 180 "$host is off" is_off "$host"
	done
	for host in node1 node2 node3 node4; do
		lab power on "$host"
	done
	wait_until 180 "the ring waits for node5" grep -rh 'Pacemaker waits for node5;' "$DIR/log" "$DIR/nodes/node3/var/log"
	lab power on node5
	wait_until 300 "vm1 runs again" booted_beyond vm1 "$boots"
	wait_until 120 "all hosts are online" all_online
	same "fences since the boot" 0 "$(fence_count)"
}

a_drained_host_returns_with_the_site() {
	local host boots
	at_rest
	show vrms drain node4
	boots=$(boots vm1)
	show vrms site off --yes
	for host in node1 node2 node3 node4 node5; do
		wait_until 180 "$host is off" is_off "$host"
	done
	lab power on node1 node2 node3 node5
	wait_until 180 "the ring waits for node4" grep -rh 'Pacemaker waits for node4;' "$DIR/log" "$DIR/nodes/node3/var/log"
	lab power on node4
	wait_until 300 "vm1 runs again" booted_beyond vm1 "$boots"
	contains "the output" "$(vrms undrain node4)" "has left standby"
	same "fences since the boot" 0 "$(fence_count)"
}

# The connection of node4 stays on its dead holder, so Pacemaker cannot tell node4 to do anything.
the_site_goes_off_without_two_hosts() {
	local holder host boots
	at_rest
	move_to vm1 node4
	move_to vm2 node5
	holder=$(holder_of node4) boots=$(boots vm1)
	ASK=$(node_of_others "$holder")
	for host in "$holder" node5; do
		lab bmc "$host" dead
		lab power off "$host"
	done
	wait_until 120 "node5 is lost" status_is 'any(.hosts[]; .name == "node5" and .state == "lost")'
	show in_node "$ASK" timeout 200 vrms site off --yes
	for host in node1 node2 node3 node4; do
		wait_until 180 "$host is off" is_off "$host"
	done
	lab bmc "$holder" alive
	lab bmc node5 alive
	lab power on node1 node2 node3 node4 node5
	wait_until 300 "vm1 runs again" booted_beyond vm1 "$boots"
}

lab_up -n 3 --remotes 2 --vrmsd --boot-delay 15s
run_case set_up "two VMs run on remote hosts, and a remote host shows the status"
run_case hosts_are_drained "a remote host is drained and filled again, and a ring host hands its connections over"
run_case a_firewall_keeps_a_connection_away "the doctor names a host that cannot reach a remote host, and a drain avoids it"
run_case a_new_client_meets_the_hand_over "a command on a remote host does not crash the controller that hands its connection over"
run_case hosts_are_rolled "a roll reboots a remote host and a holder without a fence"
run_case a_drained_host_is_left_alone "a drained remote host reboots in three ways without a fence"
run_case a_host_awaits_its_disconnection_in_silence "a remote host does not poll the CIB while its connection is stopped"
run_case a_host_reboots_and_is_fenced "drain --reboot and fence test connect to a remote host again at once"
run_case the_site_goes_off_and_on "remote hosts power off with the site, and the ring waits for them"
run_case a_drained_host_returns_with_the_site "a drained remote host goes off and on with the site without a fence"
run_case the_site_goes_off_without_two_hosts "the site goes off and on although a holder and a remote host cannot be fenced"
finish
