# chaos.sh - injects and repairs the faults of "vrms-lab chaos".  That program has this script built
# in, and runs it to call one function.
#
# Arguments: the program, the lab's name, its folder, its number of nodes, "vrmsd" or "-", then the
# function and its arguments.  Commands that find a process by name run inside a node, because a node
# sees only its own processes.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2016

PROGRAM=$1 NAME=$2 DIR=$3 VRMSD=$5
mapfile -t NODES < <(seq -f 'node%g' "$4")
shift 5

lab() { timeout --foreground -k 2 "${LIMIT:-60}" "$PROGRAM" --lab "$NAME" --dir "$DIR" "$@"; }
on() { lab exec "$@"; }
host() { lab vm list | awk -v vm="$VM" '$1 == vm { print $2 }'; }
signal() { on "$A" sh -c 'kill -s "$0" $(pidof "$1")' "$@"; } # SIGNAL PROGRAM
signal_qemu() { on "$A" sh -c 'kill -s "$0" "$(cat "/run/libvirt/qemu/$1.pid")"' "$1" "$VM"; }

# lasts [COMMAND...]: waits for the duration of the fault, then undoes it with the command.  The
# command may fail, because the node may have been fenced meanwhile.
lasts() {
	sleep "$TIME"
	"$@"
	return 0
}
pause() { signal STOP "$1" && lasts signal CONT "$1"; }

# ---- Faults of node $A that last $TIME seconds; some also involve node $B or $VM.  A function fails
# if it could not inject its fault.

power_one() { lab power off "$A" && lasts; }
power_two() { lab power off "$A" "$B" && lasts; }
power_dc() { A=$(on "$A" crmadmin --dc_lookup | grep -o 'node[0-9]*$') && power_one; }
power_all() { lab power off "${NODES[@]}"; }
power_cycle() { lab power off "$A" && lab power on "$A"; } # back while the others still decide
freeze() { lab freeze "$A" && lasts lab thaw "$A"; }
partition() { lab partition "$A" && lasts lab heal; }
one_link() { lab partition --network 0 "$A" && lasts lab heal; }
one_way() {
	on "$A" nft "table ip chaos { chain in { type filter hook input priority 0;
		ip saddr { 10.77.0.${B#node}, 10.77.1.${B#node} } drop; }; }" &&
		lasts on "$A" nft delete table ip chaos
}
kill_libvirtd() { signal KILL libvirtd && lasts; }
stop_libvirtd() { pause libvirtd; }
kill_corosync() { signal KILL corosync && lasts; }
stop_corosync() { pause corosync; }
kill_pacemakerd() { signal KILL pacemakerd && lasts; }
stop_pacemakerd() { pause pacemakerd; }
kill_vrmsd() { on "$A" pkill -KILL --oldest --exact vrmsd && lasts; }
stop_vrmsd() { pause vrmsd; }
kill_guardian() { on "$A" pkill -KILL --newest '^vrmsd'; }
kill_vm_watch() { signal KILL vm-watch; }
stop_vm_watch() { pause vm-watch; }
kill_qemu() { A=$(host) && signal_qemu KILL; }
stop_qemu() { A=$(host) && signal_qemu STOP && lasts signal_qemu CONT; }
full_run() {
	on "$A" sh -c 'mount -o "remount,size=$(df --output=used /run | tr -dc 0-9)k" /run' &&
		lasts on "$A" mount -o remount,size=50% /run
}
storage_paused() { lab array silent "${MS}ms"; }
storage_slow() { lab slow "$A" san 32 && lasts lab slow "$A" san off; }
storage_gone() { lab unplug "$A" san && lasts lab plug "$A" san; }

switch_slow() { lab bmc "$A" 5s && lasts lab bmc "$A" alive; }
switch_dead() { lab bmc "$A" dead && lasts lab bmc "$A" alive; }
guests_cable() { lab unplug "$A" guests && lasts lab plug "$A" guests; }
full_cib() {
	on "$A" sh -c 'mount -t tmpfs -o size=4k full "$0" && echo >"$0/filler"' /var/lib/pacemaker/cib &&
		lasts on "$A" umount --lazy /var/lib/pacemaker/cib
}

# ---- an admin's work, which the fault may well spoil

drain() { LIMIT=30 on "$B" vrms drain "$A"; }
migrate() {
	[ "$(host)" != "$A" ] || A=$B
	LIMIT=30 on "$A" crm_resource --move --resource "$VM" --node "$A"
}
rebalance() { LIMIT=30 on "$A" vrms rebalance; }
backup() {
	[ -d "$DIR/san/chaos-backup" ] || on "$A" vrms-backup init -r /srv/chaos-backup
	LIMIT=30 on "$(host)" vrms-backup take -r /srv/chaos-backup "$VM"
}
restore() {
	LIMIT=30 on "$A" vrms-backup restore -r /srv/chaos-backup "$VM@1" --output /tmp/restored --overwrite
}

# ---- what vrms-lab chaos calls

# strike "KIND A B VM MILLISECONDS"...: runs the actions in parallel; prints the kinds that failed.
strike() {
	local deed kind
	for deed; do
		read -r kind A B VM MS <<<"$deed"
		printf -v TIME '%d.%03d' $((MS / 1000)) $((MS % 1000))
		[ "$kind" != restore ] || backup >&2
		echo "$(date '+%F %T.%3N') $deed" >&2
		{ "$kind" >&2 || echo "$kind"; } &
		sleep "0.$((MS % 10))"
	done 2>>"$DIR/log/chaos.log"
	wait
}

runs() { on "$A" pidof -q "$1"; }
revive() { runs "$1" || on "$A" setsid --fork env PCMK_logfacility=none "$@"; }

# Does what systemd and an admin at the power buttons would do.  It leaves the VMs to the cluster.
mend() {
	for A in "${NODES[@]}"; do
		if [ "$(lab power status "$A")" = "$A off" ]; then
			lab power on "$A"
		elif ! on "$A" test -e /run/vrms-lab/boot; then
			continue
		elif ! runs corosync; then
			lab power off "$A"
		else
			revive libvirtd --listen
			[ "$VRMSD" = - ] || revive vrmsd -c /etc/corosync/vrmsd.conf
			revive pacemakerd -f
		fi
	done >>"$DIR/log/chaos.log" 2>&1
	lab wait --timeout 5s
}

# Is called once every VM runs again, so that the next round does not inherit this one's orders and
# failures.
tidy() {
	on node1 cibadmin --delete-all --force \
		--xpath "//nodes//nvpair[@name='standby'] | //rsc_location[starts-with(@id, 'cli-prefer-')]" &&
		on node1 crm_resource --cleanup
}

# Prints the counts that must not grow from round to round, each on a line with its description.
measure() {
	for A in "${NODES[@]}"; do
		on "$A" sh -c '
			echo "$(pgrep -c .) processes on $0"
			echo "$(find /run/vrms /run/resource-agents | wc -l) files in /run of $0"
			echo "$(ls /dev/shm | wc -l) entries in /dev/shm of $0"
			echo "$(for p in $(pidof vrmsd vm-watch); do ls "/proc/$p/fd"; done | wc -l) descriptors of vrmsd on $0"' "$A" ||
			return
	done
	echo "$(on node1 cibadmin --query --scope configuration | wc -l) lines of the cluster's configuration"
}

keep() { # FOLDER
	cp -r "$DIR/log" "$1/" || return
	for A in "${NODES[@]}"; do
		cp -r "$DIR/nodes/$A/var/log" "$1/$A"
		[ -s "$1/cib.xml" ] || LIMIT=5 on "$A" cibadmin --query >"$1/cib.xml"
	done
	return 0
}

"$@"
