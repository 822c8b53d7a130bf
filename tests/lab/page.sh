#!/bin/bash
# The page in Cockpit, in Chromium, on three nodes; and the metrics of what it has seen.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lab/helpers/cockpit.sh
. "$(dirname "$0")/helpers/cockpit.sh"

hash promtool || skip_all "needs promtool"

says() { in_node "$1" vrms status --json | jq -e "$2"; } # NODE FILTER

set_up() {
	prepare_for_page '[vm *]' 'full = daily'
	loose_vm odd
	loose_vm web
	sed -i 's|<name>odd<|<name>\&lt;b\&gt;\&amp;"x"<|' "$SAN/vm/odd.xml"
	in_node node1 vrms vm add /srv/vm/odd.xml --prefer node2 --only node2,node3 --param force_stop=true
	in_node node1 vrms vm add /srv/vm/web.xml --prefer node3 --param force_stop=true
}

in_the_browser() {
	python3 -B "$(dirname "$0")/../page/live.py" "$PROGRAM" --lab "$LAB"
}

exports() { # COUNT PATTERN: in the files of both survivors together
	same "lines with $2" "$1" "$(cat "$SAN"/node?.prom | sed 's/cluster="[^"]\+",\?//' | grep -c "^vrms_$2")"
}
write_metrics() {
	in_node node1 vrms metrics --output /srv/node1.prom && in_node node2 vrms metrics --output /srv/node2.prom &&
		grep -q last_vm "$SAN"/node?.prom
}
metrics_tell_the_same() {
	wait_until 60 "the coordinator has the whole story" write_metrics
	promtool check metrics <"$SAN/node1.prom"
	promtool check metrics <"$SAN/node2.prom"
	exports 2 'vm_info{.*state="running"'
	exports 2 'detection_seconds{} [0-9]'
	exports 2 'fences_total{target="node3",result="fenced"} 1$'
	exports 2 'vm_downtime_seconds_total{.*cause="host"} .*[1-9]'
	exports 1 'failover_last_step_seconds{node="node3",step="last_vm"}'
	exports 1 'plan_survives_hosts{} 0'
	exports 1 'backup_repository_bytes{kind="free"} [1-9]'
}

# Only libvirt knows of this error, and nobody asks the doctor.
vrmsd_calls_the_doctor() {
	in_node node2 sh -ec 'virsh -q define /etc/vrms/vm/web.xml; virsh -q autostart web'
	echo 'doctor_interval = 2s' >>"$DIR/nodes/node1/etc/corosync/vrmsd.conf"
	in_node node1 kill -HUP "$(in_node node1 pgrep -ox vrmsd)"
	wait_until 120 "node2 knows what node1's doctor has found" says node2 \
		'.health == "error" and any(.problems[]; .id == "host.autostart")'
}

lab_up --nodes 3 --vrmsd
run_case set_up "two VMs, one with markup for a name"
run_case in_the_browser "the page shows, acts, and tells a power cut"
run_case metrics_tell_the_same "the metrics have the power cut, and the cluster once"
run_case vrmsd_calls_the_doctor "vrmsd runs the doctor's checks"
finish
