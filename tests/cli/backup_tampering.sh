#!/bin/bash
# Others can write to the repository: links, pipes and names in it, and what a point says about the
# host and the cluster, lead nowhere. And VMs come back into a cluster that has never seen them.
#
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

backup=$(readlink -f "${VRMS_BACKUP:-./vrms-backup}")
needs "cibadmin crm_resource qemu-img" "pacemaker-cli-utils qemu-utils"
work=$(mktemp -d "${TMPDIR:-/tmp}/backup-strangers.XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"
export VRMS_STATEDIR=$work/state VRMS_BACKUP_REPOSITORY=$work/repository LIBVIRT_DEFAULT_URI=test:///default CIB_file=$work/cib.xml
mkdir bin host
printf '#!/bin/sh\necho n1\n' >bin/crm_node
printf '#!/bin/sh\n' >bin/crm_resource # Nobody is there to be waited for.
chmod +x bin/*
PATH=$work/bin:$PATH
head -c 64k /dev/urandom >disk.raw
echo precious >host/file
"$backup" init >/dev/null

mv repository/tmp tmp
ln -s ../host repository/tmp
expect 1 "symbolic link" -- "$backup" prune
rm repository/tmp
mv tmp repository/tmp
rmdir repository/locks
ln -s ../host repository/locks
expect 1 "symbolic link" -- "$backup" unlock --force
rm repository/locks
[ "$(ls -A host)" = file ] || fail "a link in the repository was followed"

"$backup" take odd --image vda=disk.raw --file x/../../host/file=disk.raw >/dev/null
mkdir -p chain/odd-x
expect 0 -- "$backup" export odd --chain --output chain
expect 1 "is no socket" -- "$backup" serve odd --socket host/file
[ "$(cat host/file)" = precious ] || fail "a part's name has left the folder"
mkfifo repository/points/odd/0000000002
touch repository/points/.DS_Store
expect 1 odd@1 "damaged point" -- timeout 60 "$backup" list
expect 0 -- "$backup" remove odd@2

take() { # VM RESOURCE PARAMETERS CONSTRAINTS DEVICES
	cat >domain.xml <<-END
		<domain type='test'><name>$1</name><memory>8192</memory><os><type>hvm</type></os><devices>
		<disk type='file'><driver type='raw'/><source file='$work/disk.raw'/><target dev='vda'/></disk>$5</devices></domain>
	END
	cat >cluster.xml <<-END
		<vrms-cluster-config version='1' vm='$1' resource='$2'><resources>
		<template id='vms' class='ocf' provider='vrms' type='VirtualMachine'/>
		<primitive id='$2' template='vms'><instance_attributes id='$2-p'>
		<nvpair id='$2-c' name='config' value='$work/host/file'/>$3</instance_attributes>
		<meta_attributes id='$2-m'><nvpair id='$2-b' name='vrms-backup' value='hourly'/></meta_attributes></primitive>
		</resources><constraints>$4</constraints></vrms-cluster-config>
	END
	"$backup" take "$1" --image "vda=$work/disk.raw" --file domain.xml=domain.xml --file cluster.xml=cluster.xml >/dev/null
}
cibadmin --empty >cib.xml
take db db "<nvpair id='db-s' name='snapshot' value='$work/host'/>" "" \
	"<disk type='network'><source protocol='nbd'><host transport='unix' socket='$work/none'/></source><target dev='vdb'/></disk>"
take web web "<nvpair id='s' name='monitor_scripts' value='theirs'/><nvpair id='f' name='force_stop' value='1'/>
	<nvpair id='ready' name='ready' value='tcp:[fd00::5]:5432'/>
	<nvpair id='h' name='hypervisor' value='qemu+ext:///system?command=theirs'/>" \
	"<rsc_colocation id='apart' rsc='web' with-rsc='db' score='-INFINITY'/><rsc_location id='home' rsc='web' node='gone' score='5'/>" \
	"<emulator>$work/theirs</emulator><serial type='file'><source path='/etc/theirs'/></serial>
	<serial type='file'><source path='$work/line'/><log file='$work/theirs'/></serial>"
take third web "" "" ""

umask 077
expect 0 "monitor_scripts='theirs' is left out" "<emulator> is left out" "opens '$work/line'" "waits for 'db'" "host 'gone'" -- \
	"$backup" restore web --define --cluster-config --output new
lacks theirs cat cib.xml new/web.xml || fail "a stranger's program or file got in"
grep -q force_stop cib.xml || fail "a harmless parameter is lost"
grep -q fd00::5 cib.xml || fail "a test of readiness with an IPv6 address is lost"
grep -q "$work/new/web.xml" cib.xml || fail "the resource does not start from the new file"
[ "$(stat -c %a new new/web-vda.raw | xargs)" = "711 600" ] || fail "modes: $(ls -la new)"
expect 1 "does not run VM 'third'" -- "$backup" restore third --define --cluster-config --output new
[ ! -e new/third-vda.raw ] || fail "a disk is written before the refusal"
expect 0 -- "$backup" restore db --define --cluster-config --output new --trust
grep -q '"apart"' cib.xml || fail "a constraint that only the other VM's point has is lost"
[ "$(cat host/file)" = precious ] || fail "the point's path for config was written"

# libvirt does not know a VM that is off: its resource's file says which disks are its own.
expect 0 "vdb: excluded" -- "$backup" take db --exclude vdb
touch host/db.state
expect 1 "exists" -- "$backup" restore db --define
[ -e host/db.state ] || fail "a restore that is refused removes saved memory"
expect 0 "saved memory" -- "$backup" restore db --define --overwrite
[ ! -e host/db.state ] || fail "saved memory outlives a restore"
sed -i 's|type="raw"|type="qcow2"|' new/db.xml
expect 1 "reads it as qcow2" -- "$backup" restore db --disk vda=new/db-vda.raw --overwrite

# What is not saved is named; the resource's wish is the VM's policy.
sed -i "s|</os>|<nvram>$work/elsewhere</nvram>&|" new/web.xml
expect 0 "nvram: NOT SAVED" -- "$backup" take web
echo "repository = $work/repository" >backup.conf
expect 3 "is incomplete" "nvram: NOT SAVED" -- "$backup" status web --config backup.conf
expect 0 web incremental -- "$backup" schedule next --config backup.conf
[ $failures = 0 ]
