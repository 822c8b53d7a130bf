#!/bin/bash
# backup_s3.sh - a copy to S3 and a restore from there, beside rclone and restic on the same server.
#
# The disk has 1 GiB of random data, and 30 incrementals have each changed 1 % of it.  restic gets only the last content,
# which favours it.  Each step is timed against the server itself, and is repeated through a proxy that counts its requests.
# Environment: ROUNDS (3), VRMS_S3_SERVER.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
srcdir=$(dirname "$0")/../..
. "$srcdir/tests/cli/lib.sh"
. "$srcdir/tests/cli/s3_lib.sh"
needs "rclone restic qemu-img" "rclone restic qemu-utils"

backup=${VRMS_BACKUP:-./vrms-backup} rounds=${ROUNDS:-3}
work=$(mktemp -d /var/tmp/bench-s3.XXXXXX)
trap 's3_stop; rm -rf "$work"' EXIT
trap 'exit 1' INT TERM
export HOME=$work VRMS_BACKUP_CONFIG=$work/backup.conf RESTIC_PASSWORD=bench LIBVIRT_DEFAULT_URI=test:///default
unset AWS_CA_BUNDLE AWS_PROFILE AWS_SESSION_TOKEN

(umask 077 && echo bench >"$work/key")
printf '%s\n' "repository = $work/ours" "key_file = $work/key" | tee "$work/globals" >"$VRMS_BACKUP_CONFIG"
"$backup" init --encrypt >/dev/null
restic init -q -r "$work/theirs"
mkdir "$work/raw"

s3_aged_disk "$work/image" 1024 "$backup" take vm --image "vda=qcow2:$work/image"
qemu-img convert -f qcow2 -O raw "$work/image" "$work/raw/disk"
(cd "$work/raw" && restic backup -q --no-cache -r "$work/theirs" disk)

# Every client gets the endpoint and the credentials, so that none looks for them elsewhere.
with_rclone() {
	rclone --config /dev/null --s3-provider Other --s3-endpoint "http://$endpoint" --s3-region us-east-1 \
		--s3-access-key-id "$S3_KEY" --s3-secret-access-key "$S3_SECRET" --s3-no-check-bucket "$@"
}
with_restic() {
	AWS_ACCESS_KEY_ID=$S3_KEY AWS_SECRET_ACCESS_KEY=$S3_SECRET restic -q --no-cache -o s3.region=us-east-1 \
		-r "s3:http://$endpoint/plain/restic" "$@"
}

copy_vrms() { "$backup" copy --to bench; }
copy_rclone() { with_rclone copy --exclude '/{remotes,locks,tmp}/**' --exclude /reserve "$work/ours" :s3:plain/rclone; }
copy_restic() { RESTIC_FROM_PASSWORD=bench with_restic copy --from-repo "$work/theirs"; }
restore_vrms() { "$backup" restore vm -r bench --format raw --disk "vda=$work/back/disk"; }
restore_rclone() {
	with_rclone copy :s3:plain/rclone "$work/back/repository"
	"$backup" restore vm -r "$work/back/repository" --key-file "$work/key" --format raw --disk "vda=$work/back/disk"
}
restore_restic() { with_restic restore latest --target "$work/back" && sync "$work/back/disk"; }

# pass TOOL seconds|requests: copies to a new server and restores from it.
pass() {
	S3_BYTES=$((4 << 30)) s3_start "$work/s3"
	s3_tool bucket plain plain
	s3_start_proxy proxy
	endpoint=$([ "$2" = requests ] && echo "$S3_PROXY" || echo "$S3_HOST")
	s3_remote bench "http://$endpoint/backup" | cat "$work/globals" - >"$VRMS_BACKUP_CONFIG"
	[ "$1" != restic ] || with_restic init
	mkdir "$work/back"
	for step in copy restore; do
		: >"$work/s3/proxy.requests"
		sync -f "$work"
		{ time "${step}_$1" >/dev/null 2>&3; } 3>&2 2>"$work/time"
		case $2 in
		seconds) awk '{ print $1, $2 + $3 }' "$work/time" ;;
		requests) wc -l <"$work/s3/proxy.requests" ;;
		esac >>"$work/$step.$1.$2"
	done
	cmp "$work/back/disk" "$work/raw/disk"
	s3_stop
	rm -rf "$work/s3" "$work/back" "$work/ours/remotes"
}

TIMEFORMAT='%R %U %S'
for measure in $(yes seconds | head -n "$rounds") requests; do
	for tool in vrms rclone restic; do
		pass "$tool" "$measure"
	done
done

median() { cut -d' ' -f"$2" "$work/$1.seconds" | sort -g | sed -n "$(((rounds + 1) / 2))p"; }
echo "$s3_server; the repository has $(du -sm "$work/ours/packs" | cut -f1) MiB, and restic's has $(du -sm "$work/theirs" | cut -f1) MiB"
printf '%-16s %11s %13s %9s\n' '' 'elapsed, s' 'processor, s' requests
for row in {copy,restore}.{vrms,rclone,restic}; do
	printf '%-16s %11.1f %13.1f %9d\n' "$row" "$(median "$row" 1)" "$(median "$row" 2)" "$(cat "$work/$row.requests")"
done
