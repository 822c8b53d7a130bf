#!/bin/bash
# rbd.sh - what the README's limits say about a VM on Ceph RBD.  A real Ceph runs on node1.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

command -v ceph-mon >/dev/null || skip_all "ceph-mon not found (Debian packages: ceph-mon ceph-osd)"
CONF=/srv/ceph/ceph.conf
IMAGE=rbd:vms/web:conf=$CONF
vm() { in_node node1 vrms vm "$@"; }
has_booted() { # COUNT
	in_node node1 qemu-img convert -U -f raw "$IMAGE" /srv/disk/copy.raw && [ "$(boots copy)" = "$1" ]
}

start_ceph() {
	cp "$(dirname "$0")/../cli/s3_lib.sh" "$SAN"
	in_node node1 setsid sh -ec '. /srv/s3_lib.sh; s3_dir=/srv/ceph; s3_start_ceph 10.77.1.1 3300'
	in_node node1 ceph -c "$CONF" osd pool create vms
}

set_up() {
	local node
	start_ceph
	for node in node1 node2 node3; do
		wait_until 60 "vrmsd of $node answers" in_node "$node" vrms tune status
		in_node "$node" sh -c 'echo "repository = /srv/backup" >/etc/vrms/backup.conf'
	done
	in_node node1 vrms backup init --repository /srv/backup
	loose_vm web
	in_node node1 qemu-img convert -f raw /srv/disk/web.raw "$IMAGE"
	sed -Ei "s|<disk type=.file.|<disk type='network'|
		s|<source file=./srv/disk/web.raw./>|<source protocol='rbd' name='vms/web'><config file='$CONF'/></source>|" "$SAN/vm/web.xml"
	vm add /srv/vm/web.xml --only node2,node3 --prefer node2 --param migration_transport=tcp --param force_stop=true --yes
	wait_until 120 "the guest writes to Ceph" has_booted 1
}

moves() {
	vm migrate web node3
	has_booted 1
	lab power off node3
	wait_until 180 "the guest has booted again" has_booted 2
	in_node node1 crm_resource --wait --timeout 120s
}

backups() {
	local words
	vm backup web
	in_node node1 vrms backup export web@1 --output /srv/saved
	qemu-img convert "$SAN"/saved/*.qcow2 "$SAN/disk/saved.raw"
	has_booted "$(boots saved)"
	vm stop web --force --yes
	for words in "backup web" "restore web web@1 --yes" "clone web twin --yes"; do
		# shellcheck disable=SC2086 # These are several words.
		! vm $words || fail "\"vrms vm $words\" works, and the README says that it does not"
	done
}

lab_up -n 3 --vrmsd --token 5000
run_case set_up "a VM runs on RBD"
run_case moves "it migrates and fails over"
run_case backups "it is backed up while it runs, and its restore point can be exported"
finish
