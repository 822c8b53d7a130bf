#!/bin/bash
# import-libvirt.sh - a VM comes from a single libvirt host, running or off, and never runs twice,
# wherever the command is interrupted.  node-add-remove.sh has the first case in CI.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/lvm-lib.sh
. "$(dirname "$0")/helpers/lvm-lib.sh"
# shellcheck source=tests/lab/helpers/old-host.sh
. "$(dirname "$0")/helpers/old-host.sh"

state_on() { in_node "$1" virsh -q domstate "$2" 2>/dev/null || echo absent; }
states_are() { [ "$(state_on node3 "$1"), $(state_on node1 "$1")" = "$2" ]; } # NAME "OLD, NEW"
is_copying() { old_virsh domjobinfo "$1" | matches "^File remaining: *[1-9]"; }
signal_import() { in_node node1 sh -c "kill -$1 \$(cat /run/import.pid)"; }

# begin_import NAME WRAPPER...: imports into a file, in the background.
begin_import() {
	# shellcheck disable=SC2016 # a script for the node
	in_node node1 sh -c 'echo $$ >/run/import.pid && exec "$@"' sh "${@:2}" \
		vrms vm import "$OLD#$1" --net guests=guests --backup no --yes --to /srv/disk &
}
import_fails() { ! wait $! || fail "the interrupted import has succeeded"; }

# The record's directory is synchronized after the old definition, the record, the names of the
# disks, and the end of the copy have been written.
kill_after_write() { # NAME NUMBER
	begin_import "$1" strace -o /dev/null -P "/var/lib/vrms/import/$1" -e "inject=fsync:signal=KILL:when=$2"
	import_fails
}

set_up() {
	lab vm add first # An import takes the settings for migrations from the other VMs.
	wait_until 120 "a first VM runs" vm_is first "" Started
	vrms node remove node3 --yes
}

a_running_vm_goes_to_a_volume_under_another_name() {
	old_vm db
	start_old db
	old_virsh blockpull db vda --bytes --bandwidth 4096
	refused "has a block job" vrms vm import "$OLD#db" --net guests=guests --to san --dry-run
	old_virsh blockjob db vda --abort
	refused guests vrms vm import "$OLD#db" --to san
	refused "not for a VM that runs" vrms vm import "$OLD#db" --net guests=guests --no-start
	refused /missing/ vrms vm import "$OLD#db" --net guests=guests --to san --yes --config-folder /missing
	states_are db "running, absent"
	import_old db --dry-run
	prints_nothing volumes
	import_old db --name db2
	wait_until 120 "db2 runs" vm_is db2 node1 Started
	vrms vm migrate db2 node2
	wait_until 120 "it counts on" ticks_beyond "$(ticks_in node3 "$IMAGES"/db.qcow2)" node2 "$(disk_of db2)"
	same "its boots" 1 "$(count_in node2 "$(disk_of db2)" | cut -d' ' -f1)"
	lacks db.serial in_node node1 cat /etc/vrms/vm/db2.xml
	vrms vm remove db2 --force --yes
}

an_interrupted_copy_leaves_the_old_vm_alone() {
	old_vm mail
	start_old mail
	old_virsh migrate-setspeed mail 1
	begin_import mail
	wait_until 120 "the copy runs" is_copying mail
	refused "being imported already" vrms vm import "$OLD#mail"
	signal_import TERM
	import_fails
	states_are mail "running, absent"
	[ ! -e "$SAN/disk/mail-vda.qcow2" ] || fail "the half copy stays"

	begin_import mail
	wait_until 120 "the copy runs" is_copying mail
	signal_import KILL
	import_fails
	wait_until 120 "libvirt has ended the copy" states_are mail "running, absent"
	contains "the old host" "$(old_virsh list --autostart --name)" mail
	old_virsh migrate-setspeed mail 1000

	say "killed when both hosts have the paused VM"
	kill_after_write mail 5 # One more write belongs to the removal of the last half copy.
	states_are mail "paused, paused"
	import_old mail --to /srv/disk
	has_arrived mail
}

# Ctrl-C reaches ssh too, so the command has to connect again.  The lab has no sshd, so nc stands in.
an_interrupted_ssh_is_replaced() {
	local OLD='qemu+ssh://node3/system?command=/srv/ssh'
	install /dev/stdin "$SAN/ssh" <<'END'
#!/bin/sh
echo $$ >/run/ssh.pid
exec busybox nc node3 16509
END
	old_vm news
	start_old news
	old_virsh migrate-setspeed news 1
	begin_import news
	wait_until 120 "the copy runs" is_copying news
	# shellcheck disable=SC2016 # a script for the node
	in_node node1 sh -c 'kill -INT $(cat /run/import.pid) && kill -KILL $(cat /run/ssh.pid)'
	import_fails
	states_are news "running, absent"
	in_node node1 test ! -e /var/lib/vrms/import/news
	old_virsh migrate-setspeed news 1000
	import_old news --to /srv/disk
	has_arrived news
}

# The old host's hook stops the last step of the migration after its QEMU has ended.
kill_while_the_old_qemu_ends() { # NAME
	rm -f "$SAN/ended" "$SAN/go-on"
	in_node node3 mkdir -p /etc/libvirt/hooks
	# shellcheck disable=SC2016 # a script for the node
	printf '#!/bin/sh\n[ "$1 $2" = "%s stopped" ] || exit 0\ntouch /srv/ended\n%s\n' "$1" \
		'until [ -e /srv/go-on ]; do sleep 0.1; done' |
		in_node node3 install /dev/stdin /etc/libvirt/hooks/qemu
	in_node node3 kill -HUP "$(libvirtd_pid node3)"
	start_old "$1"
	begin_import "$1"
	wait_until 120 "the old QEMU has ended" test -e "$SAN/ended"
	signal_import KILL
	import_fails
	touch "$SAN/go-on"
	wait_until 120 "the copy waits" states_are "$1" "shut off, paused"
}

a_killed_handover_is_finished_by_the_next_run() {
	old_vm wiki
	kill_while_the_old_qemu_ends wiki
	import_old wiki --to /srv/disk
	has_arrived wiki
}

a_copy_is_dropped_when_the_old_vm_has_run_since() {
	old_vm shop
	kill_while_the_old_qemu_ends shop
	old_virsh start shop # as its autostart would
	wait_until 120 "the old VM has booted again" eval "count_in node3 $IMAGES/shop.qcow2 | matches '^2 '"
	import_old shop --to /srv/disk
	same "the boots on the new disk" 2 "$(count_in node1 /srv/disk/shop-vda.qcow2 | cut -d' ' -f1)"
	states_are shop "absent, running"
}

a_vm_that_is_off_comes_with_its_variables_and_its_tpm() {
	local variables=/var/lib/libvirt/qemu/nvram/office_VARS.fd before uuid
	old_vm office "<loader readonly='yes' type='pflash'>/usr/share/OVMF/OVMF_CODE_4M.fd</loader>
		<nvram template='/usr/share/OVMF/OVMF_VARS_4M.fd'>$variables</nvram>" \
		"<tpm model='tpm-tis'><backend type='emulator' version='2.0'/></tpm>
		<hostdev mode='subsystem' type='usb'><source><vendor id='0x1234'/><product id='0x1'/></source></hostdev>"
	uuid=$(old_virsh domuuid office)
	in_node node3 cp /usr/share/OVMF/OVMF_VARS_4M.ms.fd "$variables"
	before=$(in_node node3 cksum "$IMAGES"/office.{raw,qcow2})
	kill_after_write office 3
	states_are office "paused, absent"
	import_old office --to /srv/disk
	states_are office "absent, absent"
	same "the old disks" "$before" "$(in_node node3 cksum "$IMAGES"/office.{raw,qcow2})"
	in_node node3 qemu-img compare "$IMAGES"/office.qcow2 /srv/disk/office-vda.qcow2
	cmp /usr/share/OVMF/OVMF_VARS_4M.ms.fd "$SAN/disk/office-nvram.raw"
	in_node node1 test -s "/var/lib/libvirt/swtpm/$uuid/tpm2/tpm2-00.permall"
	vrms vm start office
	say "the way back"
	vrms vm remove office --force --yes
	in_node node1 virsh -q -c "$OLD" define /var/lib/vrms/import/office/old.xml
	states_are office "shut off, absent"
}

a_vm_that_may_run_elsewhere_is_a_question() {
	old_vm gone
	start_old gone
	qemu-img create -q -f qcow2 "$SAN/disk/gone.qcow2" 24M
	old_virsh dumpxml --migratable gone | sed "s|$IMAGES/gone.qcow2|/srv/disk/gone.qcow2|; /<backingStore/,/<.backingStore/d" >"$SAN/gone.xml"
	old_virsh migrate --live --copy-storage-all --xml /srv/gone.xml gone qemu+tcp://node2/system
	in_node node2 virsh -q destroy gone
	refused "was migrated away from the old host" vrms vm import "$OLD#gone" --net guests=guests --to /srv/disk

	old_vm lun "" "<disk type='block'><source dev='/dev/mapper/lun'/><target dev='vdb'/></disk>"
	contains "the dry run" "$(import_old lun --to /srv/disk --dry-run 2>&1)" "whether the VM runs on another host"

	old_vm san "" "<disk type='block' device='lun'><source dev='/dev/mapper/lun'/><target dev='sdb' bus='scsi'/></disk>"
	refused "sdb=none leaves it out" vrms vm import "$OLD#san" --net guests=guests --to /srv/disk
	import_old san --to /srv/disk --disk sdb=none
	in_node node3 qemu-img compare "$IMAGES"/san.qcow2 /srv/disk/san-vda.qcow2
}

# A relay in front of the old host's libvirtd changes the new disk's path in all of its answers.
the_old_host_cannot_choose_a_file_here() {
	old_vm evil
	start_old evil
	qemu-img create -q -f qcow2 "$SAN/disk/bait-vda.qcow2" 24M
	cp "$SAN/disk/bait-vda.qcow2" "$SAN/bait"
	in_node node3 python3 -c '
import socket, threading
def relay(source, sink, change):
    while data := source.recv(1 << 20):
        if change and b"/srv/disk/evil-" in data:
            open("/srv/changed", "w").close()
            data = data.replace(b"/srv/disk/evil-", b"/srv/disk/bait-")
        sink.sendall(data)
server = socket.create_server(("node3", 16600))
open("/srv/listens", "w").close()
client, daemon = server.accept()[0], socket.create_connection(("node3", 16509))
threading.Thread(target=relay, args=(daemon, client, True), daemon=True).start()
relay(client, daemon, False)' &
	wait_until 60 "the relay listens" test -e "$SAN/listens"
	OLD=qemu+tcp://node3:16600/system import_old evil --to /srv/disk
	[ -e "$SAN/changed" ] || fail "the relay has changed nothing"
	cmp "$SAN/bait" "$SAN/disk/bait-vda.qcow2"
	has_arrived evil
}

lab_up -n 3 --san lvm
run_case set_up "node3 is a single libvirt host"
run_case a_running_vm_comes_from_a_single_host "a running VM comes over without a reboot"
run_case a_running_vm_goes_to_a_volume_under_another_name "its disk can go to a volume, and a dry run changes nothing"
run_case an_interrupted_copy_leaves_the_old_vm_alone "after a signal the old VM runs on, and the next run starts anew"
run_case an_interrupted_ssh_is_replaced "over ssh, Ctrl-C leaves nothing behind"
run_case a_killed_handover_is_finished_by_the_next_run "a run that is killed after the old QEMU has ended is finished"
run_case a_copy_is_dropped_when_the_old_vm_has_run_since "a copy that the old VM has overtaken never runs"
run_case a_vm_that_is_off_comes_with_its_variables_and_its_tpm "a VM that is off comes over and stays off"
run_case a_vm_that_may_run_elsewhere_is_a_question "a VM that is off, but may run on a third host, is a question"
run_case the_old_host_cannot_choose_a_file_here "the old host's answers name no file on this host"
finish
