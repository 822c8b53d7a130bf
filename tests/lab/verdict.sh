#!/bin/bash
# verdict.sh - what becomes of nodes and machines with vrmsd: each failure, one by one.
#
# Each fault lasts until the cluster has reacted.  tests/cli/sim_limits.sh has those that end just before
# and after the token and the grace.
#
# The step of a clock is what corosync, Pacemaker and vrmsd of one node see of it, by a preloaded
# library: time namespaces do not cover CLOCK_REALTIME, and the kernel's clock is everybody's.
# SPDX-License-Identifier: GPL-2.0-or-later
. "$(dirname "$0")/lib.sh"

VM=vd
VICTIM=node3 # in a trial: where the machine runs
NODES="node1 node2 node3"
RESULTS=$(mktemp)
# The configured token is the tuner's upper bound: what is lost, is lost after 2.2 times as long.
TOKEN_MS=${VRMS_VERDICT_TOKEN_MS:-1000}

# ---- what is looked at

diagnose() { # the logs of a dozen failures would bury the table
	local node
	lab status || :
	for node in $NODES; do
		echo "# --- $node"
		in_node "$node" vrms events --since 1min 2>&1 | grep -v ' need ' | tail -n 40 | sed 's/^/# /'
	done
}

token() { in_node "$ASK" corosync-cmapctl -g runtime.config.totem.token | sed 's/.*= //'; }
vm_runs() { vm_is "$VM" "" Started; }

# journal_since WALL_MS FILTER: of all survivors, in the order of time; each line has .ms since then.
journal_since() {
	local node
	for node in $NODES; do
		[ "$node" = "$VICTIM" ] || in_node "$node" vrms events --json --since 5min || :
	done | jq -rs --argjson t "$1" 'map(. + {ms:
		(((.wall[0:19] + "Z" | fromdate) * 1000 + (.wall[20:23] | tonumber)) - $t)}) |
		map(select(.ms >= 0)) | sort_by(.ms) | .[] | '"$2"
}
lost_ms() { # WALL_MS: until the first ring without the victim
	journal_since "$1" 'select(.event == "ring" and (.members | length) < 3) | .ms' | head -n 1
}
reformed() { # WALL_MS: rings with nobody missing, as one survivor counts
	journal_since "$1" "select(.event == \"ring\" and (.members | length) == 3 and .node == \"$ASK\") | .ms" | wc -l
}
fenced_ms() { # WALL_MS
	journal_since "$1" 'select(.event == "fence" and .state == "fenced") | .ms' | head -n 1
}
is_fenced_since() { [ -n "$(fenced_ms "$1")" ]; }
asked_ms() { # WALL_MS: when the second opinion was first asked for
	journal_since "$1" 'select(.event == "verdict" and .state == "asked") | .ms' | head -n 1
}
course_of() { # WALL_MS: rings, opinions and fences, one a line
	journal_since "$1" 'select(.event == "ring" or .event == "fence" or
		(.event == "verdict" and .state != "seen")) |
		"\(.ms) ms \(.node): \(.event) \(.state // .members) \(.target // "") \(.text // "")"'
}
verdict_since() { # WALL_MS: the first decision
	journal_since "$1" 'select(.event == "verdict" and (.state == "done" or .state == "refused")) |
		"\(.state) after \(.after_ms) ms: \(.text)"' | head -n 1
}
fences() { # how many there were; Pacemaker's own history keeps the last one of a node only
	cat "$DIR"/nodes/*/var/log/pacemaker/pacemaker.log |
		sed -n "s/.*Operation '[a-z]*' targeting .* OK ([A-Za-z]*) | id=\([0-9a-f]*\).*/\1/p" |
		sort -u | wc -l
}

# ---- one failure: what was done, what followed

# Nothing has happened to the ring for a while.  Where that does not come about the machine stalls.
is_settled() {
	in_node "$ASK" vrms status --json | jq -e '(.members | map(select(.token_ms)) | length) == 3 and .ring_age_ms > 2500'
}

recover() {
	local node
	VICTIM=node3 ASK=node1
	lab heal >/dev/null 2>&1 || :
	for node in $NODES; do
		lab thaw "$node" >/dev/null 2>&1 || :
		! is_off "$node" || lab power on "$node"
		in_node "$node" nft 'add table inet t; delete table inet t'
	done
	online 120
	for ASK in $NODES; do
		! in_node "$ASK" crm_mon -1 >/dev/null 2>&1 || break
	done
	QUIET=1 wait_until 120 "$VM runs" vm_runs
	QUIET=1 wait_until 120 "the ring is at rest and vrmsd runs everywhere" is_settled
	VICTIM=$(vm_node "$VM")
	ASK=$(node_of_others "$VICTIM")
}

# The node has been fenced, or is back and Pacemaker wants nothing more of it.
is_over() { is_fenced_since "$1" || { is_settled && is_idle; }; } # WALL_MS
is_idle() {
	local dc
	dc=$(in_node "$ASK" crmadmin --dc_lookup | grep -oE 'node[0-9]+') && in_node "$ASK" crmadmin --status "$dc" | matches S_IDLE
}

has_moved() { vm_runs && [ "$(vm_node "$VM")" != "$VICTIM" ]; }

# trial NAME FENCES(0|1) WAIT_SECONDS COMMAND...: does it, waits, tells.  What is to be fenced is waited
# for until the machine runs elsewhere.
trial() {
	local name=$1 expected=$2 patience=$3 start before double fenced lost off asked
	shift 3
	recover
	double=$(mktemp)
	"$PROGRAM" --lab "$LAB" observe >"$double" 2>&1 {name_lock}>&- &
	local watcher=$!
	# shellcheck disable=SC2064
	trap "kill $watcher 2>/dev/null || :" EXIT
	QUIET=1 wait_until 60 "the observer watches" test -s "$double"
	before=$(fences)
	start=$(now_ms)
	"$@"
	if [ "$expected" = 1 ]; then
		QUIET=1 wait_until 60 "$name: fenced" is_fenced_since "$start"
		QUIET=1 wait_until 60 "$name: $VM runs elsewhere" has_moved
	fi
	sleep "$patience"
	kill "$watcher"
	wait "$watcher" || fail "$name: $(cat "$double")"
	fenced=$(($(fences) - before))
	lost=$(lost_ms "$start") off=$(fenced_ms "$start") asked=$(asked_ms "$start")
	printf '%-38s lost %5s ms  asked %5s ms  fenced %5s ms  fences %s  rings in vain %s  %s\n' "$name" \
		"${lost:--}" "${asked:--}" "${off:--}" "$fenced" \
		"$(reformed "$start")" "$(verdict_since "$start")" | tee -a "$RESULTS"
	# Of which there may be good cause: the node has come and gone meanwhile.
	[ -z "$off" ] || [ $((off - ${asked:-$off})) -le 10000 ] || course_of "$start" | sed 's/^/# slow: /'
	contains "the observer's output" "$(cat "$double")" "No VM ran twice."
	rm -f "$double"
	same "$name: fences" "$expected" "$fenced"
}

# spared FAULT REPAIR: the fault lasts until the second opinion is asked, which then has to refuse.
spared() {
	local start asked refused
	make_opinion_patient "$VERDICT"
	start=$(now_ms) asked=$(opinions asked) refused=$(opinions refused)
	"$1"
	wait_until 120 "the second opinion is asked" has_more_opinions "$asked" asked
	"$2"
	wait_until 120 "it refuses the fence" has_more_opinions "$refused" refused
	QUIET=1 wait_until 120 "the cluster is at rest" is_over "$start"
	end_patience "$VERDICT"
}

freeze() { lab freeze "$VICTIM"; }
cut_off() { lab partition "$VICTIM"; }
heal() { lab heal; }
stop_corosync() { in_node "$VICTIM" pkill -STOP -x corosync; }
continue_corosync() { in_node "$VICTIM" pkill -CONT -x corosync; }
stop_beats() { in_node "$VICTIM" pkill -STOP -x vrmsd; }
both_gone() { stop_beats; lab partition "$VICTIM"; }
one_way() { # the victim does not hear one node; everybody else hears everybody
	local deaf=${ASK#node}
	in_node "$VICTIM" sh -c "nft add table inet t && nft add chain inet t in '{ type filter hook input priority 0; }' &&
		nft add rule inet t in ip saddr '{ 10.77.0.$deaf, 10.77.1.$deaf }' drop"
}
both_ways() { in_node "$VICTIM" nft delete table inet t; }
power_off() { lab power off "$VICTIM"; }
kill_in_victim() { in_node "$VICTIM" pkill -KILL -o -x "$1"; }
no_area_no_power() {
	: >"$SAN/beat/area"
	# Pacemaker must be able to start the device without an area, or its level would fail.
	in_node "$ASK" fence_vrms_verdict -o monitor -d /srv/beat/area || fail "its monitor fails"
	power_off
}
start_vrmsd() { # NODE; a case's end kills what it has left behind, so it waits for the daemon
	in_node "$1" sh -c 'pgrep -x vrmsd >/dev/null || setsid vrmsd -c /etc/corosync/vrmsd.conf </dev/null >/dev/null 2>&1 &'
	wait_until 30 "vrmsd of $1 answers" has_quorum "$1"
}

# ---- the table

nothing() { trial "nothing is done for 8 s" 0 8 true; }
power_cut() { trial "power cut" 1 1 power_off; }
frozen() { trial "freeze of everything" 1 1 freeze; }
network_short() { trial "network cut, back within the grace" 0 1 spared cut_off heal; }
network_long() { trial "network cut, SAN alive" 1 1 cut_off; }
san_silent() {
	trial "beats stop 5 s, network alive" 0 5 stop_beats
	in_node "$VICTIM" pkill -CONT -x vrmsd
}
both() { trial "network and SAN cut" 1 1 both_gone; }
corosync_killed() { trial "corosync killed" 1 1 kill_in_victim corosync; }
corosync_stalled() { trial "corosync stalled" 0 1 spared stop_corosync continue_corosync; }
has_quorum() { in_node "$1" vrms tune status | grep '^host .*with quorum'; }
is_without_budget() (lacks '^token.*budget' vrms_report tune status)
vrmsd_killed() {
	trial "vrmsd killed" 0 6 kill_in_victim vrmsd
	wait_until 20 "the configured token is back" is_without_budget
	same "the victim's token" "$(in_node "$VICTIM" corosync-cmapctl -g runtime.config.totem.token | sed 's/.*= //')" "$(token)"
	start_vrmsd "$VICTIM"
}

# While one host reaches two that do not reach each other, Corosync forms one membership after another,
# and only by chance completes one that Pacemaker can act on (corosync issue 750).  So the second
# opinion may never be asked.  If it is, it has to refuse.
memberships() { grep -c 'A new membership' "$DIR/nodes/$VICTIM/var/log/corosync/corosync.log"; }
has_reacted() { has_more_opinions "$1" asked || [ "$(memberships)" -ge $(($2 + 5)) ]; } # ASKED MEMBERSHIPS
one_way_and_back() {
	local start asked refused formed
	make_opinion_patient "$VERDICT"
	start=$(now_ms) asked=$(opinions asked) refused=$(opinions refused) formed=$(memberships)
	one_way
	wait_until 120 "the second opinion is asked, or no membership lasts" has_reacted "$asked" "$formed"
	both_ways
	QUIET=1 wait_until 120 "the cluster is at rest" is_over "$start"
	if has_more_opinions "$asked" asked; then
		was_asked=yes
		wait_until 120 "it refuses the fence" has_more_opinions "$refused" refused
	fi
	online 120
	end_patience "$VERDICT"
}
asymmetric() {
	local was_asked=no
	trial "asymmetric partition" 0 1 one_way_and_back
	[ "$was_asked" = yes ] || skip_all "the second opinion was never asked, because no membership has lasted"
}

set_clock() { printf '%s\n' "$1" | in_node "$VICTIM" tee /run/clock >/dev/null; } # SECONDS_AHEAD
has_none_of() { # NODE PROGRAM...
	local node=$1 program
	shift
	for program; do has_no_process "$node" -x "$program" || return 1; done
}
# The node's cluster programs, anew and with a wall clock that can be set.
start_with_own_clock() { # NODE
	in_node "$1" timeout 60 pacemakerd --shutdown >/dev/null 2>&1 || in_node "$1" pkill -TERM -x pacemakerd
	wait_until 60 "Pacemaker of $1 is down" has_none_of "$1" pacemakerd
	in_node "$1" pkill -TERM -o -x vrmsd
	in_node "$1" corosync-cfgtool -H
	wait_until 30 "$1 has left" has_none_of "$1" vrmsd corosync
	in_node "$1" sh -c 'export LD_PRELOAD=/srv/clock_step.so CLOCK_STEP=/run/clock \
			PCMK_logfile=/var/log/pacemaker/pacemaker.log PCMK_logfacility=none
		corosync
		setsid vrmsd -c /etc/corosync/vrmsd.conf </dev/null >/dev/null 2>&1 &
		setsid pacemakerd -f </dev/null >/dev/null 2>&1 &'
	online 90
}
ahead_s() { # NODE: by which vrmsd's wall clock is ahead of ours
	local wall
	in_node "$1" vrms announce 1s clock >/dev/null
	wall=$(in_node "$1" vrms events --json | jq -r 'select(.event == "load") | .wall' | tail -n 1)
	echo $(($(date -d "$wall" +%s) - $(date +%s)))
}
is_about() { [ $(($1 - $2)) -ge -30 ] && [ $(($1 - $2)) -le 30 ]; } # SECONDS SECONDS
clock_stepped() {
	local node=node3 ahead
	recover # what the case before has fenced
	${CC:-cc} -shared -fPIC -O2 -D_GNU_SOURCE -o "$SAN/clock_step.so" "${srcdir:-.}/tests/fakes/clock_step.c"
	start_with_own_clock "$node"
	in_node node1 crm_resource --resource "$VM" --move --node "$node" >/dev/null 2>&1
	wait_until 90 "$VM is on $node" vm_is "$VM" "$node" Started
	in_node node1 crm_resource --resource "$VM" --clear >/dev/null
	trial "clock stepped 1 h ahead" 0 8 set_clock 3600
	ahead=$(ahead_s "$node")
	is_about "$ahead" 3600 || fail "the clock is $ahead s ahead"
	trial "clock stepped 1 h back" 0 8 set_clock 0
	ahead=$(ahead_s "$node")
	is_about "$ahead" 0 || fail "the clock is $ahead s ahead"
}

# ---- requests that outlive their cause

set_verdict() { in_node "$ASK" crm_resource --resource "$VERDICT" --set-parameter "$1" --parameter-value "$2" >/dev/null; }
unset_verdict() { in_node "$ASK" crm_resource --resource "$VERDICT" --delete-parameter "$1" >/dev/null; }
is_asked_for() { in_node "$ASK" stonith_admin --history "$VICTIM" --verbose --output-as=xml | grep 'status="pending"'; }
has_verdict() { [ -n "$(verdict_since "$1")" ]; } # WALL_MS

# refused_after TEXT COMMAND...: the command runs after Pacemaker's request, before the agent begins.
refused_after() {
	local start before
	recover
	set_verdict pcmk_delay_base 15s
	in_node "$ASK" crm_resource --wait --timeout 120s
	QUIET=1 wait_until 60 "the cluster is idle" is_idle
	before=$(fences) start=$(now_ms)
	lab partition "$VICTIM"
	wait_until 60 "Pacemaker asks for the fence" is_asked_for
	"${@:2}"
	wait_until 60 "the second opinion answers" has_verdict "$start"
	lab heal
	contains "the verdict" "$(verdict_since "$start")" "$1"
	QUIET=1 wait_until 120 "the cluster is at rest" is_over "$start"
	unset_verdict pcmk_delay_base
	same "fences" "$before" "$(fences)"
}
# The ring has to hold during the whole delay, or the fence is refused for the lack of quorum instead.
# So this case has its own row with a token that outlasts a stall of the machine, and vrmsd must not shorten it.
back_early() {
	recover
	in_node node1 vrms tune no
	refused_after "the scheduler would not fence it" lab heal
	in_node node1 vrms tune yes
}
quorum_lost() { refused_after "this host has lost its quorum" lab partition node1 / node2 / node3; }

# The host is not the DC, whose request for its own fence is relayed and looks like an admin's.
failed_stop() {
	local start
	recover
	ASK=$(in_node "$ASK" crmadmin --dc_lookup | grep -oE 'node[0-9]+')
	VICTIM=$(node_of_others "$ASK")
	in_node "$ASK" cibadmin --create --scope resources --xml-text '<primitive id="stuck" class="ocf"
		provider="pacemaker" type="Dummy"><meta_attributes id="stuck-meta"><nvpair id="stuck-role"
		name="target-role" value="Stopped"/></meta_attributes></primitive>'
	in_node "$ASK" crm_resource --resource stuck --move --node "$VICTIM" >/dev/null 2>&1
	in_node "$ASK" crm_resource --resource stuck --meta --set-parameter target-role --parameter-value Started
	QUIET=1 wait_until 60 "the resource runs" in_node "$VICTIM" sh -c 'ls /run/Dummy-stuck.state'
	QUIET=1 wait_until 60 "the cluster is idle" is_idle
	start=$(now_ms)
	in_node "$VICTIM" mount --bind /bin/false /usr/lib/ocf/resource.d/pacemaker/Dummy
	in_node "$ASK" crm_resource --resource stuck --meta --set-parameter target-role --parameter-value Stopped
	wait_until 60 "$VICTIM is fenced" is_fenced_since "$start"
	contains "the cause" "$(journal_since "$start" '.trouble // empty')" "stuck failed there"
	in_node "$ASK" crm_resource --resource stuck --clear >/dev/null
	in_node "$ASK" cibadmin --delete --xml-text '<primitive id="stuck"/>'
}

area_broken() { trial "beat area unreadable, then a power cut" 1 1 no_area_no_power; }

# "node3: verdict fence" in crmsh are two levels; "verdict,fence" would be one.  With the list of
# hosts that it has here its off finds that out, and without one its status.
level_alone() {
	local hosts asked
	hosts=$(in_node "$ASK" crm_resource --resource "$VERDICT" --get-parameter pcmk_host_list)
	for asked in off status; do
		recover
		in_node "$ASK" cibadmin --modify --xml-text "<fencing-level id=\"vrms-setup-level-$VICTIM-1\" devices=\"$VERDICT\"/>"
		in_node "$ASK" cibadmin --create --scope fencing-topology \
			--xml-text "<fencing-level id=\"second\" target=\"$VICTIM\" index=\"2\" devices=\"fence\"/>"
		[ "$asked" = off ] || in_node "$ASK" crm_resource --resource "$VERDICT" --delete-parameter pcmk_host_list
		in_node "$ASK" stonith_admin --fence "$VICTIM" --timeout 60
		is_off "$VICTIM" || fail "it counts as fenced and is on ($asked)"
		in_node "$ASK" cibadmin --delete --xml-text '<fencing-level id="second"/>'
		in_node "$ASK" cibadmin --modify --xml-text "<fencing-level id=\"vrms-setup-level-$VICTIM-1\" devices=\"$VERDICT,fence\"/>"
	done
	in_node "$ASK" crm_resource --resource "$VERDICT" --set-parameter pcmk_host_list --parameter-value "$hosts"
}

# The node whose fencer ran the agent knows all of it; every survivor knows how it ended.
story() {
	local node told='' start
	recover
	start=$(now_ms)
	lab partition "$VICTIM"
	QUIET=1 wait_until 60 "fenced" is_fenced_since "$start"
	for node in $NODES; do
		[ "$node" != "$VICTIM" ] || continue
		NODES=$node QUIET=1 wait_until 60 "$node has recorded the fence" is_fenced_since "$start"
		in_node "$node" vrms explain fence "$VICTIM" --since $((($(now_ms) - start) / 1000 + 1))s >"$RESULTS.story" || fail "$node knows nothing"
		contains "$node's story" "$(cat "$RESULTS.story")" "left the membership unexpectedly"
		contains "$node's story" "$(cat "$RESULTS.story")" "off by "
		! grep -q 'verdict .*is it to be fenced' "$RESULTS.story" || {
			told=$node
			contains "the verdict" "$(cat "$RESULTS.story")" "it still writes heartbeats; it is no member"
			contains "the verdict" "$(cat "$RESULTS.story")" "$(printf '%s' "the heartbeat is fresh but the target did not return in time")"
			sed 's/^/# /' "$RESULTS.story"
		}
	done
	rm -f "$RESULTS.story"
	[ -n "$told" ] || fail "no survivor's flight recorder has the verdict"
}

lab_up -n 3 --vrmsd --token "$TOKEN_MS"
lab vm add "$VM"
in_node node1 cibadmin --create --scope constraints \
	--xml-text "<rsc_location id='prefers-$VM' rsc='$VM' node='$VICTIM' score='50'/>" || exit 99
wait_until 60 "$VM runs" vm_runs
run_case nothing "left alone nothing happens"
run_case power_cut "a power cut is fenced, the machine runs once"
run_case frozen "a frozen host is fenced"
run_case network_short "a short loss of the network costs no reboot"
run_case network_long "a long loss of the network is fenced, at most the grace later"
run_case san_silent "silent beats alone fence nobody"
run_case both "both gone: fenced at once"
run_case corosync_killed "a killed corosync is fenced"
run_case corosync_stalled "a host whose corosync stalls and goes on is spared"
run_case vrmsd_killed "a killed vrmsd: the configured token comes back, nobody is fenced"
run_case asymmetric "an asymmetric partition costs no reboot and starts no second copy"
run_case level_alone "alone in its level it does not pass for a fence"
run_case back_early "a host that is back before the second opinion begins is spared"
run_case quorum_lost "a host that has lost its quorum since the request fences nobody"
run_case failed_stop "a member on which a stop has failed is fenced"
run_case clock_stepped "a step of the wall clock is no event"
run_case story "the flight recorder tells a fence from the first silence to its end"
run_case area_broken "an unreadable area delays no fence that is needed"
echo "# ---- what was seen"
sed 's/^/# /' "$RESULTS"
rm -f "$RESULTS"
finish
