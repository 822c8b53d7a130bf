# backup_report.sh - prints the medians, ranges and ratios of backup.sh and backup_full.sh.
# A line of the file $results has a case, a round and the output of bench_cost.  One of $figures has a name and a value.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154 # The caller names both files.

sorted() { awk -v name="$2" -v column="$3" '$1 == name { print $column }' "$1" | sort -g; } # FILE NAME COLUMN
middle() { # FILE NAME COLUMN: prints the median
	sorted "$@" | awk '{ v[NR] = $1 } END { if (NR) print NR % 2 ? v[(NR + 1) / 2] : (v[NR / 2] + v[NR / 2 + 1]) / 2 }'
}
range() { sort -g | awk '{ v[NR] = $1 } END { if (NR > 1) printf "%.2f to %.2f", v[1], v[NR]; else printf "once" }'; }
of() { middle "$results" "$1" 3; } # CASE: prints seconds
value() { middle "$figures" "$1" 2; } # NAME

table() {
	local name
	printf '%-24s %8s %15s %8s %8s %8s\n' "" "wall s" range "CPU s" "RSS MiB" "MiB"
	awk '!seen[$1]++ { print $1 }' "$results" | while read -r name; do
		printf '%-24s %8.2f %15s %8.2f %8.0f %8s\n' "$name" "$(of "$name")" "$(sorted "$results" "$name" 3 | range)" \
			"$(middle "$results" "$name" 4)" "$(middle "$results" "$name" 6)" \
			"$(value "$name-bytes" | awk '{ printf "%.0f", $1 / 1048576 }')"
	done
	printf '\n%-61s %7s %13s\n' ratios medians rounds
}

goal() { # TEXT OURS THEIRS LIMIT [RANGE]: an empty limit is no goal
	awk -v text="$1" -v a="$2" -v b="$3" -v limit="$4" -v range="${5:-}" 'BEGIN {
		if (a == "" || b == "" || b == 0) exit
		printf "%-62s %6.2f %13s", text, a / b, range
		if (limit != "") printf "  goal: %.2f  %s", limit, a / b <= limit ? "reached" : "NOT REACHED"
		print "" }'
}

wall() { # TEXT OURS THEIRS [LIMIT]: compares the elapsed times of two cases, also round by round
	goal "$1" "$(of "$2")" "$(of "$3")" "${4:-}" "$(awk -v ours="$2" -v theirs="$3" '
		$1 == ours { a[$2] = $3 }
		$1 == theirs { b[$2] = $3 }
		END { for (round in a) if (b[round] > 0) print a[round] / b[round] }' "$results" | range)"
}
