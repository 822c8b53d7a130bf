#!/bin/bash
# One host runs an earlier release, and two run this tree.  Commands are typed on both kinds of host.
#
# VRMS_LAB_RELEASE is the commit of that release.  The default is the one in tests/last-release.
# VRMS_LAB_OLD_HOST names the old host.  The default is node1, which also creates the heartbeat area
# and the volume group, and runs the periodic jobs for all hosts.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/lvm-lib.sh
. "$(dirname "$0")/helpers/lvm-lib.sh"
# shellcheck source=tests/lab/helpers/long-actions-lib.sh
. "$(dirname "$0")/helpers/long-actions-lib.sh"

REST_LIMIT_S=90
RELEASE=${VRMS_LAB_RELEASE:-$(cat "$(dirname "$0")/../last-release")}
CONFIGURED_TOKEN_MS=3650 # Corosync's default for three hosts
OLD=${VRMS_LAB_OLD_HOST:-node1}
NEW=$(node_of_others "$OLD")
THIRD=$(printf 'node%s\n' 1 2 3 | grep -vx "$OLD\|$NEW")
ASK=$THIRD # It stays up.
old_stage=$("$(dirname "$0")/helpers/build-release.sh" "$RELEASE") || exit

is_0_2() { [ "$("$old_stage/usr/sbin/vrmsd" -V)" = "vrmsd 0.2.0" ]; }
is_before_0_4() { "$old_stage/usr/sbin/vrmsd" -V | matches '^vrmsd 0\.[1-3]\.'; }
on() { in_node "$1" vrms "${@:2}"; } # HOST WORD...
hears_all() { # HOST
	{ on "$1" status --json || :; } |
		jq -e '[(.members[] | select(.need_ms)), (.beats.slots[] | select(.state == "fresh"))] | length == 6'
}
token_is() { # OPERATOR MILLISECONDS: in the Corosync of each host
	local host
	for host in node1 node2 node3; do
		test "$(in_node "$host" corosync-cmapctl -g runtime.config.totem.token | sed 's/.*= //')" "$@" || return
	done
}
migrate() { # TYPED_ON TARGET
	on "$1" vm migrate bk "$2"
	await_copy "$1" "$ASK"
	same "the host of bk" "$2" "$(host_of bk)"
	at_rest
}
is_on() { [ "$(host_of bk)" = "$1" ]; }
is_defined_with() { [ "$(cat "$DIR"/nodes/node?/etc/vrms/vm/bk.xml | grep -c ">$1</memory>")" = 3 ]; } # MIB
runs_with() { contains "the memory of bk" "$(in_node "$(host_of bk)" virsh dominfo bk)" " $(($1 * 1024)) KiB"; } # MIB

# The guest counts on vda.  The data disks vdb and vdc are qcow2, because the releases name the
# bitmaps of several disks differently.  $SAN/DISK.raw gets the same writes as the disk.
set_up() {
	local disk setting=(--get-parameter backup)
	! is_before_0_4 || setting=(--meta --get-parameter vrms-backup)
	lend_lab_program "$OLD"
	runs_stage "$OLD" "$old_stage"
	runs_stage "$NEW" "$VRMS_LAB_STAGE"
	on "$THIRD" tune off
	in_node "$ASK" crm_attribute --type rsc_defaults --name resource-stickiness --update 1000
	ASK=$OLD make_repository node1 node2 node3
	lab vm add bk --files-only
	for disk in vdb vdc; do
		qemu-img create -q -f qcow2 "$SAN/disk/bk-$disk.qcow2" 32M
		truncate -s 32M "$SAN/$disk.raw"
		sed -i "s|^ *<serial type=\"file\">|<disk type='file'><driver name='qemu' type='qcow2' cache='none'/><source \
file='/srv/disk/bk-$disk.qcow2'/><target dev='$disk' bus='virtio'/><alias name='ua-$disk'/></disk>\n&|" "$SAN/vm/bk.xml"
	done
	on "$NEW" vm add /srv/vm/bk.xml --yes --prefer "$OLD" --no-agent --param migration_transport=tcp
	await_copy "$NEW" "$ASK"
	same "the host of bk" "$OLD" "$(host_of bk)"
	same "the backups as the old host reads them" daily "$(in_node "$OLD" crm_resource --resource bk "${setting[@]}")"
	wait_until 60 "the guest counts" booted_beyond bk 0
}

# In all other cases the host that stays up keeps the token long, so that a busy machine loses no host.
one_token() {
	local host
	on "$THIRD" tune on
	for host in "$OLD" "$NEW"; do
		wait_until 90 "$host has the needs and heartbeats of all" hears_all "$host"
		wait_until 300 "all hosts have a shorter token" token_is -lt "$CONFIGURED_TOKEN_MS"
		on "$host" tune off
		wait_until 30 "all hosts follow $host to the configured token" token_is -eq "$CONFIGURED_TOKEN_MS"
		[ "$host" = "$NEW" ] || on "$host" tune on
	done
	on "$THIRD" tune off
}

overviews() {
	local host note=host.versions
	[ "$(in_node "$OLD" vrmsd -V)" != "$(in_node "$NEW" vrmsd -V)" ] || note=
	for host in "$OLD" "$NEW"; do
		on "$host" plan --apply >/dev/null
		contains "the VMs on $host" "$(on "$host" vm list | xargs)" "bk running $OLD"
		contains "the links of $OLD on $host" "$(on "$host" node show "$OLD")" "to $THIRD: connected"
		contains "the links of $NEW on $host" "$(on "$host" node show "$NEW")" "to $THIRD: connected"
		same "the errors and the notes on releases of the doctor on $host" "$note" \
			"$(on "$host" doctor --json | jq -r '.findings[] | select(.level == "error" or .id == "host.versions") | .id')"
	done
}

# A record that stayed would make the next start ask the dead target's libvirt for three seconds.
migrations() {
	local host status
	for host in "$OLD" "$NEW"; do
		migrate "$host" "$NEW"
		migrate "$host" "$OLD"
		status=$(in_node "$ASK" cibadmin --query --scope status)
		lacks vrms-migration- echo "$status"
	done
	on "$NEW" drain "$OLD" >/dev/null
	differs "the host of bk" "$OLD" "$(host_of bk)"
	runs bk
	on "$OLD" undrain "$OLD"
	at_rest
	same "the boots of bk" 1 "$(boots bk)"
}

# The third host gets the entry that the old agent leaves after a migration to the old host.
disturbed_migration() {
	local host
	for host in "$THIRD" "$OLD" "$NEW"; do
		is_on "$host" || migrate "$NEW" "$host"
	done
	in_node "$ASK" /usr/libexec/vrms/vm-cib-status --modify "<lrm_rsc_op id='bk_migrate_to_0' operation='migrate_to'/>" \
		"//node_state[@uname='$THIRD']//*[@id='bk_migrate_to_0']"
	slow_migrations_to "$OLD"
	in_node "$ASK" crm_resource --resource bk --move --node "$OLD"
	wait_until 60 "bk is being copied" is_copying bk "$NEW"
	in_node "$ASK" crm_resource --resource bk --clear
	fast_migrations_to "$OLD"
	wait_until 120 "Pacemaker has bk on the old host" is_on "$OLD"
	at_rest
	wait_until 30 "the guest counts on" counts bk "$(ticks bk)"
	same "the boots of bk" 1 "$(boots bk)"
}

write_and_take() { # TYPED_ON NUMBER: of the point, which is also the pattern and the offset in MiB
	local disk command pattern=$2
	for disk in vdb vdc; do
		command="write -P $((pattern += 100)) ${2}M 1M"
		in_node "$(host_of bk)" virsh -q qemu-monitor-command bk --hmp \
			"qemu-io -d /machine/peripheral/ua-$disk/virtio-backend \"$command\"" >/dev/null
		qemu-io -f raw -c "$command" "$SAN/$disk.raw" >/dev/null
		cp "$SAN/$disk.raw" "$SAN/$disk.$2"
	done
	on "$1" backup take bk | tee "$DIR/taken"
}
taken_as() { same "the data disks that were taken as $1" 2 "$(grep -c "vd[bc]: $1" "$DIR/taken")"; }

backups() {
	local host number disk
	is_on "$OLD" || migrate "$OLD" "$OLD"
	write_and_take "$OLD" 1
	migrate "$NEW" "$NEW"
	write_and_take "$NEW" 2
	if is_0_2; then
		taken_as "full (point 1 has one bitmap name for several disks"
	else
		taken_as incremental
	fi
	write_and_take "$NEW" 3
	taken_as incremental
	on "$OLD" vm snapshot bk on-new
	migrate "$NEW" "$OLD"
	write_and_take "$OLD" 5
	taken_as incremental
	on "$NEW" vm snapshot bk on-old
	for host in "$OLD" "$NEW"; do
		contains "the snapshots on $host" "$(on "$host" vm snapshots bk | cut -d ' ' -f 1 | sort | xargs)" "on-new on-old"
		on "$host" backup verify
		for number in 1 2 3 5; do
			for disk in vdb vdc; do
				on "$host" backup restore "bk@$number" --disk "$disk=/srv/restored" --format raw --overwrite >/dev/null
				cmp "$SAN/restored" "$SAN/$disk.$number"
			done
		done
	done
}

has_backup_job() { in_node "$1" virsh domjobinfo "of-$1" | matches Backup; } # HOST
# Each VM has the name of its host, and each point has its own byte.  One backup is slow.  The other host meanwhile begins
# a backup and a prune.  Only the old host's backup makes the other one wait.
backups_at_once() {
	local slow host vm number=0
	for host in "$OLD" "$NEW"; do
		ASK=$host add_vm "of-$host" --only "$host" --backup no --param force_stop=true
		await_copy "$host" "$ASK"
	done
	for slow in "$OLD" "$NEW"; do
		number=$((number + 1))
		for host in "$OLD" "$NEW"; do write_live "of-$host" "${host#node}$number" 0 4M; done
		on "$slow" backup take "of-$slow" --mode full --rate 128K &
		wait_until 60 "$slow reads its VM" has_backup_job "$slow"
		host=$([ "$slow" = "$OLD" ] && echo "$NEW" || echo "$OLD")
		on "$host" backup take "of-$host" --mode full
		[ "$slow" = "$OLD" ] || has_backup_job "$slow"
		on "$host" backup prune --keep-last 10 --min-live 0 --lock-wait 5min
		wait $!
	done
	for host in "$OLD" "$NEW"; do
		on "$host" backup verify
		for vm in "of-$OLD" "of-$NEW"; do
			for number in 1 2; do
				on "$host" backup restore "$vm@$number" --disk vda=/srv/restored --format raw --overwrite >/dev/null
				qemu-io -f raw -c "read -q -P ${vm#of-node}$number 0 4M" "$SAN/restored"
			done
		done
	done
	for host in "$OLD" "$NEW"; do on "$host" vm remove --force --yes "of-$host"; done
}

begun_move() {
	mkdir "$SAN/moved"
	ASK=$OLD add_vm moving --only "$OLD,$NEW" --prefer "$OLD" --backup no --param force_stop=true --param migrate_options=--unsafe
	await_copy "$OLD" "$ASK"
	write_live moving 1 0 64M
	on "$OLD" vm move-disk --yes moving --to /srv/moved --delete-old --rate 64K --no-wait
	wait_until 120 "the old host copies the disk" is_pulled moving
	write_live moving 2 62M
	on "$NEW" vm migrate --yes moving "$NEW"
	await_copy "$NEW" "$ASK"
	wait_until 120 "the new host goes on with the copy" is_pulled moving
	same "the host of the VM" "$NEW" "$(host_of moving)"
	write_live moving 3 63M
	on "$NEW" vm move-disk --yes moving --rate 0
	lacks moving volumes
	on "$OLD" vm migrate --yes moving "$OLD"
	on "$OLD" vm stop moving
	lacks backing qemu-img info "$SAN"/moved/moving-*
	qemu-io -r -c 'read -q -P 1 0 62M' -c 'read -q -P 2 62M 1M' -c 'read -q -P 3 63M 1M' "$SAN"/moved/moving-*
	on "$OLD" vm remove --yes moving
}

definitions() {
	on "$NEW" vm edit bk --yes --memory 24M
	is_defined_with 24
	on "$NEW" vm restart bk --yes --force
	same "the host of bk" "$OLD" "$(host_of bk)"
	runs_with 24
	migrate "$OLD" "$NEW"
	on "$OLD" vm edit bk --yes --memory 28M
	is_defined_with 28
	on "$OLD" vm restart bk --yes --force
	runs_with 28
	in_node "$OLD" sed -i 's|>28</memory>|>30</memory>|' /etc/vrms/vm/bk.xml
	on "$NEW" vm sync bk
	is_defined_with 30
	in_node "$NEW" sed -i 's|>30</memory>|>32</memory>|' /etc/vrms/vm/bk.xml
	wait_until 60 "an edit by hand on $NEW reaches all hosts" is_defined_with 32
	prints_nothing find "$DIR"/nodes/*/etc/vrms/vm -ignore_readdir_race -name '*.conflict-*'
}

storage_lock() {
	local host
	for host in "$OLD" "$NEW"; do
		hold_lock "$host" "of-$host"
		ASK=$([ "$host" = "$OLD" ] && echo "$NEW" || echo "$OLD") waits_for "$host has the lock"
		rm "$SAN/slow/lvm" "$SAN/slow/holder"
		wait $!
	done
	on "$NEW" storage delete --yes "/dev/san/of-$OLD"
	on "$OLD" storage delete --yes "/dev/san/of-$NEW"
	group_is_sound
}

lun_is_taken_out() {
	local host
	vrms storage add --yes san "${LUN}3"
	for host in node1 node2 node3; do
		hide "$host" 3
	done
	refused "upgrade all hosts" vrms storage reduce --yes san "${LUN}3"
	for host in node1 node2 node3; do
		show "$host" 3
	done
	vrms storage reduce --yes san "${LUN}3"
	group_is_sound
}

# The definition changes while the victim is off, so it also has to catch up.
fail_over() { # VICTIM SURVIVOR MIB
	local before host
	is_on "$1" || migrate "$2" "$1"
	on "$2" vm edit bk --yes --only "$1,$2"
	at_rest
	before=$(boots bk)
	lab power off "$1"
	wait_until 120 "bk runs again" booted_beyond bk "$before"
	wait_until 60 "Pacemaker has it on $2" is_on "$2"
	on "$2" vm edit bk --yes --memory "${3}M"
	lab power on "$1"
	online 120
	is_defined_with "$3"
	for host in "$OLD" "$NEW"; do
		wait_until 90 "$host has the needs and heartbeats of all" hears_all "$host"
		contains "the losses on $host" "$(on "$host" failovers)" "$1 fell silent on network and SAN; 1 VM ran again"
	done
	at_rest
}
old_host_dies() { fail_over "$OLD" "$NEW" 36; }
new_host_dies() { fail_over "$NEW" "$OLD" 40; }

start_order() {
	local vm
	for vm in db app; do lab vm add "$vm" --files-only; done
	on "$NEW" vm add /srv/vm/db.xml --yes --only "$NEW" --param force_stop=true --backup no --ready 1h
	on "$NEW" vm add /srv/vm/app.xml --yes --only "$OLD" --param force_stop=true --backup no --after db
	contains "the restart" "$(on "$NEW" vm restart --yes app db)" "app is waiting on $OLD"
	on "$OLD" vm edit app --after ''
	contains "the restart without the order" "$(on "$NEW" vm restart --yes app)" "app runs on $OLD"
	for vm in app db; do on "$NEW" vm remove --force --yes "$vm"; done
}

lab_up --san lvm --stage-of "$OLD=$old_stage"
run_case set_up "the old agent starts a VM that a new host has added"
run_case one_token "the daemons of both releases hear each other and agree on the token"
run_case overviews "both releases see all hosts and VMs, and their doctors find no error"
run_case migrations "both releases migrate a VM to the old host and from it"
is_0_2 || run_case disturbed_migration "a change during a migration to the old host restarts no guest"
run_case backups "both releases continue each other's backups, and restore all points"
run_case definitions "a change of a definition on either release reaches the other"
run_case storage_lock "each release waits while the other has the storage lock"
is_before_0_4 || run_case backups_at_once "both releases back up into one repository at the same time, and prune it"
is_before_0_4 || run_case begun_move "a new host finishes the move of a disk that the old host has begun"
! is_0_2 || run_case lun_is_taken_out "a lost LUN stays in its group while a host runs 0.2.0"
run_case old_host_dies "a VM fails over from the old host, which catches up when it returns"
run_case new_host_dies "a VM fails over to the old host, whose changes reach the host that returns"
is_0_2 || run_case start_order "the old host keeps and removes a start order that a new one has set"
finish
