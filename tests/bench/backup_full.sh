#!/bin/bash
# backup_full.sh - shows what limits a full backup.  It runs in turns with hashing and compressing alone, QEMU's export
# alone, the storage alone and virtnbdbackup, with the repository on the VM's disk and in memory.  It ends with profiles.
# Environment: ROUNDS (5), MIB (1024); set by "make bench": VRMS_LAB_STAGE, VRMS_BENCH_DIR
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/bench/backup_report.sh
. "$(dirname "$0")/backup_report.sh"
# shellcheck source=tests/lab/helpers/lone-host.sh
. "$(dirname "$0")/../lab/helpers/lone-host.sh"
needs "nbdcopy virtnbdbackup" "libnbd-bin virtnbdbackup"
rounds=${ROUNDS:-5} half=$((${MIB:-1024} / 2))
data=$(mktemp -d /var/tmp/bench-full.XXXXXX)
trap 'rm -rf "$data"' EXIT
trap 'exit 1' INT TERM
chmod 711 "$data"
results=$work/results figures=$work/figures
mkdir memory
mount -t tmpfs -o huge=within_size none memory

cost() { # CASE PROGRAM...
	sync -f "$data" # No case pays for the writes and deletions of the one before.
	printf '%s %s ' "$1" "$round" >>"$results"
	"$VRMS_BENCH_DIR/bench_cost" /run/libvirt/qemu/vm.pid log "${@:2}" >>"$results" || fail "$1: $(tail -n 5 log)"
}

back_up_to() { # NAME DIRECTORY
	local out=$2/out bytes
	vrms-backup init --repository "$out" >/dev/null
	cost "full-$1" vrms-backup take vm --repository "$out"
	bytes=$(du -sb "$out" | cut -f1)
	echo "full-$1-bytes $bytes" >>"$figures"
	rm -r "$out"
	cost "bare-io-$1" "$VRMS_BENCH_DIR/bench_bare_io" "$out" "$bytes" "$data/disk.qcow2"
	rm "$out"
	cost "virtnbdbackup-$1" virtnbdbackup -d vm -l copy -z -n -S "$data" -f $work/sockets/peer -o "$out"
	rm -r "$out"
}

profile() { # NAME ARGUMENT...: prints where the time of all processors goes while vrms-backup runs
	sync -f "$data"
	perf record -q -a -e cpu-clock -o profile vrms-backup "${@:2}" --repository "$data/out" >log
	perf report -q -i profile --sort comm,dso --stdio | awk -v name="$1" '
		$2 == "swapper" { idle += $1; next }
		$2 ~ /^(qemu|worker)/ { qemu += $1; next }
		$2 != "vrms-backup" { next }
		/libzstd/ { zstd += $1; next }
		/libcrypto/ { hash += $1; next }
		/kernel/ { kernel += $1; next }
		{ own += $1 }
		END { printf "%-16s zstd %.0f, SHA-256 %.0f, system calls %.0f, rest of vrms-backup %.0f, QEMU %.0f, idle %.0f\n",
			name, zstd, hash, kernel, own, qemu, idle }'
}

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

for round in $(seq "$rounds"); do
	cost hash-and-compress "$VRMS_BENCH_DIR/bench_backup_limit" "$data/disk.raw"
	sed -i "\$s/[^ ]\+/$(cut -d' ' -f1 log)/3" "$results" # its own clock, which leaves out the loading
	cost read-as-qemu dd if="$data/disk.qcow2" of=/dev/null bs=512k iflag=direct
	virsh -q backup-begin vm job.xml >/dev/null
	cost export-to-nothing nbdcopy --request-size=524288 --requests=4 "nbd+unix:///vda?socket=$work/sockets/nbd" null:
	virsh -q domjobabort vm
	back_up_to disk "$data"
	back_up_to memory "$work/memory"
done

if [ "${1:-}" = --json ]; then
	jq -R -n '[inputs | split(" ") | {case: .[0], wall_s: (.[2] | tonumber), cpu_s: (.[3] | tonumber)}]' "$results"
	exit
fi
printf '%s MiB, medians of %s rounds; CPU with that of QEMU\n\n' $((2 * half)) "$rounds"
table
for place in disk memory; do
	wall "full to $place / virtnbdbackup -z" "full-$place" "virtnbdbackup-$place" 0.4
	wall "  or / the storage's own time for its reads and writes" "full-$place" "bare-io-$place" 1.1
	wall "  / hashing and compressing alone" "full-$place" hash-and-compress
done
if ! command -v perf >/dev/null; then
	echo "The profiles need perf (Debian: linux-perf)."
	exit
fi
printf '\nshares of the time of all processors, in %%\n'
vrms-backup init --repository "$data/out" >/dev/null
profile full take vm
for format in raw qcow2; do
	profile "restore to $format" restore vm --disk "vda=$data/back.$format" --format $format
done
