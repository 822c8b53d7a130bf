#!/bin/bash
# vrms status and vm list at 40 hosts and 1,000 VMs, beside cibadmin on the same CIB.
# The stand-in has all hosts' answers ready: their libvirt and the ring are not in these times.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
fakes=$(dirname "$0")/../fakes
# shellcheck source=tests/fakes/stand_in.sh
. "$fakes/stand_in.sh"

format='%-38s %6s s, processor %6s s   limit %s\n'
[ "${1:-}" != --json ] || format='{"what": "%s", "median_s": %s, "processor_s": %s, "limit": "%s"}\n'

measure() { # WHAT LIMIT COMMAND...: the median of three
	local TIMEFORMAT='%R %U %S'
	for _ in 1 2 3; do time "${@:3}" >"$work/out" 2>&1; done 2>"$work/times"
	grep -q '1000' "$work/out" || { cat "$work/out"; exit 1; }
	sort -n "$work/times" | awk -v format="$format" -v what="$1" -v limit="$2" \
		'NR == 2 { printf format, what, $1, $2 + $3, limit }'
}

"$fakes/cluster.py" 40 1000 "$work"
stand_in "$work/cib.xml" "$work/answers.json"
measure "vrms status, from vrmsd's copy" '0.3 s' vrms status
measure "vrms vm list, from vrmsd's copy" '0.3 s' vrms vm list
no_stand_in

# Pacemaker's own CIB manager; by itself it keeps the status that it finds in the file.
mount -t tmpfs none /var/lib/pacemaker
install -d -o hacluster -g haclient /var/lib/pacemaker/{cib,cores}
install -o hacluster -g haclient -m 600 "$work/cib.xml" /var/lib/pacemaker/cib/
export PCMK_ipc_buffer=4000000 PCMK_logfile=none PCMK_logfacility=none
PATH=/usr/libexec/pacemaker:/usr/lib/pacemaker pacemaker-based --stand-alone &
for _ in $(seq 60); do
	! cibadmin --query --scope nodes >"$work/out" 2>&1 || break
	sleep 1
done
measure "vrms status, without vrmsd" '2 s' vrms status
measure "vrms vm list, without vrmsd" '2 s' vrms vm list
measure "cibadmin --query" none cibadmin --query
