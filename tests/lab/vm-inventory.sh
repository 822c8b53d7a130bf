#!/bin/bash
# vm-inventory.sh - "vrms vm" with a real libvirt knows what a VM uses under any name: it gives none
# of it to a second VM, neither changes nor deletes it, and says what the host lacks.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/lone-host.sh
. "$(dirname "$0")/helpers/lone-host.sh"

describe() { # NAME DEVICES [OS]
	echo "<domain type='qemu'><name>$1</name><memory unit='MiB'>16</memory>
		<os><type arch='x86_64' machine='q35'>hvm</type>${3:-}</os><features><acpi/></features>
		<devices>$2</devices></domain>" >"$1.xml"
}
add() { # NAME DEVICES [OS]
	describe "$@"
	vrms vm add "$1.xml" --no-start --backup no
}
disk() { # TYPE SOURCE [MORE]
	echo "<disk type='$1'><driver name='qemu' type='qcow2'/><source $2/><target dev='vda'/>${3:-}</disk>"
}
image() { disk file "file='$work/$1'" "${2:-}"; }
remove() { vrms vm remove "$1" --delete-disks --trash trash <<<"$1"; }
exec </dev/null
ip link set lo up # Linux lets a socket bind to any address while no interface has one.
vrms-backup init
mkdir pool far
virsh -q pool-define-as images dir --target "$work/pool"
virsh -q pool-start images

echo "a template in a pool, with a data file and with UEFI variables where libvirt puts them"
variables=/var/lib/libvirt/qemu/nvram/gold_VARS.fd
uefi="<loader readonly='yes' type='pflash'>$work/code</loader>"
qemu-img create -q -f qcow2 -o "data_file=$work/pool/data" pool/gold 1M
truncate -s 64K code
echo monday | dd of=$variables bs=4k conv=sync status=none
expect 0 -- add gold "$(disk volume "pool='images' volume='gold'")" "$uefi"
expect 1 "is used by gold" "<shareable/>" -- add second "$(image pool/../pool/gold)"
expect 1 "is used by gold as its data file" -- vrms vm add second --memory 16M --virt-type qemu --disk pool/data
expect 1 "$variables is used by gold" -- add second "" "$uefi<nvram>$variables</nvram>"
expect 0 -- vrms vm clone gold copy --no-start --backup no
cmp $variables pool/copy-nvram.raw || fail "the clone lacks the UEFI variables"
expect 0 -- remove copy
[ ! -e pool/copy-nvram.raw ] || fail "the clone's UEFI variables stay"

echo "a linked clone keeps its base from changing"
qemu-img create -q -f qcow2 -b ../pool/gold -F qcow2 far/web
expect 0 "gold as its" "cannot be started" -- add web "$(image far/web)"
expect 1 "is used by web" -- vrms vm start gold
virsh -q pool-destroy images
expect 0 "pool/gold stays: web uses it" "pool/data stays" -- remove gold
expect 0 -- remove web
[ -e pool/gold ] || fail "a backing file was deleted"

echo "a revert puts the variables back, unless a VM is based on the disk"
qemu-img create -q -f qcow2 pool/db 1M
virsh -q pool-start images
echo monday | dd of=${variables/gold/db} bs=4k conv=sync status=none
expect 0 -- add db "$(disk volume "pool='images' volume='db'")" "$uefi"
expect 0 -- vrms vm snapshot db monday
echo friday | dd of=${variables/gold/db} conv=notrunc status=none
expect 0 -- vrms vm revert db monday
expect 0 monday -- head -n 1 ${variables/gold/db}
qemu-img create -q -f qcow2 -b "$work/pool/db" -F qcow2 far/test
expect 0 -- add test "$(image far/test)"
expect 1 "nothing is restored: test uses" -- vrms vm revert db monday

echo "addresses, formats, and what the host lacks"
card="<interface type='user'><mac address='52:54:00:00:00:0a'/></interface>"
expect 0 -- add first "$card"
expect 1 "MAC address" "is used by first" -- add second "${card/0a/0A}"
qemu-img create -q -f vdi foreign 1M
expect 1 "like a vdi image" -- vrms vm add second --memory 16M --virt-type qemu --disk foreign
expect 1 "given as qcow2" -- add second "$(image foreign)"
expect 1 "would take it for raw" -- add second "$(image foreign | sed "s/ type='qcow2'//")"
qemu-img create -q -f qcow2 -u -b /nowhere/base -F raw orphan 1M
expect 1 "backing file /nowhere/base" "lacks the secret 77000000" "kernel /nowhere/kernel" \
	"directory /nowhere/shared" "devices/0000:fe:1f.7" "no address 192.0.2.1" -- add second "
	$(image orphan "<encryption format='luks'><secret type='passphrase' uuid='77000000-0000-4000-9000-000000000001'/></encryption>")
	<filesystem><source dir='/nowhere/shared'/><target dir='tag'/></filesystem>
	<hostdev type='pci'><source><address bus='0xfe' slot='0x1f' function='7'/></source></hostdev>
	<graphics type='vnc' listen='192.0.2.1'/>" "<kernel>/nowhere/kernel</kernel>"

echo "all paths to a LUN, its multipath device and its partitions are one disk"
mount -t tmpfs none /sys/dev/block
device() { # MINOR PLACE ATTRIBUTE TEXT [SLAVE]; no driver has the major number 60
	mkdir -p "sys/$2/"{device,dm,slaves}
	echo "60:$1" >"sys/$2/dev"
	echo "$4" >"sys/$2/$3"
	[ -z "${5:-}" ] || ln -s "$work/sys/$5" "sys/$2/slaves/"
	ln -s "$work/sys/$2" "/sys/dev/block/60:$1"
	mknod "${2##*/}" b 60 "$1"
}
add_device() { add "$1" "$(disk block "dev='$work/$2'" | sed s/qcow2/raw/)"; }
device 0 sda device/wwid naa.1
device 1 sda/sda1 partition 1
device 2 sdb device/wwid naa.1
device 3 sdb/sdb10 partition 10
device 4 sdc device/wwid naa.10
device 5 dm-0 dm/uuid mpath-31 sdb
device 6 dm-1 dm/uuid part1-mpath-31 dm-0
expect 0 -- add_device lun dm-1
for name in sda sda1 sdb dm-0; do
	expect 1 "is used by lun" -- add_device second $name
done
for name in sdb10 sdc; do
	expect 0 -- add_device second $name
	expect 0 -- remove second
done
expect 0 -- remove lun
umount /sys/dev/block

echo "an edit is validated"
expect 1 "libvirt refuses" -- env VISUAL="sed -i s/i6300esb/i6300/" vrms vm edit first
expect 1 "schema" -- env VISUAL="sed -i s/watchdog/wacthdog/" vrms vm edit first
expect 0 -- env VISUAL="sed -i s/00:0a/00:0b/" vrms vm edit first
[ "$(virsh list --all --name | grep -c .)" = 3 ] || fail "a validation has left a domain"
[ "$failures" = 0 ]
