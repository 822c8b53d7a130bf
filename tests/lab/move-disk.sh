#!/bin/bash
# "vrms vm move-disk" moves the disks of a cluster's VMs between files and volumes, and no power cut
# during a move loses a write of a real guest.
#
# VRMS_MOVE_CUTS=N cuts the power after every step and at N random moments, which VRMS_SEED repeats.
# VRMS_MOVES=N moves the guest's disk so many times under monitoring.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # These lines are for other shells.
# shellcheck source=tests/lab/helpers/lvm-lib.sh
. "$(dirname "$0")/helpers/lvm-lib.sh"
# shellcheck source=tests/lab/helpers/real-guest.sh
. "$(dirname "$0")/helpers/real-guest.sh"

VM=web DISK=vda
move() { vrms vm move-disk --yes "$VM" "$@"; }
on_host() { in_node "$(host_of "$VM")" "$@"; }
defined() { xmllint --xpath "string($1)" "$DIR/nodes/$ASK/etc/vrms/vm/$VM.xml"; }
image() { defined "//disk[target/@dev='$DISK']/source/@*"; }
phase_is() { [ "$(defined //@phase)" = "$1" ]; }
job_is() { on_host virsh blockjob "$VM" "$DISK" 2>&1 | matches "$1"; }
problems() { vrms_report status --json | tee "$DIR/status" | jq -r '.problems[] | .id + " " + .text'; }
status_has() { problems | matches "$1"; }
all_answer() { [ "$(vrms status --json | jq '[.hosts[] | select(has("cpu"))] | length')" = 4 ]; }
begin() { move "$DISK" --rate 64K --no-wait "$@" && wait_until 120 "the copy runs" job_is Copy; }
all_volumes() { volumes && in_node "$ASK" /sbin/lvm lvs --devices "${LUN}3" --noheadings 2>/dev/null; }
has_data() { expected_in "$(image)"; }
expected_in() { # IMAGE
	[[ $1 != /dev/* ]] || vrms storage activate "$1"
	in_node "$ASK" qemu-img compare -q -U -T none "$1" /srv/expected
	[[ $1 != /dev/* ]] || vrms storage deactivate "$1"
}
write() { write_live web "$@" && qemu-io -f raw -c "write -q -P $1 $2 1M" "$SAN/expected"; } # BYTE OFFSET

# The lock of the block jobs keeps vrmsd from its next step, until the file is removed or the host dies.
hold_steps() {
	rm -f "$SAN/held"
	on_host python3 -c "import fcntl, os, time
lock = open('/run/libvirt/vrms-block-jobs.lock', 'w')
fcntl.lockf(lock, fcntl.LOCK_EX)
open('/srv/held', 'w')
while os.path.exists('/srv/held'):
    time.sleep(0.2)" 2>/dev/null &
	QUIET=1 wait_until 120 "vrmsd is held" test -e "$SAN/held"
}
note_disks() { on_host /usr/libexec/vrms/vm-agent note-disks "$VM" "/etc/vrms/vm/$VM.xml" qemu:///system; }
is_ready() { on_host virsh dumpxml "$VM" | matches "<mirror.*ready='yes'"; }
finish_copy() { on_host virsh -q blockjob "$VM" "$DISK" --bandwidth 1000 && wait_until 120 "the copy is ready" is_ready; }
# This is what a job leaves that is killed just after its pivot.
pivot_by_hand() { # [ATTRIBUTE OF THE MARK]
	on_host virsh -q metadata "$VM" urn:vrms:move-disk --live --key m --set "<move disk='$DISK' pivot='yes' ${1:-}/>"
	on_host virsh -q "suspend $VM; blockjob $VM $DISK --pivot"
}
has_no_record() { lacks urn:vrms:move-disk on_host virsh dumpxml "$VM" && phase_is ""; }
has_restarted() { runs "$VM" && [ "$(host_of "$VM") $(qemu_pid "$VM" "$(host_of "$VM")")" != "$1" ]; }

add_web() { # DISK
	vrms vm add web --yes --memory 32M --virt-type qemu --disk "$1" --no-agent --backup no \
		--param migration_transport=tcp --param force_stop=true --only node2,node3,node4 --prefer node4 | tail -n 1
}

set_up() {
	local node
	for node in node1 node2 node3; do
		in_node "$node" vrms tune off >/dev/null
	done
	wait_until 300 "all hosts answer" all_answer
	vrms storage add --yes new "${LUN}3"
	mkdir "$SAN/a" "$SAN/b"
	head -c 12M /dev/urandom >"$SAN/expected"
	truncate -s 48M "$SAN/expected" # QEMU copies the first 16 MiB at once, whatever the rate.
	cp "$SAN/expected" "$SAN/a/web.raw"
	add_web /srv/a/web.raw
}

four_directions() {
	local place pid byte=0
	pid=$(qemu_pid web node4)
	in_node node1 mkdir /run/alone
	refused "not every host could start web" vrms vm move-disk --yes web --to /run/alone
	in_node node1 rmdir /run/alone
	for place in san new /srv/b /srv/a; do
		move --to "$place" --delete-old
		write $((++byte)) "${byte}M"
	done
	has_data
	same "the process on the remote host" "$pid" "$(qemu_pid web node4)"
	vrms vm stop web
	for place in san new /srv/b /srv/a; do
		move --to "$place" --delete-old
	done
	move --to san --delete-old
	place=$(image)
	vrms storage activate "$place"
	in_node "$ASK" qemu-img snapshot -c kept "$place"
	vrms storage deactivate "$place"
	move --to /srv/a --delete-old 2>&1 | matches "internal snapshots have not moved"
	vrms storage delete --yes "$place"
	has_data
	same "the images" "$SAN/a/web-vda.qcow2" "$(find "$SAN"/[ab] -mindepth 1; all_volumes)"
	vrms vm start web
}

unfenced_group() {
	in_node "$ASK" sh -c 'cibadmin -Q >/srv/cib.xml && CIB_file=/srv/cib.xml cibadmin -C -o resources -p' <<END
<primitive id="luns" class="stonith" type="fence_scsi"><instance_attributes id="luns-a">
<nvpair id="luns-d" name="devices" value="${LUN}1"/></instance_attributes></primitive>
END
	! in_node "$ASK" env CIB_file=/srv/cib.xml vrms vm move-disk web --to new --dry-run 2>"$DIR/said" || fail "the group is accepted"
	matches "could still write to ${LUN}3" <"$DIR/said"
}

turns_back() {
	local old
	old=$(image)
	begin --to san
	write 5 11M
	wait_until 120 "the status shows the move" status_has 'vm.disk-move.*vda is being moved to /dev/san.* left'
	lacks vm.drift problems
	move --pause
	wait_until 120 "the status shows the pause" status_has 'vm.disk-move.*paused'
	vrms vm migrate --yes web node2
	move --back --rate 0
	runs web
	write 6 11M
	vrms vm restart web
	same "the disk" "$old" "$(image)"
	prints_nothing volumes
	has_data
}

no_pause_waits_for_a_silent_host() {
	begin --to /srv/b --delete-old
	in_node node3 pkill -STOP -x vrmsd
	finish_copy
	wait_until 120 "the move says why it waits" on_host grep "waits until vrmsd answers" /run/vrms/move-disk-web.json
	same "the guest" "running (booted)" "$(on_host virsh -q domstate web --reason)"
	in_node node3 pkill -CONT -x vrmsd
	move --rate 0
	move --to /srv/a --delete-old
	has_data
}

another_disk_pivots() {
	vrms vm edit web --yes --disk /srv/a/second.qcow2,size=8M
	begin --to /srv/b
	on_host virsh -q blockcopy web "$(defined '//disk[2]/target/@dev')" /srv/a/third.qcow2 --transient-job --wait --pivot
	note_disks
	wait_until 120 "the definition follows the pivot" is_second /srv/a/third.qcow2
	phase_is copy
	move --back --rate 0
	vrms vm stop web
	vrms vm edit web --yes --remove "$(defined '//disk[2]/target/@dev')"
	rm "$SAN"/a/{second,third}.qcow2*
	vrms vm start web
}
is_second() { [ "$(defined '//disk[2]/source/@file')" = "$1" ]; }

crash() {
	local host pid
	host=$(host_of "$VM") pid=$(qemu_pid "$VM" "$host")
	note_disks
	in_node "$host" kill -KILL "$pid"
	wait_until 300 "the VM runs again" has_restarted "$host $pid"
	rm "$SAN/held"
	in_node "$ASK" crm_resource --cleanup --resource "$VM" >/dev/null
}
outlasts_crashes() {
	hold_steps
	move --to /srv/b --rate 64K --no-wait --delete-old
	write 7 10M
	crash
	wait_until 120 "the copy runs" job_is Copy
	hold_steps
	finish_copy
	pivot_by_hand
	crash
	move --rate 0
	has_data
	has_no_record
}

# Each start announces its move while vrmsd may still be in the last step of the one before.
old_move_is_finished() {
	local name
	cp "$(dirname "$0")/helpers/old_move.py" "$SAN"
	for name in first second third overlay; do
		vrms vm stop web
		in_node "$ASK" /srv/old_move.py /etc/vrms/vm/web.xml vda "/srv/a/$name.qcow2" rate=65536 "delete=$(image)"
		vrms vm start web
		wait_until 120 "the pull runs" job_is Pull
		write 8 0
		move --rate 0
	done
	same "the images" "$SAN/a/overlay.qcow2" "$(find "$SAN"/[ab] -mindepth 1)"
	has_data
	has_no_record
}

is_resumed() { in_node node2 virsh domstate "$VM" | matches running; }
# The guest ignores the shutdown.
pivot_is_interrupted() {
	local VM=deaf
	vrms vm add deaf --yes --memory 32M --virt-type qemu --disk /srv/a/deaf.qcow2,size=64M --no-agent --backup no --only node2
	write_live deaf 1 0
	write_live deaf 1 8M
	begin --to /srv/b --delete-old
	hold_steps
	finish_copy
	pivot_by_hand "resume='yes'"
	vrms vm stop deaf --no-wait
	wait_until 60 "the stop resumes the guest" is_resumed
	rm "$SAN/held"
	wait_until 60 "the definition follows during the stop" phase_is end
	in_node node2 virsh -q destroy deaf
	vrms vm stop deaf
	vrms vm start deaf
	same "the disk" /srv/b/deaf-vda.qcow2 "$(image)"
	wait_until 60 "the move ends" phase_is ""
	has_no_record
	vrms vm stop deaf --no-wait
	in_node node2 virsh -q destroy deaf
	vrms vm stop deaf
}

variables_move_in_a_migration() {
	local VM=uefi old=/srv/c/uefi-nvram.raw new=/srv/b/uefi-nvram.raw
	mkdir "$SAN/c"
	head -c 128K /dev/zero | tee "$SAN/variables" | tr '\0' '\364' >"$SAN/firmware"
	cat >"$SAN/uefi.xml" <<-END
		<domain type='qemu'><name>uefi</name><memory unit='MiB'>64</memory><os><type arch='x86_64' machine='q35'>hvm</type>
		<loader readonly='yes' type='pflash'>/srv/firmware</loader><nvram template='/srv/variables'>$old</nvram></os>
		<features><acpi/></features></domain>
	END
	printf kept | cat - "$SAN/variables" | head -c 128K >"$SAN/c/uefi-nvram.raw"
	vrms vm add /srv/uefi.xml --yes --no-agent --no-watchdog --backup no --only node2,node3 --param migration_transport=tcp \
		--param migrate_options=--unsafe --param force_stop=true
	vrms drain --yes "$(printf 'node2\nnode3\n' | grep -vx "$(host_of uefi)" | tee "$DIR/other")"
	refused "was turned back" move nvram --to /srv/b
	same "the variables without another host" "$old" "$(defined //nvram)"
	vrms undrain "$(<"$DIR/other")"
	move --from /srv/c --to /srv/b --delete-old
	same "the variables" "$new" "$(defined //nvram)"
	contains "the domain" "$(on_host virsh dumpxml uefi)" "$new"
	same "the guest" "running (migrated)" "$(on_host virsh -q domstate uefi --reason)"
	same "the content" kept "$(head -c 4 "$SAN/b/uefi-nvram.raw")"
	prints_nothing ls "$SAN/c"
	has_no_record
	vrms vm remove uefi --yes --delete-disks <<<uefi
}

is_finished_while_stopped() {
	begin --to new --delete-old
	write 9 9M
	vrms vm stop web
	status_has 'stopped during the move' || fail "the status lacks the move"
	move --rate 0
	has_data
	vrms vm start web
	begin --to san
	vrms vm remove web --yes --delete-disks <<<web
	prints_nothing all_volumes
}

# The CIB keeps a record of the snapshot, which must not bar the new disk.
raw_lun_with_snapshot() {
	local node
	cp "$SAN/expected" "$SAN/lun"
	for node in node1 node2 node3 node4; do
		in_node "$node" vrms-lab node-map "${LUN}9" /srv/lun 0 $((48 << 20))
	done
	add_web "${LUN}9"
	on_host virsh -q snapshot-create-as web --disk-only --no-metadata --diskspec vda,file=/srv/a/top
	note_disks
	vrms vm edit web --from-running
	write 10 8M
	vrms vm stop web
	move --to san --delete-old
	vrms vm start web
	has_data
}

definition_outside_vrmsd() {
	local node
	lab vm add plain
	wait_until 120 "the VM runs" vm_is plain "" Started
	vrms vm move-disk --yes plain --to /srv/b
	for node in node1 node2 node3 node4; do
		in_node "$node" cp /srv/vm/plain.xml /run/plain.xml
	done
	ln -sf /run/plain.xml "$SAN/vm/plain.xml"
	refused "has not reached every host" vrms vm move-disk --yes plain --to /srv/a
	same "the copies" "$(in_node node2 cksum /run/plain.xml)" "$(in_node node1 cksum /run/plain.xml)"
	prints_nothing find "$SAN/a" -name 'plain*'
	vrms vm remove plain --yes --force
}

# ---- a real guest

# The guest scatters numbered sectors over 4 MiB behind the data of vdb, and reads each one back.  It then
# acknowledges the number on vdc, which does not move.
WRITER='while n=$((n + 1)) && at=$((24576 + n * 1237 % 8192)) &&
	echo $n | dd of=/dev/vdb seek=$at conv=sync,fsync &&
	[ "$(dd if=/dev/vdb skip=$at count=1 iflag=direct | head -n 1)" = $n ]; do
	echo $n | dd of=/dev/vdc conv=sync,fsync; sleep 0.1
done; echo misread | dd of=/dev/vdc conv=sync,fsync'
acknowledged() { head -n 1 "$SAN/disk/acks.raw"; }
writes_beyond() { [ "$(acknowledged)" -gt "$1" ]; }
await_writes() { QUIET=1 wait_until 300 "the guest writes" writes_beyond $(($(acknowledged) + 2)); }

check_and_write() {
	local count
	QUIET=1 await_guest db1
	count=$(acknowledged)
	[ "$count" -lt 8192 ] || fail "the guest has acknowledged \"$count\""
	same "the guest's blocks" "$(head -c 12M "$SAN/expected" | md5sum; seq "$count")" "$(in_guest db1 \
		"dd if=/dev/vdb bs=1M count=12 2>&- | md5sum; dd if=/dev/vdb bs=1M skip=12 count=4 2>&- | tr -d '\0' | sort -n | head -n $count")"
	say "all $count acknowledged blocks are on $(image)"
	in_guest db1 "(n=$count; $WRITER) </dev/null >/dev/null 2>&1 &"
	await_writes
}

# Each of these takes a move to the PLACE up to one step.
until_created() {
	mkdir -p "$SAN/slow"
	printf '#!/bin/sh\n/usr/bin/qemu-img "$@" || exit\n[ "$1" != create ] || { : >/srv/slow/made; sleep 600; }\n' >"$SAN/slow/qemu-img"
	chmod +x "$SAN/slow/qemu-img"
	on_host sh -c 'PATH=/srv/slow:$PATH exec vrms vm move-disk --yes db1 vdb --to /srv/slow' &
	wait_until 120 "the image exists" test -e "$SAN/slow/made"
}
until_recorded() { hold_steps && move vdb --to "$1" --delete-old --no-wait && await_writes && note_disks; }
until_copying() { begin --to "$1" --delete-old && await_writes && move --rate 1M --no-wait; }
until_ready() { begin --to "$1" --delete-old && hold_steps && move --rate 0 --no-wait && finish_copy && await_writes; }
until_pivoted() { until_ready "$1" && pivot_by_hand && note_disks; }
# Without "resume" in the mark the guest stays paused, so it does not flush the new image.
until_stored() { until_pivoted "$1" && rm "$SAN/held" && wait_until 120 "the definition has changed" phase_is ""; }
until_ended() { move vdb --to "$1" --delete-old; }
until_cancelled() { until_ready "$1" && move --back --no-wait; }
until_random() {
	move vdb --to "$1" --delete-old --rate 3M --no-wait
	[ $((RANDOM % 4)) != 0 ] || { sleep 1 && move --back --no-wait & }
	sleep $((RANDOM % 9000))e-3
}

add_guest() {
	need_real_guests
	! runs db1 || return 0
	cp "$SMALL_GUEST" "$SAN/disk/db1.qcow2"
	cp "$SAN/expected" "$SAN/a/db1.raw"
	echo 0 | dd of="$SAN/disk/acks.raw" bs=1M conv=sync status=none
	vrms vm add db1 --yes --memory 256M --virt-type qemu --backup no --param migration_transport=tcp \
		--only node2,node3 --disk /srv/disk/db1.qcow2 --disk /srv/a/db1.raw --disk /srv/disk/acks.raw
	check_and_write
}

next_place() {
	case $(image) in
	/srv/a/*) echo /srv/b ;;
	/srv/b/*) echo san ;;
	/dev/san/*) echo new ;;
	*) echo /srv/a ;;
	esac
}

monitored_moves() {
	local VM=db1 DISK=vdb pid
	add_guest
	pid=$(qemu_pid db1 "$(host_of db1)")
	touch "$SAN/polls"
	on_host sh -c 'while [ -e /srv/polls ]; do echo domstats --block; done | virsh -q | grep -c "^Domain" >/srv/count' &
	for _ in $(seq "${VRMS_MOVES:-4}"); do
		move vdb --to "$(next_place)" --delete-old
		await_writes
	done
	rm "$SAN/polls"
	wait $!
	say "virsh has read the statistics $(<"$SAN/count") times"
	same "the guest's QEMU" "$pid" "$(qemu_pid db1 "$(host_of db1)")"
	hold_steps
	crash
	check_and_write
}

power_cuts() {
	local VM=db1 DISK=vdb steps=(ready pivoted random) step host place
	RANDOM=${VRMS_SEED:-1}
	if [ -n "${VRMS_MOVE_CUTS:-}" ]; then
		steps=(created recorded copying ready pivoted stored ended cancelled)
		for _ in $(seq "$VRMS_MOVE_CUTS"); do steps+=(random); done
	fi
	add_guest
	for step in "${steps[@]}"; do
		place=$(next_place)
		host=$(host_of db1)
		"until_$step" "$place"
		lab power off "$host"
		say "cut $host: $step, to $place, in the phase \"$(defined //@phase)\""
		QUIET=1 wait_until 300 "the VM fails over" runs db1
		lab power on "$host"
		check_and_write
		QUIET=1 wait_until 300 "vrmsd ends the move" phase_is ""
		has_no_record
		online 300 >/dev/null
		QUIET=1 wait_until 300 "all hosts answer" all_answer
	done
}

lab_up -n 3 --remotes 1 --san lvm --vrmsd --token 4000 --boot-delay 1s
run_case set_up "the cluster has two directories and two volume groups"
run_case four_directions "a disk moves between files and volumes, on a remote host and while its VM is stopped"
run_case unfenced_group "no disk moves to a LUN that the storage fence leaves out"
run_case turns_back "the status shows a move, which pauses, and turns back on another host"
run_case no_pause_waits_for_a_silent_host "the guest is not paused while a host's vrmsd is silent"
run_case another_disk_pivots "the definition follows the pivot of another disk during a move"
run_case outlasts_crashes "QEMU may die before the copy, and just after the pivot"
run_case old_move_is_finished "vrmsd finishes a move that release 0.4 has begun"
run_case pivot_is_interrupted "an interrupted pivot leaves the guest neither paused nor unable to start"
run_case variables_move_in_a_migration "the UEFI variables of a running VM move in a live migration"
run_case is_finished_while_stopped "a stopped VM finishes its move, and a removal deletes both images"
run_case raw_lun_with_snapshot "a raw LUN and its overlay become one volume"
run_case definition_outside_vrmsd "a shared definition serves, and a copy on each host is refused"
run_case monitored_moves "a real guest writes through moves while its statistics are read without a pause"
run_case power_cuts "a real guest loses no acknowledged write"
finish
