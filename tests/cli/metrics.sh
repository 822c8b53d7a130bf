#!/bin/bash
# vrms metrics with a stand-in for vrmsd; alert rules and dashboard by promtool.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:=.}/tests/cli/lib.sh"
needs "promtool jq python3" "prometheus jq python3"
grep -qx 'localstatedir = /var' Makefile || skip "the counters would be kept outside /var"
# shellcheck source=tests/fakes/stand_in.sh
. "$srcdir/tests/fakes/stand_in.sh"
mount -t tmpfs none /var/lib
ours=$srcdir/cli/metrics

cluster() { # SED: what is other in the CIB
	sed "$1" "$work/cib.xml" >"$work/changed.xml"
	stand_in "$work/changed.xml" "$work/changed.json"
}
metrics() { vrms metrics --output "$work/vrms.prom" && sed 's/cluster="san1",\?//; s/$/;/' "$work/vrms.prom"; }
line() { # SECOND EVENT FIELDS
	printf '{"mono_ms":%d000,"wall":"%(%FT%T)T.000Z","node":"n1","event":"%s",%s}\n' \
		"$1" $((1700000000 + $1)) "$2" "$3" >>"$work/journal"
}
vm() { line "$1" vm "\"vm\":\"web$2\",\"resource\":\"vm$2\",\"state\":\"$3\",\"reason\":\"$4\""; }
fence() { line "$1" fence "\"target\":\"n3\",\"state\":\"$2\",\"text\":\"$3 by n1\""; }

expect 0 'vrms_pacemaker_up{cluster=""} 0' 'vrms_vrmsd_up{cluster=""} 0' 'vrms_libvirt_up{cluster=""} 1' -- vrms metrics
expect 1 "$work/none/x: No such file" -- vrms metrics --output "$work/none/x"
expect 1 "goes with no other" -- vrms status --html - --json

"$srcdir/tests/fakes/cluster.py" 3 9 "$work"
sed -i 's/web7/a\&quot;\\b/' "$work/vm7.xml"
jq ".settings = {ok: true, journal: \"$work/journal\", hypervisor: \"$LIBVIRT_DEFAULT_URI\"} | del(.gathered.hosts.n3)" \
	"$work/answers.json" >"$work/changed.json"
cluster '/<node_state id="3"/s/"online" in_ccm="true"/"offline" in_ccm="false"/'
umask 077
expect 0 'vm_info{vm="a\"\\b",resource="vm7",state="running",node="n1"} 1;' 'token_seconds{kind="in_force"} 3;' \
	'vm_info{vm="web3",resource="vm3",state="lost",node="n3"} 1;' 'plan_survives_hosts{} 0;' \
	'plan_vms_down{node="n2"} 3;' 'fences_total{target="n3",result="failed"} 0;' \
	'doctor_finding{id="fence.failed",object="n3",level="error"} 1;' -- metrics
lacks web5 cat "$work/output"
promtool check metrics <"$work/vrms.prom"
expect 0 644 -- stat -c %a "$work/vrms.prom"

# The metrics of a cluster go through the shipped rules.  Each error and warning of the status must
# raise its alert, and a healthy cluster none.
alerts_match() { # NUMBER_OF_ALERTS
	vrms status --json | jq '[.problems[] | select(.level != "note") | .id as $id | .level as $level |
		(.names | if . == [] then [null] else . end)[] | {level: $level, id: $id, name: .}] | unique' >"$work/problems"
	[ "$(jq length "$work/problems")" = "$1" ] || fail "not $1 problems: $(cat "$work/problems")"
	vrms metrics | jq -nR --slurpfile problems "$work/problems" --arg rules "$(realpath "$ours/vrms.rules.yml")" '
		{rule_files: [$rules], tests: [{interval: "1m",
		input_series: [inputs | capture("^(?<series>[^#].*) (?<value>[^ ]+)$") |
			{series, values: ([.value as $value | range(21) | $value] | join(" "))}],
		promql_expr_test: [{eval_time: "20m",
			expr: "count by (alertname, id, name) (ALERTS{alertstate=\"firing\", alertname=~\"VrmsStatus.*\"})",
			exp_samples: [$problems[0][] | {value: 1, labels: "{alertname=\"VrmsStatus\({error: "Error",
				warning: "Warning"}[.level])\", id=\"\(.id)\"\(if .name then ", name=\(.name | tojson)" else "" end)}"}]}]}]}' \
		>"$work/alerts.yml"
	promtool test rules "$work/alerts.yml"
}
alerts_match 5
cp "$work/changed.json" "$work/without-n3.json"
jq --slurpfile all "$work/answers.json" '.gathered = $all[0].gathered' "$work/without-n3.json" >"$work/changed.json"
sed -i 's/a&quot;\\b/web7/' "$work/vm7.xml"
cluster '/<node id="3"/s/"off"/"on"/'
alerts_match 1
cluster ''
alerts_match 0
cp "$work/without-n3.json" "$work/changed.json"

# A crash with a start elsewhere, a stop, and the loss of a host, on one who is not the coordinator.
cluster 's/dc-uuid="1"/dc-uuid="2"/'
vm 10 1 libvirt VM_STOPPED_CRASHED
vm 10 1 failed VM_STOPPED_CRASHED
vm 11 4 libvirt VM_STOPPED_SHUTDOWN
line 13 cib '"started":"vm1","on":"n2"'
vm 71 4 VM_RUNNING VM_RUNNING
line 80 token '"token_ms":500'
line 90 member '"name":"n3","reason":"MEMBER_LOST"'
line 90 displaced '"name":"n3","resource":"vm3"'
line 90 displaced '"name":"n3","resource":"vm9"'
fence 91 failed off
fence 92 fenced off
vm 94 3 VM_RUNNING VM_RUNNING
line 95 cib '"started":"vm9","on":"n7"'
fence 99 fenced on
counted=('failures_total{vm="web1",reason="VM_STOPPED_CRASHED"} 1;' '{vm="web1",cause="vm"} 3;'
	'{vm="web1",cause="planned"} 0;' '{vm="web4",cause="planned"} 60;' '{vm="web3",cause="host"} 5.1;'
	'{target="n3",result="fenced"} 1;')
expect 0 "${counted[@]}" '{target="n3",result="failed"} 1;' -- metrics
lacks 'plan_|doctor_|vm9' cat "$work/output"

# The journal turns over and forgets; counters neither fall nor count twice.
tail -n 4 "$work/journal" >"$work/journal.1"
rm "$work/journal"
fence 200 failed off
expect 0 "${counted[@]}" '{target="n3",result="failed"} 2;' -- metrics

promtool test rules "$srcdir/tests/cli/metrics_alerts.yml"
jq '{groups: [{name: "panels", rules: [.panels[] | .id as $id | .targets[] | {record: "p\($id)\(.refId)", expr}]}]}' \
	"$ours/vrms.dashboard.json" >"$work/panels.yml"
promtool check rules "$work/panels.yml"
sed -n 's/^\tX(\([a-z_]*\),.*/\1/p' "$ours/sheet.h" >"$work/names"
grep -ohP 'vrms_\K\w+' "$ours"/vrms.{rules.yml,dashboard.json} >"$work/used"
prints_nothing grep_or_none -vxFf "$work/names" "$work/used" || fail "no such metric"
prints_nothing grep_or_none -vxFf <(grep -oP '\w+' "$ours/vrms-metrics.8") "$work/names" || fail "not in the manual"
[ "$failures" = 0 ]
