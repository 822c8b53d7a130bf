#!/bin/bash
# Volumes on four nodes under stress: writers that are killed, and VMs whose hosts lose power.
# VRMS_STORM_SECONDS (300) and VRMS_STORM_VMS (10) say how much.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # the nodes' shells expand it
# shellcheck source=tests/lab/helpers/lvm-lib.sh
. "$(dirname "$0")/helpers/lvm-lib.sh"

NODES=(node1 node2 node3 node4)

# A writer notes what it was told.  Of every four commands one is killed, with or without its lvm.
write_storm_script() {
	mkdir "$SAN/storm"
	touch "$SAN"/storm/{unsure,undeleted}
	cat >"$SAN/storm/writer" <<-'END'
		cd /srv/storm
		RANDOM=${HOSTNAME#node}
		try() {
			vrms storage "$@" >/dev/null 2>>errors &
			if ((RANDOM % 4 == 0)); then
				sleep "$((RANDOM % 2)).$((RANDOM % 100))"
				both=$((RANDOM % 2))
				kill -KILL $! $( ((both)) && pgrep -P $!) 2>/dev/null
			fi
			wait $! 2>/dev/null
			status=$?
			[ $status != 137 ] || echo "$*" >>killed
			return $status
		}
		for ((i = 0; SECONDS < $1; i++)); do
			name=$HOSTNAME-$i
			try create /dev/san/$name 1M || { echo $name >>unsure; continue; }
			if ((i % 2)); then
				echo $name >>kept
			elif try delete --yes /dev/san/$name; then
				echo $name >>deleted
			else
				echo $name >>undeleted
			fi
		done
	END
}
count() { wc -l <"$SAN/storm/$1"; }
present() { sort "$SAN/storm/$1" | comm -12 - <(volumes); }
lost_volumes() { volumes >"$DIR/volumes" && sort "$SAN/storm/kept" | comm -23 - "$DIR/volumes"; }
surplus_volumes() { volumes | comm -13 <(sort "$SAN/storm/kept" "$SAN/storm/unsure") -; }

writers() {
	local node name
	write_storm_script
	for node in "${NODES[@]}"; do
		in_node "$node" bash /srv/storm/writer "${VRMS_STORM_SECONDS:-300}" 2>/dev/null &
	done
	wait
	vrms storage tidy
	[ -s "$SAN/storm/killed" ] || fail "no writer was killed"
	say "$(count kept) kept, $(count deleted) deleted, $(count killed) writers killed, $(volumes | wc -l) volumes"
	prints_nothing grep_or_none -v 'ended with 137\|exit code 137' "$SAN/storm/errors"
	prints_nothing lost_volumes
	same "half made or half removed" "$(volumes)" "$(volumes --select lv_tags=vrms_ready)"
	# A killed command has done all or nothing.
	say "$(present unsure | wc -l) creations were killed when done, $(present undeleted | wc -l) removals before they began"
	for name in $(present undeleted); do
		vrms storage delete --yes "/dev/san/$name"
	done
	prints_nothing surplus_volumes
	group_is_sound
}

is_fenced() { in_node node1 cibadmin --query --xpath "//node_state[@uname='$1'][@expected='down']"; }
cut_power() { # until the file "calm" is there; node1 is the admin's
	local node
	RANDOM=${VRMS_SEED:-1}
	while sleep $((15 + RANDOM % 15)) && [ ! -e "$DIR/calm" ]; do
		node=${NODES[1 + RANDOM % 3]}
		rm "$DIR/whole"
		lab power off "$node"
		wait_until 120 "$node has lost its power, and is fenced" is_fenced "$node"
		sleep 3
		lab power on "$node"
		online 180
		in_node node1 crm_resource --wait --timeout 180s
		touch "$DIR/whole"
	done
}
# An admin repeats a command when a host has died under it.  The file "whole" dates from the last host's return.
again() { # COMMAND...
	local try
	touch "$DIR/tried"
	for try in 1 2 3 4 5 6 7 8; do
		! "$@" >"$DIR/said" 2>&1 || return 0
		[ ! "$DIR/whole" -ot "$DIR/tried" ] || [ ! -e "$DIR/whole" ] || fail "$*, without a power cut: $(cat "$DIR/said")"
		say "try $try of $*: $(tail -n 1 "$DIR/said")"
		sleep 4
	done
	fail "$*"
}
snapshot() { vrms vm snapshot "$1" || { backup unlock --force; return 1; }; }
remove() { vrms vm remove --force --delete-disks "$1" <<<"$1"; }
has_no_vm_volume() (lacks ^vm- volumes)

machines() {
	local i all cutter
	all=$(seq "${VRMS_STORM_VMS:-10}")
	touch "$DIR/whole"
	cut_power &
	cutter=$!
	for i in $all; do
		again add_vm "a$i"
		again write_live "a$i" "$i" 1M
		again vrms vm edit "a$i" --disk vda=200M
		again write_live "a$i" "10$((i % 10))" 190M
	done
	for i in $all; do
		again vrms vm migrate --yes "a$i"
		again snapshot "a$i"
		again vrms vm stop --force "a$i"
		again vrms vm clone --yes --no-start "a$i" "b$i"
	done
	group_is_sound
	for i in $all; do
		again backup restore --overwrite --disk "vda=/dev/san/restored-$i" "a$i@latest"
		for disk in "$(disk_of "a$i")" "$(disk_of "b$i")" "/dev/san/restored-$i"; do
			holds "$disk" "0 0 1M" "$i 1M 1M" "0 2M 8M" "10$((i % 10)) 190M 1M"
		done
		again vrms storage delete --yes "/dev/san/restored-$i"
		again remove "a$i"
		again remove "b$i"
	done
	touch "$DIR/calm"
	wait "$cutter"
	wait_until 120 "all their volumes are freed" has_no_vm_volume
	group_is_sound
}

set_up() { make_repository "${NODES[@]}"; }

comebacks() {
	local disk
	add_vm db --prefer node2
	disk=$(disk_of db)
	write_live db 1 1M
	vrms vm snapshot db one
	vrms vm clone --running --no-start db twin
	holds "$(disk_of twin)" "1 1M 1M"
	vrms vm snapshot twin
	refused "VM 'db' uses" vrms backup restore -r /srv/backup --overwrite --disk "vda=$disk" twin@latest
	write_live db 2 1M
	ASK=node3 vrms vm revert --force db one
	vrms vm edit twin --disk vdb=8M
	vrms vm start twin
	vrms storage show san
	lacks 'disk-missing|san\.' vrms_report doctor
	refused volume vrms leave --dry-run cluster
	remove twin
	vrms vm stop --force db
	holds "$disk" "1 1M 1M"
	remove db
	is_freed "$disk"
	ASK=node4 backup restore --define db@1
	holds "$disk" "1 1M 1M"
	vrms vm start db
	ASK=node4 remove db
}

# Without CAP_SYS_ADMIN, as in vrmsd's unit; systemd-run is a stand-in.
confined() {
	mkdir "$SAN/unit"
	printf '%s\n' '#!/bin/sh' 'echo "$@" >>/srv/unit/calls' 'export "${5#--setenv=}"' 'shift 6' 'exec "$@"' >"$SAN/unit/systemd-run"
	chmod +x "$SAN/unit/systemd-run"
	in_node node1 unshare --mount sh -ec 'mkdir -p /run/systemd && mount -t tmpfs none /run/systemd && mkdir /run/systemd/system
		PATH=/srv/unit:$PATH setpriv --bounding-set -sys_admin sh -c "vrms answer storage && vrms storage tidy"' \
		<<<'{"verb": "volumes", "group": "san"}' | jq -e .answer
	same "units" 2 "$(wc -l <"$SAN/unit/calls")"
}

has_ended() { has_no_process node4 -x "$1"; }
stop_cleanly() {
	local daemon
	for daemon in pacemakerd corosync; do
		in_node node4 kill "$(in_node node4 pgrep -x "$daemon")"
		wait_until 90 "$daemon of node4 has ended" has_ended "$daemon"
	done
}
clean_stops() {
	vrms storage create /dev/san/old 1M
	vrms storage activate --on node4 /dev/san/old
	stop_cleanly
	contains "removal" "$(vrms storage delete --yes /dev/san/old)" "node4 is offline"
	same "marked" old "$(volumes --select lv_tags=vrms_gone)"
	in_node node4 sh -c 'corosync && setsid -f pacemakerd -f' >/dev/null 2>&1 </dev/null
	wait_until 120 "it is freed when node4 is back" is_freed old
	in_node node4 test ! -e /dev/san/old
	online 120
	hold_lock node4 never
	stop_cleanly
	wait_until 60 "the lock stays with node4" waits_for "node4 has left with the lock"
	in_node node1 stonith_admin --fence node4
	vrms storage create /dev/san/early 1M
	vrms storage delete --yes /dev/san/early
	lab power on node4
	online 180
}

# An administrator moves the disk with virsh.
raw_lun() {
	local node
	truncate -s 64M "$SAN/raw"
	for node in "${NODES[@]}"; do
		in_node "$node" vrms-lab node-map "${LUN}9" /srv/raw 0 $((64 << 20))
	done
	contains "add" "$(vrms vm add web1 --memory 32M --virt-type qemu --prefer node1 --disk "${LUN}9" \
		--param migration_transport=tcp)" "reads the whole disk"
	contains "backup" "$(backup take web1 2>&1)" "reads the whole disk"
	write_live web1 5 1M
	vrms storage create /dev/san/web1 64M
	vrms storage activate /dev/san/web1
	in_node node1 crm_resource -r web1 --meta -p is-managed -v false
	in_node node1 virsh blockcopy web1 vda /dev/san/web1 --blockdev --format qcow2 --reuse-external --wait --pivot
	wait_until 60 "the CIB knows the move" in_node node1 sh -c 'cibadmin -Q | grep vda.moved.1=/dev/san/web1'
	vrms vm edit web1 --from-running
	in_node node1 crm_resource -r web1 --meta -d is-managed
	write_live web1 6 2M
	vrms vm migrate --yes web1
	vrms vm stop --force web1
	holds /dev/san/web1 "5 1M 1M" "6 2M 1M"
	remove web1
}

lab_up --san lvm --nodes 4
run_case set_up "a repository"
run_case comebacks "a running VM is cloned, reverted, removed and restored"
run_case raw_lun "a raw LUN is moved onto a volume while its VM runs"
run_case confined "vrmsd's children do their work in units of their own"
run_case clean_stops "a host leaves cleanly with a mapping, and with the lock"
run_case machines "VMs are added, grown, migrated, backed up, cloned and removed between power cuts"
run_case writers "four hosts make and remove volumes while writers are killed"
finish
