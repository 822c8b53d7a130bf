#!/bin/bash
# The recovery sheet alone opens the backups, and status warns until a sheet and a copy exist.
#
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
srcdir=$(cd "${srcdir:-.}" && pwd)
# shellcheck source=tests/cli/lib.sh
. "$srcdir/tests/cli/lib.sh"
# shellcheck source=tests/cli/s3_lib.sh
. "$srcdir/tests/cli/s3_lib.sh"

backup=$(readlink -f "${VRMS_BACKUP:-./vrms-backup}")
needs "qemu-img jq" "qemu-utils jq"
work=$(mktemp -d "${TMPDIR:-/tmp}/backup-sheet.XXXXXX")
away=$(mktemp -d /dev/shm/backup-sheet.XXXXXX)
trap 's3_stop; rm -rf "$work" "$away"' EXIT
[ "$(stat -c %d "$work")" != "$(stat -c %d "$away")" ] || skip "the temporary directory is in /dev/shm"
cd "$work"
umask 077
export VRMS_STATEDIR=$work/state LIBVIRT_DEFAULT_URI=test:///default
export VRMS_BACKUP_REPOSITORY=$work/repository VRMS_BACKUP_KEY_FILE=$work/key
echo secret >key
echo other >new-key
head -c 256k /dev/urandom >disk
"$backup" init --encrypt >/dev/null
"$backup" take web1 --image vda=disk >/dev/null
cp -a repository older-copy

warns() { # NAMES
	got=$("$backup" status --json 2>/dev/null | jq -r '.[0].warnings | join(" ")')
	[ "$got" = "$1" ] || fail "the warnings are '$got' and not '$1'"
}
typed() { awk -v end="/$1:" '/^    / { if (is_in) print substr($0, 5); next } { is_in = index($0, end) }' sheet; }

echo "status warns, and raises no alarm"
expect 0 "the key may lie on the hosts alone" "no copy of the repository is known" -- "$backup" status
warns "key-on-hosts-alone only-copy"
"$backup" sheet >/dev/full 2>&1 && fail "a sheet that was not written counts"
warns "key-on-hosts-alone only-copy"
"$backup" sheet | tee sheet
grep -q "NO COPY IS KNOWN" sheet || fail "the sheet does not say that there is no copy"
grep -q "^VMs in start order: web1" sheet || fail "the VM is not on the sheet"
grep -q "^Not in the repository: .*the cluster's settings" sheet || fail "the sheet does not say that the site is not saved"
warns only-copy

echo "only a complete copy on another file system ends the warning"
for to in beside "$away"; do
	"$backup" init --repository "$to" --encrypt >/dev/null
	"$backup" copy web1 --to "$to" --to-key-file key >/dev/null
	warns only-copy
	"$backup" copy --to "$to" --to-key-file key >/dev/null
done
warns ""
expect 0 -- "$backup" status --repository "$away"
lacks "no copy" cat "$work/output" || fail "a copy asks for a copy"
expect 0 "Copy: $away, made 2" "Copy: b1:/srv/pulled" -- "$backup" sheet --copy-at b1:/srv/pulled
expect 1 "one line" -- "$backup" sheet --copy-at $'two\nlines'

echo "the recovery key opens an older copy, and the repository after a rekey and without its key files"
typed backup.key >recovery
"$backup" rekey --new-key-file new-key >/dev/null 2>&1
export VRMS_BACKUP_KEY_FILE=$work/recovery
expect 0 -- "$backup" restore web1 --repository older-copy --disk vda=back
cmp disk back
expect 0 web1@1 -- "$backup" list
rm repository/keys/master*
expect 0 -- "$backup" rekey --new-key-file key
expect 0 web1@1 -- "$backup" list --key-file key
expect 1 "belongs to another repository" -- "$backup" list --repository beside
sed '4s/^\(.\)/\1\1/' recovery >mistyped
expect 1 "typing error in line" -- "$backup" list --key-file mistyped
expect 0 -- "$backup" init --repository next --encrypt
expect 0 -- "$backup" list --repository next

echo "a host that has only the sheet restores from a copy in S3 that is older than the sheet"
s3_start "$work/s3"
export VRMS_BACKUP_REPOSITORY=$work/older-copy VRMS_BACKUP_KEY_FILE=$work/key VRMS_BACKUP_CONFIG=$work/old.conf
s3_remote offsite >old.conf
expect 0 "Copy: remote offsite, made NEVER" "NO COPY IS KNOWN" -- "$backup" sheet
"$backup" copy --to offsite >/dev/null
warns ""
"$backup" sheet | tee sheet
unset VRMS_BACKUP_REPOSITORY VRMS_BACKUP_KEY_FILE
rm -r older-copy key s3/credentials
mkdir new
for file in backup.key offsite.s3 backup.conf; do
	typed $file | sed -E "s|(_file = ).*/|\1$work/new/|" >new/$file
done
grep -q "begins with $(sha256sum <new/offsite.s3 | cut -c -6)" sheet || fail "the check of the credentials is wrong"
export VRMS_BACKUP_CONFIG=$work/new/backup.conf
read -ra words <<<"$(sed -n 's/^    vrms-backup list/list/p' sheet)"
expect 0 web1@1 -- "$backup" "${words[@]}"
echo changed | dd of=disk bs=64k seek=1 conv=notrunc status=none
expect 0 "64.0 KiB rewritten" -- "$backup" restore web1 --repository offsite --disk "vda=$work/disk" --overwrite
cmp disk back

echo "the sheet of many VMs is one page"
unset VRMS_BACKUP_CONFIG
export VRMS_BACKUP_REPOSITORY=$work/plain
"$backup" init >/dev/null
for i in $(seq 10 25); do
	"$backup" take "a-server-with-a-rather-long-name-$i" --image vda=disk >/dev/null
done
warns only-copy
"$backup" sheet | tee sheet
grep -q "name-1[0-9].*, and [0-9]* more$" sheet || fail "the list is not cut"
[ "$(wc -l <sheet)" -le 60 ] || fail "the sheet has more than one page"
prints_nothing typed backup.key || fail "a repository without encryption has a key"
[ "$failures" = 0 ]
