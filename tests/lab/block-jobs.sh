#!/bin/bash
# block-jobs.sh - block jobs step aside for migrations and backups, and restore points follow a moved disk.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/lvm-lib.sh
. "$(dirname "$0")/helpers/lvm-lib.sh"

SLOW=(--bandwidth 4096 --bytes)
virsh() { in_node "$(host_of db)" virsh -q "$@"; }
job() { virsh blockjob db vda --raw --bytes | sed -n 's/^ *\(type\|bandwidth\)=//p' | xargs; }
job_is() { [ "$(job)" = "$1" ]; }
chain() { virsh dumpxml db | sed -n "s/.*<source \(file\|dev\)='\([^']*\)'.*/\2/p" | xargs; }
chain_is() { [ "$(chain)" = "$1" ]; }
is_ready() { virsh dumpxml db | matches "<mirror.*ready='yes'"; }
hurry() { virsh blockjob db vda --bandwidth 0; }
set_parameter() { in_node node1 crm_resource --resource db --set-parameter "$1" --parameter-value "$2"; }

# The file `model` has what the guest's disk should have.
change() { # NUMBER: is both the byte and the offset in MiB
	write_live db "$1" "$1M"
	qemu-io -f raw -c "write -q -P $1 $1M 1M" "$SAN/model"
}
backup_is_right() {
	in_node "${1:-$(host_of db)}" vrms-backup take db
	backup restore db --disk vda=/srv/restored --format raw --overwrite >/dev/null
	cmp "$SAN/restored" "$SAN/model"
}
migrate() {
	vrms vm migrate --yes db "$(node_of_others "$(host_of db)")"
	same "the guest" "running (migrated)" "$(virsh domstate db --reason)"
}
standby() { # HOST
	in_node node1 crm_standby --node "$1" --update on
	at_rest
	differs "the host" "$1" "$(host_of db)"
	same "the guest" "running (migrated)" "$(virsh domstate db --reason)"
	in_node node1 crm_standby --node "$1" --delete
	at_rest
}
steps_aside() { # TYPE NUMBER [BANDWIDTH]
	same "the job" "$1 ${3:-4096}" "$(job)"
	change "$2"
	backup_is_right
	same "the job after a backup" "$1 ${3:-4096}" "$(job)"
	migrate
	same "the job after a migration" "$1 ${3:-4096}" "$(job)"
	change $(($2 + 1))
}
pivot() {
	hurry
	wait_until 120 "the job is ready" is_ready
	virsh blockjob db vda --pivot
}

set_up() {
	local layer below=(-F raw -b /srv/a/0)
	make_repository node1 node2
	mkdir "$SAN"/{a,b,memory}
	head -c 24M /dev/urandom >"$SAN/a/0"
	truncate -s 32M "$SAN/a/0"
	dd if=/dev/zero of="$SAN/a/0" count=1 conv=notrunc status=none
	for layer in 1 2 3 4; do
		in_node node1 qemu-img create -q -f qcow2 "${below[@]}" "/srv/a/$layer"
		in_node node1 qemu-io -c "write -q -P $layer $((layer * 4))M 8M" "/srv/a/$layer"
		below=(-F qcow2 -b "/srv/a/$layer")
	done
	in_node node1 qemu-img convert /srv/a/4 /srv/model
	cat >"$SAN/db.xml" <<-END
		<domain type='qemu'><name>db</name><memory unit='MiB'>16</memory>
		<os><type arch='x86_64' machine='pc'>hvm</type></os><devices>
		<disk type='file'><driver type='qcow2' cache='none'/><source file='/srv/a/4'/><target dev='vda'/></disk>
		</devices></domain>
	END
	vrms vm add /srv/db.xml --yes --backup no --param force_stop=true --param migration_transport=tcp
	backup_is_right
}

pull() {
	virsh blockpull db vda --base /srv/a/2 "${SLOW[@]}"
	steps_aside "Block Pull" 1
}

slow_backup() { # HOST
	(trap - ERR; in_node "$1" vrms-backup take db --mode full --rate 100K &>"$DIR/words") &
	wait_until 120 "the backup runs" job_is "Backup 0"
}
killed_backup() {
	local host
	host=$(host_of db)
	slow_backup "$host"
	in_node "$host" kill -KILL "$(in_node "$host" pgrep -of '^[^ ]*vrms-backup take')"
	wait_until 120 "the pull runs again" job_is "Block Pull 4096"
}

standby_during_backup() {
	local host
	host=$(host_of db)
	slow_backup "$host"
	standby "$host"
	same "the job" "Block Pull 4096" "$(job)"
}

failed_migration() {
	local host other pid
	host=$(host_of db) other=$(node_of_others "$host") pid=$(qemu_pid db "$host")
	in_node "$other" nft 'table ip test { chain in { type filter hook input priority 0; tcp dport 49152-49215 reject with tcp reset; }; }'
	refused "refused" vrms vm migrate --yes db "$other"
	at_rest
	in_node "$other" nft delete table ip test
	same "the guest's process" "$pid" "$(qemu_pid db "$host")"
	same "the job" "Block Pull 4096" "$(job)"
}

pull_keeps_its_base() {
	hurry
	wait_until 120 "only one image is pulled" chain_is "/srv/a/4 /srv/a/2 /srv/a/1 /srv/a/0"
}

commit() {
	virsh blockcommit db vda --top /srv/a/2 --shallow "${SLOW[@]}"
	steps_aside "Block Commit" 3
	hurry
	wait_until 120 "only one image is committed" chain_is "/srv/a/4 /srv/a/1 /srv/a/0"
}

active_commit() {
	virsh blockcommit db vda --active --shallow "${SLOW[@]}"
	steps_aside "Active Block Commit" 5
	pivot
	same "the images" "/srv/a/1 /srv/a/0" "$(chain)"
	vrms vm edit db --from-running
}

copy() {
	virsh blockcopy db vda /srv/b/copy --format raw "${SLOW[@]}"
	steps_aside "Block Copy" 7
	pivot
	cmp "$SAN/b/copy" "$SAN/model"
	vrms vm edit db --from-running
}

other_destination() {
	local other
	other=$(node_of_others "$(host_of db)")
	in_node "$other" truncate -s 32M /var/lib/libvirt/local
	virsh blockcopy db vda /var/lib/libvirt/local --format raw "${SLOW[@]}"
	refused "not on shared storage" vrms vm migrate --yes db "$other"
	standby "$(host_of db)"
	prints_nothing job
	in_node "$other" cmp -n 32M /var/lib/libvirt/local /dev/zero
}

newest() { backup list db --json | jq '[.. | .sequence? | numbers] | max'; }
has_moved() (lacks urn:vrms:move-disk in_node node1 cat /etc/vrms/vm/db.xml)
move() {
	backup_is_right
	newest >"$DIR/before"
	cp "$SAN/model" "$SAN/before"
	vrms vm move-disk --yes db --to san --rate 64K --no-wait
	wait_until 120 "the copy runs" job_is "Block Copy 65536"
	change 9
	backup_is_right
	migrate
	wait_until 120 "the copy runs on the other host" job_is "Block Copy 65536"
	change 10
	backup_is_right
	vrms vm move-disk db --rate 1G
	change 11
	backup_is_right
	change 12
	backup_is_right | tee "$DIR/words"
	contains "the second backup after the move" "$(<"$DIR/words")" incremental
}

restore_follows() {
	local volume
	volume=$(chain)
	rm -r "$SAN"/{a,b}
	vrms vm restore --yes db "$(<"$DIR/before")"
	cp "$SAN/before" "$SAN/model"
	same "the images" "$volume" "$(chain)"
	backup_is_right
}

# Starts the VM in a move of release 0.4, whose definition has an overlay.
begin_old_move() { # DIRECTORY
	local old
	old=$(chain)
	mkdir "$SAN/$1"
	cp "$(dirname "$0")/helpers/old_move.py" "$SAN"
	vrms vm stop --yes db # vrmsd would make a block copy of the move while the VM runs on the old image.
	[[ $old != /dev/* ]] || vrms storage activate "$old"
	in_node "$ASK" /srv/old_move.py /etc/vrms/vm/db.xml vda "/srv/$1/db-vda.qcow2" rate=65536
	[[ $old != /dev/* ]] || vrms storage deactivate "$old"
	vrms vm sync db
	vrms vm start db
	wait_until 120 "the pull runs" job_is "Block Pull 65536"
}

# QEMU 7.2 removes the name of the backing file before it has flushed what it has pulled.
half_moved_and_off() {
	begin_old_move c
	change 13
	vrms vm restart --yes db
	backup_is_right
	vrms vm stop --yes db
	backup_is_right node1
	qemu-img rebase -u -b "" "$SAN/c/db-vda.qcow2"
	backup_is_right node1
}

restore_ends_the_move() {
	backup restore db --define --overwrite
	has_moved
	vrms vm start db
	same "the images" /srv/c/db-vda.qcow2 "$(chain)"
	backup_is_right
}

restore_during_a_copy() {
	mkdir "$SAN/e"
	vrms vm move-disk --yes db --to /srv/e --rate 64K --no-wait
	wait_until 120 "the copy runs" job_is "Block Copy 65536"
	vrms vm restore --yes --no-save db "$(newest)"
	wait_until 120 "the copy begins anew" job_is "Block Copy 65536"
	vrms vm move-disk db --back
	prints_nothing ls "$SAN/e"
	backup_is_right
}

old_storage_dies_half_way() {
	begin_old_move d
	vrms vm stop --yes db
	rm -r "$SAN/c"
	qemu-img rebase -u -b "" "$SAN/d/db-vda.qcow2"
	refused /srv/c/db-vda.qcow2 vrms backup take db
	vrms vm restore --yes --no-save db "$(newest)"
	has_moved
	vrms vm start db
	same "the images" /srv/d/db-vda.qcow2 "$(chain)"
	backup_is_right
}

saved_memory() {
	set_parameter snapshot /srv/memory
	set_parameter force_stop false
	at_rest
	virsh blockcopy db vda /srv/last --format raw "${SLOW[@]}"
	vrms vm restart --yes db
	same "the guest" "running (restored)" "$(virsh domstate db --reason)"
	same "the job" "Block Copy 4096" "$(job)"
}

lab_up --san lvm -n 2 --token 20000
run_case set_up "a VM runs on a chain of five images"
run_case pull "a pull steps aside for a backup and a migration, and keeps its rate"
run_case killed_backup "it goes on after a backup that was killed"
run_case standby_during_backup "it goes on after a standby during a backup"
run_case failed_migration "it goes on after a migration that failed"
run_case pull_keeps_its_base "it has kept its base"
run_case commit "a commit steps aside, and keeps its top and base"
run_case active_commit "an active commit steps aside"
run_case copy "a copy steps aside, and has all writes"
run_case other_destination "a copy does not overwrite another host's file of the same name"
run_case move "backups during and after a move to a volume are right"
run_case restore_follows "a point of a raw file is restored to the volume, without the old storage"
run_case half_moved_and_off "the backup of a half-moved disk follows the definition"
run_case restore_ends_the_move "a restore of a half-moved disk ends the move"
run_case restore_during_a_copy "a move goes on after a restore of its disk"
run_case old_storage_dies_half_way "a VM that has lost its old storage half way is not backed up, and can be restored"
run_case saved_memory "a job steps aside for a stop that saves the memory"
finish
