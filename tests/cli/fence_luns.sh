#!/bin/sh
# vrms fence add-lun beside somebody else who changes the same list.  The CIB is a file.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
. "${srcdir:-.}/tests/cli/lib.sh"

needs "crm_diff crm_simulate cibadmin" "pacemaker-cli-utils"
vrms=$PWD/vrms
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
exec </dev/null
lenient_schemas "$work/schemas"
export CIB_shadow_dir="$work" PCMK_schema_directory="$work/schemas"

# A program that finds a script with its name and ".once" runs that in place of its work, but not of a wait.
mkdir bin
printf '#!/bin/sh\nCIB_file=cib.xml exec %s "$@"\n' "$(command -v cibadmin)" >bin/cibadmin
for program in fence_vrms_scsi crm_resource; do
	cat >bin/$program <<END
#!/bin/sh
echo "\$1" >>$program.calls
[ "\$1" != --wait ] || exec test ! -e busy
[ -e $program.once ] || exit 0
mv $program.once happened
exec sh happened
END
done
chmod +x bin/*
PATH="$work/bin:$PATH"

lun=iscsi://127.0.0.1/iqn.2026-01.org.example:t
other_adds="sed -i 's|$lun/1|& $lun/3|' cib.xml"
make_cluster() {
	cat >cib.xml <<END
<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.7" admin_epoch="0" epoch="7" num_updates="3" have-quorum="1" dc-uuid="1">
<configuration><crm_config/><nodes><node id="1" uname="$(uname -n)"/></nodes><resources>
<primitive id="san" class="stonith" type="fence_vrms_scsi"><instance_attributes id="a">
<nvpair id="l" name="luns" value="$lun/1"/></instance_attributes></primitive>
</resources><constraints/></configuration>
<status><node_state id="1" uname="$(uname -n)" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>
END
}
luns_are() { grep -q "value=\"$1\"" cib.xml || fail "the LUNs are not '$1': $(cat cib.xml)"; }

# ---- The other change comes while the new LUN is checked.
make_cluster
echo "$other_adds" >fence_vrms_scsi.once
refused "somebody else has changed the LUNs" "$vrms" fence add-lun $lun/2
luns_are "$lun/1 $lun/3"
"$vrms" fence add-lun $lun/2
luns_are "$lun/1 $lun/3 $lun/2"

# ---- The device is refreshed after its restart, or when the cluster has stayed busy.
[ "$(xargs <crm_resource.calls)" = "--wait --refresh" ] || fail "crm_resource got $(xargs <crm_resource.calls)"
make_cluster
touch busy
"$vrms" fence add-lun $lun/2
luns_are "$lun/1 $lun/2"
rm busy

# ---- A failure restores the old list, unless that would drop the other's LUN.
make_cluster
echo "exit 1" >crm_resource.once
refused "crm_resource" "$vrms" fence add-lun $lun/2
luns_are "$lun/1"
lacks vrms-lun-change cat cib.xml || fail "the resource default stays"

echo "$other_adds; exit 1" >crm_resource.once
refused "vrms fence remove-lun" "$vrms" fence add-lun $lun/2
luns_are "$lun/1 $lun/3 $lun/2"

# ---- A resource that itself requires unfencing would restart, at once or after its maintenance.
make_cluster
sed -i 's|</primitive>|<meta_attributes id="m"><nvpair id="p" name="provides" value="unfencing"/></meta_attributes>&\
<primitive id="web" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="w">\
<nvpair id="r" name="requires" value="unfencing"/><nvpair id="h" name="maintenance" value="false"/></meta_attributes>&|' cib.xml
crm_simulate -x cib.xml -X --save-graph graph.xml >/dev/null
# Unlike the controller, crm_simulate does not record an unfencing.
digests=$(sed -n 's/.*CRM_meta_digests_all="\([^"]*\)".*/\1/p' graph.xml)
sed -i "s|</node_state>|<transient_attributes id='1'><instance_attributes id='t'><nvpair id='u' name='#node-unfenced' value='1'/>\
<nvpair id='d' name='#digests-all' value='$digests'/></instance_attributes></transient_attributes>&|" cib.xml
refused "would stop web" "$vrms" fence add-lun --timeout 1s $lun/2
sed -i 's/"maintenance" value="false"/"maintenance" value="true"/' cib.xml
refused "when the maintenance ends" "$vrms" fence add-lun --timeout 1s $lun/2
luns_are "$lun/1"

# ---- A host is unfenced again only if it counts as unfenced and still lacks a key.
cat >bin/fence_vrms_scsi <<'END'
#!/bin/sh
[ "$(tail -n 1)" != action=status ] || . ./status
END
cat >bin/stonith_admin <<'END'
#!/bin/sh
[ "$1" != --history ] || exec cat history
echo "$1" >>stonith_admin.calls
END
chmod +x bin/stonith_admin
lose_key() { echo 'echo "lun: the node has no key on this LUN" >&2' >status; }
lose_key
make_cluster
"$vrms" fence add-lun $lun/2
make_cluster
sed -i "s|/></status>|><transient_attributes id='1'><instance_attributes id='t'><nvpair id='u' name='#node-unfenced' value='1'/>\
</instance_attributes></transient_attributes></node_state></status>|" cib.xml
echo "exit 0" >status
"$vrms" fence add-lun $lun/2
echo "exit 1" >status
"$vrms" fence add-lun $lun/2 2>&1 | grep "cannot read the keys"
lose_key
echo '<r><fence_event action="off" status="pending"/></r>' >history
refused "Pacemaker may be fencing it" "$vrms" fence add-lun $lun/3
luns_are "$lun/1 $lun/2"
[ ! -e stonith_admin.calls ] || fail "the host was unfenced"
sed -i s/off/on/ history
"$vrms" fence add-lun $lun/3
[ "$(cat stonith_admin.calls)" = --unfence ] || fail "the host was not unfenced once"
