#!/bin/bash
# backup-files.sh - single files come out of ext4 on LVM, XFS and NTFS in an incremental restore point.
#
# The file systems are made on the host, so libguestfs boots only for the commands under test.
# SPDX-License-Identifier: GPL-2.0-or-later
set -euo pipefail
tests=$(cd "$(dirname "$0")/.." && pwd)
# shellcheck source=tests/cli/lib.sh
. "$tests/cli/lib.sh"

[ "$(id -u)" = 0 ] || skip "needs root, for a loop device and to become nobody"
needs "guestfish nbdkit mkfs.ext4 mkfs.xfs mkntfs ntfscp ntfs-3g python3 vgcreate depmod qemu-img" \
	"guestfish libguestfs-xfs nbdkit ntfs-3g python3 lvm2"
: "${VRMS_LAB_STAGE:?is not set; run \"make check-lab\"}"
export PATH=$VRMS_LAB_STAGE/usr/bin:$PATH VRMS_LIBEXECDIR=$VRMS_LAB_STAGE/usr/libexec/vrms
work=$(mktemp -d /var/tmp/backup-files.XXXXXX)
loop=
trap '[ -z "$loop" ] || losetup -d "$loop"; ! mountpoint -q "$work/d" || umount "$work/d"; rm -rf "$work"' EXIT
chmod 711 "$work"
cd "$work"
umask 022
export VRMS_BACKUP_REPOSITORY=$work/repository VRMS_BACKUP_KEY_FILE=$work/key VRMS_STATEDIR=$work/state

# The appliance gets Debian's kernel, which is downloaded and not installed, with the modules that it needs.
prepare_appliance() {
	local folder=/var/cache/vrms-lab/san version
	# shellcheck source=/dev/null
	(. "$tests/stock-kernel.sh")
	version=$(find "$folder/kernel/boot" -name 'vmlinuz-*' -printf %f)
	version=${version#vmlinuz-}
	install -m 644 "$folder/kernel/boot/vmlinuz-$version" vmlinuz
	mkdir -p "lib/modules/$version"
	(cd "$(find "$folder/kernel" -type d -path "*/modules/$version")" &&
		cp -r --parents modules.* kernel/{arch,block,crypto,lib} kernel/fs/{ext4,jbd2,mbcache.ko*,xfs,fuse} \
			kernel/drivers/{char,md,virtio} kernel/drivers/scsi/{scsi_,sd_mod,virtio}* "$work/lib/modules/$version")
	depmod -b "$work" "$version"
	mkdir -p /lib/modules # supermin fails on a machine without it
	install -d -o nobody cache
	export SUPERMIN_KERNEL=$work/vmlinuz SUPERMIN_KERNEL_VERSION=$version SUPERMIN_MODULES=$work/lib/modules/$version
	export LIBGUESTFS_CACHEDIR=$work/cache LIBGUESTFS_BACKEND_SETTINGS=force_tcg
}

# The first logical volume begins at 1 MiB, where mkfs.ext4 can write it without device-mapper.
make_volume_group() {
	truncate -s 40M vda.raw
	loop=$(losetup --find --show vda.raw) || skip "no loop device"
	local alone=(--devices "$loop" --driverloaded n --autobackup n --quiet --quiet)
	vgcreate "${alone[@]}" guest "$loop"
	lvcreate "${alone[@]}" --activate n --zero n --size 32M --name root guest
	losetup -d "$loop"
	loop=
}

odd_name=$'!a "b" | c\\ \xe4\n\e[2J'
make_root_tree() {
	mkdir -p root/{bin,etc/app,srv,windows,lost}
	printf '%s\n' '/dev/guest/root / ext4 defaults 0 1' 'LABEL=srv /srv xfs defaults 0 2' \
		'LABEL=windows /windows ntfs defaults 0 2' '/dev/sdz1 /lost ext4 defaults 0 2' >root/etc/fstab
	echo odd >"root/etc/$odd_name"
	install -m 4755 /dev/null root/etc/app/program
	mknod root/etc/app/disk b 8 0
	ln -s /etc/passwd root/etc/app/link
	ln -s /etc/app root/etc/shortcut
	touch root/etc/app/data
	ln root/etc/app/data root/etc/app/second-name
	chown 1234:4321 root/etc/app/data
	chmod 640 root/etc/app/data
}

# Makes the three file systems with new random files.
make_disks() {
	head -c 300001 /dev/urandom >root/etc/app/data
	touch -d 2020-02-02 root/etc/app/data
	head -c 200002 /dev/urandom >on-xfs
	head -c 100003 /dev/urandom >on-ntfs
	mkfs.ext4 -q -F -d root -E offset=1048576,nodiscard vda.raw 32M
	rm -f vdb.raw vdc.raw
	truncate -s 300M vdb.raw
	printf '%s\n' /dev/null '0 0' 'd--755 0 0' "data ---600 77 88 $work/on-xfs" '$' >prototype
	mkfs.xfs -q -L srv -p prototype vdb.raw
	truncate -s 16M vdc.raw
	mkntfs -q -F -Q -L windows vdc.raw 2>/dev/null
	ntfscp -q vdc.raw on-ntfs Report.doc
}

# Writes what has changed into the VM's images, whose bitmaps record it, and takes a backup.
take() {
	for disk in vda vdb vdc; do
		[ -e $disk.qcow2 ] || qemu-img create -q -f qcow2 $disk.qcow2 "$(stat -c %s $disk.raw)"
		qemu-img create -q -f qcow2 -b $disk.raw -F raw changes.qcow2
		qemu-img rebase -b $disk.qcow2 -F qcow2 changes.qcow2
		qemu-img commit -q changes.qcow2
	done
	vrms-backup take vm --image vda=vda.qcow2 --image vdb=vdb.qcow2 --image vdc=vdc.qcow2
}

export LVM_SUPPRESS_FD_WARNINGS=1
prepare_appliance
make_volume_group
make_root_tree
(umask 077 && echo secret >key)
vrms-backup init --encrypt
make_disks
take
make_disks
expect 0 "vda: incremental" "vdb: incremental" "vdc: incremental" -- take

echo "mistakes are reported before libguestfs boots"
mkdir bin
ln -s "$(command -v vrms-backup)" "$(command -v env)" "$(command -v setpriv)" "$(command -v rm)" bin
expect 1 "Debian packages: guestfish" -- env PATH="$work/bin" vrms-backup files vm
expect 1 "begins with '/'" -- vrms-backup files vm 'C:\Users'
expect 1 "has no '..'" -- vrms-backup extract vm /etc/../.. --output got
expect 1 "either --output DIR or --tar FILE" -- vrms-backup extract vm /etc
expect 1 "is not empty" -- vrms-backup extract vm /etc --output root
expect 1 "File exists" -- vrms-backup extract vm /etc --tar key

echo "files of all three file systems are equal to their originals, and libguestfs is not root"
printf '#!/bin/sh\nid -un >%s/cache/user\nexec %s\n' "$work" "$(command -v guestfish)" >bin/guestfish
chmod +x bin/guestfish
expect 0 "vm@2: 7 files" "left out: 1" "'/lost' is left out" -- env PATH="$work/bin:$PATH" \
	vrms-backup extract vm@2 /etc/shortcut "/etc/$odd_name" /srv/data /windows/Report.doc --output got
[ "$(cat cache/user)" = nobody ] || fail "guestfish ran as $(cat cache/user)"
cmp got/etc/shortcut/data root/etc/app/data
cmp got/etc/shortcut/second-name root/etc/app/data
cmp "got/etc/$odd_name" "root/etc/$odd_name"
cmp got/srv/data on-xfs
cmp got/windows/Report.doc on-ntfs
facts=$(stat -c '%a %u:%g %h' got got/etc/shortcut/{data,program} got/srv/data | xargs)
[ "$facts" = "700 0:0 5 640 1234:4321 2 755 0:0 1 600 77:88 1" ] || fail "modes, owners and links: $facts"
[ "$(date -r got/etc/shortcut/data +%F)" = 2020-02-02 ] || fail "the date is lost"
[ "$(readlink got/etc/shortcut/link)" = /etc/passwd ] || fail "the link is lost"
[ ! -e got/etc/shortcut/disk ] || fail "a device came out"

[ "$failures" = 0 ] || exit 1

echo "a file system that cannot be mounted does not come out as an empty directory"
expect 1 "cannot copy" "cannot be mounted" -- vrms-backup extract vm@2 /lost --output got-lost

echo "the file systems are listed with their mount points"
vrms-backup files vm | tee listed
for row in '/dev/guest/root ext4 /' '/dev/sdb xfs /srv' '/dev/sdc ntfs /windows'; do
	grep -qxF "$row" <(tr -s ' ' <listed) || fail "no row '$row'"
done

echo "a directory of one file system is listed, without the guest's escape sequences"
expect 0 " fstab" "shortcut -> /etc/app" "?[2J" -- vrms-backup files vm /etc --filesystem /dev/guest/root

# Fills the NTFS at d/ as a Windows file server would.  The layouts are those of [MS-FSCC] 2.1.2 and [MS-EFSR] 2.2.2.1.
fill_share() {
	mkdir -p d/Share/{Cloud,Junction} $'d/Share/Drive\e' d/Users/Public
	echo plain | tee d/Share/{Cloud/In,Dedup,Wof,Тайна2,"$long_name"} d/Users/Public/a >d/Last
	head -c 1024 /dev/zero | tee d/Secret d/Share/Zeros >'d/Share/Тайна*'
	python3 - <<-'END'
		import os, struct
		def reparse(path, tag, data=bytes(64)):
		    os.setxattr("d/Share/" + path, "system.ntfs_reparse_data", struct.pack("<IH2x", tag, len(data)) + data)
		for path, tag in ("Dedup", 0x80000013), ("Wof", 0x80000017), ("Cloud", 0x9000701a):
		    reparse(path, tag)
		for path, target in ("Junction", r"\??\C:\Users"), ("Drive\x1b", r"\??\D:\Data"):
		    name = target.encode("utf-16-le")
		    reparse(path, 0xa0000003, struct.pack("<4H", 0, len(name), len(name) + 2, 0) + name + bytes(4))
		for path in "d/Secret", "d/Share/Тайна*":
		    os.truncate(path, 1026)
		    os.setxattr(path, "system.ntfs_efsinfo", struct.pack("<I", 128) + bytes(124))
	END
}

echo "what only Windows can read is named, and all the rest comes out"
long_name=$(printf 'договор %.0s' {1..18})
truncate -s 16M share.raw
mkntfs -q -F -Q share.raw 2>/dev/null
mkdir d
ntfs-3g -o no_detach,efs_raw share.raw d >mounter.log 2>&1 &
soon mountpoint d
fill_share
umount d
wait $!
vrms-backup take windows --image vda=share.raw
expect 1 "copy /Share/Dedup: only Windows" "copy /Share/Wof: only Windows" "copy /Share/Cloud: only Windows" \
	"copy /Share/Drive?: it is a link to 'D:/Data'" "copy /Share/$long_name: " \
	"copy /Share/Тайна*: it is encrypted" "copy /Secret: it is encrypted" \
	"copy /Share/Cloud/In: '/Share/Cloud': only Windows" "name its target '/Users'" "4 files" "damaged in it: 9" -- \
	vrms-backup extract windows /Share /Secret /Share/Cloud/In /Share/Junction/Public /Last --output share
listed=$(find share ! -type d -printf '%P %l\n' | LC_ALL=C sort | xargs)
[ "$listed" = "Last Share/Junction /Users Share/Zeros Share/Тайна2" ] || fail "the output has: $listed"
prints_nothing ls repository/locks
[ "$failures" = 0 ]
