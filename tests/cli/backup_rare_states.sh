#!/bin/sh
# No data are lost in three rare states: a damaged pack at a prune, two points that only seem the same, and a disk
# that ends inside a sector.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
. "${srcdir:-.}/tests/cli/lib.sh"

needs "nbdkit jq python3" "nbdkit jq python3"
program=$(realpath "${VRMS_BACKUP:-./vrms-backup}") work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export LIBVIRT_DEFAULT_URI=test:///default VRMS_STATEDIR="$work/state"
backup() { "$program" "$@"; }
begin() { # REPOSITORY
	export VRMS_BACKUP_REPOSITORY="$work/$1"
	backup init --block-size 64K >/dev/null
}
take() { backup take vm1 --image "vda=$1" >/dev/null; }
restores() { backup restore "$1" --disk vda=out --format raw --overwrite >/dev/null && cmp out "$2"; } # POINT IMAGE
flip() { python3 -c 'import sys; f = open(sys.argv[1], "r+b"); f.seek(30000); b = f.read(1)[0]; f.seek(30000); f.write(bytes([~b & 255]))' "$1"; }

echo "A prune keeps a pack whose needed block it cannot read, so a passing fault of the storage loses nothing."
begin damaged
head -c 1M /dev/urandom >disk
take disk
pack=$(find damaged/packs -type f -size +500k)
dd if=/dev/urandom of=disk bs=64k seek=1 count=15 conv=notrunc status=none
take disk
flip "$pack"
backup prune --keep-last 1 >/dev/null
[ -e "$pack" ] || fail "the pack with the only copy of a block is deleted"
flip "$pack"
restores vm1@2 disk
backup prune --keep-last 1 >/dev/null
[ ! -e "$pack" ] || fail "the pack is not one that a prune rewrites"
restores vm1@2 disk

echo "A copy does not take another point of the same number, second and size for its own."
head -c 1M /dev/urandom >other
for _ in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20; do
	rm -rf one two
	begin two
	begin one
	backup take vm1 --image vda=other --repository two >/dev/null &
	take disk
	wait $!
	times=$(for repository in one two; do backup list --json --repository $repository | jq '.[0].time'; done | uniq | wc -l)
	[ "$times" != 1 ] || break
done
[ "$times" = 1 ] || fail "no two backups were taken in the same second"
backup copy --to two vm1 >/dev/null
export VRMS_BACKUP_REPOSITORY="$work/two"
restores vm1@1 other
restores vm1@2 disk

echo "The last bytes of a disk reach a server that takes only whole sectors, and the rest of that sector stays."
begin odd
head -c 100003 /dev/urandom >disk
take disk
cp other lun
export program
# shellcheck disable=SC2016 # nbdkit's shell expands these.
nbdkit --unix - --filter blocksize-policy file lun blocksize-minimum=4096 blocksize-error-policy=error \
	--run '"$program" restore vm1 --disk "vda=$uri" --overwrite >/dev/null'
cmp -n 100003 lun disk
cmp -i 100003 -n 2397 lun other
