# old-host.sh - lets node3, once it has left the cluster, play a single libvirt host from which VMs
# are imported.  Their disks lie on its own file system.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash

OLD=qemu+tcp://node3/system
IMAGES=/var/lib/libvirt/images
old_virsh() { in_node node3 virsh -q "$@"; }

# old_vm NAME [OS] [DEVICES]: defines the lab's counting guest with autostart, on an overlay.
old_vm() {
	lab vm add "$1" --files-only >/dev/null
	in_node node3 mkdir -p $IMAGES
	in_node node3 cp "/srv/disk/$1.raw" "$IMAGES/$1.raw"
	lab vm remove "$1" >/dev/null
	in_node node3 truncate -s 24M "$IMAGES/$1.raw"
	in_node node3 dd if=/dev/urandom of="$IMAGES/$1.raw" bs=1M seek=8 count=16 conv=notrunc status=none
	in_node node3 qemu-img create -q -f qcow2 -b "$1.raw" -F raw "$IMAGES/$1.qcow2"
	cat >"$SAN/old.xml" <<END
<domain type='qemu'><name>$1</name><memory unit='MiB'>16</memory>
<os><type arch='x86_64' machine='pc'>hvm</type>${2:-}</os><features><acpi/></features><devices>
<disk type='file'><driver name='qemu' type='qcow2'/><source file='$IMAGES/$1.qcow2'/><target dev='vda'/></disk>
<interface type='bridge'><source bridge='guests'/><model type='virtio'/></interface>
<serial type='file'><source path='/var/log/$1.serial'/></serial>${3:-}</devices></domain>
END
	old_virsh define /srv/old.xml
	old_virsh autostart "$1"
}

import_old() { # NAME OPTION...
	in_node node1 vrms vm import "$OLD#$1" --net guests=guests --backup no --yes "${@:2}"
}

# count_in NODE IMAGE: prints "BOOTS TICKS" from the disk of a counting guest, which may be running.
count_in() {
	in_node "$1" sh -c "qemu-img dd -U -f qcow2 bs=512 count=2 if=$2 of=/tmp/count && cat /tmp/count" |
		tail -c 512 | tr -d '\000' | sed -n 's/^VRMS boot 0*\([0-9]\+\) tick 0*\([0-9]\+\).*/\1 \2/p'
}
ticks_in() { count_in "$@" | cut -d' ' -f2; }
ticks_beyond() { [ "$(ticks_in "$2" "$3")" -gt "$1" ]; } # TICKS NODE IMAGE
new_disk() { in_node node1 virsh -q domblklist "$1" | awk '$1 == "vda" { print $2 }'; }
start_old() {
	old_virsh start "$1"
	wait_until 120 "$1 counts on the old host" ticks_beyond 1 node3 "$IMAGES/$1.qcow2"
}

# has_arrived NAME: it runs under Pacemaker, has never booted again, and the old host has lost it.
has_arrived() {
	local disk
	disk=$(new_disk "$1")
	lacks "^$1\$" old_virsh list --all --name
	in_node node3 test ! -L "/etc/libvirt/qemu/autostart/$1.xml"
	wait_until 120 "Pacemaker has $1" vm_is "$1" node1 Started
	wait_until 120 "$1 counts on" ticks_beyond "$(ticks_in node3 "$IMAGES/$1.qcow2")" node1 "$disk"
	same "its boots" 1 "$(count_in node1 "$disk" | cut -d' ' -f1)"
	same "the data of its backing file" "$(in_node node3 tail -c 16M "$IMAGES/$1.raw" | cksum)" \
		"$(in_node node1 sh -c "qemu-img convert -U -f qcow2 $disk /tmp/whole && tail -c 16M /tmp/whole" | cksum)"
}

a_running_vm_comes_from_a_single_host() {
	old_vm web
	start_old web
	import_old web --to /srv/disk
	has_arrived web
	in_node node1 vrms vm migrate web node2
	same "its boots after a migration" 1 "$(count_in node2 /srv/disk/web-vda.qcow2 | cut -d' ' -f1)"
	in_node node1 vrms vm remove web --force --yes
}
