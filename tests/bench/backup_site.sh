#!/bin/bash
# backup_site.sh - measures backups side by side: three writers beside one, the cost of a VM in a run of 50, and four VMs of one
# host beside virtnbdbackup, which takes them in turn.  All VMs are paused, and the schedule has its default settings.
# Environment: ROUNDS (3), MIB of each of the four VMs (256); set by "make bench": VRMS_LAB_STAGE, VRMS_BENCH_DIR
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/bench/backup_report.sh
. "$(dirname "$0")/backup_report.sh"
# shellcheck source=tests/lab/helpers/lone-host.sh
. "$(dirname "$0")/../lab/helpers/lone-host.sh"
needs virtnbdbackup virtnbdbackup
build_clock_step
rounds=${ROUNDS:-3} half=$((${MIB:-256} / 2)) large=(large{1..4}) small=(small{1..50})
data=$(mktemp -d /var/tmp/bench-site.XXXXXX)
trap 'rm -rf "$data"' EXIT
trap 'exit 1' INT TERM
chmod 711 "$data"
results=$work/results figures=$work/figures
export VRMS_BACKUP_REPOSITORY=$data/repository VRMS_STATEDIR=$work/state

cost() { # CASE PROGRAM...
	sync -f "$data" # No case pays for the writes and deletions of the one before.
	printf '%s %s ' "$1" "$round" >>"$results"
	"$VRMS_BENCH_DIR/bench_cost" - log "${@:2}" >>"$results" || fail "$1: $(tail -n 5 log)"
}
start_vm() { # NAME
	virsh -q define /dev/stdin <<-END
		<domain type='qemu'><name>$1</name><memory unit='MiB'>32</memory><os><type>hvm</type></os><devices><disk type='file'>
		<driver type='qcow2' cache='none'/><source file='$data/$1.qcow2'/><target dev='vda'/></disk></devices></domain>
	END
	virsh -q start --paused "$1"
}
policy() { printf '%s\n' "[vm ${*:2}]" "incremental = daily" "$1"; } # SETTING VM...
new_repository() {
	rm -rf "$VRMS_BACKUP_REPOSITORY"
	vrms-backup init >/dev/null
}
has_stored() { [ "$(grep -c "$2" log)" = "$1" ] || fail "not $1 times '$2': $(cat log)"; } # COUNT TEXT

# Each writer has a host name of its own, so that it judges the others' locks as those of other hosts.
writers() { # CASE NUMBER...
	new_repository
	printf '%s\n' "${@:2}" >numbers
	# shellcheck disable=SC2016 # The writer's shell expands it.
	cost "$1" xargs -a numbers -P 3 -n 1 unshare --uts sh -c \
		'hostname "host$0" && exec vrms-backup schedule run --config "host$0.conf"'
	has_stored $(($# - 1)) '@1: stored'
}

four_vms() {
	new_repository
	cost four-vms vrms-backup schedule run --config large.conf
	has_stored 4 '@1: stored'
	printf '%s\n' "${large[@]}" >names
	cost four-vms-virtnbdbackup xargs -a names -I @ \
		virtnbdbackup -d @ -l copy -z -n -S "$data" -f $work/sockets/peer -o "$data/peer/@"
	rm -r "$data/peer"
}

# Half programs and texts of this machine, half random bytes.  No two disks share a block.
tar cf - -C / usr/bin usr/lib usr/share 2>/dev/null | head -c "$((4 * half))M" | split -b "${half}M" -a 1 --numeric-suffixes=1 - "$data/large"
for vm in "${large[@]}"; do
	head -c "${half}M" /dev/urandom >>"$data/$vm"
	qemu-img convert -f raw -O qcow2 "$data/$vm" "$data/$vm.qcow2"
	rm "$data/$vm"
	start_vm "$vm"
done
mkdir -m 1777 sockets
for host in 1 2 3; do policy "rate = $((half / 8))M" "large$host" >"host$host.conf"; done
policy "" "${large[@]}" >large.conf
for round in $(seq "$rounds"); do
	writers one-writer 1
	writers three-writers 1 2 3
	four_vms
done

for vm in "${small[@]}"; do
	qemu-img create -q -f qcow2 "$data/$vm.qcow2" 10G
	qemu-io -c 'write -q 0 1M' "$data/$vm.qcow2"
	start_vm "$vm"
done
policy "" "${small[@]}" >small.conf
new_repository
vrms-backup schedule run --config small.conf >log 2>&1
for round in $(seq "$rounds"); do
	echo $((round * 86400)) >step
	cost fifty-unchanged env CLOCK_STEP=$work/step LD_PRELOAD=$work/clock_step.so vrms-backup schedule run --config small.conf
	has_stored 50 'vda: incremental'
done

if [ "${1:-}" = --json ]; then
	jq -R -n '[inputs | split(" ") | {case: .[0], wall_s: (.[2] | tonumber), cpu_s: (.[3] | tonumber)}]' "$results"
else
	touch "$figures"
	printf 'medians of %s rounds; CPU without that of QEMU and libvirtd\n\n' "$rounds"
	table
	wall "three writers at $((half / 8)) MiB/s each / one of them" three-writers one-writer 1.2
	goal "a run of 50 unchanged VMs, s / 50" "$(of fifty-unchanged)" 50 0.5
	wall "four VMs / virtnbdbackup -z in turn" four-vms four-vms-virtnbdbackup 0.35
fi
[ "$failures" = 0 ]
