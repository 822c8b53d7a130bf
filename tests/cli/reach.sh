#!/bin/bash
# A drain moves no connection to a host that cannot reach the remote host, and disconnects a drained remote host.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:=.}/tests/cli/lib.sh"
needs "jq ip python3 crm_simulate" "jq iproute2 python3 pacemaker-cli-utils"
# shellcheck source=tests/fakes/stand_in.sh
. "$srcdir/tests/fakes/stand_in.sh"
ip link set lo up
mkdir "$work/bin"
export CIB_file=$work/cib.xml CIB_shadow_dir=$work

# The scheduler carries out each change at once.
cat >"$work/bin/cibadmin" <<END
#!/bin/sh
$(command -v cibadmin) "\$@" || exit
[ "\$1" != --query ] || exit 0
cat $CIB_file >>$work/written
crm_simulate -x $CIB_file -X -G $work/graph >/dev/null && cat $work/graph >>$work/graphs
END
printf '#!/bin/sh\necho "Controller on n1 in state S_IDLE: ok"\n' >"$work/bin/crmadmin"
chmod +x "$work"/bin/*
PATH=$work/bin:$PATH

connection() { # NAME PORT
	echo "<primitive id='$1' class='ocf' provider='pacemaker' type='remote'><instance_attributes id='$1-i'>
		<nvpair id='$1-s' name='server' value='127.0.0.1'/><nvpair id='$1-p' name='port' value='$2'/>
		</instance_attributes></primitive>"
}
holder_is() { expect 0 "on: $1" -- crm_resource --locate --resource far; }
hosts_answer() { # REPLY_OF_N1 REPLY_OF_N2 REPLY_OF_N3
	echo '{"gather": {"ok": true, "id": 1}, "gathered": {"ok": true, "done": true, "hosts":
		{"n1": '"$1"', "n2": '"$2"', "n3": '"$3"'}}}' >"$work/answers.json"
	stand_in "$CIB_file" "$work/answers.json"
}
open='{"answer": {"far": true}}' shut='{"answer": {"far": false}}' old='{"error": "vrms knows no such question"}'

# Port 3121 accepts connections.  Port 3123 has a full queue, so it drops them as a firewall does.
python3 -c 'import socket, time
held = [socket.create_server(("127.0.0.1", 3121)), socket.create_server(("127.0.0.1", 3123), backlog=0),
        socket.create_connection(("127.0.0.1", 3123))]
print("ready", flush=True)
time.sleep(900)' >"$work/ready" &
read -r _ <"$work/ready"

# A host tries all remote hosts at once, or these would take 500 s.
echo "<cib validate-with='pacemaker-3.0'><configuration><crm_config/><nodes/><resources>$(connection far 3121; for i in {1..250}; do connection "r$i" 3123; done)
	</resources><constraints/></configuration></cib>" >"$CIB_file"
SECONDS=0
timeout 60 vrms answer reach <<<'{}' >"$work/reach.json"
echo "# 250 silent hosts took $SECONDS s"
jq -e '.answer | length == 251 and map_values(select(.)) == {far: true}' "$work/reach.json"

cat >"$CIB_file" <<END
<cib validate-with="pacemaker-3.0" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o-s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3"/></nodes>
<resources>$(connection far 3121)</resources>
<constraints><rsc_location id="home" rsc="far" node="n1" score="100"/></constraints></configuration>
<status><node_state id="far" uname="far" remote_node="true"/></status></cib>
END
crm_simulate -x "$CIB_file" -X -u n1 -u n2 -u n3 >/dev/null
holder_is n1

# The drain is refused, and changes nothing, if no other host reaches the remote host.
hosts_answer "$open" "$shut" "$shut"
cp "$CIB_file" "$work/before.xml"
expect 1 'far would be fenced' 'port 3121 of 127.0.0.1' -- vrms drain n1 --dry-run
expect 1 'far would be fenced' -- vrms drain n1 --force
expect 0 -- cmp "$CIB_file" "$work/before.xml"

# It is also refused if the admin's constraint is stronger than the preference.
hosts_answer "$open" "$shut" "$open"
cibadmin --create --scope constraints --xml-text '<rsc_location id="ban" rsc="far" node="n3" score="-INFINITY"/>'
expect 1 'would move to n2' -- vrms drain n1
cp "$work/before.xml" "$CIB_file"

# Pacemaker by itself would choose n2.
expect 0 -- vrms drain n1
holder_is n3

# The connection does not return to a host that has lost its way, and a silent host keeps its last result.
hosts_answer "$shut" "$old" "$open"
expect 0 -- vrms undrain n1
holder_is n3
expect 1 'n2 does not tell' 'far would be fenced' -- vrms drain n3 --dry-run

# The preference goes when all hosts reach the remote host again.
hosts_answer "$open" "$open" "$open"
expect 0 -- vrms undrain n1
expect 1 -- grep vrms-reach- "$CIB_file"

# A drain delays the stop on the holder wherever the operations are defined, and leaves the resources as they were.
resources() { cibadmin --query --scope resources; }
monitor="<op id='far-monitor' name='monitor' interval='10s'/>" stop="<op id='far-stop' name='stop' interval='0s' timeout='1min'/>"
far=$(connection far 3121) lender="<template id='lender' class='ocf' provider='pacemaker' type='Dummy'>"
far=${far%</primitive>}
for list in "$far<operations>$monitor</operations></primitive>" \
	"$lender<operations id='lent'>$monitor</operations></template>$far<operations id-ref='lent'/></primitive>" \
	"$far<operations>$monitor$stop</operations></primitive>"; do
	cibadmin --replace --scope resources --xml-text "<resources>$list</resources>"
	resources >"$work/resources.xml"
	: >"$work/graphs"
	expect 0 -- vrms drain n1
	expect 0 -- cmp "$work/resources.xml" <(resources)
	expect 0 -- vrms undrain n1
	expect 0 -- test "$(grep -c 'CRM_meta_name="stop".*CRM_meta_start_delay="3000"' "$work/graphs")" = 1
done

# The drain of another host delays nothing.  Only the undrain of its own host removes the delay that a drain has left.
expect 0 -- grep -q vrms-stop-delay-1-set-far "$work/written"
: >"$work/written"
expect 0 -- vrms drain n2
expect 1 -- grep vrms-stop-delay- "$work/written"
cibadmin --modify --allow-create --xml-text "<op id='far-stop'><meta_attributes id='vrms-stop-delay-1-set-far'/></op>"
expect 0 -- vrms undrain n2
expect 0 -- grep vrms-stop-delay- "$CIB_file"
expect 0 -- vrms undrain n1
expect 0 -- cmp "$work/resources.xml" <(resources)

# A drained remote host is disconnected, and stays so while its daemon does not answer.
expect 0 -- vrms drain far --stay-connected
holder_is n1
expect 0 'far is disconnected' -- vrms drain far
expect 0 'NOT running' -- crm_resource --locate --resource far
expect 0 'far is disconnected' -- vrms drain far
hosts_answer "$old" '{"answer": {"listens": false}}' "$old"
expect 1 'far stays drained' -- vrms undrain far
no_stand_in
expect 0 'far has left standby' -- vrms undrain far
holder_is n1
[ "$failures" = 0 ]
