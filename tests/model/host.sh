#!/bin/bash
# The first process of a host of the model test, in namespaces of its own.  It hides this machine's settings and
# devices, and runs a libvirtd.
# usage: host.sh FOLDER NAME PORT VDA VDB     PORT is the first one for migrations, and the last two are loop devices.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
site=$1 own=$1/$2 here=$(dirname "$(realpath "$0")")

hostname "$2"
mkdir -p "$own"/{bin,dev/{shm,pts,san,disk/by-id}}
for folder in etc var; do
	mkdir "$own/$folder" "$own/$folder.work"
	mount -t overlay -o "lowerdir=/$folder,upperdir=$own/$folder,workdir=$own/$folder.work" overlay "/$folder"
done
for folder in /run /etc/{libvirt,vrms,corosync} /var/{lib,cache,log}/libvirt /var/lib/{pacemaker,vrms}; do
	mkdir -p "$folder"
	mount -t tmpfs -o mode=755 none "$folder"
done
echo '127.0.0.1 localhost n1 n2' >/etc/hosts

cp -a /dev/{null,zero,full,random,urandom,ptmx,fd,stdin,stdout,stderr} "$own/dev"
cp -a "$4" "$own/dev/slot-vda"
cp -a "$5" "$own/dev/slot-vdb"
ln -s "$site"/slot-vd{a,b} "$own/dev/disk/by-id"
touch "$own/dev/disk/by-id/lun"
mount --bind "$own/dev" /dev

mkdir /etc/vrms/storage
echo '{"devices": ["/dev/disk/by-id/lun"]}' >/etc/vrms/storage/san.json
ln -s "$site/sequence/volumes" /etc/vrms/storage/volumes
for program in lvm dmsetup vrms crm_resource cibadmin; do
	ln -s "$here/stand-in.sh" "$own/bin/$program"
done

# The firmware consists of the instruction HLT, so a guest costs no processor time.
head -c 262144 /dev/zero | tr '\0' '\364' >"$own/firmware"
mount --bind "$own/firmware" /usr/share/seabios/bios-256k.bin

cat >/etc/libvirt/qemu.conf <<END
remember_owner = 0
security_driver = "none"
stdio_handler = "file"
namespaces = []
cgroup_controllers = []
# With this capability, libvirt asks QEMU for each feature of the processor at every start (qemuProcessFetchGuestCPU).
capability_filters = ["cpu-unavailable-features"]
migration_port_min = $3
migration_port_max = $(($3 + 9))
END
cat >/etc/libvirt/libvirtd.conf <<END
auth_unix_ro = "none"
auth_unix_rw = "none"
host_uuid = "99000000-0000-4000-9000-00000000000${2#n}"
END
mkdir /run/libvirt "$own/libvirt"
mount --bind "$own/libvirt" /run/libvirt # so that the other host reaches the socket
ulimit -n 1024                           # libvirt closes each possible descriptor when it starts a program.
libvirtd &
wait
