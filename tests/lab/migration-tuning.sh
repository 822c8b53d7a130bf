#!/bin/bash
# migration-tuning.sh - the cluster's options reach QEMU, and a busy Linux guest migrates with the defaults.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

REST_LIMIT_S=120

downtime() { in_node "$1" virsh -q migrate-getmaxdowntime busy; }
has_longer_downtime() { [ "$(downtime node1)" -gt 300 ]; }
has_streams() { [ "$(in_node "$1" ss -Htn state established dst 10.77.1.0/24 | wc -l)" = "$2" ]; } # NODE COUNT
set_options() { in_node node1 crm_attribute --set-name vrms-options --name vrms-migrate-options --update="$1"; }

make_certificates() {
	mkdir "$SAN/pki"
	cd "$SAN/pki" || exit
	local role new=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes)
	"${new[@]}" -subj /CN=ca -keyout ca-key.pem -out ca-cert.pem
	for role in server client; do
		"${new[@]}" -subj /CN="$role" -keyout "$role"-key.pem -out "$role"-cert.pem -CA ca-cert.pem -CAkey ca-key.pem \
			-addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:node1-net1,DNS:node2-net1
	done
}

set_up() {
	local node
	(make_certificates)
	for node in node1 node2; do
		sed -i 's|^migration_address.*|migrate_tls_x509_cert_dir = "/srv/pki"|' "$DIR/nodes/$node/etc/libvirt/qemu.conf"
		in_node "$node" kill "$(libvirtd_pid "$node")"
		start_libvirtd "$node"
	done
	chown -R libvirt-qemu "$SAN/pki"
}

cluster_options() {
	local from to said
	lab vm add vm1
	wait_until 90 "vm1 runs" booted_beyond vm1 0
	in_node node1 crm_attribute --type rsc_defaults --name resource-stickiness --update 1000
	set_options --tsl
	at_rest
	from=$(vm_node vm1) to=$(node_of_others "$from")
	said=$(in_node node1 vrms vm migrate vm1 "$to" 2>&1) && fail "a wrong option is accepted"
	contains "the refusal" "$said" 'property vrms-migrate-options: "--tsl"'

	set_options '--migrateuri tcp://%n-net1 --tls --parallel-connections 4'
	at_rest
	in_node "$from" tc qdisc replace dev eth1 root tbf rate 400kbit burst 16kb latency 1s
	in_node node1 vrms vm migrate vm1 "$to" &
	wait_until 90 "the main connection and four more use the second network" has_streams "$from" 5
	said=$(in_node "$from" virsh qemu-monitor-command vm1 query-migrate-parameters)
	contains "QEMU's parameters" "$said" '"tls-creds":"objlibvirt_migrate_tls0"'
	in_node "$from" tc qdisc delete dev eth1 root
	wait $!
	same "the host of vm1" "$to" "$(vm_node vm1)"
	same "boots of vm1" 1 "$(boots vm1)"
	lab vm remove vm1
}

# The guest rewrites 24 MiB without a rest.  The link needs three seconds for them, which is more than
# the longest pause.
start_busy_guest() {
	local work='yes | head -c 24576000 >/a; while :; do dd if=/a of=/a bs=1M conv=notrunc 2>/b; done \&amp; exec /init'
	loose_vm busy --guest linux --memory 160
	sed -i "s#</cmdline># no_timer_check rdinit=/bin/sh -- -c \"mknod /dev/null c 1 3; $work\"&#" "$SAN/vm/busy.xml"
	agent node1 start busy 90000
	expect start 0
	wait_until 300 "the guest has booted" counts busy 1
	in_node node1 tc qdisc replace dev eth1 root tbf rate 64mbit burst 256kb latency 20ms
}

migrate_busy() { # EXIT_CODE PARAM=VALUE...
	agent node1 migrate_to busy 86400000 CRM_meta_migrate_target=node2 migrateuri=%n-net1 "${@:2}"
	say "migrate_to took $(seconds "$took")"
	expect migrate_to "$1"
}

busy_guest() {
	start_busy_guest
	migrate_busy 1 migration_auto_converge=false migration_downtime=300
	contains "the failure without help" "$words" "the guest changes its memory faster than it is copied"

	migrate_busy 1 &
	wait_until 180 "the pause grows" has_longer_downtime
	in_node node1 virsh domjobabort busy
	wait $!
	same "the pause after an abort" 300 "$(downtime node1)"

	migrate_busy 0
	same "the pause on the target" 300 "$(downtime node2)"
	wait_until 60 "the guest counts on" counts busy "$(ticks busy)"
	same "boots of the guest" 1 "$(boots busy)"
}

lab_up --nodes 2
run_case set_up "the hosts have certificates for migrations"
run_case cluster_options "one setting chooses the network, TLS and parallel connections, and restarts nothing"
run_case busy_guest "a guest that outruns the link stalls without help, and migrates with the defaults"
finish
