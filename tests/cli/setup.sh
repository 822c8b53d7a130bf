#!/bin/bash
# vrms setup and vrms report on saved facts, with Pacemaker's real scheduler.
# VRMS_SETUP_TOOLS="crm pcs": also types the printed lines, which takes a minute.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

needs "crm_simulate xmllint jq" "pacemaker-cli-utils libxml2-utils jq"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cib=$work/cib.xml
export PATH=$PWD:$PATH CIB_shadow_dir=$work TZ=UTC

cat >"$work/plain" <<'END'
<cib crm_feature_set="3.10.0" validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1"><configuration>
<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="q" name="no-quorum-policy" value="stop"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes>
<resources>
 <primitive id="san" class="stonith" type="fence_mpath"><instance_attributes id="s"><nvpair id="s1" name="devices" value="/dev/mapper/lun"/></instance_attributes></primitive>
 <primitive id="dump" class="stonith" type="fence_kdump"><operations><op id="d" name="monitor" interval="1h"/></operations></primitive>
 <primitive id="web" class="ocf" provider="heartbeat" type="VirtualDomain">
  <instance_attributes id="w"><nvpair id="w1" name="config" value="/srv/web.xml"/></instance_attributes>
  <operations><op id="stop" name="stop" interval="0" timeout="20s"/><op id="start" name="start" interval="0"/></operations></primitive>
</resources><constraints/></configuration><status/></cib>
END
crm_simulate -x "$work/plain" --node-up a --node-up b -X >/dev/null
printf '%s\n' 'totem {' 'token: 5000' '}' 'quorum {' 'two_node: 1' '}' 'nodelist {' 'node {' 'name: a' '}' \
	'node {' 'name: b' '}' '}' >"$work/corosync.conf"

configuration() { xmllint --noblanks --xpath //configuration "$cib"; }
cluster() { sed "$1" "$work/plain" >"$cib"; before=$(configuration); }
holds() { [ "$(xmllint --xpath "boolean($1)" "$cib")" = true ] || fail "not so: $1"; }
on() { # HOST OPTION...
	echo "{\"asker\": \"$1\"}" >"$work/cluster.json"
	echo "{\"host\": \"$1\", \"processors\": 8, \"memory\": {\"total_mib\": ${mib:-32768}},
		\"definitions\": {\"web\": {\"name\": \"<web>\", \"cpus\": 2, \"memory_mib\": 4096}}}" >"$work/host.json"
	vrms setup --facts-from "$work" --write "$cib" "${@:2}"
}
undone() {
	expect 0 -- on b --undo
	[ "$(configuration)" = "$before" ] || fail "after --undo: $(configuration)"
}

for rest in '#36001' '|/dev/mapper/other' '\&#9;/dev/mapper/other' '\&#10;/dev/mapper/other'; do
	cluster "s,/dev/mapper/lun,&$rest,; s,fence_mpath,fence_vrms_scsi,; s,\"devices\",\"luns\","
	expect 1 "a LUN of their own" -- on a --beats /dev/mapper/lun
done

cluster ''
expect 1 "another disk" -- on a --beats /dev/sdb
expect 1 "a LUN of their own" -- on a --beats /dev/mapper/lun
expect 1 "no member" -- on c
expect 0 "grace=11s" migrate_to "'/srv/my beats'" "b declares no size" -- on a --beats '/srv/my beats'
holds '//fencing-level[@index=1 and @devices="vrms-setup-verdict1-dump,dump"] and //fencing-level[@index=4 and @devices="san"]'
expect 1 "already" -- on b --beats /srv/other
expect 0 "pcs node utilization b cpu=32" "hv_memory=30720" "web hv_memory=4096" "vrms plan --apply" -- on b --dry-run=pcs
holds 'count(//fencing-level)=4 and //nvpair[@value="freeze"] and //nvpair[@name="transition-delay"]'
holds '//nvpair[@name="stonith-max-attempts"] and not(//nvpair[@name="pcmk_action_limit"])'
found=$(vrms doctor --facts-from "$work" --json | jq -r '.findings[] | select(.fix or (.id | test("^fence"))).id')
[ -z "$found" ] || fail "the doctor still finds $found"
expect 0 "Nothing to change" -- on a
cp "$cib" "$work/done"
undone

# The admin's later changes stay.
sed 's/value="freeze"/value="suicide"/; s|<nvpair [^>]*allow-migrate|<nvpair id="vrms-setup-x" name="priority" value="1"/>&|
	s|</fencing-topology>|<fencing-level id="mine" target="a" index="3" devices="dump"/>&|' "$work/done" >"$cib"
expect 0 "changed since" -- on a --undo
holds '//nvpair[@value="suicide"] and //nvpair[@name="priority"] and count(//fencing-level[@target="a"])=3'

# Three hosts whose second opinion runs already, without its settings or with the admin's own.
cp "$work/corosync.conf" "$work/pair.conf"
sed -i '/two_node/d; s/^nodelist {/&\nnode {\nname: c\n}/' "$work/corosync.conf"
with_verdict() { # PAIRS
	cluster 's|</nodes>|<node id="3" uname="c"/>&|
		s|</resources>|<primitive id="v" class="stonith" type="fence_vrms_verdict"><instance_attributes id="v0"><nvpair id="v1" name="grace" value="30s"/>'"$1"'</instance_attributes></primitive>&|
		s|<constraints/>|&<fencing-topology><fencing-level id="all" target-pattern="." index="1" devices="v,san"/></fencing-topology>|'
	CIB_file=$cib crm_simulate -L -S -O "$cib" >/dev/null
	expect 0 -- on a --beats /srv/beats
}
has() { holds "//nvpair[@name='$1' and @value='$2']"; }
with_verdict ''
has stonith-max-attempts 1000
has pcmk_action_limit -1
has pcmk_off_timeout 50s
has pcmk_reboot_timeout 50s
expect 0 "Nothing to change" -- on a
CIB_file=$cib crm_simulate -L -S -O "$cib" >/dev/null
undone
with_verdict '<nvpair id="v2" name="pcmk_off_timeout" value="90s"/><nvpair id="v3" name="pcmk_reboot_timeout" value="40s"/><nvpair id="v4" name="pcmk_action_limit" value="8"/>'
has pcmk_off_timeout 90s
has pcmk_reboot_timeout 50s
has pcmk_action_limit 8
undone

# A cluster that has shrunk to two hosts runs one second opinion at a time again.
with_verdict ''
mv "$work/pair.conf" "$work/corosync.conf"
expect 0 -- on a
has pcmk_action_limit 1

# Levels by pattern in an opt-in cluster; a host too small for the VM.
cluster 's|<constraints/>|<constraints><rsc_location id="l" rsc="web" node="a" score="0"/></constraints><fencing-topology><fencing-level id="all" target-pattern="." index="1" devices="san"/></fencing-topology>|
	s|"no-quorum-policy" value="stop"|"symmetric-cluster" value="false"|'
expect 0 "anywhere" -- on a --beats /srv/beats
holds 'not(//nvpair[@name="pcmk_host_list"])'
undone
cluster 's|value="stop"|value="ignore"|'
expect 0 -- on b
expect 0 "mend the quorum first" -- on a --beats /srv/beats
holds '//nvpair[@value="ignore"] and //nvpair[@name="vrms-hosts" and @value="a"]'
cluster 's|"no-quorum-policy" value="stop"|"stonith-enabled" value="false"|'
expect 0 "stonith-enabled is false" "Left to you" -- on a --beats /srv/beats
mib=2048 expect 0 "No fail-over lists yet" -- on b
holds 'not(//fencing-level | //primitive/utilization | //nvpair[@value="freeze"])'

# ---- the report

line() { # HOST MINUTE:SECOND EVENT FIELDS
	echo "{\"v\":1,\"mono_ms\":${2/:/}000,\"wall\":\"2026-03-01T04:$2.000Z\",\"node\":\"$1\",\"event\":\"$3\",$4}" >>"$work/$1.log"
}
report() { vrms report --facts-from "$work" --file "$work/a.log" "$@"; }
line a 10:00 start '"pid":1'
line a 10:30 member '"name":"b","reason":"MEMBER_LOST"'
expect 1 "holds no trial" -- report
for host in a b; do
	line $host 11:00 start '"trial":true'
	line $host 11:01 attached '"token_ms":5000,"configured_ms":5000'
done
line a 11:30 stall '"what":"host","for_ms":3000'
line a 12:00 need '"token_ms":200'
line b 12:00 need '"token_ms":400'
line a 13:00 stall '"what":"host","for_ms":150'
line a 14:10 stall '"what":"ring","for_ms":2000'
line b 14:10 stall '"what":"ring","for_ms":1900'
line a 17:29 stall '"what":"ring","for_ms":2000'
line b 17:30 stall '"what":"host","for_ms":3000'
line b 17:30 need '"token_ms":1000'
line a 20:00 member '"name":"b","reason":"MEMBER_LOST"'
expect 0 "Incomplete for b" -- report
expect 0 "04:17:27  b stood still for 3.0 s: a false alarm, and a fence (token 400 ms)" "longest_pause = 4s" "fencing is off" \
	-- report --file "$work/b.log" --html "$work/page"
grep -q '&lt;web&gt;' "$work/page"
report --file "$work/b.log" --json | jq -e '[.stalls[].outcome] == ["borne", "spared", "fenced"] and .harmless == 1
	and .false_alarms == 2 and (.losses | length == 1 and .[0].noticed_ms == 11000 and (.[0].tuned_ms - 2100 | fabs) < 150)'
sed -i '3s/}//' "$work/b.log"
expect 0 "b: a part of the journal is lost" -- report --file "$work/b.log"

# ---- the printed lines

for tool in ${VRMS_SETUP_TOOLS:-}; do
	cluster ''
	{ on a --beats /srv/beats --dry-run="$tool"; on b --dry-run="$tool"; } >"$work/lines"
	cluster ''
	sed "s|\bpcs |env -u CIB_file pcs -f $cib |g" "$work/lines" | CIB_file=$cib sh -ex
	holds 'count(//fencing-level)=4'
	on a >"$work/lines"
	! grep '^[^#]' "$work/lines" || fail "the lines of $tool have left that undone"
done
[ "$failures" = 0 ]
