#!/bin/bash
# "vrms-sim run" replays the traces that admins have on a cluster's own files, compares two sets of
# such files, and does not pass for a wrong reason.
# Environment: srcdir, and the build folder as the present one (from make); VRMS_SHARED_DATA (optional).
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2317 # check calls the functions
set -u
top=$(realpath "${srcdir:?}")
traces=$top/tests/cli/traces
# shellcheck source=tests/cli/sim_lib.sh
. "$top/tests/cli/sim_lib.sh"

mkdir old new
vm='id="db" class="ocf" provider="vrms" type="VirtualMachine"'
online='in_ccm="true" crmd="online" join="member" expected="member"'
cat >old/cib.xml <<END
<cib have-quorum="1" dc-uuid="1"><configuration><crm_config/>
<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/><node id="3" uname="node3"/></nodes>
<resources><primitive id="power" class="stonith" type="fence_apc"/><primitive $vm/></resources><constraints/></configuration>
<status><node_state id="1" uname="node1" $online/><node_state id="3" uname="node3" $online/>
<node_state id="2" uname="node2" $online><lrm id="2"><lrm_resources><lrm_resource $vm>
<lrm_rsc_op id="db_last_0" operation="start" call-id="3" rc-code="0" op-status="0" interval="0"/>
</lrm_resource></lrm_resources></lrm></node_state></status></cib>
END
printf 'totem {\ntoken: 1000\ntoken_coefficient: 0\njoin: 60\n}\n' >old/corosync.conf
cp old/cib.xml new
sed 's/1000/3000/; /join/d' old/corosync.conf >new/corosync.conf

trace() { printf '%s\n' "$@" >t; }
replay() { holds "$1" --facts-from=old --junit=run.xml "${@:2}"; }
everywhere() { [ "$(grep -l -e "$1" run.{txt,json,xml,html} | tee /dev/stderr | wc -l)" = 4 ]; }
refused() { ends 1 "$1" replay t "${@:2}"; }

# Replays a trace from a pipe, and compares its faults, as "MILLISECONDS KIND HOST...".
gives() { # faults, file, options...
	replay - "${@:3}" < <(cat "$2") || return
	diff <(echo "$1") <(grep -o 'time_ms:[0-9]*,event:\(fault\|hostisup\),[^}]*' flat |
		sed 's/event:fault//; s/hostis//; s/[a-z_]*://g' | tr , ' ' | xargs)
}

# Each pair of times is the hour from 08:00 UTC.
while IFS='|' read -r start end option; do
	trace 'Host;Start;End' "node2;$start;$end"
	check "an hour lies between $start and $end" gives '0 down node2 3600000 up node2' t 'sim_s < 5000' ${option:+"$option"}
	check "and it begins at eight" grep -q 'from 2026-05-21 08:00:00 UTC' run.txt
done <<'END'
1779350400|1779354000000
2026-05-21T08:00:00.25Z|2026-05-21 14:30:00,250+05:30
2026/05/21 08:00|Thu, 21 May 2026 05:00:00 -0400
21.05.2026 10:00|Thu 2026-05-21 11:00:00 CEST|--time-zone=Europe/Berlin
May 21, 2026 5:00 PM Asia/Tokyo|2026-05-21 09:00 UTC
5/21/26 8:00|5/21/26 9:00|--date-format=%m/%d/%y %H:%M
END
trace time,host,state,tz '2026-03-29 '{01:30\,node2\,DOWN,03:30\,node2\,UP},Europe/Berlin
check "summer time takes an hour out of an outage" gives '0 down node2 3600000 up node2' t
trace time_ms,node,event 1500,node2,down
check "a heading names the unit" gives '1500 down node2' t
while IFS='|' read -r start message; do
	trace host,start,end "node2,$start,"
	check "$start is refused" refused "t:2: .*$message" --time-zone=Europe/Berlin
done <<'END'
2026-10-25 02:30|occurs twice
2026-03-29 02:30|no such time
2026-05-21 10:00 EST|no such time
2026-05-21 10:00 Mars/Base|no time zone
2026-02-30 10:00|not a date
01/02/2026 10:00|--date-format
1970-01-01 00:00|not a date
46163.33|neither a date
1.77935e+09|is rounded
END
trace node,down_s,up_s node2,1779350400,1779354000 node1,0,60
check "a 0 among times since 1970 adds no decades" refused 't:3: .*counts from 1970'
trace 'node1,2026-05-20 10:00,2026-05-20 11:00' host,start,end
check "an outage above the headings is not lost" refused 'above the headings'

trace node,down_s,up_s NODE2.example.com,100,700
check "a name is matched without its domain" gives '100000 down node2 700000 up node2' t 'nodes == 3'
check "all outputs have the notes about the trace" everywhere 'NODE2.example.com is node2'
check "and those about the cluster" everywhere 'totem.join is not modelled'
"$sim" scenario --facts-from old --output made.sim 2>said
check "a written scenario runs" holds made.sim --junit=run.xml
check "and keeps its notes" everywhere 'totem.join is not modelled'
echo node2.bmc.example.com,5,6 >>t
check "two names for one host are refused" refused 't:3: both'
check "unless one is skipped" replay t --host=node2.bmc.example.com= 'failures == 1'
trace node,down_s,up_s node22,100,700
check "an unknown name is no broken line" refused 't:2: .*no host "node22"' --skip-bad
check "it can be given a host" gives '100000 down node3 700000 up node3' t --host=node22=node3
check "but only one of the cluster" refused 'no host "node4"' --host=node22=node4 --skip-unknown
check "a trace of other machines fails" ends 3 'without a fault tests nothing' replay t --skip-unknown
scenario '[node node22.a]' '[node node22.b]'
check "a name that fits two hosts is refused" ends 1 'may be node22.a or node22.b' "$sim" run t s.sim
sed 's/"node\([123]\)"/"node\1.lab"/g' "$top/doc/examples/sim/recorded.jsonl" >t
check "a journal's names are matched too" replay - 'nodes == 3' 'detect.count == 2' < <(cat t)
sed -i s/node3/other/g t
check "or refused" refused 'no host "other.lab"'
check "or skipped" replay t --skip-unknown 'nodes == 3' 'detect.count == 1'

check "Nagios's log is read, with its scheduled downtime" \
	gives '61000 down node2 111000 up node2 137000 shutdown node3 167000 up node3' "$traces/nagios.txt" --skip-unknown
check "Icinga's hosts are not down before their first check" \
	gives '61000 down node2 111000 up node2 139000 down node3 169000 up node3' "$traces/icinga.txt" --host=printer=
trace '[1779350400] CURRENT HOST STATE: '{node1,node2,kvm-c}';UP;HARD;1;ping' '[1779350500] HOST ALERT: '{node2,kvm-c}';DOWN;SOFT;1;ping'
check "a host that Nagios knows by another name does not pass as faultless" refused 'nothing about node3' --skip-unknown
day() { printf "[$((1779350400 + $1 * 86400))] %s\n" 'LOG ROTATION: DAILY' "CURRENT HOST STATE: node2;$2;HARD;1;ping"; }
{ day 3 UP; day 1 DOWN; day 0 UP; day 2 DOWN; day 4 UP; } >t
check "archives in any order give one outage and their whole period" gives '86400000 down node2 259200000 up node2' t 'sim_s == 345600'
day 9 UP >>t
check "missing archives are a gap" refused --allow-gaps
check "which can be allowed" replay t --allow-gaps
check "and is noted then" everywhere 'gaps for 3 of the hosts'
{ day 0 UNREACHABLE; day 1 DOWN; } >t
check "an unreachable host is a gap" refused 'nothing about node2'
{ day 0 UP; echo '[1779350500] Successfully shutdown... (PID=1)'; day 1 DOWN; } >t
check "so is a stopped Nagios" refused 'gaps for 3'
day 0 SIDEWAYS >t
check "an unknown state is refused" refused 't:2: "SIDEWAYS"'

check "Prometheus's answer is read" gives '30000 down node2 80000 up node2' "$traces/prometheus.json"
{ cat "$traces/prometheus.json"; sed 's/:9100/:9177/g; s/"1"/"0"/g; s/node[13]/node2/g' "$traces/prometheus.json"; } >t
check "a dead exporter beside a living one is no outage" gives '30000 down node2 80000 up node2' t
check "but it is noted" everywhere 'only some series of node2'
{ cat "$traces/prometheus.json"; sed 's/:9100//g; s/"0"/"1"/g' "$traces/prometheus.json"; } >t
check "a probe from outside hides no outage" refused 'only some series of node2 are 0 for 50 s'
sed 's/\[[0-9]*,"0"\],//g' "$traces/prometheus.json" >t
check "missing samples are a gap" refused 'nothing about node2 for 50 s'
sed s/node3/other/ "$traces/prometheus.json" >t
check "so is a missing series" refused 'nothing about node3' --skip-unknown
sed 's/"0"/"0.5"/g' "$traces/prometheus.json" >t
check "another metric is refused" refused 'series 2: .*neither 0 nor 1'
head -c 500 "$traces/prometheus.json" >t
check "so is half an answer" refused 't:1: '
trace '{"status":"error","error":"too many points"}'
check "Prometheus's error is passed on" refused 'too many points'
trace '{"status":"success","data":{"resultType":"matrix","result":[]}}'
check "an empty answer fails" ends 3 'tests nothing' replay t
trace '[{"node_id":"node2","event_time":0.25,"event_type":"fault_start"}]'
check "InfiniteHBD counts in days" gives '21600000 down node2' t
if [ -n "${VRMS_SHARED_DATA:-}" ]; then
	check "its published trace has 582 outages" holds "$VRMS_SHARED_DATA/infinitehbd/fault_trace.json" 'nodes == 231' 'failures == 582'
fi

trace node,down_s,up_s node2,100,700
check "a run that ends before the first fault fails" ends 3 'tests nothing' replay t --duration=50s
check "a time that was never measured meets no limit" ends 3 'nothing happened' replay t 'vm_detect.max_ms < 1000'
sed 's|<primitive id="db"[^>]*>||; /lrm_rsc_op/d' old/cib.xml >empty.xml
check "a cluster without VMs fails" ends 3 'without a running VM' replay t --state=empty.xml
scenario '[pacemaker]' 'stonith = no' 'no_quorum_policy = ignore' '[faults]' '10s isolate node2'
check "a VM that runs twice fails without an assertion" ends 3 'two hosts' replay s.sim
check "in all outputs" everywhere 'rules.two-copies == 0, it is 1'

# A loss is noticed after 2.2 tokens, so 2 s more cost 4.4 s, less the time for which a host holds the token.
check "a longer token costs detection and downtime" replay - --new-corosync-conf=new/corosync.conf 'before.detect.max_ms < 2400' \
	'change.detect.max_ms > 3800' 'change.detect.max_ms < 4700' 'change.vm.lost_s > 2' 'change.sim_s == 0' < <(cat t)
for file in run.{txt,xml,html}; do
	check "$file shows the change" grep -q 'noticed, longest.*+[34]\.[0-9]' "$file"
done
check "the notes of both runs are kept" everywhere 'before the change: corosync.conf: totem.join'
check "a pipeline can refuse the change" ends 3 'change.vm.lost_s <= 0, it is' replay t --new-facts-from=new 'change.vm.lost_s <= 0'
check "JUnit counts that beside the other tests" python3 -c 'import xml.etree.ElementTree as E
suite = E.parse("run.xml").getroot()
assert (suite.get("failures"), len(suite.findall("*/failure")), len(suite.findall("testcase"))) == ("1", 1, 11)'
check "the same files change nothing" replay t --new-facts-from=old 'change.vm.lost_s == 0' 'change.balance.max_over_mean == 0'
ban() { echo "<rsc_location id=\"ban-$1\" rsc=\"db\" node=\"$1\" score=\"-INFINITY\"/>"; }
sed "s|<constraints/>|<constraints>$(ban node1)$(ban node3)</constraints>|" old/cib.xml >banned.xml
trace node,down_s,up_s node2,100,
check "a VM that no longer recovers has not become faster" replay t --new-state=banned.xml 'change.recover.max_ms > 200000'
echo 'token_floor = soon' >new/vrmsd.conf
check "the directory's vrmsd.conf is read" refused 'after the change: .*vrmsd.conf' --new-facts-from=new
check "a sweep reads a pipe once" "$sim" sweep --facts-from old <(cat t) --grid cluster.token=1s,2s

check "a change that loses all VMs fails without an assertion" ends 3 'without a running VM' holds t --facts-from=old --new-state=empty.xml
check "a trace alone may test detection without VMs" holds t --nodes=3 --vms=0 'detect.max_ms < 9000'
scenario '[faults]' '10s freeze node1 for 1s'
check "a scenario that is survived meets its limits" holds s.sim 'recover.max_ms < 60000' 'detect.max_ms == 0'
scenario '[faults]' '# time, event, host' '10s down node1'
check "a comment does not turn a scenario into a table" holds s.sim 'failures == 1'
trace time_s,host,state {100,200,2000},node2,DOWN {1000,3000,4000},node2,UP
check "repeated states do not join two outages" replay t 'failures == 2'

trace host,start,end node2,1779350400,1779354000 node2,1779550400,1779554000
echo 'tuning = always' >tuned.conf
echo 'tuning = no' >untuned.conf
check "the first outage does not hide that a change turns the tuner off" \
	replay t --vrmsd-conf=tuned.conf --new-vrmsd-conf=untuned.conf 'change.detect.max_ms > 1000'
check "a failure of a host that has stayed empty is noted" everywhere 'emptied the host'
sed 's|<primitive id="power"[^>]*>||' old/cib.xml >unfenced.xml
check "a pipeline can refuse a change that needs a new assumption" \
	ends 3 'after the change: the CIB has no fence device' replay t --new-state=unfenced.xml 'input.new_notes == 0'
check "a copy needs none" replay t --new-facts-from=old 'input.new_notes == 0'
check "a drained pipe does not stand for vrmsd's defaults" \
	ends 2 'cannot be pipes' replay t --vrmsd-conf=<(cat untuned.conf) --new-state=old/cib.xml
sed s/fence_apc/fence_ipmilan/ old/cib.xml >ipmi.xml
check "a trace does not say whether the BMC lived, and a note admits that" ends 0 'BMC.*assumed to answer' replay t --state=ipmi.xml

sed "s|\(<node [^>]*\)/>|\1>$(pairs utilization hv_memory=1024)</node>|g
	s|\(<primitive $vm\)/>|\1>$(pairs utilization hv_memory=2048)</primitive>|" old/cib.xml >full.xml
check "memory that Pacemaker does not limit breaks no rule" replay t --state=full.xml 'overcommits == 2'
check "but all reports mention it" everywhere 'VMs are assumed to run'
sed s/=.2048./=\"512\"/ full.xml >roomy.xml
check "overcommitment that a change brings is a new note" \
	ends 3 'after the change: a host is given more' replay t --state=roomy.xml --new-state=full.xml 'input.new_notes == 0'
check "overcommitment that was there before is none" replay t --state=full.xml --new-state=full.xml 'input.new_notes == 0'
edited() { sed "$1" old/cib.xml >edited.xml && replay t --new-state=edited.xml "${@:2}"; }
check "a VM that a change adds runs" edited "s|</resources>|<primitive ${vm/db/web}/>&|" 'change.input.running_vms == 1'
check "a fence device that the survivors may not use is noted" ends 0 'fence node2, although' \
	edited "s|<constraints/>|<constraints>$(ban node1)$(ban node3)</constraints>|; s/rsc=.db./rsc='power'/g"
check "so is one that would time out" ends 0 'longer than its time-out' \
	edited "s|<crm_config/>|<crm_config>$(pairs cluster_property_set stonith-timeout=1s)</crm_config>|"
finish
