#!/bin/bash
# vrms status, node, top and rebalance on generated clusters, with a stand-in for vrmsd.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:=.}/tests/cli/lib.sh"
needs "cibadmin crm_simulate jq python3 tmux" "pacemaker-cli-utils jq python3 tmux"
# shellcheck source=tests/fakes/stand_in.sh
. "$srcdir/tests/fakes/stand_in.sh"

cluster() { # SED JQ: what is other than in the healthy cluster
	sed "$1" "$work/cib.xml" >"$work/changed.xml"
	jq "def at(host): .gathered.hosts[host].answer; $2" "$work/answers.json" >"$work/changed.json"
	stand_in "$work/changed.xml" "$work/changed.json"
}
holds() { # FILTER COMMAND...
	"${@:2}" >"$work/json"
	jq -e "$1" "$work/json" >/dev/null || fail "${*:2}: not $1 in $(cat "$work/json")"
}

"$srcdir/tests/fakes/cluster.py" 3 9 "$work"
expect 1 "vrmsd does not run here" -- vrms status
expect 3 "VRMS UNKNOWN" -- vrms status --nagios
for slip in 'status --warning 2' 'status --json' 'status --html -' 'stauts' 'doctor --json' 'backup status -w'; do
	expect 3 "VRMS UNKNOWN - " -- sh -c "vrms $slip --nagios 2>/dev/null"
done
CIB_file=$work/cib.xml expect 0 "9 VMs run, survives" "vrmsd does not run here" "-数据 库" -- vrms status
expect 0 "9 VMs run, survives" -- vrms status --state "$work/cib.xml"
lacks "its power" vrms status --state "$work/cib.xml"
sed 's/type="fence_[a-z_]*"/type="fence_ipmilan"/' "$work/cib.xml" >"$work/ipmi.xml"
expect 0 "any 1 host, but not of its power" -- vrms status --state "$work/ipmi.xml"
expect 1 "$work/none.xml: No such file" -- vrms status --state "$work/none.xml"

# Without vrmsd a child answers for this host.  It gets the caller's time limit, and it starts even
# when an upgrade has removed the program's file.
mkdir "$work/alone"
sed "s/\"n1\"/\"$(uname -n)\"/g" "$work/cib.xml" >"$work/alone/cib.xml"
alone() { # SCRIPT: what corosync-cmapctl does
	printf '#!/bin/sh\n%s\n' "$1" >"$work/alone/corosync-cmapctl"
	chmod +x "$work/alone/corosync-cmapctl"
	cp "$(command -v vrms)" "$work/alone/vrms"
	# shellcheck disable=SC2094
	{
		rm "$work/alone/vrms"
		CIB_file=$work/alone/cib.xml PATH=$work/alone:$PATH /dev/fd/3 node show "$(uname -n)"
	} 3<"$work/alone/vrms"
}
expect 0 "to n2: down" -- alone 'echo "stats.knet.node2.link0.connected (u8) = 0"'

# The transport udpu has no keys of knet, and corosync-cmapctl fails if it finds no key at all.
mkdir "$work/udpu"
cat >"$work/udpu/corosync-cmapctl" <<'END'
#!/bin/sh
case $* in
*icmap*) printf 'nodelist.node.0.%s\n' 'nodeid (u32) = 1' 'ring0_addr (str) = 127.0.0.1' ;;
*stats | *stats.pg.*) echo 'stats.pg.msg_reserved (u32) = 0' ;;
*) exit 1 ;;
esac
END
chmod +x "$work/udpu/corosync-cmapctl"
PATH=$work/udpu:$PATH holds '.answer.corosync.links_down == []' vrms answer facts <<<'{}'

# shellcheck disable=SC2016
expect 0 "not finished after 3000 ms" -- alone '[ "$2" != stats ] || kill -STOP $PPID'

# Put together from its parts, the CIB says the same; all of it is not asked for.
mkdir "$work/bin"
printf '#!/bin/sh\n[ $# != 1 ] && CIB_file=%s exec %s "$@"\n' "$work/cib.xml" "$(command -v cibadmin)" >"$work/bin/cibadmin"
chmod +x "$work/bin/cibadmin"
PATH=$work/bin:$PATH holds ".vms == $(CIB_file=$work/cib.xml vrms status --json | jq .vms)" vrms status --json

# A VM without a history is where the record of its migration says, unless a probe has missed it there.
records='s|</status>|<lrm_resources id="vrms-migration-vm1" target="n1"/>\
	<lrm_resources id="vrms-migration-vm4" target="n2"/>&|'
awaited='.vms[0].state == "migrating" and .vms[0].host == "n1" and .vms[3].state == "down" and
	all(.problems[] | select(.level != "note").names[]; . != "web1")'
cluster "/vm[14]_start_0/d; $records" .
holds "$awaited" vrms status --json
no_stand_in
sed -i 's/cib\.xml/changed.xml/' "$work/bin/cibadmin"
PATH=$work/bin:$PATH holds "$awaited" vrms status --json

cluster '' .
expect 0 "VRMS OK - san1: quorum 3 of 3, 9 VMs run, survives the loss of any 1 host" -- vrms status --nagios
expect 0 "n2      online     3    50 %   2 %  3 VMs start again elsewhere" -- vrms node list
expect 0 "-数据 库  running   n2" -- vrms node show N2
expect 1 "unknown host 'n4'; there are n1, n2, n3" -- vrms node show n4
expect 1 "needs a terminal" -- vrms top
holds '.tuning.token_ms == 3000 and (.vms[1] | .resource == "vm2" and .since_s == 1700000000 and
	(.next_host | IN("n1", "n3")))' vrms status --json

# Corosync's names may have a domain that the CIB lacks.  A namesake in another domain stays apart.
cluster '' '.gathered.hosts |= with_entries(.key += ".example.org")'
holds '.health == "ok" and all(.hosts[]; has("cpu"))' vrms status --json
cluster '' '.gathered.hosts["n2.example.org"] = .gathered.hosts.n2'
holds '.vms[1].also_on == ["n2.example.org"]' vrms status --json
cluster '' '.gathered.hosts |= with_entries(.key += ".example.org") + {"n2.example.net": .n2}'
holds '.vms[1].also_on == ["n2.example.net"]' vrms status --json
cluster '' '.gathered.hosts |= del(.n2) + {"n2.example.org": {error: "silent"}, "n2.example.net": .n2}'
holds '.vms[1].also_on == ["n2.example.net"]' vrms status --json

# An earlier migration away stays in a host's history.
away='<lrm_rsc_op id="m" operation="migrate_to" interval="0" call-id="0" rc-code="0" op-status="0" last-rc-change="9"/>'
cluster "/vm[14]_start_0/s|</lrm_resource>|$away&|; /vm4_start_0/s/op-status=.0./op-status='-1'/" .
holds '.vms[0].since_s == 1700000000 and .vms[3].state == "starting"' vrms status --json

# A migration that keeps failing is a problem only while it is repeated.
failed_migration() { # SOURCE ATTEMPTS TIME [SED]
	cluster "s|</status>|<lrm_resources id='vrms-failed-migration-vm1' source='$1' target='n2' \
		attempts='$2' time='$3' reason='no\\&#10;%s route'/>&|; ${4:-}" .
}
failed_migration n1 2 "$(date +%s)"
expect 1 "web1: the migration to n2 keeps failing: no?%s route" -- vrms status --nagios
CIB_file=$work/changed.xml expect 0 "moves the VM off n1" -- vrms vm show vm1
failed_migration n1 2 9 '/<node id="1"/s/"off"/"on"/'
holds 'any(.problems[].text; endswith("end the standby of n1"))' vrms status --json
failed_migration n1 2 9 "/vm1_start_0/s|</lrm_resource>|<lrm_rsc_op id='m' operation='migrate_to' op-status='-1'/>&|"
holds 'any(.problems[]; .id == "vm.migration")' vrms status --json
failed_migration n1 2 9
expect 0 "VRMS OK" -- vrms status --nagios
failed_migration n1 1 "$(date +%s)"
expect 0 "VRMS OK" -- vrms status --nagios
failed_migration n3 2 "$(date +%s)"
expect 0 "VRMS OK" -- vrms status --nagios

# Room is not all that a fail-over needs.
cluster '/<node id="3"/s/"off"/"on"/; /<node id="1"/s/6144/5120/' .
expect 0 "does not survive the loss of n2" "2 start again," "finds no room" "vrms drain n3" -- vrms status
cluster '/<node_state id="3"/s/"online" in_ccm="true"/"offline" in_ccm="false"/' 'del(.gathered.hosts.n3)'
expect 0 "quorum 2 of 3, 6 of 9 VMs run, survives no loss" "n3: lost, and not fenced yet" \
	"web3, web6, web9: on a lost host" "no quorum: nothing starts again" -- vrms status
expect 2 "VRMS CRITICAL" -- vrms status --nagios
cluster '/class="stonith"/d' .
expect 0 "no fence device: nothing starts again" -- vrms status
cluster 's/"n1 n2 n3"/"n1 n2"/' .
expect 2 "does not survive the loss of n3" "no device can fence n3" -- vrms status --nagios
expect 0 "no fence device" -- vrms vm list web3
cluster '' '.status.quorate = false | at("n1").definitions_s = 1700000000'
expect 2 "san1: no quorum" "n1: definitions of VMs as of 2023-11-14 22:13:20" -- vrms status
# A host whose copies of the definitions are those of the asking host says only that.
mkdir -p "$work/etc/vrms/vm/.state"
cp -a /etc/passwd /etc/group /etc/ld.so.cache /etc/alternatives "$work/etc"
mount --bind "$work/etc" /etc
bind_confdir
no_copies='{"copies_digest": "0000000000000000-2e1472b57af294d1"}'
holds '.answer | .same_copies and .copies == null' vrms answer host <<<"$no_copies"
echo '{"name": "vm1", "version": 1, "xml": "<domain/>"}' >/etc/vrms/vm/.state/vm1.json
echo '<edited/>' >/etc/vrms/vm/vm1.xml
holds '.answer | .same_copies == null and .copies.vm1' vrms answer host <<<"$no_copies"
cluster "s,$work/vm1.xml,$CONFDIR/vm/vm1.xml," 'at("n2").same_copies = true'
expect 0 "n2: $CONFDIR/vm/vm1.xml has an edit" -- vrms status
rm -r "$work/etc/vrms/vm"
umount --lazy /etc
cluster '' 'at("n2").conflicts = ["/etc/vrms/vm/web1.conflict-1"]'
expect 0 "n2: the edit in /etc/vrms/vm/web1.conflict-1 conflicts" -- vrms status

# The reason why a VM would stay down is the true one, or is left out.
unmanaged='s|<nvpair id="vm1-target|<nvpair id="m" name="is-managed" value="false"/>&|'
bans='s|<constraints/>|<constraints><rsc_location id="a" rsc="vm4" node="n2" score="-INFINITY"/>\
<rsc_location id="b" rsc="vm4" node="n3" score="-INFINITY"/></constraints>|'
cluster "$unmanaged" .
expect 0 "2 start again, web1 is not managed" -- vrms node list
cluster "$bans" .
expect 0 "2 start again, web4 has no other host" -- vrms node list
expect 0 "no other host" -- vrms vm list web4
cluster "$bans; /vm[17]_start_0/d" 'del(at("n1").domains["web1", "web7"])'
expect 0 "  web4 has no other host" -- vrms node list
cluster "$unmanaged; $bans" .
expect 0 "1 starts again, web1 and 1 more stay down" -- vrms node list
cluster '/<node_state id="3"/s/"online" in_ccm="true"/"offline" in_ccm="false"/' 'del(.gathered.hosts.n3)'
expect 0 "no quorum" -- vrms vm list web1

# libvirt knows better than the CIB whether a VM without a monitor runs, unless the resource names
# another libvirt.
cluster 's|<nvpair id="vm7-config|<nvpair id="h" name="hypervisor" value="lxc:///"/>&|
	/<primitive id="vm3"/s/Started/Stopped/; s/interval="10s"/& enabled="false"/' \
	'del(at("n1").domains["web1", "web4", "web7"], at("n3").domains.web3) | at("n2").domains.web4.state = "running"'
holds '[.vms[0, 2, 3, 6] | .state + " " + .host] == ["down n1", "stopped n3", "running n2", "running n1"] and
	.vms[0].why == ["it has ended on n1, and Pacemaker has not noticed"] and .hosts[0].vms == 1' vrms status --json

# Without the CIB, a host of a cluster knows neither all VMs nor which of them are protected.
mkdir "$work/deaf"
printf '#!/bin/sh\nexit 102\n' >"$work/deaf/cibadmin"
chmod +x "$work/deaf/cibadmin"
no_stand_in
PATH=$work/deaf:$PATH expect 0 "next host" -- vrms vm list
touch /run/corosync.pid
PATH=$work/deaf:$PATH expect 1 "the cluster's VMs are not known" -- vrms vm list
LIBVIRT_DEFAULT_URI=test:///default PATH=$work/deaf:$PATH expect 0 "not known" "may be missing" -- vrms vm list
rm /run/corosync.pid

# Failures and missing votes need an admin.  A VM that has crashed once and runs again does not.
transient() { # NODE NAME=VALUE...: prints a command for sed
	local pair pairs=
	for pair in "${@:2}"; do pairs+="<nvpair id=\"t$1${pair%%[#=]*}\" name=\"${pair%=*}\" value=\"${pair#*=}\"/>"; done
	echo "s|<lrm id=\"$1\">|<transient_attributes id=\"$1\"><instance_attributes id=\"t$1\">$pairs</instance_attributes></transient_attributes>&|"
}
cluster "$(transient 2 'fail-count-vm1#monitor_10000=1')" .
expect 0 "VRMS OK" -- vrms status --nagios
cluster "$(transient 2 'fail-count-vm1#start_0=INFINITY' 'fail-count-power#start_0=1')" .
expect 1 "vm1: barred by its fail count on n2" "power: has failed on n2" -- vrms status --nagios
printf '#!/bin/sh\nprintf "Expected votes: 5\\nTotal votes: 4\\nQuorum: 3\\n"\n' >"$work/bin/corosync-quorumtool"
chmod +x "$work/bin/corosync-quorumtool"
cluster '' .
PATH=$work/bin:$PATH expect 1 "only 4 of 5 votes are present" -- vrms status --nagios
quorum_problems() { # OUTPUT FILTER: of corosync-quorumtool; for the problems about quorum
	printf '#!/bin/sh\necho "%s"\n' "$1" >"$work/bin/corosync-quorumtool"
	PATH=$work/bin:$PATH holds "[.problems[] | select(.id | startswith(\"quorum.\"))] | $2" vrms status --json
}
quorum_problems $'Expected votes: 4\nTotal votes: 4\nQuorum: 3\n 1 1 A,V,NMW\n 2 1 NR\n 3 1 A,V,NMW\n 0 1 Qdevice' \
	'map(.names) == [["n2"]] and (.[0].mend | startswith("on n2: systemctl start corosync-qdevice"))'
quorum_problems $'Expected votes: 4\nTotal votes: 3\nQuorum: 3\n 1 1 NR\n 2 1 A,NV,NMW\n 3 1 A,V,NMW\n 0 0 Qdevice (votes 1)' \
	'map(.names) == [["n1", "n2"]]'
# The end of the wait helps only a host that has enough votes.
quorum_problems $'Expected votes: 4\nTotal votes: 3\nQuorum: 3 Activity blocked\nFlags: WaitForAll' \
	'.[0] | (.mend | contains("cancel_wait_for_all")) and (.text | contains("is fenced"))'
quorum_problems $'Expected votes: 4\nTotal votes: 2\nQuorum: 3 Activity blocked\nFlags: WaitForAll' \
	'map(.mend) == ["corosync-quorumtool -s"]'
rm "$work/bin/corosync-quorumtool"

# A missing fail-over list is no problem while vrmsd is about to write it.
unlisted='[.problems[] | select(.id == "plan.unwritten").names[] | select(IN("web1", "web4"))]'
just_started="/vm1_start_0/s/1700000000/$(date +%s)/"
cluster "$just_started" '.status.keeps_lists = true'
holds "$unlisted"' == ["web4"]' vrms status --json
cluster "$just_started" .
holds "$unlisted"' == ["web1", "web4"]' vrms status --json

# Advice works on any host, or names the host on which it does.
printf '#!/bin/sh\necho %s\n' "'$(jq -nc '[{vm: "web3", alarms: ["late"]}, {vm: "web1", alarms: ["no-backup"]}]')'" \
	>"$work/bin/vrms-backup"
chmod +x "$work/bin/vrms-backup"
cluster "$(transient 3 standby=on)" 'at("n2").domains.loose.state = "running" | at("n2").daemon += {beats: {open: false},
	machines: {vms: [{vm: "web5", limited_ms: 9000}]}, problems: [{level: "warning", text: "full", mend: "df"}]}'
VRMS_BACKUP_REPOSITORY=$work PATH=$work/bin:$PATH holds '["vrms vm backup web3", "vrms vm backup web1",
	"on n2: vrms vm import loose", "on n2: vrms tune status", "on n2: vrms explain vm web5", "on n2: df",
	"vrms drain n3"] - [.problems[].mend] == []' vrms status --json

# A host in standby is shown as drained only when it runs no VM, and the JSON keeps its word.
cluster "$(transient 3 standby=on)" .
holds '.hosts[2].state == "drained" and .hosts[2].vms == 3' vrms status --json
expect 0 "draining, and still runs 3 VMs" -- vrms status
expect 0 "draining" -- vrms node list
lacks drained vrms node list
lacks drained vrms node show n3
cluster "$(transient 3 standby=on)"'; /<node_state id="3"/,/<\/node_state>/{/<lrm_resource /d}' 'at("n3").domains = {}'
expect 0 "n3: drained" "vrms undrain n3" -- vrms status

# The doctor's findings of five minutes ago say their age, and yield to what is known now.
stored() { # EPOCH ID=OBJECT...
	jq -n --arg epoch "$1" --argjson now "$(python3 -c 'import time; print(int(1000 * time.monotonic()))')" \
		'{mono_ms: ($now - 330000), mark: [$epoch, true, true, true], findings: [$ARGS.positional[] | split("=") |
		{id: .[0], object: .[1], level: "error", text: "old \(.[0])"}]}' --args "${@:2}" >/run/vrms/doctor.json
}
links() { echo "at(\"n2\").probed = {corosync: {links_down: [$1]}}"; }
cluster '' "$(links '"link 1 to n3"')"
expect 2 "n2 has lost link 1 to n3" -- vrms status --nagios
cluster '' "$(links '')"' | at("n3").probed = {}'
expect 0 "n3: the state of corosync's links is not known" "has not checked the hosts" -- vrms status
stored 7 plan.one-loss=n1 host.uuid=n2 ring.link-down=n3
expect 2 "may not survive" "old plan.one-loss (as of 5 min ago)" "old host.uuid" "old ring.link-down" -- vrms status --nagios
stored 6 plan.one-loss=n1 ring.link-down=n2 vm.paused=web1 host.vrmsd=n2
expect 0 "VRMS OK" -- vrms status --nagios
expect 0 "last ran 5 min ago, before the last change" -- vrms status
stored 7 san.paths=n2 host.boot=n2
sed -i 's/"error"/"warning"/' /run/vrms/doctor.json
expect 0 "VRMS OK" -- vrms status --nagios
sed -i 's/"id": "san.paths"/"degraded": true, &/' /run/vrms/doctor.json
expect 1 "VRMS WARNING" "old san.paths (as of 5 min ago)" -- vrms status --nagios
rm /run/vrms/doctor.json

# A host whose Pacemaker has only just started raises no false alarm.
cluster '/<node_state/,/<\/node_state>/d' .
expect 1 "9 VMs run; no plan: this host's Pacemaker has not joined yet" -- vrms status --nagios
cluster '/<node_state/,/<\/node_state>/d; s/ dc-uuid="1"//' '.gathered.hosts |= {n1}'
holds '[.hosts[].online] == [true, false, false]' vrms status --json

# What only libvirt and the other daemons know.
cluster '' 'at("n2").domains["-数据 库"].state = "paused" | at("n2").domains.web1.state = "running" |
	at("n2").domains["a\u001b[2Jb"].state = "running" | .gathered.hosts.n3 = {error: "runs no vrmsd"} |
	at("n2").daemon.tuning = {false_losses: 2, patience: {missing: [{text: "no beats", line: "beat_device = X"}]}} |
	.status.tuning.patience.remarks = ["consensus is set"] | at("n2").daemon.plan = {survives: 0, current: true} |
	at("n1").jobs = [{vm: "web4", kind: "backup", elapsed_ms: 4000, total_bytes: 2147483648, left_bytes: 1048576}]'
expect 0 "vrms vm resume -- '-数据 库'" "web1: running on n2 without" "a?[2Jb: not protected" "n3: runs no vrmsd" \
	"2 false losses" "n2: missing for a short token: no beats" "beat_device = X" "slower: consensus is set" \
	"may not survive" "backup of web4 on n1 for 4.0 s, 1 MiB of 2.0 GiB left" -- vrms status

# A state or size that no libvirt reports is not passed on, and does not hide a second copy.  A VM
# outside the cluster lacks the members that are null for one inside it.
cluster '/<lrm_resource id="vm3"/d' 'at("n1").domains.web1 = {state: "migrating", memory_bytes: "much", cpus: -1} |
	at("n2").domains["web1", "loose"] = {state: "running"} | del(at("n3").domains.web3)'
holds '(.vms[0] | .state == "unknown" and .also_on == ["n2"] and .memory_bytes == 1073741824 and (has("cpus") | not)) and
	(.vms[2] | with_entries(select(.value == null)) | keys) == ["host", "next_host", "since_s"] and
	.vms[9] == {name: "loose", resource: null, domain: "loose", state: "running", host: "n2", protected: false, managed: false}' \
	vrms status --json

# Sizes are level, and the three VMs of n1 are busy; web1 was so on n2, before it came.
cluster '' '(at("n1").load | .web4, .web7).used_ms = 3400000 | at("n1").load.web1 = {used_ms: 0, ran_ms: 5000} |
	at("n2").load.web1 = {used_ms: 3400000, ran_ms: 3500000}'
CIB_file=$work/cib.xml holds '[.vms[] | select(.name | IN("vm1", "vm4", "vm7")).to] | sort == ["n2", "n3"]' \
	vrms rebalance --dry-run --json

# ---- in a terminal
terminal() { tmux -u -f /dev/null -S "$work/tmux" "$@"; }
shows() { # PATTERN
	for _ in $(seq 1200); do
		terminal capture-pane -p >"$work/screen"
		! grep -q -- "$1" "$work/screen" || return 0
		sleep 0.1
	done
	fail "no '$1' on the screen: $(cat "$work/screen")"
}
"$srcdir/tests/fakes/cluster.py" 30 60 "$work"
cluster '/<node id="17"/s/"off"/"on"/' 'at("n2").load["-数据 库"].now = 950'
terminal new-session -d -x 80 -y 24 'export TERM=screen; vrms status --follow; vrms top; vrms top --read-only'
shows '^29 more  with 58 VMs; all online and healthy'
shows '^n17  *draining'
shows '^-数据 库  running   n2      95 %'
cluster '/<node id="1[78]"/s/"off"/"on"/' 'at("n2").load["-数据 库"].now = 950'
shows 'n18 is draining'
terminal resize-window -x 200 -y 60
shows '^n30 .*▁▁▁'
terminal send-keys q
shows '^60 VMs by cpu'
terminal send-keys / web5 Enter '>' '>' '>' End s
shows '^stop web59? y/n'
terminal send-keys n
shows '^11 VMs by name'
terminal send-keys q
shows 'read-only'
terminal send-keys s '?'
shows '^any key goes back'
terminal kill-server

# Remote hosts have no votes, and one whose connection has failed is lost until it is fenced.
"$srcdir/tests/fakes/cluster.py" 4 8 "$work" 3
cluster '' '.status.beats = {open: true, slots: [], remotes: [{name: "n2", state: "silent"}]}'
expect 0 'quorum 3 of 3, 8 VMs run, survives the loss of any 1 host' 'n2 silent' -- vrms status
expect 0 'held by n6' -- vrms node show n1
cluster '/id="n1_last_0".*"start"/s|/>|&<lrm_rsc_op id="n1_last_failure_0" operation="monitor" call-id="9" rc-code="1"/>|' '.status.remote = true'
expect 0 'quorum 3 of 3, 6 of 8 VMs run' 'n1: lost, and not fenced yet' -- vrms status
lacks token cat "$work/output" || fail "a remote host shows a token"

[ "$failures" = 0 ]
