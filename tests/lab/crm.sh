#!/bin/bash
# crm.sh - types every cell of the table in doc/crm.md, one column in each case, and checks its effect.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/manual-lib.sh
. "$(dirname "$0")/helpers/manual-lib.sh"

REST_LIMIT_S=180
TRACES=/var/lib/heartbeat/trace_ra/VirtualMachine

is_on() { [ "$(host_of web1)" = "$1" ]; }
has_trace() { in_node node2 grep -rq 'monitor ends with 0' "$TRACES"; }
has_booted() { wait_until 120 "the guest has booted" booted_beyond web1 $((expected_boots++)); }
arrives() { wait_until 180 "web1 runs on $1" is_on "$1"; }

# Prints "TASK|COMMANDS" for each cell of a column that is not empty.
cells() { # COLUMN_NUMBER
	sed -n '/^## Commands/,/^## /p' "$TOP/doc/crm.md" | awk -F ' *[|] *' -v column="$1" '
		$(column + 1) ~ /`/ { gsub(/`, then `/, "; "); gsub(/`/, ""); print $2 "|" $(column + 1) }'
}

prepare() { # TASK
	case $1 in
	"migrate it") is_on node1 || in_node node1 vrms vm migrate web1 node1 --yes ;;
	"trace its agent") in_node node2 rm -rf "$TRACES" ;;
	"change its backups") wait_until 60 "vm-watch allows a reload" cib_lacks "//*[@id='web1_last_failure_0']" ;;
	"forget failures")
		in_node node1 attrd_updater --name fail-count-web1#monitor_10000 --update 1
		wait_until 60 "a failure is on record" cib_has "//nvpair[starts-with(@name,'fail-count-web1')]"
		;;
	esac
}

check() { # TASK OUTPUT
	case $1 in
	"show the VMs") matches -E 'web1.*(running|Started).*node[12]' <<<"$2" ;;
	"stop a VM") vm_absent_from web1 node1; vm_absent_from web1 node2 ;;
	"start it" | "restart it") has_booted ;;
	"migrate it") arrives node2; cib_lacks "//rsc_location[@rsc='web1'][not(starts-with(@id,'vrms-plan-'))]" ;;
	"change its backups") contains "the VM" "$(in_node node1 vrms vm show web1)" weekly ;;
	"set its priority") cib_has "//primitive[@id='web1']/*/*[@name='priority'][@value=10]" ;;
	"trace its agent") wait_until 60 "a monitor has left a trace" has_trace ;;
	"end the trace") cib_lacks "//nvpair[@name='trace_ra']" ;;
	"empty a host") arrives node1 ;;
	"use it again") cib_lacks "//nvpair[@name='standby'][@value='on' or @value='true']" ;;
	"pause the cluster") cib_has "//nvpair[@name='maintenance-mode'][@value='true']" ;;
	"resume it") cib_lacks "//nvpair[@name='maintenance-mode'][@value='true']" ;;
	"forget failures") wait_until 60 "it is gone" cib_lacks "//nvpair[starts-with(@name,'fail-count-web1')]" ;;
	"check the configuration") [ "$tool" = vrms ] || lacks 'vrms|web1|unknown' echo "$2" ;;
	"remove a VM") cib_lacks "//configuration//*[@id='web1']"; vm_absent_from web1 node1 ;;
	*) fail "no check for the task '$1'" ;;
	esac
	same "the boots of web1" "$expected_boots" "$(boots web1)"
}

add_vm() {
	loose_vm web1
	expected_boots=0
	in_node node1 vrms vm add /srv/vm/web1.xml --yes --no-agent --balance no --param force_stop=true \
		--param migration_transport=tcp --param migrate_options=--unsafe "$@"
	has_booted
	in_node node1 vrms plan --apply >/dev/null
	at_rest
}

type_column() { # TOOL COLUMN_NUMBER
	local tool=$1 rows row said also
	mapfile -t rows < <(cells "$2")
	[ "${#rows[@]}" -gt 10 ] || fail "the table was not found"
	add_vm --config-folder "/srv/$tool"
	for row in "${rows[@]}"; do
		say "$row"
		prepare "${row%%|*}"
		also=
		[ "${row#*|}" != "vrms doctor" ] || also=2 # A lab has findings.
		said=$(ALSO=$also KEYS=y,y on_terminal node1 "${row#*|}" | as_displayed) || fail "$said"
		at_rest
		check "${row%%|*}" "$said"
	done
}

set_up() {
	mkdir "$SAN"/{vrms,crm,pcs}
	in_node node1 mount -t tmpfs traces /var/lib/heartbeat
	in_node node2 mount -t tmpfs traces /var/lib/heartbeat
	in_node node1 vrms setup --yes --tuning no >/dev/null
	in_node node1 crm_attribute --set-name vrms-options --name vrms-migrate-options --update=--parallel
}

with_vrms() {
	type_column vrms 2
	contains "the journal" "$(in_node node1 vrms events)" "has succeeded: vrms vm migrate web1 node2"
}
with_crm() { type_column crm 3; }
with_pcs() { type_column pcs 4; }

old_attribute_is_replaced() {
	add_vm
	in_node node1 crm_resource --resource web1 --meta --set-parameter vrms-backup --parameter-value hourly
	contains "the VM" "$(in_node node1 vrms vm show web1)" hourly
	in_node node1 vrms vm edit web1 --backup hourly
	at_rest
	cib_lacks "//nvpair[@name='vrms-backup']"
	contains "the VM" "$(in_node node1 vrms vm show web1)" hourly
	same "the boots of web1" 1 "$(boots web1)"
	contains "the trace" "$(in_node "$(host_of web1)" pcs resource debug-monitor web1 --full 2>&1)" "libvirt answers: done"
}

# With a traced start, Pacemaker restarts the VM for any new parameter.
no_setting_restarts_the_vm() {
	in_node node1 crm resource trace web1
	wait_until 120 "the guest has booted again" booted_beyond web1 1
	at_rest
	in_node "$(host_of web1)" sh -c "cat $TRACES/web1.start.*" | matches "start ends with 0"
	in_node node1 vrms vm edit web1 --backup weekly
	at_rest
	cib_has "//nvpair[@name='vrms-backup'][@value='weekly']"
	same "the boots of web1" 2 "$(boots web1)"
}

lab_up --nodes 2 --vrmsd --token 10000
run_case set_up "the cluster is set up"
run_case with_vrms "the column of vrms does what the page says"
run_case with_crm "the column of crm does"
run_case with_pcs "the column of pcs does"
run_case old_attribute_is_replaced "a setting of release 0.3 counts, and becomes a parameter without a restart"
run_case no_setting_restarts_the_vm "a start is traced, and a setting that would restart the VM stays a meta attribute"
finish
