#!/bin/bash
# The power goes at a system call that writes: of take, copy, prune and repair, one after the other.
# Each time every earlier point gives back its disk bit for bit, and the next run goes on.
# In "make check" at every 25th call; at every call of any kind, by hand: STEP=1 CALLS=all tests/cli/backup_crash_points.sh.
# VRMS_SEED chooses other calls.
#
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

backup=${VRMS_BACKUP:-./vrms-backup}
step=${STEP:-25}
RANDOM=${VRMS_SEED:-1}
needs strace strace
work=$(mktemp -d "${TMPDIR:-/tmp}/backup-calls.XXXXXX")
trap 'rm -rf "$work"' EXIT
strace -f -o "$work/trace" true 2>/dev/null || skip "strace may not trace here"
calls=${CALLS:-write,pwrite64,ftruncate,fsync,fdatasync,rename,renameat,renameat2,link,unlink,unlinkat,mkdir,mkdirat}
export VRMS_BACKUP_REPOSITORY="$work/repository"

restores() { # REPOSITORY POINT FILE
	"$backup" restore "$2" --repository "$1" --disk "vda=$work/back" --format raw --overwrite >"$work/out" 2>&1 ||
		fail "$what: $2 does not restore: $(cat "$work/out")"
	cmp -s "$work/back" "$3" || fail "$what: $2 differs"
}
reset() {
	rm -rf "$work/repository" "$work/other"
	cp -r "$work/kept" "$work/repository"
	cp -r "$work/kept.other" "$work/other"
}
kills=0
# strace counts each kind of call in each thread by itself: "CALL NUMBER" of all that a run makes.
list_calls() { # COMMAND...
	reset
	strace -f -o "$work/trace" -e "trace=$calls" "$backup" "$@" >/dev/null
	awk '/\/repository/ { has_begun = 1 } # before that only libraries are loaded
		$2 ~ /^[a-z0-9_]+\(/ { sub(/\(.*/, "", $2); place = $2 " " ++made[$1, $2]
			if (has_begun && !seen[place]++) print place }' "$work/trace"
}
kill_at_each() { # COMMAND...: what must hold afterwards is in after()
	first=$((RANDOM % step)) # Bash would seed RANDOM anew in the subshell of a pipeline.
	list_calls "$@" >"$work/calls"
	awk -v step="$step" -v first="$first" 'NR == 1 || NR % step == first' "$work/calls" >"$work/places"
	while read -r call number; do
		reset
		what="$1, killed at $call number $number"
		{ # the shell tells of a killed program
			strace -f -o /dev/null -e "trace=$call" -e "inject=$call:signal=KILL:when=$number" \
				"$backup" "$@" >/dev/null && continue # this run made fewer
		} 2>/dev/null
		kills=$((kills + 1))
		for point in 1 2; do
			restores "$work/repository" vm@$point "$work/state.$point"
		done
		after "$@"
	done <"$work/places"
}
after() { # the same command goes on where the dead one was
	"$backup" "$@" --lock-wait 120s >"$work/out" 2>&1 || fail "$what: the next run: $(cat "$work/out")"
	restores "$work/repository" vm@2 "$work/state.2"
	"$backup" check >"$work/out" 2>&1 || fail "$what: check: $(cat "$work/out")"
	if [ "$1" = copy ]; then
		restores "$work/other" vm@1 "$work/state.1"
		restores "$work/other" vm@2 "$work/state.2"
	fi
}

"$backup" init --block-size 4K --pack-size 1M >/dev/null
head -c 200000 /dev/urandom >"$work/state.1"
{ head -c 100000 /dev/urandom; tail -c 100000 "$work/state.1"; } >"$work/state.2"
{ head -c 150000 /dev/urandom; tail -c 50000 "$work/state.1"; } >"$work/state.3"
"$backup" take gone --image "vda=$work/state.3" >/dev/null
for number in 1 2; do
	"$backup" take vm --image "vda=$work/state.$number" >/dev/null
done
"$backup" remove gone@1 >/dev/null

"$backup" init --repository "$work/other" --block-size 4K --pack-size 1M >/dev/null
truncate -s 0 "$work"/{repository,other}/reserve # else most calls are those that fill it
mv "$work/repository" "$work/kept"
mv "$work/other" "$work/kept.other"

kill_at_each take vm --image "vda=$work/state.3"
kill_at_each copy --to "$work/other"
kill_at_each prune --keep-last 9 --min-live 99
kill_at_each repair
[ $kills -gt 3 ] || fail "killed only $kills times: the test proves nothing"
echo "killed $kills times; every point came back"
