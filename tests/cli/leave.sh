#!/bin/sh
# vrms leave on a CIB in a file, with Pacemaker's real cibadmin and scheduler.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
. "${srcdir:-.}/tests/cli/lib.sh"

needs "crm_diff crm_simulate cibadmin xmllint qemu-img" "pacemaker-cli-utils libxml2-utils qemu-utils"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export CIB_shadow_dir="$work" CIB_file="$work/cib.xml" PATH="$work:$PATH"

# After --refresh the history is the new agent's.
cat >"$work/crm_resource" <<'END'
#!/bin/sh
[ "$1" = --refresh ] || exit 0
[ ! -e "$CIB_file.fails" ] || exit 1
sed '/<lrm /,/<\/lrm>/d; s/name="maintenance-mode"/name="paused"/' "$CIB_file" >"$CIB_file.new"
crm_simulate -x "$CIB_file.new" -X >/dev/null
sed 's/name="paused"/name="maintenance-mode"/' "$CIB_file.new" >"$CIB_file"
END
chmod +x "$work/crm_resource"

cluster() { # CONSTRAINT
	cat >"$CIB_file" <<END
<cib validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1"><configuration>
<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="m" name="maintenance-mode" value="false"/>
 <nvpair id="o" name="vrms-overcommit-cpu" value="4"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"><instance_attributes id="n"><nvpair id="g" name="vrms-good" value="1"/></instance_attributes></node></nodes>
<resources>
 <clone id="verdicts"><primitive id="verdict" class="stonith" type="fence_vrms_verdict"/></clone>
 <primitive id="verdict-power" class="stonith" type="fence_vrms_libvirt"/>
 <clone id="healths"><primitive id="health" class="ocf" provider="vrms" type="NodeHealth"/></clone>
 <template id="kind" class="ocf" provider="vrms" type="VirtualMachine"><instance_attributes id="k">
  <nvpair id="k1" name="migrate_options" value="--p2p"/><nvpair id="k2" name="migration_tunnelled" value="yes"/>
 </instance_attributes></template>
 <primitive id="web" template="kind"><instance_attributes id="w">
  <nvpair id="w1" name="migration_tls" value="true"/><nvpair id="w2" name="on_io_error" value="ignore"/>
  <nvpair id="w3" name="backup" value="daily"/>
 </instance_attributes></primitive>
</resources>
<constraints>$1
 <rsc_location id="theirs" rsc="web" node="n1" score="5"/><rsc_location id="vrms-plan-n1-1" rsc="web" node="n1" score="80"/>
 <rsc_order id="order" first="verdict-power" then="verdicts"/>
 <rsc_location id="set" node="n1" score="1"><resource_set id="s"><resource_ref id="healths"/></resource_set></rsc_location>
</constraints>
<fencing-topology><fencing-level id="l1" target="n1" index="1" devices="verdict,verdict-power"/>
 <fencing-level id="l2" target="n1" index="2" devices="verdict"/></fencing-topology>
</configuration><status/></cib>
END
	crm_simulate -x "$CIB_file" --node-up n1 -X >/dev/null
}
holds() { [ "$(xmllint --xpath "boolean($1)" "$CIB_file")" = true ] || fail "not so: $1"; }

# A VM that would stop without an attribute keeps it.
cluster '<rsc_location id="r" rsc="web"><rule id="r1" score="-INFINITY"><expression id="r2" attribute="vrms-good" operation="not_defined"/></rule></rsc_location>'
expect 1 "Pacemaker would stop web" -- ./vrms leave cluster
holds '//nvpair[@name="vrms-good"] and //template[@provider="vrms"]'

# An action that is already due would prevent the last step, so the maintenance does not begin.
cluster '<rsc_order id="late" first="web" then="verdict-power"/>'
sed -i 's|<primitive id="web".*>|&<meta_attributes id="a"><nvpair id="a1" name="target-role" value="Stopped"/></meta_attributes>|
	s|\(<primitive id="verdict-power".*\)/>|\1><meta_attributes id="b"><nvpair id="b1" name="is-managed" value="false"/></meta_attributes></primitive>|' "$CIB_file"
expect 1 "Pacemaker would stop web" -- ./vrms leave cluster --dry-run

# Without its list a VM migrates, and Pacemaker moves the connection to its guest node along.
cluster ''
sed -i 's|</nodes>|<node id="2" uname="n2"/>&|' "$CIB_file"
cibadmin --create --scope resources --xml-text '<primitive id="db" class="ocf" provider="vrms" type="VirtualMachine"><meta_attributes id="a">
 <nvpair id="a1" name="remote-node" value="guest"/><nvpair id="a2" name="allow-migrate" value="true"/></meta_attributes></primitive>'
cibadmin --create --scope constraints --xml-text '<constraints><rsc_location id="vrms-plan-n1-2" rsc="db" node="n1" score="80"/>
 <rsc_location id="none" rsc="healths" node="guest" score="-INFINITY"/><rsc_location id="other" rsc="db" node="n2" score="50"/></constraints>'
crm_simulate -x "$CIB_file" --node-up n2 -X >/dev/null
sed -i '/<node id="guest"/d' "$CIB_file" # crm_simulate has added it as a member.
expect 2 "end maintenance-mode" -- ./vrms leave cluster --dry-run

# A VM whose data needs VRMS is named, or the command does not begin.
web_has() { # SET NAME VALUE
	cibadmin --modify --allow-create --xml-text "<primitive id='web'><$1 id='web-$1'><nvpair id='web-$2' name='$2' value='$3'/></$1></primitive>"
}
define() { echo "<domain type='kvm'><name>web</name><uuid>0a0a0a0a-0000-4000-8000-000000000001</uuid>$1</domain>" >"$work/web.xml"; }
cluster '<rsc_location id="vrms-crash-web" rsc="web" node="n2" score="-INFINITY"/>'
web_has instance_attributes config "$work/web.xml"
web_has meta_attributes vrms-overlays vda=/srv/overlay
cibadmin --modify --allow-create --xml-text "<primitive id='web'><meta_attributes id='vrms-stop-delay-1-set-web'/></primitive>"
crm_resource --refresh
define "<devices><tpm model='tpm-crb'><backend type='emulator' version='2.0'/></tpm></devices>"
expect 2 "left to you: web has a TPM" "left to you: web has left a block device" "bans of VMs that kept crashing" \
	"the delays that a drain has left" -- ./vrms leave cluster --dry-run
lacks "attribute web-vrms-overlays" cat "$work/output" || fail "the record of the overlay would be deleted"
cp "$CIB_file" "$work/ours.xml"
sed -i 's/provider="vrms" type="VirtualMachine"/provider="heartbeat" type="VirtualDomain"/' "$CIB_file"
crm_resource --refresh
expect 2 "left to you: web has left a block device" -- ./vrms leave cluster --dry-run
cp "$work/ours.xml" "$CIB_file"
qemu-img create -q -f qcow2 "$work/base.qcow2" 1M
qemu-img create -q -f qcow2 -F qcow2 -b "$work/base.qcow2" "$work/base.snap"
ln -s "$work/base.snap" "$work/base.qcow2.vrms-overlay"
define "<devices><disk type='file'><driver type='qcow2'/><source file='$work/base.qcow2'/><target dev='vda'/></disk></devices>"
expect 2 "left to you: web has an external snapshot" -- ./vrms leave cluster --dry-run
rm "$work/web.xml"
expect 2 "web is not checked for a TPM" -- ./vrms leave cluster --dry-run
define "<metadata><m:move xmlns:m='urn:vrms:move-disk' disk='vda' from='/a' source='/a' to='/b' phase='copy'/></metadata>"
expect 1 "web has a disk that is being moved" -- ./vrms leave cluster
expect 1 "web has a disk that is being moved" -- ./vrms leave host --dry-run
define ""
web_has instance_attributes restoring point=web@1
expect 1 "web is half restored" -- ./vrms leave cluster
holds '//primitive[@id="verdict"]'

# A large site is told that Pacemaker's larger buffer goes with the packages.
cluster ''
sed -i "s|</resources>|$(seq -f '<primitive id="d%g" class="ocf" provider="pacemaker" type="Dummy"/>' 340 | tr -d '\n')&|" "$CIB_file"
crm_simulate -x "$CIB_file" -X >/dev/null
expect 2 "add PCMK_ipc_buffer=1048576 to /etc/default/pacemaker" -- ./vrms leave cluster --dry-run

cluster ''
cp "$CIB_file" "$work/before"
expect 2 "remove verdict" "kind: change to" "end maintenance-mode" -- ./vrms leave cluster --dry-run
cmp "$CIB_file" "$work/before"
# Somebody else changes the CIB just before the first patch arrives.  That change must survive.
cat >"$work/cibadmin" <<END
#!/bin/sh
[ "\$1" = --patch ] || exec $(command -v cibadmin) "\$@"
rm "\$0"
sed -i 's/score="5"/score="6"/' "\$CIB_file"
exit 103
END
chmod +x "$work/cibadmin"
expect 0 "remove verdict" -- ./vrms leave fencing
holds '//rsc_location[@id="theirs" and @score="6"]'
holds 'count(//fencing-level)=1 and //fencing-level[@devices="verdict-power"] and //clone[@id="healths"]'

touch "$CIB_file.fails"
expect 1 "web: drop on_io_error" "stays in maintenance-mode" -- ./vrms leave cluster
rm "$CIB_file.fails"
expect 2 "end maintenance-mode" "replace verdict-power (fence_vrms_libvirt)" -- ./vrms leave cluster
holds 'count(//constraints/*)=1 and //rsc_location[@id="theirs"] and not(//clone)'
holds 'count(//crm_config//nvpair)=1 and //nvpair[@id="m" and @name="maintenance-mode" and @value="false"]'
holds '//template[@type="VirtualDomain"]//nvpair[@value="--p2p --tunnelled"]'
holds '//primitive//nvpair[@name="migrate_options" and @value="--p2p --tls --tunnelled"]'
holds 'not(//*[@name="backup"])'
[ "$failures" = 0 ]
