#!/bin/bash
# Commands that conflict wait for each other, and a killed one leaves nothing behind.
#
# VRMS_COMMANDS is the number of commands in the storm, and VRMS_SEED chooses them.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # These lines are for jq and for other shells.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

HOSTS=(node1 node2 node3 node4)
LAB_PARAMS=(--param migration_transport=tcp --param migrate_options=--unsafe --param force_stop=true)
ASK=node4 # It stays up.

host_of() { in_node "$ASK" crm_resource --locate --quiet --resource "$1"; }
boot_count() { awk '/^-name guest=/ { n++ } /^-incoming/ { n-- } END { print n + 0 }' "$DIR"/nodes/*/var/log/libvirt/qemu/"$1".log; }
# begin NAME HOST WORD...: runs vrms in the background.  Its process id and its output are in $SAN/NAME.pid and NAME.said.
# It looks for programs in $SAN/NAME.bin first.
declare -A jobs_by_name
begin() {
	in_node "$2" sh -c 'echo $$ >"/srv/$0.pid" && PATH=/srv/$0.bin:$PATH exec vrms "$@"' "$1" "${@:3}" >"$SAN/$1.said" 2>&1 </dev/null &
	jobs_by_name[$1]=$!
}
succeeds() { wait "${jobs_by_name[$1]}" || fail "$1 has failed: $(<"$SAN/$1.said")"; }
kill_it() { in_node "$2" kill -KILL "$(<"$SAN/$1.pid")" && ! wait "${jobs_by_name[$1]}"; } # NAME HOST
says() { matches "$2" "$SAN/$1.said"; }
is_migrating() { in_node "$2" virsh domjobinfo "$1" | matches 'Outgoing migration'; }
narrow() {
	in_node "$1" nft "table inet narrow { chain out { type filter hook output priority 0;
		tcp dport 49152-49215 limit rate over 6 kbytes/second burst 64 kbytes drop; }; }"
}
widen() { in_node "$1" nft delete table inet narrow; }
leftovers() {
	in_node "$ASK" cibadmin --query --scope configuration | grep_or_none -oE '<(rsc_location|meta_attributes) id="vrms-(move|off|hold)-[^"]*'
	find "$DIR"/nodes/*/var/lib/vrms -path '*/leftovers/*'
}
is_clean() (prints_nothing leftovers)
put_on() { # HOST VM...
	local vm
	for vm in "${@:2}"; do vrms vm migrate "$vm" "$1" >/dev/null; done
}

set_up() {
	local host vm
	for host in "${HOSTS[@]}"; do
		begin "$host" "$host" setup --yes --beats /srv/beats --plan keep --backups /srv/backup --tuning no
	done
	for host in "${HOSTS[@]}"; do succeeds "$host"; done
	same "the hosts that are left" '[]' "$(vrms setup --yes --json | jq -c .left)"
	for vm in run{1..6} idle{1..2}; do
		lab vm add "$vm" --files-only
		begin "$vm" node1 vm add "/srv/vm/$vm.xml" --yes --backup no "${LAB_PARAMS[@]}"
	done
	for vm in run{1..6} idle{1..2}; do succeeds "$vm"; done
}

others_go_between_the_steps_of_a_drain() {
	local boots
	put_on node1 run1 run2 run3
	put_on node2 run4
	boots=$(boot_count run4)
	narrow node1
	begin drain node3 drain node1 --parallel 1
	wait_until 120 "the drain has begun" says drain ' -> '
	vrms undrain node2
	begin second node2 rebalance
	begin restart node2 vm restart run4
	wait_until 60 "the second plan waits" says second 'waiting for "vrms drain node1" (process [0-9]* on node3)'
	wait_until 60 "the restart waits" says restart 'waiting for "vrms drain node1"'
	refused 'waiting for "vrms vm restart run4"' vrms vm stop run4 --timeout 1s
	# The drain is held at its next step, so the restart cannot have waited for its end.
	in_node node1 sh -c 'for vm in $(virsh -q list --name); do virsh domjobinfo "$vm" | grep Outgoing >/dev/null ||
		virsh -q migrate-setspeed "$vm" 1; done'
	widen node1
	succeeds restart
	differs "the VMs on node1 after the restart" "" "$(in_node node1 virsh -q list --name)"
	same "the boots of run4" $((boots + 1)) "$(boot_count run4)"
	succeeds drain
	succeeds second
	vrms undrain node1
}

before_cibadmin() { # NAME LINE: that command runs the line before each cibadmin.
	printf '#!/bin/sh\n%s\nexec /usr/sbin/cibadmin "$@"\n' "$2" | install -D /dev/stdin "$SAN/$1.bin/cibadmin"
}
# hold_turn NAME VM: an edit on node2 keeps the VM's turn until $SAN/NAME.released exists.
# The edit would give a blocked cibadmin up after 30 s, so it blocks on a pipe that is full (64 KiB, see pipe(7)).
hold_turn() {
	install -D /dev/stdin "$SAN/$1.bin/vrms" <<-END
		#!/bin/bash
		exec > >(until [ -e /srv/$1.released ]; do sleep 0.2; done; tr -d '\0')
		head -c 65536 /dev/zero
		exec $(in_node node2 sh -c 'command -v vrms') "\$@"
	END
	before_cibadmin "$1" ": >/srv/$1.holds"
	begin "$1" node2 vm edit "$2" --priority 1 --verbose
	wait_until 60 "an edit of $2 has its turn" test -e "$SAN/$1.holds"
}
a_drain_keeps_its_place_in_the_line() {
	put_on node1 run1
	before_cibadmin late 'crm_resource --locate --quiet --resource run1 >>/srv/seen'
	hold_turn early run1
	begin drain node3 drain node1
	wait_until 120 "the drain waits" says drain 'waiting for "vrms vm edit run1"'
	begin late node4 vm edit run1 --priority 0
	wait_until 60 "the late edit waits" says late 'waiting for'
	touch "$SAN/early.released"
	succeeds early
	succeeds late
	succeeds drain
	lacks node1 cat "$SAN/seen"
	vrms undrain node1
}

a_slow_answer_ends_no_turn() {
	local host
	hold_turn slow idle2
	before_cibadmin patient '[ -e /srv/slow.released ] || : >/srv/slow-overtaken'
	begin patient node1 vm edit idle2 --priority 0
	wait_until 60 "another edit waits" says patient 'waiting for "vrms vm edit idle2"'
	for host in node2 node1; do
		in_node "$host" pkill -STOP -o -x vrmsd
		sleep 25 # Two questions in a row run into their time limit.
		in_node "$host" pkill -CONT -o -x vrmsd
	done
	for host in node2 node1; do
		stop_vrmsd "$host"
		sleep 5
		start_vrmsd_again "$host"
	done
	says patient 'waiting for vrmsd on node2'
	touch "$SAN/slow.released"
	succeeds slow
	succeeds patient
	test ! -e "$SAN/slow-overtaken"
}

# The constraint stands for that of a command which has ended on node3.
leave_a_move_of_node3() {
	stop_vrmsd node3
	in_node "$ASK" cibadmin --create --scope constraints --xml-text '<rsc_location id="vrms-move-run2" rsc="run2">
		<rule id="vrms-move-run2-by-node3" score="INFINITY">
		<expression id="vrms-move-run2-node" attribute="#uname" operation="eq" value="'"$(host_of run2)"'"/>
		<date_expression id="vrms-move-run2-end" operation="lt" end="2999-01-01T00:00:00Z"/></rule></rsc_location>'
}
# The vrmsd of that host returns after the turn was taken.
a_returning_host_bars_no_move() {
	put_on node2 run1
	ASK=node3 put_on node1 run1
	leave_a_move_of_node3
	refused 'being moved already' vrms vm migrate run1 node2
	before_cibadmin mover '[ ! -e "/run/vrms/turns/$(cat /srv/mover.pid).2" ] || ! mkdir /srv/mover.holds 2>&- ||
		until [ -e /srv/mover.released ]; do sleep 0.2; done'
	begin mover node2 vm migrate run1 node2
	wait_until 60 "the migration has its turn" test -e "$SAN/mover.holds"
	start_vrmsd_again node3
	sleep 2 # vrmsd joins the others meanwhile.
	touch "$SAN/mover.released"
	succeeds mover
	wait_until 60 "nothing is left" is_clean
}

# The command learns the id of the resource only after it has taken its turn by the VM's name.
a_wider_turn_keeps_its_names() {
	vrms vm add odd --yes --memory 32M --virt-type qemu --backup no --disk /srv/disk/odd.qcow2,size=8M --no-start
	in_node "$ASK" crm configure rename odd resource-of-odd
	before_cibadmin renaming '[ "$1" != --patch ] || cat /run/vrms/turns/*.1 >>/srv/claims'
	begin renaming node1 vm rename odd even --yes
	succeeds renaming
	jq -se 'length > 0 and all(.names | index("even") and index("resource-of-odd"))' "$SAN/claims"
	echo even | vrms vm remove even --yes --delete-disks
}

a_turn_ends_with_its_process() {
	local boots
	put_on node1 run1
	boots=$(boot_count run1)
	narrow node1
	begin first node3 vm migrate run1 node2
	wait_until 120 "the migration has begun" is_migrating run1 node1
	begin second node2 vm migrate run1 node3
	wait_until 60 "the second command waits" says second 'waiting for "vrms vm migrate run1 node2"'
	kill_it first node3
	widen node1
	succeeds second
	same "the host and the boots of run1" "node3 $boots" "$(host_of run1) $(boot_count run1)"
	wait_until 60 "nothing is left" is_clean
}

has_constraint() { leftovers | matches "$1"; }
a_killed_restart_leaves_no_vm_down() {
	begin restart node3 vm restart run2
	PROMPT=1 wait_until 60 "the restart has begun" has_constraint vrms-off-run2
	kill_it restart node3
	wait_until 60 "nothing is left" is_clean
	wait_until 120 "run2 runs" vm_is run2 "" Started
}

# The hosts are asked again after the disk is made, and cibadmin hangs from then on.
begin_add_that_hangs() { # HOST
	mkdir -p "$SAN/slow"
	rm -f "$SAN/slow/hangs"
	printf '#!/bin/sh\n[ "$1" != --patch ] || { : >/srv/slow/hangs; sleep 600; }\nexec /usr/sbin/cibadmin "$@"\n' >"$SAN/slow/cibadmin"
	chmod +x "$SAN/slow/cibadmin"
	in_node "$1" sh -c 'echo $$ >/srv/add.pid; PATH=/srv/slow:$PATH exec vrms vm add half --yes --memory 32M --virt-type qemu \
		--disk /srv/disk/half.qcow2,size=8M' >/dev/null 2>&1 &
	jobs_by_name[add]=$!
	wait_until 120 "the disk and the definition exist" test -e "$SAN/slow/hangs"
	test -e "$SAN/disk/half.qcow2" -a -e "$DIR/nodes/$ASK/etc/vrms/vm/half.xml"
}
half_is_gone() { is_clean && test ! -e "$SAN/disk/half.qcow2" -a ! -e "$DIR/nodes/$ASK/etc/vrms/vm/half.xml"; }
a_killed_add_leaves_no_disk() {
	local fences
	fences=$(fence_count)
	begin_add_that_hangs node3
	kill_it add node3
	wait_until 60 "the disk and the definition are deleted" half_is_gone
	begin_add_that_hangs node3
	begin second node2 vm remove half
	wait_until 60 "the second command waits" says second 'waiting for "vrms vm add half"'
	kill_it second node2
	lab power off node3
	wait_until 120 "the turn has ended with its host" exits_unknown
	wait_until 120 "node3 is fenced" has_more_fences "$fences" # A later fence would switch it off again.
	lab power on node3
	wait_until 180 "the host has deleted them after its boot" half_is_gone
	online 180 >/dev/null
	at_rest
}
exits_unknown() { { vrms vm stop half --timeout 1s 2>&1 || :; } | matches "unknown VM"; }

# The case before has rebooted node3, on which commands had moved VMs.
a_rebooted_host_bars_no_move() {
	put_on node1 run1
	leave_a_move_of_node3
	put_on node2 run1
	start_vrmsd_again node3
	wait_until 120 "nothing is left" is_clean
}

# The ring needs 22 s to do without the host, and the removal has just deleted the resource then.
a_removal_outlasts_the_loss_of_another_host() {
	local fences
	vrms vm add brief --yes --memory 32M --virt-type qemu --backup no --disk /srv/disk/brief.qcow2,size=8M --no-start
	fences=$(fence_count)
	hold_turn holder idle1
	before_cibadmin waiter '[ -e /srv/holder.released ] || : >/srv/overtaken'
	begin waiter node1 vm edit idle1 --priority 0
	wait_until 60 "another edit waits" says waiter 'waiting for "vrms vm edit idle1"'
	before_cibadmin removal '[ "$1" = --patch ] || [ ! -e /srv/patched ] || ! mkdir /srv/deleted 2>&- ||
		until [ -e /srv/cut ]; do sleep 0.1; done; [ "$1" != --patch ] || : >/srv/patched'
	in_node node4 sh -c 'echo brief | PATH=/srv/removal.bin:$PATH vrms vm remove brief --yes --delete-disks' &
	wait_until 120 "the resource is deleted" test -e "$SAN/deleted"
	lab power off node3
	touch "$SAN/cut"
	wait $!
	test ! -e "$SAN/disk/brief.qcow2"
	wait_until 120 "node3 is fenced" has_more_fences "$fences"
	touch "$SAN/holder.released"
	succeeds holder
	succeeds waiter
	test ! -e "$SAN/overtaken"
	lab power on node3
	online 180 >/dev/null
	at_rest
}
has_more_fences() { [ "$(fence_count)" -gt "$1" ]; }

# A power cut may leave a torn line in a journal.
balancer_decisions() {
	cat "$DIR"/nodes/*/var/log/vrms/journal.jsonl |
		jq -Rr 'fromjson? | objects | select(.event == "balance") | "# the balancer, \(.state): \(.text)"'
}
storm() {
	local vm
	# Two guests spin, so that the balancer has something to do.
	for vm in run1 run2; do
		printf '\xeb\xfe' | dd of="$SAN/disk/$vm.raw" conv=notrunc,fsync status=none # jmp to itself
		in_node "$(host_of "$vm")" virsh -q reset "$vm"
	done
	put_on node1 run1 run2
	vrms rebalance --auto act --threshold 1 --rest 1s
	PROMPT=1 wait_until 300 "the balancer has begun a migration" has_constraint 'vrms-move-.*run[12]'
	"$(dirname "$0")/helpers/storm.py" "$PROGRAM" "$LAB" "${VRMS_COMMANDS:-40}" "${VRMS_SEED:-1}"
	balancer_decisions
	vrms rebalance --auto off
	wait_until 300 "no constraint or note is left" is_clean
	at_rest
	same "the disks" "$(vrms vm list --json | jq -r '.vms[].name' | sort)" "$(find "$SAN/disk" -name '*.raw' -o -name '*.qcow2' | sed 's|.*/||; s/\..*//' | sort)"
	same "the definitions" "$(vrms vm list --json | jq -r '.vms[].name' | sort)" "$(find "$DIR/nodes/$ASK/etc/vrms/vm" -maxdepth 1 -type f | sed 's|.*/||; s/\.xml$//' | sort)"
	for vm in "${HOSTS[@]}"; do
		same "the claims on $vm" '[]' "$(in_node "$vm" vrms answer turns <<<'{}' | jq -c .answer.claims)"
	done
}

lab_up --nodes 4 --token 10000 --boot-delay 1s
run_case set_up "four hosts are set up at once, and get eight VMs at once"
run_case others_go_between_the_steps_of_a_drain "a restart waits for one step of a drain, and a second plan for all of it"
run_case a_drain_keeps_its_place_in_the_line "a drain that has waited for a VM goes before a later command for it"
run_case a_slow_answer_ends_no_turn "a command goes on waiting while its own vrmsd or that of the other command is slow or restarts"
run_case a_returning_host_bars_no_move "an old constraint of a host whose vrmsd has just returned bars no migration"
run_case a_wider_turn_keeps_its_names "a rename keeps its claim on the new name if the resource has another id"
run_case a_turn_ends_with_its_process "a migration follows that of a killed command"
run_case a_killed_restart_leaves_no_vm_down "the VM of a killed restart runs again"
run_case a_killed_add_leaves_no_disk "an add that is killed or loses its host leaves neither a disk nor a turn"
run_case a_rebooted_host_bars_no_move "a constraint from before the reboot of a host without vrmsd bars no migration"
run_case a_removal_outlasts_the_loss_of_another_host "while the ring stands still, a removal does not fail and no turn is lost"
run_case storm "ten commands at a time succeed, while every twentieth is killed"
finish
