#!/bin/bash
# apparmor.sh - the start of a VM on a whole Debian machine: without AppArmor, with it, and with its parser's no-expr-simplify.
# usage: apparmor.sh [--json]
#        (DEBIAN: 12; VRMS_ROUNDS: 5; set by "make bench": VRMS_LAB_STAGE)
# SPDX-License-Identifier: GPL-2.0-or-later
set -euo pipefail
case $* in
'' | --json) ;;
*) sed -n 's/^# usage: /usage: /p' "$0" >&2; exit 2 ;;
esac
hosts=$(dirname "$0")/../hosts images=/var/cache/vrms-lab/host/${DEBIAN:-12}
logs=$(mktemp -d)
trap 'rm -rf "$logs"' EXIT

"$hosts/build-one.sh" "${DEBIAN:-12}" "${VRMS_LAB_STAGE:?}" "$images" >&2
"$hosts/check.sh" "$images" "$logs" apparmor >&2
report=$(jq -Rn --argjson policies "$(uniq "$logs/policies" | wc -l)" '{same_policy: ($policies == 1),
	rows: ([inputs | split("\t")] | group_by(.[0]) | map(.[0][0] as $what | map(.[1] | tonumber / 1000) | sort |
		{what: $what, median_s: .[length / 2 | floor], min_s: .[0], max_s: .[-1]}))}' "$logs/times")
if [ $# = 1 ]; then
	echo "$report"
else
	jq -r '(.rows[] | "\(.what): \(.median_s) s (\(.min_s) to \(.max_s))"), "the same compiled policy: \(.same_policy)"' <<<"$report"
fi
