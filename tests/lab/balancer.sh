#!/bin/bash
# The balancer on two hosts: two guests overload one, one VM moves, and nothing moves back.
#
# The hosts of a lab share the machine's processors with other tests, so a guest that spins gets an
# unknown part of one.  The threshold is therefore the lowest, and the hour of rest is a second.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

balancer() { in_node node2 vrms rebalance "$@"; }
status_is() { balancer --status --json | jq -e "$1"; } # FILTER
show() { "$@" | sed 's/^/# /'; }
placement() { echo "$(vm_node vm1) $(vm_node vm2)"; }
qemu_count() { in_node "$1" virsh -q list --name | grep -c .; } # NODE
moves_in_journal() { in_node node1 vrms events --json | jq -s '[.[] | select(.event == "balance" and .state == "moved")] | length'; }
journal_has() { in_node node1 vrms events | matches "$1"; } # PATTERN

# While backup.xml exists, a backup of vm2 begins just before vrmsd's jobs patch the CIB.
install_race() {
	mkdir "$SAN/race"
	cat >"$SAN/race/cibadmin" <<END
#!/bin/sh
if [ "\$1" = --patch ] && [ -e /srv/race/backup.xml ]; then
	virsh -q backup-begin vm2 /srv/race/backup.xml >/dev/null
	rm /srv/race/backup.xml
fi
exec $(in_node node1 sh -c 'command -v cibadmin') "\$@"
END
	chmod +x "$SAN/race/cibadmin"
}

spin_on_node1() { # VM...
	local vm
	in_node node1 crm_attribute --node node2 --name standby --update on
	for vm; do
		lab vm add "$vm" --param force_stop=true
		wait_until 120 "$vm runs" vm_is "$vm" node1 Started
		printf '\xeb\xfe' | dd of="$SAN/disk/$vm.raw" conv=notrunc,fsync status=none # jmp to itself
		in_node node1 virsh -q reset "$vm"
	done
	in_node node1 vrms undrain node2
}

set_up() {
	install_race
	in_node node1 sh -c 'echo "plan_interval = 5s" >>/etc/corosync/vrmsd.conf'
	in_node node1 pkill -TERM -o -x vrmsd
	start_vrmsd_again node1 /srv/race
	spin_on_node1 vm1 vm2
	in_node node1 vrms vm edit vm1 --balance no
	same placement "node1 node1" "$(placement)"
}

advises() {
	balancer --threshold 1
	wait_until 180 "vm2 rests after its start" status_is '.decision.kept.vm2 | test("rests")'
	balancer --rest 1s
	wait_until 180 "the move is advised" status_is '.decision | .state == "advised" and (.kept.vm1 | test("excluded"))'
	show balancer --status
	same placement "node1 node1" "$(placement)"
}

# The agent knows a backup of VRMS by the name of its socket.
late_backup_is_spared() {
	local id
	id=$(in_node node1 virsh -q domid vm2)
	echo "<domainbackup mode='pull'><server transport='unix' socket='/var/lib/libvirt/qemu/vrms.nbd'/></domainbackup>" \
		>"$SAN/race/backup.xml"
	balancer --auto act
	wait_until 180 "the balancer has met the backup" journal_has "the backup of vm2 has just begun"
	same "the QEMU of vm2" "$id" "$(in_node node1 virsh -q domid vm2)"
	status_is '.failed_resource == null'
	contains "the job" "$(in_node node1 virsh domjobinfo vm2)" Backup
	in_node node1 virsh -q domjobabort vm2
}

one_vm_moves() {
	wait_until 180 "a VM has moved" status_is '.moves[0].state == "moved"'
	same placement "node1 node2" "$(placement)"
	same "QEMUs" "1 1" "$(qemu_count node1) $(qemu_count node2)"
	same "the state of vm2" "running (migrated)" "$(in_node node2 virsh -q domstate --reason vm2)"
	contains "the VM's story" "$(in_node node1 vrms explain vm vm2)" "moved from node1 to node2"
}

# Both hosts are above the threshold now and vm2 has rested, so only the rule keeps it where it is.
nothing_moves_back() {
	local round at_s
	for round in 1 2; do
		at_s=$(status_is .decision.at_s)
		wait_until 180 "decision $round weighs the way back" \
			status_is ".decision | .at_s > $at_s and (.kept.vm2 | test(\"too little\"))"
	done
	show balancer --status
	same moves 1 "$(moves_in_journal)"
	same placement "node1 node2" "$(placement)"
	contains "the history" "$(balancer --history)" "vm2,"
}

another_host_takes_over() {
	balancer --pause 1h
	in_node node1 vrms vm migrate vm2 node1
	in_node node1 virsh -q migrate-setspeed vm2 1
	rm "$DIR/nodes/node2/var/log/libvirt/qemu/vm2.log"
	balancer --pause 0
	PROMPT=1 wait_until 180 "the migration has begun" test -e "$DIR/nodes/node2/var/log/libvirt/qemu/vm2.log"
	in_node node1 pkill -TERM -o -x vrmsd
	vm_is vm2 node1 Migrating || fail "the migration has not outlasted vrmsd: $(lab vm list)"
	wait_until 180 "vm2 has arrived" vm_is vm2 node2 Started
	same "the failures of vm2" "0 0" "$(fail_count vm2 node1) $(fail_count vm2 node2)"
	same "the state of vm2" "running (migrated)" "$(in_node node2 virsh -q domstate --reason vm2)"
	wait_until 60 "node2 decides" status_is '.decided_by == "node2" and .mode == "act" and .unmeasured == ["node1"]'
}

# The rule allows about three of eight equal VMs to move.  A VM without a sample counts as idle, and vm2 has had a whole
# processor for a while.  Either could make the moves come one by one.
are_measured() { balancer --history | awk -F, '$1 ~ /^vm[3-8]$/ && $NF > 0 { count++ } END { exit count != 6 }'; }
several_vms_move() {
	balancer --pause 1h
	in_node node1 cibadmin --delete-all --force --xpath "//rsc_location[starts-with(@id,'vrms-move-')]"
	start_vrmsd_again node1 /srv/race
	in_node node1 crm_attribute --name migration-limit --update 2
	in_node node1 vrms vm edit vm2 --balance no
	spin_on_node1 vm{3..8}
	wait_until 120 "the new VMs are measured" are_measured
	balancer --pause 0
	(wait_until 300 "one decision has moved several VMs" \
		status_is '[.moves[] | select(.text | test("with other VMs"))] | length > 1') || fail "$(balancer --status)"
	balancer --pause 1h
	show balancer --status
	for vm in $(balancer --status --json | jq -r '.moves[].vm'); do
		contains "the story of $vm" "$(in_node node1 vrms explain vm "$vm")" "moved from node1 to node2"
		same "the failures of $vm" "0 0" "$(fail_count "$vm" node1) $(fail_count "$vm" node2)"
	done
}

lab_up --nodes 2 --vrmsd
run_case set_up "two guests spin on node1"
run_case advises "the default mode advises a move and makes none"
run_case late_backup_is_spared "a backup that begins after the last check is not cancelled"
run_case one_vm_moves "one VM migrates live"
run_case nothing_moves_back "it does not move back"
run_case another_host_takes_over "a migration outlasts its vrmsd, and the next host decides with the same settings"
run_case several_vms_move "one decision moves several VMs, and the journal has each"
finish
