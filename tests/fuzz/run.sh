#!/bin/bash
# Each parser withstands its seeds and a fixed series of mutations, by libFuzzer under the sanitizers.
#
# With FUZZ_SECONDS, which "make fuzz" sets, each target runs for so much processor time instead, and
# the coverage of its parser is printed.  Such a run goes on from the inputs that earlier ones have
# kept in tests/fuzz/corpus.  FUZZ_ONLY names targets, and FUZZ_JOBS says how many run at a time.
# An input that ends a target is kept in tests/fuzz/found, and "run.sh TARGET FILE" repeats it.
#
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
src=$(cd "${srcdir:-.}" && pwd)
form=short short_runs=300 jobs=${FUZZ_JOBS:-$(nproc)}
[ -z "${FUZZ_SECONDS:-}" ] || form=long
work=tests/fuzz/$form seeds=tests/fuzz/$form/seeds

parser_of() { sed -n "s/^$1 //p" $work/parsers; }

# Runs the fuzzer.  The mutations use the words in the parser's strings, and the limits of numbers.
fuzzer() { # TARGET ARGUMENT...
	export FUZZ_TARGET=$1 FUZZ_SCRATCH=$work/scratch/$1 FUZZ_WORDS=$work/scratch/$1/words
	mkdir -p "$FUZZ_SCRATCH/storage"
	# shellcheck disable=SC2046
	grep -hv '^#include' $(parser_of "$1") | grep -o '"[^"]*"' | grep -oE '[[:alnum:]_-]+' | sort -u |
		awk '{ print } END { for (i = 0; i <= NR / 20; i++) print "0 -1 65536 2147483647 -2147483648 4294967296",
			"9223372036854775807 -9223372036854775808 18446744073709551615 9999999999999999 1e308 nan" }' >"$FUZZ_WORDS"
	LLVM_PROFILE_FILE=$FUZZ_SCRATCH/profile UBSAN_OPTIONS=print_stacktrace=1 $work/fuzzer -timeout=120 -rss_limit_mb=1024 \
		-max_len=65536 -len_control=5 -print_funcs=0 -artifact_prefix="tests/fuzz/found/$1-" "${@:2}"
}

run_short() { # TARGET
	fuzzer "$1" -seed=1 -runs=$short_runs -reload=0 "$seeds/$1"
}

# The coverage is that of the inputs that have been kept.  The file "seconds" has a line for each run.
run_long() { # TARGET
	local corpus=tests/fuzz/corpus/$1 scratch=$work/scratch/$1 TIMEFORMAT='%U %S'
	mkdir -p "$corpus/inputs"
	(
		ulimit -St "$FUZZ_SECONDS"
		{ time fuzzer "$1" "$corpus/inputs" "$seeds/$1" 2>&1; } 2>>"$corpus/seconds"
	) || return
	fuzzer "$1" -runs=0 "$corpus/inputs" "$seeds/$1" || return
	llvm-profdata merge -sparse -o "$scratch/counts" "$scratch/profile" || return
	# shellcheck disable=SC2046
	llvm-cov show $work/fuzzer -instr-profile="$scratch/counts" $(parser_of "$1") >"$work/$1.lines" || return
	awk -F '|' -v seconds="$(awk '{ sum += $1 + $2 } END { print sum }' "$corpus/seconds")" '
		$1 ~ /^ *[0-9]+$/ && $2 ~ /[0-9]/ { lines++; reached += $2 + 0 > 0 }
		END { printf "%d s in all, %d of %d lines, %d %%\n", seconds, reached, lines, 100 * reached / lines }' "$work/$1.lines"
}

if [ $# -gt 1 ]; then
	fuzzer "$@"
	exit
elif [ $# = 1 ] && "run_$form" "$1" >"$work/$1.log" 2>&1; then
	printf '%-18s %s\n' "$1" "$(tail -n 1 "$work/$1.log")"
	exit
elif [ $# = 1 ]; then
	echo "FAILED: $1: $(tail -n 70 "$work/$1.log")"
	exit 1
fi

# shellcheck source=tests/cli/lib.sh
. "$src/tests/cli/lib.sh"
# shellcheck source=tests/cli/import_lib.sh
. "$src/tests/cli/import_lib.sh"
needs "clang xz python3 qemu-img" "clang xz-utils python3 qemu-utils"
[ $form = short ] || needs "llvm-cov llvm-profdata" llvm
mkdir -p tests/fuzz/found $work
echo 'int LLVMFuzzerTestOneInput(const char *data, unsigned long size) { return 0; }' |
	clang -x c - -fsanitize=fuzzer -o $work/none 2>/dev/null || skip "clang has no libFuzzer"
MAKEFLAGS='' make -s -j"$jobs" -f "$src/tests/fuzz/targets.mk" src="$src" form=$form $work/fuzzer list >$work/parsers

targets=$(sed -n 's/^FUZZ(\(.*\))$/\1/p' "$src"/tests/fuzz/*.c)
rm -rf $seeds
for target in $targets; do echo "$seeds/$target"; done | xargs mkdir -p
# shellcheck source=tests/fuzz/seeds.sh
. "$src/tests/fuzz/seeds.sh"
for target in ${FUZZ_ONLY:-$targets}; do
	[ -n "$(parser_of "$target")" ] || fail "targets.mk names no parser of $target"
	compgen -G "$seeds/$target/*" >/dev/null || fail "seeds.sh has no seed for $target"
done
xargs -n 1 -P "$jobs" "$0" <<<"${FUZZ_ONLY:-$targets}"
