#!/bin/bash
# A cluster meets a full file system and a crash loop, and a real guest that panics, hangs and loses its host and its CD.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lab/helpers/real-guest.sh
. "$(dirname "$0")/helpers/real-guest.sh"

vm() { in_node "$ASK" vrms vm "$@"; }
says() { in_node "$ASK" vrms "$1" --json | jq -e "$2"; } # COMMAND FILTER
has_event() { in_node "$1" vrms explain vm "$2" | matches "$3"; } # HOST VM TEXT
run_of() { # VM: its host and its process
	local host
	host=$(guest_host "$1") && echo "$host" && qemu_pid "$1" "$host"
}
has_restarted() { # VM RUN
	local run
	run=$(run_of "$1") && [ "$run" != "$2" ]
}

# The guest runs for a moment whenever the monitor tries to resume it.
resume_is_refused() {
	local said
	! said=$(vm resume vmio 2>&1) && [[ $said = *"its storage is full"* ]]
}

full_file_system() {
	local host run shown
	io_setup node1 node2 node3
	lab vm add vmio --disk /run/small/vmio.raw --monitor 5s
	wait_until 120 "the guest counts" console_shows_more vmio 1
	at_rest
	host=$(vm_node vmio) run=$(run_of vmio)
	disk_fills "$host"
	wait_until 90 "the status tells of it" says status \
		'any(.problems[]; .id == "vm.paused" and .level == "error" and (.text | contains("storage is full")))'
	wait_until 90 "vrms vm resume says that it has not helped" resume_is_refused
	in_node "$host" pkill -KILL -x vm-watch
	wait_until 90 "a new vm-watch finds the cause" has_event "$host" vmio "found paused: no space"
	in_node node1 crm_standby --node "$host" --update on
	wait_until 120 "the status keeps the cause while a standby tries to move the VM" says status \
		'any(.vms[]; .state == "migrating") and any(.problems[]; .id == "vm.paused")'
	in_node node1 crm_standby --node "$host" --update off
	at_rest
	shown=$(console_ticks vmio)
	in_node "$host" rm /run/small/filler
	wait_until 90 "the guest goes on by itself" console_shows_more vmio $((shown + 2))
	same "its QEMU" "$run" "$(run_of vmio)"
	same "its fail count" 0 "$(fail_count vmio "$host")"
	io_teardown node1 node2 node3
}

crash() {
	local run host
	at_rest
	run=$(run_of loop) host=$(guest_host loop)
	in_node "$host" kill -KILL "$(qemu_pid loop "$host")"
	wait_until 120 "the VM has a new QEMU" has_restarted loop "$run"
}
has_no_ban() (lacks vrms-crash- in_node node1 cibadmin --query --scope constraints)

crash_loop() {
	local first
	lab vm add loop --monitor 5s --param force_stop=true
	in_node node1 crm_resource --resource loop --meta --set-parameter resource-stickiness --parameter-value 1000
	wait_until 120 "the VM runs" vm_is loop "" Started
	first=$(vm_node loop)
	crash
	crash
	same "its host after two crashes" "$first" "$(guest_host loop)"
	crash
	differs "its host after three" "$first" "$(guest_host loop)"
	wait_until 120 "the ban is deleted" has_no_ban
	at_rest
	vm migrate --yes loop "$first"
	crash
	wait_until 90 "the guest has had to pause" has_event "$first" loop "waits for crash-loop-pause"
	at_rest
	wait_until 120 "it boots by itself" says status 'any(.vms[]; .name == "loop" and .state == "running")'
	crash
	wait_until 60 "the status tells of the next pause" says status 'any(.problems[]; .id == "vm.crash-loop")'
	vm resume loop
	lab vm remove loop
}

# The definition has no startupPolicy, like those that earlier releases have written.
real_guest_boots() {
	need_real_guests
	cp "$SMALL_GUEST" "$SAN/disk/web1.qcow2"
	truncate -s 1M "$SAN/disk/debian.iso"
	vm add web1 --memory 256M --virt-type qemu --disk /srv/disk/web1.qcow2 --iso /srv/disk/debian.iso \
		--ready agent --ready-timeout 1h --backup no --config-folder /srv/vm --no-start
	sed -i 's/ startupPolicy=.optional.//' "$SAN/vm/web1.xml"
	vm start web1
	await_guest web1
}

crash_kernel() { # HOST
	ask_guest_agent "$1" web1 \
		'{"execute":"guest-exec","arguments":{"path":"/bin/sh","arg":["-c","sleep 3; echo c >/proc/sysrq-trigger"]}}'
}

panic() {
	local host run
	at_rest
	host=$(guest_host web1) run=$(run_of web1)
	crash_kernel "$host"
	wait_until 180 "the VM has a new QEMU" has_restarted web1 "$run"
	has_event "$host" web1 "has failed: its kernel panicked" || fail "vrmsd has not reported the panic"
	in_node "$host" vrms explain vm web1 | sed -n '/panic/s/^/# /p'
	await_guest web1
}

# Without the driver of the panic device, a kernel that panics just stands still.
hang() {
	local host run
	host=$(guest_host web1) run=$(run_of web1)
	contains "the refusal of a VM without a guest agent" \
		"$(vm add deaf --memory 64M --disk /srv/disk/deaf.qcow2,size=1M --no-agent --hang-timeout 30s 2>&1)" "has no channel"
	vm edit web1 --hang-timeout 30s
	at_rest
	ask_guest_agent "$host" web1 '{"execute":"guest-fsfreeze-freeze"}'
	in_node "$host" rm -f /run/resource-agents/VirtualMachine-web1.silent
	wait_until 180 "the frozen guest has answered a monitor" \
		in_node "$host" grep -x 0 /run/resource-agents/VirtualMachine-web1.silent
	ask_guest_agent "$host" web1 '{"execute":"guest-fsfreeze-thaw"}'
	same "its QEMU after the edit and the freeze" "$run" "$(run_of web1)"
	in_guest web1 'rmmod pvpanic_mmio'
	crash_kernel "$host"
	wait_until 300 "the VM has a new QEMU" has_restarted web1 "$run"
	in_node "$host" grep -q 'guest agent of .*web1.* does not answer' /var/log/pacemaker/pacemaker.log
}

# libvirt gives up the channel after a reply of more than 10 MiB.
broken_channel() {
	local host run handle
	await_guest web1
	host=$(guest_host web1) run=$(run_of web1)
	wait_until 180 "the guest has answered a monitor" \
		in_node "$host" grep -x 0 /run/resource-agents/VirtualMachine-web1.silent
	handle=$(ask_guest_agent "$host" web1 '{"execute":"guest-file-open","arguments":{"path":"/dev/zero"}}')
	contains "libvirt's error" "$(in_node "$host" virsh qemu-agent-command --timeout 300 web1 \
		"$(jq -c '{execute: "guest-file-read", arguments: {handle: .return, count: 8000000}}' <<<"$handle")" 2>&1)" "error:"
	wait_until 180 "a monitor has ended the check" \
		in_node "$host" test ! -e /run/resource-agents/VirtualMachine-web1.silent
	in_node "$host" grep -q 'web1: a hang cannot be noticed' /var/log/pacemaker/pacemaker.log
	same "its QEMU" "$run" "$(run_of web1)"
}

power_cut() {
	local host before findings
	at_rest
	host=$(guest_host web1) before=$(cat "$SAN/vm/web1.xml")
	ASK=$(node_of_others "$host")
	rm "$SAN/disk/debian.iso"
	findings=$(in_node "$ASK" vrms doctor) && fail "the doctor does not warn of the CD"
	contains "the doctor" "$findings" "web1 cannot take its CD to"
	[[ $findings != *"web1 cannot start"* ]] || fail "the doctor takes the CD for a disk"
	lab power off "$host"
	wait_until 600 "the fail-over has the guest's answer" says failovers \
		'any(.failovers[].vms[]; .answered_by == "ready" and .answered_ms > .down_ms)'
	in_node "$ASK" vrms failovers | sed 's/^/# /'
	same "the definition" "$before" "$(cat "$SAN/vm/web1.xml")"
}

lab_up --nodes 3 --vrmsd
run_case full_file_system "a guest stays paused while its file system is full, and then goes on"
run_case crash_loop "a guest that keeps crashing gets another host, and then pauses"
run_case real_guest_boots "a real guest boots"
run_case panic "vrmsd reports the panic of its kernel"
run_case hang "--hang-timeout restarts it only when it hangs"
run_case broken_channel "it is spared when libvirt refuses to ask its guest agent"
run_case power_cut "it fails over without its CD, and vrms failovers says when it answered"
finish
