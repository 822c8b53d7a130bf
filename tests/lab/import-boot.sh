#!/bin/bash
# import-boot.sh - Debian's kernel and udev come from four kinds of sources, with BIOS and with UEFI.  Each
# guest boots unaided, mounts a disk by its serial number, and has its cards under their old names.
# With UEFI it has Debian's shim and GRUB in \EFI\debian, and no fallback loader.
#
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/lvm-lib.sh
. "$(dirname "$0")/helpers/lvm-lib.sh"

[ -e /usr/share/OVMF/OVMF_VARS_4M.fd ] || skip_all "no OVMF (Debian package: ovmf)"
TESTS=$(cd "$(dirname "$0")/.." && pwd)
scratch=$(mktemp -d)
trap 'take_down; rm -rf "$scratch"' EXIT
INIT=identity-init "$TESTS/lab/helpers/foreign-guest.sh" /var/cache/vrms-lab/foreign "$scratch/system.raw" \
	vmw_pvscsi vmxnet3 ahci virtio_pci virtio_scsi virtio_blk virtio_net vfat nls_cp437 nls_ascii || exit

VMWARE_UUID='ddb.uuid = "60 00 C2 9a 1b 2c 3d 4e-5f 60 71 82 93 a4 b5 c6"'
# QEMU cannot show VMware's WWN, which is in udev's own links, so the guest has a rule for the serial number.
VMWARE_DISK=serial-6000c29a1b2c3d4e5f60718293a4b5c6

set_up() { in_node node1 ip address add 10.88.0.1/24 dev guests; }

# Enters a new directory with the guest's system.raw and data.raw.  The VM's name is vmNUMBER.
make_disks() { # NUMBER CARD DISK
	local options="console=ttyS0 quiet no_timer_check cryptomgr.notests mitigations=off address=10.88.0.$1 card=$2 disk=$3"
	mkdir "$SAN/vm$1"
	cd "$SAN/vm$1" || exit
	cp "$scratch/system.raw" .
	echo "default vmlinuz initrd=initrd $options" | mcopy -o -i system.raw@@1M - ::syslinux.cfg
	printf 'linux /vmlinuz %s\ninitrd /initrd\nboot\n' "$options" | mcopy -i system.raw@@1M - ::EFI/debian/grub.cfg
	mformat -C -i data.raw -t 2 -h 64 -s 32 ::
	echo data | mcopy -i data.raw - ::mark
}

answer() { in_node node1 timeout 5 bash -c "cat </dev/tcp/10.88.0.$1/7"; } # NUMBER
answers() {                                                                # NUMBER TEXT
	wait_until 600 "vm$1 answers" answer "$1"
	local text
	text=$(answer "$1")
	[ "$text" = "$2" ] || fail "vm$1 answers '$text' and not '$2'"
}
bring() { # NUMBER FILE PLACE
	cd "$OLDPWD" || exit
	vrms vm import "/srv/vm$1/$2" --to "$3" --net guests --virt-type qemu --backup no --yes \
		--param migration_transport=tcp "${@:4}"
}
remove() { vrms vm remove "vm$1" --force --yes; } # NUMBER

# ---- VMware.  The fourth card lies behind a bridge, and so is the first on the bus.

VMWARE_SLOTS=(192 224 256 1184)
VMWARE_CARDS="ens161=03 ens192=00 ens224=01 ens256=02"

write_vmx() { # NUMBER LINE...
	local i
	make_disks "$1" ens192 "$VMWARE_DISK"
	for i in system data; do
		mv "$i.raw" "$i-flat.vmdk"
		"$TESTS/cli/esxi_disk.py" vmfs "$i" "$(stat -c %s "$i-flat.vmdk")"
	done
	echo "$VMWARE_UUID" >>data.vmdk
	{
		printf '%s\n' "displayName=vm$1" virtualHW.version=19 guestOS=debian12-64 memSize=384 disk.EnableUUID=TRUE \
			scsi0.{present=TRUE,virtualDev=pvscsi,pciSlotNumber=160} scsi0:{0,1}.present=TRUE \
			scsi0:0.fileName=system.vmdk scsi0:1.fileName=data.vmdk "${@:2}"
		for i in 0 1 2 3; do
			printf "ethernet$i.%s\n" present=TRUE virtualDev=vmxnet3 networkName=lan addressType=static \
				"address=00:50:56:00:$1:0$i" "pciSlotNumber=${VMWARE_SLOTS[i]}"
		done
	} | sed 's/=\(.*\)/ = "\1"/' >vm.vmx
}

vmx_bios() {
	write_vmx 11
	bring 11 vm.vmx /srv/disk
	answers 11 "bios data $VMWARE_CARDS"
	remove 11
}

vmx_uefi() {
	write_vmx 12 firmware=efi uefi.secureBoot.enabled=TRUE
	bring 12 vm.vmx /srv/disk
	answers 12 "secure data $VMWARE_CARDS"
	remove 12
}

config() { echo "<vmw:Config ovf:required='false' vmw:key='$1' vmw:value='$2'/>"; }
item() { # ID TYPE FIELD=VALUE|ELEMENT...
	printf '%s\n' '<Item>' "InstanceID=$1" "ResourceType=$2" "${@:3}" '</Item>' | sed -E 's,^(\w+)=(.*),<r:\1>\2</r:\1>,'
}

from_ova() { # NUMBER FIRMWARE ANSWER
	local i end
	make_disks "$1" ens192 "$VMWARE_DISK"
	for i in system data; do
		qemu-img convert -f raw -O vmdk -o subformat=streamOptimized "$i.raw" "$i.vmdk"
	done
	# qemu-img rewrites the descriptor with a random CID, so the rest of a longer one may follow the first NUL.
	end=$(dd if=data.vmdk skip=1 count=20 status=none | sed -nz 1p | tr -d '\0' | wc -c)
	echo "$VMWARE_UUID" | dd of=data.vmdk bs=1 seek=$((512 + end)) conv=notrunc status=none
	cat >vm.ovf <<END
<Envelope xmlns='http://schemas.dmtf.org/ovf/envelope/1' xmlns:ovf='http://schemas.dmtf.org/ovf/envelope/1'
 xmlns:r='urn:rasd' xmlns:vmw='http://www.vmware.com/schema/ovf'>
<References><File ovf:id='f1' ovf:href='system.vmdk'/><File ovf:id='f2' ovf:href='data.vmdk'/></References>
<DiskSection><Disk ovf:diskId='d1' ovf:fileRef='f1' ovf:capacity='50331648'/>
<Disk ovf:diskId='d2' ovf:fileRef='f2' ovf:capacity='2097152'/></DiskSection>
<VirtualSystem ovf:id='vm$1'><VirtualHardwareSection><System><r:VirtualSystemType>vmx-19</r:VirtualSystemType></System>
$(item 1 3 VirtualQuantity=1)
$(item 2 4 'AllocationUnits=byte * 2^20' VirtualQuantity=384)
$(item 3 6 ResourceSubType=VirtualSCSI)
$(item 4 17 Parent=3 AddressOnParent=0 HostResource=ovf:/disk/d1)
$(item 5 17 Parent=3 AddressOnParent=1 HostResource=ovf:/disk/d2)
$(for i in 0 1 2 3; do
		item "1$i" 10 Connection=lan ResourceSubType=VmxNet3 "Address=00:50:56:00:$1:0$i" \
			"$(config slotInfo.pciSlotNumber "${VMWARE_SLOTS[i]}")"
	done)
$(config firmware "$2")
<vmw:ExtraConfig ovf:required='false' vmw:key='disk.EnableUUID' vmw:value='TRUE'/>
</VirtualHardwareSection></VirtualSystem></Envelope>
END
	tar cf vm.ova vm.ovf system.vmdk data.vmdk
	bring "$1" vm.ova /srv/disk
	answers "$1" "$3 data $VMWARE_CARDS"
	remove "$1"
}
ova_bios() { from_ova 13 bios bios; }
ova_uefi() { from_ova 14 efi uefi; }

# ---- RHEL's libvirt, with machine types and paths that Debian lacks

write_xml() { # NUMBER ELEMENTS
	make_disks "$1" enp1s0 virtio-DATA-7
	cat >vm.xml <<END
<domain type='kvm'><name>vm$1</name><memory unit='MiB'>384</memory><vcpu>1</vcpu>
<os><type arch='x86_64' machine='pc-q35-rhel9.2.0'>hvm</type>$2<boot dev='hd'/></os>
<features><acpi/><apic/><smm state='on'/></features>
<devices><emulator>/usr/libexec/qemu-kvm</emulator><controller type='pci' index='0' model='pcie-root'/>
$(printf "<controller type='pci' index='%d' model='pcie-root-port'/>" {1..7})
<disk type='file' device='disk'><driver name='qemu' type='raw'/><source file='/var/lib/libvirt/images/system.raw'/>
<target dev='vda' bus='virtio'/></disk>
<disk type='file' device='disk'><driver name='qemu' type='raw'/><source file='/var/lib/libvirt/images/data.raw'/>
<target dev='vdb' bus='virtio'/><serial>DATA-7</serial></disk>
$(printf "<interface type='bridge'><mac address='52:54:00:00:$1:0%d'/><source bridge='br0'/><model type='virtio'/>
<address type='pci' domain='0' bus='%d' slot='0' function='0'/></interface>" 0 7 1 1)
<serial type='pty'/><video><model type='vga'/></video></devices></domain>
END
}

libvirt_bios() {
	write_xml 15 ''
	bring 15 vm.xml /srv/disk
	answers 15 "bios data enp1s0=01 enp7s0=00"
	remove 15
}

libvirt_uefi() {
	write_xml 16 "<loader readonly='yes' secure='yes' type='pflash'>/usr/share/edk2/ovmf/OVMF_CODE.secboot.fd</loader>
<nvram template='/usr/share/edk2/ovmf/OVMF_VARS.secboot.fd'>/var/lib/libvirt/qemu/nvram/vm16_VARS.fd</nvram>"
	cp /usr/share/OVMF/OVMF_VARS_4M.ms.fd vm16_VARS.fd
	bring 16 vm.xml /srv/disk
	answers 16 "secure data enp1s0=01 enp7s0=00"
	remove 16
}

# ---- Proxmox

write_conf() { # NUMBER CARD DISK LINE...
	make_disks "${@:1:3}"
	mv system.raw vm-100-disk-0.raw
	mv data.raw vm-100-disk-1.raw
	printf '%s\n' "name: vm$1" 'memory: 384' 'ostype: l26' 'boot: order=scsi0;net0' 'scsihw: virtio-scsi-single' \
		'scsi0: local:100/vm-100-disk-0.raw' "net0: virtio=BC:24:11:00:$1:00,bridge=vmbr0" \
		"net2: virtio=BC:24:11:00:$1:02,bridge=vmbr0" "${@:4}" >100.conf
}

proxmox_bios() {
	write_conf 17 ens18 scsi-0QEMU_QEMU_HARDDISK_drive-scsi1 'scsi1: local:100/vm-100-disk-1.raw'
	bring 17 100.conf /srv/disk
	answers 17 "bios data ens18=00 ens20=02"
	remove 17
}

# Volumes have no shared directory for the variables.  The VM first starts on another host than the one
# that has imported it, and then fails over to the third.
proxmox_uefi() {
	write_conf 18 enp6s18 scsi-0QEMU_QEMU_HARDDISK_DATA-7 'scsi1: local:100/vm-100-disk-1.raw,serial=DATA-7' \
		'machine: q35' 'meta: creation-qemu=8.1.5,ctime=1712000000' 'bios: ovmf' \
		'efidisk0: local:100/vm-100-disk-2.qcow2,efitype=4m,pre-enrolled-keys=1'
	qemu-img convert -f raw -O qcow2 /usr/share/OVMF/OVMF_VARS_4M.ms.fd vm-100-disk-2.qcow2
	bring 18 100.conf san --no-start
	in_node node1 crm_resource --quiet --ban --resource vm18 --node node1
	vrms vm start vm18
	answers 18 "secure data enp6s18=00 enp6s20=02"
	lab power off "$(host_of vm18)"
	answers 18 "secure data enp6s18=00 enp6s20=02"
}

lab_up --san lvm
run_case set_up "node1 is on the guests' network"
run_case vmx_bios "a guest with BIOS comes from a .vmx"
run_case vmx_uefi "a guest with Secure Boot comes from a .vmx"
run_case ova_bios "a guest with BIOS comes from an OVA"
run_case ova_uefi "a guest with UEFI comes from an OVA"
run_case libvirt_bios "a guest with BIOS comes from the XML of RHEL"
run_case libvirt_uefi "a guest with Secure Boot comes from the XML of RHEL"
run_case proxmox_bios "a guest with BIOS comes from Proxmox"
run_case proxmox_uefi "a guest with an EFI disk comes from Proxmox onto volumes, and fails over"
rm -rf "$scratch"
finish
