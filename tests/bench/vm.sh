#!/bin/bash
# What "vrms vm start|stop" adds to Pacemaker's own time, which goes from crm_resource setting the
# target-role to the operation's result in the log.  By turns, medians.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lab/lib.sh"

ROUNDS=${VRMS_BENCH_ROUNDS:-7}

by_pacemaker() { # VERB ROLE
	local line
	in_node node1 crm_resource --resource vm1 --meta --set-parameter target-role --parameter-value "$2"
	while read -r -t 60 line; do
		[[ $line != *"Result of $1 operation for vm1"* ]] || return 0
	done <&3
	return 1
}
by_vrms() { in_node node1 vrms vm "$1" vm1; }
median() { sort -n "$DIR/$1" | sed -n "$(((ROUNDS + 1) / 2))p"; }

measure() {
	local round way step start verb
	lab vm add vm1 --param force_stop=true
	wait_until 60 "vm1 runs" booted_beyond vm1 0
	exec 3< <(tail -qfn 0 "$DIR"/nodes/*/var/log/pacemaker/pacemaker.log | grep --line-buffered 'Result of')
	for ((round = 0; round < ROUNDS; round++)); do
		for way in by_pacemaker by_vrms; do
			for step in stop:Stopped start:Started; do
				while read -r -t 0.7 _; do :; done <&3 # until all is quiet
				start=$(now_ms)
				"$way" "${step%:*}" "${step#*:}" >/dev/null
				echo $(($(now_ms) - start)) >>"$DIR/$way.${step%:*}"
			done
		done
	done
	for verb in start stop; do
		say "$verb: Pacemaker $(median "by_pacemaker.$verb") ms, vrms vm $(median "by_vrms.$verb") ms;" \
			"the limit is 200 ms more; load $(cut -d' ' -f1 /proc/loadavg)"
	done
}

lab_up --nodes 3 --vrmsd
run_case measure "vrms vm start and stop beside Pacemaker alone"
finish
