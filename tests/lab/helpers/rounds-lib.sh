# rounds-lib.sh - the cluster of migration-rounds.sh: its resources, and cheap queries of its state.
#
# Source it after lib.sh.  The VM "web" migrates, and the VM "partner" runs only while it has a relation to web.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash

RING=(node1 node2 node3)
REMOTE=(node4 node5)
HOSTS=("${RING[@]}" "${REMOTE[@]}")

# ---- queries that start no process

# Sets $root to the path under which the machine sees the host's files.  It fails if the host is off.
find_root() { # HOST
	local lines
	mapfile lines 2>/dev/null <"$DIR/run/$1.json" && [[ ${lines[*]} =~ \"pid\":\ *([0-9]+) ]] || return
	root=/proc/${BASH_REMATCH[1]}/root
	[ -e "$root/run" ]
}
has_power() { find_root "$1"; }
lacks_power() { ! find_root "$1"; }
has_file() { find_root "$1" && [ -e "$root$2" ]; } # HOST PATH
has_qemu() { has_file "$2" "/run/libvirt/qemu/$1.pid"; } # VM HOST

# libvirtd writes a domain's state and job into its status file (virDomainObjFormat()).
web_status_has() { # HOST TEXT
	local lines
	find_root "$1" && mapfile lines 2>/dev/null <"$root/run/libvirt/qemu/web.xml" && [[ ${lines[*]} == *"$2"* ]]
}
web_runs_on() { web_status_has "$1" "<domstatus state='running'"; }
web_leaves() { web_status_has "$1" "async='migration out'"; }

hosts_of() { # VM: the hosts that have a QEMU for it
	local host found=()
	for host in "${HOSTS[@]}"; do
		! has_qemu "$1" "$host" || found+=("$host")
	done
	echo "${found[*]}"
}

# ---- Pacemaker's state

controller_state() { # HOST
	sed -n '/State transition/ { s/.* -> \(S_[A-Z_]*\).*/\1/p; q }' <(tac "$DIR/nodes/$1/var/log/pacemaker/pacemaker.log")
}

# Sets $dc.  Unlike "crm_resource --wait", this does not sleep for two seconds when an action is left.
is_at_rest() {
	for dc in "${RING[@]}"; do
		if has_power "$dc" && [ "$(controller_state "$dc")" = S_IDLE ]; then
			in_node "$dc" crm_simulate --live-check --quiet --save-graph /srv/graph.xml &&
				! grep -Eq '<(rsc_op|crm_event) ' "$SAN/graph.xml" && [ "$(controller_state "$dc")" = S_IDLE ]
			return
		fi
	done
	return 1
}

cluster_status() { in_node "$ASK" crm_mon --output-as=xml; }
is_online() { cluster_status | matches "<node name=\"$1\" .* online=\"true\" .* pending=\"false\" unclean=\"false\""; }
is_fenced() { cluster_status | matches "<node name=\"$1\" .* online=\"false\" .* unclean=\"false\""; }
is_located() { # VM: it has one QEMU, and Pacemaker manages it on that host
	local host
	host=$(hosts_of "$1")
	[[ $host == node? ]] && [ "$(in_node "$ASK" crm_resource --locate --quiet --resource "$1")" = "$host" ] &&
		cluster_status | matches "<resource id=\"$1\" .* managed=\"true\""
}

# ---- the configuration

nvpairs() { # ELEMENT ID NAME=VALUE...
	local pair
	echo "<$1 id='$2'>"
	for pair in "${@:3}"; do
		echo "<nvpair id='$2-${pair%%=*}' name='${pair%%=*}' value='${pair#*=}'/>"
	done
	echo "</$1>"
}

vm_xml() { # NAME ROLE [PARAMETER=VALUE...]
	local action
	echo "<primitive id='$1' class='ocf' provider='vrms' type='VirtualMachine'>"
	nvpairs instance_attributes "$1-params" "config=/srv/vm/$1.xml" hypervisor=qemu:///system migration_transport=tcp \
		migrate_options=--unsafe autoset_utilization_{cpu,hv_memory,host_memory}=false "${@:3}"
	nvpairs meta_attributes "$1-meta" allow-migrate=true "target-role=$2"
	echo "<operations><op id='$1-monitor' name='monitor' interval='10s' timeout='60s'/>"
	for action in start stop migrate_to migrate_from; do
		echo "<op id='$1-$action' name='$action' interval='0' timeout='120s'/>"
	done
	echo "</operations></primitive>"
}

# The resource is active on the hosts that have the file /run/NAME.
dummy_xml() { # NAME META=VALUE...
	echo "<primitive id='$1' class='ocf' provider='pacemaker' type='Dummy'>"
	nvpairs instance_attributes "$1-params" "state=/run/$1"
	nvpairs meta_attributes "$1-meta" "${@:2}"
	echo "</primitive>"
}

# Resources that the relation does not need are stopped and not deleted, so that their histories stay.
resources_xml() { # RELATION [PARAMETER=VALUE...]: the parameters are the partner's
	local partner=Stopped follower=Stopped storage=Stopped
	case $1 in
	apart | order) partner=Started ;;
	group) follower=Started ;;
	storage) storage=Started ;;
	esac
	grep -v '</resources>' "$DIR/resources.xml"
	[ "$1" != group ] || echo "<group id='service'>"
	vm_xml web Started
	dummy_xml follower "target-role=$follower" allow-migrate=true resource-stickiness=0
	[ "$1" != group ] || echo "</group>"
	vm_xml partner "$partner" "${@:2}"
	echo "<clone id='storage-clone'>$(dummy_xml storage "target-role=$storage")</clone></resources>"
}
set_resources() { resources_xml "$@" | in_node "$ASK" cibadmin --replace --scope resources --xml-pipe; }

constrain() { # KIND NAME ATTRIBUTES: creates or changes the constraint round-NAME
	in_node "$ASK" cibadmin --modify --allow-create --scope constraints --xml-text "<rsc_$1 id='round-$2' $3/>"
}
prefer() { constrain location "$1" "rsc='$1' node='$2' score='$3'"; } # VM HOST SCORE
set_standby() { in_node "$ASK" crm_attribute --node "$1" --name standby --update "$2"; } # HOST on|off

# Deletes the constraints and the standbys of a round in one change.
release() {
	in_node "$ASK" cibadmin --delete-all --force --xpath \
		"//constraints/*[starts-with(@id, 'round-') or starts-with(@id, 'cli-')] | //nodes//nvpair[@name='standby']"
}

# ---- the network of a copy, which uses the ports 49152 to 49215 (migration_port_min in qemu.conf)

reset_queue() { in_node "$1" tc qdisc replace dev eth0 root handle 2: pfifo; }

# The guest needs about a minute at this rate.  Packets are queued and not dropped, because TCP would
# stay slow for many seconds after losses.  The match of the source port spares the replies of daemons.
# QEMU pauses the guest when its socket has taken the last page, so the socket's buffer must stay small.
slow_copy() { # SOURCE TARGET
	reset_queue "$1"
	in_node "$1" sh -c 'echo 4096 16384 65536 >/proc/sys/net/ipv4/tcp_wmem'
	in_node "$1" tc -batch - <<-END
		qdisc replace dev eth0 root handle 1: htb
		class add dev eth0 parent 1: classid 1:1 htb rate 64kbit quantum 1514
		filter add dev eth0 parent 1: protocol ip u32 match ip dst 10.77.0.${2#node} \
			match ip dport 49152 0xffc0 match ip sport 32768 0x8000 flowid 1:1
	END
}
fast_copy() { in_node "$1" tc class change dev eth0 classid 1:1 htb rate 1gbit quantum 1514; } # SOURCE

refuse_copies() { # TARGET
	in_node "$1" nft "table inet refuse { chain in { type filter hook input priority 0;
		tcp dport 49152-49215 tcp flags == syn counter reject with tcp reset; }; }"
}
has_refused_copy() { in_node "$1" nft list table inet refuse | matches 'counter packets [1-9]'; }
accept_copies() { in_node "$1" nft 'add table inet refuse; delete table inet refuse'; }

# ---- the logs of a round

declare -A log_bytes
log_files() { find "$DIR"/log "$DIR"/nodes/*/var/log -type f -printf '%s %p\n'; }
mark_logs() {
	local bytes log
	log_bytes=()
	while read -r bytes log; do
		log_bytes[$log]=$bytes
	done < <(log_files)
}
since_mark() { tail -c "+$((${log_bytes[$1]:-0} + 1))" "$1"; } # LOG

save_logs() { # DIRECTORY
	local bytes log name
	while read -r bytes log; do
		name=${log#"$DIR"/*/}
		[ "$bytes" = "${log_bytes[$log]:-0}" ] || since_mark "$log" >"$1/${name/\/*\//-}"
	done < <(log_files)
}
