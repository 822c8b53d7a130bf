#!/bin/sh
# try.sh WHAT RELEASE TARBALL - tries a tarball in a clean Debian 12 or 13.  Needs root.
#   unit       the demo's build with only its own packages, then the unit tests
#   all        the README's two commands and the other lab tests
#   packages   the packages and lintian; in a second root the README's first steps, demo and removal
# With VRMS_KEEP=yes the roots stay, in /var/tmp/vrms-debian.*.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
[ $# = 3 ] || { echo "usage: try.sh unit|all|packages 12|13 TARBALL" >&2; exit 2; }
here=$(dirname "$0") what=$1 release=$2 tarball=$3 jobs=${JOBS:-$(nproc)}
work=$(mktemp -d /var/tmp/vrms-debian.XXXXXX)
[ -n "${VRMS_KEEP:-}" ] || trap 'rm -rf --one-file-system "$work"' EXIT
trap 'exit 130' HUP INT TERM
chmod 755 "$work" # apt downloads as a user of its own

new() { # ROOT PACKAGES: with the sources in /src
	"$here/root.sh" new "$release" "$work/$1" "$2"
	mkdir "$work/$1/src"
	tar -xf "$tarball" -C "$work/$1/src" --strip-components=1
}
inside() { "$here/root.sh" run "$work/$1" env JOBS="$jobs" sh -ec "cd /src; $2"; } # ROOT COMMANDS

case $what in
unit)
	new build "$("$here/packages.sh" "$release" build,demo)"
	configure="../configure -q --disable-dependency-tracking CFLAGS=-O2"
	inside build "mkdir build; cd build; $configure --enable-demo-only; make -s -j$jobs install-demo DESTDIR=/stage"
	inside build "export DEBIAN_FRONTEND=noninteractive
		apt-get install -qy --no-install-recommends \$(packaging/packages.sh $release build unit) </dev/null
		cd build; $configure; make -s -j$jobs check-unit VERBOSE=1"
	;;
all)
	new build ""
	inside build "./autogen.sh demo; ./autogen.sh check; make -s -C build check-lab-rest VERBOSE=1"
	;;
packages)
	new build lintian
	inside build "./autogen.sh deb; lintian --fail-on error,warning build/deb/*.changes"
	new host ""
	rm "$work"/build/src/build/deb/*-dbgsym_*
	mkdir -p "$work/host/src/build/deb"
	cp "$work"/build/src/build/deb/*.deb "$work/host/src/build/deb"
	inside host "export DEBIAN_FRONTEND=noninteractive; apt-get install -qy jq python3
		tests/lab/manual.py show README.md 'apt install' 1 >install; yes | bash -e install
		apt-get install -qy ./build/deb/*.deb </dev/null
		VRMS_LAB_STAGE=installed VRMS_LAB_SHARED=${VRMS_LAB_SHARED:-} tests/lab/setup.sh
		vrms-lab demo; packaging/debian/tests/removal"
	;;
*)
	echo "try.sh: '$what' is not unit, all or packages" >&2
	exit 2
	;;
esac
