#!/bin/bash
# "vrms setup --beats" moves the heartbeat area of two hosts and a remote host, also when one of them is lost meanwhile.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh disable=SC2317 # cases are called by name
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lab/helpers/remote-lib.sh
. "$(dirname "$0")/helpers/remote-lib.sh"

CONF=/etc/corosync/vrmsd.conf
events() { cat "$DIR"/nodes/*/var/log/vrms/journal.jsonl | awk "/$1/ { count++ } END { print count + 0 }"; }
diagnose() {
	grep beat_device "$DIR"/nodes/*$CONF
	grep -hE '"(claim|verdict|fence)"' "$DIR"/nodes/*/var/log/vrms/journal.jsonl | tail -n 8
}
move() { in_node node1 vrms setup --yes --beats "$1"; }
area_in_cib() { in_node node1 crm_resource --resource "$VERDICT" --get-parameter device; }
sequences() { in_node node1 vrms san show "$1" --json | jq -r '.slots[] | select(.state == "beating") | "\(.name) \(.sequence)"'; }
all_beat_in() { [ "$({ sequences "$1"; sleep 0.5; sequences "$1"; } | sort -u | wc -l)" = 6 ]; }
uses_only() { # PATH
	same "the settings" "beat_device = $1" "$(grep -h beat_device "$DIR"/nodes/*"$CONF" | sort -u)"
	same "the second opinion's area" "$1" "$(area_in_cib)"
	wait_until 30 "all hosts write to $1" all_beat_in "$1"
}

# hold_move PATH PROGRAM LINE: begins a move, which waits at its first call of the program after vrmsd.conf has got that line.
hold_move() {
	rm -rf "$SAN/hold"
	mkdir "$SAN/hold"
	cat >"$SAN/hold/$2" <<-END
		#!/bin/sh
		while grep -qx '$3' $CONF && [ ! -e /srv/hold/over ]; do touch /srv/hold/reached; sleep 0.2; done
		exec /usr/sbin/$2 "\$@"
	END
	chmod +x "$SAN/hold/$2"
	in_node node1 sh -c "PATH=/srv/hold:\$PATH exec vrms setup --yes --beats $1" >"$DIR/said" 2>&1 &
	mover=$!
	wait_until 120 "the move is under way" test -e "$SAN/hold/reached"
}
move_breaks_off() {
	touch "$SAN/hold/over"
	! wait "$mover" || fail "the move has succeeded without a host"
	grep "not finished" "$DIR/said"
}
comes_back() { # HOST
	lab heal
	lab power on "$1"
	online 180
	keep_long_token
	at_rest
	wait_until 60 "the second opinion sees all hosts" all_beat_in "$(area_in_cib)"
	wait_until 60 "the remote host is watched" all_watched
}

set_up() {
	keep_long_token
	in_node node1 crm_resource --resource fence --set-parameter pcmk_off_timeout --parameter-value 20s
	wait_until 120 "the remote host is watched" all_watched
}

refusals() {
	head -c 1M /dev/urandom >"$SAN/used"
	ln -s beat/area "$SAN/alias"
	refused "looks used" move /srv/used
	refused "is the present heartbeat area" move /srv/alias
	refused "no host was changed: node2: /run/unshared" move /run/unshared
	in_node node1 vrms setup --dry-run --beats /srv/first
	[ ! -e "$SAN/first" ]
	uses_only /srv/beat/area
}

old_area_is_lost() {
	truncate -s 0 "$SAN/$(basename "$(area_in_cib)")"
	move /srv/last
	uses_only /srv/last
	wait_until 60 "the remote host is watched" all_watched
}

undisturbed() {
	in_node node1 vrms setup --yes --json --beats /srv/first | jq -es 'length == 1 and .[0].holds'
	uses_only /srv/first
	prints_nothing sequences /srv/beat/area
	same "starts of vrmsd" 3 "$(events '"event":"start"')"
	wait_until 30 "the remote host is watched" all_watched
}

other_storage_behind_the_path() {
	local node
	for node in node1 node2 node3; do
		in_node "$node" vrms san init /var/log/own --cluster "$LAB"
	done
	refused "no heartbeat of node2 arrives" move /var/log/own
	same "the second opinion's area" /srv/first "$(area_in_cib)"
	refused "finish the move" move /srv/second
	move /srv/first
	uses_only /srv/first
}

host_dies() {
	lab vm add one
	in_node node1 crm_resource --move --resource one --node node2 || vm_is one node2 Started
	wait_until 120 "the VM runs on node2" vm_is one node2 Started
	hold_move /srv/second cibadmin 'second_beat_device = /srv/second'
	lab power off node2
	move_breaks_off
	wait_until 180 "the VM runs elsewhere" eval 'vm_is one node1 Started || vm_is one node3 Started'
	# If vrmsd has gone on to the new area, the second opinion wins the race before it has seen the silence itself.
	same "fences that the heartbeat area has decided" 1 "$(events 'VERDICT_SILENT|DUEL_WON')"
	in_node node1 crm_resource --clear --resource one
	lab vm remove one
	refused "node2 is offline" move /srv/second
	comes_back node2
	contains "the doctor" "$(in_node node1 vrms doctor)" san.beats-move
	move /srv/second
	uses_only /srv/second
}

# vrmsd already judges by the new area, and the second opinion still by the old one.
remote_host_dies() {
	hold_move /srv/third cibadmin 'beat_device = /srv/third'
	same "the second opinion's area" /srv/second "$(area_in_cib)"
	wait_until 30 "all hosts still write to it" all_beat_in /srv/second
	words=$(in_node node2 vrms setup --dry-run)
	[[ $words != *beat_device* ]] || fail "a plain setup would change the areas: $words"
	lab power off node3
	move_breaks_off
	wait_until 180 "node3 is fenced" host_is node3 offline
	comes_back node3
	move /srv/second
	uses_only /srv/second
}

# The host that runs the command loses the race, because its guests have no network.
hosts_race() {
	local won
	won=$(events DUEL_WON)
	hold_move /srv/fourth crm_resource 'beat_device = /srv/fourth'
	at_rest
	move_connection node3 node2
	lab unplug node1 guests
	lab partition node1
	wait_until 180 "node1 is off" is_off node1
	same "races won against a living host" 1 "$(($(events DUEL_WON) - won))"
	ASK=node2 at_rest
	same "hosts that are off" node1 "$(hosts_off)"
	comes_back node1
	move /srv/fourth
	uses_only /srv/fourth
}

lab_up -n 2 --remotes 1 --vrmsd
run_case set_up "all hosts write to the first area"
run_case refusals "an unfit place changes no host"
run_case undisturbed "the area moves without a restart of vrmsd"
run_case other_storage_behind_the_path "nobody reads an area that is not shared, and the move can be turned back"
run_case host_dies "a host dies in the middle, its VM fails over, and the move goes on after its return"
run_case remote_host_dies "a remote host dies in the middle, and the move is turned back"
run_case hosts_race "one host survives a partition in the middle"
run_case old_area_is_lost "a new area replaces one that cannot be read"
finish
