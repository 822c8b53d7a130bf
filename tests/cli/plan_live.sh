#!/bin/sh
# vrms plan, drain, undrain, rebalance on a "running" cluster: the CIB is a file, patched by the
# real cibadmin, and before each question Pacemaker's real scheduler does what the CIB asks for.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
. "${srcdir:-.}/tests/cli/lib.sh"

needs "crm_diff crm_simulate cibadmin xmllint" "pacemaker pacemaker-cli-utils libxml2-utils"
vrms=$(command -v "${VRMS:-./vrms}")
vrms=$(cd "$(dirname "$vrms")" && pwd)/$(basename "$vrms")
export GLIBC_TUNABLES=glibc.malloc.tcache_count=60000 # a fifth of crm_simulate's time is malloc()
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export CIB_shadow_dir="$work" CIB="$work/cib.xml" IDLE="$work/idle" RACE="$work/race" MUTE="$work/mute" HANG="$work/hang"
export BUSY="$work/busy"

lenient_schemas "$work/schemas"
export PCMK_schema_directory="$work/schemas"

mkdir "$work/bin" "$work/written"
cat >"$work/bin/cibadmin" <<END
#!/bin/sh
case \$1 in
--query)
	if [ ! -e "$MUTE" ] && ! cmp -s "$CIB" "$CIB.before"; then # else it is at rest
		cp "$CIB" "$CIB.before"
		crm_simulate -x "$CIB" -X >"$work/simulated" 2>&1
	fi
	cat "$CIB" ;;
--patch)
	cat >"$CIB.patch"
	if [ -e "$RACE" ]; then # somebody else comes first
		rm "$RACE"
		CIB_file="$CIB" $(command -v cibadmin) --create --scope constraints --xml-text \
			'<rsc_location id="theirs" rsc="vm1" node="n1" score="1"/>'
	fi
	if [ -s "$BUSY" ]; then # Others come first once for each line of that file.
		sed -i 1d "$BUSY"
		CIB_file="$CIB" $(command -v cibadmin) --bump
	fi
	CIB_file="$CIB" $(command -v cibadmin) --patch -x "$CIB.patch" &&
		cp --backup=numbered "$CIB" "$work/written/cib" ;;
esac
END
cat >"$work/bin/crmadmin" <<'END'
#!/bin/sh
[ ! -e "$HANG" ] || {
	echo $$ >"$HANG"
	exec sleep 600
}
[ -e "$IDLE" ] && echo "Controller on $2 in state S_IDLE: ok" || echo "Controller on $2 in state S_TRANSITION_ENGINE: ok"
END
cat >"$work/bin/attrd_updater" <<'END'
#!/bin/sh
[ "$2" = --private ] && [ -z "${ATTRD_FAILS:-}" ]
END
chmod +x "$work/bin/attrd_updater" "$work/bin/cibadmin" "$work/bin/crmadmin"
PATH="$work/bin:$PATH"

# Three nodes of 100, six VMs of 20, two on each node.
python3 - >"$work/first.xml" <<'END'
nodes = ["n1", "n2", "n3"]
key = "11111111-2222-3333-4444-555555555555"
print('<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.7" admin_epoch="0" epoch="7" num_updates="3" have-quorum="1" dc-uuid="1">')
print('<configuration><crm_config><cluster_property_set id="p"><nvpair id="p-s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config><nodes>')
for i, node in enumerate(nodes, 1):
    print(f'<node id="{i}" uname="{node}"><utilization id="u{i}"><nvpair id="u{i}-m" name="memory" value="100"/></utilization></node>')
print("</nodes><resources>")
for v in range(1, 7):
    print(f'<primitive id="vm{v}" class="ocf" provider="vrms" type="VirtualMachine"><meta_attributes id="vm{v}-meta"><nvpair id="vm{v}-live" name="allow-migrate" value="true"/></meta_attributes><utilization id="vm{v}-u"><nvpair id="vm{v}-m" name="memory" value="20"/></utilization></primitive>')
print('</resources><constraints></constraints><rsc_defaults><meta_attributes id="d"><nvpair id="d-s" name="resource-stickiness" value="100"/></meta_attributes></rsc_defaults></configuration><status>')
for i, node in enumerate(nodes, 1):
    print(f'<node_state id="{i}" uname="{node}" crmd="online" in_ccm="true" join="member" expected="member"><lrm id="{i}"><lrm_resources>')
    for v in range(1, 7):
        rc, op = (0, "start") if (v - 1) // 2 + 1 == i else (7, "monitor")
        print(f'<lrm_resource id="vm{v}" class="ocf" provider="vrms" type="VirtualMachine"><lrm_rsc_op id="vm{v}_last_0" operation_key="vm{v}_{op}_0" operation="{op}" crm_feature_set="3.16.1" transition-key="1:1:{rc}:{key}" transition-magic="0:{rc};1:1:{rc}:{key}" on_node="{node}" call-id="{v}" rc-code="{rc}" op-status="0" interval="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>')
    print("</lrm_resources></lrm></node_state>")
print("</status></cib>")
END
make_cib() { # QUORUM
	sed "s/have-quorum=\"1\"/have-quorum=\"$1\"/" "$work/first.xml" >"$CIB"
	rm -f "$RACE" "$MUTE" "$CIB.before"
	: >"$IDLE"
}

epoch() { sed -n 's/^<cib .* epoch="\([0-9]*\)".*/\1/p' "$CIB"; }
unchanged() { # WHAT EPOCH: nobody has changed the configuration since
	[ "$(epoch)" = "$2" ] || {
		echo "FAILED: $1: epoch $(epoch) instead of $2"
		failures=$((failures + 1))
	}
}
# cib_has COUNT PATTERN
cib_has() {
	count=$(grep -o -- "$2" "$CIB" | wc -l)
	[ "$count" = "$1" ] || {
		echo "FAILED: the CIB has '$2' $count times, not $1, after:"
		cat "$work/output"
		failures=$((failures + 1))
	}
}

make_cib 1
expect 0 'Survives the loss of any 1 host' -- "$vrms" plan
at=$(epoch)
expect 0 'Would be written' 'rsc_location id="vrms-plan-' -- "$vrms" plan --apply --dry-run
unchanged "--dry-run" "$at"
expect 0 'lists are written' -- "$vrms" plan --apply
[ "$(epoch)" -gt "$at" ] || failures=$((failures + 1))
cib_has 1 'value="utilization"'
at=$(epoch)
expect 0 'nothing is written' -- "$vrms" plan --apply
unchanged "a second --apply" "$at"
[ "$(cat "$work/output")" = "The fail-over lists need no change, so nothing is written.
Survives the loss of any 1 host." ] || fail "--apply prints more than its answer: $(cat "$work/output")"
expect 0 'start by list' '[###' -- "$vrms" plan --verbose
expect 0 '"changed": false' -- "$vrms" plan --apply --json
expect 0 '"state":"good"' '"survives":1' -- "$vrms" plan --keep
expect 2 -- "$vrms" plan --apply --survive 2

# Exit 2, and written all the same: the best there is.
cib_has 1 'obj_ref id="vrms-plan-n1-rank1"'

# The short answer says so when a loss is survived only after live migrations.
make_cib 1
sed -i 's/\(id="vm1-m" name="memory" value=\)"20"/\1"70"/; s/stonith-enabled" value="false/stonith-enabled" value="true/
	s|<resources>|&<primitive id="power" class="stonith" type="fence_dummy"/>|' "$CIB"
expect 0 'any 1 host' 'After the loss of n1, live migrations have to make room' -- "$vrms" plan

# Room is not enough: one of three nodes has no quorum.
make_cib 1
sed -i 's/value="100"\/><\/utilization/value="900"\/><\/utilization/' "$CIB"
expect 0 'any 2 hosts' -- "$vrms" plan --survive 2 --state "$CIB"
expect 2 'any 1 host' 'loss of n1 + n2 would leave no quorum' -- "$vrms" plan --survive 2
expect 2 '"barred": "no quorum"' '"survives": 1' -- "$vrms" plan --survive 2 --json
expect 2 'Stay down (6)' 'have no quorum' -- "$vrms" plan --fail n1 --fail n2
expect 0 -- "$vrms" plan --fail n1 --fail n1
expect 2 'loss of n2 would leave no quorum' -- "$vrms" plan --fail n1 --survive 1
policy() { CIB_file=$CIB crm_attribute --name no-quorum-policy --update "$1"; }
policy freeze
expect 2 'Stay down (4)' -- "$vrms" plan --fail n1 --fail n2
votes() { # EXPECTED TOTAL QUORUM FLAGS, and the votes of n1 to n3
	printf '#!/bin/sh\necho "Expected votes: %s\nTotal votes: %s\nQuorum: %s\nFlags: Quorate %s\n 1 %s\n 2 %s\n 3 %s"\n' \
		"$@" >"$work/bin/corosync-quorumtool"
	chmod +x "$work/bin/corosync-quorumtool"
}
votes 5 5 3 Qdevice 1 1 1
expect 0 'any 2 hosts' -- "$vrms" plan --survive 2
# Each host has the quorum device's vote separately, and the total is the view of the host that is asked.
device() { votes "$1" "$2" 3 Qdevice "1 $3" "1 $4" "1 $5\\n 0 $6"; } # EXPECTED TOTAL, the states of n1 to n3, the device's line
device 4 4 A,V,NMW A,V,NMW A,V,NMW '1 Qdevice'
expect 0 'any 1 host' -- "$vrms" plan
for state in NR A,NV,NMW NA,NV,NMW; do
	device 4 4 A,V,NMW $state A,V,NMW '1 Qdevice'
	expect 2 'have no quorum' -- "$vrms" plan --fail n1
	expect 0 -- "$vrms" plan --fail n2
done
expect 1 'n2 lacks the vote of the quorum device' -- "$vrms" drain n1 --reboot --dry-run
expect 1 'n2 lacks the vote of the quorum device' -- "$vrms" fence test n1 --yes
device 4 3 NR A,V,NMW A,V,NMW '0 Qdevice (votes 1)'
expect 0 -- "$vrms" plan --fail n1
expect 2 'loss of n2 would leave no quorum' -- "$vrms" plan
device 5 3 NR A,V,NMW A,V,NMW '0 Qdevice (votes 2)'
expect 2 'loss of n2 would leave no quorum' -- "$vrms" plan
votes 5 5 3 '' 1 3 1
expect 2 'loss of n2 would leave no quorum' -- "$vrms" plan
expect 2 'if n2 dies, the other hosts have no quorum' -- "$vrms" doctor --all
expect 0 'one more host may leave no quorum' -- "$vrms" drain n1 --dry-run
votes 4 3 3 AutoTieBreaker 1 1 1
for pair in lowest:n1 highest:n3 '7 2 1:n2'; do
	printf '#!/bin/sh\necho "quorum.auto_tie_breaker_node (str) = %s"\n' "${pair%:*}" >"$work/bin/corosync-cmapctl"
	chmod +x "$work/bin/corosync-cmapctl"
	expect 2 "loss of ${pair#*:} would leave no quorum" -- "$vrms" plan
done
expect 0 -- "$vrms" plan --fail n1
policy ignore
expect 0 -- "$vrms" plan --survive 2
rm "$work/bin"/corosync-*

# Pacemaker recovers no VM that it does not manage.
make_cib 1
sed -i 's|<nvpair id="vm1-live"|<nvpair id="m" name="is-managed" value="false"/>&|' "$CIB"
expect 2 'Does not survive' -- "$vrms" plan
expect 2 'Stay down (1): vm1' -- "$vrms" plan --fail n1
make_cib 1
sed -i 's|"stonith-enabled" value="false"|"stonith-enabled" value="true"|
	s|<resources>|&<primitive id="power" class="stonith" type="fence_ipmilan"/>|' "$CIB"
CIB_file=$CIB crm_attribute --name maintenance-mode --update true
expect 2 'Does not survive' 'not managed' -- "$vrms" plan --state "$CIB"
expect 2 'Stay down (2)' -- "$vrms" plan --fail n1 --state "$CIB"

# A VM that "vrms vm stop" shuts down needs no other host, but still takes room on its own.
make_cib 1
sed -i 's|<nvpair id="vm1-live"|<nvpair id="r" name="target-role" value="Stopped"/><nvpair id="h" name="maintenance" value="true"/>&|' "$CIB"
expect 0 '5 VMs' '40 %  lost' -- "$vrms" plan --fail n1 --state "$CIB"

# Without quorum, and while somebody else is at work.
make_cib 0
expect 1 'no quorum' -- "$vrms" plan --apply
expect 1 'no quorum' -- "$vrms" drain n1
expect 0 '"state":"frozen"' 'no quorum' -- "$vrms" plan --keep
cib_has 0 vrms-
make_cib 1
: >"$RACE"
expect 0 'lists are written' -- "$vrms" plan --apply
cib_has 1 'id="theirs"'
cib_has 1 'vrms-plan-tag'

# The keeper waits until nothing goes on.
make_cib 1
rm "$IDLE"
expect 0 '"state":"frozen"' 'not idle' -- "$vrms" plan --keep
: >"$IDLE"
expect 0 '"state":"stale"' 'no lists yet' -- "$vrms" plan --keep --dry-run
cib_has 0 vrms-
sed -i 's|<nvpair id="p-s"|<nvpair id="held" name="vrms-lists-held" value="true"/>&|' "$CIB"
expect 0 '"state":"stale"' 'setup has left the first lists out' -- "$vrms" plan --keep
cib_has 0 vrms-plan-
sed -i 's|<nvpair id="held"[^>]*>||' "$CIB"
expect 0 '"state":"written"' -- "$vrms" plan --keep
expect 0 '"state":"good"' -- "$vrms" plan --keep

# Drain, twice, and back.  The first drain loses twelve patches against other changes.
seq 12 >"$BUSY"
expect 0 'drain vm1: n1 -> ' 'drain vm2: n1 -> ' -- "$vrms" drain n1
prints_nothing cat "$BUSY"
cib_has 0 vrms-move-
cib_has 1 'name="standby" value="on"'
at=$(epoch)
expect 0 -- "$vrms" drain n1
unchanged "a second drain" "$at"
expect 0 'n1 has left standby' -- "$vrms" undrain N1
cib_has 0 standby
expect 0 'is not in standby' -- "$vrms" undrain n1
expect 0 '"was_drained": false' -- "$vrms" undrain n1 --json --yes
expect 0 -- "$vrms" rebalance --dry-run
expect 0 'rebalance vm' -- "$vrms" rebalance
cib_has 0 vrms-move-
at=$(epoch)
expect 0 -- "$vrms" rebalance
unchanged "a second rebalance" "$at"
expect 1 "unknown host 'oak'" -- "$vrms" drain oak
expect 0 -- "$vrms" plan --clear
cib_has 0 'vrms-plan-n'

# Pacemaker does otherwise: the constraints are out again and the node is open.
make_cib 1
: >"$MUTE"
expect 1 'Pacemaker does not move vm' 'shows its scores' -- "$vrms" drain n2
cib_has 0 vrms-move-
cib_has 0 standby

# An admin begins maintenance during the moves.  Each command names what is in its way.
"$vrms" drain n2 >"$work/drain" 2>&1 &
soon grep -q vrms-move- "$CIB"
soon grep -q -- '->' "$work/drain"
sed -i 's|<nvpair id="p-s"|<nvpair id="p-m" name="maintenance-mode" value="true"/>&|' "$CIB"
status=0
wait $! || status=$?
[ $status = 1 ] || fail "a drain into maintenance-mode has ended with $status"
expect 0 'does not move vm' 'maintenance-mode is on; to change' -- cat "$work/drain"
expect 0 'No VM can be moved' 'maintenance-mode is on; to change' -- "$vrms" rebalance
lacks 'is done' cat "$work/output" || fail "rebalance claims to have worked"
make_cib 1
CIB_file=$CIB crm_resource -r vm1 --meta -p target-role -v Stopped >/dev/null
expect 1 'told to stop' 'vrms vm start vm1' -- "$vrms" place vm1
expect 1 "unknown VM 'oak'" -- "$vrms" place oak
CIB_file=$CIB crm_attribute --name stop-all-resources --update true
expect 2 'vm2, vm3: stop-all-resources is on' -- "$vrms" place vm2 vm3

# Stopped half-way: likewise.
make_cib 1
: >"$MUTE"
"$vrms" drain n2 >"$work/output" 2>&1 &
soon grep -q vrms-move- "$CIB"
kill $!
wait $! && failures=$((failures + 1))
grep -q interrupted "$work/output" || {
	echo "FAILED: no word of the interruption"
	cat "$work/output"
	failures=$((failures + 1))
}
cib_has 0 vrms-move-

# A constraint names its host only if the attribute is set, without which the command would count as dead.
for fails in "" yes; do
	make_cib 1
	touch "$work/mark"
	ATTRD_FAILS=$fails expect 0 -- "$vrms" drain n2
	find "$work/written" -type f -newer "$work/mark" -exec cat {} + >"$work/moves"
	expect 0 -- grep -q vrms-move- "$work/moves"
	[ "$(id -u)$fails" = 0 ] && status=0 || status=1
	expect "$status" -- grep -q 'vrms-move-vm[0-9]*-by-' "$work/moves"
done

# Moves of somebody else that have not expired.
make_cib 1
sed -i 's|</constraints>|<rsc_location id="vrms-move-vm1" rsc="vm1"><rule id="rr" score="INFINITY"><expression id="ee" attribute="#uname" operation="eq" value="n1"/><date_expression id="dd" operation="lt" end="2999-01-01T00:00:00Z"/></rule></rsc_location></constraints>|' "$CIB"
expect 1 'being moved already' -- "$vrms" drain n2
expect 0 'being moved' -- "$vrms" plan --keep
# They bar nobody once their host has left.  This id is that of release 0.4.
sed -i 's/id="rr"/id="vrms-mover-0-n1"/' "$CIB"
expect 1 'being moved already' -- "$vrms" drain n2
sed -i 's/id="vrms-mover-0-n1"/id="vrms-move-vm1-by-gone"/' "$CIB"
cp "$CIB" "$CIB.moving"
expect 0 -- "$vrms" drain n2
cib_has 0 vrms-move-
mv "$CIB.moving" "$CIB"
expect 0 -- "$vrms" plan --clear
cib_has 0 vrms-move-

# VMs that nothing holds where they are moved to: the node is closed, so they cannot go back.
make_cib 1
sed -i 's/name="resource-stickiness" value="100"/name="resource-stickiness" value="0"/' "$CIB"
expect 0 -- "$vrms" drain n2
cib_has 0 vrms-move-

# Lists would move those: none is written.
make_cib 1
sed -i 's/name="resource-stickiness" value="100"/name="resource-stickiness" value="0"/' "$CIB"
expect 1 'resource-stickiness' -- "$vrms" plan --apply
cib_has 0 vrms-plan-

# Hosts that declare nothing: Pacemaker goes on counting nothing, and no VM stops.
make_cib 1
sed -i 's|<utilization id="u[1-3]">.*</utilization></node>|</node>|' "$CIB"
expect 0 'lists are written' -- "$vrms" plan --apply
cib_has 0 placement-strategy
cib_has 6 'operation="start"'
expect 0 -- "$vrms" plan --clear
cib_has 0 vrms-plan-
# One that declares nothing beside others that do: it is named, and nothing is written.
make_cib 1
sed -i 's|<utilization id="u3">.*</utilization></node>|</node>|' "$CIB"
expect 1 'memory on n3' -- "$vrms" plan --apply
cib_has 0 vrms-plan-

# What was there before is there again.
make_cib 1
sed -i 's|</cluster_property_set>|<nvpair id="p-p" name="placement-strategy" value="default"/></cluster_property_set>|' "$CIB"
expect 0 -- "$vrms" plan --apply
cib_has 1 'value="utilization"'
expect 0 -- "$vrms" plan --clear
cib_has 0 'value="utilization"'
cib_has 1 'value="default"'

# A host that a VM dislikes is none to Pacemaker: no promise, and the loss is told as it would be.
make_cib 1
sed -i 's|<constraints></constraints>|<constraints><rsc_location id="l2" rsc="vm1" node="n2" score="-100"/><rsc_location id="l3" rsc="vm1" node="n3" score="-100"/></constraints>|' "$CIB"
expect 2 'Does not survive' -- "$vrms" plan
expect 2 'Stay down (1): vm1' -- "$vrms" plan --fail n1

# Pacemaker starts a VM without its partner when there is room for one only.
make_cib 1
sed -i -e 's|<constraints></constraints>|<constraints><rsc_colocation id="c" rsc="vm2" with-rsc="vm1" score="INFINITY"/></constraints>|' \
	-e 's|name="memory" value="100"|name="memory" value="60"|; s|name="allow-migrate" value="true"|name="allow-migrate" value="false"|' "$CIB"
expect 2 'Does not survive' -- "$vrms" plan
expect 2 'Stay down' -- "$vrms" plan --fail n1

# It belongs there for good, and leaves all the same when the host is drained.
make_cib 1
sed -i 's|<constraints></constraints>|<constraints><rsc_location id="l1" rsc="vm1" node="n1" score="INFINITY"/></constraints>|' "$CIB"
expect 0 'While n1 is drained' 'n1 is drained and runs no VM' -- "$vrms" drain N1 --yes

# A stopped VM starts where its follower runs, although the follower's list has an empty host.
make_cib 1
sed -i 's|\(vm[12]-live" name=\)"allow-migrate" value="true"|\1"target-role" value="stopped"|' "$CIB"
sed -i 's|</resources><constraints>|<primitive id="db" class="ocf" provider="vrms" type="VirtualMachine"><meta_attributes id="db-meta"><nvpair id="db-role" name="target-role" value="Stopped"/></meta_attributes></primitive>&<rsc_colocation id="near" rsc="vm3" with-rsc="db" score="200"/>|' "$CIB"
expect 0 'lists are written' -- "$vrms" plan --apply
sed -i 's/"Stopped"/"Started"/' "$CIB"
expect 0 'Started n2' -- sh -c "crm_simulate -S -x '$CIB' | grep '[*] db.*Started'"

# A host that lacks something is no target for the VM, but Pacemaker may still try it.
unfit() { # VMS HOST...
	vms=$1 pairs='<nvpair id="outdated" name="vrms-lists-outdated" value="true"/>'
	shift
	for host; do pairs="$pairs<nvpair id='unfit-$host' name='vrms-unfit-$host' value='$vms'/>"; done
	sed -i "s|</crm_config>|<cluster_property_set id='vrms-plan-unfit'>$pairs</cluster_property_set>&|" "$CIB"
}
starts_on() { # VM HOST OPTION...
	started="[*] $1.*Started $2"
	shift 2
	crm_simulate -S -x "$CIB" "$@" | sed -n '/^Revised/,$p' | grep "$started"
}
make_cib 1
expect 0 -- "$vrms" plan --apply
unfit "vm1 gone vm2" n1 n2
expect 0 '"state":"written"' -- "$vrms" plan --keep
expect 0 '"state":"good"' -- "$vrms" plan --keep
expect 0 -- starts_on vm1 n1
expect 0 -- starts_on vm1 n3 --node-down n1
expect 0 -- starts_on vm2 n3 --node-down n1
expect 0 -- "$vrms" drain n1
expect 0 -- starts_on vm1 n3
expect 0 -- starts_on vm2 n3
expect 0 -- "$vrms" plan --clear
cib_has 0 unfit

# A list keeps a host that its VM has left, although the record is older than the list.
make_cib 1
expect 0 -- "$vrms" plan --apply
unfit vm1 n3
sed -i 's|<nvpair id="outdated"[^>]*>||' "$CIB"
expect 0 '"state":"written"' 'a list has a host' -- "$vrms" plan --keep
expect 0 '"state":"good"' -- "$vrms" plan --keep

make_cib 1
unfit vm1 n2 n3
expect 2 'n2 as a host for vm1' -- "$vrms" plan --apply
expect 2 vm1 -- "$vrms" plan --fail n1
expect 2 'lacks something that vm1 needs' -- "$vrms" drain n1 --dry-run
expect 0 -- starts_on vm1 'n[23]' --node-down n1
crm_simulate -S -x "$CIB" --node-down n1 --save-input "$work/down.xml" >/dev/null
expect 0 -- "$vrms" place vm1 --state "$work/down.xml"
sed 's|<constraints>|&<rsc_location id="ban" rsc="vm1" node="n1" score="-INFINITY"/>|' "$CIB" >"$work/ban.xml"
expect 0 -- "$vrms" plan --state "$work/ban.xml"
CIB_file=$CIB crm_resource -r vm1 --meta -p allow-migrate -v false >/dev/null
expect 2 'lacks something that vm1 needs' -- "$vrms" drain n1
expect 0 -- starts_on vm1 n1

# A stopped VM starts on the host that has everything, although another one is emptier.
make_cib 1
sed -i 's|\(vm1-live" name=\)"allow-migrate" value="true"|\1"target-role" value="Stopped"|' "$CIB"
unfit vm1 n1 n2
expect 0 -- "$vrms" plan --apply
sed -i 's/"Stopped"/"Started"/' "$CIB"
expect 0 -- starts_on vm1 n3

# Ended while crmadmin hangs, as vrmsd does at a change of the membership: nothing stays behind.
make_cib 1
: >"$HANG"
"$vrms" plan --keep --dry-run >"$work/output" 2>&1 &
soon test -s "$HANG"
kill $!
wait $! && failures=$((failures + 1))
(soon has_ended "$(cat "$HANG")") || {
	echo "FAILED: crmadmin outlives who has asked it"
	kill "$(cat "$HANG")"
	failures=$((failures + 1))
}
rm "$HANG"

# Combinations that mean nothing.
expect 1 'one of --apply' -- "$vrms" plan --apply --clear
expect 1 'not with --state' -- "$vrms" plan --apply --state "$CIB"
expect 1 '--dry-run is for' -- "$vrms" plan --dry-run
expect 1 '--timeout' -- "$vrms" drain n1 --timeout soon

expect 0 -- are_valid_cibs 3.7 "$work"/written/*

[ "$failures" -eq 0 ] || exit 1
echo "all as expected"
