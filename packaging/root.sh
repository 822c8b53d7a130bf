#!/bin/sh
# root.sh - a clean Debian in a folder, to build and test in.  Needs root.
#   root.sh new RELEASE DIR [PACKAGE...]   RELEASE: 12 or 13
#   root.sh run DIR COMMAND...             what COMMAND starts ends with it
# Packages come from the mirror that this machine's apt uses, or from VRMS_MIRROR.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu

die() { printf 'root.sh: %s\n' "$*" >&2; exit 1; }

own_mirror() {
	# shellcheck disable=SC2016 # apt's own variable
	apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' 'Label: Debian' | head -n 1
}

new() {
	case $1 in
	12) suite=bookworm ;;
	13) suite=trixie ;;
	*) die "'$1' is not 12 or 13" ;;
	esac
	root=$2
	shift 2
	[ -n "${VRMS_MIRROR:-$(own_mirror)}" ] || apt-get update -qq
	mirror=${VRMS_MIRROR:-$(own_mirror)}
	[ -n "$mirror" ] || die "this machine's apt knows no mirror of Debian: set VRMS_MIRROR"
	if ! unshare --mount --pid --fork --kill-child mmdebstrap --mode=root --variant=apt --skip=cleanup/apt/lists \
		--dpkgopt=force-unsafe-io --include="mount $*" "$suite" "$root" "$mirror" >"$root.log" 2>&1 </dev/null; then
		tail -n 20 "$root.log" >&2
		die "mmdebstrap failed; its whole output is in $root.log"
	fi
	tr -d - </proc/sys/kernel/random/uuid >"$root/etc/machine-id" # as a first boot does
	cp /etc/hosts "$root/etc/hosts"
	printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d" # packages start no services
	chmod 755 "$root/usr/sbin/policy-rc.d"
}

# pivot_root, not chroot: the nodes of a lab need a root that is a mount point.
enter() {
	mount --rbind "$1" "$1"
	cd "$1"
	shift
	mount -t proc proc proc
	mount --rbind /sys sys
	mount --rbind /dev dev
	mount -t tmpfs -o mode=755 tmpfs run
	mkdir -m 1777 run/lock # as a boot does; dpkg cannot unpack drbd-utils while /var/lock dangles
	pivot_root . mnt
	cd /
	umount -l /mnt
	# No exec: this shell is pid 1, and reaps orphans.
	env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LANG=C.UTF-8 "$@"
}

[ $# -ge 3 ] || die "usage: root.sh new 12|13 DIR [PACKAGE...] | root.sh run DIR COMMAND..."
action=$1
shift
case $action in
new) new "$@" ;;
run) exec unshare --mount --pid --fork --kill-child "$0" enter "$@" ;;
enter) [ $$ = 1 ] || die "'enter' is a step of 'run'"; enter "$@" ;;
*) die "'$action' is not new or run" ;;
esac
