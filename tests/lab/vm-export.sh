#!/bin/bash
# vm-export.sh - "vrms vm export" writes an OVA as the specification orders it, and "vrms vm edit
# --virtio" gives a real libvirt a definition in which the network card has stayed in its place.
# The OVA and the domain's XML are imported again.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/lone-host.sh
. "$(dirname "$0")/helpers/lone-host.sh"

disk() { # FILE FORMAT TARGET BUS [MORE]
	echo "<disk type='file'><driver name='qemu' type='$2'/><source file='$work/$1'/>
		<target dev='$3' bus='$4'/>${5:-}</disk>"
}
query() { xmllint --xpath "string($1)" -; }
field() { query "//*[local-name()='Item'][*[local-name()='ResourceType']=$1]/*[local-name()='$2']" <out/*.ovf; }
same() { [ "$2" = "$3" ] || fail "$1: expected \"$2\", got \"$3\""; }
exec </dev/null
name="Büro & Lager"

qemu-img create -q -f qcow2 base 8M
qemu-io -c "write -q -P 1 0 2M" base
qemu-img create -q -f qcow2 -b base -F qcow2 system
qemu-io -c "write -q -P 2 1M 2M" system
head -c 3M /dev/urandom >data.raw
truncate -s 1M old.raw
cat >vm.xml <<END
<domain type='qemu'><name>${name/&/\&amp;}</name><memory unit='MiB'>32</memory><vcpu>2</vcpu>
<os><type arch='x86_64' machine='pc'>hvm</type></os><features><acpi/></features><devices>
$(disk data.raw raw sda sata) $(disk old.raw raw hda ide) $(disk system qcow2 sdb scsi "<boot order='1'/><address type='drive' target='1'/>")
<controller type='scsi' model='vmpvscsi'/>
<interface type='user'><mac address='00:50:56:00:00:07'/><model type='vmxnet3'/></interface>
</devices></domain>
END
expect 0 -- vrms vm add vm.xml --backup no

echo "a running VM is refused, and a stopped one is exported with its whole chain"
expect 1 "is not stopped" -- vrms vm export "$name" --ova vm.ova
expect 0 -- vrms vm stop --force "$name"
expect 1 "--ova FILE is missing" -- vrms vm export "$name"
expect 0 "exported to $work/vm.ova" -- vrms vm export "$name" --ova vm.ova
expect 1 "exists already" -- vrms vm export "$name" --ova vm.ova
stem=B__ro___Lager
same "the members" "$stem.ovf $stem.mf $(echo $stem-disk{1,2,3}.vmdk)" "$(tar tf vm.ova | xargs)"
same "the archive's format" ustar00 "$(head -c 265 vm.ova | tail -c 8 | tr -d '\0')"
mkdir out
tar xf vm.ova -C out
(cd out && sed 's/^SHA256(\(.*\))= \(.*\)/\2  \1/' ./*.mf | sha256sum --check --strict)
qemu-img compare -F vmdk -f qcow2 system out/*1.vmdk
qemu-img compare -F vmdk -f raw data.raw out/*2.vmdk
same "the file's size" "$(stat -c %s out/*2.vmdk)" "$(query "//*[local-name()='File'][2]/@*[local-name()='size']" <out/*.ovf)"
same "the hardware" "2 32 VirtualSCSI VmxNet3 00:50:56:00:00:07" \
	"$(field 3 VirtualQuantity) $(field 4 VirtualQuantity) $(field 6 ResourceSubType) $(field 10 ResourceSubType) $(field 10 Address)"

echo "our own import reads it back"
mkdir new
expect 0 "32 MiB of memory, 2 processors, BIOS" "00:50:56:00:00:07" -- \
	vrms vm import --verbose vm.ova --name back --to new/ --net none --no-start --backup no --yes
qemu-img compare -f qcow2 -F qcow2 system new/back-sda.qcow2
qemu-img compare -f raw -F qcow2 data.raw new/back-sdb.qcow2

echo "a backing file that only the definition names is not left out"
cp base bottom
qemu-img create -q -f qcow2 nameless 8M
store="<backingStore type='file'><format type='qcow2'/><source file='$work/bottom'/></backingStore>"
echo "<domain type='qemu'><name>thin</name><memory unit='MiB'>32</memory><os><type>hvm</type></os>
	<devices>$(disk nameless qcow2 vda virtio "$store")</devices></domain>" >thin.xml
expect 0 -- vrms vm add thin.xml --backup no --no-start
expect 1 "only the definition names $work/bottom" -- vrms vm export thin --ova thin.ova
expect 1 "only the definition names $work/bottom" -- vrms vm clone thin thick --no-start
qemu-img rebase -u -b bottom -F qcow2 nameless
expect 0 -- vrms vm export thin --ova thin.ova

echo "a full disk leaves nothing behind"
mkdir small
for size in 1m 5m; do # The first is full during the conversion, the second while the archive is packed.
	mount -t tmpfs -o size=$size none small
	expect 1 "No space left" -- vrms vm export "$name" --ova small/vm.ova
	prints_nothing ls -A small
	umount small
done

echo "virtio, and the way back"
card() { virsh dumpxml "$name" | query "concat(//interface/model/@type, ' ', //interface/address/@slot)"; }
before=$(virsh dumpxml "$name") slot=$(card | cut -d' ' -f2)
expect 1 "was not changed by --virtio" -- vrms vm edit "$name" --no-virtio
expect 0 "--no-virtio" -- vrms vm edit "$name" --virtio
expect 0 "is unchanged." -- vrms vm edit "$name" --virtio
expect 0 -- vrms vm start "$name"
same "the card" "virtio $slot" "$(card)"
same "disks on SCSI, and other SCSI controllers" "3 0" "$(virsh dumpxml "$name" |
	query "concat(count(//disk/target[@bus='scsi']), ' ', count(//controller[@type='scsi'][@model!='virtio-scsi']))")"
expect 0 -- vrms vm stop --force "$name"
expect 0 -- vrms vm edit "$name" --no-virtio
same "the lines of the definition" "$(sort <<<"$before")" "$(virsh dumpxml "$name" | grep . | sort)"

echo "a domain's XML is imported with the disks beside it, and with none from elsewhere"
virsh dumpxml "$name" >old.xml
expect 0 -- vrms vm remove "$name" --trash trash --yes
cp old.xml out
expect 1 "out/system: No such file" -- vrms vm import out/old.xml --to new/ --net none --yes
ip link add br0 type bridge
expect 0 -- vrms vm import old.xml --name again --to new/ --net user=br0 --no-start --backup no --yes
qemu-img compare -f qcow2 -F qcow2 system new/again-sdb.qcow2
name=again
same "the card" "vmxnet3 $slot" "$(card)"
[ "$failures" = 0 ]
