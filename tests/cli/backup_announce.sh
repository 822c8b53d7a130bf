#!/bin/sh
# A scheduled backup announces its load to vrmsd for a short time, and ends that announcement also when it fails.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

needs jq jq
if [ "${1:-}" != inside ]; then
	set -- unshare --mount --net --pid --fork --mount-proc
	[ "$(id -u)" = 0 ] || set -- "$@" --map-root-user
	"$@" true || skip "namespaces are not allowed here"
	exec "$@" "$0" inside
fi
for directory in /run /dev/shm /var/lib; do mount -t tmpfs none $directory; done
work=/run/work
mkdir $work
unset VRMS_BACKUP_REPOSITORY

printf '%s\n' "journal = $work/journal" 'vm_watch = no' 'realtime = no' >$work/vrmsd.conf
./vrmsd -c $work/vrmsd.conf & # It ends with the namespace.
soon ./vrms tune status

# libvirt's own test driver has a VM "test" that runs, and can begin no backup.
printf '%s\n' "repository = $work/repository" 'connect = test:///default' '[vm test]' 'full = daily' >$work/backup.conf
./vrms-backup init --repository $work/repository
expect 1 "backup of 'test'" -- ./vrms-backup schedule run --config $work/backup.conf
soon grep 'end of the scheduled' $work/journal

# A slow machine may have renewed the announcement in between.  A time of 0 would end those of others.
told=$(jq -r 'select(.event == "load") | "\(.for_ms) \(.what)"' $work/journal | sed -n '1p; $p' | paste -s -d ,)
[ "$told" = "10000 scheduled backups,1 end of the scheduled backups" ] || fail "vrmsd was told: $told"
[ "$failures" = 0 ]
