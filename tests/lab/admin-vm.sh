#!/bin/bash
# An admin's day with "vrms vm" on three nodes, typed at a terminal, with names that hold blanks,
# Chinese and leading dashes.  What is true is read from the guests' disks and QEMU's processes.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

REST_LIMIT_S=60
WEB='-web 服务器' DB="--db's 数据库" COPY='-副本 2'
OUT=$DIR/typed

# typed STATUS WORD...: "vrms vm WORD..." at a terminal of node $ASK; keys come from $KEYS.
typed() {
	local status=$1 got=0 line
	shift
	line="vrms vm$(printf ' %q' "$@")"
	say "$ASK\$ $line"
	: >"$OUT"
	"${KEYS:-:}" | in_node "$ASK" env LC_ALL=C.UTF-8 SHELL=/bin/bash \
		timeout 150 script -qefc "exec $line" /dev/null >"$OUT" || got=$?
	sed 's/\r$//; s/.*\r//; s/\x1b\[[?0-9]*[a-zA-Z]//g; s/^/#   /' "$OUT"
	same "exit status" "$status" "$got"
}
said() { grep -qF -- "$1" "$OUT" || fail "it did not say \"$1\""; }
host_of() { # NAME: the nodes on which its QEMU is
	local node
	for node in node1 node2 node3; do
		in_node "$node" test ! -e "/run/libvirt/qemu/$1.xml" || is_off "$node" || echo "$node"
	done
}
configuration() { in_node "$ASK" cibadmin --query --scope configuration; }
nothing_stays() { lacks 'vrms-(move|hold|off|abort)-' configuration; }

set_up() {
	local node
	for node in node1 node2 node3; do
		wait_until 60 "vrmsd of $node answers" in_node "$node" vrms tune status
		in_node "$node" sh -c 'echo "repository = /srv/backup" >/etc/vrms/backup.conf'
	done
	in_node node1 vrms backup init --repository /srv/backup
	loose_vm web
	sed -i "s|<name>web<|<name>$WEB<|" "$SAN/vm/web.xml"
	typed 0 add --verbose /srv/vm/web.xml --prefer node2 --stop-timeout 20s
	said "crm configure primitive"
	same "its host" node2 "$(host_of "$WEB")"
	in_node node3 grep -q guest_agent "/etc/vrms/vm/$WEB.xml"
	wait_until 60 "the guest counts" booted_beyond web 0
}

from_options() {
	local node words=(add --memory 32M --virt-type qemu --net br7 --disk "/srv/disk/$DB.qcow2,size=8M")
	for node in node1 node2; do
		in_node "$node" ip link add br7 type bridge
	done
	typed 1 "${words[@]}" -- "$DB"
	said "node3: no bridge br7"
	[ ! -e "$SAN/disk/$DB.qcow2" ]
	typed 0 "${words[@]}" --only node1,node2 -- "$DB"
	typed 1 migrate -- "$DB" node3
	said "bans it"
	typed 0 edit --memory 48M --priority 5 -- "$DB"
	typed 0 show -- "$DB"
	said "from its next start 48 MiB"
	node=$(host_of "$DB")
	ASK=node3 typed 0 restart --force -- "$DB"
	same "its host" "$node" "$(host_of "$DB")"
	contains "its memory" "$(in_node "$node" virsh dominfo --domain "$DB")" "49152 KiB"
	typed 0 console --vnc -- "$DB"
	KEYS=move_and_leave ASK=node3 typed 0 console -- "$DB"
	said "has moved to"
	typed 0 remove --force -- "$DB"
	[ -e "$SAN/disk/$DB.qcow2" ]
	nothing_stays
}
has_connected() { [ "$(grep -c 'Escape character' "$OUT")" = "$1" ]; }
move_and_leave() {
	wait_until 30 "the console is open" has_connected 1 >&2
	in_node node1 vrms vm migrate -- "$DB" >&2
	wait_until 30 "and follows" has_connected 2 >&2
	sleep 1
	printf '\035'
}

failed_add() {
	local before
	before=$(configuration)
	loose_vm bad
	sed -i 's|</devices>|<sound model="none"/>&|' "$SAN/vm/bad.xml"
	typed 1 add /srv/vm/bad.xml --disk /srv/disk/more.qcow2,size=1M
	said "sound"
	same "the configuration" "$before" "$(configuration)"
	[ ! -e "$SAN/disk/more.qcow2" ]
	in_node node2 test ! -e /etc/vrms/vm/bad.xml
}

interrupt() {
	wait_until 60 "figures are shown" grep -q 'MiB left' "$OUT" >&2
	printf '\003'
}
slow_down() { # NODE: so slow a network that no migration from it ends
	in_node "$1" virsh migrate-setspeed --domain "$WEB" 1
	in_node "$1" nft 'add table inet slow; add chain inet slow out { type filter hook output priority 0; };
		add rule inet slow out tcp dport 49152-49215 limit rate over 10 kbytes/second drop'
}
migrates() {
	local pid starts
	starts=$(boots web)
	typed 0 migrate -- "$WEB" node3
	same "its host" node3 "$(host_of "$WEB")"
	pid=$(qemu_pid "$WEB" node3)
	slow_down node3
	KEYS=interrupt typed 1 migrate -- "$WEB"
	in_node node3 nft delete table inet slow
	said "stays on node3"
	at_rest
	same "its host" node3 "$(host_of "$WEB")"
	same "its QEMU" "$pid" "$(qemu_pid "$WEB" node3)"
	same "its boots" "$starts" "$(boots web)"
	nothing_stays
}

pauses() {
	local node
	node=$(host_of "$WEB")
	typed 0 pause -- "$WEB"
	same "its state" paused "$(in_node "$node" virsh -q domstate --domain "$WEB")"
	typed 0 list
	typed 0 resume -- "$WEB"
	wait_until 30 "the guest counts" counts web "$(ticks web)"
}

reverts() {
	local starts
	typed 0 snapshot -- "$WEB" "-before 升级"
	starts=$(boots web)
	dd if=/dev/zero of="$SAN/disk/web.raw" bs=512 count=1 conv=notrunc status=none # boots no more
	typed 0 restore --force -- "$WEB" "-before 升级"
	wait_until 60 "the guest boots again" booted_beyond web "$starts"
	typed 0 snapshots -- "$WEB"
	said "before-revert-"
}

say_yes() { echo yes; }
say_name() { echo "$COPY"; }
clones() {
	typed 0 clone --running -- "$WEB" "$COPY"
	wait_until 60 "the clone counts on its own disk" booted_beyond "$COPY-vda" "$(boots web)"
	KEYS=say_yes typed 1 remove --delete-disks --yes -- "$COPY"
	KEYS=say_name typed 0 remove --delete-disks --force -- "$COPY"
	[ ! -e "$SAN/disk/$COPY-vda.raw" ]
	in_node node2 test ! -e "/etc/vrms/vm/$COPY.xml"
	prints_nothing host_of "$COPY"
}

imports() {
	local pid
	loose_vm bare
	sed -i '/<disk/,/<\/disk>/d' "$SAN/vm/bare.xml"
	in_node node3 virsh -q create /srv/vm/bare.xml
	typed 0 migrate bare node1
	same "its host" node1 "$(host_of bare)"
	typed 0 remove --force bare
	loose_vm old
	in_node node2 virsh -q define /srv/vm/old.xml
	typed 0 start --verbose old
	said "through libvirt"
	pid=$(qemu_pid old node2)
	ASK=node2 typed 0 import old
	at_rest
	same "its host" node2 "$(host_of old)"
	same "its QEMU" "$pid" "$(qemu_pid old node2)"
	nothing_stays
	wait_until 60 "the guest counts" booted_beyond old 0
	typed 0 stop --force --for 8s old
	wait_until 60 "it starts by itself" booted_beyond old 1
	typed 0 remove --force old
}

explains() {
	mv "$SAN/disk/web.raw" "$SAN/disk/away"
	in_node "$(host_of "$WEB")" kill -KILL "$(qemu_pid "$WEB" "$(host_of "$WEB")")"
	wait_until 90 "every host has failed to start it" is_barred_thrice
	typed 0 show -- "$WEB"
	said "Cannot access storage file"
	mv "$SAN/disk/away" "$SAN/disk/web.raw"
	at_rest
	local starts
	starts=$(boots web)
	typed 0 start -- "$WEB"
	said "clearing their fail counts"
	wait_until 60 "the guest boots again" booted_beyond web "$starts"
	typed 0 log -- "$WEB" | grep -A4 -e '--- journal'
	said "starting up libvirt"
}
is_barred_thrice() { [ "$(in_node node1 vrms vm show -- "$WEB" | grep -o '.*: barred' | grep -o 'node[1-3]' | wc -l)" = 3 ]; }

# vm_is_untouched NODE PID BOOTS: the same QEMU runs there, and Pacemaker has no failure on record.
vm_is_untouched() {
	at_rest
	same "its host" "$1" "$(host_of "$WEB")"
	same "its QEMU" "$2" "$(qemu_pid "$WEB" "$1")"
	same "its boots" "$3" "$(boots web)"
	lacks 'name="fail-count-' in_node "$1" cibadmin --query
	nothing_stays
}
refuse_migrations() { # NODE
	in_node "$1" nft 'add table inet slow; add chain inet slow out { type filter hook output priority 0; };
		add rule inet slow out tcp dport 49152-49215 reject with tcp reset'
}
migration_fails() {
	local node pid starts status=0
	node=$(host_of "$WEB") starts=$(boots web)
	pid=$(qemu_pid "$WEB" "$node")
	refuse_migrations "$node"
	in_node "$ASK" vrms drain "$node" >"$OUT" 2>&1 || status=$?
	tail -n 2 "$OUT" | sed 's/^/#   /'
	same "exit status" 1 "$status"
	said "stays on $node"
	typed 2 migrate -- "$WEB"
	said "has failed"
	in_node "$node" nft delete table inet slow
	vm_is_untouched "$node" "$pid" "$starts"
}

drain_is_interrupted() {
	local node pid starts drain
	node=$(host_of "$WEB") starts=$(boots web)
	pid=$(qemu_pid "$WEB" "$node")
	slow_down "$node"
	in_node "$ASK" vrms drain "$node" >"$OUT" 2>&1 &
	drain=$!
	wait_until 60 "it migrates" is_on_its_way "$node"
	in_node "$ASK" pkill -TERM -f "^vrms drain $node"
	! wait "$drain" || fail "the drain reports success"
	in_node "$node" nft delete table inet slow
	said "interrupted; $WEB stays on $node"
	vm_is_untouched "$node" "$pid" "$starts"
}

is_backed_up() { in_node "$1" virsh domjobinfo --domain "$WEB" | grep Backup; } # NODE
drain_waits_for_backup() {
	local node backup
	node=$(host_of "$WEB")
	in_node "$node" virsh -q blockresize --domain "$WEB" /srv/disk/web.raw 21M
	dd if=/dev/urandom of="$SAN/disk/web.raw" bs=1M seek=1 count=20 conv=notrunc status=none
	in_node "$node" vrms backup take --rate 1M -- "$WEB" >"$DIR/backup" 2>&1 &
	backup=$!
	wait_until 30 "the backup runs" is_backed_up "$node"
	in_node "$ASK" vrms drain "$node" >"$OUT" 2>&1 || fail "$(cat "$OUT")"
	said "waiting for the end of its backup"
	wait "$backup" || fail "the backup: $(cat "$DIR/backup")"
	differs "its host" "$node" "$(host_of "$WEB")"
	in_node "$ASK" vrms undrain "$node"
}

# Pacemaker migrates one VM at a time, the one with the higher priority first.
is_withdrawn() (lacks "vrms-move-$1" configuration) # RESOURCE
drain_notices_backup() {
	local node backup drain
	node=$(host_of "$WEB")
	lab vm add waiter
	wait_until 60 "the second guest counts" booted_beyond waiter 0
	in_node "$node" crm_resource --wait --timeout 120s
	in_node "$node" vrms vm migrate waiter "$node"
	in_node "$node" virsh -q blockresize waiter /srv/disk/waiter.raw 21M
	dd if=/dev/urandom of="$SAN/disk/waiter.raw" bs=1M seek=1 count=20 conv=notrunc status=none
	in_node "$node" crm_attribute --name migration-limit --update 1
	in_node "$node" crm_resource --resource waiter --meta --set-parameter priority --parameter-value=-1
	slow_down "$node"
	in_node "$ASK" vrms drain "$node" >"$OUT" 2>&1 &
	drain=$!
	wait_until 60 "it migrates" is_on_its_way "$node"
	configuration | matches vrms-move-waiter || fail "the second move does not wait in Pacemaker's queue"
	in_node "$node" vrms backup take --rate 1M waiter >"$DIR/backup" 2>&1 &
	backup=$!
	wait_until 30 "the second move is withdrawn" is_withdrawn waiter
	in_node "$node" nft delete table inet slow
	wait "$backup" || fail "the backup: $(cat "$DIR/backup")"
	wait "$drain" || fail "the drain: $(cat "$OUT")"
	same "its boots" 1 "$(boots waiter)"
	in_node "$node" crm_attribute --name migration-limit --delete
	in_node "$ASK" vrms undrain "$node"
	lab vm remove waiter
}

standby_is_taken_back() {
	local node pid starts
	node=$(host_of "$WEB") starts=$(boots web)
	pid=$(qemu_pid "$WEB" "$node")
	refuse_migrations "$node"
	in_node "$ASK" crm_standby --node "$node" --update on
	! in_node "$ASK" vrms drain "$node" >"$OUT" 2>&1 || fail "the drain reports success"
	cat "$OUT"
	said "Connection refused"
	in_node "$ASK" vrms undrain "$node"
	vm_is_untouched "$node" "$pid" "$starts"
	in_node "$node" nft delete table inet slow
}

# A host dies with a VM while another one is drained.  The migration would never end, so the lost VM
# comes back only if it is aborted, and not begun again before the fail-over.
drain_yields() {
	local node lost starts drain
	node=$(host_of "$WEB") starts=$(boots web)
	lab vm add victim
	wait_until 60 "the second guest counts" booted_beyond victim 0
	in_node "$node" crm_resource --wait --timeout 120s
	lost=$(vm_node victim) ASK=$node
	differs "the second VM's host" "$node" "$lost"
	slow_down "$node"
	in_node "$node" vrms drain "$node" --parallel 1 >"$OUT" 2>&1 &
	drain=$!
	wait_until 60 "it migrates" is_on_its_way "$node"
	lab power off "$lost"
	wait_until 60 "the lost VM boots elsewhere" booted_beyond victim 1
	in_node "$node" nft delete table inet slow
	wait "$drain" || fail "the drain: $(tail -n 5 "$OUT")"
	sed -n '/^drain vm/,$s/^/#   /p' "$OUT"
	said "planning again after the fail-over"
	same "the boots of the lost VM" 2 "$(boots victim)"
	differs "its host" "$node" "$(host_of "$WEB" 2>/dev/null)"
	same "its boots" "$starts" "$(boots web)"
	nothing_stays
	in_node "$node" vrms undrain "$node"
	lab power on "$lost"
	online 120
	lab vm remove victim
}

# The probe of another agent's resource takes a while, and a host is lost meanwhile.
fence_waits() {
	local node lost
	node=$(host_of "$WEB")
	lost=$(in_node "$node" crmadmin --dc_lookup | sed 's/.* //')
	lost=$(printf '%s\n' node1 node2 node3 | grep -vx -e "$node" -e "$lost" | head -n 1)
	in_node "$node" cibadmin --create --scope resources --xml-text \
		'<primitive id="slow" class="ocf" provider="pacemaker" type="Dummy">
		<instance_attributes id="slow-a"><nvpair id="slow-s" name="op_sleep" value="30"/></instance_attributes>
		<meta_attributes id="slow-m"><nvpair id="slow-r" name="target-role" value="Stopped"/></meta_attributes>
		<operations><op id="slow-p" name="monitor" interval="0" timeout="120s"/></operations></primitive>'
	wait_until 30 "its action is pending" has_pending_action "$node"
	lab power off "$lost"
	wait_until 90 "failovers names the action" has_waited "$node"
	in_node "$node" vrms failovers | tail -n 8 | sed 's/^/#   /'
	in_node "$node" cibadmin --delete --xml-text '<primitive id="slow"/>'
	lab power on "$lost"
	online 120
}
has_pending_action() { in_node "$1" cibadmin --query --xpath "//lrm_rsc_op[@id='slow_last_0' and @op-status='-1']"; }
has_waited() { in_node "$1" vrms failovers | grep "the fence has waited .* for the monitor of slow on node"; }

is_in_failovers() { in_node "$ASK" vrms failovers | grep -F -- "$WEB"; }
is_on_its_way() { in_node "$1" virsh domjobinfo --domain "$WEB" | grep 'Data processed'; }
fails_over() {
	local node starts
	node=$(host_of "$WEB") starts=$(boots web)
	ASK=$(node_of_others "$node")
	slow_down "$node"
	in_node "$ASK" crm_resource --move --node "$ASK" --resource "$(configuration | sed -n 's/.*<primitive.* id="\(vm-web-[^"]*\)".*/\1/p')"
	wait_until 60 "it migrates" is_on_its_way "$node"
	lab power off "$node"
	wait_until 120 "it boots elsewhere" booted_beyond web "$starts"
	wait_until 60 "failovers names it" is_in_failovers
	same "its boots" $((starts + 1)) "$(boots web)"
	in_node "$ASK" vrms failovers | sed 's/^/#   /'
	typed 0 show -- "$WEB"
}

recover() {
	local node
	[ ! -e "$SAN/disk/away" ] || mv "$SAN/disk/away" "$SAN/disk/web.raw"
	for node in node1 node2 node3; do
		in_node "$node" nft 'add table inet slow; delete table inet slow'
	done
}

# After a join, a node can lack an update of the status until the DC has compared the copies.
edit_on_lagging_host() { # SECONDS COMMAND...: the command runs on the DC before the edit
	local node dc
	at_rest
	dc=$(in_node node1 crmadmin --dc_lookup --quiet)
	local ASK=node$((${dc#node} % 3 + 1))
	for node in node1 node2 node3; do
		[ "$node" = "$ASK" ] || in_node "$node" cibadmin --modify --node "$node" --scope status \
			--xml-text "<node_state id='${dc#node}' lagging='$1'/>"
	done
	in_node "$dc" "${@:2}"
	typed 0 edit --yes --stop-timeout "$1s" -- "$WEB"
	await_copy "$ASK" "$dc"
	contains "the DC's configuration" "$(ASK=$dc configuration)" "timeout=\"$1s\""
	same "the configuration of $ASK" "$(ASK=$dc configuration)" "$(configuration)"
}
copy_lags() { edit_on_lagging_host 21 true; }
copy_lags_with_same_version() { edit_on_lagging_host 22 crm_attribute --name batch-limit --update 99; }

lab_up --nodes 3 --vrmsd
run_case set_up "add from an XML: every host has the definition"
run_case copy_lags "a change on a host whose CIB lags reaches all hosts"
run_case copy_lags_with_same_version "so does one after another change has made the versions equal"
run_case migrates "migrate; Ctrl-C leaves the same QEMU where it was"
run_case migration_fails "a migration that fails leaves the same QEMU where it was"
run_case drain_is_interrupted "so does a drain that is interrupted"
run_case drain_waits_for_backup "a drain waits for a running backup"
run_case drain_notices_backup "so it does for one that begins while the VM waits for its turn"
run_case standby_is_taken_back "a drain names a migration that keeps failing, and undrain ends it"
run_case drain_yields "a drain yields to a fail-over, and plans again"
run_case fence_waits "failovers names the action that held up a fence"
run_case pauses "pause and resume from another host"
run_case reverts "snapshot, break the guest, revert"
run_case clones "clone while it runs; disks go only by the name"
run_case imports "VMs outside the cluster; import while it runs; stop for a time"
run_case failed_add "a VM that starts nowhere is taken back"
run_case from_options "add from options, edit, restart, a console that follows"
run_case explains "show says why it does not run, start clears the way"
run_case fails_over "its host loses power while it migrates away"
finish
