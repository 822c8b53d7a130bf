#!/bin/bash
# A cluster that the last release has built gets today's programs under its running VMs, and nothing happens to them.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/lvm-lib.sh
. "$(dirname "$0")/helpers/lvm-lib.sh"

HOSTS=(node1 node2 node3)
VMS=(db app web)
old_stage=$("$(dirname "$0")/helpers/build-release.sh" "$(cat "$(dirname "$0")/../last-release")") || exit

recover() { exit 1; } # Each case needs the ones before it.
has_checked_plan() { # Only the vrmsd of the DC does that.
	local host
	for host in "${HOSTS[@]}"; do in_node "$host" vrms tune status --json; done | jq -se 'any(.plan.state // "failed" | . != "failed")'
}

print_results() { # OPERATIONS
	grep_or_none -hE "Result of ($1) operation for ($(IFS='|' && echo "${VMS[*]}")) " "$DIR"/nodes/*/var/log/pacemaker/pacemaker.log
}
# A stop or a migration adds a line, even if the VM has come back since.
print_vms() {
	local vm
	for vm in "${VMS[@]}"; do
		echo "$vm $(host_of "$vm") $(qemu_pid "$vm" "$(host_of "$vm")") $(runs "$vm")"
	done
	print_results 'start|stop|migrate_to'
}
nothing_has_happened() {
	at_rest
	print_vms | diff "$DIR/before" -
	same "the fences" 0 "$(fence_count)"
	lacks '<failure ' in_node "$ASK" crm_mon --output-as=xml
}

set_up() {
	local host
	lend_lab_program "${HOSTS[@]}"
	for host in "${HOSTS[@]}"; do
		runs_stage "$host" "$old_stage"
	done
	make_repository "${HOSTS[@]}"
	add_vm db --ready 1s
	add_vm app --after db --apart db
	add_vm web --param force_stop=true
	vrms_report plan --apply
	vrms vm backup db
	mkdir "$SAN/moved"
	write_live web 1 0 64M
	vrms vm move-disk --yes web --to /srv/moved --delete-old --rate 64K --no-wait
	wait_until 120 "the disk is being moved" is_pulled web
	at_rest
	print_vms >"$DIR/before"
	same "the starts on record" "${#VMS[@]}" "$(grep -c 'Result of start' "$DIR/before")"
}

# The package replaces the files and restarts vrmsd.  A host's /usr cannot be written, so the files are laid over it.
install_programs() { # HOST
	# shellcheck disable=SC2016 # The host's shell expands it.
	in_node "$1" sh -ec 'mkdir /run/machine && mount --bind / /run/machine
		for directory in bin sbin libexec lib/ocf; do
			mount -t overlay -o "lowerdir=$0/usr/$directory:/run/machine/usr/$directory" upgrade "/usr/$directory"
		done' "$VRMS_LAB_STAGE"
	in_node "$1" kill "$(in_node "$1" pgrep -ox vrmsd)"
	start_vrmsd_again "$1"
	runs_stage "$1" "$VRMS_LAB_STAGE"
}

count_probes() { print_results probe | wc -l; }
has_probes() { [ "$(count_probes)" -ge "$1" ]; } # COUNT

programs() {
	local host probes
	for host in "${HOSTS[@]}"; do
		install_programs "$host"
		nothing_has_happened
	done
	wait_until 300 "vrmsd has checked the fail-over lists" has_checked_plan
	nothing_has_happened
	probes=$(count_probes)
	in_node "$ASK" crm_resource --refresh
	wait_until 180 "all hosts have probed all VMs" has_probes $((probes + ${#HOSTS[@]} * ${#VMS[@]}))
	nothing_has_happened
}

setup_again() {
	local host
	contains "the findings before the setup" "$(list_findings)" limit.ipc-queue
	for host in "${HOSTS[@]}"; do ASK=$host vrms_report setup --yes; done
	lacks limit.ipc-queue list_findings
	nothing_has_happened
	vrms_report doctor --json >"$DIR/findings"
	prints_nothing jq -r '.findings[] | select(.level == "error") | .id' "$DIR/findings"
}

work_goes_on() {
	contains "the backup" "$(ASK=$(host_of db) backup take db)" "vda: incremental"
	wait_until 120 "the disk is still being moved" is_pulled web
	write_live web 2 63M
	vrms vm move-disk --yes web --rate 0
	nothing_has_happened
	vrms vm stop web
	lacks backing qemu-img info "$SAN"/moved/web-*
	qemu-io -r -c 'read -q -P 1 0 63M' -c 'read -q -P 2 63M 1M' "$SAN"/moved/web-*
}

lab_up --san lvm --token 10000 --stage-of="node"{1,2,3}"=$old_stage"
run_case set_up "the last release runs three VMs, and moves a disk"
run_case programs "the new programs restart, move and fence nothing, even when they probe the VMs"
run_case setup_again "neither does the new setup, after which the doctor finds no error"
run_case work_goes_on "the next backup is incremental, and the disk's move ends"
finish
