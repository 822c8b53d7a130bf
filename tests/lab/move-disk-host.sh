#!/bin/bash
# "vrms vm move-disk" moves files under a real QEMU without a cluster, and refuses what it cannot move.
# The VMs have no operating system, so no guest ever flushes a disk.
# SPDX-License-Identifier: GPL-2.0-or-later
old_move=$(realpath "$(dirname "$0")/helpers/old_move.py")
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
	expect 1 -- grep -e 'backing file' -e urn:vrms:move <(qemu-img info -U "$1"; virsh dumpxml --inactive web; virsh dumpxml web)
}
is_thin() { expect 0 -- test "$(du -m "$1" | cut -f1)" -le 12; }
is_off() { [ "$(virsh domstate web)" = "shut off" ]; }
crash() { kill -KILL "$(cat /run/libvirt/qemu/web.pid)" && soon is_off; }
has_no_job() { virsh blockjob web vda | grep 'No current'; }
begin() { expect 2 "not done within" -- move web --rate 64K --timeout 1s "$@"; }
begin_old() { # OVERLAY [NAME=VALUE]...: as release 0.4 did
	virsh dumpxml --inactive web >web.xml
	"$old_move" web.xml vda "$work/$1" rate=65536 "${@:2}"
	virsh -q define web.xml
}
restart() { virsh -q "destroy web; start web"; }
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
prints_nothing find b small -type f

echo "a disk with copy-on-read is not copied while it runs, also if only the running domain has that"
virsh dumpxml --inactive web >plain.xml
sed "s/<driver name='qemu'/& copy_on_read='on'/" plain.xml >filter.xml
virsh -q define filter.xml
restart
expect 1 "a disk with copy_on_read" -- move web vda --to ./b
virsh -q define plain.xml
expect 2 "a disk with copy_on_read" -- move web --to ./b
expect 0 "has vda back on" -- move web --back
restart

echo "a move pauses, keeps other commands away, and turns back with the guest's writes"
begin --to ./b --delete-old
write 1 7M
expect 0 "is paused" -- move web --pause
expect 0 "bandwidth=1" -- virsh blockjob web vda --raw --bytes
expect 0 "vda is being moved to" -- vrms vm show web
expect 1 "is being moved" -- vrms vm edit web --disk vda=1G
expect 1 "is being moved" -- move web --to ./small
expect 0 -- vrms vm edit web --no-watchdog
expect 1 "is used by web" -- vrms vm add thief --virt-type qemu --backup no --memory 32M --disk b/web-vda.qcow2
expect 0 "has vda back on $work/a/web.raw" -- move web --back --rate 0
expect 0 running -- virsh domstate web
write 2 6M
is_only_on a/web.raw
prints_nothing ls b

echo "a move ends although the guest writes faster than the rate allows, and monitoring does not crash it"
touch busy
pid=$(cat /run/libvirt/qemu/web.pid)
while [ -e busy ]; do write 5 4M 512k; done >/dev/null &
writer=$!
while [ -e busy ]; do echo 'domstats --block'; done | virsh -q >/dev/null &
expect 0 "has vda on" -- vrms vm move-disk web --to ./b --rate 2M --timeout 120s --delete-old
for place in a b a; do
	expect 0 "has vda on" -- vrms vm move-disk web --to ./$place --delete-old
done
rm busy
wait $writer $!
expect 0 "$pid" -- cat /run/libvirt/qemu/web.pid
is_only_on a/web-vda.qcow2
prints_nothing ls b

echo "a scheduled backup waits for the copy and says so, unless that is paused"
vrms-backup init >/dev/null
printf '[vm web]\nincremental = hourly\n' >backup.conf
begin --to ./b
expect 0 "waits until a disk of that VM has moved" -- vrms-backup schedule run --config backup.conf
expect 1 -- vrms-backup show web@1
move web --pause
expect 0 -- vrms-backup schedule run --config backup.conf
expect 0 -- vrms-backup show web@1
expect 0 "has vda back on" -- move web --back
begin --to ./b
expect 0 -- move web --back --no-wait
prints_nothing ls b

echo "a guest that a killed command has left paused goes on, before the pivot and after it"
for pivot in "" "blockjob web vda --pivot"; do
	begin --to ./b --delete-old
	virsh -q blockjob web vda --bandwidth 0
	soon grep -q "<mirror.*ready='yes'" /run/libvirt/qemu/web.xml
	virsh -q "metadata web urn:vrms:move-disk --live --key m --set '<move disk=\"vda\" pivot=\"yes\" resume=\"yes\"/>'; suspend web; $pivot"
	expect 0 "has vda on" -- move web
	expect 0 running -- virsh domstate web
	is_only_on b/web-vda.qcow2
	prints_nothing ls a
	virsh -q suspend web
	expect 0 "has vda on" -- move web --to ./a --delete-old
	expect 0 paused -- virsh domstate web
	virsh -q resume web
done

echo "a stopped VM turns back too"
begin --to ./b
write 3 5M
crash
expect 1 "is being moved" -- vrms vm clone web other
expect 0 "has vda back on" -- move web --back
is_only_on a/web-vda.qcow2
prints_nothing ls b

echo "the copy of a stopped VM lets it start at once, and ends"
vrms vm move-disk web --to ./b --rate 64K >said 2>&1 &
soon pgrep -f "qemu-img convert"
expect 0 -- virsh start web
! wait $! || fail "the move has succeeded"
expect 0 "was started while" -- cat said
is_only_on a/web-vda.qcow2
prints_nothing ls b

echo "a move of release 0.4 ends, whether the domain has switched to the overlay or not"
begin_old b/web-vda.qcow2 "delete=$work/a/web-vda.qcow2"
write 6 1M
expect 0 "has vda on" -- move web --rate 0
is_only_on b/web-vda.qcow2
begin_old a/web-vda.qcow2 "delete=$work/b/web-vda.qcow2"
restart
write 7 2M
expect 0 "is paused" -- move web --no-wait
expect 0 -- has_no_job # Nobody would flush the end of that pull.
expect 0 "has vda on" -- move web --rate 0
crash
is_only_on a/web-vda.qcow2
prints_nothing ls b

echo "such a move turns back, and a stopped VM ends it in both ways"
begin_old b/web-vda.qcow2
virsh -q start web
write 8 3M
expect 0 "has vda back on" -- move web --back --rate 0
expect 0 running -- virsh domstate web
is_only_on a/web-vda.qcow2
for way in "back on:--back" "on:--delete-old"; do
	begin_old b/web-vda.qcow2
	restart
	write ${#way} 3M
	crash
	expect 0 "has vda ${way%:*}" -- move web "${way#*:}"
	virsh -q start web
done
is_only_on b/web-vda.qcow2
move web --to ./a --delete-old

echo "a move to a directory that QEMU may not enter is refused before any change"
mkdir -m 700 shut
expect 1 "QEMU's user may not enter" "not every host could start web" -- move web --to ./shut
is_only_on a/web-vda.qcow2
prints_nothing ls shut

echo "a full target stops the copy, which goes on when there is room; its end outlasts a crash"
mount -o remount,size=12m small
begin --to ./small --delete-old
virsh -q blockjob web vda --abort
truncate -s 0 small/web-vda.qcow2
mount -o remount,size=4m small
expect 2 "the storage is too full" -- move web --rate 0
expect 0 -- test "$(stat -c %b small/web-vda.qcow2)" -lt 2048
umount small
expect 2 "may not have mounted the storage" -- move web
prints_nothing ls small
mount -t tmpfs -o size=4m none small
: >small/web-vda.qcow2
expect 0 running -- virsh domstate web
write 9 0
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
expect 0 "small/web-vda.qcow2 stays" -- move web --rate 0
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
expect 2 "it is a CD" "UEFI variables move only in a cluster" "a is still needed" -- move --all --from ./a --to ./b --delete-old
virsh -q destroy full
expect 2 "has nvram on" -- move full --from ./a --to ./b --delete-old
expect 0 -- test "$(echo a/*)" = "a/cd.iso a/shared.raw"
expect 0 -- virsh start full

echo "a disk that is detached half way keeps its old image"
cp expected a/gone.raw
add gone --disk a/gone.raw
expect 2 "not done within" -- move gone --to ./b --rate 64K --timeout 1s --delete-old
virsh -q "destroy gone; detach-disk gone vda --config"
expect 2 "was detached" -- move gone
expect 0 -- cmp a/gone.raw expected
expect 1 -- test -e b/gone-vda.qcow2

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
expect 0 -- vrms vm move-disk kept --to ./a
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
