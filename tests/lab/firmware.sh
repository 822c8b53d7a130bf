#!/bin/bash
# firmware.sh - the hosts copy, guard and delete a VM's firmware state.  It types doc/firmware-state.md.
# It sources helpers/recover-lib.sh and helpers/manual-lib.sh through firmware-lib.sh.
# The VM's firmware only halts, and the test writes the variables in its place.  node3 is a remote host.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/firmware-lib.sh
. "$(dirname "$0")/helpers/firmware-lib.sh"

mark() { printf %s "$2" | in_node "$1" dd of="$VARIABLES" conv=notrunc status=none; } # HOST FOUR_LETTERS
has_mark() { same "the variables on $1" "$2" "$(in_node "$1" head -c 4 "$VARIABLES")"; }
is_copied() { wait_until 40 "$2 has the variables of $1" has_copy "$2" nvram "$1" "$VARIABLES"; } # FROM TO
start_vrmsd() { in_node "$1" setsid --fork sh -c 'exec vrmsd </dev/null >/dev/null 2>&1'; }

set_up() {
	local said
	head -c 128K /dev/zero | tee "$SAN/variables" | tr '\0' '\364' >"$SAN/firmware"
	vrms storage create /dev/san/win 4M
	said=$(add_win /srv/firmware /srv/variables /dev/san/win --no-agent --prefer node2 2>&1) || fail "$said"
	! matches blank <<<"$said" || fail "add warns: $said"
	backup init --repository /srv/backup
}

changes_are_copied() {
	mark node2 once
	is_copied node2 node1
	vrms vm migrate win node3
	mark node3 more
	is_copied node3 node1
	wait_until 40 "node1 has the TPM's state" has_copy node1 tpm node3 "$TPM"
	same "the record's access" "root 600" "$(in_node node1 stat -c '%U %a' "$RECORD")"
}

stopped_vm_is_read_anywhere() {
	vrms vm stop win
	ASK=node2 backup take win --repository /srv/backup
	backup restore win --repository /srv/backup --disk nvram=/srv/saved --disk tpm=/srv/tpm
	same "the saved variables" more "$(head -c 4 "$SAN/saved")"
	in_node node3 cmp /srv/tpm "$TPM"
	vrms vm clone win twin --no-start --yes
	same "the clone's variables" more "$(in_node node1 head -c 4 "${VARIABLES%/*}/twin-nvram.raw")"
}

# Without records, the hosts are as an earlier release has left them.
newest_files_are_taken_up() {
	local host
	mark node3 last
	for host in node1 node2 node3; do
		in_node "$host" rm "$RECORD"
	done
	vrms vm start win
	has_mark node2 last
}

is_noted() { configuration | matches "vrms-tpm-$UUID"; }
# Hosts that have been installed anew answer like this while all others are down.
blank_tpm_is_refused() {
	local host
	wait_until 180 "the CIB knows that the VM has had a TPM's state" is_noted
	vrms vm stop win
	for host in node1 node2 node3; do
		in_node "$host" sh -c "tar -cPf /srv/$host.tar $RECORD /var/lib/libvirt/swtpm && rm -rf ${TPM%/*/*}"
	done
	for host in node1 node2 node3; do in_node "$host" rm "$RECORD"; done
	refused "no host that answers has the VM's TPM state" vrms firmware-step start /etc/vrms/vm/win.xml
	for host in node1 node2 node3; do in_node "$host" tar -xPf "/srv/$host.tar"; done
	vrms vm start win
	has_mark node2 last
}

# The point has the mark "more", and the cluster has "last".
old_point_replaces_nothing_unasked() {
	local said
	contains "the events" "$(ASK=node2 vrms events)" "may be blank or old"
	vrms vm stop win
	in_node node1 rm -f "$VARIABLES" "$TPM"
	! said=$(backup restore win --repository /srv/backup --define --disk vda=/srv/other.qcow2 2>&1) ||
		fail "the restore needs no --overwrite"
	contains "the refusal" "$said" "win_VARS.fd' is there"
	backup boot win --repository /srv/backup --output /srv/booted --trust
	in_node node1 virsh destroy win
	vrms vm start win
	has_mark node2 last
}

silent_owner_prevents_a_start() {
	local said
	stop_vrmsd node2
	mark node2 lone
	vrms vm stop win
	! said=$(vrms firmware-step start /etc/vrms/vm/win.xml 2>&1) || fail "the old state is accepted"
	contains "the refusal" "$said" "may be outdated"
	start_vrmsd node2
	wait_until 120 "node2 answers again" vrms vm firmware-state win
	SAYS="is current" typed node1 firmware-state.md 'vrms vm firmware-state win'
	has_mark node1 lone
}

force_allows_one_start() {
	stop_vrmsd node2
	SAYS="has allowed" typed node2 firmware-state.md 'vrms vm firmware-state --force'
	contains "the next fetch" "$(ASK=node2 vrms vm firmware-state win)" "has allowed"
	vrms vm start win
	same "the VM's host" node2 "$(host_of win)"
	same "the permission" false "$(in_node node2 cat "$RECORD" | jq .forced)"
	mark node2 late
	start_vrmsd node2
	is_copied node2 node1
}

last_host_needs_no_vrmsd() {
	stop_vrmsd node2
	mark node2 here
	vrms vm stop win
	vrms vm start win
	same "the VM's host" node2 "$(host_of win)"
	has_mark node2 here
	start_vrmsd node2
	is_copied node2 node1
}

# These take the agent's steps for a VM that has UEFI, but no TPM and no resource.
PLAIN=${VARIABLES/win/plain}
plain_step() { ASK=$1 vrms firmware-step "$2" /srv/plain.xml; } # HOST STEP
variables_do_not_prevent_a_start() {
	sed "s/>win</>plain</; s/$UUID/${UUID/abc/123}/; s,<tpm.*</tpm>,," "$SAN/win.xml" >"$SAN/plain.xml"
	contains "the first start" "$(plain_step node2 start)" "a new VM"
	VARIABLES=$PLAIN mark node2 sent
	plain_step node2 send
	stop_vrmsd node2
	plain_step node1 start >"$SAN/said"
	start_vrmsd node2
	contains "the warning" "$(<"$SAN/said")" node2
	VARIABLES=$PLAIN has_mark node1 sent
	wait_until 120 "node2 knows the new owner" in_node node2 grep -q '"owner":"node1"' "${RECORD/abc/123}"
}

unsent_file_is_named_and_saved() {
	VARIABLES=$PLAIN mark node2 only
	contains "the warning" "$(plain_step node2 start)" "may have a newer one"
	VARIABLES=$PLAIN has_mark node2 sent
	same "the saved file" only "$(in_node node2 cat "${RECORD/abc/123}.replaced-nvram")"
	sed "s/>win</>plain</; s/$UUID/${UUID/abc/123}/" "$SAN/win.xml" >"$SAN/plain.xml"
	contains "a missing TPM beside known variables" "$(plain_step node2 start)" "has all of it"
}

late_removal_spares_a_namesake() {
	in_node node2 cat "${RECORD/abc/123}" | jq '{record: (.epoch += 1 | .removed = true | .parts = {})}' >"$SAN/removal"
	VARIABLES=$PLAIN mark node2 next
	same "the answer" '{"answer":{}}' "$(ASK=node2 vrms answer firmware <"$SAN/removal")"
	in_node node2 test ! -e "${RECORD/abc/123}.replaced-nvram"
	VARIABLES=$PLAIN has_mark node2 next
}

# libvirt's status file stays if the agent has to end QEMU while libvirt is down.
dead_guest_claims_nothing() {
	local status=/run/libvirt/qemu/win.xml owner
	in_node node2 sed "/<domstatus/s/pid='[0-9]*'/pid='4194304'/" "$status" >"$SAN/status"
	vrms vm stop win
	in_node node1 cp /srv/status "$status"
	vrms firmware-step send /etc/vrms/vm/win.xml
	owner=$(in_node node1 cat "$RECORD" | jq -r .owner)
	in_node node1 rm "$status"
	same "the owner" node2 "$owner"
}

shared_directory_is_not_deleted() {
	local host said
	vrms vm stop win
	mkdir -m 711 "$SAN/swtpm"
	for host in node1 node2; do
		in_node "$host" mount --bind /srv/swtpm /var/lib/libvirt/swtpm
	done
	vrms vm start win
	! said=$(vrms vm migrate win node1 2>&1) || fail "the VM has migrated"
	contains "the refusal" "$said" "is shared"
	in_node node2 test -s "$TPM"
}

has_nothing() { # HOST
	in_node "$1" test ! -e "$VARIABLES" -a ! -e "${TPM%/*/*}" &&
		[ "$(in_node "$1" cat "$RECORD" | jq -c .parts)" = '{}' ]
}
removal_reaches_all_hosts() {
	local host
	echo win | vrms vm remove win --delete-disks --yes
	for host in node1 node2 node3; do
		wait_until 120 "$host has nothing of the state" has_nothing "$host"
	done
	lacks vrms-tpm- configuration
}

foreign_paths_are_not_touched() {
	local record='{"record": {"format": 1, "parts": {}, "removed": true, "uuid": "%s", "nvram": "%s",
		"epoch": 9000000000, "time_us": 9000000000000000}}'
	# shellcheck disable=SC2059 # The record is the format.
	ask() { printf "$record" "$@" | vrms answer firmware; }
	contains "a path as the UUID" "$(ask ../saved '')" malformed
	same "the answer" '{"answer":{}}' "$(ask "$UUID" "${VARIABLES%/*}/../../../../../srv/variables")"
	test -e "$SAN/variables"
}

lab_up -n 2 --remotes 1 --vrmsd --san lvm
run_case set_up "a VM with UEFI and a TPM is added on a volume, without a warning"
run_case changes_are_copied "each change reaches the other hosts, also after a migration"
run_case stopped_vm_is_read_anywhere "a backup and a clone of the stopped VM have its state on any host"
run_case newest_files_are_taken_up "a VM of an earlier release starts with the newest files of any host"
run_case blank_tpm_is_refused "a VM that has had a TPM does not start with a blank one"
run_case old_point_replaces_nothing_unasked "neither a restore nor a boot on another host replaces the state unasked"
run_case silent_owner_prevents_a_start "a start is refused while the VM's last host cannot be asked"
run_case force_allows_one_start "an administrator can allow one such start"
run_case last_host_needs_no_vrmsd "the VM restarts on its last host although vrmsd has ended there"
run_case variables_do_not_prevent_a_start "a VM without a TPM starts with a warning while its last host cannot be asked"
run_case unsent_file_is_named_and_saved "a newer file that was never sent causes a warning, and is saved"
run_case late_removal_spares_a_namesake "a removal that arrives late leaves the variables of a new VM of that name"
run_case dead_guest_claims_nothing "a host does not send its old files for a QEMU that has ended"
run_case shared_directory_is_not_deleted "a migration is refused if the hosts share the TPM's directory"
run_case removal_reaches_all_hosts "the state is deleted with the disks"
run_case foreign_paths_are_not_touched "a record cannot name a file outside libvirt's directories"
rm -rf "$AWAY"
finish
