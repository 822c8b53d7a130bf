#!/bin/sh
# try.sh WHAT RELEASE TARBALL - tries a tarball in a clean Debian 12 or 13.  Needs root.
#   ci         the demo's build with only its own packages, the unit tests under the sanitizers, the
#              packages, the README's steps on a cluster that runs them, and their removal.
#              With VRMS_CI_HALF=1 it ends before the packages, and with 2 it begins with them.
#   all        the README's two commands and the other lab tests
#   packages   the packages and lintian; in a second root the README's first steps, demo and removal
# With VRMS_KEEP=yes the roots stay, in /var/tmp/vrms-debian.*.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
[ $# = 3 ] || { echo "usage: try.sh ci|all|packages 12|13 TARBALL" >&2; exit 2; }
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
inside() { "$here/root.sh" run "$work/$1" env JOBS="$jobs" DEBIAN_FRONTEND=noninteractive sh -ec "cd /src; $2"; } # ROOT COMMANDS

# The README's first step installs the packages in ROOT/src/build/deb.  The lab needs the others too.
install_packages() { # ROOT
	inside "$1" "apt-get install -qy --no-install-recommends jq python3 </dev/null
		tests/lab/manual.py show README.md 'apt install' 1 >install; yes | bash -e install
		apt-get install -qy ./build/deb/*.deb </dev/null"
}

# Both builds of "ci" do without optimization and debugging information, which halves their time.  The sanitizers
# make the random histories ten times slower, so they get fewer of them.
try_sanitizers() {
	configure="../configure -q --disable-dependency-tracking --enable-werror --enable-sanitize CFLAGS=-O0"
	inside build "mkdir build-unit; cd build-unit; $configure --enable-demo-only; make -s -j$jobs install-demo DESTDIR=/stage"
	inside build "apt-get install -qy --no-install-recommends \$(packaging/packages.sh $release build unit deb demo) </dev/null
		cd build-unit; $configure; VRMS_HISTORIES=1 VRMS_PROPERTY_TIMES=0.1 make -s -j$((jobs + 1)) check-unit VERBOSE=1"
	results="\$(find build-unit -name '*.trs')"
}
try_packages() {
	inside build "apt-get install -qy --no-install-recommends \$(packaging/packages.sh $release build unit deb demo) </dev/null
		DEB_BUILD_OPTIONS='noopt nostrip noautodbgsym' DEB_CFLAGS_STRIP=-g ./autogen.sh deb"
	# The root has the programs of a cluster already, and the recommended packages would take minutes.
	echo 'APT::Install-Recommends "false";' >"$work/build/etc/apt/apt.conf.d/no-recommends"
	install_packages build
	inside build "VRMS_LAB_STAGE=installed tests/lab/schedule.py readme; packaging/debian/tests/removal"
	results="tests/lab/readme $results"
}

case $what in
ci)
	new build "$("$here/packages.sh" "$release" build,demo)"
	results=
	[ "${VRMS_CI_HALF:-}" = 2 ] || try_sanitizers
	[ "${VRMS_CI_HALF:-}" = 1 ] || try_packages
	inside build "tests/summary.sh $results"
	;;
all)
	new build ""
	inside build "./autogen.sh demo; ./autogen.sh check; ./autogen.sh deps ci
		make -s -C build check-lab LAB_ROWS=always; cd build; ../tests/summary.sh \$(find tests -name '*.trs')"
	;;
packages)
	new build lintian
	inside build "./autogen.sh deb; lintian --fail-on error,warning build/deb/*.changes"
	new host ""
	rm "$work"/build/src/build/deb/*-dbgsym_*
	mkdir -p "$work/host/src/build/deb"
	cp "$work"/build/src/build/deb/*.deb "$work/host/src/build/deb"
	install_packages host
	inside host "VRMS_LAB_STAGE=installed tests/lab/schedule.py readme setup.walk
		vrms-lab demo; packaging/debian/tests/removal; tests/summary.sh tests/lab/*.trs"
	;;
*)
	echo "try.sh: '$what' is not ci, all or packages" >&2
	exit 2
	;;
esac
