# one-host.sh - the task pages that need only one host work under systemd, AppArmor, udev, multipath and NFS.
# check.sh takes these steps for "make check-host".  Each step begins where the one before has ended.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# shellcheck disable=SC2016,SC2034 # The host's shell expands what is quoted, and the other scripts read the settings.
: "${images:?}" "${work:?}" "${here:?}"
STEPS=(
	a_stock_host_boots
	vrms_is_set_up
	a_confined_guest_boots_from_nfs
	backups_are_taken_and_restored
	the_guests_get_an_idle_firmware
	a_copy_boots_from_the_repository
	a_vm_gets_a_volume_that_moves
	devices_are_plugged_and_unplugged
	the_timer_runs_the_hooks_of_a_backup
	a_vm_has_a_seed_uefi_and_a_tpm
	a_crash_is_reported
	the_firmware_state_outlasts_a_stop
	the_doctor_and_the_metrics_see_the_host
	a_move_turns_back_after_a_backup
	paths_that_qemu_cannot_open_keep_no_vm_down
)
LUNS=([1]=lun1 [2]=lun2)
PATIENCE_S=600
export PROCESSORS=1
SRV=$work/export

/usr/bin/python3 -c 'import aiosmtpd' || { echo "SKIP: python3-aiosmtpd is missing"; exit 77; }

prepare_system() { # ROOT
	tar -C "$images/stage" -c . | tar -C "$1" -x --keep-directory-symlink --no-overwrite-dir
	cp "$here"/../../packaging/debian/{vrms-agents,vrmsd}.postinst "$1/root"
	echo "${NETWORKS[0]}.9 mail.example.org" >>"$1/etc/hosts"
	# Debian's corosync.conf describes a cluster of node1 alone.  An emulated host pauses for seconds.
	sed -i 's/^totem {$/&\n\ttoken: 20000/' "$1/etc/corosync/corosync.conf"
	# No other host could fence this one, or be the DC.
	chroot "$1" sh -ec 'export CIB_file=/var/lib/pacemaker/cib/cib.xml
		cibadmin --empty >$CIB_file
		crm_attribute --name stonith-enabled --update false
		crm_attribute --name dc-deadtime --update 2s
		chown -R hacluster:haclient ${CIB_file%/*}'
	hide_luns_from_lvm "$1"
	# Debian's daily jobs would only take time, and without Exim's daemon each mail stays in the queue.
	rm -f "$1"/etc/systemd/system/{timers.target.wants/*,multi-user.target.wants/exim4.service} "$1"/etc/rc?.d/S*exim4
	# The host stands in for the guest to which the hook in backups.md logs in.
	printf 'Host db1\nHostName node1\n' >"$1/root/.ssh/config"
	printf '#!/bin/sh\ntouch /srv/dumped\n' | install /dev/stdin "$1/usr/local/bin/dump-database"
}

qemu_of() { ask node1 "cat /run/libvirt/qemu/$1.pid"; } # VM
# The VM's QEMU writes a pattern to a disk, or compares it, in place of a guest.
disk_io() { # VM NUMBER COMMAND
	on node1 "virsh -q qemu-monitor-command --hmp $1 'qemu-io -d /machine/peripheral/virtio-disk$2/virtio-backend \"$3\"'"
}
write_pattern() { disk_io "$1" "$2" "write -f -P $3 0 1M"; } # VM NUMBER BYTE
has_pattern() { # VM TARGET BYTE
	on node1 "qemu-io -r -U -f qcow2 -c 'read -q -P $3 0 1M' \$(virsh domblklist $1 | awk '\$1 == \"$2\" { print \$2 }')"
}

a_stock_host_boots() {
	power_on node1
	on node1 'aa-enabled && uname -r && cat /etc/debian_version'
	on node1 'sh vrms-agents.postinst configure && sh vrmsd.postinst configure && systemctl start pacemaker'
	on node1 "$(connect_san)"
	EDIT='s/ node2 node3//' typed node1 first-cluster.md 'for host in node1 node2 node3; do ssh -n $host '"'echo"
	await "the host is the DC" ask node1 'crm_mon -1 | grep "DC: node1"'
}

vrms_is_set_up() {
	local offers=1
	[[ $(ask node1 'cat /etc/debian_version') = 12* ]] || offers=0
	KEYS=$([ $offers = 0 ] || echo y,)y,n ALSO=2 typed node1 setup.md 'vrms setup --beats'
	same "AppArmor's setting, which setup offers only on Debian 12" $offers \
		"$(ask node1 "awk '/^Optimize=no-expr-simplify/ { n++ } END { print n + 0 }' /etc/apparmor/parser.conf")"
	# A later step starts the timer again, so that no backup begins by chance.
	on node1 'systemctl is-active vrmsd && systemctl is-active vrms-backup.timer && systemctl stop vrms-backup.timer'
	"$here/../fakes/receivers.py" "$work" "${NETWORKS[0]}.9" &
	await "the mail server and the webhook listen" test -e "$work/listens"
	on node1 'echo http://files:8080/chat >webhook-url'
	EDIT='s/$/:2525/' typed node1 notifications.md 'vrms notify add mail'
	typed node1 notifications.md 'vrms notify add webhook'
}

a_confined_guest_boots_from_nfs() {
	local pid
	EDIT='s/2G/64M/' typed node1 first-cluster.md 'vrms vm add'
	vm_runs 1
	pid=$(qemu_of web1)
	same "QEMU's user" libvirt-qemu "$(ask node1 "stat -c %U /proc/$pid/task")"
	on node1 "grep '^libvirt-.* (enforce)' /proc/$pid/attr/current"
}

backups_are_taken_and_restored() {
	FIND='vda: full' typed node1 backups.md 'vrms backup schedule run'
	disk_io web1 0 'write -f -P 7 512k 64k'
	qemu-io -r -U -c 'read -q -P 7 512k 64k' "$VM_DISK"
	FIND='vda: incremental' typed node1 backups.md 'vrms backup take'
	FIND=': 0 damaged' typed node1 backups.md 'vrms backup verify'
	FIND='has the disks of web1@1' typed node1 restore.md 'vrms vm restore web1 '
	vm_runs 2
	qemu-io -r -U -c 'read -q -P 0 512k 64k' "$VM_DISK"
	on node1 'vrms vm remove --yes web1'
	EDIT='s/login:/tick/' FIND='works after' typed node1 backups.md 'vrms backup test-restore'
}

# A guest that is emulated twice is slow, and the boot sector releases no device.
the_guests_get_an_idle_firmware() {
	cc -c "$here/idle.S" -o "$work/idle.o"
	objcopy -O binary -j .text "$work/idle.o" "$SRV/idle.bin"
	on node1 'for file in /usr/share/seabios/bios-256k.bin $(find /usr/share/OVMF -type f -name "*CODE*.fd"); do
		truncate -s -256 $file; cat /srv/idle.bin >>$file; done'
}

a_copy_boots_from_the_repository() {
	EDIT='s,$, --to /srv/old --no-start,; s,^,mkdir /srv/old; ,' typed node1 restore.md 'vrms vm restore web1@1'
	typed node1 restore.md 'vrms backup boot'
	on node1 'virsh destroy web1-quick'
	qemu-img compare "$SRV"/{old,quick}/*.qcow2
	VM_DISK=$SRV/old/web1-old-vda.qcow2 guest_record
	on node1 'vrms vm remove --yes web1-old'
}

a_vm_gets_a_volume_that_moves() {
	local pid
	# Debian 13's QEMU asks whether each block device has zones.  libvirt's profile forbids that, with or without VRMS.
	excuse_denial 'name="/sys/devices/virtual/block/dm-[0-9]+/queue/zoned"'
	typed node1 storage.md 'vrms storage add'
	EDIT='s/4G/64M/; s/40G/16M/' typed node1 storage.md 'vrms vm add'
	FIND=app1 typed node1 storage.md 'vrms storage show'
	pid=$(qemu_of app1)
	write_pattern app1 0 1
	typed node1 storage.md#replace-an-array 'vrms storage add'
	FIND='app1 has vda on /dev/newsan/' typed node1 storage.md#replace-an-array 'vrms vm move-disk'
	typed node1 storage.md#replace-an-array 'vrms storage remove'
	has_pattern app1 vda 1
	same "the QEMU of app1" "$pid" "$(qemu_of app1)"
	on node1 'vrms vm remove --yes app1'
}

# Prints how often the running domain has the second disk, a card, the second CD and a memory module, and its processors.
devices_of_db1() {
	ask node1 'virsh dumpxml db1' | xmllint --xpath 'concat(count(//disk[@type="block"]/target[@dev="vdb"]), " ",
		count(//interface), " ", count(//source[@file="/srv/tools.iso"]), " ", count(//devices/memory), " ", //vcpu/@current)' -
}
devices_are_plugged_and_unplugged() {
	local pid
	truncate -s 1M "$SRV"/{debian,tools}.iso
	EDIT='s/512M --cpus 2/256M/; s/10G/64M/' typed node1 vms.md 'vrms vm add'
	pid=$(qemu_of db1)
	same "the devices" '0 1 0 0 1' "$(devices_of_db1)"
	EDIT='s/20G/16M/' typed node1 running-vm.md 'vrms vm edit db1 --disk'
	write_pattern db1 1 2
	has_pattern db1 vdb 2
	typed node1 running-vm.md 'vrms vm edit db1 --net'
	EDIT='s/2G/384M/' typed node1 running-vm.md 'vrms vm edit db1 --cpus'
	same "the devices" '1 2 1 1 2' "$(devices_of_db1)"
	typed node1 running-vm.md 'vrms vm edit db1 --remove'
	same "the devices" '0 2 0 1 2' "$(devices_of_db1)"
	same "the QEMU of db1" "$pid" "$(qemu_of db1)"
}

the_timer_runs_the_hooks_of_a_backup() {
	on node1 'echo by hand | sendmail -odq root; grep -rx "by hand" /var/spool/exim4/input'
	manual settings backups.md '[vm db1]' |
		sed '/^after_command/s,$, \&\& echo saved | sendmail -odq root 2>/srv/sendmail.log; echo $? >/srv/sendmail.status,' >"$SRV/hooks"
	on node1 'tee -a /etc/vrms/backup.conf </srv/hooks'
	miss_a_backup_time node1
	await "the hook after the backup has run" test -s "$SRV/sendmail.status"
	on node1 'systemctl stop vrms-backup.timer; systemctl start vrms-backup.service
		test -e /srv/dumped; journalctl --output cat --identifier root | grep -x "backup of db1: db1@1"'
	on node1 'cat /srv/sendmail.log; grep -rx saved /var/spool/exim4/input'
}

a_vm_has_a_seed_uefi_and_a_tpm() {
	on node1 'qemu-img create -q -f qcow2 debian.qcow2 8M; cp .ssh/authorized_keys admin.pub'
	on node1 'vrms vm import debian.qcow2 --name web3 --memory 64M --to /srv/disk --firmware uefi --no-start &&
		test -s /srv/disk/web3-nvram.raw && vrms vm remove --yes web3'
	EDIT='s/2G/64M --no-start/; s/20G/16M/' typed node1 cloud-images.md 'vrms vm import'
	on node1 'vrms vm edit web2 --firmware uefi --tpm && vrms vm start web2'
	on node1 'virsh dumpxml web2 | grep "<nvram"; pgrep -x swtpm
		grep -acF "$(cut -d " " -f 2 admin.pub)" $(virsh domblklist web2 | awk "/vdz/ { print \$2 }")'
	await "vrmsd has a copy of the state" ask node1 'ls /var/lib/vrms/firmware/$(virsh -q domuuid web2)*'
	# At the end of a backup, libvirt takes all scratch files out of the profile before QEMU has closed the second one.
	excuse_denial '[.]web2[.]vdz[.]scratch.* denied_mask="r"'
	on node1 'vrms vm backup web2'
	prints_nothing "the scratch files that are left" find "$SRV/disk" -name '*.scratch'
}

a_crash_is_reported() {
	local pid
	pid=$(qemu_of web2)
	on node1 "kill -KILL $pid"
	await "web2 has a new QEMU" ask node1 "grep -vx $pid /run/libvirt/qemu/web2.pid"
	await "vrmsd has sent a mail" grep 'web2 failed on node1' "$work/mail"
	await "vrmsd has called the webhook" grep 'web2 failed on node1' "$work/http"
	EDIT='s/db1/web2/' FIND=running typed node1 vm-down.md 'vrms vm list'
}

the_firmware_state_outlasts_a_stop() {
	EDIT='s/db1/web2/' typed node1 vms.md 'vrms vm stop' 1
	EDIT='s/win/web2/' FIND='is current' typed node1 firmware-state.md 'vrms vm firmware-state win'
}

the_doctor_and_the_metrics_see_the_host() {
	ALSO=12 FIND='other checks' typed node1 monitoring.md 'vrms doctor'
	# A single host has these three errors.  The doctor reports host.unseen if vrmsd's unit withholds a capability.
	same "the doctor's errors" 'fence.none fence.off plan.one-loss' \
		"$(awk '$1 == "error" || $2 == "host.unseen" { print $2 }' "$work/output.node1" | sort -u | xargs)"
	on node1 'install -d -o nobody /var/lib/prometheus/node-exporter'
	typed node1 monitoring.md 'systemctl enable'
	await "the unit has written the metrics" ask node1 'grep "^vrms_vrmsd_up.* 1$" /var/lib/prometheus/node-exporter/vrms.prom'
	on node1 'systemctl stop vrms-metrics.timer'
}

a_move_turns_back_after_a_backup() {
	disk_io db1 0 'write -f -P 3 0 16M'
	on node1 'mkdir /srv/new; vrms vm move-disk db1 --to /srv/new --rate 64K --yes --no-wait'
	await "the copy has begun" ask node1 'grep "<blockjob " /run/libvirt/qemu/db1.xml'
	on node1 'vrms vm backup db1'
	FIND='has vda back on' on node1 'vrms vm move-disk db1 --back --timeout 120s'
	on node1 'vrms vm move-disk db1 --to /srv/new --rate 64K --no-wait'
	await "the copy has begun" ask node1 'grep "<blockjob " /run/libvirt/qemu/db1.xml'
	on node1 'vrms vm backup db1'
	FIND='has vda on /srv/new' on node1 'vrms vm move-disk db1 --rate 0 --timeout 300s'
	has_pattern db1 vda 3
	on node1 'grep /srv/new/db1-vda.qcow2 /etc/apparmor.d/libvirt/libvirt-$(virsh -q domuuid db1).files'
	on node1 'vrms vm stop --force db1'
}

# Prints a command that starts the VM.  After a failure it shows libvirt's messages, which Pacemaker cuts short.
start_or_explain() { echo "vrms vm start $1 || { journalctl --unit libvirtd --output cat --lines 10; exit 1; }"; } # VM
# The command may refuse the directory.  In any case the VM has to start afterwards.
paths_that_qemu_cannot_open_keep_no_vm_down() {
	on node1 'mount -t nfs4 files:/export/squashed /mnt
		vrms vm add mail1 --yes --memory 64M --disk /srv/disk/mail1.qcow2,size=8M --no-start'
	on node1 "vrms vm move-disk mail1 --yes --to /mnt --delete-old || echo refused; $(start_or_explain mail1)"
	on node1 'mkdir -m 750 /srv/iso; cp /srv/tools.iso /srv/iso
		vrms vm add mail2 --yes --memory 64M --disk /srv/disk/mail2.qcow2,size=8M --no-start'
	on node1 "vrms vm edit mail2 --yes --iso /srv/iso/tools.iso || echo refused; $(start_or_explain mail2)"
}
