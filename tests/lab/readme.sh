#!/bin/bash
# The README's steps give a VM that outlives its host, and whose backup can be restored.
#
# packaging/try.sh also runs this with the installed packages in a clean Debian.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/manual-lib.sh
. "$(dirname "$0")/helpers/manual-lib.sh"

# The lab's guest counts its boots in the second sector of its disk.
boots_are() { # COUNT
	qemu-img dd -U -f qcow2 bs=512 count=2 if="$SAN/disk/web1.qcow2" of="$DIR/sectors" &&
		tail -c 512 "$DIR/sectors" | matches -a "^VRMS boot 0*$1 tick"
}

set_up() {
	local node
	contains "the lab's schema" "$(in_node node1 cibadmin --query)" \
		"validate-with=\"$(basename -s .rng /usr/share/pacemaker/pacemaker-[0-9]*.rng | sort -V | tail -n 1)\""
	lab vm add web1 --files-only
	qemu-img convert -f raw -O qcow2 "$SAN/disk/web1.raw" "$SAN/disk/web1.qcow2"
	KEYS=y typed node1 README.md 'vrms setup --beats' 1
	for node in node2 node3; do
		KEYS=y typed "$node" README.md 'vrms setup   '
	done
	ALSO=2 typed node1 README.md 'vrms vm add'
	in_node node1 vrms plan --apply # vrmsd would take up to a minute.
	at_rest
	wait_until 120 "the guest has booted" boots_are 1
	typed node1 README.md 'vrms vm backup'
	ALSO=2 SAYS="1 VM runs, survives the loss of any 1 host" typed node1 README.md 'vrms status'
}

migrates() {
	local target
	target=$(node_of_others "$(host_of web1)")
	in_node node1 vrms vm migrate --yes web1 "$target"
	same "its host" "$target" "$(host_of web1)"
	boots_are 1
}

fails_over() {
	local lost
	in_node "$(host_of web1)" vrms backup take web1
	lost=$(host_of web1)
	ASK=$(node_of_others "$lost")
	lab power off "$lost"
	wait_until 120 "the guest has booted again" boots_are 2
	at_rest
	differs "its host" "$lost" "$(host_of web1)"
	same "fences" 1 "$(fence_count)"
	contains "the fence" "$(in_node "$ASK" vrms failovers)" "second opinion: the heartbeat is silent"
	in_node "$ASK" vrms backup restore web1@2 --disk vda=/srv/restored --format raw
	head -c 1024 "$SAN/restored" | tail -c 512 | matches -a '^VRMS boot 0*1 tick'
}

lab_up --no-sizes
run_case set_up "the README's commands set VRMS up and protect a VM"
run_case migrates "the VM migrates live"
run_case fails_over "it runs again after a power cut, and its backup has the disk from before"
finish
