#!/bin/bash
# vrms node add and remove refuse bad requests and removals that endanger a VM, and a dry run changes
# nothing.  The cluster is a saved CIB, and a stand-in for ssh plays the other hosts.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:=.}/tests/cli/lib.sh"
needs "cibadmin crm_simulate corosync python3 ip" "pacemaker-cli-utils corosync python3 iproute2"
# shellcheck source=tests/fakes/stand_in.sh
. "$srcdir/tests/fakes/stand_in.sh"
exec </dev/null

lenient_schemas "$work/schemas"
export CIB_file=$work/cib.xml CIB_shadow_dir=$work PCMK_schema_directory=$work/schemas
export VRMS_SSH=$work/bin/ssh PATH=$work/bin:$PATH

# The stand-in for ssh lets the real vrms answer under the name of the host, or under the name in
# $REACHED.  It passes on only the request "look", so no step can change this machine.
mkdir "$work/bin"
cat >"$work/bin/ssh" <<'END'
#!/bin/sh
[ "$1" != n9 ] || { echo "No route to host" >&2; exit 255; }
grep '"verb":"look"' | unshare --uts sh -c "hostname ${REACHED:-$1} && exec $2"
END
cat >"$work/bin/stranger" <<'END'
#!/bin/sh
echo '{"answer": {"name": "n3"}}'
END
cat >"$work/bin/crmadmin" <<'END'
#!/bin/sh
echo "Controller on $2 in state S_IDLE: ok"
END
chmod +x "$work"/bin/*

ring() { # HOST...: prints a corosync.conf
	local host id=0
	printf '%s\n' 'totem {' 'version: 2' 'cluster_name: san1' '}' 'quorum {' 'provider: corosync_votequorum' '}' 'nodelist {'
	for host; do
		id=$((id + 1))
		printf '%s\n' 'node {' "name: $host" "nodeid: $id" "ring0_addr: 192.0.2.$id" '}'
	done
	echo '}'
}
node() { unshare --uts sh -c 'hostname n1 && exec vrms node "$@"' - "$@"; }
changes_nothing() { # STATUS TEXT ARGUMENT...
	local before
	before=$(cat "$CIB_file" /etc/corosync/corosync.conf)
	expect "$1" "$2" -- node "${@:3}"
	[ "$(cat "$CIB_file" /etc/corosync/corosync.conf)" = "$before" ] || fail "vrms node ${*:3} has changed the cluster"
}

# vm1 runs on n1 and vm2 on n2.  The directory "facts" makes cluster.py write a cluster at rest.
mkdir "$work/facts"
"$srcdir/tests/fakes/cluster.py" 3 2 "$work"
sed -i 's/name="hv_memory" value="1365"/name="hv_memory" value="4096"/' "$CIB_file"
cibadmin --create --scope constraints --xml-text '<rsc_location id="likes" rsc="vm2" node="n2" score="5"/>'
ring n1 n2 n3 | tee "$work/current.conf" >/etc/corosync/corosync.conf

# ---- bad requests

changes_nothing 1 "a host that stays" remove n1 --yes
changes_nothing 1 "has no host n9" remove n9 --yes
changes_nothing 1 "not a host name" add 'a;b' --yes
changes_nothing 1 "ssh root@n9" add n9 --yes
REACHED=n2 changes_nothing 1 "reaches the host n2" remove n3 --yes
for verb in add remove; do
	VRMS_SSH=stranger changes_nothing 1 "without this cluster's corosync.conf" "$verb" n3 --yes
done

# Only this host still lists a host that was removed.
ring n1 n2 n3 gone >/etc/corosync/corosync.conf
VRMS_SSH="unshare --mount sh -c 'mount --bind $work/current.conf /etc/corosync/corosync.conf && exec $VRMS_SSH \"\$@\"' -" \
	changes_nothing 1 "lists gone" remove n3 --dry-run
cp "$work/current.conf" /etc/corosync/corosync.conf

# A host that has lost its power sends no message of a crash kernel.
cat >"$work/bin/blank" <<'END'
#!/bin/sh
[ "$1" = n4 ] || exec "${0%/*}/ssh" "$@"
echo '{"answer": {"hostname": "n4"}}'
END
chmod +x "$work/bin/blank"
cp "$CIB_file" "$work/kdump.xml"
CIB_file=$work/kdump.xml cibadmin --modify --allow-create --scope configuration --xml-text '<configuration><resources>
	<primitive id="kdump" class="stonith" type="fence_kdump"><instance_attributes id="k">
	<nvpair id="k-hosts" name="pcmk_host_list" value="n1 n2 n3"/></instance_attributes></primitive></resources>
	<fencing-topology><fencing-level id="k-n4" target="n4" index="1" devices="kdump"/></fencing-topology></configuration>'
CIB_file=$work/kdump.xml VRMS_SSH=blank changes_nothing 1 "kdump needs the help of that host" add n4 --address 192.0.2.4 --dry-run

# The fencer lists no device for a host that has yet to take its slot on sbd's disk.  The plan gets
# to its last check, which fails because this test has no network.
printf '#!/bin/sh\necho "<pacemaker-result/>"\n' >"$work/bin/stonith_admin"
cat >"$work/bin/willing" <<'END'
#!/bin/sh
request=$(cat)
case $request in
*'"verb":"paths"'*) echo '{"answer": {}}' ;;
*) echo "$request" | "${0%/*}/blank" "$@" ;;
esac
END
chmod +x "$work"/bin/*
cp "$work/kdump.xml" "$work/sbd.xml"
CIB_file=$work/sbd.xml cibadmin --replace --scope resources --xml-text '<primitive id="kdump" class="stonith" type="fence_sbd"/>'
CIB_file=$work/sbd.xml VRMS_SSH=willing changes_nothing 1 "UDP port 5405 of 192.0.2.4" add n4 --address 192.0.2.4 --dry-run

# ---- plans that are not carried out

changes_nothing 1 "--yes" remove n2
changes_nothing 0 "delete the rsc_location likes" remove n2 --dry-run
lacks "leave two_node off" cat "$work/output" || fail "two hosts that can fence each other get no two_node"
crm_attribute --name stonith-enabled --update false
changes_nothing 0 "leave two_node off" remove n2 --dry-run
crm_attribute --name stonith-enabled --update true

# ---- removals that would restart a VM or run it twice

crm_resource --resource vm2 --meta --set-parameter allow-migrate --parameter-value false
changes_nothing 1 "vm2 cannot be live-migrated" remove n2 --yes

# The second step finds the stray VM, after the first one has drained the host.
mkdir -p /run/libvirt/qemu
touch /run/libvirt/qemu/web1.pid
expect 1 "step 2 has failed" "web1 runs on n3 outside Pacemaker's control" -- node remove n3 --yes
expect 0 "n3 has left standby" -- vrms undrain n3

# ---- a host without quorum asks whether it was removed

rm /run/libvirt/qemu/web1.pid
mount -t tmpfs none /var/lib
mkdir -p /var/lib/pacemaker/cib /run/systemd/system
cat >"$work/bin/systemd-run" <<END
#!/bin/sh
cat >$work/request
echo '{"answer": {}}'
END
cat >"$work/bin/witness" <<END
#!/bin/sh
QUORATE=yes exec unshare --mount sh -c 'mount --bind $work/its.conf /etc/corosync/corosync.conf &&
	mount --bind $work/its.xml /var/lib/pacemaker/cib/cib.xml && exec $VRMS_SSH "\$@"' - "\$@"
END
printf '#!/bin/sh\nprintenv QUORATE\n' >"$work/bin/corosync-quorumtool"
chmod +x "$work"/bin/*
leaves() { # CONF_EDIT CIB_EDIT: these scripts of sed make the files of the other hosts
	cp "$CIB_file" /var/lib/pacemaker/cib/cib.xml
	: >"$work/request"
	ring n0 n2 n3 | sed -e 's/192.0.2.1/192.0.2.9/' -e "$1" >"$work/its.conf"
	sed "$2" "$CIB_file" >"$work/its.xml"
	VRMS_SSH=witness node leave-if-removed || fail "the question has failed"
	grep -q leave "$work/request"
}
! leaves 's/192.0.2/127.0.0/' 's/"n1"/"n0"/g' || fail "a cluster with other addresses was believed"
! leaves '' d || fail "an empty cluster was believed"
! leaves '' '' || fail "a host has left although it is in the CIB"
leaves '' 's/"n1"/"n0"/g' || fail "a removed host stays"
rm -r /var/lib/pacemaker /run/systemd

# ---- a new cluster

# The next transport is tried when a host does not reach libvirt over the first one.
rm /etc/corosync/corosync.conf
ip address add 192.0.2.1/32 dev lo
cat >"$work/bin/bare" <<'END'
#!/bin/sh
echo '{"answer": {"hostname": "n2"}}'
END
printf '#!/bin/sh\nexit 1\n' >"$work/bin/virsh"
chmod +x "$work"/bin/*
VRMS_SSH=bare expect 1 "by tls, tcp or ssh" -- \
	unshare --uts sh -c 'hostname n1 && exec vrms cluster create vms n1 n2 --link0 192.0.2.1,192.0.2.2 --dry-run'

[ "$failures" = 0 ]
