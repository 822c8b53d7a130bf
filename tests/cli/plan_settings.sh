#!/bin/sh
# crm, pcs and crm_attribute can read and change the settings of the fail-over lists, and what 0.3 has written is converted.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

needs "crm_simulate crm pcs xmllint jq" "pacemaker-cli-utils crmsh pcs libxml2-utils jq"
vrms=${VRMS:-./vrms}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export CIB_file="$work/cib.xml" CIB_shadow_dir="$work" HOME="$work" PATH="$work:$PATH"
printf '#!/bin/sh\necho "Controller on n1 in state S_IDLE: ok"\n' >"$work/crmadmin"
chmod +x "$work/crmadmin"

pair() { echo "<nvpair id='$1-$2' name='$2' value='$3'/>"; } # SET NAME VALUE
size() { echo "<utilization id='$1-size'>$(pair "$1" memory "$2")</utilization>"; } # OWNER SIZE
put() { cibadmin --create --scope "$1" --xml-text "$2"; } # SECTION XML

# cluster [STRATEGY]: makes a CIB of three hosts, in which the VM web runs on n1.
cluster() {
	cat >"$CIB_file" <<END
<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.7" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1">
<configuration><crm_config><cluster_property_set id="cib-bootstrap-options">$(pair o stonith-enabled false)
${1:+$(pair o placement-strategy "$1")}</cluster_property_set></crm_config>
<nodes>$(for n in 1 2 3; do echo "<node id='$n' uname='n$n'>$(size "n$n" 8)</node>"; done)</nodes>
<resources><primitive id="web" class="ocf" provider="vrms" type="VirtualMachine">$(size web 1)</primitive></resources>
<constraints/><rsc_defaults/></configuration><status/></cib>
END
	crm_simulate -X -x "$CIB_file" --node-up n1 --node-up n2 --node-up n3 >/dev/null
}

# as_of_0_3 STRATEGY: adds what release 0.3 wrote, with this strategy in its own set.
as_of_0_3() {
	put crm_config "<cluster_property_set id='vrms-plan-properties' score='-1000'>
		$(pair vrms-plan-properties placement-strategy "$1")</cluster_property_set>"
	put rsc_defaults "<meta_attributes id='vrms-plan-defaults'>$(pair vrms-plan-defaults resource-stickiness 1000)</meta_attributes>"
	for rank in 1 2; do
		id=vrms-plan-n$((rank + 1))-rank$rank
		put constraints "<rsc_location id='$id' node='n$((rank + 1))' score='$((90 - 10 * rank))'>
			<resource_set id='$id-vms'><resource_ref id='web'/></resource_set></rsc_location>"
	done
}

holds() { [ "$(xmllint --xpath "boolean($1)" "$CIB_file")" = true ] || fail "not $1 in: $(cat "$CIB_file")"; } # XPATH
has_once() { holds "count(//*[@name='$1']) = 1 and //*[@name='$1']/@value = '$2'"; } # NAME VALUE
has_nothing_of_ours() { holds "not(//*[starts-with(@id, 'vrms-')])"; }
plan() { expect 0 -- "$vrms" plan "$@"; }

# The shells change the settings in place, the scores follow the stickiness, and --clear leaves the admin's values.
cluster
plan --apply
has_once placement-strategy utilization
expect 0 utilization -- pcs -f "$CIB_file" property config
expect 0 -- pcs -f "$CIB_file" property set placement-strategy=minimal
expect 0 -- crm configure rsc_defaults resource-stickiness=1
expect 0 '"state":"written"' 'scores do not fit' -- "$vrms" plan --keep
holds "//rsc_location[@score = 1] and not(//rsc_location[@score > 1])"
expect 0 '"state":"good"' -- "$vrms" plan --keep
plan --clear
has_once placement-strategy minimal
has_once resource-stickiness 1

# A strategy that counts sizes stays, and the other one comes back.
for strategies in balanced:balanced default:utilization; do
	cluster "${strategies%:*}"
	plan --apply
	has_once placement-strategy "${strategies#*:}"
	plan --clear
	has_once placement-strategy "${strategies%:*}"
	has_nothing_of_ours
done

# The strategy that 0.3 has saved comes back, whether or not its lists have been replaced first.
for step in --json --keep; do
	cluster utilization
	as_of_0_3 balanced
	plan $step
	plan --clear
	has_once placement-strategy balanced
	has_nothing_of_ours
done

# The lists of 0.3 are read, and replaced without a move.
cluster
as_of_0_3 utilization
expect 0 '"state":"written"' 'scores do not fit' -- "$vrms" plan --keep
holds "//*[@id='cib-bootstrap-options']/*[@value='utilization'] and //*[@id='rsc-options'] and not(//*[@score > 3])"
crm_simulate -X -x "$CIB_file" >/dev/null
expect 0 n1 -- crm_resource --locate --resource web
plan --clear
has_nothing_of_ours

# The restart of a VM does not move its follower to an empty host.
cluster balanced
put resources "<primitive id='app' class='ocf' provider='vrms' type='VirtualMachine'>$(size app 1)</primitive>"
put resources "<primitive id='db' class='ocf' provider='vrms' type='VirtualMachine'>$(size db 1)</primitive>"
put constraints "<rsc_colocation id='near' rsc='app' with-rsc='web' score='2000'/>"
put constraints "<rsc_location id='db-home' rsc='db' node='n1' score='50'/>"
put rsc_defaults "<meta_attributes id='d'>$(pair d resource-stickiness 100)</meta_attributes>"
crm_simulate -X -x "$CIB_file" >/dev/null
plan --apply
expect 0 '"state":"good"' -- "$vrms" plan --keep
cibadmin --delete-all --force --xpath "//lrm_resource[@id='web']"
crm_simulate -X -x "$CIB_file" >/dev/null
expect 0 n1 -- crm_resource --locate --resource app

# In an opt-in cluster, the lists do not keep a VM on a host that the admin has withdrawn.
cluster
crm_attribute --name symmetric-cluster --update false
for n in 1 2 3; do put constraints "<rsc_location id='on$n' rsc='web' node='n$n' score='0'/>"; done
plan --apply
expect 0 '"state":"good"' -- "$vrms" plan --keep
cibadmin --delete --xpath "//*[@id='on1']"
expect 0 'n1 -> ' -- crm_simulate -R -x "$CIB_file"

# After a ban or a preference that is newer than the lists, the status names the host that Pacemaker would choose.
for constraint in "node='n2' score='-INFINITY'" "node='n3' score='50'"; do
	cluster balanced
	plan --apply
	holds "//rsc_location[@node = 'n2']/@score = 3"
	put constraints "<rsc_location id='new' rsc='web' $constraint/>"
	expect 0 n3 -- sh -c "$vrms status --json | jq '.vms[0].next_host'"
	crm_simulate -X -x "$CIB_file" --node-fail n1 >/dev/null
	expect 0 n3 -- crm_resource --locate --resource web
done

# Without stickiness no new lists can be written, but a drain and its end succeed.
cluster
plan --apply
expect 0 -- crm configure rsc_defaults resource-stickiness=0
expect 0 "the old lists stay" "n3 is drained" -- "$vrms" drain n3
expect 0 "n3 has left standby" -- "$vrms" undrain n3

[ "$failures" -eq 0 ]
