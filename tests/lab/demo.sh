#!/bin/bash
# demo.sh - the demo tells a true story, and nothing of it stays.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

WORK=$(mktemp -d)

trap 'take_down; rm -r "$WORK"' EXIT

no_lab_is_left() { [[ ! -e $DIR && ! -e $DIR-defaults ]] || fail "a lab is left"; }

without_options() {
	local text
	lab demo | tee "$WORK/text" | sed 's/^/# /'
	no_lab_is_left
	text=$(cat "$WORK/text")
	lacks $'\033|goal|reached|median' echo "${text,,}"
	contains "the first cut" "$text" "token time-out, which is 3650 ms"
	same "recoveries" 2 "$(grep -c 'All six VMs run' <<<"$text")"
	same "the times side by side are those of the last guest of each cut" \
		"$(awk '/runs again/ { last = $1 } /All six/ { printf "%s s ", last }' <<<"$text")" \
		"$(sed -n 's/.*Its VMs ran again after *//p' <<<"$text" | tr -s ' \n' ' ')"
}

next_commands_work() {
	local commands
	mapfile -t commands < <(sed -n '/^Three commands/,$s/^    \(sudo \)\?//p' "$WORK/text")
	same "commands" 3 "${#commands[@]}"
	eval "${commands[0]} ${shared[*]}" {name_lock}>&-
	grep -o '"vrms [^"]*"' "$WORK/text" | tr -d '"' | sed '1i set -e' | eval "${commands[1]}"
	vm_is web1 "" Started >/dev/null
	eval "${commands[2]}"
	no_lab_is_left
}

# QEMU is replaced on the survivors in the eight seconds that Corosync needs to notice the cut.
lost_vm_fails_the_demo() {
	local demo node status=0
	lab demo >"$WORK/failed" 2>&1 &
	demo=$!
	wait_until 240 "the power is cut" grep -q "loses its power" "$WORK/failed"
	for node in $("$PROGRAM" --lab "$LAB-defaults" power status node1 node2 node3 | sed -n 's/ on$//p'); do
		"$PROGRAM" --lab "$LAB-defaults" exec "$node" mount --bind /bin/false /usr/bin/qemu-system-x86_64
	done
	wait "$demo" || status=$?
	same "exit status" 1 "$status"
	contains "the demo" "$(cat "$WORK/failed")" "a VM was not recovered"
	no_lab_is_left
}

with_options() {
	local json=$WORK/json cut
	lab demo --nodes 2 --vms 2 --json >"$json"
	no_lab_is_left
	same "settings" '["defaults","vrmsd"]' "$(jq -c '[.cuts[].setting]' "$json")"
	same "recovered" true "$(jq .recovered "$json")"
	for cut in 0 1; do
		jq -c ".cuts[$cut]" "$json" >"$json.cut"
		check_cut "$json.cut"
	done
	same "the token of Corosync's defaults" 3000 "$(jq '.cuts[0].token_ms' "$json")"
	[ "$(jq '.cuts[1].token_ms' "$json")" -lt 3000 ] || fail "vrmsd has not shortened the token"
	same "medians" '[1,1]' "$(jq -c '.clusters[0] | [.defaults.cuts, .vrmsd.cuts]' "$json")"
	say "$(jq -c '.clusters[0]' "$json")"
}

check_cut() { # FILE
	local event
	say "$(jq -c '[.setting, .token_ms, (.events[] | [.event, .after_ms, .subject])]' "$1")"
	same "recovered" true "$(jq .recovered "$1")"
	same "VMs" 2 "$(jq '.vms | length' "$1")"
	same "VMs that live" 2 "$(jq '[.vms[] | select(.lives)] | length' "$1")"
	same "VMs restarted that were not on the lost node" 0 \
		"$(jq '.cut as $cut | [.vms[] | select(.restarted and .node_before != $cut)] | length' "$1")"
	same "load lost" 0 "$(jq '(.load_before_mib | add) - (.load_after_mib | add)' "$1")"
	same "survivors" 1 "$(jq '.load_after_mib | length' "$1")"
	for event in cut token_lost membership fenced vm_started guest_lives; do
		jq -e --arg e "$event" 'any(.events[]; .event == $e)' "$1" >/dev/null || fail "no event $event"
	done
	same "order of the story" true "$(jq '[.events[].after_ms] | . == sort' "$1")"
	same "starts before the fence" 0 "$(jq '([.events[] | select(.event == "fenced")][0].after_ms) as $f |
		[.events[] | select(.event == "vm_started" and .after_ms < $f)] | length' "$1")"
}

# Where the kernel groups by session, a nice process in a plain session is a plain one.
session_nice() { # NODE PROGRAM
	in_node "$1" sh -c "cat /proc/\$(pgrep -o -x $2)/autogroup" | sed 's/.* nice //'
}
without_real_time() { # OPTIONS...: of a lab
	local node
	[ -e /proc/self/autogroup ] || skip_all "the kernel does not group processes by session"
	local stock=()
	lab up --no-libvirt --vrmsd --no-wait "$@" >/dev/null
	for node in node1 node2; do
		QUIET=1 wait_until 180 "$node runs Pacemaker" in_node "$node" pgrep -x pacemakerd
		lacks RR in_node "$node" ps -eLo cls=
		same "$node: corosync's session" -20 "$(session_nice "$node" corosync)"
		same "$node: vrmsd's session" -20 "$(session_nice "$node" vrmsd)"
		same "$node: pacemakerd's session" -10 "$(session_nice "$node" pacemakerd)"
	done
	lab down
}
many_nodes() { without_real_time -n 5; }
side_by_side() { without_real_time -n 2 --shared; }

run_case without_options "the demo recovers every VM twice and shows the two times"
run_case next_commands_work "the three commands at its end work as they are printed"
run_case lost_vm_fails_the_demo "a VM that does not come back makes it fail"
run_case many_nodes "what has no real-time priority among many nodes is nice instead, session and all"
run_case side_by_side "nor has anything in a lab that others run beside"
run_case with_options "two nodes and two VMs are measured, and the result is JSON"
rm -r "$WORK"
finish
