# cluster-node.sh - what the nodes of cluster.sh do by themselves, in busybox's shell.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=sh
# shellcheck source=tests/san/node.sh
. /node.sh
unset PCMK_logfile
AWAIT_PAUSE=5 # Each query of Pacemaker costs a second of processor time here.

print_logs() {
	dmesg | tail
	[ -d /var/log/pacemaker ] || return 0
	tail /tmp/*log
	grep -h 'error\|warning\|crit\|notice' /var/log/pacemaker/pacemaker.log | tail -n 60
	crm_mon -1rf
}

# ---- booting

# The node's disk has the programs that the initrd lacks, and keeps /var and /etc/vrms over a power cut.
mount_file_systems() {
	modprobe -a crc32c_generic overlay ext4
	chmod 755 /
	chmod 1777 /tmp
	mkdir -p /etc/vrms /dev/shm /dev/pts
	mount -t ext4 -o noatime /dev/vda /var
	mount -t tmpfs shm /dev/shm
	mount -t devpts pts /dev/pts
	mkdir -p /var/etc-vrms
	mount --bind /var/etc-vrms /etc/vrms
	mount -t overlay -o lowerdir=/var/usr:/usr usr /usr
	ln -sfn /run /var/run
	ln -s /proc/self/fd /dev/fd
}
write_settings() {
	mkdir -p /etc/corosync /etc/libvirt /var/lib/corosync /var/lib/libvirt/qemu /var/cache/libvirt \
		/var/lib/pacemaker/cib /var/lib/pacemaker/pengine /var/log/pacemaker
	chown -R hacluster:haclient /var/lib/pacemaker /var/log/pacemaker
	printf '10.99.0.%s node%s\n' 1 1 2 2 3 3 >/etc/hosts
	echo '127.0.0.1 localhost' >>/etc/hosts
	hostname | md5sum | cut -c -32 >/etc/machine-id
	# Times mean nothing under emulation, so the token is long and is not tuned.
	{
		printf '%s\n' 'totem {' 'version: 2' 'cluster_name: check' 'token: 20000' '}' \
			'quorum {' 'provider: corosync_votequorum' '}' 'system {' 'sched_rr: no' 'priority: max' '}' 'nodelist {'
		printf 'node {\nname: node%s\nnodeid: %s\nring0_addr: 10.99.0.%s\n}\n' 1 1 1 2 2 2 3 3 3
		echo '}'
	} >/etc/corosync/corosync.conf
	printf '%s\n' 'tuning = no' 'realtime = no' 'doctor_interval = 0' 'plan = off' >/etc/vrms/vrmsd.conf
	printf '%s\n' 'listen_tls = 0' 'listen_tcp = 1' 'auth_tcp = "none"' 'auth_unix_ro = "none"' 'auth_unix_rw = "none"' \
		'keepalive_interval = -1' 'host_uuid_source = "machine-id"' >/etc/libvirt/libvirtd.conf
	printf '%s\n' 'security_driver = "none"' 'cgroup_controllers = []' 'stdio_handler = "file"' >/etc/libvirt/qemu.conf
}
connect_storage() { # multipath|plain
	log_in
	if [ "$1" = multipath ]; then
		start_multipathd queue
		await 'has_all_paths'
	fi
}
start_libvirt() {
	write_firmware
	libvirtd --listen >/tmp/libvirtd.log 2>&1 &
	await 'test -S /run/libvirt/libvirt-sock'
	virsh domcapabilities --virttype qemu >/dev/null # libvirt probes QEMU now, and not while a VM starts.
}
has_all_paths() { [ "$(dmsetup status --target multipath | grep -o ':[0-9]* A' | wc -l)" = 4 ]; }
start_cluster() {
	# Pacemaker gives its daemons and an agent's meta-data a few seconds, so QEMU has to have their code translated.
	for program in /usr/lib/pacemaker/pacemaker-*d; do
		"$program" --help >/dev/null
	done
	fence_vrms_scsi -o metadata >/dev/null
	vrms --version >/dev/null
	start_corosync
	vrmsd -v >/tmp/vrmsd.log 2>&1 &
	start_pacemaker
}
start_corosync() {
	rm -f /tmp/corosync.log
	corosync -f >/tmp/corosync.log 2>&1 &
	await 'grep -qs "Completed service synchronization" /tmp/corosync.log'
}
# Like pacemaker.service, this loop starts Pacemaker again, unless it has ended because its node was fenced.
start_pacemaker() {
	until pacemakerd || [ $? = 100 ]; do sleep 1; done >/tmp/pacemakerd.log 2>&1 &
}
# An administrator does this once the paths are back.  A Pacemaker that has heard of its own fence has
# ended, and has stopped Corosync (pcmk_shutdown_worker()).
recover() {
	if pidof corosync >/dev/null; then
		# A start can overtake the clean-up, and then fails with "No such device" before the agent runs
		# (Pacemaker 2.1.5, do_lrm_rsc_op()).  A second clean-up helps.
		# shellcheck disable=SC2016 # await expands it.
		await 'crm_resource --cleanup -r storage && is_idle && has_storage "$(crm_node --name)"'
	else
		start_corosync
		start_pacemaker
	fi
}

# ---- the storage

wwid() { echo "360014050123456789abcde${1}000000000"; } # LUN
device_of() {                                           # LUN
	if [ -e /etc/multipath.conf ]; then
		echo "/dev/disk/by-id/dm-uuid-mpath-$(wwid "$1")"
	else
		echo "/dev/disk/by-id/scsi-$(wwid "$1")"
	fi
}
paths_of() { # LUN: as the parameter "luns" takes it
	if [ -e /etc/multipath.conf ]; then
		device_of "$1"
	else
		for portal in $PORTALS; do
			echo "/dev/disk/by-path/ip-$portal:3260-iscsi-$IQN:lio-lun-$1"
		done | paste -s -d '|'
	fi
}
portals() { # add|del: a route that swallows all packets to the target
	for portal in $PORTALS; do
		ip route "$1" blackhole "$portal"
	done
}
has_no_session() {
	states=$(cat /sys/class/iscsi_session/*/state) && [ "${states#*LOGGED_IN}" = "$states" ]
}
has_sessions() { [ "$(cat /sys/class/iscsi_session/*/state | grep -c LOGGED_IN)" = 2 ]; }

# ---- Pacemaker

nvpairs() { # ELEMENT ID NAME=VALUE...
	element=$1 id=$2
	shift 2
	echo "<$element id='$id'>"
	for pair; do
		echo "<nvpair id='$id-${pair%%=*}' name='${pair%%=*}' value='${pair#*=}'/>"
	done
	echo "</$element>"
}
# The storage is the only fence device, so a host that is fenced goes on running.
configure_cluster() {
	cibadmin --modify --allow-create --scope configuration --xml-pipe <<-END
		<configuration><crm_config>
		$(nvpairs cluster_property_set options stonith-timeout=300s load-threshold=10000%)
		</crm_config><resources>
		<primitive id="san" class="stonith" type="fence_vrms_scsi">
		$(nvpairs instance_attributes san-params "luns=$(paths_of 0)" 'pcmk_host_list=node1 node2 node3' power_timeout=60s)
		$(nvpairs meta_attributes san-meta provides=unfencing)
		</primitive>
		<clone id="storages">$(nvpairs meta_attributes storages-meta interleave=true migration-threshold=1)
		<primitive id="storage" class="ocf" provider="vrms" type="SanLun">
		$(nvpairs instance_attributes storage-params "luns=$(paths_of 0)" register=false latency_warn=30s)
		<operations><op id="storage-monitor" name="monitor" interval="30s"/></operations>
		</primitive></clone>
		</resources>
		<op_defaults>$(nvpairs meta_attributes op-defaults timeout=120s)</op_defaults></configuration>
	END
}
is_idle() { crm_resource --wait --timeout 600s; }
members() { crm_mon --output-as xml | grep -c '<node name=.* online="true" .* pending="false" unclean="false"' || [ $? = 1 ]; }
has_storage() { crm_resource --locate --quiet -r storages 2>/dev/null | grep -qx "$1"; } # NODE

# ---- VMs

# A guest under two emulators would take all processor time.  So its firmware only halts, and guest_io() writes for it.
write_firmware() { head -c 65536 /dev/zero | tr '\000' '\364' >/var/halt.rom; }
add_vm() { # NAME NODE IO
	vrms storage create "/dev/san/$1" 16M
	cat >"/tmp/$1.xml" <<-END
		<domain type="qemu"><name>$1</name><memory unit="MiB">16</memory>
		<os><type arch="x86_64" machine="pc">hvm</type><loader type="rom">/var/halt.rom</loader></os>
		<devices><disk type="block" device="disk"><source dev="/dev/san/$1"/><target dev="vda" bus="virtio"/>
		<driver name="qemu" type="qcow2" cache="none" io="$3"/></disk>
		<controller type="usb" model="none"/><memballoon model="none"/></devices></domain>
	END
	vrms vm add "/tmp/$1.xml" --yes --no-start --no-agent --no-watchdog --backup no --prefer "$2" \
		--param migration_transport=tcp --param force_stop=true >/dev/null
	cibadmin --modify --allow-create --scope constraints --xml-text "<constraints>
		<rsc_order id='$1-after-storage' first='storages' then='$1'/>
		<rsc_colocation id='$1-with-storage' rsc='$1' with-rsc='storages' score='INFINITY'/></constraints>"
}
# The VMs' operations get more time, except the stop, whose time-out leads to the fence.
allow_for_emulation() {
	cibadmin --query --scope resources |
		sed -E '/<op /{/name="stop"/!s/timeout="[^"]*"/timeout="300s"/; s/interval="10s"/interval="60s"/}' |
		cibadmin --replace --scope resources --xml-pipe
}
host_of() { crm_resource --locate --quiet -r "$1" 2>/dev/null; }
qemu_pids() { grep -ls 'gues[t]=' /proc/[0-9]*/cmdline | cut -d / -f 3; }
has_no_qemu() {
	grep -q 'gues[t]=' /proc/[0-9]*/cmdline
	[ $? = 1 ]
}
guest_io() { # VM COMMAND: by the VM's QEMU, on the guest's side of its disk
	virsh -q qemu-monitor-command --hmp "$1" "qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend \"$2\""
}
is_running() { virsh domstate "$1" 2>/dev/null | grep -qx running; }
# QEMU prints the result of these commands into the VM's log, so the log says whether a write was acknowledged.
write_pattern() { # VM BYTE MIB
	log=/var/log/libvirt/qemu/$1.log
	lines=$(wc -l <"$log")
	guest_io "$1" "write -P $2 $3M 64k"
	guest_io "$1" flush
	tail -n +$((lines + 1)) "$log" | grep -q '^wrote 65536/65536'
}
check_disk() { # VM BYTE:MIB...: of a VM that is off
	disk=/dev/san/$1
	shift
	vrms storage activate "$disk"
	for part; do
		qemu-io -n -r -f qcow2 -c "read -q -P ${part%:*} ${part#*:}M 64k" "$disk"
	done
	qemu-img check -q -f qcow2 "$disk" || [ $? = 3 ] # A power cut may leak clusters.
	vrms storage deactivate "$disk"
}
