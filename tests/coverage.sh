#!/bin/sh
# coverage.sh SOURCES - reports the counters of the build in the current directory.
#
# It prints the share of the product's lines that have run, by directory, and writes html/coverage/index.html.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu

top=$(realpath "$1")
mkdir -p html/coverage
# Threads and killed processes leave counters that do not add up, and gcovr would stop at them.
# It would also stop at injected_bugs.h, which defines one function in two ways.
gcovr --root "$top" --object-directory . --exclude "$top/tests/" --exclude "$PWD/" --exclude '.*/injected_bugs\.h' \
	--gcov-ignore-parse-errors -j "$(nproc)" \
	--csv html/coverage/lines.csv --html-details html/coverage/index.html .
awk -F, 'NR > 1 { sub(/\/.*/, "", $1); lines[$1] += $2; ran[$1] += $3 }
	END { for (name in lines) printf "%-10s %6d of %6d lines  %5.1f %%\n", name, ran[name], lines[name], 100 * ran[name] / lines[name] }' \
	html/coverage/lines.csv | sort
