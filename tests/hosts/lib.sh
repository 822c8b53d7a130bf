# lib.sh - how the steps of check.sh type commands on the hosts, wait for states, and judge the result.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
: "${work:?}" "${here:?}" "${HOSTS:?}"
PATIENCE_S=3600

say() { printf '%4d s  %s\n' $SECONDS "$*"; }
fail() {
	say "FAILED: $*" >&2
	exit 1
}
same() { [ "$2" = "$3" ] || fail "$1: expected '$2', got '$3'"; } # WHAT EXPECTED FOUND
prints_nothing() { # WHAT COMMAND...
	local found
	found=$("${@:2}") || fail "$1: the query has failed"
	[ -z "$found" ] || fail "$1: $found"
}

ask() { ssh_to "$1" -n "timeout $PATIENCE_S bash -o pipefail -ec $(printf %q "$2")"; } # HOST COMMAND
# An admin types the command at a terminal, and answers its questions with yes, or with KEYS.  $work/output.HOST gets the output.
at_terminal() { # HOST COMMAND
	say "$1# $2"
	python3 "$here/../lab/helpers/terminal.py" "${KEYS:-y,y,y,y,y}" bash -c "$(declare -p work NETWORKS; declare -f ssh_to); ssh_to \"\$@\"" - \
		"$1" -t "timeout --foreground $PATIENCE_S env NO_COLOR=1 PAGER=cat bash -o pipefail -ec $(printf %q "$2")" |
		sed -u 's/\r*$//; s/.*\r//; s/\x1b\[[?0-9;]*[a-zA-Z]//g; s/^/          /' | tee "$work/output.$1"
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
manual() { "$here/../lab/manual.py" "$@"; }
# typed HOST PAGE BEGINNING [COUNT] types the commands that manual.py finds.  As in the lab, EDIT is a script of sed that
# fits them to these hosts, FIND has to be in their output, and ALSO has the digits of statuses that are as good as 0.
typed() {
	local lines
	lines=$(manual show "${@:2}" | sed "${EDIT:-}")
	at_terminal "$1" "$lines" || [[ $? = [0${ALSO:-}] ]] || fail "$1: $lines"
	[ -z "${FIND:-}" ] || grep -qF -- "$FIND" "$work/output.$1" || fail "the output lacks '$FIND'"
}
# The command ought to work, but VRMS has a fault.  The command has to fail, and its output has to match the reason.
known_fault() { # FAULT REASON HOST COMMAND
	! at_terminal "$3" "$4" || fail "this fault is gone, so make an ordinary step of it: $1"
	grep -qE -- "$2" <(tr -s ' \n' ' ' <"$work/output.$3") || fail "the reason is not '$2', so the fault is not this one: $1"
	say "expected failure: $1"
}
typed_page() { # PAGE HOST SCRIPT: that script of sed fits the commands to these hosts
	local command commands
	mapfile -d '' commands < <(manual whole "$1" | sed -z "$3")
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
# Prints the commands that connect a host to all LUNs, on two paths.
connect_san() {
	echo "for portal in ${NETWORKS[*]/%/.9}; do iscsiadm -m discovery -t sendtargets -p \$portal; done
		iscsiadm -m node -o update -n node.startup -v automatic
		iscsiadm -m node --login
		until [ \$(multipath -ll | grep -c 'active ready') = $((2 * ${#LUNS[@]})) ]; do sleep 1; done"
}
# The timer of the backups fires every 40 minutes by the real clock, and at its start if it has missed a time.
miss_a_backup_time() { # HOST
	on "$1" 'systemctl stop vrms-backup.timer
		touch -d yesterday /var/lib/systemd/timers/stamp-vrms-backup.timer
		systemctl start vrms-backup.timer'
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
# It says so after 30 s and exits with 1 (virNetDaemonRun()).  That failure is left out.
# So are the lines that match a pattern which a step has given to excuse_denial.
logged_failures() { # HOST
	ask "$1" 'journalctl --quiet --output cat' | awk -v known="${excused:-^$}" '
		/Make forcefull daemon shutdown/ { forced = 1 }
		forced && /libvirtd.service: Failed with result/ { forced = 0; next }
		/apparmor="DENIED"|: Failed with result/ && $0 !~ known
		END { exit NR == 0 }'
}
excuse_denial() { excused+="${excused:+|}DENIED.*$1"; } # PATTERN
nothing_has_failed() {
	local host
	for host in "${HOSTS[@]}"; do
		prints_nothing "failed units on $host" ask "$host" 'systemctl --failed --no-legend --plain'
		prints_nothing "AppArmor's denials on $host, and units that have failed there before" logged_failures "$host"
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
