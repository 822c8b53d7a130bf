#!/bin/bash
# The time from a power cut until the web server of a Linux guest answers on another host, beside the
# guest's boot by "virsh create" on that host.  The guest's file system is dirty in both cases.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lab/lib.sh"
# shellcheck source=tests/lab/helpers/real-guest.sh
. "$(dirname "$0")/../lab/helpers/real-guest.sh"
# shellcheck source=tests/bench/failover-lib.sh
. "$(dirname "$0")/failover-lib.sh"
set -e
shopt -s inherit_errexit

# vrmsd chooses this token in failover.sh.
hosts=3 nodes=(node{1..3}) vms=(web) cuts=${VRMS_BENCH_ROUNDS:-7} token=200 victim=""
GUEST=10.99.0.10

# Without the permanent entry, the kernel would ask for the guest's address only once a second (arp(7)).
# A bridge that has learned the address would send the requests to the dead host until the guest speaks.
join_network() { # NODE
	in_node "$1" ip link set guests type bridge ageing_time 0
	in_node "$1" ip address replace "10.99.0.${1#node}/24" dev guests
	in_node "$1" ip neighbour replace $GUEST lladdr "$mac" dev guests nud permanent
}

# The page is the id of the guest's boot.
await_page() { # NODE
	in_node "$1" timeout 120 python3 -c "import socket, time
while True:
    try:
        server = socket.create_connection(('$GUEST', 80), 0.03)
        break
    except OSError:
        time.sleep(0.01)
server.settimeout(60)
server.sendall(b'GET / HTTP/1.0\r\n\r\n')
print(server.makefile().read().split()[-1])"
}

# time_boot FILE COMMAND...: appends the milliseconds until a new boot of the guest answers.
time_boot() {
	local began page
	began=$(now_ms)
	"${@:2}"
	page=$(await_page "$ASK")
	echo $(($(now_ms) - began)) >>"$DIR/$1"
	differs "the guest's boot" "$last_page" "$page"
	last_page=$page
}

cut() {
	ASK=$(others "$victim" | head -n 1)
	join_network "$ASK"
	last_page=$(await_page "$ASK")
	time_boot failover lab power off "$victim"
	in_node "$ASK" vrms vm stop --force web
	time_boot virsh in_node "$ASK" virsh -q create /etc/vrms/vm/web.xml
	in_node "$ASK" virsh -q destroy web
	in_node "$ASK" vrms vm start web
}

{
	need_real_guests
	lab_up -n $hosts --vrmsd
	default_token=$(tokens node1)
	stop_tuning "${nodes[@]}"
	cp "$SMALL_GUEST" "$SAN/disk/web.qcow2"
	in_node node1 vrms vm add web --memory 256M --virt-type qemu --disk /srv/disk/web.qcow2 --net guests \
		--backup no --param migration_transport=tcp
	await_guest web
	card=$(in_guest web 'ls /sys/class/net | grep -vx lo')
	mac=$(in_guest web "echo 'ip link set $card up; ip address add $GUEST/24 dev $card' >/etc/rc.local &&
		sh /etc/rc.local && sync && cat /sys/class/net/$card/address")
	cut_in_turns guest
} >&2
jq -nr --slurpfile failover "$DIR/failover" --slurpfile virsh "$DIR/virsh" --arg option "${1:-}" '
	def median: sort | .[length / 2 | floor];
	def cell: "\(median) (\(min) to \(max))";
	if $option == "--json" then {$failover, $virsh} else
		"| from the cut, ms | from `virsh create`, ms | difference in a round, ms | goal, ms |", "|---:|---:|---:|---:|",
		"| \($failover | cell) | \($virsh | cell) | \([$failover, $virsh] | transpose | map(.[0] - .[1]) | cell) | 1200 |"
	end'
