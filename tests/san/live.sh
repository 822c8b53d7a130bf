#!/bin/bash
# live.sh - volumes and fencing on real kernels: LIO as the target, and two nodes with two paths each.
# No Pacemaker runs here, and vrmsd only at the end on one node; until then this script writes the metadata.
#
# usage: live.sh BUILD [FOLDER]   ("make check-san")
# FOLDER keeps what is downloaded; default /var/cache/vrms-lab/san.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # the nodes' shells expand it
set -uo pipefail
build=${1:?usage: live.sh BUILD [FOLDER]}
cache=${2:-/var/cache/vrms-lab/san}
TARGET=node9 ONE=/dev/san/vm-one

command -v qemu-system-x86_64 >/dev/null || { echo "SKIP: no QEMU (Debian package: qemu-system-x86)"; exit 77; }
"$(dirname "$0")/build-node.sh" "$cache" "$build" || exit
work=$(mktemp -d)
pids=()
declare -A orders answers
trap 'kill "${pids[@]}"; wait; rm -rf "$work"' EXIT
trap 'exit 1' INT TERM HUP

say() { printf '%4d s  %s\n' $SECONDS "$*"; }
wire() { echo "dgram,id=$2,local.type=unix,local.path=$work/$1-$2,remote.type=unix,remote.path=$work/$2-$1"; }
boot() { # NODE NETDEV OPTION...
	local to from
	mkfifo "$work/$1".{in,out}
	exec {to}<>"$work/$1.in" {from}<>"$work/$1.out"
	orders[$1]=$to answers[$1]=$from
	setpriv --pdeathsig KILL qemu-system-x86_64 -accel tcg -m 768 -display none -nodefaults -no-user-config -no-reboot \
		-kernel "$cache/vmlinuz" -initrd "$cache/initrd.gz" -append "console=ttyS0 quiet no_timer_check panic=-1 node=$1" \
		-serial "file:$work/$1.console" -serial "pipe:$work/$1" "${@:3}" \
		-device "virtio-net-pci,netdev=$2,mac=52:54:00:99:00:0${1#node}" </dev/null 2>"$work/$1.qemu" &
	pids+=($!)
}
order() { echo ". /node.sh; set -e; $2" >&"${orders[$1]}"; }
hear() { # NODE: its words in $said; its exit code
	local line
	said=
	while read -r -t 400 -u "${answers[$1]}" line; do
		[[ $line != *'@@END '* ]] || return "${line##* }"
		said+=${said:+ }$line
	done
	return 124
}
fail() { # NODE TEXT
	say "FAILED: $1: $2: $said"
	order "$1" 'dmesg | tail; tail /tmp/*log'
	hear "$1"
	echo "$said"
	tail "$work"/*.{console,qemu}
	exit 1
}
expect() { # EXIT NODE COMMAND [PATTERN]
	local began=${EPOCHREALTIME/./} status
	order "$2" "$3"
	hear "$2"
	status=$?
	[[ $status = "$1" && $said =~ ${4:-} ]] || fail "$2" "$3: exit $status"
	say "  $2: $3 ($(((${EPOCHREALTIME/./} - began) / 1000)) ms)${said:+: $said}"
}
on() { expect 0 "$@"; }
await() { on "$1" "await '$2'"; }

truncate -s 512M "$work/disk"
boot $TARGET hub -drive "file=$work/disk,format=raw,if=virtio,cache=unsafe" -netdev hubport,id=hub,hubid=0 \
	-netdev "$(wire $TARGET node1)" -netdev hubport,id=hub1,hubid=0,netdev=node1 \
	-netdev "$(wire $TARGET node2)" -netdev hubport,id=hub2,hubid=0,netdev=node2
boot node1 $TARGET -netdev "$(wire node1 $TARGET)"
boot node2 $TARGET -netdev "$(wire node2 $TARGET)"
for node in $TARGET node1 node2; do
	hear "$node" || fail "$node" "it does not boot"
done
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
on node2 'fence on node2; dmsetup ls | wc -l' ' 1$'
expect 1 node2 'vrms storage activate /dev/san/two' 'is removed'
on node2 "vrms storage activate $ONE; put again $ONE 0"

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
expect 1 node1 'put data $LUN 0; vrms storage add new $LUN' 'holds something'
on node1 'for mib in 0 500; do gnu-dd if=/dev/zero of=$LUN bs=1M seek=$mib count=1 oflag=direct status=none; done'
on node1 'vrms storage add new /dev/disk/by-id/dm-uuid-mpath-*'
on node1 'vrms storage create /dev/new/disk 64M; vrms storage activate --on node1 /dev/new/disk'
on node1 'vrms storage extend /dev/new/disk; blockdev --getsize64 /dev/new/disk' " $((192 << 20))$"
on node1 'vrms storage show new' 'ready +- +node1$'
say "passed"
