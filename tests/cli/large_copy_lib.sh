# large_copy_lib.sh - serves $work/repository as part of a large copy (tests/fakes/large_copy.py), and counts the requests.
#
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=sh

large_pid=
export no_proxy='*' NO_PROXY='*'

large_stop() {
	[ -z "$large_pid" ] || kill "$large_pid"
	large_pid=
}

# large_start GIB OPTION...: the copy becomes the remote "large" of $VRMS_BACKUP_CONFIG.
large_start() {
	large_stop
	large_gib=$1
	shift
	rm -f "${work:?}/port"
	mkfifo "$work/port"
	python3 "${srcdir:-.}/tests/fakes/large_copy.py" "$work/repository" "$large_gib" "$work/requests" "$@" >"$work/port" &
	large_pid=$!
	(umask 077 && printf 'aws_access_key_id = none\naws_secret_access_key = none\n' >"$work/credentials")
	read -r large_port <"$work/port" || fail "large_copy.py did not start"
	printf '[remote large]\nurl = http://127.0.0.1:%s/bucket\ncredentials_file = %s\n' "$large_port" "$work/credentials" \
		>"$VRMS_BACKUP_CONFIG"
	large_count
}

large_count() { : >"$work/requests"; }

# Both take a pattern for the beginning of the keys, and cover the time since large_count.
large_requests() { awk -v keys="^$1" '$1 ~ keys { sum++ } END { print sum + 0 }' "$work/requests"; }
large_kib() { awk -v keys="^$1" '$1 ~ keys { sum += $2 } END { printf "%d\n", sum / 1024 }' "$work/requests"; }
