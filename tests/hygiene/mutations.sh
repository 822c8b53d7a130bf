#!/bin/sh
# Every rule of a decision core is one that its test would miss: each rule of mutations.list is broken
# in turn, and the test has to fail.  The tests also have to catch most of a small random sample;
# "make check-mutations" draws the large one.  Environment: CC, HEADER_CFLAGS, SANITIZE_CFLAGS (from make).
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu

here=${srcdir:-.}/tests/hygiene
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# The check must be able to fail.  Of these four changes, only the endless loop counts as caught.
for change in 's/^{$/{ for (;;);/' 's/^{$/{ ;/' 's/^{$/{ {/' 's/^no such line$//'; do
	echo "quorum/core/plan_timer.c | quorum/plan_timer:a_lost_node_ends_a_look | $change | planted"
done >"$work/list"
if "$here/mutations.py" --list "$work/list" >"$work/out" 2>&1 ||
	[ "$(sed -n 's/.*(planted): \([a-z]*\).*/\1/p' "$work/out" | xargs)" != "survived invalid changes" ]; then
	echo "self-test: the planted changes are judged wrongly:"
	cat "$work/out"
	exit 1
fi

"$here/mutations.py" --list "$here/mutations.list"

# An edit of these files changes the sample.  The tests catch about nine of ten mutants, so chance
# alone takes the share below a half less than once in a million samples.
"$here/mutations.py" --files '^lib/san/' --size 20 --require 50
