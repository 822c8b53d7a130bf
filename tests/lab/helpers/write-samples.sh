#!/bin/bash
# write-samples.sh COMMIT - lets three hosts with that release write the directory COMMIT of
# tests/cli/releases.tar.xz.  Run it as a lab test is run by hand; the result is in ./COMMIT.
#
# A VM is backed up twice and migrated.  Then its host loses power, and another host stops vrmsd.
# The files *.json and *.txt have what the release's own programs have read from the samples, and
# *.sum has the checksum of what was written to the disk vdb.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/helpers/backup-vm.sh
. "$(dirname "$0")/backup-vm.sh"

release=$("$(dirname "$0")/build-release.sh" "${1:?names no commit}") || exit
samples=$PWD/$1

set_up() {
	mkdir "$samples"
	lab vm add bk
	wait_until 90 "bk runs" vm_is bk "" Started
	add_data_disk
	in_node node1 crm_resource --restart --resource bk
	in_node node1 crm_resource --ban --resource bk --node node3
	in_node node1 crm_resource --wait
}

repositories() {
	local kind number options host
	host=$(vm_node bk)
	(umask 077 && echo "the key of a sample, which protects nothing" >"$SAN/key")
	for kind in plain encrypted; do
		options=(--repository "/srv/$kind")
		[ "$kind" = plain ] || options+=(--key-file /srv/key)
		# shellcheck disable=SC2046 # one word or none
		backup init "${options[@]}" --block-size 4K $([ "$kind" = plain ] || echo --encrypt)
		for number in 1 2; do
			change "write -P $((RANDOM % 255 + 1)) $((RANDOM % 200))M 8k"
			backup take bk "${options[@]}"
			backup show "bk@$number" "${options[@]}" --json >"$samples/$kind.$number.json"
			cksum <"$SAN/expected" >"$samples/$kind.$number.sum"
		done
		rm "$SAN/$kind/reserve" # a MiB of random bytes, which the next writer makes again
		cp -a "$SAN/$kind" "$SAN/key" "$samples"
	done
}

journals_and_area() {
	local before node
	in_node node1 crm_resource --move --resource bk --node node3 --force
	wait_until 90 "bk runs on node3" vm_is bk node3 Started
	in_node node1 crm_resource --clear --resource bk
	in_node node1 crm_resource --wait
	before=$(boots bk)
	lab power off node3
	wait_until 120 "bk runs again" booted_beyond bk "$before"
	in_node node2 kill "$(in_node node2 pgrep -ox vrmsd)"
	wait_until 60 "vrmsd has stopped" grep -q '"event":"stop"' "$DIR/nodes/node2/var/log/vrms/journal.jsonl"
	lab power off node1
	for node in node1 node2 node3; do
		cp "$DIR/nodes/$node/var/log/vrms/journal.jsonl" "$samples/$node.jsonl"
	done
	cp "$SAN/beat/area" "$samples"
	env -C "$samples" "$release/usr/bin/vrms" san show area >"$samples/area.txt"
}

stock=() # The samples begin with a cluster that no setup has touched.
lab_up --vrmsd --stage-of="node"{1,2,3}"=$release"
run_case set_up "a VM with a qcow2 disk runs"
run_case repositories "it is backed up into two repositories"
run_case journals_and_area "its host dies"
finish
