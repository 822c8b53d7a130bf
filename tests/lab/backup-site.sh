#!/bin/bash
# backup-site.sh - the cluster has one backup policy, and "vrms vm restore" brings back what has been removed.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for jq
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

CONF=/etc/vrms/backup.conf
conf_of() { echo "$DIR/nodes/$1$CONF"; } # NODE
all_have() { grep -q "$1" "$(conf_of node1)" && grep -q "$1" "$(conf_of node2)" && grep -q "$1" "$(conf_of node3)"; } # PATTERN
alarms() { { vrms backup status --json || [ $? = 3 ]; } | jq -r '[.[].alarms[]] | unique | join(" ")'; }
xpath() { in_node "$ASK" xmllint --xpath "string($2)" "/etc/vrms/vm/$1.xml"; } # VM PATH
image_of() { xpath "$1" "//disk[target/@dev='$2']/source/@file"; } # VM TARGET
fill() { in_node "$ASK" qemu-io -c "write -P $3 0 64k" "$(image_of "$1" "$2")"; } # VM TARGET BYTE
holds() { in_node "$ASK" qemu-io -rU -c "read -P $3 0 64k" "$(image_of "$1" "$2")"; } # VM TARGET BYTE
add_vm() { # NAME OPTION...
	vrms vm add "$1" --yes --memory 32M --virt-type qemu --no-agent --param force_stop=true \
		--disk "/srv/disk/$1.qcow2,size=4M" "${@:2}"
}

set_up() {
	local node
	for node in node1 node2 node3; do in_node "$node" vrms setup --yes --backups /srv/backup; done
	in_node "$ASK" qemu-img create -f qcow2 /srv/disk/data.qcow2 4M
	add_vm db --no-start --disk /srv/disk/data.qcow2 --disk /srv/disk/logs.qcow2,size=4M
	add_vm web --net guests
	add_vm scratch --no-start --backup no
}

edit_reaches_all_hosts() {
	vrms backup schedule sync
	sed -i '1i scratch = /var/tmp' "$(conf_of node3)"
	chmod 600 "$(conf_of node2)"
	printf '%s\n' '[vm db]' 'incremental = 01:00' 'exclude = vdc' 'keep_monthly = 12' >>"$(conf_of node2)"
	wait_until 150 "all hosts have the section" all_have keep_monthly
	grep '^scratch' "$(conf_of node3)"
	lacks ^scratch cat "$(conf_of node1)"
	same "the mode of a copy" 600 "$(stat -c %a "$(conf_of node1)")"
	contains "the answer" "$(vrms vm edit db --backup hourly)" "not in force"
	contains "the policy" "$(vrms vm show db)" "its section"
}

all_vms_are_backed_up() {
	vrms vm backup --all
	same "the disks in the points" "db vda vdb,web vda" \
		"$(vrms backup list --json | jq -r 'map([.vm, (.parts[] | select(.kind == "disk").name)] | join(" ")) | join(",")')"
}

nothing_is_pruned_while_hosts_differ() {
	local dc
	dc=$(in_node "$ASK" crmadmin -q -D 2>&1)
	echo 'keep_last = 3' >>"$(conf_of node1)"
	echo 'keep_last = 4' >>"$(conf_of node2)"
	refused "differs from that on" vrms backup schedule sync
	same alarms policy-differs "$(alarms)"
	in_node "$dc" vrms-backup schedule run >"$DIR/said" 2>&1
	grep "nothing is pruned" "$DIR/said"
	lacks "prune is due" cat "$DIR/said"
	grep 'keep_last = 4' "$(conf_of node2)"
	cp "$(conf_of node1)" "$(conf_of node2)"
	contains "the next run" "$(in_node "$dc" vrms-backup schedule run)" "prune is due"
	all_have 'keep_last = 3'
	prints_nothing alarms
}

removed_disk_comes_back() {
	fill db vdb 1
	fill db vdc 2
	vrms vm snapshot db before
	in_node "$ASK" mkdir /srv/new
	vrms vm move-disk db vdb --to /srv/new --yes --delete-old
	fill db vdb 3
	vrms vm edit db --remove vdc --yes
	vrms vm edit db --disk vdc=4M
	fill db vdc 4
	vrms vm restore db before --yes
	holds db vdb 1
	holds db vdc 4
	holds db vdd 2
	fill db vdb 5
	fill db vdd 6
	vrms vm restore db before --disk vdc
	holds db vdb 5
	holds db vdd 2
	same "the number of disks" 4 "$(xpath db 'count(//disk)')"
}

doubt_is_refused() {
	in_node "$ASK" qemu-img create -f qcow2 /srv/disk/other.qcow2 4M
	vrms vm edit db --remove vdb --yes
	vrms vm edit db --disk /srv/disk/other.qcow2
	fill db vdb 7
	refused "disk vdb=vdb" vrms vm restore db before --yes
	holds db vdb 7
	vrms vm restore db before --disk vdb=vdb
	holds db vdb 1
	vrms vm remove-snapshot db before
	refused "no snapshot" vrms vm remove-snapshot db before
}

copy_has_its_links_down() {
	vrms vm restore web@latest --name web-old
	wait_until 60 "the copy runs" vm_is web-old "" Started
	same "the copy's link" down "$(xpath web-old //interface/link/@state)"
	differs "the copy's disk" "$(image_of web vda)" "$(image_of web-old vda)"
}

removed_vm_comes_back() {
	local uuid
	uuid=$(xpath web //uuid)
	vrms vm remove web --yes --force
	vrms vm restore web@latest --yes
	wait_until 60 "web runs" vm_is web "" Started
	same "its UUID" "$uuid" "$(xpath web //uuid)"
	differs "its disk" /srv/disk/web.qcow2 "$(image_of web vda)"
	vrms vm migrate web
}

renamed_vm_does_not_run_twice() {
	sed 's|<name>web</name>|<name>shop</name>|' "$DIR/nodes/$ASK/etc/vrms/vm/web.xml" >"$SAN/shop.xml"
	vrms vm remove web --yes --force
	vrms vm add /srv/shop.xml --yes --no-agent --no-start
	refused "now called shop" vrms vm restore web@latest --yes
}

lab_up -n 3 --vrmsd
run_case set_up "three hosts have a repository"
run_case edit_reaches_all_hosts "an edited policy reaches all hosts, which keep their own settings"
run_case all_vms_are_backed_up "a backup of all VMs by hand follows the policy"
run_case nothing_is_pruned_while_hosts_differ "two edits are named and kept, and nothing is pruned until they agree"
run_case removed_disk_comes_back "a restore follows a moved disk, spares a new one, and brings a removed one back"
run_case doubt_is_refused "a disk that may be another one is overwritten only if the admin names it"
run_case copy_has_its_links_down "a copy beside its running original is off the network"
run_case removed_vm_comes_back "a removed VM comes back beside the disks that it has left"
run_case renamed_vm_does_not_run_twice "the point of a renamed VM does not come back beside it"
finish
