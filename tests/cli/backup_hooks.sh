#!/bin/bash
# The commands of backup.conf run before and after a scheduled backup, and learn how it went.
#
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

backup=$(readlink -f "${VRMS_BACKUP:-./vrms-backup}")
needs "qemu-img" "qemu-utils"
work=$(mktemp -d "${TMPDIR:-/tmp}/backup-hooks.XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"
export VRMS_STATEDIR=$work/state VRMS_BACKUP_REPOSITORY=$work/repository LIBVIRT_DEFAULT_URI=test://$work/node.xml
vm='db;touch planted'
cat >node.xml <<END
<node><domain type='test' xmlns:test='http://libvirt.org/schemas/domain/test/1.0'><name>$vm</name><uuid>00000000-0000-0000-0000-000000000001</uuid>
<memory>8192</memory><test:runstate>5</test:runstate><os><type>hvm</type></os><devices>
<disk type='file'><driver name='qemu' type='raw'/><source file='$work/disk'/><target dev='vda'/></disk>
</devices></domain></node>
END

begin() { # SETTING...: of the VM, in a new repository
	rm -rf repository told
	"$backup" init >/dev/null
	head -c 64k /dev/zero >disk
	cat - <(printf '%s\n' "$@") >backup.conf <<'END'
[default]
after_command = printf '%s|' "$VRMS_VM" "$VRMS_POINT" "$VRMS_ERROR" >told
[vm *]
full = yearly
END
}
run() { "$backup" schedule run --config backup.conf "$@"; }
was_told() { [ "$(cat told)" = "$1" ] || fail "after_command was told '$(cat told)'"; }

echo "what before_command writes is in the restore point, and nothing runs unless a backup is taken"
begin 'before_command = echo dump | dd of=disk conv=notrunc status=none; echo dumped'
expect 0 "is due" -- run --dry-run
[ ! -e told ] || fail "a dry run has run a command"
expect 0 dumped -- run
was_told "$vm|$vm@1||"
expect 0 -- "$backup" restore "$vm" --disk vda=back
[ "$(head -c 4 back)" = dump ] || fail "the dump is not in the restore point"
rm told
expect 0 -- run
[ ! -e told ] || fail "a command has run although nothing was due"
[ ! -e planted ] || fail "the shell has parsed the VM's name"

echo "a before_command that fails or hangs is a failed backup"
begin 'before_command = exit 7'
expect 1 "before_command ended with status 7" -- run
was_told "$vm||before_command ended with status 7|"
expect 3 "there is no backup" "before_command ended with status 7" -- "$backup" status --config backup.conf
begin 'before_command = sleep 600' 'command_timeout = 1s' 'after_command = true'
expect 1 "before_command was ended after command_timeout" -- run

echo "a run that systemd stops does not leave its unit failed"
stopped_run() { # INVOCATION-ID: empty outside systemd
	begin "before_command = kill -TERM \$(cat '$work/pid'); sleep 1"
	env -u INVOCATION_ID ${1:+"INVOCATION_ID=$1"} sh -c 'echo $$ >pid; exec "$@"' - "$backup" schedule run --config backup.conf
}
expect 1 cancelled -- stopped_run ""
expect 0 "the run was cancelled" -- stopped_run 1

echo "after_command learns of a failed backup"
begin 'before_command = rm disk'
expect 1 -- run
grep -q "^$vm||.*$work/disk" told || fail "after_command was told '$(cat told)'"

echo "after_command can lock the repository, and its failure costs no restore point"
begin "after_command = '$backup' verify --repository \"\$VRMS_REPOSITORY\" && exit 5"
expect 1 "0 damaged" "after_command ended with status 5" -- run
expect 0 "$vm@1" -- "$backup" list
[ "$failures" = 0 ]
