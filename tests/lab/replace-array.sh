#!/bin/bash
# The page "Replace an array" works as it stands, and restarts no guest.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/manual-lib.sh disable=SC2317 # cases are called by name
. "$(dirname "$0")/helpers/manual-lib.sh"

LUN=/dev/disk/by-id/lab-lun
diagnose() { vrms status; }
findings() { { vrms doctor --json || [ $? = 2 ]; } | jq -r '.findings[] | select(.level != "note") | .id' | sort -u; }
new_findings() { findings | comm -13 "$DIR/findings" -; }
# ls fails when a process ends meanwhile, so the query counts as answered if it has listed any file.
open_files() { in_node "$1" sh -c 'ls -l /proc/[0-9]*/fd/ 2>&1 | grep " -> "'; } # NODE
qemus() { for vm in app1 app2; do echo "$vm $(host_of "$vm") $(qemu_pid "$vm" "$(host_of "$vm")")"; done; }
disk_of() { in_node "$(host_of "$1")" virsh -q domblklist "$1" | awk '$1 == "vda" { print $2 }'; }
has_booted() { # VM COUNT: as the guest has counted on its disk
	in_node "$(host_of "$1")" qemu-img dd -U -f qcow2 count=2 if="$(disk_of "$1")" of=/srv/start &&
		grep -aq "VRMS boot 0*$2 tick" "$SAN/start"
}

set_up() {
	local vm node
	for node in node1 node2 node3; do
		in_node "$node" vrms tune off
	done
	vrms storage reduce --yes san "${LUN}2"
	loose_vm seed
	for vm in 1 2; do
		vrms storage create "/dev/san/app$vm" 64M
		vrms storage activate "/dev/san/app$vm"
		in_node node1 qemu-img convert -n -f raw -O qcow2 /srv/disk/seed.raw "/dev/san/app$vm"
		vrms storage deactivate "/dev/san/app$vm"
		vrms vm add "app$vm" --yes --memory 32M --disk "/dev/san/app$vm" --prefer node$((vm + 1)) --param migration_transport=tcp
		wait_until 120 "app$vm has booted" has_booted "app$vm" 1
	done
	in_node node1 crm configure load update - <<-END
		primitive san ocf:vrms:SanLun params paths=${LUN}1 op monitor interval=10s timeout=60s
		clone san-clone san meta interleave=true
		primitive health ocf:vrms:NodeHealth params san_device=${LUN}1 op monitor interval=10s timeout=60s
		clone health-clone health
	END
	at_rest
	in_node node1 crm configure load update - <<-END
		order app1-after-san Mandatory: san-clone app1
		colocation app1-with-san inf: app1 san-clone
	END
	qemus >"$DIR/qemus"
	findings | tee "$DIR/findings"
}

page() {
	typed node1 storage.md#replace-an-array 'vrms storage add'
	typed node1 storage.md#replace-an-array 'crm configure primitive'
	typed node1 storage.md#replace-an-array 'crm_resource --resource'
	KEYS=y SAYS='only to' typed node1 storage.md#replace-an-array 'vrms setup'
	KEYS=y SAYS=/dev/newsan/ typed node1 storage.md#replace-an-array 'vrms vm move-disk'
	typed node1 storage.md#replace-an-array 'crm configure delete app1'
	KEYS=y typed node1 storage.md#replace-an-array 'vrms storage remove'
}

old_array_is_gone() {
	local node
	for node in node1 node2 node3; do
		lacks 'lab-lun1|/dev/san/|/srv/beat/' open_files "$node"
		in_node "$node" rm "${LUN}1"
	done
	truncate -s 0 "$SAN/lab-lun1" "$SAN/beat/area"
	lacks 'lab-lun1|/dev/san/|/srv/beat/' configuration
	ALSO=2 typed node1 storage.md#replace-an-array 'vrms san show'
	prints_nothing new_findings
	at_rest
	same "QEMU's processes" "$(cat "$DIR/qemus")" "$(qemus)"
	has_booted app1 1
	has_booted app2 1
	same fences 0 "$(fence_count)"
}

power_cut() {
	same "the host of app1" node2 "$(host_of app1)"
	lab power off node2
	wait_until 180 "app1 has booted again" has_booted app1 2
	contains "its disk" "$(disk_of app1)" /dev/newsan/
	grep -h VERDICT_SILENT "$DIR"/nodes/*/var/log/vrms/journal.jsonl
	same fences 1 "$(fence_count)"
}

lab_up --san lvm
run_case set_up "two VMs, their health checks and the heartbeats use the old array"
run_case page "the steps of the page"
run_case old_array_is_gone "nothing misses the old array, and no guest has restarted"
run_case power_cut "a VM fails over on the new array"
finish
