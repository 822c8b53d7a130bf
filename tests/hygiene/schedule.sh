#!/bin/sh
# Each lab case has a row in tests/lab/schedule, and each task page has a test in CI.
# Environment: srcdir (from make).
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
srcdir=${srcdir:-.}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
check() { python3 -B "$srcdir/tests/hygiene/schedule_check.py" "$1"; }

# The check itself must be able to fail.
mkdir -p "$work/tests/lab" "$work/doc/internals"
touch "$work/doc/new.md" "$work/tests/lab/lost.sh"
printf 'run_case %s "it"\n' one two three >"$work/tests/lab/a.sh"
printf '%s\n' 'a.main | 1 | one four | always' 'a | 1 | two' 'b | 1 | all | check' 'b | 1 | all | check' \
	>"$work/tests/lab/schedule"
# shellcheck disable=SC2016 # Markdown
printf '\n## The promises\n| a | b |\n|---|---|\n| x | `a:one`, `a:two` |\n| y | none |\n| z | `a:one` (shard), `a:two` (shard) |\n' \
	>"$work/doc/internals/testing.md"
check "$work" >"$work/self-test"
diff - "$work/self-test" <<'END'
a promise names a:one, which is not a test of the shards
a promise names a:two, which does not run in every CI
a promise names nothing, which does not run in every CI
no row runs tests/lab/lost.sh
no row runs the case three of tests/lab/a.sh
tests/lab/a.sh has no case four
the row b has no script
the table of promises lacks doc/new.md
there are two rows b
END

check "$srcdir" >"$work/found"
cat "$work/found"
[ ! -s "$work/found" ]
