#!/bin/bash
# sick-hosts.sh - how soon the status reports a sick host, and a VM leaves a sick or dead one, as a share of the limit for each time.
# usage: sick-hosts.sh [--json]
#        (set by "make bench": VRMS_LAB_STAGE)
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lab/lib.sh"

case $* in
'' | --json) ;;
*) sed -n 's/^# usage: /usage: /p' "$0" >&2; exit 2 ;;
esac
results=$(mktemp)
trap 'rm -f "$results"; take_down >&2' EXIT

has_error() { vrms status --json | jq -e 'any(.problems[]; .id == "host.sick" and .level == "error")'; }
is_well() { vrms status --json | jq -e 'all(.problems[]; .id | test("^(host\\.(sick|recovering)|plan\\.(stale|unwritten))") | not)'; }
is_probed() { in_node "$1" vrms answer needs <<<'{}' | jq -e '.answer.views | length > 0 and all(.[]; .state == 4)'; }
is_arriving() { in_node node1 pgrep -f guest=web, || in_node node3 pgrep -f guest=web,; }

# The VM is on node2 before each fault.
prepare() {
	local node
	lab storage well
	lab power on node2
	online 180
	for node in node1 node2 node3; do
		wait_until 180 "$node is probed" is_probed $node
	done
	at_rest
	[ "$(vm_node web)" = node2 ] || vrms vm migrate --yes web node2
	vrms plan --apply
	wait_until 180 "all is well" is_well
	at_rest
	boot=$(boots web) began_ms=$(now_ms)
}
measure() { # WHAT LIMIT-MS COMMAND...
	wait_until 400 "$1" "${@:3}"
	took_ms=$(($(now_ms) - began_ms))
	jq -nc --arg what "$1" --argjson ms $took_ms --argjson limit_ms "$2" '{$what, $ms, $limit_ms, ratio: ($ms / $limit_ms)}' >>"$results"
}

# The limit of the second fail-over is the time of the first.
beside_a_sick_host() {
	local next
	prepare
	lab power off node2
	measure "crash: the guest boots elsewhere" 60000 booted_beyond web "$boot"
	prepare
	next=$(vrms status --json | jq -er '.vms[0].next_host')
	in_node "$next" pkill -STOP -x libvirtd
	sleep 15
	began_ms=$(now_ms)
	lab power off node2
	measure "the same while the next host's libvirtd hangs" $took_ms booted_beyond web "$boot"
	in_node "$next" pkill -CONT -x libvirtd
}

run_all() (
	set -e
	lab vm add web --files-only
	vrms vm add web --yes --memory 32M --disk /srv/disk/web.raw --net guests --virt-type qemu --backup no
	wait_until 120 "web runs" booted_beyond web 0
	beside_a_sick_host
	for fault in hang fail; do
		prepare
		lab storage $fault node2
		measure "storage ${fault}s: the status has an error" 15000 has_error
		measure "storage ${fault}s: the guest boots elsewhere" 150000 booted_beyond web "$boot"
	done
	prepare
	lab unplug node2 guests
	measure "no uplink: the status has an error" 15000 has_error
	measure "no uplink: the migration begins" 30000 is_arriving
)

# The lab's own device for the SAN is the first level, whereas the manual makes it the last one.
power_cut() (
	set -e
	luns=$(in_node node1 crm_resource --resource san --get-parameter luns)
	in_node node1 cibadmin --delete-all --force --xpath '//fencing-level | //primitive[@id="san"]'
	at_rest
	for node in node1 node2 node3; do in_node $node vrms setup --yes --beats /srv/beats; done
	vrms fence add san "$luns" --yes
	lab vm add web --on node2 --on node1 --on node3
	wait_until 120 "web runs" booted_beyond web 0
	at_rest
	host=$(vm_node web) boot=$(boots web) began_ms=$(now_ms)
	lab unplug "$host" power
	measure "power cut: the guest boots elsewhere" 60000 booted_beyond web "$boot"
)

[ -w /dev/fuse ] || skip_all "the kernel has no FUSE"
lab_up --stock --san fuse --vrmsd --no-sizes >&2
for node in node1 node2 node3; do in_node $node vrms tune no >&2; done # A site has no short token by default.
run_all >&2
status=$?
lab_up --stock --san iscsi --no-sizes >&2
power_cut >&2
status=$((status | $?))
if [ $# = 1 ]; then
	jq -s . "$results"
else
	jq -r '[.what, .ms / 1000, .limit_ms / 1000, .ratio] | @tsv' "$results" |
		awk -F '\t' '{ printf "%-50s %6.1f s of %5.1f s  %.2f\n", $1, $2, $3, $4 }'
fi
exit $status
