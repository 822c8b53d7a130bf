#!/bin/bash
# live.sh - volumes and fencing on real kernels: LIO as the target, and two nodes with two paths each.
# Pacemaker runs only in cluster.sh.  Here vrmsd runs at the end on one node; until then this script writes the metadata.
#
# usage: live.sh BUILD [FOLDER]   ("make check-san")
# FOLDER keeps what is downloaded; default /var/cache/vrms-lab/san.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # the nodes' shells expand it
set -uo pipefail
build=${1:?usage: live.sh BUILD [FOLDER]}
cache=${2:-/var/cache/vrms-lab/san}
ONE=/dev/san/vm-one
# shellcheck source=tests/san/machines.sh
. "$(dirname "$0")/machines.sh"

boot_target 1
for node in node1 node2; do
	boot_node $node -m 768
done
booted $TARGET node1 node2
on $TARGET 'be_target; uname -r'
for node in node1 node2; do
	on $node "be_node ${VRMS_CONFDIR:-/etc/vrms}"
	await $node 'has_paths 2'
done

say "each node registers both of its paths"
on node2 'fence on node2'
expect 1 node1 'put early $LUN 0'
expect 1 node2 'fence on node1' 'only let itself in'
on node1 'san_lun start 2'
on node2 'san_lun start 2'
on $TARGET 'keys_of node1; keys_of node2; reservation' '^2 2 .*All Registrants'

say "activation on two nodes"
on node1 'by_hand vgcreate --setautoactivation=n san $LUN; volume vm-one; volume two'
on node1 "vrms storage activate $ONE"
on node2 "vrms storage activate --json $ONE /dev/san/two"
on node2 'by_hand vgs >/dev/null # to compare with'
on node1 "put first $ONE 0"
on node2 "get $ONE 0" '^first$'
on node2 'vrms storage list' 'san .* 2 '

say "refresh after growth, into a second piece, while the volume is open"
on node2 "qemu-stand-in 3600 <$ONE >/dev/null 2>&1 & echo \$! >/tmp/qemu"
on node1 "by_hand lvextend -L 16m $ONE; put grown $ONE 15"
on node2 "blockdev --getsize64 $ONE" "^$((8 << 20))$"
on node2 "echo '{\"verb\": \"refresh\", \"path\": \"$ONE\"}' | vrms answer storage; echo" '"answer"'
on node2 "get $ONE 15; dmsetup table san-vm--one | wc -l" '^grown 2$'
on node1 "by_hand lvextend -L 24m $ONE"
on node2 "vrms storage activate $ONE; blockdev --getsize64 $ONE" "^$((24 << 20))$"

say "late writes of a fenced node"
on node2 "fence watch node2 >/tmp/watch 2>&1 & count_on $ONE >/dev/null 2>&1 &"
await node2 'grep -q ^in /tmp/watch'
on node1 'fence off node2'
on node1 "get $ONE 1" '^[0-9]+$'
last=$said
await node2 'test -s /tmp/counted && grep -q ^out /tmp/watch'
for path in $ONE /dev/sda /dev/sdb; do
	expect 1 node2 "put late $path 1" 'Invalid exchange'
done
on node1 "get $ONE 1; put survivor $ONE 0" "^$last$"
on $TARGET 'keys_of node1; keys_of node2; reservation' '^2 0 .*All Registrants'
expect 2 node1 'fence status node2'
expect 1 node2 'fence off node1' 'own key is gone'
expect 1 node2 'san_lun monitor 1' fenced

say "it comes back only without its old VMs and mappings"
on node1 'by_hand lvremove san/two'
expect 1 node2 'fence on node2' 'a VM from before'
on node2 'kill $(cat /tmp/qemu)'
expect 1 node2 'exec 7</dev/san/two; fence on node2' '/dev/san/two is open'
expect 1 node2 'exec 7<>$LUN; fence on node2' 'open for writing'
on node2 'exec 7<$LUN; fence on node2; dmsetup ls | wc -l' ' 1$'
expect 1 node2 'vrms storage activate /dev/san/two' 'is removed'
on node2 "vrms storage activate $ONE; put again $ONE 0"

say "a mapping that only has a volume's name is left alone"
on node2 'dmsetup create san-lun1 --uuid mpath-other --table "0 8 error"; vrms storage tidy --mappings; dmsetup remove san-lun1'

say "a registration without APTPL, as multipathd sends it, does not end the persistence for good"
on node2 'key=$(fence list node1 | sed -n "s/^node2,//p"); sg_persist --no-inquiry --out --register-ignore --param-sark=$key /dev/sda'
on node2 'san_lun monitor 2'
on $TARGET 'cat /sys/kernel/config/target/core/*/disk*/pr/res_aptpl_active' Activated

say "a path is lost: fencing works over the other one"
on $TARGET 'ip addr del 10.99.0.10/24 dev eth0'
await node1 'has_paths 1'
await node2 'has_paths 1'
expect 1 node1 'san_lun monitor 2' '1 of 2 paths'
on node2 'fence off node1'
on node1 'be_member; fence on node1'
on node1 'fence off node2'
on node2 'fence on node2'
on $TARGET 'keys_of node1; keys_of node2' '^1 1$'

say "the path comes back, and gets the key from the keeper or from SanLun's monitor"
on $TARGET 'ip addr add 10.99.0.10/24 dev eth0'
await $TARGET 'test $(keys_of node1) = 2'
await node2 'has_paths 2'
on node2 'san_lun monitor 2; put back /dev/sda 500; put back /dev/sdb 500'
on $TARGET 'keys_of node2' '^2$'

say "the array forgets its keys: both register, and then it is reserved again"
on node2 forget_keys
await $TARGET 'test $(keys_of node1) = 2'
on node2 'put meanwhile $LUN 500; san_lun monitor 2'
on $TARGET 'keys_of node2; reservation' '^2 .*All Registrants'

say "it forgets them while a node is fenced: the keeper reserves without that node"
on node1 'fence off node2'
expect 1 node2 'san_lun monitor 1' fenced
on node1 forget_keys
expect 1 node2 'san_lun monitor 1' fenced
await $TARGET 'reservation | grep -q All'
expect 1 node2 'put late $LUN 500' 'Invalid exchange'

say "vrms storage on the multipath device, under vrmsd's lock"
on node1 "start_vrmsd; vrms storage delete --yes --wipe $ONE; vrms storage remove --yes san"
expect 1 node1 'put data $LUN 0; vrms storage add new $LUN' 'holds data'
on node1 'for mib in 0 500; do gnu-dd if=/dev/zero of=$LUN bs=1M seek=$mib count=1 oflag=direct status=none; done'
on node1 'vrms storage add new /dev/disk/by-id/dm-uuid-mpath-*'
on node1 'vrms storage create /dev/new/disk 64M; vrms storage activate --on node1 /dev/new/disk'
on node1 'vrms storage extend /dev/new/disk; blockdev --getsize64 /dev/new/disk' " $((192 << 20))$"
on node1 'vrms storage show new' 'ready +- +node1$'
say "passed"
