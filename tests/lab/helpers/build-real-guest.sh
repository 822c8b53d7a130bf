#!/bin/bash
# build-real-guest.sh FOLDER: makes small.qcow2 and cloud.qcow2, which real-guest.sh describes, from
# the packages of Debian 12.
# SPDX-License-Identifier: GPL-2.0-or-later
set -euo pipefail
folder=$1
here=$(cd "$(dirname "$0")" && pwd)
work=$folder/work
rm -rf --one-file-system "$work"
mkdir -p "$work"
trap 'rm -rf --one-file-system "$work"' EXIT
trap 'exit 1' HUP INT TERM
cd "$work"

# The kernel is only unpacked, because its installation would build a large initramfs.
fetch_packages() {
	"$here/../../../packaging/root.sh" new 12 "$work/cloud" systemd-sysv dbus udev kmod cloud-init cloud-guest-utils \
		netplan.io openssh-server sudo e2fsprogs qemu-guest-agent tpm2-tools busybox-static systemd-boot-efi
	# shellcheck disable=SC2016 # The shell in the root expands it.
	"$here/../../../packaging/root.sh" run "$work/cloud" sh -ec 'cd /srv; apt-get -qq -o APT::Sandbox::User=root download \
		$(apt-cache depends linux-image-cloud-amd64 | sed -n "s/^ *Depends: //p")'
	dpkg-deb -x cloud/srv/linux-image-*.deb kernel
	rm -r cloud/srv/*.deb cloud/var/lib/apt/lists cloud/var/cache/apt cloud/usr/share/{doc,locale,man}
	version=$(ls kernel/lib/modules)
	mv kernel/lib/modules cloud/usr/lib/
	chroot cloud depmod "$version"
}

copy() { (cd cloud && cp -RL --parents "${@:2}" "../$1"); } # ROOT FILE...

copy_modules() { # ROOT MODULE...
	local files
	mapfile -t files < <(chroot cloud modprobe -S "$version" --show-depends -a "${@:2}" |
		awk '$1 == "insmod" { print "usr" $2 }' | sort -u)
	copy "$1" "${files[@]}"
	(cd cloud && cp --parents usr/lib/modules/*/modules.* "../$1")
}

make_skeleton() { # ROOT
	local name
	mkdir -p "$1"/{usr/{bin,sbin,lib,lib64},dev,proc,sys,run,tmp,mnt,etc,root}
	for name in bin sbin lib lib64; do ln -s "usr/$name" "$1/$name"; done
	copy "$1" usr/bin/busybox
	chroot "$1" /bin/busybox --install -s /bin
	ln -s /bin/busybox "$1/sbin/modprobe"
}

make_initramfs() {
	make_skeleton initramfs
	copy_modules initramfs virtio_pci virtio_blk virtio_scsi sd_mod
	cat >initramfs/init <<'END'
#!/bin/sh
mount -t devtmpfs dev /dev
modprobe -a virtio_pci virtio_blk virtio_scsi sd_mod
until root=$(findfs LABEL=guest); do sleep 0.1; done
mount -t ext4 "$root" /mnt && mount --move /dev /mnt/dev && exec switch_root /mnt /sbin/init
END
	chmod +x initramfs/init
}

make_boot_files() {
	local options='console=ttyS0 quiet no_timer_check cryptomgr.notests mitigations=off memhp_default_state=online'
	mkdir -p boot/EFI/BOOT boot/loader/entries
	(cd initramfs && find . | cpio --quiet -o -H newc) >boot/initrd
	cp kernel/boot/vmlinuz-* boot/vmlinuz
	cp cloud/usr/lib/systemd/boot/efi/systemd-bootx64.efi boot/EFI/BOOT/BOOTX64.EFI
	echo "default vmlinuz initrd=initrd $options" >boot/syslinux.cfg
	printf 'linux /vmlinuz\ninitrd /initrd\noptions %s\n' "$options" >boot/loader/entries/linux.conf
}

make_small_root() {
	local libraries programs=(usr/bin/{udevadm,tpm2} usr/sbin/qemu-ga usr/lib/x86_64-linux-gnu/libtss2-tcti-device.so.0)
	make_skeleton small
	mapfile -t libraries < <(chroot cloud ldd "${programs[@]}" | sed -En 's,.*\s/(usr/)?(\S*) \(.*,usr/\2,p' | sort -u)
	chroot cloud tar -ch "${programs[@]}" "${libraries[@]}" | tar -xC small
	copy small usr/lib/udev/rules.d/{60-persistent-storage,75-net-description,80-drivers,80-net-setup-link}.rules \
		usr/lib/systemd/network/99-default.link etc/{passwd,group,os-release}
	copy_modules small virtio_{net,console,balloon,rng} sr_mod isofs evdev button pvpanic-mmio efivarfs
	echo 'SUBSYSTEM=="cpu", ACTION=="add", ATTR{online}="1"' >small/usr/lib/udev/rules.d/90-processors.rules
	ln -s udevadm small/bin/systemd-udevd
	ln -s /bin/busybox small/sbin/init
	install "$here/real-guest-rc" small/etc/rc
	printf '%s\n' '::sysinit:/etc/rc boot' '::respawn:/etc/rc agent' 'ttyS0::askfirst:-/bin/sh' \
		'::shutdown:/bin/umount -a -r' >small/etc/inittab
	mkdir -p small/etc/acpi/PWRF small/var/{log,run} small/www
	ln -s /etc/rc small/etc/acpi/PWRF/00000080
	ln -s /etc/rc small/sbin/shutdown
}

# The image has no identity yet, and asks no metadata server on the network for one.
prepare_cloud_root() {
	rm cloud/etc/ssh/ssh_host_* cloud/etc/hostname cloud/usr/sbin/policy-rc.d
	: >cloud/etc/machine-id
	: >cloud/etc/resolv.conf
	echo '127.0.0.1 localhost' >cloud/etc/hosts
	printf '%s\n' 'datasource_list: [NoCloud, None]' 'locale: false' 'ssh_genkeytypes: [ed25519]' \
		>cloud/etc/cloud/cloud.cfg.d/99-lab.cfg
	chroot cloud systemctl --quiet enable systemd-networkd
}

make_image() { # ROOT MEBIBYTES
	truncate -s "$2M" "$1.raw"
	printf '2048,31M,ef,*\n,,83\n' | sfdisk -q "$1.raw"
	dd if=/usr/lib/SYSLINUX/mbr.bin of="$1.raw" conv=notrunc status=none
	mformat -i "$1.raw@@1M" -t 31 -h 64 -s 32 -H 2048 ::
	mcopy -s -i "$1.raw@@1M" boot/* ::
	syslinux --offset $((1 << 20)) --install "$1.raw"
	mke2fs -q -t ext4 -b 4096 -L guest -E offset=$((32 << 20)),nodiscard -d "$1" "$1.raw" $(($2 - 32))M
	qemu-img convert -f raw -O qcow2 "$1.raw" "$1.qcow2"
}

fetch_packages
make_initramfs
make_boot_files
make_small_root
prepare_cloud_root
make_image small 96
make_image cloud 768
mv small.qcow2 cloud.qcow2 "$folder"
