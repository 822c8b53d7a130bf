#!/bin/bash
# backup-policy.sh - scheduled backups in a cluster: one node takes each, where the VM is; and a
# restore that does not fight with Pacemaker.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

CONFIG=/srv/backup.conf
NODES="node1 node2 node3" # that are up
backup() { in_node "$ASK" env VRMS_BACKUP_REPOSITORY=/srv/repository vrms-backup "$@"; }
points() { backup list bk --json | jq length; }
last_of() { backup list bk --json | jq -r ".[-1].$1"; } # FIELD
configure() { # LINES...: of the VM
	cat >"$SAN/backup.conf" <<-END
		repository = /srv/repository
		[vm bk]
		full = yearly
	END
	printf '%s\n' "$@" >>"$SAN/backup.conf"
}
# All nodes at once, as their timers would; what they said is in $DIR/words.NODE.
run_everywhere() {
	local node pids=()
	for node in $NODES; do
		(trap - ERR; in_node "$node" vrms-backup schedule run --config "$CONFIG" --lock-wait 60s \
			>"$DIR/words.$node" 2>&1) &
		pids+=($!)
	done
	for node in "${pids[@]}"; do
		wait "$node" || fail "schedule run failed: $(cat "$DIR"/words.*)"
	done
	for node in $NODES; do
		sed "s/^/# $node: /" "$DIR/words.$node"
	done
}
took_once() { # EXPECTED_POINTS NODE
	same "points" "$1" "$(points)"
	same "who took it" "$2" "$(last_of host)"
}
next_slot() { # until the incremental's next time has come
	local before
	before=$(backup schedule next --config "$CONFIG" --json | jq -r '.[0].next_s')
	QUIET=1 PROMPT=1 wait_until 120 "the next incremental is due" is_past "$before"
}
is_past() { [ "$EPOCHSECONDS" -gt "$1" ]; }

set_up() {
	# A disk that takes a while to restore.
	loose_vm bk
	cp "$SAN/disk/bk.raw" "$SAN/disk/big.raw"
	lab vm remove bk
	dd if=/dev/urandom bs=1M count=160 status=none >>"$SAN/disk/big.raw"
	lab vm add bk --disk /srv/disk/big.raw
	ln -sf big.raw "$SAN/disk/bk.raw" # where its record is looked for
	wait_until 60 "the guest counts" counts bk 1
	wait_until 30 "Pacemaker agrees" vm_is bk "" Started
	backup init
	configure 'incremental = *:*:0/20'
}

one_node() {
	local node
	node=$(vm_node bk)
	run_everywhere
	took_once 1 "$node"
	same "asked for" full "$(last_of mode)"
	contains "what vrmsd was told" "$(in_node "$node" vrms events --json --since 5min | grep '"load"')" "scheduled backups"
	next_slot
	run_everywhere
	took_once 2 "$node"
	same "asked for" incremental "$(last_of mode)"
	configure 'incremental = Sun *-*-1..7'
	run_everywhere
	took_once 2 "$node"
	configure 'incremental = *:*:0/20'
}

follows() {
	local from
	from=$(vm_node bk)
	ASK=$(node_of_others "$from")
	lab power off "$from"
	NODES=${NODES/$from/}
	wait_until 90 "the VM runs elsewhere" vm_runs_beside "$from"
	next_slot
	run_everywhere
	took_once 3 "$(vm_node bk)"
	differs "the node" "$from" "$(last_of host)"
	lab power on "$from"
	wait_until 90 "$from is back" online 1
}
vm_runs_beside() { vm_is bk "$(vm_node bk)" Started && [ "$(vm_node bk)" != "$1" ] && [ -n "$(vm_node bk)" ]; }

moved() {
	local from to
	from=$(vm_node bk)
	to=$(node_of_others "$from")
	in_node "$ASK" crm_resource --resource bk --move --node "$to"
	wait_until 60 "the VM has moved" vm_is bk "$to" Started
	in_node "$ASK" crm_resource --resource bk --clear
	next_slot
	run_everywhere
	took_once 4 "$to"
}

failing() {
	local before code=0
	before=$(points)
	configure 'incremental = *:*:0/20' 'consistency = filesystem'
	next_slot
	if words=$(in_node "$(vm_node bk)" vrms-backup schedule run --config "$CONFIG" --scratch /nowhere 2>&1); then
		fail "a backup without scratch space succeeded: $words"
	fi
	say "$words"
	same "points" "$before" "$(points)"
	words=$(in_node "$ASK" vrms-backup status --config "$CONFIG") || code=$?
	printf '%s\n' "$words" | sed 's/^/# /'
	same "status's exit code" 3 "$code"
	contains "the alarm" "$words" "the last attempt failed, on $(vm_node bk)"
	contains "the other alarm" "$words" "less consistent than asked"
	contains "what is next" "$(backup schedule next --config "$CONFIG")" "waits after a failure"
}

managed() { count_lines is-managed in_node "$ASK" cibadmin --query --xpath "//primitive[@id='bk']"; }
constraint() { in_node "$ASK" cibadmin --query --scope constraints | grep_or_none -o 'id="bk-likes[^"]*"'; }

refused_on() { # NODE WORDS: a VM that runs is not restored over, wherever one asks for it
	local words
	words=$(in_node "$1" env VRMS_BACKUP_REPOSITORY=/srv/repository vrms-backup restore bk \
		--disk vda=/srv/disk/big.raw --overwrite 2>&1) && fail "a VM that runs was restored over"
	say "$1: $words"
	contains "why it was refused" "$words" "$2"
}
put_back() {
	local state host
	in_node "$ASK" cibadmin --create --scope constraints --xml-text \
		'<rsc_location id="bk-likes-node2" rsc="bk" node="node2" score="50"/>'
	in_node "$ASK" crm_resource --wait --timeout 120s
	in_node "$(vm_node bk)" env VRMS_BACKUP_REPOSITORY=/srv/repository vrms-backup take bk
	contains "what was saved" "$(backup show bk --cluster-config)" 'id="bk-likes-node2"'
	contains "what was saved" "$(backup show bk --cluster-config)" '<primitive id="bk"'
	host=$(vm_node bk)
	refused_on "$host" "is running"
	refused_on "$(node_of_others "$host")" "runs on host '$host'"
	same "is-managed entries" 0 "$(managed)"

	in_node "$ASK" crm_resource --resource bk --meta --set-parameter target-role --parameter-value Stopped
	wait_until 60 "the VM has stopped" vm_is bk "" Stopped
	in_node "$ASK" cibadmin --delete --scope constraints --xml-text '<rsc_location id="bk-likes-node2"/>'
	prints_nothing constraint
	# Somebody starts it in the middle: Pacemaker must not before the end.
	(trap - ERR; backup restore bk --disk vda=/srv/disk/big.raw --overwrite --cluster-config >"$DIR/words" 2>&1) &
	PROMPT=1 wait_until 30 "Pacemaker leaves it alone" is_held
	in_node "$ASK" pkill -STOP -f '^vrms-backup restore'
	in_node "$ASK" crm_resource --resource bk --meta --delete-parameter target-role
	in_node "$ASK" crm_resource --wait --timeout 120s
	is_held || fail "the restore had ended before the start was asked for"
	prints_nothing vm_node bk
	in_node "$ASK" pkill -CONT -f '^vrms-backup restore'
	wait $! || fail "the restore failed: $(cat "$DIR/words")"
	sed 's/^/# /' "$DIR/words"
	same "is-managed entries" 0 "$(managed)"
	same "the constraint" 'id="bk-likes-node2"' "$(constraint)"
	wait_until 60 "Pacemaker starts the VM" vm_is bk "" Started
	state=$(boots bk)
	say "boot $state of its disk"
}
is_held() { [ "$(managed)" -gt 0 ]; }

# What is half restored does not start, also if the admin hands it to Pacemaker, until the restore is repeated.
broken_off() {
	local restore=(restore bk --disk vda=/srv/disk/big.raw --overwrite)
	in_node "$ASK" crm_resource --resource bk --meta --set-parameter target-role --parameter-value Stopped
	wait_until 60 "the VM has stopped" vm_is bk "" Stopped
	in_node "$ASK" mkdir -p /run/tiny
	in_node "$ASK" mount -t tmpfs -o size=64k tiny /run/tiny
	# --force, for the room is looked at before.
	words=$(backup restore bk --define --disk vda=/run/tiny/disk --format raw --force 2>&1) &&
		fail "a target that is too small was enough: $words"
	in_node "$ASK" umount /run/tiny
	same "is-managed entries after a restore that has changed nothing" 0 "$(managed)"

	words=$(in_node "$ASK" env VRMS_BACKUP_REPOSITORY=/srv/repository strace -f -o /dev/null -P /srv/disk/big.raw \
		-e inject=rename,renameat:error=EIO:when=2 vrms-backup "${restore[@]}" 2>&1) && fail "the restore did not break off: $words"
	contains "what is said" "$words" "stays unmanaged"
	in_node "$ASK" cp /srv/disk/big.raw.vrms-partial /srv/disk/big.raw
	in_node "$ASK" crm_resource --resource bk --meta --set-parameter is-managed --parameter-value true
	in_node "$ASK" crm_resource --resource bk --meta --delete-parameter target-role
	in_node "$ASK" crm_resource --wait --timeout 120s
	prints_nothing vm_node bk
	contains "Pacemaker's reason" "$(in_node "$ASK" crm_mon -1)" "its restore from bk@"
	backup "${restore[@]}"
	wait_until 90 "Pacemaker starts the VM" vm_is bk "" Started
	same "is-managed entries" 0 "$(managed)"
	in_node "$ASK" crm_resource --resource bk --meta --set-parameter target-role --parameter-value Stopped
	wait_until 60 "the VM has stopped" vm_is bk "" Stopped
}

is_refused() { # PATTERN COMMAND...
	local words
	words=$(in_node "${ON:-node1}" env VRMS_BACKUP_REPOSITORY=/srv/repository "${@:2}" 2>&1) && fail "not refused: $*: $words"
	matches "$1" <<<"$words" || fail "$*: $words"
}
is_seen_on_node3() { is_refused "runs on.*node3.*takes it for stopped" "$@"; }

# The resource is stopped, and prefers node2.
started_by_hand() {
	truncate -s 1M "$SAN/rescue.iso"
	sed "s|</devices>|<disk device='cdrom'><source file='/srv/rescue.iso'/><target dev='sdz' bus='sata'/></disk>&|" \
		"$SAN/vm/bk.xml" >"$SAN/rescue.xml"
	in_node node3 virsh create /srv/rescue.xml
	is_seen_on_node3 vrms-backup boot bk --output /srv/booted
	is_seen_on_node3 vrms-backup restore bk --disk vda=/srv/disk/big.raw --overwrite
	is_seen_on_node3 vrms vm stop bk
	is_seen_on_node3 vrms vm stop bk --for 1h
	same "its role" Stopped "$(in_node node1 crm_resource --resource bk --meta --get-parameter target-role)"
	is_seen_on_node3 vrms vm start bk
	in_node node1 crm_resource --move --resource bk --node node3
	in_node node1 vrms vm start bk
	same "its host" node3 "$(vm_node bk)"
	say "a persistent definition that lacks the disk is not stored"
	in_node node3 virsh dumpxml --inactive bk | sed "s/dev='vda'/dev='vdq'/" >"$SAN/variant.xml"
	in_node node3 virsh define /srv/variant.xml
	ASK=node3 backup take bk # The next case restores this point.
	in_node node1 vrms vm stop --force bk
}

# Resource, definition and disk are gone, as in a new cluster.
all_is_lost() {
	in_node "$ASK" cibadmin --delete-all --force --xpath "//constraints/*[@rsc='bk'] | //primitive[@id='bk']"
	rm "$SAN/vm/bk.xml" "$SAN/disk/big.raw"
	backup restore bk --define --cluster-config --output /srv/new 2>&1 | sed 's/^/# /'
	same "the constraint" 'id="bk-likes-node2"' "$(constraint)"
	wait_until 90 "Pacemaker starts the VM" vm_is bk "" Started
	contains "its disk" "$(in_node "$(vm_node bk)" virsh domblklist bk)" /srv/new/bk-vda.raw
}

# Without a resource, only the UUID tells whether the domains of two hosts are one VM.
namesake_is_backed_up() {
	local take=(vrms-backup take bk --repository /srv/namesakes)
	in_node node1 vrms-backup init --repository /srv/namesakes
	truncate -s 1M "$SAN/namesake.raw"
	echo "<domain type='qemu'><name>bk</name><memory unit='MiB'>16</memory><os><type>hvm</type></os>
		<uuid>$(in_node node2 virsh domuuid bk)</uuid>
		<devices><disk><source file='/srv/namesake.raw'/><target dev='vda'/></disk></devices></domain>" >"$SAN/namesake.xml"
	in_node node3 virsh define /srv/namesake.xml
	ON=node3 is_refused "runs on host 'node2'" "${take[@]}"
	in_node node3 virsh undefine bk
	sed -i /uuid/d "$SAN/namesake.xml"
	in_node node3 virsh define /srv/namesake.xml
	in_node node3 "${take[@]}"
	in_node node3 virsh undefine bk
}

takes_from() { # PATH
	ASK=node3 backup take bk
	contains "the source" "$(backup show bk)" "$1"
}
left_over_definition() {
	ASK=node3 backup boot bk --output /srv/left
	in_node node3 virsh destroy bk
	takes_from /srv/booted/
	contains "the note" "$(in_node node1 vrms vm start --dry-run bk)" "starts without the disk '/srv/left/"
	in_node node1 env VISUAL="sed -i s,/srv/booted/,/srv/left/," vrms vm edit bk
	takes_from /srv/left/
	in_node node3 virsh snapshot-create-as bk --disk-only --no-metadata --diskspec vda,file=/srv/left/overlay.qcow2
	takes_from /srv/left/overlay.qcow2
	is_refused "is the image below the snapshot" vrms-backup take bk
	is_refused "is the image below the snapshot" vrms-backup restore bk --disk vda=/srv/left/bk-vda.qcow2 --overwrite --define
	is_refused "is the image below the snapshot" vrms vm edit bk --disk vda=1G --yes
	is_refused "is the image below the snapshot" vrms vm clone bk twin --no-start
	is_refused "is the image below the snapshot" vrms vm export bk --ova /srv/bk.ova
	say "an overlay that another VM uses is no snapshot"
	in_node node3 virsh dumpxml bk | sed '/<uuid>/d; s/<name>bk/&-clone/' >"$SAN/clone.xml"
	in_node node1 virsh define /srv/clone.xml
	ASK=node1 backup take bk
	in_node node2 vrms vm clone bk twin --no-start --dry-run >/dev/null
	in_node node1 cp /srv/left/overlay.qcow2 /srv/left/own.qcow2
	is_refused "below the snapshot /srv/left/own.qcow2" vrms-backup take bk
	in_node node1 virsh undefine bk-clone
	touch "$SAN/left/bk-vda.qcow2" # as after a merge
	takes_from /srv/left/bk-vda.qcow2
	contains "the note" "$(ASK=node3 backup restore bk --define --output /srv/aside 2>&1)" "keeps its old disks"
	in_node node3 virsh undefine --keep-nvram --keep-tpm bk
}

boot_over_link_is_refused() { # COMMAND...
	local node config
	config=$(in_node node1 crm_resource --resource bk --get-parameter config)
	for node in $NODES; do in_node "$node" install -D "$config" /etc/libvirt/qemu/linked; done
	in_node node1 ln -sf --backup=simple /etc/libvirt/qemu/linked "$config"
	is_refused "libvirt would write" "$@"
	in_node node1 mv "$config~" "$config"
}

has_node3_left() { has_no_process node3 -x pacemakerd && in_node node1 crmadmin --dc_lookup | matches 'node[12]$'; }
booted_beside_its_resource() {
	local boot=(vrms-backup boot bk --repository /srv/repository --output)
	in_node node1 vrms vm stop --force bk --for 1h
	is_refused "is meant to run" "${boot[@]}" /srv/booted
	in_node node1 vrms vm stop bk
	boot_over_link_is_refused "${boot[@]}" /srv/booted
	in_node node1 crm_resource --resource bk --set-parameter save_config_on_stop --parameter-value true
	is_refused "into the resource's file" "${boot[@]}" /srv/booted
	in_node node1 crm_resource --resource bk --delete-parameter save_config_on_stop
	contains "the advice" "$(in_node node2 "${boot[@]}" /srv/booted --no-copy 2>&1)" "still has the old disks"
	is_refused "would start without its disk '/srv/booted/" vrms vm start bk
	is_refused "would start without its disk '/srv/booted/" vrms vm stop bk
	contains "the note" "$(in_node node1 vrms vm remove --yes bk)" "goes on running on node2"
	is_refused "runs on host 'node2'" "${boot[@]}" /srv/twice --force
	is_refused "runs on host 'node2'" vrms-backup restore bk --define --cluster-config --output /srv/twice
	namesake_is_backed_up
	ON=node2 is_refused "still reads from a server" vrms vm import --yes bk
	in_node node2 virsh blockpull bk vda --wait
	in_node node2 vrms vm import --yes bk
	contains "its disk" "$(in_node "$(vm_node bk)" virsh domblklist bk)" /srv/booted/

	in_node node1 vrms vm stop --force bk
	left_over_definition
	in_node node3 "${boot[@]}" /srv/outside
	in_node node3 kill "$(in_node node3 pgrep -ox pacemakerd)"
	wait_until 120 "Pacemaker has left node3" has_node3_left
	in_node node1 crm_resource --wait --timeout 120s
	is_seen_on_node3 vrms vm start bk
}

recover() { # a case that failed may have left a node without power
	local node
	for node in $NODES; do
		lab power on "$node"
	done
	online
}

lab_up -n 3 --vrmsd
run_case set_up "a VM runs in a cluster of three nodes"
run_case one_node "all nodes' timers at once: the node where the VM is takes it, once"
run_case follows "after a power cut the node where the VM is now catches up"
run_case moved "after a live migration the next one is the other node's"
run_case failing "a failure is told by status, and not tried again at once"
run_case put_back "cluster configuration saved and restored; Pacemaker waits until the disk is whole"
run_case broken_off "a VM whose restore has broken off starts only when that is repeated"
run_case started_by_hand "a VM that virsh has started on another host gets no second copy"
run_case all_is_lost "a VM of which nothing is left comes back, and Pacemaker starts it"
run_case booted_beside_its_resource "a VM that was booted from a backup runs once, and can be protected"
finish
