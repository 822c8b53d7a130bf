# site.sh - the surroundings of the hosts of check.sh: networks, storage, IPMI controllers, and ssh.
# It runs in network, mount and process namespaces of its own, and starts servers that end with them.
# The script that sources it sets $images, the directory of build.sh, $work, an empty directory, and HOSTS.
# It also defines prepare_system ROOT, which adds to the files of a new host.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
: "${images:?}" "${work:?}" "${HOSTS:?}"
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
NETWORKS=(192.0.2 198.51.100) # A third one, for the guests, has no addresses.
VM_DISK=$work/export/disk/web1.qcow2
LUNS=([1]=beats [2]=sbd) # These are the aliases of the LUNs by their numbers.
LUN_ID=360000000000000000e0000000001000 # tgtd derives it from the target's number, and appends the LUN's.

make_networks() {
	local network n
	ip link set lo up
	for network in 0 1 2; do
		ip link add "switch$network" up type bridge
		for n in "${HOSTS[@]#node}"; do
			ip tuntap add "node$n-$network" mode tap
			ip link set "node$n-$network" up master "switch$network"
		done
	done
	ip address add "${NETWORKS[0]}.9/24" dev switch0
	ip address add "${NETWORKS[1]}.9/24" dev switch1
}

# The guest is the lab's boot sector, which counts its boots and its seconds on its disk.
make_vm_disk() {
	cc -c "$here/../../lab/guest/bootsector.S" -o "$work/guest.o"
	objcopy -O binary -j .rodata "$work/guest.o" "$work/guest.raw"
	truncate -s 1M "$work/guest.raw"
	mkdir -p "${VM_DISK%/*}"
	qemu-img convert -O qcow2 "$work/guest.raw" "$VM_DISK"
}

start_storage() {
	local lun
	mkdir -p /run/ganesha "$work/ganesha"
	install -d -o 65534 -g 65534 "$work/squashed"
	# With NFS 4.2, Linux 6.6 and later read with READ_PLUS, and get zeros from nfs-ganesha before 6.2
	# (github.com/nfs-ganesha/nfs-ganesha/issues/1188).
	cat >"$work/ganesha.conf" <<-END
		NFS_CORE_PARAM { Protocols = 4; Enable_NLM = false; Enable_RQUOTA = false; Enable_UDP = false; }
		NFSV4 { Minor_Versions = 1; Graceless = true; Only_Numeric_Owners = true; RecoveryRoot = "$work/ganesha"; }
		EXPORT {
		Export_Id = 1; Path = "$work/export"; Pseudo = /export/vms; Access_Type = RW; Squash = None;
		Attr_Expiration_Time = 0; FSAL { Name = VFS; }
		}
		EXPORT {
		Export_Id = 2; Path = "$work/squashed"; Pseudo = /export/squashed; Access_Type = RW; Squash = Root;
		Anonymous_Uid = 65534; Anonymous_Gid = 65534; Attr_Expiration_Time = 0; FSAL { Name = VFS; }
		}
	END
	# The server has to count leases by the clock of its clients.
	"$here/slowly.sh" "$work" ganesha.nfsd -F -f "$work/ganesha.conf" -L "$work/ganesha.log" -p "$work/ganesha.pid" &
	tgtd -f >"$work/tgtd.log" 2>&1 &
	until tgtadm --mode system --op show >/dev/null 2>&1; do
		kill -0 $!
		sleep 0.5
	done
	tgtadm --mode target --op new --tid 1 --targetname iqn.2026-01.example:san
	for lun in "${!LUNS[@]}"; do
		truncate -s 1G "$work/${LUNS[lun]}"
		tgtadm --mode logicalunit --op new --tid 1 --lun "$lun" --backing-store "$work/${LUNS[lun]}"
	done
	tgtadm --mode target --op bind --tid 1 --initiator-address ALL
}

start_machine() { # NUMBER: the machine stays off, and its controller answers
	local address=${NETWORKS[0]}.1$1
	"$here/machine.sh" "$work" "$1" run >"$work/node$1.qemu" 2>&1 &
	ip address add "$address/24" dev switch0
	cat >"$work/bmc$1.conf" <<-END
		name "bmc$1"
		set_working_mc 0x20
		startlan 1
		addr $address 623
		priv_limit admin
		allowed_auths_admin md5
		guid a123456789abcdefa123456789abcde$1
		endlan
		chassis_control "$here/machine.sh $work $1"
		user 2 true "fence" "$(cat "$work/bmc-password")" admin 10 md5
	END
	printf 'mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02\nmc_enable 0x20\n' >"$work/bmc.emu"
	ipmi_sim -n -c "$work/bmc$1.conf" -f "$work/bmc.emu" -s "$work" >"$work/bmc$1.log" 2>&1 </dev/null &
}

# Writes what an installer and an admin give each host before the manual begins, into an overlay of the system.
make_system_disk() {
	local root=$work/root n
	mkdir "$root" "$work/upper" "$work/overlay"
	mount -t overlay -o "lowerdir=$images/host,upperdir=$work/upper,workdir=$work/overlay" overlay "$root"
	rm "$root/usr/sbin/policy-rc.d" "$root/etc/hostname"
	rm -rf "$root"/etc/apt/sources.list{,.d/*} "$root"/var/lib/apt/lists/*
	: >"$root/etc/machine-id"
	: >"$root/etc/resolv.conf"
	echo '/dev/vda / ext4 defaults 0 1' >"$root/etc/fstab"
	printf '127.0.0.1 localhost\n%s files\n' "${NETWORKS[0]}.9" >"$root/etc/hosts"
	for n in "${HOSTS[@]#node}"; do
		printf '%s\n' "${NETWORKS[0]}.$n node$n" "${NETWORKS[1]}.$n node$n-b" "${NETWORKS[0]}.1$n node$n-bmc"
	done >>"$root/etc/hosts"
	mkdir -p "$root/etc/multipath" "$root/var/lib/systemd/linger"
	{
		echo 'multipaths {'
		for n in "${!LUNS[@]}"; do
			printf ' multipath {\n  wwid %s\n  alias %s\n }\n' "$LUN_ID$n" "${LUNS[n]}"
			echo "/$LUN_ID$n/" >>"$root/etc/multipath/wwids"
		done
		echo '}'
	} >"$root/etc/multipath.conf"
	touch "$root/var/lib/systemd/linger/root" # Otherwise each login starts a "systemd --user".
	ssh-keygen -q -t ed25519 -N '' -f "$work/id_ed25519"
	echo "node* $(cat "$root/etc/ssh/ssh_host_ed25519_key.pub")" >"$work/known_hosts"
	cp "$work/id_ed25519.pub" "$work/authorized_keys"
	install -D -m 600 -t "$root/root/.ssh" "$work"/{id_ed25519,authorized_keys,known_hosts}
	install -m 600 "$work/bmc-password" "$root/root"
	# ipmi_sim ignores the question for its cipher suites, and ipmitool would wait 14 s for the answer at each call.
	printf '#!/bin/sh\nexec /usr/bin/ipmitool -C 3 "$@"\n' >"$root/usr/local/bin/ipmitool"
	chmod +x "$root/usr/local/bin/ipmitool"
	prepare_system "$root"
	cp "$root"/boot/vmlinuz-* "$work/vmlinuz"
	cp "$root"/boot/initrd.img-* "$work/initrd.img"
	mke2fs -q -t ext4 -E lazy_itable_init=0,lazy_journal_init=0 -d "$root" "$work/system.disk" 6G >/dev/null
	umount "$root"
}

hide_luns_from_lvm() { # ROOT
	sed -i "s,^devices {\$,&\\n\\tglobal_filter = [ \"r|/dev/disk/by-id/.*$LUN_ID|\" ]," "$1/etc/lvm/lvm.conf"
}

install_system() { # NUMBER: makes the host a new machine with a bare system
	local node=$work/node$1
	cp --sparse=always "$work/system.disk" "$node.disk"
	cp /proc/sys/kernel/random/uuid "$node.uuid"
	echo "node$1" >"$work/hostname"
	cat >"$work/interfaces" <<-END
		auto ens3 ens4 guests
		iface ens3 inet static
		address ${NETWORKS[0]}.$1/24
		iface ens4 inet static
		address ${NETWORKS[1]}.$1/24
		iface guests inet manual
		bridge_ports ens5
		bridge_fd 0
	END
	printf 'cd /etc\nwrite %s hostname\ncd network/interfaces.d\nwrite %s site\n' "$work"/{hostname,interfaces} |
		debugfs -w -f - "$node.disk" >/dev/null 2>&1
}

make_site() {
	local n
	mount -t tmpfs tmpfs /run
	mount -t tmpfs tmpfs /dev/shm
	date +%s >"$work/began"
	od -An -N8 -tx8 /dev/urandom | tr -d ' ' >"$work/bmc-password"
	make_networks
	make_vm_disk
	start_storage
	make_system_disk
	for n in "${HOSTS[@]#node}"; do
		install_system "$n"
		start_machine "$n"
	done
}

power() { "$here/machine.sh" "$work" "${1#node}" set power "$2"; } # HOST 0|1
has_power() { [ -e "$work/$1.power" ]; }

# One connection serves all commands for a host, because a login is slow under emulation.
ssh_to() { # HOST [OPTION...] COMMAND
	ssh -F /dev/null -i "$work/id_ed25519" -o "UserKnownHostsFile=$work/known_hosts" -o "HostKeyAlias=$1" \
		-o BatchMode=yes -o ConnectTimeout=60 -o ServerAliveInterval=5 -o ServerAliveCountMax=36 -o LogLevel=error \
		-o ControlMaster=auto -o "ControlPath=$work/$1.ssh" -o ControlPersist=yes "root@${NETWORKS[0]}.${1#node}" "${@:2}"
}
