#!/bin/bash
# sick-hosts.sh - a stock lab has the faults of a site, and its observer sees what they do to a guest.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

HELPERS=$(dirname "$0")/helpers

can_write() { in_node "$1" sh -c 'echo data >/srv/probe'; } # NODE
hangs() { exits_with 137 in_node "$1" timeout --foreground -s KILL 2 cat /srv/probe; } # NODE
works() { wait_until 120 "the guest of $1 writes" counts "$1" "$(ticks "$1")"; } # VM
observe() { timeout --preserve-status "$1" "$PROGRAM" --lab "$LAB" observe {name_lock}>&-; } # SECONDS

set_up() {
	in_node node1 crm_attribute --name vrms-sick-hosts --update false
	lab vm add web --files-only
	vrms vm add web --yes --memory 32M --disk /srv/disk/web.raw --net guests --virt-type qemu --backup no --prefer node2
	wait_until 120 "web runs" booted_beyond web 0
	at_rest
	same "the host of web" node2 "$(vm_node web)"
}

settings_are_those_of_a_site() {
	same "QEMU's user" libvirt-qemu "$(in_node node2 stat -c %U "/proc/$(qemu_pid web node2)")"
	lacks migration-threshold in_node node1 cibadmin --query --scope configuration
	same "the load-threshold of setup" 10000% "$(in_node node1 crm_attribute -qG --name load-threshold)"
	same "the hosts that setup knows" "node1 node2 node3" "$(in_node node1 crm_attribute -qG --name vrms-hosts)"
	in_node node3 sh -c 'echo "9999.00 0.00 0.00 1/1 1" >/proc/loadavg'
	wait_until 120 "Pacemaker throttles the busy host" grep "High CPU load" "$DIR/nodes/node3/var/log/pacemaker/pacemaker.log"
	lacks "High CPU load" cat "$DIR/nodes/node1/var/log/pacemaker/pacemaker.log"
	in_node node3 sh -c 'echo "0.00 0.00 0.00 1/1 1" >/proc/loadavg'
}

migration_keeps_memory() { in_node node1 python3 - <"$HELPERS/migrate_memory.py"; }

mounts_serve_migrations_and_backups() {
	vrms vm migrate --yes web node3
	in_node node3 sh -ec 'export VRMS_BACKUP_REPOSITORY=/srv/backup; vrms-backup init; vrms-backup take web'
	vrms vm migrate --yes web node2
	vrms backup verify -r /srv/backup
	works web
	same "boots" 1 "$(boots web)"
	refused "Permission denied" in_node node1 runuser -u libvirt-qemu touch /srv/forbidden
}

a_shared_definition_follows_a_pivot() {
	lab vm add plain
	wait_until 120 "the VM runs" vm_is plain "" Started
	in_node "$(vm_node plain)" virsh blockcopy plain vda /srv/disk/copied --format raw --wait --pivot --transient-job
	wait_until 60 "the definition follows" grep -q /srv/disk/copied "$SAN/vm/plain.xml"
	vrms vm restart plain --yes
	contains "the disks" "$(in_node "$(vm_node plain)" virsh domblklist plain)" /srv/disk/copied
	vrms vm remove plain --yes --force
}

move_says() { in_node node3 grep -E "$1" /run/vrms/move-disk-near.json; } # PATTERN
a_move_to_hung_storage_is_reported() {
	in_node node3 sh -c 'head -c 96M /dev/urandom >/var/lib/libvirt/near.raw'
	ASK=node3 vrms vm add near --yes --memory 32M --disk /var/lib/libvirt/near.raw --virt-type qemu --backup no --only node3 \
		--param force_stop=true
	ASK=node3 vrms vm move-disk near --yes --to /srv/disk --rate 2M --no-wait
	wait_until 60 "the copy runs" move_says "backups wait"
	lab storage hang node3
	wait_until 180 "the move warns" move_says 'makes no progress.*"level": "warning"'
	vrms vm move-disk near --back --no-wait
	wait_until 60 "the job has asked for the end" move_says "has answered the last writes"
	in_node node3 timeout 30 virsh -q blockjob near vda
	lab storage well
	wait_until 120 "the move has turned back" test ! -e "$SAN/disk/near-vda.qcow2"
	vrms vm remove near --yes
}

storage_fails_for_the_named_hosts() {
	refused 'no node "node9"' lab storage fail node1 node9
	can_write node1
	lab storage fail node3
	refused "Input/output error" in_node node3 cat /srv/probe
	refused "I/O error" can_write node3
	can_write node1
	lab storage hang
	for node in node1 node2 node3; do hangs "$node"; done
	lab storage well
	can_write node3
	works web
	same "boots" 1 "$(boots web)"
}

# is_reported TEXT: without the probes the status has no error, so the observer has to report the outage.
is_reported() { refused "web $1, and after a minute the status on" observe 240; }

hung_storage_is_seen() {
	lab storage hang node2
	is_reported "writes nothing"
	lab storage well
	works web
}

lost_uplink_is_seen() {
	lab unplug node2 guests
	is_reported "has a bridge without an uplink"
	lab plug node2 guests
}

other_vms_raise_no_alarm() {
	vrms vm add foreign --yes --memory 32M --disk /srv/disk/foreign.qcow2,size=4M --virt-type qemu --backup no
	vrms vm pause web
	observe 80
	vrms vm resume web
	vrms vm remove foreign --yes --force
}

fence_needs_no_storage() {
	lab storage hang node1 node3
	in_node node3 sh -c 'exec cat /srv/probe 2>/root/errors' &
	wait_until 60 "a reader waits" in_node node3 pgrep -x cat
	lab freeze node3
	lab thaw node3
	in_node node1 fence_vrms_lab -o off -n node3
	is_off node3
	prints_nothing cat "$DIR/nodes/node3/root/errors"
	lab storage well node1
	wait_until 120 "Pacemaker has fenced node3" in_node node1 sh -c 'crm_mon -1 | grep "OFFLINE:.*node3"'
	lab power on node3
	hangs node3
	lab storage well
	online 180
	at_rest
}

# The VM stays down, and the observer accepts that because the status says so.
controller_dies_with_its_host() {
	local fences
	fences=$(fence_count)
	lab unplug node2 power
	is_off node2
	observe 90
	contains "the status" "$(vrms status)" "stonith_admin --confirm node2"
	same "fences" "$fences" "$(fence_count)"
	same "boots" 1 "$(boots web)"
	lab plug node2 power
	same "the power" "node2 on" "$(lab power status node2)"
	in_node node1 fence_vrms_lab -o off -n node2
}

down_ends_a_hang() {
	local servers pid
	servers=$(jq -e .pid "$DIR"/run/storage-node?.json)
	lab storage hang
	lab down
	for pid in $servers; do
		wait_until 30 "the server $pid has ended" test ! -e "/proc/$pid/fd/0"
	done
}

recover() { lab storage well; }

[ -w /dev/fuse ] || skip_all "the kernel has no FUSE"
lab_up --san fuse --vrmsd
run_case set_up "a VM with a network card runs"
run_case settings_are_those_of_a_site "QEMU has its own user, and Pacemaker has setup's settings and its host's load"
run_case migration_keeps_memory "the hosts' QEMU loses no write to memory in a migration"
run_case mounts_serve_migrations_and_backups "the hosts' own mounts work as shared storage"
run_case a_shared_definition_follows_a_pivot "a definition on the shared file system follows a pivot by virsh"
run_case a_move_to_hung_storage_is_reported "a move to storage that hangs gets a warning, and turning it back blocks nothing"
run_case storage_fails_for_the_named_hosts "the storage gives errors or hangs, for one host or for all"
run_case hung_storage_is_seen "the observer reports a guest whose storage hangs"
run_case lost_uplink_is_seen "the observer reports a guest without an uplink"
run_case other_vms_raise_no_alarm "it reports neither a paused guest nor one that keeps no record"
run_case fence_needs_no_storage "the power switch works while the storage hangs, and the hang outlasts a reboot"
run_case controller_dies_with_its_host "nothing fences a host whose power cable is pulled"
run_case down_ends_a_hang "a lab whose storage hangs can be taken down"
finish
