#!/bin/bash
# vm-machine.sh - libvirt starts the machines that "vrms vm add" builds, and a seed of cloud-init
# holds what the options say.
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
has_crashed() { [ "$(virsh domstate "$1")" = crashed ]; }
boots() { # VM: with the disk boot.raw
	virsh -q set-lifecycle-action "$1" crash preserve --config
	virsh -q start "$1"
	soon has_crashed "$1"
	virsh -q destroy "$1"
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
boots many

# Imported machines boot with the devices that the builder adds to theirs.
ip link add lan type bridge
for machine in pc q35; do
	printf '%s\n' "name: $machine" "machine: $machine" 'memory: 32' 'scsihw: pvscsi' 'scsi0: local:1/a.raw' \
		"net0: virtio=02:00:00:00:00:0${#machine},bridge=vmbr0" >1.conf
	expect 0 -- vrms vm import 1.conf --disk scsi0=boot.raw --to . --net lan --virt-type qemu --backup no --no-start --yes
	boots $machine
done
has pc "//interface/address[@bus='0x00'][@slot='0x12']"
has q35 "//interface/address[@bus='0x06'][@slot='0x12']" "count(//controller[@model='pcie-root-port']) = 4"

expect 0 "4 GiB of memory" -- add desk --os win11 --memory 1G --disk desk.qcow2,size=8M --iso one.iso --no-start
has desk "//os[@firmware='efi']//feature[@name='secure-boot'][@enabled='yes']" "//tpm/backend[@version='2.0']" \
	"//vcpu[@current=2]" "count(//target[@bus='sata']) = 2" "//clock[@offset='localtime']"
expect 0 -- add efi --firmware uefi --tpm --memory 128M --no-start
has efi "//os[@firmware='efi']//feature[@name='secure-boot'][@enabled='no']" //tpm "not(//maxMemory)"

for net in br0,vlan=0 br0,vlan=4095 br0,vlan=2,vlan=3 br0,tag=2 ,vlan=2 network=; do
	expect 1 "--net: '$net' is not" -- add bad --memory 32M --net "$net"
done

# ---- the seed of cloud-init, in files
bring() { vrms vm import cloud.raw --name gold --memory 32M --virt-type qemu --to . --net lan --backup no "$@"; }
seed_of() { qemu-img convert -U "$1-seed.qcow2" seed.iso && tr -d '\0\n ' <seed.iso; }
truncate -s 1M cloud.raw
printf '# admin\r\nssh-ed25519 AAAAkey "J\xc3\xb6rg"\r\n' >admin.pub
echo '-----BEGIN OPENSSH PRIVATE KEY-----' >./admin
printf '#cloud-config\npassword: sesame\n' >web.yaml
expect 1 "admin:1: the line is not a public key" -- bring --ssh-key admin
expect 1 "begin with #cloud-config" -- bring --user-data admin.pub
expect 1 "a network card of its own" -- bring --address dhcp --address dhcp
for address in 192.0.2.2 192.0.2.2/33 gateway=192.0.2.1 192.0.2.2/24,gateway=x "192.0.2.2/24," \
	192.0.2.2/24,gateway=192.0.2.1,gateway=192.0.2.3; do
	expect 1 "--address: '$address' is not" -- bring --address "$address"
done
expect 1 "outside the subnet" -- bring --address 192.0.2.2/25,2001:db8::2/64,gateway=192.0.2.129 --dry-run
expect 1 "disks only grow" -- vrms vm import web.qcow2 --name small --memory 32M --to . --disk-size 4M
expect 0 "gold-seed.qcow2 would be the seed" -- bring --user-data web.yaml --dry-run
lacks sesame cat output

expect 0 -- bring --ssh-key admin.pub --user-data web.yaml --disk-size +8M \
	--address 2001:db8::2/64,gateway=fe80::1,192.0.2.2/24,gateway=192.0.2.129,dns=192.0.2.1
expect 0 "9 MiB" -- qemu-img info -U gold-vda.qcow2
expect 0 600 -- stat -c %a gold-seed.qcow2
expect 0 "$(virsh -q domuuid gold)" sesame '["ssh-ed25519AAAAkey\"Jörg\""]' '["192.0.2.2/24","2001:db8::2/64"]' \
	'"gateway6":"fe80::1"' '"routes":[{"to":"0.0.0.0/0","via":"192.0.2.129"}]' -- seed_of gold
expect 0 -- vrms backup init
expect 0 -- vrms vm clone gold copy --running --no-start --backup no
expect 0 "$(virsh -q domuuid copy)" '"local-hostname":"copy"' -- seed_of copy
lacks 'sesame|192.0.2.2' cat -v seed.iso
has copy "count(//disk) = 2" "//disk[serial='vrms-seed']/source[@file='$work/copy-seed.qcow2']"
expect 0 -- vrms vm remove --delete-disks copy <<<copy
[ ! -e copy-seed.qcow2 ] || fail "the seed has outlived its VM"

# The seed and a plugged disk leave the name vda to the first disk, although earlier addresses are free.
at() { echo "//disk[target/@dev='$1']/address[@bus='$2'][@slot='$3']"; } # TARGET BUS SLOT
for pair in pc:0x00 q35:0x06; do
	machine=${pair%:*} bus=${pair#*:}
	printf '%s\n' "name: seeded-$machine" "machine: $machine" 'memory: 32' 'virtio0: local:1/a.raw' >1.conf
	expect 0 -- vrms vm import 1.conf --disk virtio0=cloud.raw --to . --virt-type qemu --backup no --yes --ssh-key admin.pub
	expect 0 "is changed." -- vrms vm edit "seeded-$machine" --disk vdb=1M
	has "seeded-$machine" "$(at vda "$bus" 0x0a)" "$(at vdz "$bus" 0x0b)" "$(at vdb "$bus" 0x0c)"
	expect 0 -- virsh destroy "seeded-$machine"
done

virsh dumpxml web | sed "s/cache='none'/cache='unsafe'/" >unsafe.xml
expect 0 -- virsh undefine web
expect 0 "vda has cache='unsafe'" -- vrms vm add unsafe.xml --no-start --backup no
[ "$failures" = 0 ]
