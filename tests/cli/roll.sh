#!/bin/bash
# "vrms roll" names a risk and a VM that cannot migrate before its first step.
# "vrms roll --wait" waits for a host that has rebooted to join, and the other forms refuse at once.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:=.}/tests/cli/lib.sh"
needs "cibadmin crm_simulate jq python3" "pacemaker-cli-utils jq python3"
# shellcheck source=tests/fakes/stand_in.sh
. "$srcdir/tests/fakes/stand_in.sh"
on_n1() { unshare --uts sh -c 'hostname n1 && exec "$@"' - "$@" >"$work/said" 2>&1; }

export CIB_file=$work/cib.xml CIB_shadow_dir=$work
lenient_schemas "$work/schemas"
export PCMK_schema_directory=$work/schemas

# ---- the checks before the first step

# The directory "facts" makes cluster.py write a cluster in which the scheduler has nothing to do.
mkdir "$work/facts"
"$srcdir/tests/fakes/cluster.py" 3 3 "$work"
rm "$work"/vm?.xml # Without the definitions, vrms does not ask the libvirt of other hosts.
jq '.gathered.hosts[].answer.need = ""' "$work/answers.json" >"$work/roll.json"
roll() { # STATUS TEXT ARGUMENT...
	local before
	before=$(cat "$CIB_file")
	stand_in "$CIB_file" "$work/roll.json"
	expect "$1" "$2" -- unshare --uts sh -c 'hostname n3 && exec vrms roll "$@"' - "${@:3}" </dev/null
	[ "$(cat "$CIB_file")" = "$before" ] || fail "vrms roll ${*:3} has changed the CIB"
}
allow_migrate() { crm_resource --resource vm3 --meta --set-parameter allow-migrate --parameter-value "$1"; }

roll 2 "the loss of another host would end the quorum" n1 n2 --dry-run
allow_migrate false
roll 2 "vm3 on n3 cannot migrate: its resource does not have allow-migrate=true" --all --accept-risk
allow_migrate true
crm_attribute --name no-quorum-policy --update ignore
sed -i 's/name="hv_memory" value="2048"/name="hv_memory" value="4096"/' "$CIB_file"
roll 0 "1. n1: 1 VM to n" n1 --dry-run

# vm1 and vm3 use the huge pages that vm2 needs, but vm1 has left n1 when the turn of n2 comes.
cibadmin --create --scope crm_config --xml-text '<cluster_property_set id="vrms-plan-unfit">
	<nvpair id="u1" name="vrms-unfit-n1" value="vm2"/><nvpair id="u3" name="vrms-unfit-n3" value="vm2"/></cluster_property_set>'
roll 2 "no other host can take vm2" n2 --dry-run --accept-risk
roll 0 "2. n2: " n1 n2 --dry-run --accept-risk
cibadmin --delete --xml-text '<cluster_property_set id="vrms-plan-unfit"/>'

crm_resource --ban --resource vm1 --node n2
roll 2 "the loss of another host would leave VMs down" n1 --dry-run
roll 1 "unknown host 'n9'" n1 n9
roll 1 "no roll is under way" --stop
vrms status --json | jq -e '.roll == null and (.hosts | length) == 3'

# The status lists the error about the VM first, but the refusal names the host that has caused it.
crm_attribute --name stonith-enabled --update false
sed -i '/<node_state id="2"/s/"online" in_ccm="true"/"offline" in_ccm="false"/' "$CIB_file"
roll 1 "the cluster is not healthy (n2: offline)" n1 --dry-run
vrms status --json | jq -e '.problems | (.[0].id | startswith("vm.")) and all(has("blocker") | not)'
no_stand_in
[ "$failures" = 0 ]

# ---- the host that wins a split although it is empty

"$srcdir/tests/fakes/cluster.py" 2 0 "$work"
warned_hosts() { # SECTION LINES: more for the section quorum.device
	local host
	printf 'quorum {\ndevice {\nmodel: net\n%s {\n%b\n}\n}\n}\nnodelist {\nnode {\nnodeid: 2\n}\nnode {\nnodeid: 1\n}\n}\n' \
		"$@" >/etc/corosync/corosync.conf
	for host in n1 n2; do
		vrms drain $host --dry-run >"$work/drain" 2>&1 || fail "exit $?: $(cat "$work/drain")"
		sed -n 's/.*lacks the heuristic.* the empty \(n.\) .*/\1/p' "$work/drain"
	done
	rm /etc/corosync/corosync.conf
}
expect 0 -- test "$(warned_hosts net '')" = n1
expect 0 -- test "$(warned_hosts net 'tie_breaker: highest')" = n2
expect 0 -- test "$(warned_hosts net 'tie_breaker: 2')" = n2
prints_nothing warned_hosts heuristics 'mode: sync\nexec_vrms: /usr/bin/test -e /run/vrms/preferred'
[ "$failures" = 0 ]

# ---- a host that has not joined

"$srcdir/tests/fakes/cluster.py" 3 0 "$work"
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
