#!/bin/sh
# A change of a disk's size, which no bitmap records, does not leave wrong bytes in the next restore point.  The disks
# are so large that the random sample would seldom notice it.
#
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

backup=${VRMS_BACKUP:-./vrms-backup}
needs "qemu-img qemu-nbd qemu-io" "qemu-utils"
work=$(mktemp -d "${TMPDIR:-/tmp}/backup-resize.XXXXXX")
trap 'rm -rf "$work"' EXIT
export VRMS_BACKUP_REPOSITORY="$work/repository"
image=$work/vda.qcow2

create() { rm -f "$image" && qemu-img create -q -f qcow2 "$@" "$image" 1024M; }
write() { qemu-io -f qcow2 -c "write -q -P $1" "$image"; }
resize() { qemu-img resize -q -f qcow2 "$1" "$image" "$2"; }
take() { "$backup" take vm --image "vda=$image" "$@" >"$work/out" 2>&1 || fail "take: $(cat "$work/out")"; }
took() { # EXPECTED [OPTION]...
	expected=$1
	shift
	take "$@"
	"$backup" restore vm --disk "vda=$work/back.qcow2" --whole --overwrite >/dev/null
	qemu-img compare -q "$image" "$work/back.qcow2" || fail "the point differs from the disk: $(cat "$work/out")"
	grep -q "  vda: $expected" "$work/out" || fail "not taken as \"$expected\": $(cat "$work/out")"
}
noticed="full (the last clean data"
"$backup" init >/dev/null

for preallocation in off metadata falloc full; do
	echo "data that was cut off is gone after a growth with preallocation=$preallocation"
	create
	write "1 0 1M"
	write "2 1018M 64k"
	write "3 1023M 1M"
	take --mode full
	resize --shrink 1016M
	resize --preallocation=$preallocation 1024M
	write "3 1023M 1M" # as a partitioning program puts its second table back
	took "$noticed"
done

echo "so is data of a backing file, and a differential backup notices it after an incremental one"
write "4 1018M 64k"
mv "$image" "$work/base.qcow2"
create -F qcow2 -b "$work/base.qcow2"
take --mode full
write "5 0 64k"
took incremental
resize --shrink 1016M
resize --preallocation=falloc 1024M
took "$noticed" --mode differential

echo "the rest of a cluster that was cut comes back, with what was written to it before"
create -o cluster_size=2M
write "1 0 1M"
take --mode full
write "2 1023M 64k"
resize --shrink 1046592K
resize --preallocation=off 1024M
took incremental

echo "it also comes back if the last point was taken of the smaller disk"
resize --shrink 1046592K
took "full (the disk became smaller"
resize --preallocation=off 1024M
took incremental

echo "an incremental backup does not read much allocated space behind the last data"
create
write "1 0 1M"
write "0 900M 80M"
take --mode full
took "incremental, read [0-9]\.[0-9] MiB"
