#!/bin/bash
# Disks as volumes on three nodes: the lock, killed writers, a VM's life, a dead host, a full volume.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/lvm-lib.sh
. "$(dirname "$0")/helpers/lvm-lib.sh"

set_up() {
	make_repository node1 node2 node3
}

groups() {
	printf x | dd of="$SAN/lab-lun3" bs=1M seek=3 conv=notrunc status=none
	refused "holds something" storage add other "${LUN}3"
	cmp -n 3M "$SAN/lab-lun3" /dev/zero
	fallocate --punch-hole --length 4M "$SAN/lab-lun3"
	refused "holds something" storage add other "${LUN}1"
	refused "no lasting name" storage add other /dev/null
	refused "take another name" storage add shm "${LUN}3"
	# The same name for another LUN.
	truncate -s 1G "$SAN/stranger"
	in_node node3 sh -c "mv ${LUN}3 /dev/aside && vrms-lab node-map ${LUN}3 /srv/stranger 0 $((1 << 30))"
	refused "node3 sees other LUNs" storage add other "${LUN}3"
	in_node node3 mv /dev/aside "${LUN}3"
	vrms storage add other "${LUN}3"
	ASK=node2 vrms storage create /dev/other/one 1M
	refused "still has volumes" storage remove --yes other
	vrms storage delete --yes --wipe /dev/other/one
	vrms storage remove --yes other
	same "groups" san "$(ASK=node3 vrms storage list --json | jq -r '.groups[].name')"
}

writers() {
	local node job jobs=()
	for node in node1 node2 node3; do
		in_node "$node" sh -ec "for i in 1 2 3 4; do vrms storage create /dev/san/$node-\$i 1M; done" >/dev/null &
		jobs+=($!)
	done
	for job in "${jobs[@]}"; do
		wait "$job"
	done
	same "volumes" 12 "$(volumes --select lv_tags=vrms_ready | wc -l)"
	group_is_sound
}

killed_writer() {
	hold_lock node2 half
	in_node node2 kill -KILL "$(<"$SAN/slow/holder")"
	wait_until 60 "its lvm keeps the lock" waits_for "node2 has the lock"
	in_node node2 kill -KILL "$(in_node node2 pgrep -ox vrmsd)"
	wait_until 60 "also without vrmsd" waits_for "node2 runs no vrmsd"
	ASK=node2 refused pacemaker_remote storage create /dev/san/next 1M
	in_node node2 setsid -f vrmsd -c /etc/corosync/vrmsd.conf >/dev/null 2>&1 </dev/null
	wait_until 60 "its new vrmsd keeps the lock for the lvm that lives" waits_for "node2 has the lock"
	is_freed early
	rm "$SAN/slow/holder"
	vrms storage create /dev/san/next 1M
	vrms storage tidy
	is_freed half
}

old_data() {
	local at
	vrms storage create /dev/san/secret 4M
	at=$(by_hand lvs --noheadings -o seg_pe_ranges san/secret)
	vrms storage activate /dev/san/secret
	in_node node1 qemu-io -f qcow2 -c 'write -q -P 7 0 4M' /dev/san/secret
	vrms storage delete --yes /dev/san/secret
	for byte in 7 0; do
		vrms storage create /dev/san/heir 4M
		same "its extents" "$at" "$(by_hand lvs --noheadings -o seg_pe_ranges san/heir)"
		holds /dev/san/heir "0 0 4M"
		vrms storage activate /dev/san/heir
		in_node node1 qemu-io -r -f raw -c "read -q -P $byte 1M 1M" /dev/san/heir
		vrms storage delete --yes --wipe /dev/san/heir
	done
}

mode_of_backup() { backup take --json web | jq -r '.parts[] | select(.name == "vda").mode'; }
life() {
	local disk
	add_vm web --prefer node2
	disk=$(disk_of web)
	write_live web 1 1M
	same "first backup" full "$(ASK=node2 mode_of_backup)"
	refused "only grow" vm edit web --disk vda=8M
	refused "is a disk of web" storage delete --yes "$disk"
	vrms storage activate --on node3 "$disk"
	vrms vm edit web --disk vda=256M
	same "size of the other mapping" $((320 << 20)) "$(in_node node3 blockdev --getsize64 "$disk")"
	write_live web 2 200M
	vrms vm migrate --yes web node1
	wait_until 30 "the source lets go" in_node node2 test ! -e "$disk"
	vrms vm stop --force web
	same "backup while it is off, on a third host" incremental "$(ASK=node3 mode_of_backup)"
	vrms vm clone --no-start web copy | tail -n 1
	vrms vm edit copy --disk vda=300M
	holds "$(disk_of copy)" "1 1M 1M" "2 200M 1M" "0 299M 1M"
	ASK=node2 backup restore --disk vda=/dev/san/restored web@2
	holds /dev/san/restored "1 1M 1M" "2 200M 1M"
}

runs_elsewhere() { [ "$(host_of web)" != node2 ] && runs web; }
dead_host() {
	local disk calls
	disk=$(disk_of copy)
	vrms vm start web
	[ "$(host_of web)" = node2 ] || vrms vm migrate --yes web node2
	hold_lock node2 never
	in_node node1 crm_attribute -n maintenance-mode -v true # nobody is fenced
	lab power off node2
	wait_until 60 "nobody writes before the fence" waits_for "node2 is lost and not yet confirmed off"
	is_freed early
	in_node node1 crm_attribute -n maintenance-mode -D
	wait_until 120 "web runs again" runs_elsewhere
	calls=$(journal "$(host_of web)" | jq -rs '.[(map(.event == "ring") | rindex(true)):][] |
		select(.event | startswith("storage")) | .text // .state' | grep -v 'by vrms: lvs') # the doctor's
	say "since the loss: $calls"
	same "calls of lvm and turns at the lock" "1 1" "$(wc -l <<<"$calls") $(grep -c 'lvchange -ay' <<<"$calls")"
	contains "removal" "$(vrms vm remove --delete-disks copy <<<copy)" "node2 is away"
	same "marked" "${disk##*/}" "$(volumes --select lv_tags=vrms_gone)"
	refused "is removed" storage activate "$disk"
	vrms vm stop --force web
	lab power on node2
	wait_until 120 "it is freed when node2 is back" is_freed "$disk"
	online 120
	holds "$(disk_of web)" "1 1M 1M" "2 200M 1M"
}

journal_has() { journal node1 | grep -F "$1"; }
full_volume() {
	local disk pid
	loose_vm boot
	add_vm full --no-start --prefer node1
	disk=$(disk_of full)
	vrms storage activate "$disk"
	# Behind a snapshot each write needs new room, the guest's first one too.
	in_node node1 sh -ec "qemu-io -f qcow2 -c 'write -q 0 64M' -c 'write -q -s /srv/disk/boot.raw 0 64k' $disk
		qemu-img snapshot -c old $disk
		(echo write -q 64k 62M; seq -f 'write -q %gk 64k' 63552 64 65472) | qemu-io -f qcow2 $disk | grep -c 'No space'"
	by_hand lvcreate -qq -an -Zn -l 100%FREE -n filler san
	refused "not made by VRMS" storage delete --yes /dev/san/filler
	vrms vm start --no-wait full
	wait_until 90 "the full group is told" journal_has "stays paused: $disk is full"
	pid=$(qemu_pid full node1)
	by_hand lvremove -qq san/filler
	wait_until 90 "the volume is extended" journal_has "$disk was full"
	wait_until 30 "the VM goes on" runs full
	same "its process" "$pid" "$(qemu_pid full node1)"
	same "failures" 0 "$(fail_count full node1)"
	group_is_sound
}

lab_up --san lvm
run_case set_up "a repository"
run_case groups "only blank LUNs that all hosts share become a group"
run_case writers "three writers at once lose no volume"
run_case killed_writer "the lock outlives its command and vrmsd, and ends with lvm"
run_case old_data "a new disk shows no old data, and wiping removes it"
run_case life "a VM is added, grown, migrated, backed up, cloned and restored"
run_case dead_host "a host dies with the lock and a VM"
run_case full_volume "a full volume is extended while its VM waits"
finish
