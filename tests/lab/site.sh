#!/bin/bash
# The whole site off and on: no fence, no migration, and the same VMs in their order.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for jq, and for shells in nodes
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

REST_LIMIT_S=120
NODES="node1 node2 node3"
EXAMPLE=$(dirname "$0")/../../cli/maintenance/nut.conf.example
RUNNING="app db other"

show() { "$@" | sed 's/^/# /'; }
says() { in_node "$1" vrms "$2" --json | jq -e "$3"; } # NODE COMMAND FILTER
has_problem() { says "$1" status "[.problems[].id] == [\"$2\"]"; } # NODE ID: and no other one
logs() { cat "$DIR"/nodes/*/var/log/pacemaker/pacemaker.log; }
logged() { count_lines "$1" logs; }
last_ms() { logs | grep "$1" | cut -c 1-19 | date -f - +%s%3N | sort -n | tail -n 1; } # PATTERN
fences() { logged 'Requesting fencing'; }
migrations() { logged 'Initiating migrate_to'; }
halts() { grep -c ' halt, asked by' "$DIR/log/powerd.log" || [ $? = 1 ]; }
running() { lab vm list --json | jq -r '[.[] | select(.state != "Stopped").name] | sort | join(" ")'; }
# Pacemaker does not see the guests go off while the hosts are in maintenance.
runs() {
	local node
	[ "$(for node in $NODES; do is_off "$node" || in_node "$node" virsh -q list --name; done | sort | xargs)" = "$1" ]
}
counts_on() { wait_until 60 "$1 still runs" counts "$1" $(($(ticks "$1") + 1)); }
make_deaf() { lab vm order "$1" deaf && counts_on "$1"; } # A guest reads its order once a tick.
device_hosts() { in_node node1 crm_resource --resource fence --locate --quiet; }
lacks_pacemaker() { has_no_process "$1" -x pacemakerd; }

set_up() {
	local name
	# No command of this test may reach the machine's own systemctl.
	in_node node1 sh -c 'grep -q vrms-lab-init "$(command -v systemctl)"'
	lab vm add db
	lab vm add app --deadline 10min
	lab vm add other --deadline 60s
	lab vm add unused --param force_stop=true
	for name in $RUNNING unused; do
		wait_until 120 "$name runs" booted_beyond "$name" 0
	done
	in_node node1 vrms vm stop --yes unused
	in_node node1 vrms vm edit db --ready 10s
	in_node node1 vrms vm edit app --after db
	at_rest
}

# remember, and later check_return [FENCES], enclose one round.
remember() {
	before_fences=$(fences) before_migrations=$(migrations)
	before_app=$(boots app) before_db=$(boots db) before_other=$(boots other)
}
check_return() {
	local lead_ms
	wait_until 240 "app runs again" booted_beyond app "$before_app"
	wait_until 120 "other runs again" booted_beyond other "$before_other"
	at_rest
	same "running VMs" "$RUNNING" "$(running)"
	same "boots" "$((before_app + 1)) $((before_db + 1)) $((before_other + 1))" \
		"$(boots app) $(boots db) $(boots other)"
	lead_ms=$(($(last_ms 'app: boots after\|Result of start operation for app') - $(last_ms 'execution of start operation for db')))
	[ "$lead_ms" -ge 10000 ] || fail "app ran $lead_ms ms after the start of db, which needs 10 s"
	same fences $((before_fences + ${1:-0})) "$(fences)"
	same migrations "$before_migrations" "$(migrations)"
}
all_go_off() { # [NODES]
	local node
	for node in ${1:-$NODES}; do
		wait_until 240 "$node is off" is_off "$node"
	done
}
bring_back() { lab power on "$1" && online 180 && at_rest; } # NODE: a fence leaves it off.
has_no_failovers() {
	says node1 failovers '.failovers == []' ||
		fail "$(in_node node1 vrms failovers; tail -n 80 "$DIR"/nodes/*/var/log/vrms/journal.jsonl)"
}

# Until its next boot, the host has a logind that refuses, and a busctl that notes its arguments.
imitate_systemd() { # NODE
	in_node "$1" sh -ec 'cd /run/vrms-lab/bin; mkdir -p /run/systemd/system
		sed -i "2i [ \"\$*\" != poweroff ] || exit 1" systemctl
		cat >busctl; chmod +x busctl' <<-'END'
		#!/bin/sh
		echo "$*" | sed "s/\b$PPID\b/CALLER/g" >/srv/busctl
	END
}

# The guest of app ignores the power button until this case lets it obey, which holds the site.
off_and_on() {
	local node
	remember
	show in_node node2 vrms site off --dry-run
	contains "without a terminal" "$(in_node node2 vrms site off 2>&1 </dev/null || echo refused)" refused
	make_deaf app
	imitate_systemd node1
	in_node node2 sh -c 'echo $$ >/run/command.pid; exec vrms site off --yes' >"$DIR/killed" &
	wait_until 120 "other is off, and app and db are not" runs "app db"
	in_node node2 sh -c 'kill -KILL "$(cat /run/command.pid)"'
	wait $! || say "the command was killed"
	show in_node node3 vrms status || [ $? -le 2 ]
	wait_until 60 "the status has one problem" has_problem node3 site.off
	counts_on db
	lab vm order app obey
	all_go_off
	contains "the request for a scope" "$(cat "$SAN/busctl")" "vrms-site-off-CALLER.scope fail 1 PIDs au 1 CALLER 0"

	lab power on node3 node1
	wait_until 120 "the status names the host that is awaited" says node1 status \
		'[.problems[].text] == ["the site is coming back, and Pacemaker waits for node2"] and .quorate'
	show in_node node1 vrms status || [ $? -le 2 ]
	lacks_pacemaker node1
	lacks_pacemaker node3
	lab power on node2
	check_return
	has_no_failovers
	same "vrms site on" "The site is on already." "$(in_node node1 vrms site on)"
}

taken_back() {
	local halts rc=0
	halts=$(halts)
	remember
	# An admin's attribute must not keep one host open for migrations.
	in_node node1 crm_attribute --lifetime reboot --node node3 --name standby --update off
	make_deaf app
	in_node node1 vrms site off --yes >"$DIR/output" &
	wait_until 120 "other is off" runs "app db"
	show in_node node3 vrms site on
	wait $! || rc=$?
	show cat "$DIR/output"
	same "exit status of site off" 2 "$rc"
	contains "its output" "$(cat "$DIR/output")" "has taken the command back"
	lab vm order app obey
	wait_until 180 "other runs again" booted_beyond other "$before_other"
	wait_until 180 "app runs again" booted_beyond app "$before_app"
	at_rest
	same "running VMs" "$RUNNING" "$(running)"
	same "boots of db, halts and migrations" "$before_db $halts $before_migrations" "$(boots db) $(halts) $(migrations)"
	prints_nothing find "$DIR"/nodes/*/var/lib/vrms -ignore_readdir_race -name site-off.json
}

# One command runs on each host at once, and a guest never obeys.
host_stays_away() {
	local node
	remember
	make_deaf other
	for node in $NODES; do
		in_node "$node" vrms site off --yes --boot-wait 10s --timeout 15s >"$DIR/output.$node" &
	done
	all_go_off
	wait
	show cat "$DIR/output.node1"
	lab vm order other obey
	lab power on node1 node2
	check_return 1
	bring_back node3
}

# db is to stop after app, which Pacemaker cannot stop on a host that it cannot fence.  The fence
# device starts on another host without a fence, and then counts as running on both.
go_off_without_node3() {
	in_node node1 crm_resource --resource fence --move --node node3 || [ "$(device_hosts)" = node3 ]
	[ "$(vm_node db)" != node3 ] || in_node node1 vrms vm migrate --yes db node1
	[ "$(vm_node app)" = node3 ] || in_node node1 vrms vm migrate --yes app node3
	at_rest
	lab bmc node3 dead
	lab power off node3
	wait_until 120 "node3 is lost" says node1 status 'any(.hosts[]; .state == "lost")'
	in_node node1 crm_resource --resource fence --clear
	has_device_left() { device_hosts | matches 'node[12]'; }
	wait_until 120 "the fence device runs on another host" has_device_left
	show in_node node1 timeout 200 vrms site off --yes
	all_go_off "node1 node2"
	lab bmc node3 alive
}

host_is_dead() {
	go_off_without_node3
	remember
	lab power on node1 node2
	check_return 1
	bring_back node3
}

# The lab's boot does not wait for quorum, so node3 repeats its end with a systemd that is starting.
dead_host_waits_too() {
	go_off_without_node3
	remember
	lab power on node3
	wait_until 120 "node3 runs Pacemaker" in_node node3 cibadmin --query
	in_node node3 pacemakerd --shutdown
	wait_until 120 "node3 has stopped Pacemaker" lacks_pacemaker node3
	in_node node3 sh -ec 'mkdir -p /run/systemd/system
		sed -i "2i [ \"\$*\" != is-system-running ] || { echo starting; exit 1; }" /run/vrms-lab/bin/systemctl
		export PCMK_logfile=/var/log/pacemaker/pacemaker.log
		setsid --fork sh -c "vrms site wait; rmdir /run/systemd/system; exec pacemakerd -f"' </dev/null >/dev/null 2>&1
	lab power on node1
	wait_until 120 "node3 waits for node2" says node3 status \
		'[.problems[].text] == ["the site is coming back, and Pacemaker waits for node2"] and .quorate'
	lacks_pacemaker node1
	lacks_pacemaker node3
	lab power on node2
	check_return
}

# node3 has given up waiting for quorum, and node1 would wait ten minutes for node2.
dead_host_returns_first() {
	go_off_without_node3
	remember
	lab power on node3
	wait_until 120 "node3 runs Pacemaker" in_node node3 cibadmin --query
	lab power on node1
	wait_until 120 "node1 starts Pacemaker" in_node node1 pgrep -x pacemakerd
	wait_until 240 "app runs again" booted_beyond app "$before_app"
	bring_back node2
	same fences $((before_fences + 1)) "$(fences)"
	same "boots of app" $((before_app + 1)) "$(boots app)"
}

# node3 comes back from a reboot while the site goes off.  It seems to keep quorum, as one of two
# hosts would, and its copy of the record gives it no time to wait.  The process that powers node2
# off is killed at its last step.
host_boots_meanwhile() {
	local node asked
	in_node node3 systemctl poweroff
	all_go_off node3
	at_rest
	remember
	make_deaf app
	in_node node2 sh -ec 'sed -i "2i [ \"\$*\" != poweroff ] || ! mkdir /srv/killed || exec kill -KILL \$PPID" /run/vrms-lab/bin/systemctl'
	in_node node1 vrms site off --yes --boot-wait 1s >"$DIR/output" &
	wait_until 120 "other is off" runs "app db"
	in_node node1 timeout 60 vrms site wait # as before a restart of pacemakerd
	lab power on node3
	wait_until 120 "node3 waits" in_node node3 test -e /run/vrms/site-waiting
	contains "site on" "$(in_node node3 vrms site on 2>&1 || echo "status $?")" "run this command on node"
	in_node node3 sh -ec 'cd /run/vrms-lab/bin; echo "#!/bin/sh
		echo >>/srv/asked" >corosync-quorumtool; chmod +x corosync-quorumtool'
	for node in node1 node2; do
		in_node "$node" sed -i 's/"boot_wait_ms":1000/&000/' /var/lib/vrms/site-off.json
	done
	lab vm order app obey
	wait $!
	all_go_off node1
	wait_until 120 "node2 has lost its process" test -d "$SAN/killed"
	in_node node2 flock /run/vrms/site.lock true
	in_node node2 vrms answer site <<<'{"action": "off", "record": {"hosts": []}}'
	all_go_off node2
	asked=$(wc -l <"$SAN/asked")
	has_waited() { [ "$(wc -l <"$SAN/asked")" -gt $((asked + 5)) ]; }
	wait_until 120 "node3 goes on waiting" has_waited
	lacks_pacemaker node3
	in_node node3 rm /run/vrms-lab/bin/corosync-quorumtool
	lab power on node1 node2
	check_return
}

wait_is_ended() {
	remember
	show in_node node1 vrms site off --yes --boot-wait 1h
	all_go_off
	lab power on node1 node3
	wait_until 120 "the hosts wait" says node3 status '.quorate and .problems[0].id == "site.waiting"'
	show in_node node3 vrms site on
	check_return 1
	bring_back node2
}

# No constraint names this VM, so the agent could hide the failure by putting it into maintenance.
migration_is_aborted() {
	local node begun stops source
	for node in $NODES; do
		in_node "$node" nft -f - <<-END
			table inet slow {
				chain in {
					type filter hook input priority 0
					tcp dport 49152-49215 limit rate over 1 kbytes/second burst 16 kbytes drop
				}
			}
		END
	done
	source=$(vm_node other) begun=$(logged 'other: live migration to node')
	stops=$(logged "Result of stop operation for other on $source: ok")
	in_node node1 vrms vm migrate --yes other "$(node_of_others "$source")" &
	has_begun() { [ "$(logged 'other: live migration to node')" -gt "$begun" ]; }
	wait_until 120 "the migration has begun" has_begun
	remember
	show in_node node1 timeout 200 vrms site off --yes
	all_go_off
	same "stops of the VM" $((stops + 1)) "$(logged "Result of stop operation for other on $source: ok")"
	# shellcheck disable=SC2086 # several nodes
	lab power on $NODES
	check_return
}

# The command starts Pacemaker while the site goes off, as an upgrade does.  systemd would run
# "vrms site wait" for that.
roll_command_ends_first() {
	cat >"$SAN/upgrade" <<-'END'
		sed -i '2i [ "$1" != stop ] || { echo "$*" >/srv/cancelled; exit; }' /run/vrms-lab/bin/systemctl
		touch /srv/begun
		until [ -e /srv/go-on ]; do sleep 0.2; done
		vrms site wait && touch /srv/ended
	END
	in_node node1 vrms roll node3 --accept-risk --yes -- sh /srv/upgrade </dev/null >"$DIR/roll" 2>&1 &
	wait_until 300 "the command has begun" test -e "$SAN/begun"
	remember
	contains "the output" "$(in_node node1 vrms site off --yes)" "node3 runs the command of a roll"
	all_go_off "node1 node2"
	wait_until 120 "node3 has stopped Pacemaker" lacks_pacemaker node3
	touch "$SAN/go-on"
	all_go_off node3
	test -e "$SAN/ended"
	same "the start of Pacemaker" "stop --no-block pacemaker.service" "$(cat "$SAN/cancelled")"
	# shellcheck disable=SC2086 # several nodes
	lab power on $NODES
	check_return
	in_node node1 vrms roll --cancel
	in_node node1 vrms undrain node3
	at_rest
}

# Each of the two would wait two minutes for the other.  Their upsmon has set the power-down flag.
two_hosts_have_a_ups() {
	local node
	remember
	for node in node1 node2; do
		in_node "$node" sh -ec 'cp /bin/sleep /run/vrms-lab/bin/upsd; cd /run/vrms-lab/bin
			ln -s /bin/true upsmon
			setsid --fork ./upsd 1h' </dev/null >/dev/null 2>&1
	done
	show in_node node1 vrms site off --yes
	all_go_off node3
	wait_until 100 "node1 is off" is_off node1
	all_go_off
	# shellcheck disable=SC2086 # several nodes
	lab power on $NODES
	check_return
}

# The first and the last host boot 60 s apart in the first round, and at random in the others.
ten_rounds() {
	local round node delay delays
	RANDOM=${VRMS_SEED:-1}
	for round in $(seq 10); do
		remember
		show in_node "node$((RANDOM % 3 + 1))" vrms site off --yes
		all_go_off
		delays=(0 $((RANDOM % 61)) $((round == 1 ? 60 : RANDOM % 61)))
		for node in node$((round % 3 + 1)) node$(((round + 1 + round % 2) % 3 + 1)) node$(((round + 2 - round % 2) % 3 + 1)); do
			delay=${delays[0]} delays=("${delays[@]:1}")
			say "round $round: $node boots after $delay s"
			{ sleep "$delay" && lab power on "$node"; } &
		done
		wait
		check_return
	done
	has_no_failovers
}

# node1 has the UPS's cable.  Each node gets a /etc/nut of its own, with the shipped lines in it.
start_nut() { # NODE primary|secondary
	in_node "$1" sh -ec 'mount -t tmpfs -o mode=755 nut /etc/nut; mkdir -m 700 /run/nut
		echo MODE=netserver >/etc/nut/nut.conf; cat >/etc/nut/upsmon.conf' <<-END
		RUN_AS_USER root
		MONITOR ups@10.77.0.1 1 monitor secret $2
		POWERDOWNFLAG /run/killpower
		$(grep '^SHUTDOWNCMD' "$EXAMPLE")
	END
	if [ "$2" = primary ]; then
		in_node "$1" sh -ec 'cd /etc/nut; cat >ups.conf
			echo "LISTEN 10.77.0.1" >upsd.conf
			printf "[monitor]\npassword = secret\nupsmon primary\n" >upsd.users
			cp /srv/ups.dev .
			/lib/nut/dummy-ups -u root -a ups && /lib/nut/upsd -u root' >>"$DIR/nut.log" 2>&1 <<-END
			[ups]
			driver = dummy-ups
			port = ups.dev
			mode = dummy-loop
			$(grep '^ignorelb\|^override' "$EXAMPLE")
		END
	fi
	in_node "$1" /lib/nut/upsmon </dev/null >>"$DIR/nut.log" 2>&1
}
ups_reports() { printf 'ups.status: %s\nbattery.charge: 90\nbattery.runtime: %s\n' "$@" >"$SAN/ups.dev"; }
ups_changes() { ups_reports "$@" && in_node node1 cp /srv/ups.dev /etc/nut/; }
ups_is() { [ "$(in_node node1 upsc ups@10.77.0.1 ups.status)" = "$1" ]; }
all_monitor() { [ "$(in_node node1 upsc -c ups@10.77.0.1 | wc -l)" = 3 ]; }

has_more_halts() { [ "$(halts)" -gt "$1" ]; }

# The power switch cuts a host off at once, but writes its line only when it has reaped the host's processes.
last_halted() {
	local day time node ms
	sed -n 's/ halt, .*(/ /p' "$DIR/log/powerd.log" | while read -r day time node ms _; do
		echo "$(($(date -d "$day $time" +%s%3N) - ms)) $node"
	done | sort -n | tail -n 1 | cut -d' ' -f2
}

through_nut() {
	local before
	[ -x /lib/nut/dummy-ups ] || skip_all "no NUT (Debian package: nut-server)"
	remember
	before=$(halts)
	ups_reports OL 1200
	start_nut node1 primary
	start_nut node2 secondary
	start_nut node3 secondary
	wait_until 120 "all hosts watch the UPS" all_monitor
	ups_changes OB 900
	wait_until 120 "the UPS is on battery" ups_is OB
	counts_on app
	# The flag is a link to the shared directory, where it outlives the host.
	in_node node1 ln -s /srv/killpower /run/killpower
	ups_changes OB 470
	all_go_off
	test -s "$SAN/killpower"
	wait_until 60 "the power switch has noted all three" has_more_halts $((before + 2))
	show tail -n 3 "$DIR/log/powerd.log"
	same "the last host to go off" node1 "$(last_halted)"
	# shellcheck disable=SC2086 # several nodes
	lab power on $NODES
	check_return
}

recover() { finish; } # The later cases need a cluster that is on.

lab_up --nodes 3 --vrmsd
run_case set_up "app starts after db, and one VM is stopped"
run_case off_and_on "the site goes off without its command, and waits for a slow host"
run_case ten_rounds "ten times off and on, with hosts that boot up to 60 s apart"
run_case taken_back "site on takes site off back"
run_case through_nut "NUT switches the site off before the battery is low, and its own host last"
run_case migration_is_aborted "the site does not wait for a migration"
run_case host_stays_away "a missing host is fenced after the boot wait"
run_case wait_is_ended "site on ends the wait for a missing host"
run_case host_boots_meanwhile "a host that boots while the site goes off does not start it again"
run_case host_is_dead "a dead host that cannot be fenced holds nobody up"
run_case roll_command_ends_first "a host powers off only when the command of a roll has ended"
run_case two_hosts_have_a_ups "hosts that have a UPS each do not wait for each other"
run_case dead_host_waits_too "a host that was dead and boots first waits for a slow host"
run_case dead_host_returns_first "nobody waits while a host that was dead runs Pacemaker"
finish
