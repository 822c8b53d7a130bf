# remote-lib.sh - what the tests and the benchmark of remote hosts share.  Source it after lib.sh.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash

remote_hosts() { lab status --json | jq -r '.nodes[] | select(.remote) | .name'; }
dc() { lab status --json | jq -r '.nodes[] | select(.dc) | .name'; }
holder_of() { # HOST: the ring host on which its connection runs
	in_node "$ASK" crm_resource --locate --quiet --resource "$1"
}
host_is() { # HOST STATE: online, offline or unclean, as Pacemaker says
	lab status --json | jq -e --arg n "$1" --arg s "$2" '.nodes[] | select(.name == $n and .cluster == $s)'
}

cut_power() { # HOST...: all at once
	local host pids=()
	for host; do
		lab power off "$host" &
		pids+=($!)
	done
	for host in "${pids[@]}"; do
		wait "$host"
	done
}

move_connection() { # HOST RING-HOST
	if [ "$(holder_of "$1")" != "$2" ]; then
		in_node "$ASK" crm_resource --move --resource "$1" --node "$2" >/dev/null
		at_rest
		in_node "$ASK" crm_resource --clear --resource "$1" >/dev/null
		at_rest
	fi
	same "the holder of $1" "$2" "$(holder_of "$1")"
}

# A short token could lose a living host of the ring on a busy machine, which is not the subject here.
keep_long_token() {
	local host
	for host in $(lab status --json | jq -r '.nodes[] | select(.remote | not) | .name'); do
		in_node "$host" vrms tune off >/dev/null
	done
}

has_reloaded() { # HOST
	[ "$(grep -c '"event":"start"' "$DIR/nodes/$1/var/log/vrms/journal.jsonl")" = 2 ] && in_node "$1" vrms tune status
}

set_silent_intervals() { # COUNT HOST...: of a new lab
	local host
	for host in "${@:2}"; do
		in_node "$host" sh -c "echo 'silent_intervals = $1' >>/etc/corosync/vrmsd.conf; pkill -HUP -o -x vrmsd"
		wait_until 60 "vrmsd of $host has the new setting" has_reloaded "$host"
	done
}

hosts_off() { lab status --json | jq -r '[.nodes[] | select(.power == "off") | .name] | join(" ")'; }

# all_watched: the vrmsd of each ring host that has power sees the heartbeat of every remote host that has.
all_watched() {
	local status host
	status=$(lab status --json)
	for host in $(jq -r '.nodes[] | select(.power == "on" and (.remote | not)) | .name' <<<"$status"); do
		in_node "$host" vrms tune status --json | jq -e --argjson lab "$status" '
			[$lab.nodes[] | select(.remote and .power == "on") | .name] -
			[.remotes.hosts[] | select(.reason == "REMOTE_WATCHED") | .name] == []' || return
	done
}

# freeze_for HOST MILLISECONDS: leaves in $frozen_ms the longest that the host can have been frozen, which
# is more on a busy machine.  The host may be off afterwards.
# shellcheck disable=SC2034 # for the caller
freeze_for() {
	local start left
	start=$(now_ms)
	# The command waits until every process has stopped, which one that waits for the disk does late.
	timeout --foreground --signal KILL "${2}e-3" "$PROGRAM" --lab "$LAB" freeze "$1" || [ $? = 137 ]
	left=$((start + $2 - $(now_ms)))
	[ "$left" -le 0 ] || sleep "${left}e-3"
	lab thaw "$1" 2>/dev/null || is_off "$1"
	frozen_ms=$(($(now_ms) - start))
}

# reconnect HOST...: has Pacemaker connect to fenced hosts at once, in a lab where no vrmsd does that.
reconnect() {
	local host
	for host; do
		wait_until 60 "$host listens" in_node "$host" sh -c 'ss -Hltn sport = 3121 | grep .'
		in_node "$ASK" crm_resource --cleanup --resource "$host" >/dev/null
	done
}

# pause_heartbeats HOST...: until resume_heartbeats, each read and write of the heartbeat area by the
# vrmsd of these hosts hangs, as it does on a paused SAN.  The area is a file, so strace holds the calls.
pause_heartbeats() {
	local init pid daemons=()
	for init in $(lab status --json | jq -r '.nodes[] | select(.name | IN($ARGS.positional[])) | .pid' --args "$@"); do
		daemons+=("$(pgrep --oldest --exact --ns "$init" --nslist pid vrmsd)")
	done
	strace -qq -f -o /dev/null -P /srv/beat/area -e trace=pread64,pwrite64 \
		-e inject=pread64,pwrite64:delay_enter=600s "${daemons[@]/#/-p}" &
	heartbeat_pauser=$!
	for pid in "${daemons[@]}"; do
		QUIET=yes wait_until 30 "strace holds vrmsd" grep -Ex "TracerPid:.$heartbeat_pauser" "/proc/$pid/status"
	done
}
resume_heartbeats() {
	kill -KILL "$heartbeat_pauser"
	wait "$heartbeat_pauser" 2>/dev/null || [ $? = 137 ]
	heartbeat_pauser=
}
