# remote-checks.sh - how the cases of remote.sh begin, and how they judge the VMs and the fences.
# Source it after remote-lib.sh.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash

# ---- what is looked at

placement() { lab vm list --json | jq -c 'map({name, node, state, boot_count})'; }
all_run() { lab vm list --json | jq -e 'all(.state == "Started" and .tick_count >= 2)'; }
busy_hosts() { lab vm list --json | jq -r '[.[].node] | unique | .[:$n] | join(" ")' --argjson n "$1"; } # COUNT
sorted() { printf '%s\n' "$@" | sort -V | xargs; }

# recovered_from HOST...: since $before, the VMs of these hosts have booted once on others, and the rest
# have neither moved nor booted.
recovered_from() {
	placement | jq -e --argjson before "$before" '[., $before] | transpose | all(.[0] as $now | .[1] |
		if .node | IN($ARGS.positional[])
		then $now.state == "Started" and $now.boot_count == .boot_count + 1 and ($now.node | IN($ARGS.positional[]) | not)
		else . == $now end)' --args "$@"
}

last_fence_by() { # HOST: the program that asked for its latest successful fence
	in_node "$ASK" stonith_admin --history "$1" --verbose --output-as=xml |
		grep '<fence_event .*status="success"' | sed 's/.* client="\([^"]*\)".* completed="\([^"]*\)".*/\2 \1/' |
		sort | sed -n '$s/.*[ .]\([^ .]*\)\.[0-9]*$/\1/p'
}
journal_has() { # REASON HOST: the DC's vrmsd has written that down since $began_ms
	local events
	events=$(in_node "$(dc)" vrms events --json --since "$(($(now_ms) - began_ms))ms") || return 2
	jq -es --arg reason "$1" --arg name "$2" 'any(.event == "remote" and .reason == $reason and .name == $name)' <<<"$events"
}

# ---- the parts of a case

# Switches on what is off.  Nobody cleans up a connection here, because vrmsd has to do that.
begin() {
	local off
	read -ra off <<<"$(hosts_off)"
	if [ "${#off[@]}" != 0 ]; then
		lab power on "${off[@]}"
		online 180
		at_rest
	fi
	QUIET=yes wait_until 60 "every VM runs" all_run
	QUIET=yes wait_until 60 "vrmsd watches every remote host" all_watched
	before=$(placement)
	began_ms=$(now_ms)
}

expect_fenced() { # CLIENT HOST...
	local host
	wait_until 120 "the VMs of ${*:2} run elsewhere" recovered_from "${@:2}"
	for host in "${@:2}"; do
		same "the program that had $host fenced" "$1" "$(last_fence_by "$host")"
	done
}

# shellcheck disable=SC2120 # The cases pass hosts.
expect_off() { same "hosts that are off" "$(sorted "$@")" "$(hosts_off)"; } # HOST...

# A fence that vrmsd had asked for would be over within these two seconds.
expect_no_change() {
	sleep 2
	expect_off
	same "the VMs" "$before" "$(placement)"
}
