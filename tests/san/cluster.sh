#!/bin/bash
# cluster.sh - three nodes with Pacemaker on real kernels, with VMs on volumes and the storage as the only
# fence device.  One node loses its power and another all its paths, and both come back.  At the end each
# disk has to hold every write that was acknowledged, and no write of a node that was fenced.
#
# usage: cluster.sh BUILD STAGE multipath|plain [FOLDER]   ("make check-san")
# STAGE is a staged installation with the prefix /usr.  FOLDER keeps what is downloaded.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # The nodes' shells expand it.
set -uo pipefail
usage='usage: cluster.sh BUILD STAGE multipath|plain [FOLDER]'
build=${1:?$usage} stage=${2:?$usage} paths=${3:?$usage} cache=${4:-/var/cache/vrms-lab/san}
NODE_SCRIPT=/cluster-node.sh

for program in pacemakerd libvirtd mke2fs; do
	command -v $program >/dev/null || { echo "SKIP: $program is not installed; \"./autogen.sh deps\" installs it"; exit 77; }
done
[ -x "$stage/usr/bin/vrms" ] || { echo "SKIP: VRMS was not configured with --prefix=/usr"; exit 77; }
# shellcheck source=tests/san/machines.sh
. "$(dirname "$0")/machines.sh"

declare -A written # VM -> "BYTE:MIB ...", the writes that its disk has to hold
writes=0

# Fills $work/disk with what a node's disk holds at first: the staged installation, this machine's
# Pacemaker, libvirt and QEMU with their libraries.
collect_programs() {
	local disk=$work/disk
	mkdir -p "$disk/usr"
	dpkg -L pacemaker pacemaker-cli-utils pacemaker-common libvirt0 libvirt-clients libvirt-daemon \
		libvirt-daemon-driver-qemu qemu-system-x86 qemu-system-common qemu-system-data qemu-utils seabios bash |
		sed -nE 's,^(/usr)?/((s?bin|lib|libexec|share/(pacemaker|libvirt|qemu|seabios))/.*),\2,p' |
		(cd /usr && cpio --quiet -pd "$disk/usr") || return
	cp -a "$stage"/usr/{bin,sbin,lib,libexec} "$disk/usr/" || return
	# ldd refuses the scripts among these files, so its exit status says nothing.
	sed -nE 's,^.* => (/usr)?/(lib/[^ ]*) .*,\2,p' \
		<(find "$disk/usr" -type f \( -executable -o -name '*.so' \) -exec ldd {} + 2>/dev/null) |
		sort -u | (cd /usr && cpio --quiet -pduL "$disk/usr")
}
power_on() { # NODE...
	local node
	for node; do
		[ -e "$work/$node.disk" ] || mke2fs -q -t ext4 -d "$work/disk" "$work/$node.disk" 1G >/dev/null || exit
		boot_node "$node" -m 2048 -drive "file=$work/$node.disk,format=raw,if=virtio,cache=unsafe"
	done
	booted "$@"
	on_each "mount_file_systems; write_settings" "$@"
	on_each "connect_storage $paths" "$@"
	on_each start_libvirt "$@"
	on_each start_cluster "$@"
}
# Waits until Pacemaker has the VM on another host than OLD and its QEMU runs there.  Leaves the host in $host.
await_guest() { # VM [OLD]
	# Until it has erased a fenced host's history, Pacemaker names that host beside the new one.
	await node3 "host_of $1 | xargs | grep -x node. | grep -qvx ${2:-none}"
	on node3 "host_of $1" '^node[123]$'
	host=$said
	await "$host" "is_running $1"
}
write_to() { # VM NODE: a new pattern into a new place
	writes=$((writes + 1))
	on "$2" "write_pattern $1 $writes $writes"
	written[$1]+=" $writes:$writes"
}
migrate() { # VM NODE
	on node3 "vrms vm migrate --yes --timeout 10min $1 $2 | tail -n 1; host_of $1" " $2\$"
	write_to "$1" "$2"
}
without_restart() { # COMMAND
	local node before=()
	for node in node1 node2 node3; do
		on $node qemu_pids
		before+=("$said")
	done
	on node3 "$1; is_idle"
	for node in 1 2 3; do
		on node$node qemu_pids "^${before[node - 1]}\$"
	done
}

collect_programs || exit
boot_target 2
booted $TARGET
on $TARGET 'be_target; uname -r'

say "three nodes form a cluster on $paths paths, and Pacemaker unfences them"
power_on node1 node2 node3
await node3 'test $(members) = 3'
on node3 'configure_cluster; is_idle'
on $TARGET 'keys_of node1; keys_of node2; keys_of node3; reservation' '^2 2 2 .*All Registrants'

say "each node gets a VM on a volume"
on node3 'vrms storage add san $(device_of 0)'
on node3 'add_vm web node1 io_uring; add_vm db node2 native; add_vm mail node3 threads'
on node3 'allow_for_emulation; vrms vm start --timeout 10min web db mail'
for vm in web db mail; do
	await_guest $vm
	write_to $vm "$host"
done

say "the group gets a second LUN"
[ "$paths" = multipath ] || without_restart 'vrms fence add-lun $(paths_of 1)'
without_restart 'vrms storage add san $(device_of 1)'
on $TARGET 'keys_of node1 1; keys_of node2 1; keys_of node3 1' '^2 2 2$'

say "node1 loses its power"
cut_power node1
await_guest web node1
on $TARGET 'keys_of node1; keys_of node1 1' '^0 0$'
write_to web "$host"

say "node1 comes back, is unfenced, and takes a VM by live migration"
power_on node1
await node3 'has_storage node1'
on node3 is_idle
on $TARGET 'keys_of node1; keys_of node1 1' '^2 2$'
migrate web node1
migrate web node2

say "the second LUN is taken out again"
without_restart 'vrms storage reduce --yes san $(device_of 1)'

say "node2 loses all paths with writes under way"
on node2 'portals add'
await node2 has_no_session
for vm in web db; do
	place=${written[$vm]##*:}
	on node2 "guest_io $vm 'aio_write -P 255 ${place}M 64k'"
done
for vm in web db; do
	await_guest $vm node2
	write_to $vm "$host"
done
# Multipath holds the writes back for ever, so only a fence makes it safe to start the VMs elsewhere.
[ "$paths" != multipath ] || on $TARGET 'keys_of node2' '^0$'

say "its paths come back, and so does node2"
on node2 'portals del'
await node2 has_sessions
await node2 has_no_qemu
on node2 recover
await node3 'has_storage node2'
on node3 is_idle
on $TARGET 'keys_of node2' '^2$'
migrate mail node2

say "each disk holds what was written"
on node3 'vrms vm stop --timeout 10min web db mail'
for vm in web db mail; do
	on node1 "check_disk $vm ${written[$vm]}"
done
say "passed"
