#!/bin/bash
# backup_full.sh - a full beside its limits and its peers, all of the same bytes, in turns: hashing and
# compressing in memory, reading QEMU's export to nothing, virtnbdbackup and restic.
# Environment: ROUNDS (5), MIB (1024); set by "make bench": VRMS_LAB_STAGE, VRMS_BENCH_DIR
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/lone-host.sh
. "$(dirname "$0")/../lab/helpers/lone-host.sh"
needs "nbdcopy virtnbdbackup restic" "libnbd-bin virtnbdbackup restic"
rounds=${ROUNDS:-5} half=$((${MIB:-1024} / 2))
data=$(mktemp -d /var/tmp/bench-full.XXXXXX)
trap 'rm -rf "$data"' EXIT
trap 'exit 1' INT TERM
chmod 711 "$data"
export VRMS_BACKUP_REPOSITORY=$data/out RESTIC_REPOSITORY=$data/out RESTIC_PASSWORD=bench

cost() { # CASE PROGRAM...
	"$VRMS_BENCH_DIR/bench_cost" /run/libvirt/qemu/vm.pid log "${@:2}" >>"$1" || fail "$1: $(tail -n 5 log)"
	rm -rf "$data/out"
}
middle() { cut -d' ' -f"$2" "$1" | sort -g | sed -n "$(((rounds + 1) / 2))p"; } # CASE COLUMN

# Half programs and texts of this machine, half random bytes.
tar cf - -C / usr/bin usr/lib usr/share 2>/dev/null | head -c "${half}M" >"$data/disk.raw"
head -c "${half}M" /dev/urandom >>"$data/disk.raw"
qemu-img convert -f raw -O qcow2 "$data/disk.raw" "$data/disk.qcow2"
sync "$data"/disk.*
cat >vm.xml <<END
<domain type='qemu'><name>vm</name><memory unit='MiB'>32</memory><os><type>hvm</type></os><devices>
<disk type='file' device='disk'><driver type='qcow2' cache='none'/><source file='$data/disk.qcow2'/><target dev='vda'/></disk>
</devices></domain>
END
mkdir -m 1777 sockets
cat >job.xml <<END
<domainbackup mode='pull'><server transport='unix' socket='$work/sockets/nbd'/></domainbackup>
END
virsh -q define vm.xml
virsh -q start --paused vm

for _ in $(seq "$rounds"); do
	cost in-memory "$VRMS_BENCH_DIR/bench_backup_limit" "$data/disk.raw"
	sed -i "\$s/^[^ ]*/$(cut -d' ' -f1 log)/" in-memory # its own clock, which leaves out the loading
	virsh -q backup-begin vm job.xml >/dev/null
	cost export-to-nothing nbdcopy --request-size=524288 --requests=4 "nbd+unix:///vda?socket=$work/sockets/nbd" null:
	virsh -q domjobabort vm
	vrms-backup init >/dev/null
	cost full-running vrms-backup take vm
	vrms-backup init >/dev/null
	cost full-off-raw vrms-backup take vm --image "vda=$data/disk.raw"
	cost virtnbdbackup-z virtnbdbackup -d vm -l copy -z -n -S "$data" -f $work/sockets/peer -o "$data/out"
	restic --quiet --no-cache init >/dev/null
	cost restic restic --quiet --no-cache backup "$data/disk.qcow2"
done

names=(in-memory export-to-nothing full-running full-off-raw virtnbdbackup-z restic)
if [ "${1:-}" = --json ]; then
	jq -R -n '[inputs | split(" ") | {case: input_filename, wall_s: (.[0] | tonumber), cpu_s: (.[1] | tonumber)}]' "${names[@]}"
	exit
fi
echo "$((2 * half)) MiB, medians of $rounds; CPU with that of QEMU; speed in % of in-memory (the goal for a full: 80)"
printf '%-20s %8s %8s %8s %8s\n' "" "wall s" % "CPU s" %
for name in "${names[@]}"; do
	echo "$name $(middle "$name" 1) $(middle in-memory 1) $(middle "$name" 2) $(middle in-memory 2)"
done | awk '{ printf "%-20s %8.2f %8.0f %8.2f %8.0f\n", $1, $2, 100 * $3 / $2, $4, 100 * $5 / $4 }'
