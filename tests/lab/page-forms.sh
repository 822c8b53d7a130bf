#!/bin/bash
# An admin's ten most frequent tasks in the page of Cockpit, with the keyboard and the mouse of Chromium.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lab/helpers/cockpit.sh
. "$(dirname "$0")/helpers/cockpit.sh"
# shellcheck source=tests/lab/helpers/sshd.sh
. "$(dirname "$0")/helpers/sshd.sh"

[ -d "$VRMS_LAB_STAGE/usr/share/cockpit/vrms/novnc" ] || skip_all "the stage has no noVNC (Debian package: novnc)"
PAGE=$(dirname "$0")/../page

# New VMs learn from the first one that the lab's libvirt listens on TCP.  Only node1 has the bridge "lonely".
set_up() {
	prepare_for_page '# The VMs have policies of their own.'
	let_node1_log_in
	loose_vm old
	in_node node1 vrms vm add /srv/vm/old.xml --prefer node1 --param force_stop=true --param migration_transport=tcp
	python3 -B "$PAGE/installer.py" "$SAN/installer.iso" "$DIR/cloud.raw"
	qemu-img convert -O qcow2 "$DIR/cloud.raw" "$SAN/cloud.qcow2"
	in_node node1 ip link add lonely type bridge
}

ten_tasks() {
	python3 -B "$PAGE/tasks.py" "$PROGRAM" --lab "$LAB"
}

# Without vrmsd, node1 would answer in node3's place.
a_silent_host_is_named() {
	in_node node3 pkill -TERM -o -x vrmsd
	wait_until 60 "vrmsd of node3 has ended" has_no_process node3 -x vrmsd
	contains "the choices" "$(in_node node1 vrms vm choices)" "a host is left out: node3: "
	refused "--stdio needs --vnc" in_node node1 vrms vm console old --stdio
	refused "old has no screen with VNC" in_node node1 vrms vm console old --vnc --stdio
}

lab_up --nodes 3 --vrmsd --token 10000
run_case set_up "one VM, an installer's CD, a cloud image, and ssh between the hosts"
run_case ten_tasks "the forms create, change, restore and remove VMs, and the screen follows a migration"
run_case a_silent_host_is_named "the commands behind the page say what they cannot see"
finish
