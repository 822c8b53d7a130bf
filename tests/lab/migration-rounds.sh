#!/bin/bash
# migration-rounds.sh - no migration restarts a guest or runs it twice, whoever asks and whatever happens during the copy.
#
# Each round has an asker, an event, a relation and a route from the lists below.  All rounds share one lab,
# and only the repair after a failed round cleans up a VM's history.  doc/internals/testing.md lists the variables.
# SPDX-License-Identifier: GPL-2.0-or-later
VRMS_LAB_SHARED=yes # for the time-outs that tolerate a busy machine
QUIET=yes
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lab/helpers/long-actions-lib.sh
. "$(dirname "$0")/helpers/long-actions-lib.sh"
# shellcheck source=tests/lab/helpers/remote-lib.sh
. "$(dirname "$0")/helpers/remote-lib.sh"
# shellcheck source=tests/lab/helpers/rounds-lib.sh
. "$(dirname "$0")/helpers/rounds-lib.sh"

ASKERS=(vrms standby crm virsh)
EVENTS=(nothing refused standby-source standby-target standby-back constraint
	lose-target lose-dc lose-third join libvirtd-source libvirtd-target)
RELATIONS=(none apart order group storage)
ROUTES=(ring-ring ring-remote remote-ring remote-remote)

SEED=${VRMS_SEED:-1}
FIRST=${VRMS_FIRST_ROUND:-1}
COUNT=${VRMS_ROUNDS:-12}
LOGS=${VRMS_ROUND_LOGS:-$PWD/tests/lab/migration-rounds.failed}
WORK=$DIR/round
DEADLINE_S=180

# ---- the choices of a round

# Prints the number at INDEX in an order of 0 to COUNT - 1 that depends only on the seed and the key.
# Unlike $RANDOM, Python's random() gives the same numbers in all versions ("Notes on Reproducibility").
shuffled() { # KEY COUNT INDEX
	python3 -ISc 'import random, sys
random.seed(sys.argv[1])
print(sorted(range(int(sys.argv[2])), key=lambda _: random.random())[int(sys.argv[3])])' "$SEED $1" "$2" "$3"
}

# A block of 48 rounds has each pair of an asker and an event once.  From block to block, a pair steps
# through the relations and the routes.  Their numbers are coprime, so 20 blocks are the full cross.
choose_round() {
	local pairs=$((${#ASKERS[@]} * ${#EVENTS[@]})) block pair step
	block=$(((number - 1) / pairs))
	pair=$(shuffled "block $block" $pairs $(((number - 1) % pairs)))
	step=$(($(shuffled steps $pairs "$pair") + block))
	asker=${VRMS_ROUND_ASKER:-${ASKERS[pair % ${#ASKERS[@]}]}}
	event=${VRMS_ROUND_EVENT:-${EVENTS[pair / ${#ASKERS[@]}]}}
	relation=${VRMS_ROUND_RELATION:-${RELATIONS[step % ${#RELATIONS[@]}]}}
	route=${VRMS_ROUND_ROUTE:-${ROUTES[step % ${#ROUTES[@]}]}}
	variant=$(shuffled "round $number" 60 0) # It chooses among equal hosts, and the direction of a relation.
}

check_choice() { # VARIABLE VALUE...
	local value
	for value in "" "${@:2}"; do
		[ "${!1:-}" != "$value" ] || return 0
	done
	fail "$1 must be one of these: ${*:2}"
}

pick() { # ring|remote|any TAKEN...: prints a host of that kind which is not taken
	local host free=()
	for host in "${HOSTS[@]}"; do
		if is_kind "$1" "$host" && [[ ${*:2} != *$host* ]]; then
			free+=("$host")
		fi
	done
	echo "${free[variant / 2 % ${#free[@]}]}"
}
is_kind() { # ring|remote|any HOST
	case $1 in
	ring) [[ ${RING[*]} == *$2* ]] ;;
	remote) [[ ${REMOTE[*]} == *$2* ]] ;;
	esac
}

# The VM begins where the last round has left it if that host fits, which saves a migration.  $absent is
# the host that is off for a while.  No event hits the partner's host, and one more host stays free.
choose_hosts() {
	absent='' returning=''
	[ "$event" != lose-dc ] || absent=$dc
	source=$(hosts_of web)
	if ! is_kind "${route%-*}" "$source" || [ "$source" = "$absent" ]; then
		source=$(pick "${route%-*}" "$absent")
	fi
	target=$(pick "${route#*-}" "$source" "$absent")
	third=$(pick any "$source" "$target" "$dc")
	case $event in
	lose-target) absent=$target ;;
	lose-third) absent=$third ;;
	# A remote host joins by an action, which would wait for the end of the migration's transition.
	join) absent=$(pick ring "$source" "$target") ;;
	esac
	partner_host=$(pick any "$source" "$target" "${absent:-$third}")
	ASK=$(pick ring "$absent")
	note "source $source, target $target, third $third, absent ${absent:-none}, partner $partner_host, DC $dc, commands on $ASK"
}

# ---- what is watched all the time

note() { printf '%(%T)T %s\n' -1 "$*" >>"$WORK/steps"; }
violation() { echo "$*" >>"$WORK/violations"; }

# The lab's fence leaves a host off.
find_fenced() {
	local host
	for host in "${HOSTS[@]}"; do
		[ "$host" = "${absent:-}" ] || has_power "$host" || { fenced=$host; return; }
	done
	return 1
}
has_observer_ended() { [ ! -e "/proc/$observer" ]; }
is_done_or_futile() { has_observer_ended || find_fenced || "$@"; }

await() { # WHAT COMMAND...
	wait_until "$DEADLINE_S" "$1" is_done_or_futile "${@:2}"
	! has_observer_ended || fail "the observer has ended: $(tail -n +2 "$DIR/observed" | paste -s)"
	! find_fenced || fail "the living host $fenced was fenced"
	note "$1"
}
rest() { await "the cluster is at rest" is_at_rest; }

is_round_open() { sleep 0.1 && [ ! -e "$WORK/checked" ]; }
runs_without() { ! has_file "$2" "/run/$1" && web_runs_on "$2" && ! has_file "$2" "/run/$1"; } # RESOURCE HOST

watch_storage() {
	local host
	while is_round_open; do
		for host in "${HOSTS[@]}"; do
			# Pacemaker cannot know that virsh is sending a VM to this host.
			[ "$asker $event $host" != "virsh standby-target $target" ] || continue
			! runs_without storage "$host" || { violation "the storage was stopped under web on $host"; return; }
		done
	done
}

# The follower may move as soon as the VM has left.
watch_follower() {
	while is_round_open && has_qemu web "$source"; do
		! runs_without follower "$source" || { violation "the follower was stopped while web ran on $source"; return; }
	done
}

# ---- before the copy

has_written() { [ "$(record "$1")" != "$2" ]; } # VM RECORD
await_guest() { await "the guest of $1 writes to its disk" has_written "$1" "$(record "$1")"; }
has_partner() { [[ $relation == @(apart|order) ]]; }

place_web() {
	[ "$(hosts_of web)" != "$source" ] || return 0
	prefer web "$source" INFINITY
	await "web has come to $source" web_runs_on "$source"
	rest
	release
}

relate() {
	local pair=(web partner) side=$((variant % 2)) parameters=()
	[ "$relation" != none ] || return 0
	[ "$relation $side" != "order 0" ] || parameters=(after=web)
	! has_partner || prefer partner "$partner_host" 1000
	set_resources "$relation" "${parameters[@]}"
	await_copy "$ASK" "$dc"
	rest
	case $relation-$side in
	apart-?) constrain colocation apart "rsc='${pair[side]}' with-rsc='${pair[1 - side]}' score='-INFINITY'" ;;
	# This is the order of "vrms vm edit --after".  A mandatory one would restart the partner at each migration.
	order-0) constrain order after "first='web' then='partner' kind='Optional'" ;;
	order-1) constrain order after "first='partner' then='web'" ;;
	storage-?)
		constrain colocation with "rsc='web' with-rsc='storage-clone' score='INFINITY'"
		constrain order after "first='storage-clone' then='web'"
		watch_storage &
		;;
	group-?) watch_follower & ;;
	esac
	if has_partner; then
		await_guest partner
		boots_before[partner]=$(boots partner)
	fi
}

prepare_event() {
	# This score is below the stickiness, so it only chooses the target.
	[ "$asker" != standby ] || prefer web "$target" 50
	slow_copy "$source" "$target"
	case $event in
	refused) refuse_copies "$target" ;;
	standby-back) [ "$asker" = standby ] || set_standby "$third" on ;;
	lose-*) is_kind ring "$absent" || await "vrmsd watches the remote hosts" all_watched ;;
	join)
		in_node "$absent" systemctl poweroff
		await "$absent has shut down" lacks_power "$absent"
		;;
	esac
	rest
	same "the host of web before the migration" "$source" "$(hosts_of web)"
	[ "$event" != lose-dc ] || same "the DC" "$absent" "$dc"
}

# ---- the copy

ask() {
	local status=0
	case $asker in
	vrms) in_node "$ASK" vrms vm migrate --yes web "$target" ;;
	standby) set_standby "$source" on ;;
	crm) in_node "$ASK" crm resource move web "$target" ;;
	virsh) in_node "$source" virsh migrate --live --unsafe web "qemu+tcp://$target/system" ;;
	esac >"$WORK/output" 2>&1 </dev/null || status=$?
	note "the command has exited with $status"
	echo "$status" >"$WORK/status"
}

is_under_way() { web_leaves "$source" && web_runs_on "$source" && has_qemu web "$target"; }
has_begun() {
	if [ "$event" = refused ]; then
		has_refused_copy "$target"
	else
		is_under_way && is_copying web "$source"
	fi
}
has_begun_or_cannot() { has_begun || grep -qsvx 0 "$WORK/status" || ! has_qemu web "$source"; }
expect_copy() { is_under_way || fail "the copy has ended before the event"; }

is_loss_noticed() { ! web_leaves "$source" || ! is_online "$absent"; }

power_on() {
	lab power on "$absent"
	returning=$absent absent=
}

# The DC completes a join only after the migration (do_te_invoke() in daemons/controld/controld_transition.c).
is_join_under_way() { [[ $(controller_state "$dc") == S_@(INTEGRATION|FINALIZE_JOIN) ]] || is_online "$returning"; }

# An event that may end the copy has to begin during it.  Any other event has to end during it too.
cause_event() {
	[ "$event" != refused ] || return 0
	expect_copy
	note "the event begins"
	case $event/$asker in
	standby-source/standby) set_standby "$third" on ;; # The source is in standby already.
	standby-source/*) set_standby "$source" on ;;
	standby-target/*) set_standby "$target" on ;;
	standby-back/standby) set_standby "$source" off ;;
	standby-back/*) set_standby "$third" off ;;
	constraint/crm) in_node "$ASK" crm resource clear web >>"$WORK/output" 2>&1 ;;
	constraint/*) prefer web "$third" 500 ;;
	join/*)
		power_on
		await "the DC has begun the join of $returning" is_join_under_way
		;;
	libvirtd-source/*) restart_libvirtd "$source" ;;
	libvirtd-target/*) restart_libvirtd "$target" ;;
	lose-*)
		lab power off "$absent"
		await "the loss of $absent is noticed" is_loss_noticed
		;;
	esac
	[[ $event == @(lose|libvirtd)-* ]] || expect_copy
}

is_settled() {
	local host
	host=$(hosts_of web)
	[[ $host == node? ]] && ! web_leaves "$host" && is_at_rest && is_located web && [ "$(controller_state "$dc")" = S_IDLE ]
}
was_restarted() { [ "$(boots "$1")" != "${boots_before[$1]}" ]; }
has_outcome() { was_restarted web || is_settled; }

let_copy_end() {
	fast_copy "$source"
	[ "$event" != refused ] || accept_copies "$target"
	if [ -n "$absent" ]; then
		await "$absent is fenced" is_fenced "$absent"
		rest
		power_on
	fi
	[ -z "$returning" ] || await "$returning is online" is_online "$returning"
	await "the command has ended" test -s "$WORK/status"
	await "the cluster is at rest and knows the host of web" has_outcome
}

# ---- after the copy

check_guest() { # VM
	local failures
	await_guest "$1"
	if was_restarted "$1"; then
		violation "$1 was restarted"
		return
	fi
	failures=$(cluster_status | sed -n -e "s/.*<failure op_key=\"\($1_[^\"]*\)\" node=\"\([^\"]*\)\".*/\1 on \2/p" \
		-e "s/.*<resource_history id=\"$1\".* fail-count=\"\([^\"]*\)\".*/fail count \1/p" | paste -sd,)
	[ -z "$failures" ] || violation "$1 was not disturbed, but has a failure on record: $failures"
}

# Pacemaker repeats a failed migration while its reason lasts, but vrms and virsh try only once.
check_destination() {
	local host
	host=$(hosts_of web)
	case $event/$asker in
	standby-target/standby) [[ $host != @("$source"|"$target") ]] ;;
	standby-target/*) [ "$host" != "$target" ] ;;
	constraint/crm) [ "$host" = "$target" ] ;;
	constraint/*) [ "$host" = "$third" ] ;;
	lose-target/standby | standby-source/virsh) [ "$host" != "$source" ] ;;
	refused/v* | lose-target/v*) [ "$host" = "$source" ] ;;
	lose-*/v* | libvirtd-*/v*) [[ $host == @("$source"|"$target") ]] ;;
	*) [ "$host" = "$target" ] ;;
	esac || violation "web should not have ended on $host"
	[ "$relation" != group ] || has_file "$host" /run/follower || violation "the follower is not with web"
}

departures_from() { grep -cs 'shutting down, reason=migrated' "$DIR/nodes/$1/var/log/libvirt/qemu/web.log" || [ $? -le 2 ]; }

# If the VM has reached the target and the event has sent it on, both a success and an error are true.
check_exit_status() {
	local status
	status=$(<"$WORK/status")
	if was_restarted web; then
		[ "$status" != 0 ] || violation "vrms exited with 0 after the restart"
	elif [ "$(hosts_of web)" = "$target" ]; then
		[ "$status" = 0 ] || violation "vrms exited with $status although web has migrated"
	elif (($(departures_from "$target") + 0 == departures)); then
		[ "$status" != 0 ] || violation "vrms exited with 0 although web has never reached $target"
	fi
}

check_outcome() {
	check_guest web
	if has_partner; then
		check_guest partner
		is_located partner || violation "Pacemaker does not know the host of partner"
	fi
	was_restarted web || check_destination
	[ "$asker" != vrms ] || check_exit_status
	[ ! -e "$WORK/violations" ] || exit 1
}

end_relation() {
	release
	[ "$relation" = none ] || set_resources none
	# Dummy leaves its migrate_to in the history, for which Pacemaker can later restart it without end.
	[ "$relation" != group ] || { rest && in_node "$ASK" crm_resource --refresh --resource follower >/dev/null; }
}

round() {
	local -A boots_before=([web]=$(boots web))
	rest
	choose_hosts
	place_web
	relate
	prepare_event
	! was_restarted web || fail "web was restarted while the round was prepared"
	departures=$(departures_from "$target")
	ask &
	await "the copy begins" has_begun_or_cannot
	has_begun || fail "no copy has begun: $(paste -s "$WORK/output")"
	cause_event
	let_copy_end
	check_outcome

	local host pid
	host=$(hosts_of web)
	pid=$(qemu_pid web "$host")
	touch "$WORK/checked"
	end_relation
	rest
	same "the QEMU of web after the end of its relation" "$pid" "$(qemu_pid web "$host")"
}

# ---- the lab

set_up() {
	local vm
	set_silent_intervals 30 "${RING[@]}"
	keep_long_token
	for vm in web partner; do
		lab vm add --files-only "$vm"
		# QEMU lets a second copy open a shareable disk, so only the cluster prevents one.
		sed -i 's|</disk>|<shareable/>&|' "$SAN/vm/$vm.xml"
	done
	in_node "$ASK" cibadmin --query --scope resources >"$DIR/resources.xml"
	set_resources none
	wait_until "$DEADLINE_S" "web runs" counts web 0
}

build_lab() {
	lab_up -n ${#RING[@]} --remotes ${#REMOTE[@]} --vrmsd --token "${VRMS_ROUND_TOKEN_MS:-4000}"
	case_in_a_shell set_up &
	wait $! || exit 99
	"$PROGRAM" --lab "$LAB" observe >"$DIR/observed" 2>&1 {name_lock}>&- &
	observer=$!
	wait_until 60 "the observer watches both VMs" grep -x "Observing 2 VMs." "$DIR/observed"
}
observer=
stop_observer() { [ -z "$observer" ] || has_observer_ended || kill "$observer"; }

diagnose() {
	local host
	saved=$LOGS/seed$SEED-round$number-$asker-$event-$relation-$route
	rm -rf "$saved"
	mkdir -p "$saved"
	cp "$WORK"/* "$DIR/observed" "$saved"
	save_logs "$saved"
	find "$DIR"/nodes/*/var/lib/pacemaker/pengine -name '*.bz2' -newer "$DIR/round-began" -exec cp --backup=numbered {} "$saved" \;
	for host in "${RING[@]}"; do
		! in_node "$host" cibadmin --query >"$saved/cib.xml" 2>&1 || break
	done
	[ ! -e "$WORK/violations" ] || sed 's/^/# FAILED: /' "$WORK/violations"
	say "The logs are in $saved."
}

repair() {
	local host DEADLINE_S=20 # A new lab takes about as long.
	for host in "${HOSTS[@]}"; do
		libvirtd_answers "$host"
		accept_copies "$host"
		reset_queue "$host"
	done
	end_relation
	rest
	in_node "$ASK" crm_resource --refresh --resource web
	in_node "$ASK" crm_resource --cleanup
	await "the lab is repaired" is_settled
	await_guest web
}

recover() {
	[ "$number" != "$LAST" ] || return 0
	case_in_a_shell repair >"$saved/repair" 2>&1 &
	if ! wait $!; then
		stop_observer
		build_lab
	fi
}

[[ $SEED =~ ^[0-9]+$ && "$FIRST $COUNT" =~ ^[1-9][0-9]*\ [1-9][0-9]*$ ]] ||
	fail "VRMS_SEED must be a number, and VRMS_FIRST_ROUND and VRMS_ROUNDS must be at least 1"
LAST=$((FIRST + COUNT - 1))
check_choice VRMS_ROUND_ASKER "${ASKERS[@]}"
check_choice VRMS_ROUND_EVENT "${EVENTS[@]}"
check_choice VRMS_ROUND_RELATION "${RELATIONS[@]}"
check_choice VRMS_ROUND_ROUTE "${ROUTES[@]}"

trap 'stop_observer; take_down' EXIT
build_lab
for ((number = FIRST; number <= LAST; number++)); do
	choose_round
	rm -rf "$WORK"
	mkdir "$WORK"
	touch "$DIR/round-began"
	mark_logs
	run_case round "$number of seed $SEED, $asker $event $relation $route"
done
stop_observer
finish
