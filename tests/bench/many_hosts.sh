#!/bin/bash
# vrms status, plan and the page at 250 remote hosts and 1,000 VMs, beside Pacemaker's scheduler.
# The stand-in has all hosts' answers ready: their libvirt and the network are not in these times.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
fakes=$(dirname "$0")/../fakes
# shellcheck source=tests/fakes/stand_in.sh
. "$fakes/stand_in.sh"

format='%-58s %7s s, processor %7s s\n'
[ "${1:-}" != --json ] || format='{"what": "%s", "median_s": %s, "processor_s": %s}\n'

measure() { # WHAT TEXT COMMAND...: the median of three.  The output has to contain TEXT.
	local TIMEFORMAT='%R %U %S'
	for _ in 1 2 3; do time "${@:3}" >"$work/out" 2>&1; done 2>"$work/times"
	grep -q -- "$2" "$work/out" || { cat "$work/out"; exit 1; }
	sort -n "$work/times" | awk -v format="$format" -v what="$1" 'NR == 2 { printf format, what, $1, $2 + $3 }'
}
schedule() { CIB_shadow_dir=$work crm_simulate --xml-file "$work/cib.xml" --run; }
page() { vrms status --html "$work/page.html" && cat "$work/page.html"; }

"$fakes/cluster.py" 250 1000 "$work" 3
measure "vrms plan, writing the first lists" '^Survives' vrms plan --state "$work/cib.xml" --write "$work/planned.xml"
"$fakes/cluster.py" 250 1000 "$work" 3 "$work/planned.xml"
measure "Pacemaker's scheduler, one run with these lists" 'Transition Summary' schedule
measure "vrms plan" '^Survives' vrms plan --state "$work/cib.xml"
measure "vrms plan --fail of a remote host" 'vm251' vrms plan --state "$work/cib.xml" --fail n1
stand_in "$work/cib.xml" "$work/answers.json"
measure "vrms status" '1000 VMs' vrms status
measure "vrms status --html" 'vm1000' page
no_stand_in

if command -v chromium >/dev/null; then
	"$(dirname "$0")/page.sh" "$@" --many-hosts
fi
