#!/bin/bash
# vrms cure-hosts with Pacemaker's scheduler on a generated cluster, whose host n2 is sick and runs vm2 and vm5.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for jq and the stand-ins
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:=.}/tests/cli/lib.sh"
needs "cibadmin crm_simulate jq python3" "pacemaker-cli-utils jq python3"
# shellcheck source=tests/fakes/stand_in.sh
. "$srcdir/tests/fakes/stand_in.sh"

"$srcdir/tests/fakes/cluster.py" 3 6 "$work"
for program in attrd_updater stonith_admin crm_node; do
	printf '#!/bin/sh\necho "$*" >>$0.calls\necho n1\n' | install -D /dev/stdin "$work/bin/$program"
done
export PATH=$work/bin:$PATH CIB_file=$work/live.xml
sed -i -e 's|</cluster_property_set>|<nvpair id="on" name="vrms-sick-hosts" value="true"/>&|' \
	-e 's|<nvpair id="n2-standby"|<nvpair id="sick" name="vrms-sick" value="a fault"/>&|' "$work/cib.xml"

# vm5 has its disk in /b, and the others in /a.
ANSWERS='def needs: {"directory /\(if . == 5 then "b" else "a" end)": {vital: true}, "interface guests": {vital: true}};
	def at(host): .gathered.hosts[host].answer;
	def fails(host; need): at(host).views[need] = {state: 0, for_ms: 200000};
	reduce (1, 2, 3) as $host (.; at("n\($host)") = {
		views: (reduce ("directory /a", "directory /b", "interface guests") as $need ({}; .[$need] = {state: 4, for_ms: 900000})),
		vms: ([range(1; 7) | {"vm\(.)": {domain: "web\(.)", needs: needs}}] | add),
		guests: ([$host, $host + 3 | {"web\(.)": needs}] | add)})'
UPLINK='fails("n2"; "interface guests")'
STORAGE='fails("n2"; "directory /a") | fails("n2"; "directory /b")'

decides() { # SED JQ TEXT OUTCOME: the outcome lists the VMs that get a move, and the fence.
	local outcome
	sed "$1" "$work/cib.xml" >"$CIB_file"
	jq "$ANSWERS | $2" "$work/answers.json" >"$work/changed.json"
	stand_in "$CIB_file" "$work/changed.json"
	: >"$work/bin/stonith_admin.calls"
	expect 2 ${3:+"$3"} -- vrms cure-hosts
	outcome=$({ sed -n 's/.*id="vrms-sick-move-\([^"]*\)".*/\1/p' "$CIB_file" && cut -d' ' -f1,2 "$work/bin/stonith_admin.calls"; } | xargs)
	[ "$outcome" = "$4" ] || fail "$1, $2: \"$outcome\" instead of \"$4\""
	lacks '(Stop|Move|Restart) +vm' crm_simulate --run --xml-file "$CIB_file"
}
with() { echo "s|<constraints/>|<constraints>$1</constraints>|"; }
COLD='s/\(vm5-allow__migrate[^>]*\)true/\1false/'

decides '' "$UPLINK" "being migrated" "vm2 vm5"
expect 0 "vrms-sick-ban-vm1-on-n2" -- cibadmin --query --scope constraints
expect 0 "error    n2: a fault" -- vrms status --state "$CIB_file"
crm_attribute --name vrms-sick-hosts --update false
expect 2 -- vrms cure-hosts
lacks vrms-sick cibadmin --query --scope constraints

decides "$COLD" "$UPLINK" "being migrated" vm2
decides "$(with '<rsc_location id="pin" rsc="vm2" node="n2" score="INFINITY"/>')" "$UPLINK" "being migrated" vm5
decides "$COLD; $(with '<rsc_colocation id="pair" rsc="vm5" with-rsc="vm2" score="INFINITY"/>')" "$UPLINK" "not allowed" ""
decides "$(with '<rsc_colocation id="apart" rsc="vm2" with-rsc="vm1" score="-INFINITY"/>')" "$UPLINK" "being migrated" "vm2 vm5"
decides "$(with '<rsc_location id="likes" rsc="vm1" node="n2" score="10000"/>')" \
	'at("n2", "n3").views["interface guests"].state = 3' "" ""
lacks 'Migrate +vm1' crm_simulate --run --xml-file "$CIB_file"
expired='<rule id="r" score="INFINITY"><date_expression id="d" operation="lt" end="2020-01-01"/></rule>'
decides "$(with "<rsc_location id=\"vrms-move-vm2\" rsc=\"vm2\">$expired</rsc_location>")" "$UPLINK" "being migrated" "vm2 vm5"

decides '' 'fails("n2"; "directory /a")' "being migrated" vm5
decides "$COLD" 'fails("n2"; "directory /a")' "cannot migrate" ""
decides '' "$STORAGE" "being fenced" "--reboot n2"
# The volumes of vm2 and vm5 lie on one LUN each, and in the same volume group.
decides '' 'def luns(own): reduce ("device /a", "device /b") as $lun ({}; .[$lun] = {vital: ($lun == own)});
	at("n1", "n2", "n3").views += (luns("") | map_values({state: 4, for_ms: 900000})) |
	at("n2").guests = {web2: luns("device /a"), web5: luns("device /b")} | fails("n2"; "device /a")' "being migrated" vm5
decides 's|<nvpair id="vm1-allow|<nvpair id="m" name="is-managed" value="false"/>&|' "$STORAGE" "being fenced" "--reboot n2"
decides 's|<nvpair id="on"|<nvpair id="a" name="stonith-action" value="Reboot"/>&|' "$STORAGE" "being fenced" "--reboot n2"
MIGRATING='s|<lrm_rsc_op id="vm2_last_0" operation_key="vm2_start_0"[^>]*>|&<lrm_rsc_op id="vm2_pending" operation="migrate_to" \
	operation_key="vm2_migrate_to_0" call-id="-1" rc-code="193" op-status="-1" interval="0" migrate_source="n2" migrate_target="n1" \
	transition-key="1:9:0:00000000-0000-0000-0000-000000000000" transition-magic="-1:193;1:9:0:00000000-0000-0000-0000-000000000000" \
	last-rc-change="2000000000"/>|'
decides "$MIGRATING" "$UPLINK" "" ""
decides "$MIGRATING" "$STORAGE" "being fenced" "--reboot n2"
mount -t tmpfs tmpfs /etc/default
echo SBD_DEVICE=/dev/mapper/sbd >/etc/default/sbd
SBD='s|<nvpair id="on"|<nvpair id="w" name="have-watchdog" value="true"/>&|'
NO_DISK='fails("n2"; "device /dev/mapper/sbd")'
decides "$SBD" "$STORAGE"' | at("n2").views["device /dev/mapper/sbd"].state = 4' "being fenced" "--reboot n2"
decides "$SBD" "$STORAGE | $NO_DISK" "being fenced" ""
expect 0 "n2 --name terminate --update On" -- cat "$work/bin/attrd_updater.calls"
sed 's|<nvpair id="sick"|<nvpair id="t" name="terminate" value="On"/>&|' "$work/cib.xml" >"$CIB_file"
jq "$ANSWERS | $NO_DISK" "$work/answers.json" >"$work/changed.json"
stand_in "$CIB_file" "$work/changed.json"
echo 'echo "<fence_event status=\"$FENCE\"/>"' >>"$work/bin/stonith_admin"
FENCE=pending expect 2 -- vrms cure-hosts
lacks 'terminate --delete' cat "$work/bin/attrd_updater.calls"
FENCE=failed expect 2 -- vrms cure-hosts
expect 0 "n2 --name terminate --delete" -- cat "$work/bin/attrd_updater.calls"
: >"$work/bin/attrd_updater.calls"
jq "$ANSWERS | $UPLINK" "$work/answers.json" >"$work/changed.json"
stand_in "$CIB_file" "$work/changed.json"
FENCE=pending expect 2 -- vrms cure-hosts
expect 0 "n2 --name terminate --delete" -- cat "$work/bin/attrd_updater.calls"
decides 's/"4096"/"2048"/g' "$STORAGE" "no room" ""
decides '' "$STORAGE"' | at("n2").guests.outside = {}' "cannot migrate" ""
decides '' "$STORAGE"' | at("n1").views = 7 | at("n3").views[].state = 99' "no other host" ""
decides '/<node_state id="3"/s/crmd=.*/crmd="offline" in_ccm="false" join="down" expected="down">/; /vm[36]_start_0/d' \
	"$STORAGE" "end the quorum" ""

# In a cluster at rest, the forecast of migrations does not have crm_simulate carry them out, which is slow.
crm_simulate --simulate --xml-file "$work/cib.xml" --save-output "$work/settled.xml" >/dev/null
mv "$work/settled.xml" "$work/cib.xml"
printf '#!/bin/bash\nset -o pipefail\n%s "$@" | tee -a $0.output\n' "$(command -v crm_simulate)" | install /dev/stdin "$work/bin/crm_simulate"
hash -r
decides '' "$UPLINK" "being migrated" "vm2 vm5"
lacks 'op="migrate_to"' cat "$work/bin/crm_simulate.output"
decides "$COLD" "$UPLINK" "being migrated" vm2
decides "$(with '<rsc_order id="o" first="vm2" then="vm1"/>')" "$UPLINK" "being migrated" "vm2 vm5"
decides "$COLD; $(with '<rsc_colocation id="pair" rsc="vm5" with-rsc="vm2" score="INFINITY"/>')" "$UPLINK" "not allowed" ""
decides 's/"4096"/"2048"/g' "$UPLINK" "no room" ""

# What a running guest needs follows from libvirt's status files.
guest_needs() { # STARTS_RESOURCES POOL_TYPE REASON NEEDS
	mkdir -p /run/vrms /run/libvirt/{qemu,storage}
	echo "<poolstate><pool type='$2'><target><path>/images</path></target></pool></poolstate>" >/run/libvirt/storage/p.xml
	echo "<domstatus reason='$3'><domain><name>web</name><devices><disk type='volume'><source pool='p' volume='v'/></disk>
		</devices></domain></domstatus>" >/run/libvirt/qemu/web.xml
	python3 -c 'import json, sys, time
now_ms = int(time.monotonic() * 1000)
json.dump({"mono_ms": now_ms, "vms": {"web": {"domain": "web", "starts_resources": sys.argv[1] == "true"}}}, open("/run/vrms/needs.json", "w"))
json.dump({"mono_ms": now_ms}, open("/run/vrms/need-states.json", "w"))' "$1"
	[ "$(env -u CIB_file vrms answer needs <<<'{}' | jq -c '.answer.guests.web | keys')" = "$4" ] || fail "guest_needs $*"
}
guest_needs false netfs booted '["directory /images"]'
guest_needs true netfs booted '[]'
guest_needs true dir booted '["directory /images"]'
guest_needs false dir post-copy '[]'
[ "$failures" = 0 ]
