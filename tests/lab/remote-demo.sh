#!/bin/bash
# remote-demo.sh - the demo with remote hosts tells a true story, with the keys of the other demo.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # The variables in single quotes belong to jq.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

story() {
	local json
	json=$(lab demo --remotes 3 --vms 3 --cuts 2 --json)
	[ ! -e "$DIR" ] || fail "$DIR is left"
	say "$(jq -c '.clusters[0]' <<<"$json")"
	holds() { jq -e "$2" <<<"$json" >/dev/null || fail "$1: $(jq -c . <<<"$json")"; } # WHAT FILTER

	holds "the keys" 'keys == ["clusters", "cuts", "recovered"] and (.cuts[0] | keys) == ["cut", "dc", "events",
		"load_after_mib", "load_before_mib", "nodes", "recovered", "setting", "token_ms", "vms"]'
	holds "the settings" '[.cuts[].setting] == ["defaults", "defaults", "vrmsd", "vrmsd"]'
	holds "every VM is back" '.recovered and all(.cuts[].vms[]; .lives)'
	holds "only remote hosts run VMs and are cut" 'all(.cuts[] | .cut, (.vms[] | .node_before, .node_after); test("^node[456]$"))'
	holds "only the lost VMs are restarted" 'all(.cuts[]; .cut as $cut | all(.vms[]; .restarted == (.node_before == $cut)))'
	# On a busy machine the ring can miss its token at any time.
	holds "the order of the story" 'all(.cuts[]; reduce .events[].event as $e ([]; if index($e) then . else . + [$e] end) |
		. - ["token_lost", "membership"] |
		.[:4] == ["cut", "fence_asked", "fenced", "vm_start"] and (.[4:] | sort) == ["guest_lives", "vm_started"])'
	holds "Pacemaker alone waits for the monitor's time-out" '.clusters[0].defaults.fenced_ms >= 19000'
	holds "vrmsd is faster" '.clusters[0] | .vrmsd.fenced_ms < .defaults.fenced_ms / 2'
}

run_case story "remote hosts are cut without vrmsd and with it, and the result is JSON"
finish
