#!/bin/bash
# vrms roll on two of three hosts, beginning with the one where it is typed.  roll-all.sh has more.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for shells in nodes
# shellcheck source=tests/lab/helpers/roll-lib.sh
. "$(dirname "$0")/helpers/roll-lib.sh"

VMS=3
ASK=node3

set_up() { add_vms; }

finds_hosts_that_need_it() {
	local node
	for node in node1 node2 node3; do
		in_node "$node" mount -t tmpfs boot /boot
	done
	roll 0
	contains "the answer" "$said" "No host needs a reboot"
	in_node node2 touch /boot/vmlinuz-999.0.0-1-amd64
	in_node node1 bash -c 'cp /bin/sleep /tmp/qemu-old; /tmp/qemu-old 1h </dev/null >/dev/null 2>&1 &
		echo $! >/run/libvirt/qemu/old.pid
		until [ /proc/$!/exe -ef /tmp/qemu-old ]; do sleep 0.1; done
		rm /tmp/qemu-old'
	roll 0 --dry-run --accept-risk
	same "the hosts" $'1. node1\n2. node2' "$(grep -o '^[0-9]\. node[0-9]' <<<"$said")"
	in_node node1 rm /run/libvirt/qemu/old.pid
}

# The command fails at first.  Then it restarts vrmsd, as an upgrade does, and on node2 Corosync and Pacemaker too.
outlasts_its_host() {
	local before
	before=$(all_boots)
	cat >"$SAN/upgrade" <<'END'
[ -e /srv/may-upgrade ] || exit 7
echo "$(hostname) $(virsh -q list --name | grep -c .) $1" >>/srv/upgraded
stop() { pkill -TERM -o -x "$1"; while pgrep -x "$1"; do sleep 0.2; done; }
[ "$(hostname)" = node1 ] || { stop pacemakerd; stop vrmsd; stop corosync; corosync; }
stop vrmsd
setsid --fork vrmsd -c /etc/corosync/vrmsd.conf
[ "$(hostname)" = node1 ] || PCMK_logfile=/var/log/pacemaker/pacemaker.log setsid --fork pacemakerd -f
END
	ASK=node1 roll 2 node1 node2 --accept-risk -- sh /srv/upgrade 'a $ecret'
	status_is '.problems[] | select(.id == "roll.failed" and .level == "error") | .text | contains("status 7 on node1")'
	contains "the status" "$(vrms status)" "0 of 2 hosts done; stopped at node1"
	prints_nothing reboots
	lacks 'ecret|/srv/upgrade' in_node node3 cibadmin --query
	touch "$SAN/may-upgrade"
	ASK=node1 roll any --continue
	roll 0 --wait
	same "reboots" "node1 node2" "$(reboots)"
	same "runs of the command" $'node1 0 a $ecret\nnode2 0 a $ecret' "$(cat "$SAN/upgraded")"
	status_is '.roll == null and all(.hosts[]; .state == "online")'
	same "fences" 0 "$(fence_count)"
	none_restarted "$before"
	wait_until 120 "node1 has dropped its order" test ! -e "$DIR/nodes/node1/var/lib/vrms/roll.json"
}

lab_up --vrmsd --boot-delay 1s
run_case set_up "three VMs run"
run_case finds_hosts_that_need_it "without names it takes the hosts with a newer kernel or a deleted QEMU"
run_case outlasts_its_host "a failed command stops the roll, which then outlasts vrmsd and its host"
finish
