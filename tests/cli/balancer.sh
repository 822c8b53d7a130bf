#!/bin/bash
# The balancer's settings, decisions and failures.  The CIB is a file on which Pacemaker's real scheduler
# works after each patch, and a stand-in for vrmsd reports that vm1, vm4 and vm7 overload n1.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:=.}/tests/cli/lib.sh"
needs "cibadmin crm_diff crm_simulate jq python3" "pacemaker-cli-utils jq python3"
# shellcheck source=tests/fakes/stand_in.sh
. "$srcdir/tests/fakes/stand_in.sh"

lenient_schemas "$work/schemas"
export CIB_shadow_dir=$work PCMK_schema_directory=$work/schemas
"$srcdir/tests/fakes/cluster.py" 3 9 "$work"
mv "$work/cib.xml" "$work/healthy.xml"

# While the file "fails" exists, a move constraint is deleted at once, as the agent does after a failure.
mkdir "$work/bin"
cat >"$work/bin/cibadmin" <<END
#!/bin/sh
export CIB_file=$work/cib.xml
$(command -v cibadmin) "\$@" || exit
[ "\$1" = --patch ] || exit 0
cat $work/cib.xml >>$work/patched
[ ! -e $work/fails ] || $(command -v cibadmin) --delete-all --force --xpath //rsc_location >/dev/null 2>&1
crm_simulate -x $work/cib.xml -X >/dev/null
[ ! -e $work/then ] || sh $work/then
END
printf '#!/bin/sh\necho S_IDLE\n' >"$work/bin/crmadmin"
printf '#!/bin/sh\necho n3\n' >"$work/bin/crm_node"
printf '#!/bin/sh\nexit 1\n' >"$work/bin/attrd_updater"
chmod +x "$work/bin"/*
PATH=$work/bin:$PATH

# The stand-in gives one answer to all questions, so it also has what the checks of a move ask for.
answers() { # JQ: what differs from the usual answers
	jq --arg xml "$(cat "$work/vm1.xml")" '
		def at(host): .gathered.hosts[host].answer;
		def steady(load): {minute: load, slots: [range(48) | load]};
		.gathered.hosts[].answer |= . + {jobs: [], slots: (.domains | map_values(steady(100))), live: $xml}
		| .gathered.hosts[].answer.daemon.balancer = {} | .gathered.hosts[].answer.agent_refreshes = true
		| at("n1").slots = {web1: steady(1400), web4: steady(1200), web7: steady(1200)}
		| at("n3").slots[] = steady(800) | '"$1" "$work/answers.json" >"$work/changed.json"
	stand_in "$work/cib.xml" "$work/changed.json"
}
cluster() { # SED JQ: what differs from the usual CIB and answers
	sed "$1" "$work/healthy.xml" >"$work/cib.xml"
	answers "$2"
}
holds() { # FILTER ARGUMENTS...
	vrms "${@:2}" --json >"$work/json" || [ $? = 2 ]
	jq -e "$1" "$work/json" >/dev/null || fail "${*:2}: not $1 in $(cat "$work/json")"
}
decides() { holds "$1" rebalance --once; }
property() { echo "s|<nvpair id=\"p-cluster__name\"|<nvpair id='$1' name='$1' value='$2'/>&|"; }
meta() { echo "s|<nvpair id=\"$1-target__role\"|<nvpair id='$1-$2' name='$2' value='$3'/>&|"; }
constraint() { echo "s|<constraints/>|<constraints>$1</constraints>|"; }
host_of() { crm_simulate -x "$work/cib.xml" | awk -v vm="$1" '$2 == vm && /VirtualMachine/ { print $NF }'; }
ACT=$(property vrms-balance act)

# ---- The default mode advises.
cluster '' .
expect 2 "web1 (1.0 GiB) should move from n1 to n2: load 95 -> 60 %" "48 of the last 48" "vrms vm migrate web1 n2" \
	-- vrms rebalance --once
cmp "$work/healthy.xml" "$work/cib.xml"
expect 0 "vm,t0,t300," "vm1,140.0,140.0," -- vrms rebalance --history
cluster '' 'at("n1").slots.web1.minute = 1100'
expect 0 "no measured host is above 90 %" -- vrms rebalance --once

# The history that vm1 has left on n2 shows that it is nearly always idle.
cluster '' 'at("n1").slots.web1.slots = [1400] | at("n2").slots.web1 = {slots: [null, (range(47) | 0)]}'
expect 0 "vm1,0.0,0.0," ",0.0,140.0" -- vrms rebalance --history

# ---- VMs and hosts that are left alone.
cluster "$(meta vm4 vrms-balance no); /id=\"vm7_last_0\".*on_node=\"n1\"/s/1700000000/$(date +%s)/" \
	'at("n1").jobs = [{vm: "web1", kind: "backup"}]'
decides '.state == "stuck" and (.kept | (.web1 | test("backup")) and (.web4 | test("excluded")) and (.web7 | test("rests")))'
cluster "$ACT" 'at("n1").kind = "backup"' # the backups begin after the decision
decides '.state == "stuck" and (.refused | length == 3 and all(test("backup")))'
cluster "$ACT; $(constraint "<rsc_colocation id='apart' rsc='vm1' with-rsc='vm3' score='-INFINITY'/>\
<rsc_order id='needed' first='vm4' then='vm5'/>")" .
holds '.resource == "vm1" and (.kept | tostring | test("would restart") | not)' rebalance --once --dry-run
answers 'del(at("n1").agent_refreshes)' # VRMS 0.3
holds '.resource == "vm7" and all(.kept.web1, .kept.web4; test("would restart"))' rebalance --once --dry-run
cluster "$ACT; $(constraint "<rsc_location id='unprobed' rsc='vm1' node='n1' score='0' resource-discovery='never'/>")" .
holds '.resource != "vm1" and (.kept.web1 | test("would restart"))' rebalance --once --dry-run
cluster '' 'del(at("n2").daemon.balancer, at("n2").slots)' # an older release
decides '.to == "n3"'
holds '.unmeasured == ["n2"]' rebalance --status
cluster '/id="n2-standby"/s/value="off"/value="on"/' .
decides '.to != "n2"'

# ---- The migrations of a drain do not hold back the relief of another host.
cluster "/id=\"vm[235689]_last_0\".*operation=\"start\"/{s/1700000000/$(date +%s)/; s/\"start\"/\"migrate_from\"/}" .
decides '.state == "advised"'

# ---- Reasons to wait.
cluster "$ACT; $(property maintenance-mode true)" .
decides '.state == "waiting" and (.reason | test("maintenance mode"))'
cluster "$ACT; /<node_state id=\"3\"/s/crmd=\"online\" in_ccm=\"true\"/crmd=\"offline\" in_ccm=\"false\"/" .
decides '.reason == "n3 is lost"'
cluster "$ACT; $(constraint "<rsc_location id='vrms-move-vm3' rsc='vm3'><rule id='r' score='INFINITY'>\
<expression id='e' attribute='#uname' operation='eq' value='n3'/>\
<date_expression id='d' operation='lt' end='2999-01-01T00:00:00Z'/></rule></rsc_location>")" .
decides '.state == "waiting" and (.reason | test("drain"))'

# ---- Settings.
cluster '' .
expect 1 "is not off, advise or act" -- vrms rebalance --auto on
expect 1 "cannot be combined" -- vrms rebalance --auto act --status
expect 1 "only --once takes --dry-run" -- vrms rebalance --auto act --dry-run
expect 1 "do not apply" -- vrms rebalance --once --force
cmp "$work/healthy.xml" "$work/cib.xml"
expect 0 -- vrms rebalance --auto act --threshold 80 --rest 2h --pause 1h
answers .
holds '.mode == "act" and .threshold_pct == 80 and .rest_s == 7200 and .paused_until_s > now' rebalance --status
decides '.state == "waiting" and (.reason | test("paused"))'
expect 0 -- vrms rebalance --auto off --pause 0
answers .
decides '.state == "off"'
cluster "$(property vrms-balance always); $(property vrms-balance-threshold 0)" .
holds '.mode == "advise" and .threshold_pct == 90' rebalance --status

# ---- A roll holds the balancer back until it has ended, and the status shows it.
roll() { # STATE DONE
	local pair
	for pair in id=1 "state=$1" "done=$2" hosts="n1 n2" phase=reboot reason= {since,boot,timeout,attempt,risk}=1; do
		property "vrms-roll-${pair%=*}" "${pair#*=}"
	done
}
cluster "$(roll running 1)" .
decides '.state == "waiting" and .reason == "a roll is under way"'
holds '.roll.text == "1 of 2 hosts done; n2 is rebooting" and all(.problems[]; .id != "roll.failed")' status
for count in 2 -1 many; do
	cluster "$(roll running $count)" .
	holds 'any(.problems[]; .id == "roll.failed" and (.text | test("damaged")))' status
done
cluster "$(roll finished 2)" .
decides '.state == "advised"'
holds '.roll == null' status

# ---- The stand-in keeps the CIB of the decision, so these changes come between it and the move.
for change in "--pause 1h" "--auto advise"; do
	cluster "$ACT" .
	# shellcheck disable=SC2086
	expect 0 -- vrms rebalance $change
	decides '.state == "waiting" and (.reason | test("settings have changed"))'
done
cluster "$ACT" .
sed -i '/id="vm1-target__role"/s/Started/Stopped/' "$work/cib.xml"
crm_simulate -x "$work/cib.xml" -X >/dev/null
decides '.state == "waiting" and (.reason | test("has left"))'
cluster "$ACT" .
sed -i '/<node_state id="3"/s/crmd="online" in_ccm="true"/crmd="offline" in_ccm="false"/' "$work/cib.xml"
crm_simulate -x "$work/cib.xml" -X >/dev/null
decides '.state == "waiting" and (.reason | test("joined or left"))'
for rule in "<rsc_location id='unprobed' rsc='vm1' node='n1' score='0' resource-discovery='never'/>" \
	"<rsc_location id='unprobed' rsc='vm1' node='n2' score='0' resource-discovery='never'/>"; do
	cluster "$ACT" .
	sed -i "$(constraint "$rule")" "$work/cib.xml"
	holds '.resource != "vm1" and (.refused[0] | test("would restart vm1"))' rebalance --once --dry-run
done

# ---- A move.
cluster "$ACT" .
holds '.state == "advised"' rebalance --once --dry-run
expect 0 "web1 (1.0 GiB) moved from n1 to n2" -- vrms rebalance --once
[ "$(host_of vm1)" = n2 ] || fail "vm1 is on $(host_of vm1)"
grep -q 'id="vrms-move-vm1-auto"' "$work/patched" || fail "the agent cannot tell that the balancer has asked"
lacks vrms-move- cat "$work/cib.xml" || fail "the move constraint has stayed"

# ---- After one failure another VM is tried, and after two the balancer only advises.
cluster "$ACT" .
touch "$work/fails"
decides '.state == "failed" and .resource == "vm1"'
answers .
decides '.state == "failed" and .resource == "vm4" and (.kept.web1 | test("failed"))'
answers .
holds '.balancer.mode == "advise" and any(.problems[]; .id == "balancer.demoted")' status
expect 0 -- vrms rebalance --auto act
answers .
holds '.mode == "act" and .demoted == false and .failed_resource == null' rebalance --status

# ---- The status shows what the deciding host reports, and the moves of the hosts that decided before.
cluster '' 'at("n2").daemon.balancer = {decides: true, moves: [{at_s: 120, text: "second"}],
	decision: {state: "advised", text: "advice", host: "n1", vm: "vm1", to: "n2", command: "vrms vm migrate vm1 n2"}}
	| at("n3").daemon.balancer.moves = [{at_s: 60, text: "first\u001b"}]'
expect 0 "n2 makes the decisions" "00:01:00  first?" -- vrms rebalance --status
holds '[.moves[].at_s] == [60, 120]' rebalance --status
holds 'any(.problems[]; .id == "balancer.advice" and .mend == "vrms vm migrate vm1 n2")' status
cluster "$ACT" 'at("n1").daemon.balancer = {decides: true, overloaded_s: 900, decision: {state: "stuck", host: "n1"}}'
holds 'any(.problems[]; .id == "balancer.stuck" and .level == "warning")' status

# ---- The history has a row for each resource of the scenario, which a group or an address is too.
cluster "s|<primitive id=\"vm9\"|<primitive id='ip' class='ocf' provider='pacemaker' type='Dummy'/><group id='last'>&|
	/<primitive id=\"vm9\"/,/<.primitive>/s|</primitive>|&</group>|" .
expect 0 "last,80.0," -- vrms rebalance --history
vrms rebalance --history >"$work/load.csv"
expect 0 -- ./vrms-sim scenario --state "$work/cib.xml" --output "$work/cluster.sim"
expect 0 VRMS -- ./vrms-sim balance "$work/cluster.sim" "$work/load.csv"

# ---- One decision moves several small VMs, and stops for a pause or a failure.
rm "$work/fails"
"$srcdir/tests/fakes/cluster.py" 3 60 "$work"
mv "$work/cib.xml" "$work/healthy.xml"
FULL='.gathered.hosts[].answer |= (.slots = (.domains | map_values(steady(0))))
	| at("n1") |= (.processors = 20 | .slots[] = steady(1000)) | (at("n2"), at("n3")).processors = 20'
left_on_n1() { crm_simulate -x "$work/cib.xml" | grep -c 'VirtualMachine.*Started n1'; }
cluster "$ACT" "$FULL"
decides '[.earlier[], .] | length == 3 and all(.state == "moved") and (map(.vm) | unique | length == 3)'
[ "$(left_on_n1)" = 17 ] || fail "n1 has $(left_on_n1) VMs"
cluster "$ACT" "$FULL"
echo "crm_attribute --name vrms-balance --update advise" >"$work/then"
decides '.state == "moved" and (.earlier | length == 1) and (.text | test("settings have changed"))'
[ "$(left_on_n1)" = 18 ] || fail "n1 has $(left_on_n1) VMs after the change of the mode"
cluster "$ACT" "$FULL"
echo "touch $work/fails" >"$work/then"
decides '.state == "failed" and .resource == "vm7" and [.earlier[].resource] == ["vm1", "vm4"]'
rm "$work/fails"
cluster "$ACT; $(property migration-limit 2)" "$FULL" # All moves are in the first batch.
decides '.state == "moved" and (.earlier | length == 2)'

# ---- No VM goes to a host that lacks something for it.
cluster "$ACT; s|</crm_config>|<cluster_property_set id='vrms-plan-unfit'>\
<nvpair id='unfit' name='vrms-unfit-n2' value='$(echo vm{1..60})'/></cluster_property_set>&|" "$FULL"
holds '.to == "n3"' rebalance --once --dry-run

# ---- The eight best VMs are refused, because their definitions cannot be read.  Others move instead.
cluster "$ACT" "$FULL"
rm "$work"/vm{1..22..3}.xml "$work/fails" "$work/then"
decides '.state == "moved" and (.earlier | length == 2) and (.refused[0] | test("cannot be read"))'
[ "$failures" = 0 ]
