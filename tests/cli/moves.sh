#!/bin/sh
# What drain, rebalance and vm migrate share: the checks before a move, a migration that fails, and a
# host that is lost meanwhile.  The CIB is a file on which Pacemaker's real scheduler works after each
# patch, and the libvirt of each host is a file of the test driver.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # The test writes scripts.
set -eu
. "${srcdir:-.}/tests/cli/lib.sh"

needs "crm_diff crm_simulate cibadmin" "pacemaker-cli-utils"
vrms=$PWD/vrms stand_in=$PWD/tests/fakes/vrmsd_stand_in
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
exec </dev/null
lenient_schemas "$work/schemas"
export CIB_shadow_dir="$work" PCMK_schema_directory="$work/schemas" LIBVIRT_DEFAULT_URI="test://$work/n1.xml"

# The first patch with a move runs the script "event", if there is one, in place of the scheduler.
# "moves" gets a line for each patch: how many moves the CIB has then.  "holds" collects the holds.
mkdir bin
cat >bin/cibadmin <<END
#!/bin/sh
[ "\$1" != --modify ] || echo "\$3" >>modified
case \$1 in --delete-all | --modify) CIB_file=cib.xml exec $(command -v cibadmin) "\$@" ;; esac
[ ! -e each_query ] || sh each_query
if [ "\$1" != --patch ]; then
	if [ -s unreadable ]; then
		sed -i 1d unreadable
		exit 102
	fi
	cat cib.xml
	[ ! -e later.xml ] || [ "\$(echo >>queries && wc -l <queries)" -lt 4 ] || mv later.xml cib.xml
	exit 0
fi
CIB_file=cib.xml $(command -v cibadmin) --patch --xml-pipe || exit
sed -n '/id="vrms-hold-/p' cib.xml >>holds
if grep -c 'rsc_location id="vrms-move-' cib.xml >>moves && [ -e event ]; then
	mv event happened
	exec sh happened
fi
crm_simulate -x cib.xml -X >/dev/null
END
printf '#!/bin/sh\n[ -e busy ] || echo S_IDLE\n' >bin/crmadmin
printf '#!/bin/sh\necho n1\n' >bin/crm_node
printf '#!/bin/sh\nexit 1\n' >bin/attrd_updater
chmod +x bin/*
PATH="$work/bin:$PATH"

pair() { echo "<$1 id='$2'><nvpair id='$2-1' name='$3' value='$4'/></$1>"; }
resource() { # NAME SIZE
	echo "<domain type='test'><name>$1</name><memory unit='MiB'>20</memory>
		<os><type arch='i686'>hvm</type></os></domain>" >"$1.xml"
	echo "<primitive id='$1' class='ocf' provider='vrms' type='VirtualMachine'>"
	pair instance_attributes "$1-c" config "$work/$1.xml"
	pair instance_attributes "$1-r" remoteuri "test://$work/%n.xml" # no other host is ever called
	pair utilization "$1-u" hv_memory "$2"
	echo "</primitive>"
}
home() { echo "<rsc_location id='home-$1' rsc='$1' node='$2' score='1'/>"; }

# make_cluster SIZE: three hosts of 100; a, b and c of 20 run on n1, and big of SIZE on n3.
make_cluster() {
	cat >cib.xml <<END
<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.7" admin_epoch="0" epoch="7" num_updates="3" have-quorum="1" dc-uuid="1">
<configuration><crm_config>$(pair cluster_property_set p stonith-enabled false)
$(pair cluster_property_set q placement-strategy utilization)</crm_config><nodes>
$(for n in 1 2 3; do echo "<node id='$n' uname='n$n'>$(pair utilization "u$n" hv_memory 100)</node>"; done)
</nodes><resources>$(resource a 20)$(resource b 20)$(resource c 20)$(resource big "$1")</resources>
<constraints>$(home a n1)$(home b n1)$(home c n1)$(home big n3)</constraints>
<rsc_defaults>$(pair meta_attributes d resource-stickiness 100)$(pair meta_attributes e allow-migrate true)
</rsc_defaults></configuration><status/></cib>
END
	crm_simulate -x cib.xml -X --node-up n1 --node-up n2 --node-up n3 >/dev/null
	sed -i '/id="home-/d' cib.xml
	for node in n1 n2 n3; do
		echo "<node>$(cat a.xml b.xml c.xml big.xml)</node>" >$node.xml
	done
	rm -f queries
	: >moves
	: >holds
}
constrain() { sed -i "s|</constraints>|<rsc_location id='l' rsc='$1' node='$2' score='$3'/>&|" cib.xml; }
hosts_are() { # TEXT: of a, b, c and big
	got=$(crm_simulate -x cib.xml | awk '/VirtualMachine/ { printf "%s%s", blank, $NF; blank = " " }')
	[ "$got" = "$1" ] || fail "the VMs are on '$got', not on '$1', after: $(cat output)"
	lacks 'vrms-move-|vrms-hold-' cat cib.xml || fail "that stays in the CIB"
}

# ---- The scheduler's answer is used again only for the very same CIB.
printf '#!/bin/sh\n[ "$1" != --simulate ] || . ./each_run\nexec %s "$@"\n' "$(command -v crm_simulate)" >bin/crm_simulate
chmod +x bin/crm_simulate
make_cluster 10
echo 'echo >>runs' >each_run
expect 0 -- "$vrms" vm migrate a n2
[ "$(wc -l <runs)" = 3 ] || fail "a migration has run the scheduler $(wc -l <runs) times"
make_cluster 10
sed "s|</constraints>|<rsc_colocation id='w' rsc='b' with-rsc='a' score='INFINITY'/>&|; s/ epoch=\"/&1/" cib.xml >tied.xml
echo '[ ! -e tied.xml ] || mv tied.xml cib.xml' >each_run
expect 1 "b would migrate to n2" -- "$vrms" vm migrate a n2
expect 1 "b would migrate to n2" -- "$vrms" vm migrate a n2
hosts_are "n1 n1 n1 n3"

# ---- A VM that has to leave a host in standby may get another target, so that is no reason to refuse a migration.
make_cluster 10
sed -i "s|<node id=\"3\" uname=\"n3\">|&$(pair instance_attributes s standby on)|" cib.xml
sed -i 's|\(id="u2-1" name="hv_memory" value="\)100|\125|' cib.xml
constrain big n2 10
: >each_run
expect 0 -- "$vrms" vm migrate a n2
hosts_are "n2 n1 n1 n1"

# ---- A stop time-out that setup would raise again is taken with a warning.
make_cluster 10
expect 0 '"vrms setup" raises it' -- "$vrms" vm edit a --stop-timeout 20s --dry-run
lacks 'raises it' "$vrms" vm edit a --stop-timeout 21s --dry-run || fail "a longer time-out gets the warning"

# ---- A signal ends a command that has changed nothing, although its scheduler would never answer.
make_cluster 10
sed 's/>a</>new</' a.xml >new.xml
echo 'echo $$ >scheduler; kill -INT $PPID; exec sleep 1000' >each_run
for words in "migrate a n2" "stop a --force" "add new.xml --config-folder . --param remoteuri=test://$work/%n.xml"; do
	# shellcheck disable=SC2086
	expect 1 '"error": "interrupted"' '"holds": false' -- "$vrms" vm $words --json
	soon has_ended "$(cat scheduler)"
done
[ ! -s moves ] || fail "the CIB was changed"

# After the first change the signal waits, and the command undoes that change.
rm bin/crm_simulate
hash -r
echo 'kill -INT $PPID; crm_simulate -x cib.xml -X >/dev/null' >event
"$vrms" vm migrate a n2 >output 2>&1 || grep -q interrupted output
hosts_are "n2 n1 n1 n3"

# ---- Where vrmsd keeps the fail-over lists, a migration ends before it has renewed them.
make_cluster 10
expect 0 -- "$vrms" plan --apply
echo '{"settings": {"ok": true, "keeps_lists": true}}' >answers.json
cat >each_query <<'END'
[ "$(ps -o sid= $$)" = "$(ps -o sid= 1)" ] || until [ -e before.xml ]; do sleep 0.1; done
END
cat >later <<'END'
mount -t tmpfs none /run && mount -t tmpfs none /dev/shm && mkdir /run/vrms
"$1" cib.xml answers.json >ready &
until [ -s ready ]; do sleep 0.1; done
"$2" vm migrate a n2 2>&1 | cat
cp cib.xml copy.xml && mv copy.xml before.xml
while pgrep -x vrms >/dev/null; do sleep 0.1; done
END
set -- unshare --map-root-user --net --mount --pid --kill-child --mount-proc
if "$@" true; then
	expect 0 -- timeout -s KILL 120 "$@" sh -e later "$stand_in" "$vrms"
	hosts_are "n2 n1 n1 n3"
	! cmp -s before.xml cib.xml || fail "the lists were not renewed afterwards"
	rm each_query
	expect 0 "nothing is written" -- "$vrms" plan --apply
else
	echo "# The renewal in the background is not tested, because no namespaces can be made."
fi
rm -f each_query

# ---- Quorum is lost just as the move's constraint is deleted.
make_cluster 10
printf '#!/bin/sh\n[ ! -s moves ] || grep -q vrms-move- cib.xml || exit 2\n' >bin/corosync-quorumtool
chmod +x bin/corosync-quorumtool
expect 1 "has lost quorum during the change" -- "$vrms" vm migrate a n2
rm bin/corosync-quorumtool

# ---- No VM is sent to a host whose libvirt cannot be reached; the plan takes another one.
make_cluster 10
rm n2.xml
expect 0 "cannot move to n2: n2 cannot be reached" -- "$vrms" drain n1
hosts_are "n3 n3 n3 n3"

make_cluster 10
rm n2.xml n3.xml
expect 1 "cannot move to n2" "not all planned moves were possible" -- "$vrms" rebalance
expect 1 "cannot move to n3" "not all VMs can move" -- "$vrms" drain n1
[ ! -s moves ] || fail "the CIB was changed"
expect 0 -- "$vrms" drain n1 --force
expect 1 "not for --reboot" -- "$vrms" drain n1 --force --reboot

# The slow execution of the migrations is left out, unless order constraints could make them wait for each other.
printf '#!/bin/sh\n%s "$@" >simulated || failed=$?\ngrep "<rsc_action .*op=.migrate_to" simulated >>executed\ncat simulated\nexit ${failed:-0}\n' \
	"$(command -v crm_simulate)" >bin/crm_simulate
chmod +x bin/crm_simulate
make_cluster 10
sed -i 's|</constraints>|<rsc_order id="big-a" first="big" then="a"/>&|' cib.xml
expect 0 -- "$vrms" drain n1 --dry-run
[ ! -s executed ] || fail "the scheduler has executed: $(cat executed)"
sed -i 's|</constraints>|<rsc_order id="bc" first="b" then="c"/>&|' cib.xml
expect 0 -- "$vrms" drain n1 --dry-run
[ -s executed ] || fail "the scheduler has executed no migration"
rm bin/crm_simulate
hash -r

# The hosts are checked also where Pacemaker's own choice is the plan.
make_cluster 10
constrain a n1 INFINITY
rm n2.xml n3.xml
expect 1 "cannot be reached" -- "$vrms" drain n1
[ ! -s moves ] || fail "the CIB was changed"

# ---- n1 has huge pages for one VM, so two are not sent there at the same time.
with_pages() { unshare --map-root-user --mount sh -c 'mount --bind pages /sys/kernel/mm/hugepages && exec "$@"' - "$@"; }
mkdir -p pages/hugepages-2048kB
echo 15 | tee pages/hugepages-2048kB/nr_hugepages >pages/hugepages-2048kB/free_hugepages
if with_pages true; then
	make_cluster 10
	sed -i "s|</name>|&<memoryBacking><hugepages><page size='2048'/></hugepages><source type='memfd'/></memoryBacking>|" n3.xml
	expect 0 -- "$vrms" drain n2
	expect 0 -- "$vrms" drain n1
	expect 0 -- "$vrms" undrain n1
	echo '<node/>' >n1.xml
	expect 1 "needs 10 huge pages of 2.0 MiB, but 5 are free after the other moves" -- with_pages "$vrms" drain n3
	hosts_are "n3 n3 n3 n3"
fi

# ---- The agent records a failure.  Only a record that differs from the earlier one counts.
record() { # ATTEMPTS TIME REASON: prints the command that writes it
	echo "sed -i \"/vrms-failed-migration-a/d; /<status>/a <lrm_resources id='vrms-failed-migration-a' \\
source='n1' target='n2' attempts='$1' time='$2' reason='$3'/>\" cib.xml"
}
make_cluster 10
record 1 2000 old | sh
record 1 1000 'no\&#10;route %s' >event
expect 2 "has failed (no?route %s); a stays on n1" -- "$vrms" vm migrate a n2
hosts_are "n1 n1 n1 n3"
expect 0 -- "$vrms" drain n1 --parallel 1

# A failure withdraws the moves that wait in Pacemaker's queue.
limit() { sed -i "s|</crm_config>|$(pair cluster_property_set limit migration-limit "$1")&|" cib.xml; }
make_cluster 10
limit 2
record 1 1000 "no route" >event
expect 1 "has failed (no route); a stays on n1" -- "$vrms" drain n1
[ "$(head -n 1 moves)" = 3 ] || fail "the moves were not asked for at once"
hosts_are "n1 n1 n1 n3"
expect 0 "step 3" -- "$vrms" drain n1 --parallel 1 --dry-run
expect 0 "Not taken into account: --parallel" -- "$vrms" drain n1 --parallel 3 --dry-run

# Pacemaker repeats a failing migration, and is never idle.
# shellcheck disable=SC2016 # the script counts its own runs
record '$(echo >>runs && wc -l <runs)' 1000 "no route" >each_query
touch busy
expect 1 "the migration of a keeps failing: no route" -- "$vrms" drain n3
expect 0 -- "$vrms" undrain n1
rm busy each_query

# ---- A VM that a probe finds on the target has arrived.  One that is started anywhere has not.
inject() { echo "crm_simulate -x cib.xml --save-input new.xml -i $1 -i $2 >/dev/null && mv new.xml cib.xml" >event; }
make_cluster 10
inject a_monitor_0@n1=7 a_monitor_0@n2=0
echo "sed -i '/id=\"a_last_0\".*operation=\"start\"/d; s/a_last_failure_0/a_last_0/' cib.xml" >>event
expect 0 "a runs on n2" -- "$vrms" vm migrate a n2
for host in n1 n2; do
	make_cluster 10
	inject a_stop_0@n1=0 a_start_0@$host=0
	expect 2 "a was started anew on $host" -- "$vrms" vm migrate a n2
done
make_cluster 10
inject c_stop_0@n1=0 c_start_0@n2=0
expect 1 "c was started anew on n2" -- "$vrms" drain n1 --parallel 1

# Pacemaker moves a only at the standby, and restarts it because the resource before it has to move.
DUMMY="<primitive id='x' class='ocf' provider='pacemaker' type='Dummy'>$(pair meta_attributes x-m allow-migrate false)</primitive>"
make_cluster 10
constrain a n1 INFINITY
sed -i "s|</resources>|$DUMMY&|; s|</constraints>|<rsc_order id='o' first='x' then='a'/>$(home x n1)&|" cib.xml
crm_simulate -x cib.xml -X >/dev/null
expect 1 "n1 stays in standby" "a was started anew" -- "$vrms" drain n1

# A member of its group that follows the VM does not keep it from migrating.
make_cluster 10
sed -i "s|<primitive id=\"c\"|<group id='g'>&|; s|<primitive id=\"big\"|$DUMMY</group>&|" cib.xml
crm_simulate -x cib.xml -X >/dev/null
expect 0 -- "$vrms" drain n1 --json
lacks '"live": false' cat output || fail "the group is planned to move cold"

# ---- The agent of VRMS 0.3 reports a failed migration, and holds the VM for the next few queries.
# shellcheck disable=SC2016 # the quotes are XML inside a here-document
agent_fails() { # [LOST_HOST]
	cat >event <<END
vm=\$(sed -n 's/.*<rsc_location id="vrms-move-\([^"]*\)".*/\1/p' cib.xml | head -n 1)
export CIB_file=cib.xml
$(PATH=${PATH#*:} command -v cibadmin) --delete --xml-text "<rsc_location id='vrms-move-\$vm'/>"
crm_simulate -x cib.xml -X >/dev/null
cp cib.xml later.xml
sed -i "/<primitive id=\"\$vm\"/a <meta_attributes id='vrms-abort-\$vm'>\
<nvpair id='why' name='vrms-abort-reason' value='no route'/>\
${1:+<nvpair id='who' name='vrms-lost-host' value='$1'/>}</meta_attributes>" cib.xml
END
}
make_cluster 10
agent_fails
expect 2 "the migration to n2 has failed (no route); a stays on n1" -- "$vrms" vm migrate a n2
[ ! -e later.xml ] || fail "the command did not wait for the agent"
hosts_are "n1 n1 n1 n3"

make_cluster 10
agent_fails n3
expect 2 "aborted, because n3 was lost; a stays on n1" -- "$vrms" vm migrate a n2

make_cluster 10
agent_fails
expect 1 "has failed (no route)" "stays on n1" -- "$vrms" drain n1 --parallel 1
hosts_are "n1 n1 n1 n3"

# ---- The CIB cannot be read during a migration.  Its constraint stays until the migration has ended.
migrates_unseen() { # READS: so many fail
	cat >event <<END
crm_simulate -x cib.xml -O later.xml -S >/dev/null
sed -i '/<lrm_rsc_op id="c_last_0".*operation="start"/{s/"start"/"migrate_to"/; s/call-id="[0-9]*"/call-id="-1"/
	s/rc-code="0"/rc-code="193"/; s/op-status="0"/op-status="-1"/}' cib.xml
seq $1 >unreadable
touch busy
END
}
make_cluster 10
migrates_unseen 2
expect 1 -- "$vrms" drain n1 --parallel 1
[ ! -e later.xml ] || fail "the constraint was removed during the migration"
hosts_are "n1 n1 n2 n3"
rm busy

make_cluster 10
migrates_unseen 100
expect 1 "the moves stay in the CIB" -- "$vrms" drain n1 --parallel 1
grep -q vrms-move-c cib.xml || fail "the constraint was removed unseen"
rm busy unreadable later.xml

# ---- A constraint that is about to expire is prolonged.
make_cluster 10
migrates_unseen 0
echo "sed -i 's/ end=\"[^\"]*/ end=\"$(date -u -d 1min +%FT%TZ)/' cib.xml" >>event
expect 0 -- "$vrms" vm migrate c n2
[ "$(grep -c vrms-move-c-end modified)" = 1 ] || fail "the constraint was not prolonged once"
rm busy

# ---- A copy that has ended renews the time-out, although its migrate_to still waits for others.
make_cluster 10
migrates_unseen 0
cat >>event <<END
sed -i "/<status>/a <lrm_resources id='vrms-migration-c' source='n1' target='n2' copying='false'/>" cib.xml
echo 'rm each_query busy; seq 3 >queries; sleep 3' >each_query
END
expect 0 -- "$vrms" drain n1 --parallel 1 --timeout 3s

# ---- The time-out does not end a migration whose abort would restart the VM.
make_cluster 10
sed -i 's/provider="vrms"/provider="heartbeat"/; s/VirtualMachine/VirtualDomain/' cib.xml
migrates_unseen 0
echo "sleep 0.1" >>event
expect 2 "an abort would restart it" "c had arrived already on n2" -- "$vrms" vm migrate c n2 --timeout 100ms
rm busy

# The agent of VRMS 0.3 records no source, and cannot keep a VM with --apart running.
abort_c() { # SOURCE CONSTRAINT WAITS
	make_cluster 10
	sed -i "s|</constraints>|$2&|" cib.xml
	migrates_unseen 0
	echo "sed -i \"/<status>/a <lrm_resources id='vrms-migration-c' $1 target='n2'/>\" cib.xml; sleep 0.1" >>event
	expect 2 "not done within" -- "$vrms" vm migrate c n2 --timeout 100ms
	[ "$(grep -c "an abort would restart it" output)" = "$3" ] || fail "with '$1' and '$2': $(cat output)"
	rm busy
}
APART="<rsc_colocation id='apart' rsc='c' with-rsc='big' score='-INFINITY'/>"
abort_c "" "$APART" 1
abort_c "" "" 0
abort_c "source='n1'" "$APART" 0

# ---- n3 is lost before Pacemaker has begun the first move.
lose_n3() { echo "sed -i '/<node_state.*uname=\"n3\"/s/in_ccm=\"true\"/in_ccm=\"false\"/' cib.xml" >event; }
make_cluster 10
lose_n3
expect 0 "because n3 was lost" "planning again after the fail-over" -- "$vrms" drain n1 --parallel 1
[ "$(head -n 2 moves | tr '\n' ' ')" = "1 0 " ] || fail "the fail-over was planned with a move in the CIB"
hosts_are "n2 n2 n2 n2"

# A VM that the fail-over leaves down gets the free capacity, not the drain.
make_cluster 90
constrain big n2 -INFINITY
lose_n3
expect 1 "VM 'big' does not run after the fail-over" -- "$vrms" drain n1 --parallel 1
hosts_are "n1 n1 n1 Stopped"

# ---- Pacemaker leaves the source after an abort has erased the VM's history there.
make_cluster 10
cat >event <<END
CIB_file=cib.xml $(PATH=${PATH#*:} command -v cibadmin) --delete-all --force --xpath "//lrm_resource[@id='a']"
sed -i '/<node_state.*uname="n1"/s/crmd="online"/crmd="offline"/' cib.xml
END
expect 2 "a is lost" -- "$vrms" vm migrate a n2

# ---- "vrms vm stop" holds a VM only if no other resource is stopped before or after it.
stop_c() { # without libvirt, so that the hold ends at once
	rm n1.xml
	expect 0 -- "$vrms" vm stop --yes c
}
add_hold() { # PREFIX VM END HOST
	sed -i "/<primitive id=\"$2\"/a <meta_attributes id='$1$2' score='INFINITY'>\
<rule id='$2-rule' score='0'><date_expression id='$2-end' operation='lt' end='$3'/></rule>\
<nvpair id='$2-on' name='maintenance' value='true'/>\
<nvpair id='$2-host' name='vrms-host' value='$4'/></meta_attributes>" cib.xml
}
PAST="2001-01-01 00:00:00Z" FUTURE="2999-01-01 00:00:00Z"
make_cluster 10
add_hold vrms-hold- c "$PAST" n2
stop_c
grep -q 'name="vrms-host" value="n1"' holds || fail "an expired hold has prevented a new one"

for order in "first='b' then='c'>" "first='c' then='b'>" \
	"><resource_set id='s'><resource_ref id='b'/></resource_set>\
<resource_set id='t' sequential='false'><resource_ref id='c'/></resource_set>"; do
	make_cluster 10
	sed -i "s|<constraints>|&<rsc_order id='o' $order</rsc_order>|" cib.xml
	stop_c
	[ ! -s holds ] || fail "c was held in spite of the order $order"
done

make_cluster 10
sed -i 's|<primitive id="b"|<group id="g">&|; s|<primitive id="big"|</group>&|' cib.xml
stop_c
[ ! -s holds ] || fail "the last member of a group was held"

# ---- "vrms vm start" deletes a hold that has expired or whose host has been fenced.
for prefix in vrms-hold- vrms-abort-; do
	make_cluster 10
	add_hold $prefix a "$PAST" n1
	add_hold $prefix big "$FUTURE" n3
	expect 0 -- "$vrms" vm start a
	expect 1 "big: " -- "$vrms" vm start big
	sed -i '/<node_state.*uname="n3"/s/crmd="online"/crmd="offline"/' cib.xml
	expect 1 "big: " -- "$vrms" vm start big # n3 has left, and big may still run there
	CIB_file=cib.xml cibadmin --delete-all --force --xpath "//node_state[@uname='n3']/lrm"
	echo "<node/>" | tee n1.xml n2.xml >n3.xml # No libvirt runs big after the fence.
	expect 0 "big runs" -- "$vrms" vm start big
	lacks $prefix cat cib.xml || fail "that stays in the CIB"
done

# The two constraints of a restart go with the hold; a move constraint of another command stays.
until_future() { # ID SCORE
	sed -i 's|<constraints/>|<constraints></constraints>|' cib.xml
	sed -i "s|<constraints>|&<rsc_location id='$1' rsc='big'><rule id='$1-r' score='$2'>\
<date_expression id='$1-e' operation='lt' end='$FUTURE'/></rule></rsc_location>|" cib.xml
}
add_hold vrms-hold- big "$FUTURE" n3
until_future vrms-move-big 1
expect 0 -- "$vrms" vm start big
grep -q vrms-move-big cib.xml || fail "a move constraint without a ban was deleted"
add_hold vrms-hold- big "$FUTURE" n3
until_future vrms-off-big -INFINITY
expect 0 -- "$vrms" vm start big
lacks 'vrms-move-|vrms-off-' cat cib.xml || fail "that stays in the CIB"

# ---- The domain of big runs on n1 behind Pacemaker's back.  It prevents only a start that brings big up.
make_cluster 10
constrain big n1 -INFINITY
expect 0 -- "$vrms" vm stop --force --yes a
echo "<node>$(cat big.xml)</node>" >n1.xml
echo "<node/>" >n2.xml
rm n3.xml
crm_simulate -x cib.xml --save-input stopped.xml --op-inject big_stop_0@n3=0 >/dev/null
sed "s|</constraints>|<rsc_order id='o' first='a' then='big'/>&|" stopped.xml >cib.xml
expect 1 "a second copy could start: big runs on n1" -- "$vrms" vm start --yes a
cp stopped.xml cib.xml
expect 0 "a runs" "libvirt on n3 does not answer" -- "$vrms" vm start --yes a

# ---- A fenced host joins again before it has its storage, and the fence test waits for that.
make_cluster 20
crm_attribute=$(command -v crm_attribute)
sed -i 's/\("stonith-enabled" value=\)"false"/\1"true"/
	s|<resources>|&<primitive id="power" class="stonith" type="fence_none"/>|' cib.xml
printf '#!/bin/sh\nprintf "Total votes: 3\\nQuorum: 2\\n"\n' >bin/corosync-quorumtool
printf '#!/bin/sh\nmv boot each_query\n' >bin/stonith_admin
printf '#!/bin/sh\n' >bin/crm_attribute
chmod +x bin/*
cat >boot <<END
case \$(echo >>looks && wc -l <looks) in
1) cp cib.xml back.xml && crm_simulate -x cib.xml -X --node-down n2 >/dev/null ;;
3) cp back.xml cib.xml && CIB_file=cib.xml $crm_attribute --lifetime reboot --node n2 --name vrms-storage --update waiting ;;
12) mv back.xml cib.xml && rm each_query ;;
esac
END
expect 0 "The test has passed" -- "$vrms" fence test n2 --yes --timeout 60s

[ "$failures" -eq 0 ]
