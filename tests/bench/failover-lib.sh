# failover-lib.sh - cuts the power of a lab's hosts in turn, with a short token.  Source it after lab/lib.sh.
#
# The caller sets hosts, nodes, vms, cuts, token and default_token, and defines "cut SIDE" for the victim.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2154

cib_modify() { in_node "$ASK" cibadmin --modify --allow-create --scope "$1" --xml-pipe; } # SECTION
others() { printf '%s\n' "${nodes[@]}" | grep -vx "$1"; } # NODE
settle() { online 120 && in_node "$ASK" crm_resource --wait --timeout 120s; }

# The resources run on NODE, and go to the first two other hosts in turn when it is lost.  The scores
# outweigh the lists that vrmsd may write.
place() { # NODE
	local i next
	mapfile -t next < <(others "$1")
	{
		echo '<constraints>'
		for i in "${!vms[@]}"; do
			echo "<rsc_location id='home$i' rsc='${vms[i]}' node='$1' score='200000'/>"
			echo "<rsc_location id='next$i' rsc='${vms[i]}' node='${next[i % 2]}' score='100000'/>"
		done
		echo '</constraints>'
	} | cib_modify constraints
}

find_dc() { in_node "$ASK" crmadmin --dc_lookup --quiet; }

# prepare NUMBER: boots the last victim, and meanwhile gathers the resources on the victim of this cut.  The DC
# is cut as often as any other host.
prepare() {
	local last=$victim
	victim=$(find_dc)
	if (((2 * $1 + hosts) / (2 * hosts) == (2 * $1 - 2 + hosts) / (2 * hosts))); then
		victim=$(others "$victim" | grep -vx "$last" | tail -n 1)
	fi
	place "$victim"
	[ -z "$last" ] || lab power on "$last"
	settle
}

# tokens NODE...: prints each value that is in force on one of them.
tokens() {
	local node
	for node; do
		in_node "$node" corosync-cmapctl -g runtime.config.totem.token
	done | sed 's/.* //' | sort -un
}

# set_token MS NODE...: changes the token while Corosync runs, as vrmsd does, by at most a factor of two at a
# time (quorum/core/agree.h).  A short token in corosync.conf would also shorten knet's ping time-out.
set_token() {
	local now node pids
	now=$(tokens "${@:2}" | tail -n 1)
	while [ "$now" != "$1" ]; do
		now=$(($1 > now * 2 ? now * 2 : $1 < now / 2 ? now / 2 : $1)) pids=()
		for node in "${@:2}"; do
			in_node "$node" sh -ec "corosync-cmapctl -s totem.token u32 $now
				corosync-cmapctl -s totem.token_coefficient u32 0" &
			pids+=($!)
		done
		for node in "${pids[@]}"; do wait "$node"; done
		[ "$now" -le "$1" ] || sleep "$((now / 4))e-3"
	done
}

# shellcheck disable=SC2046 # one word for each host
cut_in_turns() { # SIDE
	local number
	for number in $(seq "$cuts"); do
		prepare "$number"
		set_token "$token" "${nodes[@]}"
		cut "$1"
		set_token "$default_token" $(others "$victim")
	done
}

# With "trial", vrmsd goes on measuring and writing beats, but leaves the token to this script.  A host that is
# off reads the line when it boots.
stop_tuning() { # NODE...: those that are on
	local node
	for node in "${nodes[@]}"; do
		echo 'trial = yes' >>"$DIR/nodes/$node/etc/corosync/vrmsd.conf"
	done
	for node; do
		in_node "$node" kill -HUP "$(in_node "$node" pgrep -xo vrmsd)"
	done
}

# As in "vrms-lab demo": a processor that sleeps may wake late, and vrmsd would lengthen the token for that.
if [ -z "${VRMS_LAB_SHARED:-}" ] && [ -w /dev/cpu_dma_latency ]; then
	exec {awake}>/dev/cpu_dma_latency
	printf '\0\0\0\0' >&"$awake"
fi
