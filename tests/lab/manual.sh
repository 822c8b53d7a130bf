#!/bin/bash
# The examples of the man pages work as they stand there.  tasks.sh types the pages in doc/.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/manual-lib.sh disable=SC2317 # cases are called by name
. "$(dirname "$0")/helpers/manual-lib.sh"

diagnose() { lab status; }

the_lab() {
	local clone
	clone=$(mktemp -d)
	mkdir "$clone/build"
	ln -s "$VRMS_LAB_STAGE" "$clone/build/stage"
	# shellcheck disable=SC2064 # now
	trap "rm -r '$clone'" EXIT
	cd "$clone" || return
	typed machine rehearsing.md 'export VRMS_LAB_STAGE'
	PROGRAM=$(type -P vrms-lab)
	typed machine vrms-lab.8 'vrms-lab up' 2
	typed machine vrms-lab.8 'vrms-lab partition'
	typed machine vrms-lab.8 'vrms-lab power off'
}

set_up() {
	lab vm add test1 --agent heartbeat
	make_examples
	in_node node1 crm_attribute -n stonith-action -v reboot
	at_rest
	in_node node1 cibadmin -Q >"$SAN/plain.xml"
	typed node1 vrms-setup.8 'vrms setup --dry-run'
	KEYS=y,,y typed node1 vrms-setup.8 'vrms setup --beats' 1
	KEYS=y typed node2 vrms-setup.8 'vrms setup  '
	KEYS=y,y,n typed node3 vrms-setup.8 'vrms setup  '
	in_node node3 grep '^tuning = yes' /etc/vrms/vrmsd.conf
	in_node node3 vrms tune off # other labs may run beside this one
	in_node node1 vrms vm add web1 --memory 512M --disk /srv/disk/web1.qcow2
	in_node node1 vrms plan --apply
}

hosts() {
	typed node1 vrms-plan.8 'vrms plan --apply'
	KEYS=y typed node1 vrms-doctor.8 'vrms fence test'
	typed node1 vrms-plan.8 'vrms plan --fail'
	typed node1 vrms-plan.8 'crm_attribute -s'
	typed node1 vrms-plan.8 'crm_attribute -N'
	typed node1 vrmsd.8 'crm_attribute'
	typed node1 vrms_failures.7 'corosync-cmapctl'
	typed node1 vrms-doctor.8 'vrms doctor mute'
	typed node1 vrms-plan.8 'vrms plan --survive'
}

daily_work() {
	typed node1 vrms.8 'vrms status'
	typed node1 vrms.8 'vrms tune status'
	typed node1 vrms.8 'vrms announce'
	typed node1 vrms-status.8 'vrms status'
	typed node1 vrms-status.8 'vrms status --json'
	ALSO=2 typed node1 vrms-doctor.8 'vrms doctor'
	typed node1 vrms-metrics.8 'vrms metrics'
	typed node1 vrmsd.8 'vrmsd --test' 1
	typed node1 vrmsd.8 'vrms tune status'
	typed node1 vrms-drain.8 'vrms drain'
	typed node1 vrms-drain.8 'vrms undrain'
	typed node1 vrms-site.8 'vrms site off --dry-run'
}

change_over() {
	local pid
	pid=$(qemu_pid test1 "$(host_of test1)")
	KEYS=y,y typed node1 vrms-setup.8 'vrms setup --change-over'
	contains "the old agent" "$(in_node node1 crm_resource -q -r test1)" 'type="VirtualDomain"'
	in_node node1 vrms setup --change-over --yes
	contains "the agent" "$(in_node node1 crm_resource -q -r test1)" 'type="VirtualMachine"'
	same "its QEMU" "$pid" "$(qemu_pid test1 "$(host_of test1)")"
}

backups() {
	local node
	node=$(host_of web1)
	in_node "$node" mount -t tmpfs none /mnt
	typed "$node" vrms-backup.8 'export VRMS_BACKUP'
	in_node "$node" virsh destroy web1-quick
	echo 'repository = /srv/backup' | tee "$DIR"/nodes/node{1,2,3}/etc/vrms/backup.conf
	THEN='until nbdinfo --list nbd+unix://?socket=/run/web1.nbd; do kill -0 $!; sleep 1; done; kill $!'
	typed node1 vrms-backup.8 'vrms-backup serve'
}

machines() {
	for node in node1 node2 node3; do
		in_node "$node" ip link add br0 up type bridge
	done
	in_node node1 vrms vm remove web1 --force --yes
	rm "$SAN/disk/web1.qcow2"
	typed node1 vrms-vm.8 'vrms vm add'
}

simulator() {
	typed node1 vrms-sim.1 'vrms-sim run /usr/share/vrms-sim/examples/three'
	typed node1 vrms-sim.1 'vrms-sim run /usr/share/vrms-sim/examples/outages'
	typed node1 vrms-sim.1 cibadmin
}

copy() { # LINES of crmsh: a copy of the plain cluster, with the device "power"
	sed 's/"fence"/"power"/' "$SAN/plain.xml" >"$SAN/copy.xml"
	[ $# = 0 ] || printf '%s\n' "$@" | in_node node1 env CIB_file="$COPY" crm configure load update -
}

agents() {
	local verdict='primitive verdict stonith:fence_vrms_verdict params device=/srv/beats'
	COPY=/srv/copy.xml
	copy
	typed node1 ocf_vrms_VirtualMachine.7 primitive
	typed node1 ocf_vrms_Drbd.7 primitive
	typed node1 ocf_vrms_SanLun.7 primitive
	typed node1 ocf_vrms_NodeHealth.7 primitive
	typed node1 fence_vrms_lab.8 crm
	typed node1 fence_vrms_verdict.8 crm
	copy
	typed node1 fence_vrms_libvirt.8 crm
	typed node1 fence_vrms_scsi.8 crm
	copy
	typed node1 vrms_luns.7 primitive
	typed node1 vrms_luns.7 'fencing_topology node1: power'
	copy "$verdict" 'clone verdicts verdict' 'clone powers power'
	typed node1 vrms_failures.7 'crm --force'
	typed node1 vrms_failures.7 'crm configure colocation'
}

leaving() {
	for node in node1 node2; do
		in_node "$node" sh -c "kill $(in_node "$node" pgrep -ox vrmsd); while vrms tune status >/dev/null; do sleep 1; done"
	done
	typed node2 vrms-leave.8 'vrms leave host' 1
	typed node1 vrms-leave.8 'vrms leave host' 2
	in_node node1 test ! -e /etc/vrms/vrmsd.conf -a ! -e /var/lib/vrms/setup.json
	lacks 'name="vrms-|vrms-doctor|vrms-setup-record|verdict|fencing-level' configuration
	KEYS=y typed node3 vrms-setup.8 'vrms setup --undo'
}

take_down
run_case the_lab "vrms-lab(8)"
lab_up --no-sizes
run_case set_up "setup on a terminal, and the first VM"
run_case hosts "plans, fences, tuning"
run_case daily_work "the examples of the status, the doctor, a drain and vrmsd"
run_case change_over "from VirtualDomain, with the VM running"
run_case backups "backups"
run_case machines "vrms-vm(8)"
run_case simulator "vrms-sim(1)"
run_case agents "the agents' examples, in a copy of the CIB"
run_case leaving "the way back"
finish
