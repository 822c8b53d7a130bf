#!/bin/bash
# upgrade-cluster.sh STAGE - a cluster goes from Debian 12 to 13 host by host, by doc/upgrading.md.
#
# upgrade.sh runs this on Debian 12, and STAGE has what the page's call of apt has changed there.  A host is
# upgraded by booting with that stage.  The guest web1 never restarts, and db1 suffers the power cuts.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/manual-lib.sh
. "$(dirname "$0")/../lab/helpers/manual-lib.sh"
# shellcheck source=tests/lab/helpers/remote-lib.sh
. "$TOP/tests/lab/helpers/remote-lib.sh"

REST_LIMIT_S=180
UPGRADED=$1
STAGES=$(mktemp -d)
mkdir -p "$STAGES/unchanged/usr"

# The page upgrades node3.
manual() { "$TOP/tests/lab/manual.py" "$@" | sed "s/node3/${HOST:-node3}/g"; }
on() { in_node "$1" vrms "${@:2}"; } # HOST WORD...
has_pacemaker() { in_node "$1" crm_mon --version | matches "^Pacemaker $2"; } # HOST VERSION
recover() { exit 1; } # Each case needs the ones before it.

add_vm() { # VM TYPED_ON OPTION...
	lab vm add "$1" --files-only
	rm "$SAN/vm/$1.xml"
	on "$2" vm add "$1" --yes --memory 64M --disk "/srv/disk/$1.raw" --net guests --param migration_transport=tcp "${@:3}"
	wait_until 120 "$1 counts" booted_beyond "$1" 0
}

migrate() { # VM TARGET
	local before
	before=$(boots "$1")
	[ "$(host_of "$1")" = "$2" ] || on "$2" vm migrate --yes "$1" "$2"
	at_rest
	same "the host of $1" "$2" "$(host_of "$1")"
	wait_until 60 "$1 counts on $2" counts "$1" "$(ticks "$1")"
	same "the boots of $1" "$before" "$(boots "$1")"
}

drain() { # HOST
	HOST=$1 typed "$ASK" upgrading.md#upgrade-from-debian-12-to-13 'vrms drain'
}

boot_upgraded() { # HOST
	local HOST=$1
	has_pacemaker "$HOST" 2
	ln -sfn "$UPGRADED" "$STAGES/$HOST"
	typed "$HOST" upgrading.md#upgrade-from-debian-12-to-13 'systemctl reboot'
	wait_until 300 "$HOST has booted Debian 13" has_pacemaker "$HOST" 3
	wait_until 300 "Pacemaker runs there" in_node "$HOST" pgrep '^pacemaker(d|-remot)'
	wait_until 300 "$HOST is in standby" host_is "$HOST" standby
	typed "$ASK" upgrading.md#upgrade-from-debian-12-to-13 'vrms undrain'
	# Only the ring is asked, because crm_mon 2.1.5 on the remote host misreads the status of a newer DC.
	wait_until 300 "$HOST is online" host_is "$HOST" online
	at_rest
	same "the boots of web1" 1 "$(boots web1)"
}

upgrade() { # HOST
	drain "$1"
	boot_upgraded "$1"
}

fail_over() { # VICTIM SURVIVOR
	local before
	on "$2" vm edit db1 --yes --only "$1,$2"
	at_rest
	same "the host of db1" "$1" "$(host_of db1)"
	before=$(boots db1)
	lab power off "$1"
	wait_until 300 "db1 runs again" booted_beyond db1 "$before"
	at_rest
	same "the host of db1" "$2" "$(host_of db1)"
	contains "the loss" "$(on "$2" failovers)" "$1 fell silent"
	lab power on "$1"
	online 300
	on "$2" vm edit db1 --yes --only node1,node2,node3,node4
}

set_up() {
	local host
	keep_long_token
	in_node node1 crm_attribute --type rsc_defaults --name resource-stickiness --update 1000
	on node1 backup init --repository /srv/backup
	for host in node1 node2 node3 node4; do
		echo 'repository = /srv/backup' >"$DIR/nodes/$host/etc/vrms/backup.conf"
	done
	add_vm web1 node1
	migrate web1 node3
	on node3 backup take web1
	ALSO=2 typed node1 upgrading.md#upgrade-from-debian-12-to-13 'vrms doctor'
	typed node1 upgrading.md#upgrade-from-debian-12-to-13 'cibadmin --query'
	ALSO=1 typed node1 upgrading.md#upgrade-from-debian-12-to-13 'grep -rE'
}

first_host() {
	upgrade node3
	has_pacemaker "$(dc)" 2
	same "the fences" 0 "$(fence_count)"
}

old_host_dies() {
	migrate web1 node1
	add_vm db1 node3 --only node2 --param migrate_options=--unsafe
	fail_over node2 node3
}

# libvirt 11 adds the watchdog of the q35 chipset to the running domain, and libvirt 9 takes only one.
way_back() {
	contains "the migration" "$(on node3 vm migrate --yes db1 node2 2>&1)" "single watchdog"
	wait_until 60 "db1 counts on" counts db1 "$(ticks db1)"
	same "the boots of db1" 2 "$(boots db1)"
	fail_over node3 node2
}

second_host() {
	migrate db1 node4
	migrate web1 node3
	upgrade node2
	same "the DC" node1 "$(dc)"
}

last_old_host() {
	local ASK=node2
	drain node1
	in_node node1 systemctl reboot
	wait_until 300 "Pacemaker refuses node1" grep -E 'incompatible with|Rejecting join' "$DIR"/nodes/node?/var/log/pacemaker/pacemaker.log
	boot_upgraded node1
}

remote_host() {
	same "the host of db1" node4 "$(host_of db1)"
	upgrade node4
	same "the boots of db1" 3 "$(boots db1)"
	migrate web1 node4
}

last_steps() {
	typed node1 upgrading.md#upgrade-from-debian-12-to-13 'cibadmin --upgrade'
	at_rest
	contains "the schema" "$(in_node node1 cibadmin --query)" 'validate-with="pacemaker-4.'
	ALSO=2 typed node1 upgrading.md#check-that-it-worked 'vrms doctor'
	lacks host.versions cat "$DIR/said"
	on node4 backup take web1
	on node1 backup restore web1@1 --disk vda=/srv/restored --format raw
	head -c 1024 "$SAN/restored" | tail -c 512 | matches -a '^VRMS boot 0*1 tick'
	migrate web1 node1
	same "the boots of web1" 1 "$(boots web1)"
	same "the fences" 2 "$(fence_count)"
}

options=()
for host in node1 node2 node3 node4; do
	ln -s "${VRMS_LAB_STAGE:-unchanged}" "$STAGES/$host"
	options+=(--stage-of "$host=$STAGES/$host")
done
lab_up -n 3 --remotes 1 --vrmsd --shared "${options[@]}"
run_case set_up "a VM runs on Debian 12"
run_case first_host "a host returns with Debian 13, and the DC stays on Debian 12"
run_case old_host_dies "a VM that a new host has made fails over from Debian 12 to 13, and its old host joins again"
run_case way_back "a VM survives a refused migration from Debian 13 to 12, and fails over to 12"
run_case second_host "a VM migrates from Debian 12 to 13, and the last old host is the DC"
run_case last_old_host "after a reboot that host joins only with Debian 13"
run_case remote_host "a remote host with Debian 12 works under the new ring, and is upgraded"
run_case last_steps "the new schema restarts no guest, and an old backup is restored"
finish
