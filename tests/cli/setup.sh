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
 <primitive id="san" class="stonith" type="fence_vrms_scsi"><instance_attributes id="s"><nvpair id="s1" name="luns" value="/dev/mapper/lun"/></instance_attributes></primitive>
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
host_of() { CIB_file=$cib crm_resource --locate --quiet --resource "$1" 2>/dev/null; }
on() { # HOST OPTION...
	echo "{\"asker\": \"$1\"${facts:-}}" >"$work/cluster.json"
	echo "{\"host\": \"$1\", \"processors\": 8, \"memory\": {\"total_mib\": ${mib:-32768}},
		\"domains\": [$([ "$1" != "${runs_on:-$(host_of web)}" ] || echo '{"name": "<web>", "active": true}')],
		\"definitions\": {\"web\": {\"name\": \"<web>\", \"cpus\": 2, \"memory_mib\": 4096${web:-}}}}" >"$work/host.json"
	vrms setup --facts-from "$work" --write "$cib" "${@:2}"
}
undone() {
	expect 0 -- on b --undo
	[ "$(configuration)" = "$before" ] || fail "after --undo: $(configuration)"
}

for rest in '#36001' '|/dev/mapper/other' '\&#9;/dev/mapper/other' '\&#10;/dev/mapper/other'; do
	cluster "s,/dev/mapper/lun,&$rest,"
	expect 1 "a LUN of their own" -- on a --beats /dev/mapper/lun
done

cluster 's,fence_vrms_scsi,fence_mpath,; s,"luns","devices",'
expect 1 "a LUN of their own" -- on a --beats /dev/mapper/lun
cluster ''
expect 1 "another disk" -- on a --beats /dev/sdb
expect 1 "no member" -- on c
on a --json --beats /srv/beats 2>/dev/null | jq -e '.dry_run and any(.steps[]; .crm | contains("verdict"))' >/dev/null ||
	fail "--json does not list the steps"
cluster ''
expect 0 "grace=11s" migrate_to "'/srv/my beats'" "b declares no size" -- on a --beats '/srv/my beats'
holds '//fencing-level[@index=1 and @devices="vrms-setup-verdict1-dump,dump"] and //fencing-level[@index=4 and @devices="san"]'
expect 1 "already" -- on b --beats /srv/other
# Without --write, setup plans on a CIB without the probes that found nothing.
lean=$(vrms setup --facts-from "$work")
cp "$cib" "$work/kept"
grep -q 'rc-code="7"' "$cib" || fail "--write has dropped the probes"
[ "$lean" = "$(on b)" ] || fail "without --write: $lean"
cp "$work/kept" "$cib"
expect 0 "pcs node utilization b cpu=32" "hv_memory=30720" "web hv_memory=4096" "vrms plan --apply" -- on b --dry-run=pcs
holds 'count(//fencing-level)=4 and //nvpair[@value="freeze"] and //nvpair[@name="transition-delay"]'
holds '//nvpair[@name="crmd-transition-delay"]'
holds '//nvpair[@name="migration-limit"][@value="2"]'
holds '//nvpair[@name="stonith-max-attempts"] and not(//nvpair[@name="pcmk_action_limit"])'
vrms doctor --facts-from "$work" --json >"$work/findings" || [ $? = 2 ] || fail "the doctor fails"
found=$(jq -c '[.findings[] | select(.fix or (.id | test("^fence"))).id]' "$work/findings")
# Nobody was asked, so a cluster with VMs must not have begun to fence sick hosts.
[ "$found" = '["host.unprobed"]' ] || fail "the doctor still finds '$found'"
expect 0 "Nothing to change" -- on a
cp "$cib" "$work/done"
undone

# Setup enables vrms-sick-hosts in a cluster without VMs.  crm would warn of it in cib-bootstrap-options.
cluster '/<primitive id="web"/,/<\/primitive>/d'
expect 0 "crm_attribute --set-name vrms-options --name vrms-sick-hosts" -- on a --beats /srv/beats
holds 'count(//nvpair[@name="vrms-sick-hosts"])=1 and //*[@id="vrms-options"]/nvpair[@name="vrms-sick-hosts"][@value="true"]'
undone

# A new parameter of a device that unfences would restart all VMs.
cluster 's|<nvpair id="q"|<nvpair id="dc" name="dc-version" value="2.1.5"/>&|
	s|<instance_attributes id="s">|<meta_attributes id="m"><nvpair id="u" name="provides" value="unfencing"/></meta_attributes>&|
	s|<nvpair id="s1"|<nvpair id="s2" name="pcmk_off_timeout" value="2min"/>&|'
crm_simulate -x "$cib" -X >/dev/null
expect 0 -- on a --beats /srv/beats
holds '//nvpair[@id="s2"][@value="2min"]'

# Setup switches a guard on again if that is harmless, and does not begin without one that it needs.
cluster 's|<op id="stop"|& record-pending="false"|; s|</configuration>|<op_defaults><meta_attributes id="o"><nvpair id="rp" name="record-pending" value="false"/></meta_attributes></op_defaults>&|'
expect 0 vm.not-recorded -- on a --beats /srv/beats
holds '//nvpair[@id="rp"][@value="true"] and //op[@record-pending="true"]'
undone
cluster 's|<nvpair id="q"|<nvpair id="acl" name="enable-acl" value="true"/>&|; s|</resources>|<primitive id="r" class="ocf" provider="pacemaker" type="remote"/>&|'
expect 1 "no acl_target lets r" "</configuration>'" -- on a --beats /srv/beats

# "cibadmin --upgrade" of Pacemaker 3 renames a property of the record, which then exists twice.
sed 's/name="crmd-transition-delay"/name="transition-delay"/' "$work/done" >"$cib"
expect 0 "second transition-delay" -- on a
holds 'count(//nvpair[@name="transition-delay"]) = 1 and //nvpair[@name="transition-delay"]/@value = "50ms"'

# The admin's later changes stay.
sed 's/value="freeze"/value="suicide"/; s|<nvpair [^>]*allow-migrate|<nvpair id="vrms-setup-x" name="priority" value="1"/>&|
	s|</fencing-topology>|<fencing-level id="mine" target="a" index="3" devices="dump"/>&|' "$work/done" >"$cib"
expect 0 "changed since" -- on a --undo
holds '//nvpair[@value="suicide"] and //nvpair[@name="priority"] and count(//fencing-level[@target="a"])=3'
sed '/target="a"/s/,dump"/,dump,san"/' "$work/done" >"$cib"
expect 0 -- on a --undo
holds 'count(//fencing-level[@target="a"])=2 and not(//fencing-level[@target="b"])'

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

# ---- what setup leaves out

pairs() { # ID NAME=VALUE...
	local pair
	printf '<instance_attributes id="%s">' "$1"
	for pair in "${@:2}"; do printf '<nvpair id="%s-%s" name="%s" value="%s"/>' "$1" "${pair%%=*}" "${pair%%=*}" "${pair#*=}"; done
	printf '</instance_attributes>'
}
primitive() { echo "<primitive id=\"$1\" $2>$(pairs "$1-a" "${@:3}")</primitive>"; }
device() { primitive "$1" "class=\"stonith\" type=\"$2\"" "${@:3}"; }
with() { cluster "s|</resources>|$1&|; ${2:-}"; }
ocf='class="ocf" provider="heartbeat"'
no_freeze() { holds '//nvpair[@name="no-quorum-policy" and @value!="freeze"]'; }

mkdir -p "$work/mount/sub"
ln -s mount/sub "$work/link"
with "$(primitive fs "$ocf type=\"Filesystem\"" "directory=$work/mount/")$(primitive vg "$ocf type=\"LVM-activate\"" vgname=my-vms)$(primitive unit 'class="systemd" type="srv-my\\x2dvms.mount"')"
for place in "$work/mount/beats fs" "$work/link/beats fs" "/dev/my-vms/beats vg" "/dev/mapper/my--vms-beats vg" "/srv/my-vms//new/beats unit"; do
	expect 1 "of the resource ${place#* }," -- on a --beats "${place% *}"
done
expect 0 -- on a --beats "$work/mountain"

# freeze waits for the vrmsd that ends the VMs, and vrmsd ends nothing else.
no_freeze
expect 0 "keeps fs running" -- on b
no_freeze
cluster 's|<instance_attributes id="w">|<meta_attributes id="m"><nvpair id="m1" name="requires" value="quorum"/></meta_attributes>&|'
expect 0 "requires=quorum" -- on a --beats /srv/beats
cluster 's|value="stop"|value="suicide"|'
expect 0 "fences itself" -- on a --beats /srv/beats
holds 'not(//fencing-level)'

# libvirt contradicts Pacemaker, has not answered, or cannot migrate the VM.
cluster ''
here=$(host_of web) there=$(tr ab ba <<<"$here")
runs_on=$there expect 0 "does not run it on $here" -- on "$here"
runs_on=$there expect 0 "libvirt runs it on $there" -- on "$there"
expect 0 "libvirt on $here" -- on "$there"
holds 'not(//primitive[@id="web"]//op[@name="monitor"] | //nvpair[@name="allow-migrate"])'
web=', "hindrance": "a device of the host"' expect 0 -- on "$here"
holds '//primitive[@id="web"]//op[@name="monitor"] and not(//nvpair[@name="allow-migrate"])'

# Only the fencer knows the hosts of a device without a host list.  A later device gets a level.
with "$(device left fence_apc pcmk_reboot_retries=5)$(device right fence_apc)" '/<primitive id="san"/,/<.primitive>/d'
facts=', "fencers": {"a": {"left": true}, "b": {"right": true}}'
expect 0 -- on a --beats /srv/beats
expect 0 -- on b
holds 'count(//fencing-level)=4 and //fencing-level[@target="b" and @index=2 and contains(@devices, ",right")]'
has pcmk_off_retries 5
sed -i "s|</resources>|$(device pdu fence_apc pcmk_host_list=a)&|" "$cib"
expect 0 -- on b
holds 'count(//fencing-level)=5 and //fencing-level[@target="a" and @index=3 and @devices="vrms-setup-verdict3-pdu,pdu"]'
facts=''

# A repeated run repairs what version 0.2 has left: a tie to two devices, and a pill that switches off.
sed -i "s|</constraints>|<rsc_colocation id=\"vrms-setup-verdict3-pdu-with-2\" rsc=\"vrms-setup-verdict3-pdu\" with-rsc=\"left\" score=\"INFINITY\"/>&|
	s|\(id=\"pdu\" class=\"stonith\" type=\)\"fence_apc\"|\1\"fence_sbd\"|" "$cib"
expect 0 "pcmk_off_action=reboot" -- on b
holds 'count(//rsc_colocation[@rsc="vrms-setup-verdict3-pdu"])=1'
holds '//primitive[@id="pdu"]//nvpair[@name="power_wait"][@value="11"]' # That is the token and the consensus.

# The limit of a controller outlasts the token and the consensus.
with "$(device fence-ipmi-a fence_ipmilan pcmk_reboot_timeout=20s pcmk_off_timeout=20s)"
expect 0 -- on a --beats /srv/beats
holds '//primitive[@id="fence-ipmi-a"]//nvpair[@name="pcmk_off_timeout"][@value="21s"]'

# A time-out in a shared set is overridden for the one device, and the administrator's levels stay.
with "$(device pdu fence_apc pcmk_reboot_timeout=200s pcmk_off_timeout=10s)"'<primitive id="spare" class="stonith" type="fence_apc"><instance_attributes id-ref="pdu-a"/></primitive>' \
	's|<constraints/>|&<fencing-topology><fencing-level id="all" target-pattern="." index="1" devices="pdu"/></fencing-topology>|'
expect 0 "spare is in no fencing level of a" -- on a --beats /srv/beats
for pair in pdu=200s spare=10s; do
	expect 0 "${pair#*=}" -- env CIB_file="$cib" crm_resource --resource "${pair%=*}" --get-parameter pcmk_off_timeout
done
undone

cluster 's|<constraints/>|<constraints><rsc_location id="l" rsc-pattern="^v" node="a" score="-INFINITY"/></constraints>|'
expect 0 "verdict2-san from fencing b" -- on a --beats /srv/beats

cluster 's|pacemaker-3.7|pacemaker-1.2|'
expect 0 -- on a --beats /srv/beats
expect 0 "schema pacemaker-1.2 does not allow" -- on b
are_valid_cibs 1.2 "$cib"

# Lists that are written during a maintenance do not stop the VM when that ends.
cluster 's|"no-quorum-policy" value="stop"|"maintenance-mode" value="true"|
	s|<instance_attributes id="w">|<utilization id="u"><nvpair id="u1" name="hv_memory" value="99999"/></utilization>&|
	s|</resources>|'"$(primitive db "$ocf type=\"VirtualDomain\"")"'&|'
expect 0 -- on a
expect 0 "No fail-over lists yet" -- on b
expect 2 -- vrms plan --state "$cib" --write "$cib"
holds 'not(//nvpair[@name="placement-strategy" and @value="utilization"])'

# ---- the offers

cluster ''
expect 1 "no absolute path" -- on a --backups backup
expect 0 "vrms setup --plan keep" -- on a
holds 'not(//nvpair[@name="vrms-lists" or @name="vrms-backups"])'
expect 0 -- on b --plan keep --backups /srv/backup
holds '//nvpair[@name="vrms-hosts" and @value="b"] and //nvpair[@value="keep"] and //nvpair[@value="/srv/backup"]'
expect 1 "is /srv/backup already" -- on a --backups /srv/other
undone

cluster ''
expect 0 -- on a --plan keep
mib=2048 expect 0 "No fail-over lists yet" "vrmsd keeps the lists only after" -- on b
has vrms-lists-held true
cluster ''
expect 0 -- on a --plan keep
expect 0 -- on b
holds '//tag and not(//nvpair[@name="vrms-lists-held"])'

defaults='s|<constraints/>|&<rsc_defaults><meta_attributes id="vms"><rule id="r" score="0"><rsc_expression id="e" class="ocf" provider="heartbeat" type="VirtualDomain"/></rule><nvpair id="n" name="resource-stickiness" value="77"/></meta_attributes></rsc_defaults>|'
cluster "$defaults"
expect 0 "web: change to ocf:vrms:VirtualMachine" -- on a --change-over
expect 0 "stickiness of 77" -- sh -c "crm_simulate -x '$cib' -s | sed -n 's/.*web allocation score on .: 77/stickiness of 77/p'"
expect 0 "Nothing to change" -- on a --change-over
expect 0 -- on a --change-over --undo
[ "$(configuration)" = "$before" ] || fail "after the way back: $(configuration)"
expect 0 -- on a --change-over
CIB_file=$cib crm_resource --resource web --set-parameter backup --parameter-value daily >/dev/null
expect 0 -- on a --change-over --undo
holds '//primitive/meta_attributes/*[@name="vrms-backup" and @value="daily"] and not(//*[@name="backup"])'
with "$(primitive new 'class="ocf" provider="vrms" type="VirtualMachine"')" "$defaults"
expect 1 "new would get another resource-stickiness" -- on a --change-over
cluster 's|"no-quorum-policy" value="stop"|"maintenance-mode" value="true"|'
expect 1 "end that first" -- on a --change-over

# The change-over does not begin where its probes would make Pacemaker start something.
cluster 's|"no-quorum-policy" value="stop"|"enable-startup-probes" value="false"|'
expect 1 "web runs on $here, where Pacemaker does not probe it" -- on a --change-over
for case in "1 never $here" "0 never $there" "1 exclusive $there" "0 exclusive $here"; do
	read -r status discovery host <<<"$case"
	cluster "s|<constraints/>|<constraints><rsc_location id='l' rsc='web' node='$host' score='0' resource-discovery='$discovery'/></constraints>|"
	expect "$status" -- on a --change-over
done
cluster ''
runs_on=$there expect 1 "libvirt does not run it on $here" -- on "$here" --change-over
CIB_file=$cib crm_attribute --type status --node "$there" --name 'fail-count-web#start_0' --update INFINITY
expect 1 "web has failed on $there" -- on a --change-over

# The way back restores maintenance-mode=false, and removes the version of a definition.
cluster 's|"no-quorum-policy" value="stop"|"maintenance-mode" value="false"|'
expect 0 -- on a --change-over
sed -i 's|\(<op id="start"[^>]*\)/>|\1><meta_attributes id="v"><nvpair id="v1" name="vrms_definition_0" value="1"/></meta_attributes></op>|' "$cib"
holds '//nvpair[@id="v1"]'
undone
# An undo that was killed after the change of the agents has left only the maintenance.
cluster 's|id="q" name="no-quorum-policy" value="stop"|id="vrms-leave-maintenance" name="maintenance-mode" value="true"|'
expect 0 "end maintenance-mode" -- on a --undo

# ---- unusual clusters

# Levels by pattern in an opt-in cluster; a host too small for the VM.
cluster 's|<constraints/>|<constraints><rsc_location id="l" rsc="web" node="a" score="0"/></constraints><fencing-topology><fencing-level id="all" target-pattern="." index="1" devices="san"/></fencing-topology>|
	s|"no-quorum-policy" value="stop"|"symmetric-cluster" value="false"|'
expect 0 "anywhere" -- on a --beats /srv/beats
holds 'not(//nvpair[@name="pcmk_host_list"])'
undone
cluster 's|value="stop"|value="ignore"|'
expect 0 -- on b
expect 0 "fix the quorum first" -- on a --beats /srv/beats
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
expect 0 "04:17:27  b froze for 3.0 s: a false alarm, and a fence (token 400 ms)" "longest_pause = 4s" "fencing is off" \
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
	lacks '^[^#]' cat "$work/lines" || fail "the lines of $tool have left that undone"
done
[ "$failures" = 0 ]
