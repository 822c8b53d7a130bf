#!/bin/bash
# Debian's cloud-init configures a guest on volumes as doc/cloud-images.md says, and new VMs get a common processor.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/manual-lib.sh
. "$(dirname "$0")/helpers/manual-lib.sh"
# shellcheck source=tests/lab/helpers/real-guest.sh
. "$(dirname "$0")/helpers/real-guest.sh"

command -v ssh >/dev/null || skip_all "ssh not found (Debian package: openssh-client)"
[ -x /sbin/lvm ] || skip_all "no lvm (Debian package: lvm2)"
losetup --find >/dev/null || skip_all "this machine has no loop devices"

log_in() { in_node node1 ssh -n -i /root/admin "debian@192.0.2.$1" "$2"; } # NUMBER COMMAND
# sshd starts after the stage in which cloud-init sets the name and the keys, and writes files.
await_login() { wait_until 1500 "192.0.2.$1 lets the key in" log_in "$1" true; }
defined() { xmllint --xpath "string($2)" - < <(in_node node1 cat "/etc/vrms/vm/$1.xml"); } # VM XPATH
seed_of() { defined "$1" "//disk[serial='vrms-seed']/source/@dev"; }
lacked_features() { vrms doctor --facts | jq .definitions.desk.cpu_features; }

set_up() {
	local home=$DIR/nodes/node1/root
	cp "$CLOUD_GUEST" "$home/debian.qcow2"
	ssh-keygen -q -t ed25519 -N '' -f "$home/admin"
	mkdir -p "$home/.ssh"
	# A changed host key fails the login.
	printf '%s\n' 'StrictHostKeyChecking accept-new' 'BatchMode yes' 'ConnectTimeout 60' >"$home/.ssh/config"
	printf '%s\n' '#cloud-config' 'write_files: [{path: /etc/role, content: shop}]' >"$home/web.yaml"
	in_node node1 ip address add 192.0.2.1/24 dev guests
}

# Without KVM, only a VM for Windows 11 gets a model.
common_processor() {
	local from to=node1
	vrms vm add desk --os win11 --firmware bios --memory 32M --disk vda=8M --ssh-key /root/admin.pub --no-start \
		--backup no --param migration_transport=tcp
	same "the processor's mode" custom "$(defined desk '//cpu[model]/@mode')"
	same "the check at a start" none "$(defined desk //cpu/@check)"
	same "the action after a crash" preserve "$(defined desk //on_crash)"
	same "what the host lacks" 0 "$(lacked_features)"

	# QEMU does not emulate this feature.  It stands for one that an update has taken away.
	in_node node1 sed -i -e 's|</cpu>|<feature policy="require" name="avx512f"/>&|' -e '/<tpm/,/<.tpm>/d' /etc/vrms/vm/desk.xml
	vrms vm sync desk
	[ "$(lacked_features)" -gt 0 ]
	vrms vm start desk
	from=$(host_of desk)
	[ "$from" != "$to" ] || to=node2
	vrms vm migrate desk "$to"
	contains "the running domain" "$(in_node "$to" virsh dumpxml desk)" "<feature policy='disable' name='avx512f'/>"
	contains "the state" "$(in_node "$to" virsh domstate --reason desk)" migrated
	vrms vm stop --force --yes desk
	vrms vm remove --delete-disks desk <<<desk
}

configured() {
	in_node node1 crm_attribute --node node1 --name standby --update on
	EDIT='s/2G/512M/; s/20G/800M/; s,/srv/disk,san,; s/,dns=.*//' KEYS=y typed node1 cloud-images.md 'vrms vm import'
	await_login 12
	typed node1 cloud-images.md 'ssh -i'
	same "the name and the disk's sectors" "web2 1638400" "$(log_in 12 'hostname; cat /sys/block/vda/size' | xargs)"
	contains "the routes" "$(log_in 12 'ip route')" "default via 192.0.2.1"
	lacks '^vm\.hardware ' list_findings
}

fails_over() {
	local boot
	boot=$(log_in 12 'sync; cat /proc/sys/kernel/random/boot_id')
	lab power off "$(host_of web2)"
	await_login 12
	lacks "$boot" log_in 12 "cat /proc/sys/kernel/random/boot_id"
	contains "the data source" "$(log_in 12 'cat /run/cloud-init/status.json')" "seed=/dev/vdb"
}

cloned() {
	local key
	key=$(log_in 12 'sync; cat /etc/ssh/ssh_host_ed25519_key.pub')
	EDIT='s/,dns=.*//' KEYS=y,y typed node1 cloud-images.md 'vrms vm stop'
	await_login 13
	same "the name and the file of the user data" "web3 shop" "$(log_in 13 'hostname; cat /etc/role' | xargs)"
	log_in 13 "grep -F '${key% *}' /etc/ssh/ssh_host_ed25519_key.pub; [ \$? = 1 ]"
	vrms vm stop --force --yes web3
}

restored() {
	local seed
	seed=$(seed_of web3)
	vrms backup init --repository /srv/backup
	vrms vm snapshot --repository /srv/backup web3
	vrms storage activate "$seed"
	in_node node1 qemu-io -f qcow2 -c 'write -q -z 0 1M' "$seed"
	vrms storage deactivate "$seed"
	vrms vm restore --repository /srv/backup --yes --no-save web3 latest
	seed=$(seed_of web3)
	vrms storage activate "$seed"
	in_node node1 qemu-img convert -f qcow2 "$seed" /srv/seed.iso
	vrms storage deactivate "$seed"
	grep -q 'content: shop' "$SAN/seed.iso"
	vrms vm remove --delete-disks web3 <<<web3
}

need_real_guests
lab_up --san lvm
run_case set_up "the image and a key are there"
run_case common_processor "a VM with the common processor starts without one of its features, and migrates with its seed"
run_case configured "ssh with the given key reaches the given address"
run_case fails_over "the guest finds its seed and keeps its host key after a power cut"
run_case cloned "a clone gets its own name, address, user data and host key"
run_case restored "a restore brings the seed back"
finish
