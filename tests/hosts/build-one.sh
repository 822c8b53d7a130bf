#!/bin/sh
# build-one.sh RELEASE PRODUCT DIRECTORY - makes what check.sh boots as one host, for Debian 12 or 13.  Needs root.
# PRODUCT is a stage that was built for that release, or a tarball, which is then built in a clean root.
#   DIRECTORY/host    a Debian system without VRMS, which is made again only when its list of packages changes
#   DIRECTORY/stage   the files of VRMS
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
[ $# = 3 ] || { echo "usage: build-one.sh 12|13 STAGE|TARBALL DIRECTORY" >&2; exit 2; }
release=$1 product=$2 directory=$3
top=$(cd "$(dirname "$0")/../.." && pwd)
SYSTEM="systemd-sysv udev dbus libpam-systemd linux-image-cloud-amd64 zstd apparmor ifupdown bridge-utils iproute2 procps
	openssh-server nfs-common open-iscsi multipath-tools lvm2 exim4-daemon-light corosync pacemaker pacemaker-cli-utils
	libvirt-daemon-system libvirt-clients qemu-system-x86 qemu-utils ovmf swtpm-tools nbdkit
	libarchive13 libcurl3-gnutls libiscsi7 libjansson4 libnbd0 libncursesw6"

[ "$(id -u)" = 0 ] || { echo "SKIP: only root can make a Debian system"; exit 77; }
command -v mmdebstrap >/dev/null || { echo "SKIP: mmdebstrap is missing"; exit 77; }
umask 022
mkdir -p "$directory"
if [ ! -d "$directory/host" ] || ! echo "$SYSTEM" | cmp -s - "$directory/host.packages"; then
	rm -rf --one-file-system "$directory/host" "$directory/host.packages"
	"$top/packaging/root.sh" new "$release" "$directory/host" "$(echo "$SYSTEM" | xargs)"
	echo "$SYSTEM" >"$directory/host.packages"
fi

rm -rf "$directory/stage"
if [ -d "$product" ]; then
	cp -R --preserve=mode "$product/." "$directory/stage"
	# This is the admin's file, to which the script of the package vrms-agents adds its lines.
	rm -rf "$directory/stage/etc/apparmor.d/local"
	install -D -m 644 "$(find "$product/" -name vrmsd.conf.example)" "$directory/stage/usr/share/vrms/vrmsd.conf"
else
	# A build without optimization and debugging information takes half the time.
	DEB_BUILD_OPTIONS='noopt nostrip noautodbgsym' DEB_CFLAGS_STRIP=-g \
		"$top/packaging/deb-in-root.sh" "$release" "$product" "$directory/deb" >"$directory/deb.log" 2>&1 ||
		{ tail -n 30 "$directory/deb.log" >&2; exit 1; }
	for package in "$directory"/deb/*.deb; do
		dpkg-deb --extract "$package" "$directory/stage"
	done
fi
