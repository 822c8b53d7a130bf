# long-actions-lib.sh - migrations and guest shutdowns that last as long as a test wants.
#
# Source it after lib.sh, in a lab of three nodes.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash

dc_node() { in_node "$ASK" crmadmin --dc_lookup | grep -oE 'node[0-9]+'; }
is_idle() { in_node "$ASK" crmadmin --status "$(dc_node)" | matches S_IDLE; }
other_nodes() { printf '%s\n' node1 node2 node3 | grep -vx "$1" | xargs; } # NODE

put_on() { # NAME NODE: it runs there, and no constraint stays
	if [ "$(vm_node "$1")" != "$2" ]; then
		in_node "$ASK" crm_resource --resource "$1" --move --node "$2" >/dev/null 2>&1
		wait_until 90 "$1 runs on $2" vm_is "$1" "$2" Started
		wait_until 60 "the cluster is idle" is_idle
		in_node "$ASK" crm_resource --resource "$1" --clear >/dev/null
	fi
	wait_until 60 "the cluster is idle" is_idle
}

# The lab's smallest guest needs more than a minute to migrate at this rate.
slow_migrations_to() { # NODE...
	local node
	for node; do
		in_node "$node" nft -f - <<-'END'
			table inet slow {
				chain in {
					type filter hook input priority 0
					tcp dport 49152-49215 limit rate over 6 kbytes/second burst 16 kbytes drop
				}
			}
		END
	done
}
fast_migrations_to() { # NODE...
	local node
	for node; do in_node "$node" nft delete table inet slow; done
}
is_copying() { in_node "$2" virsh domjobinfo "$1" | matches '^Memory remaining'; } # NAME NODE

has_taken_order() { counts "$1" "$(($2 + 2))"; } # NAME TICKS_AT_THE_ORDER
order_guest() { # NAME ORDER
	lab vm order "$1" "$2"
	wait_until 30 "$1 has read the order \"$2\"" has_taken_order "$1" "$(ticks "$1")"
}
# "vrms vm stop" holds the resource, and Pacemaker has cancelled its monitor.
is_shutting_down() { cib_has "//*[@id='vrms-hold-$1']" && is_idle; } # NAME

# wrap_agent NODE: the script on standard input replaces the agent there, which becomes /run/real-agent.
AGENT_PATH=/usr/lib/ocf/resource.d/vrms/VirtualMachine
wrap_agent() {
	{ echo '#!/bin/sh' && cat; } >"$SAN/slow-agent"
	chmod +x "$SAN/slow-agent"
	in_node "$1" sh -ec "[ -e /run/real-agent ] || touch /run/real-agent
		mount --bind $AGENT_PATH /run/real-agent; mount --bind /srv/slow-agent $AGENT_PATH"
}

# hold_migration_result NODE: a migrate_to there creates $SAN/migrated when it is done, and keeps its
# result back until report_migration.
hold_migration_result() {
	wrap_agent "$1" <<'END'
/run/real-agent "$@" || exit
[ "$1" != migrate_to ] || touch /srv/migrated
while [ "$1" = migrate_to ] && [ -e /srv/migrated ]; do sleep 0.1; done
END
}
report_migration() { # NODE
	rm "$SAN/migrated"
	in_node "$1" umount --lazy $AGENT_PATH
}
