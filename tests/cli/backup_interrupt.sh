#!/bin/bash
# Ctrl-C ends a command of vrms-backup that only reads, whatever it waits for, and leaves no lock.
#
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

backup=$(readlink -f "${VRMS_BACKUP:-./vrms-backup}")
needs "qemu-img python3 cc" "qemu-utils python3 gcc"
work=$(mktemp -d "${TMPDIR:-/tmp}/backup-interrupt.XXXXXX")
trap 'jobs -pr | xargs -r kill -KILL; wait 2>/dev/null; rm -rf "$work"' EXIT
cd "$work"
export VRMS_STATEDIR=$work/state VRMS_BACKUP_REPOSITORY=$work/repository LIBVIRT_DEFAULT_URI=test:///default

interrupt() { # PID NAME [STATUS]
	local status=0 start=${EPOCHREALTIME/[.,]/}
	kill -INT "$1"
	timeout 20 tail --pid "$1" -s 0.02 -f /dev/null || fail "$2 goes on"
	wait "$1" || status=$?
	echo "# $2 ended after $(((${EPOCHREALTIME/[.,]/} - start) / 1000)) ms"
	[ "$status" = "${3:-1}" ] || fail "$2: exit $status: $(cat "$2.out")"
	grep -q stopped "$2.out" || fail "$2 has printed: $(cat "$2.out")"
}

head -c 64k /dev/urandom >disk
"$backup" init
"$backup" take vm --image "vda=$work/disk"

echo "A key command hangs, and ends with vrms-backup."
for command in list "show vm" "diff vm vm" stats "status --nagios" repair "restore vm --output ." "take vm --image vda=disk"; do
	rm -f key.pid
	# shellcheck disable=SC2086 # several words
	"$backup" $command --key-command 'sleep 100 & echo $! >key.pid; wait' >"$command.out" 2>&1 &
	soon test -s key.pid
	interrupt $! "$command" "$([[ $command != *nagios ]] || echo 3)"
	soon has_ended "$(cat key.pid)"
done

echo "An S3 server accepts connections, and never answers."
python3 -uc 'import socket
server, clients = socket.create_server(("127.0.0.1", 0)), []
server.settimeout(120)
print(server.getsockname()[1])
while True:
    clients.append(server.accept())
    open("accepted", "w").close()' >port &
soon test -s port
(umask 077 && printf 'aws_access_key_id = a\naws_secret_access_key = b\n' >credentials)
cat >backup.conf <<END
[remote silent]
url = http://127.0.0.1:$(cat port)/bucket
lock = 30d
credentials_file = $work/credentials
allow_unencrypted = yes
END
for command in list "restore vm --output ."; do
	rm -f accepted
	# shellcheck disable=SC2086 # several words
	no_proxy=127.0.0.1 "$backup" $command --config backup.conf --repository silent >"$command.out" 2>&1 &
	soon test -e accepted
	interrupt $! "$command"
done

echo "The repository hangs while a command holds its lock."
cat >hang.c <<'END'
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
int openat(int folder, const char *name, int flags, int mode)
{
	int (*next)(int, const char *, int, int) = dlsym(RTLD_NEXT, "openat");
	if (strncmp(name, getenv("HANG"), strlen(getenv("HANG"))) == 0 && mkdir("hangs", 0700) == 0)
		for (int i = 0; i < 6000 && access("answers", F_OK) < 0; i++)
			usleep(20000);
	return next(folder, name, flags, mode);
}
END
cc -shared -fPIC -o hang.so hang.c -ldl
hang_at() { # DIRECTORY COMMAND
	rm -rf hangs
	HANG=$1 LD_PRELOAD=$work/hang.so ASAN_OPTIONS=verify_asan_link_order=0 "$backup" "$2" >"$2.out" 2>&1 &
	soon test -e hangs
	[ -n "$(ls repository/locks)" ] || fail "$2 has no lock"
}
for command in check verify; do
	hang_at packs/ $command
	interrupt $! $command
	prints_nothing ls repository/locks || fail "$command has left its lock"
done

echo "A verify that writes its result keeps its lock, and those who wait for that lock end."
hang_at tmp verify
writer=$!
kill -INT $writer
has_opened() { find "/proc/$1/fd" -lname '*/repository' | grep .; }
for command in repair "verify --new"; do
	# shellcheck disable=SC2086 # several words
	"$backup" $command --lock-wait 2min >"$command.out" 2>&1 &
	soon has_opened $!
	interrupt $! "$command"
done
sleep 1 # The writer would have ended by now.
test -e repository/locks/writer || fail "the writer has lost its lock"
touch answers
wait $writer || fail "verify: $(cat verify.out)"
