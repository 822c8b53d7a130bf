#!/bin/sh
# summary.sh [--skips LIST] TEST... - prints the failures, the skips, the slowest tests and the count of all cases.
#
# It reads the .log and .trs files of each TEST.  A test counts with the cases in its last closing line,
# or else as one case.  Each line that begins with "SKIP: " counts as a skipped case, also in a test
# that has passed.  The exit status is 1 if a test has failed or left no result.  With --skips, a skip
# that LIST does not name counts as a failure.  Otherwise VRMS_NO_LAB may say why this machine gives no
# privileges, and one line then stands for all skips that lack them.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
list=
[ "${1:-}" != --skips ] || { list=$2; shift 2; }

printf '%s\n' "$@" | sed 's/\.sh$//; s/\.trs$//' | sort -u | LC_ALL=C awk -v list="$list" '
	function read_list(    line, field, status) {
		while ((status = (getline line <list)) > 0) {
			if (line !~ /^#/ && split(line, field, / *\| */) == 3) {
				allowed["^" field[1] ": " field[2]]
			}
		}
		if (status < 0) {
			print "FAIL " list " cannot be read"
			failed++
		}
	}
	function note_skip(reason,    pattern, is_allowed) {
		is_allowed = list == ""
		for (pattern in allowed) {
			is_allowed += (name ": " reason) ~ pattern
		}
		if (list == "" && ENVIRON["VRMS_NO_LAB"] != "" && reason ~ /root|namespace|(loop|block) device|capabilit|CAP_|right to mount|nice value/) {
			unprivileged++
		} else print (is_allowed ? "SKIP: " name ": " reason : "FAIL " name " has a skip that " list " does not name: " reason)
		skipped += is_allowed > 0
		failed += !is_allowed
		reasons++
	}
	function read_log(file,    line, word, inner) {
		while ((getline line <file) > 0) {
			split(line, word, / +/)
			if (line ~ /^SKIP: tests\//) {
				inner = inner " " word[2] # A harness inside the test has printed this.
			} else if (line ~ /^SKIP: /) {
				note_skip(substr(line, 7))
			} else if (line ~ /^[0-9]+ passed, [0-9]+ failed, [0-9]+ skipped$/) {
				good = word[1]; bad = word[3]; left_out = word[5]; inner = ""
			} else if (line ~ /^[0-9]+%: Checks: /) {
				bad = word[5] + word[7]; good = word[3] - bad; is_check = 1
			} else if (line ~ /^# times: /) {
				elapsed[name] = word[3] + 0; processor[name] = word[6]
			}
		}
		close(file)
		if (inner != "") note_skip("it has skipped" inner)
	}
	BEGIN { if (list != "") read_list() }
	NF {
		name = $0; sub(/^tests\//, "", name)
		result = "no result"
		while ((getline line <($0 ".trs")) > 0) {
			if (sub(/^:global-test-result: /, "", line)) result = line
		}
		close($0 ".trs")
		good = result == "PASS"; bad = left_out = reasons = is_check = 0
		if (result != "no result") read_log($0 ".log")
		# Check counts a case that skips itself as passed.
		if (is_check && good >= reasons) good -= reasons
		if (result == "SKIP" && left_out == 0) left_out = 1
		while (reasons < left_out) note_skip("it gives no reason")
		if (bad > 0 || (result != "PASS" && result != "SKIP")) {
			print "FAIL " name ": " (result == "no result" ? "it has left no result" : "see " ENVIRON["PWD"] "/" $0 ".log")
			failed += bad > 0 ? bad : 1
		}
		passed += good
	}
	END {
		printf "%-40s %9s %11s\n", "The slowest tests", "elapsed", "processor"
		for (rank = 0; rank < 15; rank++) {
			slowest = ""
			for (name in elapsed) if (slowest == "" || elapsed[name] > elapsed[slowest]) slowest = name
			if (slowest == "") break
			printf "  %-38s %7.1f s %9.1f s\n", slowest, elapsed[slowest], processor[slowest]
			delete elapsed[slowest]
		}
		if (unprivileged) print "SKIP: " unprivileged " cases cannot run here, because " ENVIRON["VRMS_NO_LAB"]
		printf "%d passed, %d failed, %d skipped\n", passed, failed, skipped
		exit failed > 0
	}'
