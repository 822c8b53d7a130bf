#!/bin/bash
# cluster-create.sh - vrms cluster create and fence add lead from hosts as Debian leaves them to a protected VM.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

conf_of() { echo "$DIR/nodes/$1/etc/corosync/corosync.conf"; }
fake_virsh() { printf '#!/bin/sh\n%s\n' "$1" >"$SAN/virsh" && chmod +x "$SAN/virsh"; }
CREATE=(cluster create vms node1 node2 --link1 %h-net1 --token 10s --beats /srv/beats --backups /srv/backups)

# Debian's packages start a cluster in which every host is called node1.
set_up() {
	local node
	reinstall_all node1 node2
	for node in node1 node2; do
		cat >"$(conf_of "$node")" <<END
totem {
	version: 2
	cluster_name: debian
}
quorum {
	provider: corosync_votequorum
}
nodelist {
	node {
		name: node1
		nodeid: 1
		ring0_addr: 127.0.0.1
	}
}
END
		in_node "$node" sh -c 'echo "{\"verb\": \"start\"}" | vrms answer member'
	done
	wait_until 120 "node2 has a cluster of its own" in_node node2 cibadmin --query
}

# shellcheck disable=SC2016 # scripts for the node
bad_requests_change_nothing() {
	local before
	before=$(cat "$(conf_of node2)")
	refused "ssh root@node9" vrms cluster create vms node1 node9 --link0 10.77.0.1,10.77.0.9 --yes
	refused "node1 does not have the address 10.77.1.2" vrms cluster create vms node1 node2 --link1 10.77.1.2,10.77.1.1 --yes
	contains "a name that leads to another host" "$(in_node node1 env VRMS_SSH='sh -c "vrms answer member"' \
		vrms "${CREATE[@]}" --yes 2>&1)" "reaches a machine with the host name node1"
	fake_virsh 'echo "<uuid>11111111-1111-1111-1111-111111111111</uuid>"; echo node1'
	in_node node2 mount --bind /srv/virsh /usr/bin/virsh
	refused "node2 and node1 have the same UUID" vrms "${CREATE[@]}" --yes
	fake_virsh '[ -n "$SSH_AUTH_SOCK" ] && echo "<uuid>$2</uuid>" && echo node1'
	contains "a login that needs ssh-agent" "$(in_node node2 env SSH_AUTH_SOCK=/run/agent \
		vrms "${CREATE[@]}" --dry-run 2>&1)" "without ssh-agent"
	fake_virsh 'echo "<uuid>$2</uuid>"; echo localhost'
	vrms "${CREATE[@]}" --dry-run
	sed -i 's/^migration_host/#&/' "$DIR/nodes/node1/etc/libvirt/qemu.conf"
	refused "'localhost', for which node2 finds no address" vrms "${CREATE[@]}" --yes
	in_node node2 mount --bind /bin/false /usr/bin/virsh
	refused "node2: qemu+tcp://node1/system" vrms "${CREATE[@]}" --yes
	in_node node2 sh -c 'umount /usr/bin/virsh && umount /usr/bin/virsh'
	cp /bin/sleep "$SAN/pacemaker-remoted"
	in_node node2 sh -c '/srv/pacemaker-remoted 600 >/dev/null 2>&1 & echo $! >/run/remote.pid'
	refused "node2 runs pacemaker_remote" vrms "${CREATE[@]}" --yes
	in_node node2 sh -c 'kill "$(cat /run/remote.pid)"; touch /run/libvirt/qemu/old.pid'
	contains "a VM outside the cluster" "$(vrms "${CREATE[@]}" --dry-run)" "node2 runs old. "
	in_node node2 rm /run/libvirt/qemu/old.pid
	refused "--yes" vrms "${CREATE[@]}"
	contains "the plan on node2" "$(in_node node2 vrms "${CREATE[@]}" --dry-run)" "node2: 10.77.0.2 and 10.77.1.2"
	same "corosync.conf" "$before" "$(cat "$(conf_of node2)")"
}

a_second_run_finishes_after_a_failure() {
	refused "step 4 has failed" vrms cluster create vms node1 node2 --beats /root/unshared --backups /root/backups --yes
	refused "has put node1 into a cluster with node2" vrms cluster create vms node1 node9 --link0 10.77.0.1,10.77.0.9 --yes
	vrms "${CREATE[@]}" --yes
	contains "the votes" "$(in_node node2 corosync-quorumtool -s)" "2Node Quorate"
	contains "the cipher" "$(in_node node2 corosync-cmapctl -g totem.crypto_cipher)" aes256
	contains "the token" "$(in_node node2 corosync-cmapctl -g runtime.config.totem.token)" 10000
	contains "the links" "$(in_node node2 corosync-cfgtool -s)" 10.77.1.2
	same "the mode of the key" 400 "$(stat -c %a "$DIR/nodes/node2/etc/corosync/authkey")"
	contains "the heartbeats" "$(vrms san show /srv/beats)" node2
	contains "backup.conf" "$(cat "$DIR/nodes/node2/etc/vrms/backup.conf")" /srv/backups
}

# The host's libvirt accepts no connection for six seconds after the next attempt.
delay_next_login() { # HOST
	in_node "$1" nft -f - <<-END
		table ip slow {
			set seen { type ipv4_addr; flags dynamic; }
			set delayed { type ipv4_addr; flags dynamic, timeout; timeout 6s; }
			chain in {
				type filter hook input priority 0
				tcp dport 16509 tcp flags syn ip saddr != @seen add @seen { ip saddr } add @delayed { ip saddr }
				tcp dport 16509 tcp flags syn ip saddr @delayed drop
			}
		}
	END
}

a_vm_starts_only_with_fence_devices() {
	local node domain="<domain type='test'><name>%s</name><memory>8192</memory><os><type>hvm</type></os></domain>"
	local add=(vm add web1 --memory 64M --disk /srv/web1.qcow2 --yes)
	qemu-img create -q -f qcow2 "$SAN/web1.qcow2" 1M
	refused "no fence device" vrms "${add[@]}"
	echo "<node>${domain/\%s/node1}${domain/\%s/node2}</node>" >"$SAN/outer.xml"
	contains "the question" "$(in_node node1 python3 - y vrms fence add libvirt node1 node2 --address test:///srv/outer.xml \
		<"$(dirname "$0")/helpers/terminal.py")" "These steps change the cluster. Go on?"
	for node in node1 node2; do
		contains "the levels" "$(in_node node1 cibadmin --query --scope fencing-topology)" \
			"devices=\"vrms-setup-verdict1-fence-libvirt-$node,fence-libvirt-$node\""
	done
	delay_next_login node2
	vrms "${add[@]}"
	same "the transport after a slow login" tcp "$(in_node node1 crm_resource --resource web1 --get-parameter migration_transport)"
	wait_until 120 "the VM is protected" is_protected
	refused "in use already" vrms "${CREATE[@]}" --yes
	refused "another cluster" vrms cluster create other node1 node2 --yes
}
is_protected() { vrms status | matches '1 VM runs, survives the loss of'; }

lab_up -n 2
run_case set_up "two hosts run clusters of their own"
run_case bad_requests_change_nothing "bad requests and a dry run change nothing"
run_case a_second_run_finishes_after_a_failure "the cluster is created, by a second run after a failure"
run_case a_vm_starts_only_with_fence_devices "a VM starts only when the hosts have fence devices, and is then protected"
finish
