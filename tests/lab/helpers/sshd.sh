# sshd.sh - gives the three hosts of a lab a real ssh server.  Source it after lib.sh.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash

for pair in dropbear:dropbear-bin ssh:openssh-client; do
	command -v "${pair%:*}" >/dev/null || skip_all "${pair%:*} not found (Debian package: ${pair#*:})"
done

let_node1_log_in() {
	local host keys=$DIR/nodes/node1/root/.ssh
	mkdir -p "$keys"
	ssh-keygen -q -t ed25519 -N '' -f "$keys/id_ed25519"
	printf '%s\n' 'StrictHostKeyChecking accept-new' 'BatchMode yes' >"$keys/config"
	for host in node1 node2 node3; do
		install -D -m 600 "$keys/id_ed25519.pub" "$DIR/nodes/$host/root/.ssh/authorized_keys"
		in_node "$host" sh -ec 'dropbearkey -t ed25519 -f /root/host-key >/dev/null 2>&1
			setsid dropbear -s -r /root/host-key -P /root/dropbear.pid </dev/null >/dev/null 2>&1'
	done
}
