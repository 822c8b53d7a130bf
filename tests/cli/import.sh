#!/bin/sh
# vrms vm import refuses sources that name files elsewhere, still run, are encrypted or incomplete.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
. "${srcdir:-.}/tests/cli/lib.sh"
. "${srcdir:-.}/tests/cli/import_lib.sh"

needs "qemu-img python3" "qemu-utils python3"
vrms=$PWD/vrms
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/bin" "$work/source" "$work/other" "$work/to"
cd "$work/source"
exec </dev/null
printf '#!/bin/sh\nexit 102\n' >../bin/cibadmin
chmod +x ../bin/cibadmin
export PATH="$work/bin:$PATH" VRMS_CIB="$work/none" LIBVIRT_DEFAULT_URI=test:///default LC_ALL=C.UTF-8

# A network stays unmapped or the memory is missing, so no run gets as far as libvirt.
import() { "$vrms" vm import --to ../to --state-dir ../state "$@"; }
create() { qemu-img create -q "$@"; }
descriptor() { printf '# Disk DescriptorFile\nCID=1\nparentCID=ffffffff\ncreateType="vmfs"\n%b\n' "$1" >d.vmdk; }
OUTSIDE="outside the source"
truncate -s 8M ../other/secret.vmdk notes.txt d-flat.vmdk

# ---- a dry run describes the VM, and asks for what it cannot know
create -f vmdk base.vmdk 8M
create -f vmdk -b base.vmdk -F vmdk base-000001.vmdk
write_vmx web base-000001.vmdk
expect 1 "web: 64 MiB of memory, 2 processors, BIOS" "a chain of 2; 8 MiB on scsi-pvscsi) -> $work/to/web-sda.qcow2" \
	"vmxnet3 in slot 192" "stays behind: snapshots" "space needed" "--net 'VM Network=BRIDGE'" -- import web.vmx --dry-run
write_conf shop local:100/vm-100-disk-0.raw
expect 1 "--source-dir local=DIR" "--net vmbr0.7=BRIDGE" "these 2 reasons" -- import shop.conf --net vmbr0=br0
expect 1 "web.vmx: not imported: which bridge" "shop.conf: not imported" "2 of 2 sources" -- import web.vmx shop.conf
expect 1 "the disks need a destination" -- "$vrms" vm import web.vmx --dry-run
expect 1 "such as scsi0:0=FILE" -- import web.vmx --disk sda=none
expect 1 "the VM's name is empty" -- import web.vmx --name ''
touch a.vma.zst a.xva
expect 1 "vma extract" "xva-img" -- import a.vma.zst a.xva
expect 1 "absent.ova: No such file" -- import absent.ova
cp web.vmx web.bak
expect 1 "the file is a text" -- import web.bak

# ---- files outside the source
write_vmx bad d.vmdk
ln -s ../other/secret.vmdk link.vmdk
for name in "$work/other/secret.vmdk" ../other/secret.vmdk link.vmdk /dev/zero; do
	descriptor "RW 16384 VMFS \"$name\""
	expect 1 "$OUTSIDE" -- import bad.vmx
	write_vmx direct "$name"
	expect 1 "$OUTSIDE" -- import direct.vmx
	create -f qcow2 -u -b "$name" -F raw top.qcow2 8M
	expect 1 "lacks its parent disk" "$OUTSIDE" -- import top.qcow2
done
expect 1 "link.vmdk is a link to" -- import link.vmdk
descriptor 'RW 16384 VMFS "d-flat.vmdk"\nRW 16384 VMFS"d-flat.vmdk"'
expect 1 "another size than the extents" -- import bad.vmx
descriptor 'RW 16384 VMFS "../other/secret.vmdk"'
expect 1 "vrms vm import: which bridge" -- import bad.vmx --source-dir ../other
descriptor 'RW 16384 VMFS "notes.txt"'
expect 1 "not named like a disk image" -- import bad.vmx
descriptor 'RW 16384 VMFS "d-flat.vmdk"\nRW\n16384 VMFS "../other/secret.vmdk"'
expect 1 "line 6 of the descriptor" -- import bad.vmx
# QEMU reads the descriptor inside a sparse extent whose capacity is 0.
create -f vmdk nested.vmdk 8M
dd if=/dev/zero of=nested.vmdk bs=1 seek=12 count=8 conv=notrunc status=none
descriptor 'RW 16384 SPARSE "nested.vmdk"'
expect 1 "no sparse extent" -- import bad.vmx
create -f qcow2 -o "data_file=$work/other/data.raw" data.qcow2 8M
expect 1 "$OUTSIDE" -- import data.qcow2
create -f qcow2 -u -b 'json:{"driver":"null-co"}' -F raw top.qcow2 8M
expect 1 "lacks its parent disk" -- import top.qcow2
# A second extension with the parent's format takes the place of the table of features.
printf '\342\171\052\312' | dd of=top.qcow2 bs=1 seek=128 conv=notrunc status=none
expect 1 "the header is damaged" -- import top.qcow2
write_conf bad "$work/other/secret.vmdk"
expect 1 "$OUTSIDE" -- import bad.conf
write_conf bad local:../other/secret.vmdk
expect 1 "$OUTSIDE" -- import bad.conf --source-dir local=.
write_ovf bad %2e%2e/other/secret.vmdk
expect 1 "$OUTSIDE" -- import bad.ovf
sed -i '1a <!DOCTYPE Envelope [<!ENTITY x SYSTEM "../other/secret.vmdk">]>' bad.ovf
expect 1 "bad.ovf:2:" -- import bad.ovf
write_ovf bad link.vmdk
tar cf bad.ova bad.ovf link.vmdk
expect 1 "the OVA has no file link.vmdk" -- import bad.ova
write_ovf bad d.vmdk
descriptor 'RW 16384 VMFS "d-flat.vmdk"'
tar cf bad.ova bad.ovf d.vmdk
expect 1 "names further files" -- import bad.ova

# ---- incomplete, encrypted or running
tar cf whole.ova bad.ovf d-flat.vmdk
head -c 100000 whole.ova >cut.ova
expect 1 "not a whole, uncompressed tar archive" -- import cut.ova
python3 - <<'END'
import tarfile
header = bytearray(tarfile.TarInfo("minus.ovf").tobuf(tarfile.GNU_FORMAT))
header[148:157] = b"        S"  # a blank checksum, and the type of a sparse file
header[483:495] = (-16).to_bytes(12, "big", signed=True)
header[148:155] = b"%06o\0" % sum(header)
with open("minus.ova", "wb") as ova:
    ova.write(header + bytes(1024))
END
expect 1 "minus.ov" -- import minus.ova
for format in qcow2 vmdk qed vdi parallels; do
	create -f $format cut.$format 8M
	qemu-io -c 'write -q 0 2M' cut.$format
	expect 1 "import: a disk image needs --memory" -- import cut.$format
	truncate -s -1025K cut.$format
	create -f qcow2 -b cut.$format -F $format top.qcow2
	expect 1 "cut short or damaged" "/cut.$format" -- import top.qcow2
done
truncate -s 7M vm-100-disk-0.raw
expect 1 "vm-100-disk-0.raw is smaller than the 8 MiB" -- import shop.conf

# The geometry in a VHD of Azure describes less than the whole disk.
create -f vpc -o subformat=fixed,force_size=on azure.vhd 64M
python3 - <<'END'
with open('azure.vhd', 'r+b') as file:
    file.seek(-512, 2)
    footer = bytearray(file.read())
    footer[28:32], footer[56:60], footer[64:68] = b'wa\0\0', b'\3\0\10\21', bytes(4)
    footer[64:68] = (~sum(footer) & 0xffffffff).to_bytes(4, 'big')
    file.seek(-512, 2)
    file.write(footer)
END
expect 1 "64 MiB on sata" -- import azure.vhd

# A file of --disk may have another format than the disk had.
create -f qcow2 converted.qcow2 24M
expect 1 "24 MiB on scsi-virtio" -- import shop.conf --disk scsi0=converted.qcow2
expect 1 "7 MiB on scsi-pvscsi" -- import web.vmx --disk scsi0:0=vm-100-disk-0.raw

# Two disks whose files have one name in two places must not both get the content of one.
write_conf two fast:100/vm-100-disk-0.raw
echo 'scsi1: slow:100/vm-100-disk-0.raw,size=8M' >>two.conf
expect 1 "the disk scsi1:" "already the file of the disk scsi0" -- import two.conf
truncate -s 8M ../other/vm-100-disk-0.raw
expect 1 "import: which bridge" -- import two.conf --source-dir slow=../other
cat >two.xml <<'END'
<domain type='kvm'><name>two</name><memory unit='M'>64</memory><os><type>hvm</type></os><devices>
<disk type='file'><source file='/fast/vm-100-disk-0.raw'/><target dev='vda'/></disk>
<disk type='file'><source file='/slow/vm-100-disk-0.raw'/><target dev='vdb'/></disk>
<interface type='bridge'><source bridge='a'/></interface></devices></domain>
END
expect 1 "already the file of the disk vda" -- import two.xml
expect 1 "import: which bridge" -- import two.xml --disk vdb=../other/vm-100-disk-0.raw
sed -i "s|<target dev='vdb'/>|&<shareable/>|" two.xml
expect 1 "the disk vdb: it is shared with other VMs; --disk vdb=none" -- import two.xml
expect 1 "import: which bridge" -- import two.xml --disk vdb=none

# The keys of an OVF's disks follow their controllers, although this VM would boot from SATA.
write_ovf mixed base.vmdk
sed -i '\|disk/data|s|<r:Parent>3</r:Parent>||' mixed.ovf
expect 1 "disk disk1 (base.vmdk" "disk disk2 (empty" -- import mixed.ovf
# The short plan names an empty disk and a new controller too.  The run ends at the question about the snapshot.
sed s/lsilogicsas/lsilogic/ mixed.ovf >parallel.ovf
expect 1 "disk disk2 (empty" ", here on sata" "--yes goes on" -- import parallel.ovf --net none
sed -i 's|</System>|&<ExtraConfig key="disk.enableUUID" value="1"/>|' mixed.ovf
expect 1 "its WWN stays behind" -- import mixed.ovf

write_ovf summed base.vmdk
printf 'SHA1 (summed.ovf) = %s\r\n' "$(sha1sum <summed.ovf | cut -c-40)" >summed.mf
expect 1 "vrms vm import: which bridge" -- import summed.ovf
echo >>summed.ovf
expect 1 "summed.ovf does not have the checksum" -- import summed.ovf
tar cf summed.ova summed.ovf summed.mf base.vmdk
expect 1 "summed.ovf does not have the checksum" -- import summed.ova
echo 'SHA0(base.vmdk)= 00' >>summed.mf
expect 1 "summed.mf:2: the line is not" -- import summed.ovf
ln -sf ../other/secret.vmdk summed.mf
expect 1 "$OUTSIDE" -- import summed.ovf
descriptor 'RW 16385 VMFS "d-flat.vmdk"'
expect 1 "shorter than its descriptor says" -- import bad.vmx
descriptor 'RW 16384 VMFSRDM "d-rdm.vmdk"'
expect 1 "--disk scsi0:0=none leaves it out" -- import bad.vmx
descriptor 'encryption.keySafe="x"\nRW 16384 VMFS "d-flat.vmdk"'
expect 1 "is encrypted" -- import bad.vmx
create -f qcow2 crypt.qcow2 8M
printf '\2' | dd of=crypt.qcow2 bs=1 seek=35 conv=notrunc status=none
expect 1 "is encrypted" -- import crypt.qcow2
create -f vpc child.vhd 8M
printf '\4' | dd of=child.vhd bs=1 seek=63 conv=notrunc status=none
expect 1 "only the differences from a parent disk" -- import child.vhd
create -f qcow2 -u -b loop.qcow2 -F qcow2 first.qcow2 8M
mv first.qcow2 loop.qcow2
expect 1 "more than 64 images" -- import loop.qcow2
write_vmx far ../other/secret.vmdk
create -f vmdk ../other/secret.vmdk 8M
touch ../other/.lck-0100000000000000
expect 1 "still runs, as $work/other/.lck-" -- import far.vmx --source-dir ../other
expect 1 "still runs" -- import web.vmx --disk scsi0:0=../other/secret.vmdk
rm ../other/.lck-*
cp web.vmx shared.vmx
echo 'scsi0:0.sharing = "multi-writer"' >>shared.vmx
expect 1 "scsi0:0 is shared with other VMs" -- import shared.vmx --net none
mkdir web.vmx.lck
expect 1 "still runs" -- import web.vmx
rmdir web.vmx.lck
qemu-io -c 'write 0 512' base.vmdk >/dev/null
expect 1 "was changed after its snapshot" -- import web.vmx
rm base.vmdk
expect 1 "lacks its parent disk" -- import web.vmx

# ---- an old state of a disk, or only a part of its chain
create -f vmdk app.vmdk 8M
create -f vmdk -b app.vmdk -F vmdk app-000002.vmdk
create -f vmdk -b app-000002.vmdk -F vmdk app-000001.vmdk
expect 1 "app-000002.vmdk has newer writes" -- import app.vmdk
expect 1 "app-000001.vmdk has newer writes" -- import app-000002.vmdk
expect 1 "app-000001.vmdk has newer writes" -- import web.vmx --disk scsi0:0=app-000002.vmdk
expect 1 "import: which bridge" -- import web.vmx --disk scsi0:0=app-000001.vmdk
write_vmx app app-000002.vmdk
expect 1 "app-000001.vmdk is a snapshot on top of" "--yes goes on" -- import app.vmx --net none
create -f vhdx win.vhdx 8M
touch win_0A-1B-2C.avhdx
expect 1 "win_0A-1B-2C.avhdx has newer writes" -- import web.vmx --disk scsi0:0=win.vhdx
create -f qcow2 db.qcow2 8M
create -f qcow2 -u -b /old/images/db.qcow2 -F qcow2 db.monday 8M
expect 1 "db.monday is a snapshot on top of" "--yes goes on" -- import db.qcow2 --memory 64M

# The card of a bare image has no old network to name.
create -f qcow2 bare.qcow2 8M
expect 1 "network card (virtio; a new MAC address) -> br0" -- import bare.qcow2 --net br0

# libvirt does not need the name of the backing file in the image.
create -f qcow2 db.tuesday 8M
cat >db.xml <<'END'
<domain type='kvm'><name>db</name><memory unit='M'>64</memory><os><type>hvm</type></os><devices>
<disk type='file'><driver type='qcow2'/><source file='/old/images/db.tuesday'/><target dev='vda'/>
<backingStore type='file'><format type='qcow2'/><source file='/old/images/db.qcow2'/><backingStore/></backingStore></disk>
<interface type='bridge'><source bridge='a'/></interface></devices></domain>
END
expect 1 "db.tuesday does not name the backing file" -- import db.xml
qemu-img rebase -u -b db.qcow2 -F qcow2 db.tuesday
expect 1 "import: which bridge" -- import db.xml

# VirtualBox's snapshots know their parents only by a UUID.
mkdir Snapshots
create -f vdi box.vdi 8M
create -f vdi 'Snapshots/{1}.vdi' 8M
expect 1 "import: a disk image needs --memory" -- import box.vdi
dd if=box.vdi of='Snapshots/{1}.vdi' bs=1 skip=392 seek=424 count=16 conv=notrunc status=none
expect 1 "Snapshots/{1}.vdi has newer writes" -- import box.vdi
descriptor 'RW 16384 VMFS "d-flat.vmdk"\nddb.uuid.image="5b-2"\nddb.uuid.parent="5a-1"'
expect 1 "only the differences from a parent disk" -- import d.vmdk
mv d.vmdk 'Snapshots/{2}.vmdk'
descriptor 'RW 16384 VMFS "d-flat.vmdk"\nddb.uuid.image="5a-1"\nddb.uuid.parent="00-0"'
expect 1 "Snapshots/{2}.vmdk has newer writes" -- import d.vmdk

# ESXi's delta file has one table with one sector, and is then cut before the table.
python3 - >d-delta.vmdk <<'END'
import struct, sys
header = struct.pack('<4s7I', b'COWD', 1, 3, 16384, 1, 4, 4, 38).ljust(2048, b'\0')
directory, table = struct.pack('<I', 5).ljust(512, b'\0'), struct.pack('<I', 37).ljust(16384, b'\0')
sys.stdout.buffer.write(header + directory + table + b'x' * 512)
END
descriptor 'RW 16384 VMFSSPARSE "d-delta.vmdk"'
expect 1 "import: which bridge" -- import bad.vmx
truncate -s 2560 d-delta.vmdk
expect 1 "d-delta.vmdk: the image is cut short" -- import bad.vmx

# ---- a snapshot is checked and measured by its tables, where qemu-img would need minutes
esxi_disk vmfs big "$NEARLY_2_TIB"
write_vmx big big-1.vmdk
for kind in vmfsSparse seSparse; do
	esxi_disk $kind big-1 "$NEARLY_2_TIB" big
	expect 1 "import: which bridge" -- prlimit --cpu=5 "$vrms" vm import big.vmx --to ../to --dry-run
done
truncate -s -512 big-1-sesparse.vmdk
expect 1 "big-1-sesparse.vmdk: the image is cut short" "points to data" -- import big.vmx
truncate -s -8K big-1-sesparse.vmdk
expect 1 "a table lies beyond the end" -- import big.vmx
printf x | dd of=big-1-sesparse.vmdk bs=1 seek=4096 conv=notrunc status=none
expect 1 "its directory has an invalid entry" -- import big.vmx
printf '\1' | dd of=big-1-sesparse.vmdk bs=1 seek=536 conv=notrunc status=none
expect 1 "Image is dirty" -- import big.vmx

# VMware's exports name their directory only in a footer.
create -f vmdk -o subformat=streamOptimized stream.vmdk 2T
qemu-io -c 'write -q -c 1T 64k' stream.vmdk
python3 - <<'END'
with open('stream.vmdk', 'r+b') as file:
    header = file.read(512)
    file.seek(56)
    file.write(b'\xff' * 8)
    file.write(bytes(-file.seek(0, 2) % 512 + 12) + b'\3'.ljust(500, b'\0') + header + bytes(512))
END
write_ovf stream stream.vmdk
tar cf stream.ova stream.ovf stream.vmdk
expect 1 "up to 320.3 MiB" "import: which bridge" -- prlimit --cpu=3 "$vrms" vm import stream.ova --to ../to --dry-run
rm stream.*

# ---- a file that is replaced with a link after its check
if has_landlock; then
	truncate -s 8M swapped.raw
	cat >../bin/qemu-img <<END
#!/bin/sh
$(command -v qemu-img) "\$@" || exit
[ "\$1" != info ] || ln -sf ../other/secret.vmdk swapped.raw
END
	chmod +x ../bin/qemu-img
	expect 1 "swapped.raw': Permission denied" -- import swapped.raw
	sed -i s/swapped.raw/swapped.vmdk/ ../bin/qemu-img
	create -f vmdk swapped.vmdk 8M
	expect 1 "swapped.vmdk: Too many levels of symbolic links" -- import swapped.vmdk
	rm ../bin/qemu-img
else
	echo "not checked: this kernel has no Landlock"
fi

# ---- the copy of a base is not deleted without a question when --to has changed
mkdir -p ../first ../state/moved
touch ../first/moved-vda.qcow2
python3 - "$(cd ../first && pwd -P)/moved-vda.qcow2" >../state/moved/record.json <<'END'
import json, os, sys
status = os.stat(sys.argv[1])
mark = {'inode': status.st_ino, 'size': 0, 'changed_s': status.st_mtime_ns // 10**9,
        'changed_ns': status.st_mtime_ns % 10**9}
print(json.dumps({'version': 1, 'disks': {'disk1': {'to': sys.argv[1], 'mark': mark, 'files': [{}]}}}))
END
expect 1 "--to names another place now" -- import vm-100-disk-0.raw --name moved --memory 64M
[ -e ../first/moved-vda.qcow2 ] || fail "the base was deleted"

prints_nothing ls ../to || fail "a refused import has left a disk"
[ $failures = 0 ]
