#!/bin/sh
# A remote host that Pacemaker is not connected to has no saved CIB, and must not act like a host
# without a cluster.  Neither must one that is connected and has no crm_node.  The test has its own
# /run.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

if [ $# = 0 ]; then
	needs qemu-img qemu-utils
	if [ "$(id -u)" != 0 ] || ! unshare --mount true 2>/dev/null; then
		skip "only root can make the namespace"
	fi
	exec unshare --mount --propagation private "$0" inside
fi
vrms=$PWD/vrms backup=$PWD/vrms-backup agent=$PWD/agents/vm-agent
mount -t tmpfs none /run
mkdir -p "${STATEDIR:=/var/lib/vrms}"
mount -t tmpfs none "$STATEDIR"
work=/run/work
mkdir -p /run/vrms $work/bin
export PATH="$work/bin:$PATH" VRMS_CIB=$work/none VRMS_BACKUP_REPOSITORY=$work/repository
export LIBVIRT_DEFAULT_URI=test://$work/node.xml
for program in cibadmin crm_node; do
	printf '#!/bin/sh\nexit 102\n' >"$work/bin/$program"
	chmod +x "$work/bin/$program"
done

domain() { # NAME DISK_TYPE SOURCE [MORE]
	echo "<domain type='test' xmlns:test='http://libvirt.org/schemas/domain/test/1.0'>
		<name>$1</name><memory>8192</memory><os><type>hvm</type></os><devices>
		<disk type='$2' device='disk'><driver name='qemu' type='raw'/><source $3/>
		<target dev='vda'/></disk></devices>${4:-}</domain>"
}
echo "<node>$(domain vm1 file "file='$work/vda.raw'" "<test:runstate>5</test:runstate>")</node>" \
	>$work/node.xml
domain vm2 block "dev='/dev/null'" >$work/vm2.xml
printf '%s\n' "repository = $work/repository" "prune = daily" "[vm vm1]" "full = daily" \
	>$work/backup.conf
restore() { "$backup" restore old --disk "vda=$work/old.raw" --format raw --overwrite; }
due() { "$backup" schedule run --dry-run --config $work/backup.conf; }
start() {
	OCF_ROOT=/usr/lib/ocf OCF_RESOURCE_INSTANCE=vm2 OCF_RESKEY_config=$work/vm2.xml \
		OCF_RESKEY_hypervisor=$LIBVIRT_DEFAULT_URI "$agent" start
}
truncate -s 1M $work/vda.raw $work/old.raw $work/vm3.raw
"$backup" init >/dev/null
"$backup" take old --image "vda=$work/old.raw" >/dev/null

echo "a host without a cluster does all of it"
expect 0 -- restore
expect 0 "vm1" "prune is due" -- due
expect 0 -- "$vrms" vm start vm1
expect 0 -- start

echo "a remote host leaves the VMs and the repository alone"
printf '%s\n' "remote_name = node4" "cluster_name = lab" >/run/vrms/remote.conf
echo "the guest has written this on another host" >$work/old.raw
apart="Pacemaker is not connected to this remote host"
refused "$apart" restore
refused "$apart" "$backup" restore old --disk "vda=nbd+unix:///?socket=$work/none"
refused "$apart" "$backup" restore old --disk "vda=$work/vm3.raw" --format raw --overwrite
refused "$apart" "$backup" take vm1
refused "$apart" "$vrms" vm start vm1
refused "cannot tell whether a disk has a snapshot" start
expect 0 "VMs of the cluster may be missing" -- "$vrms" vm list
prints_nothing due || fail "the schedule takes the work of the DC"
grep -q "on another host" $work/old.raw || fail "the disk is overwritten"

echo "a connected remote host knows its name without crm_node"
rm $work/bin/crm_node
cat >$work/bin/cibadmin <<END
#!/bin/sh
echo "<cib have-quorum='1' dc-uuid='1'><configuration><nodes><node id='1' uname='n1'/></nodes>
<resources><primitive id='node4' class='ocf' provider='pacemaker' type='remote'/>
<primitive id='old' class='ocf' provider='vrms' type='VirtualMachine'/></resources></configuration>
<status><node_state id='1' uname='n1' in_ccm='true' crmd='online'><lrm><lrm_resources>
<lrm_resource id='old'><lrm_rsc_op id='old_last_0' operation='start' interval='0' call-id='5'
rc-code='0' op-status='0'/></lrm_resource></lrm_resources></lrm></node_state></status></cib>"
END
bare() { (PATH=$work/bin && "$@"); }
refused "VM 'old' runs on host 'n1'" bare restore
expect 0 '"host": "node4"' -- bare "$vrms" vm start vm1 --yes --json
echo "it tries again when the controller refuses a sign-on"
cp $work/bin/cibadmin $work/connected
cat >$work/bin/cibadmin <<END
#!/bin/sh
[ ! -s $work/refused ] || { : >$work/refused; exec $work/connected; }
echo once >$work/refused
echo "Could not connect to the CIB: Communication error on send" >&2
exit 102
END
refused "VM 'old' runs on host 'n1'" bare restore
cp $work/connected $work/bin/cibadmin
echo "the schedule does not fetch the CIB for each VM of another host"
for vm in 1 2 3 4 5 6 7 8; do
	domain "far$vm" file "file='$work/vda.raw'" "<test:runstate>5</test:runstate>"
done | sed '1s/^/<node>/; $s,$,</node>,' >$work/many.xml
printf '%s\n' "repository = $work/repository" "[vm *]" "full = daily" >$work/backup.conf
echo "echo >>$work/fetches" >>$work/bin/cibadmin
expect 0 -- env LIBVIRT_DEFAULT_URI=test://$work/many.xml "$backup" schedule run --config $work/backup.conf
[ "$(wc -l <$work/fetches)" -lt 8 ] || fail "the CIB is fetched $(wc -l <$work/fetches) times"
echo "one that was made by hand sees the cluster too"
rm /run/vrms/remote.conf
refused "VM 'old' runs on host 'n1'" bare restore
[ "$failures" = 0 ]
