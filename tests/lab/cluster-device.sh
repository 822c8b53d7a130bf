#!/bin/bash
# cluster-device.sh - a cluster with a quorum device and TLS is created, grows, shrinks, and gets a host replaced.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

for program in corosync-qdevice corosync-qnetd; do
	command -v "$program" >/dev/null || skip_all "no $program (Debian package: $program)"
done

state() { in_node node1 cibadmin --query --scope configuration && cat "$DIR"/nodes/node[12]/etc/corosync/corosync.conf; }
settings() { sed -n '/expected_votes\|wait_for_all\|two_node/p' "$DIR/nodes/node1/etc/corosync/corosync.conf" | xargs; }
has_voters() { is "$(in_node node1 corosync-quorumtool -s | grep -c ' A,V,')" "$1"; }
is_bare() (lacks '^(corosync|pacemakerd|vrmsd|vrms-listener)' in_node "$1" ps -e -o comm=)
is_fenced() { in_node node1 cibadmin --query --xpath "//node_state[@uname='$1'][@expected='down']"; }
CREATE=(cluster create vms node1 node2 --quorum-device node4 --beats /srv/beats --yes)

set_up() {
	local node domains=
	reinstall_all node1 node2 node3 node4
	for node in node1 node2 node3 node4; do
		domains+="<domain type='test'><name>$node</name><memory>8192</memory><os><type>hvm</type></os></domain>"
	done
	echo "<node>$domains</node>" >"$SAN/outer.xml"
}

a_pair_is_created_only_with_the_vote() {
	refused "does not answer on TCP port 5403" vrms "${CREATE[@]}"
	in_node node4 sh -c 'mkdir -p /run/corosync-qnetd && corosync-qnetd-certutil -i && corosync-qnetd -s req'
	wait_until 60 "qnetd listens" vrms "${CREATE[@]}" --dry-run
	refused "were undone: node1 has not joined the ring with the vote" vrms "${CREATE[@]}" --no-tls
	is_bare node2
	vrms "${CREATE[@]}"
	has_voters 2
	same "the settings" "expected_votes: 3 wait_for_all: 1" "$(settings)"
	same "verified clients" 2 "$(in_node node4 corosync-qnetd-tool -lv | grep -c 'client certificate verified')"
	vrms fence add libvirt node1 node2 node3 --address test:///srv/outer.xml --yes
}

a_third_host_joins_only_with_the_vote() {
	local before
	before=$(state)
	in_node node2 corosync-qdevice-tool -H
	wait_until 60 "node2 has no vote" has_voters 1
	refused "gives node2 no vote" vrms node add node3 --yes
	vrms node add node2 --yes
	in_node node3 mount --bind /bin/false /usr/sbin/corosync-qdevice
	refused "were undone: node3 has not joined" vrms node add node3 --yes
	same "the cluster" "$before" "$(state)"
	is_bare node3
	in_node node3 umount /usr/sbin/corosync-qdevice
	vrms node add node3 --yes
	has_voters 3
	same "the settings" "expected_votes: 4" "$(settings)"
	contains "the levels" "$(state)" 'devices="vrms-setup-verdict1-fence-libvirt-node3,fence-libvirt-node3"'
}

a_host_that_was_removed_while_dead_leaves_at_its_boot() {
	echo "repository = /srv/backup" >"$DIR/nodes/node3/etc/vrms/backup.conf"
	lab power off node3
	wait_until 120 "node3 is fenced" vrms node remove node3 --dry-run
	vrms node remove node3 --yes
	same "the settings" "wait_for_all: 1 expected_votes: 3" "$(settings)"
	lab power on node3
	wait_until 120 "node3 has booted" in_node node3 pidof pacemakerd
	# Only the commands of "vrms-lab exec" get the stand-in for ssh, so vrmsd is started again as one.
	# shellcheck disable=SC2016 # a script for the node
	in_node node3 sh -c 'kill "$(pgrep -ox vrmsd)"; while pidof -q vrmsd; do sleep 0.2; done; setsid -f vrmsd >/var/log/vrmsd.log 2>&1'
	wait_until 180 "node3 has left" test ! -e "$DIR/nodes/node3/etc/corosync/corosync.conf"
	is_bare node3
	in_node node3 test ! -e /etc/vrms/backup.conf
	in_node node2 vrms node leave-if-removed
	has_voters 2
}

a_host_of_the_pair_is_replaced_and_removed() {
	lab reinstall node2
	wait_until 120 "node2 is fenced" is_fenced node2
	vrms node add node2 --yes
	has_voters 2
	vrms node remove node2 --yes
	vrms fence add libvirt node3 --address test:///srv/outer.xml --yes
	vrms node add node3 --yes
	has_voters 2
	same "the settings" "expected_votes: 3 wait_for_all: 1" "$(settings)"
}

lab_up -n 4
run_case set_up "four hosts are blank"
run_case a_pair_is_created_only_with_the_vote "two hosts get certificates, and no cluster without the device's vote"
run_case a_third_host_joins_only_with_the_vote "a third host joins with the vote, and leaves no trace without it"
run_case a_host_that_was_removed_while_dead_leaves_at_its_boot "a host that was removed while it was dead disables its jobs when it boots"
run_case a_host_of_the_pair_is_replaced_and_removed "one of two hosts is replaced, under its own name and under another"
finish
