#!/bin/bash
# The commands of doc/two-hosts.md work as they stand there, and the doctor's fixes for a quorum device stop no VM.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/manual-lib.sh disable=SC2317,SC2016 # cases are called by name; lines for the nodes
. "$(dirname "$0")/helpers/manual-lib.sh"

CONF=/etc/corosync/corosync.conf

on_both() { in_node node1 "$@" && in_node node2 "$@"; }
# The exit status 2 means a finding, or that there is no quorum.
json_of() { in_node "$ASK" vrms "$1" --json || [ $? = 2 ]; }
status_is() { json_of status | jq -e "$1"; } # FILTER
both_vote() { wait_until 90 "both hosts have the device's vote" status_is '.votes | .with_device == ["1", "2"] and .expected == 3'; }
findings() { json_of doctor | jq -r '[.findings[].id | select(test("^quorum|conf-differs"))] | unique | join(" ")'; }
vm_was_not_restarted() {
	wait_until 60 "the guest counts on" counts web1 "$(ticks web1)"
	same "boots of the guest" 1 "$(boots web1)"
}
add_name() { on_both sh -c 'echo "$*" >>/etc/hosts' - "$@"; } # ADDRESS NAME
reload() { on_both sed -i "$1" "$CONF" && in_node node1 corosync-cfgtool -R; } # EDIT
restart() { reload "$1" && on_both systemctl stop corosync-qdevice && on_both systemctl start corosync-qdevice; }

# The lab's device offers no TLS, so the hosts' database needs no certificate.
a_running_pair_gets_a_device() {
	lab_up --nodes 2 --vrmsd --quorum-device --boot-delay 1s
	on_both sed -i '/^quorum {/,/^}/c quorum {\nprovider: corosync_votequorum\ntwo_node: 1\n}' "$CONF"
	lab power off node1 node2
	lab power on node1 node2
	online 180
	add_name 10.77.0.250 node3
	lab vm add web1 --param force_stop=true
	wait_until 180 "the guest runs" booted_beyond web1 0
	on_both sh -c 'mkdir -p "$0" && certutil -N --empty-password -d "$0"' /etc/corosync/qdevice/net/nssdb
	sed -n '/^   quorum {/,/^   }/s/^   //p' "$TOP/doc/two-hosts.md" >"$SAN/quorum"
	on_both sed -i -e '/^quorum {/r /srv/quorum' -e '/^quorum {/,/^}/d' "$CONF"
	typed node1 two-hosts.md 'corosync-cfgtool'
	typed node1 two-hosts.md 'systemctl enable'
	typed node2 two-hosts.md 'systemctl enable'
	both_vote
	in_node node1 vrms checkup
	SAYS='quorum 3 of 3' typed node1 two-hosts.md 'vrms status'
	ALSO=2 typed node1 two-hosts.md 'vrms doctor'
	prints_nothing findings
	vm_was_not_restarted
}

the_doctors_fixes_stop_no_vm() {
	restart 's/wait_for_all\|expected_votes\|mode: sync\|exec_vrms/#off &/; s/ffsplit/test/; s/model: net/&\nsync_timeout: 12000/'
	same "findings" "quorum.device-late quorum.device-votes quorum.device-wait quorum.heuristic" "$(findings | sed 's/quorum.device //')"
	restart 's/algorithm: test/algorithm: ffsplit/; s/model: net/&\ntimeout: 6000/'
	both_vote
	contains "the drain" "$(in_node node1 vrms drain node1 --dry-run 2>&1)" "lacks the heuristic"
	reload 's/#off //'
	contains "the daemon" "$(in_node node2 corosync-qdevice-tool -sv)" "Enabled only on sync"
	prints_nothing findings
	restart 's/host: node3/host: node2-net1/; s/ffsplit/lms/; s/ votes: 1/ votes: 0/'
	same "findings" "quorum.device quorum.device-inside quorum.device-votes quorum.votes" "$(findings)"
	restart 's/host: node2-net1/host: node3/; s/lms$/ffsplit/; s/ votes: 0/ votes: 1/'
	both_vote
	prints_nothing findings
	vm_was_not_restarted
}

no_host_reboots_while_the_other_lacks_the_vote() {
	in_node node2 systemctl stop corosync-qdevice
	wait_until 60 "the status names node2" status_is '.problems[] | select(.id == "quorum.device").names == ["node2"]'
	contains "the reboot" "$(in_node node1 vrms drain node1 --reboot 2>&1)" "node2 lacks the vote"
	typed node2 two-hosts.md 'systemctl start'
	both_vote
}

# The command's own host is the last to reboot, which ends the command.
a_roll_waits_for_a_clone() {
	on_both mkdir /run/mirror
	in_node node1 crm configure load update - <<-END
		primitive disk ocf:pacemaker:Stateful params state=/run/mirror/state meta migration-threshold=1 \
			op monitor interval=10s role=Promoted op monitor interval=11s role=Unpromoted
		clone mirror disk meta promotable=true
	END
	at_rest
	{
		KEYS=y typed node1 two-hosts.md 'vrms roll'
	} >"$DIR/roll.log" 2>&1 &
	for ASK in node2 node1; do
		wait_until 400 "the roll waits for $ASK" status_is ".roll.reason == \"disk has failed on $ASK\""
		in_node "$ASK" mkdir /run/mirror
		in_node "$ASK" crm_resource --cleanup --resource disk
	done
	in_node node2 vrms roll --wait
	in_node node1 crm resource stop mirror
	at_rest
	same "fences" 0 "$(fence_count)"
	vm_was_not_restarted
}

# The device still has the time-outs that the doctor has advised.
the_survivor_keeps_its_quorum() {
	ASK=node2
	lab power off node1
	wait_until 180 "node1 is fenced" status_is '.quorate and (.hosts[] | select(.name == "node1").state == "offline")'
	same "fences" 1 "$(fence_count)"
	lab power on node1
	online 180
	both_vote
	vm_was_not_restarted
}

# The roll has left the VM on node2, while the device's tie breaker prefers node1.
the_host_with_the_vm_wins_a_split() {
	same "the VM's host" node2 "$(host_of web1)"
	wait_until 60 "vrmsd prefers node2" in_node node2 test -e /run/vrms/preferred
	lab partition node1
	wait_until 180 "node1 is fenced" is_off node1
	lab heal
	vm_was_not_restarted
}

a_host_that_boots_alone_waits() {
	ASK=node2
	lab power off node1 node2
	lab power on node2
	wait_until 180 "node2 waits" status_is '(.problems | any(.mend | contains("cancel_wait"))) and (.hosts | any(.state == "online"))'
	ALSO=2 SAYS='until all votes' typed node2 two-hosts.md#when-a-host-waits-for-all-votes 'vrms status'
	same "boots of the guest" 1 "$(boots web1)"
	typed node2 two-hosts.md 'corosync-cmapctl'
	wait_until 240 "the guest runs again" booted_beyond web1 1
}

# Here node3 is a machine of the lab, and demands TLS.  The lab has no sshd, so scripts stand in for ssh and scp.
create() {
	lab_up --nodes 3
	reinstall_all node1 node2 node3
	add_name 10.77.1.1 node1-b
	add_name 10.77.1.2 node2-b
	in_node node3 sh -c 'mkdir -p /run/corosync-qnetd && corosync-qnetd-certutil -i && corosync-qnetd -s req'
	in_node node1 install /dev/stdin /run/vrms-lab/bin/ssh <<<$'#!/bin/sh\nexec $VRMS_SSH "${1#root@}" "$2" <"${3:-/dev/null}"'
	in_node node1 install /dev/stdin /run/vrms-lab/bin/scp <<-'END'
		#!/bin/sh
		case $1 in
		*:*) ssh "${1%:*}" "base64 ${1#*:}" | base64 -d >"$2" ;;
		*) base64 "$1" | ssh "${2%:*}" "base64 -d >${2#*:}" /dev/stdin ;;
		esac
	END
	typed node1 two-hosts.md 'corosync-qdevice-net-certutil'
	on_both certutil -L -d /etc/corosync/qdevice/net/nssdb -n 'Cluster Cert' >/dev/null
	KEYS=y typed node1 two-hosts.md 'vrms cluster create'
	both_vote
	prints_nothing findings
}

run_case a_running_pair_gets_a_device "a pair with two_node gets a quorum device while its VM runs"
run_case the_doctors_fixes_stop_no_vm "the doctor finds wrong settings, and its fixes work in the running cluster"
run_case no_host_reboots_while_the_other_lacks_the_vote "no host reboots while the other one lacks the device's vote"
run_case a_roll_waits_for_a_clone "a roll waits on each host for a clone that does not start"
run_case the_survivor_keeps_its_quorum "the survivor of a power cut keeps its quorum"
run_case the_host_with_the_vm_wins_a_split "the host with the VM wins a split"
run_case a_host_that_boots_alone_waits "a host that boots alone starts no VM until the wait is ended"
run_case create "a new cluster gets a quorum device"
finish
