#!/bin/sh
# The schedule saves the site without leaking its secrets, and "recover --plan" reads it back.  Pacemaker's
# own programs work on a CIB in a file.
#
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

backup=$(readlink -f "${VRMS_BACKUP:-./vrms-backup}")
needs "cibadmin crm_simulate qemu-img jq" "pacemaker-cli-utils qemu-utils jq"
work=$(mktemp -d "${TMPDIR:-/tmp}/backup-site.XXXXXX")
chmod 755 "$work" # The plan checks that QEMU's user can reach the disks.
trap 'rm -rf "$work"' EXIT
export LIBVIRT_DEFAULT_URI=test:///default CIB_file="$work/cib.xml" VRMS_SITE_ROOT="$work/root" VRMS_STATEDIR="$work/state"
mkdir -p "$work/bin" "$work/old" "$work/new" "$work/root/etc/corosync" "$work/root/etc/libvirt/storage"
PATH=$work/bin:$PATH
same() { [ "$2" = "$3" ] || fail "$1: expected '$2', got '$3'"; }

cluster() { # RESOURCES CONSTRAINTS HOST...: this host is the first
	printf '#!/bin/sh\necho %s\n' "$3" >"$work/bin/crm_node"
	chmod +x "$work/bin/crm_node"
	resources=$1 constraints=$2 nodes='' states='' id=0
	shift 2
	for host; do
		id=$((id + 1))
		nodes="$nodes<node id='$id' uname='$host'/>"
		states="$states<node_state id='$id' uname='$host' in_ccm='true' crmd='online' join='member' expected='member'/>"
	done
	cat >"$CIB_file" <<-END
		<cib validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1"><configuration>
		<crm_config><cluster_property_set id="o"><nvpair id="o-s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
		<nodes>$nodes</nodes><resources>$resources</resources><constraints>$constraints</constraints>
		</configuration><status>$states</status></cib>
	END
}
vm() { # NAME META VALUE [AFTER]: prints its resource
	cat >"$work/old/$1.xml" <<-END
		<domain type='test'><name>$1</name><memory>8192</memory><os><type>hvm</type></os><devices>
		<disk type='file' device='disk'><driver name='qemu' type='raw'/><source file='$work/old/$1.raw'/><target dev='vda'/></disk>
		<interface type='bridge'><source bridge='oldbr'/></interface><graphics type='vnc' passwd='hidden1'/></devices></domain>
	END
	truncate -s 1M "$work/old/$1.raw"
	echo "<primitive id='r-$1' class='ocf' provider='vrms' type='VirtualMachine'><instance_attributes id='$1-i'>
		<nvpair id='$1-c' name='config' value='$work/old/$1.xml'/><nvpair id='$1-a' name='after' value='${4:-}'/></instance_attributes>
		<meta_attributes id='$1-m'><nvpair id='$1-m1' name='$2' value='$3'/></meta_attributes></primitive>"
}
old_cluster() {
	cluster "$(vm a target-role Stopped)$(vm b priority 1)$(vm c priority 0)$(vm d priority 9 r-c)$(vm never priority 0)
		<primitive id='ipmi' class='stonith' type='fence_ipmilan'><instance_attributes id='ipmi-i'>
		<nvpair id='ipmi-ip' name='ip' value='192.0.2.1'/><nvpair id='ipmi-p' name='community' value='hidden2'/></instance_attributes></primitive>" \
		"<rsc_colocation id='apart' rsc='r-b' with-rsc='r-c' score='-INFINITY'/>
		<rsc_location id='likes' rsc='r-b' node='n2' score='5'/><rsc_location id='only' rsc='r-d' node='n3' score='INFINITY'/>
		<rsc_location id='vrms-plan-1' rsc='r-b' node='n1' score='80'/>" n1 n2 n3
}
save() { "$backup" schedule run --config "$work/backup.conf" "$@"; }
sites() { "$backup" list site/ --json "$@" | jq -r '[.[] | "\(.vm)@\(.sequence)"] | join(" ")'; }
holds() { # POINT OPTION...: prints all its files
	rm -rf "$work/files"
	"$backup" restore "$@" --output "$work/files" >/dev/null
	cat "$work/files"/*
}

echo "the site is saved when it changes, and its secrets only into an encrypted repository"
old_cluster
printf 'totem {\n\tcluster_name: site\n\tkey: hidden3\n}\n' >"$work/root/etc/corosync/corosync.conf"
mkdir "$work/root/etc/default" "$work/root/etc/sysconfig" "$work/root/etc/vrms"
printf 'export SBD_PASSWORD=hidden1\nSBD_PACEMAKER=yes # hidden1\n' >"$work/root/etc/default/sbd"
echo PCMK_debug=no >"$work/root/etc/sysconfig/pacemaker"
echo 'Key_Command = echo hidden1' >"$work/root/etc/vrms/backup.conf"
echo hidden4 >"$work/root/etc/corosync/authkey"
echo '<pool type="dir"/>' >"$work/root/etc/libvirt/storage/images.xml"
printf 'prune = daily\n[vm other]\nfull = daily\n' >"$work/backup.conf"
export VRMS_BACKUP_REPOSITORY="$work/plain"
"$backup" init >/dev/null
save
save
same "the site's points" site/n1@1 "$(sites)"
same "the VMs' points" 0 "$("$backup" list --json | jq length)"
holds site/n1 >"$work/text"
for part in 'cluster_name: site' 192.0.2.1 '<name>never</name>' '<pool ' 'id="apart"' SBD_PACEMAKER=yes PCMK_debug; do
	grep -qF "$part" "$work/text" || fail "the site lacks $part"
done
lacks hidden cat "$work/text" || fail "a secret is in an open repository"
cibadmin --create --scope nodes --xml-text '<node id="4" uname="n4"/>'
save
same "after a change" "site/n1@1 site/n1@2" "$(sites)"
old_cluster
save

(umask 077 && echo key >"$work/key")
set -- --repository "$work/locked" --key-file "$work/key"
"$backup" init --encrypt "$@" >/dev/null
save "$@"
same "the secrets" "hidden1 hidden2 hidden3 hidden4" "$(holds site/n1/secrets "$@" | grep -o 'hidden[0-9]' | sort -u | xargs)"
"$backup" init --repository "$work/copy" >/dev/null
"$backup" copy --to "$work/copy" "$@"
same "an open copy" site/n1@1 "$(sites --repository "$work/copy")"
refused "needs an encrypted repository" "$backup" copy site/n1/secrets@1 --to "$work/copy" "$@"

echo "the plan has the VMs in their order, and names what does not fit"
for name in a b c d; do
	"$backup" take $name --image "vda=$work/old/$name.raw" --file "domain.xml=$work/old/$name.xml" >/dev/null
done
"$backup" take a --image "vda=$work/old/a.raw" --note before-revert-20261220-053000 >/dev/null
rm -r "$work/old"
cluster "" "" k1 k2
save
plan=$work/plan
"$backup" recover --plan "$plan"
cat "$plan"
setting() { sed -n "\\,^\\[$1\\],,\$s/^$2 = *//p" "$plan" | head -n 1; } # SECTION NAME
same "the site, although the new cluster has saved itself" site/n1@3 "$(setting recovery point)"
same "the order" "c d b a" "$(sed -n 's/^\[vm \(.*\)\]/\1/p' "$plan" | xargs)"
same "the point of a VM that was restored" a@1 "$(setting 'vm a' point)"
same "the stopped VM" "no yes" "$(setting 'vm a' start) $(setting 'vm b' start)"
same "the hosts" "k1,k2," "$(setting 'host n1' to),$(setting 'host n2' to),$(setting 'host n3' to)"
for part in "never cannot be recovered" "\[storage $work/old\] has no new place" "lacks the bridge 'oldbr'"; do
	grep -q "^# .*$part" "$plan" || fail "the plan does not say: $part"
done
lacks vrms-plan cat "$plan" || fail "the plan has a fail-over list"
refused "exists; --overwrite" "$backup" recover --plan "$plan"

sed -i -e "/^\[storage/,/^to/s,^to.*,to = $work/new/," -e 's/^to = oldbr/to = lo/' -e "s,^directory.*,directory = $work," "$plan"
"$backup" recover --dry-run "$plan" >"$work/text"
cat "$work/text"
same "what is left out" "ipmi only" "$(sed -n "s/^note: the [a-z]* '\([^']*\)'.*/\1/p" "$work/text" | xargs)"
grep -qF "'$work/new' is on a local file system" "$work/text" || fail "a local directory has no note"

changed() { # PART SED: the changed plan is refused
	sed "$2" "$plan" >"$work/changed"
	refused "$1" "$backup" recover --dry-run "$work/changed"
}
changed "the cluster has no host 'k9'" 's/^to = k2/to = k9/'
changed "'c@1' is a point of another VM" 's/^point = b@1/point = c@1/'
changed "directory of the system" "s,^to = $work/new.*,to = /etc,"
changed "changed:[0-9]*: .vm. has no setting 'strat'" 's/^start/strat/'
changed "changed:[0-9]*: this section is in line" 's/^\[vm b\]/[vm c]/'
changed "'images' is not an absolute path" 's/^directory.*/directory = images/'
changed "has no .vm." "/^\[vm/,\$d"
ln -s nowhere "$work/new/b.raw"
refused "'$work/new/b.raw' exists" "$backup" recover --dry-run --force "$plan"
rm "$work/new/b.raw"

echo "a cluster that would not probe a running guest is refused"
cluster "" "<rsc_location id='blind' rsc-pattern='r-.*' node='k1' score='0' resource-discovery='never'/>" k1 k2
refused "Pacemaker would not look for 'c' on k1" "$backup" recover --dry-run "$plan"

echo "two VMs that are kept apart do not fit on one host, unless the plan drops their constraint"
cluster "" "" k1
sed -i 's/^to = k2/to =/' "$plan"
refused "Pacemaker would stop it" "$backup" recover --dry-run "$plan"
sed -i '/^\[constraint apart/,/^recover/s/yes/no/' "$plan"
"$backup" recover --dry-run "$plan"

echo "a repository without the site is recovered from the resources in the VMs' points"
mkdir "$work/old"
export VRMS_BACKUP_REPOSITORY="$work/released"
"$backup" init >/dev/null
for name in a b; do
	echo "<vrms-cluster-config resource='r-$name'><resources>$(vm $name priority 0)</resources><constraints>
		<rsc_order id='order' first='r-b' then='r-a'/></constraints></vrms-cluster-config>" >"$work/cluster.xml"
	"$backup" take $name --image "vda=$work/old/$name.raw" --file "domain.xml=$work/old/$name.xml" \
		--file "cluster.xml=$work/cluster.xml" >/dev/null
done
"$backup" recover --plan "$plan" --overwrite
same "the order" "b a" "$(sed -n 's/^\[vm \(.*\)\]/\1/p' "$plan" | xargs)"
grep -q "'$work/old/a.xml' exists" "$plan" || fail "an existing definition would be overwritten"

echo "a point chooses no name that the host would read, and its guest gets nothing that the host has"
export VRMS_BACKUP_REPOSITORY="$work/tampered"
"$backup" init >/dev/null
echo "<vrms-cluster-config resource='r-e'><resources>$(vm e priority 0)</resources></vrms-cluster-config>" >"$work/cluster.xml"
mv "$work/old/e.raw" "$work/old/authorized_keys"
echo data | tee "$work/new/disk" >"$work/new/log"
sed -e "s,</devices>,<disk type='file' device='disk'><source file='$work/new/disk'/><target dev='vdb'/></disk>&," \
	-e "s,</devices>,<serial type='file'><source path='$work/new/log'/></serial>&," "$work/old/e.xml" >"$work/e.xml"
"$backup" take e --image "vda=$work/old/authorized_keys" --file "domain.xml=$work/e.xml" \
	--file "cluster.xml=$work/cluster.xml" >/dev/null
rm "$work/old/e.xml"
touch "$work/old/e-vda.raw"
"$backup" recover --plan "$plan" --overwrite
for part in "'$work/old/e-vda.raw' exists" "write to the disk '$work/new/disk'" "write to the output file '$work/new/log'"; do
	grep -q "^# does not fit: .*$part" "$plan" || fail "the plan does not say: $part"
done

echo "--force gives the guest no disk of the host, not in a takeover, nor if a file of the point has the disk's name"
rm "$work/old/e-vda.raw"
"$backup" take e --image "vda=$work/old/authorized_keys" --file "domain.xml=$work/e.xml" \
	--file "cluster.xml=$work/cluster.xml" --file "vdb=$work/e.xml" >/dev/null
"$backup" recover --plan "$plan" --overwrite
refused "write to the disk '$work/new/disk'" "$backup" recover --dry-run --force "$plan"
cibadmin --create --scope crm_config --xml-text \
	'<cluster_property_set id="vrms-recover"><nvpair id="claim" name="vrms-recover-r-e" value="dead"/></cluster_property_set>'
refused "write to the disk '$work/new/disk'" "$backup" recover --dry-run --force --take-over dead "$plan"
echo "definition = $work/e.xml" >>"$plan"

echo "a takeover, the loss of a guest's writes, and what does not fit are each accepted on their own"
refused "add --take-over dead" "$backup" recover --dry-run --force "$plan"
refused "add --take-over dead" "$backup" recover --dry-run --force --take-over other "$plan"
refused "e.recovering' is missing" "$backup" recover --dry-run --force --take-over dead "$plan"
mkdir "$work/old/e.recovering"
refused "lacks the bridge" "$backup" recover --dry-run --take-over dead "$plan"
"$backup" recover --dry-run --force --take-over dead "$plan"

echo "only --trust lets a guest read the host's files, or name its log as it likes"
cluster "" "" k1
with_device() { # XML: writes a plan for the VM with that device
	sed -e "s,<disk[^>]*><source file='$work/new/disk'.*</devices>,$1</devices>," -e s/oldbr/lo/ "$work/e.xml" >"$work/with.xml"
	"$backup" take e --image "vda=$work/old/authorized_keys" --file "domain.xml=$work/with.xml" \
		--file "cluster.xml=$work/cluster.xml" >/dev/null
	"$backup" recover --plan "$plan" --overwrite >/dev/null
}
needs_trust() { # PART XML
	with_device "$2"
	refused "$1.*add --trust" "$backup" recover --dry-run --force "$plan"
	"$backup" recover --dry-run --trust "$plan"
}
cd_of() { echo "<disk type='file' device='cdrom'><source file='$1'/><target dev='hdc'/><readonly/></disk>"; }
serial_of() { echo "<serial type='$1'><source path='$2'/></serial>"; }
echo data | tee "$work/new/other.log" >"$work/new/drivers.iso"
needs_trust "open the [A-Za-z -]* '$work/new/disk'" "$(cd_of "$work/new/disk")"
needs_trust "open the source of entropy" "<rng model='virtio'><backend model='random'>$work/new/disk</backend></rng>"
needs_trust "open the [a-z]* '$work/new/disk'" "$(serial_of pipe "$work/new/disk")"
needs_trust "write to the output file" "$(serial_of file "$work/new/authorized_keys")"
needs_trust "write to the output file" "$(serial_of file "$work/new/other.log")"
with_device "$(cd_of "$work/new/drivers.iso")$(serial_of file "$work/new/e.log")$(serial_of file /etc/no-such-directory/log)\
<rng model='virtio'><backend model='random'>/dev/urandom</backend></rng>"
"$backup" recover --dry-run "$plan"

echo "two disks do not become one file under two names of its directory"
mkdir "$work/old/1" "$work/old/2"
truncate -s 1M "$work/old/1/disk.raw" "$work/old/2/disk.raw"
"$backup" take e --image "vda=$work/old/1/disk.raw" --image "vdb=$work/old/2/disk.raw" \
	--file "domain.xml=$work/with.xml" --file "cluster.xml=$work/cluster.xml" >/dev/null
rm -r "$work/old/1/disk.raw" "$work/old/2"
ln -s 1 "$work/old/2"
"$backup" recover --plan "$plan" --overwrite >/dev/null
refused "'$work/old/2/disk.raw' is also for vda" "$backup" recover --dry-run --force "$plan"
