#!/bin/bash
# "vrms fence add sbd" creates its device only when sbd reads the disk on each host.  The cluster is a saved CIB, and
# stand-ins play sbd, systemctl and ssh, because the real sbd could reset this machine.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for the stand-ins
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:=.}/tests/cli/lib.sh"
needs "cibadmin crm_simulate corosync python3 losetup" "pacemaker-cli-utils corosync python3 mount"
[ -w /dev/loop-control ] || { echo "SKIP: only root can make a loop device"; exit 77; }
# shellcheck source=tests/fakes/stand_in.sh
. "$srcdir/tests/fakes/stand_in.sh"
exec </dev/null

# The kernel frees the loop device when this test ends.
truncate -s 4M "$work/lun"
loop=$(losetup --find --show "$work/lun")
exec 8<"$loop"
losetup --detach "$loop"
mkdir -p "$work"/{bin,facts,etc,overlay,dev/mapper,dev/shm} /run/systemd/system
cp -a /dev/{null,zero,urandom,fd,stdin} "$work/dev"
cp -a "$loop" "$work/dev/mapper/sbd"
mount --bind "$work/dev" /dev
mount -t overlay -o "lowerdir=/etc,upperdir=$work/etc,workdir=$work/overlay" overlay /etc
rm -f /etc/sysconfig/sbd
echo SBD_WATCHDOG_DEV=/dev/watchdog >/etc/default/sbd

program() { printf '#!/bin/sh\n%s\n' "$2" | install /dev/stdin "$work/bin/$1"; } # NAME LINES
program ssh 'exec unshare --uts sh -c "hostname $1 && exec $2"'
program crmadmin 'echo "Controller on $2 in state S_IDLE: ok"'
program fence_sbd 'cat >/dev/null'
program systemctl '[ "$1" != start ] || [ "$(hostname)" = "$DEAF" ] || printf "0\t$(hostname)\tclear\t\n" >>/run/slots'
program sbd 'case $* in
	*create) touch /run/slots ;;
	*list) cat /run/slots ;;
	*dump) [ -e /run/slots ] && if [ "$(hostname)" = "$APART" ]; then echo UUID 2; else echo UUID 1; fi ;;
	esac'
lenient_schemas "$work/schemas"
export CIB_file=$work/cib.xml CIB_shadow_dir=$work PCMK_schema_directory=$work/schemas VRMS_SSH=$work/bin/ssh PATH=$work/bin:$PATH
"$srcdir/tests/fakes/cluster.py" 3 2 "$work"
for host in n2 far; do
	cibadmin --create --scope resources --xml-text "<primitive id='fence-ipmi-$host' class='stonith' type='fence_ipmilan'/>"
done
cibadmin --create --scope configuration \
	--xml-text '<fencing-topology><fencing-level id="l" target="n2" index="1" devices="fence-ipmi-n2"/></fencing-topology>'
ring() { # LINE...: of the section "quorum"
	printf '%s\n' 'totem {' 'version: 2' 'cluster_name: san1' '}' 'quorum {' 'provider: corosync_votequorum' "$@" '}' 'nodelist {'
	printf 'node {\nname: n%s\nnodeid: %s\nring0_addr: 192.0.2.%s\n}\n' {1,2,3}{,,}
	echo '}'
} >/etc/corosync/corosync.conf

add() { "$VRMS_SSH" n1 "vrms fence add --yes sbd ${1:-/dev/mapper/sbd}"; }
is_refused() { # TEXT [ARGUMENTS]
	expect 1 "$1" -- add "${2:-}"
	lacks fence-sbd cat "$CIB_file"
}

ring 'device {' 'model: net' '}'
is_refused "would reset all hosts"
ring 'device {' 'model: net' 'sync_timeout: 5000' '}'
is_refused "would reset all hosts"
ring
is_refused "sbd has no watchdog"
touch /dev/watchdog /dev/mapper/file
is_refused "not a block device" /dev/mapper/file
is_refused "takes one LUN" "/dev/mapper/sbd /dev/mapper/file"
for name in /dev/sdb /srv/sbd '/dev/mapper/a;b' $'/dev/mapper/a\nSBD_OPTS=-W'; do
	is_refused "outlasts a reboot" "'$name'"
done
printf data >/dev/mapper/sbd
is_refused "holds data"
head -c 4 /dev/zero >/dev/mapper/sbd
printf '0\tn1\tclear\n' >/run/slots
is_refused "slots of another cluster"
rm /run/slots
APART=n3 is_refused "not the same disk"
DEAF=n3 is_refused "sbd on n3 does not read"

expect 0 "fence-ipmi-n2: set pcmk_off_timeout=20s" "pcmk_action_limit=-1" "pcmk_off_action=reboot" -- add
expect 0 -- cibadmin --query --xpath "//fencing-level[@target='n2'][@index='2'][@devices='fence-sbd']"
lacks timeout cibadmin --query --xpath "//primitive[@id='fence-ipmi-far']"
expect 0 true -- crm_attribute --query --name have-watchdog
expect 0 SBD_DEVICE=/dev/mapper/sbd -- cat /etc/default/sbd
cat "$CIB_file" /etc/default/sbd >"$work/before"
expect 0 -- add
cat "$CIB_file" /etc/default/sbd | diff "$work/before" -

# The stand-in writes no message, as sbd does not to a disk that refuses it.
script=$(crm_resource --resource fence-sbd --get-parameter sbd_path)
program crm_node "echo n1 n22 n3"
expect 1 -- "$script" -d /dev/mapper/sbd message n2 reset
sed -i 's/n2\tclear/n2\treset/' /run/slots
expect 0 -- "$script" -d /dev/mapper/sbd message n2 reset
# A target that is still in the ring has not read its message.
program crm_node "echo n1 n2 n3"
expect 124 -- timeout 2 "$script" -d /dev/mapper/sbd message n2 reset
program crm_node '[ -e /run/left ] || echo n2; touch /run/left'
program sleep 'echo "slept $1"'
expect 0 "slept 12" -- "$script" -d /dev/mapper/sbd message n2 reset
rm "$work/bin/sleep"
program crm_node "exit 102"
expect 1 -- "$script" -d /dev/mapper/sbd message n2 reset
[ "$failures" = 0 ]
