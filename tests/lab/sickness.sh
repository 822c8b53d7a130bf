#!/bin/bash
# sickness.sh - VMs avoid and leave a sick host, as the table in doc/sick-hosts.md says.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for jq, and for shells in nodes
# shellcheck source=tests/lab/helpers/manual-lib.sh
. "$(dirname "$0")/helpers/manual-lib.sh"

REST_LIMIT_S=180

status_says() { # HOST TEXT
	vrms status --json | jq -e --arg host "$1" --arg text "$2" \
		'any(.problems[]; .id == "host.sick" and .level == "error" and any(.names[]; . == $host) and (.text | contains($text)))'
}
is_banned() { in_node "$ASK" cibadmin --query --xpath "//rsc_location[@id='vrms-sick-ban-$1-on-$2']"; } # VM HOST
is_all_well() (lacks 'name="vrms-sick(-cure)?"|vrms-sick-(ban|move)' in_node "$ASK" cibadmin --query)
is_probed() { in_node "$1" vrms answer needs <<<'{}' | jq -e '.answer.views | length == 3 and all(.[]; .state == 4)'; }
has_left() { vm_is "$1" "" Started && ! vm_is "$1" "$2" Started; } # VM HOST
works() { wait_until 120 "the guest of web writes" counts web "$(ticks web)"; }
set_property() { in_node "$ASK" crm_attribute --name "$1" --update "$2"; }

# web prefers $home, which is the DC at first, so that the sick host has to decide about itself.
begin() {
	local node
	home=$(<"$DIR/home")
	ASK=$(node_of_others "$home")
	third=node$((6 - ${home#node} - ${ASK#node}))
	for node in node1 node2 node3; do
		QUIET=1 wait_until 120 "$node has all that web needs" is_probed "$node"
	done
	wait_until 120 "no host is sick" is_all_well
	at_rest
	[ "$(vm_node web)" = "$home" ] || vrms vm migrate --yes web "$home"
	before="$(boots web) $(fence_count)"
}
is_undisturbed() {
	works
	same "the boots and the fences" "$before" "$(boots web) $(fence_count)"
}

set_up() {
	in_node node1 crmadmin --quiet --dc_lookup >"$DIR/home"
	lab vm add web --files-only
	vrms vm add web --yes --memory 32M --disk /srv/disk/web.raw --net guests --virt-type qemu --backup no --prefer "$(<"$DIR/home")"
	wait_until 120 "web runs" booted_beyond web 0
}

missing_mount() {
	begin
	in_node "$ASK" cibadmin --create --scope constraints --xml-text "<rsc_location id='next' rsc='web' node='$ASK' score='10'/>"
	in_node "$ASK" mount -t tmpfs empty /srv/disk
	in_node "$ASK" crm_standby --node "$home" --update on # The first migration begins before the fault is reported.
	wait_until 60 "the status has an error" status_says "$ASK" "directory /srv/disk lacks"
	wait_until 120 "web is on the healthy host" vm_is web "$third" Started
	in_node "$ASK" crm_standby --node "$home" --delete
	in_node "$ASK" cibadmin --delete --xpath "//rsc_location[@id='next']"
	in_node "$ASK" umount --lazy /srv/disk
	is_undisturbed
}

hung_libvirtd() {
	local node
	begin
	for node in "$home" "$third"; do in_node "$node" sh -c 'kill -STOP $(cat /run/libvirtd.pid)'; done
	wait_until 60 "web is kept from the empty host" is_banned web "$third"
	wait_until 60 "the status has an error" status_says "$home" "libvirt hangs"
	exits_with "$NO_SUCH_OBJECT" is_banned web "$home"
	for node in "$home" "$third"; do in_node "$node" sh -c 'kill -CONT $(cat /run/libvirtd.pid)'; done
	is_undisturbed
}

# Without this, a host whose uplink has been away for long would recover for ten minutes.
forget_faults() {
	local node
	set_property vrms-sick-hosts false
	for node in node1 node2 node3; do
		QUIET=1 wait_until 60 "the probes of $node have ended" has_no_process "$node" -f "vrms watch-needs"
	done
	typed "$ASK" sick-hosts.md crm_attribute
}

broken_bridges() {
	begin
	in_node "$ASK" ip link set guests down
	in_node "$third" ip link set eth3 nomaster
	wait_until 60 "a bridge that is down is an error" status_says "$ASK" "guests has no uplink"
	wait_until 90 "so is one that lacks the port which the other hosts have" status_says "$third" "guests has no uplink"
	in_node "$ASK" ip link set guests up
	in_node "$third" ip link set eth3 master guests
	forget_faults
	is_undisturbed
}

# The network is inactive on the hosts on which the VM has not run.
network_of_the_agent() {
	local node boot
	begin
	echo "<network><name>lan</name><forward mode='bridge'/><bridge name='guests'/></network>" >"$SAN/lan.xml"
	for node in node1 node2 node3; do in_node "$node" virsh -q net-define /srv/lan.xml; done
	lab vm add own --files-only
	vrms vm add own --yes --memory 32M --disk /srv/disk/own.raw --net network=lan --virt-type qemu --backup no \
		--param start_resources=true --prefer "$third"
	wait_until 120 "own runs" booted_beyond own 0
	for node in node1 node2 node3; do
		wait_until 60 "$node has the network" in_node "$node" \
			sh -c 'echo {} | vrms answer needs | jq -e ".answer.views[\"defined network lan\"].state == 4"'
	done
	same "the host of own" "$third" "$(vm_node own)"
	boot=$(boots own)
	# The active network stays on its bridge, whatever its definition says for the next start.
	in_node "$third" sed -i "s/'guests'/'lo'/" /etc/libvirt/qemu/networks/lan.xml
	in_node "$third" grep -q "'lo'" /etc/libvirt/qemu/networks/lan.xml
	lab unplug "$third" guests
	wait_until 120 "own has migrated" has_left own "$third"
	same "the boots of own" "$boot" "$(boots own)"
	lab plug "$third" guests
	# The agent would not make the bridge of an active network again.
	in_node "$third" sed -i "s/'guests'/'gone'/" /run/libvirt/network/lan.xml
	wait_until 60 "the status says that the network is missing" status_says "$third" "lan is missing"
	vrms vm stop --force own
	vrms vm remove --yes own
	forget_faults
	is_undisturbed
}

may_restart_on() { in_node "$1" grep -w web /run/vrms/storage-elsewhere; } # HOST
may_not_restart_on() { in_node "$1" test ! -e /run/vrms/storage-elsewhere; } # HOST
signal_probes() { in_node "$2" pkill "-$1" -f "vrms watch-needs"; } # SIGNAL HOST
mount_missing_everywhere() {
	local node
	begin
	for node in node1 node2 node3; do in_node "$node" mount -t tmpfs empty /srv/disk; done
	wait_until 120 "the status has an error" status_says "$home" "directory /srv/disk lacks"
	# The hosts notice the loss one after another, and ask each other every 30 s.  The agent acts after 100 s.
	wait_until 45 "it knows that no other host has the mount" may_not_restart_on "$home"
	in_node "$ASK" umount --lazy /srv/disk
	wait_until 90 "it may restart the VM once another host has the mount" may_restart_on "$home"
	in_node "$ASK" crm_standby --node "$ASK" --update on
	wait_until 90 "it may not while that host is in standby" may_not_restart_on "$home"
	in_node "$ASK" crm_standby --node "$ASK" --delete
	wait_until 90 "it may after the standby" may_restart_on "$home"
	in_node "$ASK" crm_resource --resource web --ban --node "$ASK"
	wait_until 90 "it may not while the VM is banned from that host" may_not_restart_on "$home"
	in_node "$ASK" crm_resource --resource web --clear --node "$ASK"
	wait_until 90 "it may after the ban" may_restart_on "$home"
	in_node "$ASK" crm_resource --resource web --meta --set-parameter migration-threshold --parameter-value 1
	in_node "$ASK" attrd_updater --name fail-count-web#monitor_10000 --update 1
	wait_until 90 "it may not while an earlier failure bars the VM from that host" may_not_restart_on "$home"
	in_node "$ASK" attrd_updater --name fail-count-web#monitor_10000 --delete
	wait_until 90 "it may without that failure" may_restart_on "$home"
	in_node "$ASK" crm_resource --resource web --meta --delete-parameter migration-threshold
	# A host whose probes stand still gives no views, just as a dead one.
	for node in "$ASK" "$third"; do signal_probes STOP "$node"; done
	wait_until 90 "it may not when the other hosts no longer answer" may_not_restart_on "$home"
	for node in "$ASK" "$third"; do signal_probes CONT "$node"; done
	for node in "$home" "$third"; do in_node "$node" umount --lazy /srv/disk; done
	is_undisturbed
}

# The VM "old" has its disk in a pool and its definition on the shared storage, as many VMs of VirtualDomain do.
add_old_vm() { # HOST
	local node
	mkdir "$SAN/pool"
	loose_vm old
	mv "$SAN/disk/old.raw" "$SAN/pool"
	for node in node1 node2 node3; do in_node "$node" virsh -q pool-create-as images dir --target /srv/pool; done
	sed "s|<disk type=.file.|<disk type='volume'|; s|<source file=./srv/disk/old.raw.|<source pool='images' volume='old.raw'|" \
		"$SAN/vm/old.xml" >"$SAN/old.xml"
	rm "$SAN/vm/old.xml"
	vrms vm add /srv/old.xml --yes --no-agent --backup no --config-folder /srv/vm --prefer "$1"
	wait_until 60 "the pool is probed" in_node "$1" sh -c 'echo {} | vrms answer needs | jq -e ".answer.views[\"directory /srv/pool\"]"'
	at_rest
}

# The first host recovers when the others have been without storage for longer than a fence or the agent waits.
# Each half of the outage outlasts the interval and the time-out of a monitor.
common_outage() {
	local pid
	begin
	add_old_vm "$third"
	pid=$(qemu_pid old "$third")
	lab storage fail
	lab storage hang "$third"
	wait_until 60 "the status says why nothing moves" status_says "$home" "no other host is known to be better"
	sleep 60
	lab storage well "$ASK"
	in_node "$third" rm -f /run/resource-agents/VirtualMachine-old.state # The main agent takes over from the fast path.
	sleep 70
	lab storage well
	is_undisturbed
	same "the host of web" "$home" "$(vm_node web)"
	at_rest
	same "the QEMU of old, and its failures" "$pid 0" "$(qemu_pid old "$third") $(fail_count old "$third")"
	vrms vm stop --force old
	vrms vm remove --yes old
}

hung_storage() {
	begin
	lab storage hang "$home"
	wait_until 60 "the status has an error" status_says "$home" "directory /srv/disk hangs"
	wait_until 240 "web works on another host" booted_beyond web "${before% *}"
	is_off "$home"
	lab storage well
	lab power on "$home"
	online 180
}

has_failed_to_migrate() { in_node "$ASK" cibadmin --query --xpath "//*[@id='vrms-failed-migration-web']"; }

# This limit would restart a guest that is banned from its host.
refused_migration() {
	begin
	set_property vrms-migrate-attempts 1
	in_node "$home" nft 'table inet wall { chain out { type filter hook output priority 0;
		tcp dport 49152-49215 tcp flags == syn reject with tcp reset; }; }'
	lab unplug "$home" guests
	wait_until 120 "the migration has failed" has_failed_to_migrate
	wait_until 60 "the status says so" status_says "$home" "cannot migrate now"
	in_node "$home" nft delete table inet wall
	wait_until 240 "the next attempt succeeds" has_left web "$home"
	is_undisturbed
	lab plug "$home" guests
	forget_faults
}

lost_uplink() {
	begin
	set_property maintenance-mode true
	lab unplug "$home" guests
	wait_until 60 "the status has an error" status_says "$home" "guests has no uplink; its VMs stay because of a maintenance"
	set_property maintenance-mode false
	wait_until 120 "web has migrated" has_left web "$home"
	lab plug "$home" guests
	wait_until 60 "the host recovers" in_node "$ASK" sh -c 'vrms status --json | grep host.recovering'
	wait_until 60 "web is kept from it meanwhile" is_banned web "$home"
	set_property vrms-sick-hosts false
	wait_until 60 "nothing is left in the CIB" is_all_well
	is_undisturbed
}

recover() { lab storage well; }

[ -w /dev/fuse ] || skip_all "the kernel has no FUSE"
lab_up --san fuse --vrmsd
run_case set_up "a VM with a network card runs on the DC"
run_case missing_mount "a standby sends no VM to a host without the mount"
run_case hung_libvirtd "a host whose libvirtd hangs gets no VM, and keeps its guest"
run_case broken_bridges "a host is sick when its bridge is down or has lost its port"
run_case network_of_the_agent "a VM with start_resources leaves a host whose network has no uplink"
run_case mount_missing_everywhere "a paused guest waits for a mount that no host has"
run_case common_outage "nothing moves or restarts when all hosts lose the storage and get it back one by one"
run_case hung_storage "a host whose storage hangs is fenced, and its VM starts elsewhere"
run_case refused_migration "a guest whose migration fails works on, and leaves later"
run_case lost_uplink "a VM migrates from a host without an uplink, but not during a maintenance"
finish
