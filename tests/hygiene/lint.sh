#!/bin/sh
# clang-format, cppcheck and shellcheck over all files.  Pairs of tool and file in lint.old were unclean when
# these checks began; the list only gets shorter: a pair that is clean now has to be taken off it.
# usage: lint.sh [TOOL...]      in the source tree
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Versions of these two contradict each other, so Debian 12's decide.  A tool that is named always runs.
if_version() { # TOOL VERSION
	if ! command -v "$1" >/dev/null || "$1" --version | grep -qF " $2"; then
		echo "$1"
	else
		echo "SKIP: $1: the sources are held to version ${2%.}, which Debian 12 has" >&2
	fi
}
# shellcheck disable=SC2046 # a word or none
[ $# -gt 0 ] || set -- $(if_version clang-format 14.) $(if_version cppcheck 2.10) shellcheck
old=tests/hygiene/lint.old

sources() { # PATTERN...: files of ours, also where there is no git
	find . -path './build*' -prune -o -path './vrms-*' -prune -o -path './tests/drbd/captures' -prune -o \
		-type f \( "$@" \) -print | sed 's,^\./,,' | sort
}

# Each prints FILE:LINE: TEXT.
run() {
	case $1 in
	clang-format)
		sources -name '*.[ch]' | xargs clang-format --dry-run 2>&1 | grep 'warning:' || [ $? = 1 ]
		;;
	cppcheck)
		# What it does not know: the cleanup attribute, and that glibc's NULL is a pointer.
		sources -name '*.c' | xargs cppcheck -q --std=c11 --language=c --enable=warning,portability --inline-suppr \
			--suppress=missingInclude --suppress=missingIncludeSystem --suppress=unknownMacro \
			--suppress=memleak --suppress=resourceLeak --suppress=varFuncNullUB \
			--suppress=internalAstError -D_GNU_SOURCE -I. --template='{file}:{line}: {id}: {message}' 2>&1
		;;
	shellcheck)
		{ sources -name '*.sh'; echo autogen.sh; echo .ci/run; } | sort -u | xargs shellcheck -x -f gcc || [ $? = 123 ]
		;;
	*)
		echo "lint.sh: no such tool: $1" >&2
		exit 1
		;;
	esac
}

bad=0
for tool; do
	command -v "$tool" >/dev/null || { echo "$tool is not installed"; exit 77; }
	run "$tool" >"$work/found"
	sed "s/:.*//; s/^/$tool /" "$work/found" | sort -u >"$work/unclean"
	grep "^$tool " "$old" | sort >"$work/old" || [ $? = 1 ]
	for file in $(comm -23 "$work/unclean" "$work/old" | cut -d' ' -f2); do
		grep "^$file:" "$work/found"
		bad=1
	done
	comm -13 "$work/unclean" "$work/old" | while read -r line; do
		echo "$old: clean now, take it off the list: $line"
	done >"$work/gone"
	cat "$work/gone"
	[ ! -s "$work/gone" ] || bad=1
	echo "$tool: $(wc -l <"$work/unclean") files unclean, $(wc -l <"$work/old") known"
done
exit $bad
