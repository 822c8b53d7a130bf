#!/bin/sh
# deb.sh TARBALL DIR - builds the packages for this release of Debian into DIR.
# Environment: JOBS, and what dpkg-buildpackage(1) reads.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
unset MAKEFLAGS MAKELEVEL MFLAGS # of "make deb"
[ $# = 2 ] || { echo "usage: deb.sh TARBALL DIR" >&2; exit 2; }
command -v dh >/dev/null || { echo 'deb.sh: debhelper is missing; "./autogen.sh deb" installs it' >&2; exit 1; }
name=$(basename "$1" .tar.xz)
version=${name#vrms-}
# shellcheck source=/dev/null
. /etc/os-release

mkdir -p "$2"
rm -rf "${2:?}/$name" "$2"/*vrms*_*
cp "$1" "$2/vrms_$version.orig.tar.xz"
tar -xf "$1" -C "$2"
cd "$2/$name"
cp -R packaging/debian debian
needs=$(packaging/packages.sh "${VERSION_ID:-}" build deb |
	grep -vxE 'make|gcc|libc6-dev|binutils|build-essential|debhelper' | paste -sd,)
sed -i "s/@BUILD_DEPENDS@/$needs/" debian/control
# The epoch: Debian has an unrelated package "vrms" 1.33, which apt would take for an upgrade.
cat >debian/changelog <<END
vrms (1:$version-1~${VERSION_CODENAME}1) $VERSION_CODENAME; urgency=medium

  * Built from $name.tar.xz.

 -- $(sed -n 's/^Maintainer: //p' debian/control)  $(date -R -d "@${SOURCE_DATE_EPOCH:-$(date +%s)}")
END
dpkg-buildpackage --no-sign --no-pre-clean --build=full --jobs-try="${JOBS:-auto}"
cd ..
rm -rf "$name"
ls "$PWD"/*.deb
