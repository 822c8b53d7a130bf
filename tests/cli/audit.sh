#!/bin/sh
# The journal records who has run a command that changes something, with its outcome and without secrets.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
. "${srcdir:-.}/tests/cli/lib.sh"

if [ "${1:-}" != inside ]; then
	set -- unshare --mount --net --pid --fork --mount-proc
	[ "$(id -u)" = 0 ] || set -- "$@" --map-root-user
	"$@" true || skip "namespaces are not allowed here"
	exec "$@" "$0" inside
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
for directory in /run /dev/shm /var/lib; do mount -t tmpfs none $directory; done
PATH=$PWD:$PATH
unset SSH_CLIENT SUDO_UID PKEXEC_UID
cd "$work"
exec </dev/null

printf 'journal = %s/journal\nvm_watch = no\nrealtime = no\n' "$work" >conf
vrmsd -c "$work/conf" & # It ends with the namespace.
soon vrms tune status

# The user of a login takes precedence over the caller of sudo.
login=$(cat /proc/self/loginuid)
case $login in
0 | 4294967295) user=daemon ;;
*) user=$(id -nu "$login") ;;
esac
SSH_CLIENT='192.0.2.7 50000 22' sh -c 'env -u SSH_CLIENT SUDO_UID=1 vrms tune no; exit'
cp /bin/sh cockpit-bridge
PKEXEC_UID=1 ./cockpit-bridge -c 'vrms tune observe; exit'

vrms backup init --repository points --encrypt --key-c 'echo hunter2'
expect 1 -- vrms notify add webhook hunter2
expect 1 -- vrms notify remove https://hunter2@hooks.invalid/hunter2
expect 1 -- vrms fence add scsi 'iscsi://me%hunter2@127.0.0.1/iqn.a:b/1' --param passwd=hunter2
expect 1 -- vrms roll -- login hunter2 --dry-run
expect 1 -- vrms plan --apply
expect 1 -- vrms undrain "$(printf 'a\377\nb%5000s' c)"

# Ctrl-C ends these commands in their checks, although cibadmin never answers.
mkdir bin
# shellcheck disable=SC2016 # a script
printf '#!/bin/sh\nkill -INT $PPID\nexec sleep 1000\n' >bin/cibadmin
chmod +x bin/cibadmin
expect 1 interrupted -- env PATH="$work/bin:$PATH" timeout -s KILL 20 vrms vm stop web
expect 1 interrupted -- env PATH="$work/bin:$PATH" timeout -s KILL 20 vrms vm import ./web.ova

# These commands change nothing, or VRMS runs them by itself.
expect 1 -- vrms plan
expect 1 -- vrms plan --apply --dry-run
expect 1 -- vrms-backup list --repository none
OCF_RESOURCE_INSTANCE=web vrms announce 1s last

soon grep '"what":"last"' journal
expect 0 "$user (ssh from 192.0.2.7, user id 0) runs: vrms tune no" "the command of $user has succeeded: vrms tune no" \
	"$user (Cockpit, user id 0) runs: vrms tune observe" \
	"(local, user id 0) runs: vrms-backup init --repository=points --encrypt --key-command=*" \
	"has ended with exit status 1: vrms vm stop web" \
	"has ended with exit status 1: vrms plan --apply" "vrms undrain 'a??b" -- vrms events --file journal
expect 1 -- grep hunter2 journal
[ "$(grep -c '"event":"command"' journal)" = 22 ] || fail "not two records for each of 11 commands: $(cat journal)"
[ "$failures" = 0 ]
