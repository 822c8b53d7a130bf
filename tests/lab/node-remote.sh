#!/bin/bash
# node-remote.sh - vrms node add --remote migrates a heartbeat area of version 1 while a VM runs.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lab/helpers/remote-lib.sh
. "$(dirname "$0")/helpers/remote-lib.sh"

AREA=/srv/beat/area
vrms_environment=(VRMS_SSH="sh /srv/ssh")
area() { vrms san show "$AREA" --json | jq -c "$1"; } # FILTER
configuration() { in_node node1 cibadmin --query --scope configuration | grep -v last-lrm-refresh; }
findings() { { in_node "$1" vrms doctor --json || [ $? = 2 ]; } | jq -r --arg id "$2" '.findings[] | select(.id | test($id)).text'; } # HOST PATTERN
failed_beats() { # HOST WALL_MS
	in_node "$1" vrms events --json --since "$(($(now_ms) - $2))ms" | jq -c '.. | objects | select(.event == "beats" and .state == "failed")'
}
undisturbed() {
	same "boots of the guest" 1 "$(boots vm1)"
	same "fences" 0 "$(fence_count)"
}

# The lab shares its processors with other tests, so this stand-in for ssh gives the connection longer
# time-outs than the command has given it, before the connection is started.
write_patient_ssh() {
	cat >"$SAN/ssh" <<-'END'
		request=$(cat)
		case $request in *'"start-remote"'*)
			for op in monitor start; do
				cibadmin --modify --scope resources --xml-text "<op id='node3-$op' timeout='20s'/>" || exit
			done ;;
		esac
		printf %s "$request" | vrms-lab node-ssh "$@"
	END
}

set_up() {
	keep_long_token
	write_patient_ssh
	sh "$(dirname "$0")/../../lab/node/fetch-remoted.sh" /var/cache/vrms-lab/remoted
	lab vm add vm1 --on node1 --on node2 --on node3
	wait_until 120 "vm1 runs" vm_is vm1 node1 Started
	refused "a host of the ring" vrms node add --remote node3 --yes
	vrms node remove node3 --yes
	lab reinstall node3
	in_node node1 cibadmin --delete-all --force --xpath '//rsc_location[@rsc="vm1"]'
	same "the version of a new area" 1 "$(area .version)"
}

the_migration_waits_for_every_host() {
	local before
	before=$(configuration)
	pause_heartbeats node2
	refused "node2 writes no heartbeat" vrms node add --remote node3 --yes
	resume_heartbeats
	same "the version" 1 "$(area .version)"
	same "the configuration" "$before" "$(configuration)"
}

a_remote_host_is_added_after_a_failure() {
	local began_ms before remoted
	began_ms=$(now_ms)
	refused "does not have the address" vrms node add --remote node3 --address 192.0.2.1 --yes
	in_node node1 crm_attribute --name enable-acl --update true
	refused "no acl_target lets node3" vrms node add --remote node3 --yes
	in_node node1 crm_attribute --name enable-acl --delete
	before=$(configuration)
	in_node node2 nft 'table ip wall { chain in { type filter hook input priority 0; tcp dport 3122 reject; }; }'
	refused "node3: TCP port 3122 of node2 does not answer" vrms node add --remote node3 --yes
	in_node node2 nft delete table ip wall
	remoted=$(in_node node3 sh -c 'command -v pacemaker-remoted')
	in_node node3 sh -c 'echo "#!/missing" >/run/broken && chmod +x /run/broken'
	in_node node3 mount --bind /run/broken "$remoted"
	refused "were undone: node3: pacemaker-remoted" vrms node add --remote node3 --yes
	in_node node3 umount "$remoted"
	in_node node3 mount --bind /bin/false "$(in_node node3 sh -c 'command -v cibadmin')"
	refused "the changes were undone" vrms node add --remote node3 --yes
	same "the configuration" "$before" "$(configuration)"
	same "remote slots" "[]" "$(area '.slots | map(select(.remote))')"
	in_node node3 umount "$(in_node node3 sh -c 'command -v cibadmin')"
	vrms node add --remote node3 --yes
	# The two failed runs have freed the slots 64 and 65, which are used again only after all others.
	same "the area" '[2,[66,"beating"]]' "$(area '[.version, (.slots[] | select(.remote) | [.slot, .state])]')"
	prints_nothing failed_beats node2 "$began_ms"
	same "the key" "root haclient 640" "$(in_node node2 stat -c '%U %G %a' /etc/pacemaker/authkey)"
	same "the relay key" "root 600" "$(in_node node3 stat -c '%U %a' /etc/vrms/relay.key)"
	vrms vm migrate vm1 node3
	undisturbed
}

the_doctor_works_with_and_on_the_remote_host() {
	local host found
	for host in node1 node3; do
		found=$(findings "$host" '^(remote\.|host\.(unseen|leftover|offline)|ring\.no-vrmsd|fence\.(verdict|uncovered)|san\.beats)')
		same "findings on $host" "" "$found"
	done
	in_node node2 chmod 600 /etc/pacemaker/authkey
	contains "a key that Pacemaker cannot read" "$(findings node1 remote.key)" "node2 cannot be read"
	vrms node add node3 --yes
	prints_nothing findings node1 remote.key
	undisturbed
}

a_reinstalled_remote_host_takes_its_old_place() {
	vrms vm migrate vm1 node1
	lab power off node3
	wait_until 120 "node3 is fenced" host_is node3 offline
	wait_until 120 "Pacemaker has recorded the fence" vrms node remove node3 --dry-run
	lab reinstall node3
	vrms node add node3 --yes
	same "the slots" '[[66,"beating"]]' "$(area '[.slots[] | select(.remote) | [.slot, .state]]')"
	vrms vm migrate vm1 node3
	same "boots of the guest" 1 "$(boots vm1)"
}

the_remote_host_is_removed() {
	local fences
	fences=$(fence_count)
	vrms node remove node3 --yes
	at_rest
	same "fences" "$fences" "$(fence_count)"
	lacks '<node.*node3' in_node node1 cibadmin --query
	lacks node3 configuration
	same "remote slots" "[]" "$(area '.slots | map(select(.remote))')"
	lacks '^(pacemaker-remot|vrmsd)$' in_node node3 ps -e -o comm=
	same "boots of the guest" 1 "$(boots vm1)"
}

a_dead_remote_host_is_removed() {
	vrms node add --remote node3 --yes
	vrms drain node3 --stay-connected
	same "boots of the guest" 1 "$(boots vm1)"
	lab power off node3
	wait_until 120 "node3 is fenced" vrms node remove node3 --dry-run
	vrms node remove node3 --yes
	at_rest
	lacks '[Rr]emote.*node3' in_node node1 crm_mon -1
	lacks node3 configuration
	same "remote slots" "[]" "$(area '.slots | map(select(.remote))')"
	same "boots of the guest" 1 "$(boots vm1)"
}

lab_up -n 3 --vrmsd
run_case set_up "a VM runs on a ring of two, beside a blank host"
run_case the_migration_waits_for_every_host "the area keeps version 1 while a host does not show that it reads version 2"
run_case a_remote_host_is_added_after_a_failure "the area is migrated and a remote host is added, by a third run after two failures"
run_case the_doctor_works_with_and_on_the_remote_host "the doctor works with and on the remote host"
run_case a_reinstalled_remote_host_takes_its_old_place "a dead remote host is replaced"
run_case the_remote_host_is_removed "the remote host is removed, and nothing is left of it"
run_case a_dead_remote_host_is_removed "a dead remote host is removed"
finish
