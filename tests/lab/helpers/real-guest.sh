# real-guest.sh - gives a lab test guests that behave as those of a site do.  Source it after lib.sh.
#
# Both images boot Debian's cloud kernel by BIOS and by UEFI without Secure Boot, from a virtio or
# virtio-scsi disk.  They have an ext4 root, udev and QEMU's guest agent, and stay down after a panic.
#
# $SMALL_GUEST has 96 MiB and needs 256 MiB of memory.  It has busybox, "tpm2 COMMAND" and a web server,
# and takes plugged processors and memory into use.  It has no address, and runs /etc/rc.local at each boot.
# $CLOUD_GUEST has 768 MiB and needs 512 MiB of memory.  It is Debian with systemd, cloud-init, netplan and
# sshd, as it is before its first boot.  Its only data source is NoCloud.  Without a seed it waits minutes for DHCP.
#
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash

REAL_GUESTS=/var/cache/vrms-lab/real-$(cd "${BASH_SOURCE[0]%/*}" && cat ./build-real-guest.sh ./real-guest-rc | cksum | cut -d' ' -f1)
# shellcheck disable=SC2034 # The tests copy these qcow2 images.
SMALL_GUEST=$REAL_GUESTS/small.qcow2 CLOUD_GUEST=$REAL_GUESTS/cloud.qcow2

# Builds the images unless they are there.  Call it before lab_up, or in a case.
need_real_guests() {
	local pair
	for pair in mmdebstrap:mmdebstrap syslinux:syslinux mformat:mtools sfdisk:fdisk; do
		[ -e "$CLOUD_GUEST" ] || command -v "${pair%:*}" >/dev/null ||
			skip_all "${pair%:*} not found (Debian package: ${pair#*:})"
	done
	mkdir -p "$REAL_GUESTS"
	{
		flock 9
		[ -e "$CLOUD_GUEST" ] || "${BASH_SOURCE[0]%/*}/build-real-guest.sh" "$REAL_GUESTS" ||
			fail "the guests' images cannot be built"
	} 9>"$REAL_GUESTS/lock"
}

# libvirt also says "not running" while a guest is paused, as it is at the end of a disk's move.  It has then sent nothing
# to the agent (qemuDomainAgentAvailable() in src/qemu/qemu_domain.c).
ask_guest_agent() { # HOST VM JSON
	local said
	for _ in {1..10}; do
		if said=$(in_node "$1" virsh -q qemu-agent-command --timeout 60 "$2" "$3" 2>&1); then
			printf '%s\n' "$said"
			return
		fi
		[[ $said == *"domain is not running"* && $(in_node "$1" virsh -q domid "$2") == [0-9]* ]] || break
		sleep 0.5
	done
	printf '%s\n' "$said" >&2
	return 1
}

# Prints the VM's host as Pacemaker on $ASK knows it.  GUEST_HOST names the host of a VM outside the cluster.
guest_host() { echo "${GUEST_HOST:-$(in_node "$ASK" crm_resource --locate --quiet --resource "$1")}"; } # VM
guest_answers() { ask_guest_agent "$(guest_host "$1")" "$1" '{"execute":"guest-ping"}'; }              # VM
await_guest() { wait_until 600 "the guest agent of $1 answers" guest_answers "$1"; }                   # VM

# in_guest VM COMMAND: runs a line of the shell through the guest agent, and passes on its output and its status.
in_guest() {
	local host started reply until=$((SECONDS + 300))
	host=$(guest_host "$1")
	started=$(ask_guest_agent "$host" "$1" "$(jq -cn --arg line "$2" \
		'{execute: "guest-exec", arguments: {path: "/bin/sh", arg: ["-c", $line], "capture-output": true}}')") || return
	until [[ ${reply:-} = *'"exited":true'* ]]; do
		[ $SECONDS -lt $until ] || return 124
		sleep 0.3
		reply=$(ask_guest_agent "$host" "$1" "{\"execute\":\"guest-exec-status\",\"arguments\":{\"pid\":${started//[^0-9]/}}}") ||
			return
	done
	[[ ! $reply =~ \"out-data\":\"([^\"]*) ]] || base64 -d <<<"${BASH_REMATCH[1]}"
	[[ ! $reply =~ \"err-data\":\"([^\"]*) ]] || base64 -d <<<"${BASH_REMATCH[1]}" >&2
	[[ $reply =~ \"exitcode\":([0-9]+) ]] && return "${BASH_REMATCH[1]}"
}
