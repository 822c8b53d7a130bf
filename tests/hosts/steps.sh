# steps.sh - the scenarios of check.sh for three Debian machines.  Each begins with bare hosts.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# shellcheck disable=SC2016,SC2034 # The hosts' shells expand what is quoted, and check.sh reads STEPS.
STEPS=(three_bare_hosts_boot the_manual_leads_to_a_protected_vm)
case ${scenario:?} in
roll) STEPS+=(the_vm_migrates two_hosts_are_rebooted_in_turn) ;;
shutdown) STEPS+=(the_site_goes_off_and_on a_host_is_rebooted) ;;
power) STEPS+=(a_host_loses_its_power all_hosts_lose_their_power) ;;
sbd) STEPS+=(sbd_outlasts_the_loss_of_its_disk sbd_outlasts_the_loss_of_the_ring) ;;
cable) STEPS+=(a_host_and_its_controller_lose_their_power) ;;
sick) STEPS+=(a_host_loses_all_storage) ;;
multipath) STEPS+=(the_disk_moves_to_a_multipath_device a_host_loses_all_paths) LUNS[3]=lun1 ;;
services) STEPS+=(libvirt_and_corosync_are_upgraded the_timer_takes_a_backup_that_is_restored) ;;
upgrade) STEPS+=(vrms_is_removed the_last_release_is_installed the_packages_are_upgraded_host_by_host vrms_is_removed) ;;
replace) STEPS+=(a_host_is_replaced vrms_is_removed) ;;
*) fail "there is no scenario '$scenario'" ;;
esac

# The hosts are bare, because the manual installs VRMS.
prepare_system() { [ -z "${LUNS[3]:-}" ] || hide_luns_from_lvm "$1"; } # ROOT

three_bare_hosts_boot() {
	power_on "${HOSTS[@]}"
	on_each 'aa-enabled && uname -r && cat /etc/debian_version'
	on_each "$(connect_san)"
}

# Debian 12's QEMU 7.2 can lose an emulated guest's writes during a migration, if the memory is a multiple of 256 KiB.
# libvirt rounds each size up to whole MiB, so QEMU gets the odd size on its command line.
qemu_loses_writes() { grep -q '^12' "${images:?}/host/etc/debian_version"; }
make_memory_odd() {
	local arguments
	arguments=$(printf '<qemu:arg value="%s"/>' -m 131080k -object memory-backend-ram,id=odd,size=131080k -machine memory-backend=odd)
	cat >"${work:?}/export/odd-memory" <<-END
		s|</domain>|<qemu:commandline xmlns:qemu="http://libvirt.org/schemas/domain/qemu/1.0">$arguments</qemu:commandline>&|
	END
	on node1 'EDITOR="sed -i -f /srv/odd-memory" vrms vm edit web1 && vrms vm restart --timeout 20min web1'
	vm_runs 2
	on "$(vm_host)" 'virsh qemu-monitor-command --hmp web1 info mtree | grep "@odd 0*-0*8001fff"'
}

the_manual_leads_to_a_protected_vm() {
	local memory=256M
	! qemu_loses_writes || memory=128M # So small a VM has no NUMA node, whose size would have to change too.
	# Emulated hosts pause for seconds, and have little memory.
	typed_page first-cluster.md node1 "/^vrms cluster create/s/\$/ --token ${VRMS_HOSTS_TOKEN:-20s}/; s/--memory 2G/--memory $memory/"
	# Emulated hosts are always loaded, so Pacemaker would run one action at a time.
	on node1 'crm_attribute --name load-threshold --update 10000%'
	await_cluster
	vm_runs 1
	! qemu_loses_writes || make_memory_odd
	ask_the_doctor
}

vm_host() { vm_hosts | head -n 1; }
other_than() { [ "$1" = node2 ] && echo node3 || echo node2; } # HOST
fences() { ask node1 "stonith_admin --history '*' --output-as xml | { grep -c '<fence_event' || [ \$? = 1 ]; }"; }
elections() { ask node1 'grep -c "State transition .* -> S_\(ELECTION\|PENDING\)" /var/log/pacemaker/pacemaker.log'; }

the_vm_migrates() {
	local target card boots before
	target=$(other_than "$(vm_host)") boots=$(guest_boots) before=$(elections)
	on node1 "vrms vm migrate --timeout 20min web1 $target"
	vm_runs "$boots"
	same "the number of elections" "$before" "$(elections)"
	same "the VM's host" "$target" "$(vm_host)"
	# After a migration, QEMU announces the card's address, and the guests' switch learns where it is now.
	card=$(ask "$target" 'virsh domiflist web1' | awk '$3 == "guests" { print $5 }')
	same "the port of the VM's card" "$target-2" "$(bridge fdb show br switch2 | awk -v card="$card" '$1 == card { print $3 }')"
}

two_hosts_are_rebooted_in_turn() {
	local boots ids host
	boots=$(guest_boots) ids=$(boot_ids) host=$(vm_host)
	# The reboot of node1 ends the command, and the roll goes on with the VM's host.
	until_shutdown node1 "vrms roll --accept-risk node1 $host -- touch /root/rolled"
	await "node1 has booted again" has_booted node1 "${ids%%$'\n'*}"
	await "node1 has quorum" ask node1 'grep "partition with quorum" <(crm_mon -1)'
	on node1 'vrms roll --wait'
	same "the number of hosts that were not rebooted" 1 "$(comm -12 <(sort <<<"$ids") <(boot_ids | sort) | wc -l)"
	on node1 'rm /root/rolled'
	on "$host" 'rm /root/rolled'
	await_cluster
	vm_runs "$boots"
	same "the number of fences" 0 "$(fences)"
}

the_site_goes_off_and_on() {
	local host boots
	boots=$(guest_boots)
	until_shutdown node1 'vrms site off'
	for host in "${HOSTS[@]}"; do
		await "$host is off" is_off "$host"
		hang_up "$host"
	done
	power node1 1
	power node2 1
	await "two hosts have quorum, and wait" ask node1 'corosync-quorumtool && grep site.waiting <(vrms status --json)'
	power_on node3
	await_cluster
	vm_runs $((boots + 1))
	same "the number of fences" 0 "$(fences)"
}

a_host_is_rebooted() {
	local host boot boots
	host=$(vm_host) boots=$(guest_boots)
	boot=$(boot_id "$host")
	until_shutdown "$host" 'systemctl reboot'
	await "$host has booted again" has_booted "$host" "$boot"
	await_cluster
	vm_runs "$boots"
	same "the number of fences" 0 "$(fences)"
}

a_host_loses_its_power() {
	local boots
	on node1 'vrms vm migrate --timeout 20min web1 node3'
	boots=$(guest_boots)
	cut_power node3
	await "the fence has switched node3 on again" has_power node3
	await "node3 has booted" has_booted node3
	await_cluster
	vm_runs $((boots + 1))
	on node1 'vrms failovers | tee /dev/stderr | grep -c fenced'
}

# Each outage lasts for 80 s by the hosts' clocks, because Corosync notices a loss after 45 s.
nothing_is_reset_by() { # RULE: of nft, for the frames that the switches drop
	local ids boots
	ids=$(boot_ids) boots=$(guest_boots)
	drop_frames "$1"
	sleep 320
	nft delete table bridge faults
	await "no host is sick" ask node1 'vrms status --json | jq -e "all(.problems[]; .id | test(\"host.(sick|recovering|lost)\") | not)"'
	await_cluster
	same "the hosts' boots" "$ids" "$(boot_ids)"
	vm_runs "$boots"
}
drop_frames() { nft "table bridge faults { chain frames { type filter hook prerouting priority 0; $1 drop; }; }"; } # RULE
sbd_outlasts_the_loss_of_its_disk() { nothing_is_reset_by 'tcp dport 3260'; }
sbd_outlasts_the_loss_of_the_ring() { nothing_is_reset_by 'udp dport 5405-5406'; }

has_booted_beyond() { [ "$(guest_boots)" -gt "$1" ]; } # BOOTS
timed() { # WHAT COMMAND...: counts from $began
	await "$@"
	say "that took $(((SECONDS - began) / 4)) s by the hosts' clocks"
}
fails_over_from_node3() { # COMMAND...: the fault, which ends with the table of nft
	local boots boot
	on node1 'vrms vm migrate --timeout 20min web1 node3'
	boots=$(guest_boots) boot=$(boot_id node3) began=$SECONDS
	"$@"
	timed "the guest boots elsewhere" has_booted_beyond "$boots"
	nft delete table bridge faults
	hang_up node3
	power node3 1
	await "node3 has booted again" has_booted node3 "$boot"
	await_cluster
	vm_runs $((boots + 1))
	on node1 'vrms failovers'
}
pull_power_cable() {
	drop_frames "ip daddr ${NETWORKS[0]}.13"
	cut_power node3
}
a_host_and_its_controller_lose_their_power() { fails_over_from_node3 pull_power_cable; }
cut_storage() { # PORTS NEED
	# A backup without storage rightly fails, but a failed unit fails the test.  The start waits for a running backup.
	on node3 'systemctl stop vrms-backup.timer && systemctl start vrms-backup.service'
	drop_frames "iifname \"node3-*\" tcp dport { $1 }"
	timed "the status has an error" ask node1 'vrms status --json >status || test $? = 2
		jq -e "any(.problems[]; .id == \"host.sick\" and .level == \"error\" and .names == [\"node3\"])" status'
	await "the host knows what it lacks" ask node3 "vrms answer needs <<<{} | jq -e '.answer.views[\"$2\"].state == 0'"
}
a_host_loses_all_storage() { fails_over_from_node3 cut_storage '2049, 3260' 'directory /srv/disk'; }
a_host_loses_all_paths() { fails_over_from_node3 cut_storage 3260 'device /dev/disk/by-id/dm-name-lun1'; }

# From here on, the guest's record is read from the file behind the LUN.
the_disk_moves_to_a_multipath_device() {
	local boots sectors
	boots=$(guest_boots)
	typed node1 storage.md 'vrms storage add'
	on node1 'vrms vm move-disk web1 --to san --yes --timeout 20min'
	sectors=$(ask "$(vm_host)" 'dmsetup table $(virsh domblklist web1 | grep -o "/dev/san/.*")' | cut -d ' ' -f 5)
	VM_DISK=json:$(jq -nc --arg filename "$work/lun1" --argjson offset $((sectors * 512)) \
		'{driver: "qcow2", file: {driver: "raw", $offset, file: {driver: "file", $filename}}}')
	vm_runs "$boots"
}

all_hosts_lose_their_power() {
	local boots
	boots=$(guest_boots)
	cut_power "${HOSTS[@]}"
	power_on "${HOSTS[@]}"
	await_cluster
	vm_runs $((boots + 1))
	same "the number of fences" 0 "$(fences)"
}

# dpkg-reconfigure runs a package's scripts with the arguments of an upgrade.
libvirt_and_corosync_are_upgraded() {
	local host boots ids daemon before
	host=$(vm_host) boots=$(guest_boots) ids=$(boot_ids)
	for daemon in libvirtd corosync; do
		before=$(ask "$host" "pidof $daemon")
		on "$host" "dpkg-reconfigure -f noninteractive \$(dpkg -S '*/systemd/system/$daemon.service' | cut -d : -f 1)"
		await "$daemon runs again" ask "$host" "pidof $daemon | grep -vx '$before'"
		await_cluster
		vm_runs "$boots"
	done
	same "the hosts' boots" "$ids" "$(boot_ids)"
	on "$host" 'systemctl is-active vrmsd'
}

has_point() { ask node1 'vrms-backup list web1' | grep web1@; }
the_timer_takes_a_backup_that_is_restored() {
	local boots
	on_each 'systemctl is-active vrms-backup.timer && systemctl is-enabled vrms-backup.timer'
	miss_a_backup_time "$(vm_host)"
	await "the timer has taken a backup" has_point
	boots=$(guest_boots)
	on node1 'vrms vm stop --timeout 20min web1 && vrms vm start --timeout 20min web1'
	vm_runs $((boots + 1))
	on node1 'vrms vm restore --yes --timeout 20min web1 web1@1'
	await "the guest counts" guest_counts
	[ "$(guest_boots)" -le $((boots + 1)) ] || fail "the restored disk remembers a boot that came after the backup"
	[ "$(guest_boots)" -gt 1 ] || fail "the guest has not booted from the restored disk"
	vm_runs "$(guest_boots)"
	ask_the_doctor
}

vrms_is_removed() {
	local boots
	boots=$(guest_boots)
	on_each 'vrms leave host'
	on node1 'vrms leave cluster'
	on_each "apt-get purge -qy 'vrms*'"
	await_cluster
	on node1 "crm_mon -1 | grep 'web1.*VirtualDomain.*Started'"
	vm_runs "$boots"
}

the_last_release_is_installed() {
	local host boots
	boots=$(guest_boots)
	on_each 'apt-get install -qy ./old-packages/vrms{,-agents,d,-backup,-sim}_*.deb'
	# Status 2 means "done, with a finding": a login to another emulated host can take too long.
	on node1 'vrms setup --yes --beats /dev/mapper/beats || [ $? = 2 ]'
	for host in node2 node3; do
		on $host 'vrms setup --yes || [ $? = 2 ]'
	done
	on node1 'vrms setup --change-over --yes'
	await_cluster
	on node1 "crm_mon -1 | grep 'web1.*VirtualMachine.*Started'"
	vm_runs "$boots"
}

the_packages_are_upgraded_host_by_host() {
	local host boots
	boots=$(guest_boots)
	# This is the order of doc/upgrading.md, so the old agent migrates the VM at least once.
	for host in "${HOSTS[@]}"; do
		on node1 "vrms drain --timeout 20min $host"
		[ "$(vm_host)" != "$host" ] || fail "the VM has not left $host"
		on "$host" 'apt-get install -qy ./packages/vrms{,-agents,d,-backup,-sim}_*.deb'
		on "$host" "vrms undrain $host"
		await_cluster
	done
	on_each 'test "$(dpkg-query -W -f "\${Version}" vrmsd)" = "$(dpkg-deb -f packages/vrmsd_*.deb Version)"'
	on node1 'vrms setup --yes'
	vm_runs "$boots"
	ask_the_doctor
}

a_host_is_replaced() {
	local boots
	boots=$(guest_boots)
	on node1 'vrms drain node3'
	until_shutdown node3 'systemctl poweroff'
	await "node3 is off" is_off node3
	install_system 3
	power_on node3
	on node3 "$(connect_san)"
	on node3 "$(ask node1 'grep /srv /etc/fstab' | sed 's/.*/echo "&" >>\/etc\/fstab/'); mount /srv"
	on node3 'apt-get install -qy ./packages/vrms{,-agents,d,-backup,-sim}_*.deb'
	on node1 'vrms node add node3 && vrms undrain node3'
	await_cluster
	on node1 'vrms vm migrate --timeout 20min web1 node3'
	vm_runs "$boots"
	ask_the_doctor
}
