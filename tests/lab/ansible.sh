#!/bin/bash
# The playbook of doc/ansible.md sets three hosts up and creates ten VMs, over ssh.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # These lines are for other shells.
# shellcheck source=tests/lab/helpers/manual-lib.sh
. "$(dirname "$0")/helpers/manual-lib.sh"
# shellcheck source=tests/lab/helpers/sshd.sh
. "$(dirname "$0")/helpers/sshd.sh"

command -v ansible-playbook >/dev/null || skip_all "ansible-playbook not found (Debian package: ansible-core)"
HOME1=$DIR/nodes/node1/root

# Prints the fence of that language.
fence_of() { sed -n "/^ *\`\`\`$1\$/,/^ *\`\`\`\$/{/\`\`\`/d; s/^   //; p}" "$TOP/doc/ansible.md"; }

# The lab's guests are emulated and small, and its libvirt listens on TCP.
set_up() {
	let_node1_log_in
	printf '%s\n' '[kvm]' node1 node2 node3 '[kvm:vars]' ansible_ssh_transfer_method=piped ansible_pipelining=true \
		ansible_python_interpreter=/usr/bin/python3 >"$HOME1/hosts"
	fence_of yaml | sed 's/memory: [0-9]*/memory: 32/; s/disk: [0-9]*G/disk: 8M/; s/vm apply /&--param migration_transport=tcp /' \
		>"$HOME1/vrms.yml"
	fence_of xml | sed "s/type='kvm'/type='qemu'/" >"$HOME1/vm.xml.j2"
}

recap() { sed -n 's/^\(node.\) *: .* changed=\([0-9]*\) .* failed=\([0-9]*\).*/\1 \2 \3/p' "$DIR/said" | xargs; }

first_run() {
	typed node1 ansible.md 'ansible-playbook' 1
	same "the VMs that run" 10 "$(vrms_report status --json | jq '[.vms[] | select(.state == "running")] | length')"
	same "the hosts that are left" '[]' "$(vrms setup --yes --json | jq -c .left)"
}

nothing_changes() {
	typed node1 ansible.md 'ansible-playbook' 1
	same "the second run" "node1 0 0 node2 0 0 node3 0 0" "$(recap)"
	typed node1 ansible.md 'ansible-playbook -i hosts vrms.yml --check'
	same "the check" "node1 0 0 node2 0 0 node3 0 0" "$(recap)"
}

check_sees_a_change() {
	local before
	sed -i '/name: db1/s/memory: 32/memory: 48/' "$HOME1/vrms.yml"
	before=$(<"$DIR/nodes/node2/etc/vrms/vm/db1.xml")
	typed node1 ansible.md 'ansible-playbook -i hosts vrms.yml --check'
	same "the check" "node1 1 0 node2 0 0 node3 0 0" "$(recap)"
	same "the definition" "$before" "$(<"$DIR/nodes/node2/etc/vrms/vm/db1.xml")"
}

lab_up --no-sizes --token 10000
run_case set_up "the hosts accept ssh"
run_case first_run "the playbook sets all hosts up at once, and creates ten VMs"
run_case nothing_changes "its second run and --check report no change"
run_case check_sees_a_change "--check reports a changed VM, and changes nothing"
finish
