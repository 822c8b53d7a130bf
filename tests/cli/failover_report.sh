#!/bin/sh
# The report of the fail-over benchmark: its medians and its ratio, and the comparisons that it refuses.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
. "${srcdir:-.}/tests/cli/lib.sh"

needs "python3 jq" "python3 jq"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

one_cut() { # SIDE LAST_START_MS VIRSH_MS
	jq -cn --arg side "$1" --argjson last "$2" --argjson virsh "$3" '
		{hosts: 3, has_vms: true, side: $side, dc: false, token_ms: 200, virsh_ms: $virsh,
		 events: [["token_lost", "", "", 200], ["membership", "", "", 440], ["fence_asked", "node3", "", 500],
			["fenced", "node3", "", 550], ["vm_start", "vm1", "node1", 560], ["vm_start", "vm2", "node2", 570],
			["vm_started", "vm1", "node1", 580], ["vm_started", "vm2", "node2", $last],
			["vm_started", "fence", "node1", 9000]]
			| map({event: .[0], subject: .[1], node: .[2], ms: .[3]})}'
}

report() { # FILTER that changes the cuts of the limit
	jq -c "if .side == \"limit\" then $1 else . end" "$work/cuts" | "${srcdir:-.}/tests/bench/failover_report.py" --json
}

{
	one_cut vrms 1100 null
	one_cut vrms 5000 null
	one_cut vrms 1200 null
	one_cut limit 600 400
	one_cut limit 700 200
	one_cut limit 600 900
} >"$work/cuts"

got=$(report . | jq -c '.clusters[0] | [.sides[].median_ms.running, .ratio]')
[ "$got" = '[1200,1000,1.2]' ] || fail "the medians and their ratio are $got"
refused 'differ in token' report '.token_ms = 300'
refused 'differ in token' report '.dc = true'
refused 'differ in token' report '.events[].node = "node1"'
