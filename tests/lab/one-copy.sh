#!/bin/bash
# One copy of each VM, whatever happens: six VMs are started, stopped and migrated in random order, all at
# the same time, on two hosts with a libvirtd each, which is ended and started again now and then.  What
# Pacemaker would do after a failed action is done here.
#
# VRMS_COPIES_STEPS: actions in all (60; by hand 1000); VRMS_SEED: chooses them (1).
# SPDX-License-Identifier: GPL-2.0-or-later
set -uo pipefail
export LC_ALL=C.UTF-8

if [ -z "${COPIES_INSIDE:-}" ]; then
	[ "$(id -u)" = 0 ] || { echo "SKIP: needs root: it makes namespaces"; exit 77; }
	for program in libvirtd virsh qemu-system-x86_64 nsenter; do
		command -v $program >/dev/null || { echo "SKIP: $program is not installed"; exit 77; }
	done
	: "${VRMS_LAB_STAGE:?is not set; run \"make check-lab\"}"
	export COPIES_INSIDE=1
	exec unshare --mount --net --pid --ipc --uts --fork --mount-proc --kill-child bash "$0"
fi

AGENT=$(find "$VRMS_LAB_STAGE" -path '*/ocf/resource.d/vrms/VirtualMachine')
VRMS_LIBEXECDIR=$(dirname "$(find "$VRMS_LAB_STAGE" -name vm-agent)")
export AGENT VRMS_LIBEXECDIR
steps=${VRMS_COPIES_STEPS:-60} seed=${VRMS_SEED:-1}
mount -t tmpfs tmpfs /run && mkdir -p /run/copies && cd /run/copies || exit 99
T=$PWD
# Where QEMU's user cannot use KVM, libvirt asks QEMU for its capabilities at every start.
[ ! -e /dev/kvm ] || { install -m 0 /dev/null no-kvm && mount --bind no-kvm /dev/kvm; }
ip link set lo up
echo "127.0.0.1 localhost a b" >names
declare -A first=()
vms=(vm1 vm2 vm3 vm4 vm5 vm6)

# ---- hosts

host_up() { # HOST UUID-DIGIT
	mkdir -p "$1/etc" "$1/notes"
	cp -a /etc/libvirt/. "$1/etc/"
	rm -rf "$1"/etc/qemu/*.xml "$1"/etc/qemu/autostart/* "$1"/etc/qemu/networks/autostart/*
	printf '%s\n' "unix_sock_dir = \"$T/$1\"" 'auth_unix_rw = "none"' \
		"host_uuid = \"99000000-0000-4000-9000-00000000000$2\"" >"$1/etc/libvirtd.conf"
	printf '%s\n' 'remember_owner = 0' 'cgroup_controllers = []' \
		'security_driver = "none"' 'namespaces = []' 'stdio_handler = "file"' >"$1/etc/qemu.conf"
	cat >"$1/boot.sh" <<-B
		hostname $1
		mount --bind $T/$1/etc /etc/libvirt && mount --bind $T/names /etc/hosts
		mkdir -p /run/libvirt
		for folder in /run/libvirt /var/lib/libvirt /var/log /var/cache; do mount -t tmpfs tmpfs \$folder; done
		mkdir -p /var/lib/libvirt/images /var/log/libvirt /var/cache/libvirt
		ln -s $T/$1/libvirt-sock /run/libvirt/libvirt-sock
		ln -s $T/$1/libvirt-sock-ro /run/libvirt/libvirt-sock-ro
		while :; do libvirtd -p /run/libvirt/pid; sleep 0.3; done >$T/$1/libvirtd.txt 2>&1
	B
	unshare --mount --uts --pid --fork --mount-proc --kill-child bash "$1/boot.sh" &
	until first[$1]=$(cat "/proc/$!/task/$!/children") || exit 99; [ -n "${first[$1]}" ]; do sleep 0.1; done
	answers "$1"
}
answers() { # HOST
	local end=$((SECONDS + 120))
	until virsh_at "$1" version >/dev/null 2>&1; do
		[ $SECONDS -lt $end ] || { echo "FAIL: libvirtd does not start: $(tail -n 1 "$1/libvirtd.txt")"; exit 1; }
		sleep 0.2
	done
}
uri_of() { echo "qemu+unix:///system?socket=$T/$1/libvirt-sock"; }
virsh_at() { virsh -q -c "$(uri_of "$1")" "${@:2}"; }
on() { nsenter --target "${first[$1]// /}" --mount --uts --pid "${@:2}"; }
other() { if [ "$1" = a ]; then echo b; else echo a; fi; }

act() { # HOST VM ACTION [PARAM=VALUE]...
	echo "$3" >>"$2.log"
	on "$1" env OCF_ROOT=/usr/lib/ocf OCF_RA_VERSION_MAJOR=1 OCF_RA_VERSION_MINOR=1 OCF_RESOURCE_TYPE=VirtualMachine \
		OCF_RESOURCE_PROVIDER=vrms OCF_RESOURCE_INSTANCE="$2" HA_RSCTMP="$T/$1/notes" \
		OCF_RESKEY_config="$T/$2.xml" OCF_RESKEY_hypervisor=qemu:///system OCF_RESKEY_force_stop=true \
		OCF_RESKEY_autoset_utilization_cpu=false OCF_RESKEY_autoset_utilization_hv_memory=false \
		OCF_RESKEY_autoset_utilization_host_memory=false OCF_RESKEY_CRM_meta_timeout=40000 \
		OCF_RESKEY_remoteuri="$(uri_of "$(other "$1")")" "${@:4}" "$AGENT" "$3" >"$2.said" 2>&1
	local status=$?
	echo "  $SECONDS s: $3 on $1 returned $status: $(tail -n 3 "$2.said" | tr '\n' ' ')" >>"$2.history"
	return $status
}

# ---- what has to hold

copies() { # VM [HOST]: processes of it, on both hosts or on one
	local line n=0
	while read -r line; do
		[ -z "${2:-}" ] || [ "$(readlink "/proc/$line/ns/pid")" = "$(readlink "/proc/${first[$2]// /}/ns/pid")" ] || continue
		n=$((n + 1))
	done < <(grep -lsa "guest=[${1:0:1}]${1:1},debug" /proc/[0-9]*/cmdline | cut -d/ -f3)
	echo $n
}
wrong() { # VM TEXT
	printf '%s\n' "FAIL: step $step of seed $seed: $1: $2; its last actions:" "$(tail -n 12 "$1.history")" | tee -a failed
	tail -n 15 a/libvirtd.txt b/libvirtd.txt
	for h in a b; do on $h grep -hs '^20' "/var/log/libvirt/qemu/$1.log" | tail -n 4 | cut -c 1-160; done
	exit 1
}
check() { # VM HOST|""
	local want=0 now
	[ -z "$2" ] || want=1
	now=$(copies "$1")
	[ "$now" = $want ] || wrong "$1" "$now copies, and there should be $want"
	[ $want = 0 ] || [ "$(copies "$1" "$2")" = 1 ] || wrong "$1" "is not on $2"
}
halt() { act "$2" "$1" stop || wrong "$1" "its stop on $2 fails: that host would be fenced"; }

# What Pacemaker does after a failure: stop it wherever it may be, then start it.  Sets $place.
recover() { # VM
	local h
	echo recovery >>"$1.log"
	halt "$1" a
	halt "$1" b
	check "$1" ""
	for h in a b a b; do
		place=$h
		! act $h "$1" start || return 0
		halt "$1" $h
	done
	wrong "$1" "cannot be started anywhere"
}

# A libvirtd that cannot take a domain over from its predecessor kills it (libvirt 9.0, the end of
# qemuProcessReconnect()), and until then it may call the domain running.  The monitor has to notice that.
is_noticed_as_gone() { # VM HOST
	for _ in {1..60}; do
		act "$2" "$1" monitor || return 0
		sleep 1
	done
	return 1
}

# Bash seeds RANDOM anew in each subshell, so a command substitution must not draw from it.
hosts=(a b)
live() { # VM STEPS
	local vm=$1 place='' there
	for ((step = 1; step <= $2; step++)); do
		touch "$vm.step"
		if [ -z "$place" ]; then
			place=${hosts[RANDOM % 2]}
			act "$place" "$vm" start || recover "$vm"
		elif [ $((RANDOM % 3)) = 0 ]; then
			halt "$vm" "$place"
			place=
		else
			there=$(other "$place")
			if act "$place" "$vm" migrate_to OCF_RESKEY_CRM_meta_migrate_target="$there" &&
				act "$there" "$vm" migrate_from OCF_RESKEY_CRM_meta_migrate_source="$place"; then
				place=$there
			else
				recover "$vm"
			fi
		fi
		if [ -n "$place" ] && [ "$(copies "$vm")" = 0 ] && [ "$place.restart" -nt "$vm.step" ]; then
			is_noticed_as_gone "$vm" "$place" || wrong "$vm" "its monitor succeeds, and it is gone"
			echo "# $vm did not outlive the restart of libvirtd on $place"
			recover "$vm"
		fi
		check "$vm" "$place"
		[ -z "$place" ] || act "$place" "$vm" monitor || wrong "$vm" "its monitor fails, and it runs"
	done
	for there in a b; do halt "$vm" $there; done
	check "$vm" ""
}

restart_libvirtds() {
	local h pid pause=2
	RANDOM=$seed
	while sleep $pause; do
		h=${hosts[RANDOM % 2]} pause=$((RANDOM % 60 + 5))
		pid=$(on "$h" cat /run/libvirt/pid) || continue
		on "$h" kill "$pid" || continue
		# libvirtd may not end while it has a migration, and systemd would kill it after TimeoutStopSec.
		on "$h" sh -c "timeout 90 tail --pid=$pid -f /dev/null || { echo '# libvirtd is killed'; kill -KILL $pid; }" &
		echo restart >>libvirtd.log
		# The file stays new for as long as the restart takes.
		while touch "$h.restart" && { on "$h" kill -0 "$pid" || ! virsh_at "$h" version; } >/dev/null 2>&1; do
			sleep 0.2
		done
		touch "$h.restart"
	done
}

# ---- the run

host_up a 1
host_up b 2
for vm in "${vms[@]}"; do
	cat >"$vm.xml" <<-X
		<domain type='qemu'><name>$vm</name><uuid>99000000-0000-4000-9000-0000000001${vm#vm}0</uuid>
		<memory unit='MiB'>16</memory><vcpu>1</vcpu><os><type arch='x86_64' machine='pc'>hvm</type></os>
		<features><acpi/></features><devices><emulator>/usr/bin/qemu-system-x86_64</emulator></devices></domain>
	X
done
restart_libvirtds &
restarter=$!
lives=()
for vm in "${vms[@]}"; do
	(RANDOM=$((seed + ${vm#vm})) && live "$vm" $((steps / ${#vms[@]}))) &
	lives+=($!)
done
wait "${lives[@]}"
kill $restarter
[ ! -s failed ] || exit 1
for h in a b; do
	answers $h
	left=$(virsh_at $h list --all --name; find "$h/notes" -name '*.state')
	[ -z "$left" ] || { echo "FAIL: left on $h: $left"; exit 1; }
done
how_many() { cat ./*.log | grep -cx "$1"; }
for subject in start stop migrate_to restart; do
	[ "$(how_many $subject)" != 0 ] || { echo "FAIL: seed $seed has led to no $subject"; exit 1; }
done
echo "PASS: seed $seed: $(how_many start) starts, $(how_many stop) stops, $(how_many migrate_to) migrations," \
	"$(how_many restart) restarts of libvirtd, $(how_many recovery) recoveries; one copy each time, nothing left"
