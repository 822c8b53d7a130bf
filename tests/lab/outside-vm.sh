#!/bin/bash
# outside-vm.sh - neither vrms nor vrms-backup touches the disk of a stopped resource while a VM
# outside the cluster has it on another host.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

ASK=node1
backup() { in_node "$ASK" vrms-backup "$@" --repository /srv/repository; }
restore() { backup restore web --disk vda=/srv/web.raw --overwrite "$@"; }

disk_is_kept() {
	local said
	! said=$(restore "$@" 2>&1) || fail "the restore is not refused: $said"
	contains "the restore" "$said" "VM 'outside' uses '/srv/web.raw' as its disk on host 'node2'"
	said=$(in_node "$ASK" vrms vm remove web --delete-disks --dry-run 2>&1)
	contains "the removal" "$said" "/srv/web.raw stays: outside uses it"
	matches newer <"$SAN/web.raw" || fail "the disk was overwritten"
}

outside_vm_keeps_its_disk() {
	truncate -s 1M "$SAN/web.raw"
	in_node "$ASK" vrms vm add web --yes --memory 16M --virt-type qemu --net guests --no-start --backup no \
		--disk /srv/web.raw,format=raw --param migration_transport=tcp
	backup init
	backup take web
	echo newer | dd of="$SAN/web.raw" conv=notrunc status=none
	echo "<domain type='qemu'><name>outside</name><memory unit='MiB'>16</memory><os><type>hvm</type></os>
		<devices><disk><source file='/srv/web.raw'/><target dev='vda'/></disk></devices></domain>" >"$SAN/outside.xml"
	in_node node2 virsh define /srv/outside.xml
	disk_is_kept
	in_node node2 virsh start outside
	in_node node2 virsh undefine outside
	disk_is_kept
	disk_is_kept --force
	in_node node2 virsh destroy outside
	restore
}

lab_up -n 2 --vrmsd
run_case outside_vm_keeps_its_disk "neither program touches the disk of another host's VM, defined or running"
finish
