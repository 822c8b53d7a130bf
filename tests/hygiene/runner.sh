#!/bin/bash
# The harness ends a test that hangs, counts every skip, and gives every lab test its turn in CI.
# Environment: srcdir (from make).
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
tests=$(cd "${srcdir:-.}/tests" && pwd)
# shellcheck source=tests/cli/lib.sh
. "$tests/cli/lib.sh"
needs "git python3" "git python3"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
unset VRMS_BUILD VRMS_LAB_JOBS

mkdir -p "$work"/top/{tests/lab,.ci,build} "$work/build"
cd "$work/top"
cp "$tests/run-one.sh" tests
cp "$tests/lab/schedule.py" tests/lab
script() { printf '#!/bin/bash\n%s\n' "$2" >"tests/lab/$1.sh" && chmod +x "tests/lab/$1.sh"; } # NAME CODE
# shellcheck disable=SC2016 # The scripts expand it.
{
	script hangs "sleep 600 & echo \$! >$work/sleeper; wait"
	script cases 'echo "$VRMS_LAB_CASES $SIZE"; echo "SKIP: no TPM"; echo "3 passed, 0 failed, 1 skipped"'
	script passes :
	script nested 'echo "SKIP: tests/unit/inner"' # as automake's harness prints it
	script mute 'exit 77'
	script fails 'echo "1 passed, 2 failed, 0 skipped"; exit 1'
}
cat >tests/lab/schedule <<'END'
cases.main | 10 | one two | check
passes     | 10 | all | always
nested     | 10 | all | always
cases      | 20 | rest SIZE=8
hangs      | 10 | all
mute       | 30 | all
fails      | 40 | all alone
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

for row in 'passes | 10 | all | agents/' 'passes | 9999 | all' 'passes | 10 |'; do
	echo "$row" >tests/lab/schedule
	expect 1 "schedule:1: this is not" -- schedule --shards
done
# Three of these rows fit side by side, and the one that runs alone needs a shard for itself.
printf 'passes.%s | 600 | all %s\n' a alone b '' c '' d '' e '' f '' g '| always' >tests/lab/schedule
expect 1 "the shards are 1 to 3" -- schedule shard=4
expect 0 -- test "$(schedule --list shard=1)" = tests/lab/passes.a

# In as many commits as there are shards, CI runs each row and each half of check-debian-ci once.  It is told that it is root.
cp "$tests/../.ci/run" .ci
cp "$tests"/{summary.sh,allowed-skips} tests
install -D "$tests/hosts/steps.sh" tests/hosts/steps.sh
touch autogen.sh NEWS Makefile.am README.md
# shellcheck disable=SC2016 # Make expands it.
printf '%s\n\t%s\n' check-lab: '../tests/lab/schedule.py $(LAB_ROWS)' as-test-check-debian-ci: \
	'echo "half $$VRMS_CI_HALF"; echo :global-test-result: PASS >tests/$(TEST_NAME).trs' >build/Makefile
printf '#!/bin/sh\necho 0\n' | install -D /dev/stdin "$work/bin/id"
ci() { PATH=$work/bin:$PATH .ci/run "$@"; }
expect 0 "shard 1 of 5" -- ci shard
git init -q
for _ in 1 2 3 4 5; do
	git -c user.name=test -c user.email=test@example.org commit -qm change --allow-empty
	ci shard >>"$work/turns"
done
expect 0 -- test "$(sed -n 's,^PASS: tests/lab/passes.,,p' "$work/turns" | sort | xargs)" = "a b c d e f"
expect 0 -- test "$(grep '^half' "$work/turns" | xargs)" = "half 1 half 2"
expect 0 "shard 3 of 5" "2 passed, 0 failed" -- ci shard 3
expect 2 "there is no part 'shard-6'" " hosts-13-power " -- ci shard 6
script passes 'exit 1'
expect 1 "FAIL lab/passes.a" -- ci shard 1
[ "$failures" = 0 ]
