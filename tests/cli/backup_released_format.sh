#!/bin/sh
# Small repositories of each kind, written by the first release, open whole: every disk is what it
# was, they can be verified, repaired and pruned, and go on. In the archive each has its sums:
# "POINT DISK SHA256".
#
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

backup=${VRMS_BACKUP:-./vrms-backup}
needs "xz tar sha256sum" "xz-utils tar coreutils"
work=$(mktemp -d "${TMPDIR:-/tmp}/backup-old.XXXXXX")
trap 'rm -rf "$work"' EXIT
tar xJf "${srcdir:-.}/tests/cli/repositories.tar.xz" -C "$work"
chmod 600 "$work/key"

whole() { # REPOSITORY SUMS: every disk gives back its content
	number=0
	while read -r vm point disk sum; do
		number=$((number + 1))
		"$backup" restore --repository "$1" "$vm $point" --disk "$disk=$work/disk" --format raw --overwrite \
			>"$work/out" 2>&1 || fail "$1: $vm $point: $(cat "$work/out")"
		[ "$(sha256sum <"$work/disk")" = "$sum  -" ] || fail "$1: $disk of $vm $point differs"
	done <"$2"
	[ $number -ge 6 ] || fail "$1: only $number disks"
}
run() { "$backup" "$@" >"$work/out" 2>&1 || fail "$*: $(cat "$work/out")"; }

head -c 70001 /dev/urandom >"$work/new.raw"
for kind in plain fast bare encrypted; do
	unset VRMS_BACKUP_KEY_FILE
	if [ $kind = encrypted ]; then
		export VRMS_BACKUP_KEY_FILE="$work/key"
	fi
	repository=$work/$kind/repository
	whole "$repository" "$work/$kind/sums"
	run verify --repository "$repository"
	run take "vm 1" --repository "$repository" --image "vdb=$work/new.raw"
	run repair --repository "$repository"
	run prune --repository "$repository" --keep-last 4 --min-live 99
	whole "$repository" "$work/$kind/sums"
	run check --repository "$repository"
done
echo "every disk is what it was"
