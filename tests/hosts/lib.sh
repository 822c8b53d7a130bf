# lib.sh - how the steps of check.sh type commands on the hosts, wait for states, and judge the result.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
: "${work:?}" "${here:?}"
HOSTS=(node1 node2 node3)
PATIENCE_S=3600

say() { printf '%4d s  %s\n' $SECONDS "$*"; }
fail() {
	say "FAILED: $*" >&2
	exit 1
}
same() { [ "$2" = "$3" ] || fail "$1: expected '$2', got '$3'"; } # WHAT EXPECTED FOUND

ask() { ssh_to "$1" -n "timeout $PATIENCE_S bash -o pipefail -ec $(printf %q "$2")"; } # HOST COMMAND
# An admin types the command at a terminal, and answers its questions with yes.
at_terminal() { # HOST COMMAND
	say "$1# $2"
	python3 "$here/../lab/helpers/terminal.py" y,y,y,y,y bash -c "$(declare -p work NETWORKS; declare -f ssh_to); ssh_to \"\$@\"" - \
		"$1" -t "timeout --foreground $PATIENCE_S env NO_COLOR=1 PAGER=cat bash -o pipefail -ec $(printf %q "$2")" |
		sed -u 's/\r*$//; s/.*\r//; s/\x1b\[[?0-9;]*[a-zA-Z]//g; s/^/          /'
}
on() { at_terminal "$@" || fail "$1: $2"; } # HOST COMMAND
# The command takes its host down, which may end it with SIGHUP or SIGTERM, or end ssh with 255.
until_shutdown() { at_terminal "$@" || [[ $? =~ 129|143|255 ]] || fail "$1: $2"; } # HOST COMMAND
on_each() { # COMMAND: on all hosts at the same time
	local host pid pids=()
	for host in "${HOSTS[@]}"; do
		on "$host" "$1" >"$work/$host.said" &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do
		wait "$pid" || { cat "$work"/node?.said; exit 1; }
	done
	cat "$work"/node?.said
}
typed_page() { # PAGE HOST SCRIPT: that script of sed fits the commands to these hosts
	local command commands
	mapfile -d '' commands < <("$here/../lab/manual.py" whole "$1" | sed -z "$3")
	[ ${#commands[@]} != 0 ] || fail "$1 has no commands"
	for command in "${commands[@]}"; do
		on "$2" "$command"
	done
}
await() { # WHAT COMMAND...
	local deadline=$((SECONDS + PATIENCE_S))
	until "${@:2}" >"$work/await.log" 2>&1; do
		[ $SECONDS -lt $deadline ] || fail "waited in vain until $1: $(cat "$work/await.log")"
		sleep 4
	done
	say "$1"
}

# ---- Hosts

cut_power() { # HOST...
	local host
	for host; do
		power "$host" 0
		hang_up "$host"
	done
	say "the power of $* is cut"
}
hang_up() { [ ! -S "$work/$1.ssh" ] || ssh_to "$1" -O exit 2>/dev/null || rm -f "$work/$1.ssh"; }
is_off() { ! has_power "$1"; }
boot_id() { ask "$1" 'cat /proc/sys/kernel/random/boot_id'; }
boot_ids() {
	local host
	for host in "${HOSTS[@]}"; do
		boot_id "$host"
	done
}
# shellcheck disable=SC2016 # The host's shell expands it.
has_booted() { # HOST [BOOT-ID]: since the boot with that id
	local id
	id=$(boot_id "$1") && [ "$id" != "${2:-}" ] &&
		ask "$1" '[[ $(systemctl is-system-running --wait) =~ running|degraded ]]'
}
power_on() { # HOST...
	local host
	for host; do
		power "$host" 1
	done
	for host; do
		await "$host has booted" has_booted "$host"
	done
}
# shellcheck disable=SC2016 # The host's shell expands it.
is_whole() {
	ask node1 'test "$(crm_mon --output-as xml | grep -c "<node name=.* online=\"true\" .* pending=\"false\" unclean=\"false\"")" = 3
		crm_resource --wait --timeout 600s'
}
await_cluster() { await "all hosts are online, and Pacemaker is idle" is_whole; }

# ---- The VM

# Prints the guest's own record, as lab/guest/bootsector.S writes it: "VRMS boot 000001 tick 00000042 fail 0000".
guest_record() {
	qemu-img convert -U -O raw "$VM_DISK" "$work/guest.raw"
	dd if="$work/guest.raw" bs=40 skip=512B count=1 status=none | grep -a '^VRMS boot'
}
guest_boots() { guest_record | awk '{ print $3 + 0 }'; }
guest_counts() {
	local before after
	before=$(guest_record) && sleep 10 && after=$(guest_record) && [ "$before" != "$after" ]
}
# Prints the hosts on which a QEMU process of the VM exists.
vm_hosts() {
	local host
	for host in "${HOSTS[@]}"; do
		# A host that does not answer may run the VM, too.
		! has_power "$host" || ask "$host" "! pgrep -f 'gues[t]=web1,' >/dev/null" || echo "$host"
	done
}
vm_runs() { # BOOTS: it runs once, has booted so often, and its disk has refused no write
	await "the guest counts" guest_counts
	same "the guest's boots" "$1" "$(guest_boots)"
	same "the writes that have failed" 0000 "$(guest_record | cut -d ' ' -f 7)"
	same "the number of hosts that run the VM" 1 "$(vm_hosts | wc -l)"
}

# ---- What has to hold after each step

# On a slow machine, libvirtd 11.3 can wait in vain for one of its threads when it stops, with or without VRMS.
# It says so after 30 s and exits with 1 (virNetDaemonRun()).  Only that failure is left out.
logged_failures() { # HOST
	# journalctl exits with 1 if nothing matches.
	ask "$1" 'journalctl --quiet --grep "apparmor=\"DENIED\"|: Failed with result|Make forcefull daemon shutdown" || [ $? = 1 ]' |
		awk '/^-- Boot/ { next } /Make forcefull/ { forced = 1; next } forced && /libvirtd.service/ { forced = 0; next } { print }'
}
nothing_has_failed() {
	local host
	for host in "${HOSTS[@]}"; do
		same "failed units on $host" "" "$(ask "$host" 'systemctl --failed --no-legend --plain' || echo unknown)"
		same "what AppArmor has denied on $host, and units that have failed there before" "" \
			"$(logged_failures "$host" || echo unknown)"
	done
}
# On busy machines the doctor's logins to the other hosts can take too long, so it gets more than one try.
ask_the_doctor() { PATIENCE_S=900 await "the doctor finds no error" doctor_is_content; }
# The doctor has to see all facts, too: a child of vrmsd lacks them if the unit withholds a capability.
doctor_is_content() {
	ask node1 'vrms doctor' >"$work/doctor" || [ $? != 255 ] || return
	cat "$work/doctor"
	grep -q 'other checks' "$work/doctor" && ! grep -qE '^error| host\.unseen ' "$work/doctor"
}
save_journals() { # DIRECTORY
	local host
	for host in "${HOSTS[@]}"; do
		! has_power "$host" || PATIENCE_S=300 ask "$host" journalctl >"$1/$host.journal"
	done
}
