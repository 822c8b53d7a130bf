#!/bin/bash
# chaos.sh - random faults from a fixed seed in an unkind lab, and an observer that can say no.
#
# By hand: VRMS_CHAOS="--minutes 120" (a new seed), VRMS_CHAOS_LAB="-n 2 --san iscsi".
# SPDX-License-Identifier: GPL-2.0-or-later
. "$(dirname "$0")/lib.sh"

read -ra campaign <<<"${VRMS_CHAOS:---seed 1 --minutes 2}"
read -ra kind <<<"${VRMS_CHAOS_LAB:--n 3}"

no_rule_is_broken() { lab chaos "${campaign[@]}"; }

second_copy_is_seen() {
	local said logs vrms_sim=${PROGRAM%/*}/vrms-sim
	wait_until 120 "plain runs" vm_is plain "" Started
	in_node "$(node_of_others "$(vm_node plain)")" qemu-system-x86_64 -name guest=plain,debug-threads=on \
		-machine none -display none -daemonize
	said=$(lab chaos --seed 77 --rounds 0 2>&1) && fail "no rule was broken: $said"
	mv "$(sed -n 's/^logs: //p' <<<"$said")" "${logs:=$DIR/kept}"
	contains "its words" "$said" "seed 77, round 0: plain has a QEMU on"
	"$vrms_sim" scenario --from-cib "$logs/cib.xml" >"$logs/lab.sim"
	"$vrms_sim" run "$logs/lab.sim" "$logs"/node*/vrms/journal.jsonl >/dev/null
}

lab_up "${kind[@]}" --vrmsd --token 1000 --no-sizes --qemu-user
lab vm add plain
lab vm add made --template
lab vm add deaf --deadline 30s
lab vm order deaf deaf
run_case no_rule_is_broken "whatever fails, every VM runs exactly once"
run_case second_copy_is_seen "a second QEMU is seen, and the journals that are kept can be replayed"
finish
