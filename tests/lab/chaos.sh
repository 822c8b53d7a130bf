#!/bin/bash
# chaos.sh - random faults from a fixed seed in an unkind lab, and an observer that can say no.
#
# By hand: VRMS_CHAOS="--minutes 120" (a new seed), VRMS_CHAOS_LAB="-n 2 --san iscsi".
# VRMS_CHAOS_GUESTS="raw qcow2" adds a real guest for each of these formats.
# SPDX-License-Identifier: GPL-2.0-or-later
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lab/helpers/real-guest.sh
. "$(dirname "$0")/helpers/real-guest.sh"

# The first rounds of this seed lose a host during a move, fence one and bring all back one by one, and have no roll.
read -ra campaign <<<"${VRMS_CHAOS:---seed 37117 --minutes 2 --rounds 7}"
read -ra kind <<<"${VRMS_CHAOS_LAB:--n 3}"
read -ra formats <<<"${VRMS_CHAOS_GUESTS:-}"

# The guest keeps the record of lab/guest/init in the free sector behind its partition table.  The observer
# finds any image below /srv/moved.
add_real_guest() { # NAME FORMAT
	mkdir -p "$SAN/moved"
	qemu-img convert -O "$2" "$SMALL_GUEST" "$SAN/moved/$1.$2"
	in_node node1 vrms vm add "$1" --yes --memory 256M --virt-type qemu --disk "/srv/moved/$1.$2" --disk vdb=4M \
		--net guests --backup no --config-folder /srv/vm --param migration_transport=tcp
	await_guest "$1"
	# shellcheck disable=SC2016 # The guest's shell expands it.
	in_guest "$1" 'cat >/etc/rc.local <<-"END" && sync && sh /etc/rc.local
		disk=$(findfs LABEL=guest | tr -d 0-9)
		boot=$(dd if=$disk skip=1 count=1 | tr -d "\000" | cut -d" " -f3)
		while :; do
			tick=$((tick + 1))
			echo "VRMS boot $((boot + 1)) tick $tick fail 0" | dd of=$disk seek=1 conv=sync,notrunc,fsync oflag=direct
			sleep 1
		done >/dev/null 2>&1 &
	END'
}

set_up() {
	local format node
	for node in $(lab status --json | jq -r '.nodes[] | select(.remote | not).name'); do
		in_node "$node" vrms setup --yes --plan keep
	done
	lab vm add plain --net
	lab vm add made --template --net
	lab vm add deaf --deadline 30s
	lab vm order deaf deaf
	in_node node1 crm_resource --wait --timeout 120s
	in_node node1 vrms vm edit plain --ready 3s
	in_node node1 vrms vm edit deaf --after plain
	if [ -e "$SAN/lab-lun1" ]; then
		in_node node1 vrms vm edit --yes plain --disk vdb=4M
	fi
	for format in "${formats[@]}"; do
		add_real_guest "linux-$format" "$format"
	done
}

no_rule_is_broken() { lab chaos "${campaign[@]}"; }

# is_broken WORDS OPTION...: chaos fails with these words.  Its logs are moved to $DIR/kept.
is_broken() {
	local said
	said=$(lab chaos "${@:2}" 2>&1) && fail "no rule was broken: $said"
	rm -rf "$DIR/kept"
	mv "$(sed -n 's/^logs: //p' <<<"$said")" "$DIR/kept"
	contains "its words" "$said" "$1"
}

second_copy_is_seen() {
	local logs=$DIR/kept vrms_sim=${PROGRAM%/*}/vrms-sim
	wait_until 120 "plain runs" vm_is plain "" Started
	in_node "$(node_of_others "$(vm_node plain)")" qemu-system-x86_64 -name guest=plain,debug-threads=on \
		-machine none -display none -daemonize
	is_broken "seed 77, round 0: plain has a QEMU on" --seed 77 --rounds 0
	"$vrms_sim" scenario --from-cib "$logs/cib.xml" >"$logs/lab.sim"
	"$vrms_sim" run "$logs/lab.sim" "$logs"/node*/vrms/journal.jsonl >/dev/null
}

# The first vrmsd of node1 gains 10 KiB and one descriptor in each half hour after its youth.  A later one lives less long.
growth_is_that_of_one_process() {
	mkdir -p "$DIR/soak/log"
	cat >"$DIR/soak/log/soak.log" <<-END
		1000 node1 vrmsd 7 10 100 5 0
		1200 node1 vrmsd 7 210 500 20 64
		3000 node1 vrmsd 7 2010 510 21 64
		4800 node1 vrmsd 7 3810 520 22 64
		5200 node1 vrmsd 99 200 9000 20 64
		6200 node1 vrmsd 99 1200 9990 95 64
		5400 node1 corosync 98 400 3000 30 8
	END
	same "the table" "vrmsd node1 60.0 520 +20 22 +2.0 64 +0" \
		"$(bash "$(dirname "$0")/../../lab/chaos/chaos.sh" - - "$DIR/soak" 1 growth | tail -n +3 | xargs)"
}

# leaks DAEMON KIB DESCRIPTORS: judges 30 samples, whose figures are expressions of their number i.
leaks() {
	local i status=0
	for i in {0..29}; do
		echo "$((1000 + 60 * i)) node1 $1 7 $((120 + 60 * i)) $(($2)) $(($3)) 0"
	done >"$DIR/soak/log/soak.log"
	bash "$(dirname "$0")/../../lab/chaos/chaos.sh" - - "$DIR/soak" 1 check_leaks 2>&1 || status=$?
	echo "status $status"
}
only_steady_growth_is_a_leak() {
	mkdir -p "$DIR/soak/log"
	same "one large step" "status 0" "$(leaks vm-watch 'i < 15 ? 4000 : 9000' 14)"
	same "two small steps" "status 0" "$(leaks vm-watch '4000 + i / 10 * 512' '14 + i / 10')"
	same "busy moments" "status 0" "$(leaks vrmsd '4000 + i % 2 * i * 100' '14 + i % 2 * i')"
	same "a program of others" "status 0" "$(leaks libvirtd '4000 + i * 60' 14)"
	same "memory" "vm-watch on node1 has grown from 4000 to 4600 and then to 5200 KiB status 1" \
		"$(leaks vm-watch '4000 + i * 60' 14 | xargs)"
	same "descriptors" "vrmsd on node1 has grown from 14 to 16 and then to 18 descriptors status 1" \
		"$(leaks vrmsd 4000 '14 + i / 5' | xargs)"
}

rounds_begun() { grep -c "chaos begins a round" "$DIR/log/powerd.log" || :; }
has_begun_after() { [ "$(rounds_begun)" -gt "$1" ]; }
# during_round COMMAND...: runs the command in the background, as soon as the next round has begun.
during_round() {
	local before
	before=$(rounds_begun)
	{ wait_until 300 "a round has begun" has_begun_after "$before" && "$@"; } &
}

needless_fence_is_seen() {
	during_round in_node node1 stonith_admin --fence node2
	is_broken "node2 was fenced while it lived" --only guests_cable --rounds 3 --seed 1
}

missing_message_is_seen() {
	lab chaos --rounds 0
	in_node node1 vrms notify mute 1h
	is_broken "no notification has reported the loss of" --only power_one --rounds 1 --seed 1 --bound 90s
	in_node node1 vrms notify mute off
}

unreported_restart_is_seen() {
	lab chaos --rounds 0
	in_node node1 vrms notify mute 1h
	is_broken "no notification has reported the restart of" --only kill_qemu --rounds 1 --seed 1 --bound 40s
	in_node node1 vrms notify mute off
}

# A message reports a loss to the receiver on the lab's switch.
report_loss() {
	in_node node1 python3 -c 'import json, time, urllib.request
text = time.strftime("%F %T  node3 fell silent on the network")
urllib.request.urlopen("http://10.77.1.254/", json.dumps({"id": "1", "text": text}).encode())'
}
false_message_is_seen() {
	during_round report_loss
	is_broken "node3 was lost 0 times, but reported 1 time" --only guests_cable --rounds 3 --seed 1
}

[ ${#formats[@]} = 0 ] || need_real_guests
lab_up --vrmsd --token 1000 --no-sizes "${kind[@]}"
run_case set_up "three VMs run, two of them in a start order"
run_case growth_is_that_of_one_process "the growth of a daemon is that of its longest life"
run_case only_steady_growth_is_a_leak "a daemon that keeps growing fails the run, and one that warms up does not"
run_case no_rule_is_broken "whatever fails, every VM runs exactly once"
run_case false_message_is_seen "a message without a loss is seen"
run_case unreported_restart_is_seen "a restart of a guest that is not reported is seen"
run_case needless_fence_is_seen "the fence of a living host is seen"
run_case missing_message_is_seen "a loss that is not reported is seen"
run_case second_copy_is_seen "a second QEMU is seen, and the journals that are kept can be replayed"
finish
