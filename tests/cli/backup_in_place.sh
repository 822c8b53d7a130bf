#!/bin/bash
# A restore over a VM's own disks gives a VM that reads the point, spares all other VMs, and replaces
# nothing unless it can finish.  libvirt's test driver has the VMs, or a CIB in a file does.
#
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

backup=$(readlink -f "${VRMS_BACKUP:-./vrms-backup}")
needs "cibadmin qemu-img qemu-io jq" "pacemaker-cli-utils qemu-utils jq"
work=$(mktemp -d "${TMPDIR:-/tmp}/backup-in-place.XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"
export VRMS_STATEDIR=$work/state VRMS_BACKUP_REPOSITORY=$work/repository LIBVIRT_DEFAULT_URI=test://$work/node.xml CIB_file=$work/cib.xml
mkdir bin images elsewhere
printf '#!/bin/sh\necho n1\n' >bin/crm_node
printf '#!/bin/sh\n' >bin/crm_resource # Nobody is there to be waited for.
chmod +x bin/*
PATH=$work/bin:$PATH
cibadmin --empty >cib.xml
"$backup" init >/dev/null

disk() { # TARGET FILE [ELEMENTS]
	echo "<disk type='file'><driver name='qemu' type='qcow2'/><source file='$work/$2'/><target dev='$1'/>${3:-}</disk>"
}
domain() { # NAME DEVICES [ELEMENTS]
	echo "<domain type='test' xmlns:test='http://libvirt.org/schemas/domain/test/1.0'><name>$1</name><memory>8192</memory>
		<uuid>$(echo "$1" | md5sum | cut -c -32)</uuid><test:runstate>5</test:runstate>${3:-<os><type>hvm</type></os>}<devices>$2</devices></domain>"
}
host_has() { echo "<node>$*</node>" >node.xml; }
image() { qemu-img create -q -f qcow2 "${@:2}" "$1" 8M; }
write() { qemu-io -f qcow2 -c "write -q -P $2 ${3:-0} 1M" "$1"; }
reads() { qemu-io -r -f qcow2 -c "read -q -P $2 ${3:-0} 1M" "$1" || fail "$1 does not have the pattern $2"; }

echo "links are kept, and images are made as they were"
image images/real -o cluster_size=128k,extended_l2=on
ln -s real images/link
image images/front -o "data_file=$work/images/da,,ta,data_file_raw=on"
write images/real 1
write images/front 2
own=$(domain vm "$(disk vda images/link)$(disk vdb images/front)")
host_has "$own"
expect 0 -- "$backup" take vm
write images/real 3
write images/front 4 4M
expect 0 -- "$backup" restore vm --define --overwrite
[ -L images/link ] || fail "the link was replaced"
reads images/real 1
expect 0 "cluster_size: 131072" "extended l2: true" -- qemu-img info images/real
expect 0 -- qemu-io -r -f raw -c "read -P 2 0 1M" -c "read -P 0 4M 1M" images/da,ta
rm images/real
expect 0 -- "$backup" restore vm --define --disk vda
reads images/real 1
ln images/real second-name
write images/real 3
expect 0 -- "$backup" restore vm --disk vda=second-name --overwrite
reads images/real 1

echo "what another VM stands on is not restored over"
write images/real 3
image images/clone -b link -F qcow2
host_has "$own$(domain clone "$(disk vda images/clone)")"
expect 1 "VM 'clone' uses" "backing file" -- "$backup" restore vm --define --overwrite
host_has "$own$(domain other "$(disk vda images/da,ta | sed s/qcow2/raw/)")"
expect 1 "VM 'other' uses '$work/images/da,ta'" -- "$backup" restore vm --define --overwrite
host_has "$(domain other "$(disk vda images/front)")"
expect 1 "would share storage" -- "$backup" restore vm --define --disk vda=new
host_has "$own"
expect 1 "would both be written" -- "$backup" restore vm --disk vda=new --disk vdb=./new
mkfifo commands
qemu-io -r -f qcow2 images/clone <commands >answers &
exec 9>commands
echo "read 0 512" >&9
soon grep -q 512/512 answers
expect 1 "another process is using it" -- "$backup" restore vm --define --overwrite
exec 9>&-
wait $!
reads images/real 3

echo "no disk is replaced when a later one is damaged, or when libvirt refuses the definition"
head -c 1M /dev/urandom >noise
qemu-io -f qcow2 -c "write -q -s noise 0 1M" images/front
expect 0 -- "$backup" take vm
write images/real 5
write images/front 6
pack=$(find repository/packs -type f -size +512k)
dd if=/dev/zero of="$pack" bs=4k seek=100 count=1 conv=notrunc status=none
expect 1 "disk 'vdb'" "no good copy" -- "$backup" restore vm --define --overwrite
domain vm "$(disk vda images/link)<video><model type='unheard-of'/></video>" >domain.xml
"$backup" take vm --image vda=qcow2:images/link --file domain.xml=domain.xml >/dev/null
write images/real 7
expect 1 "unheard-of" -- "$backup" restore vm --define --overwrite
reads images/real 7
reads images/front 6
prints_nothing find . -name '*.vrms-partial' || fail "a half-written file stays"

echo "the file of a cluster's VM loses its backing chain and its encryption, and gets a new generation ID"
host_has ""
cibadmin --create --scope resources --xml-text "<primitive id='dc' class='ocf' provider='vrms' type='VirtualMachine'>
	<instance_attributes id='p'><nvpair id='c' name='config' value='$work/dc.xml'/></instance_attributes></primitive>"
generation=43dc0cf8-809b-4adb-9bea-a9abb5f3d90e
cluster_has() { domain dc "$1" "<genid>$generation</genid><os><type>hvm</type></os>" >dc.xml; }
image images/base
write images/base 1
cluster_has "$(disk vda images/base)"
expect 0 -- "$backup" take dc
write images/base 2 4M
for how in "--disk vda=images/top" --define; do
	image images/top -b base -F qcow2
	cluster_has "$(disk vda images/top "<backingStore type='file'><format type='qcow2'/><source file='$work/images/base'/></backingStore>")"
	expect 1 "as its backing file" -- "$backup" restore dc --disk vda=images/base --overwrite
	# shellcheck disable=SC2086 # words
	expect 0 "dc.xml', which was adapted" -- "$backup" restore dc $how --overwrite
	lacks "backingStore|$generation" cat dc.xml || fail "the file is as before 'restore $how'"
	grep -q '<genid>.\{36\}<' dc.xml || fail "the generation ID is gone"
	# Another host may still have the old file.
	qemu-img rebase -u -b base -F qcow2 images/top
	reads images/top 1
	reads images/top 0 4M
done
reads images/base 2 4M
cluster_has "$(disk vda images/base)"
expect 1 "is the image below the snapshot" -- "$backup" take dc
expect 1 "is the image below the snapshot" -- "$backup" restore dc --define --overwrite
echo "a restore to the image below a snapshot outdates the agent's link to the overlay"
ln -s "$work/images/top" images/base.vrms-overlay
touch -h -d tomorrow images/base.vrms-overlay
cluster_has "$(disk vda images/top)"
expect 0 "which was adapted" -- "$backup" restore dc --disk vda=images/base --define --overwrite
expect 0 -- "$backup" take dc
echo "a backing file is replaced only if no disk stays on top of it, and the resource gets the name that has the new data"
image images/dc-vda.qcow2
ln images/dc-vda.qcow2 other-name
image images/top -b dc-vda.qcow2 -F qcow2
image images/second -b dc-vda.qcow2 -F qcow2
write images/top 3
cluster_has "$(disk vda images/top)$(disk vdb images/second)"
expect 1 "as its backing file" -- "$backup" restore dc --disk vda=images/dc-vda.qcow2 --define --overwrite
cluster_has "$(disk vda images/top)"
expect 1 "as its backing file" -- "$backup" restore dc --output images --define --overwrite
expect 0 "are no longer valid" -- "$backup" restore dc --disk vda=other-name --define --overwrite
reads "$(sed -nE "s/.*<source file=.([^'\"]*).*/\1/p" dc.xml)" 1
echo "a disk that is not restored does not go back to its former image"
image elsewhere/root
image elsewhere/template
image elsewhere/data -b template -F qcow2
host_has "$(domain pair "$(disk vda elsewhere/root)$(disk vdb elsewhere/data)")"
expect 0 -- "$backup" take pair
expect 0 -- "$backup" restore pair --disk vda --define --overwrite
image elsewhere/snapshot -b data -F qcow2
for now in template snapshot; do
	host_has "$(domain pair "$(disk vda elsewhere/root)$(disk vdb elsewhere/$now)")"
	expect 1 "disk 'vdb' is not restored" -- "$backup" restore pair --disk vda --define --overwrite
done
host_has "$(domain pair "$(disk vda elsewhere/root)$(disk vdb elsewhere/snapshot)$(disk vdc images/real)")"
expect 0 "lacks the VM's present disk 'vdc'" -- "$backup" restore pair --define --overwrite
host_has ""
image elsewhere/data
cluster_has "$(disk vda images/dc-vda.qcow2)$(disk vdb elsewhere/data)"
rm images/top images/second elsewhere/snapshot
expect 0 -- "$backup" take dc
image elsewhere/snapshot -b data -F qcow2
expect 1 "below the snapshot" -- "$backup" restore dc --disk vda --define --overwrite --whole
lacks unmanaged cat "$work/output" || fail "a refusal leaves the resource unmanaged"
cluster_has "$(disk vda images/base)"
expect 0 -- "$backup" take dc
cluster_has "$(disk vda images/base "<encryption format='luks'><secret type='passphrase' uuid='$generation'/></encryption>")"
expect 1 "is encrypted" -- "$backup" restore dc --disk vda=images/base --overwrite
expect 0 "was encrypted" -- "$backup" restore dc --define --overwrite
lacks encryption cat dc.xml || fail "the file says that the new image is encrypted"

echo "an edit of the definition during the restore is kept"
cluster_has "$(disk vda images/base)"
printf '#!/bin/sh\nsed -i s/8192/16384/ dc.xml\nexec %s "$@"\n' "$(command -v qemu-img)" >bin/qemu-img
chmod +x bin/qemu-img
expect 0 "was adapted" -- "$backup" restore dc --disk vda=images/base --overwrite
rm bin/qemu-img
grep -q '>16384<' dc.xml || fail "the edit is lost"

echo "a LUKS image that was saved as a file stays encrypted"
printf 'LUKS\272\276' >images/luks
truncate -s 1M images/luks
cluster_has "$(disk vda images/luks "<encryption format='luks'><secret type='passphrase' uuid='$generation'/></encryption>" | sed s/qcow2/raw/)"
expect 0 "secret '$generation' is not in the backup" -- "$backup" take dc
expect 0 -- "$backup" restore dc --disk vda=images/luks --overwrite
expect 0 -- "$backup" restore dc --define --overwrite
grep -q encryption dc.xml || fail "the guest would read encrypted bytes"
expect 1 "as an encrypted image" -- "$backup" restore dc --define --overwrite --format qcow2

echo "a backup follows the definition's backing chain where the header has another"
image images/top
cluster_has "$(disk vda images/top "<backingStore type='file'><format type='qcow2'/><source file='$work/images/base'/></backingStore>")"
expect 0 -- "$backup" take dc
expect 0 -- "$backup" restore dc --disk vda=whole
reads whole 1
image images/top -b base -F qcow2
cluster_has "$(disk vda images/top "<backingStore/>")"
expect 0 -- "$backup" take dc
expect 0 -- "$backup" restore dc --disk vda=empty
reads empty 0
rm images/top

echo "the file around a slice is neither taken for the disk nor replaced"
head -c 2M /dev/urandom >images/archive
cp images/archive before
whole=$(disk vda images/archive | sed s/qcow2/raw/)
sliced=${whole/"'/><target"/"'><slices><slice type='storage' offset='512' size='1048576'/></slices></source><target"}
cluster_has "$whole"
expect 0 -- "$backup" take dc
cluster_has "$sliced"
expect 1 "vda: a disk with <slices>" -- "$backup" take dc
expect 1 "only a slice" -- "$backup" restore dc --define --overwrite
cmp images/archive before
cluster_has "$sliced$(disk vdb images/base)"
expect 0 "vda: NOT SAVED" -- "$backup" take dc

echo "without a key, a point does not choose the path of a new image"
comes_back() { # STATUS PATH [OPTIONS]: of a VM that is gone, with its image
	image "$2"
	domain gone "$(disk vda "$2")" >domain.xml
	"$backup" take gone --image "vda=$work/$2" --file domain.xml=domain.xml "${@:3}" >/dev/null
	rm "$2"
	expect "$1" -- "$backup" restore gone --define "${@:3}"
	[ "$1" = 0 ] || [ ! -e "$2" ] || fail "$2 was created"
}
comes_back 1 elsewhere/gone.qcow2
comes_back 1 images/planted.qcow2
comes_back 0 images/gone-vda.qcow2
(umask 077 && echo secret >key)
"$backup" init --repository sealed --encrypt --key-file key >/dev/null
comes_back 0 elsewhere/any.qcow2 --repository sealed --key-file key

echo "a deleted VM comes back to the places from which this host has backed it up"
image elsewhere/disk0
write elsewhere/disk0 8
host_has "$(domain deleted "$(disk vda elsewhere/disk0)")"
expect 0 -- "$backup" take deleted
host_has ""
rm elsewhere/disk0
expect 1 "no disk of a VM" -- env VRMS_STATEDIR="$work/another-host" "$backup" restore deleted --define
expect 0 -- "$backup" restore deleted --define
reads elsewhere/disk0 8
comes_back 1 elsewhere/disk0
ln -s elsewhere pool
host_has "<pool type='dir'><name>pool</name><target><path>$work/pool</path></target></pool>"
comes_back 0 elsewhere/root.qcow2

echo "a backup names what it does not hold"
host_has "$(domain lean "$(disk vda images/base)<filesystem><source dir='/srv/share'/><target dir='share'/></filesystem>
	<disk type='file' device='cdrom'><source file='/srv/setup.iso'/><target dev='hdc'/></disk>" \
	"<os><type>hvm</type><kernel>/srv/vmlinuz</kernel></os>")"
expect 0 "directory '/srv/share' is not" "kernel '/srv/vmlinuz' is not in the backup" "'/srv/setup.iso' is not" -- "$backup" take lean
lacks INCOMPLETE "$backup" list lean || fail "what the host provides makes the point incomplete"
answer=$("$backup" show lean --json | jq -c '.missing, ([.needs[].source] | sort)' | xargs)
[ "$answer" = "[] [/srv/setup.iso,/srv/share,/srv/vmlinuz]" ] || fail "show says $answer"

echo "a VM that is off is not backed up by an outdated definition"
host_has ""
domain off "$(disk vda images/base)" >off.xml
key=2166136261 # FNV-1a of the path, as in pacemaker/cib_definition.c
for byte in $(printf %s "$work/off.xml" | od -An -v -tu1); do key=$(((key ^ byte) * 16777619 & 0xffffffff)); done
cibadmin --create --scope resources --xml-text "<primitive id='off' class='ocf' provider='vrms' type='VirtualMachine'>
	<instance_attributes id='off-p'><nvpair id='off-c' name='config' value='$work/off.xml'/></instance_attributes>
	<operations><op id='off-s' name='start' interval='0'><meta_attributes id='off-m'><nvpair id='off-v'
	name='vrms_definition_$(printf %08x $key)' value='0000000000000002-0000000000000000'/></meta_attributes></op></operations></primitive>"
expect 1 "off.xml is outdated on this host" -- "$backup" take off
cibadmin --delete --xml-text "<nvpair id='off-v'/>"
expect 0 -- "$backup" take off

echo "nor is it restored by one"
image images/off
domain off "$(disk vda images/off)" >off.xml
expect 0 -- "$backup" take off
write images/off 9
cibadmin --modify --xml-text "<meta_attributes id='off-m'><nvpair id='off-v'
	name='vrms_definition_$(printf %08x $key)' value='0000000000000002-0000000000000000'/></meta_attributes>"
expect 1 "off.xml is outdated on this host" -- "$backup" restore off --overwrite --disk "vda=$work/images/off"
reads images/off 9
expect 0 -- "$backup" restore off --output elsewhere
[ $failures = 0 ]
