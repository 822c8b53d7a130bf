#!/bin/bash
# The start order in a cluster of five: a guest runs only when the port of the VM before it answers,
# after a fail-over and after a power failure, and its wait holds up no other fail-over.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for jq
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

REST_LIMIT_S=90
PORT=5432
NODES="node1 node2 node3 node4 node5"

vm() { in_node node1 vrms vm "$@"; }
show() { "$@" | sed 's/^/# /'; }
says() { in_node node1 vrms "$1" --json | jq -e "$2"; } # COMMAND FILTER
app_waits() { says status '.vms[] | select(.name == "app") | .state == "waiting" and .waits_for == ["db"]'; }
has_waiter() { in_node "$(vm_node "$1")" pgrep -f "vm-wait $1\$"; }
lacks_waiter() { has_no_process "$(vm_node "$1")" -f "vm-wait $1\$"; }
# The lab's guests have no network, so the port of db is opened on the loopback of its host.
db_answers() {
	open_port "$(vm_node db)" "$PORT" booted_beyond app "$1"
}

set_up() {
	lab vm add db --param force_stop=true
	lab vm add app
	lab vm add other --param force_stop=true
	for pair in db:node5 app:node5 other:node4; do
		wait_until 90 "${pair%:*} runs" booted_beyond "${pair%:*}" 0
		at_rest
		[ "$(vm_node "${pair%:*}")" = "${pair#*:}" ] || vm migrate --yes "${pair%:*}" "${pair#*:}"
	done
	before=$(boots db)/$(boots app)
	contains edit "$(vm edit db --ready "tcp:127.0.0.1:$PORT" --ready-timeout 1h)" "fails on node5"
	# The edit replaces this list of release 0.3 by a constraint.
	in_node node1 crm_resource --resource app --set-parameter after --parameter-value db
	at_rest
	vm edit app --after db
	same "findings" vm.not-ready "$(in_node node1 vrms doctor --json | jq -r '.findings[].id | select(test("not-ready|start-list"))')"
	at_rest
	same "boots after the edits" "$before" "$(boots db)/$(boots app)"
}

fail_over() {
	local app other
	app=$(boots app) other=$(boots other)
	# Only node4 and node5 are cut, so neither db nor app may go there.
	in_node node1 cibadmin --create --scope constraints --xml-text \
		'<rsc_location id="away" rsc-pattern="^(db|app)$" node="node4" score="-INFINITY"/>'
	at_rest
	lab power off node5
	wait_until 120 "app waits for db" app_waits
	at_rest
	lab power off node4
	wait_until 120 "the VM of another host runs again" booted_beyond other "$other"
	wait_until 60 "failovers says for whom app waits" says failovers \
		'[.failovers[].vms[] | select(.name == "app").waits_for] == [["db"]]'
	says failovers '.failovers[-1] | .host == "node4" and .waited_for == null'
	show in_node node1 vrms status
	show vm list
	show vm show app
	same "boots of app while db does not answer" "$app" "$(boots app)"

	db_answers "$app"
	wait_until 60 "failovers counts app as down until then" says failovers \
		'[.failovers[].vms[] | {(.name): .}] | add | .app.waited_for == ["db"] and .app.down_ms > .other.down_ms'
	show in_node node1 vrms failovers
	in_node node1 cibadmin --delete --xml-text '<rsc_location id="away"/>'
}

db_fails_alone() {
	local app db
	app=$(boots app) db=$(boots db)
	in_node "$(vm_node db)" virsh -q destroy db
	wait_until 90 "db runs again" booted_beyond db "$db"
	at_rest
	same "boots of app" "$app" "$(boots app)"
	says status '.vms[] | select(.name == "app").state == "running"'
}

# db still boots from the case before.
waiting_vm_is_handled() {
	local app db_host waiter
	app=$(boots app) db_host=$(vm_node db)
	contains restart "$(vm restart --force --yes app)" "app waits for db"
	vm stop --yes app
	contains start "$(vm start --yes app)" "app is waiting on"
	vm migrate --yes app "$(node_of_others "$(vm_node app)")"
	vm migrate --yes db "$(node_of_others "$db_host")"
	at_rest
	give_to_qemu "$SAN/disk/app.raw" # A guest that has migrated while it was paused opens its disk when it resumes.
	vm snapshot --repository "$(points)" app
	waiter=$(has_waiter app)
	in_node "$(vm_node app)" kill -KILL "$waiter"
	wait_until 60 "a monitor replaces the waiter" has_other_waiter "$waiter"
	app_waits
	same "boots of app" "$app" "$(boots app)"
	db_answers "$app"
	wait_until 60 "the waiter of app has ended" lacks_waiter app
}
has_other_waiter() { has_waiter app && [ "$(has_waiter app)" != "$1" ]; }
points() { in_node node1 vrms-backup init --repository /srv/points >/dev/null && echo /srv/points; }

# db may run only on node4, which comes back last.
power_failure() {
	local app node
	app=$(boots app)
	vm edit db --ready 2s
	in_node node1 cibadmin --create --scope constraints --xml-text '<rsc_location id="late" rsc="db">
		<rule id="late-rule" score="-INFINITY">
		<expression id="late-host" attribute="#uname" operation="ne" value="node4"/></rule></rsc_location>'
	at_rest
	for node in $NODES; do lab power off "$node"; done
	for node in node1 node2 node3; do lab power on "$node" & done
	wait
	wait_until 180 "app waits for db, which has no host yet" app_waits
	same "boots of app" "$app" "$(boots app)"
	lab power on node4
	wait_until 180 "app's guest runs" booted_beyond app "$app"
	vm_is db node4 Started
}

# A new parameter would restart a VM whose start was traced.
renamed_and_traced() {
	local db
	vm stop --force --yes db app
	in_node node1 crm configure rename db postgres
	in_node node1 crm configure rename app shop
	in_node node1 crm resource trace postgres start
	db=$(boots db)
	vm start postgres shop
	wait_until 90 "db boots" booted_beyond db "$db"
	at_rest
	vm edit postgres --ready 30min
	at_rest
	same "boots of db" $((db + 1)) "$(boots db)"
	same "the overriding test" 30min "$(in_node node1 crm_resource --resource postgres --meta --get-parameter vrms-ready)"
	vm restart --force --yes shop postgres
	sleep 5 # The former test would pass meanwhile.
	app_waits
	vm edit shop --after ''
	wait_until 60 "app runs without the order" says status '.vms[] | select(.name == "app").state == "running"'
}

lab_up --nodes 5 --vrmsd
run_case set_up "the order is set while the VMs run"
run_case fail_over "app runs only after db's port answers, and another fail-over does not wait"
run_case db_fails_alone "app runs on when db fails"
run_case waiting_vm_is_handled "a guest goes on waiting through a stop, migrations, a snapshot and the death of its waiter"
run_case power_failure "after a power failure app waits until db has a host and is ready"
run_case renamed_and_traced "the order outlasts renames and holds in a restart, and an edit restarts no traced VM"
finish
