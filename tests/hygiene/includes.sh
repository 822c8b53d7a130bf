#!/bin/sh
# Includes point one way, are written by full path, and a file's own header comes first.
# Environment: srcdir (from make).
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# folder: the folders that it may include, itself among them.  An arrow back up is a circle, which
# tsort finds below.
cat >"$work/rules" <<'END'
common: common
ocf: common ocf
san: common san
lvm: common lvm
web: web
hypervisor: common hypervisor
pacemaker: common pacemaker
agents: common ocf agents
agents/vm: common lvm ocf hypervisor pacemaker agents agents/vm
agents/power: common ocf hypervisor agents/power
agents/drbd: common ocf agents agents/drbd
agents/san: common lvm ocf san agents/san
agents/health: common ocf hypervisor agents/vm agents/health
placement: common pacemaker placement
quorum: common lvm ocf hypervisor pacemaker placement quorum
simulator/scenario: common quorum simulator/scenario
simulator/world: common placement quorum simulator/scenario simulator/world
simulator/import: common hypervisor pacemaker placement quorum simulator/scenario simulator/world simulator/import
simulator/report: common web quorum simulator/scenario simulator/world simulator/report
simulator/calibrate: common quorum simulator/scenario simulator/world simulator/calibrate
simulator/command: common placement quorum simulator/scenario simulator/world simulator/import simulator/report simulator/calibrate simulator/command
backup/repository: common backup/repository
backup/disk: common backup/repository backup/disk
backup/policy: common backup/repository backup/policy
backup/vm: common hypervisor pacemaker backup/repository backup/disk backup/policy backup/vm
backup/command: common lvm hypervisor pacemaker backup/repository backup/disk backup/policy backup/vm backup/command
END
for top in lab cli tests/fakes tests/fuzz tests/unit tests/bench tests/scenario; do
	below=$(sed 's/:.*//' "$work/rules" | tr '\n' ' ')
	echo "$top: $below$top" >>"$work/rules"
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
			known[folder] = 1
			for (i = 2; i <= NF; i++) may[folder, $i] = 1
			next
		}
		{ look($0) }
		function complain(text) { print text; bad = 1 }
		# The folder itself or the nearest one above it that has a rule.
		function rule_of(path) {
			while (sub(/\/[^\/]*$/, "", path)) if (path in known) return path
			return ""
		}
		function look(file,    folder, line, number, target, head, own, first, seen) {
			folder = rule_of(file)
			if (folder == "") complain(file ": no rule for its folder")
			own = file
			if (sub(/\.c$/, ".h", own) && (getline line < (top "/" own)) >= 0) {
				first = own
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
plant common/a.h 'int a;'
plant common/a.c '#include "common/a.h"'
check "$work/tree" || { echo "self-test: a right tree was refused"; exit 1; }
plant common/b.c '#include "ocf/agent.h"'
must_refuse "an include that points up" 'common/b.c:1: common/ may not include ocf/agent.h'
plant common/b.c '#include "a.h"'
must_refuse "an include without its folder" '"a.h" is not a path'
rm "$work/tree/common/b.c"
plant common/a.c '#include <stdio.h>
#include "common/a.h"'
must_refuse "an own header that is not first" 'common/a.c:1: common/a.h is not included first'
rm "$work/tree/common/a.c"
plant stranger/c.c 'int c;'
must_refuse "an unknown folder" 'stranger/c.c: no rule for its folder'

if ! check "$srcdir"; then
	exit 1
fi
echo "includes: $(wc -l <"$work/files") files"
