#!/bin/bash
# The storage's agents, QEMU's sessions and backups against the lab's array: busy, pausing,
# forgetting, without power.  No cluster; array-cluster.sh has one.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154 # work, passed ...: of target.sh and lib.sh

. "${srcdir:-.}/tests/lab/helpers/target.sh"

mkdir -p "$work/lab/run" "$work/lab/log"
echo '{"format": 1, "name": "a", "id": "0123456789abcdef", "stage": "", "nodes": 1, "token_ms": 0,
	"boot_delay_ms": 0, "libvirt": true, "iscsi": true}' >"$work/lab/lab.json"
ln -s /proc/self/ns/net "$work/lab/run/switch.net"
ip address add 10.77.2.254/32 dev lo
UNIT=iqn.2026-01.local.vrms-lab:a
ONE=iscsi://10.77.2.254/$UNIT/1
TWO=iscsi://10.77.2.254/$UNIT/2
DISK=$work/lab/san/lun/1.raw
BACKUP=$(dirname "$PROGRAM")/vrms-backup
export VRMS_BACKUP_REPOSITORY=$work/repository VRMS_LIBEXECDIR=${GUEST%/*}

array() { "$PROGRAM" --dir "$work/lab" array "$@"; }
diagnose() { tail -n 12 "$work/guest.log" "$work/lab/log/array.log" | sed 's/^/# /'; }
as() { hostname "$1" && "${@:2}"; }
for_a_second() { # EVENT [ITS END]
	array "$1"
	{ sleep 1 && array "${2:-well}"; } &
	ending=$!
}
both_in() { # freshly booted hosts at a new array
	LUNS=${1:-$ONE}
	rm -rf /run/vrms "$work"/*.key
	array forget
	as node1 fence on node1 >/dev/null && went "on node1"
	as node2 fence on node2 >/dev/null && went "on node2"
}

guest() { # NODE
	rm -f "$work/commands"
	mkfifo "$work/commands"
	: >"$work/guest.log" # The child empties it only after this function may have returned.
	VRMS_SAN_KEY_FILE=$work/$1.key LD_PRELOAD=$GUEST qemu-io -f raw "$ONE" <"$work/commands" >"$work/guest.log" 2>&1 &
	guest_pid=$! writes=0
	exec 5>"$work/commands"
}
answered() { [ "$(grep -c 'wrote \|write failed' "$work/guest.log")" = "$writes" ]; }
writes() { # BYTE WHAT-THE-LUN-HAS-THEN
	echo "write -P $1 0 512k" >&5
	writes=$((writes + 1))
	QUIET=1 wait_until 60 "write $1 is answered" answered
	same "the LUN after write $1" "$2" "$(head -c 512k "$DISK" | od -An -tu1 -w1 | tr -d ' *\n')"
}
guest_ends() {
	echo quit >&5
	wait "$guest_pid" || say "the guest had errors"
}

case_waiting() {
	both_in
	lun start
	for event in busy changing silent "off on"; do
		# shellcheck disable=SC2086 # one or two words
		for_a_second $event
		(lun monitor portal_timeout=200ms && went "monitor, $event") &
		fence off node1 --portal-timeout 200ms --settle 0 >/dev/null
		went "off, $event"
		wait $!
		wait "$ending"
	done
	array busy
	fence off node1 --power-timeout 2 >/dev/null
	expect_refusal "busy for good" "the target is busy"
	contains "the log" "$words" "waiting for up to"
	lun monitor latency_fail=60s CRM_meta_timeout=1000
	went "a monitor with less time than latency_fail"
	lun monitor latency_fail=500ms CRM_meta_timeout=600
	expect_refusal "the next one counts that time" "the target is busy"
	lun stop
	for_a_second off on
	lun start
	went "a start during an outage"
	wait "$ending"
}

case_lacks() {
	both_in "$ONE|iscsi://10.77.2.254:3261/$UNIT/1"
	array standby
	lun start paths_min=2
	went "a portal in standby is a path"
	fence off node1 --settle 0
	went "off through the other portal"
	LUNS=$ONE fence status node1 --power-timeout 2
	expect_refusal "that portal alone" "in standby: name the active"
	array full
	fence on node3
	expect_refusal "no room" "no room for more keys"
	array forget
	array unsaved
	fence on node3
	went "Linux's target without its folder"
	fence status node3
	contains status "$words" "needs the directory pr"
}

case_stays_out() {
	both_in
	lun start
	as node1 fence off node2 --settle 0
	guest node1
	writes 1 1
	guest_ends
	array restart
	fence status node2
	went "neither the fence nor the guest has dropped APTPL" 2
	as node2 lun stop
	lun start
	went "a start after the restart" 4
	array forget
	lun start
	went "a start after the array forgot" 4
	fence off node1
	expect_refusal "a fence by the fenced host" "own key is gone"
}

case_duel() {
	local node winners
	both_in "$ONE $TWO"
	for node in 1 2; do
		(
			export OCF_RESKEY_CRM_meta_on_node=node$node
			fence off node$((3 - node)) --settle 100ms
			echo "$rc" >"$work/duel$node"
		) &
	done
	wait
	winners=$(cat "$work"/duel[12] | tr -d '\n')
	[[ $winners = @(01|10) ]] || fail "exit codes of the two fences: $winners"
	for LUNS in "$ONE" "$TWO"; do
		fence status node$((1 + ${winners:0:1}))
		went "the winner on $LUNS"
	done
}

case_guest_goes_on() {
	both_in
	for_a_second off on
	guest node2
	writes 2 2
	wait "$ending"
	for_a_second changing
	writes 3 3
	wait "$ending"
	array restart
	writes 4 4
	contains "its log" "$(cat "$work/guest.log")" "waiting: the connection broke"
	lun start
	array forget
	lun monitor
	went "a monitor after the array forgot"
	writes 5 5
	guest_ends
}

case_old_guest() {
	both_in
	guest node1
	writes 6 6
	fence off node1 --settle 0
	as node1 fence on node1
	expect_refusal "on beside the old guest" "still runs (QEMU, process $guest_pid)"
	array restart
	writes 7 6
	array forget
	writes 8 6
	as node2 fence on node1
	writes 9 6
	guest_ends
}

case_names() {
	both_in
	as node3.example.org fence on node3
	[ -s "$work/node3.key" ] || fail "a host with a domain gets no key file"
	as node2 fence release node3
	went release
	fence monitor node2
	went monitor
	[[ $words != *00000003* ]] || fail "a key of node3 stays"
}

device_over() { # FILE [OPTION...]: $device, held open as kpartx does, and gone with the case
	device=$(losetup --find --show "${@:2}" "$1") || skip_all "no loop device"
	exec {held}<"$device"
	say "$device is held by descriptor $held"
	losetup --detach "$device"
}
backup_is_the_lun() { # VM@POINT FORMAT FILE
	"$BACKUP" restore "$1" --overwrite --format raw --disk vda="$work/back.raw"
	qemu-img compare -f "$2" -F raw "$3" "$work/back.raw"
}

# Two loop devices over one file are two hosts, each with its cache.
case_changed_hosts() {
	local here format
	for format in raw qcow2; do
		qemu-img create -q -f $format "$work/lun-$format" 4M
		truncate -s 12M "$work/lun-$format"
		device_over "$work/lun-$format" && here=$work/here.$format && ln -s "$device" "$here"
		device_over "$work/lun-$format"
		for point in 1 2; do
			cat "$here" >/dev/null
			qemu-io -n -f $format -c "write -P $point ${point}M 1536k" "$device"
			"$BACKUP" take $format --image vda="$here"
			backup_is_the_lun $format@$point $format "$work/lun-$format"
		done
	done
	cat "$here" >/dev/null
	qemu-io -n -f qcow2 -c "write -P 9 0 64k" "$device"
	"$BACKUP" release qcow2 --image vda="$here"
	qemu-img check -f qcow2 "$work/lun-qcow2"
	truncate -s 16M "$work/lun-raw"
	words=$("$BACKUP" take raw --image vda="$work/here.raw" 2>&1) && fail "a part of a grown LUN was saved"
	contains "a grown LUN" "$words" "has not seen the new size"
}

case_restore() {
	local bytes=$((65536 + 1536)) target
	start_target
	head -c 1M /dev/urandom | tee "$work/4k.img" >"$work/wanted"
	adm --mode logicalunit --op new --tid 1 --lun 5 --blocksize 4096 -b "$work/4k.img"
	device_over "$work/4k.img" --sector-size 4096
	LUNS=iscsi://127.0.0.1/$T:t1/5
	as node2 fence on node2
	export VRMS_SAN_KEY_FILE=$work/node2.key
	for source in zero urandom; do
		head -c $bytes /dev/$source >"$work/odd.raw"
		"$BACKUP" take $source --image vda="$work/odd.raw"
		for target in "$LUNS" "$device"; do
			cat "$device" >/dev/null
			head -c 1M /dev/urandom | tee "$work/wanted" | dd of="$work/4k.img" conv=notrunc status=none
			dd if="$work/odd.raw" of="$work/wanted" conv=notrunc status=none
			"$BACKUP" restore $source@1 --overwrite --disk vda="$target"
			cmp "$work/wanted" "$work/4k.img"
		done
	done
	"$BACKUP" restore zero@1 --overwrite --disk vda="$LUN1" # none of the cluster's
	fence off node2 --settle 0
	words=$("$BACKUP" restore zero@1 --overwrite --disk vda="$LUNS" 2>&1) && fail "a fenced host has restored"
	contains "its reason" "$words" "it is fenced"
}

case_apparmor() {
	local rules=$work/apparmor.d/local/abstractions/libvirt-qemu
	cp -r "$(find "$VRMS_LAB_STAGE" -name apparmor.d)" "$work"
	printf '/srv/** r,' >"$rules"
	for _ in 1 2; do "$VRMS_LIBEXECDIR/apparmor-rules" add "$work/apparmor.d"; done
	same "our rules" 2 "$(grep -c "^  ${GUEST#"$VRMS_LAB_STAGE"} mr,\|^  /run/vrms/san.key r," "$rules")"
	"$VRMS_LIBEXECDIR/apparmor-rules" remove "$work/apparmor.d"
	same "the admin's rules" '/srv/** r,' "$(cat "$rules")"
}

watch_says() { [ "$(tail -n 1 "$work/watched" | cut -d' ' -f1)" = "$1" ]; }
case_watch() {
	both_in
	printf '%s\n' "luns=$ONE" cluster=lab "nodes=node1:1 node2:2 node3:3" portal_timeout=500ms plug=node1 action=watch |
		"$AGENT" >"$work/watched" &
	wait_until 30 "the key is seen" watch_says in
	array silent 1s
	array restart
	array forget
	rm -rf /run/vrms
	as node2 fence on node2 >/dev/null
	wait_until 30 "another host was quicker" watch_says maybe
	as node1 fence on node1 >/dev/null
	wait_until 30 "the key is back" watch_says in
	lacks ^out cat "$work/watched"
	as node2 fence off node1 >/dev/null
	wait_until 30 "the fence is seen" watch_says out
}

"$BACKUP" init >/dev/null || exit 99
run_case case_waiting "an array that is busy, changing, silent or off is waited for as long as the admin says"
run_case case_lacks "standby, no room for keys, no folder for APTPL"
run_case case_stays_out "a fenced host stays out when the array restarts, with or without its keys"
run_case case_duel "of two hosts that fence each other one keeps all LUNs"
run_case case_guest_goes_on "a guest starts and writes through outages, restarts and forgotten keys"
run_case case_old_guest "a guest from before a fence holds up unfencing, and never writes again"
run_case case_watch "watch says out for a fence, not for an array that is silent, restarts or forgets"
run_case case_names "a host name with a domain; the keys of a former node"
run_case case_changed_hosts "backups hold what another host wrote to a device that is kept open"
run_case case_restore "a disk of an odd size is restored to 4 KiB blocks, on a reserved LUN with a key"
run_case case_apparmor "AppArmor's rules are added once, beside the admin's"
count_cases
