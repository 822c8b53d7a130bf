#!/bin/bash
# recover.sh - the schedule saves a site, and "recover" brings it back on other hosts, also after crashes.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/recover-lib.sh
. "$(dirname "$0")/helpers/recover-lib.sh"

SETTINGS='repository = /srv/backup
key_file = /etc/vrms/backup.key'
configure() { # LINE...
	printf '%s\n' "$SETTINGS" "$@" | put "$ASK" /etc/vrms/backup.conf
	echo "a secret" | put "$ASK" /etc/vrms/backup.key
}

set_up() {
	add_file_vm db --ready 1s --prefer node1
	add_file_vm web --after db --priority 10
	make_disk old
	add_vm old --disk /srv/disk/old.raw,format=raw --no-start
	wait_until 120 "the guests count" has_counted web
	wait_until 120 "the guests count" has_counted db
	cp "$SAN/disk/old.raw" "$AWAY/old.raw"
	configure '[vm *]' 'full = yearly'
	backup init --encrypt
	backup schedule run
	cp -a "$SAN/backup" "$AWAY/backup"
}

scheduled_rehearsal() {
	local pid said
	pid=$(qemu_pid db node1)
	printf '[vm db]\nwait_for = VRMS boot\n[vm web]\nwait_for = VRMS boot\n' >"$SAN/rehearsal"
	configure 'rehearse = yearly' 'rehearse_plan = /srv/rehearsal' 'rehearse_memory = 32M'
	said=$(backup schedule run) || fail "$said"
	contains "the schedule" "$said" "of 2 VMs 2 showed a sign of life"
	said=$(backup schedule run)
	same "a second run" "" "$said"
	same "the report" "db works,web works" \
		"$(backup recover --report --json 2>/dev/null | jq -r '[.vms[] | .vm + " " + .result] | join(",")')"
	same "the real db" "$pid 1" "$(qemu_pid db node1) $(boots db)"
	prints_nothing in_node node1 virsh -q net-list --all --name
}

rehearsal_is_isolated() {
	local pid
	printf '[vm db]\nwait_for = never\n' >"$SAN/rehearsal"
	(trap - ERR; backup recover --rehearse /srv/rehearsal --timeout 1h >"$AWAY/said" 2>&1) &
	wait_until 120 "the rehearsal's guest runs" in_node node1 test -e /run/libvirt/qemu/vrms-rehearsal-1.pid
	wait_until 60 "libvirt shows it" in_node node1 virsh -q domiflist vrms-rehearsal-1
	same "its card" "vrms-rehearsal-1 $(in_node node1 virsh -q domiflist db | awk '{ print $5 }')" \
		"$(in_node node1 virsh -q domiflist vrms-rehearsal-1 | awk '{ print $3, $5 }')"
	lacks '<forward|<ip ' in_node node1 virsh net-dumpxml vrms-rehearsal-1
	pid=$(in_node node1 pgrep -x vrms-backup)
	in_node node1 kill -KILL "$pid"
	wait_until 60 "the guest ends with the command" vm_absent_from vrms-rehearsal-1 node1
	refused "db failed: its text has not appeared" backup recover --rehearse /srv/rehearsal --timeout 1s
	prints_nothing in_node node1 virsh -q net-list --all --name
	refused "ALARM: the last rehearsal FAILED" backup status
}

plan_names_what_does_not_fit() {
	cp -a "$AWAY/backup" "$SAN/backup"
	configure
	backup recover --plan /srv/plan
	same "the order" "db web old" "$(sed -n 's/^\[vm \(.*\)\]/\1/p' "$SAN/plan" | xargs)"
	refused "db: this host lacks the bridge 'guests'" backup recover /srv/plan --yes
	edit_plan "$SAN/plan"
	echo "another's" >"$SAN/images/web.raw"
	refused "'/srv/images/web.raw' exists" backup recover /srv/plan --yes --force
	same "the foreign disk" "another's" "$(cat "$SAN/images/web.raw")"
	rm "$SAN/images/web.raw"
	refused "--yes" backup recover /srv/plan
	prints_nothing in_node kvm1 virsh -q list --all --name
	backup recover --dry-run /srv/plan
}

guests_boot_once() {
	echo "<domain type='qemu'><name>db</name><memory unit='MiB'>16</memory><os><type>hvm</type></os></domain>" >"$SAN/early.xml"
	in_node kvm2 virsh -q create /srv/early.xml --paused
	refused "VM 'db' runs on host 'kvm2'" backup recover /srv/plan --yes --force
	in_node kvm2 virsh -q destroy db
	killed_after qemu-img "raw /srv/images/db.raw"
	wait_until 120 "db has booted from the repository" overlay_has_booted db 2
	wait_until 120 "web has booted from the repository" overlay_has_booted web 2
	sed 's/^host = kvm1/host = kvm2/' "$SAN/plan" >"$SAN/plan2"
	ASK=kvm2 configure
	ASK=kvm2 refused "kvm1 has begun its recovery" backup recover /srv/plan2 --yes --take-over kvm1
}

# The guest of db is lost, as in a power cut.  That of web loses its server.
crashes_lose_nothing() {
	local pid server
	in_node kvm1 kill -KILL "$(qemu_pid db kvm1)"
	wait_until 60 "libvirt has noticed" vm_absent_from db kvm1
	server=$(in_node kvm1 pgrep -f '^nbdkit.*point=web@')
	in_node kvm1 kill -KILL "$server"
	killed_after qemu-img "raw /srv/images/db.raw"
	wait_until 120 "db has booted with its writes" overlay_has_booted db 3
	pid="$(qemu_pid db kvm1) $(qemu_pid web kvm1)"

	say "a run that was killed between the switch to the copy and its record"
	in_node kvm1 virsh -q blockcopy db vda /srv/images/db.raw --format raw --reuse-external --transient-job --wait
	in_node kvm1 virsh -q suspend db
	in_node kvm1 virsh -q blockjob db vda --pivot
	killed_after vrms "sync /etc/vrms/vm/web.xml"
	killed_after crm_resource --wait
	backup recover /srv/plan
	same "the guests' processes" "$pid" "$(qemu_pid db kvm1) $(qemu_pid web kvm1)"
	same "boots" "3 2" "$(new_boots db) $(new_boots web)"
	same "db" running "$(in_node kvm1 virsh -q domstate db)"
}

cluster_has_them() {
	is_protected db
	is_protected web
	prints_nothing host_of old
	cmp "$AWAY/old.raw" "$SAN/images/old.raw"
	contains "the preferred host" "$(cib)" 'node="kvm1"'
	nothing_is_left
	contains "a last run" "$(backup recover /srv/plan)" "nothing is left to recover"
	vrms vm migrate web kvm2
	same "boots after a migration" 2 "$(new_boots web)"
	vrms vm start old
	wait_until 120 "the stopped VM boots from its definition" has_booted old 1
}

lab_up -n 1 --vrmsd
run_case set_up "the schedule saves three VMs and the site"
run_case scheduled_rehearsal "a scheduled rehearsal boots the VMs beside the real ones, and keeps a report"
run_case rehearsal_is_isolated "a rehearsal has isolated networks, leaves nothing when killed, and raises an alarm"
ASK=kvm1
new_lab_up -n 2 --vrmsd
run_case plan_names_what_does_not_fit "a missing bridge and a foreign disk are refused"
run_case guests_boot_once "the guests run from the repository, and no other host boots them"
run_case crashes_lose_nothing "the recovery goes on after crashes, with what the guests have written"
run_case cluster_has_them "Pacemaker runs, migrates and starts the recovered VMs"
rm -rf "$AWAY"
finish
