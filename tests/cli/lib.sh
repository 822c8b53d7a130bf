# lib.sh - what the CLI tests share. Each has its own folder $work.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=sh

# Only the backup's helpers are taken from the build.  An installed vm-cib-status would pass by a
# test's stand-in for cibadmin, and change the CIB of a real cluster.
export VRMS_LIBEXECDIR="${VRMS_LIBEXECDIR:-$PWD/backup}"

fail() {
	echo "FAILED: $*" >&2
	exit 1
}

skip() {
	echo "SKIP: $*"
	exit 77
}

# needs PROGRAMS PACKAGES (each one word, blanks between): skips where a program is not installed.
needs() {
	for program in $1; do
		command -v "$program" >/dev/null || skip "no $program (Debian packages: $2)"
	done
}

# soon COMMAND...: repeats the command until it succeeds. The limit of two minutes leaves room for a
# busy machine, and it costs nothing while the test passes.
soon() {
	soon_end=$(($(date +%s) + 120))
	until "$@" >/dev/null 2>&1; do
		[ "$(date +%s)" -lt "$soon_end" ] || fail "never came true: $*"
		sleep 0.1
	done
}

# has_ended PID: a process also counts as ended while its parent has not yet waited for it.
has_ended() { ! grep -qs '^State:[[:space:]]*[^Z[:space:]]' "/proc/$1/status"; }

# prints_nothing COMMAND...: the command succeeds, and its standard output is empty.
prints_nothing() {
	printed=$("$@") || fail "exit $?: $*"
	[ -z "$printed" ] || { echo "$printed" >&2; return 1; }
}

# lacks PATTERN COMMAND...: the command succeeds, and no line of its standard output matches the extended
# regular expression.
lacks() {
	unwanted=$1
	shift
	printed=$("$@") || fail "exit $?: $*"
	printed=$(printf '%s\n' "$printed" | grep_or_none -aE -- "$unwanted") || fail "grep refuses the pattern $unwanted"
	[ -z "$printed" ] || { echo "$* has printed: $printed" >&2; return 1; }
}

grep_or_none() { grep "$@" || [ $? = 1 ]; }

can_trace() { strace -f -o /dev/null true 2>/dev/null; }

# killed_at_index REPOSITORY NUMBER COMMAND...: kills vrms-backup when it syncs the directory index/ for
# the NUMBERth time.  The blocks of a point are stored by then, but the point is not yet committed.
killed_at_index() {
	index=$(realpath "$1/index") when=$2
	shift 2
	got=0
	strace -f -o /dev/null -P "$index" -e "inject=fsync:signal=KILL:when=$when" "$@" >"$work/out" 2>&1 || got=$?
	[ "$got" = 137 ] || fail "exit $got instead of a kill: $*: $(cat "$work/out")"
}

# refused PART COMMAND...: it fails, and says PART (a basic regular expression).
refused() {
	part=$1
	shift
	if "$@" >"$work/out" 2>&1; then
		fail "not refused: $*"
	fi
	grep -q -- "$part" "$work/out" || fail "no '$part' in: $(cat "$work/out")"
	sed 's/^/# /' "$work/out"
}

# expect STATUS WORDS... -- COMMAND...: the exit status, and texts that the output must have.
# Counts in $failures and goes on.
failures=0
expect() {
	status=$1
	shift
	: >"$work/words"
	while [ "$1" != -- ]; do
		printf '%s\n' "$1" >>"$work/words"
		shift
	done
	shift
	got=0
	"$@" >"$work/output" 2>&1 || got=$?
	if [ "$got" != "$status" ]; then
		echo "FAILED: $*: exit $got, not $status"
		cat "$work/output"
		failures=$((failures + 1))
	fi
	while read -r word; do
		grep -qF -- "$word" "$work/output" || {
			echo "FAILED: $*: no '$word' in:"
			cat "$work/output"
			failures=$((failures + 1))
		}
	done <"$work/words"
}

# lenient_schemas FOLDER: for PCMK_schema_directory.  Loading the real schema is more than half of the
# time of each crm_simulate; use this only where something else validates the same XML: are_valid_cibs.
lenient_schemas() {
	mkdir "$1"
	ln -s /usr/share/pacemaker/*.xsl "$1"
	for schema in /usr/share/pacemaker/pacemaker-[3-9].*.rng; do
		echo '<grammar xmlns="http://relaxng.org/ns/structure/1.0"><start><ref name="any"/></start>
			<define name="any"><element><anyName/><zeroOrMore><choice><attribute><anyName/></attribute>
			<text/><ref name="any"/></choice></zeroOrMore></element></define></grammar>' >"$1/${schema##*/}"
	done
}

# are_valid_cibs VERSION FILE...: by Pacemaker's real schema, which is loaded once for all of them.
are_valid_cibs() {
	schema=/usr/share/pacemaker/pacemaker-$1.rng
	shift
	xmllint --noout --quiet --relaxng "$schema" "$@"
}

# Shows /etc/vrms in the place of the build's own directory of settings, CONFDIR.  The test needs a mount
# namespace with its own /run.  The overlay keeps the mount point out of the real file system.
bind_confdir() {
	[ "${CONFDIR:=/etc/vrms}" != /etc/vrms ] || return 0
	parent=$CONFDIR
	until [ -d "$parent" ]; do parent=$(dirname "$parent"); done
	mkdir /run/upper /run/overlay
	mount -t overlay -o "lowerdir=$parent,upperdir=/run/upper,workdir=/run/overlay" none "$parent"
	mkdir -p "$CONFDIR"
	mount --bind /etc/vrms "$CONFDIR"
}
