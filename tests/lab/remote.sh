#!/bin/bash
# remote.sh - faults of remote hosts and of their ring: vrmsd has the dead fenced, and no VM runs twice.
#
# A ring of three has VRMS_REMOTES remote hosts (default: 3), and each of those begins with one VM.  The
# cases in which several are lost need eight.  The lab fences by switching off, so the hosts that are off are the hosts
# that were cut or fenced.  "vrms-lab observe" watches the VMs from the first case to the last.
#
# A host counts as silent only after three seconds here, so that a busy machine gets no living host
# fenced.  tests/cli/sim_limits.sh has the faults that end just before and after the default limits.
# SPDX-License-Identifier: GPL-2.0-or-later
REMOTES=${VRMS_REMOTES:-3}
VRMS_LAB_SHARED=yes # for the time-outs that tolerate a busy machine
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lab/helpers/remote-lib.sh
. "$(dirname "$0")/helpers/remote-lib.sh"
# shellcheck source=tests/lab/helpers/remote-checks.sh
. "$(dirname "$0")/helpers/remote-checks.sh"
# shellcheck source=tests/lab/helpers/long-actions-lib.sh
. "$(dirname "$0")/helpers/long-actions-lib.sh"

RING=(node1 node2 node3)
mapfile -t HOSTS < <(seq -f 'node%g' 4 $((3 + REMOTES)))
mapfile -t VMS < <(seq -f 'vm%g' "$REMOTES")

diagnose() {
	local host
	lab status || :
	for host in "${RING[@]}"; do
		echo "# --- $host"
		in_node "$host" vrms events --since 2min 2>&1 | grep -v ' need ' | tail -n 30 | sed 's/^/# /'
		grep -E 'warning|error|Requesting|Operation|Result' "$DIR/nodes/$host/var/log/pacemaker/pacemaker.log" |
			grep -v cib_perform_op | tail -n 20 | sed 's/^/# /'
	done
}

# ---- the cases

set_up() {
	local i k hosts
	set_silent_intervals 20 "${RING[@]}"
	keep_long_token
	# Five hosts each, so that a VM has one left when four are cut.
	for i in "${!VMS[@]}"; do
		hosts=()
		for ((k = 0; k < 5 && k < REMOTES; k++)); do
			hosts+=(--on "${HOSTS[(i + k) % REMOTES]}")
		done
		lab vm add "${VMS[i]}" "${hosts[@]}"
	done
	at_rest
	begin
	same "the hosts of the VMs" "${HOSTS[*]}" "$(jq -r '.[].node' <<<"$before" | xargs)"
	same "the members of the ring" 3 "$(in_node node1 corosync-cmapctl nodelist.node | grep -c '\.name ')"
}

san_paused() {
	begin
	pause_heartbeats "${RING[@]}" "${HOSTS[@]}"
	sleep 5 # A single host that is silent for so long would be suspected.
	resume_heartbeats
	expect_no_change
}

san_cut() {
	begin
	pause_heartbeats "${HOSTS[0]}"
	wait_until 30 "vrmsd sees that the silent host answers" journal_has REMOTE_ANSWERS "${HOSTS[0]}"
	expect_no_change
	resume_heartbeats
}

# The cut lasts until the host has missed a message, and ends long before the connection's monitor gives up.
network_cut_briefly() {
	local victim holder
	begin
	victim=$(busy_hosts 1)
	holder=$(holder_of "$victim")
	lab partition "$victim"
	PROMPT=1 wait_until 60 "the monitor waits for $victim" is_awaited "$victim" "$holder"
	lab heal
	at_rest
	expect_no_change
	exits_with 1 journal_has REMOTE_ASKED "$victim"
}

network_cut() {
	local victim
	begin
	victim=$(busy_hosts 1)
	lab partition "$victim"
	expect_fenced pacemaker-controld "$victim"
	lab heal
	expect_off "$victim"
}

has_refused_for() { # REASON HOST...: some second opinion has, for each of these hosts, since $began_ms
	in_node "$ASK" vrms events --json --since "$(($(now_ms) - began_ms))ms" | jq -es --arg reason "$1" \
		'$ARGS.positional - map(select(.event == "verdict" and .reason == $reason).target) == []' --args "${@:2}"
}

expect_spared() {
	online 240
	at_rest
	expect_no_change
}

network_returns() {
	local victim seen
	begin
	victim=$(busy_hosts 1)
	make_opinion_patient "$VERDICT"
	seen=$(opinions seen "$victim")
	lab partition "$victim"
	wait_until 120 "Pacemaker asks for the fence of $victim" has_more_opinions "$seen" seen "$victim"
	lab heal
	expect_spared
	end_patience "$VERDICT"
}

# The ring goes on over its second link.
cut_first_network() {
	lab partition --network 0 "$(printf '%s / ' "${RING[@]}")" "${HOSTS[@]}"
	wait_until 240 "the fences of all remote hosts are refused" has_refused_for VERDICT_NETWORK "${HOSTS[@]}"
}

switch_restarts() {
	begin
	cut_first_network
	contains "the status" "$(in_node "$ASK" vrms status)" "alive on the storage"
	expect_off
	lab heal
	expect_spared
}

# The scheduler would start the VMs elsewhere once no host of the ring can start the connections.
refreshed_during_switch_restart() {
	local busy
	begin
	read -ra busy <<<"$(busy_hosts "$REMOTES")"
	cut_first_network
	in_node "$ASK" crm_resource --refresh >/dev/null
	wait_until 120 "a connection fails to start" in_node "$ASK" cibadmin --query \
		--xpath "//lrm_resource[@type='remote']/*[@operation='start'][@rc-code='1']"
	began_ms=$(now_ms)
	wait_until 240 "Pacemaker asks for the fences again" has_refused_for VERDICT_NETWORK "${busy[@]}"
	lab heal
	expect_spared
}

lost_during_switch_restart() {
	local victim
	begin
	victim=$(busy_hosts 1)
	cut_first_network
	cut_power "$victim"
	wait_until 240 "$victim is fenced" host_is "$victim" offline
	lab heal
	wait_until 240 "the VMs of $victim run elsewhere" recovered_from "$victim"
	expect_off "$victim"
}

lose_link() { # RING-HOST
	local remote holder=$1
	remote=$(busy_hosts 1)
	move_connection "$remote" "$holder"
	in_node "$ASK" cibadmin --create --scope constraints --xml-text "<rsc_location id='home' rsc='$remote' node='$holder' score='50'/>"
	lab partition --network 0 "$holder"
	wait_until 240 "the fence of $remote is refused" has_refused_for VERDICT_RECONNECTED "$remote"
	expect_spared
	[ "$(holder_of "$remote")" != "$holder" ] || fail "$holder holds the connection without its link"
	lab heal
	in_node "$ASK" cibadmin --delete --xml-text "<rsc_location id='home'/>"
	in_node "$ASK" crm_resource --cleanup >/dev/null
	expect_spared
}
holder_loses_link() { begin && lose_link "$(node_of_others "$(holder_of "$VERDICT")")"; }
fencer_loses_link() { begin && lose_link "$(holder_of "$VERDICT")"; }

# The kernel still accepts connections, so the host seems to be back.
remoted_hangs() {
	local victim
	begin
	victim=$(busy_hosts 1)
	in_node "$victim" pkill -STOP -o -x pacemaker-remot
	wait_until 400 "$victim is fenced" is_off "$victim"
	expect_fenced pacemaker-controld "$victim"
	expect_off "$victim"
}

frozen() {
	local victim
	begin
	victim=$(busy_hosts 1)
	lab freeze "$victim"
	expect_fenced vrmsd "$victim"
	expect_off "$victim"
}

# score_among SCORE HOST...: gives each VM of these hosts that score on the others of them.
score_among() {
	in_node "$ASK" cibadmin --modify --allow-create --scope constraints --xml-text "<constraints>$(
		jq -r --arg score "$1" '.[] | select(.node | IN($ARGS.positional[])) | .name as $vm | ($ARGS.positional - [.node])[] |
			"<rsc_location id=\"among-\($vm)-\(.)\" rsc=\"\($vm)\" node=\"\(.)\" score=\"\($score)\"/>"' --args "${@:2}" <<<"$before"
	)</constraints>"
	at_rest
	same "the VMs" "$before" "$(placement)"
}
drop_scores() { in_node "$ASK" cibadmin --delete-all --force --xpath "//rsc_location[starts-with(@id,'among-')]"; }

lose() { # HOST...
	cut_power "$@"
	expect_fenced vrmsd "$@"
	expect_off "$@"
}
one_lost() { begin && lose "$(busy_hosts 1)"; }

# The bans keep Pacemaker from choosing a host whose fence ends later, which is the subject of the next case.
four_lost() {
	local victims
	begin
	read -ra victims <<<"$(busy_hosts 4)"
	same "hosts with VMs" 4 "${#victims[@]}"
	score_among -INFINITY "${victims[@]}"
	lose "${victims[@]}"
	drop_scores
}

# The DC writes "locally" if it holds that host's connection itself (execute_rsc_action() in Pacemaker's controld_te_actions.c).
starts_sent_to() {
	count_lines "Initiating start operation vm[0-9]*_start_0 [a-z ]*on $1\b" cat "$DIR"/nodes/*/var/log/pacemaker/pacemaker.log
}
start_meets_lost_host() {
	local fast slow starts
	begin
	read -r fast slow <<<"$(busy_hosts 2)"
	score_among 90 "$fast" "$slow"
	starts=$(starts_sent_to "$slow")
	lab bmc "$slow" 8s
	cut_power "$fast" "$slow"
	wait_until 180 "the VMs of $fast and $slow run elsewhere" recovered_from "$fast" "$slow"
	differs "the starts that Pacemaker has sent to $slow" "$starts" "$(starts_sent_to "$slow")"
	at_rest
	recovered_from "$fast" "$slow"
	expect_off "$fast" "$slow"
	lab bmc "$slow" alive
	drop_scores
}

is_awaited() { # HOST RING-HOST: the latter has sent something that the former has not acknowledged
	in_node "$2" ss -Htn state established dst "10.77.0.${1#node}:3121" | awk '$2 > 0 { found = 1 } END { exit !found }'
}

# Pacemaker by itself would send probes to the fenced host, and fence it again when they fail.
# The stopped vm-watch stands for one that is busy with a large CIB.
lost_during_monitor() {
	local victim holder
	begin
	victim=$(busy_hosts 1)
	holder=$(holder_of "$victim")
	lab partition "$victim"
	wait_until 30 "the monitor waits for $victim" is_awaited "$victim" "$holder"
	in_node "$holder" pkill -STOP -x vm-watch
	cut_power "$victim"
	lab heal
	expect_fenced vrmsd "$victim"
	in_node "$holder" pkill -CONT -x vm-watch
	expect_off "$victim"
}

# More than half of the hosts fall silent in one moment.  The cut ends long before the monitors of
# their connections give up.
many_silent() {
	local host many=("${HOSTS[@]:0:REMOTES / 2 + 1}")
	begin
	pause_heartbeats "${many[@]}"
	wait_until 30 "vrmsd says that too many are silent" journal_has REMOTE_TOO_MANY "${many[-1]}"
	lab partition "${many[@]}"
	sleep 2
	lab heal
	resume_heartbeats
	sleep 5
	at_rest
	for host in "${many[@]}"; do
		exits_with 1 journal_has REMOTE_ASKED "$host"
	done
	expect_off
}

connected_elsewhere() { # HOST RING-HOST
	host_is "$2" offline && host_is "$1" online && [ "$(holder_of "$1")" != "$2" ]
}

# lose_holder RING-HOST: it loses its power while it holds the connection of a host with VMs.  Those go
# on running, and the rest of the ring still has that host fenced when it dies.
lose_holder() {
	local remote
	remote=$(busy_hosts 1)
	move_connection "$remote" "$1"
	ASK=$(node_of_others "$1")
	cut_power "$1"
	wait_until 180 "$remote is connected again" connected_elsewhere "$remote" "$1"
	at_rest
	expect_off "$1"
	same "the VMs" "$before" "$(placement)"

	wait_until 60 "vrmsd watches every remote host" all_watched
	cut_power "$remote"
	expect_fenced vrmsd "$remote"
	expect_off "$1" "$remote"
}
holder_lost() { begin && lose_holder "$(node_of_others "$(dc)")"; }
dc_lost() { begin && lose_holder "$(dc)"; }

has_refused() { # RING-HOST HOST: the second opinion there has refused a fence of HOST since $began_ms
	in_node "$1" vrms events --json --since "$(($(now_ms) - began_ms))ms" | jq -es --arg host "$1" --arg target "$2" \
		'any(.node == $host and .event == "verdict" and .state == "refused" and .target == $target)'
}

has_given_up() { # RING-HOST HOST
	has_refused "$1" "$2" || (ASK=$1 prints_nothing holder_of "$2")
}

# Before Pacemaker 3.0.1, a holder without quorum asks for the fence of a remote host if an action there
# fails before the connection's monitor does.  Otherwise it only stops the connection.
holder_cut_off() {
	local remote holder
	begin
	remote=$(busy_hosts 1)
	holder=$(holder_of "$remote")
	ASK=$(node_of_others "$holder")
	lab bmc "$holder" dead
	lab partition "$holder"
	wait_until 180 "$holder has given $remote up" has_given_up "$holder" "$remote"
	expect_off
	lab bmc "$holder" alive
	wait_until 240 "$remote is connected again" connected_elsewhere "$remote" "$holder"
	lab heal
	at_rest
	expect_off "$holder"
	same "the VMs" "$before" "$(placement)"
}

# The holder comes back while the second opinion still waits for it.  If another host had taken its
# connections over, they would fail on the holder, and Pacemaker would fence their hosts.
holder_returns() {
	local remote holder seen refused
	begin
	remote=$(busy_hosts 1)
	holder=$(holder_of "$remote")
	ASK=$(node_of_others "$holder")
	make_opinion_patient "$VERDICT"
	seen=$(opinions seen "$holder") refused=$(opinions refused "$holder")
	lab partition "$holder"
	wait_until 120 "Pacemaker asks for the fence of $holder" has_more_opinions "$seen" seen "$holder"
	lab heal
	wait_until 120 "$holder is spared" has_more_opinions "$refused" refused "$holder"
	end_patience "$VERDICT"
	expect_no_change
	same "the holder of $remote" "$holder" "$(holder_of "$remote")"
}

# Migrates $vm from $source to $target, and returns when the guest runs there.  The agent keeps its
# result back until report_migration.  Nothing then makes the VM prefer the target.
migrate_unreported() {
	begin
	at_rest
	vm=${VMS[0]}
	source=$(vm_node "$vm")
	target=$(printf '%s\n' "${HOSTS[@]:0:3}" | grep -vx "$source" | tail -n 1)
	hold_migration_result "$source"
	in_node "$ASK" crm_resource --move --resource "$vm" --node "$target" >/dev/null
	wait_until 120 "the guest runs on $target" test -e "$SAN/migrated"
	migrated_boots=$(boots "$vm")
	in_node "$ASK" crm_resource --clear --resource "$vm" >/dev/null
}

# The lock on its disk fails the start of a second copy, after the observer has seen that.
expect_one_copy() {
	at_rest
	wait_until 60 "$vm runs where Pacemaker has it, and only there" runs_once
	same "the observer's output" "Observing $REMOTES VMs." "$(cat "$DIR/observed")"
}

expect_no_restart() {
	expect_one_copy
	same "the boots of $vm" "$migrated_boots" "$(boots "$vm")"
}

runs_once() {
	local host
	host=$(placement | jq -er --arg vm "$vm" '.[] | select(.name == $vm and .state == "Started").node')
	[ "$(for h in "${HOSTS[@]}"; do is_off "$h" || vm_absent_from "$vm" "$h" || echo "$h"; done)" = "$host" ]
}

# The end of the constraint has aborted the transition, so no migrate_from follows.
migration_interrupted() {
	local vm source target
	migrate_unreported
	report_migration "$source"
	expect_no_restart
	expect_off
}

# The stopped connection stands for a host whose libvirtd is up before pacemaker-remoted.
target_fenced_and_back() {
	local vm=${VMS[0]} source target
	begin
	at_rest
	source=$(vm_node "$vm")
	target=$(printf '%s\n' "${HOSTS[@]:0:3}" | grep -vx "$source" | tail -n 1)
	in_node "$source" pkill -STOP -x libvirtd
	in_node "$ASK" crm_resource --move --resource "$vm" --node "$target" >/dev/null
	wait_until 60 "migrate_to runs" in_node "$source" pgrep -f ' migrate_to$'
	in_node "$ASK" stonith_admin --fence "$target" >/dev/null
	in_node "$ASK" crm_resource --resource "$target" --meta --set-parameter target-role -v Stopped >/dev/null
	lab power on "$target" &
	wait_until 60 "libvirtd of $target answers" libvirtd_answers "$target"
	in_node "$source" pkill -CONT -x libvirtd
	in_node "$ASK" crm_resource --clear --resource "$vm" >/dev/null
	wait $!
	expect_one_copy
	wait_until 120 "only the VMs of $target have booted again" recovered_from "$target"
	in_node "$ASK" crm_resource --resource "$target" --meta --delete-parameter target-role >/dev/null
	online 180
}

source_lost() {
	local vm source target
	migrate_unreported
	cut_power "$source"
	rm "$SAN/migrated"
	wait_until 180 "$source is fenced" host_is "$source" offline
	expect_no_restart
	same "the program that had $source fenced" pacemaker-controld "$(last_fence_by "$source")"
}

holder_of_source_lost() {
	local vm source target holder
	migrate_unreported
	holder=$(holder_of "$source")
	ASK=$(node_of_others "$holder")
	cut_power "$holder"
	report_migration "$source"
	wait_until 180 "$source is connected again" connected_elsewhere "$source" "$holder"
	expect_no_restart
	expect_off "$holder"
}

# The fence erases the source's history while Pacemaker has that host online.  By itself, Pacemaker
# would then wait until migrate_to has timed out.
allow_a_day() { in_node "$ASK" cibadmin --modify --xml-text "<op id='${VMS[0]}-migrate_to' timeout='86400s'/>"; }
has_left_source() { vm_is "$vm" "" Started && ! vm_is "$vm" "$source" Started; }
source_fenced() {
	local vm source target
	allow_a_day
	migrate_unreported
	in_node "$ASK" stonith_admin --fence "$source"
	rm "$SAN/migrated"
	wait_until 400 "Pacemaker has $vm on another host" has_left_source
	expect_no_restart
	in_node "$ASK" crm_resource --cleanup --resource "$vm" >/dev/null
}

# The same wait follows when the connection is closed, and its monitor does not time out.
source_disconnected() {
	local vm source target
	allow_a_day
	migrate_unreported
	in_node "$source" kill -KILL "$(in_node "$source" pgrep -o -x pacemaker-remot)"
	wait_until 180 "$source is fenced" is_off "$source"
	rm "$SAN/migrated"
	wait_until 180 "Pacemaker has $vm on another host" has_left_source
	expect_one_copy
	in_node "$ASK" crm_resource --cleanup --resource "$vm" >/dev/null
}

# The scheduler blocks the start of a VM whose migration from a lost host of the ring is pending.
ring_source_lost() {
	local vm=${VMS[0]} source target
	begin
	source=$(node_of_others "$(dc)")
	in_node "$ASK" cibadmin --create --scope constraints --xml-text \
		"<rsc_location id='in-ring' rsc='$vm' node='$source' score='1000000' resource-discovery='exclusive'/>"
	wait_until 120 "$vm runs on $source" vm_is "$vm" "$source" Started
	at_rest
	in_node "$ASK" cibadmin --modify --xml-text "<rsc_location id='in-ring' score='0'/>"
	migrate_unreported
	ASK=$(node_of_others "$source")
	cut_power "$source"
	rm "$SAN/migrated"
	wait_until 180 "Pacemaker has $vm on $target" vm_is "$vm" "$target" Started
	expect_no_restart
	in_node "$ASK" cibadmin --delete --xml-text "<rsc_location id='in-ring'/>"
}

# A drained host that is cut off can place no connection, so it asks for the fence of every remote host
# with a VM.  Its fencer is held, so that these requests leave it only after its return.
drained_host_returns() {
	local host
	begin
	host=$(node_of_others "$(dc)")
	ASK=$(node_of_others "$host")
	in_node "$ASK" crm_standby --node "$host" --update on
	at_rest
	lab bmc "$host" dead
	lab partition "$host"
	wait_until 60 "$host asks for fences" has_refused "$host" "$(jq -r '.[0].node' <<<"$before")"
	in_node "$host" pkill -STOP pacemaker-fence
	lab heal
	wait_until 60 "$host has rejoined the ring" in_node "$host" corosync-quorumtool
	in_node "$host" pkill -CONT pacemaker-fence
	online 120
	at_rest
	lab bmc "$host" alive
	expect_no_change
	in_node "$ASK" crm_standby --node "$host" --delete
	at_rest
}

# A process that looks like a second QEMU proves that the observer has been watching until now.
never_twice() {
	local other
	same "the observer's output" "Observing $REMOTES VMs." "$(cat "$DIR/observed")"
	other=$(lab status --json | jq -r 'first(.nodes[] | select(.power == "on") | .name)')
	in_node "$other" bash -c 'exec -a "qemu-system guest=vm1," sleep 60' &
	wait_until 30 "the observer sees a second copy" grep "vm1 has a QEMU on" "$DIR/observed"
	say "$(grep looked "$DIR/observed")"
}

lab_up -n 3 --remotes "$REMOTES" --vrmsd
run_case set_up "each remote host runs a VM"
[ "$failed" = 0 ] || finish
"$PROGRAM" --lab "$LAB" observe >"$DIR/observed" 2>&1 {name_lock}>&- &
observer=$!
trap 'kill "$observer" 2>/dev/null; take_down' EXIT
recover() {
	local host
	lab heal
	for host in "${RING[@]}"; do
		lab bmc "$host" alive
	done
}

run_case san_paused "a pause of the SAN fences nobody"
run_case san_cut "a host that loses the SAN but answers on the network is not fenced"
run_case network_cut_briefly "a host that loses the network briefly but writes heartbeats is not fenced"
run_case frozen "a host that freezes is fenced"
run_case many_silent "vrmsd asks for no fence when most hosts are silent"
run_case one_lost "a host that loses its power is fenced at vrmsd's request"
[ "$REMOTES" -lt 8 ] || run_case four_lost "so are four at once"
[ "$REMOTES" -lt 8 ] || run_case start_meets_lost_host "a VM that is first sent to another lost host boots once, and disturbs no other"
run_case lost_during_monitor "so is one for which the monitor of its connection is waiting"
run_case network_cut "Pacemaker fences a host that writes heartbeats but stays cut off"
run_case network_returns "one that returns within the grace period keeps its VMs"
run_case switch_restarts "so do all when their switch restarts"
run_case refreshed_during_switch_restart "a refresh of all resources meanwhile starts no VM twice"
run_case lost_during_switch_restart "one that dies meanwhile is fenced"
run_case holder_loses_link "a holder that loses its link to the remote hosts costs none of them"
run_case fencer_loses_link "nor does one that also runs the second opinion"
run_case remoted_hangs "a living host to which Pacemaker cannot connect is fenced in the end"
run_case holder_returns "a holder that returns in time costs no host"
run_case holder_cut_off "a holder that is cut off and cannot be fenced resets no remote host"
run_case drained_host_returns "nor does a drained host of the ring when it returns"
run_case migration_interrupted "a VM runs once when its migration is interrupted after the switch-over"
run_case target_fenced_and_back "so it does when its target is fenced and boots before the migration begins"
run_case source_lost "so it does when its source dies before it has reported the migration"
run_case source_fenced "so it does when an admin fences its source"
run_case source_disconnected "so it does when pacemaker-remoted dies on its source"
run_case ring_source_lost "so it does when its source is a host of the ring and dies"
run_case holder_of_source_lost "so it does when the holder of the source's connection dies"
run_case holder_lost "VMs outlive the holder of their host's connection"
run_case dc_lost "VMs outlive the DC, and the next DC has a dead host fenced"
run_case never_twice "no VM has run twice"
kill "$observer" 2>/dev/null
finish
