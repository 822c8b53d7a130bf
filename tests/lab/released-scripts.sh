#!/bin/bash
# A script of each release's documented commands gets the same exit statuses and JSON keys from today's programs.
#
# The file released/COMMIT has what the release's own programs have answered.  VRMS_RECORD=COMMIT writes it.  It leaves out the lines
# that the release has broken, which VRMS_BROKEN names by a pattern.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # These lines are for jq.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

RELEASED=$(dirname "$0")/released
# The keys of an object, and those of the objects in its arrays.  An array stands for its objects.  The figures of the last hour
# are there only once a VM has been measured, which depends on the clock.
KEYS='def own: if type == "object" then keys[] | select(endswith("_hour") | not) else empty end;
	if type == "array" then .[] | own else own, (to_entries[] | .key as $key | .value | arrays[] | own | "\($key)[].\(.)") end'

set_up() {
	mkdir "$SAN/defined" "$SAN/new"
	lab vm add vm1 --on node1 --on node2 --on node3 --param force_stop=true
	lab vm add web1 --files-only
	wait_until 120 "vm1 runs" vm_is vm1 node1 Started
	printf '%s\n' '[run]' 'duration = 10min' '[cluster]' 'nodes = 3' '[host]' 'memory = 64GiB' '[vm db]' 'memory = 40GiB' 'host = node1' \
		'[vm web]' 'memory = 32GiB' 'host = node1' '[faults]' '1min power node3' >"$SAN/site.sim"
}

# Prints a JSON object for each line, up to the end of that release's part.
run_script() { # [COMMIT]
	local line status is_last=no number=0
	while read -r -u 3 line; do
		case $line in
		'' | '#'*) continue ;;
		'['*) [ "$is_last" = no ] || break; [ "$line" != "[${1:-}]" ] || is_last=yes; continue ;;
		esac
		status=0
		in_node node1 timeout 300 sh -c "${line#\? }" >"$DIR/output" 2>"$DIR/errors" </dev/null || status=$?
		[ "$status" = 0 ] || say "exit $status: $line: $(tail -n 1 "$DIR/errors")" >&2
		[[ $line = *--json* ]] || : >"$DIR/output"
		jq -cs --arg line "$line" --argjson number $((++number)) --argjson status "$status" \
			"{\$number, \$line, status: (if \$line[:1] == \"?\" then null else \$status end), keys: [.[] | $KEYS] | unique}" "$DIR/output"
		at_rest >&2
	done 3<"$RELEASED/commands"
}

# vrmsd has the key "plan" only on the DC, once its job has run there.
record() {
	run_script "$VRMS_RECORD" | jq -c --arg broken "${VRMS_BROKEN:-^$}" 'select(.line | test($broken) | not) |
		.keys -= [select(.line | test("tune status")) | "plan"]' >"$RELEASED/$VRMS_RECORD"
}

# The keys in an array count only if today's array has a row.
compare() {
	local release
	run_script >"$DIR/today"
	sed -n 's/^\[\(.*\)\]$/\1/p' "$RELEASED/commands" >"$DIR/releases"
	while read -r release; do
		test -s "$RELEASED/$release"
		prints_nothing jq -r --slurpfile today "$DIR/today" '$today[.number - 1] as $now |
			[.keys - $now.keys | .[] | select(split("[]") as $parts | ($parts | length) == 1 or
				any($now.keys[]; startswith($parts[0] + "[]")))] as $lost |
			select(.line != $now.line or .status != $now.status or $lost != []) |
			"\(input_filename): \(.line): exit \($now.status) instead of \(.status), lost keys \($lost)"' "$RELEASED/$release"
	done <"$DIR/releases"
}

if [ -n "${VRMS_RECORD:-}" ]; then
	old=$(VRMS_ALSO_BUILD=vrms-sim "$(dirname "$0")/helpers/build-release.sh" "$VRMS_RECORD") || exit
	lab_up --token 10000 --stage-of "node1=$old" --stage-of "node2=$old" --stage-of "node3=$old"
	run_case set_up "a VM runs"
	run_case record "the release's answers are recorded"
else
	lab_up --token 10000
	run_case set_up "a VM runs"
	run_case compare "each release's script gets its exit statuses and its JSON keys"
fi
finish
