#!/bin/sh
# Every link of the HTML manual works, and a lab test types every command of the manual or says why not.
# The manual has no settings of a lab, one spelling for each command, and no diary.
# Environment: srcdir, MAN_PAGES (from make).
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu

srcdir=${srcdir:-.}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

check() { # DIRECTORY
	"$srcdir/tests/hygiene/links.py" "$1"
	# shellcheck disable=SC2046 # no blanks
	"$srcdir/tests/lab/manual.py" check $(grep -l 'helpers/manual-lib.sh' "$srcdir"/tests/lab/*.sh) \
		"$srcdir/tests/hosts/steps.sh" "$srcdir/tests/hosts/one-host.sh" \
		"$srcdir"/tests/packages/*.sh >"$work/commands" 2>&1 ||
		cat "$work/commands"
}

# The check itself must be able to fail.
mkdir "$work/html"
echo '<a href="gone.html">a</a> <a href="#nowhere">b</a> <a href="https://manpages.debian.org/vrms-old.8">c</a>
vrms-none(8) <p>| a |' >"$work/html/index.html"
touch "$work/html/lost.html"
# shellcheck disable=SC2016 # Markdown
printf '```sh\nvrms untyped\n```\n\n    vrms indented\n' >"$work/wrong.md"
printf '%s\n' '```sh' 'vrms-backup take --token 20s' '```' '```text' 'a --unsafe' 'b' '[...]' '```' \
	'It was not run for this' 'manual.' >>"$work/wrong.md"
(MAN_PAGES="$MAN_PAGES $work/wrong.md" && check "$work/html") >"$work/self-test"
for wanted in 'no file gone.html' 'no anchor #nowhere' 'no man page vrms-old.8' 'no man page vrms-none(8)' \
	'not recognized' 'lost.html: no link' 'manual.unrun: vrms untyped' 'wrong.md: an indented block' \
	'a lab has: --token' 'a lab has: --unsafe' 'in: vrms-backup take' 'a diary has: for this manual'; do
	if ! grep -qF -- "$wanted" "$work/self-test"; then
		echo "self-test: not seen: $wanted"
		cat "$work/self-test"
		exit 1
	fi
done

# A recording cuts the lab's lines, gives the same page when it is repeated, and keeps the text that a test looks for.
records() { # TEXT EXPECTED
	printf '%s\n' 'cron has to run' 'a --unsafe' b c d e |
		MAN_PAGES=$work/wrong.md "$srcdir/tests/lab/manual.py" record wrong.md vrms-backup "$1"
	shown=$(MAN_PAGES=$work/wrong.md "$srcdir/tests/lab/manual.py" output wrong.md vrms-backup | xargs)
	[ "$shown" = "$2" ] || { echo "self-test: recorded '$shown' in place of '$2'"; exit 1; }
}
records b '[...] b [...]'
records b '[...] b [...]'
records d '[...] b c d e'

check html >"$work/found"
cat "$work/found"
[ ! -s "$work/found" ] || exit 1
cat "$work/commands"
