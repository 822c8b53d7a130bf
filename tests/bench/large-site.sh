#!/bin/bash
# large-site.sh - a live cluster of three hosts with 150 VMs, beside the same work by virsh and by Pacemaker's own programs.
# doc/internals/figures.md describes the method.
# usage: large-site.sh [--json]
#        (VRMS_VMS: 150, at least 24; VRMS_ROUNDS: 3; set by "make bench": VRMS_LAB_STAGE)
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016,SC2046,SC2086 # jq has its own variables, and lists of names are split
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lab/lib.sh"
# shellcheck source=tests/lab/helpers/large-site-lib.sh
. "$(dirname "$0")/../lab/helpers/large-site-lib.sh"

case $* in
'' | --json) ;;
*) sed -n 's/^# usage: /usage: /p' "$0" >&2; exit 2 ;;
esac
VMS=${VRMS_VMS:-150} FEW=15 PARALLEL=16 ROUNDS=${VRMS_ROUNDS:-3}
THIRD=$((VMS / 3))
results=$(mktemp)
trap 'rm -f "$results"; take_down >&2' EXIT

names() { seq -f vm%03g "$1" "$2"; }
note() { printf '%s\t%s\n' "$1" "$2" | tee -a "$results"; } # WHAT MILLISECONDS
timed() { # WHAT COMMAND...
	local began_ms
	at_rest
	sleep 3 # vrmsd compares the definitions and renews the plan after a change.
	at_rest
	began_ms=$(now_ms)
	"${@:2}" >/dev/null
	note "$1" $(($(now_ms) - began_ms))
}
in_rounds() { for ((round = 0; round < ROUNDS; round++)); do "$@"; done; }

# ---- commands

by_vrms() { # NUMBER_OF_VMS
	local verb
	write_vms new >/dev/null
	timed "vm add, $1" vrms vm add /srv/new.xml --yes
	for verb in stop start migrate; do timed "vm $verb, $1" vrms vm $verb new --yes; done
	vrms vm remove new --yes
}

and_wait() { in_node "$ASK" sh -c '"$@" && crm_resource --wait' - "$@"; }
by_pacemaker() {
	local role=(crm_resource --resource plain --meta --set-parameter target-role --parameter-value)
	write_vms plain | sed 's|/etc/vrms/vm/|/srv/|; s/Stopped/Started/; s|</*resources>||g' >"$SAN/plain.resource"
	timed "crm add" and_wait cibadmin --create --scope resources --xml-file /srv/plain.resource
	timed "crm stop" and_wait "${role[@]}" Stopped
	timed "crm start" and_wait "${role[@]}" Started
	timed "crm migrate" and_wait crm_resource --resource plain --move
	in_node "$ASK" crm_resource --resource plain --clear
	vrms vm remove plain --yes
}

begin_drain() {
	local began_ms pid
	renew_plan
	mark_logs
	began_ms=$(now_ms)
	in_node "$ASK" sh -c 'echo $$ >/srv/drain.pid; exec vrms drain "$0" --yes' "$OTHER" &
	pid=$!
	wait_until 300 "the first migration begins" is_logged 1 'Initiating migrate_to'
	note "first migration" $(($(logged_ms 1 'Initiating migrate_to') - began_ms))
	in_node "$ASK" kill "$(<"$SAN/drain.pid")"
	! wait $pid || fail "the drain has not been interrupted"
	at_rest
	vrms undrain "$OTHER" --yes
}

# ---- the loss and the return of a host

by_virsh() {
	local began_ms pid vms
	vms=$(names $((2 * THIRD + 1)) $VMS)
	write_vms $vms >/dev/null
	began_ms=$(now_ms)
	sed -n '1~2p' <<<"$vms" | in_node "$ASK" xargs -P $PARALLEL -I @ virsh -q create /srv/@.xml &
	pid=$!
	sed -n '2~2p' <<<"$vms" | in_node "$THIRD_HOST" xargs -P $PARALLEL -I @ virsh -q create /srv/@.xml
	wait $pid
	note "virsh create" $(($(now_ms) - began_ms))
	in_node "$ASK" virsh -q "$(sed -n '1~2s/.*/destroy &;/p' <<<"$vms" | xargs)"
	in_node "$THIRD_HOST" virsh -q "$(sed -n '2~2s/.*/destroy &;/p' <<<"$vms" | xargs)"
}

lose_host() {
	mark_logs
	lab power off "$OTHER"
	wait_until 120 "$OTHER is fenced" is_logged 1 "Peer $OTHER was terminated"
}

regain_host() { # WHAT RESOURCES
	local result="Result of probe operation for $2[0-9]* on $OTHER"
	at_rest
	mark_logs
	lab power on "$OTHER"
	wait_until 600 "$OTHER has probed" is_logged $VMS "$result"
	note "$1" $(($(logged_ms '$' "$result") - $(logged_ms 1 "Initiating monitor operation $2[0-9]*_monitor_0")))
	online 300
	at_rest
}

probe_dummies() {
	change_cib --modify --allow-create --scope resources --xml-text "<resources>$(
		seq -f "<primitive id='dummy%g' class='ocf' provider='pacemaker' type='Dummy'/>" $VMS)</resources>"
	at_rest
	for ((round = 0; round < ROUNDS; round++)); do
		lose_host
		regain_host "probes of Dummies" dummy
	done
	change_cib --delete-all --force --xpath '//primitive[@type="Dummy"]'
	at_rest
	change_cib --delete-all --force --xpath '//lrm_resource[@type="Dummy"]' || [ $? = $NO_SUCH_OBJECT ]
}

# The VMs get to that host by a cold start, because 50 migrations would take minutes.
fill_host() {
	local vms
	vms=$(names $((2 * THIRD + 1)) $VMS)
	set_role Stopped $vms
	change_cib --create --scope constraints --xml-text \
		"<rsc_location id='fill' rsc-pattern='^($(paste -sd '|' <<<"$vms"))\$' node='$OTHER' score='INFINITY'/>"
	set_role Started $vms
	change_cib --delete --xml-text '<rsc_location id="fill"/>'
	renew_plan
	count_qemus_is $THIRD "$OTHER"
}

fail_over() {
	local result='Result of start operation for vm[0-9]* on .*: (ok|OK)'
	fill_host
	lose_host
	wait_until 600 "the VMs run" is_logged $THIRD "$result"
	note "fail-over" $(($(logged_ms '$' "$result") - $(logged_ms 1 "Peer $OTHER was terminated")))
	regain_host "probes of VMs" vm
}

# ---- backups

idle_timer() {
	local host
	for host in $(all_hosts); do in_node "$host" vrms backup schedule run; done
	note_queries
	in_node "$OTHER" vrms backup schedule run
	note "queries of the timer" "$(whole_queries_by 'vrms[-a-z]*')000"
}

run_all() (
	set -e
	set_site_up
	vrms tune no # One machine carries the load of three hosts.
	change_cib --modify --scope crm_config --allow-create --xml-text \
		"<cluster_property_set id='bench'><nvpair id='bench-actions' name='node-action-limit' value='$PARALLEL'/></cluster_property_set>"
	ASK=$(dc)
	read -r OTHER THIRD_HOST < <(others_than "$ASK" | xargs)
	probe_dummies
	add_stopped_vms $(names 1 $FEW)
	set_role Started $(names 1 $FEW)
	in_rounds by_vrms $FEW
	change_cib --create --scope constraints --xml-text "<rsc_location id='spare' rsc-pattern='^vm' node='$OTHER' score='-INFINITY'/>"
	add_stopped_vms $(names $((FEW + 1)) $((2 * THIRD)))
	set_role Started $(names 1 $((2 * THIRD)))
	change_cib --delete --xml-text '<rsc_location id="spare"/>'
	in_rounds by_virsh
	add_stopped_vms $(names $((2 * THIRD + 1)) $VMS)
	in_rounds fail_over
	fill_host
	in_rounds by_vrms $VMS
	in_rounds by_pacemaker
	in_rounds begin_drain
	idle_timer
)

# Each goal is the median of one measurement, divided by that of another.
report() {
	jq -Rn --arg many $VMS --arg few $FEW '
		([inputs | split("\t")] | group_by(.[0]) | map({key: .[0][0], value: (map(.[1] | tonumber / 1000) | sort |
			{median: ((.[(length - 1) / 2 | floor] + .[length / 2 | floor]) / 2), min: .[0], max: .[-1]})}) | from_entries) as $all |
		[["fail-over", "virsh create", 1.15],
		 (("add", "stop", "start", "migrate") | ["vm \(.), \($many)", "vm \(.), \($few)", 2], ["vm \(.), \($many)", "crm \(.)", 1.3]),
		 ["first migration", "vm migrate, \($many)", 2], ["probes of VMs", "probes of Dummies", 1.2]] |
		{rows: map(select($all[.[0]] and $all[.[1]]) | {what: .[0], seconds: $all[.[0]], peer: .[1], peer_seconds: $all[.[1]],
			ratio: ($all[.[0]].median / $all[.[1]].median), goal: .[2]}),
		 timer_queries: $all["queries of the timer"].median}' "$results"
}

lab_up --nodes 3 --vrmsd --token 10000 >&2
run_all >&2
status=$?
if [ $# = 1 ]; then
	report
else
	report | jq -r '(.rows[] | [.what, .seconds[], .peer, .peer_seconds[], .ratio, .goal]), [.timer_queries] | @tsv' | awk -F '\t' '
		NF > 1 { printf "%-18s %5.1f s (%.1f to %.1f)\t%-18s %5.1f s (%.1f to %.1f)\t%.2f, goal %s\n", $1, $2, $3, $4, $5, $6, $7, $8, $9, $10 }
		NF == 1 { print "whole queries of the CIB by a backup timer with nothing due: " $1 ", goal 2" }'
fi
exit $status
