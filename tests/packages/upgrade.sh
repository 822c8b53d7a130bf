#!/bin/bash
# upgrade.sh TARBALL PACKAGE... - a clean Debian 12 with our packages becomes Debian 13 by doc/upgrading.md.
# So does one with the packages of the last release.  upgrade-cluster.sh then runs hosts of both.  Needs root.
# SPDX-License-Identifier: GPL-2.0-or-later
[ -n "${VRMS_OWN_MOUNTS:-}" ] || VRMS_OWN_MOUNTS=yes exec unshare --mount "$0" "$@"
# shellcheck source=tests/packages/lib.sh
. "$(dirname "$0")/lib.sh"

copy=$work/copy
cib=var/lib/pacemaker/cib/cib.xml
commit=$(cat "$top/tests/last-release")
released=/var/cache/vrms-build/release-$commit

build_release() {
	mkdir "$work/release"
	git --git-dir "$top/.git" archive "$commit" | tar -x -C "$work/release"
	(cd "$work/release" && ./autogen.sh && ./configure -q && MAKEFLAGS='' make -s dist)
	"$top/packaging/deb-in-root.sh" 12 "$work"/release/vrms-*.tar.xz "$work/release/deb"
	mv -T "$work/release/deb" "$released"
}

# The function works on $copy, and its changes to $host end up in $work/FUNCTION.
on_a_copy() ( # FUNCTION
	mkdir -p "$copy" "$work/$1" "$work/$1.work"
	mount -t overlay -o "lowerdir=$host,upperdir=$work/$1,workdir=$work/$1.work" copy "$copy"
	trap 'umount "$copy"' EXIT
	echo '<primitive type="fence_vrms_verdict"/><primitive provider="vrms"/>' >"$copy/$cib"
	"$1"
	echo "ok - $1"
)

packages() { inside "$copy" 'dpkg-query --list'; }
upgrade() {
	typed "$copy" upgrading.md#upgrade-from-debian-12-to-13 'apt full-upgrade'
}

changes_nothing_without_our_suite() { # MESSAGE COMMAND...
	local before
	before=$(packages)
	sed -i 's/trixie/bookworm/' "$copy/etc/apt/sources.list.d/vrms.list"
	inside "$copy" "apt-get update"
	refused "$@" | tail -n 8
	[ "$(packages)" = "$before" ] || fail "packages have changed: ${*:2}"
}

change_sources() {
	typed "$copy" upgrading.md#upgrade-from-debian-12-to-13 'find /etc/apt'
}

upgrade_ends_well() {
	local ours="vrms vrms-agents vrmsd vrms-backup vrms-sim vrms-lab"
	echo '# by the admin' >>"$copy/etc/vrms/vrmsd.conf"
	change_sources
	changes_nothing_without_our_suite "Release 'trixie' for 'vrms-agents' was not found" upgrade
	change_sources
	upgrade
	grep '^13\.' "$copy/etc/debian_version"
	[ "$(packages | grep -c '^ii  vrms.*~trixie')" = 6 ] || fail "not all are upgraded: $(packages | grep vrms)"
	# The units move from /lib to /usr/lib, which can lose files (DEP 17).
	prints_nothing inside "$copy" "dpkg --audit; dpkg --verify $ours"
	inside "$copy" "grep 'by the admin' /etc/vrms/vrmsd.conf; vrmsd --test; fence_vrms_scsi -o metadata >/dev/null"
}

from_this_release() {
	change_sources
	changes_nothing_without_our_suite "is not removed, because" inside "$copy" "apt-get full-upgrade"
	upgrade_ends_well
	inside "$copy" "sh lab/node/fetch-remoted.sh /usr/local/sbin"
}

from_the_last_release() {
	cp -R "$released" "$copy/released"
	inside "$copy" "dpkg --auto-deconfigure --install /released/vrms{,-agents,d,-backup,-sim,-lab}_*.deb"
	upgrade_ends_well
}

install_host 12 "$@"
on_a_copy from_this_release
# The lab lays these changes over the /usr of Debian 12, and they also hide what the upgrade has removed.
mv "$work/from_this_release" "$host/debian-13"
inside "$host" "VRMS_LAB_STAGE=installed tests/packages/upgrade-cluster.sh /debian-13"
[ -d "$released" ] || build_release
on_a_copy from_the_last_release
