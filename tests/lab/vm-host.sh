#!/bin/bash
# vm-host.sh - the agent of VMs on a host as Debian sets it up: snapshots and saved memory as libvirt
# really makes them, and a guest with which KVM cannot go on.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/lone-host.sh
. "$(dirname "$0")/helpers/lone-host.sh"

program=$(find "$VRMS_LAB_STAGE" -path '*/ocf/resource.d/vrms/VirtualMachine')
agent() { # ACTION [PARAM=VALUE]...
	local params=(config="$work/web.xml" hypervisor=qemu:///system CRM_meta_timeout=120000
		autoset_utilization_{cpu,hv_memory,host_memory}"=false" "${@:2}")
	env OCF_ROOT=/usr/lib/ocf OCF_RESOURCE_INSTANCE=web HA_RSCTMP="$work/notes" "${params[@]/#/OCF_RESKEY_}" \
		"$program" "$1"
}
describe() { # TYPE DISK-TYPE SOURCE FORMAT
	cat >web.xml <<-END
		<domain type='$1'><name>web</name><uuid>99000000-0000-4000-9000-000000000001</uuid>
		<memory unit='MiB'>16</memory><os><type arch='x86_64' machine='pc'>hvm</type></os><devices>
		<disk type='$2'><driver name='qemu' type='$4'/><source $3/><target dev='hda'/></disk></devices></domain>
	END
}
is() { virsh domstate web --reason | grep -F "$1"; }
snapshot() { # OVERLAY
	virsh -q snapshot-create-as web --disk-only --no-metadata --diskspec "hda,file=$work/$1"
	expect 0 -- agent monitor
}
mkdir notes near far saved

# The host dies before any stop: the monitor alone has seen the snapshot.
refuses_the_image_below() { # DISK-TYPE SOURCE
	echo "a snapshot in another folder, above a $1"
	describe qemu "$1" "$2" qcow2
	expect 0 -- agent start
	expect 0 -- agent monitor
	snapshot far/monday
	virsh -q destroy web
	qemu-io -c 'write -q 0 4k' far/monday
	expect 1 "below the snapshot $work/far/monday" -- agent start
	rm far/monday
	expect 0 -- agent start
	expect 0 -- agent stop force_stop=true
	prints_nothing find . -name '*.vrms-overlay'
}
# The guest is idle, so the overlay stays newer than its image.
starts_after_a_merge() { # OVERLAY
	echo "the merged snapshot $1 is left behind"
	expect 0 -- agent start
	snapshot "$1"
	virsh -q blockcommit web hda --active --pivot --wait
	touch "$1"
	expect 0 -- agent monitor
	virsh -q destroy web
	expect 0 -- agent start
	expect 0 -- agent stop force_stop=true
	rm "$1"
}
qemu-img create -q -f qcow2 near/web 8M
refuses_the_image_below file "file='$work/near/web'"
starts_after_a_merge near/monday

echo "a block pull leaves the data in the overlay"
expect 0 -- agent start
snapshot far/monday
virsh -q blockpull web hda --wait
expect 0 -- agent stop force_stop=true
expect 1 "below the snapshot $work/far/monday" -- agent start
rm far/monday

echo "the lower of two snapshots is merged just before the host dies"
expect 0 -- agent start
snapshot far/monday
snapshot far/tuesday
virsh -q blockcommit web hda --top "$work/far/monday" --wait
rm far/monday
virsh -q destroy web
expect 1 "below the snapshot $work/far/tuesday" -- agent start

echo "the overlay that the definition names is merged"
describe qemu file "file='$work/far/tuesday'" qcow2
expect 0 -- agent start
virsh -q blockcommit web hda --active --pivot --wait
expect 0 -- agent monitor
snapshot far/wednesday
expect 0 -- agent stop force_stop=true
expect 1 "has since run on its backing image $work/near/web" -- agent start
describe qemu file "file='$work/near/web'" qcow2
expect 1 "below the snapshot $work/far/wednesday" -- agent start
rm far/wednesday

echo "a new overlay has that name, and is merged and deleted with its links"
qemu-img create -q -f qcow2 -b "$work/near/web" -F qcow2 far/tuesday
describe qemu file "file='$work/far/tuesday'" qcow2
expect 0 -- agent start
virsh -q blockcommit web hda --active --pivot --wait
rm far/*
expect 0 -- agent stop force_stop=true
describe qemu file "file='$work/near/web'" qcow2
expect 0 -- agent start

echo "a snapshot beside its image is discarded with its link"
snapshot near/monday
expect 0 -- agent stop force_stop=true
rm near/monday*
expect 0 -- agent start
expect 0 -- agent stop force_stop=true

virsh -q pool-create-as near dir --target "$work/near"
refuses_the_image_below volume "pool='near' volume='web'"
starts_after_a_merge far/monday
cp near/web lun
truncate -s 16M lun
loop=$(losetup --find --show lun)
exec 7<"$loop"
losetup --detach "$loop" # when this script ends
cp -a "$loop" /run/lun   # libvirt changes its owner
refuses_the_image_below block "dev='/run/lun'"

echo "saved memory outlives a backup, and no write to the disk"
describe qemu file "file='$work/near/web'" qcow2
vrms-backup init
expect 0 -- agent start
expect 0 -- agent stop snapshot="$work/saved"
virsh -q define web.xml
expect 0 -- vrms-backup take web
expect 0 vrms- -- qemu-img info near/web
expect 0 -- agent start snapshot="$work/saved"
expect 0 -- is restored
expect 0 -- agent stop snapshot="$work/saved"
qemu-io -c 'write -q 0 4k' near/web
expect 0 -- agent start snapshot="$work/saved"
expect 0 -- is booted
virsh -q blockcopy web hda "$work/far/copy" --wait --pivot
HA_logfile=$work/log agent monitor
grep -q "libvirt has hda on $work/far/copy" log || fail "no word of the copy in: $(cat log)"
expect 0 -- agent stop force_stop=true
expect 1 "has moved to $work/far/copy" -- agent start

echo "the disk is copied back, and only the stop sees that"
describe qemu file "file='$work/far/copy'" qcow2
expect 0 -- agent start
virsh -q blockcopy web hda "$work/near/web" --reuse-external --format qcow2 --transient-job --wait --pivot
expect 0 -- agent stop force_stop=true
expect 1 "has moved to $work/near/web" -- agent start
describe qemu file "file='$work/near/web'" qcow2
expect 0 -- agent start
expect 0 -- agent stop force_stop=true
[ "$failures" = 0 ] || exit 1

echo "a guest jumps to where no memory is"
umount /dev/kvm || { echo "SKIP: the error of KVM: there is no /dev/kvm"; exit 0; }
cp -a /dev/kvm /run/kvm
chmod 666 /run/kvm
mount --bind /run/kvm /dev/kvm
cat >boot.s <<'END'
	.code16
	lgdt 0x7c00 + table
	mov %cr0, %eax
	or $1, %al
	mov %eax, %cr0
	ljmpl $8, $0xe0000000
table:	.word 15
	.long 0x7c00 + table
	.word 0
	.quad 0x00cf9a000000ffff
	.org 510
	.word 0xaa55
END
as --32 boot.s -o boot.o
ld -m elf_i386 -Ttext 0 -e 0 --oformat binary boot.o -o boot
truncate -s 1M boot
describe kvm file "file='$work/boot'" raw
if ! virsh -q create web.xml 2>why; then
	grep -iE 'kvm|MSR' why || fail "$(cat why)"
	echo "SKIP: the error of KVM: KVM starts no guest here"
	exit 0
fi
soon is paused
expect 1 "internal error of KVM" -- agent monitor
expect 0 -- agent stop
[ "$failures" = 0 ]
