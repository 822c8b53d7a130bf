#!/bin/bash
# A disk costs no more requests and bytes in a copy of 50 TiB than its own packs explain, and is read even if the hints fail.
#
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
. "${srcdir:-.}/tests/cli/lib.sh"
. "${srcdir:-.}/tests/cli/large_copy_lib.sh"
needs "python3 nbdkit nbdcopy" "python3 nbdkit libnbd-bin"
if ldd ./backup/nbdkit-vrms-backup-plugin.so | grep -q 'libasan\|libubsan'; then
	skip "the plugin was built with sanitizers"
fi

backup=${VRMS_BACKUP:-./vrms-backup}
work=$(mktemp -d "${TMPDIR:-/tmp}/backup-large.XXXXXX")
server_pid=
trap 'large_stop; [ -z "$server_pid" ] || kill "$server_pid"; rm -rf "$work"' EXIT
export VRMS_BACKUP_CONFIG=$work/backup.conf VRMS_LIBEXECDIR=$PWD/backup TMPDIR=$work LIBVIRT_DEFAULT_URI=test:///default
: >"$VRMS_BACKUP_CONFIG"

# The second point has replaced every other 256 KiB, so it needs only half of the first pack.
"$backup" init -r "$work/repository" >/dev/null
head -c 16M /dev/urandom >"$work/disk"
"$backup" take vm -r "$work/repository" --image "vda=$work/disk" >/dev/null
for place in $(seq 0 2 63); do
	dd if=/dev/urandom of="$work/disk" bs=256k seek="$place" count=1 conv=notrunc status=none
done
"$backup" take vm -r "$work/repository" --image "vda=$work/disk" >/dev/null

restore() { "$backup" restore vm -r large --disk "vda=$work/back" --overwrite "$@"; }
restores() {
	rm -f "$work/back"
	restore --format raw >/dev/null
	cmp "$work/disk" "$work/back"
}
serves() {
	"$backup" serve vm -r large --socket "$work/nbd" >/dev/null &
	server_pid=$!
	soon nbdinfo --size "nbd+unix:///vda?socket=$work/nbd"
	nbdcopy "nbd+unix:///vda?socket=$work/nbd" - | cmp - "$work/disk"
	kill "$server_pid"
	wait "$server_pid"
	server_pid=
	rm -f "$work/nbd"
}
at_most() { # WHAT NUMBER LIMIT
	echo "$1: $2 (at most $3)"
	[ "$2" -le "$3" ] || fail "too many $1"
}

large_start $((50 << 10))
restores
at_most "KiB of the state and its list" "$(large_kib '(state|list)-')" 900
at_most "KiB of the index" "$(large_kib '(index|pieces)/')" 1500
# The first blocks of each pack are looked up in eleven files.  All 256 blocks would take 5888 requests.
at_most "requests for the index" "$(large_requests '(index|pieces)/')" 600

large_count
serves
at_most "KiB of packs for a served disk" "$(large_kib packs/)" $((16384 * 13 / 10))

for fault in version-1 small-pieces; do
	large_start 2 --fault "$fault"
	restores
	expect 0 '"packs": 12' -- "$backup" stats -r large --json
done
# The points of all VMs are read at once, and come in order.
for vm in a b c; do
	"$backup" take "$vm" -r "$work/repository" --image "vda=$work/disk" >/dev/null
done
large_start 2
"$backup" list -r large --json | cmp - <("$backup" list -r "$work/repository" --json)

for fault in no-index bad-index; do
	large_start 2 --fault "$fault"
	restores
	serves
done

large_start 1024 --fault wrong-page
refused "its list of files is damaged" restore --salvage
lacks zeros cat "$work/out" || fail "a damaged list counts as damage of the disk"
[ "$failures" = 0 ]
