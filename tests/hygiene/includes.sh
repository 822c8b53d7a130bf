#!/bin/sh
# Includes point one way, are written by full path, and a file's own header comes first.
# Environment: srcdir (from make).
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Each line names a folder and the other folders that it may include.  If the lines form a circle,
# tsort fails below.  The folders in lib/ are named as an #include names them, without "lib/".
cat >"$work/rules" <<'END'
common:
ocf: common
san: common
lvm: common hypervisor
web:
hypervisor: common
hypervisor/records: common hypervisor
hypervisor/libvirt: common hypervisor hypervisor/records
pacemaker: common
agents: common ocf
agents/vm: common ocf hypervisor hypervisor/records hypervisor/libvirt pacemaker agents
agents/vm/disks: common lvm ocf hypervisor hypervisor/records pacemaker agents agents/vm
agents/vm/guest: common ocf hypervisor hypervisor/records pacemaker agents agents/vm
agents/vm/definition: common ocf hypervisor hypervisor/records pacemaker agents/vm agents/vm/disks
agents/vm/migration: common ocf hypervisor hypervisor/records hypervisor/libvirt pacemaker agents agents/vm agents/vm/disks
agents/vm/actions: common lvm ocf hypervisor hypervisor/records pacemaker agents/vm agents/vm/disks agents/vm/guest agents/vm/definition agents/vm/migration
agents/vm/main: common ocf hypervisor hypervisor/records hypervisor/libvirt pacemaker agents agents/vm agents/vm/guest
agents/power: common ocf hypervisor hypervisor/libvirt
agents/drbd: common ocf agents
agents/san: common lvm ocf pacemaker san
agents/health: common ocf hypervisor hypervisor/libvirt agents/vm
placement/core: common
placement/io: common pacemaker placement/core
quorum/core: common
quorum/beat: common quorum/core
quorum/corosync: common quorum/core
quorum/fencing: common pacemaker quorum/core
quorum/api: common hypervisor quorum/core quorum/fencing
quorum/daemon: common lvm hypervisor hypervisor/records quorum/core quorum/beat quorum/corosync quorum/fencing quorum/api
quorum/watch: common lvm hypervisor hypervisor/records hypervisor/libvirt pacemaker quorum/core quorum/fencing quorum/api
quorum/verdict: common ocf hypervisor pacemaker quorum/core quorum/beat quorum/corosync quorum/fencing quorum/api
cluster: common lvm hypervisor hypervisor/records pacemaker agents/vm placement/core quorum/fencing quorum/api quorum/watch
simulator/scenario: common quorum/core
simulator/world: common placement/core quorum/core simulator/scenario
simulator/import: common hypervisor pacemaker placement/core placement/io quorum/api quorum/core quorum/corosync quorum/fencing simulator/scenario simulator/world
simulator/report: common web quorum/core simulator/scenario simulator/world
simulator/calibrate: common quorum/core simulator/scenario simulator/world
simulator/command: common placement/core quorum/core simulator/scenario simulator/world simulator/import simulator/report simulator/calibrate
backup/repository: common
backup/disk: common backup/repository
backup/policy: common backup/repository
backup/remote: common backup/repository backup/policy
backup/vm: lvm cluster common hypervisor hypervisor/records hypervisor/libvirt pacemaker backup/repository backup/disk backup/policy
backup/files: common
backup/site: cluster common lvm hypervisor hypervisor/libvirt pacemaker agents/vm backup/repository backup/disk backup/vm
backup/command: cluster common backup/site lvm hypervisor hypervisor/records hypervisor/libvirt pacemaker backup/repository backup/disk backup/files backup/policy backup/remote backup/vm
lab/guest: common
lab/node: common ocf quorum/core lab/guest
lab/cluster: common lab/guest lab/node
lab/command: common lab/guest lab/node lab/cluster
lab/demo: common lab/guest lab/node lab/cluster
lab/chaos: common lab/guest lab/node lab/cluster
END
# Each of these may include every folder that stands before it.
for top in cli/base cli/volume cli/domain cli/planning cli/doctor cli/status cli/vm cli/import cli/setup cli/maintenance \
	cli/hosts cli/metrics cli/notify cli/sickness cli/storage cli tests/fakes tests/fuzz tests/unit tests/bench tests/scenario; do
	below=$(sed 's/:.*//' "$work/rules" | tr '\n' ' ')
	case $top in
	cli*) below=$(echo "$below" | sed -E 's,(lab|simulator)/[a-z]+ |quorum/(daemon|verdict) ,,g') ;;
	esac
	echo "$top: $below" >>"$work/rules"
done
sed 's/:$//; s/:/ /' "$work/rules" | awk '{ for (i = 2; i <= NF; i++) print $i, $1 }' | tsort >"$work/order" || exit 1

# Looks at a source tree; prints what is wrong; status 1 when something is.
check() {
	(
		cd "$1"
		find . -mindepth 2 -name '*.[ch]' ! -path './build*' ! -path './_build/*' ! -path './vrms-*' |
			sed 's,^\./,,' | sort >"$work/files"
	)
	if [ ! -s "$work/files" ]; then
		echo "no source files in $1"
		return 1
	fi
	awk -v top="$1" '
		FILENAME == ARGV[1] {
			folder = $1
			sub(/:$/, "", folder)
			known[folder] = may[folder, folder] = 1
			for (i = 2; i <= NF; i++) may[folder, $i] = 1
			next
		}
		{ look($0) }
		function complain(text) { print text; bad = 1 }
		function as_included(path) { sub(/^lib\//, "", path); return path }
		# The folder itself or the nearest one above it that has a rule.
		function rule_of(path) {
			while (sub(/\/[^\/]*$/, "", path)) if (path in known) return path
			return ""
		}
		function look(file,    folder, line, number, target, head, own, first, seen) {
			folder = rule_of(as_included(file))
			if (folder == "") complain(file ": no rule for its folder")
			own = file
			if (sub(/\.c$/, ".h", own) && (getline line < (top "/" own)) >= 0) {
				first = as_included(own)
				close(top "/" own)
			}
			number = 0
			while ((getline line < (top "/" file)) > 0) {
				number++
				if (line !~ /^[ \t]*#[ \t]*include/) continue
				if (first != "" && !seen && index(line, "\"" first "\"") == 0)
					complain(file ":" number ": " first " is not included first")
				seen = 1
				if (line !~ /"/) continue
				target = line
				sub(/^[^"]*"/, "", target)
				sub(/".*/, "", target)
				if (target == "config.h") continue
				head = target
				if (!sub(/\/.*/, "", head)) {
					complain(file ":" number ": \"" target "\" is not a path from the top folder")
					continue
				}
				if (!((folder, rule_of(target)) in may))
					complain(file ":" number ": " folder "/ may not include " target)
			}
			close(top "/" file)
		}
		END { exit bad }
	' "$work/rules" "$work/files"
}

plant() { # file, text
	mkdir -p "$work/tree/$(dirname "$1")"
	printf '%s\n' "$2" >"$work/tree/$1"
}

must_refuse() { # what, pattern of the message
	if check "$work/tree" >"$work/found"; then
		echo "self-test: $1 was let through"
		exit 1
	fi
	grep -q "$2" "$work/found" || { echo "self-test: $1: not said:"; cat "$work/found"; exit 1; }
}

# The check itself must be able to fail, for each of its reasons.
plant lib/common/a.h 'int a;'
plant lib/common/a.c '#include "common/a.h"'
check "$work/tree" || { echo "self-test: a right tree was refused"; exit 1; }
plant lib/common/b.c '#include "ocf/agent.h"'
must_refuse "an include that points up" 'common/b.c:1: common/ may not include ocf/agent.h'
plant lib/common/b.c '#include "a.h"'
must_refuse "an include without its folder" '"a.h" is not a path'
rm "$work/tree/lib/common/b.c"
plant lib/common/a.c '#include <stdio.h>
#include "common/a.h"'
must_refuse "an own header that is not first" 'common/a.c:1: common/a.h is not included first'
rm "$work/tree/lib/common/a.c"
plant cli/base/a.c '#include "cli/vm/a.h"'
must_refuse "an include that points up inside a program" 'cli/base/ may not include cli/vm/a.h'
rm "$work/tree/cli/base/a.c"
plant stranger/c.c 'int c;'
must_refuse "an unknown folder" 'stranger/c.c: no rule for its folder'

if ! check "$srcdir"; then
	exit 1
fi
echo "includes: $(wc -l <"$work/files") files"
