#!/bin/bash
# A remote host works as a ring host does: requests, definitions, dead VMs, volumes, backups and the
# start order.  All of that outlasts the ring host that holds its connection.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for jq
# shellcheck source=tests/lab/helpers/lvm-lib.sh
. "$(dirname "$0")/helpers/lvm-lib.sh"
# shellcheck source=tests/lab/helpers/remote-lib.sh
. "$(dirname "$0")/helpers/remote-lib.sh"

ALL="node1 node2 node3 node4 node5"
on() { in_node "$1" vrms "${@:2}"; } # HOST WORD...
records() { # HOST FILTER: the status is 1 only if the journal was read
	local events
	events=$(journal "$1") || return 2
	jq -se "map(select($2)) | length > 0" <<<"$events"
}
copies() { cat "$DIR"/nodes/node?/etc/vrms/vm/web.xml | grep -c "$1"; } # PATTERN
answering() { on "$1" status --json | jq -r '[.hosts[] | select(has("cpu")) | .name] | join(" ")'; }
all_answer() { [ "$(answering "$1")" = "$ALL" ]; }
is_watched() { # HOST
	journal "$1" | jq -se 'map(select(.vm == "web" and (.state | IN("managed", "operation", "moving", "not managed"))))
		| last.state == "managed"'
}
runs_anew() { [ "$(qemu_pid web "$1")" -ne "$2" ] && runs web; } # HOST PID

set_up() {
	local host
	keep_long_token
	# Debian has crm_node in the package pacemaker, which a real remote host cannot install.
	for host in node4 node5; do
		in_node "$host" mount --bind /dev/null /usr/sbin/crm_node
	done
	make_repository node4 node5
	wait_until 120 "all hosts answer a ring host" all_answer node1
	wait_until 120 "all hosts answer a remote host" all_answer node5
	wait_until 60 "a remote host writes its heartbeat" records node4 '.event == "beats" and .state == "open"'
	ASK=node4 add_vm web --only node4,node5 --prefer node4
	same "copies of the definition" 5 "$(copies '<name>web<')"
	# No monitor operation finds a failure before vrmsd does.
	in_node node1 cibadmin --delete-all --force --xpath '//primitive[@id="web"]//op[@name="monitor"]'
}

kill_vm() { # HOST
	local pid
	at_rest
	wait_until 60 "vrmsd watches the VM" is_watched "$1"
	pid=$(qemu_pid web "$1")
	in_node "$1" kill -KILL "$pid"
	wait_until 120 "the VM runs again" runs_anew "$1" "$pid"
	at_rest
}

counts_once() { [ "$(fail_count web node4)" = 1 ]; }
dead_vm() {
	kill_vm node4
	wait_until 30 "the failure counts once" counts_once
	on node5 vm start web
}

dead_vm_after_a_move() {
	in_node node1 cibadmin --modify --scope resources --xml-text '<primitive id="web"><operations>
		<op id="web-watch" name="monitor" interval="20s" timeout="60s"/></operations></primitive>'
	at_rest
	move_connection node4 "$(node_of_others "$(holder_of node4)")"
	kill_vm node4
	lacks 'call-id="999999999"' in_node node1 cibadmin --query
	in_node node1 cibadmin --delete --xml-text '<op id="web-watch"/>'
	on node5 vm start web
}

wrong_key() {
	in_node node5 sh -c 'cp /etc/vrms/relay.key /run/key && echo >>/etc/vrms/relay.key'
	refused "the same on both hosts" vrms storage deactivate --on node5 /dev/san/none
	in_node node5 sh -c 'cat /run/key >/etc/vrms/relay.key'
	on node1 storage deactivate --on node5 /dev/san/none
}

writers() { files_with 'lvcreate|lvextend|lvremove|addtag' "$DIR"/nodes/*/var/log/vrms/journal.jsonl | grep_or_none -o 'nodes/node.'; }
volumes_and_backups() {
	local disk
	disk=$(disk_of web)
	write_live web 1 1M
	ASK=node4 refused "only a host that runs Corosync" vrms storage add --yes san "${LUN}3"
	on node5 vm edit web --disk vda=256M
	write_live web 2 200M
	on node4 vm migrate --yes web node5
	wait_until 60 "the source lets go" in_node node4 test ! -e "$disk"
	printf '%s\n' 'repository = /srv/backup' '[vm web]' 'full = yearly' >"$SAN/backup.conf"
	on node4 backup schedule run --config /srv/backup.conf
	on node5 backup schedule run --config /srv/backup.conf
	same "hosts that took a backup" '["node5"]' "$(on node4 backup list web --json | jq -c 'map(.host)')"
	on node4 backup restore --disk vda=/dev/san/restored web@1
	ASK=node4 holds /dev/san/restored "1 1M 1M" "2 200M 1M"
	on node4 storage delete --yes /dev/san/restored
	is_freed restored
	lacks 'node[45]' writers
	contains "hosts that have written metadata" "$(writers)" node
	group_is_sound
}

app_is() { on node1 vm list --json | jq -e --arg s "$1" '.vms[] | select(.name == "app").state == $s'; }
start_order() {
	on node4 vm edit web --ready tcp:127.0.0.1:5432 --ready-timeout 1h
	ASK=node4 add_vm app --only node4 --no-start
	on node4 vm edit app --after web
	on node4 vm stop --force web
	on node4 vm start --no-wait web app
	wait_until 120 "app waits for web" app_is waiting
	open_port "$(host_of web)" 5432 app_is running
	on node1 vm stop --force app
	on node1 vm remove --yes app
}

edit_by_hand() {
	in_node node5 sed -i 's,</name>,&<title>by hand</title>,' /etc/vrms/vm/web.xml
	has_spread() { [ "$(copies 'by hand')" = 5 ]; }
	wait_until 120 "all hosts have the edit" has_spread
}

slow_down() { # HOST: until speed_up, no migration from it ends
	in_node "$1" nft 'add table inet slow; add chain inet slow out { type filter hook output priority 0; };
		add rule inet slow out tcp dport 49152-49215 limit rate over 10 kbytes/second drop'
}
speed_up() { in_node "$1" nft delete table inet slow; }
is_migrating() { in_node "$1" virsh domjobinfo web | grep 'Data processed'; } # HOST
other_than() { [ "$1" = node4 ] && echo node5 || echo node4; }                # HOST

failed_migration() {
	local source pid mover
	source=$(host_of web)
	pid=$(qemu_pid web "$source")
	slow_down "$source"
	on "$source" vm migrate --yes web "$(other_than "$source")" &
	mover=$!
	wait_until 120 "the migration has begun" is_migrating "$source"
	contains "the owner of the move" "$(in_node node1 cibadmin --query --scope constraints)" "vrms-move-web-by-$source"
	in_node "$source" virsh domjobabort web
	! wait "$mover" || fail "the command has succeeded"
	speed_up "$source"
	at_rest
	same "the host" "$source" "$(host_of web)"
	same "the process" "$pid" "$(qemu_pid web "$source")"
}

# The agent is paused for the cut, because pacemaker-remoted hangs if its peer dies within a message.
is_quiet() { has_no_process "$1" --runstates R,S,D --exact cibadmin; } # HOST
qemu_boots() { awk '/^-name guest=/ { n++ } /^-incoming/ { n-- } END { print n }' "$DIR"/nodes/*/var/log/libvirt/qemu/"$1".log; }
holder_lost_in_migration() {
	local source target holder agent before
	source=$(host_of web) before=$(qemu_boots web)
	target=$(other_than "$source")
	holder=$(holder_of "$source")
	ASK=$(node_of_others "$holder")
	in_node "$ASK" crm configure location apart "$target" 1000: "$ASK"
	at_rest
	slow_down "$source"
	in_node "$ASK" crm_resource --move --resource web --node "$target"
	wait_until 120 "the migration has begun" is_migrating "$source"
	agent=$(in_node "$source" pgrep --oldest --full 'migrate_to$')
	in_node "$source" kill -STOP "$agent"
	wait_until 60 "no request is under way" is_quiet "$source"
	lab power off "$holder"
	in_node "$source" kill -CONT "$agent"
	speed_up "$source"
	wait_until 120 "the VM has left" vm_absent_from web "$source"
	in_node "$ASK" cibadmin --delete-all --force --xpath "//rsc_location[@id='cli-prefer-web' or @id='vrms-prefer-web' or @id='apart']"
	in_node "$ASK" crm configure location back web 10: "$source"
	in_node "$ASK" crm_resource --resource web --meta --set-parameter resource-stickiness --parameter-value 1000
	has_moved() { [ "$(holder_of "$source")" != "$holder" ] && host_is "$source" online; }
	wait_until 180 "another host holds the connection" has_moved
	at_rest
	say "Pacemaker has the VM on $(host_of web)"
	runs web
	vm_absent_from web "$(other_than "$(host_of web)")" || fail "the VM runs twice"
	same "its boots" "$before" "$(qemu_boots web)"
	lab power on "$holder"
	online 180
}

lost_holder() {
	local host lost pid
	host=$(host_of web)
	pid=$(qemu_pid web "$host")
	lost=$(in_node "$host" jq -r '.[0].name' /run/vrms/hosts.json)
	ASK=$(node_of_others "$lost")
	in_node "$ASK" crm configure location hold "$host" 1000: "$lost"
	at_rest
	same "the holder" "$lost" "$(holder_of "$host")"
	lab power off "$lost"
	has_moved() { [ "$(holder_of "$host")" != "$lost" ] && host_is "$host" online; }
	wait_until 120 "another host holds the connection" has_moved
	at_rest
	same "the QEMU of web" "$pid" "$(qemu_pid web "$host")"
	kill_vm "$host"
	same "hosts that answer" "${ALL/$lost /}" "$(answering "$host")"
	exits_with 1 records "$ASK" ".event == \"displaced\" and .name == \"$host\""
}

lab_up -n 3 --remotes 2 --san lvm --vrmsd
run_case set_up "all hosts answer, and a VM that a remote host adds is defined on all"
run_case dead_vm "a dead VM is reported through the ring"
run_case dead_vm_after_a_move "after a move of the connection, a dead VM is restarted only once"
run_case wrong_key "a host with another key takes no request"
run_case edit_by_hand "an edit on a remote host reaches all hosts"
run_case volumes_and_backups "a volume is grown, migrated, backed up and restored, and only the ring writes metadata"
run_case start_order "a VM waits for the one before it"
run_case failed_migration "a VM keeps running when its migration from a remote host fails"
run_case holder_lost_in_migration "a VM that migrates while its source is disconnected does not run twice"
run_case lost_holder "a remote host outlasts the ring host that holds its connection and gives it its view"
finish
