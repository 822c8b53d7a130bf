#!/bin/bash
# chaos-labs.sh - runs chaos.sh on new seeds in one lab after the other, for three hours in all.
#
# VRMS_CHAOS_MINUTES sets another time.  A broken rule ends only the run in its own lab.  The whole also fails
# if a command of crm, a change of a running VM or the move of a disk was drawn and never succeeded.
# SPDX-License-Identifier: GPL-2.0-or-later
set -uo pipefail

# Each row has the options of the lab and those of chaos.  The last one is the soak: the daemons of node1 live on.
runs=(
	"-n 2 --san lvm|"
	"-n 2 --quorum-device --token 3000|"
	"-n 3 --san iscsi|"
	"-n 3 --san fuse|"
	"-n 3 --remotes 2 --san lvm|"
	"-n 5 --token 3000|"
	"-n 3 --remotes 1|--spare node1"
)
minutes=$(((${VRMS_CHAOS_MINUTES:-180} + ${#runs[@]} - 1) / ${#runs[@]}))
failed=()
log=$(mktemp)
trap 'rm "$log"' EXIT
for run in "${runs[@]}"; do
	export VRMS_CHAOS_LAB=${run%|*} VRMS_CHAOS="--admin --minutes $minutes ${run#*|}" VRMS_CHAOS_GUESTS="raw qcow2"
	[[ $run != *iscsi* ]] || VRMS_CHAOS_GUESTS= # Their disks are files, which a fence at the storage does not protect.
	echo "== VRMS_CHAOS_LAB=\"$VRMS_CHAOS_LAB\" VRMS_CHAOS=\"$VRMS_CHAOS\" VRMS_CHAOS_GUESTS=\"$VRMS_CHAOS_GUESTS\""
	VRMS_LAB_CASES=no_rule_is_broken "$(dirname "$0")/../chaos.sh" | tee -a "$log" || failed+=("$VRMS_CHAOS_LAB")
done
printf '\n%-16s %5s %9s\n' "IN ALL LABS" DRAWN SUCCEEDED
awk '/^[a-z_]+ +[0-9]+ +[0-9]+$/ { drawn[$1] += $2; if ($1 != "move_disk") good[$1] += $2 - $3 }
	/ moves of disks have reached / { good["move_disk"] += $1 }
	END {
		for (kind in drawn) {
			printf "%-16s %5d %9d\n", kind, drawn[kind], good[kind]
			if (kind ~ /^(crm|plug|move)_/ && !good[kind]) status = 1
		}
		exit status
	}' "$log" | sort || failed+=("each one, because a kind of work has never succeeded")
[ ${#failed[@]} = 0 ] || { printf 'FAILED in the lab: %s\n' "${failed[@]}"; exit 1; }
echo "No rule was broken in ${#runs[@]} labs."
