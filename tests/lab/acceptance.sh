#!/bin/bash
# A site accepts its cluster by doc/acceptance.md: a power cord, a storage cable, an uplink, and a restore.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/manual-lib.sh
. "$(dirname "$0")/helpers/manual-lib.sh"

REST_LIMIT_S=180

status_has() { vrms_report status | matches "$1"; } # PATTERN
is_well() (lacks 'name="vrms-sick(-cure)?"|vrms-sick-(ban|move)' in_node node1 cibadmin --query)
has_left() { vm_is web1 "" Started && ! vm_is web1 "$1" Started; } # HOST
bring_node2_back() {
	lab power on node2
	online 180
	wait_until 180 "no host is sick" is_well
	at_rest
}

set_up() {
	lab vm add web1 --files-only
	vrms vm add web1 --yes --memory 32M --disk /srv/disk/web1.raw --net guests --virt-type qemu --param force_stop=true
	wait_until 120 "web1 runs" booted_beyond web1 0
	vrms backup init --repository /srv/backup
	for node in node1 node2 node3; do echo 'repository = /srv/backup' >"$DIR/nodes/$node/etc/vrms/backup.conf"; done
	vrms plan --apply
	at_rest
	ALSO=2 FIND="survives the loss of any 1 host" typed node1 acceptance.md 'vrms doctor'
	typed node1 acceptance.md 'vrms vm backup'
}

power_cord() {
	typed node1 acceptance.md#pull-a-power-cord 'vrms vm migrate'
	lab power off node2
	wait_until 180 "web1 boots on another host" booted_beyond web1 1
	at_rest
	FIND="node2 -> node" typed node1 acceptance.md#pull-a-power-cord 'vrms failovers'
	same "the fences" 1 "$(fence_count)"
	bring_node2_back
}

storage_cable() {
	typed node1 acceptance.md#pull-a-storage-cable 'vrms vm migrate'
	lab storage hang node2
	wait_until 60 "the status has an error" status_has 'node2.* hangs'
	FIND="directory /srv/disk hangs" typed node1 acceptance.md#pull-a-storage-cable 'vrms status'
	wait_until 240 "web1 boots on another host" booted_beyond web1 2
	same "the fences" 2 "$(fence_count)"
	lab storage well
	bring_node2_back
}

uplink() {
	typed node1 acceptance.md#pull-an-uplink 'vrms vm migrate'
	lab unplug node3 guests
	wait_until 60 "the status has an error" status_has 'node3.* no uplink'
	FIND="has no uplink" typed node1 acceptance.md#pull-an-uplink 'vrms status'
	wait_until 180 "web1 has left" has_left node3
	same "the boots and the fences" "3 2" "$(boots web1) $(fence_count)"
	lab plug node3 guests
	at_rest
}

# The guest counts its boots on its disk, and the backup has one.
has_two_boots() { [ "$(boots web1)" = 2 ]; }
restore() {
	KEYS=y typed node1 acceptance.md 'vrms vm restore'
	wait_until 120 "the guest counts on from its backup" has_two_boots
}

[ -w /dev/fuse ] || skip_all "the kernel has no FUSE"
lab_up --san fuse --vrmsd
run_case set_up "the cluster survives the loss of any host, and the VM has a backup"
run_case power_cord "the VM of a host without power starts elsewhere"
run_case storage_cable "a host whose storage hangs is named and fenced"
run_case uplink "the VM migrates from a host without an uplink"
run_case restore "the backup comes back"
finish
