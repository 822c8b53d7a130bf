#!/bin/bash
# backup_large_copy.sh - what one disk costs in generated copies of 1, 10 and 50 TiB whose server is 80 ms away.
#
# The small disk has 16 MiB.  The large one has 512 MiB, and 30 incrementals have each changed 1 % of it, so it lies in
# over 30 packs.  Both hold random data.  tests/fakes/large_copy.py says what the rest of a copy consists of.
# Environment: SIZES in TiB ("1 10 50"), DELAY_MS (80).
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
srcdir=$(dirname "$0")/../..
. "$srcdir/tests/cli/lib.sh"
. "$srcdir/tests/cli/s3_lib.sh"
. "$srcdir/tests/cli/large_copy_lib.sh"
needs "python3 nbdkit qemu-img qemu-io" "python3 nbdkit qemu-utils"

backup=${VRMS_BACKUP:-./vrms-backup}
work=$(mktemp -d /var/tmp/bench-large.XXXXXX)
server_pid=
trap 'large_stop; [ -z "$server_pid" ] || kill "$server_pid"; rm -rf "$work"' EXIT
trap 'exit 1' INT TERM
export VRMS_BACKUP_CONFIG=$work/backup.conf VRMS_LIBEXECDIR=${VRMS_LIBEXECDIR:-$PWD/backup} LIBVIRT_DEFAULT_URI=test:///default
: >"$VRMS_BACKUP_CONFIG"

"$backup" init -r "$work/repository" >/dev/null
s3_aged_disk "$work/large" 512 "$backup" take large -r "$work/repository" --image "vda=qcow2:$work/large"
head -c 16M /dev/urandom >"$work/small"
"$backup" take small -r "$work/repository" --image "vda=$work/small" >/dev/null
declare -A mib=([small]=16 [large]=512) first_limit_ms memory_limit_kib

now_ms() { date +%s%3N; }

# Both set first_ms, whole_ms and memory_kib.  The first byte of a restore is the first answer from a pack of blocks.
by_restore() {
	python3 -c 'import resource, subprocess, sys
subprocess.run(sys.argv[1:], check=True, stdout=subprocess.DEVNULL)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)' \
		"$backup" restore "$1" -r large --format raw --disk "vda=$work/back" >"$work/memory"
	whole_ms=$(($(now_ms) - start_ms)) memory_kib=$(cat "$work/memory")
	first_ms=$(awk -v start="$start_ms" '$4 == "blocks" { print $3 - start; exit }' "$work/requests")
}
by_serve() {
	"$backup" serve "$1" -r large --socket "$work/nbd" >/dev/null &
	server_pid=$!
	soon qemu-io -r -f raw -c 'read 0 4k' "nbd+unix:///vda?socket=$work/nbd"
	first_ms=$(($(now_ms) - start_ms))
	qemu-img convert -m 16 -W -f raw -O raw "nbd+unix:///vda?socket=$work/nbd" "$work/back"
	whole_ms=$(($(now_ms) - start_ms)) memory_kib=$(awk '/^VmHWM:/ { print $2 }' "/proc/$server_pid/status")
	kill "$server_pid"
	wait "$server_pid"
	server_pid=
}

# The limits of the time and of the memory are those of the first size, and a quarter more.
row() { # TIB DISK COMMAND
	large_count
	start_ms=$(now_ms)
	"by_$3" "$2"
	qemu-img compare -q -F raw "$work/$2" "$work/back" || fail "the $2 disk differs"
	rm -f "$work/back" "$work/nbd"
	: "${first_limit_ms[$2$3]:=$((first_ms * 5 / 4))}" "${memory_limit_kib[$2$3]:=$((memory_kib * 5 / 4))}"
	awk -v format='%4d %-6s %-8s %8.1f %8.1f %9.1f %9d %7.1f %6.1f %7.0f %6.0f %8.1f\n' "BEGIN { printf format, $1, \"$2\", \"$3\",
		$(large_kib packs/) / 1024, ${mib[$2]} * 1.3, ($(large_kib .) - $(large_kib packs/)) / 1024, $(large_requests .),
		$first_ms / 1000, ${first_limit_ms[$2$3]} / 1000, $memory_kib / 1024, ${memory_limit_kib[$2$3]} / 1024, $whole_ms / 1000 }"
}

echo "                        MiB of packs     MiB of           first byte, s    memory, MiB"
echo " TiB disk   command   fetched    limit  the rest  requests   taken  limit    used  limit  whole, s"
for tib in ${SIZES:-1 10 50}; do
	large_start $((tib << 10)) --delay "${DELAY_MS:-80}"
	for disk in small large; do
		row "$tib" "$disk" restore
		row "$tib" "$disk" serve
	done
done
