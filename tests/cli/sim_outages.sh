#!/bin/bash
# vrms-sim tells the bad news: every outage with its cause, in figures, assertions and pictures.
# Environment: srcdir, and the build folder as the present one (from make).
# SPDX-License-Identifier: GPL-2.0-or-later
set -u
# shellcheck source=tests/cli/sim_lib.sh
. "${srcdir:?}/tests/cli/sim_lib.sh"

red_bars() { # of what
	sed -n "/timeline of the $1/,/<\/svg>/p" run.html | grep 'fill="var(--bad)"'
}

scenario '[cluster]' 'nodes = 5' '[vm]' 'count = 5' '[faults]' '10min down node'{1,2,3}' for 1h'
check "an hour without quorum is an outage of all VMs" holds s.sim 'recover.count == 5' \
	'recover.p50_ms > 3590000' 'vm.outages == 5' 'vm.cause_s.no_quorum > 17900' 'vm.longest_s > 3600' \
	'per_vm.vm1.cause_s.host_lost > 9' 'per_vm.vm5.cause_s.host_lost == 0' 'unrecovered.count == 0'
check "which the page draws" test "$(red_bars VMs | grep -c 'width="7[0-9][0-9]"')" = 5
check "beside its input and settings" grep -q 'cluster.nodes = 5' run.html
check "what never happened is no number" grep -q 'VM failed: noticed</td><td[^>]*>none seen' run.html
check "the events are in the JSON" grep -q '{time_ms:600000,event:fault,fault:down,node:node2}' flat
check "or counted as left out" holds s.sim --rows=2 'left_out.timeline > 20' 'left_out.ran == 8' 'vm.outages == 5'
check "VMs that never come back break an assertion" ends 3 'still down' \
	holds s.sim --duration=1h 'recover.p99_ms < 60000'
check "hosts that reset themselves without quorum come back" holds s.sim \
	--set=pacemaker.no_quorum_policy=suicide 'recover.count == 5' 'unrecovered.count == 0'
sed -i 's/down/freeze/' s.sim
check "frozen hosts hold no quorum" holds s.sim 'quorum_losses == 1' 'per_vm.vm1.cause_s.frozen == 3600'

one=('[vm db.example]' 'host = node1' '[faults]')
scenario "${one[@]}" '1min freeze node1 for 1s' '60500ms freeze node1 for 1s' '2min slow-io node1 for 9s' \
	'121s slow-io node1 for 1s' '3min vm-crash db.example' '4min vm-relocate db.example node3' '5min vm-stop db.example'
check "each cause has its time, overlaps once, and a stop none" holds s.sim 'per_vm.db.example.outages == 4' \
	'vm.cause_s.frozen == 1.5' 'vm.cause_s.storage == 9' 'vm.cause_s.crashed > 10' 'vm.cause_s.planned < 12'
check "a VM is relocated where it is told to" ran db.example 'node1 node1 node3'
scenario "${one[@]}" '1min down node1'
check "starts that fail are no lack of room" holds s.sim --set=vm.start_failure=100 \
	'vm.cause_s.failed_start > 500' 'vm.cause_s.no_room == 0' 'unrecovered.count == 1'
scenario "${one[@]}" '1min standby node'{1,2,3}
check "nothing runs on hosts in standby" holds s.sim 'vm.cause_s.no_room > 500'
for fault in 'cut node1 / node2 / node3' 'standby node1'; do
	scenario "${one[@]}" '[rule r]' 'kind = only' 'vms = db.example' 'nodes = node1' '[faults]' \
		"1min $fault for 1h" "2min $fault for 1s"
	check "$fault ends after the longest of its times" holds s.sim 'vm.lost_s > 3550' 'vm.lost_s < 3650'
	check "and that hour is in recover" holds s.sim 'recover.max_ms > 3550000'
done
scenario "${one[@]}" '1min isolate node'{1,2}' for 1h' '2min cut node1 / node3 for 1s' '2min oneway node1 node2 for 1s'
check "the end of one cut mends no other" holds s.sim 'vm.lost_s > 3550' 'vm.lost_s < 3650'
scenario "${one[@]}" '1min shutdown node2 for 1h' '2min shutdown node3 for 10min' '2h shutdown node1 for 1s'
check "hosts that were shut down come back" holds s.sim 'vm.lost_s > 590' 'vm.lost_s < 630'
check "also one that was still on its way down" test "$(grep -o 'event:hostisup' flat | wc -l)" = 3
scenario "${one[@]}" '1min down node'{2,3}' for 1h' '2min shutdown node1'
for policy in stop freeze; do
	check "a host shuts down without quorum, policy $policy" holds s.sim \
		--set=pacemaker.no_quorum_policy=$policy 'vm.lost_s > 3500' 'migrations == 0'
	check "and is no member afterwards" test "$(grep -o 'members:3,quorate' flat | wc -l)" = 1
done
scenario "${one[@]}" '1min vm-migrate db.example node2' '61s vm-io-error db.example'
check "a VM that arrives paused is recovered" holds s.sim 'unrecovered.count == 0' 'vm.lost_s > 10'
scenario "${one[@]}" '262s power node1 for 5s' '269s freeze node2 for 1000s'
check "a host that boots while the others gather joins them" holds s.sim 'unrecovered.count == 0' 'vm.lost_s < 100'
scenario "${one[@]}" '1min array-down for 9s' '2min vm-stop db.example for 1min' '9min vm-crash db.example for 1h'
check "so do the array and a stopped VM" holds s.sim 'vm.cause_s.storage == 9' 'vm.outages == 3'
check "a time that means nothing is named" grep -q 'for.*meansnothingaftervm-crash' flat
scenario "${one[@]}" '1min slow-io node1 for 1h' '61s array-down for 1s'
check "a VM does not count as recovered on a host whose I/O hangs" holds s.sim 'vm.lost_s > 40' 'vm.lost_s < 60'
check "it moves" ran db.example 'node1 node2'
scenario '[cluster]' 'nodes = 1' "${one[@]}" '1min power node1 for 100s' '70s down node1 for 1s'
check "a lone host waits for dc-deadtime" holds s.sim 'vm.lost_s > 130' 'vm.lost_s < 133'
check "as it is set" holds s.sim --set=pacemaker.dc_deadtime=5s 'vm.lost_s < 118'
scenario '[node node2]' 'off = yes' '[node node3]' 'off = yes' "${one[@]}"
check "a cluster that begins without quorum stops its VMs" holds s.sim 'vm.cause_s.no_quorum > 500'

two=('[vm a]' 'host = node1' '[vm b]' 'host = node1' '[rule r]' 'vms = a b')
scenario "${two[@]}" 'kind = apart' '[faults]' '5min vm-migrate a node2'
check "VMs that must be apart are parted, and kept so" holds s.sim 'migrations == 1' 'refused_moves == 1' 'violations == 0'
scenario "${two[@]}" 'kind = apart'
check "or one is stopped" holds s.sim --nodes=1 'unrecovered.count == 1' 'violations == 0'
check "a host that is too full from the beginning counts" ends 3 'over-capacity == 0, it is 1:' holds s.sim --set=host.memory=5GiB
scenario "${two[@]}" 'kind = prefer' 'nodes = node3'
check "VMs go to the host that they prefer" holds s.sim 'migrations == 2'
scenario "${two[@]}" 'kind = never' 'nodes = node1' '[vm a]' 'managed = no'
check "what cannot be mended counts" ends 3 'affinity == 0, it is 1:' holds s.sim
check "and the VM that can move does" grep -q ,migrations:1, <(tr -d ' \n"' <run.json)
scenario "${two[@]}" 'kind = together' '[faults]' '5min vm-migrate a node2'
check "a VM migrates" holds s.sim 'violations == 0'
check "with its partner" ran b 'node1 node2'

printf '%s\n' node,down_s,up_s a,100,1000 a,200,300 a,900,2000 a,2000,2100 >t.csv
check "outages that overlap or touch are one" holds t.csv --vms=1 'failures == 1' 'vm.longest_s > 2000'
printf '%s\n' node,down_s,up_s a,100, a,200,300 >t.csv
check "also one without an end" holds t.csv --vms=1 'unrecovered.count == 1'
printf '%s\n' time_s,node,event 1,a,down 2,a,down 100,a,up 500,a,down 600,a,up >t.csv
check "a failure that is reported twice ends once" holds t.csv 'failures == 2' 'unrecovered.count == 0'
printf '%s\n' time_s,node,event 0,a,join 0,b,join 600,{c,d,e}',join' >t.csv
check "nodes that join later have no votes before" holds t.csv 'vm.lost_s == 0' 'quorum_losses == 0'
printf '%s\n' 900,{c,d,e}',down' >>t.csv
check "but afterwards" holds t.csv 'quorum_losses == 1'
awk 'BEGIN { print "node,down_s,up_s"; for (i = 1; i <= 900; i++) print "h" i % 3 "," i * 3600 "," i * 3600 + 900 }' >t.csv
check "many outages are run" holds t.csv --rows=0
check "and drawn to the last" grep -q '<rect x="999"' <(red_bars hosts)
check "while the list of steps says where it ends" grep -q 'steps after .* are left out' run.html

scenario '[faults]' '1min crash node1'
check "--json FILE is told what to write" ends 1 '--json=figures' "$sim" run s.sim --json figures
check "a sweep is drawn" "$sim" sweep s.sim --grid cluster.token=700ms,4s --grid run.duration=30s,1h --svg s.svg
check "with tokens at its points" test "$(grep -c '>700ms</text>' s.svg)" = 2
check "and no point where nothing was seen" test "$(grep -c 'Not drawn' s.svg)" = 2
scenario '[run]' 'vary = no' '[faults]' '10s vm-crash vm'{1,2,3} '5min crash node2' '20min crash node3'
check "crashes of VMs beside two fail-overs" holds s.sim 'detect.count == 2' 'vm_detect.count == 3'
longest=$(sed -n 's/.*<b>\(.*\)<\/b>longest fail-over.*/\1/p' run.html)
check "the tile has the time of the longer bar" grep -q "The longer fail-over: <b>$longest</b>" run.html
check "two values have no quantiles on the page" grep -q 'host lost: noticed</td>\(<td>&ndash;</td>\)\{3\}<td>[0-9]' run.html
check "nor in the text" grep -q 'host lost: noticed  *-  *-  *-  *[0-9.]*  *2$' run.txt
check "minutes are not scaled to a year" grep -q 'needless 0, refused' run.txt
check "fencing has the colour of the other pictures" grep -q 'var(--part1)"/></svg>fencing' run.html
check "a month of failures" holds s.sim --duration=720h --set=generate.model=weibull --set=generate.mtbf=100h 'detect.count >= 10'
check "has a histogram" grep -q 'detection latency' run.html
check "and a rate" grep -q 'needless [0-9]* ([0-9.]* per host and year)' run.txt

scenario '[cluster]' 'nodes = 3' 'links = 2' '[vm web]' 'host = node2' '[vm db]' '[device pdu]' 'kind = pdu' \
	'[rule r]' 'kind = only' 'vms = web' 'nodes = node2 node3' '[files]' 'trace = t.csv' \
	'[faults]' '10s vm-crash db' '60s cut node1 / node2 network 0' '5min freeze node2 for 30s'
printf 'time_s,node,event\n900,node3,down\n1000,node3,up\n' >t.csv
check "a scenario and a trace in small letters" holds s.sim --set=device.pdu.time=1s 'fence.count == 2'
mv run.json small.json
scenario '[CLUSTER]' 'NODES = 3' 'Links = 2' '[VM web]' 'HOST = node2' '[Vm db]' '[DEVICE pdu]' 'KIND = PDU' \
	'[RULE r]' 'KIND = ONLY' 'VMS = WEB' 'NODES = NODE2 Node3' '[FILES]' 'TRACE = t.csv' \
	'[FAULTS]' '10s VM-CRASH DB' '60s CUT NODE1 / NODE2 NETWORK 0' '5min FREEZE Node2 FOR 30s'
printf 'TIME_S,NODE,EVENT\n900,node3,DOWN\n1000,NODE3,Up\n' >t.csv
check "and in capitals" holds s.sim --set=DEVICE.PDU.TIME=1s 'fence.count == 2'
check "give the same figures" cmp small.json run.json
scenario '[vm db]' '[files]' 'trace = t.csv'
printf 'vm,t0,t300\nDB,50,50\n' >t.csv
check "a load trace in capitals" holds s.sim
check "adds no VM" grep -q '^3 hosts, 1 VM,' run.txt
scenario '[vm db]' '[vm DB]' '[faults]' '10s vm-crash DB'
check "VMs that differ only in case are two" holds s.sim 'per_vm.DB.outages == 1' 'per_vm.db.outages == 0'
scenario '[vm db]' '[vm DB]' '[faults]' '10s vm-crash Db'
check "and a third spelling is neither" ends 1 'there is no VM "Db"' holds s.sim

finish
