#!/bin/bash
# machine.sh DIRECTORY NUMBER run | get power | set power 0|1 - one host of check.sh.
# "run" is the machine itself: it runs QEMU, without KVM, whenever the power is on.
# "get" and "set" are its power switch, as ipmi_sim calls it (chassis_control in ipmi_lan(5)).
# The file DIRECTORY/nodeNUMBER.power exists while the power is on.  The machine has PROCESSORS processors, by default two.
# SPDX-License-Identifier: GPL-2.0-or-later
set -u
directory=$1 number=$2
node=$directory/node$number
shift 2

# With norandmaps a program has the same addresses at each start, so QEMU translates its code only once.
# The machine's clock may stand still while others have the processor, which no_timer_check tolerates.
# On a single processor, Corosync's real-time priority would starve vrmsd while a new membership synchronizes.
# With a thread for each processor, QEMU 7.2 can run kernel code that the other processor has just patched,
# and the kernel then panics with "Oops: int3".
# QEMU's imitation of AMD-V would give the machine KVM, under which a guest can crash after a migration.
# Linux 6.12 on QEMU 7.2 can die of a double fault right after cmpxchg16b, with garbage in the flags.
# The kernel's rate limit would drop some of AppArmor's denials.
# Debian's unit openipmi fails on a machine in which it finds no controller.
qemu() {
	local network cards=()
	for network in 0 1 2; do
		cards+=(-netdev "tap,id=net$network,ifname=node$number-$network,script=no,downscript=no"
			-device "virtio-net-pci,netdev=net$network,addr=$((network + 3)),mac=52:54:00:99:0$network:0$number,romfile=")
	done
	"$(dirname "$0")/slowly.sh" "$directory" qemu-system-x86_64 \
		-accel tcg,thread=single,tb-size=1024 -cpu qemu64,-svm,-cx16 -smp "${PROCESSORS:-2}" -m 3072 -display none -nodefaults -no-user-config -pidfile "$node.pid" \
		-uuid "$(cat "$node.uuid")" -kernel "$directory/vmlinuz" -initrd "$directory/initrd.img" \
		-append "root=/dev/vda console=ttyS0 quiet no_timer_check mitigations=off init_on_alloc=0 norandmaps sysctl.kernel.printk_ratelimit=0" \
		-chardev "file,id=console,path=$node.console,append=on" -serial chardev:console \
		-drive "file=$node.disk,format=raw,if=none,id=disk,cache=unsafe" -device virtio-blk-pci,drive=disk,addr=8 \
		-device virtio-rng-pci,addr=9 -device i6300esb,addr=a -device ipmi-bmc-sim,id=bmc -device isa-ipmi-kcs,bmc=bmc "${cards[@]}" </dev/null
}

case $* in
run)
	while sleep 0.5; do
		[ -e "$node.power" ] || continue
		qemu
		rm -f "$node.pid" "$node.power"
	done
	;;
'get power') if [ -e "$node.power" ]; then echo power:1; else echo power:0; fi ;;
'set power 1') touch "$node.power" ;;
'set power 0')
	while [ -e "$node.power" ]; do
		[ ! -s "$node.pid" ] || kill -KILL "$(cat "$node.pid")"
		sleep 0.2
	done 2>/dev/null
	;;
*) exit 2 ;;
esac
