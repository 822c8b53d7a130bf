#!/bin/bash
# The plan with remote hosts, and exclusive fail-over lists, as Pacemaker's real scheduler sees them.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
. "${srcdir:-.}/tests/cli/lib.sh"

needs "crm_simulate cibadmin xmllint jq" "pacemaker pacemaker-cli-utils libxml2-utils jq"
vrms=${VRMS:-./vrms}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
lenient_schemas "$work/schemas"
export PCMK_schema_directory=$work/schemas CIB_shadow_dir=$work
cib=$work/cib.xml

generate() { "${srcdir:-.}/tests/fakes/cluster.py" "$1" "$2" "$work" 3; } # HOSTS VMS
write() { "$vrms" plan --state "$cib" --write "$cib" "$@" >"$work/output" || [ $? = 2 ]; }
schedule() {
	crm_simulate --xml-file "$cib" --simulate --save-output "$work/next.xml" >"$work/scheduled"
	mv "$work/next.xml" "$cib"
}
values() { xmllint --xpath "$1" "$cib" | cut -d '"' -f 2 | sort -V | paste -s -d ' '; }
count() { xmllint --xpath "count($1)" "$cib"; }
hosts_of() { values "//rsc_location[.//resource_ref/@id='$1']/@node"; }
delete() { CIB_file=$cib cibadmin --delete-all --force --xpath "$1"; }
set_attribute() { CIB_file=$cib crm_attribute --node "$1" --name "$2" --update "$3"; }
add_constraint() { CIB_file=$cib cibadmin --create --scope constraints --xml-text "$1"; }
same() { [ "$2" = "$3" ] || fail "$1: '$3' instead of '$2'"; }
scheduled() { grep -E "$1" "$work/scheduled" || fail "no '$1' in: $(cat "$work/scheduled")"; }

echo "# The ring n5 to n7 has no sizes and gets no VMs.  A small cluster has the usual lists."
generate 4 8
write
same "the own host and the list of vm1" "n1 n2 n3 n4" "$(hosts_of vm1)"
same "exclusive constraints" 0 "$(count '//*[@resource-discovery]')"
schedule

echo "# The scheduler knows the loss of a remote host, and that of a holder costs no VM."
moved() {
	"$vrms" "$@" --state "$cib" --json >"$work/moved" || fail "exit $?: $*"
	jq -c '[.vms[].name, .notes[]?] | sort' "$work/moved"
}
same "VMs after the loss of n1" '["vm1","vm5"]' "$(moved plan --fail n1)"
same "VMs after the loss of a holder" "[]" "$(moved plan --fail n5)"
same "VMs that a drain of a holder moves" "[]" "$(moved drain n5)"

echo "# A remote host without an entry in <nodes> can be drained."
generate 3 3
delete "//node[@type='remote']"
expect 0 'vm1' -- "$vrms" drain n1 --state "$cib"

echo "# With more than 32 hosts, each VM is confined to its host and four others."
generate 30 30
write
same "constraints that are not exclusive" 0 "$(count '//rsc_location[not(@resource-discovery)]')"
same "hosts of vm1" 5 "$(hosts_of vm1 | wc -w)"
are_valid_cibs 3.7 "$cib"
schedule
same "probed hosts" "$(hosts_of vm1)" "$(values "//node_state[.//lrm_resource/@id='vm1']/@uname")"
cp "$cib" "$work/confined.xml"
write
cmp "$cib" "$work/confined.xml"
listed=$(hosts_of vm1)

echo "# The lists stay as they are where they can, so that few probes follow."
set_attribute n9 standby on
schedule
write
schedule
probes=$(grep -c ' monitor on ' "$work/scheduled")
[ "$probes" -le 45 ] || fail "$probes probes after the drain of one host"
cp "$work/confined.xml" "$cib"

echo "# A drain moves a VM beyond its list."
for host in ${listed#n1 }; do
	set_attribute "$host" maintenance true
done
expect 0 'vm1' 'n1 -> ' -- "$vrms" drain n1 --state "$cib"

echo "# A VM that is down gets a host with room, and starts there."
cp "$work/confined.xml" "$cib"
for host in $listed; do
	set_attribute "$host" standby on
done
schedule
scheduled 'Stop +vm1 '
write
schedule
scheduled 'Start +vm1 '

echo "# New lists drop the probes on the hosts that a VM has lost."
schedule
write
same "probes of vm1 on its old host" 0 "$(count "//node_state[@uname='${listed##* }']//lrm_resource[@id='vm1']")"

# Pacemaker erases the history of n1 when another holder connects to it.  vm1 still runs there.
for state in "//lrm_resource[@id='n1']" "//node_state[@uname='n1']/lrm"; do
	echo "# Lists that are written without $state keep the probe on the VM's host."
	cp "$work/confined.xml" "$cib"
	set_attribute n1 standby on
	delete "$state"
	write
	[[ " $(hosts_of vm1) " == *" n1 "* ]] || fail "vm1 has lost n1: $(hosts_of vm1)"
done
schedule
scheduled 'vm1 +monitor on n1$'

echo "# A stopped VM is not probed everywhere again."
cp "$work/confined.xml" "$cib"
CIB_file=$cib crm_resource --resource vm1 --meta --set-parameter target-role --parameter-value Stopped >/dev/null
schedule
write
same "hosts of the stopped VM" "$listed" "$(hosts_of vm1)"

echo "# New lists keep the target of a move, and that of a migration under way."
generate 4 4
sed -i '/<lrm_resource id="vm2"/s/operation="start"\([^>]*\)op-status="0"/operation="migrate_to" migrate_source="n2" migrate_target="n6"\1op-status="-1"/' "$cib"
add_constraint '<rsc_location id="vrms-move-vm1" rsc="vm1"><rule id="move" score="INFINITY">
	<expression id="to" attribute="#uname" operation="eq" value="n5"/></rule></rsc_location>'
write --exclusive
same "hosts of the VM with a move" "n1 n2 n3 n4 n5" "$(hosts_of vm1)"
same "hosts of the migrating VM" "n1 n2 n3 n4 n6" "$(hosts_of vm2)"

echo "# A stopped VM does not hold the VM that it follows on its old hosts."
generate 3 3
add_constraint '<rsc_colocation id="with" rsc="vm2" with-rsc="vm1" score="INFINITY"/>'
schedule
write --exclusive
same "hosts of the follower" "$(hosts_of vm1)" "$(hosts_of vm2)"
CIB_file=$cib crm_resource --resource vm2 --meta --set-parameter target-role --parameter-value Stopped >/dev/null
schedule
write --exclusive
same "constraints of the stopped follower" 0 "$(count "//resource_ref[@id='vm2']")"

echo "# With remote hosts, a plain --apply leaves the lists exclusive."
CIB_file=$cib "$vrms" plan --apply >"$work/output" || [ $? = 2 ]
same "constraints that are not exclusive" 0 "$(count '//rsc_location[not(@resource-discovery)]')"
[ "$failures" = 0 ]
