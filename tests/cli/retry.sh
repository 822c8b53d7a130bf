#!/bin/bash
# vrms retry clears failed starts whose cause may have gone, and no other failures.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:=.}/tests/cli/lib.sh"
needs crm_simulate pacemaker-cli-utils
# shellcheck source=tests/fakes/stand_in.sh
. "$srcdir/tests/fakes/stand_in.sh"
mkdir "$work/bin"
printf '#!/bin/sh\necho "$*" >>%s\n' "$work/calls" >"$work/bin/crm_resource"
printf '#!/bin/sh\necho n1\n' >"$work/bin/crm_node"
chmod +x "$work"/bin/*
export PATH=$work/bin:$PATH CIB_file=$work/cib.xml CIB_shadow_dir=$work
failed=$(($(date +%s) - 600))

op() { # ID OPERATION CALL STATUS DATE
	echo "<lrm_rsc_op id='web_$1_0' operation_key='web_$2_0' operation='$2' call-id='$3' rc-code='$4' op-status='0'" \
		"interval='0' last-rc-change='$5' transition-key='1:1:0:00000000-0000-0000-0000-000000000000'/>"
}
online="in_ccm='true' crmd='online' join='member' expected='member'"
agent="class='ocf' provider='vrms' type='VirtualMachine'"
cat >"$work/failed.xml" <<END
<cib validate-with="pacemaker-3.0" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o-s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
<resources><primitive id="web" $agent><meta_attributes id="m"><nvpair id="m-1" name="priority" value="0"/></meta_attributes>
<instance_attributes id="i"><nvpair id="c" name="config" value="$work/web.xml"/></instance_attributes></primitive></resources>
<constraints><rsc_location id="home" rsc="web" node="n1" score="0"/></constraints></configuration>
<status><node_state id="1" uname="n1" $online><transient_attributes id="1"><instance_attributes id="s">
<nvpair id="f" name="fail-count-web#start_0" value="INFINITY"/><nvpair id="l" name="last-failure-web#start_0" value="$failed"/>
</instance_attributes></transient_attributes><lrm id="1"><lrm_resources><lrm_resource id="web" $agent>
$(op last_failure start 5 1 $failed)
$(op last stop 6 0 $failed)
</lrm_resource></lrm_resources></lrm></node_state>
<node_state id="2" uname="n2" $online><lrm id="2"><lrm_resources><lrm_resource id="web" $agent>
$(op last stop 9 0 $((failed - 10)))
</lrm_resource></lrm_resources></lrm></node_state></status></cib>
END
disk() { # TYPE SOURCE
	echo "<domain type='test'><name>web</name><memory>1024</memory><os><type>hvm</type></os><devices>
		<disk type='$1' device='disk'>$2<target dev='vda'/></disk></devices></domain>" >"$work/web.xml"
}
STATE=/run/vrms/failed-starts.json
# The images seem to have stayed as they are for 20 s after each round.  $MEANWHILE runs then too.
clears() { # COUNT LAST_STATUS SITUATION [SED_SCRIPT]: in $ROUNDS rounds, or four
	sed "${4:-}" "$work/failed.xml" >"$CIB_file"
	echo "{\"web\": {\"tries\": ${TRIES:-0}}}" >$STATE
	: >"$work/calls"
	for _ in $(seq "${ROUNDS:-4}"); do
		status=0
		vrms retry >"$work/said" || status=$?
		jq 'map_values(.marked_ms = (.marked_ms // 0) - 20000)' $STATE >"$work/aged"
		cp "$work/aged" $STATE
		eval "${MEANWHILE:-}"
	done
	got="$(wc -l <"$work/calls") $status"
	[ "$got" = "$1 $2" ] || fail "$3: the clean-ups and the exit status are $got, not $1 $2: $(cat "$work/said")"
}
ago() { echo "s/$failed/$(($(date +%s) - $1))/"; } # SECONDS
runs_elsewhere="/call-id='9'/s/stop/start/g"

disk file "<source file='$work/disk'/>"
clears 0 2 "the disk is missing"
touch "$work/disk"
clears 3 2 "the disk is back"
grep -qx -- '--cleanup --resource web --operation start --interval 0' "$work/calls" || fail "it ran: $(cat "$work/calls")"
MEANWHILE="echo >>$work/disk" clears 0 2 "the disk is being copied"
clears 0 2 "a copy has stalled" 9>>"$work/disk"
clears 3 2 "somebody reads the disk" 9<"$work/disk"
clears 0 2 "the VM is being restored" 's|<nvpair id="c"|<nvpair id="r" name="restoring" value="web@1"/>&|'
TRIES=5 clears 0 2 "the start has just failed" "$(ago 0)"
TRIES=1000 clears 3 2 "the VM has kept failing" "$(ago 40)"
slow="/call-id='5'/s/interval=/exec-time='110000' &/"
clears 1 2 "the start keeps running into its time-out" "$slow; $(ago 400)"
rm "$work/disk"
TRIES=5 MEANWHILE="[ -e $work/disk ] || touch $work/disk" clears 1 2 "the cause of slow failures has gone" "$slow; $(ago 400)"
clears 0 2 "the attempt would stop a VM that runs" "s|</resources>|<primitive id='db' $agent/>&|
	s|</constraints>|<rsc_colocation id='apart' rsc='db' with-rsc='web' score='-INFINITY'/>&|
	s|</constraints>|<rsc_location id='off' rsc-pattern='.' node='n2' score='-INFINITY'/>&|
	s|<lrm id=.1.><lrm_resources>|&<lrm_resource id='db' $agent>$(op last start 2 0 1 | sed s/web/db/g)</lrm_resource>|"
clears 3 2 "the cluster started long before" "s/$((failed - 10))/$((failed - 3000000))/"
clears 3 2 "the VM has run and crashed" 's|<nvpair id="f"|<nvpair id="g" name="fail-count-web#monitor_10000" value="1"/>&|'
clears 0 0 "the stop has failed" "/call-id='6'/s/rc-code='0'/rc-code='1'/"
clears 0 0 "a stop has failed on another host" "/call-id='9'/s/rc-code='0'/rc-code='1'/"
clears 0 0 "the stop is still due" "/call-id='6'/d"
clears 0 0 "the VM is meant to be off" 's/"priority" value="0"/"target-role" value="Stopped"/'
clears 0 0 "the VM is unmanaged" 's/"priority" value="0"/"is-managed" value="false"/'
clears 0 0 "there is no quorum" 's/have-quorum="1"/have-quorum="0"/'
clears 0 0 "another host is the DC" 's/dc-uuid="1"/dc-uuid="2"/'
TRIES=4 clears 2 2 "the VM runs elsewhere, so the pause grows beyond ten minutes" "$runs_elsewhere"
clears 0 2 "the clean-up would restart the VM" "$runs_elsewhere; s/score=\"0\"/score=\"100\"/"
clears 4 2 "a file system keeps failing" s/VirtualMachine/Filesystem/
clears 0 0 "the resource is no storage" s/VirtualMachine/IPaddr2/
# Whoever opens the pipe hangs.  The VM "db" comes first in the CIB, and has failed as web has.
mkfifo "$work/hung"
neighbour() { # CONFIG [NVPAIR]
	echo "s|<resources>|&<primitive id='db' $agent><instance_attributes id='db-i'>${2:-}<nvpair id='db-c' name='config' value='$1'/></instance_attributes></primitive>|
		/fail-count-web/{p;s/web/db/g;s/id=\"/&db-/g}
		s|<lrm id=.1.><lrm_resources>|&<lrm_resource id='db' $agent>$({ op last_failure start 3 1 $failed; op last stop 4 0 $failed; } | tr -d '\n' | sed s/web/db/g)</lrm_resource>|"
}
ROUNDS=3 clears 1 2 "a neighbour's definition is on storage that hangs" "$(neighbour "$work/hung")"
ROUNDS=3 clears 1 2 "the question about a neighbour times out" \
	"$(neighbour "$work/web.xml" "<nvpair id='db-h' name='hypervisor' value='test://$work/hung'/>")"
grep -q -- '--resource web' "$work/calls" || fail "it ran: $(cat "$work/calls")"
disk network "<source protocol='iscsi' name='iqn.2026-01.test:a/1'><host name='127.0.0.1'/></source>"
clears 3 2 "only QEMU sees the disk"
rm "$work/web.xml"
clears 4 2 "the definition is on the storage"
