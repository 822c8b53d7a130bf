#!/bin/bash
# vrms setup with the real vrmsd.service, under a systemd of its own inside a lab's node.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/manual-lib.sh disable=SC2317 # cases are called by name
. "$(dirname "$0")/helpers/manual-lib.sh"

UNIT=$(find "$VRMS_LAB_STAGE" -name vrmsd.service)
[ -x /lib/systemd/systemd ] || skip_all "no systemd"
[ -n "$UNIT" ] || fail "no vrmsd.service is installed under $VRMS_LAB_STAGE"
GROUP=$(findmnt -nfo TARGET -t cgroup2) || skip_all "no cgroup2"
GROUP=$GROUP$(sed -n 's/^0:://p' /proc/self/cgroup)/$LAB
mkdir -p "$GROUP" || skip_all "no cgroup of its own"
tidy() { take_down && find "$GROUP" -depth -type d -delete; }
trap tidy EXIT

host() { in_node node1 nsenter -t "$(in_node node1 pgrep -ox systemd)" -m -p -C "$@"; }
unit() { host systemctl show vrmsd --value -p ActiveState -p UnitFileState | paste -s -d ' '; }
autostarted() { in_node node1 virsh list --all --autostart --name; }

set_up() {
	mkdir "$SAN/units"
	cp "$UNIT" "${UNIT%/*}"/vrms-backup.{service,timer} "$SAN/units"
	printf '[Unit]\nDefaultDependencies=no\n' | tee "$SAN"/units/{sysinit,basic,shutdown}.target
	printf '[Service]\nExecStart=/bin/sleep inf\n' >"$SAN/units/corosync.service" # the node's own runs
	(
		echo "$BASHPID" >"$GROUP/cgroup.procs"
		# shellcheck disable=SC2016 # the inner shell expands it
		in_node node1 setsid -f unshare --cgroup --mount --pid --fork --mount-proc sh -ec '
			for folder in /etc/systemd /lib/systemd/system-generators; do mount -t tmpfs none $folder; done
			mount --bind /srv/units /lib/systemd/system
			mount -t cgroup2 none /sys/fs/cgroup
			exec env container=lab /lib/systemd/systemd --system --unit=basic.target --log-target=null --show-status=no'
	) </dev/null
	wait_until 30 "systemd runs" host systemctl is-active basic.target
}

life() {
	local before
	lab vm add vm1
	in_node node1 crm_resource --wait
	in_node node1 virsh "define /srv/vm/vm1.xml; autostart vm1"
	before=$(configuration)
	host vrms setup --observe --yes
	same "in the trial" "active enabled" "$(unit)"
	same "corosync.service" inactive "$(host systemctl is-active corosync)"
	same "autostart in the trial" vm1 "$(autostarted)"
	host vrms report
	host vrms setup --yes --beats /srv/beats --backups '/srv/my backups'
	same "the timer" active "$(host systemctl is-active vrms-backup.timer)"
	host vrms-backup list
	contains "the other host" "$(in_node node2 vrms setup --dry-run)" 'repository = "/srv/my backups"'
	contains "beats" "$(host vrms san show /srv/beats)" beating
	prints_nothing autostarted
	host systemctl stop vrmsd
	host systemctl start corosync
	wait_until 30 "vrmsd starts with corosync" host systemctl is-active vrmsd
	host vrms setup --undo --yes
	same "after the undo" "inactive disabled" "$(unit)"
	same "the timer after the undo" inactive "$(host systemctl is-active vrms-backup.timer)"
	host test ! -e /etc/vrms/backup.conf
	same "autostart after the undo" vm1 "$(autostarted)"
	same "the configuration" "$before" "$(configuration)"
}

lab_up -n 2
run_case set_up "a node with systemd"
run_case life "vrmsd and the timer of backups are enabled, started, stopped and disabled"
tidy
finish
