#!/bin/sh
# build.sh RELEASE TARBALL DIRECTORY - makes what check.sh boots, for Debian 12 or 13.  Needs root.
#   DIRECTORY/new    the packages of the tarball
#   DIRECTORY/old-*  the packages of the last release
#   DIRECTORY/host   a Debian system with all that our packages depend on or recommend, and without them
# apt installs those dependencies here, because that would take hours under emulation.
# Only "new" is made again at each run.  Remove DIRECTORY to get Debian's latest packages.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
[ $# = 3 ] || { echo "usage: build.sh 12|13 TARBALL DIRECTORY" >&2; exit 2; }
release=$1 tarball=$2 directory=$3
top=$(cd "$(dirname "$0")/../.." && pwd)
LAST_RELEASE=$(cat "$top/tests/last-release")
SYSTEM="systemd-sysv udev dbus libpam-systemd linux-image-amd64 apparmor ifupdown bridge-utils iproute2 iputils-ping
	openssh-server procps cron logrotate nfs-common open-iscsi multipath-tools jq"

new_root() { # NAME PACKAGES
	[ ! -d "$directory/$1" ] || return 0
	rm -rf --one-file-system "$directory/unfinished"
	"$top/packaging/root.sh" new "$release" "$directory/unfinished" "$2"
	mv "$directory/unfinished" "$directory/$1"
}
inside() { # ROOT COMMANDS
	"$top/packaging/root.sh" run "$directory/$1" sh -ec "export DEBIAN_FRONTEND=noninteractive; $2" \
		>"$directory/$1.log" 2>&1 </dev/null || { tail -n 30 "$directory/$1.log" >&2; exit 1; }
}
empty_sources() {
	rm -rf "$directory/build/src"
	mkdir "$directory/build/src"
}
build_packages() { # NAME COMMANDS: the commands leave the packages in /src/deb
	inside build "export PATH=/usr/lib/ccache:\$PATH DEB_BUILD_OPTIONS=noautodbgsym; cd /src; $2"
	rm -rf "${directory:?}/$1"
	mkdir "$directory/$1"
	cp "$directory"/build/src/deb/*.deb "$directory/$1"
}

mkdir -p "$directory"
new_root build ccache
inside build "apt-get install -qy --no-install-recommends $("$top/packaging/packages.sh" "$release" build deb | xargs)"

empty_sources
cp "$tarball" "$directory/build/src"
tar -xf "$tarball" -C "$directory/build/src" --strip-components=1 --wildcards '*/packaging'
build_packages new "packaging/deb.sh $(basename "$tarball") deb"

if [ ! -d "$directory/old-$LAST_RELEASE" ]; then
	empty_sources
	git -C "$top" archive --output "$directory/old.tar" "$LAST_RELEASE"
	tar -xf "$directory/old.tar" -C "$directory/build/src"
	build_packages "old-$LAST_RELEASE" "./autogen.sh; ./configure -q; make -s deb"
fi

new_root host "$(echo "$SYSTEM" | xargs)"
rm -rf "$directory/host/root/packages" "$directory/host/root/old-packages"
cp -r "$directory/new" "$directory/host/root/packages"
cp -r "$directory/old-$LAST_RELEASE" "$directory/host/root/old-packages"
inside host "apt-get install -qy \$(apt-get install --simulate --install-recommends \
	/root/packages/vrms_* /root/packages/vrmsd_* /root/packages/vrms-[abs]* | awk '/^Inst / && \$2 !~ /^vrms/ { print \$2 }') \
	--no-install-recommends; apt-get clean"
# The package of sbd enables its unit, which must not happen before the manual's step for sbd.
inside host "apt-get install -qy --no-install-recommends lvm2 '^(fence-agents-)?sbd\$'; systemctl disable sbd; apt-get clean"
