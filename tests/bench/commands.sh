#!/bin/bash
# commands.sh - what an admin waits for every day, beside Pacemaker's and libvirt's own commands.
# usage: commands.sh [--profile]
#
# The last release and this tree each get a lab of three hosts that is set up as the README says.
# commands.py takes the times on the first host.  --profile instead prints which programs of this
# tree's lab use the processors during each command, and needs perf.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lab/lib.sh"
set -e

here=$(dirname "$0")
PROFILE_RUNS=20

build() { # OPTION...: of the lab
	local node
	lab_up --nodes 3 --vrmsd "$@"
	for node in node1 node2 node3; do
		in_node $node virsh domcapabilities # libvirt probes QEMU only once.
		lab vm add "vm${node#node}" --memory 512
	done
	lab vm add bare --memory 512 --files-only
	in_node node1 crm_resource --wait
	in_node node1 vrms setup --yes --plan keep --backups /srv/backup
	in_node node2 vrms setup --yes
	in_node node3 vrms setup --yes
	in_node node1 vrms plan --apply
	in_node node1 vrms vm backup vm1
	in_node node1 crm_resource --wait
} >/dev/null

measure() { in_node node1 python3 - measure <"$here/commands.py"; }

# At 1000 samples a second, each sample stands for a millisecond.  Findings give an exit status of up to 2.
profile() { # COMMAND
	perf record -qa -e cpu-clock -F 1000 -o "$DIR/perf.data" "$PROGRAM" --lab "$LAB" exec node1 \
		bash -c "for i in {1..$PROFILE_RUNS}; do $1 >/dev/null; [ \$? -le 2 ] || exit 1; done"
	echo "Processor time of all hosts for one \"$1\":"
	perf script -i "$DIR/perf.data" -F comm | sort | uniq -c | sort -rn |
		awk -v runs=$PROFILE_RUNS '$1 >= runs { $1 = sprintf("%6.0f ms", $1 / runs); sub("swapper", "(idle)"); print }'
}

if [ "${1:-}" = --profile ]; then
	build
	for command in "crm_mon -1" "vrms --version" "vrms vm list" "vrms status" "vrms doctor" \
		"vrms vm add new --memory 512M --virt-type qemu --disk /srv/disk/new.qcow2,size=1G --dry-run"; do
		profile "$command"
	done
	exit
fi
release=$("$here/../lab/helpers/build-release.sh" "$(cat "$here/../last-release")")
build --stage-of=node{1,2,3}="$release"
before=$(measure)
build
now=$(measure)
"$here/commands.py" report "$@" <<<"[$before, $now]"
