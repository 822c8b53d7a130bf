#!/bin/bash
# The manual's walk through the lab, and the way back.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/manual-lib.sh disable=SC2317 # cases are called by name
. "$(dirname "$0")/helpers/manual-lib.sh"

host_files() { in_node node1 find /etc/vrms /var/lib/vrms -maxdepth 1 -type f -exec cksum {} +; }
has_daemon() { in_node "$1" pgrep -x vrmsd; }
has_none() { has_no_process "$1" -x vrmsd; }
has_list() { configuration | matches '<resource_ref id="web1"'; }
is_back() { in_node node1 vrms failovers --json | jq -e '.failovers[] | select(.fenced).vms[0].to'; }

set_up() {
	typed machine rehearsing.md 'vrms-lab up'
	printf '%s\n' 'tuning = yes # mine' 'plan_interval = 5s' | in_node node1 tee /etc/vrms/vrmsd.conf
	{ configuration; host_files; } >"$SAN/before"
}

refusals() {
	head -c 1M /dev/urandom >"$SAN/used"
	local said
	if said=$(in_node node1 vrms setup --beats /srv/beats 2>&1 </dev/null); then fail "setup has not asked"; fi
	contains "no terminal" "$said" "needs --yes"
	contains "the changes in words" "$said" "- Before a fence, a second opinion"
	[[ $said != *pcmk_off_retries=* ]] || fail "setup prints commands without --verbose: $said"
	contains "--verbose" "$(in_node node1 vrms setup --verbose --beats /srv/beats 2>&1 </dev/null)" pcmk_off_retries=
	contains "a device in use" "$(in_node node1 vrms setup --yes --beats /srv/used 2>&1)" "vrms setup: /srv/used"
	contains "a mistyped device" "$(in_node node1 unshare -m sh -c "mount -t tmpfs none /dev && vrms san init /dev/lun --cluster c" 2>&1)" "No such file"
	[ ! -e "$SAN/beats" ]
	{ configuration; host_files; } | diff "$SAN/before" -
}

agent_is_missing() {
	local agents=/usr/lib/ocf/resource.d/vrms host other pid name config
	lab vm add old --agent heartbeat
	# Pacemaker lists a start of this resource in each transition, and never makes it.
	in_node node1 cibadmin -M -c -o configuration -X '<configuration><resources>
		<primitive id="off" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="off-m"><nvpair id="off-r" name="target-role" value="Stopped"/></meta_attributes></primitive>
		<primitive id="waits" class="ocf" provider="heartbeat" type="Dummy"/></resources>
		<constraints><rsc_order id="waits-after" first="off" then="waits"/></constraints></configuration>'
	in_node node1 crm_resource --wait
	host=$(in_node node1 crm_resource --locate --quiet -r old)
	other=$([ "$host" = node1 ] && echo node2 || echo node1)
	pid=$(qemu_pid old "$host")
	in_node "$other" mount -t tmpfs none "$agents"
	contains "the change-over" "$(in_node node1 vrms setup --change-over --yes 2>&1)" "use VirtualDomain again: the probe of old has failed on $other"
	in_node "$other" umount "$agents"
	lacks 'VirtualMachine|maintenance|change-over' configuration

	# The next failure takes back only its own change.
	in_node node1 vrms setup --change-over --yes
	lab vm add later --agent heartbeat
	at_rest
	in_node "$other" mount -t tmpfs none "$agents"
	contains "the second change-over" "$(in_node node1 vrms setup --change-over --yes 2>&1)" "later: change to ocf:heartbeat"
	in_node "$other" umount "$agents"
	contains "the earlier VM" "$(in_node node1 crm_resource -q -r old)" 'type="VirtualMachine"'
	config=$(in_node node1 crm_resource -r old --get-parameter config)
	contains "a VM with a volume" "$(in_node node1 unshare -m sh -ec "
		mount -t tmpfs none /etc/vrms; mkdir /etc/vrms/storage; touch /etc/vrms/storage/vg.json
		sed 's|</devices>|<disk type=\"block\"><source dev=\"/dev/vg/data\"/><target dev=\"vdz\"/></disk>&|' $config >/etc/vrms/old.xml
		mount --bind /etc/vrms/old.xml $config
		vrms setup --change-over --undo --yes" 2>&1)" "old uses the volume /dev/vg/data"
	in_node node1 vrms setup --change-over --undo --yes
	lacks 'VirtualMachine|maintenance|change-over' configuration
	same "its QEMU" "$pid" "$(qemu_pid old "$host")"
	in_node node1 cibadmin -D -X '<rsc_order id="waits-after"/>'
	for name in waits off; do in_node node1 crm_resource --delete -t primitive -r "$name"; done
	lab vm remove later
	lab vm remove old
}

walk() {
	typed machine rehearsing.md 'for n in'
	typed machine rehearsing.md 'sleep 20'
	wait_until 120 "web1 runs again" is_back
	contains "the fence" "$(in_node node1 vrms failovers)" "second opinion: the heartbeat is silent"
	contains "--yes and tuning" "$(in_node node1 cat /etc/vrms/vrmsd.conf)" "tuning = observe"
	wait_until 120 "web1 has a fail-over list" has_list
	lab power on node2
	online 120
	has_daemon node2
}

undo() {
	in_node node1 vrms setup --yes --beats /srv/moved # The undo has to remove the new path too.
	in_node node1 vrms vm remove web1 --force --yes
	contains "the first undo" "$(in_node node3 vrms setup --undo --yes)" "on node1, node2"
	for node in node1 node2; do
		in_node "$node" vrms setup --undo --yes
		wait_until 30 "vrmsd of $node has ended" has_none "$node"
	done
	{ configuration; host_files; } | diff "$SAN/before" -
	in_node node2 test ! -e /etc/vrms/vrmsd.conf
	typed machine rehearsing.md 'vrms-lab down'
}

conf_of() { in_node "$1" cat /etc/vrms/backup.conf; }
set_up_backups() { in_node "$1" vrms setup --yes --backups /srv/kept; }
retention() {
	local node
	contains "the first host" "$(set_up_backups node1)" "7 daily and 4 weekly"
	truncate -s 1M "$SAN/small.raw"
	in_node node1 vrms-backup take small --image vda=/srv/small.raw
	contains "a host that follows the first point" "$(in_node node2 vrms setup --yes)" "prune = daily"
	for node in node1 node2; do contains "$node" "$(conf_of "$node")" "prune = daily"; done
	echo '# mine' | in_node node3 tee /etc/vrms/backup.conf
	contains "a host with a backup.conf" "$(set_up_backups node3)" "Nothing is pruned by node3"
	in_node node2 rm /etc/vrms/backup.conf
	contains "a host that is installed anew" "$(set_up_backups node2)" "Nothing is pruned by node2"
	in_node node1 vrms backup schedule sync
	for node in node2 node3; do contains "the cluster's policy on $node" "$(conf_of "$node")" "prune = daily"; done
	for node in node1 node2 node3; do in_node "$node" vrms setup --undo --yes; done
	contains "a repository with points" "$(set_up_backups node1)" "Nothing is pruned by node1"
	contains "its second host" "$(set_up_backups node2)" "Nothing is pruned by node2"
	for node in node1 node2; do lacks prune conf_of "$node"; done
	for node in node1 node2; do in_node "$node" vrms setup --undo --yes; done
	in_node node3 test ! -e /etc/vrms/backup.conf
	contains "the administrator's file" "$(in_node node3 cat /etc/vrms/backup.conf.old)" "# mine"
}

# Another writer counts a property up just before each of the first patches of the command.
disturbed() { # PROPERTY PATCHES OPTION...
	mkdir -p "$SAN/disturb"
	echo "$2" >"$SAN/disturb/left"
	install /dev/stdin "$SAN/disturb/cibadmin" <<-'END'
		#!/bin/bash -e
		PATH=${PATH#*:} left=$(cat /srv/disturb/left)
		if [[ $* = *--patch* && -z $CIB_file && $left -gt 0 ]]; then
			echo $((left - 1)) >/srv/disturb/left
			crm_attribute -n "$PROPERTY" --update $(($(crm_attribute -n "$PROPERTY" --query --quiet --default 0) + 1))
		fi </dev/null
		exec cibadmin "$@"
	END
	in_node node1 sh -c "PROPERTY=$1 PATH=/srv/disturb:\$PATH exec vrms setup --yes ${*:3} 2>&1"
}
gives_up() { # as disturbed
	local output
	! output=$(disturbed "$@") || fail "setup has not given up: $output"
	contains "the error" "$output" "the CIB was not changed: somebody has changed"
}
property() { in_node node1 crm_attribute --name "$1" --query --quiet; }
beside_another_writer() {
	local name
	# Setup would have set this property itself, so it now needs other steps.
	gives_up migration-limit 1 --beats /srv/disturbed --backups /srv/copies --plan keep
	in_node node1 cibadmin --create --scope configuration --xml-text '<tags/>' # as vrmsd's first lists would
	disturbed others 2 --beats /srv/disturbed
	same "the answers of the first run" "keep /srv/copies" "$(property vrms-lists) $(property vrms-backups)"
	same "the hosts that are to prune" "node2 node3" "$(property vrms-prune | xargs -n 1 | sort | xargs)"
	gives_up others 3 --undo
	has_daemon node1
	in_node node2 vrms setup --undo --yes
	in_node node1 vrms setup --yes
	exits_with "$NO_SUCH_OBJECT" property vrms-backups
	disturbed others 1 --undo
	same "the other writer's changes" "1 6" "$(property migration-limit) $(property others)"
	for name in migration-limit others; do in_node node1 crm_attribute --name "$name" --delete; done
	{ configuration; host_files; } | diff "$SAN/before" -
}

impossible_repository() {
	! in_node node1 vrms setup --yes --backups /srv/before/copies || fail "setup has made a repository below a file"
	in_node node1 vrms setup --yes
	exits_with "$NO_SUCH_OBJECT" property vrms-backups
	in_node node1 vrms setup --undo --yes
}

take_down
run_case set_up "a plain cluster"
run_case refusals "a setup that is refused changes nothing"
run_case beside_another_writer "setup plans again when the configuration changes, and overwrites nothing"
run_case impossible_repository "a repository that cannot be made does not stop the next run"
run_case retention "only a new repository gets a retention, on all of its hosts"
run_case agent_is_missing "a change-over that fails on one host is taken back"
run_case walk "set up, a VM protected, its host's power cut, the VM back"
run_case undo "after --undo the configuration and the hosts' files are as before"
finish
