#!/bin/bash
# Notifications on three hosts: one message for each power cut, at a mail server and an HTTP receiver.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for jq, and for shells in nodes
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

/usr/bin/python3 -c 'import aiosmtpd' || skip_all "no aiosmtpd (Debian package: python3-aiosmtpd)"

RECEIVER=10.77.0.3 # node3, which is never cut
ASK=node3

state() { echo "$DIR/nodes/$1/var/lib/vrms/notify.json"; } # NODE
mails() { jq -s --arg part "$1" 'map(select(.subject | contains($part))) | length' "$SAN/mail"; }
posts() { jq -s --arg part "$1" 'map(select(.body | contains($part))) | length' "$SAN/http"; }
have_come() { [ "$("$1" "$2")" -ge "$3" ]; } # mails|posts PART COUNT
listed() { in_node node3 vrms notify list --json | jq -e "$1"; }
all_is_sent() { in_node "$1" vrms notify run && listed 'all(.messages[].to[]; .sent_s)'; } # SENDER
down_ms() { in_node node3 vrms failovers --json | jq -e '.failovers[-1].down_ms'; }
is_back() { # NUMBER: of the host and its VM
	wait_until 180 "vm$1 runs on node$1" vm_is "vm$1" "node$1" Started
	in_node node3 crm_resource --wait --timeout 120s
}

set_up() {
	local n
	in_node node3 vrms tune off # With a short token, a pause of the whole machine would be reported as a loss of hosts.
	cp "$(dirname "$0")/../fakes/receivers.py" "$SAN"
	in_node node3 setsid --fork sh -c "exec /srv/receivers.py /srv $RECEIVER </dev/null >/srv/receivers.log 2>&1"
	for n in 1 2; do
		lab vm add "vm$n" --param force_stop=true
		in_node node3 cibadmin --create --scope constraints \
			--xml-text "<rsc_location id='at$n' rsc='vm$n' node='node$n' score='INFINITY'/>"
	done
	wait_until 120 "the receivers listen" test -e "$SAN/listens"
	in_node node2 vrms notify add mail ops@example.org --server "smtp://$RECEIVER:2525"
	in_node node3 vrms notify add webhook "http://$RECEIVER:8080/secret"
	in_node node1 vrms notify test
	same "test mails" "vrms@node1 vrms@node2 vrms@node3" "$(jq -rs 'map(.sender) | sort | join(" ")' "$SAN/mail")"
	is_back 1
	is_back 2
}

power_cut() {
	lab power off node2
	wait_until 180 "a mail has come" have_come mails "node2 lost" 1
	jq -r 'select(.subject | contains("lost")) | .subject, .text' "$SAN/mail" | sed 's/^/# /'
	same "mails with the outcome" 1 "$(mails "node2 lost and fenced; 1 VM ran again after")"
	down_ms >"$DIR/usual_ms"
	in_node node1 vrms notify add heartbeat "http://$RECEIVER:8080/ping"
	lab power on node2
	wait_until 180 "node2 has the target that was added while it was off" grep /ping "$(state node2)"
	is_back 2
	wait_until 120 "all messages are sent" all_is_sent node1
	same "mails and posts" "1 1" "$(mails "node2 lost") $(posts "node2 lost")"
	contains heartbeat "$(cat "$SAN/http")" /ping
}

sender_is_cut_and_receiver_away() {
	touch "$SAN/away"
	lab power off node1
	wait_until 180 "node2 has tried the webhook" listed \
		'.sender == "node2" and any(.messages[].to[]; .error // "" | contains("503"))'
	wait_until 120 "a mail has come" have_come mails "node1 lost and fenced; 1 VM ran again after" 1
	in_node node3 vrms notify list | sed 's/^/# /'
	# The host comes back as a new one would, and it is the sender again.
	rm "$(state node1)"
	lab power on node1
	wait_until 180 "node1 has the targets" grep /secret "$(state node1)"
	is_back 1
	rm "$SAN/away"
	wait_until 120 "all messages are sent" all_is_sent node1
	same "mails and posts of both losses" "1 1 1 1" \
		"$(mails "node1 lost") $(posts "node1 lost") $(mails "node2 lost") $(posts "node2 lost")"
}

# Stops vrmsd's child on node1 while it is connected to the receiver that never answers.
hold_sender() {
	in_node node1 sh -c 'pid=$(ss -Htnp state established "dport = :8081" | sed -n "s/.*pid=\([0-9]*\).*/\1/p")
		[ "$(ps -o comm= -p "$(ps -o ppid= -p "$pid" | tr -d " ")")" = vrmsd ] && kill -STOP "$pid" && echo "$pid"' >"$DIR/sender"
}
receiver_never_answers() {
	local silent
	silent=$(in_node node1 vrms notify add heartbeat "http://$RECEIVER:8081/secret" | grep -om1 'heartbeat-[0-9a-f]*' | uniq)
	wait_until 180 "the sender waits for the receiver" hold_sender
	lacks "$RECEIVER:" in_node node1 ps -eo args
	lab power off node2
	wait_until 180 "the fail-over has ended, and the sender still waits" down_ms_of_node2
	contains "the sender's state" "$(in_node node1 ps -o stat= -p "$(cat "$DIR/sender")")" T
	say "vm2 was down for $(seconds "$(down_ms)"), and for $(seconds "$(cat "$DIR/usual_ms")") with a receiver that answers"
	in_node node1 vrms notify remove "$silent"
	in_node node1 kill -KILL "$(cat "$DIR/sender")"
	wait_until 120 "all messages are sent" all_is_sent node1
	wait_until 120 "a mail has come" have_come mails "node2 lost" 2
	same "mails of the three losses" 3 "$(mails " lost and ")"
}
down_ms_of_node2() {
	in_node node3 vrms failovers --json | jq -e '.failovers | length == 3 and .[-1].down_ms'
}

# The receivers end with node3, so this case reads the messages in the ledger.
has_told() { listed "any(.messages[]; .subject | contains(\"$1\"))"; }
only_unasked_restarts_are_reported() {
	! is_off node2 || lab power on node2
	is_back 2
	in_node node3 vrms vm restart --yes vm1
	in_node node3 crm_resource --restart --resource vm2
	in_node node3 vrms vm stop --yes vm1
	in_node node3 vrms vm start vm1
	wait_until 120 "all messages are sent" all_is_sent node1
	prints_nothing jq -r 'select(.subject | contains("restarted")).text' "$SAN/mail"
	in_node node1 virsh qemu-monitor-command --hmp vm1 watchdog_action reset
	lab vm order vm1 watchdog
	wait_until 120 "the reset is reported" has_told "vm1 failed on node1 and rebooted"
	lab power off node1 node2 node3
	lab power on node1 node2 node3
	wait_until 240 "the power failure is reported" has_told "2 VMs were restarted after a power failure"
}

secrets_stay_in_one_file() {
	prints_nothing files_with '/secret|ops@example' "$DIR"/nodes/*/var/{log,lib/pacemaker} "$DIR"/nodes/*/etc
	same "modes" "600 600 600" "$(stat -c %a "$DIR"/nodes/*/var/lib/vrms/notify.json | xargs)"
}

lab_up --nodes 3 --vrmsd --token 3000
run_case set_up "every host can send"
run_case power_cut "a power cut gives one message with its outcome"
run_case sender_is_cut_and_receiver_away "a message outlives its sender and the absence of its receiver"
run_case receiver_never_answers "a receiver that never answers does not delay a fail-over"
run_case only_unasked_restarts_are_reported "a watchdog's reset and a power failure are reported, and an admin's restart is not"
run_case secrets_stay_in_one_file "no address is in the CIB or in a log"
finish
