# steps.sh - the life of a cluster of three Debian machines, for check.sh.  Each step begins where the one before has ended.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# shellcheck disable=SC2016,SC2034 # The hosts' shells expand what is quoted, and check.sh reads STEPS.
STEPS=(
	three_bare_hosts_boot
	the_manual_leads_to_a_protected_vm
	the_vm_migrates
	two_hosts_are_rebooted_in_turn
	the_site_goes_off_and_on
	a_host_is_rebooted
	a_host_loses_its_power
	all_hosts_lose_their_power
	libvirt_and_corosync_are_upgraded
	the_timer_takes_a_backup_that_is_restored
	vrms_is_removed
	the_last_release_is_installed
	the_packages_are_upgraded_host_by_host
	a_host_is_replaced
	vrms_is_removed
)

CONNECT_SAN="for portal in ${NETWORKS[*]/%/.9}; do iscsiadm -m discovery -t sendtargets -p \$portal; done
	iscsiadm -m node -o update -n node.startup -v automatic
	iscsiadm -m node --login
	until [ \$(multipath -ll beats | grep -c 'active ready') = 2 ]; do sleep 5; done"

three_bare_hosts_boot() {
	power_on "${HOSTS[@]}"
	on_each 'aa-enabled && uname -r && cat /etc/debian_version'
	on_each "$CONNECT_SAN"
}

the_manual_leads_to_a_protected_vm() {
	# Emulated hosts pause for seconds, and have little memory.
	typed_page first-cluster.md node1 '/^vrms cluster create/s/$/ --token 20s/; s/--memory 2G/--memory 256M/'
	# Emulated hosts are always loaded, so Pacemaker would run one action at a time.
	on node1 'crm_attribute --name load-threshold --update 10000%'
	await_cluster
	vm_runs 1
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
# This step comes late, because the timer fires only every 40 minutes by the real clock.
the_timer_takes_a_backup_that_is_restored() {
	local boots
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
	on node3 "$CONNECT_SAN"
	on node3 "$(ask node1 'grep /srv /etc/fstab' | sed 's/.*/echo "&" >>\/etc\/fstab/'); mount /srv"
	on node3 'apt-get install -qy ./packages/vrms{,-agents,d,-backup,-sim}_*.deb'
	on node1 'vrms node add node3 && vrms undrain node3'
	await_cluster
	on node1 'vrms vm migrate --timeout 20min web1 node3'
	vm_runs "$boots"
	ask_the_doctor
}
