#!/bin/sh
# Prints one line "FILE: DESCRIPTION" for each test, so that grep finds the test of a behaviour.
# A unit test is described by its name and a lab case by the text of its run_case line.  Every script
# is also described by its first comment.
# usage: list.sh      in the source tree
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu

awk '
	function flush() { if (comment != "") print file ":" comment; comment = "" }
	FNR == 1 { flush(); file = FILENAME; in_header = file ~ /\.sh$/ }
	in_header && /^#!/ { next }
	in_header && /^# / && !/^# (SPDX|shellcheck)/ { comment = comment substr($0, 2); next }
	{ flush(); in_header = 0 }
	/^START_TEST\(/ { gsub(/^START_TEST\(|\).*/, ""); gsub(/_/, " "); print file ": " $0 }
	/run_case [a-z0-9_]+ "/ { sub(/.*run_case /, ""); sub(/ "/, ": "); sub(/"[^"]*$/, ""); print file ": " $0 }
	END { flush() }
' tests/unit/*/test_*.c tests/*/*.sh
