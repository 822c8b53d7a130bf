#!/bin/bash
# "vrms roll --wait" waits for a host that has rebooted to join, and the other forms refuse at once.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:=.}/tests/cli/lib.sh"
needs "cibadmin python3" "pacemaker-cli-utils python3"
# shellcheck source=tests/fakes/stand_in.sh
. "$srcdir/tests/fakes/stand_in.sh"
on_n1() { unshare --uts sh -c 'hostname n1 && exec "$@"' - "$@" >"$work/said" 2>&1; }

"$srcdir/tests/fakes/cluster.py" 3 0 "$work"
export CIB_file=$work/cib.xml
for member in id=1 state=finished hosts=n1 done=1 phase=wait; do
	crm_attribute --set-name vrms-roll --name "vrms-roll-${member%=*}" --update "${member#*=}"
done
sed -i '/uname="n1"/s/join="member"/join="pending"/' "$CIB_file"

! on_n1 vrms roll --stop || fail "a host that has not joined has stopped the roll"
grep 'not in a partition with quorum' "$work/said"

on_n1 vrms roll --wait &
soon grep 'waits a minute' "$work/said"
sed -i 's/join="pending"/join="member"/' "$CIB_file"
wait $! || fail "--wait has failed: $(cat "$work/said")"
grep 'The roll is finished' "$work/said"
