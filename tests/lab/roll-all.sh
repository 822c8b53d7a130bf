#!/bin/bash
# vrms roll on four hosts with twelve VMs: undisturbed, and with each kind of trouble.
#
# Two of four hosts have no quorum, so each roll needs --accept-risk.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for jq, and for shells in nodes
# shellcheck source=tests/lab/helpers/roll-lib.sh
. "$(dirname "$0")/helpers/roll-lib.sh"

/usr/bin/python3 -c 'import aiosmtpd' || skip_all "no aiosmtpd (Debian package: python3-aiosmtpd)"

VMS=12

migrations() { echo $(($(arrivals node1) + $(arrivals node2) + $(arrivals node3) + $(arrivals node4))); }
is_healthy() { status_is 'all(.hosts[]; .online) and all(.vms[]; .state == "running")'; }

note_start() {
	wait_until 300 "all hosts and VMs are up" is_healthy
	at_rest
	boots_before=$(all_boots) moves_before=$(migrations) reboots_before=$(reboots)
}
new_reboots() { reboots | sed "s/^$reboots_before *//"; }

check_end() { # REBOOTS
	local count=$(($(migrations) - moves_before))
	say "$count migrations for $VMS VMs"
	((count > 0 && 2 * count <= 3 * VMS)) || fail "$count migrations"
	same "reboots" "$1" "$(new_reboots)"
	status_is '.roll == null and all(.hosts[]; .state == "online")'
	none_restarted "$boots_before"
}

recover() { vrms roll --cancel; }

set_up() {
	add_vms
	vrms plan --apply
}

all_hosts() {
	note_start
	ASK=node4 roll any --all --accept-risk
	roll 0 --wait
	check_end "node1 node2 node3 node4"
	same "fences" 0 "$(fence_count)"
}

# The command turns the lab's reboot into a power-off.
host_never_returns() {
	note_start
	cp "$(dirname "$0")/../fakes/receivers.py" "$SAN"
	in_node node1 setsid --fork sh -c "exec /srv/receivers.py /srv 10.77.0.1 </dev/null >/srv/receivers.log 2>&1"
	vrms notify add webhook http://10.77.0.1:8080/hook
	roll 2 node3 node4 --accept-risk --timeout 2min -- \
		sh -c '[ "$(hostname)" != node3 ] || sed -i s/USR1/USR2/ "$(command -v systemctl)"'
	contains "the reason" "$said" "node3 has not come back from its reboot"
	roll 1 --continue
	wait_until 400 "the notification has come" grep "node3 has not come back" "$SAN/http"
	prints_nothing new_reboots
	lab power on node3
	wait_until 300 "node3 is back" is_healthy
	roll 0 --continue --timeout 30min
	check_end "node4"
}

# After the command, libvirt on node4 refuses incoming migrations.
migration_fails() {
	note_start
	printf '#!/bin/sh\n[ "$2" != migrate ] || [ ! -e /srv/refuse ]\n' >"$SAN/hook"
	touch "$SAN/refuse"
	ASK=node1 roll 2 node4 node2 node3 node1 --accept-risk -- install -D /srv/hook /etc/libvirt/hooks/qemu
	contains "the reason" "$said" "node2 is not drained: the migration to node4 has failed"
	prints_nothing vms_on node4
	status_is '.hosts[] | select(.name == "node2") | .state == "online"'
	same "reboots" "node4" "$(new_reboots)"
	none_restarted "$boots_before"
	rm "$SAN/refuse"
	ASK=node4 roll 0 --continue
	check_end "node4 node2 node3 node1"
}

# The command waits, so the power is cut while node2 is drained or just afterwards.
power_cut_elsewhere() {
	local lost vm
	note_start
	lost=$(vms_on node4)
	ASK=node3 roll 2 node1 node2 node4 --accept-risk -- \
		sh -c 'while [ "$(hostname)" = node2 ] && [ ! -e /srv/go-on ]; do sleep 1; done' &
	ASK=node3 wait_until 600 "node1 is done" record_has "done" 1
	wait_until 600 "node2 has begun" status_is '.roll.phase != "wait"'
	lab power off node4
	wait $!
	touch "$SAN/go-on"
	status_is '.roll | .state == "failed" and (.reason | contains("node4"))'
	wait_until 300 "all VMs run" all_run
	for vm in $lost; do
		wait_until 300 "$vm has booted again" booted_beyond "$vm" "$(sed -n "s/^$vm //p" <<<"$boots_before")"
		boots_before=$(awk -v vm="$vm" '$1 == vm { $2++ } 1' <<<"$boots_before")
	done
	same "reboots" "node1" "$(new_reboots)"
	lab power on node4
	wait_until 300 "node4 is back" is_healthy
	roll 0 --continue
	check_end "node1 node2 node4"
}

# The command leaves a lock behind, and until that is gone logind refuses, as that of systemd 257 does.
inhibitor_is_waited_for() {
	note_start
	in_node node4 sh -ec 'cd /run/vrms-lab/bin; mkdir -p /run/systemd/system
		sed -i "2i [ ! -e /srv/lock ] || exit 1" systemctl
		cat >busctl; chmod +x busctl' <<-'END'
		#!/bin/sh
		echo "s \"$(cat /srv/lock)\""
	END
	roll any node4 --accept-risk -- sh -c 'echo shutdown:sleep >/srv/lock' &
	wait_until 600 "the roll waits for the lock" status_is '.roll | tostring | contains("inhibitor lock")'
	contains "the refusal" "$(vrms drain node4 --reboot 2>&1)" "node4 does not reboot: a program blocks"
	rm "$SAN/lock"
	wait $!
	roll 0 --wait
	same "reboots" node4 "$(new_reboots)"
}

stop_and_cancel() {
	note_start
	roll 2 node4 --accept-risk -- sh -c 'touch /srv/begun; until [ -e /srv/end ]; do sleep 1; done' &
	wait_until 600 "the command has begun" test -e "$SAN/begun"
	roll 0 --stop
	wait $!
	touch "$SAN/end"
	status_is 'any(.problems[]; .id == "roll.stopped")'
	roll 0 --cancel
	wait_until 120 "node4 has dropped its order" test ! -e "$DIR/nodes/node4/var/lib/vrms/roll.json"
	prints_nothing new_reboots
	status_is '.roll == null'
}

lab_up --vrmsd --nodes 4 --boot-delay 1s
run_case set_up "twelve VMs run"
run_case all_hosts "all hosts reboot with at most 1.5 migrations for each VM, and no guest restarts"
run_case host_never_returns "a host that does not return stops the roll, and a notification says so"
run_case migration_fails "a failed migration stops the roll before the host reboots"
run_case power_cut_elsewhere "another host's power cut stops the roll, and only its VMs restart"
run_case inhibitor_is_waited_for "the reboot waits for the end of an inhibitor lock"
run_case stop_and_cancel "a stopped roll reboots nothing more"
finish
