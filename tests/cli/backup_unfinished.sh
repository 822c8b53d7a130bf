#!/bin/bash
# Nothing uses a VM whose restore has broken off, and the same command goes on with what is there.
# The VM is a resource in a CIB file, with one disk in a file and one on the network.
#
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"
needs "cibadmin crm_simulate qemu-img nbdkit strace" "pacemaker-cli-utils qemu-utils nbdkit strace"
can_trace || skip "strace cannot trace here"
# shellcheck source=tests/fakes/stand_in.sh
. "${srcdir:-.}/tests/fakes/stand_in.sh"

cd $work
mkdir bin images
lenient_schemas schemas
printf '#!/bin/sh\necho n1\n' >bin/crm_node
printf '#!/bin/sh\n' >bin/crm_resource # Nobody is there to be waited for.
printf '#!/bin/sh\necho S_IDLE\n' >bin/crmadmin
chmod +x bin/*
export PATH=$work/bin:$PATH CIB_file=$work/cib.xml CIB_shadow_dir=$work PCMK_schema_directory=$work/schemas
export VRMS_BACKUP_REPOSITORY=$work/repository VRMS_STATEDIR=$work/state
exec </dev/null

file_disk() { echo "<disk type='file'><driver name='qemu' type='${2##*.}'/><source file='$work/$2'/><target dev='$1'/></disk>"; }
far_disk="<disk type='network'><driver name='qemu' type='raw'/><target dev='vdb'/>
	<source protocol='nbd'><host transport='unix' socket='$work/nbd'/></source></disk>"
domain() { echo "<domain type='test'><name>$1</name><uuid>$(echo "$1" | md5sum | cut -c -32)</uuid>
	<memory>8192</memory><os><type>hvm</type></os><devices>$2</devices></domain>"; }
libvirt_has() { # NAME DEVICES [MORE]: as a domain that is off
	domain "$1" "$2" | sed "s|</name>|&<t:runstate xmlns:t='http://libvirt.org/schemas/domain/test/1.0'>5</t:runstate>|; 1s|^|<node>|; \$s|\$|</node>|" >libvirt.xml
}
noise() { for file; do dd if=/dev/urandom of="$file" bs=1M count=2 conv=notrunc status=none; done; }
resource() { cibadmin --query --xpath "//primitive[@id='web']"; }
killed_at() { # FILE COMMAND...: when it renames the file
	expect 137 -- strace -f -o /dev/null -P "$work/$1" -e inject=renameat,renameat2,rename:signal=KILL "${@:2}"
}

cat >first.xml <<END
<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.7" admin_epoch="0" epoch="7" num_updates="3" have-quorum="1" dc-uuid="1">
<configuration><crm_config><cluster_property_set id="o"><nvpair id="o-s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
<resources><primitive id="web" class="ocf" provider="vrms" type="VirtualMachine">
<instance_attributes id="i"><nvpair id="c" name="config" value="$work/web.xml"/></instance_attributes>
<meta_attributes id="m"><nvpair id="t" name="target-role" value="Stopped"/></meta_attributes></primitive></resources>
<constraints/></configuration><status/></cib>
END
CIB_file=first.xml crm_simulate -x first.xml -u n1 --node-down n2 -S -O cib.xml >/dev/null
noise images/a.raw far
cp images/a.raw a.saved
cp far b.saved
nbdkit --foreground --exit-with-parent --unix nbd --pidfile serves --filter=error file far \
	error-pwrite-rate=1 error-pwrite-file=$work/failing 2>/dev/null &
soon test -s serves
domain web "$(file_disk vda images/a.raw)$far_disk" >web.xml
vrms-backup init >/dev/null
vrms-backup take web >/dev/null
resource >resource.before
restore=(vrms-backup restore web@1 --define --overwrite)
is_finished() {
	expect 0 -- "$@"
	cmp a.saved images/a.raw
	cmp b.saved far
	resource | diff resource.before - || fail "the resource is not as it was"
}
break_off() {
	noise images/a.raw far
	touch failing
	expect 1 "only partly restored" -- "$@"
	rm failing
}

echo "after a restore that has broken off, nothing uses the VM"
break_off "${restore[@]}"
why="its restore from web@1 has broken off"
resource | grep -q 'name="is-managed" value="false"' || fail "Pacemaker could start the VM with another agent"
[ "$(resource | grep -c '<meta_attributes')" = 1 ] || fail "pcs would not find is-managed"
expect 1 "$why" -- vrms-backup take web
expect 1 "$why" -- vrms-backup take web --image "vdb=nbd+unix:///?socket=$work/nbd"
expect 1 "$why" -- vrms-backup boot web --output booted
expect 1 "$why" -- vrms vm export web --ova web.ova
expect 1 "$why" -- vrms vm clone web twin
expect 1 "$why" -- vrms vm start web
expect 0 "web: $why" -- vrms status --state cib.xml

echo "no restore ends that unless it replaces all that is half written"
expect 1 "broken off in 'vda,vdb'" -- vrms-backup restore web --disk vda=images/a.raw --overwrite --force
expect 1 "broken off in 'vda,vdb'" -- vrms-backup restore web --define --output elsewhere
expect 0 -- vrms-backup restore web --output elsewhere
expect 1 "$why" -- vrms-backup take web
is_finished "${restore[@]}"

echo "\"vrms vm restore\" can be repeated as it was typed, and saves no mixture"
break_off vrms vm restore web web@1
is_finished vrms vm restore web web@1
[ "$(vrms-backup list web | grep -c '^web@')" = 2 ] || fail "not one snapshot was taken: $(vrms-backup list web)"

echo "a restore that may still run is not taken over"
noise images/a.raw far
printf '#!/bin/sh\ntouch waits\nwhile [ -e waits ]; do sleep 0.1; done\n' >bin/crm_resource
"${restore[@]}" >/dev/null &
soon test -e waits
expect 1 "process $! is restoring" -- "${restore[@]}"
expect 1 "is under way or has broken off" -- vrms-backup take web
kill -KILL $!
printf '#!/bin/sh\n' >bin/crm_resource.new
chmod +x bin/crm_resource.new
mv bin/crm_resource.new bin/crm_resource
rm waits
expect 1 "cannot be saved while an earlier restore is unfinished" -- vrms vm restore web web@1
sed -i 's/host=n1/host=n2/' cib.xml
cp cib.xml held.xml
crm_simulate -x held.xml -u n2 -S -O cib.xml >/dev/null
expect 1 "may still run on host 'n2'" -- "${restore[@]}"
is_finished "${restore[@]}" --force
cp held.xml cib.xml # n2 has died.
is_finished "${restore[@]}"

echo "a restore waits for a backup that is reading the VM's disk on the network"
vrms-backup take web --mode full --rate 64K >taken 2>&1 &
soon grep "a backup of web" -r repository/locks --include "subject-*"
expect 1 "a backup of web" -- "${restore[@]}" --lock-wait 0
kill $!
wait $! && fail "the backup was too fast: $(cat taken)"
resource | diff resource.before - || fail "a restore that has changed nothing holds the VM"

echo "a restore notices a VM that virsh has started in the meantime"
domain web "$far_disk" | sed '1s|^|<node>|; $s|$|</node>|' >started.xml
printf '#!/bin/sh\ncp started.xml libvirt.xml\n' >bin/crm_resource
noise far
expect 1 "has been started" -- "${restore[@]}"
! cmp -s b.saved far || fail "the disk of a running VM was written"
printf '#!/bin/sh\n' >bin/crm_resource
echo '<node/>' >libvirt.xml

echo "a resource that shares the VM's sets of attributes does not get the record"
cp cib.xml unshared.xml
cibadmin --create --scope resources --xml-text '<primitive id="other" class="ocf" provider="pacemaker" type="Dummy">
	<instance_attributes id-ref="i"/><meta_attributes id-ref="m"/></primitive>'
break_off "${restore[@]}"
lacks 'restoring|is-managed' cibadmin --query --xpath "//*[@id='i' or @id='m']" || fail "the record is shared"
is_finished "${restore[@]}"
cp unshared.xml cib.xml

echo "a disk that was moved by hand goes to its new place once the admin has named that"
noise images/b.raw
domain web "$(file_disk vda images/a.raw)$(file_disk vdb images/b.raw)" >web.xml
cp images/b.raw b.saved
vrms-backup take web >/dev/null
noise images/b.raw
cp images/b.raw b.left
qemu-img convert -O qcow2 images/b.raw images/moved.qcow2
domain web "$(file_disk vda images/a.raw)$(file_disk vdb images/moved.qcow2)" >web.xml
expect 1 "may be another one" -- vrms-backup restore web --define --overwrite
expect 0 "rewritten in $work/images/moved.qcow2" -- vrms-backup restore web --define --overwrite --disk vda --disk "vdb=$work/images/moved.qcow2"
qemu-img compare -q -f raw -F qcow2 b.saved images/moved.qcow2
cmp b.left images/b.raw

echo "another disk that has taken the target is spared"
qemu-img create -q -f qcow2 images/later.qcow2 3M
cp images/later.qcow2 later.before
domain web "$(file_disk vda images/a.raw)$(file_disk vdb images/later.qcow2)" >web.xml
expect 1 "may be another one" -- vrms-backup restore web --define --overwrite
qemu-img create -q -f qcow2 -b b.raw -F raw images/top.qcow2
libvirt_has web "$(file_disk vda images/a.raw)$(file_disk vdb images/later.qcow2)$(file_disk vdc images/top.qcow2)"
CIB_file=none expect 0 "vdb: 2.0 MiB to $work/images/top.qcow2" -- vrms-backup restore web --define --overwrite
cmp later.before images/later.qcow2
rm images/a.raw images/top.qcow2
libvirt_has web "$(file_disk vda images/b.raw)"
CIB_file=none expect 0 "vda: 2.0 MiB to $work/images/a.raw" -- vrms-backup restore web --define --overwrite
echo '<node/>' >libvirt.xml
domain web "$(file_disk vda images/a.raw)$(file_disk vdb images/moved.qcow2)" >web.xml

echo "a restore to the image below an overlay ends the resource's record of that overlay"
qemu-img create -q -f qcow2 -b moved.qcow2 -F qcow2 images/top.qcow2
domain web "$(file_disk vda images/a.raw)$(file_disk vdb images/top.qcow2)" >web.xml
cibadmin --modify --xml-text '<meta_attributes id="m"><nvpair id="v" name="vrms-overlays" value="vdb=/a vdbb=/b vdb.1=/c"/></meta_attributes>'
ln -s images/top.qcow2 web.xml.vdb.vrms-overlay
expect 0 "no longer valid" -- vrms-backup restore web --define --overwrite --disk vdb=images/moved.qcow2 --format qcow2
expect 0 'value="vdbb=/b"' -- resource
[ ! -L web.xml.vdb.vrms-overlay ] || fail "the link to the overlay stays"
rm images/top.qcow2

echo "a repeated command needs no --overwrite for the files that it has made itself"
elsewhere=(vrms-backup restore web --define --cluster-config --output "$work/new")
killed_at new/web-vdb.raw.vrms-partial "${elsewhere[@]}"
expect 1 "has broken off" -- vrms-backup take web
[ -e new/web-vda.raw ] || fail "the first image has no name yet"
expect 0 "vdb: 0 B rewritten" -- "${elsewhere[@]}"
[[ $(resource) != *is-managed* ]] || fail "the resource stays unmanaged"
cmp b.saved new/web-vdb.raw
expect 1 "exists; --overwrite" -- "${elsewhere[@]}"

echo "a partial file is taken only if it is ours and stands alone"
for format in raw qcow2; do
	head -c 1M a.saved >half
	truncate -s 2M half
	(umask 077 && qemu-img convert -O $format half part.$format.vrms-partial && chmod 600 part.$format.vrms-partial)
	expect 0 "vda: 1.0 MiB rewritten" -- vrms-backup restore web --disk vda=part.$format --format $format
	qemu-img compare -q -f raw -F $format a.saved part.$format
done
is_written_anew() { # FILE
	exec 8<"$1.vrms-partial"
	expect 0 -- vrms-backup restore web --disk "vda=$1" --format "${1##*.}"
	[ ! "$1" -ef /dev/fd/8 ] || fail "$1 is the file that was found there"
	qemu-img compare -q -f raw -F "${1##*.}" a.saved "$1"
}
install -m 666 half open.raw.vrms-partial
is_written_anew open.raw
qemu-img create -q -f qcow2 -b "$work/a.saved" -F raw above.qcow2.vrms-partial
chmod 600 above.qcow2.vrms-partial
is_written_anew above.qcow2

echo "an export of a chain replaces nothing that a VM has"
expect 0 -- vrms-backup export web@1 --chain --output chain
for user in other web; do
	libvirt_has $user "$(file_disk vda chain/web-vdb-1.qcow2)"
	first=$(stat -c %i chain/web-vda-1.qcow2)
	expect 1 "VM '$user' uses" -- vrms-backup export web@1 --chain --output chain --overwrite
	[ "$(stat -c %i chain/web-vda-1.qcow2)" = "$first" ] || fail "a refused export has replaced an image"
done
echo '<node/>' >libvirt.xml
expect 0 -- vrms-backup export web@1 --chain --output chain --overwrite
[ $failures = 0 ]
