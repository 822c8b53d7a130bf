#!/bin/bash
# What vrms-sim imports is modelled or named: CIBs, corosync.conf, archives, folders of Proxmox HA.
# Environment: srcdir, and the build folder as the present one (from make).
# SPDX-License-Identifier: GPL-2.0-or-later
set -u
# shellcheck source=tests/cli/sim_lib.sh
. "${srcdir:?}/tests/cli/sim_lib.sh"

# a has two votes and b one; web runs on b.  Leaves s.sim, in which b dies.
import() { # property, parameters of the fence device...
	local member='in_ccm="true" crmd="online" join="member" expected="member"'
	cat >cib.xml <<-END
		<cib><configuration><crm_config>$(pairs cluster_property_set "$1")</crm_config>
		<nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes><resources>
		<primitive id="pdu" class="stonith" type="fence_apc">$(pairs instance_attributes "${@:2}")</primitive>
		<primitive id="web" class="ocf" provider="vrms" type="VirtualMachine"/>
		<primitive id="address" class="ocf" provider="heartbeat" type="IPaddr2"/></resources>
		<constraints><rsc_order id="first" first="web" then="address"/></constraints></configuration>
		<status><node_state id="1" uname="a" $member/><node_state id="2" uname="b" $member><lrm><lrm_resources>
		<lrm_resource id="web"><lrm_rsc_op id="w" operation="start" call-id="3" rc-code="0" op-status="0" interval="0"/>
		</lrm_resource></lrm_resources></lrm></node_state></status></cib>
	END
	"$sim" scenario --state cib.xml --corosync-conf corosync.conf >s.sim 2>notes
	echo '1min down b' >>s.sim
}

printf '%s\n' 'nodelist {' 'node {' 'ring0_addr: 192.0.2.1' 'nodeid: 1' 'quorum_votes: 2' '}' \
	'node {' 'name: b' '}' '}' 'quorum {' 'allow_downscale: 1' '}' >corosync.conf
import priority-fencing-delay=9s 'pcmk_delay_base=a:30s;b:10s'
check "votes and the delay of each host count" holds s.sim 'nodes == 2' 'quorum_losses == 0' \
	'recover.count == 1' 'split.fence.max_ms > 10000' 'split.fence.max_ms < 15000'
for word in priority-fencing-delay allow_downscale 'left out: address' 'not modelled: first'; do
	check "a note names $word" grep -q "$word" notes
done
check "votes that are expected and missing count" holds s.sim --set=cluster.expected_votes=4 'quorum_losses == 1'
import dc-deadtime=7 pcmk_host_list=a
check "a host that no device fences keeps its VM down" holds s.sim 'fence.count == 0' 'unrecovered.count == 1'
check "dc-deadtime is read" grep -qx 'dc_deadtime = 7s' s.sim
check "without the property no VM leaves a sick host" grep -qx 'sick_hosts = no' s.sim
import vrms-sick-hosts=true
check "the property for sick hosts is read" grep -qx 'sick_hosts = yes' s.sim
import maintenance-mode=true
check "nothing is recovered in maintenance" holds s.sim 'migrations == 0' 'vm.cause_s.unmanaged > 500'

printf '0\t0\t%s\t3\tNULL\t%s\t1000\t2000\tNULL\n' 7 0 8 1 9 1 >event_trace.tab
check "machines of an archive that never fail are nodes" holds event_trace.tab 'nodes == 3' 'quorum_losses == 0'
printf '0\t0\t%s\t3\tNULL\t1\t1000\t2000\tNULL\n' {1..4100} >event_trace.tab
check "too many are refused with the reason, not skipped" ends 1 'event_trace.tab:4097: .*4096 nodes.*384' \
	"$sim" run event_trace.tab --skip-bad
printf '%s\n' 'System,nodes,nodenumz,Prob Started,Prob Fixed' {2\,9\,4,17\,\,}',3/1/2004 0:00,3/1/2004 1:00' >lanl.csv
check "one system of LANL is chosen, and its size said" ends 0 'system 2 has 9 nodes' holds lanl.csv --system=2 'failures == 1'
check "also one without numbers for its nodes" holds lanl.csv --system=17 'failures == 1'
check "but none that is not there" ends 1 'no record is of system 5' holds lanl.csv --system=5
for year in 1900 1969 1988 2100; do
	sed "s/2004/$year/g" lanl.csv >year.csv
	check "an outage of $year is read" holds year.csv --system=2 'failures == 1'
done
sed -i 's|3/1/2004 0|2/30/2004 0|' lanl.csv
check "a day that the month lacks is refused" ends 1 '2/30/2004 0:00" is not' holds lanl.csv --system=2

echo node,down_s,up_s >none.csv
check "a trace without rows is no good news" ends 0 "none.csv has no outage" holds none.csv

# Three nodes of 16, 16 and 64 GB that are switched on in the first round.
folder() { # further rounds, SERVICE@NODE...
	local service
	rm -rf pve
	mkdir pve
	printf '"%s":{"power":"off","maxcpu":8,"maxmem":%se9},' a 16 b 16 c 64 | sed 's/^/{/; s/,$/}/' >pve/hardware_status
	echo "[[\"power a on\",\"power b on\",\"power c on\"],$1]" >pve/cmdlist
	{
		printf '{'
		for service in "${@:2}"; do printf '"%s":{"node":"%s","state":"started"},' "${service%@*}" "${service#*@}"; done
	} | sed 's/,*$/}/' >pve/service_config
}

folder '["network b off"],["network c off"],["network b on"]'
check "no service is made up, and no empty node fenced" holds pve 'vms == 0' 'fence.count == 0'
check "a network that is back is that of one node" grep -q 'members:2,quorate:true}\]' flat
folder '["network b off"],["power b on"],["service vm:1 migrate b"]' vm:1@b
check "a folder is run" holds pve 'fence.count == 1'
check "a service starts on its node, whose network returns with its power" ran vm:1 'b a b'
check "also under Pacemaker's placement" holds pve --set=placement.policy=balanced
check "it starts on its own node" ran vm:1 'b a b'
echo '{"crs":{"ha":"static","ha-new":1}}' >pve/datacenter.cfg
check "an unknown setting is named" ends 0 'ha-new is not modelled' holds pve
check "the static scheduler takes the large node" ran vm:1 'b c b'
echo '{"service_status":{"vm:1":{"node":"b","state":"error"}}}' >pve/manager_status
check "a service in error is left alone" holds pve 'starts == 0' 'unrecovered.count == 1'
echo '{"vm:1":{"maxmem":"much"}}' >pve/static_service_stats
check "a bad size is named" ends 1 'vm:1: its static_service_stats: maxmem' holds pve
folder '["service vm:2 add b stopped","service vm:3 add c started 1"]'
check "services that are added stopped or running are not started" holds pve 'starts == 0' 'vms == 2'
check "the running one is taken over" ran vm:3 c
folder '["service vm:1 set-dynamic-stats cpu 4","service vm:2 set-dynamic-stats cpu 4"]' vm:1@a vm:2@a
echo '{"crs":{"ha":"dynamic","ha-auto-rebalance":1}}' >pve/datacenter.cfg
echo '{"vm:1":{"cpu":0,"mem":0},"vm:2":{"cpu":0,"mem":0}}' >pve/dynamic_service_stats
check "load that grows is levelled" holds pve 'migrations == 1'
check "in its third round" grep -q 'time_ms:160[0-9]*,event:migrated,vm:vm:1,node:b' flat
folder '["power a off"],["power a on"],["crm b enable-node-maintenance"],["crm b disable-node-maintenance"]' vm:1@a
check "a service returns after maintenance" holds pve
check "but not after a failure" ran vm:1 'a b a b'
folder '[]' vm:1@a vm:2@a vm:3@b
printf '%s\n' 'resource-affinity: r' 'resources vm:1,vm:3' 'affinity positive' >pve/rules_config
printf '%s\n' 'group: g' 'nodes c' 'restricted 1' >pve/groups
sed -i 's/"node":"b"/&,"group":"g"/' pve/service_config
check "groups are rules" holds pve 'violations == 0'
check "which partners inherit" ran vm:1 c
folder '[]' fa:120@b fa:190@c
check "services fail as their names say, until they are given up" holds pve 'failed_starts == 6' 'unrecovered.count == 1'
check "or start elsewhere" ran fa:120 a
finish
