#!/bin/bash
# The harness ends a test that hangs, counts every skip, and runs the lab tests that a change touches.
# Environment: srcdir (from make).
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
tests=$(cd "${srcdir:-.}/tests" && pwd)
# shellcheck source=tests/cli/lib.sh
. "$tests/cli/lib.sh"
needs "git python3" "git python3"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
unset VRMS_CI_BASE VRMS_LAB_JOBS

mkdir -p "$work"/top/{tests/{lab/helpers,page,fakes},common,agents,backup} "$work/build"
cd "$work/top"
cp "$tests/run-one.sh" tests
cp "$tests/lab/schedule.py" tests/lab
touch tests/{stock-kernel.sh,last-release,lab/helpers/shared.sh}
script() { printf '#!/bin/bash\n%s\n' "$2" >"tests/lab/$1.sh" && chmod +x "tests/lab/$1.sh"; } # NAME CODE
# shellcheck disable=SC2016 # The scripts expand it.
{
	script hangs "sleep 600 & echo \$! >$work/sleeper; wait"
	script cases 'echo "$VRMS_LAB_CASES $SIZE"; echo "SKIP: no TPM"; echo "3 passed, 0 failed, 1 skipped"'
	script passes :
	script nested 'echo "SKIP: tests/unit/inner"' # as automake's harness prints it
	script mute ': helpers/shared.sh; exit 77'
	script fails 'echo "1 passed, 2 failed, 0 skipped"; exit 1'
}
cat >tests/lab/schedule <<'END'
*          |  0 | | common/
cases.main | 10 | one two | check
passes     | 10 | all | always
nested     | 10 | all | always
cases      | 20 | rest SIZE=8 | agents/ backup/
hangs      | 10 | all | backup/
mute       | 30 | all | agents/
fails      | 40 | all alone | agents/vm
END
schedule() { (cd "$work/build" && "$work/top/tests/lab/schedule.py" "$@"); }
summary() { (cd "$work/build" && "$tests/summary.sh" "$@"); }

VRMS_TEST_SECONDS=5 expect 1 "FAIL: tests/lab/hangs" "within its limit of 5 s" "PASS: tests/lab/cases" -- schedule --jobs 1 hangs cases
soon has_ended "$(cat "$work/sleeper")"
expect 0 '!(one|two) 8' "s of processor time" -- cat "$work/build/tests/lab/cases.log"
expect 1 "SKIP: tests/lab/mute" "FAIL: tests/lab/fails" -- schedule check mute fails
expect 0 '@(one|two)' -- cat "$work/build/tests/lab/cases.main.log"
expect 0 -- schedule always
expect 0 -- test "$(schedule --list --resume passes nested hangs cases | xargs)" = "tests/lab/nested tests/lab/hangs tests/lab/cases"
expect 1 "no row 'nothing'" -- schedule nothing

expect 0 "SKIP: lab/cases: no TPM" "3 passed, 0 failed, 2 skipped" -- summary tests/lab/{cases,mute}
expect 1 "FAIL lab/hangs" "lab/gone: it has left no result" "1 passed, 4 failed, 0 skipped" -- summary tests/lab/{hangs,fails,gone}
expect 0 "it has skipped tests/unit/inner" -- summary tests/lab/nested
echo 'lab/cases | no TPM | The machine has none.' >"$work/skips"
expect 0 "3 passed, 0 failed, 1 skipped" -- summary --skips "$work/skips" tests/lab/cases
expect 1 "lab/cases.main has a skip" "does not name: it gives no reason" -- summary --skips "$work/skips" tests/lab/{cases.main,mute}
expect 0 "SKIP: tests/lab/hangs" -- schedule --until "$EPOCHSECONDS" hangs
expect 0 "SKIP: lab/hangs: this run has no time left for it" -- summary --skips "$tests/allowed-skips" tests/lab/hangs

selects() { # ROWS
	local rows
	rows=$(schedule --list changed | sed 's,.*/,,' | xargs)
	[ "$rows" = "$1" ] || fail "the rows are '$rows' and not '$1'"
}
commit() { # DATE FILE...
	local file
	for file in "${@:2}"; do
		echo >>"$file"
	done
	git add .
	GIT_COMMITTER_DATE=$1 git -c user.name=test -c user.email=test@example.org commit -qm change
}
selects cases
git init -q
commit 2020-01-01T00:00Z
selects cases
commit 2020-01-02T00:00Z README
selects ""
commit 2020-01-02T01:00Z backup/a.c
commit 2020-01-02T02:00Z tests/lab/helpers/shared.sh
selects "hangs cases mute"
VRMS_CI_BASE=HEAD^ selects mute
commit 2020-01-03T00:00Z common/a.c agents/vm.c
selects "cases mute fails hangs"
[ "$failures" = 0 ]
