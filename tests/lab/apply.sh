#!/bin/bash
# Definitions that come from a file pass the checks of "vrms vm edit", by "vrms vm apply" and by hand.  A VM gets another name.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # These lines are for jq and for other shells.
# shellcheck source=tests/lab/helpers/manual-lib.sh
. "$(dirname "$0")/helpers/manual-lib.sh"

REST_LIMIT_S=180
LAB_PARAMS=(--param migration_transport=tcp --param migrate_options=--unsafe --param force_stop=true)
KEPT=/etc/vrms/vm

# The template leaves open whatever it can.
write_template() { # NAME
	lab vm add "$1" --files-only
	cat >"$SAN/git/$1.xml" <<-END
		<domain type='qemu'><name>$1</name><genid/><memory unit='MiB'>32</memory><os><type arch='x86_64' machine='pc'>hvm</type></os>
		<features><acpi/></features><devices>
		<disk type='file'><driver name='qemu' type='raw' cache='none'/><source file='/srv/disk/$1.raw'/><target dev='vda' bus='virtio'/></disk>
		<interface type='bridge'><source bridge='guests'/><model type='virtio'/></interface>
		</devices></domain>
	END
}
changes() { same "\"changed\" of ${*:2}" "$1" "$(vrms "${@:2}" --json | tee "$DIR/json" | jq .changed)"; } # true|false WORD...
defined() { xmllint --xpath "string($2)" "$DIR/nodes/${3:-node1}$KEPT/$1.xml"; } # VM XPATH [HOST]
identity() { defined "$1" 'concat(//uuid, //genid, //interface[source/@bridge="guests"]/mac/@address, //@machine)' node2; }
constraints() { in_node "$ASK" cibadmin --query --scope constraints | xmllint --xpath '//constraints/*/@id' - | grep -v 'vrms-plan\|vrms-setup' | cut -d'"' -f2 | sort | xargs; }
by_hand() { sed "$2" "$SAN/git/$1.xml" | in_node node1 sh -c 'cat >/tmp/new && install -m 600 /tmp/new "$0"' "$KEPT/$1.xml"; } # VM SED
status_has() { vrms_report status --json | jq -r '.problems[].text' | matches "$1"; }

set_up() {
	mkdir "$SAN/git" "$SAN/new"
	ln -s /srv/git "$DIR/nodes/node1/root/vms"
	write_template db1
	write_template web1
	for host in node1 node2 node3; do
		in_node "$host" vrms setup --yes --beats /srv/beats --plan keep --backups /srv/backup --tuning no >/dev/null
	done
	changes true vm apply /srv/git/{db1,web1}.xml --yes --dry-run
	prints_nothing find "$DIR/nodes/node1/etc/vrms" -name '*.xml'
	changes true vm apply /srv/git/{db1,web1}.xml --yes "${LAB_PARAMS[@]}"
}

a_second_run_changes_nothing() {
	local options=(--backup daily --after db1 --apart db1 --only 'node1,node2,node3' --prefer node2 --priority 5 --yes) before
	typed node1 definitions.md 'vrms vm apply vms/*.xml'
	changes true vm apply /srv/git/web1.xml "${options[@]}"
	vrms plan --apply >/dev/null
	at_rest
	before=$(configuration; defined web1 /)
	changes false vm apply /srv/git/web1.xml "${options[@]}" --dry-run
	changes false vm apply /srv/git/web1.xml "${options[@]}"
	changes false vm apply /srv/git/{db1,web1}.xml "${LAB_PARAMS[@]}"
	changes false vm edit web1 --priority 5
	contains "the answer" "$(jq -r '.results[0]' "$DIR/json")" "is unchanged"
	changes false vm start web1
	changes false vm migrate web1 "$(host_of web1)"
	changes false undrain node3
	changes false setup --yes
	same "the configuration" "$before" "$(configuration; defined web1 /)"
	changes true vm stop web1
	changes false vm stop web1
	changes false vm apply /srv/git/web1.xml
	changes true vm start web1
	changes true vm backup web1
	same "a command that only looks" null "$(vrms vm show web1 --json | jq .changed)"
}

repeats_settle() {
	local round
	for round in true false; do
		changes "$round" vm apply /srv/git/db1.xml --yes --priority 10
		changes "$round" vm apply /srv/git/web1.xml --yes --priority 20 --after db1
		changes "$round" vm edit web1 --yes --disk vda=16M
		changes "$round" vm pause web1
	done
	vrms vm resume web1
	in_node node1 crm_resource --resource web1 --meta --set-parameter vrms-backup --parameter-value hourly
	changes false vm apply /srv/git/web1.xml --backup hourly
	vrms vm edit web1 --yes --backup daily
}

a_start_after_failures_is_a_change() {
	local host
	vrms vm stop web1
	for host in node1 node2 node3; do
		in_node node1 crm_attribute --node "$host" --lifetime reboot --name 'fail-count-web1#start_0' --update INFINITY
	done
	in_node node1 crm_resource --resource web1 --meta --set-parameter target-role --parameter-value Started
	changes true vm start web1
}

empty_values_clear() {
	vrms vm edit web1 --yes --apart db1 --only node1,node2 --prefer '' --after ''
	same "the constraints" "vrms-only-web1 vrms-with-web1--db1" "$(constraints)"
	changes true vm edit web1 --yes --apart '' --only ''
	changes false vm edit web1 --yes --apart '' --only ''
	lacks "vrms-(only|with)-" configuration
}

a_change_keeps_the_identity() {
	local before
	before=$(identity web1)
	sed -i "s|>32<|>48<|; s|<interface |<interface type='user'><model type='virtio'/></interface>&|" "$SAN/git/web1.xml"
	vrms vm apply /srv/git/web1.xml --dry-run | tee "$DIR/said" | matches "^# +.*<memory unit='MiB'>48"
	same "the memory after the dry run" 32 "$(defined web1 //memory)"
	changes true vm apply /srv/git/web1.xml --yes
	changes false vm apply /srv/git/web1.xml
	same "the identity" "$before" "$(identity web1)"
	same "the memory and the added devices" "48 2" "$(defined web1 'concat(//memory, " ", count(//watchdog | //channel))' node3)"
	same "the utilization" 48 "$(in_node node1 crm_resource --resource web1 --utilization --get-parameter hv_memory)"
	changes true vm apply /srv/git/web1.xml --no-watchdog
	changes false vm apply /srv/git/web1.xml
	same "the watchdog" 0 "$(defined web1 'count(//watchdog)')"
	sed "s|<interface type='user'|<controller type='scsi' model='virtio-scsi'/>&|" "$SAN/git/web1.xml" >"$SAN/scsi.xml"
	changes true vm apply /srv/scsi.xml
	changes true vm apply /srv/git/web1.xml
	same "a controller that the file no longer has" 0 "$(defined web1 'count(//controller[@type="scsi"])')"
	sed -i "s|>48<|>32<|; s|<interface type='user'><model type='virtio'/></interface>||" "$SAN/git/web1.xml"
}

macs_of() { xmllint --xpath "//interface[$2]/mac/@address" "$DIR/nodes/node1$KEPT/$1.xml"; } # VM CONDITION
cards_on_one_bridge_keep_their_addresses() {
	local card="<interface type='bridge'><source bridge='guests'/><model type='e1000'/></interface>" before
	write_template cards
	sed -i "s|</devices>|$card\n&|" "$SAN/git/cards.xml"
	vrms vm apply /srv/git/cards.xml --yes --no-start
	before=$(macs_of cards 'model/@type="e1000"')
	sed "s/type='virtio'/type='e1000'/" "$SAN/git/cards.xml" >"$SAN/alike.xml"
	vrms vm apply /srv/alike.xml --yes
	same "the address of the unchanged card" "$before" "$(macs_of cards 2)"
	vrms vm apply /srv/git/cards.xml --yes
	sed -i "/<model type='virtio'/d" "$SAN/git/cards.xml"
	vrms vm apply /srv/git/cards.xml --yes
	same "the address of the remaining card" "$before" "$(macs_of cards 'true()')"
	vrms vm remove cards --yes
}

# Runs "vrms vm WORD..." twice at once, with twin1 and twin2 in place of TWIN.
only_one_twin_is_added() {
	local name added=0
	local -A jobs
	for name in twin1 twin2; do
		vrms vm "${@//TWIN/$name}" --yes --no-start &
		jobs[$name]=$!
	done
	for name in twin1 twin2; do
		! wait "${jobs[$name]}" || added=$((added + 1))
	done
	same "the VMs that have got the one disk" 1 "$added"
	vrms vm remove "$(vrms vm list --json | jq -r '.vms[].name' | grep ^twin)" --yes
}
new_vms_pass_the_same_checks() {
	write_template twin1
	sed 's|<genid/>|&<vcpus>4</vcpus>|' "$SAN/git/twin1.xml" >"$SAN/wrong.xml"
	refused schema vrms vm apply /srv/wrong.xml --yes
	vrms vm add /srv/wrong.xml --yes --dry-run 2>&1 | matches schema
	sed 's|<name>twin1|<name>twin2|' "$SAN/git/twin1.xml" >"$SAN/git/twin2.xml"
	only_one_twin_is_added apply /srv/git/TWIN.xml
	only_one_twin_is_added add TWIN --memory 32M --virt-type qemu --disk /srv/disk/twin1.raw
}

wrong_files_are_refused() {
	local change before
	before=$(<"$DIR/nodes/node2$KEPT/db1.xml")
	for change in "s/bus='virtio'/bus='virtoi'/|virtoi" "/<disk/d|would lose /srv/disk/db1.raw" "s/'guests'/'br9'/|br9" \
		"s/type='virtio'/type='virtoi'/|model 'virtoi'" "s/'raw'/'qcow2'/|another format" "s/<target/<readonly\/>&/|no longer write" \
		"s/<features>/<feautres\/>&/|schema" "s/<genid/<uuid>11111111-1111-4111-8111-111111111111<\/uuid>&/|UUID" \
		"s/<\/devices>/<disk type='file'><driver type='raw'\/><source file='\/srv\/disk\/web1.raw'\/><target dev='vdb'\/><\/disk>&/|web1"; do
		sed "${change%|*}" "$SAN/git/db1.xml" >"$SAN/wrong.xml"
		refused "${change#*|}" vrms vm apply /srv/wrong.xml --yes
		by_hand db1 "${change%|*}"
		refused "${change#*|}" vrms vm sync db1
		cmp "$SAN/wrong.xml" "$DIR/nodes/node1$KEPT/db1.conflict-refused"
		same "the definition" "$before$before" "$(<"$DIR/nodes/node1$KEPT/db1.xml")$(<"$DIR/nodes/node2$KEPT/db1.xml")"
	done
	refused "describes the VM db1 too" vrms vm apply /srv/git/db1.xml /srv/git/db1.xml
	by_hand db1 's|</domain>||'
	refused "has its last version again" vrms vm sync db1
	same "the definition" "$before" "$(<"$DIR/nodes/node1$KEPT/db1.xml")"
	wait_until 60 "the status reports the edit" status_has "db1.conflict-refused has failed its checks"
}

has_title() { [ "$(defined db1 //title node3)" = "$1" ]; }
an_edit_by_hand_keeps_the_identity() {
	local before
	before=$(identity db1)
	by_hand db1 's|<genid/>|&<title>by hand</title>|'
	wait_until 60 "vrmsd has taken the edit up" has_title "by hand"
	vrms vm sync db1
	same "the identity" "$before" "$(identity db1)"
	cmp "$DIR"/nodes/node{1,2}"$KEPT/db1.xml"
	prints_nothing find "$DIR"/nodes/*"$KEPT" -name '*.conflict-*'
}

# The VM crashes at once, so its agent may meet the file before vrmsd does.
runs_again() { [ "$(qemu_pid db1 "$(host_of db1)")" != "$1" ] && vm_is db1 "" Started; }
an_old_file_brings_no_old_disk_back() {
	local pid
	vrms vm migrate db1 node1
	vrms vm move-disk db1 --to /srv/new --yes
	refused "would lose /srv/new/db1-vda.qcow2" vrms vm apply /srv/git/db1.xml --yes
	pid=$(qemu_pid db1 node1)
	by_hand db1 ''
	in_node node1 kill -KILL "$pid"
	wait_until 120 "db1 runs again" runs_again "$pid"
	contains "the disk" "$(in_node "$(host_of db1)" virsh domblklist db1)" /srv/new/db1-vda.qcow2
	in_node node1 crm_resource --cleanup --resource db1 >/dev/null
	in_node node2 vrms vm start db1 # The VM runs, so nothing is asked.
	typed node1 definitions.md 'vrms vm apply --replace-disks'
	same "the disk after --replace-disks" /srv/disk/db1.raw "$(defined db1 //disk/source/@file)"
	prints_nothing find "$DIR"/nodes/*"$KEPT" -name '*.conflict-*'
	vrms vm restart db1
}

a_start_asks_after_a_refused_edit() {
	vrms vm stop web1
	# A restore would change the generation id, and a change of the definition ends the question.
	in_node node1 sed -i 's|<genid>[^<]*</genid>||' "$KEPT/web1.xml"
	in_node node1 vrms vm sync web1
	vrms vm snapshot web1 old
	cp "$SAN/disk/web1.raw" "$SAN/new/web1.raw"
	in_node node1 sed -i 's|/srv/disk/|/srv/new/|' "$KEPT/web1.xml"
	refused "web1 would start without the edit on node1" in_node node1 vrms vm start web1
	refused "web1 would start without the edit on node1" in_node node2 vrms vm start web1
	contains "the questions" "$(vrms vm start web1 --dry-run --json)" "web1 would start without the edit"
	stop_vrmsd node1
	refused "web1 would start without the edit on this host" in_node node1 vrms vm start web1
	start_vrmsd_again node1
	vm_is web1 "" Stopped

	# A command that has stopped the VM starts it again without a question.
	vrms vm start web1 --yes
	vrms vm restore web1 old
	vm_is web1 "" Started
	vrms vm stop web1
	refused "web1 would start without the edit on node1" vrms vm start web1

	rm "$SAN/new/web1.raw" "$DIR/nodes/node1$KEPT/web1.conflict-refused"
	lacks "would start without" vrms vm start web1 --dry-run --json
	in_node node2 vrms vm start web1

	vrms vm stop web1
	in_node node1 sed -i 's|<devices>|<devices><nonsense/>|' "$KEPT/web1.xml"
	in_node node1 vrms vm start web1
	rm "$DIR/nodes/node1$KEPT/web1.conflict-refused"
}

a_file_in_vrmsds_folder_becomes_a_vm() {
	write_template new1
	by_hand new1 ''
	vrms vm sync "$KEPT/new1.xml"
	vrms vm add "$KEPT/new1.xml" --yes "${LAB_PARAMS[@]}" --apart db1
	changes false vm apply /srv/git/new1.xml
	changes true vm apply /srv/git/new1.xml --yes --apart web1
	same "the partner that apply has replaced" vrms-with-new1--web1 "$(constraints)"
	vrms vm apply /srv/git/new1.xml --yes --together web1 --apart ''
	vrms vm apply /srv/git/new1.xml --yes --apart web1 --together ''
	same "the partner that has changed its option" vrms-with-new1--web1 "$(constraints)"
	vrms vm apply /srv/git/new1.xml --yes --after db1
	vrms vm apply /srv/git/new1.xml --yes --after web1
	same "the order that apply has replaced" "vrms-after-new1--web1 vrms-with-new1--web1" "$(constraints)"
	vrms vm remove new1 --yes
}

points() { vrms backup list --json | jq -r '.[] | select(.vm | test("^site/") | not) | "\(.vm)@\(.sequence)"' | xargs; }
sections() { grep '\[vm.*mail' "$DIR/nodes/node3/etc/vrms/backup.conf" | xargs; }
is_locked() { find "$SAN/backup/locks" -type f | matches .; }
beside_a_backup() { # COMMAND...
	local status=0
	head -c 64M /dev/urandom >"$SAN/slow.raw"
	in_node node1 sh -c 'echo $$ >/run/backup && exec vrms backup take --rate 500K --image vda=/srv/slow.raw slow' &
	wait_until 60 "the backup runs" is_locked
	"$@" || status=$?
	in_node node1 sh -c 'kill -TERM $(cat /run/backup)'
	! wait $! || fail "the backup has ended too early"
	return "$status"
}
rename_takes_everything_along() {
	local before uuid
	write_template mail1
	vrms vm apply /srv/git/mail1.xml --yes "${LAB_PARAMS[@]}" --after db1 --apart db1 --only node1,node2,node3 --priority 7
	vrms vm edit web1 --yes --after mail1
	in_node node1 crm configure tag mail: mail1 web1
	printf '%s\n' '#[vm mail1]' '[vm other "mail1"] # two' 'incremental = hourly' '[vm taken]' 'backup = no' >>"$DIR/nodes/node1/etc/vrms/backup.conf"
	vrms backup schedule sync
	vrms vm snapshot mail1 first
	before=$(identity mail1) uuid=$(defined mail1 //uuid)
	refused "the name db1 is taken" vrms vm rename mail1 db1 --yes
	refused "would be restarted" vrms vm rename mail1 mail2
	refused "has a policy in line" vrms vm rename mail1 taken --yes
	refused "waiting for the repository" beside_a_backup vrms vm rename mail1 mail2 --yes --timeout 2s
	same "the policy after the refusals" '#[vm mail1] [vm other mail1] # two' "$(sections)"
	contains "the points after the refusals" "$(points)" mail1@1
	vrms vm rename mail1 mail2 --dry-run | matches "crm configure rename mail1 mail2"
	KEYS=y typed node1 vms.md 'vrms vm rename'
	same "the identity" "$before" "$(identity mail2)"
	same "the domain" "$uuid" "$(in_node "$(host_of mail2)" virsh -q domuuid mail2)"
	contains "the constraints" "$(constraints)" "vrms-after-mail2--db1 vrms-after-web1--mail2 vrms-only-mail2 vrms-with-mail2--db1"
	lacks '="mail1"|mail1\.xml' configuration
	prints_nothing find "$DIR"/nodes/*"$KEPT" -name mail1.xml
	same "the policy" '#[vm mail1] [vm other mail2] # two' "$(sections)"
	contains "the points" "$(points)" mail2@1
	lacks mail1 points
	vrms vm restore mail2 first --yes
	vrms vm remove mail2 --yes --delete-disks <<<mail2
	vrms vm restore mail2@1 --yes
	same "the VM from its point of before" "$uuid" "$(in_node "$(host_of mail2)" virsh -q domuuid mail2)"
	contains "its constraints" "$(constraints)" vrms-only-mail2
	lacks '="mail1"|mail1\.xml' configuration
}

is_held() { configuration | matches vrms-hold-deaf; }
interrupt() { # SIGNAL WORD...
	in_node node1 sh -c 'echo $$ >/run/command && exec env --default-signal vrms "$@"' sh "${@:2}" &
	wait_until 60 "the guest is being shut down" is_held
	in_node node1 sh -c "kill -$1 \$(cat /run/command)"
	! wait $! || fail "the command has succeeded"
}
# The guest ignores the shutdown.
an_interrupted_rename_blocks_nothing() {
	local pid
	write_template deaf
	vrms vm apply /srv/git/deaf.xml --yes --stop-timeout 60s
	interrupt INT vm rename deaf other --yes
	vm_is deaf "" Started
	lacks '"Stopped"' configuration
	pid=$(qemu_pid deaf "$(host_of deaf)")
	interrupt KILL vm stop deaf
	vrms vm start deaf
	at_rest
	same "the process" "$pid" "$(qemu_pid deaf "$(host_of deaf)")"
	interrupt KILL vm restart deaf --yes
	vrms vm rename deaf other --yes --force
	vm_is other "" Started
	lacks 'vrms-(hold|off|move)-' configuration
}

lab_up --no-sizes --token 10000
run_case set_up "two templates become VMs"
run_case a_second_run_changes_nothing "a repeated command changes nothing, and its JSON says so"
run_case repeats_settle "priorities, sizes and pauses that are in force count as no change"
run_case a_start_after_failures_is_a_change "a start that clears fail counts is a change"
run_case empty_values_clear "an empty value clears --apart and --only"
run_case a_change_keeps_the_identity "a changed template keeps the UUID, the MAC address and the added devices"
run_case cards_on_one_bridge_keep_their_addresses "a card keeps its MAC address when another one on its bridge goes"
run_case new_vms_pass_the_same_checks "a new VM has to follow the schema, and two at once get no common disk"
run_case wrong_files_are_refused "a wrong file is refused, also when it is written by hand"
run_case an_edit_by_hand_keeps_the_identity "an edit by hand is completed, and ends the report of a refused one"
run_case an_old_file_brings_no_old_disk_back "after a move, the file from git starts no VM on the outdated image"
run_case a_start_asks_after_a_refused_edit "a start asks while a refused edit names another image, and not after another refused edit"
run_case a_file_in_vrmsds_folder_becomes_a_vm "a file that a playbook has written among the definitions can be added"
run_case rename_takes_everything_along "the constraints, the start order, the policy and the backups follow a rename"
run_case an_interrupted_rename_blocks_nothing "a VM runs on after Ctrl-C, and a killed command does not block the next"
finish
