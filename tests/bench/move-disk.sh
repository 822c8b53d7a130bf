#!/bin/bash
# move-disk.sh - "vrms vm move-disk" beside a bare "virsh blockcopy" of the same disk, in turns.
# doc/internals/figures.md describes the method.
# Environment: ROUNDS (3), MIB (3072); set by "make bench": VRMS_LAB_STAGE
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lab/lib.sh"

ROUNDS=${ROUNDS:-3} MIB=${MIB:-3072} RATIO_MAX=1.1 PAUSE_MS_MAX=1000
trap 'take_down >&2' EXIT

on_host() { in_node node1 "$@" || fail "$* has failed"; }
measure() { # CASE COMMAND...
	local start
	start=$(now_ms)
	on_host "${@:2}"
	echo $(($(now_ms) - start)) >>"$DIR/$1.ms"
	du -sm "$SAN/new" | cut -f1 >"$DIR/$1.mib"
	say "$1: $(tail -n 1 "$DIR/$1.ms") ms"
}
middle() { sort -n "$DIR/$1.ms" | sed -n "$(((ROUNDS + 1) / 2))p"; } # CASE
time_of() { date -d "$(sed -n "s/: event .*: $1 .*//p" "$DIR/events" | head -n 1)" +%s%3N; } # EVENT
range() { sort -n "$DIR/$1.ms" | sed -n '1p; $p' | xargs | sed 's/ / to /'; } # CASE
clear_new() { rm -rf "$SAN/new" && mkdir "$SAN/new" && sync -f "$SAN"; }

# Stretches of 64 MiB of random data alternate with holes.
make_disk() {
	local at writes=()
	head -c 64M /dev/urandom >"$SAN/random"
	for ((at = 64; at < 2 * MIB; at += 128)); do
		writes+=(-c "write -q -s $SAN/random ${at}M 64M")
	done
	qemu-img create -q -f qcow2 "$SAN/disk.qcow2" $((2 * MIB))M && qemu-io -n "${writes[@]}" "$SAN/disk.qcow2"
}

# Each round has a VM of its own on the same image, which the guest does not write.
round() { # VM
	cat >"$SAN/$1.xml" <<-END
		<domain type='qemu'><name>$1</name><memory unit='MiB'>16</memory>
		<os><type arch='x86_64' machine='pc'>hvm</type></os><devices>
		<disk type='file'><driver type='qcow2' cache='none' discard='unmap'/><source file='/srv/disk.qcow2'/>
		<target dev='vda'/></disk></devices></domain>
	END
	on_host vrms vm add "/srv/$1.xml" --yes --backup no --param force_stop=true --prefer node1 >/dev/null
	on_host crm_resource --wait --timeout 120s
	clear_new
	measure virsh virsh -q blockcopy "$1" vda /srv/new/copy --wait --finish
	clear_new
	in_node node1 stdbuf -oL virsh event "$1" lifecycle --loop --timestamp >"$DIR/events" &
	measure vrms vrms vm move-disk --yes "$1" vda --to /srv/new
	on_host pkill -f "virsh event $1"
	wait $!
	echo $(($(time_of Resumed) - $(time_of Suspended))) >>"$DIR/pause.ms"
	on_host vrms vm stop --yes "$1"
}

{
	lab_up --nodes 2 --vrmsd --token 20000
	make_disk || fail "the disk cannot be made"
	for ((i = 1; i <= ROUNDS; i++)); do round "vm$i"; done
	qemu-img compare -q "$SAN/disk.qcow2" "$SAN"/new/*.qcow2 || fail "the moved disk differs"
} >&2
if [ "$*" = --json ]; then
	echo "{\"mib\": $MIB, \"virsh_ms\": $(middle virsh), \"move_ms\": $(middle vrms), \"pause_ms\": $(middle pause)}"
	exit
fi
echo "$MIB MiB of data take $(<"$DIR/virsh.mib") MiB in the copy and $(<"$DIR/vrms.mib") MiB after the move;" \
	"load $(cut -d' ' -f1 /proc/loadavg)"
awk -v virsh="$(middle virsh)" -v move="$(middle vrms)" -v most=$RATIO_MAX 'BEGIN {
	printf "virsh blockcopy %.1f s, vrms vm move-disk %.1f s: %.2f times\n", virsh / 1000, move / 1000, move / virsh
	printf "asked: at most %.2f times: %s\n", most, (move > most * virsh ? "NOT REACHED" : "reached")
}'
echo "in ms, virsh takes $(range virsh), and vrms $(range vrms)"
echo "the guest is paused for $(middle pause) ms ($(range pause)); asked: at most $PAUSE_MS_MAX ms:" \
	"$( (($(middle pause) > PAUSE_MS_MAX)) && echo NOT REACHED || echo reached)"
