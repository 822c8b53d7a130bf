#!/bin/bash
# import-guest.sh - an imported Linux guest that has only its old drivers and a static address on its
# old card's name boots, answers on that address, migrates live and fails over.
#
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

CACHE=/var/cache/vrms-lab/foreign
scratch=$(mktemp -d)
trap 'take_down; rm -rf "$scratch"' EXIT
make_guest() { "$(dirname "$0")/helpers/foreign-guest.sh" $CACHE "$scratch/$1.raw" "${@:2}"; } # NAME MODULE...
make_guest vmware vmw_pvscsi vmxnet3 || exit

import_vm() { vrms vm import "$@" --to /srv/disk --virt-type qemu --backup no --yes --param migration_transport=tcp; }

set_address() { # FORMAT IMAGE CARD NUMBER
	printf '%-511s\n' "$3 10.88.0.$4/24" >"$scratch/sector"
	qemu-io -f "$1" -c "write -q -s $scratch/sector 40M 512" "$2"
}
# answer NUMBER: prints "BOOTS SECONDS CARD DRIVER DRIVER", as foreign-init describes.
answer() { in_node node1 timeout 5 bash -c "cat </dev/tcp/10.88.0.$1/7" 2>/dev/null; }
answers() { # NUMBER BOOTS DEVICES [SECONDS]
	local boots seconds devices
	read -r boots seconds devices <<<"$(answer "$1")"
	[ "$boots $devices" = "$2 $3" ] && [ "$seconds" -gt "${4:-0}" ]
}
seconds_of() {
	QUIET=1 wait_until 120 "an answer" eval "answer $1 | grep . >$scratch/answer"
	cut -d' ' -f2 "$scratch/answer"
}

# lives NAME NUMBER BOOTS DEVICES: the guest answers, migrates live, and survives the death of node2.
lives() {
	wait_until 600 "$1 answers with $4" answers "${@:2}"
	[ "$(vm_node "$1")" = node2 ] || vrms vm migrate "$1" node2
	vrms vm migrate "$1" node1
	wait_until 120 "it writes to its disk after a live migration" answers "${@:2}" $(($(seconds_of "$2") + 1))
	vrms vm migrate "$1" node2
	lab power off node2
	wait_until 600 "it answers after a fail-over" answers "$2" $(($3 + 1)) "$4"
	lab power on node2
	online 300
	vrms vm stop "$1" --force --yes
}

set_up() {
	in_node node1 ip address add 10.88.0.1/24 dev guests
	mkdir "$SAN/old"
}

write_vmx() { # NAME DISK NUMBER SLOT
	cat >"$SAN/old/$1.vmx" <<END
.encoding = "UTF-8"
virtualHW.version = "19"
displayName = "$1"
guestOS = "debian11-64"
memSize = "192"
scsi0.present = "TRUE"
scsi0.virtualDev = "pvscsi"
scsi0.pciSlotNumber = "160"
scsi0:0.present = "TRUE"
scsi0:0.fileName = "$2"
ethernet0.present = "TRUE"
ethernet0.virtualDev = "vmxnet3"
ethernet0.networkName = "VM Network"
ethernet0.addressType = "static"
ethernet0.address = "00:50:56:00:00:$3"
ethernet0.pciSlotNumber = "$4"
END
}

# Only the snapshot's delta has the right address.
from_a_vmx_with_a_snapshot() {
	set_address raw "$scratch/vmware.raw" ens192 99
	qemu-img convert -O vmdk -o subformat=monolithicFlat "$scratch/vmware.raw" "$SAN/old/app.vmdk"
	qemu-img create -q -f vmdk -b app.vmdk -F vmdk "$SAN/old/app-000001.vmdk"
	set_address vmdk "$SAN/old/app-000001.vmdk" ens192 11
	write_vmx app app-000001.vmdk 11 192
	import_vm /srv/old/app.vmx --net "VM Network=guests"
	lives app 11 1 "ens192 vmxnet3 vmw_pvscsi"
}

# The OVA is that of the first guest, which has booted twice by now.
from_an_ova() {
	vrms vm export app --ova /srv/old/app.ova
	vrms vm remove app --yes
	import_vm /srv/old/app.ova --name app2 --net guests=guests
	lives app2 11 3 "ens192 vmxnet3 vmw_pvscsi"
}

from_proxmox() {
	make_guest proxmox virtio_pci virtio_scsi virtio_net
	set_address raw "$scratch/proxmox.raw" ens18 12
	qemu-img convert -O qcow2 "$scratch/proxmox.raw" "$SAN/old/vm-100-disk-0.qcow2"
	cat >"$SAN/old/100.conf" <<'END'
boot: order=scsi0;net0
cores: 1
memory: 192
name: pve
net0: virtio=BC:24:11:00:00:12,bridge=vmbr0
ostype: l26
scsi0: local:100/vm-100-disk-0.qcow2,size=48M
scsihw: virtio-scsi-single
END
	import_vm /srv/old/100.conf --disk scsi0=/srv/old/vm-100-disk-0.qcow2 --net vmbr0=guests
	lives pve 12 1 "ens18 virtio_net virtio_scsi"
}

to_virtio_and_back() {
	make_guest both vmw_pvscsi vmxnet3 virtio_pci virtio_scsi virtio_net
	set_address raw "$scratch/both.raw" ens224 13
	qemu-img convert -O vmdk "$scratch/both.raw" "$SAN/old/both.vmdk"
	write_vmx both both.vmdk 13 224
	import_vm /srv/old/both.vmx --net "VM Network=guests" --no-start
	vrms vm edit both --virtio
	vrms vm start both
	wait_until 600 "it answers with virtio" answers 13 1 "ens224 virtio_net virtio_scsi"
	vrms vm edit both --no-virtio
	vrms vm restart both --force --yes
	wait_until 600 "it answers with its former devices" answers 13 2 "ens224 vmxnet3 vmw_pvscsi"
}

lab_up -n 3 --vrmsd
run_case set_up "node1 is on the guests' network"
run_case from_a_vmx_with_a_snapshot "a guest with pvscsi and ens192 comes from a .vmx with a snapshot"
run_case from_an_ova "it comes from an OVA that the export has written"
run_case from_proxmox "a guest with ens18 comes from Proxmox"
run_case to_virtio_and_back "its card keeps its name with virtio, and after the way back"
rm -rf "$scratch"
finish
