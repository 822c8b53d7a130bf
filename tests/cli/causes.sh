#!/bin/bash
# Commands name the constraint or the mode that is in their way, their advice removes it, and they
# report no success for a change without effect.  The cluster is a saved CIB.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:=.}/tests/cli/lib.sh"
needs "cibadmin crm_simulate jq python3" "pacemaker-cli-utils jq python3"
# shellcheck source=tests/fakes/stand_in.sh
. "$srcdir/tests/fakes/stand_in.sh"

exec </dev/null
lenient_schemas "$work/schemas"
"$srcdir/tests/fakes/cluster.py" 3 3 "$work"
export CIB_file=$work/live.xml CIB_shadow_dir=$work PCMK_schema_directory=$work/schemas

cluster() { sed "${1:-}" "$work/cib.xml" >"$CIB_file"; } # SED
pairs() { echo "<$1 id='set' score='9'>${4:-}<nvpair id='pair' name='$2' value='$3'/></$1>"; } # SETS NAME VALUE RULE
rule_until() { echo "<rule id='rule' score='0'><date_expression id='date' operation='lt' end='$1'/></rule>"; }
transient() { crm_attribute --lifetime reboot --node "$1" --name "$2" --update "$3"; }
ban() { crm_resource --quiet --ban --resource vm1 --node "$@" >/dev/null; }
migrate() { vrms vm migrate --force --dry-run vm1 n2; }
drain() { vrms drain --dry-run n1; }

# Runs the first command that the last output has advised.
obey() {
	local advice
	advice=$(sed -n 's/.*; to [a-z ]*: //p' "$work/output" | head -n 1)
	[ -n "$advice" ] || fail "no advice in: $(cat "$work/output")"
	sh -c "$advice" >/dev/null || fail "the advice has failed: $advice"
}

# stops_migration WORDS: the refusal has the words, and its advice makes the migration possible.
stops_migration() {
	expect 1 "$1" -- migrate
	obey
	expect 0 -- migrate
}

# stops_all WORDS FIX: the status, "vm show", the drain and the migration name the same cause.
stops_all() {
	expect 0 "$@" -- sh -c "vrms status --json | jq -r '.problems[] | .text, .mend'"
	expect 0 "$@" -- vrms vm show vm1
	expect 2 "$@" -- drain
	stops_migration "$1"
}

# ---- constraints

cluster
ban n2 --lifetime P7D
ban n3
cp "$CIB_file" "$work/banned.xml"
expect 0 "does not survive the loss of n1" -- vrms status
expect 2 '"reasons"' cli-ban-vm1-on-n3 -- vrms drain n1 --json --state "$CIB_file"
stops_all "the constraint cli-ban-vm1-on-n2 bans it from n2" "crm_resource --clear --resource vm1 --node n2"
sed 's/ end="2[0-9]*/ end="2000/' "$work/banned.xml" >"$CIB_file"
expect 0 "survives the loss of any" -- vrms status

# The doctor's stored findings end with a rule, although the epoch stays the same.
jq -n --argjson now "$(python3 -c 'import time; print(int(1000 * time.monotonic()))')" \
	'{mono_ms: $now, mark: ["7", true, true, true, "date"], findings: []}' >/run/vrms/doctor.json
for row in 2999:true 2000:false; do
	cluster "s|<constraints/>|<constraints><rsc_location id='l' rsc='vm1'>$(rule_until "${row%:*}-01-01")</rsc_location></constraints>|"
	stand_in "$CIB_file" "$work/answers.json"
	expect 0 "${row#*:}" -- env -u CIB_file sh -c "vrms status --json | jq .checkup.current"
done

# The doctor has seen a buffer with which Pacemaker no longer runs.  Its other error is still shown.
jq '.findings = [("limit.ipc-buffer", "host.boot") | {id: ., level: "error", object: "n1", text: .}]' /run/vrms/doctor.json >"$work/stored"
cp "$work/stored" /run/vrms/doctor.json
env -u CIB_file vrms status --json | jq -r '.problems[].text' >"$work/problems"
expect 0 host.boot -- cat "$work/problems"
lacks limit.ipc-buffer cat "$work/problems" || fail "the status shows the doctor's outdated error"
no_stand_in
rm /run/vrms/doctor.json

for lifetime in --quiet --lifetime=P1D; do
	cluster
	crm_resource --move --resource vm1 --node n3 "$lifetime" >/dev/null
	stops_migration "the constraint cli-prefer-vm1 pins it to n3"
done
cluster 's|<constraints/>|<constraints><rsc_location id="cli-prefer-vm1" rsc="vm1" node="n1" score="INFINITY"/></constraints>|'
expect 1 "n2, n3: the constraint cli-prefer-vm1" -- vrms vm migrate --force --dry-run vm1
cluster 's|<constraints/>|<constraints><rsc_colocation id="apart" rsc="vm1" with-rsc="vm2" score="-INFINITY"/></constraints>|'
crm_resource --resource vm2 --meta --set-parameter is-managed --parameter-value false >/dev/null
stops_migration "the constraint apart keeps it apart from vm2"
# A renamed resource keeps the old id of its ban, which "crm_resource --clear" does not find.
cluster 's|<constraints/>|<constraints><rsc_location id="cli-ban-old-on-n2" rsc="vm1" node="n2" score="-INFINITY"/></constraints>|'
stops_migration "the constraint cli-ban-old-on-n2 bans it"

# ---- modes

cluster
crm_attribute --name maintenance-mode --update true
stops_all "maintenance-mode is on" "crm_attribute --name maintenance-mode --delete"
cluster "s|<rsc_defaults>|&$(pairs meta_attributes is-managed false)|"
stops_all "rsc_defaults has is-managed=false" "cibadmin --delete"
cluster "s|<primitive id=\"vm1\".*</primitive>|<group id='shop'>$(pairs meta_attributes maintenance true)&</group>|"
stops_migration "shop has maintenance=true"
for lifetime in reboot forever; do
	cluster
	crm_attribute --lifetime $lifetime --node n2 --name maintenance --update on
	stops_migration "n2 has maintenance=on"
	crm_attribute --lifetime $lifetime --node n2 --name standby --update on
	stops_migration "n2: the host is in standby"
done
cluster
crm_attribute --name stop-all-resources --update true
crm_simulate --xml-file "$CIB_file" --in-place >/dev/null
expect 2 "stop-all-resources is on" -- vrms vm start --yes --dry-run vm1
obey
expect 0 -- vrms vm start --yes --dry-run vm1
for host in n1 n2 n3; do transient $host standby on; done
expect 2 "n2: the host is in standby; to change that: vrms undrain n2" -- vrms vm start --yes --dry-run vm1

# A start that has failed everywhere is told once.
cluster
crm_simulate --xml-file "$CIB_file" --in-place --op-inject=vm1_start_0@n{1,2,3}=1 >/dev/null
expect 0 "n1, n2, n3: " -- vrms vm show vm1
[ "$(grep -c 'start failed' "$work/output")" = 1 ] || fail "not once: $(cat "$work/output")"
expect 0 "start failed" -- sh -c "vrms vm show --json vm1 | jq .failures"

# ---- reading back

cluster
transient n1 standby off
expect 1 "keeps n1 out of standby" -- drain
obey
expect 0 -- drain
for host in n2 n3; do
	transient $host standby yes
	transient $host vrms-storage waiting
done
expect 1 "waits for its storage" -- vrms undrain n2
expect 0 yes -- crm_attribute --lifetime reboot --node n2 --name standby --query
expect 0 "n2, n3: the host waits" -- vrms vm show vm1
cluster "s|<node id=\"2\" uname=\"n2\">|&<instance_attributes id-ref='set'/>|
	s|<node id=\"3\" uname=\"n3\">|&$(pairs instance_attributes standby on)|"
expect 1 "n2 is still in standby, because n3 has standby=on" -- vrms undrain n2
obey
expect 0 "is not in standby" -- vrms undrain n2

overridden() { # SETS NAME VALUE COMMAND...
	cluster "s|<primitive id=\"vm1\"[^>]*>|&$(pairs "$1" "$2" "$3" "$(rule_until 2999-01-01)")|"
	cp "$CIB_file" "$work/before.xml"
	expect 1 "would have no effect, because vm1 has $2=$3" -- vrms vm "${@:4}" --yes vm1
	cmp "$CIB_file" "$work/before.xml" || fail "the refused command has changed the CIB"
	obey
	expect 0 -- vrms vm "${@:4}" --yes --dry-run vm1
}
overridden meta_attributes target-role Started stop --no-wait
overridden meta_attributes priority 1 edit --priority 5
overridden instance_attributes force_stop false edit --param force_stop=true

[ "$failures" -eq 0 ] || exit 1
echo "all as expected"
