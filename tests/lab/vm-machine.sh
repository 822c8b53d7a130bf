#!/bin/bash
# vm-machine.sh - libvirt starts the machines that "vrms vm add" builds, and their devices stay in place.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/lone-host.sh
. "$(dirname "$0")/helpers/lone-host.sh"

add() { vrms vm add --virt-type qemu --backup no "$@"; }
has() { # VM XPATH...
	local path
	virsh dumpxml "$1" >dump.xml
	for path in "${@:2}"; do
		[ "$(xmllint --xpath "boolean($path)" dump.xml)" = true ] || fail "$1 has no $path: $(cat dump.xml)"
	done
}
exec </dev/null
truncate -s 1M one.iso two.iso

expect 0 -- add web --memory 256M --cpus 2 --disk web.qcow2,size=8M --iso one.iso --iso two.iso
has web "//panic[@model='isa']" "/domain[on_crash='restart']" "//disk/driver[@discard='unmap']" \
	"/domain[vcpu=8][vcpu/@current=2][memory=262144][maxMemory=1048576]" "//topology[@sockets=1][@cores=8]" \
	"count(//disk[target/@bus='scsi']/source[@startupPolicy='optional']) = 2" "//controller[@model='virtio-scsi']" \
	"//disk[target/@dev='vda']/address[@bus='0x01']" "count(//controller[@model='pcie-root-port']) = 9"
expect 0 -- virsh destroy web
expect 0 -- vrms vm edit web --cpus 3 --memory 512M
has web "/domain[vcpu/@current=3][memory=524288]"

# The firmware boots the first of many disks.  Its boot sector writes 1 to the panic device's port 0x505.
printf '\xba\x05\x05\xb0\x01\xee\xf4' >boot.raw
printf '\x55\xaa' | dd of=boot.raw bs=1 seek=510 status=none
truncate -s 1M boot.raw
expect 0 -- add many --memory 32M --no-start --disk boot.raw --disk={a..l}.raw,size=1M
virsh -q set-lifecycle-action many crash preserve --config
expect 0 -- virsh start many
has_crashed() { [ "$(virsh domstate many)" = crashed ]; }
soon has_crashed
expect 0 -- virsh destroy many

expect 0 "4 GiB of memory" -- add desk --os win11 --memory 1G --disk desk.qcow2,size=8M --iso one.iso --no-start
has desk "//os[@firmware='efi']//feature[@name='secure-boot'][@enabled='yes']" "//tpm/backend[@version='2.0']" \
	"//vcpu[@current=2]" "count(//target[@bus='sata']) = 2" "//clock[@offset='localtime']"
expect 0 -- add efi --firmware uefi --tpm --memory 128M --no-start
has efi "//os[@firmware='efi']//feature[@name='secure-boot'][@enabled='no']" //tpm "not(//maxMemory)"

for net in br0,vlan=0 br0,vlan=4095 br0,vlan=2,vlan=3 br0,tag=2 ,vlan=2 network=; do
	expect 1 "--net: '$net' is not" -- add bad --memory 32M --net "$net"
done
[ "$failures" = 0 ]
