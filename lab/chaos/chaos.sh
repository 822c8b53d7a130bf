# chaos.sh - injects and repairs the faults of "vrms-lab chaos".  That program has this script built
# in, and runs it to call one function.
#
# Arguments: the program, the lab's name, its folder, its facts, then the function and its arguments.
# The facts are the numbers of all hosts and of those in the ring, the configured token in milliseconds,
# "vrmsd" or "-", and the spared host or "-".  Commands that find a process by name run inside a node,
# because a node sees only its own processes.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2016

PROGRAM=$1 NAME=$2 DIR=$3
read -r HOSTS RING TOKEN_MS VRMSD SPARED <<<"$4"
mapfile -t NODES < <(seq -f 'node%g' "$HOSTS")
shift 4
BACKUPS=/srv/chaos-backup COPIES=/srv/chaos-copy
UNDO=$DIR/run/chaos-undo EDIT=$DIR/run/chaos-edit PLACES=$DIR/run/chaos-places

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

# soon SECONDS COMMAND...: repeats the command until it succeeds.
soon() {
	local end=$((SECONDS + $1))
	until "${@:2}"; do
		((SECONDS < end)) || return
		sleep 0.3
	done
}
is_off() { [ "$(lab power status "$1")" = "$1 off" ]; }
is_remote() { ((${1#node} > RING)); }

# These functions change $A to a host that suits the fault, and fail if that is the spared one.
aim_at() { [ -n "$1" ] && [ "$1" != "$SPARED" ] && A=$1; }
in_ring() { aim_at "node$(((${A#node} - 1) % RING + 1))"; }
remote() { aim_at "node$((RING + ${A#node} % (HOSTS - RING) + 1))"; }

# The history (lab/chaos/history.c) reads these notes among the lines of the power switch.
note() { echo "$(date '+%F %T.%3N') $*" >>"$DIR/log/powerd.log"; }
harm() { note "$A is harmed"; } # The cluster may have to fence it, although it lives.
blind() { note "$A is blinded"; }
outage() { # NETWORKS COMMAND...
	note "chaos has cut $1"
	"${@:2}"
	local status=$?
	note "chaos has repaired $1"
	return $status
}

# ---- Faults of node $A that last $TIME seconds; some also involve node $B or $VM.  A function fails
# if it could not inject its fault.

power_one() { lab power off "$A" && lasts; }
power_two() { [ "$B" != "$SPARED" ] && lab power off "$A" "$B" && lasts; }
power_dc() { aim_at "$(on node1 crmadmin --dc_lookup | grep -o 'node[0-9]*$')" && power_one; }
power_all() { lab power off "${NODES[@]}"; }
power_cycle() { lab power off "$A" && lab power on "$A"; } # back while the others still decide
power_remote() { remote && power_one; }
power_holder() { remote && aim_at "$(on node1 crm_resource --locate --quiet --resource "$A")" && power_one; }
one_by_one() {
	local node first=$((${A#node} - 1))
	power_all || return
	for node in "${NODES[@]:first}" "${NODES[@]:0:first}"; do
		lab power on "$node" && lasts || return
	done
}
# A host that another fault keeps from going off loses its power, as it would when the battery is empty.
# The time-out is that of a UPS, because a guest that ignores the request keeps writing and would get an hour.
site_off() {
	local node status=0
	for node in "${NODES[@]}"; do
		note "$node is shut down"
	done
	note "chaos asks for the stop of all VMs"
	LIMIT=120 on "$B" vrms site off --yes --timeout 0 --boot-wait 1min
	for node in "${NODES[@]}"; do
		soon $((status == 0 ? 90 : 0)) is_off "$node" || status=1
	done
	one_by_one && return $status
}
freeze() { lab freeze "$A" && lasts lab thaw "$A"; }

cut_off() { lab partition "$@" "$A" && lasts lab heal; }
deafen() {
	on "$A" nft "table ip chaos { chain in { type filter hook input priority 0;
		ip saddr { 10.77.0.${B#node}, 10.77.1.${B#node} } drop; }; }" &&
		lasts on "$A" nft delete table ip chaos
}
partition() { outage "both networks" cut_off; }
blip() { TIME=$((TOKEN_MS * 8 / 10))e-3 partition; } # is within the patience, but longer than a short token
one_link() { outage "the first network" cut_off --network 0; }
# The switch of the first network restarts, which outlasts the monitors of all remote connections.
first_switch() { A=$(IFS=/ && echo "${NODES[*]}") TIME=$((30000 + 2 * MS))e-3 one_link; }
one_way() { outage "both networks" deafen; }

kill_libvirtd() { harm && signal KILL libvirtd && lasts; }
stop_libvirtd() { harm && pause libvirtd; }
kill_corosync() { in_ring && harm && signal KILL corosync && lasts; }
stop_corosync() { in_ring && harm && pause corosync; }
kill_pacemakerd() { in_ring && harm && signal KILL pacemakerd && lasts; }
stop_pacemakerd() { in_ring && harm && pause pacemakerd; }
kill_remoted() { remote && harm && signal KILL pacemaker-remoted && lasts; }
stop_remoted() { remote && harm && pause pacemaker-remoted; }
kill_vrmsd() { blind && on "$A" pkill -KILL --oldest --exact vrmsd && lasts; }
stop_vrmsd() { blind && pause vrmsd; }
kill_guardian() { in_ring && blind && on "$A" pkill -KILL --newest '^vrmsd'; }
kill_vm_watch() { blind && signal KILL vm-watch; }
stop_vm_watch() { blind && pause vm-watch; }
kill_qemu() { A=$(host) && signal_qemu KILL; }
stop_qemu() { A=$(host) && signal_qemu STOP && lasts signal_qemu CONT; }

on_any() { for A in "${NODES[@]}"; do on "$A" "$@" && return; done; }
has_order() { on node1 cibadmin --query --xpath "//primitive//nvpair[@name='after'] | //rsc_order[starts-with(@id,'vrms-after-')]"; }
# All guests crash, and the process that holds one of them back for the start order dies too.
kill_vm_wait() {
	for A in "${NODES[@]}"; do
		on "$A" pkill -KILL qemu-system
	done
	soon 60 on_any pkill -KILL --exact vm-wait
}

full_run() {
	harm && blind && on "$A" sh -c 'mount -o "remount,size=$(df --output=used /run | tr -dc 0-9)k" /run' &&
		lasts on "$A" mount -o remount,size=50% /run
}
storage_paused() { for A in "${NODES[@]}"; do harm; done && lab array silent "${MS}ms"; }
storage_slow() { harm && lab slow "$A" san 32 && lasts lab slow "$A" san off; }
storage_gone() { harm && lab unplug "$A" san && lasts lab plug "$A" san; }

# These last eight times as long, so that some of them outlast the waits in doc/sick-hosts.md.
lasts_long() { TIME=$((8 * MS))e-3 lasts "$@"; }
mount_hangs() { harm && lab storage hang "$A" && lasts_long lab storage well "$A"; }
mount_fails() { harm && lab storage fail "$A" && lasts_long lab storage well "$A"; }
mount_missing() { on "$A" mount -t tmpfs empty /srv/disk && lasts_long on "$A" umount --lazy /srv/disk; }
all_hang() { lab storage hang && lasts_long lab storage well; }
all_fail() { lab storage fail && lasts_long lab storage well; }
uplink_lost() { lab unplug "$A" guests && lasts_long lab plug "$A" guests; }
uplink_flaps() { for _ in 1 2 3; do TIME=$((2 * MS))e-3 guests_cable && lasts || return; done; }
power_cable() { lab unplug "$A" power && lasts_long lab plug "$A" power; }

switch_slow() { lab bmc "$A" 5s && lasts lab bmc "$A" alive && sleep 5; } # until its last cut is done
switch_dead() { lab bmc "$A" dead && lasts lab bmc "$A" alive; }
kill_qnetd() { lab qnetd off && lasts lab qnetd on; }
kill_qdevice() { in_ring && signal KILL corosync-qdevice && lasts; }
guests_cable() { lab unplug "$A" guests && lasts lab plug "$A" guests; }
full_cib() {
	in_ring && harm &&
		on "$A" sh -c 'mount -t tmpfs -o size=4k full "$0" && echo >"$0/filler"' /var/lib/pacemaker/cib &&
		lasts on "$A" umount --lazy /var/lib/pacemaker/cib
}

# ---- An admin's work, which the fault may well spoil.  The faults begin when before_KIND has ended.

# keep_doing COMMAND...: repeats a short command for three seconds, so that the faults meet it.
keep_doing() {
	local end=$((SECONDS + 3))
	while ((SECONDS < end)); do
		"$@" || return
	done
}

# A drained remote host is disconnected, and then no more watched than one that has shut down.
drain() {
	! is_remote "$A" || note "$A is shut down"
	LIMIT=30 on "$B" vrms drain "$A"
}
is_disconnected() { on node1 cibadmin --query --xpath "//rsc_location[@rsc='$A']//*[starts-with(@end, '2200')]" &>/dev/null; }
migrate() {
	[ "$(host)" != "$A" ] || A=$B
	LIMIT=30 on "$A" crm_resource --move --resource "$VM" --node "$A"
}
rebalance() { LIMIT=30 on "$A" vrms rebalance; }

# The guests of the fullest host become busy, because their QEMUs add up the guests' memory.
is_move_advised() {
	on "$A" sh -c 'for vm in $(virsh -q list --name); do
		virsh -q qemu-monitor-command --hmp "$vm" sum 0 16000000; done' >/dev/null
	on node1 vrms rebalance --once --dry-run --json | grep -q '"state": *"advised"'
}
before_balance() {
	A=$(lab vm list | grep -o ' node[0-9]* ' | sort | uniq -c | sort -n | awk 'END { print $2 }')
	[ "$(host)" = "$A" ] || on node1 vrms vm migrate --yes "$VM" "$A"
	on node1 vrms rebalance --auto act --threshold 1 --rest 1s && soon 45 is_move_advised
}
balance() { LIMIT=30 on node1 vrms rebalance --once; }

roll_state() { on_any crm_attribute --quiet --query --name vrms-roll-state --default none; }
# The command only follows the roll, which goes on when the time limit has ended the command.
before_roll() {
	local node hosts=("$A")
	[ "$B" = "$SPARED" ] || hosts+=("$B")
	for node in "${hosts[@]}"; do
		note "$node is shut down"
	done
	LIMIT=$((10 + MS / 1000)) on "$B" vrms roll --yes --accept-risk --timeout 90s "${hosts[@]}" || [ $? = 124 ]
}
has_rolled() { [[ $(roll_state) == @(none|finished|failed|stopped) ]]; }
roll() { soon 300 has_rolled && [ "$(roll_state)" = finished ]; }

# The repositories are created before the faults, because only a finished one has to pass its check.
create_repository() { [ -d "$DIR/san/${1#/srv/}" ] || on node1 vrms-backup init -r "$1"; }
before_backup() { create_repository $BACKUPS; }
before_copy() { before_backup && create_repository $COPIES; }
before_prune() { before_backup; }
with_repository() { # DIRECTORY HOST COMMAND ARGUMENT...
	touch "$DIR/san/${1#/srv/}.changed"
	LIMIT=30 on "$2" vrms-backup "${@:3}"
}
take() { with_repository $BACKUPS "$(host)" take -r $BACKUPS "$VM"; }
take_and_copy() { take && with_repository $COPIES "$A" copy -r $BACKUPS --to $COPIES; }
take_and_prune() { take && with_repository $BACKUPS "$A" prune -r $BACKUPS --keep-last 1; }
backup() { keep_doing take; }
copy() { keep_doing take_and_copy; }
prune() { keep_doing take_and_prune; }
before_restore() { before_backup && take; }
restore() { LIMIT=30 keep_doing on "$A" vrms-backup restore -r $BACKUPS "$VM" --output /tmp/restored --overwrite; }

create_and_delete() {
	LIMIT=30 on "$A" sh -c 'vrms storage create "$0" 1M && vrms storage delete --yes "$0"' "/dev/san/chaos-$EPOCHREALTIME"
}
new_volumes() { keep_doing create_and_delete; }
# The first time, this gives the VM a volume.  Each later size is larger, because it follows the lab's age.
grow_volume() {
	LIMIT=60 on "$A" vrms vm edit --yes "$VM" --disk "vdb=$((8 + (EPOCHSECONDS - $(stat -c %Y "$DIR/lab.json")) / 60))M"
}

# The guest uses only its first sectors.  With data behind them, the move lasts about eight seconds.
before_move_disk() {
	local to=moved/$EPOCHREALTIME first=$DIR/san/disk/$VM.raw rate=64K
	! real_guests | grep -qxF "$VM" || rate=8M
	[ ! -e "$first" ] || dd if=/dev/urandom of="$first" bs=64K seek=1 count=15 conv=notrunc,fsync status=none
	before_backup && mkdir -p "$DIR/san/$to" &&
		on "$A" vrms vm move-disk --yes "$VM" vda --to "/srv/$to" --rate $rate --delete-old --no-wait
}
move_disk() {
	case $((MS % 4)) in
	1) migrate ;;
	2) backup ;;
	3) on "$B" vrms vm move-disk "$VM" --back --no-wait ;;
	esac
}
have_moves_ended() {
	! grep -qs urn:vrms:move-disk "$DIR"/san/vm/*.xml || { echo "the move of a disk has not ended" >&2 && return 1; }
}
count_moves() { [ ! -s "$PLACES" ] || echo "$(sort -u "$PLACES" | wc -l) moves of disks have reached their target"; }

crm() { on "$B" crm "$@"; }
# crm_and_back COMMAND OPPOSITE: a fault can make the cluster miss or forget the opposite, so mend repeats it.
# shellcheck disable=SC2086 # Each has several words.
crm_and_back() { echo "$2" >"$UNDO" && crm $1 && lasts && crm $2; }
crm_move() {
	[ "$(host)" != "$A" ] || A=$B
	crm_and_back "resource move $VM $A" "resource clear $VM"
}
crm_ban() { crm_and_back "resource ban $VM $(host)" "resource clear $VM"; }
# crmsh 4.4 refuses the standby of a remote host (list_cluster_nodes() in its utils.py).
crm_standby() { in_ring && crm_and_back "node standby $A" "node online $A"; }
crm_restart() { note "chaos asks $VM to restart" && TIME=0 crm_and_back "resource restart $VM" "resource start $VM"; }
crm_cleanup() { crm resource cleanup "$VM" && lasts && crm resource refresh "$VM"; }
crm_maintenance() {
	case $((MS % 3)) in
	0) crm_and_back "maintenance on" "maintenance off" ;;
	1) crm_and_back "node maintenance $A" "node ready $A" ;;
	2) crm_and_back "resource maintenance $VM on" "resource maintenance $VM off" ;;
	esac
}

# Only an operating system releases devices, and the lab's own guests have no guest agent.
real_guests() { grep -l org.qemu.guest_agent "$DIR"/san/vm/*.xml | grep -oP '[^/]*(?=\.xml$)'; }
real_guest() { VM=$(real_guests | sed -n "$((MS % $(real_guests | wc -l) + 1))p"); }
defined() { xmllint --xpath "string($1)" "$DIR/san/vm/$VM.xml"; } # XPATH
edit() { echo "$VM $*" >"$EDIT" && on "$B" vrms vm edit --yes "$VM" "$@" && rm "$EDIT"; }
# replace XPATH OPTION VALUE: adds a device, and then removes the older one that the path names.
replace() {
	local old
	old=$(defined "$1")
	edit "$2" "$3" && { [ -z "$old" ] || edit --remove "$old"; }
}
plug_disk() {
	local disk=/srv/disk/$EPOCHREALTIME.qcow2,size=4M
	[ ! -e "$DIR/san/lab-lun1" ] || disk=4M
	real_guest && replace '//disk[2]/target/@dev' --disk "$disk"
}
plug_card() { real_guest && replace //mac/@address --net guests; }
# At 1 GiB and at four processors the VM shrinks, which waits for its next start.
grow() { # OPTION UTILIZATION STEP LEAST UNIT
	local size
	size=$(on "$B" crm_resource --resource "$VM" --utilization --get-parameter "$2") &&
		edit "$1" "$((size < 4 * $4 ? size + $3 : $4))$5"
}
plug_memory() { real_guest && grow --memory hv_memory 128 256 M; }
plug_processor() { real_guest && grow --cpus cpu 1 1; }

# An interrupted change has to succeed when it is repeated (doc/running-vm.md).
finish_edit() {
	local option value
	[ -e "$EDIT" ] || return 0
	read -r VM option value <"$EDIT"
	if [ "$option" = --remove ] && [ -z "$(defined "//devices//@*[. = '$value']")" ]; then
		rm "$EDIT"
	elif ! B=node1 edit "$option" "$value" &>>"$DIR/log/chaos.log"; then
		echo "vrms vm edit $VM $option $value fails when it is repeated" >&2 && return 1
	fi
}
check_devices() {
	local counts='concat(count(//devices/disk), " ", count(//devices/interface))'
	for VM in $(real_guests); do
		[ "$(on "$(host)" virsh dumpxml "$VM" | xmllint --xpath "$counts" -)" = "$(defined "$counts")" ] ||
			{ echo "$VM runs with other disks or cards than its definition has" >&2 && return 1; }
	done
}

# ---- what vrms-lab chaos calls

# strike "KIND A B VM MILLISECONDS"...: runs the actions in parallel; prints the kinds that failed.
strike() {
	local deed kind
	note "chaos begins a round"
	for deed; do
		read -r kind A B VM MS <<<"$deed"
		[ "$A" != "$SPARED" ] || A=$B B=$SPARED
		printf -v TIME '%d.%03d' $((MS / 1000)) $((MS % 1000))
		echo "$(date '+%F %T.%3N') $deed" >&2
		if declare -F "before_$kind" >/dev/null && ! "before_$kind" >&2; then
			echo "$kind"
			continue
		fi
		{ "$kind" >&2 || echo "$kind"; } &
		sleep "0.$((MS % 10))"
	done 2>>"$DIR/log/chaos.log"
	wait
}

begin() { # URL
	: >"$DIR/log/soak.log"
	sample
	[ "$VRMSD" != - ] || return 0
	# A loss is not reported if its date, which is reckoned back from the new ring, precedes the target.
	on node1 vrms notify add webhook "$1" >"$DIR/run/chaos-target" && sleep $((2 * TOKEN_MS))e-3
}
end() { [ "$VRMSD" = - ] || on node1 vrms notify remove "$(grep -om1 'webhook-[0-9a-f]*' "$DIR/run/chaos-target" | uniq)"; }

runs() { on "$A" pidof -q "$1"; }
revive() { runs "$1" || on "$A" setsid --fork env PCMK_logfacility=none "$@"; }

# A boot and a shutdown are children of the host's first process, and have its name.
is_up() {
	on "$A" sh -c 'test -e /run/vrms-lab/boot && [ "$(pgrep -cx vrms-lab-init)" = 1 ] && ! pgrep -f "vrms [s]ite wait"'
}

# Does what systemd and an admin at the power buttons would do.  It leaves the VMs to the cluster.
mend() {
	for A in "${NODES[@]}"; do
		if is_off "$A"; then
			lab power on "$A"
		elif ! is_up; then
			continue
		elif ! is_remote "$A" && ! runs corosync; then
			lab power off "$A"
		else
			revive libvirtd --listen
			[ "$VRMSD" = - ] || revive vrmsd -c /etc/corosync/vrmsd.conf
			is_remote "$A" || [ ! -e "$DIR/log/qnetd.log" ] || revive corosync-qdevice -f
			if is_remote "$A"; then revive pacemaker-remoted; else revive pacemakerd -f; fi
			if is_remote "$A" && is_disconnected; then on node1 vrms undrain "$A"; fi
		fi
	done >>"$DIR/log/chaos.log" 2>&1
	# shellcheck disable=SC2046 # The file has the words of a command.
	[ ! -e "$UNDO" ] || B=node1 crm $(<"$UNDO") >/dev/null || return
	end_roll && lab wait --timeout 5s && have_moves_ended
}

# A roll has to finish or to stop by itself.  One that has stopped waits for an admin.
end_roll() {
	case $(roll_state 2>/dev/null) in
	running) echo "the roll has neither finished nor stopped" >&2 && return 1 ;;
	failed | stopped)
		on node1 sh -c 'vrms status; vrms roll --cancel; for host; do vrms undrain "$host"; done' - "${NODES[@]}"
		return 1
		;;
	esac >>"$DIR/log/chaos.log"
}

check_repositories() {
	local repository
	for repository in $BACKUPS $COPIES; do
		[ -e "$DIR/san/${repository#/srv/}.changed" ] || continue
		# A host that lost its power may have left a lock, whose lease has to run out.
		on node1 vrms-backup verify --lock-wait 1min -r "$repository" >&2 && rm "$DIR/san/${repository#/srv/}.changed" || return
	done
}
check_volumes() {
	[ ! -e "$DIR/san/lab-lun1" ] ||
		on node1 /sbin/lvm vgck --devices /dev/disk/by-id/lab-lun1,/dev/disk/by-id/lab-lun2 san
}

# Is called once every VM runs again, so that the next round does not inherit this one's orders and
# failures.
tidy() {
	check_repositories && check_volumes && finish_edit && check_devices || return
	rm -f "$UNDO"
	grep -ho '/srv/moved/[0-9.]*/' "$DIR"/san/vm/*.xml >>"$PLACES"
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

# Appends a line for each daemon to log/soak.log: the time, the host, the daemon, its start in clock ticks, its
# age in seconds, its anonymous memory in KiB, its descriptors, and the KiB in its directories.
sample() {
	for A in "${NODES[@]}"; do
		on "$A" bash -c 'row() { # NAME PID DIRECTORY...
				[ -z "$2" ] || echo "$EPOCHSECONDS $HOSTNAME $1 $(cut -d" " -f22 "/proc/$2/stat") $(ps -o etimes= -p "$2")" \
					"$(awk "/^(RssAnon|VmSwap)/ { sum += \$2 } END { print sum }" "/proc/$2/status")" \
					"$(ls "/proc/$2/fd" | wc -l) $(du -skc /dev/null "${@:3}" | tail -n 1 | cut -f1)"
			}
			row vrmsd "$(pgrep -ox vrmsd)" /var/{lib,log}/vrms /run/vrms
			row vm-watch "$(pgrep -ox vm-watch)"
			row vrms-relay "$(pgrep -of "vrms [r]elay")"
			row corosync "$(pgrep -ox corosync)" /var/{lib,log}/corosync
			row libvirtd "$(pgrep -ox libvirtd)" /var/{lib,log}/libvirt
			row pacemakerd "$(pgrep -ox pacemakerd)" /var/{lib,log}/pacemaker
			for name in pacemaker-{based,controld,execd,fenced,attrd,schedulerd,remoted}; do
				row "$name" "$(pgrep -of "^[^ ]*$name")"
			done'
	done >>"$DIR/log/soak.log" 2>/dev/null
	return 0
}

# Prints for each daemon the process that was watched longest, with its last figures and the slopes of the
# lines that fit them best.  A process fills its caches in its first two minutes, so these do not count,
# and less than five more minutes say nothing about an hour.
growth() {
	[ -e "$DIR/log/soak.log" ] || return 0
	awk 'function slope(p, i) { return (n[p] * xy[p, i] - x[p] * y[p, i]) / (n[p] * xx[p] - x[p] ^ 2) }
	NF == 8 && $5 >= 120 {
		p = $2 " " $3 " " $4
		if (!n[p]++) first[p] = $1
		t = span[p] = ($1 - first[p]) / 3600
		x[p] += t; xx[p] += t * t; host[p] = $2
		for (i = 6; i <= 8; i++) { last[p, i] = $i; y[p, i] += $i; xy[p, i] += t * $i }
		if (t < 5 / 60) next
		if (!($3 in best)) names[++count] = $3
		if (!($3 in best) || t > span[best[$3]]) best[$3] = p
	}
	END {
		if (count) printf "\n%-20s %-6s %7s %10s %8s %5s %7s %8s %8s\n", "DAEMON", "HOST", "MINUTES",
			"MEMORY/KiB", "AN HOUR", "FILES", "AN HOUR", "DISK/KiB", "AN HOUR"
		for (d = 1; d <= count; d++) {
			p = best[names[d]]
			printf "%-20s %-6s %7.1f %10d %+8.0f %5d %+7.1f %8d %+8.0f\n", names[d], host[p], span[p] * 60,
				last[p, 6], slope(p, 6), last[p, 7], slope(p, 7), last[p, 8], slope(p, 8)
		}
	}' "$DIR/log/soak.log"
}

# Fails if a process of VRMS has leaked.  A heap that warms up grows in a few steps, when a larger CIB or a
# new kind of event arrives; the largest step that was measured after the first two minutes is 320 KiB.  A leak
# never stops.  So the samples of each process are divided into thirds, and it has leaked if its lowest figure
# rises twice from one third to the next, each time by more than 512 KiB or by more than one descriptor.
check_leaks() {
	awk 'function lowest(p, i, third,    s, low) {
		for (s = int(n[p] * third / 3); s < int(n[p] * (third + 1) / 3); s++)
			if (low == "" || value[p, i, s] < low) low = value[p, i, s]
		return low
	}
	function check(p, i, limit, unit,    a, b, c, words) {
		a = lowest(p, i, 0); b = lowest(p, i, 1); c = lowest(p, i, 2)
		if (b - a <= limit || c - b <= limit) return
		split(p, words)
		printf "%s on %s has grown from %d to %d and then to %d %s\n", words[2], words[1], a, b, c, unit
		status = 1
	}
	NF == 8 && $5 >= 120 && $3 ~ /^(vrms|vm-)/ {
		p = $2 " " $3 " " $4
		s = n[p]++
		value[p, 6, s] = $6; value[p, 7, s] = $7
	}
	END {
		# With fewer samples, all of a third can fall into moments in which the daemon is busy.
		for (p in n) if (n[p] >= 30) { check(p, 6, 512, "KiB"); check(p, 7, 1, "descriptors") }
		exit status
	}' "$DIR/log/soak.log" >&2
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
