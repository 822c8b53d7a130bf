#!/bin/sh
# clang-format, cppcheck, shellcheck, eslint and flake8 over all files, and mypy over the Python that is no
# test.  Pairs of tool and file in lint.old were unclean when that tool's check began; the list only gets
# shorter: a pair that is clean now has to be taken off it.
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
[ $# -gt 0 ] || set -- $(if_version clang-format 14.) $(if_version cppcheck 2.10) shellcheck eslint flake8 mypy
top=$PWD old=tests/hygiene/lint.old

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
		sources -name '*.c' | xargs -r cppcheck -q --std=c11 --language=c --enable=warning,portability --inline-suppr \
			--suppress=missingInclude --suppress=missingIncludeSystem --suppress=unknownMacro \
			--suppress=memleak --suppress=resourceLeak --suppress=varFuncNullUB \
			--suppress=internalAstError -D_GNU_SOURCE -I. -Ilib --template='{file}:{line}: {id}: {message}' 2>&1
		;;
	shellcheck)
		sources -name '*.sh' -o -path ./.ci/run | xargs -r shellcheck -x -f gcc || [ $? = 123 ]
		;;
	eslint)
		# A Node.js that is not Debian's does not look for modules where Debian's packages put them.
		sources -name '*.js' | NODE_PATH=/usr/share/nodejs xargs eslint --no-eslintrc \
			--config "$top/.eslintrc.json" --format unix | sed -n "s|^$(pwd -P)/||p"
		;;
	flake8)
		sources -name '*.py' | xargs flake8 --config "$top/.flake8" || [ $? = 123 ]
		;;
	mypy)
		# Each script is a program of its own, and two of them may have the same name.
		sources -name '*.py' ! -path './tests/*' | xargs -r -n 1 mypy --disallow-untyped-defs \
			--ignore-missing-imports --follow-imports=silent --no-error-summary \
			--cache-dir "$work/mypy" || [ $? = 123 ]
		;;
	*)
		echo "lint.sh: no such tool: $1" >&2
		exit 1
		;;
	esac
}

# must_refuse TOOL FILE TEXT: the tool finds fault with a tree that holds only this file.
must_refuse() {
	tree=$(mktemp -d "$work/tree.XXXXXX")
	printf '%s\n' "$3" >"$tree/$2"
	(cd "$tree" && run "$1") | grep "^$2:" >/dev/null || {
		echo "self-test: $1 lets this $2 through: $3"
		exit 1
	}
}

# shellcheck disable=SC2016 # The sample is not expanded here.
self_test() { # TOOL
	case $1 in
	clang-format) must_refuse "$1" a.c 'int   a ;' ;;
	cppcheck) must_refuse "$1" a.c 'int f(void) { int a[1] = {0}; return a[1]; }' ;;
	shellcheck) must_refuse "$1" a.sh "$(printf '#!/bin/sh\nrm $1')" ;;
	eslint) must_refuse "$1" a.js 'misspelt();' ;;
	flake8) must_refuse "$1" a.py 'misspelt()' ;;
	mypy)
		must_refuse "$1" unannotated.py 'def f(a): return a'
		must_refuse "$1" mistyped.py 'def f(a: int) -> str: return a'
		;;
	esac
}

bad=0
for tool; do
	command -v "$tool" >/dev/null || { echo "$tool is not installed"; exit 77; }
	self_test "$tool"
	run "$tool" >"$work/found"
	sed "s/:.*//; s/^/$tool /" "$work/found" | sort -u >"$work/unclean"
	grep "^$tool " "$old" | sort >"$work/old" || [ $? = 1 ]
	for file in $(comm -23 "$work/unclean" "$work/old" | cut -d' ' -f2); do
		grep "^$file:" "$work/found"
		bad=1
	done
	comm -13 "$work/unclean" "$work/old" | cut -d' ' -f2 | while read -r file; do
		echo "$old: clean now, take it off the list: $tool $file"
	done >"$work/gone"
	cat "$work/gone"
	[ ! -s "$work/gone" ] || bad=1
	echo "$tool: $(wc -l <"$work/unclean") files unclean, $(wc -l <"$work/old") known"
done
exit $bad
