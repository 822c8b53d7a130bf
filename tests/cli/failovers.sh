#!/bin/bash
# vrms failovers on journals of three hosts whose clocks differ.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export TZ=UTC

# line HOST MS EVENT FIELDS: host 2 has booted 1000 s before host 1, and its clock is 40 s ahead.
line() {
	printf '{"v":1,"mono_ms":%d,"wall":"%(%FT%T)T.%03dZ","node":"n%d","event":"%s",%s}\n' \
		$(($2 + $1 * 1000000)) $((1700000000 + $2 / 1000 + ($1 - 1) * 40)) $(($2 % 1000)) "$1" "$3" "$4" >>"$work/$1"
}
both() { line 1 "$@" && line 2 "$@"; }
begin() {
	rm -f "$work"/[123]*
	both 0 token '"token_ms":500'
	line 3 0 token '"token_ms":500'
}
lose() { # REASON: of n3, at 10 s
	both 10000 ring '"representative":1,"ring":9,"members":[1,2]'
	both 10000 member "\"name\":\"n3\",\"reason\":\"MEMBER_$1\""
}
had() { for vm in '' "${@:2}"; do both "$1" displaced "\"name\":\"n3\",\"resource\":\"$vm\""; done; }
fence() { both "$1" fence '"target":"n3","state":"fenced","text":"off by n1"'; }
start() { # HOST MS DOMAIN RESOURCE
	line "$1" "$2" vm "\"vm\":\"$3\",\"resource\":\"\",\"state\":\"VM_RUNNING\""
	line "$1" $(($2 + 90)) vm "\"vm\":\"$3\",\"resource\":\"$4\",\"state\":\"managed\""
}
failovers() { ./vrms failovers --file "$work/1" --file "$work/2" --file "$work/3" "$@"; }

# An outage in one direction makes Corosync deliver the ring late.  n1 has an older release.
begin
both 30000 ring '"representative":1,"ring":9,"members":[1,2]'
line 1 30000 member '"name":"n3","reason":"MEMBER_LOST"'
line 2 30000 member '"name":"n3","reason":"MEMBER_LOST","late_ms":13000'
expect 0 "22:13:35  n3 fell silent on the network" "14.10 s  lost from the membership" -- failovers
both 30100 beat '"name":"n3","state":"silent","unchanged_ms":1100'
expect 0 "22:13:35  n3 was cut off, alive on the SAN" -- failovers

# A power cut.  The beats are missed after the ring's change; one journal is rotated meanwhile.
begin
lose LOST
had 10010 a b c
both 10100 beat '"name":"n3","state":"silent","unchanged_ms":1100'
fence 10500
mv "$work/2" "$work/2.1"
start 1 11000 web a
start 2 12500 '-数据 库' b
start 2 13000 bystander d
start 2 90000 web a
printf '{"v":1,"event":"vm","sta' >>"$work/1"
expect 0 "2023-11-14 22:13:29  n3 fell silent on network and SAN; 2 VMs ran again after 3.5 s" \
	"1.50 s  fenced: off by n1" "web        n3 -> n1, down for 2.00 s" "-数据 库   n3 -> n2, down for 3.50 s" \
	"c          n3 -> not seen to start" -- failovers
lacks 'bystander|without the journal' cat "$work/output"
expect 0 '"down_ms": 3500' '"step": "noticed"' '"on_request": false' -- failovers --json
expect 0 "without the journal of 1" -- ./vrms failovers --file "$work/1"
expect 0 "no loss" -- failovers --since 24h

# The vrmsd of one host is held up for 16 s after it has missed the heartbeat.  The clocks agree.
for late in 1 2; do
	begin
	for host in 1 2; do
		at=$((50000 - 40000 * (host - 1)))
		line "$host" $((at - 400)) beat '"name":"n3","state":"silent","unchanged_ms":600'
		at=$((at + (host == late ? 16000 : 0)))
		line "$host" $at ring '"representative":1,"ring":9,"members":[1,2]'
		line "$host" $at member '"name":"n3","reason":"MEMBER_LOST"'
		line "$host" $((at + (host == late ? 0 : 500))) fence '"target":"n3","state":"fenced"'
	done
	expect 0 "22:14:09  n3 fell silent" " 1.00 s  lost from the membership" " 1.50 s  fenced" -- failovers
done

# The outage lasts until the guest's first answer on its new host, and a test of readiness counts before the agent.
note() { line "$1" "$2" vm "\"vm\":\"$3\",\"resource\":\"\",\"state\":\"libvirt\",\"text\":\"$4\""; } # HOST MS VM TEXT
begin
lose LOST
had 10010 a b c
fence 10500
for vm in a b c; do start 1 10900 $vm $vm; done
for vm in a b; do note 1 38900 $vm "its guest agent has connected"; done
note 1 48900 b "it has passed its test of readiness"
note 1 90000 a "its guest agent has connected"
note 2 90000 c "its guest agent has connected"
note 1 9000000 c "its guest agent has connected"
expect 0 "3 VMs ran again after 2.0 s; 2 VMs answered after 40" "down for 40.00 s until it was ready" \
	"down for 30.00 s until its agent answered (started after 2.00 s)" "down for 2.00 s, plus the guest's boot" -- failovers
expect 0 '"down_ms": 2000' '"answered_ms": 30000' '"answered_by": "ready"' -- failovers --json

# The fence waits for the action that ends last before it begins; one that ends later held nothing up.
ended() { # MS RESOURCE OPERATION: only the second journal has these lines, as during an upgrade
	line 2 "$1" action "\"name\":\"n3\",\"resource\":\"$2\",\"operation\":\"$3\",\"on\":\"n1\""
}
begin
lose LOST
ended 12000 ip stop
ended 41000 db start
line 1 41100 verdict '"target":"n3","state":"asked"'
ended 42000 late start
fence 43000
expect 0 "32.10 s  the fence has waited 31.0 s for the start of db on n1" -- failovers
lacks 'of ip|of late' cat "$work/output"
expect 0 '"waited_for": {' '"operation": "start"' '"waited_ms": 31000' '"step": "waited"' -- failovers --json

# Neither a short action is named, nor one that outlasts the fence.
begin
lose LOST
ended 10100 ip stop
fence 11000
ended 41000 db start
expect 0 '"waited_for": null' -- failovers --json
lacks '"waited"' cat "$work/output"

# Cut off for a while: n3 has seen the others go.
begin
lose LOST
had 10010 a
line 3 10000 ring '"representative":3,"ring":9,"members":[3]'
line 3 10000 member '"name":"n1","reason":"MEMBER_LOST"'
line 3 10001 member '"name":"","reason":"QUORUM_LOST"'
both 12000 member '"name":"n3","reason":"MEMBER_JOINED"'
both 12010 member '"name":"n3","reason":"MEMBER_BACK_SAME_BOOT"'
expect 0 "n3 was away and came back alive" "1.10 s  lost from" -- failovers
lacks 'n1|not seen' cat "$work/output"

# The others record nothing if Corosync has not finished the synchronization of their ring before n3 returns.
line 3 12000 member '"name":"n1","reason":"MEMBER_JOINED"'
line 3 12010 member '"name":"n1","reason":"MEMBER_BACK_SAME_BOOT"'
expect 0 "n1 was missed only by hosts without quorum" -- ./vrms failovers --file "$work/3"

# a starts on a remote host and moves much later.  The CIB shows the start of b later than libvirt, and c at first on the lost host.
placed() { both "$1" cib "\"started\":\"$2\",\"on\":\"$3\""; } # MS RESOURCE HOST
begin
lose LOST
had 10010 a b c
placed 10200 c n3
fence 10500
start 2 11000 db b
placed 11900 a n7
placed 12900 b n2
placed 13900 c n7
start 1 50000 web a
placed 50200 a n1
expect 0 "3 VMs ran again after 5.0 s" "n3 -> n2, down for 2.10 s" "n3 -> n7, down for 3.00 s" -- failovers
expect 0 "n3 -> n2, down for 4.00 s" -- ./vrms failovers --file "$work/1"

# n3 restarts within the token time-out, and Pacemaker lists its VMs after its return.
restart() { # REASON [MS]: of the report
	both 10000 ring '"representative":1,"ring":9,"members":[1,2,3]'
	for reason in "$1" JOINED; do both "${2:-10000}" member "\"id\":3,\"name\":\"n3\",\"reason\":\"MEMBER_$reason\""; done
}
begin
both 9300 beat '"name":"n3","state":"silent","unchanged_ms":200'
both 9500 beat '"name":"n3","state":"fresh"'
restart LOST
had 10200 a b
start 1 12000 web a
placed 14000 b n3
had 15000 other
expect 0 "n3 restarted before the others missed it; 2 VMs ran again after 4.9 s" "0.00 s  last heartbeat" \
	"0.90 s  its vrmsd reports a restart" "n3 -> n1, down for 2.90 s" "n3 -> n3" -- failovers
lacks 'without the journal|other  ' cat "$work/output"

# The report comes late when the new ring has to wait for a quorum device.
begin
both 9300 beat '"name":"n3","state":"silent","unchanged_ms":200'
both 9500 beat '"name":"n3","state":"fresh"'
restart LOST 19000
expect 0 "22:13:29  n3 restarted" "9.90 s  its vrmsd reports a restart" -- failovers

# A restart after a goodbye is a loss only if the host had VMs.  Neither an old pause of the heartbeat nor a refused fence dates it.
begin
both 1300 beat '"name":"n3","state":"silent","unchanged_ms":200'
both 1500 beat '"name":"n3","state":"fresh"'
for state in asked refused; do line 1 4000 verdict "\"target\":\"n3\",\"state\":\"$state\""; done
both 4010 fence '"target":"n3","state":"failed"'
restart LEFT
expect 0 "no loss" -- failovers
had 10200 a
expect 0 "22:13:30  n3 restarted" "0.00 s  its vrmsd reports a restart" -- failovers
lacks 'opinion|fencing failed' cat "$work/output"

# Pacemaker then fences the host, which is a second loss.  The VM belongs to the first.
fence 11000
both 12000 ring '"representative":1,"ring":13,"members":[1,2]'
both 12000 member '"id":3,"name":"n3","reason":"MEMBER_LOST"'
start 1 13000 web a
expect 0 "missed it; 1 VM ran again after 3.0 s" "n3 was fenced while it was a member" -- failovers
lacks 'a member;' cat "$work/output"

# ring "HOSTS" MS NUMBER CHANGE...: these hosts form a ring.  A change is nX:REASON, or a reason about the quorum.
ring() {
	local host change
	for host in $1; do
		line "$host" "$2" ring "\"representative\":${1%% *},\"ring\":$3,\"members\":[${1// /,}]"
		for change in "${@:4}"; do
			[[ $change = *:* ]] || change=:$change
			line "$host" "$2" member "\"name\":\"${change%:*}\",\"reason\":\"${change#*:}\""
		done
	done
}
lost_are() { # HOST...
	local lost
	lost=$(failovers --json | sed -n 's/.*"host": "\(.*\)".*/\1/p' | sort | xargs)
	[ "$lost" = "$*" ] || fail "the lost hosts are '$lost' and not '$*'"
}
cut_off_n3() {
	begin
	ring "1 2 3" 1000 5
	ring "1 2" 10000 9 n3:MEMBER_LOST
	ring 3 10000 9 n1:MEMBER_LOST n2:MEMBER_LOST QUORUM_LOST
	ring "1 2" 12000 13 n3:MEMBER_JOINED
	ring 3 12000 13 n1:MEMBER_JOINED n2:MEMBER_JOINED QUORUM_GAINED
}

# Soon after n3 was cut off, the two others really die.
cut_off_n3
ring 3 20000 17 n1:MEMBER_LOST n2:MEMBER_LOST QUORUM_LOST
lost_are n1 n2 n3

# n2 dies before n3 is back, so its journal lacks the return.  Then n1 dies, and its journal cannot be read.
begin
ring "1 2 3" 1000 5
ring "1 2" 10000 9 n3:MEMBER_LOST
ring 3 16000 17 n1:MEMBER_JOINED QUORUM_GAINED
ring 3 20000 21 n1:MEMBER_LOST QUORUM_LOST
: >"$work/1"
lost_are n1 n3

# The view of n3 stays a mirror while the journal of n2 cannot be read.
cut_off_n3
: >"$work/2"
lost_are n3

# n3 dies while n1 and n2 are apart, so each sees that in a ring of its own.  Only n2 sees the fence.
begin
ring "1 2 3" 1000 5
ring 1 10000 9 n2:MEMBER_LOST n3:MEMBER_LOST QUORUM_LOST
ring 2 10000 9 n1:MEMBER_LOST n3:MEMBER_LOST QUORUM_LOST
ring 1 12000 13 n2:MEMBER_JOINED QUORUM_GAINED
ring 2 12000 13 n1:MEMBER_JOINED QUORUM_GAINED
line 2 13000 fence '"target":"n3","state":"fenced","text":"off by n2"'
lost_are n1 n2 n3
expect 0 "fenced: off by n2" -- failovers
ring "1 2" 20000 17 n3:MEMBER_JOINED
ring 2 30000 21 n3:MEMBER_LOST
lost_are n1 n2 n3 n3

# n3 is fenced, returns and is lost again.  Each loss is in only one journal.
begin
ring 1 1000 5
ring 1 10000 9 n3:MEMBER_LOST
line 1 11000 fence '"target":"n3","state":"fenced"'
ring 2 20000 13
ring 2 30000 17 n3:MEMBER_LOST
lost_are n3 n3

# Without quorum, n2 may have formed these rings with n3 before the fence.
line 2 30000 member '"name":"","reason":"QUORUM_LOST"'
lost_are n3

# n2 forms two rings with n3 before that dies.  Both journals have the ring of the fence, by which "vrms notify" knows the loss.
begin
ring "1 2 3" 1000 5
ring 1 10000 9 n3:MEMBER_LOST QUORUM_LOST
ring "2 3" 10000 9
ring "2 3" 11000 13
ring 2 13000 17 n3:MEMBER_LOST QUORUM_LOST
ring "1 2" 20000 21 QUORUM_GAINED
fence 22000
numbers_are() { # JSON OPTION...
	[ "$(./vrms failovers --json "${@:2}" | jq -c '[.failovers[].ring_numbers | sort]')" = "$1" ] || fail "the rings of ${*:2} are not $1"
}
numbers_are '[[9,17,21]]' --file "$work/1" --file "$work/2"
numbers_are '[[9,21]]' --file "$work/1"
numbers_are '[[17,21]]' --file "$work/2"

# The ring of a loss does not depend on the order of the journals.
begin
ring "1 2 3" 1000 5
ring 1 10000 9 n2:MEMBER_LOST n3:MEMBER_LOST QUORUM_LOST
ring 2 10000 13 n1:MEMBER_LOST n3:MEMBER_LOST QUORUM_LOST
for first in 1 2; do
	number=$(./vrms failovers --json --file "$work/$first" --file "$work/$((3 - first))" |
		jq '.. | objects | select(.host == "n3").ring[1]')
	[ "$number" = 9 ] || fail "n3 is lost in the ring '$number' if the journal of n$first comes first"
done

# The start order: b waits, migrates and runs; vrmsd notes the wait of c only after its end.
libvirt() { line "$1" "$2" vm "\"vm\":\"$3\",\"resource\":\"$3\",\"state\":\"libvirt\",\"text\":\"$4\""; }
begin
lose LOST
had 10010 a b c
fence 10500
for vm in a b c; do
	libvirt 1 11000 $vm started
	start 1 11000 $vm $vm
done
libvirt 1 11100 b "waits for a c"
placed 11200 b n1
libvirt 1 12000 c resumed
libvirt 1 12010 c "waits for a"
expect 0 "2 VMs ran again" "1 VM waiting in the start order" "n3 -> waiting for a, c" "n1, down for 3.10 s, waited for a" -- failovers
lacks 'not seen' cat "$work/output"
libvirt 2 20000 b started
start 2 20000 b b
libvirt 2 20100 b "waits for c"
libvirt 2 40000 b resumed
libvirt 2 50000 b resumed
expect 0 "3 VMs ran again" "n3 -> n2, down for 31.10 s, waited for c" -- failovers

# The VM has waited in an earlier run.  Without a wait, libvirt says "resumed" before "started".
begin
libvirt 1 1000 a started
libvirt 1 1100 a "waits for b"
libvirt 1 2000 a resumed
lose LOST
had 10010 a
fence 10500
libvirt 1 11000 a resumed
line 1 11000 vm '"vm":"a","resource":"a","state":"VM_RUNNING"'
libvirt 1 11001 a started
expect 0 "1 VM ran again after 2.1 s" -- failovers
lacks 'waited for' cat "$work/output"

# Fenced first, as after a failed stop.
begin
fence 9000
had 9010 a
lose LOST
start 1 11000 web a
expect 0 "n3 was fenced while it was a member; 1 VM ran again" "n3 -> n1" -- failovers

# An admin fences a healthy host.  No failure is detected, whether the device or the token is faster.
for fenced_ms in 9500 10500; do
	begin
	both 9000 verdict '"target":"n3","state":"done","reason":"VERDICT_MEMBER"'
	[ $fenced_ms -gt 10000 ] || fence $fenced_ms
	lose LOST
	[ $fenced_ms -lt 10000 ] || fence $fenced_ms
	had 10510 a
	start 1 11000 web a
	expect 0 '"on_request": true' '"step": "noticed"' '"down_ms": 2000' -- failovers --json
	lacks 'silent' cat "$work/output"
	expect 0 '1.00 s  out of the membership' -- failovers
done

begin
had 9000
lose LEFT
expect 0 "no loss" -- failovers

# A remote host is in no ring.  Only the DC's journal tells of its loss, and of starts on other hosts.
remote() { # MS REASON WAS UNCHANGED_MS
	line 1 "$1" remote "\"name\":\"n3\",\"reason\":\"REMOTE_$2\",\"was\":\"$3\",\"dc\":true,\"unchanged_ms\":$4"
	line 2 "$1" remote "\"name\":\"n3\",\"reason\":\"REMOTE_$2\",\"was\":\"$3\",\"dc\":false,\"unchanged_ms\":$4"
}
begin
remote 1000 FENCED NONE 0
remote 2000 WATCHED REMOTE_FENCED 0
remote 10000 ASKED REMOTE_WATCHED 600
fence 10300
remote 10310 FENCED REMOTE_ASKED 910
had 10320 a
both 10900 cib '"started":"a","on":"n7"'
remote 20000 WATCHED REMOTE_REBOOTED 0
fence 40000
remote 40010 FENCED REMOTE_WATCHED 100
expect 0 "n3 fell silent on network and SAN; 1 VM ran again after 1.5 s" "0.60 s  silent on the network too" \
	"0.90 s  fenced: off by n1" "n3 -> n7" "10.60 s  back" "n3 was fenced by Pacemaker or an admin" -- failovers
lacks 'membership|without the journal' cat "$work/output"
[ "$(failovers --json | grep -c '"why"')" = 2 ] || fail "the remote host was not lost exactly twice"
remote 50000 WATCHED REMOTE_REBOOTED 0
remote 60000 RESTARTED REMOTE_EXEMPT 0
remote 60200 WATCHED REMOTE_RESTARTED 0
expect 0 "n3 restarted before the others missed it" -- failovers
[ "$(failovers | grep -c ' s  fenced')" = 2 ] || fail "a fence is reported that did not happen"

sed -i '2s/Z"/+05:30"/' "$work/1"
expect 1 "$work/1:2: " "no time in UTC" -- failovers
expect 1 "$work/none: No such file" -- ./vrms failovers --file "$work/none"
expect 1 "no journal of vrmsd" -- ./vrms failovers --file Makefile
[ "$failures" = 0 ]
