#!/bin/sh
# The postrm script of each package deletes exactly the files that the table of state names for it.
# Environment: srcdir (from make).
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# The packages have /etc and /var, whatever prefix this build has.
cli/setup/records_page --purged | sed -E 's,/\*$,,; s, .*(/(etc|var/lib|var/log)/vrms), \1,' | sort >"$work/table"
for script in "${srcdir:-.}"/packaging/debian/*.postrm; do
	sed -e :a -e '/\\$/ { N; s/\\\n//; ba }' "$script" | sed -n 's/^\trm -r\?f //p' | tr -s ' \t' '\n' |
		sed "s/^/$(basename "$script" .postrm) /"
done | sort >"$work/scripts"
[ -s "$work/table" ] || { echo "the table names no file"; exit 1; }
diff -u "$work/table" "$work/scripts"
