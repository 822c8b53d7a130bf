#!/bin/bash
# vm-plug.sh - "vrms vm edit" plugs what a real libvirt can plug, says what has to wait, and removes
# nothing that the guest has not released.  The VMs have no operating system.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/lone-host.sh
. "$(dirname "$0")/helpers/lone-host.sh"

edit() { vrms vm edit web "$@"; }
has() { # "now|next" XPATH...
	local path
	if [ "$1" = now ]; then virsh dumpxml web; else virsh dumpxml --inactive web; fi >dump.xml
	for path in "${@:2}"; do
		[ "$(xmllint --xpath "boolean($path)" dump.xml)" = true ] || fail "$1: no $path: $(cat dump.xml)"
	done
}
both_have() { has now "$@" && has next "$@"; }
exec </dev/null
truncate -s 1M one.iso two.iso
ip link add br0 type bridge
expect 0 -- vrms vm add web --virt-type qemu --backup no --memory 256M --disk web.qcow2,size=8M
expect 0 -- vrms backup init
expect 0 -- vrms vm backup web

echo "the lines of --dry-run do the same as the command"
edit --dry-run --disk vdb=8M --cpus 2 >lines.sh
both_have "count(//disk) = 1"
sh -e lines.sh
both_have "//source[@file='$work/web-vdb.qcow2']" "//vcpu[@current=2]"

echo "a CD is plugged with its controller, changed and ejected"
expect 0 "is changed." -- edit --iso one.iso
both_have "//controller[@model='virtio-scsi']" "//source[@file='$work/one.iso']"
expect 0 "is changed." -- edit --iso two.iso
both_have "count(//disk) = 3" "//source[@file='$work/two.iso']"
expect 0 -- edit --iso ''
both_have "not(//disk[@device='cdrom']/source/@file)"
expect 0 "is changed." -- edit --iso one.iso
expect 0 -- edit --remove sda
both_have "count(//disk) = 2"

echo "a SCSI disk leaves without the guest's consent, so the command asks"
truncate -s 1M scsi.raw
expect 0 -- virsh attach-disk web $work/scsi.raw sdb --targetbus scsi --persistent
expect 1 "even if the guest uses it" -- edit --remove sdb
both_have "count(//disk) = 3"
expect 0 -- edit --yes --remove sdb

echo "bad options change nothing"
expect 1 "'vdq' is neither" -- edit --remove vdq
expect 1 "'' is neither" -- edit --remove ''
expect 1 "no longer boot from vda" -- edit --remove vda
expect 1 "another option needs" -- edit --disk vdb=9M --remove vdb
expect 1 "has $work/web.qcow2 already" -- edit --disk web.qcow2
expect 1 "no CD drive" -- edit --iso ''
expect 1 "$(uname -n): a VLAN on the bridge br0 needs" -- edit --net br0,vlan=20
echo data >used.raw
expect 1 "exists already" -- edit --disk used.raw,size=8M
expect 1 "--disk sets vdq again" "not a free target" -- edit --disk vdq=8M --disk vdq=9M
expect 1 "are for resources" -- edit --o here --f
both_have "count(//disk) = 2" "not(//interface)"

echo "a disk that the guest keeps stays in the definition"
expect 2 "vdb stays in the definition" "taken as vda=12M" "a second time" -- edit --remove vdb --timeout 1s --disk vda=+4M
expect 0 12582912 -- virsh domblkinfo web vda
both_have "//target[@dev='vdb']"

echo "memory grows up to the maximum, and the rest waits for the next start"
expect 0 "steps of 128 MiB" -- edit --memory 300M
expect 0 "is changed." -- edit --memory 384M
expect 0 "is changed." -- edit --memory +640M
both_have "/domain[memory=1048576]"
expect 0 "cannot shrink" "no room for so many" "processors: 2 of 4 now" -- edit --memory 256M --cpus 5
expect 0 "sda waits for the next start" -- edit --disk sda=8M
expect 0 "vdk waits for the next start" "is changed in part" -- edit --disk=vd{c..k}=1M
expect 0 "change only at a start" -- edit --no-watchdog --no-agent
expect 0 -- vrms vm restart --force web
both_have "/domain[memory=262144][vcpu/@current=5]" "count(//disk) = 12" "not(//channel | //watchdog[@model='i6300esb'])" "not(//*[@text])"
expect 1 "stop web to remove sda" -- edit --remove sda

echo "a restore leaves the disks alone that were added after the point"
expect 0 -- vrms vm stop --force web
for image in web.qcow2 web-vdb.qcow2; do
	expect 0 -- qemu-io -c 'write -P 7 0 4k' $image
done
expect 1 "vdb is not in the point" -- vrms vm restore web @1
expect 0 "present disk vdb keeps its content" -- vrms vm restore --yes --no-save web @1
expect 0 -- qemu-io -c 'read -P 0 0 4k' web.qcow2
expect 0 -- qemu-io -c 'read -P 7 0 4k' web-vdb.qcow2

echo "a stopped VM takes every change"
expect 1 "may not boot" -- edit --firmware uefi
expect 0 "applies from the next start" -- edit --yes --remove sda --firmware uefi --tpm --net br0
has next "//os[@firmware='efi']" //tpm //interface "count(//disk) = 11"
[ -e web-sda.qcow2 ] || fail "the image was deleted"

echo "a large guest takes only large blocks"
cat >node.xml <<END
<node><domain type='test'><name>web</name><uuid>$(virsh domuuid web | head -n 1)</uuid><os><type>hvm</type></os>
<memory unit='GiB'>64</memory><maxMemory unit='GiB' slots='16'>256</maxMemory><devices/></domain></node>
END
expect 0 "steps of 2048 MiB" -- env LIBVIRT_DEFAULT_URI=test://$work/node.xml vrms vm edit web --dry-run --force --memory 65G
[ "$failures" = 0 ]
