#!/bin/sh
# foreign-guest.sh FOLDER IMAGE MODULE...: makes the raw disk IMAGE of a small Linux guest that boots
# from that disk, has only these drivers, and lets Debian's udev name its network card.
#
# FOLDER keeps the downloaded kernel.  The guest's init is foreign-init, which describes the two
# sectors behind the file system.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
folder=$1 image=$2
shift 2
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/stock-kernel.sh
. "$here/../../stock-kernel.sh"
for pair in udevadm:udev syslinux:syslinux mformat:mtools; do
	command -v "${pair%:*}" >/dev/null || missing "${pair%:*}" "${pair#*:}"
done

# with_module NAME: adds the module and those that it depends on.
with_module() (
	file=$(cd "$modules" && find . -name "$(echo "$1" | tr _- '??').ko*")
	[ -n "$file" ] || exit 0 # It is part of the kernel.
	target=$root/lib/modules/${modules##*/}/${file%.xz}
	mkdir -p "${target%/*}"
	xz -dcf "$modules/$file" >"$target"
	for needed in $(tr '\0' '\n' <"$target" | sed -n 's/^depends=//p' | tr , ' '); do
		with_module "$needed"
	done
)
modules=$(find "$folder/kernel" -type d -path '*/lib/modules/*' -prune)
for module in sd_mod "$@"; do
	with_module "$module"
done
"$root/bin/busybox" depmod -b "$root" "${modules##*/}"
echo sd_mod "$@" >"$root/etc/modules"

with_libraries "$(command -v udevadm)" /usr/bin/udevadm
ln -s udevadm "$root/usr/bin/systemd-udevd"
for file in udev/rules.d/75-net-description.rules udev/rules.d/80-net-setup-link.rules \
	systemd/network/99-default.link; do
	install -D -m 644 "/lib/$file" "$root/usr/lib/$file"
done
install "$here/foreign-init" "$root/init"

# The archive is not compressed, because an emulated processor reads faster than it unpacks.
(cd "$root" && find . | cpio --quiet -o -H newc -R 0:0) >"$image.initrd"
rm -f "$image"
truncate -s 48M "$image"
mformat -i "$image" -t 40 -h 64 -s 32 ::
mcopy -i "$image" "$folder"/kernel/boot/vmlinuz-* ::vmlinuz
mcopy -i "$image" "$image.initrd" ::initrd
rm "$image.initrd"
echo "default vmlinuz initrd=initrd console=ttyS0 quiet cryptomgr.notests" | mcopy -i "$image" - ::syslinux.cfg
syslinux --install "$image"
