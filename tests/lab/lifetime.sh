#!/bin/bash
# A cluster's life with VRMS: mixed versions, an upgrade, new settings, and the way back.
# At first node3 runs the release 0.2.0.
# SPDX-License-Identifier: GPL-2.0-or-later
. "${srcdir:-.}/tests/lab/lib.sh"

old=$("$(dirname "$0")/helpers/build-release.sh" 5208029) || exit
link=$(mktemp -d)/stage
trap 'take_down; rm -rf "${link%/*}"' EXIT
ln -s "$old" "$link"

status_is() { { in_node "$1" vrms status --json || :; } | jq -e "$2"; } # NODE FILTER
sees_all() { status_is "$1" '[(.members[] | select(.need_ms)), (.beats.slots[] | select(.state == "fresh"))] | length == 6'; }
runs_version_of() { same "vrmsd of $1" "$("$2/usr/sbin/vrmsd" -V)" "$(in_node "$1" vrmsd -V)"; }
move_to() {
	in_node node1 crm_resource --move -r vm1 -N "$1" >/dev/null
	wait_until 90 "vm1 runs on $1" vm_is vm1 "$1" Started
	in_node node1 crm_resource --clear -r vm1
	in_node node1 crm_resource --wait
}
has_no_daemon() { has_no_process "$1" -x vrmsd; }
was_fenced() { [ "$(fence_count)" = 1 ]; }
# Pacemaker's own properties stay with the ids that setup has given them: vrms-leave(8).
configuration_without_lab() {
	in_node node1 cibadmin -Q -o configuration | sed '/fence_vrms_lab/d; s/ id="vrms-setup-cib-bootstrap-options-[^"]*"//'
}

set_up() {
	lab vm add vm1
	wait_until 90 "vm1 runs" vm_is vm1 "" Started
	wait_until 90 "the guest counts" booted_beyond vm1 0
}

versions_work_together() {
	runs_version_of node1 "$VRMS_LAB_STAGE"
	runs_version_of node3 "$old"
	differs "the version of node3" "$(in_node node1 vrmsd -V)" "$(in_node node3 vrmsd -V)"
	wait_until 60 "the new daemon has needs and beats of all" sees_all node1
	wait_until 60 "the old daemon has needs and beats of all" sees_all node3
	[ "$(vm_node vm1)" = node3 ] || move_to node3
	in_node node1 vrms drain node3
	same "boots of vm1" 1 "$(boots vm1)"
}

host_is_upgraded() {
	ln -sfn "$VRMS_LAB_STAGE" "$link"
	lab power off node3
	wait_until 90 "node3 is fenced" was_fenced
	lab power on node3
	online 120
	runs_version_of node3 "$VRMS_LAB_STAGE"
	in_node node1 vrms undrain node3
	wait_until 60 "the upgraded daemon has needs and beats of all" sees_all node3
}

settings_are_read_anew() {
	local pid file
	pid=$(in_node node2 pgrep -ox vrmsd)
	file=$(in_node node2 cat "/proc/$pid/cmdline" | tr '\0' '\n' | grep -o '/.*\.conf$')
	in_node node2 sh -c "sed -i '/^tuning/d' $file; printf 'tuning = no\njournal_keep = 2\n' >>$file; kill -HUP $pid"
	wait_until 60 "it has begun anew" in_node node2 awk '/"event":"start"/ { n++ } END { exit n != 2 }' /var/log/vrms/journal.jsonl
	wait_until 60 "and is a member again" sees_all node2
	status_is node2 '.tuning.mode == "no"'
	same "its process" "$pid" "$(in_node node2 pgrep -ox vrmsd)"
}

slot_is_freed() {
	local area
	area=$(in_node node1 crm_resource -r "$VERDICT" -g device)
	contains "a member" "$(in_node node1 vrms san free "$area" node3 2>&1)" "nodelist"
	contains "a host that beats" "$(in_node node1 vrms san free "$area" node3 --force 2>&1)" "still writes heartbeats"
	in_node node3 kill "$(in_node node3 pgrep -ox vrmsd)"
	wait_until 60 "its daemon has ended" has_no_daemon node3
	in_node node1 vrms san free "$area" node3 --force
	same "slots in use" 2 "$(in_node node1 vrms san show "$area" | grep -c ' node ')"
}

vrms_leaves() {
	local host pid node
	in_node node1 vrms plan --apply
	host=$(vm_node vm1) pid=$(qemu_pid vm1 "$(vm_node vm1)")
	in_node "$host" vrms-backup init --repository /srv/backup
	for node in node1 node2 node3; do # 2: no systemd stops vrmsd here
		in_node "$node" env VRMS_BACKUP_REPOSITORY=/srv/backup vrms leave host || [ $? = 2 ]
	done
	in_node node1 vrms leave cluster
	lacks 'vrms|verdict|maintenance' configuration_without_lab
	same "the QEMU of vm1" "$pid" "$(qemu_pid vm1 "$host")"
	same "boots of vm1" 1 "$(boots vm1)"
	lab power off "$host"
	wait_until 120 "plain Pacemaker has fenced $host and recovered vm1" booted_beyond vm1 1
}

lab_up --vrmsd --stage-of "node3=$link"
run_case set_up "a VM runs"
run_case versions_work_together "daemons of two versions hear each other, and a VM migrates between their agents"
run_case host_is_upgraded "a drained host comes back with the new version"
run_case settings_are_read_anew "vrmsd takes new settings at SIGHUP"
run_case slot_is_freed "a slot is freed only when its host beats no more"
run_case vrms_leaves "VRMS leaves while the VM runs, and fencing goes on"
rm -rf "${link%/*}"
finish
