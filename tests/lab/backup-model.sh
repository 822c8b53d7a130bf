#!/bin/bash
# Random sequences of writes, resizes, snapshots, moves between two hosts, backups, boots, recoveries and restores that
# break off keep every byte.  tests/model/main.py has the facts and the options, to which the arguments are passed on.
# Without arguments it plays four fixed seeds, or the 60 that begin at VRMS_SEED.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
tests=$(dirname "$(realpath "$0")")/..
# shellcheck source=tests/cli/lib.sh
. "$tests/cli/lib.sh"
: "${VRMS_LAB_STAGE:?is not set; run \"make check-lab\"}"

if [ $$ != 1 ]; then
	needs "libvirtd qemu-system-x86_64 nbdkit cibadmin python3" \
		"libvirt-daemon-system qemu-system-x86 nbdkit pacemaker-cli-utils python3"
	unshare --mount --net --pid --fork true || skip "no namespaces (root)"
	losetup --find >/dev/null || skip "this machine has no loop devices"
	VRMS_MODEL_FOLDER=$(mktemp -d /tmp/model.XXXXXX) VRMS_LAB_STAGE=$(realpath "$VRMS_LAB_STAGE")
	export VRMS_MODEL_FOLDER VRMS_LAB_STAGE
	trap 'rmdir "$VRMS_MODEL_FOLDER"' EXIT
	setpriv --pdeathsig KILL unshare --mount --net --pid --fork --mount-proc --kill-child bash "$0" "$@"
	exit
fi

work=$VRMS_MODEL_FOLDER
mount -t tmpfs -o mode=755 none "$work"
cd "$work"
ip link set lo up
lenient_schemas schemas
export PATH=$VRMS_LAB_STAGE/usr/bin:$PATH VRMS_LIBEXECDIR=$VRMS_LAB_STAGE/usr/libexec/vrms LC_ALL=C.UTF-8 HOME=$work \
	TMPDIR=$work LIBVIRT_DEFAULT_URI=qemu:///system PCMK_schema_directory=$work/schemas VRMS_MODEL_FAULTS=$work/faults.so
unset CIB_file
${CC:-cc} -shared -fPIC -o "$VRMS_MODEL_FAULTS" "$tests/fakes/step_faults.c" -ldl
if [ $# -eq 0 ] && [ -n "${VRMS_SEED:-}" ]; then
	set -- --seeds "$VRMS_SEED-$((VRMS_SEED + 59))"
elif [ $# -eq 0 ]; then
	set -- --seeds 11,27,46,196 --steps 1-12 --jobs 1 --expect "in a volume" --expect "in a device" \
		--expect recoveries --expect "boots as" --expect "neither started nor backed up" --expect "on the other host"
fi
python3 -B "$tests/model/main.py" "$@"
