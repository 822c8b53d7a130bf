#!/bin/bash
# vrms vm import on one host: a VM keeps its boot disk, serial numbers, cards and VLAN, and gets a
# machine type, firmware, processor and UUID with which it starts here.
# SPDX-License-Identifier: GPL-2.0-or-later
samples=$(realpath "$(dirname "$0")/../unit/cli/descriptions")
# shellcheck source=tests/lab/helpers/lone-host.sh
. "$(dirname "$0")/helpers/lone-host.sh"

ip link add br0 type bridge
mkdir source to
cd source
cp "$samples"/* .
chmod u+w ./*
exec </dev/null
import() { vrms vm import --to "$work/to" --state-dir "$work/state" --virt-type qemu --backup no "$@"; }
devices() { virsh qemu-monitor-command --hmp "$1" info qtree; }
shows() { grep -q -- "$2" <(devices "$1"); }
remove() { virsh -q destroy "$1" && virsh -q undefine --nvram "$1" && rm ../to/"$1"-*; }

printf '\xeb\xfe%508s\x55\xaa' '' >disk.raw
truncate -s 8M disk.raw
cp disk.raw vm-1-disk-0.raw
qemu-img convert -O vmdk -o subformat=monolithicFlat disk.raw wall.vmdk
sed -i '/^ddb.adapterType/a ddb.uuid = "60 00 C2 91 11 22 33 44-55 66 77 88 99 aa bb cc"' wall.vmdk
qemu-img create -q -f vmdk data.vmdk 8M

# ---- VMware: the data disk on IDE has no boot loader, and the VM of ESXi's XML has the same UUID
printf 'ide0:0.%s\n' 'present = "TRUE"' 'fileName = "data.vmdk"' >>wall.vmx
expect 0 "scsi0:0 keeps the serial number 6000c291" "ide0:0 does not tell" "stay behind: novelty0" -- import wall.vmx --net br0
expect 0 'serial = "6000c291112233445566778899aabbcc"' 'vendor = "VMware"' "slot = 192" -- devices wall
expect 0 "bus=\"scsi\"" -- virsh dumpxml wall --xpath '//disk[boot/@order=1]/target'
expect 0 "wall has the BIOS UUID" "esx runs" -- import esx.xml --net br0
expect 0 "dev: pvscsi" 00:50:56:00:02:01 "slot = 192" -- devices esx
expect 1 00:50:56:00:02:01 -- import esx.xml --net br0 --name again
remove esx
remove wall

# The boot code of Windows and of parted cannot start a disk with a GPT.
for code in '3Error loading operating system' '\xfa\xb8\x00\x10\x8e\xd0'; do
	printf '%450s\xee%59s\x55\xaa' '' '' >gpt.raw
	printf %b "$code" 1<>gpt.raw
	truncate -s 8M gpt.raw
	expect 0 'machine="pc-q35' -- import wall.vmx --net br0 --disk ide0:0=gpt.raw --dry-run
done

# ---- Proxmox: the seventh card is enp7s1 on q35, and enp2s1 on i440fx
expect 0 "not all hosts have the machine type pc-q35-99.1" -- import wall.conf --net br0
soon shows wall "Ethernet controller, addr 07:01.0"
expect 0 "Ethernet controller, addr 06:12.0" 0x5000c5000000000{1,2} 'serial = "QM00015"' -- devices wall
virsh -q destroy wall
expect 0 -- vrms vm edit wall --virtio
virsh -q start wall
expect 0 0x5000c5000000000{1,2} -- devices wall
remove wall
expect 0 "WWN of the disk sata1 stays behind" -- import wall.conf --net br0 --bus virtio --dry-run
sed -i 's/^machine:.*/machine: pc-i440fx-7.1/' wall.conf
expect 0 -- import wall.conf --net br0
soon shows wall "Ethernet controller, addr 02:01.0"
expect 0 pc-i440fx-7.1 "<genid>11111111-2222" -- virsh dumpxml wall
remove wall

# ---- a VLAN.  br0 does not filter, and libvirt starts this network without Open vSwitch.
sed -i '/^net/s/$/,tag=7/' wall.conf
echo "<network><name>switch</name><forward mode='bridge'/><bridge name='br0'/><virtualport type='openvswitch'/></network>" >switch
virsh -q net-create switch
expect 0 "-> network=switch,vlan=7" '<tag id="7"/>' -- import wall.conf --net vmbr0=network=switch --dry-run
expect 1 "the VLAN tag 7 stays behind" "--net vmbr0.7=BRIDGE" -- import wall.conf --net vmbr0=br0 --dry-run
expect 0 "the VLAN tag 7 stays behind" -- import wall.conf --net br0 --dry-run
expect 0 "network=switch has to carry this VLAN untagged" -- import wall.conf --net network=switch --no-start
lacks '<vlan' virsh dumpxml wall
virsh -q undefine wall
rm ../to/wall-*

# ---- Red Hat
expect 1 "it is a LUN" "--disk sda=none" -- import rhel.xml --net br0
expect 0 "so the VM gets pc-q35-6.2" "lacks the firmware" "cannot keep its processor" "rhel runs" -- \
	import rhel.xml --net br0 --disk sda=none
expect 0 'serial = "system"' "acpi-index = 1" -- devices rhel
remove rhel
expect 0 "rhel runs" -- import rhel.xml --net br0 --disk sda=vm-1-disk-0.raw
remove rhel

# ---- an OVF with two VMs
expect 0 "empty; 3 MiB" "pair.ovf#one: imported" "pair.ovf#two: imported" -- import pair.ovf --no-start --verbose
expect 1 "for one source, such as pair.ovf#one" -- import pair.ovf --name three
expect 0 "three: 32 MiB" -- import pair.ovf#two --name three --no-start
expect 1 "has no VM with the id 'four'" -- import pair.ovf#four

[ $failures = 0 ]
