#!/bin/bash
# "vrms vm edit" changes a running VM of a cluster.  A real guest sees the devices, and has them under
# the same names after a power cut.  A command that is killed after any step can be repeated.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # These lines are for other shells.
# shellcheck source=tests/lab/helpers/manual-lib.sh
. "$(dirname "$0")/helpers/manual-lib.sh"
# shellcheck source=tests/lab/helpers/remote-lib.sh
. "$(dirname "$0")/helpers/remote-lib.sh"
# shellcheck source=tests/lab/helpers/real-guest.sh
. "$(dirname "$0")/helpers/real-guest.sh"

[ -x /sbin/lvm ] || skip_all "no lvm (Debian package: lvm2)"
losetup --find >/dev/null || skip_all "this machine has no loop devices"

REST_LIMIT_S=180
add() { vrms vm add "$@" --yes --backup no --param migration_transport=tcp | tail -n 1; }
on_its_host() { in_node "$(host_of "$1")" "${@:2}"; }                                   # VM COMMAND...
running() { on_its_host "$1" virsh dumpxml "$1" | xmllint --xpath "$2" -; }             # VM XPATH
defined() { xmllint --xpath "$2" "$DIR/nodes/node3/etc/vrms/vm/$1.xml"; }               # VM XPATH
reserved() { in_node "$ASK" crm_resource --resource "$1" --utilization --get-parameter hv_memory; }
ends_with() { # STATUS PART COMMAND...
	local said status=0
	said=$("${@:3}" 2>&1) || status=$?
	same "the status of ${*:3} ($said)" "$1" "$status"
	contains "${*:3}" "$said" "$2"
}
all_answer() { vrms status --json | jq '[.hosts[] | select(has("cpu"))] | length' >"$DIR/answers"; grep -x 4 "$DIR/answers"; }

set_up() {
	local node
	keep_long_token
	for node in node1 node2 node3 node4; do
		in_node "$node" sh -c 'ip link add br0 type bridge && echo "repository = /srv/backup" >/etc/vrms/backup.conf'
	done
	vrms backup init --repository /srv/backup
	wait_until 120 "all hosts answer" all_answer
}

# ---- a real guest

has_counts() { [ "$(in_guest db1 'echo $(ls /sys/block | grep ^[sv]) $(ls /sys/class/net | grep -c ^en) $(nproc)')" = "$1" ]; }
has_memory() { [ "$(in_guest db1 'cat /sys/devices/system/memory/memory*/state | grep -c online')" = $(($1 / 128)) ]; } # MIB
names() { in_guest db1 'grep . /sys/class/net/en*/address /sys/block/vd*/size; realpath /sys/block/vd*/device/..'; }

guest_sees_devices() {
	need_real_guests
	cp "$SMALL_GUEST" "$SAN/disk/db1.qcow2"
	echo tools | dd of="$SAN/tools.iso" bs=1M conv=sync status=none
	add db1 --memory 256M --virt-type qemu --disk /srv/disk/db1.qcow2 --net br0 --prefer node4
	same "its host" node4 "$(host_of db1)"
	await_guest db1
	vrms vm backup db1
	EDIT='s/20G/100M/' typed node1 running-vm.md 'vrms vm edit db1 --disk'
	EDIT='s/guests/br0/' typed node1 running-vm.md 'vrms vm edit db1 --net'
	EDIT='s/2G/384M/' KEYS=y typed node2 running-vm.md 'vrms vm edit db1 --cpus'
	wait_until 180 "the guest has the devices" has_counts "sr0 vda vdb 2 2"
	wait_until 180 "the guest has the memory" has_memory 384
	same "the CD" tools "$(in_guest db1 'head -c 5 /dev/sr0')"
	in_guest db1 'echo kept | dd of=/dev/vdb conv=fsync'
	same "the utilization" 384 "$(reserved db1)"
	lacks "in the definition" vrms_report vm show db1
}

agent_names_the_addresses() {
	in_guest db1 'set -- /sys/class/net/en*; ip link set "${1##*/}" up && ip address add 192.0.2.9/24 dev "${1##*/}" &&
		ip address add 198.51.100.9/32 dev lo'
	same "the addresses" '["192.0.2.9"]' "$(vrms vm list db1 --addresses --json | jq -c '.vms[0].addresses')"
}

migrates_and_is_backed_up() {
	local boot
	boot=$(in_guest db1 'cat /www/index.html')
	vrms vm migrate --yes db1 node2
	same "the guest's boot" "$boot" "$(in_guest db1 'cat /www/index.html')"
	vrms vm backup db1
	vrms backup restore db1@latest --disk vdb=/srv/restored --format raw
	same "the restored disk" kept "$(head -c 4 "$SAN/restored")"
}

has_failed_over() { [[ $(host_of db1) = node[134] ]]; }
names_outlast_a_power_cut() {
	local before
	before=$(names)
	echo "$before"
	lab power off node2
	wait_until 180 "db1 runs on another host" has_failed_over
	await_guest db1
	wait_until 180 "the guest has the devices" has_counts "sr0 vda vdb 2 2"
	has_memory 384
	same "the names" "$before" "$(names)"
	same "the disk" kept "$(in_guest db1 'head -c 4 /dev/vdb')"
}

guest_releases_devices() {
	local volume
	volume=$(defined db1 'string(//source/@dev)')
	typed node1 running-vm.md 'vrms vm edit db1 --remove'
	ASK=node4 vrms vm edit db1 --timeout 5min --remove "$(defined db1 'string(//interface[2]/mac/@address)')"
	has_counts "sr0 vda 1 2"
	same "the images and cards" 2 "$(defined db1 'count(//disk/source | //interface)')"
	on_its_host db1 test ! -e "$volume"
}

# ---- VMs without an operating system

old_definition() {
	local before places='//devices/*[self::disk or self::interface or self::memballoon]/address | //mac'
	truncate -s 1M "$SAN/disk/old.raw"
	cat >"$SAN/vm/old.xml" <<-END
		<domain type='qemu'><name>old</name><memory unit='MiB'>32</memory>
		<os><type arch='x86_64' machine='q35'>hvm</type></os><features><acpi/></features><devices>
		<disk type='file'><driver type='raw'/><source file='/srv/disk/old.raw'/><target dev='vda'/></disk>
		<interface type='bridge'><source bridge='br0'/><model type='virtio'/></interface></devices></domain>
	END
	add /srv/vm/old.xml
	ends_with 0 "no room for so much memory" vrms vm edit --yes old --net br0 --memory 160M
	same "the cards" 2 "$(running old 'count(//interface)')"
	before=$(running old "$places")
	ends_with 0 "vdb waits for the next start" vrms vm edit old --disk vdb=8M
	vrms vm restart --force --yes old
	same "the addresses" "$before" "$(running old "($places)[not(../target/@dev='vdb')]")"
	same "the disks" 2 "$(running old 'count(//disk)')"
	vrms vm remove --force --yes old
}

# edit_with PROGRAM CONDITION ACTION OPTION...: runs the action after each call of the program that meets the condition.
edit_with() {
	rm -rf "$SAN/hook"
	mkdir "$SAN/hook"
	printf '%s\n' '#!/bin/sh' "$(command -v "$1") \"\$@\" || exit" "if $2; then $3; fi" >"$SAN/hook/$1"
	chmod +x "$SAN/hook/$1"
	in_node node1 sh -c 'export EDIT=$$ PATH=/srv/hook:$PATH; exec vrms vm edit --yes "$@"' sh "${EDITED:-web}" "${@:4}"
}
state_is() { # RESERVED DEFINED RUNNING: each of the last two is "MIB DISKS CARDS"
	local counts='" ", count(//disk), " ", count(//interface)'
	same "the utilization, the definition and the domain" "$1, $2, $3" \
		"$(reserved web), $(defined web "concat(/*/memory, $counts)"), $(running web "concat(/*/memory div 1024, $counts)")"
}

interrupted() {
	local words=(--memory 384M --disk "/srv/disk/more.qcow2,size=8M" --net br0) kill='kill -KILL $EDIT'
	local is_defined='grep -q more.qcow2 /etc/vrms/vm/web.xml'
	add web --memory 256M --virt-type qemu --disk /srv/disk/web.qcow2,size=8M --no-agent --prefer node1
	same "its host" node1 "$(host_of web)"
	ends_with 1 qemu-img edit_with qemu-img '[ $1 = create ]' 'exit 1' "${words[@]}"
	state_is 256 "256 1 0" "256 1 0"
	ends_with 137 "" edit_with qemu-img '[ $1 = create ]' "$kill" "${words[@]}"
	state_is 384 "256 1 0" "256 1 0"
	ends_with 137 "" edit_with cibadmin "$is_defined" "$kill" "${words[@]}"
	state_is 384 "384 2 1" "256 1 0"
	in_node node1 ip link delete br0
	ends_with 2 "repeat the command" vrms vm edit --yes web "${words[@]}"
	state_is 384 "384 2 1" "256 2 0"
	in_node node1 ip link add br0 type bridge
	ends_with 137 "" edit_with cibadmin 'grep -q ua-above /run/libvirt/qemu/web.xml' "$kill" "${words[@]}"
	state_is 384 "384 2 1" "384 2 1"
	ASK=node3 ends_with 0 "is changed." vrms vm edit --yes web "${words[@]}"
	state_is 384 "384 2 1" "384 2 1"
	same "unfinished options" 0 "$(defined web 'count(//@text)')"
}

shrinks() {
	ends_with 0 "the utilization keeps the running size" vrms vm edit --yes web --memory 256M
	state_is 384 "256 2 1" "384 2 1"
	vrms vm restart --force --yes web
	vrms vm edit --yes web --memory 256M
	state_is 256 "256 2 1" "256 2 1"
	vrms vm edit --yes web --memory 384M
}

# A SCSI disk leaves without a guest's help.
interrupted_removal() {
	local volume
	cat >"$SAN/vm/scsi.xml" <<-END
		<domain type='qemu'><name>scsi</name><memory unit='MiB'>32</memory>
		<os><type arch='x86_64' machine='q35'>hvm</type></os><features><acpi/></features><devices>
		<disk type='file'><driver type='raw'/><source file='/srv/disk/scsi.raw'/><target dev='sda' bus='scsi'/></disk>
		<controller type='scsi' index='0' model='virtio-scsi'/></devices></domain>
	END
	truncate -s 1M "$SAN/disk/scsi.raw"
	add /srv/vm/scsi.xml --only node1
	vrms vm edit --yes scsi --disk sdb=8M
	volume=$(running scsi 'string(//source/@dev)')
	EDITED=scsi ends_with 137 "" edit_with cibadmin "! virsh domblklist scsi | grep -q sdb" 'kill -KILL $EDIT' --remove sdb
	same "the defined and the running disks" "2 1" "$(defined scsi 'count(//disk)') $(running scsi 'count(//disk)')"
	in_node node1 test -e "$volume"
	ASK=node3 vrms vm edit --yes scsi --remove sdb
	same "the defined disks" 1 "$(defined scsi 'count(//disk)')"
	in_node node1 test ! -e "$volume"
	vrms vm remove --force --yes scsi
}

no_room() {
	local node
	for node in node1:400 node2:4096 node3:4096 node4:4096; do
		in_node node1 crm_attribute --utilization --node "${node%:*}" --name hv_memory --update "${node#*:}"
		in_node node1 crm_attribute --utilization --node "${node%:*}" --name cpu --update 8
	done
	in_node node1 crm_attribute --name placement-strategy --update utilization
	at_rest
	ends_with 1 "would stop or move" vrms vm edit web --memory 512M
	state_is 384 "384 2 1" "384 2 1"
}

beside_jobs() {
	echo "<domainbackup mode='pull'><server transport='unix' socket='/tmp/pull'/></domainbackup>" >"$SAN/pull.xml"
	in_node node1 virsh backup-begin web /srv/pull.xml
	ends_with 2 "waiting for the end of its backup" vrms vm edit web --net br0 --timeout 1s
	in_node node1 virsh domjobabort web
	in_node node1 crm_resource --move --resource web --node node3
	vrms vm edit --yes web --net br0
	at_rest
	same "its host" node3 "$(host_of web)"
	state_is 384 "384 2 2" "384 2 2"
	vrms vm remove --force --yes web
}

lab_up -n 3 --remotes 1 --san lvm --vrmsd
run_case set_up "all hosts have a bridge and a repository"
run_case old_definition "the devices of a definition without addresses stay in place"
run_case interrupted "a command that fails or is killed after a step is finished by its repetition"
run_case shrinks "the utilization shrinks only after the domain"
run_case interrupted_removal "a removal that is killed after the unplugging is finished by its repetition"
run_case no_room "a growth that would move the VM is refused without --yes"
run_case beside_jobs "a change waits for a backup, and is not lost in a migration"
run_case guest_sees_devices "a guest on a remote host sees a plugged volume, card, CD, processor and memory"
run_case agent_names_the_addresses "the list has the addresses of the guest's cards, and not those of its loopback"
run_case migrates_and_is_backed_up "the changed VM migrates, and its backup has the new disk"
run_case names_outlast_a_power_cut "the guest has all under the same names after a power cut"
run_case guest_releases_devices "a volume and a card are removed, and the CD is ejected"
finish
