#!/bin/bash
# Disks as volumes on three nodes: the lock, killed writers, a VM's life, a dead host, a full volume.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/lvm-lib.sh
. "$(dirname "$0")/helpers/lvm-lib.sh"
# shellcheck source=tests/cli/import_lib.sh
. "$(dirname "$0")/../cli/import_lib.sh"

set_up() {
	make_repository node1 node2 node3
}

groups() {
	printf x | dd of="$SAN/lab-lun3" bs=1M seek=3 conv=notrunc status=none
	refused "holds data" vrms storage add other "${LUN}3"
	cmp -n 3M "$SAN/lab-lun3" /dev/zero
	fallocate --punch-hole --length 4M "$SAN/lab-lun3"
	refused "holds data" vrms storage add other "${LUN}1"
	refused "no lasting name" vrms storage add other /dev/null
	refused "take another name" vrms storage add shm "${LUN}3"
	# The same name for another LUN.
	truncate -s 1G "$SAN/stranger"
	in_node node3 sh -c "mv ${LUN}3 /dev/aside && vrms-lab node-map ${LUN}3 /srv/stranger 0 $((1 << 30))"
	refused "node3 sees other LUNs" vrms storage add other "${LUN}3"
	in_node node3 mv /dev/aside "${LUN}3"
	vrms storage add other "${LUN}3"
	ASK=node2 vrms storage create /dev/other/one 1M
	refused "still has volumes" vrms storage remove --yes other
	vrms storage delete --yes --wipe /dev/other/one
	vrms storage remove --yes other
	same "groups" san "$(ASK=node3 vrms storage list --json | jq -r '.groups[].name')"
}

interrupted_check() {
	mkdir "$SAN/interrupt"
	# shellcheck disable=SC2016 # a script
	printf '#!/bin/sh\nkill -INT $PPID\nexec /usr/bin/qemu-img "$@"\n' >"$SAN/interrupt/qemu-img"
	chmod +x "$SAN/interrupt/qemu-img"
	vrms storage create /dev/san/one 1M
	# shellcheck disable=SC2016 # a script for the node
	contains "the output" "$(in_node "$ASK" sh -c 'PATH=/srv/interrupt:$PATH vrms storage extend /dev/san/one 2>&1')" interrupted
	in_node "$ASK" test ! -e /dev/san/one || fail "the volume stays mapped"
	vrms storage delete --yes /dev/san/one
}

lists() { cat "$DIR"/nodes/node?/etc/vrms/storage/san.json; }
seqno() { by_hand vgs --noheadings -o vg_seqno san; }

incomplete_view() {
	local before number file=/etc/vrms/storage/san.json
	vrms storage create /dev/san/one 1M
	vrms storage create /dev/san/two 1M
	before=$(lists) number=$(seqno)
	hide node2 2
	ASK=node2 refused "misses a LUN of san" vrms storage delete --yes /dev/san/one
	ASK=node2 refused "misses a LUN of san" vrms storage create /dev/san/three 1M
	ASK=node2 refused "misses a LUN of san" vrms storage add --yes san "${LUN}3"
	ASK=node2 refused "misses a LUN of san" vrms storage remove --yes san
	ASK=node2 refused "sees a LUN of san that this host misses" vrms storage reduce --yes san "${LUN}2"
	show node2 2
	in_node node2 mv "$file" /dev/list
	ASK=node2 refused "that this host does not see" vrms storage add --yes san "${LUN}3"
	in_node node2 sh -c "echo '{\"devices\": [\"${LUN}1\"]}' >$file"
	ASK=node2 refused "misses a LUN of san" vrms storage add --yes san
	in_node node2 sh -c "echo '{\"devices\": [\"${LUN}3\"]}' >$file"
	ASK=node2 refused "that this host does not see" vrms storage remove --yes san
	in_node node2 mv /dev/list "$file"
	same "the hosts' lists" "$before" "$(lists)"
	same "the version of the metadata" "$number" "$(seqno)"

	in_node node1 /sbin/lvm lvchange -qq --devices "${LUN}1" --addtag spoiled san/one san/two 2>/dev/null
	refused "misses a LUN of san" vrms storage delete --yes /dev/san/one
	vrms storage add --yes san
	vrms storage delete --yes /dev/san/one
	vrms storage delete --yes /dev/san/two
}

luns_come_and_go() {
	local before node
	before=$(lists)
	for node in node1 node2 node3; do
		in_node "$node" losetup --sector-size 4096 "${LUN}3"
	done
	refused "block sizes" vrms storage add --yes san "${LUN}3"
	same "the lists after a refusal" "$before" "$(lists)"
	for node in node1 node2 node3; do
		in_node "$node" losetup --sector-size 512 "${LUN}3"
	done
	vrms storage add --yes san "${LUN}3"
	refused "no other LUN" vrms storage reduce --yes san "${LUN}"{1,2,3}
	ASK=node2 vrms storage reduce --yes san "${LUN}3"
	cmp -n 17M "$SAN/lab-lun3" /dev/zero

	vrms storage add --yes san "${LUN}3"
	in_node node1 /sbin/lvm lvcreate -qq --devices "${LUN}1,${LUN}2,${LUN}3" -an -Zn -l 1 -n last --addtag vrms_ready \
		san "${LUN}3" 2>/dev/null
	refused "still lie on these LUNs: /dev/san/last" vrms storage reduce --yes san "${LUN}3"
	for node in node1 node2 node3; do
		hide "$node" 3
	done
	refused "deleted for good: /dev/san/last" vrms storage reduce san "${LUN}3"
	vrms storage reduce --yes san "${LUN}3"
	same "the lists at the end" "$before" "$(lists)"
	is_freed last
	group_is_sound
}

foreign_settings() {
	in_node node1 sh -c 'echo "global { metadata_read_only = 1 } log { report_command_log = 1 }" >/etc/lvm/lvmlocal.conf'
	in_node node1 env LVM_COMMAND_PROFILE=absent vrms storage create /dev/san/one 1M
	vrms storage delete --yes /dev/san/one
	in_node node1 sh -c 'echo "activation { udev_rules = 0 }" >/etc/lvm/lvmlocal.conf'
	contains "the doctor" "$(vrms doctor 2>&1)" "LVM settings of node1: udev_rules=0"
	in_node node1 rm /etc/lvm/lvmlocal.conf
	is_freed one
}

writers() {
	local node job jobs=()
	for node in node1 node2 node3; do
		in_node "$node" sh -ec "for i in 1 2 3 4; do vrms storage create /dev/san/$node-\$i 1M; done" >/dev/null &
		jobs+=($!)
	done
	for job in "${jobs[@]}"; do
		wait "$job"
	done
	same "volumes" 12 "$(volumes --select lv_tags=vrms_ready | wc -l)"
	group_is_sound
}

killed_writer() {
	hold_lock node2 half
	in_node node2 kill -KILL "$(<"$SAN/slow/holder")"
	wait_until 60 "its lvm keeps the lock" waits_for "node2 has the lock"
	in_node node2 kill -KILL "$(in_node node2 pgrep -ox vrmsd)"
	wait_until 60 "also without vrmsd" waits_for "node2 runs no vrmsd"
	ASK=node2 refused "volume groups need vrmsd" vrms storage create /dev/san/next 1M
	in_node node2 setsid -f vrmsd -c /etc/corosync/vrmsd.conf >/dev/null 2>&1 </dev/null
	wait_until 60 "its new vrmsd keeps the lock for the lvm that lives" waits_for "node2 has the lock"
	is_freed early
	rm "$SAN/slow/holder"
	vrms storage create /dev/san/next 1M
	vrms storage tidy
	is_freed half
}

hung_refresh() {
	vrms storage activate /dev/san/node1-1
	with_slow_lvm node1 sh -c 'echo "{\"verb\": \"refresh\", \"path\": \"/dev/san/node1-1\"}" | vrms answer storage >/dev/null'
	in_node node1 timeout 40 vrms storage activate /dev/san/node1-2
	rm "$SAN/slow/holder"
	# The refresh goes on and opens its volume for a moment, as udev would.
	in_node node1 sh -c 'exec </dev/san/node1-1; setsid -f sleep 2 >/dev/null 2>&1'
	vrms storage deactivate /dev/san/node1-1 /dev/san/node1-2
}

old_data() {
	local at
	vrms storage create /dev/san/secret 4M
	at=$(by_hand lvs --noheadings -o seg_pe_ranges san/secret)
	vrms storage activate /dev/san/secret
	in_node node1 qemu-io -f qcow2 -c 'write -q -P 7 0 4M' /dev/san/secret
	vrms storage delete --yes /dev/san/secret
	for byte in 7 0; do
		vrms storage create /dev/san/heir 4M
		same "its extents" "$at" "$(by_hand lvs --noheadings -o seg_pe_ranges san/heir)"
		holds /dev/san/heir "0 0 4M"
		vrms storage activate /dev/san/heir
		in_node node1 qemu-io -r -f raw -c "read -q -P $byte 1M 1M" /dev/san/heir
		vrms storage delete --yes --wipe /dev/san/heir
	done
}

mode_of_backup() { backup take --json web | jq -r '.parts[] | select(.name == "vda").mode'; }
only_a_point_names() { # VOLUME: as the disk of the VM "ghost"
	echo "<domain type='qemu'><name>ghost</name><memory>32768</memory><os><type>hvm</type></os></domain>" >"$SAN/ghost.xml"
	vrms storage create "$1" 1M
	vrms storage activate "$1"
	backup take ghost --image "vda=qcow2:$1" --file domain.xml=/srv/ghost.xml
	vrms storage deactivate "$1"
	vrms storage delete --yes "$1"
}
life() {
	local disk
	add_vm web --prefer node2
	disk=$(disk_of web)
	write_live web 1 1M
	same "first backup" full "$(ASK=node2 mode_of_backup)"
	refused "only grow" vrms vm edit web --disk vda=8M
	refused "is a disk of web" vrms storage delete --yes "$disk"
	vrms storage activate --on node3 "$disk"
	vrms vm edit web --disk vda=256M
	same "size of the other mapping" $((320 << 20)) "$(in_node node3 blockdev --getsize64 "$disk")"
	write_live web 2 200M
	vrms vm migrate --yes web node1
	wait_until 30 "the source lets go" in_node node2 test ! -e "$disk"
	vrms vm stop --force web
	same "backup while it is off, on a third host" incremental "$(ASK=node3 mode_of_backup)"
	vrms vm clone --no-start web copy | tail -n 1
	vrms vm edit copy --disk vda=300M
	same "the change by the same size again" false "$(vrms vm edit copy --disk vda=300M --json | jq .changed)"
	holds "$(disk_of copy)" "1 1M 1M" "2 200M 1M" "0 299M 1M"
	ASK=node2 backup restore --disk vda=/dev/san/restored web@2
	holds /dev/san/restored "1 1M 1M" "2 200M 1M"
	backup restore --overwrite --disk "vda=$disk" web@1
	holds "$disk" "1 1M 1M"
	backup restore --overwrite --disk "vda=$disk" web@2
	contains "a restore of the same size" "$(backup restore --overwrite --disk "vda=$disk" web@2)" "vda is unchanged"
	holds "$disk" "1 1M 1M" "2 200M 1M"
	only_a_point_names /dev/san/planted
	refused "no disk of a VM" vrms backup restore ghost --define
	only_a_point_names /dev/san/vm-ghost-1f0c3a7e
	backup restore ghost --define
	in_node "$ASK" virsh -q undefine ghost
	vrms storage delete --yes /dev/san/vm-ghost-1f0c3a7e
}

describe() { # NAME SOURCE FORMAT: writes /srv/NAME.xml
	local type=file key=file
	[[ $2 != /dev/* ]] || type=block key=dev
	cat >"$SAN/$1.xml" <<-END
		<domain type='qemu'><name>$1</name><memory unit='MiB'>32</memory><os><type arch='x86_64' machine='pc'>hvm</type></os>
		<devices><disk type='$type' device='disk'><driver name='qemu' type='$3' cache='none'/><source $key='$2'/>
		<target dev='vda' bus='virtio'/></disk></devices></domain>
	END
}
start_by_hand() { # NODE RESOURCE CONFIG [VARIABLE=VALUE]: prints what the agent says
	in_node "$1" env OCF_ROOT=/usr/lib/ocf OCF_RESOURCE_INSTANCE="$2" OCF_RESKEY_config="$3" "${@:4}" \
		/usr/lib/ocf/resource.d/vrms/VirtualMachine start 2>&1 || echo "exit $?"
}

wrong_disks() {
	vrms storage create /dev/san/plain 1M
	describe raw /dev/san/plain raw
	refused "would show old data" vrms vm add --yes /srv/raw.xml
	contains "a start" "$(start_by_hand node1 raw /srv/raw.xml)" "would show old data"
	vrms storage activate /dev/san/plain
	in_node node1 sh -c "printf '\125\252' | dd of=/dev/san/plain bs=1 seek=510 conv=fsync status=none"
	start_by_hand node1 raw /srv/raw.xml # its guest has partitioned it under an earlier release
	in_node node1 virsh -q destroy raw
	in_node node1 sh -c "mkdir -p /dev/disk/by-path && ln -s ${LUN}2 /dev/disk/by-path/ip-::1:3260-iscsi-iqn.2026-01.lab:a-lun-2"
	describe url /srv/url raw
	sed -i "s|'file'|'network'|; s|<source file.*|<source protocol='iscsi' name='iqn.2026-01.lab:a/2'><host name='::1'/></source>|" \
		"$SAN/url.xml"
	refused "is a LUN of the volume group san" vrms vm add --yes /srv/url.xml
	describe whole "${LUN}2" raw
	refused "is a LUN of the volume group san" vrms vm add --yes /srv/whole.xml
	contains "a start" "$(start_by_hand node1 whole /srv/whole.xml)" "is a LUN of the volume group san"
	refused "is a LUN of the volume group san" vrms backup restore --overwrite --disk "vda=${LUN}2" web@2
	vrms storage delete --yes /dev/san/plain
}

overlays_of() { in_node node1 crm_resource -r "$1" --meta -g vrms-overlays 2>/dev/null | grep vda=; }
has_no_overlays() (lacks 'vrms-overlays.*vda=' in_node node1 cibadmin --query --xpath "//primitive[@id='$1']")
# Only the header of the volume "upper" names the volume "lower".
chains() {
	vrms storage create /dev/san/lower 4M
	vrms storage create /dev/san/upper 4M
	vrms storage activate /dev/san/lower /dev/san/upper
	in_node node1 qemu-img rebase -u -f qcow2 -b /dev/san/lower -F qcow2 /dev/san/upper
	vrms storage deactivate /dev/san/lower /dev/san/upper
	refused "is the backing file of /dev/san/upper" vrms storage delete --yes /dev/san/lower
	refused "is the backing file of /dev/san/upper" vrms backup restore --overwrite --disk vda=/dev/san/lower web@2
	describe base /dev/san/lower qcow2
	refused "is the backing file of /dev/san/upper" vrms vm add --yes /srv/base.xml
	describe fresh /srv/fresh.qcow2 qcow2
	start_by_hand node1 fresh /srv/fresh.xml OCF_RESKEY_backingfile=/dev/san/upper
	in_node node1 virsh -q destroy fresh
	describe chain /dev/san/upper qcow2
	vrms vm add /srv/chain.xml --yes --prefer node2 --param migration_transport=tcp | tail -n 1
	ASK=node2 backup take chain
	vrms vm migrate --yes chain node3
	in_node node3 virsh -q snapshot-create-as chain --disk-only --no-metadata --diskspec "vda,file=/srv/a b"
	wait_until 60 "the CIB knows the snapshot" overlays_of chain
	contains "a start elsewhere" "$(start_by_hand node1 chain /etc/vrms/vm/chain.xml)" "below the snapshot /srv/a b"
	wait_until 60 "no link can outlive the merge" in_node node3 test ! -L /etc/vrms/vm/chain.xml.vda.vrms-overlay
	refused "below the snapshot /srv/a b" vrms vm restart --force chain
	refused "below the snapshot /srv/a b" vrms vm restore --force --yes chain chain@1
	in_node node3 virsh -q blockcommit chain vda --shallow --active --pivot --wait
	wait_until 60 "the CIB forgets the merged snapshot" has_no_overlays chain
	in_node node3 virsh -q snapshot-create-as chain --disk-only --no-metadata --diskspec vda,file=/srv/kept
	wait_until 60 "the CIB knows the second snapshot" overlays_of chain
	vrms vm stop --force chain
	refused "below the snapshot /srv/kept" vrms backup take chain
	refused "below the snapshot /srv/kept" vrms backup restore --overwrite --disk vda=/dev/san/upper chain@1
	refused "below the snapshot /srv/kept" vrms vm export chain --ova /srv/chain.ova
	rm "$SAN/kept"
	ASK=node2 backup take chain
	vrms storage activate /dev/san/lower
	in_node node1 qemu-img create -q -f qcow2 /srv/gold.qcow2 4M
	in_node node1 qemu-img rebase -u -f qcow2 -b /srv/gold.qcow2 -F qcow2 /dev/san/lower
	vrms storage deactivate /dev/san/lower
	refused "is used by chain as its backing file" vrms vm add gold --memory 16M --disk /srv/gold.qcow2 --no-start
	vrms vm remove --delete-disks chain <<<chain
	vrms storage delete --yes /dev/san/lower
}

runs_elsewhere() { [ "$(host_of web)" != node2 ] && runs web; }
dead_host() {
	local disk calls
	disk=$(disk_of copy)
	vrms vm start web
	[ "$(host_of web)" = node2 ] || vrms vm migrate --yes web node2
	hold_lock node2 never
	in_node node1 crm_attribute -n maintenance-mode -v true # nobody is fenced
	lab power off node2
	wait_until 60 "nobody writes before the fence" waits_for "node2 is lost and not yet confirmed off"
	is_freed early
	in_node node1 crm_attribute -n maintenance-mode -D
	wait_until 120 "web runs again" runs_elsewhere
	calls=$(journal "$(host_of web)" | jq -rs '.[(map(.event == "ring") | rindex(true)):][] |
		select(.event | startswith("storage")) | .text // .state' | grep -v 'by vrms: lvs') # the doctor's
	say "since the loss: $calls"
	same "calls of lvm and turns at the lock" "1 1" "$(wc -l <<<"$calls") $(grep -c 'lvchange -ay' <<<"$calls")"
	contains "removal" "$(vrms vm remove --delete-disks copy <<<copy)" "node2 is offline"
	same "marked" "${disk##*/}" "$(volumes --select lv_tags=vrms_gone)"
	refused "is removed" vrms storage activate "$disk"
	vrms vm stop --force web
	lab power on node2
	wait_until 120 "it is freed when node2 is back" is_freed "$disk"
	online 120
	holds "$(disk_of web)" "1 1M 1M" "2 200M 1M"
}

journal_has() { journal node1 | grep -F "$1"; }
full_volume() {
	local disk pid
	loose_vm boot
	add_vm full --no-start --prefer node1
	disk=$(disk_of full)
	vrms storage activate "$disk"
	# Behind a snapshot each write needs new room, the guest's first one too.
	in_node node1 sh -ec "qemu-io -f qcow2 -c 'write -q 0 64M' -c 'write -q -s /srv/disk/boot.raw 0 64k' $disk
		qemu-img snapshot -c old $disk
		(echo write -q 64k 62M; seq -f 'write -q %gk 64k' 63552 64 65472) | qemu-io -f qcow2 $disk | grep -c 'No space'"
	by_hand lvcreate -qq -an -Zn -l 100%FREE -n filler san
	refused "not made by VRMS" vrms storage delete --yes /dev/san/filler
	vrms vm start --no-wait full
	wait_until 90 "the full group is told" journal_has "stays paused: $disk is full"
	pid=$(qemu_pid full node1)
	by_hand lvremove -qq san/filler
	wait_until 90 "the volume is extended" journal_has "$disk was full"
	wait_until 30 "the VM goes on" runs full
	same "its process" "$pid" "$(qemu_pid full node1)"
	same "failures" 0 "$(fail_count full node1)"
	group_is_sound
}

has_ended() { in_node "$1" sh -c "pidof $2; [ \$? = 1 ]"; }
end_program() { # NODE PROGRAM
	in_node "$1" kill "$(in_node "$1" pgrep -ox "$2")"
	wait_until 90 "$2 ends on $1" has_ended "$@"
}
# vrmsd loses its file in /run, as it does at a reboot.
absent_holder() {
	local node
	hold_lock node3 stuck
	end_program node3 pacemakerd
	end_program node3 corosync
	for node in node1 node2; do
		end_program "$node" vrmsd
		in_node "$node" rm /run/vrms/lvm-suspects
		in_node "$node" setsid -f vrmsd -c /etc/corosync/vrmsd.conf >/dev/null 2>&1 </dev/null
	done
	wait_until 60 "nobody else gets the lock" waits_for "node3 has left with the lock"
	is_freed early
}

imported() {
	local disk import=(vm import /srv/old.vmx --yes --net none --virt-type qemu --param migration_transport=tcp)
	(
		cd "$SAN"
		qemu-img create -q -f vmdk old.vmdk 64M
		qemu-io -c 'write -q -P 1 1M 2M' old.vmdk
		qemu-img create -q -f vmdk -b old.vmdk -F vmdk old-000001.vmdk
		write_vmx old old-000001.vmdk
	)
	refused "/srv/absent/: No such" vrms "${import[@]}" --base --config-folder /srv/absent
	vrms "${import[@]}" --base
	qemu-io -c 'write -q -P 2 2M 2M' "$SAN/old-000001.vmdk"
	contains "the second step" "$(vrms "${import[@]}" --no-start)" "1 of 2 images were copied earlier"
	disk=$(disk_of old)
	ASK=node2 holds "$disk" "0 0 1M" "1 1M 1M" "2 2M 2M" "0 4M 60M"
	vrms vm remove --yes old
	imported_from_device "$disk"
	vrms storage delete --yes "$disk"
}

# Proxmox's volume is raw, although this one begins with the header of a qcow2 image.
imported_from_device() { # VOLUME
	local import=(vm import /srv/pve.conf --source-dir local-lvm=/dev/pve --to /srv --net none --virt-type qemu --no-start
		--param migration_transport=tcp)
	(cd "$SAN" && write_conf pve local-lvm:vm-100-disk-0)
	vrms storage activate "$1"
	in_node "$ASK" sh -c "mkdir /dev/pve && ln -s $1 /dev/pve/vm-100-disk-0"
	refused "cannot see whether the VM still runs" vrms "${import[@]}"
	vrms "${import[@]}" --yes
	in_node "$ASK" qemu-img compare -f raw -F qcow2 "$1" /srv/pve-sda.qcow2
	vrms vm remove --yes pve
	in_node "$ASK" rm -r /dev/pve /srv/pve-sda.qcow2
	vrms storage deactivate "$1"
}

lab_up --san lvm
run_case set_up "a repository"
run_case groups "only blank LUNs that all hosts share become a group"
run_case interrupted_check "Ctrl-C during a check leaves no volume mapped"
run_case incomplete_view "a host that misses a LUN or has a wrong list of LUNs changes nothing"
run_case luns_come_and_go "a refused LUN leaves no trace, and an empty or lost one can be taken out"
run_case foreign_settings "a host's own LVM settings do not apply"
run_case writers "three writers at once lose no volume"
run_case hung_refresh "a refresh that hangs holds up no other volume"
run_case killed_writer "the lock outlives its command and vrmsd, and ends with lvm"
run_case old_data "a new disk shows no old data, and wiping removes it"
run_case life "a VM is added, grown, migrated, backed up, cloned and restored"
run_case imported "a VM is imported into a volume in two steps, and from a volume"
run_case wrong_disks "no guest gets a LUN of the group or a raw volume"
run_case chains "volumes below overlays are mapped, and every host knows of a snapshot"
run_case dead_host "a host dies with the lock and a VM"
run_case full_volume "a full volume is extended while its VM waits"
run_case absent_holder "a host that has left keeps the lock over a reboot of the others"
finish
