#!/bin/sh
# build-release.sh COMMIT - prints the path of a staged install of that commit, for "vrms-lab up --stage-of".
# The first call builds it without optimization into /var/cache/vrms-lab, which takes about a
# minute.  The stage has the programs that a host runs, and the one in VRMS_ALSO_BUILD, such as vrms-sim.
# Exit status 77 means that there is no git history with this commit.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
[ $# = 1 ] || { echo "usage: build-release.sh COMMIT" >&2; exit 2; }
top=$(cd "$(dirname "$0")/../../.." && pwd)
stage=/var/cache/vrms-lab/release-$1${VRMS_ALSO_BUILD:+-$VRMS_ALSO_BUILD}

# Git must not search for the repository: a tarball may be unpacked inside another one.
in_history() { git --git-dir "$top/.git" "$@"; }

build() { # COMMIT
	in_history archive --output "$work/source.tar" "$1"
	cd "$work"
	tar -xf source.tar
	./autogen.sh
	./configure --prefix=/usr --sysconfdir=/etc --localstatedir=/var --disable-werror \
		--disable-dependency-tracking CFLAGS=-O0
	make -j "$(nproc)" DESTDIR="$work/stage" fencedir=/usr/sbin bin_PROGRAMS="vrms vrms-backup ${VRMS_ALSO_BUILD:-}" \
		install-binPROGRAMS install-sbinPROGRAMS install-fencePROGRAMS install-vrmsagentPROGRAMS \
		install-vrmslibexecPROGRAMS
}

if [ ! -d "$stage" ]; then
	in_history cat-file -e "$1^{commit}" || { echo "SKIP: $top has no git history with the commit $1" >&2; exit 77; }
	umask 022
	unset MAKEFLAGS MFLAGS MAKELEVEL # Those of "make check" would reach the release's make.
	mkdir -p "${stage%/*}"
	work=$(mktemp -d "$stage.XXXXXX")
	trap '[ $? = 0 ] || tail -n 30 "$work/log" >&2; rm -rf "$work"' EXIT
	trap 'exit 1' HUP INT TERM
	build "$1" >"$work/log" 2>&1
	mv -T "$work/stage" "$stage" || [ -d "$stage" ] # Another test may have built it at the same time.
fi
echo "$stage"
