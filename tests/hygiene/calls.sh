#!/bin/sh
# Checks the calls between object files.  Only the shared helpers start children and grow arrays, and
# files do not call each other in a circle.
# Environment: srcdir, NM, CC (from make).
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# A "call" line has a pattern of C library functions and a pattern of the files that may call them.
# A "circle" line has a pattern of files that may call each other, and the reason stands above it.
cat >"$work/rules" <<'END'
call fork|vfork|posix_spawnp?|popen|system|daemon|g_spawn_.*sync.* lib/common/(child|fork)
call realloc|reallocarray lib/common/array
# The C library of EL 9 lacks these.
call arc4random.*|pidfd_.* none
# These files are one parser, and rules, nodes and resources refer to each other in the CIB itself.
circle lib/pacemaker/cib(_[a-z]+)?
# These files share vrmsd's state, and the result of one core is the next event of another.
circle quorum/daemon/daemon(_[a-z]+)?
# These files are one adapter, and a migration opens a second connection.
circle lib/hypervisor/libvirt/hypervisor_libvirt(_[a-z]+)?
END

# Prints "FILE SYMBOL TYPE" for the newest object of each source file outside tests/.  Automake puts
# the name of the target and a hyphen before some objects' names.
symbols() { # SOURCE-TREE BUILD-TREE
	(cd "$2" && find . -name '*.o' ! -path './tests/*' ! -path './build*' -printf '%T@ %P\n') | sort -rn |
		awk '{ file = $2; sub(/\.o$/, "", file); sub(/\/[^\/]*-/, "/", file); if (!seen[file]++) print file, $2 }' |
		while read -r file object; do
			[ ! -e "$1/$file.c" ] || echo "$2/$object"
		done | xargs "$NM" -P -g -A |
		awk -v top="$2/" '{
			file = substr($1, length(top) + 1); sub(/\.o:$/, "", file); sub(/\/[^\/]*-/, "/", file)
			print file, $2, $3
		}'
}

# Prints what is wrong, and returns 1 when something is.
check() { # SOURCE-TREE BUILD-TREE
	symbols "$1" "$2" >"$work/symbols"
	[ -s "$work/symbols" ] || { echo "there are no object files in $2"; return 1; }
	awk '
		function is(text, pattern) { return text ~ "^(" pattern ")$" }
		function visit(from, file,    i) {
			if ((from, file) in reaches) return
			reaches[from, file] = 1
			for (i = 1; i <= callees[file]; i++) visit(from, callee[file, i])
		}
		FILENAME == ARGV[1] {
			if ($1 == "call") callers[$2] = $3
			if ($1 == "circle") circles[$2] = 1
			next
		}
		$3 != "U" { defined[$2] = $1; next }
		{
			used[$1, $2] = 1
			if ($2 ~ /^(vrms_|json_|_)/) next # This only saves time.
			for (name in callers) if (is($2, name) && !is($1, callers[name])) {
				print $1 ".c calls " $2 "() instead of the helper in lib/common/"
				bad = 1
			}
		}
		END {
			for (use in used) {
				split(use, part, SUBSEP)
				if (!(part[2] in defined) || (part[1], defined[part[2]]) in calls) continue
				calls[part[1], defined[part[2]]] = part[2]
				callee[part[1], ++callees[part[1]]] = defined[part[2]]
			}
			for (call in calls) {
				split(call, part, SUBSEP)
				visit(part[2], part[2])
				if (!((part[2], part[1]) in reaches)) continue
				wrong = 1
				for (files in circles) if (is(part[1], files) && is(part[2], files)) wrong = 0
				if (!wrong) continue
				print part[1] ".c uses " calls[call] " of " part[2] ".c, which closes a circle of calls"
				bad = 1
			}
			exit bad
		}
	' "$work/rules" "$work/symbols"
}

plant() { # FILE TEXT
	mkdir -p "$work/tree/$(dirname "$1")"
	printf '%s\n' "$2" >"$work/tree/$1.c"
	$CC -w -c -o "$work/tree/$1.o" "$work/tree/$1.c"
}

must_refuse() { # PATTERN
	if check "$work/tree" "$work/tree" >"$work/found" || ! grep -q "$1" "$work/found"; then
		echo "self-test: the check did not say: $1"
		exit 1
	fi
}

# The check itself must be able to fail, for each of its reasons.
plant lib/common/fork 'int fork(void); int a(void) { return fork(); }'
plant cli/b 'int a(void); int b(void) { return a(); }'
check "$work/tree" "$work/tree" || { echo "self-test: a correct tree was refused"; exit 1; }
plant cli/c 'int fork(void), b(void); int c(void) { return fork() + b(); }'
must_refuse 'cli/c.c calls fork()'
plant lib/common/fork 'int c(void); int a(void) { return c(); }'
must_refuse 'cli/b.c uses a of lib/common/fork.c, which closes a circle'

check "${srcdir:?}" .
echo "calls: $(cut -d ' ' -f 1 "$work/symbols" | sort -u | wc -l) files"
