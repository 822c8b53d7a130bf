#!/bin/bash
# The commands of the README and of the task pages in doc/ work as they stand there.
# "make record-manual" writes their output into the pages.  The cases vms and import_vms need setup; backup_apart and restore need backups.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/manual-lib.sh disable=SC2317,SC2016 # cases are called by name; lines for the nodes
. "$(dirname "$0")/helpers/manual-lib.sh"
# shellcheck source=tests/cli/import_lib.sh
. "$(dirname "$0")/../cli/import_lib.sh"

diagnose() { in_node "$ASK" vrms status; }
# The exit status 2 means that there is no quorum.
status_is() { { in_node "$ASK" vrms status --json || [ $? = 2 ]; } | jq -e "$1"; } # FILTER
vm_state_is() { status_is ".vms[] | select(.name == \"$1\").state == \"$2\""; }
host_state_is() { status_is ".hosts[] | select(.name == \"$1\").state == \"$2\""; }
all_run() { status_is '.vms | all(.state == "running")'; }
has_written() { [[ $(in_node "$(host_of "$1")" virsh domblkstat "$1" vda) = *"wr_req "[1-9]* ]]; }
move_to() { [ "$(host_of "$1")" = "$2" ] || in_node "$ASK" vrms vm migrate --yes "$1" "$2"; } # VM NODE

# The state that an admin finds who looks a few minutes later.
settle() {
	wait_until 180 "all VMs run" all_run
	at_rest
	in_node "$ASK" vrms plan --apply >/dev/null
	in_node "$ASK" vrms checkup
}

has_more_fences() { [ "$(fence_count)" -gt "$1" ]; }

import_vms() {
	local vm
	mkdir -p "$SAN/old/shop"
	(
		cd "$SAN/old/shop"
		qemu-img convert -f raw -O vmdk "$SAN/seed" shop.vmdk
		qemu-img create -q -f vmdk -b shop.vmdk -F vmdk shop-000001.vmdk
		write_vmx shop shop-000001.vmdk
		cd ..
		qemu-img convert -f raw -O vmdk -o subformat=streamOptimized "$SAN/seed" wiki-disk1.vmdk
		write_ovf wiki wiki-disk1.vmdk
		tar cf wiki.ova wiki.ovf wiki-disk1.vmdk
	)
	SAYS=pvscsi typed node1 import.md "vrms vm import /srv/old/shop/shop.vmx --to /srv/disk --net 'VM Network=guests' --dry-run"
	SAYS="wiki: 64 MiB" typed node1 import.md 'vrms vm import /srv/old/wiki.ova'
	SAYS=copied typed node1 import.md "vrms vm import /srv/old/shop/shop.vmx --to /srv/disk --net 'VM Network=guests' --base"
	SAYS=earlier typed node1 import.md 'vrms vm import /srv/old/shop/shop.vmx --net'
	THEN='vrms vm show shop | grep running' typed node1 import.md 'vrms vm list'
	for vm in shop wiki; do
		in_node node1 vrms vm remove --force --yes "$vm"
	done
}

first_cluster() {
	at_rest
	typed node1 first-cluster.md 'vrms status'
	SAYS=vrms typed node1 installing.md 'vrms --version'
}

existing_cluster() {
	local node pid
	lab vm add old1 --agent heartbeat
	wait_until 120 "old1 runs" vm_is old1 "" Started
	pid=$(qemu_pid old1 "$(host_of old1)")
	for node in node1 node2 node3; do
		KEYS=y typed "$node" setup.md#try-vrms-beside-a-cluster-in-use 'vrms setup --observe'
	done
	ALSO=2 FIND=old1 typed node1 setup.md#try-vrms-beside-a-cluster-in-use 'vrms report'
	KEYS=y SAYS=old1 typed node1 setup.md#try-vrms-beside-a-cluster-in-use 'vrms setup --change-over'
	SAYS=VirtualMachine typed node1 setup.md#try-vrms-beside-a-cluster-in-use 'crm resource status'
	KEYS=y typed node1 setup.md#try-vrms-beside-a-cluster-in-use 'vrms setup --change-over --undo'
	contains "the old agent" "$(in_node node1 crm_resource -q -r old1)" 'type="VirtualDomain"'
	same "its QEMU" "$pid" "$(qemu_pid old1 "$(host_of old1)")"
	lab vm remove old1
	for node in node1 node2 node3; do
		in_node "$node" vrms setup --undo --yes
	done
}

setup() {
	KEYS=y SAYS=node3 typed node1 setup.md 'vrms setup --beats'
	KEYS=y typed node2 setup.md 'vrms setup    '
	KEYS=y typed node3 setup.md 'vrms setup    '
	ALSO=2 SAYS=fence.untested typed node1 setup.md 'vrms doctor'
	typed node1 README.md 'vrms setup --beats' # a repeated setup has nothing to change
	ALSO=2 typed node1 README.md 'vrms vm add'
	settle
	FIND=survives typed node1 README.md 'vrms status'
}

vms() {
	lab vm add mail1 --files-only
	in_node node2 sh -c 'virsh define /srv/vm/mail1.xml && virsh start mail1'
	SAYS=db1 typed node1 vms.md 'vrms vm add'
	SAYS=mail1 typed node2 vms.md 'vrms vm import'
	typed node1 vms.md 'vrms plan'
	SAYS=remote-viewer typed node1 vms.md 'vrms vm console'
	SAYS=mail1 typed node1 vms.md 'vrms vm list'
	wait_until 180 "mail1 has booted" booted_beyond mail1 0
	in_node node1 vrms vm rename mail1 mail2 --yes --force
	KEYS=y SAYS=mail2 typed node1 vms.md 'vrms vm remove mail2'
	# A guest that has booted obeys the power button.
	in_node node1 vrms vm stop --force db1
	qemu-img dd -f raw -O qcow2 if="$SAN/seed" of="$SAN/disk/db1.qcow2"
	qemu-img resize "$SAN/disk/db1.qcow2" 10G
	in_node node1 vrms vm start db1
	wait_until 180 "db1 has booted" has_written db1
	typed node1 vms.md 'vrms vm stop'
	[ "$(host_of db1)" != node3 ] || move_to db1 node2
	SAYS=node3 typed node1 vms.md 'vrms vm migrate'
	typed node1 vms.md 'vrms vm snapshot'
	SAYS=db1 typed node1 vms.md 'vrms vm edit db1 --disk'
	wait_until 180 "db1 has booted" has_written db1
	typed node1 vms.md 'vrms vm restart'
	SAYS="db1 is changed." typed node1 vm-down.md#have-a-sick-guest-restarted 'vrms vm edit'
	KEYS=y typed node1 vms.md 'vrms vm edit db1 --apart'
	typed node1 definitions.md 'vrms vm sync web1'
	typed node1 definitions.md 'vrms vm sync --force'
}

# Makes what the later cases need, where VRMS_LAB_CASES has left out setup and vms.
set_up() {
	local node vm
	[ ! -e "$SAN/disk/db1.qcow2" ] || return 0
	for node in node1 node2 node3; do
		in_node "$node" vrms setup --yes --beats /srv/beats --plan keep --backups /srv/backup >/dev/null
	done
	cp "$SAN/disk/web1.qcow2" "$SAN/disk/db1.qcow2"
	for vm in web1 db1; do
		in_node node1 vrms vm add "$vm" --memory 512M --disk "/srv/disk/$vm.qcow2" --net guests
	done
}

planning() {
	move_to db1 node3
	SAYS=db1 typed node1 planning.md 'vrms plan --fail'
	typed node1 planning.md 'vrms plan --apply'
	typed node1 planning.md 'vrms setup'
	SAYS=db1 typed node1 planning.md 'vrms node show'
	EDIT='s,/usr/share/doc/vrms,doc,' ALSO=2 typed node1 planning.md 'vrms plan --state'
}

backups() {
	local node
	node=$(host_of web1)
	typed node1 backups.md 'vrms setup --backups'
	typed node1 backups.md 'vrms vm edit'
	[ "$(host_of db1)" = "$node" ] || in_node "$(host_of db1)" vrms backup schedule run
	SAYS=web1 typed "$node" backups.md 'vrms backup schedule run'
	SAYS=web1 typed node1 backups.md 'vrms backup status'
	SAYS=incremental typed "$node" backups.md 'vrms backup take'
	SAYS=blocks typed node1 backups.md 'vrms backup verify'
	SAYS=web1 typed node1 backups.md 'vrms backup test-restore'
	typed node1 backups.md '(umask'
}

backup_apart() {
	in_node node1 sh -ec 'cp /etc/vrms/backup.key /etc/vrms/cluster.key
		vrms-backup copy web1 --to /srv/sealed --to-key-file /etc/vrms/backup.key
		mount -t tmpfs none /mnt; mkdir /mnt/backup; mount --bind -o ro /srv/sealed /mnt/backup'
	typed node1 backup-apart.md '(umask'
	typed node1 backup-apart.md 'vrms-backup copy'
	SAYS=web1@2 typed node1 backup-apart.md 'vrms-backup list'
}

restore() {
	SAYS=web1@1 typed node2 restore.md 'vrms vm points'
	# The command asks only under job control, which an interactive shell has.
	EDIT='s/^/set -m; /' FIND='would be shut down' KEYS=y SAYS=web1 typed node2 restore.md 'vrms vm restore web1 '
	SAYS=before- typed node2 restore.md 'vrms vm snapshots'
	SAYS=web1-old typed node2 restore.md 'vrms vm restore web1@1'
	in_node node2 vrms vm remove web1-old --force --yes
	typed node2 restore.md 'vrms backup boot'
	in_node node2 sh -c 'virsh destroy web1-quick; virsh undefine web1-quick'
	in_node node1 vrms vm remove db1 --force --yes
	SAYS=db1 typed node1 restore.md 'vrms vm restore db1'
	settle
}

vm_down() {
	local disk node
	disk=$(in_node "$(host_of db1)" virsh -q domblklist db1 | awk '$1 == "vda" { print $2 }')
	disk=$SAN${disk#/srv}
	node=$(host_of db1)
	mv "$disk" "$SAN/lost"
	in_node "$node" kill -KILL "$(qemu_pid db1 "$node")"
	wait_until 180 "db1 is down" vm_state_is db1 down
	at_rest
	SAYS=db1 typed node1 vm-down.md 'vrms status'
	SAYS='No such file' typed node1 vm-down.md 'vrms vm show'
	typed node1 vm-down.md 'vrms vm log'
	mv "$SAN/lost" "$disk"
	SAYS=db1 typed node1 vm-down.md 'vrms vm start'
	SAYS=running typed node1 vm-down.md 'vrms vm list'
}

hosts() {
	move_to db1 node3
	settle
	SAYS=drained typed node1 hosts.md 'vrms drain'
	typed node3 hosts.md 'systemctl reboot'
	wait_until 180 "node3 has rebooted" grep "node3 restart" "$DIR/log/powerd.log"
	online 180
	SAYS=node3 typed node1 hosts.md 'vrms undrain'
	SAYS='is done' typed node1 hosts.md 'vrms rebalance'
	settle
	SAYS=survives typed node1 hosts.md 'vrms status'
	KEYS=y SAYS=node2 typed node1 hosts.md 'vrms fence test'
	settle
}

waits_for_node3() { in_node node1 vrms status --json | jq -e '.quorate and (.problems[0].text | endswith("for node3"))'; }
site() {
	local node
	SAYS='The site needs' typed node1 site.md 'vrms site off --dry-run'
	KEYS=y SAYS='The hosts are powering off' typed node1 site.md 'vrms site off  '
	for node in node1 node2 node3; do
		wait_until 180 "$node is off" is_off "$node"
	done
	lab power on node1 node2
	wait_until 120 "the hosts wait for node3" waits_for_node3
	ALSO=12 SAYS='the site is coming back' typed node1 site.md 'vrms status'
	SAYS='Pacemaker starts now' typed node1 site.md 'vrms site on'
	lab power on node3
	online 180
	settle
}

roll() {
	settle
	typed node1 vrms-roll.8 'vrms roll --accept-risk'
	ALSO=2 SAYS=--accept-risk typed node1 hosts.md#reboot-or-upgrade-all-hosts-in-turn 'vrms roll --all'
	EDIT='s/$/ -- uname -r/' KEYS=y SAYS='is finished' typed node1 hosts.md#reboot-or-upgrade-all-hosts-in-turn 'vrms roll node2'
	typed node2 hosts.md#reboot-or-upgrade-all-hosts-in-turn 'vrms roll --wait'
	typed node1 hosts.md#reboot-or-upgrade-all-hosts-in-turn 'vrms rebalance'
	settle
	ALSO=2 SAYS=survives typed node1 hosts.md#reboot-or-upgrade-all-hosts-in-turn 'vrms status'
}

monitoring() {
	ALSO=2 typed node1 monitoring.md 'vrms doctor'
	SAYS=fence.untested typed node1 monitoring.md 'vrms doctor explain'
	typed node1 monitoring.md 'vrms doctor mute'
	ALSO=12 SAYS=OK typed node1 monitoring.md 'vrms status --nagios'
	SAYS=vrms_vrmsd_up typed node1 monitoring.md 'vrms metrics'
	typed node1 notifications.md 'vrms notify mute'
	typed node1 planning.md#let-the-cluster-relieve-overloaded-hosts 'vrms rebalance --pause'
	SAYS=token typed node1 detection.md 'vrms tune status'
	SAYS=vrmsd.conf typed node1 detection.md 'vrms tune yes'
	SAYS=vrmsd.conf typed node1 detection.md 'vrms tune no'
}

simulator() {
	SAYS=VM typed node1 rehearsing.md 'vrms-sim run /usr/share/vrms-sim/examples/three-nodes.sim --html'
	typed node1 rehearsing.md 'vrms-sim run /usr/share/vrms-sim/examples/three-nodes.sim --set'
	typed node1 rehearsing.md 'cibadmin'
	ALSO=12 THEN='grep beat_device cluster/vrmsd.conf' typed node1 rehearsing.md#test-your-cluster-against-its-failure-history 'vrms doctor'
	typed node1 rehearsing.md#test-your-cluster-against-its-failure-history echo
	SAYS='tests passed' typed node1 rehearsing.md#test-your-cluster-against-its-failure-history 'vrms-sim run'
	SAYS=worse typed node1 rehearsing.md#test-your-cluster-against-its-failure-history 'cp -r'
	local job
	job=$(sed -n '/script: >/,/artifacts:/s/^    //p' "$TOP/doc/rehearsing.md" | tr '\n' ' ')
	on_terminal node1 "$job || status=\$?; [ \$status = 3 ]; grep 'failure message=.change.detect' report.xml"
	on_terminal node1 "cp cluster/* proposed; $job"
}

put_a_vm_on_node2() {
	[[ $(host_of db1; host_of web1) = *node2* ]] || move_to web1 node2
	settle
}

host_died() {
	put_a_vm_on_node2
	local fences
	fences=$(fence_count)
	lab power off node2
	wait_until 180 "node2 is fenced" has_more_fences "$fences"
	online 180 # the fence is a reboot
	settle
	SAYS='node2 fell silent' typed node1 host-died.md 'vrms status'
	SAYS=node2 typed node1 host-died.md 'vrms failovers'
	typed node1 host-died.md 'vrms rebalance'
	SAYS=online typed node1 host-died.md 'vrms node list'
	ALSO=2 typed node1 replace-host.md 'vrms node list'
}

# Nothing answers at the page's address, so web1 waits until it is resumed.
start_order() {
	SAYS="is changed." typed node1 vms.md#start-an-application-only-when-its-database-answers 'vrms vm edit db1 --ready tcp'
	SAYS="is changed." typed node1 vms.md#start-an-application-only-when-its-database-answers 'vrms vm edit web1'
	typed node1 vms.md#start-an-application-only-when-its-database-answers 'vrms vm edit db1 --ready-timeout'
	KEYS=y SAYS='web1 waits for db1' typed node1 vms.md#start-an-application-only-when-its-database-answers 'vrms vm stop' 2
	in_node node1 vrms vm resume web1
	in_node node1 vrms vm edit web1 --after ''
	in_node node1 vrms vm edit db1 --ready ''
	settle
}

vms_stay_down() {
	put_a_vm_on_node2
	lab bmc node2 dead
	lab power off node2
	wait_until 180 "node2 is lost" host_state_is node2 lost
	SAYS=fenced typed node1 host-died.md#the-fence-has-failed 'vrms status'
	typed node1 host-died.md 'stonith_admin'
	wait_until 300 "all VMs run" all_run
	lab bmc node2 alive
	typed node1 host-died.md 'vrms place'
	lab power off node3
	wait_until 180 "the quorum is lost" in_node node1 sh -c '[ "$(crm_node --quorum)" = 0 ]'
	wait_until 180 "node3 is lost" host_state_is node3 lost
	typed node1 host-died.md 'corosync-quorumtool'
	wait_until 180 "node3 is fenced and has rebooted" host_state_is node3 online
	lab power on node2
	online 180
	in_node node1 stonith_admin --cleanup --history '*'
	settle
}

leaving() {
	local node
	for node in node1 node2 node3; do
		KEYS=y typed "$node" setup.md 'vrms setup --undo'
	done
	for node in node1 node2 node3; do
		typed "$node" installing.md 'vrms leave host'
	done
	SAYS=VirtualDomain typed node1 installing.md 'vrms leave cluster'
	lacks 'provider="vrms"|verdict' configuration
}

storage() {
	lab_up --san lvm
	in_node node1 vrms storage remove san --yes
	KEYS=y SAYS=san typed node1 storage.md 'vrms storage add'
	EDIT='s/4G/128M/; s/40G/100M/' typed node1 storage.md 'vrms vm add'
	FIND=app1 typed node1 storage.md 'vrms storage show'
}

take_down
# The hosts of a stock lab have no KVM, which the pages shall not mention.
[ -z "${VRMS_MANUAL_RECORD:-}" ] || stock=()
lab_up --no-sizes
make_examples
in_node node1 crm_attribute -n stonith-action -v reboot
run_case first_cluster "a first cluster"
run_case existing_cluster "a trial, and the change-over from VirtualDomain"
run_case setup "the setup and the README's first VM"
run_case vms "protect, move and change a VM"
run_case import_vms "bring VMs from other systems"
run_case set_up "a cluster with two VMs"
run_case planning "plan for fail-overs"
run_case backups "schedule and test backups"
run_case backup_apart "a copy that no host can delete"
run_case restore "restore a backup"
run_case vm_down "a VM is down"
run_case hosts "reboot a host, and test its fence"
run_case roll "reboot all hosts in turn"
run_case monitoring "monitoring and tuning"
run_case simulator "the simulator"
run_case host_died "a host has died"
run_case vms_stay_down "a failed fence, and no quorum"
run_case start_order "start one VM after another"
run_case site "the whole site off and on"
run_case leaving "remove VRMS"
run_case storage "disks on volumes"
finish
