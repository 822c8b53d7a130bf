#!/bin/sh
# vrms vm with libvirt's test driver, alone and in a "running" cluster: the CIB is a file, patched by
# the real cibadmin, and after each patch Pacemaker's real scheduler does what it asks for.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
. "${srcdir:-.}/tests/cli/lib.sh"

needs "crm_diff crm_simulate cibadmin qemu-img python3" "pacemaker-cli-utils qemu-utils python3"
vrms=$PWD/vrms
work=$(mktemp -d)
chmod 755 "$work" # The commands check that QEMU's user can reach the disks.
trap 'rm -rf "$work"' EXIT
cd "$work"
exec </dev/null
export CIB_shadow_dir="$work" VRMS_CIB="$work/left.xml" LIBVIRT_DEFAULT_URI="test://$work/node.xml"
export TMPDIR="$work" LC_ALL=C.UTF-8

mkdir bin vm
cat >bin/cibadmin <<END
#!/bin/sh
[ ! -e next.xml ] || { cat cib.xml; exec mv next.xml cib.xml; }
[ "\$1" = --patch ] || exec cat cib.xml
[ ! -e refuse ] || exit 1
CIB_file=cib.xml $(command -v cibadmin) --patch --xml-pipe && crm_simulate -x cib.xml -X >/dev/null || exit
[ ! -e refresh ] || sed -i '/<lrm /,/<\/lrm>/d' cib.xml
END
printf '#!/bin/sh\necho S_IDLE\n' >bin/crmadmin
printf '#!/bin/sh\necho n1\n' >bin/crm_node
printf '#!/bin/sh\nexit 1\n' >bin/attrd_updater
chmod +x bin/*
PATH="$work/bin:${vrms%/*}:$PATH"

vm() { "$vrms" vm "$@"; }
domain() { # NAME [DEVICES]
	echo "<domain type='test'><name>$1</name><memory unit='MiB'>20</memory>
		<os><type arch='i686'>hvm</type></os><devices>${2:-}</devices></domain>"
}
disk() { echo "<disk type='file'><driver type='qcow2'/><source file='$work/$1'/><target dev='vda'/></disk>"; }
pair() { echo "<$1 id='$2'><nvpair id='$2-1' name='$3' value='$4'/></$1>"; }
resource() { # ID NAME [DEVICES]
	domain "$2" "${3:-}" >"vm/$1.xml"
	echo "<primitive id='$1' class='ocf' provider='vrms' type='VirtualMachine'>"
	pair instance_attributes "$1-c" config "$work/vm/$1.xml"
	pair instance_attributes "$1-r" remoteuri "$LIBVIRT_DEFAULT_URI" # no other host is ever called
	pair meta_attributes "$1-m" allow-migrate true
	pair utilization "$1-u" hv_memory 20
	echo "</primitive>"
}
answers() { # LINE COMMAND...: the command prints only this line, beside the warning about n2.
	line=$1
	shift
	expect 0 -- "$@"
	[ "$(grep -v "^vrmsd does not answer on n2" output)" = "$line" ] || fail "$*: $(cat output)"
}
unchanged() { cmp cib.xml before.xml || fail "the CIB was changed"; }

WEB='-web 网'
echo "<node>$(domain loose)$(domain "$WEB")</node>" >node.xml

# ---- libvirt alone
expect 0 "not protected" "$WEB" -- vm list
expect 0 "loose is stopped on" "through libvirt" -- vm stop --verbose loose
vrms-backup init --repository points >/dev/null
expect 0 '"snapshots": []' -- vm snapshots --json --repository points loose
expect 1 "need a resource" -- vm edit loose --ready agent
# These abbreviations are older than --firmware and --disk-size.
expect 0 -- vm add --f --help
expect 0 -- vm import --di a=b --help
expect 1 "did you mean 'loose'?" -- vm pause lose
expect 1 "would stop 2 VMs; --yes" -- vm stop '*'
expect 1 "vrms vm stop --force" "vrms vm remove" -- vm destroy loose

qemu-img create -q -f qcow2 base.qcow2 1M
qemu-img create -q -f qcow2 -b base.qcow2 -F qcow2 top.qcow2
cat >left.xml <<END
<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.7" admin_epoch="0" epoch="7" num_updates="3" have-quorum="1" dc-uuid="1">
<configuration><crm_config>$(pair cluster_property_set p stonith-enabled false)
$(pair cluster_property_set q placement-strategy utilization)</crm_config><nodes>
<node id="1" uname="n1">$(pair utilization u1 hv_memory 70)</node>
<node id="2" uname="n2">$(pair utilization u2 hv_memory 70)</node></nodes>
<resources>$(resource web "$WEB" "$(disk top.qcow2)")$(resource db web "$(disk base.qcow2)")</resources>
<constraints><rsc_order id="db-first" first="db" then="web"/>
<rsc_location id="home" rsc="web" node="n1" score="1"/></constraints>
<rsc_defaults>$(pair meta_attributes d resource-stickiness 100)</rsc_defaults></configuration><status/></cib>
END
expect 1 "may run elsewhere" -- vm start -- "$WEB"
expect 1 "loose may have become a VM of the cluster" "Pacemaker does not answer" -- vm remove loose
sed "s|<name>loose</name>|&<t:runstate xmlns:t='http://libvirt.org/schemas/domain/test/1.0'>5</t:runstate>|" node.xml >off.xml
expect 1 "loose may have become a VM of the cluster" -- env LIBVIRT_DEFAULT_URI="test://$work/off.xml" "$vrms" vm start loose
expect 1 "its disks are left alone" -- vm clone loose twin
sed '/<resources>/,/<\/constraints>/d' left.xml >bare.xml
domain fresh >fresh.xml
expect 1 "would not be protected" -- env VRMS_CIB="$work/bare.xml" "$vrms" vm add fresh.xml

# ---- a cluster: what is refused changes nothing
crm_simulate -x left.xml -u n1 -u n2 -S -O cib.xml >/dev/null
cp cib.xml before.xml
expect 1 "other URLs have to be downloaded" -- vm import file:///web.ova
domain "新 vm" >new.xml
add() { vm add new.xml --config-folder vm "$@"; }
# A VM that no host reports may still run.
sed '/<lrm /,/<\/lrm>/d; s/have-quorum="1"/have-quorum="0"/' before.xml >cib.xml
expect 1 "this partition has no quorum" -- vm export db --ova db.ova
sed '/<lrm /,/<\/lrm>/d' before.xml >cib.xml
cp before.xml next.xml
expect 1 "runs: stop it" -- vm clone --dry-run db twin
touch refresh
expect 2 "$WEB is unknown" -- vm remove --force --yes --trash trash -- "$WEB"
rm refresh
# Both resources are stopped, but the test driver still runs one of the domains.
cp before.xml cib.xml
expect 0 -- vm stop --force --yes db
expect 1 "runs on n1, although Pacemaker takes it for stopped" -- vm remove --delete-disks --yes -- "$WEB"
expect 1 "takes it for stopped" -- vm snapshot --repository points -- "$WEB"
expect 2 "takes it for stopped" -- vm stop -- "$WEB"
cp cib.xml stopped.xml
CIB_file=cib.xml crm_resource --ban --resource web --node n1 >/dev/null 2>&1
expect 1 "a second copy could start: $WEB runs on n1" -- vm start -- "$WEB"
sed -i '/<node_state id="2"/,${/<lrm /,/<\/lrm>/d}' cib.xml # The probe on n2 will not find it.
expect 1 "a second copy could start" -- vm start -- "$WEB"
cp stopped.xml cib.xml
# The VM is started and stopped again during the copy.
cat >bin/qemu-img <<END
#!/bin/sh
[ "\$1" != convert ] || sed -i 's/call-id="/&1/' cib.xml
exec $(command -v qemu-img) "\$@"
END
chmod +x bin/qemu-img
expect 1 "while its disks were copied" -- vm clone --no-start --force --config-folder vm db twin
expect 1 "while its disks were copied" -- vm export db --ova db.ova
rm bin/qemu-img
# The domain outlives the stop of its resource.
cp before.xml cib.xml
printf '%s\n' "$WEB" >answer
expect 1 "takes it for stopped" -- vm remove --force --delete-disks --yes --trash trash -- "$WEB" <answer
cp before.xml cib.xml
expect 1 "resource 'web' or" "resource 'db'" -- vm stop web
expect 1 "$WEB would stop" "--yes" -- vm stop db
CIB_file=cib.xml crm_resource --resource web --meta --set-parameter maintenance --parameter-value true >/dev/null
expect 1 "$WEB would stop when the maintenance ends" -- vm stop db
cp before.xml cib.xml
expect 0 "pcs resource meta web target-role=Stopped" -- vm stop --dry-run=pcs -- "$WEB"
expect 1 "n1: no bridge nowhere0" -- add --net nowhere0
expect 1 "is used by $WEB" -- add --disk top.qcow2
expect 1 "survive the loss of one host" -- add --memory 40M
expect 1 "have to stay" -- env VISUAL="sed -i s/web/other/" "$vrms" vm edit db
expect 1 "libvirt refuses" virtoi -- env VISUAL="sed -i \"s/dev='vda'/& bus='virtoi'/\"" "$vrms" vm edit --force db
expect 0 "may run only on n2" "ne n2" -- add --net nowhere0 --force --no-start --dry-run
expect 1 "base.qcow2 is used by $WEB as its backing file" -- vm restart --yes db
expect 1 "type the VM's name" -- vm remove --delete-disks --yes -- "$WEB"
expect 0 "$WEB" n2 -- "$vrms" --complete vm migrate db ""
touch refuse
# glibc overwrites freed memory here, because the undo runs after the command has returned.
GLIBC_TUNABLES=glibc.malloc.tcache_count=0:glibc.malloc.perturb=165
export GLIBC_TUNABLES
expect 1 "the change of the CIB has failed" -- add --no-start --disk new.qcow2,size=1M
unset GLIBC_TUNABLES
rm refuse
if [ -e new.qcow2 ] || ! lacks 新 cat vm/*; then
	fail "an add that failed was not undone"
fi
unchanged

# A revert that cannot save the present state starts the VM again, although the id of its resource
# is the name of another VM.
cat >bin/vrms-backup <<'END'
#!/bin/sh
[ "$1" = show ] && exec echo '{"vda": {"partner": "vda", "own": true}}'
[ "$1" = list ] && echo '[{"vm": "-web 网", "keep": true, "note": "old", "parts": [{"name": "vda", "format": "qcow2", "kind": "disk"}]}]'
END
chmod +x bin/vrms-backup
mv node.xml running.xml && echo "<node/>" >node.xml # The test driver does not follow Pacemaker's stop.
expect 1 "nothing is restored" -- vm revert --force --yes --repository points -- "$WEB" old
mv running.xml node.xml
# A point is taken as it is listed, and a snapshot's name does not hide a point's number.
cat >bin/vrms-backup <<'END'
#!/bin/sh
[ "$1" = show ] && exec echo '{"vda": {"partner": "vda", "own": true}}'
point() { echo "{\"vm\": \"-web 网\", \"sequence\": $1, \"note\": \"$2\", \"keep\": $3,
	\"parts\": [{\"name\": \"vda\", \"format\": \"qcow2\", \"kind\": \"disk\"}]}"; }
echo "[$(point 1 '' false), $(point 2 '-web 网@1' true), $(point 3 1 true), $(point 4 '' false),
	$(point 5 before-revert-20260101-120000 true)]"
END
expect 0 "$WEB@1" "$WEB@4" backup snapshot -- vm points --repository points -- "$WEB"
for pair in "$WEB@1=1" @2=2 1=3 2=2 LATEST=4 "$WEB@latest=4"; do
	expect 0 "has the disks of $WEB@${pair#*=}" -- vm restore --dry-run --repository points -- "$WEB" "${pair%=*}"
done
expect 0 "has the disks of $WEB@4" -- vm restore --dry-run --repository points -- "$WEB@latest"
for word in loose @1; do
	expect 1 "name the VM and its restore point" -- vm restore --repository points $word
done
# Only somebody who types the command is asked.  A script gets as far as the stop, which fails here.
touch refuse
echo n >answer
expect 1 "would be shut down" "not done" -- script -qec "set -m; vrms vm restore --repository points -- '$WEB@1'; exit" /dev/null <answer
expect 1 "the change of the CIB has failed" -- script -qec "exec vrms vm restore --repository points -- '$WEB@1'" /dev/null
expect 1 "the change of the CIB has failed" -- script -qec "vrms vm restore --repository points -- '$WEB@1'; exit" /dev/null
expect 1 "the change of the CIB has failed" -- script -qec "exec vrms vm restore --json --repository points -- '$WEB@1'" /dev/null
expect 1 "the change of the CIB has failed" -- vm restore --repository points -- "$WEB@1"
rm refuse
expect 1 "has no restore point 'loose@1'" -- vm restore --repository points -- "$WEB" loose@1
expect 0 "$WEB@4" -- vrms --complete vm restore --repository points -- "$WEB" ''
rm bin/vrms-backup
expect 1 '"512" has no unit' 512M -- vm add small --memory 512 --dry-run
expect 0 "running on n1" -- vm show -- "$WEB"

# ---- the lines of a dry run write the very file that the command writes, and run nothing of it
# shellcheck disable=SC2016 # The backquotes are text.
title=$(printf 'a\tb \\n\\c %%s\302\233\n\nEND OF TEXT\ntouch ran\n`touch ran`')
domain odd | sed 's|</name>.*|</name><uuid>0f0e0d0c-0b0a-4908-8706-050403020100</uuid><description>|; q' >odd.xml
printf '%s</description><memory>1024</memory><os><type>hvm</type></os></domain>\n' "$title" >>odd.xml
vm add odd.xml --config-folder vm --no-start --backup no --dry-run >lines
(umask 022 && sed '/^crm/d' lines | sh -e)
[ ! -e ran ] || fail "a description has run as a command"
lacks "$(printf '[\t]')" cat lines || fail "a tabulator cannot be pasted"
[ "$(stat -c %a vm/odd.xml)" = 600 ] || fail "others can read the definition"
mv vm/odd.xml pasted.xml
answers "odd is stopped." vm add odd.xml --config-folder vm --no-start --backup no
cmp vm/odd.xml pasted.xml
expect 0 "size=2M adds the disk vda" "br0 adds the network card 52:54:00:" -- \
	vm edit --disk data.qcow2,size=2M --net br0 --force --dry-run odd
expect 0 "odd is removed; its disks stay." -- vm remove --trash trash odd
lacks "is kept" cat output || fail "a detail was printed without --verbose"
for option in --verbose --json; do
	rm vm/odd.xml
	expect 0 "crm configure primitive odd" -- vm add odd.xml --config-folder vm --no-start --backup no $option
	expect 0 "the definition is kept" -- vm remove --trash trash odd $option
done
tabbed=$(printf 'a\tb.qcow2')
domain tabbed >tabbed.xml
vm add tabbed.xml --disk "$tabbed,size=1M" --config-folder vm --no-start --dry-run >lines
(umask 022 && sed '/^crm/d' lines | sh -e)
[ "$(stat -c %a "$tabbed")" = 600 ] || fail "others can read the disk"
expect 0 "vrms vm edit --disk vda=2097152 -- db" -- vm edit --disk vda=2M --dry-run db
expect 0 "taken as vda=3M" "vda=3145728" -- vm edit --disk vda=+2M --dry-run db
qemu-img resize -q base.qcow2 +512
expect 0 "vda=3149824" -- vm edit --disk vda=+2M --dry-run db
qemu-img resize -q --shrink base.qcow2 1M
expect 0 "vda=1181118464" -- vm edit --disk vda=1.1G --dry-run db
expect 0 "odd.raw 1181118464" -- add --disk odd.raw,size=1.1G --no-start --dry-run
expect 1 "'size=1,1G' is not" -- add --disk odd.raw,size=1,1G --no-start --dry-run
expect 0 "taken as 25M" "set hv_memory 25" -- vm edit --memory +5M --dry-run db
expect 0 "taken as 21M" "hv_memory=21" -- add --memory +1M --no-start --dry-run
expect 0 "taken as 1907M" "powers of 1000" -- add --memory 2GB --no-start --dry-run
expect 1 "a disk that the VM has" -- vm edit --disk vdb=+2M db
expect 1 "no memory to add to" -- vm add small --memory +1G
expect 1 '"512T" is too large' -- vm edit --memory 512T --dry-run db
for size in + ++1M +-1M +0 +5 1,5G; do
	expect 1 --memory -- vm edit --memory $size --dry-run db
	expect 1 "is not a size" -- vm edit --disk vda=$size --dry-run db
done
printf '<domain type="test"><name>big</name><description>%300000s</description><memory>1024</memory>
	<os><type>hvm</type></os></domain>' x >big.xml
expect 1 "256 KiB at most" -- vm add big.xml --no-start --backup no --dry-run

# ---- without vrmsd an outdated copy is no base for an edit, and --force lets this host start from it
kept=$(vm sync vm/web.xml 2>&1 | sed 's/.* in //')/vrms-test-absent.xml
key=$(python3 -c 'import functools, sys
print("%08x" % functools.reduce(lambda h, c: (h ^ c) * 16777619 % 2**32, sys.argv[1].encode(), 2166136261))' "$kept")
version=0000000000000007-0123456789abcdef
cp cib.xml without.xml
sed -i "s|</resources>|<primitive id='kept' class='ocf' provider='vrms' type='VirtualMachine'>$(
	pair instance_attributes kept-c config "$kept"
)<operations><op id='kept-start' name='start' interval='0'>$(
	pair meta_attributes kept-v "vrms_definition_$key" $version
)</op></operations></primitive>&|" cib.xml
expect 1 "is outdated on this host" -- vm edit --cpus 2 kept
expect 1 "vrmsd" -- env HA_RSCTMP="$work/run" "$vrms" vm sync kept
[ ! -e run ] || fail "overruled without --force"
expect 0 "this host may start from it" -- env HA_RSCTMP="$work/run" "$vrms" vm sync --force kept
[ "$(cat run/*"$key".overruled)" = $version ] || fail "not overruled"
mv without.xml cib.xml

# ---- the scheduler plans two starts that wait for each other
cp cib.xml without.xml
sed '/<lrm /,/<\/lrm>/d; s|</constraints>|<rsc_order id="circle" first="web" then="db"/>&|' before.xml >cib.xml
expect 1 "cannot be carried out" "crm_resource --wait" -- add --dry-run
mv without.xml cib.xml

# ---- n3 only votes, and has no libvirt
cp cib.xml without.xml
sed -e 's|</nodes>|<node id="3" uname="n3"/>&|' -e "s|name=.remoteuri. value=.[^>]*|name='remoteuri' value='test://$work/%n.xml'/|" \
	without.xml >three.xml
cp node.xml n2.xml
crm_simulate -x three.xml -u n3 -S -O cib.xml >/dev/null
expect 1 "not every host can run" "n3: " -- add --no-start --dry-run
expect 1 "which disks n3 uses" -- vm remove --delete-disks --yes --dry-run -- "$WEB"
sed -i 's|</constraints>|<rsc_location id="voter" rsc-pattern="^(web\|db)$" node="n3" score="-INFINITY"/>&|' cib.xml
expect 0 "may run only on n1,n2" -- add --no-start --dry-run
expect 0 "top.qcow2 would be deleted" -- vm remove --delete-disks --yes --dry-run -- "$WEB"
cp without.xml cib.xml

# ---- a VM has ended in maintenance
sed -i "s|</crm_config>|$(pair cluster_property_set m maintenance-mode true)&|" cib.xml
expect 0 "running on n1" -- vm show -- "$WEB"
expect 0 "down on" "Pacemaker has not noticed" -- vm show db
mv without.xml cib.xml

# ---- the start order, in which web already follows db by a constraint of the administrator
cp cib.xml without.xml
has() { grep -q "$1" cib.xml || fail "the CIB lacks $1"; }
expect 1 "--ready: 'tcp:5432' is not" -- vm edit db --ready tcp:5432
expect 1 "cannot start after itself" -- vm edit db --after db
expect 1 "--after: " "did you mean" -- vm edit db --after wep
expect 1 "use the option --after" -- vm edit db --param after=web
expect 1 "would be a circle" -- vm edit db --after="$WEB"
cmp cib.xml without.xml || fail "a refusal has changed the CIB"
domain third >third.xml
expect 0 "order vrms-after-third--db Optional: db third" -- \
	vm add third.xml --config-folder vm --no-start --backup no --after db --dry-run
expect 0 "db will get the priority 50" -- vm add third.xml --config-folder vm --no-start --backup no --after db --priority 50
expect 0 -- vm edit third --after="$WEB"
expect 1 -- grep 'name="after"' cib.xml
expect 0 "starts after db" "starts after web" -- vm show third
has 'first="web" then="third" kind="Optional"'
# The histories that crm_simulate makes up do not allow a reload, so a new parameter would restart db.
history() { grep '<lrm_rsc_op id="db_last_0"' cib.xml; }
started=$(history)
expect 0 "is changed." "can never pass, because its time-out is shorter" -- vm edit db --ready 3min --ready-timeout 2min
expect 0 "starts before third" "ready: 3min" "ready time-out: 120s" -- vm show db
expect 0 "no channel for the QEMU guest agent" -- vm edit db --ready agent
# The port is bound, and nobody listens on it.
expect 0 "fails on n1, because the port accepts no connection" -- python3 -c 'import socket, subprocess, sys
port = socket.socket()
port.bind(("127.0.0.1", 0))
sys.exit(subprocess.call(["vrms", "vm", "edit", "--ready=tcp:%s:%d" % port.getsockname(), "--", sys.argv[1]]))' "$WEB"
expect 0 -- vm edit --ready '' -- "$WEB"
expect 0 -- vm edit db --ready ''
expect 0 "is unchanged." -- env VISUAL=false "$vrms" vm edit db --ready ''
[ "$(history)" = "$started" ] || fail "a test of readiness has restarted db"
# A stopped VM takes the parameter.
expect 0 -- vm edit third --ready 'tcp:[::1]:5432'
expect 0 "ready: tcp:[::1]:5432" -- vm show third
expect 0 "pcs resource update third ready=" -- vm edit third --ready '' --dry-run=pcs
expect 0 -- vm edit third --ready ''
expect 0 -- vm edit third --after '' --after db
expect 1 -- grep 'first="web" then="third"' cib.xml
# After a rename, the id of a constraint names other VMs than its attributes do.
sed -i 's/vrms-after-third--db/vrms-after-third--web/' cib.xml
expect 0 "is unchanged." -- vm edit third --after db
expect 0 -- vm edit third --after="$WEB"
expect 0 "starts after db" "starts after web" -- vm show third
expect 0 -- vm edit third --after ''
# The list of release 0.3 counts.  It is kept up to date, because n2 does not say which release it has.
CIB_file=cib.xml crm_resource --resource third --set-parameter after --parameter-value 'gone db' >/dev/null
expect 0 "starts after db" -- vm show third
expect 0 -- vm edit third --after="$WEB"
has 'name="after" value="db web"'
has 'first="db" then="third"'
expect 0 -- vm edit third --after ''
expect 1 -- grep 'vrms-after-\|name="after"\|ready' cib.xml
expect 0 "is changed." -- vm edit --after third -- "$WEB"
# VMs in an order are all stopped before the first one starts, and other VMs are restarted in turn.
cp cib.xml ordered.xml
for name in app dns lone; do
	CIB_file=cib.xml PATH=${PATH#*:} cibadmin --create --scope resources --xml-text "$(resource $name $name)"
done
sed -i 's/value="70"/value="200"/' cib.xml
expect 0 -- vm edit app --after dns
steps() { vm "$@" --dry-run | sed -En 's/.* (location|delete) vrms-off-([a-z]*).*/\1 \2/p; s/.* (destroy) .*[ =]/\1 /p' | paste -sd,; }
expect 0 "location dns,location app,delete dns,delete app,location lone,delete lone" -- steps restart app lone dns
# A restart is refused if the start would fail, unless the agent makes the disk or writes the file anew.
with_parameter() { # NAME VALUE COMMAND...
	cp cib.xml plain.xml
	CIB_file=cib.xml crm_resource --resource lone --set-parameter "$1" --parameter-value "$2" >/dev/null
	shift 2
	"$@"
	mv plain.xml cib.xml
}
domain lone "$(disk lost.qcow2)" >vm/lone.xml
expect 1 "would not start again" lost.qcow2 -- vm restart --dry-run lone
with_parameter backingfile "$work/base.qcow2" expect 0 -- vm restart --dry-run lone
with_parameter save_config_on_stop true expect 0 -- vm restart --dry-run lone
domain lone | sed 's/>20</>99999999</' >vm/lone.xml
expect 1 "would not start again" memory -- vm restart --dry-run lone
domain lone >vm/lone.xml
expect 0 "app runs" "dns runs" -- vm restart --force app dns
expect 1 -- grep 'vrms-off-\|vrms-move-' cib.xml
answers "lone is changed." vm edit lone --after app
expect 0 "destroy lone,destroy app,destroy dns" -- steps stop --force app lone dns
# A list that cannot be removed without a restart is overridden.
CIB_file=cib.xml crm_resource --resource lone --set-parameter after --parameter-value app >/dev/null
crm_simulate -x cib.xml -X >/dev/null
expect 0 -- vm edit lone --after ''
has 'name="vrms-after" value=""'
expect 0 '"start_order": []' -- vm show --json lone
expect 0 "lone is stopped for 120 s, until" -- vm stop --force --for 120 lone
rm vm/app.xml vm/dns.xml vm/lone.xml
mv ordered.xml cib.xml
expect 1 "would be a circle" -- vm edit third --after="$WEB"
expect 0 -- vm remove --yes --trash trash third
expect 1 -- grep 'vrms-after-\|name="after"' cib.xml
mv without.xml cib.xml

# ---- and what is done
expect 0 '"through": "Pacemaker"' '"state": "stopped"' -- vm stop --yes --json db
mv node.xml running.xml && echo "<node/>" >node.xml
expect 2 "the VM waits for db" -- vm start -- "$WEB"
mv running.xml node.xml
expect 1 "web is not started" "is used by $WEB" -- vm start db
expect 0 -- env VISUAL="sed -i \"s,</devices>,<interface type='user'/>&,\"" "$vrms" vm edit db
grep -q 'mac address' vm/db.xml || fail "the new network card has no MAC address"
grep -q '<uuid>' vm/db.xml || fail "the edited definition has no UUID"
expect 0 "told to stop" -- vm show db
expect 0 -- vm clone --config-folder vm --no-start db "a 副本 <&>"
expect 0 "a 副本 <&>" -- "$vrms" --complete vm show a # its file is found by the path in the CIB
qemu-img compare -q base.qcow2 "a 副本 <&>-vda.qcow2"
expect 0 "base.qcow2 stays: $WEB uses it" -- vm remove --delete-disks --trash trash db
[ -e base.qcow2 ] || fail "a backing file was deleted"
grep -q base.qcow2 trash/web.removed-*.xml

# ---- 20 of 70 are taken on each host: 60 fit only when one VM has moved
expect 0 -- vm start "a 副本 <&>"
expect 0 -- add --memory 60M --no-start
expect 0 "no room: it needs 60 of hv_memory" make-room "新 vm runs on" -- vm start --yes "新 vm"

# ---- UEFI variables leave libvirt's folder
domain uefi | sed "s/<os>/<os firmware='efi'>/" >uefi.xml
expect 0 "$work/uefi-nvram.raw</nvram>" -- vm add uefi.xml --config-folder vm --no-start --dry-run --disk u.qcow2,size=1M
[ "$failures" = 0 ]
