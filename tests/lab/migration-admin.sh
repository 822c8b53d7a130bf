#!/bin/bash
# migration-admin.sh - what admins do around migrations restarts no guest and starts no second copy.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"
# shellcheck source=tests/lab/helpers/long-actions-lib.sh
. "$(dirname "$0")/helpers/long-actions-lib.sh"
# shellcheck source=tests/lab/helpers/remote-lib.sh
. "$(dirname "$0")/helpers/remote-lib.sh"

resource() { in_node "$ASK" crm_resource --resource "$@"; }

# The source is not the DC, and both VMs run on it.
begin() {
	ASK=$(dc_node)
	read -r source target <<<"$(other_nodes "$ASK")"
	put_on web "$source"
	put_on db "$source"
	before=$(boots web)
}

expect_undisturbed() { # NODE
	wait_until 120 "Pacemaker has web on $1" vm_is web "$1" Started
	at_rest
	wait_until 30 "the guest counts on" counts web "$(ticks web)"
	same "the boots of web" "$before" "$(boots web)"
	cib_lacks "//*[@id='vrms-migration-web']" || fail "the record of the migration is left"
}

set_up() {
	local vm
	set_silent_intervals 30 node1 node2 node3
	in_node "$ASK" crm_standby --node node4 --update on # Only the last case sends VMs there.
	for vm in web db; do
		lab vm add "$vm"
		wait_until 60 "$vm runs" counts "$vm" 0
	done
}

refresh_after_a_migration() {
	begin
	put_on web "$target"
	cib_lacks "//lrm_resource[@id='web']/*[@operation='migrate_to']" || fail "migrate_to is left in the history"
	resource web --refresh --node "$target"
	expect_undisturbed "$target"
}

killed_agent() {
	begin
	slow_migrations_to "$target"
	resource web --move --node "$target"
	wait_until 60 "web is being copied" is_copying web "$source"
	in_node "$source" pkill -KILL -f ' migrate_to$'
	fast_migrations_to "$target"
	expect_undisturbed "$target"
	resource web --clear
}

# crmsh 4.4.1 sends such a patch when a migration ends between its two queries.  The test sends it by our
# program, because Pacemaker 3 would answer cibadmin with an election that rewrites the history.
end_is_undone() {
	local pending="//lrm_resource[@id='web']/*[@operation='migrate_to'][@op-status='-1']"
	begin
	slow_migrations_to "$target"
	resource web --move --node "$target"
	wait_until 60 "web is being copied" is_copying web "$source"
	resource web --clear
	in_node "$ASK" /usr/libexec/vrms/vm-cib-status --refresh-stale web
	cib_has "$pending" || fail "a running action was taken for stale"
	in_node "$ASK" cibadmin --query >"$SAN/first.xml"
	fast_migrations_to "$target"
	expect_undisturbed "$target"
	in_node "$ASK" cibadmin --query >"$SAN/second.xml"
	in_node "$ASK" sh -c 'crm_diff -u -o /srv/second.xml -n /srv/first.xml | /usr/libexec/vrms/vm-cib-status --patch'
	wait_until 120 "the refresh is logged" in_node "$ASK" grep -q 'web: refreshing the VM, .*: OK' /var/log/pacemaker/pacemaker.log
	wait_until 120 "the migration is no longer pending" cib_lacks "$pending"
	expect_undisturbed "$target"
}

failure_beside_another_copy() {
	begin
	slow_migrations_to "$target" "$ASK"
	in_node "$ASK" crm node standby "$source"
	wait_until 60 "web is being copied" is_copying web "$source"
	wait_until 60 "db is being copied" is_copying db "$source"
	in_node "$source" virsh domjobabort web
	wait_until 60 "the failure is on record" cib_has "//*[@id='vrms-failed-migration-web']"
	in_node "$ASK" crm node online "$source"
	same "the host on which Pacemaker has web" "$source" "$(resource web --locate --quiet)"
	fast_migrations_to "$target" "$ASK"
	expect_undisturbed "$source"
}

shutdown_of_the_source() {
	begin
	put_on db "$ASK"
	slow_migrations_to "$target"
	resource web --move --node "$target"
	wait_until 60 "web is being copied" is_copying web "$source"
	in_node "$source" pkill -TERM -x pacemakerd
	wait_until 60 "$source asks to shut down" cib_has "//nvpair[@name='shutdown'][@value!=0]"
	resource web --clear
	in_node "$ASK" crm configure location elsewhere web inf: "$ASK"
	fast_migrations_to "$target"
	expect_undisturbed "$ASK"
	in_node "$ASK" crm configure delete elsewhere
	lab power off "$source"
	lab power on "$source"
	online 120
}

# source_dies_in_its_stop SCRIPT: the script stands for the stop, and ends at the moment of the power cut.
source_dies_in_its_stop() {
	source=$(dc_node)
	read -r ASK target <<<"$(other_nodes "$source")"
	put_on web "$source"
	before=$(boots web)
	wrap_agent "$source" <<-END
		[ "\$1" = stop ] || exec /run/real-agent "\$@"
		$1
		touch /srv/stopping
		sleep 600
	END
	resource web --move --node "$target"
	wait_until 90 "the stop runs on $source" rm "$SAN/stopping"
	lab power off "$source"
	wait_until 120 "$source is fenced" cib_lacks "//node_state[@uname='$source']/lrm"
	lab power on "$source"
	online 120
	expect_undisturbed "$target"
	resource web --clear
}
source_dies_before_its_stop() { source_dies_in_its_stop :; }
source_dies_after_its_stop() { source_dies_in_its_stop "/run/real-agent stop"; }

virsh_in_maintenance() {
	begin
	resource web --meta --set-parameter maintenance --parameter-value true
	at_rest
	in_node "$source" virsh migrate --live --unsafe web "qemu+tcp://$target/system"
	expect_undisturbed "$target"
	resource web --meta --delete-parameter maintenance
	expect_undisturbed "$target"
}

virsh_without_vrmsd() {
	begin
	in_node "$source" pkill -STOP -x vrmsd
	in_node "$source" virsh migrate --live --unsafe web "qemu+tcp://$target/system"
	expect_undisturbed "$target"
	in_node "$source" pkill -CONT -x vrmsd
	same "the fail count of web" 0 "$(fail_count web "$source")"
}

# The source holds the connection to the target, so that connection moves with the VMs.
standby_towards_a_remote_host() {
	local vm vms=(web db mail dns)
	local -A boots_before
	begin
	in_node "$ASK" crm_attribute --name migration-limit --update 2
	in_node "$ASK" crm_standby --node node4 --update off
	lab vm add mail
	lab vm add dns
	for vm in "${vms[@]}"; do
		wait_until 60 "$vm runs" counts "$vm" 0
		put_on "$vm" "$source"
		boots_before[$vm]=$(boots "$vm")
		in_node "$ASK" cibadmin --create --scope constraints \
			--xml-text "<rsc_location id='to-$vm' rsc='$vm' node='node4' score='50'/>"
	done
	in_node "$ASK" crm configure location holder node4 1000: "$source"
	at_rest
	in_node "$ASK" crm node standby "$source"
	for vm in "${vms[@]}"; do
		wait_until 180 "Pacemaker has $vm on node4" vm_is "$vm" node4 Started
		wait_until 30 "$vm counts on" counts "$vm" "$(ticks "$vm")"
		same "the boots of $vm" "${boots_before[$vm]}" "$(boots "$vm")"
	done
}

lab_up -n 3 --remotes 1 --vrmsd --token 10000
run_case set_up "two VMs run"
run_case refresh_after_a_migration "a refresh restarts no VM that has migrated"
run_case killed_agent "a guest outlives the agent that migrates it"
run_case end_is_undone "Pacemaker finds a VM again after crm has undone the end of its migration"
run_case failure_beside_another_copy "Pacemaker knows a VM's host while another migration delays its probe"
run_case shutdown_of_the_source "a guest outlives the shutdown of its source and a change of its target"
run_case source_dies_before_its_stop "a guest outlives a source that dies right after migrate_from"
run_case source_dies_after_its_stop "a guest outlives a source that dies before it has reported its stop"
run_case virsh_in_maintenance "the cluster follows virsh during a maintenance"
run_case virsh_without_vrmsd "the monitor follows virsh"
run_case standby_towards_a_remote_host "all VMs migrate although their target's connection moves too"
finish
