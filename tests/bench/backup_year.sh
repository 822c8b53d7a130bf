#!/bin/bash
# backup_year.sh - one disk out of a copy in S3 after 52 weeks of changes, backups and prunes, beside restic.
#
# Three VMs have a disk of random data each.  In each week, 5 % of their blocks of 64 KiB change, all over the disks.  Both
# programs back up the same disks, and prune all but the last four backups once a week.  Their repositories then go into
# the same server, which answers each request after 80 ms.
#
# The sizes are scaled down by 64: a disk has 32 MiB, and a pack has 4 MiB, which is also restic's smallest size.  A week
# has one backup.  restic saves the three disks in one run, and does not try to compress them.
# Environment: WEEKS (52), MIB (32), BACKUPS in a week (1), TOOLS (vrms restic), VRMS_S3_SERVER.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
srcdir=$(dirname "$0")/../..
. "$srcdir/tests/cli/lib.sh"
. "$srcdir/tests/cli/s3_lib.sh"
needs "rclone restic nbdkit nbdcopy /usr/bin/time" "rclone restic nbdkit libnbd-bin time"

backup=${VRMS_BACKUP:-./vrms-backup} weeks=${WEEKS:-52} mib=${MIB:-32} backups=${BACKUPS:-1} vms=(vm1 vm2 vm3)
read -ra tools <<<"${TOOLS:-vrms restic}"
work=$(mktemp -d /var/tmp/bench-year.XXXXXX)
server_pid=
trap 's3_stop; [ -z "$server_pid" ] || kill "$server_pid"; rm -rf "$work"' EXIT
trap 'exit 1' INT TERM
export HOME=$work VRMS_BACKUP_CONFIG=$work/backup.conf LIBVIRT_DEFAULT_URI=test:///default
export VRMS_LIBEXECDIR=${VRMS_LIBEXECDIR:-$PWD/backup} RESTIC_PASSWORD=bench RESTIC_PACK_SIZE=4 RESTIC_COMPRESSION=off
unset AWS_CA_BUNDLE AWS_PROFILE AWS_SESSION_TOKEN

(umask 077 && echo bench >"$work/key")
printf '%s\n' "repository = $work/vrms" "key_file = $work/key" >"$VRMS_BACKUP_CONFIG"
"$backup" init --encrypt --pack-size 4M >/dev/null
restic init -q -r "$work/restic"
mkdir "$work/disks"

# change SEED SHARE: writes that share of each disk's blocks anew.
change() {
	python3 -c 'import os, random, ssl, sys
random.seed(sys.argv[1])
count = int(sys.argv[3]) * 16
for path in sys.argv[4:]:
    disk = os.open(path, os.O_WRONLY | os.O_CREAT)
    for block in random.sample(range(count), round(count * float(sys.argv[2]))):
        os.pwrite(disk, ssl.RAND_bytes(65536), block * 65536)' "$1" "$2" "$mib" "${vms[@]/#/$work/disks/}"
}

back_up_vrms() { for vm in "${vms[@]}"; do "$backup" take "$vm" --image "vda=$work/disks/$vm"; done; }
back_up_restic() { (cd "$work/disks" && restic backup -q -r "$work/restic" "${vms[@]}"); }
prune_vrms() { "$backup" prune --keep-last $((4 * backups)); }
prune_restic() { restic forget -q -r "$work/restic" --keep-last $((4 * backups)) --prune; }

# step TOOL back_up|prune: notes the sizes of the files that the step adds, which a copy would have to upload.
step() {
	"$2_$1" >/dev/null
	find "$work/$1" -type f -regex '.*/\(packs\|data\|index\)/.*' -printf '%s %p\n' | sort >"$work/$1.now"
	comm -13 "$work/$1.files" "$work/$1.now" >>"$work/$1.$2"
	mv "$work/$1.now" "$work/$1.files"
}
both() {
	pids=()
	for tool in "${tools[@]}"; do
		step "$tool" "$1" &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do wait "$pid"; done
}

touch "$work"/{vrms,restic}.files
change 0 1
both back_up
rm "$work"/*.back_up
for week in $(seq "$weeks"); do
	for day in $(seq "$backups"); do
		change "$week.$day" "$(awk "BEGIN { print 0.05 / $backups }")"
		both back_up
	done
	both prune
done

s3_start "$work/s3"
s3_start_line 80
s3_remote bench "http://$S3_LINE/backup" >>"$VRMS_BACKUP_CONFIG"
"$backup" copy --to bench >/dev/null
s3_tool bucket plain plain
rclone --config /dev/null --s3-provider Other --s3-endpoint "http://$S3_HOST" --s3-region us-east-1 --s3-no-check-bucket \
	--s3-access-key-id "$S3_KEY" --s3-secret-access-key "$S3_SECRET" copy "$work/restic" :s3:plain/restic
export AWS_ACCESS_KEY_ID=$S3_KEY AWS_SECRET_ACCESS_KEY=$S3_SECRET

# Neither program has anything on the host.  restic gets an empty cache, and as many connections as vrms-backup may use.
distant_restic=(restic -q --cache-dir "$work/cache" -o s3.region=us-east-1 -o s3.connections=64 -r "s3:http://$S3_LINE/plain/restic")
measured() { /usr/bin/time -o "$work/time" -f '%e %M' "$@" >/dev/null; }
restore_vrms() { measured "$backup" restore vm2 -r bench --format raw --disk "vda=$work/back/vm2"; }
restore_restic() { measured "${distant_restic[@]}" restore latest --include /vm2 --target "$work/back"; }
read_restic() { "${distant_restic[@]}" dump latest /vm2; }
read_vrms() {
	until [ -S "$work/nbd" ]; do sleep 0.01; done
	nbdcopy --synchronous --no-extents --request-size 4096 "nbd+unix:///vda?socket=$work/nbd" -
}
mib_of() { awk '{ sum += $1 } END { print sum / 1048576 }' "$@"; }

echo "$s3_server; a disk of $mib MiB after $weeks weeks with $backups backup(s) each"
printf '%-8s %14s %9s %11s %11s %14s %16s %21s %20s\n' '' 'download, MiB' requests 'elapsed, s' 'memory, MiB' 'first byte, s' \
	'repository, MiB' 'from backups, MiB' 'from prunes, MiB'
for tool in "${tools[@]}"; do
	rm -rf "$work/back" "$work/cache"
	mkdir "$work/back"
	s3_line_count
	"restore_$tool"
	cmp "$work/back/vm2" "$work/disks/vm2"
	read -r elapsed_s memory_kib <"$work/time"
	download_mib=$(s3_line_bytes | mib_of) requests=$(wc -l <"$work/s3/line.requests")

	rm -rf "$work/cache"
	began_ms=$(date +%s%3N)
	if [ "$tool" = vrms ]; then
		"$backup" serve vm2 -r bench --socket "$work/nbd" >/dev/null 2>&1 &
		server_pid=$!
	fi
	first_ms=$("read_$tool" 2>/dev/null | { cmp -n 1 - "$work/disks/vm2" >&2 && date +%s%3N; })
	printf '%-8s %14.1f %9d %11.1f %11d %14.1f %16.0f %21.0f %20.0f\n' "$tool" "$download_mib" "$requests" "$elapsed_s" \
		$((memory_kib / 1024)) "$((first_ms - began_ms))e-3" "$(mib_of "$work/$tool.files")" "$(mib_of "$work/$tool.back_up")" \
		"$(mib_of "$work/$tool.prune")"
done
