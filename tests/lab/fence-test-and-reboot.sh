#!/bin/bash
# fence-test-and-reboot.sh - vrms fence test and vrms drain --reboot: hosts go and come, and no guest notices.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # scripts for the nodes
# shellcheck source=tests/lab/helpers/doctor-lib.sh
. "$(dirname "$0")/helpers/doctor-lib.sh"

# stand_in NODE PROGRAM LINE: until the node's next boot.
stand_in() {
	in_node "$1" sh -ec 'printf "#!/bin/sh\n%s\n" "$1" >"/tmp/$0"; chmod +x "/tmp/$0"
		mount --bind "/tmp/$0" "$(command -v "$0")"' "$2" "$3"
}

each_fence_is_proved() {
	local plan
	plan=$(vrms fence test node2 --dry-run 2>&1)
	contains "the plan" "$plan" "Pacemaker may switch the host off again"
	in_node node1 crm_attribute -n stonith-action -v reboot
	same "fences" 0 "$(fence_count)"
	vrms fence test node2 --yes --timeout 90s
	vrms fence test node3 --yes --timeout 90s --json | jq -ce 'select(.holds and (.drained | not))'
	ASK=node2 vrms fence test node1 --yes --timeout 90s
	same "boots of the guests" "1 1" "$(boots vm1) $(boots vm2)"
}

then_a_backup_makes_it_healthy() {
	vrms_environment=(VRMS_BACKUP_REPOSITORY=/srv/backups)
	vrms backup init
	finds backup.late
	ASK=$(vm_node vm1) vrms backup take vm1
	in_node node1 stonith_admin --cleanup --history '*'
	wait_until 60 "nothing is found" finds_only ""
	show doctor
}

# A node has no systemd, but the lab's systemctl reboots it.
a_host_reboots() {
	contains "refused" "$(vrms drain node2 --reboot 2>&1)" "no systemd"
	in_node node2 mkdir -p /run/systemd/system
	list_findings >/dev/null # The doctor now asks systemctl about poweroff.target, which must not switch the node off.
	vrms drain node2 --reboot --timeout 90s | tee "$SAN/said"
	contains "the next host" "$(cat "$SAN/said")" "next: vrms drain node3 --reboot"
	same "boots of the guests" "1 1" "$(boots vm1) $(boots vm2)"
}

a_device_that_switches_nothing_fails() {
	local node status=0
	for node in node1 node2 node3; do
		stand_in "$node" fence_vrms_lab 'cat >/dev/null'
	done
	vrms fence test node3 --yes --timeout 30s || status=$?
	same "exit status" 2 "$status"
	contains "doctor" "$(vrms doctor)" "node3 ran on"
	lab power off node3
	wait_until 60 "the second of three is not spared" \
		in_node node1 sh -c 'vrms fence test node2 --dry-run 2>&1 | grep "1 of the 2 votes"'
}

lab_up --vrmsd
run_case set_up "two VMs run"
run_case each_fence_is_proved "each host is emptied, fenced and filled again"
run_case then_a_backup_makes_it_healthy "with a backup, doctor has nothing above a note"
run_case a_host_reboots "drain --reboot"
run_case a_device_that_switches_nothing_fails "a device that only reports success is found out"
finish
