#!/bin/bash
# outages.sh - a healthy guest is not switched off, and a VM does not stay down after its cause has gone.
#
# VRMS_OUTAGES lists the outages of all storage through which a Linux guest writes, each as FAULT:SECONDS.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for jq, and for shells in nodes and guests
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lab/helpers/real-guest.sh
. "$(dirname "$0")/helpers/real-guest.sh"

add_vm() { # NAME DISK OPTION...
	vrms vm add "$1" --yes --memory 32M --disk "$2" --virt-type qemu --backup no --no-agent "${@:3}"
}
status_is() { vrms status --json | jq -e "$1"; } # FILTER

set_up() {
	lab vm add web --files-only
	add_vm web /srv/disk/web.raw --net guests
	wait_until 120 "web runs" booted_beyond web 0
	at_rest
}

# The guest has no driver for its card, so only QEMU can send a frame.
start_is_announced() {
	local host
	host=$(vm_node web)
	in_node "$host" bridge fdb show br guests dynamic |
		matches "$(in_node "$host" virsh -q domiflist web | awk '{ print $NF }')"
}

restart_is_refused_without_the_disk() {
	local before said
	before=$(boots web)
	chmod 700 "$DIR/san/disk"
	said=$(vrms vm restart web 2>&1) && fail "the restart was not refused: $said"
	chmod 755 "$DIR/san/disk"
	contains "the refusal" "$said" "would not start again"
	same boots "$before" "$(boots web)"
}

frozen_qemu() {
	local host before
	host=$(vm_node web) before=$(boots web)
	in_node "$host" kill -STOP "$(qemu_pid web "$host")"
	wait_until 180 "web has booted again" booted_beyond web "$before"
	in_node "$host" grep -q 'although its storage works' /var/log/pacemaker/pacemaker.log
	same fences 0 "$(fence_count)"
}

# The guest ignores the power button for longer than its stop time-out, also while it cannot write.
shutdown_outlasts_outages() {
	local fault stop
	lab vm add slow --files-only
	add_vm slow /srv/disk/slow.raw --stop-timeout 20s
	lab vm order slow deaf
	wait_until 120 "slow runs" counts slow 3
	vrms vm stop slow >"$DIR/stop" &
	stop=$!
	wait_until 90 "the command says that it waits" grep "while it writes" "$DIR/stop"
	restart_libvirtd "$(vm_node slow)"
	for fault in fail hang; do
		lab storage "$fault"
		sleep 30
		lab storage well
		wait_until 90 "slow writes again" counts slow $(($(ticks slow) + 2))
	done
	lab vm order slow obey
	wait "$stop"
	lacks "switched off" cat "$DIR/stop"
}

is_barred_everywhere() { is "$(count_lines 'name="fail-count-web#start' in_node "$ASK" cibadmin --query)" 3; }

# The copy stalls for longer than the job waits for a file that does not change.
disk_is_copied_back() {
	local host before
	at_rest
	host=$(vm_node web) before=$(boots web)
	mv "$SAN/disk/web.raw" "$SAN/web.saved"
	in_node "$host" kill -KILL "$(qemu_pid web "$host")"
	wait_until 180 "the start has failed on all hosts" is_barred_everywhere
	lacks ', survives' vrms_report status
	in_node node2 sh -c '{ head -c 4096; sleep 50; cat; } </srv/web.saved >/srv/disk/web.raw'
	same "the boots during the copy" "$before" "$(boots web)"
	wait_until 180 "web runs by itself" booted_beyond web "$before"
	wait_until 180 "no host bars it" eval '(lacks "fail-count-web#start" in_node "$ASK" cibadmin --query)'
}

# A file system that has been shut down (EXT4_IOC_SHUTDOWN) fails QEMU's open file, as NFS does after the loss of a lock.
only_a_restart_helps() {
	local pid
	lab vm add stale --files-only
	truncate -s 16M "$DIR/nodes/node1/var/log/ext4"
	in_node node1 sh -ec 'mkdir /run/stale; mkfs.ext4 -q /var/log/ext4; mount -o loop /var/log/ext4 /run/stale
		cp /srv/disk/stale.raw /run/stale'
	add_vm stale /run/stale/stale.raw --only node1
	pid=$(qemu_pid stale node1)
	in_node node1 sh -ec 'exec 9</run/stale; umount --lazy /run/stale; cp /srv/disk/stale.raw /run/stale
		python3 -c "import fcntl; fcntl.ioctl(9, 0x8004587d, bytes([2, 0, 0, 0]))"'
	wait_until 90 "the status has an error" status_is 'any(.problems[]; .id == "vm.paused" and .level == "error")'
	has_new_qemu() { [ "$(qemu_pid stale node1)" -ne "$pid" ]; }
	wait_until 180 "the VM has a new QEMU" has_new_qemu
	same fences 0 "$(fence_count)"
}

# The guest notes each block that its disk has acknowledged, and ends at the first error.
written() { in_guest db 'cat /run/written'; }
has_written() { [ "$(written)" -gt "$1" ]; }
guest_writes_through_outages() {
	local outage boot count host
	need_real_guests
	cp "$SMALL_GUEST" "$SAN/disk/db.qcow2"
	truncate -s 16M "$SAN/disk/blocks.raw"
	vrms vm add db --yes --memory 256M --virt-type qemu --disk /srv/disk/db.qcow2 --disk /srv/disk/blocks.raw --backup no
	await_guest db
	host=$(vm_node db) boot=$(in_guest db 'cat /proc/sys/kernel/random/boot_id')
	in_guest db 'for n in $(seq 30000); do
		echo $n | dd of=/dev/vdb seek=$n conv=sync,notrunc,fsync oflag=direct || exit
		echo $n >/run/next; mv /run/next /run/written; sleep 0.2
	done </dev/null >/dev/null 2>&1 &'
	wait_until 120 "the guest writes" has_written 5
	for outage in ${VRMS_OUTAGES:-hang:4 fail:4 hang:100 fail:100}; do
		lab storage "${outage%:*}"
		sleep "${outage#*:}"
		[ "${outage#*:}" -lt 60 ] || status_is 'any(.problems[]; .level == "error")'
		lab storage well
		wait_until 120 "the guest answers after $outage" written
		count=$(written)
		wait_until 120 "it writes again" has_written $((count + 5))
		same "its boot" "$boot" "$(in_guest db 'cat /proc/sys/kernel/random/boot_id')"
		same "its host, its failures and the fences" "$host 0 0" "$(vm_node db) $(fail_count db "$host") $(fence_count)"
	done
	count=$(written)
	dd if="$SAN/disk/blocks.raw" skip=1 count="$count" status=none | tr -d '\000' | cmp - <(seq "$count")
	say "all $count acknowledged blocks are on the storage"
}

recover() { lab storage well; }

[ -w /dev/fuse ] || skip_all "the kernel has no FUSE"
lab_up --san fuse --vrmsd
run_case set_up "a VM runs with the default settings"
run_case start_is_announced "the bridge knows a guest that has sent nothing"
run_case restart_is_refused_without_the_disk "a restart is refused if QEMU could not open the disk again"
run_case frozen_qemu "a QEMU that stands still is replaced"
run_case shutdown_outlasts_outages "an outage of the storage does not end a slow shutdown"
run_case disk_is_copied_back "a VM starts by itself when its disk is back, and not from half a copy"
run_case only_a_restart_helps "a guest is restarted when only QEMU's open file is dead"
run_case guest_writes_through_outages "a Linux guest loses no write, and is not restarted, when all hosts lose the storage"
finish
