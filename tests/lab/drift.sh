#!/bin/bash
# drift.sh - what virsh changes in a running VM is reported, can be kept, and never costs a disk's data.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/manual-lib.sh
. "$(dirname "$0")/helpers/manual-lib.sh"

host() { in_node node1 crm_resource --locate --quiet --resource web1; }
virsh() { in_node "$(host)" virsh -q "$@"; }
differences() { vrms_report vm show web1 --json | jq -r '.differences[]'; }
drift_in() { # COMMAND: the levels that status or doctor report
	{ vrms "$1" --json || [ $? = 2 ]; } | jq -r '[(.problems // .findings)[] | select(.id == "vm.drift").level] | join(" ")'
}
status_has() { [ "$(drift_in status)" = "$1" ]; }
is_uncompared() { [[ $(vrms status --json) = *vm.uncompared* ]]; }
shows() { vrms vm show web1 | matches "$1"; }
monitor_id() { configuration | sed -n '/<op .*name="monitor"/s/.* id="\([^"]*web1[^"]*\)".*/\1/p'; }
has_metric() { in_node "$(in_node node1 crmadmin --dc_lookup --quiet)" vrms metrics | matches 'vm\.drift.*error.*web1'; }

# No monitor follows the first one, so only libvirt's events can lead to a record.
set_up() {
	local node
	for node in node1 node2 node3; do
		wait_until 60 "vrmsd of $node answers" in_node "$node" vrms tune status
	done
	mkdir -p "$SAN/disk"
	cat >"$SAN/web1.xml" <<-END
		<domain type='qemu'><name>web1</name><memory unit='MiB'>32</memory><vcpu current='1'>2</vcpu>
		<os><type arch='x86_64' machine='pc'>hvm</type></os><features><acpi/></features><devices>
		<disk type='file'><driver type='qcow2' cache='none'/><source file='/srv/disk/old'/><target dev='vda'/></disk>
		</devices></domain>
	END
	qemu-img create -q -f qcow2 "$SAN/disk/old" 8M
	qemu-img create -q -f qcow2 "$SAN/disk/extra 盘" 8M
	vrms vm add /srv/web1.xml --yes --backup no --param force_stop=true --param migration_transport=tcp --prefer node2
	in_node node1 cibadmin --modify --scope resources --xml-text "<op id='$(monitor_id)' interval='1h'/>"
	in_node node1 crm_resource --wait --timeout 120s
	prints_nothing differences
}

an_edit_waits_without_an_alarm() {
	vrms vm migrate --yes web1 node1
	in_node node1 sed -i 's|>32</memory>|>48</memory>|' /etc/vrms/vm/web1.xml
	vrms vm sync web1
	vrms vm migrate --yes web1 node3
	same "differences" "memory: 32 MiB now, 48 MiB in the definition, which applies from the next start" "$(differences)"
	status_has ""
	contains "the doctor" "$(vrms doctor)" "hv_memory=32, but its definition has 48"
}

devices_are_reported_and_kept() {
	virsh attach-disk web1 "/srv/disk/extra 盘" vdb --subdriver qcow2 --cache none --alias ua-extra
	echo "<interface type='user'><model type='virtio'/></interface>" >"$SAN/card.xml"
	virsh attach-device web1 /srv/card.xml
	virsh setvcpus web1 2
	wait_until 60 "the status has an error" status_has error
	wait_until 60 "so have the metrics" has_metric
	same "the doctor's findings" "error warning warning" "$(drift_in doctor)"
	typed node1 definitions.md#keep-a-change-that-was-made-with-virsh 'vrms vm show'
	typed node1 definitions.md#keep-a-change-that-was-made-with-virsh 'vrms vm edit'
	contains "the definition" "$(in_node node1 cat /etc/vrms/vm/web1.xml)" ua-extra
	same "what still differs" memory "$(differences | cut -d: -f1)"
	wait_until 60 "the error has left" status_has ""
}

virsh_edit_is_reported() {
	in_node "$(host)" env VISUAL='sed -i s/utc/localtime/' virsh edit web1
	wait_until 60 "the status has a warning" status_has warning
	shows "virsh edit"
	vrms vm restart --yes web1
	prints_nothing differences
	contains "the disks" "$(virsh domblklist web1)" extra
}

is_defined_on() { in_node node1 grep -q "<source file=.$1./>" /etc/vrms/vm/web1.xml; } # IMAGE
# vrmsd's job cannot take a pivot into the definition until /srv/held is removed or the host dies.
hold_job() {
	in_node "$(host)" flock /run/vrms/move-disks.lock sh -c ': >/srv/held; while [ -e /srv/held ]; do sleep 0.2; done' 2>/dev/null &
	wait_until 120 "the job is held" test -e "$SAN/held"
}

a_snapshot_and_its_commit_are_kept() {
	hold_job
	virsh snapshot-create-as web1 --disk-only --no-metadata --diskspec vda,file=/srv/disk/top --diskspec vdb,snapshot=no
	vrms vm edit web1 --from-running
	virsh blockcommit web1 vda --active --pivot --wait
	wait_until 60 "the commit is recorded" test -L "$SAN/disk/top.vrms-overlay"
	contains "a restart" "$(vrms vm restart --yes web1 2>&1)" "is outdated"
	rm "$SAN/held"
	wait_until 60 "the definition follows the commit" is_defined_on /srv/disk/old
}

a_conflict_is_asked_about() {
	echo "<disk type='file'><driver type='raw' cache='none'/><source file='/srv/disk/mine'/><target dev='vdc'/></disk>" >"$SAN/disk.xml"
	truncate -s 1M "$SAN/disk/mine" "$SAN/disk/theirs"
	in_node node1 env VISUAL="sed -i '/<.devices>/e cat /srv/disk.xml'" vrms vm edit web1
	virsh attach-disk web1 /srv/disk/theirs vdc --cache none
	contains "the answer" "$(vrms vm edit web1 --from-running 2>&1 </dev/null)" "would be lost"
	vrms vm edit web1 --from-running --yes
	prints_nothing differences
}

a_pivot_outlasts_a_power_cut() {
	[ "$(host)" != node1 ] || vrms vm migrate --yes web1 node3
	hold_job
	virsh blockcopy web1 vda /srv/disk/new --format raw --wait --pivot
	wait_until 60 "the pivot is recorded" test -L "$SAN/disk/old.vrms-overlay"
	lab power off "$(host)"
	wait_until 180 "node1 refuses the old disk" shows "node1.*: .*has moved to /srv/disk/new"
	in_node node1 crm_resource --wait --timeout 120s
	prints_nothing host
	in_node node1 env VISUAL="sed -i 's|disk/old|disk/new|; 0,/qcow2/s//raw/'" vrms vm edit web1
	vrms vm start web1
	contains "the disks" "$(virsh domblklist web1)" /srv/disk/new
	contains "an edit back" "$(in_node node1 env VISUAL="sed -i 's|disk/new|disk/old|; 0,/raw/s//qcow2/'" vrms vm edit web1)" \
		"its next start would fail: the disk has moved"
}

runs_off() { [ -n "$(host)" ] && [ "$(host)" != "$1" ]; } # HOST
a_pivot_to_shared_storage_fails_over() {
	local node
	for node in node2 node3; do ! is_off "$node" || lab power on "$node"; done
	online 300
	in_node node1 env VISUAL="sed -i 's|disk/old|disk/new|; 0,/qcow2/s//raw/'" vrms vm edit web1
	[ "$(host)" != node1 ] || vrms vm migrate --yes web1 node3
	node=$(host)
	virsh blockcopy web1 vda /var/lib/libvirt/local --format raw --wait --pivot
	wait_until 60 "the pivot is recorded" test -L "$SAN/disk/new.vrms-overlay"
	wait_until 60 "vrmsd's job has looked at it" in_node "$node" test ! -e /run/vrms/move-disk-web1.json
	is_defined_on /srv/disk/new
	virsh blockcopy web1 vda /srv/disk/newest --format qcow2 --wait --pivot
	virsh qemu-monitor-command --hmp web1 'qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend "write -f -P 7 1M 4k"'
	wait_until 60 "the definition follows" is_defined_on /srv/disk/newest
	lab power off "$node"
	wait_until 180 "the VM fails over" runs_off "$node"
	contains "the disks" "$(virsh domblklist web1)" /srv/disk/newest
	qemu-io -r -U -c 'read -q -P 7 1M 4k' "$SAN/disk/newest"
}

a_missing_comparison_is_told() {
	in_node node1 crm_attribute --name maintenance-mode --update true
	in_node node1 crm_resource --wait --timeout 120s
	in_node node1 crm_resource --resource web1 --set-parameter config --parameter-value "/etc/vrms/vm/$(printf './%.0s' {1..80})web1.xml"
	wait_until 60 "the status has a note" is_uncompared
}

lab_up --vrmsd
run_case set_up "a new VM has no differences"
run_case an_edit_waits_without_an_alarm "an edit that waits is no problem, also after a migration"
run_case devices_are_reported_and_kept "devices from virsh are reported, and --from-running keeps them and the edit"
run_case virsh_edit_is_reported "virsh edit is reported"
run_case a_snapshot_and_its_commit_are_kept "the definition follows a snapshot and its commit"
run_case a_conflict_is_asked_about "--from-running asks before it overwrites an edit"
run_case a_pivot_outlasts_a_power_cut "no host starts the VM from the disk that it left before a power cut"
run_case a_pivot_to_shared_storage_fails_over "the definition follows a pivot if all hosts reach the disk, and the VM fails over"
run_case a_missing_comparison_is_told "the status says when it cannot compare"
finish
