#!/bin/bash
# remote.sh - the loss of one and of four remote hosts without and with vrmsd, and needless fences.
# usage: remote.sh [--remotes 8..29] [--cuts N] [--minutes N] [--json]   (default: 24 hosts, 5 cuts, 60 minutes)
#        (set by "make bench": VRMS_LAB_STAGE, VRMS_BENCH_DIR)
#
# Two labs with a ring of three run one after the other.  In the first, the connections have the usual
# times (vrms-lab(8)) and Pacemaker notices a loss by itself.  The second has vrmsd.  Each remote host runs
# one service, a Dummy resource, so the times do not include the boot of a guest.
#
# The second lab then runs for --minutes with every processor and the disk busy.  In turns, one host
# freezes for 0.4 s, and the SAN pauses for 3 s for one host and for all.  Each fence in that time is needless.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lab/lib.sh"
# shellcheck source=tests/lab/helpers/remote-lib.sh
. "$(dirname "$0")/../lab/helpers/remote-lib.sh"
: "${VRMS_BENCH_DIR:?is not set; run \"make bench\"}"
set -e

remotes=24 cuts=5 minutes=60 json=
usage() {
	sed -n 's/^# usage: /usage: /p' "$0" >&2
	exit 2
}
while [ $# -gt 0 ]; do
	case $1 in
	--remotes) [ "${2:-0}" -ge 8 ] || usage; remotes=$2; shift ;;
	--cuts) [ "${2:-0}" -ge 1 ] || usage; cuts=$2; shift ;;
	--minutes) [ "${2:--1}" -ge 0 ] || usage; minutes=$2; shift ;;
	--json) json=yes ;;
	*) usage ;;
	esac
	shift
done
results=$(mktemp)
heartbeat_pauser=
trap 'rm -f "$results"; take_down >&2; [ -z "$heartbeat_pauser" ] || kill -KILL "$heartbeat_pauser"' EXIT

host() { echo "node$((4 + $1 % remotes))"; } # NUMBER

# A service returns to its own host.  Its other host is four further on, so it outlives a cut of four.
add_services() {
	local i resources="" constraints=""
	for ((i = 0; i < remotes; i++)); do
		resources+="<primitive id='of-$(host $i)' class='ocf' provider='pacemaker' type='Dummy'><operations>
			<op id='monitor$i' name='monitor' interval='10s'/></operations></primitive>"
		constraints+="<rsc_location id='home$i' rsc='of-$(host $i)' node='$(host $i)' score='1000' resource-discovery='exclusive'/>
			<rsc_location id='next$i' rsc='of-$(host $i)' node='$(host $((i + 4)))' score='1' resource-discovery='exclusive'/>"
	done
	in_node node1 cibadmin --modify --allow-create --scope configuration --xml-pipe \
		<<<"<configuration><resources>$resources</resources><constraints>$constraints</constraints></configuration>"
}

settle() {
	local off
	read -ra off <<<"$(hosts_off)"
	[ "${#off[@]}" = 0 ] || lab power on "${off[@]}"
	[ "$setting" = vrmsd ] || QUIET=yes reconnect "${off[@]}"
	online 300
	at_rest
	[ "$setting" != vrmsd ] || QUIET=yes wait_until 60 "vrmsd watches every remote host" all_watched
}

# Pacemaker's time depends on the moment within the monitor's interval of 20 s, so that is drawn by lot.
one_cut() { # FIRST COUNT
	local i victims=()
	for ((i = $1; i < $1 + $2; i++)); do
		victims+=("$(host "$i")")
	done
	settle
	if [ "$setting" = vrmsd ]; then sleep 2; else sleep $((RANDOM % 20)); fi
	"$VRMS_BENCH_DIR/cut_power" "$LAB" "$(IFS=,; echo "${victims[*]}")" "${victims[@]/#/of-}" |
		jq -cs --arg setting "$setting" --argjson hosts "$2" '{$setting, $hosts,
			fenced_ms: (map(select(.event == "fenced").ms) | min),
			running_ms: (map(select(.event == "vm_started" and (.subject | startswith("of-"))).ms) | max)}' |
		tee -a "$results"
}

# The processes end with the lab.
start_load() {
	local i
	for ((i = 0; i < $(nproc); i++)); do
		in_node node1 setsid --fork sh -c 'while :; do :; done'
	done
	in_node node1 setsid --fork sh -c 'while dd if=/dev/zero of=/var/log/filler bs=1M count=16 conv=fsync; do sleep 0.2; done'
} </dev/null >/dev/null 2>&1

pause_san() { # HOST...
	pause_heartbeats "$@"
	sleep 3
	resume_heartbeats
}

disturb() {
	local end round=0 fences=0 longest_ms=0 off
	settle
	start_load
	for ((end = $(now_ms) + minutes * 60000; $(now_ms) < end; round++)); do
		case $((round % 4)) in
		1) pause_san "$(host "$RANDOM")" ;;
		3) pause_san $(seq -f 'node%g' $((3 + remotes))) ;;
		*)
			# Real-time priority keeps the load from stretching the freeze.
			frozen_ms=$(chrt --rr --pid 1 "$BASHPID" && freeze_for "$(host "$RANDOM")" 400 && echo "$frozen_ms")
			longest_ms=$((frozen_ms > longest_ms ? frozen_ms : longest_ms))
			;;
		esac
		sleep 5
		read -ra off <<<"$(hosts_off)"
		if [ "${#off[@]}" != 0 ]; then
			say "round $round: ${off[*]} fenced; the last freeze lasted at most $frozen_ms ms"
			fences=$((fences + ${#off[@]}))
			settle
		fi
	done
	jq -cn --argjson minutes "$minutes" --argjson faults "$round" --argjson fences "$fences" \
		--argjson longest_freeze_ms "$longest_ms" '$ARGS.named' | tee -a "$results"
}

for setting in pacemaker vrmsd; do
	options=(-n 3 --remotes "$remotes" --no-libvirt)
	[ "$setting" != vrmsd ] || options+=(--vrmsd)
	lab_up "${options[@]}"
	add_services
	for ((cut = 0; cut < cuts; cut++)); do
		one_cut $((5 * cut)) 1
		one_cut $((5 * cut + 1)) 4
	done
done >&2
[ "$minutes" = 0 ] || disturb >&2

report=$(jq -s --argjson remotes "$remotes" '
	def median: sort | (.[(length - 1) / 2 | floor] + .[length / 2 | floor]) / 2;
	map(select(.setting)) as $cuts |
	def figure($what; $hosts; step; $goal_ms): {$what, $goal_ms} + ($cuts | map(select(.hosts == $hosts)) |
		group_by(.setting) | map({(.[0].setting + "_ms"): (map(step) | median)}) | add);
	{$remotes, $cuts, disturbed: map(select(.faults))[0], medians: [
		figure("one host: from the cut to the fence"; 1; .fenced_ms; 1000),
		figure("one host: to its service running elsewhere"; 1; .running_ms; 1500),
		figure("four hosts at once: to the last service"; 4; .running_ms; 3000)]}' "$results")
if [ -n "$json" ]; then
	echo "$report"
	exit
fi
printf 'A ring of three and %s remote hosts; medians of %s cuts\n\n%-44s %10s %9s %7s\n' "$remotes" "$cuts" '' Pacemaker vrmsd goal
jq -r '.medians[] | [.what, .pacemaker_ms, .vrmsd_ms, .goal_ms] | @tsv' <<<"$report" | awk -F'\t' '
	{ printf "%-44s %8.2f s %7.2f s %5.1f s  %s\n", $1, $2 / 1000, $3 / 1000, $4 / 1000, $3 <= $4 ? "reached" : "NOT REACHED" }'
jq -r '.disturbed // empty | [.minutes, .fences, .faults, .longest_freeze_ms] | @tsv' <<<"$report" | awk '
	{ printf "%-44s %10s %9d %7d  %s\n", "needless fences in " $1 " min of load", "", $2, 0, $2 == 0 ? "reached" : "NOT REACHED"
	  printf "\nThere were %d freezes and pauses of the SAN.  The longest freeze lasted at most %.2f s.\n", $3, $4 / 1000 }'
