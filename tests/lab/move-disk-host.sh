#!/bin/bash
# "vrms vm move-disk" moves files under a real QEMU without a cluster, and refuses what it cannot move.
# The VMs have no operating system, so no guest ever flushes a disk.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/lone-host.sh
. "$(dirname "$0")/helpers/lone-host.sh"

add() { vrms vm add "$@" --virt-type qemu --backup no --memory 32M >/dev/null; }
move() { vrms vm move-disk --yes "$@"; }
write() { # BYTE OFFSET [LENGTH]: to the running VM and to the expected image
	local command
	for command in "write -P $1 $2 ${3:-64k}" flush; do
		virsh -q qemu-monitor-command --hmp web "qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend \"$command\""
	done
	qemu-io -f raw -c "write -q -P $1 $2 ${3:-64k}" expected
}
is_only_on() { # IMAGE
	expect 0 "$work/$1" -- virsh domblklist --inactive web
	expect 0 -- qemu-img compare -U "$1" expected
	expect 1 -- grep -e 'backing file' -e urn:vrms:move <(qemu-img info -U "$1"; virsh dumpxml --inactive web)
}
is_thin() { expect 0 -- test "$(du -m "$1" | cut -f1)" -le 12; }
is_off() { [ "$(virsh domstate web)" = "shut off" ]; }
crash() { kill -KILL "$(cat /run/libvirt/qemu/web.pid)" && soon is_off; }
has_no_job() { virsh blockjob web vda | grep 'No current'; }
begin() { expect 2 "not done within" -- move web --rate 64K --timeout 1s "$@"; }
exec </dev/null
mkdir a b "c & <d>" small
mount -t tmpfs -o size=4m none small
head -c 8M /dev/urandom >expected
truncate -s 64M expected
cp expected a/web.raw
add web --disk a/web.raw

echo "refusals and a dry run change nothing"
expect 1 "name either a VM" -- move --all --to ./b
expect 1 "no disk of web is being moved" -- move web --back
expect 1 "web has no disk 'vdq'" -- move web vdq --to ./b
expect 1 "knows no volume group" -- move web --to b
expect 1 "Not a directory" -- move web --to ./expected
expect 1 "by its name alone" -- move web --to /dev/pts --dry-run
expect 1 "--rate takes" -- move web --to ./b --rate 200
expect 1 "has 4.0 MiB free, and the move needs 8" -- move web --to ./small
expect 0 "no disk to move" -- move web --to ./a
expect 0 "# web: vda (64 MiB) moves from $work/a/web.raw" "vrms vm move-disk --to=./b web" -- vrms vm move-disk web --to ./b --dry-run
virsh -q blockcopy web vda $work/copy --transient-job
expect 1 "has a block job" -- move web --to ./b
virsh -q blockjob web vda --abort
truncate -s 32M a/web.raw # A LUN that has grown looks like this on a host that has not rescanned it.
expect 1 "is smaller on this host" -- move web --to ./b
truncate -s 64M a/web.raw
if [[ $(virsh version) == *"hypervisor: QEMU "[6-9].* ]]; then
	expect 1 "the QEMU of web can crash" "--yes goes on" -- vrms vm move-disk web --to ./b
fi
prints_nothing find b small -type f

echo "a move pauses, keeps other commands away, and turns back with the guest's writes"
begin --to ./b --delete-old
write 1 7M
expect 0 "is paused" -- move web --pause
expect 0 -- has_no_job
expect 0 "vda is being moved to" -- vrms vm show web
expect 1 "is being moved" -- vrms vm edit web --disk vda=1G
expect 1 "is being moved" -- move web --to ./small
expect 0 -- vrms vm edit web --no-watchdog
expect 0 "has vda back on $work/a/web.raw" -- move web --back --rate 0
expect 0 running -- virsh domstate web
write 2 6M
is_only_on a/web.raw
prints_nothing ls b

echo "the way back ends although the guest writes faster than the rate allows"
begin --to ./b
touch busy
while [ -e busy ]; do write 5 4M 512k; done >/dev/null &
expect 0 "has vda back on" -- move web --back --timeout 60s
rm busy
wait $!
is_only_on a/web.raw

echo "a stopped VM turns back too"
begin --to ./b
write 3 5M
crash
expect 1 "is being moved" -- vrms vm clone web other
expect 0 "has vda back on" -- move web --back
is_only_on a/web.raw

echo "an overlay that a commit with virsh has outdated is not used again"
virsh -q start web
begin --to ./b
move web --pause
virsh -q blockcommit web vda --active --pivot
write 4 0
expect 2 "was turned back" -- move web
is_only_on a/web.raw

echo "no pull ends without the command, which has to flush it"
expect 0 "is paused" -- move web --to ./b --rate 64K --no-wait
expect 0 -- has_no_job
expect 0 "has vda back on" -- move web --back --rate 0

echo "a move to a directory that QEMU may not enter is refused before any change"
mkdir -m 700 shut
expect 1 "QEMU's user may not enter" "not every host could start web" -- move web --to ./shut
is_only_on a/web.raw
prints_nothing ls shut

echo "a full target stops the copy, which goes on when there is room; its end outlasts a crash"
mount -o remount,size=12m small
begin --to ./small --delete-old
mount -o remount,size=4m small
expect 2 "the storage may be full" -- move web --rate 0
mount -o remount,size=12m small
expect 0 "has vda on" -- move web
crash
is_only_on small/web-vda.qcow2
prints_nothing ls a

echo "a stopped VM finishes a move"
virsh -q start web
begin --to "./c & <d>"
write 5 40M
crash
expect 0 "small/web-vda.qcow2 stays" -- move web
is_only_on "c & <d>/web-vda.qcow2"
is_thin "c & <d>/web-vda.qcow2"

echo "a template stays for its clone, which then gets a whole image"
qemu-img create -q -f qcow2 -F qcow2 -b "$work/c & <d>/web-vda.qcow2" a/linked.qcow2
add linked --disk a/linked.qcow2
expect 0 "stays: linked uses it" -- move web --to ./b --delete-old --rate 100M
is_only_on b/web-vda.qcow2
is_thin b/web-vda.qcow2
expect 0 "linked has vda on" -- move --all --from "./c & <d>" --to ./b --delete-old
rm "c & <d>/web-vda.qcow2"
expect 0 -- qemu-img compare -U b/linked-vda.qcow2 expected

echo "what keeps the old place in use is named, and the seed moves"
truncate -s 1M a/cd.iso a/shared.raw
echo '#cloud-config' >user-data
add full --disk a/full.qcow2,size=8M --iso a/cd.iso --user-data user-data --firmware uefi --no-start
virsh -q attach-disk full $work/a/shared.raw vdx --mode shareable --config
virsh -q start full
virsh -q destroy full
expect 0 "has nvram on $work/a/" -- move full nvram --to ./a
virsh -q start full
expect 1 "vdx of full cannot be moved: it is shareable" -- move full vdx --to ./b
expect 2 "it is a CD" "UEFI variables move only" "a is still needed" -- move --all --from ./a --to ./b --delete-old
virsh -q destroy full
expect 2 "has nvram on" -- move full --from ./a --to ./b --delete-old
expect 0 -- test "$(echo a/*)" = "a/cd.iso a/shared.raw"
expect 0 -- virsh start full

echo "a disk that is detached half way keeps both images"
cp expected a/gone.raw
add gone --disk a/gone.raw
expect 2 "not done within" -- move gone --to ./b --rate 64K --timeout 1s --delete-old
virsh -q "destroy gone; detach-disk gone vda --config"
expect 2 "was detached" -- move gone
expect 0 -- qemu-img compare b/gone-vda.qcow2 expected

echo "internal snapshots that libvirt does not know are not deleted"
qemu-img create -q -f qcow2 a/kept.qcow2 8M
qemu-img snapshot -c before a/kept.qcow2
add kept --disk a/kept.qcow2
expect 0 "internal snapshots have not moved" -- move kept --to ./b --delete-old
expect 0 -- test "$(grep -c 'kept.qcow2 stays' "$work/output")" = 1
expect 0 before -- qemu-img snapshot -l a/kept.qcow2

echo "a file keeps its owner"
virsh -q destroy kept
chown 107:108 b/kept-vda.qcow2
chmod 660 b/kept-vda.qcow2
expect 0 -- vrms vm move-disk kept --to ./a # A stopped VM needs no --yes.
expect 0 "107:108 660" -- stat -c '%u:%g %a' a/kept-vda.qcow2

echo "no pull can end while QEMU is asked for the size of another disk"
qemu-img create -q -f qcow2 -F raw -b $work/expected a/two.qcow2
add two --disk a/two.qcow2 --disk a/second.qcow2,size=8M
virsh -q blockpull two vda --bytes --bandwidth 65536
stdbuf -oL virsh event two block-job --loop >events &
size=8
grows_aside() { vrms vm edit two --disk vdb=$((++size))M && grep canceled events; }
soon grows_aside
qemu-img create -q -f qcow2 a/absent.qcow2 8M
virsh -q attach-disk two $work/a/absent.qcow2 vdc --subdriver qcow2 --config
expect 1 "not assigned to domain" -- vrms vm edit two --disk vdc=9M
expect 0 "Block Pull" -- virsh blockjob two vda

echo "vrmsd's job leaves vrmsd's unit"
mkdir -p /run/systemd/system unit
ln -s /bin/echo unit/systemd-run
expect 0 "vrms move-disks" -- env PATH="$work/unit:$PATH" vrms move-disks

[ "$failures" = 0 ]
