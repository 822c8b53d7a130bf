#!/bin/bash
# Neither the snapshot of a restore nor another VM of the same name counts as a VM's backup.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

needs "qemu-nbd jq" "qemu-utils jq"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export VRMS_BACKUP_REPOSITORY=$work/repository LIBVIRT_DEFAULT_URI=test://$work/host.xml
printf '[vm web]\nfull = yearly\n' >"$work/backup.conf"

backup() { "${VRMS_BACKUP:-./vrms-backup}" "$@"; }
same() { [ "$2" = "$3" ] || fail "$1: \"$3\", not \"$2\""; } # WHAT EXPECTED GOT
take() { # CONTENT OPTION...
	printf %-512s "$1" >"$work/disk"
	backup take web "${@:2}" >/dev/null
}
points() { backup list --json | jq -r '[.[].sequence] | join(" ")'; }
alarms() { { backup status --config "$work/backup.conf" --json || [ $? = 3 ]; } | jq -r '.[0].alarms | join(" ")'; }
due() { backup schedule next --config "$work/backup.conf" --json | jq -r '.[0].due'; }

# libvirt's test driver gets a VM that is off.
define() { # DIGIT: of its UUID
	echo "<node><domain type='test' xmlns:test='http://libvirt.org/schemas/domain/test/1.0'><name>web</name>
		<uuid>00000000-0000-0000-0000-00000000000$1</uuid><memory>1024</memory><os><type>hvm</type></os><devices>
		<disk type='file'><driver type='raw'/><source file='$work/disk'/><target dev='vda'/></disk></devices>
		<test:runstate>5</test:runstate></domain></node>" >"$work/host.xml"
}

backup init >/dev/null
define 1
take older
take good
take ruined --keep --note before-revert-1
backup prune --keep-daily 7 >/dev/null
same "the points after a restore" "2 3" "$(points)"
backup restore web --disk "vda=$work/latest" --format raw >/dev/null
same "the latest backup" good "$(xargs <"$work/latest")"
same "the alarms, and what is due" "," "$(alarms),$(due)"
same "the point that remove takes for the latest" "would remove web@3" "$(backup remove web@latest --dry-run)"
expect 1 "would count as a backup" -- backup keep web@3 --note evidence

define 2
same "the same for a new VM of that name" no-backup,full "$(alarms),$(due)"
take new
take newer
backup prune --keep-last 1 >/dev/null
same "the points of both VMs" "2 3 5" "$(points)"
same "the alarms after its backup" "," "$(alarms),$(due)"

# These points have no UUID, so they continue the backups of each VM.
take image --image "vda=$work/disk"
backup prune --keep-last 2 >/dev/null
same "the points with one of an image" "2 3 5 6" "$(points)"

# A copy from another repository does not keep the snapshot of a restore for good.
take ruined --note before-revert-2
take ruined --note before-revert-3
backup prune --keep-last 1 >/dev/null
same "the points with such snapshots" "3 6 8" "$(points)"

backup keep web@6 --note audit >/dev/null
take later
backup prune --keep-last 1 >/dev/null
same "the points after one was protected" "3 6 8 9" "$(points)"
backup remove web --all --dry-run >/dev/null
same "the points after a dry run" "3 6 8 9" "$(points)"
backup remove web --all >/dev/null
take again
same "the points after all were removed" 10 "$(points)"

# A snapshot may be removed later, so it does not displace the day's backup.
take snapshot --keep --note before-upgrade
backup prune --keep-daily 7 >/dev/null
same "the points with a snapshot" "10 11" "$(points)"

# The schedule's prune leaves the base of the differential backups.
rm -r "$VRMS_BACKUP_REPOSITORY"
backup init >/dev/null
qemu-img create -q -f qcow2 "$work/db.qcow2" 1M
for mode in full differential differential; do
	backup take db --image "vda=$work/db.qcow2" --mode $mode >/dev/null
done
printf 'prune = daily\n[vm db]\ndifferential = daily\nkeep_last = 1\n' >"$work/backup.conf"
VRMS_STATEDIR=$work/state backup schedule run --config "$work/backup.conf" >/dev/null
same "the points of differential backups" "1 3" "$(points)"

# Full backups count towards the next self-contained one, also when they have been pruned.
take one --mode full
take two --mode full
take three --mode incremental
backup prune web --keep-last 1 >/dev/null
printf '[vm web]\nfull = hourly\nself_contained = 3\n' >"$work/backup.conf"
${CC:-cc} -shared -fPIC -D_GNU_SOURCE -o "$work/clock_step.so" "${srcdir:-.}/tests/fakes/clock_step.c"
echo 7200 >"$work/step"
CLOCK_STEP=$work/step LD_PRELOAD=$work/clock_step.so VRMS_STATEDIR=$work/state \
	ASAN_OPTIONS=verify_asan_link_order=0 backup schedule run --config "$work/backup.conf" >/dev/null
same "whether the third full backup is self-contained" true "$(backup show web --json | jq .self_contained)"
[ "$failures" = 0 ]
