#!/bin/bash
# vrms and vrms-backup answer alike whether a VM is off, who else uses its disk, and whether it fits the host.
# Each of the two hosts has its own test driver of libvirt, and answers with the real "vrms answer".
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"
needs "crm_simulate crm_diff qemu-img ip setpriv" "pacemaker-cli-utils qemu-utils iproute2 util-linux"
# shellcheck source=tests/fakes/stand_in.sh
. "${srcdir:-.}/tests/fakes/stand_in.sh"

# The programs are copied, because another user may not get into the build directory.  VRMS_PROGRAMS
# may name that of another release.
umask 0
mkdir $work/bin $work/now
cp "${VRMS_PROGRAMS:-.}"/{vrms,vrms-backup} $work/bin
now=$work/now
lenient_schemas $work/schemas
export PATH=$work/bin:$PATH LIBVIRT_DEFAULT_URI=test://$now/n1.xml VRMS_CIB=$now/saved.xml TMPDIR=$now CIB_shadow_dir=$now
export VRMS_BACKUP_REPOSITORY=$now/repository VRMS_STATEDIR=$now/state PCMK_schema_directory=$work/schemas
exec </dev/null
ip link set lo up # Linux lets a socket bind to any address while no interface has one.

program() { printf '#!/bin/sh\ncd %s\n%s\n' $now "$2" >"$work/bin/$1" && chmod +x "$work/bin/$1"; } # NAME TEXT
cibadmin="case \"\$*\" in *--patch*) CIB_file=cib.xml exec $(command -v cibadmin) \"\$@\" ;; esac; cat cib.xml || exit 102"
program cibadmin "$cibadmin"
program crm_node '[ -e cib.xml ] && echo n1'
program crm_resource :
program crmadmin 'echo S_IDLE'
program corosync-quorumtool '[ ! -e minority ] || exit 2'
program gather "sed 's/.*\"arguments\": //; s/, \"timeout_ms\": [0-9]*\(, \"[a-z_]*\": [a-z0-9]*\)*}$//' >request
	cat alone 2>/dev/null || echo '{\"ok\": true, \"id\": 1}'"
program gathered "printf '{\"ok\": true, \"done\": true, \"hosts\": {\"n1\": '
	vrms answer vm <request | sed 's/{/{\"self\": true, /'
	[ ! -e n2.sh ] || { printf ', \"n2\": '; LIBVIRT_DEFAULT_URI=test://$now/n2.xml sh n2.sh <request; }
	echo '}}'"
echo '{"gather": "gather", "gathered": "gathered"}' >$work/answers.json
echo '<cib/>' >$work/empty.xml
stand_in $work/empty.xml $work/answers.json
cd $now

disk() { echo "<disk type='file' device='disk'><driver name='qemu' type='${1##*.}'/><source file='$now/$1'/><target dev='vda'/></disk>"; }
domain() { # NAME DEVICES [MORE]
	echo "<domain type='test'><name>$1</name><memory>8192</memory><os><type arch='i686'>hvm</type></os><devices>$2</devices>${3:-}</domain>"
}
resource() { # NAME
	echo "<primitive id='$1' class='ocf' provider='vrms' type='VirtualMachine'><instance_attributes id='$1-i'>
		<nvpair id='$1-c' name='config' value='$now/$1.xml'/><nvpair id='$1-r' name='remoteuri' value='test://$now/%n.xml'/>
		</instance_attributes><meta_attributes id='$1-m'><nvpair id='$1-t' name='target-role' value='Stopped'/></meta_attributes></primitive>"
}

# ---- At first the cluster has the stopped VMs web and db, and no libvirt has a domain.
mkdir images
truncate -s 1M images/web.raw db.raw
ln -s images/web.raw link.raw
qemu-img create -q -f qcow2 -b $now/images/web.raw -F raw clone.qcow2
# A second extension with the backing format takes the place of the table of features.
cp clone.qcow2 twice.qcow2
printf '\342\171\052\312\0\0\0\3raw\0\0\0\0\0\0\0\0\0\0\0\0\0' | dd of=twice.qcow2 bs=1 seek=128 conv=notrunc status=none
domain web "$(disk images/web.raw)" >web.xml
domain db "$(disk db.raw)" >db.xml
echo '<node/>' | tee n1.xml >n2.xml
echo 'vrms answer vm' >n2.sh
cat >saved.xml <<END
<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.7" admin_epoch="0" epoch="7" num_updates="3" have-quorum="1" dc-uuid="1">
<configuration><crm_config><cluster_property_set id="o"><nvpair id="o-s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
<resources>$(resource web)$(resource db)</resources><constraints/></configuration><status/></cib>
END
crm_simulate -x saved.xml -u n1 -u n2 -S -O cib.xml >/dev/null
vrms-backup init >/dev/null
vrms-backup take web >/dev/null
echo "written since the backup" | dd of=images/web.raw conv=notrunc status=none
cp -a $now $work/first

# ---- The parts of a situation
runs() { echo "<node>$(domain "$2" "$(disk "${3:-images/web.raw}")")</node>" >"$1.xml"; } # HOST VM [DISK]
defines() {
	runs "$@"
	sed -i "s|</name>|&<t:runstate xmlns:t='http://libvirt.org/schemas/domain/test/1.0'>5</t:runstate>|" "$1.xml"
}
started() { sed -i '/id="web_last_0"/s/rc-code="7"/rc-code="0"/' cib.xml; }
no_quorum() { sed -i 's/have-quorum="1"/have-quorum="0"/' cib.xml; }
quorum_just_lost() { touch minority; }
no_pacemaker() { rm cib.xml; }
no_vrmsd() { echo '{"ok": true, "alone": "corosync does not answer"}' >alone; }
no_cluster() { rm cib.xml saved.xml && no_vrmsd && defines n1 web; }
no_libvirt() { rm "$1.xml"; }
n2_says() { echo "echo '$1'" >n2.sh && no_libvirt n2; }
n2_silent() { n2_says '{"error": "no answer in time"}'; }
n2_libvirt_silent() { n2_says '{"answer": {"failure": "libvirt does not answer"}}'; }
n2_offline() { sed -i '/<node_state id="2"/s/<.*>/<node_state id="2" uname="n2" in_ccm="false" crmd="offline" join="down" expected="down">/' cib.xml; }
n2_fenced() { n2_offline && rm n2.sh n2.xml; }
n2_only_votes() { sed -i 's|<constraints/>|<constraints><rsc_location id="v" rsc-pattern=".*" node="n2" score="-INFINITY"/></constraints>|' cib.xml; }
n2_old() { echo "sed 's/\"users\"/\"newer\"/' | vrms answer vm" >n2.sh; }
n2_own_images() { echo "unshare --mount sh -c 'mount -t tmpfs none images && touch images/web.raw && vrms answer vm'" >n2.sh; }
db_has() { domain db "$(disk "$1")" >db.xml; }
db_unreadable() { rm db.xml; }
not_root() { chown -R 65534 . && as=(setpriv --reuid 65534 --regid 65534 --clear-groups); }
needs_device() { devices=$*; }

# ---- Each question has a command of each program.
vrms_off() { "${as[@]}" vrms vm export web --ova web.ova; }
backup_off() { "${as[@]}" vrms-backup take web; }
vrms_users() { "${as[@]}" vrms vm remove web --delete-disks --dry-run --yes 2>&1 | tee plan && grep -q "would be deleted" plan; }
# shellcheck disable=SC2120 # The options come through expect.
restore() { "${as[@]}" vrms-backup restore web --disk vda=images/web.raw --overwrite "$@"; }
backup_users() { restore || ! grep -q "written since" images/web.raw; }
vrms_fit() {
	truncate -s 1M new.raw
	domain new "$(disk new.raw)$devices" >given.xml
	vrms vm add given.xml --config-folder . --dry-run --no-start --backup no
}
backup_fit() {
	echo "<vrms-cluster-config resource='new'><resources>$(resource new)</resources></vrms-cluster-config>" >cluster.xml
	vrms-backup take new --image vda=$now/new.raw --file domain.xml=given.xml --file cluster.xml=cluster.xml >/dev/null
	rm new.raw
	vrms-backup recover --plan plan >/dev/null && vrms-backup recover --dry-run --trust plan
}

situation() { # PART...
	local part words
	rm -rf "${now:?}"/*
	cp -a $work/first/. .
	as=() devices=
	for part; do
		read -ra words <<<"$part"
		"${words[@]}"
	done
}

# row QUESTION ANSWER PATTERN PART...: both programs give that answer, and print the pattern.
row() {
	local program answer answers=
	situation "${@:4}"
	for program in vrms backup; do
		answer=allows
		"${program}_$1" >$work/output 2>&1 || answer=refuses
		answers+=" $program $answer"
		if [ $answer != "$2" ] || ! grep -qE -- "$3" $work/output; then
			echo "FAILED: $program in the next row: $(cat $work/output)"
			failures=$((failures + 1))
		fi
	done
	echo "$1:$answers: $(IFS=, && echo "${*:4}")"
}

row off allows ""
row off refuses "is not stopped|runs on host" started
row off refuses "no quorum" no_quorum
row off refuses "no quorum" quorum_just_lost
row off refuses "Pacemaker does not answer" no_pacemaker "defines n1 web"
row off refuses "n2.*takes it for stopped" "runs n2 web"
row off refuses "n2.*takes it for stopped" "runs n2 web" n2_offline
row off refuses "n2.*takes it for stopped" "runs n2 web" no_vrmsd
row off allows "" "defines n2 web"
row off allows "libvirt on n2 does not answer" n2_silent
row off allows "libvirt on n2 does not answer" n2_libvirt_silent
row off allows "" n2_fenced
row off allows "" no_cluster

row users allows ""
row users refuses "(stays: |VM ')db'? uses" "db_has images/web.raw"
row users refuses "(stays: |VM ')other'? uses" "defines n1 other"
row users refuses "(stays: |VM ')other'? uses" "runs n2 other"
row users refuses "(stays: |VM ')other'? uses" "defines n2 other"
row users refuses "(stays: |VM ')other'? uses" "defines n2 other clone.qcow2"
row users refuses "(stays: |VM ')other'? uses" "defines n2 other twice.qcow2"
row users refuses "(stays: |VM ')other'? uses" "defines n2 other link.raw"
row users refuses "(stays: |VM ')other'? uses" "defines n2 other" n2_own_images
row users refuses "(stays: |VM ')other'? uses" "defines n2 other" n2_offline
row users refuses "(stays: |VM ')other'? uses" "defines n2 other" n2_old
row users refuses "(stays: |VM ')other'? uses" "defines n2 other" no_vrmsd
row users allows "" "runs n2 other db.raw" n2_old
row users allows "" no_vrmsd
row users refuses "not known.* n2" n2_silent
row users refuses "not known.* n2" n2_libvirt_silent
row users refuses "not known.* n2" "no_libvirt n2"
row users refuses "not known.* n2" "no_libvirt n2" no_vrmsd
row users refuses "not known.* n1" "no_libvirt n1"
row users allows "" "no_libvirt n2" n2_only_votes
row users allows "" n2_fenced
row users refuses "not known.* db" db_unreadable
row users allows "" no_cluster
# A user namespace has no second user.
if setpriv --reuid 65534 true 2>/dev/null; then
	row users refuses "(stays: |VM ')other'? uses" "runs n2 other" not_root
	row users allows "" no_cluster not_root
fi

row fit allows ""
row fit refuses "bridge '?nowhere" "needs_device <interface type='bridge'><source bridge='nowhere'/></interface>"
row fit refuses "network '?nowhere" "needs_device <interface type='network'><source network='nowhere'/></interface>"
row fit refuses "no address 192.0.2.1" "needs_device <graphics type='vnc' listen='192.0.2.1'/>"
row fit refuses "directory $now/none" "needs_device <serial type='file'><source path='$now/none/new.log'/></serial>"

echo "a restore in a disaster has a way past a silent host, and needs no other program"
situation n2_silent db_unreadable
rm -f request
expect 0 -- vrms-backup restore web --disk vda=elsewhere.raw --overwrite
expect 0 -- vrms-backup restore web --define --name twin --output elsewhere
[ ! -e request ] || fail "a restore to a new place waits for the hosts"
expect 1 "or fence it" "use --force" -- restore
expect 0 -- restore --force
expect 1 "not known whether db" -- vrms vm restore web web@1
situation n2_silent
expect 1 "not known whether n2" -- vrms vm restore web web@1
expect 0 "has the disks of web@1" -- vrms vm restore web web@1 --yes
situation "defines n2 other" n2_own_images
expect 1 "on host 'n2'" "use --force" -- restore
expect 0 -- restore --force
for release in : n2_old; do
	situation "runs n2 other" $release
	expect 1 "VM 'other' uses" "on host 'n2'" -- restore --force
done
situation "defines n2 other"
sed -i "s|type='file'|type='network'|; s|<source [^>]*>|<source protocol='nbd' name='a'><host transport='unix' socket='$now/nbd'/></source>|" n2.xml
expect 1 "VM 'other' uses" -- vrms-backup restore web --disk "vda=nbd+unix:///a?socket=$now/nbd" --force
expect 1 "VM 'other' uses" -- vrms-backup restore web --disk "vda=nbd+unix:///a?socket=$now/nbd" --output others
situation
program crm_node 'exit 1'
expect 1 "VM 'web' uses" -- restore --name twin
program crm_node 'echo n1'
program cibadmin '[ -e failed ] || { touch failed; exit 102; }; cat cib.xml'
for name in web twin; do
	situation "db_has images/web.raw"
	expect 1 "Pacemaker did not answer" -- restore --name $name
	grep -q "written since" images/web.raw || fail "one failed query of the CIB has cost db its disk"
done
situation
expect 1 "Pacemaker did not answer" -- vrms-backup restore web --disk vda=db.raw --overwrite --force
situation "runs n2 twin db.raw"
expect 1 "Pacemaker did not answer" -- vrms-backup boot web --name twin
program cibadmin "$cibadmin"
# The disk of an earlier restore is lost, and the same command brings it back.
situation
expect 0 -- vrms-backup restore web --output images --format qcow2
domain web "$(disk images/web-vda.qcow2)" >web.xml
expect 0 -- vrms-backup take web
rm images/web-*
expect 0 -- vrms-backup restore web --output images
situation "defines n1 other"
expect 1 "VM 'other' uses" -- restore --force
ln images/web.raw $'\xff'
expect 1 "VM 'other' uses" -- vrms-backup restore web --name twin --disk vda=$'\xff' --overwrite
situation "runs n2 web"
expect 0 n2 -- vrms find-domain web any
situation no_vrmsd
sed -i /remoteuri/d cib.xml
expect 0 "other hosts are not asked" "corosync does not answer" -- restore
situation
no_stand_in
rm $work/bin/vrms
ln -s "$(command -v cat)" "$(command -v crm_diff)" "$(command -v qemu-img)" "$(command -v qemu-nbd)" $work/bin
without_vrms() { PATH=$work/bin restore; }
expect 0 "other hosts are not asked" -- without_vrms
situation no_cluster "no_libvirt n1"
rm $work/bin/{cibadmin,crm_node}
expect 0 -- without_vrms
[ "$failures" = 0 ]
