#!/bin/bash
# drain.sh - "vrms drain" of twelve VMs beside the same migrations by bare virsh, two at a time.
# doc/internals/figures.md describes the method.
# usage: drain.sh [--json]
#        (set by "make bench": VRMS_LAB_STAGE)
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lab/lib.sh"

PARALLEL=2 LINK_MBIT=50 RATIO_MAX=1.15
DATA_MIB=(24 80 16 48 32 96 16 64 24 48 32 16)
VMS=("${!DATA_MIB[@]}")
VMS=("${VMS[@]/#/vm}")
case $* in
"" | --json) ;;
*) sed -n 's/^# usage: /usage: /p' "$0" >&2; exit 2 ;;
esac
trap 'take_down >&2' EXIT

# QEMU does not send pages of zeros, so its generic loader fills the memory above 8 MiB.
make_vm() { # NAME DATA_MIB
	loose_vm "$1" --memory $(($2 + 16))
	head -c "$2M" /dev/urandom >"$SAN/disk/$1.data"
	sed -i "s|</domain>|<commandline xmlns='http://libvirt.org/schemas/domain/qemu/1.0'><arg value='-device'/>\
<arg value='loader,file=/srv/disk/$1.data,addr=0x800000,force-raw=on'/></commandline>&|" "$SAN/vm/$1.xml"
}

# Only QEMU's ports, 49152 to 49215, are slowed down, as on a migration network of its own.
limit_link() {
	in_node node1 tc -batch - <<-END
		qdisc add dev eth0 root handle 1: htb
		class add dev eth0 parent 1: classid 1:1 htb rate ${LINK_MBIT}mbit burst 128k cburst 128k quantum 60000
		filter add dev eth0 parent 1: protocol ip u32 match ip dport 49152 0xffc0 flowid 1:1
	END
}

all_boots() {
	local vm
	for vm in "${VMS[@]}"; do boots "$vm"; done
}

# The VMs are no resources yet, so no part of VRMS reacts to these migrations.
by_virsh() {
	local vm start
	for vm in "${VMS[@]}"; do
		in_node node1 virsh -q create "/srv/vm/$vm.xml" || fail "$vm does not start"
		wait_until 60 "$vm counts" booted_beyond "$vm" 0
	done
	start=$(now_ms)
	printf '%s\n' "${VMS[@]}" | in_node node1 xargs -P $PARALLEL -I @ \
		virsh -q migrate --live --unsafe @ qemu+tcp://node2/system || fail "virsh has failed"
	virsh_ms=$(($(now_ms) - start))
	in_node node2 virsh -q "$(printf 'destroy %s;' "${VMS[@]}")"
}

by_drain() {
	local vm start before
	in_node node1 crm_attribute --name migration-limit --update $PARALLEL
	in_node node1 crm_standby --node node2 --update on
	for vm in "${VMS[@]}"; do
		in_node node1 vrms vm add --yes --param migration_transport=tcp --param migrate_options=--unsafe \
			"/srv/vm/$vm.xml" >/dev/null || fail "$vm is not added"
		wait_until 60 "$vm counts" booted_beyond "$vm" 1
	done
	in_node node1 vrms undrain node2
	in_node node1 vrms plan --apply >/dev/null
	in_node node1 crm_resource --wait --timeout 60s
	before=$(all_boots) start=$(now_ms)
	in_node node1 vrms drain node1 --parallel $PARALLEL || fail "the drain has failed"
	drain_ms=$(($(now_ms) - start))
	same "the guests' boots" "$before" "$(all_boots)"
}

{
	lab_up --nodes 2 --vrmsd
	limit_link || fail "the link cannot be limited"
	for i in "${!VMS[@]}"; do make_vm "${VMS[i]}" "${DATA_MIB[i]}"; done
	by_virsh
	by_drain
} >&2
if [ $# -gt 0 ]; then
	echo "{\"vms\": ${#VMS[@]}, \"parallel\": $PARALLEL, \"virsh_ms\": $virsh_ms, \"drain_ms\": $drain_ms}"
	exit
fi
echo "${#VMS[@]} VMs, $PARALLEL at a time, over one link of $LINK_MBIT Mbit/s; load $(cut -d' ' -f1 /proc/loadavg)"
awk -v virsh="$virsh_ms" -v drain="$drain_ms" -v vms=${#VMS[@]} -v most=$RATIO_MAX 'BEGIN {
	printf "virsh %.1f s, vrms drain %.1f s: %.2f times, %+.2f s for each VM\n",
		virsh / 1000, drain / 1000, drain / virsh, (drain - virsh) / vms / 1000
	printf "asked: at most %.2f times: %s\n", most, (drain > most * virsh ? "NOT REACHED" : "reached")
}'
