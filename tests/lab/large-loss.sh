#!/bin/bash
# A cluster with many VMs and only the settings of "vrms setup" loses its DC.
#
# VRMS_HOSTS and VRMS_VMS give its size, and VRMS_STOPPED says how many of those VMs are stopped.  With VRMS_TOKEN_MS, Corosync keeps
# that token.  Otherwise vrmsd shortens it first.
#
# pacemakerd kills a daemon that does not answer for 30 s.  With more than three hosts, each has only a fraction of a processor, so
# pacemakerd stays paused.  The daemons must then get through the whole fail-over with less processor time than that.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for jq
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lab/helpers/large-site-lib.sh
. "$(dirname "$0")/helpers/large-site-lib.sh"

HOSTS=${VRMS_HOSTS:-3} VMS=${VRMS_VMS:-150} SLICE=50 FEW_HOSTS=3
RUNNING=$((VMS - ${VRMS_STOPPED:-0}))
mapfile -t names < <(seq -f vm%03g "$VMS")

# "crm_resource --wait" alone would fetch the CIB and run the scheduler all the time, which this machine cannot spare.
is_idle() { [[ $(in_node "$ASK" crmadmin --timeout 100000 --status "$(dc)") = *S_IDLE* ]]; }
at_rest() {
	QUIET=1 wait_until "$REST_LIMIT_S" "the DC is idle" is_idle
	in_node "$ASK" crm_resource --wait --timeout "${REST_LIMIT_S}s"
}

token_ms() { in_node "$ASK" corosync-cmapctl -g runtime.config.totem.token | sed 's/.*= //'; }
is_tuned() { [ "$(token_ms)" -lt 3650 ]; }

signal_pacemakerds() { # SIGNAL
	local host
	for host in $(all_hosts); do in_node "$host" pkill "-$1" -x pacemakerd; done
}

# Each host applies each change of the CIB, and all hosts share this machine's processors.  During thousands of probes, some
# pacemaker-based would fall so far behind that pacemakerd kills it.  The two settings end before the loss.
add_vms_gently() {
	local first
	signal_pacemakerds STOP
	in_node "$ASK" crm_attribute --name batch-limit --update 8
	in_node "$ASK" crm_attribute --type op_defaults --name record-pending --update false
	for ((first = 0; first < VMS; first += SLICE)); do
		add_stopped_vms "${names[@]:first:SLICE}"
	done
	in_node "$ASK" crm_attribute --type op_defaults --name record-pending --delete
	set_role Started "${names[@]:0:RUNNING}"
	in_node "$ASK" crm_attribute --name batch-limit --delete
	at_rest
	((HOSTS > FEW_HOSTS)) || signal_pacemakerds CONT
}

# Prints "HOST/DAEMON SECONDS" with the processor time of each daemon whose work grows with the CIB.
list_processor_times() { # HOST...
	local host
	for host; do
		in_node "$host" ps -o comm=,times= -C pacemaker-based,pacemaker-fenced,pacemaker-controld,pacemaker-schedulerd | sed "s|^|$host/|"
	done | sort
}

set_up() {
	local host
	in_node "$ASK" crm_attribute --name dc-deadtime --delete # The lab's 2 s are too short for the new DC of a large CIB.
	set_site_up
	[ -z "${VRMS_TOKEN_MS:-}" ] || for host in $(all_hosts); do in_node "$host" vrms tune no; done
	add_vms_gently
	# shellcheck disable=SC2046 # several hosts
	count_qemus_is "$RUNNING" $(all_hosts)
	renew_plan
	say "the compressed CIB has $(change_cib --query | sed 's/^ *//' | tr -d '\n' | bzip2 -4 | wc -c) bytes"
	lacks '^limit\.' list_findings
}

the_dc_is_lost() {
	local lost planned survivors before busiest
	lost=$(dc)
	mapfile -t survivors < <(others_than "$lost")
	ASK=${survivors[0]}
	[ -n "${VRMS_TOKEN_MS:-}" ] || wait_until 900 "vrmsd has shortened the token" is_tuned
	planned=$(vrms status --json | jq -r --arg lost "$lost" \
		'.vms[] | select(.host != null) | "\(.name) \(if .host == $lost then .next_host else .host end)"' | sort)
	say "$lost has $(list_qemus "$lost" | wc -l) VMs, and the token is $(token_ms) ms"
	mark_logs
	before=$(list_processor_times "${survivors[@]}")
	lab power off "$lost"
	wait_until 900 "all VMs run again" count_qemus_is "$RUNNING" "${survivors[@]}"
	busiest=$(join <(echo "$before") <(list_processor_times "${survivors[@]}") | awk '{ print $3 - $2, $1 }' | sort -n | tail -n 1)
	say "the busiest daemon has used this many seconds of processor time: $busiest"
	((${busiest% *} < 30)) || fail "pacemakerd might have killed it even on a host with its own processors"
	at_rest
	diff <(echo "$planned") <(list_qemus "${survivors[@]}") || fail "these VMs are not where the plan said"
	same "the fenced hosts" "$lost" "$(fence_history | sed -n 's/.*<fence_event .*target="\([^"]*\)".*/\1/p' | sort -u)"
	prints_nothing logged 'Result of (stop|migrate_to) operation for vm|vm-watch has ended|Evicting client|unresponsive to ipc after'
}

lab_up --nodes "$HOSTS" --vrmsd ${VRMS_TOKEN_MS:+--token "$VRMS_TOKEN_MS"}
run_case set_up "$HOSTS hosts have $VMS VMs, of which $RUNNING run"
run_case the_dc_is_lost "the DC's VMs arrive where the plan says, and no other host is fenced"
# The other hosts' elections would leave a host too little processor time to end within the lab's limit.
for host in $(all_hosts); do
	is_off "$host" || in_node "$host" pkill -STOP pacemaker
done
finish
