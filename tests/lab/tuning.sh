#!/bin/bash
# tuning.sh - one token for the whole cluster, and the admin's one back whenever the tuner goes.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

NODES="node1 node2 node3"
CONFIGURED=3650 # 3000 + 650 * (3 - 2)

cmap() { in_node "$1" corosync-cmapctl -g "$2" 2>/dev/null | sed 's/.*= //'; } # NODE KEY
token() { cmap "$1" runtime.config.totem.token; }
tokens() { local node; for node in $NODES; do token "$node"; done | sort -u | tr '\n' ' '; }
are_configured() { [ "$(tokens)" = "$CONFIGURED " ]; }
are_short() {
	local all
	all=$(tokens)
	[ "$(printf '%s' "$all" | wc -w)" = 1 ] && [ "$all" -lt "$CONFIGURED" ]
}
have_configured() { # NODES...
	local node
	for node; do [ "$(token "$node")" = "$CONFIGURED" ] || return 1; done
}
is_attached() { in_node "$1" vrms status --json | jq -e '.attached and .quorate'; }
vrmsd_pid() { in_node "$1" pgrep -x -o vrmsd; }
has_no_vrmsd() { has_no_process "$1" -x vrmsd; }
answers() { in_node "$1" vrms tune status; }
start_vrmsd() { # NODE; a case's end kills what it has left behind, so it waits for the daemon
	in_node "$1" sh -c 'setsid vrmsd -c /etc/corosync/vrmsd.conf </dev/null >/dev/null 2>&1 &'
	wait_until 30 "vrmsd of $1 answers" answers "$1"
}

becomes_short() { wait_until 240 "the token is shorter than configured, and the same everywhere" are_short; say "token $(tokens)ms"; }
becomes_configured() { wait_until 60 "the configured token is in force everywhere" are_configured; }
keys_are_the_admins() { # NODE: as in corosync.conf, where neither is set
	lacks '^(totem\.token|totem\.token_coefficient|vrms\.totem\.configured) ' in_node "$1" corosync-cmapctl
}

chosen() {
	becomes_short
	in_node node1 vrms tune status | sed 's/^/# /'
}
off_and_on() {
	in_node node2 vrms tune off
	becomes_configured
	keys_are_the_admins node1
	in_node node2 vrms tune yes
	becomes_short
}
token_is() { [ "$(tokens)" = "$1 " ]; }
is_below_load() { are_short && [ "$(token node1)" -lt 3500 ]; }
# libvirt's own test driver has a VM "test" that runs, and whose backup fails at once.
back_up() { # REPOSITORY
	printf '%s\n' "repository = $1" 'connect = test:///default' '[vm test]' 'full = daily' >"$SAN/backup.conf"
	in_node node1 vrms-backup init --repository "$1"
	contains "the backup" "$(in_node node1 vrms-backup schedule run --config /srv/backup.conf 2>&1)" "backup of 'test'"
}
short_backup() {
	in_node node1 sed -i.before -e '1i token_load_floor = 3500ms' -e '/^token_load_floor/d' /etc/corosync/vrmsd.conf
	in_node node1 kill -HUP "$(vrmsd_pid node1)"
	wait_until 240 "the token is shorter than under load" is_below_load
	back_up /srv/first
	token_is 3500 || fail "the backup has not lengthened the token: $(tokens)"
	wait_until 60 "the token is short again" is_below_load
	in_node node1 vrms announce 10min admin
	back_up /srv/second
	sleep 25 # longer than shorten_after
	token_is 3500 || fail "the backup has ended the admin's announcement: $(tokens)"
	in_node node1 vrms announce 0 admin
	in_node node1 mv /etc/corosync/vrmsd.conf{.before,}
	in_node node1 kill -HUP "$(vrmsd_pid node1)"
}
pings_are_long() {
	local node
	for node in $NODES; do
		[ "$(cmap "$node" runtime.config.totem.interface.0.knet_ping_timeout)" -ge $((CONFIGURED / 2)) ] || return 1
	done
}
reloaded() {
	in_node node2 corosync-cfgtool -R
	sleep 1 # every corosync reloads by itself
	wait_until 60 "knet's time-outs are those of the configured token" pings_are_long
	becomes_short
}
leaving() {
	in_node node3 pkill -TERM -o -x vrmsd
	wait_until 30 "vrmsd of node3 is gone" has_no_vrmsd node3
	same "node3's token when its vrmsd has gone" "$CONFIGURED" "$(token node3)"
	keys_are_the_admins node3
	becomes_configured # two of three would be glad of less
	sleep 5
	are_configured || fail "a node without vrmsd, and tokens $(tokens)"
	start_vrmsd node3
	becomes_short
}
crashing() {
	in_node node3 pkill -KILL -o -x vrmsd
	becomes_configured
	wait_until 30 "the guardian of node3 is gone" has_no_vrmsd node3
	keys_are_the_admins node3
	start_vrmsd node3
	becomes_short
}
are_without_quorum() {
	local node
	for node in $NODES; do
		jq -e '.quorate | not' <<<"$(in_node "$node" vrms status --json)" || return # it ends with 2
	done
}
are_together() { in_node node1 vrms status --json | jq -e '.quorate and (.members | map(select(.token_ms)) | length == 3)'; }
# A partition so long that the configured token had noticed it too is no false alarm: the short one
# comes back.
without_quorum() {
	local node
	becomes_short
	lab partition node1 / node2 / node3
	wait_until 60 "each is without quorum" are_without_quorum
	wait_until 60 "each alone: the configured token" have_configured node1 node2 node3
	for node in $NODES; do
		keys_are_the_admins "$node"
	done
	sleep $((2 * CONFIGURED / 1000 + 1))
	lab heal
	wait_until 60 "together again" are_together
	becomes_short
}
admins_word() {
	in_node node3 pkill -STOP -o -x vrmsd
	in_node node3 corosync-cmapctl -s totem.token u32 5000
	in_node node3 pkill -KILL -o -x vrmsd
	wait_until 30 "the guardian of node3 is gone" has_no_vrmsd node3
	same "the token" "totem.token (u32) = 5000" "$(in_node node3 corosync-cmapctl -g totem.token)"
}
has_no_corosync() { has_no_process "$1" -x corosync; }
restarted_corosync() {
	local pid
	pid=$(vrmsd_pid node3)
	in_node node3 timeout 60 pacemakerd --shutdown >/dev/null 2>&1 || in_node node3 pkill -TERM -x pacemakerd
	wait_until 60 "pacemaker of node3 is down" has_no_pacemaker node3
	in_node node3 corosync-cfgtool -H
	wait_until 30 "corosync of node3 is down" has_no_corosync node3
	in_node node3 corosync
	wait_until 60 "vrmsd is connected again" is_attached node3
	same "vrmsd's process" "$pid" "$(vrmsd_pid node3)"
	start_pacemaker node3
	becomes_short
}
start_pacemaker() {
	in_node "$1" sh -c 'PCMK_logfile=/var/log/pacemaker/pacemaker.log PCMK_logfacility=none \
		setsid pacemakerd -f </dev/null >/dev/null 2>&1 &'
}
has_no_pacemaker() { has_no_process "$1" -x pacemakerd; }
diagnose() { # why a token is what it is
	local node
	for node in $NODES; do
		echo "# --- $node"
		in_node "$node" vrms tune status 2>&1 | sed 's/^/# /'
		in_node "$node" vrms events --since 5min 2>&1 | grep -v ' need ' | tail -n 15 | sed 's/^/# /'
	done
}
recover() {
	local node
	lab heal >/dev/null 2>&1 || :
	for node in $NODES; do
		! is_off "$node" || lab power on "$node"
	done
	for node in $NODES; do
		! has_no_pacemaker "$node" || start_pacemaker "$node"
	done
	online 90
	for node in $NODES; do
		! has_no_vrmsd "$node" || start_vrmsd "$node"
	done
}

# What is tested is who sets which token and when, not how short it may be: with budgets like these
# a machine that others load allows one that is shorter than configured, too.
set_up() {
	local node
	for node in $NODES; do
		in_node "$node" sed -i 's/^\(false_loss_[a-z_]*\) *=.*/\1 = 1min/; s/^\(disturbance_every\) *=.*/\1 = 10s/' \
			/etc/corosync/vrmsd.conf
		in_node "$node" pkill -TERM -o -x vrmsd
		wait_until 30 "vrmsd of $node is gone" has_no_vrmsd "$node"
		start_vrmsd "$node"
	done
}

lab_up -n 3 --vrmsd
run_case set_up "vrmsd starts with budgets of its own"
run_case chosen "three daemons agree on a shorter token"
run_case off_and_on "switched off on one node, the cluster has the configured token"
run_case short_backup "a backup lengthens the token only while it lasts"
run_case reloaded "a reload under a short token leaves knet its time-outs"
run_case leaving "a daemon that leaves, and a node without one"
run_case crashing "a daemon that is killed: its guardian puts the token back"
run_case restarted_corosync "corosync is restarted under vrmsd"
run_case without_quorum "without quorum every node has the configured token"
run_case admins_word "a token that the admin has set outlives a daemon that never saw it"
finish
