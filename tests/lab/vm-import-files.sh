#!/bin/bash
# vrms vm import on one host: each kind of source boots with the same data; a copy in two steps;
# imports that fail, are interrupted or are killed.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/cli/import_lib.sh
. "$(dirname "$0")/../cli/import_lib.sh"
# shellcheck source=tests/lab/helpers/lone-host.sh
. "$(dirname "$0")/helpers/lone-host.sh"

ip link add br0 type bridge
mkdir source to bin
cd source
exec </dev/null
OPTIONS=(--to "$work/to" --state-dir "$work/state" --virt-type qemu --backup no)
import() { vrms vm import "${OPTIONS[@]}" "$@"; }
write() { qemu-io -c "write -q -P $2 $3 64k" "$1"; }
same_data() { qemu-img compare -q -U "$1" "../to/$2.qcow2" || fail "$2 differs from $1"; }
monitor() { virsh qemu-monitor-command --hmp "$@"; }
shows() { grep -q -- "$2" <(monitor "$1" "$3"); }
boots() { soon shows "$1" 0x5641feeb 'xp /1xw 0x7c00'; }
remove() { virsh -q destroy "$1" && virsh -q undefine --nvram "$1" && rm ../to/"$1"-*; }
is_clean() { (prints_nothing find ../to ../state -mindepth 1 && prints_nothing virsh -q list --all) || fail "$1 has left something"; }

# The boot sector is an endless loop and a mark.
printf '\xeb\xfeAV' >disk.raw
printf '\x55\xaa' | dd of=disk.raw bs=1 seek=510 status=none
truncate -s 8M disk.raw

# ---- VMware: the base while the VM runs, then two snapshots that also overwrite and zero its data
qemu-img convert -O vmdk -o subformat=monolithicFlat disk.raw web.vmdk
write web.vmdk 1 1M
write web.vmdk 2 2M
qemu-img create -q -f vmdk -b web.vmdk -F vmdk web-000001.vmdk
write_vmx web web-000001.vmdk
touch web-1.vswp
expect 0 "are copied" -- import web.vmx --net br0 --base
same_data web.vmdk web-sda
write web-000001.vmdk 0 1M
qemu-img create -q -f vmdk -b web-000001.vmdk -F vmdk web-000002.vmdk
write web-000002.vmdk 3 3M
write_vmx web web-000002.vmdk
expect 1 "still runs" -- import web.vmx --net br0
rm web-1.vswp
expect 0 "-Bbase" -- import web.vmx --net br0 --dry-run
expect 0 "1 of 3 images were copied earlier" "web runs" -- import web.vmx --net 'VM Network=br0'
same_data web-000002.vmdk web-sda
boots web
expect 0 "dev: pvscsi" "dev: vmxnet3" "slot = 192" -- monitor web info qtree
expect 0 acpi-pci-hotplug-with-bridge-support=off -- pgrep -af guest=web
remove web

# A base that has changed is copied again.
expect 0 -- import web.vmx --net br0 --base
qemu-img commit -q web-000002.vmdk
rm web-000002.vmdk
write_vmx web web-000001.vmdk
expect 0 "cannot be used any more" -- import web.vmx --net br0
same_data web-000001.vmdk web-sda
remove web
is_clean "an import in two steps"

# ---- ESXi's two kinds of snapshots with random changes give what QEMU reads, in one step and in two
head -c 30M /dev/urandom >esx-flat.vmdk
esxi_disk vmfs esx $((41 << 20))
esxi_disk seSparse esx-1 $((41 << 20)) esx 1
esxi_disk vmfsSparse esx-2 $((41 << 20)) esx-1 2
write_vmx esx esx-2.vmdk
for steps in 1 2; do
	[ $steps = 1 ] || expect 0 -- import esx.vmx --net br0 --base
	expect 0 -- import esx.vmx --net br0
	same_data esx-2.vmdk esx-sda
	remove esx
done
# A smaller snapshot hides the end of its base, also if the next one is as large again.
write_vmx esx esx-1.vmdk
expect 0 -- import esx.vmx --net br0 --base
esxi_disk seSparse esx-1 $((20 << 20)) esx
for top in esx-2 esx-1; do
	write_vmx esx $top.vmdk
	expect 0 -- import esx.vmx --net br0
	same_data $top.vmdk esx-sda
	rm $top.vmdk
	remove esx
done
write_vmx esx esx-2.vmdk
rm esx-*

# The second step takes no processor time for the parts of a disk that have not changed.
esxi_disk vmfs esx "$NEARLY_2_TIB"
for kind in vmfsSparse seSparse; do
	esxi_disk $kind esx-2 "$NEARLY_2_TIB" esx
	expect 0 -- import esx.vmx --net br0 --base
	expect 0 "up to 64.0 KiB" -- prlimit --cpu=5 vrms vm import "${OPTIONS[@]}" esx.vmx --net br0 --verbose
	qemu-io -r -U -c "read -q -P 0x5a $((NEARLY_2_TIB - 4096)) 4k" ../to/esx-sda.qcow2
	remove esx
done

# Workstation splits a snapshot into extents, and can mark a grain as zeroed.
qemu-img create -q -f vmdk split.vmdk 5G
write split.vmdk 1 3G
qemu-img create -q -f vmdk -o subformat=twoGbMaxExtentSparse,zeroed_grain=on -b split.vmdk -F vmdk split-1.vmdk
qemu-io -c 'write -q -P 2 2047M 2M' -c 'write -q -z 3G 64k' -c 'write -q -P 3 4G 512' split-1.vmdk
expect 0 -- import split-1.vmdk --memory 64M
same_data split-1.vmdk split-1-sda
remove split-1

# A snapshot that does not fit fails the import, and the next run completes the disk.
rm esx-*
esxi_disk vmfs esx $((41 << 20))
esxi_disk seSparse esx-2 $((41 << 20)) esx 3
mount -t tmpfs -o size=4M,mode=755 none ../to
expect 0 -- import esx.vmx --net br0 --base
expect 1 "esx-sda.qcow2: No space left" -- import esx.vmx --net br0 --yes
mount -o remount,size=48M ../to
expect 0 "1 of 2 images were copied earlier" -- import esx.vmx --net br0
same_data esx-2.vmdk esx-sda
remove esx

# A snapshot that only overwrites its base needs no space of its own.
head -c 41M /dev/urandom >esx-flat.vmdk
expect 0 "up to 42.0 MiB" -- import esx.vmx --net br0 --dry-run
expect 0 -- import esx.vmx --net br0 --base
expect 0 -- import esx.vmx --net br0
same_data esx-2.vmdk esx-sda
remove esx
mount -o remount,size=256M ../to

# ---- an OVA, Proxmox's two machine types and a missing source, with one report
qemu-img convert -O vmdk -o subformat=streamOptimized disk.raw 'a b.vmdk'
write_ovf box a%20b.vmdk
sha256sum --tag box.ovf 'a b.vmdk' >box.mf
tar cf box.ova box.ovf box.mf 'a b.vmdk'
mkdir -p ../storage/images/100
cp disk.raw ../storage/images/100/vm-100-disk-0.raw
write_conf shop local:100/vm-100-disk-0.raw
write_conf mail local:100/vm-100-disk-0.raw
sed -i 's/:01,/:02,/; s/scsi0/virtio0/; $a machine: q35' mail.conf
expect 1 "box.ova: imported" "absent.vmx: not imported" "shop.conf: imported" "mail.conf: imported" "1 of 4" -- \
	import box.ova absent.vmx shop.conf mail.conf --net 'VM Network=br0' --net vmbr0.7=br0 --source-dir local=../storage
for vm in box-sda shop-sda mail-vda; do
	same_data disk.raw $vm
	boots "${vm%-*}"
done
expect 0 "virtual size: 1 GiB" -- qemu-img info -U ../to/box-sdb.qcow2
expect 0 "dev: mptsas1068" "slot = 192" -- monitor box info qtree
expect 0 bc:24:11:00:00:01 "pci id 1af4:1000" "class Ethernet controller, addr 00:12.0" -- monitor shop info qtree
expect 0 "class Ethernet controller, addr 06:12.0" -- monitor mail info qtree
for vm in box shop mail; do
	remove $vm
done

# ---- UEFI: Proxmox's variables come along, and an image with an EFI partition gets that firmware
cp /usr/share/OVMF/OVMF_VARS_4M.ms.fd vm-100-disk-1.raw
truncate -s 4M vm-100-disk-1.raw
printf 'bios: ovmf\nefidisk0: lvm:vm-100-disk-1.raw,efitype=4m,pre-enrolled-keys=1\n' >>mail.conf
expect 0 "UEFI with Secure Boot" -- import mail.conf --net br0 --source-dir local=../storage --no-start
cmp /usr/share/OVMF/OVMF_VARS_4M.ms.fd ../to/mail-nvram.raw
virsh -q start --paused mail
expect 0 "$work/to/mail-nvram.raw" -- monitor mail info block
remove mail
cp disk.raw efi.raw
printf '\x28\x73\x2a\xc1\x1f\xf8\xd2\x11\xba\x4b\x00\xa0\xc9\x3e\xc9\x3b' | dd of=efi.raw bs=1 seek=1024 conv=notrunc status=none
expect 0 "processor, UEFI" -- import efi.raw --memory 64M --dry-run

# ---- disk images
for format in vhdx vdi qed; do
	qemu-img convert -O $format disk.raw image.$format
	expect 0 "processor, BIOS" -- import image.$format --memory 64M --net br0 --bus sata
	same_data disk.raw image-sda
	boots image
	remove image
done
qemu-img convert -O qcow2 -o data_file=data.raw disk.raw image.qcow2
expect 0 -- import image.qcow2 --memory 64M --bus ide
same_data disk.raw image-hda
boots image
expect 1 "is being written to" -- import ../to/image-hda.qcow2 --memory 64M
remove image

# A terminal shows the progress.
expect 0 "disk-vda.qcow2 [####################] 100 %" -- \
	script -qec "vrms vm import ${OPTIONS[*]} disk.raw --memory 64M --no-start" /dev/null
virsh -q undefine disk
rm ../to/disk-vda.qcow2

# ---- failures.  This qemu-img and this qemu-nbd run $HOOK before they copy.
cat >../bin/qemu-img <<END
#!/bin/sh
[ "\$2" != -p ] || eval "\$HOOK"
exec $(command -v qemu-img) "\$@"
END
cat >../bin/qemu-nbd <<END
#!/bin/sh
eval "\$HOOK"
exec $(command -v qemu-nbd) "\$@"
END
chmod +x ../bin/qemu-{img,nbd}
PATH=$work/bin:$PATH
HOOK='echo No space left >&2; exit 1' expect 1 "the disk disk1: No space left" -- import box.ova --net br0
is_clean "a failed copy"
echo >>'a b.vmdk'
tar cf changed.ova box.ovf 'a b.vmdk' box.mf
for file in changed.ova box.ovf; do
	expect 1 "a b.vmdk does not have the checksum" -- import $file --net br0
done
is_clean "a disk with a wrong checksum"

# The base outlasts a failed copy and a failed start, but not a part of a snapshot that was dropped.
qemu-img create -q -f vmdk -b web.vmdk -F vmdk web-000001.vmdk
write web-000001.vmdk 4 4M
FAILS_LATE="qemu-io -c 'write -P 4 4M 32k' ../to/web-sda.qcow2; exit 1"
expect 0 -- import web.vmx --net br0 --base
HOOK=$FAILS_LATE expect 1 "1 of 2 images were copied earlier" -- import web.vmx --net br0
ip link add br1 type bridge
HOOK='ip link delete br1' expect 1 "1 of 2 images were copied earlier" "web is not added" -- import web.vmx --net br1
expect 0 "2 of 2 images were copied earlier" -- import web.vmx --net br0
same_data web-000001.vmdk web-sda
remove web
expect 0 -- import web.vmx --net br0 --base
HOOK=$FAILS_LATE expect 1 -- import web.vmx --net br0
qemu-img create -q -f vmdk -b web.vmdk -F vmdk web-000001.vmdk
expect 0 "cannot be used any more" -- import web.vmx --net br0
same_data web.vmdk web-sda
remove web
is_clean "a second step that was repeated"

HOOK='touch -c disk.raw' expect 1 "is being written to" -- import disk.raw --memory 64M
qemu-img create -q -f vmdk -b web-000001.vmdk -F vmdk later
HOOK='mv later web-000003.vmdk' expect 1 "web-000003.vmdk was made during the copy" -- import web.vmx --net br0
expect 0 "web-000003.vmdk is a snapshot on top of" -- import web.vmx --net br0 --dry-run
is_clean "a source that changed"
if has_landlock; then
	HOOK='cat web.vmx || exit' expect 1 "web.vmx: Permission denied" -- import box.ova --net br0
else
	echo "not checked: this kernel has no Landlock"
fi
for signal in TERM KILL; do
	HOOK='exec tail -f /dev/null' vrms vm import "${OPTIONS[@]}" box.ova --net br0 &
	soon pgrep -x tail
	expect 1 "another import of this VM is running" -- import box.ova --net br0
	kill -$signal $!
	wait $! && fail "the import has ignored SIG$signal"
	[ $signal = KILL ] || is_clean "an interrupted import"
done
HOOK='' expect 0 "cannot be used any more" -- import box.ova --net br0
same_data disk.raw box-sda
remove box
is_clean "the import after a killed one"
[ $failures = 0 ]
