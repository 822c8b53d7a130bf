#!/bin/bash
# survival.sh - after random changes, a VM starts on its fail-over host whenever the status promises that.
#
# VRMS_SEED chooses the changes, and VRMS_CHANGES their number.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # for jq
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

NODES=(node1 node2 node3)
SAN=$DIR/san DEFINITION=/etc/vrms/vm/web.xml

set_up() {
	local node
	mkdir "$SAN"/{data,iso,other}
	mkdir -m 700 "$SAN/private"
	truncate -s 1M "$SAN"/{data/web.raw,iso/web.iso,private/web.iso,other/web.raw,private/web.raw}
	for node in "${NODES[@]}"; do in_node "$node" ip link add dmz type bridge; done
	# If vrmsd checked the plan during one of the bans below, the status would be in doubt until its next check.
	in_node node1 sh -c 'echo "plan = off" >>/etc/corosync/vrmsd.conf'
	in_node node1 pkill -TERM -o -x vrmsd
	start_vrmsd_again node1
	in_node node1 vrms setup --yes
	# A host that recovers from a missing mount would hide most of the states that follow.
	in_node node1 crm_attribute --name vrms-sick-hosts --update false
	vrms vm add web --yes --memory 16M --virt-type qemu --disk /srv/data/web.raw --iso /srv/iso/web.iso --net dmz \
		--backup no --no-agent --param force_stop=true
	in_node node1 crm_resource --resource web --meta --set-parameter allow-migrate --parameter-value false
	at_rest
}

# A command may refuse its change.
edit() { vrms vm edit web --yes --timeout 5s "$@" || say "refused"; }
rewrite() {
	in_node "$ASK" sed -i "s|$1|$2|" "$DEFINITION"
	vrms vm sync web || in_node "$ASK" rm -v "${DEFINITION%.xml}.conflict-refused"
}

# Each row is a change and its opposite.  @ stands for a host.
changes=(
	"chmod 700 $SAN/data|chmod 755 $SAN/data"
	"chmod 700 $SAN/iso|chmod 755 $SAN/iso"
	"chmod 000 $SAN/data/web.raw|chmod 644 $SAN/data/web.raw"
	"chmod 444 $SAN/other/web.raw|chmod 600 $SAN/other/web.raw"
	"chmod 000 $SAN/iso/web.iso|chmod 600 $SAN/iso/web.iso"
	"mv $SAN/data/web.raw $SAN/away.raw|mv $SAN/away.raw $SAN/data/web.raw"
	"mv $SAN/iso/web.iso $SAN/away.iso|mv $SAN/away.iso $SAN/iso/web.iso"
	"in_node @ ip link delete dmz|in_node @ ip link add dmz type bridge"
	"in_node @ mount -t tmpfs empty /srv/data|in_node @ umount --lazy /srv/data"
	"in_node @ mount --bind -o ro /srv/other /srv/other|in_node @ umount --lazy /srv/other"
	"edit --iso /srv/private/web.iso|edit --iso /srv/iso/web.iso"
	"edit --disk vdb=/srv/other/web.raw|edit --remove vdb"
	"edit --disk vdc=/srv/private/web.raw|edit --remove vdc"
	"rewrite /srv/data/ /srv/private/|rewrite /srv/private/web.raw /srv/data/web.raw"
	"rewrite dmz nowhere|rewrite nowhere dmz"
	"rewrite /srv/iso/ /srv/lost/|rewrite /srv/lost/ /srv/iso/"
)

# Makes a change, or takes the last one back.  At most two are in force, and never the same twice.
opposites=() rows=()
change() {
	local row=$((RANDOM % ${#changes[@]})) words
	if [[ " ${rows[*]} " = *" $row "* ]] || ((RANDOM % 2 < ${#rows[@]})); then
		words=${opposites[-1]}
		unset 'opposites[-1]' 'rows[-1]'
	else
		words=${changes[row]//@/${NODES[RANDOM % 3]}}
		rows+=("$row") opposites+=("${words#*|}")
	fi
	say "${words%|*}"
	# shellcheck disable=SC2086 # The row has the words of a command.
	${words%|*} >/dev/null || say "the other change has prevented that"
}

# The ban makes Pacemaker do what it does after a fence, because the VM may not migrate.
fails_over() {
	local host
	host=$(vm_node web)
	in_node "$ASK" crm_resource --quiet --ban --resource web --node "$host"
	at_rest
	lacks 'fail-count-web#start' in_node "$ASK" cibadmin --query
	vm_is web "" Started
	differs "the host of web" "$host" "$(vm_node web)"
	in_node "$ASK" crm_resource --quiet --clear --resource web
	at_rest
}

promises_are_kept() {
	local round count=${VRMS_CHANGES:-100} promises=0 report
	RANDOM=${VRMS_SEED:-1}
	for ((round = 1; round <= count; round++)); do
		change
		vrms_report checkup # On a site, vrmsd runs these two jobs after a while.
		vrms_report plan --keep >/dev/null
		report=$(vrms_report status)
		say "$round: ${report%%$'\n'*}"
		if [[ ${report%%$'\n'*} = *", survives the loss of any 1 host"* ]]; then
			promises=$((promises + 1))
			fails_over
		fi
	done
	say "the status has promised survival after $promises of $count changes"
	((promises >= count / 4 && promises < count)) || fail "that proves too little"
}

lab_up --vrmsd --no-sizes
run_case set_up "a VM has a disk, a CD and a network card"
run_case promises_are_kept "the VM fails over whenever the status says that the cluster survives"
finish
