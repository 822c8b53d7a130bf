# node.sh - what the machines of live.sh and cluster.sh do by themselves, in busybox's shell.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=sh
IQN=iqn.2026-01.local.vrms
TPG=/sys/kernel/config/target/iscsi/$IQN:lio/tpgt_1
PORTALS='10.99.0.9 10.99.0.10'
LUN=/dev/mapper/mpatha
export PCMK_logfile=/tmp/log PCMK_logfacility=none LVM_SUPPRESS_FD_WARNINGS=1

await() { # COMMAND
	for _ in $(seq 120); do
		! eval "$1" || return 0
		sleep "${AWAIT_PAUSE:-1}"
	done
	return 1
}
print_logs() { dmesg | tail; tail /tmp/*log; }

# ---- the target

serve() { # NUMBER DEVICE
	store=/sys/kernel/config/target/core/fileio_0/disk$1
	mkdir -p "$store"
	echo "fd_dev_name=$2" >"$store/control"
	echo 1 >"$store/enable"
	echo "0123456789abcde$1" >"$store/wwn/vpd_unit_serial"
	mkdir -p "$TPG/lun/lun_$1"
	ln -s "$store" "$TPG/lun/lun_$1/disk"
	for node in node1 node2 node3; do
		mkdir -p "$TPG/acls/$IQN:$node/lun_$1"
		ln -s "$TPG/lun/lun_$1" "$TPG/acls/$IQN:$node/lun_$1/disk"
	done
}
be_target() {
	mkdir -p /etc/target/pr /var/target/pr
	modprobe -a crc32c_generic crct10dif_generic crc64_rocksoft_generic target_core_file iscsi_target_mod
	mount -t configfs none /sys/kernel/config
	ip addr add 10.99.0.10/24 dev eth0
	number=0
	for device in /dev/vd?; do
		serve $number "$device"
		number=$((number + 1))
	done
	for portal in $PORTALS; do
		mkdir "$TPG/np/$portal:3260"
	done
	echo 0 >"$TPG/attrib/authentication"
	echo 1 >"$TPG/enable"
}
keys_of() { # NODE [LUN]
	grep -c ":$1," "/sys/kernel/config/target/core/fileio_0/disk${2:-0}/pr/res_pr_registered_i_pts" || [ $? = 1 ]
}
reservation() { cat /sys/kernel/config/target/core/fileio_0/disk0/pr/res_pr_type; }

# ---- a node

session() { iscsiadm -m node -T "$IQN:lio" -p "$@" >/dev/null; } # PORTAL OPTION
log_in() {
	mkdir -p /etc/iscsi /etc/lvm /run/lock /dev/shm
	echo 'devices { global_filter = ["r|.*|"] }' >/etc/lvm/lvm.conf
	echo "InitiatorName=$IQN:$(hostname)" >/etc/iscsi/initiatorname.iscsi
	printf 'node.conn[0].timeo.noop_out_%s = 5\n' interval timeout >/etc/iscsi/iscsid.conf
	modprobe -a crc32c_generic crct10dif_generic crc64_rocksoft_generic sd_mod scsi_dh_alua iscsi_tcp dm-service-time
	systemd-udevd --daemon --resolve-names=never >/tmp/udev.log 2>&1
	iscsid
	for portal in $PORTALS; do
		session "$portal" --op=new
		session "$portal" --login
	done
}
# The built-in entry for Linux's target has a no_path_retry of its own, which only "overrides" replaces.
start_multipathd() { # NO_PATH_RETRY
	mkdir -p /etc/multipath
	printf '%s\n' 'defaults {' 'user_friendly_names yes' 'find_multipaths greedy' 'polling_interval 2' '}' \
		'overrides {' "no_path_retry $1" '}' 'blacklist {' 'devnode "^vd"' '}' >/etc/multipath.conf
	multipathd -d -s >/tmp/multipath.log 2>&1 &
}
be_node() { # CONFDIR
	mkdir -p "$1/storage"
	echo "{\"devices\": [\"$LUN\"]}" >"$1/storage/san.json"
	log_in
	start_multipathd 12
}
has_paths() { [ -b $LUN ] && [ "$(dmsetup status mpatha | grep -o ':[0-9]* A' | wc -l)" = "$1" ]; }

# A ring of this node alone, and a Pacemaker that has the fence device and knows of no fence.
be_member() {
	mkdir -p /etc/corosync /var/lib/corosync
	printf '%s\n' 'totem {' 'version: 2' 'cluster_name: check' 'transport: udpu' '}' 'quorum {' 'provider: corosync_votequorum' '}' \
		'nodelist {' 'node {' 'name: node1' 'nodeid: 1' 'ring0_addr: 10.99.0.1' '}' '}' >/etc/corosync/corosync.conf
	echo '<cib dc-uuid="1" have-quorum="1"><configuration><nodes><node id="1" uname="node1"/></nodes><resources/></configuration><status>
		<node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>' >/tmp/cib
	printf '%s\n' '#!/bin/sh' 'case $* in *fence_vrms_scsi*) ;; *xpath*) exit 105 ;; *) cat /tmp/cib ;; esac' >/usr/sbin/cibadmin
	printf '%s\n' '#!/bin/sh' 'echo "<history/>"' >/usr/sbin/stonith_admin
	chmod +x /usr/sbin/cibadmin /usr/sbin/stonith_admin
	corosync -f >/tmp/corosync.log 2>&1 &
	await 'grep -q "Completed service synchronization" /tmp/corosync.log'
}

start_vrmsd() {
	printf '%s\n' 'vm_watch = no' 'tuning = no' 'realtime = no' 'journal = /tmp/journal' 'doctor_interval = 0' >/tmp/vrmsd.conf
	vrmsd -v -c /tmp/vrmsd.conf >/tmp/vrmsd.log 2>&1 &
	await 'grep -qs "by vrms: lvs" /tmp/journal'
}

fence() { fence_vrms_scsi --cluster=check --nodes='node1:1 node2:2' -l $LUN -o "$1" -n "$2"; }
san_lun() { # ACTION PATHS_MIN
	OCF_ROOT=/usr/lib/ocf OCF_RESOURCE_INSTANCE=lun OCF_RESKEY_CRM_meta_timeout=60000 OCF_RESKEY_CRM_meta_interval=10000 \
		OCF_RESKEY_luns=$LUN OCF_RESKEY_cluster=check OCF_RESKEY_nodes='node1:1 node2:2' OCF_RESKEY_publish=false \
		OCF_RESKEY_latency_warn=10s OCF_RESKEY_paths_min=$2 SanLun "$1"
}
forget_keys() { # CLEAR, behind a command that takes the unit attention
	sg_persist --no-inquiry /dev/sda >/dev/null 2>&1 || sg_persist --no-inquiry /dev/sda >/dev/null
	sg_persist --no-inquiry --out --clear --param-rk="$(fence list node1 | sed -n "s/^$(hostname),//p")" /dev/sda
}
by_hand() { lvm "$@" -qq --devices $LUN; }
volume() { by_hand lvcreate --type=linear -an -Zn -Wn --setautoactivation=n --addtag vrms_ready -L 8m -n "$1" san; }
put() { printf '%-512s' "$1" | gnu-dd of="$2" bs=512 seek=$(($3 * 2048)) oflag=direct conv=nocreat status=none; } # TEXT DEVICE MIB
get() { gnu-dd if="$1" bs=512 skip=$(($2 * 2048)) count=1 iflag=direct status=none | tr -d ' \000' && echo; }
count_on() { # DEVICE: until a write is refused; /tmp/counted has the last that was not
	count=0
	while put $((count + 1)) "$1" 1; do
		count=$((count + 1))
	done
	echo $count >/tmp/counted
}
