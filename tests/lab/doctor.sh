#!/bin/bash
# doctor.sh - vrms doctor on a healthy cluster and on a broken one; mutes and fixes.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # scripts for the nodes
# shellcheck source=tests/lab/helpers/doctor-lib.sh
. "$(dirname "$0")/helpers/doctor-lib.sh"

STRAY="-网 stray"

a_new_cluster_lacks_a_fence_test() {
	show doctor
	wait_until 60 "nothing else is found" finds_only fence.untested
	same "hosts that answer a member of haclient" 3 "$(as_hacluster vrms doctor --json |
		jq '[.findings[] | select(.id == "fence.untested")] + [.alone // empty] | length')"
	same "the doctor names the crmsh of Debian 12" "$(dpkg-query -W crmsh 2>&1 | awk '{ print $2 ~ /^4\.4\./ ? "true" : "false" }')" \
		"$(vrms doctor --json | jq 'any(.findings[]; .id == "host.crmsh")')"
	contains "an order of haclient" "$(as_hacluster vrms drain node2 --reboot 2>&1)" "only root"
}

break_it() {
	in_node node1 sh -ec '
		crm_resource -r vm1 --ban --node node3
		crm_resource -r vm1 --ban --node node2
		cibadmin -M -o resources -X "<op id=\"vm2-stop\" timeout=\"20s\"/>"
		crm_attribute -n no-quorum-policy -v ignore
		crm_resource -r fence -p pcmk_host_list -v "node1 node2"
		crm_resource --wait'
	in_node node2 sh -ec '
		sed -i "s/^totem {/&\n\tconsensus: 6000/" /etc/corosync/corosync.conf
		ip link set eth1 down
		hosts=$(sed "s/^10.77.0.2/127.0.1.1/; s/^10.77.0.3/127.0.0.3/" /etc/hosts)
		echo "$hosts" >/etc/hosts'
	loose_vm stray
	sed -i "s/<name>stray/<name>$STRAY/" "$SAN/vm/stray.xml"
	in_node node3 sh -ec '
		virsh -q create /srv/vm/stray.xml
		virsh -q define /srv/vm/vm1.xml
		virsh -q autostart vm1'
	sed -i "s|<devices>|&<interface type='bridge'><source bridge='br9'/></interface>|" "$SAN/vm/vm2.xml"
}

each_fault_is_named() {
	break_it
	QUIET=1 wait_until 60 "the link is missed" finds ring.link-down
	show doctor
	wait_until 30 "all are found" finds_only fence.uncovered fence.untested host.autostart \
		host.loopback-name host.migration-path plan.one-loss quorum.policy ring.conf-differs \
		ring.link-down ring.patience vm.banned vm.network-missing vm.stop-timeout vm.unprotected
	same "a support case" "$(vrms doctor --facts-to /srv/case)" "$(vrms doctor --facts-from /srv/case)"
}

fixes_mend() {
	contains "unasked" "$(vrms doctor --fix vm.banned 2>&1 </dev/null)" "needs --yes"
	vrms doctor --fix vm.banned --yes
	vrms doctor --fix vm.stop-timeout --yes
	contains "another host's" "$(vrms doctor --fix host.autostart --yes 2>&1)" "host that is named"
	ASK=node3 vrms doctor --fix host.autostart --yes
}

mutes_of_node2_are() { is "$1" "$(ASK=node2 vrms doctor --json | jq -r '.muted[] | "\(.object): \(.muted.why)"')"; }
a_mute_holds_on_all_hosts() {
	vrms doctor mute -- vm.unprotected "$STRAY" 2w 'a "test" <机>'
	wait_until 60 "node2 has the mute" mutes_of_node2_are "$STRAY: a \"test\" <机>"
	vrms doctor unmute vm.unprotected
	wait_until 60 "the finding is back" finds vm.unprotected
}

a_host_with_a_stray_vm_is_not_fenced() {
	contains "refused" "$(vrms fence test node3 --yes 2>&1)" "the host runs $STRAY"
	contains "refused" "$(vrms fence test node1 --yes 2>&1)" "on another host"
	same "fences" 0 "$(fence_count)"
}

type_advice() { # ID
	local line host=node1
	line=$(show doctor --json | tail -n +2 | jq -er --arg id "$1" 'first(.findings[] | select(.id == $id)).mend')
	[[ ! $line =~ ^on\ (node.):\ (.*) ]] || host=${BASH_REMATCH[1]} line=${BASH_REMATCH[2]}
	say "$host: $line"
	in_node "$host" sh -ec "$line"
}

the_advice_removes_each_finding() {
	local node
	type_advice quorum.policy
	in_node node1 crm_attribute -n no-quorum-policy -v freeze # as the advised setup would
	in_node node1 crm_resource -r fence -p pcmk_host_list -v "node1 node2 node3"
	in_node node1 cat /etc/corosync/corosync.conf | in_node node2 tee /etc/corosync/corosync.conf >/dev/null
	in_node node2 sh -ec '
		corosync-cfgtool -R
		ip link set eth1 up
		hosts=$(sed "s/^127.0.1.1/10.77.0.2/; s/^127.0.0.3/10.77.0.3/" /etc/hosts)
		echo "$hosts" >/etc/hosts'
	for node in node1 node2 node3; do in_node "$node" ip link add br9 up type bridge; done
	wait_until 120 "only the stray VM is left" finds_only fence.untested vm.unprotected
	type_advice vm.unprotected
	wait_until 120 "nothing is left" finds_only fence.untested
	same "boots of the VMs" "1 1" "$(boots vm1) $(boots vm2)"
	vrms vm remove --force --yes -- "$STRAY"
}

silence_is_a_finding() {
	in_node node3 kill "$(in_node node3 pgrep -ox vrmsd)"
	wait_until 60 "node3 is missed" finds ring.no-vrmsd
	contains "first line" "$(ASK=node3 vrms doctor | head -n 1)" "Only this host"
	in_node node2 kill -STOP "$(libvirtd_pid node2)"
	contains "a hung libvirtd" "$(vrms doctor)" "node2: no facts about libvirt"
}

members_of() { ASK=$1 vrms status --json | jq -r '[.members[].name] | sort | join(" ")'; }
all_are_named() { is "$(members_of node1)" "node1 node2 node3"; }

# node3 is named by its ring0_addr, and the others have only an IP address.  The new
# corosync.conf also has a quorum device, whose daemon does not run.
hosts_need_no_name_in_corosync_conf() {
	local node
	for node in node1 node2 node3; do
		in_node "$node" sed -i -e '/^\s*name:/d; /ring1_addr:/d; /consensus:/d' \
			-e 's/ring0_addr: 10\.77\.0\.3/ring0_addr: node3/' \
			-e 's/provider: corosync_votequorum/&\ndevice {\nmodel: net\nvotes: 1\n}/' /etc/corosync/corosync.conf
	done
	lab power off node1 node2 node3
	lab power on node1 node2 node3
	online 120
	wait_until 60 "vrmsd knows all names" all_are_named
	in_node node3 hostname elsewhere
	same "the name of node3" node3 "$(ASK=node3 vrms doctor --facts | jq -r .host)"
}

the_quorum_device_and_the_ways_to_devices_are_probed() {
	finds quorum.device
	for net in 0 1; do
		in_node node1 crm --force configure primitive "pdu$net" stonith:fence_apc \
			params ip="10.77.$net.9" pcmk_host_list=none meta is-managed=false
	done
	same "devices on the ring's network" "true false" \
		"$(vrms doctor --facts | jq -r '.fence_ways | "\(.pdu0.on_ring) \(.pdu1.on_ring)"')"
	in_node node1 cibadmin --create --scope resources --xml-text \
		'<primitive id="gone" class="stonith" type="fence_gone"><meta_attributes id="gone-meta">
		<nvpair id="gone-managed" name="is-managed" value="false"/></meta_attributes></primitive>'
	same "the installed agents" "true false" \
		"$(vrms doctor --facts | jq -r '.fence_agents | "\(.fence_vrms_lab) \(.fence_gone)"')"
	in_node node1 cibadmin --delete --xml-text '<primitive id="gone"/>'
}

libvirt_is_missed() { vrms status --json | jq -e 'any(.problems[]; .id == "host.silent")'; }

a_host_that_only_votes_needs_no_libvirt() {
	in_node node3 kill "$(libvirtd_pid node3)"
	wait_until 60 "the status misses libvirt" libvirt_is_missed
	in_node node1 crm --force configure location voter /^vm/ -inf: node3
	same "problems with libvirt" false "$(libvirt_is_missed)"
	lacks '^host\.(unseen|migration-path) .*node3' list_findings
}

lab_up --vrmsd
run_case set_up "two VMs run"
run_case a_new_cluster_lacks_a_fence_test "a new cluster lacks only the test of its fences"
run_case each_fault_is_named "each fault is named, and nothing else"
run_case fixes_mend "--fix asks, mends, and looks again"
run_case a_mute_holds_on_all_hosts "a mute holds on all hosts"
run_case a_host_with_a_stray_vm_is_not_fenced "a host that cannot be emptied is not fenced"
run_case the_advice_removes_each_finding "the advice removes each finding, and causes no new one"
run_case silence_is_a_finding "a missing vrmsd and a hung libvirtd are findings"
run_case hosts_need_no_name_in_corosync_conf "hosts need no name in corosync.conf"
run_case the_quorum_device_and_the_ways_to_devices_are_probed "the quorum device and the ways to devices are probed"
run_case a_host_that_only_votes_needs_no_libvirt "a host that only votes needs no libvirt"
finish
