#!/bin/sh
# vrms-backup behaves as the other commands do: JSON, a question at a terminal, completion, units.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
. "${srcdir:-.}/tests/cli/lib.sh"

needs "jq script" "jq bsdutils"
PATH=$(pwd):$PATH
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
unset VRMS_BACKUP_KEY_FILE
export VRMS_BACKUP_REPOSITORY="$work/points"

# prints FILTER ARGUMENT...: standard output is one JSON value, for which the filter is true.
prints() {
	filter=$1
	shift
	vrms-backup "$@" --json >answer.json 2>said || [ $? = 1 ] || fail "$*: $(cat said)"
	jq -es "length == 1 and (.[0] | $filter)" answer.json >/dev/null || fail "$*: $(cat answer.json said)"
}

truncate -s 1M disk.raw
prints .holds init
for _ in 1 2 3; do vrms-backup take web --image vda=disk.raw --mode FULL >/dev/null; done
prints '.holds and .sequence == 3 and .disks[0].bytes == 1048576' restore web@LATEST --output out
[ -s "$(jq -r '.disks[0].path' answer.json)" ] || fail "the image is not where the JSON says"
prints '(.holds | not) and (.error | contains("web@9"))' restore web@9 --output out
prints '.lost_blocks == 0' repair
expect 0 '--rate 100 has no unit' -- vrms-backup take --rate 100 --help
expect 0 '--rate is given again' -- vrms-backup take --rate 1M --rat 2M --help
expect 0 '--disk sets vda again' -- vrms-backup restore --disk vda=a --disk vdb=b --disk vda=c --help
vrms-backup take --rate 1M --rate 1M --json --json --image vda=a --image vdaa=b --exclude a --exclude b --help 2>notes >/dev/null
prints_nothing cat notes

[ "$(vrms-backup --complete restore we | xargs)" = 'web@1 web@2 web@3' ] || fail "the points are not completed"
[ "$(env -u VRMS_BACKUP_REPOSITORY vrms-backup --complete list -r points '')" = web ] ||
	fail "the VMs of --repository are not completed"

at_terminal() { echo "$1" | script -qec "vrms-backup $2" /dev/null; } # ANSWER WORDS
expect 1 'Remove the restore point web@1' 'nothing was changed' -- at_terminal n 'remove web@1'
expect 0 'removed web@1' -- at_terminal y 'remove web@1'
expect 0 'removed web@2' -- at_terminal n 'remove web@2 --yes'
prints '.holds and .sequence == 3' remove web@3 </dev/null

[ "$failures" -eq 0 ] || exit 1
