#!/bin/sh
# A restore and Pacemaker's configuration, with Pacemaker's own programs on a CIB in a file:
# the resource is left alone meanwhile, what was saved comes back, a VM that runs is refused.
#
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

backup=$(readlink -f "${VRMS_BACKUP:-./vrms-backup}")
needs "cibadmin crm_mon crm_resource qemu-img" "pacemaker-cli-utils qemu-utils"
work=$(mktemp -d "${TMPDIR:-/tmp}/backup-cluster.XXXXXX")
trap 'rm -rf "$work"' EXIT
export VRMS_BACKUP_REPOSITORY="$work/repository" VRMS_STATEDIR="$work/state"
export LIBVIRT_DEFAULT_URI=test:///default
export CIB_file="$work/cib.xml"

# No daemons are here to answer for the node's name, or to be waited for.
mkdir "$work/bin"
printf '#!/bin/sh\necho n1\n' >"$work/bin/crm_node"
cat >"$work/bin/crm_resource" <<END
#!/bin/sh
case " \$* " in
*" --wait "*) exec cp "$CIB_file" "$work/held.xml" ;;
esac
exec $(command -v crm_resource) "\$@"
END
chmod +x "$work/bin/crm_node" "$work/bin/crm_resource"
PATH=$work/bin:$PATH

primitive='<primitive id="vm1" class="ocf" provider="vrms" type="VirtualMachine"><utilization id="vm1-u"><nvpair id="vm1-u-m" name="hv_memory" value="MEMORY"/></utilization></primitive>'
constraint='<rsc_location id="likes" rsc="vm1" node="n1" score="50"/>'
list='<rsc_location id="vrms-plan-n1-rank1" node="n1" score="80" resource-discovery="exclusive"><resource_set id="vrms-plan-n1-rank1-vms"><resource_ref id="vm1"/></resource_set></rsc_location>'
resources() { # MEMORY
	cibadmin --empty >"$CIB_file"
	cibadmin --create --scope nodes --xml-text '<node id="1" uname="n1"/>'
	cibadmin --create --scope resources --xml-text "$(echo "$primitive" | sed "s/MEMORY/$1/")"
}
running() { # on n1, as its history says
	feature=$(sed -n 's/.*crm_feature_set="\([^"]*\)".*/\1/p' "$CIB_file" | head -n 1)
	cibadmin --create --scope status --xml-text "<node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member' expected='member'><lrm id='1'><lrm_resources><lrm_resource id='vm1' type='VirtualMachine' class='ocf' provider='vrms'><lrm_rsc_op id='vm1_last_0' operation_key='vm1_start_0' operation='start' crm-debug-origin='test' crm_feature_set='$feature' transition-key='3:0:0:a' transition-magic='0:0;3:0:0:a' call-id='5' rc-code='0' op-status='0' interval='0' on_node='n1'/></lrm_resource></lrm_resources></lrm></node_state>"
}
memory() { cibadmin --query --scope resources | sed -n 's/.*name="hv_memory" value="\([0-9]*\)".*/\1/p'; }
refused() { # PART COMMAND...
	part=$1
	shift
	if "$@" >"$work/out" 2>&1; then
		fail "not refused: $*"
	fi
	cat "$work/out"
	grep -qF -- "$part" "$work/out" || fail "no \"$part\" in: $(cat "$work/out")"
}

cat >"$work/saved.xml" <<END
<vrms-cluster-config version="1" vm="vm1" resource="vm1"><resources>$(echo "$primitive" | sed "s/MEMORY/64/")</resources><constraints>$constraint$list</constraints></vrms-cluster-config>
END
truncate -s 4M "$work/vda.raw"
dd if=/dev/urandom of="$work/vda.raw" bs=1M count=2 conv=notrunc status=none
"$backup" init >/dev/null
"$backup" take vm1 --image "vda=$work/vda.raw" --file "cluster.xml=$work/saved.xml" >/dev/null
"$backup" show vm1 --cluster-config | cmp - "$work/saved.xml" 2>/dev/null ||
	"$backup" show vm1 --cluster-config | head -n 1 | cmp - "$work/saved.xml"
source=$("$backup" show vm1 --json | sed -n 's/.*"source": "\([^"]*\)".*/\1/p' | head -n 1)
[ "$source" = "$work/vda.raw" ] || fail "the disk's place is '$source'"

# It changed since, and stands still: everything comes back, and Pacemaker has it again.
resources 128
"$backup" restore vm1 --disk "vda=$work/vda.raw" --format raw --overwrite --cluster-config
grep -q 'name="is-managed" value="false"' "$work/held.xml" || fail "it was not left alone meanwhile"
[ "$(memory)" = 64 ] || fail "the resource is not as it was: $(memory)"
cibadmin --query --scope constraints | grep -q 'id="likes"' || fail "the constraint is not back"
lacks vrms-plan cat "$CIB_file" || fail "an old fail-over list is back"
lacks is-managed cat "$CIB_file" || fail "it is still unmanaged"

# Gone from the cluster: made anew.
cibadmin --empty >"$CIB_file"
"$backup" restore vm1 --disk "vda=$work/vda.raw" --format raw --overwrite --cluster-config
[ "$(memory)" = 64 ] || fail "the resource is not back"

# A resource that only the point knows must not start from another VM's definition, or from one that anybody may write.
sed "s|<utilization|<instance_attributes id=\"i\"><nvpair id=\"c\" name=\"config\" value=\"$work/named.xml\"/></instance_attributes>&|
	s/vm1/vm7/g" "$work/saved.xml" >"$work/saved7.xml"
"$backup" take vm7 --image "vda=$work/vda.raw" --file "cluster.xml=$work/saved7.xml" >/dev/null
for pair in other:644 vm7:666; do
	echo "<domain type='qemu'><name>${pair%:*}</name></domain>" | install -m "${pair#*:}" /dev/stdin "$work/named.xml"
	refused "is not this host's own definition" "$backup" restore vm7 --disk "vda=$work/vm7.raw" --cluster-config
	lacks vm7 cat "$CIB_file" || fail "the refused resource is in the CIB"
done
chmod 644 "$work/named.xml"
"$backup" restore vm7 --disk "vda=$work/vm7.raw" --cluster-config >/dev/null
grep -q named.xml "$CIB_file" || fail "the resource with its own definition is not back"
"$backup" remove --yes vm7@1 >/dev/null

# An is-managed of somebody's own stays as it was.
resources 64
crm_resource --resource vm1 --meta --set-parameter is-managed --parameter-value true >/dev/null
"$backup" restore vm1 --disk "vda=$work/vda.raw" --format raw --overwrite >/dev/null
grep -q 'name="is-managed" value="true"' "$CIB_file" || fail "somebody's is-managed is lost"

# A template overrides the hold, so Pacemaker could start the VM during the restore.
resources 64
cibadmin --create --scope resources --xml-text '<template id="all" class="ocf" provider="vrms" type="VirtualMachine">
	<meta_attributes id="always" score="9"><nvpair id="always-1" name="is-managed" value="true"/></meta_attributes></template>'
sed -i 's|<primitive [^>]*id="vm1"[^>]*>|<primitive id="vm1" template="all">|' "$CIB_file"
refused "overrides is-managed=false" "$backup" restore vm1 --disk "vda=$work/vda.raw" --format raw --overwrite

# It breaks off half way: nobody may start it.
resources 64
cp "$work/vda.raw" "$work/before.raw"
echo changed | dd of="$work/vda.raw" bs=64k seek=31 conv=notrunc status=none # data beyond the limit below
refused "stays unmanaged" sh -c 'trap "" XFSZ; ulimit -f 1000; exec "$@"' sh \
	"$backup" restore vm1 --disk "vda=$work/vda.raw" --format raw --overwrite --cluster-config
grep -q "only partly restored" "$work/out" || fail "the state of the disk is not told"
grep -q 'name="is-managed" value="false"' "$CIB_file" || fail "Pacemaker may start what is half restored"
[ ! -e "$work/vda.raw" ] || fail "libvirt could start what is half restored"
"$backup" restore vm1 --disk "vda=$work/vda.raw" --format raw --overwrite >"$work/out"
lacks 'is-managed|restoring' cat "$CIB_file" || fail "the repeated restore does not give the resource back"
crm_resource --resource vm1 --meta --set-parameter is-managed --parameter-value false >/dev/null
"$backup" restore vm1 --disk "vda=$work/vda.raw" --format raw --overwrite >"$work/out"
grep -q "was unmanaged before, and stays so" "$work/out" || fail "the resource seems to be managed again"
grep -q 'name="is-managed" value="false"' "$CIB_file" || fail "somebody's is-managed=false is lost"

# It runs: refused, nothing is changed.
resources 64
running
cp "$CIB_file" "$work/cib.before"
cp "$work/before.raw" "$work/vda.raw"
refused "VM 'vm1' runs on host 'n1'" \
	"$backup" restore vm1 --disk "vda=$work/vda.raw" --format raw --overwrite
ln -s vda.raw "$work/link.raw"
refused "VM 'vm1' runs on host 'n1'" \
	"$backup" restore vm1 --disk "vda=$work/link.raw" --format raw --overwrite
cmp "$work/vda.raw" "$work/before.raw"
cmp "$CIB_file" "$work/cib.before"
# It may run: the partition has no quorum, or Pacemaker is stopped on this host.
resources 64
sed -i '1s/<cib /<cib have-quorum="0" dc-uuid="1" /' "$CIB_file"
cp "$CIB_file" "$work/cib.before"
refused "this partition has no quorum" \
	"$backup" restore vm1 --disk "vda=$work/vda.raw" --format raw --overwrite
stopped() { # COMMAND...: on a host where Pacemaker is stopped, its CIB on the disk
	VRMS_CIB="$work/cib.before" CIB_file="$work/none" "$@"
}
refused "Pacemaker does not answer on this host" \
	stopped "$backup" restore vm1 --disk "vda=$work/vda.raw" --format raw --overwrite
cmp "$work/vda.raw" "$work/before.raw"
cmp "$CIB_file" "$work/cib.before"
# Until a host has joined, Pacemaker serves the CIB from its disk, which names no DC.
mkdir "$work/joining"
printf '#!/bin/sh\nsed "s/ dc-uuid=.1.//" "%s"\n' "$CIB_file" >"$work/joining/cibadmin"
chmod +x "$work/joining/cibadmin"
refused "this host has not joined the cluster yet" env -u CIB_file PATH="$work/joining:$PATH" \
	"$backup" restore vm1 --disk "vda=$work/vda.raw" --format raw --overwrite
cmp "$work/vda.raw" "$work/before.raw"
cibadmin --empty >"$work/cib.before"
stopped "$backup" restore vm1 --disk "vda=$work/vda.raw" --format raw --overwrite >/dev/null
# The VM may have been added while this host was away.
cibadmin --empty >"$CIB_file"
cibadmin --replace --scope nodes --xml-text '<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>'
sed -i '1s/<cib /<cib have-quorum="0" dc-uuid="1" /' "$CIB_file"
cp "$CIB_file" "$work/cib.before"
cp "$work/before.raw" "$work/other.raw"
for disk in vda other; do
	refused "use its disks: this partition has no quorum" \
		"$backup" restore vm1 --disk "vda=$work/$disk.raw" --format raw --overwrite
	refused "use its disks: Pacemaker does not answer" \
		stopped "$backup" restore vm1 --disk "vda=$work/$disk.raw" --format raw --overwrite
done
refused "use its disks: this partition has no quorum" "$backup" boot vm1 --output "$work/boot"
refused "use its disks: Pacemaker does not answer" stopped "$backup" restore vm1 --disk "vda=nbd+unix:///?socket=$work/none"
refused "no quorum" "$backup" restore vm1 --output "$work/early" --cluster-config
prints_nothing ls "$work/early" || fail "a refused restore has written files"
cmp "$work/other.raw" "$work/before.raw"
stopped "$backup" restore vm1 --disk "vda=$work/vda.raw" --format raw --overwrite --force >/dev/null
# Another place is another matter.
resources 64
running
"$backup" restore vm1 --disk "vda=$work/new.raw" --format raw >/dev/null
cmp "$work/new.raw" "$work/before.raw"
refused "cannot be used with --name" "$backup" restore vm1 --name vm9 --output "$work/n" --cluster-config

# Whose is the backup of a VM?  libvirt's own test driver has the VMs; we are n1.
vm() { # NAME RUNSTATE: 1 runs, 5 is off
	cat >"$work/node.xml" <<END
<node><domain type='test' xmlns:test='http://libvirt.org/schemas/domain/test/1.0'>
<name>$1</name><memory>8192</memory><os><type>hvm</type></os>
<test:runstate>$2</test:runstate></domain></node>
END
}
cluster() { # QUORUM COORDINATOR [NODE where the VM runs]
	resources 64
	cibadmin --create --scope nodes --xml-text '<node id="2" uname="n2"/>'
	[ -z "${3:-}" ] || running
	sed -i "1s/<cib /<cib have-quorum=\"$1\" dc-uuid=\"$2\" /" "$CIB_file"
	[ "${3:-}" != 2 ] || sed -i "/<status>/,\$s/id=\"1\"/id=\"2\"/; /<status>/,\$s/n1/n2/" "$CIB_file"
}
printf '%s\n' "repository = $work/repository" "connect = test://$work/node.xml" \
	'[vm vm1 lone]' 'full = daily' >"$work/backup.conf"
due() { "$backup" schedule run --dry-run --config "$work/backup.conf"; }
is_ours() { [ -n "$(due)" ] || fail "$1: is not taken here"; }
is_not_ours() { prints_nothing due || fail "$1: is taken here"; }
where() { "$backup" schedule next --config "$work/backup.conf" | sed -n "s/^vm1 *\([^ ]*\).*/\1/p"; }
rm -r "$VRMS_BACKUP_REPOSITORY"
"$backup" init >/dev/null

vm vm1 1
cluster 1 1 1
is_ours "a VM that runs here"
cluster 1 2 1
is_ours "a VM that runs here, the coordinator elsewhere"
cluster 0 1 1
is_not_ours "a VM that runs here, without quorum"
vm vm1 5
cluster 1 2 2
is_not_ours "a VM that is off here and runs on n2"
[ "$(where)" = n2 ] || fail "it runs on '$(where)'"
cluster 1 1 2
is_not_ours "the same, the coordinator here"
cluster 1 1
is_ours "a VM that is off everywhere, the coordinator here"
cluster 1 2
is_not_ours "a VM that is off everywhere, the coordinator elsewhere"
# A DC without libvirt cares for the repository only if no VM may run on it.
cluster 1 1
printf '%s\n' "repository = $work/repository" "connect = test://$work/none" "prune = daily" \
	>"$work/voter.conf"
refused "does not answer" "$backup" schedule run --dry-run --config "$work/voter.conf"
cibadmin --create --scope constraints \
	--xml-text '<rsc_location id="votes" rsc="vm1" node="n1" score="-INFINITY"/>'
"$backup" schedule run --dry-run --config "$work/voter.conf" >"$work/out"
grep -q "prune is due" "$work/out" || fail "the DC does not prune: $(cat "$work/out")"
# It started elsewhere in the last moment: by hand too nobody reads its disks behind its back.
vm vm1 5
cluster 1 1 2
sed -i "s|<os>|<devices><disk type='file' device='disk'><driver name='qemu' type='raw'/><source file='$work/vda.raw'/><target dev='vda'/></disk></devices><os>|" "$work/node.xml"
refused "VM 'vm1' runs on host 'n2'" "$backup" take vm1 --connect "test://$work/node.xml"
refused "VM 'vm1' runs on host 'n2'" "$backup" release vm1 --connect "test://$work/node.xml"
# With Pacemaker stopped, the host neither prunes nor reads the disks of a VM that its CIB lacks.
echo "prune = daily" | cat - "$work/backup.conf" >"$work/prune.conf"
sed 's/vm1/another/g' "$CIB_file" >"$work/cib.before"
stopped "$backup" schedule run --dry-run --config "$work/prune.conf" >"$work/out"
[ ! -s "$work/out" ] || fail "a host without Pacemaker acts as the DC: $(cat "$work/out")"
refused "another host may run this VM" stopped "$backup" take vm1 --connect "test://$work/node.xml"
echo '<cib' >"$work/cib.before"
refused "cib.xml is damaged" stopped "$backup" take vm1 --connect "test://$work/node.xml"
# After a refresh, only the probe finds the VM.  This cibadmin shows it from its second call on.
sed '/<lrm /,/<\/lrm>/d' "$CIB_file" >"$work/shown.xml"
printf '#!/bin/sh\ncd "%s" && cat shown.xml && cp cib.xml shown.xml\n' "$work" >"$work/joining/cibadmin"
refused "VM 'vm1' runs on host 'n2'" env -u CIB_file PATH="$work/joining:$PATH" \
	"$backup" release vm1 --connect "test://$work/node.xml"
# A signal ends the wait for that probe.
cat >"$work/joining/cibadmin" <<END
#!/bin/sh
sed '/<lrm /,/<\/lrm>/d' "$CIB_file" && kill \$PPID
END
refused "cancelled" env -u CIB_file PATH="$work/joining:$PATH" "$backup" release vm1 --connect "test://$work/node.xml"
# Its resource was deleted, and Pacemaker has not stopped it.
sed -i '/<primitive /,/<\/primitive>/d' "$CIB_file"
refused "resource was deleted still runs" "$backup" release vm1 --connect "test://$work/node.xml"
sed -i 's/operation="start"/operation="stop"/' "$CIB_file"
"$backup" release vm1 --connect "test://$work/node.xml"
# In a maintenance no stop follows a failure.  Only some results of a probe show that the VM is off.
for result in start:1 monitor:1 monitor:2 monitor:5 monitor:7; do
	cluster 1 1 2
	crm_attribute --name maintenance-mode --update true
	cibadmin --modify --scope status --xml-text "<lrm_rsc_op id='vm1_last_0' operation='${result%:*}' rc-code='${result#*:}'/>"
	case $result in
	*:1) refused "its probe or start has failed" "$backup" release vm1 --connect "test://$work/node.xml" ;;
	*) "$backup" release vm1 --connect "test://$work/node.xml" ;;
	esac
done
# After a change of the DC, only the copy of the failure is newer than the last success.
cibadmin --modify --scope status --xml-text '<lrm_resource id="vm1">
	<lrm_rsc_op id="vm1_last_failure_0" operation="start" interval="0" call-id="6" rc-code="1"/></lrm_resource>'
refused "its probe or start has failed" "$backup" release vm1 --connect "test://$work/node.xml"
sed -i 's/call-id="6"/call-id="4"/' "$CIB_file"
"$backup" release vm1 --connect "test://$work/node.xml"
# A host that was never seen counts until its fence, unless the admin has switched that fence off.
cluster 1 1
cibadmin --create --scope status --xml-text '<node_state id="1" uname="n1" in_ccm="true" crmd="online"/>'
refused "may run on host 'n2'" "$backup" release vm1 --connect "test://$work/node.xml"
crm_attribute --name startup-fencing --update false
"$backup" release vm1 --connect "test://$work/node.xml"
# In a maintenance, Pacemaker does not connect to a remote host.
cluster 1 1
cibadmin --create --scope resources --xml-text '<primitive id="r1" class="ocf" provider="pacemaker" type="remote"/>'
cibadmin --modify --scope status --xml-text '<status><node_state id="1" expected="down"/><node_state id="2" expected="down"/></status>'
"$backup" release vm1 --connect "test://$work/node.xml"
cp "$CIB_file" "$work/cib.before"
cibadmin --create --scope status --xml-text '<node_state id="r1" remote_node="true" in_ccm="true"/>'
# The command waits for a remote host whose connection has been refreshed, until the signal comes.
refused "cancelled" env -u CIB_file PATH="$work/joining:$PATH" "$backup" release vm1 --connect "test://$work/node.xml"
cp "$work/cib.before" "$CIB_file"
crm_attribute --name maintenance-mode --update true
refused "may run on host 'r1'" "$backup" release vm1 --connect "test://$work/node.xml"
cibadmin --modify --scope status --xml-text '<status><node_state id="r1" remote_node="true"/><node_state id="1"><lrm><lrm_resources>
	<lrm_resource id="r1"><lrm_rsc_op id="r1_last_0" operation="stop" call-id="3" rc-code="0"/></lrm_resource></lrm_resources></lrm></node_state></status>'
"$backup" release vm1 --connect "test://$work/node.xml"
# After a maintenance with Pacemaker stopped everywhere, n2 is not back yet.
cluster 1 1
crm_attribute --name maintenance-mode --update true
cibadmin --create --scope status --xml-text '<node_state id="2" uname="n2" in_ccm="true" crmd="offline" join="down"/>'
refused "may run on host 'n2'" "$backup" take vm1 --connect "test://$work/node.xml"
cibadmin --modify --scope status --xml-text '<node_state id="2" expected="down"/>'
"$backup" take vm1 --connect "test://$work/node.xml" >/dev/null
# A VM that outlives Pacemaker keeps the policy of its resource.
crm_resource --resource vm1 --meta --set-parameter vrms-backup --parameter-value daily >/dev/null
cp "$CIB_file" "$work/cib.before"
head -n 2 "$work/backup.conf" >"$work/bare.conf"
vm vm1 1
stopped "$backup" schedule next --config "$work/bare.conf" | grep -q '^vm1 *here' || fail "the VM has lost its policy"
echo "the cluster's configuration, and whose a backup is: as it should be"
