#!/bin/sh
# Each source file names its licence, is not long, holds no words of unfinished work, and if it is a
# script it parses and, where it begins with "#!", may be executed.  No test checks for absence in a form
# that passes when its query fails.
# Environment: srcdir (from make).
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu

lines_max=600
# In brackets, so that this file does not find itself.
words='(^|[^[:alnum:]_])(TO[D]O|FIX[M]E|XX[X]|place[h]older)([^[:alnum:]_]|$)'
# Sometimes right, then a comment on the line says why.
hidden='\|\| tru[e][^#]*$'

# The lab tests run under pipefail, where a writer that grep has left early fails by SIGPIPE.
hasty='^[^"]*("[^"]*"[^"]*)*[^|]\| *grep -q'

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# These forms read a failed query as "nothing found".  They compare its output with an empty text, count the
# lines of a pipe, negate a search, or negate a command on its own line, which "set -e" ignores.
cat >"$work/blind" <<'END'
\bsame .* (""|'') +("\$\([^(]|\\$)
(\bis (""|'')|(""|'') ==?) "\$\([^(]
(\bis "\$\(.*\)"|\)" ==?) (""|'')
(\[|\btest) -z "?\$\([^(]
\bsame .* 0 "\$\(.*[^|]\| *(grep -[a-zA-Z]*c|wc -l)
[^|]\| *(grep -[a-zA-Z]*c|wc -l)[^)]*\)" (==?|-eq) 0
(^\s*|[;&|{(] +|\b(then|do) )! [^;&]*[^|]\| *(grep|matches)\b
(^\s*|[;&|{(] +)! grep .*\|\|( fail\b|$)
[^|]\| *(grep|matches) [^;]*&& fail\b
^\s*! [^-]([^|&;]|[^|]\|[^|]|>&)*[^\|&;]$
END

# Looks at a source tree; prints what is wrong; status 1 when something is.
check() {
	(
		cd "$1"
		find . -type f \( -name '*.[ch]' -o -name '*.sh' -o -name '*.mk' -o -name '*.py' \
			-o -name Makefile.am -o -name configure.ac \) \
			! -path './build*' ! -path './_build/*' ! -path './vrms-*' ! -path './.git/*' ! -name config.h |
			sort
	) >"$work/files"
	if [ ! -s "$work/files" ]; then
		echo "no source files in $1"
		return 1
	fi
	# One run of each program for all files.
	(
		cd "$1"
		set +e
		xargs grep -L 'SPDX-License-Identifier: GPL-2.0-or-later' <"$work/files" | sed 's/$/: no SPDX line/'
		xargs wc -l <"$work/files" |
			awk -v most=$lines_max '$2 != "total" && $1 > most { print $2 ": " $1 " lines, at most " most }'
		LC_ALL=C xargs grep -nHE "$words" <"$work/files"
		grep -E '\.(sh|mk)$' "$work/files" | xargs -r grep -nHE "$hidden" |
			sed 's/$/: hides a failure (or say why in a comment on that line)/'
		grep '^./tests/lab/' "$work/files" | xargs -r grep -nHE "$hasty" |
			sed 's/$/: can fail by SIGPIPE; use "matches" of lib.sh/'
		find . -type f \( -path './tests/*.sh' -o -path './packaging/*.sh' -o -path './packaging/debian/tests/*' \) \
			! -path ./tests/hygiene/style.sh -exec env LC_ALL=C grep -nHEf "$work/blind" {} + |
			sed 's/$/: passes when its query fails; use "prints_nothing" or "lacks" of lib.sh/'
		grep '\.sh$' "$work/files" | while read -r file; do
			bash -n "$file" || echo "$file: bash does not understand it"
			[ -x "$file" ] || [ "$(head -c 2 "$file")" != '#!' ] ||
				echo "$file: is a program, and not executable"
		done
	) >"$work/wrong"
	cat "$work/wrong"
	[ ! -s "$work/wrong" ]
}

must_refuse() { # what, file, text
	mkdir -p "$work/tree/tests/lab"
	printf '%s\n' "$3" >"$work/tree/$2"
	if check "$work/tree" >"$work/found"; then
		echo "self-test: $1 was let through"
		exit 1
	fi
	rm "$work/tree/$2"
}

spdx='SPDX-License-Identifier: GPL-2.0-or-later'
must_refuse "a file without a licence" a.c 'int a;'
must_refuse "an unfinished file" a.c "/* $spdx TO""DO */"
must_refuse "a hidden failure" a.sh "# $spdx
false || tr""ue"
must_refuse "a hidden failure with a text" a.sh "# $spdx
false || tr""ue; echo"
must_refuse "a pipe that ends early" tests/lab/a.sh "# $spdx
virsh list | grep -q web"
while IFS= read -r form; do
	must_refuse "$form" tests/a.sh "# $spdx
$form
:"
	grep -q 'passes when its query fails' "$work/found" || { echo "self-test: $form was refused for another reason"; exit 1; }
done <<'END'
same "the VMs" "" "$(virsh list)"
same "the VMs" "" \
is "" "$(virsh list)"
is "$(virsh list)" ""
[ "$(virsh list)" = "" ]
[ -z "$(virsh list)" ] || fail "a VM runs"
same "the VMs" 0 "$(virsh list | grep -c web)"
[ "$(virsh list | wc -l)" = 0 ]
is_gone() { ! virsh list | matches web; }
! grep web list || fail "web runs"
virsh list | grep web && fail "web runs"
! virsh start web 2>&1
END
must_refuse "a long file" a.c "/* $spdx */
$(seq $lines_max)"
must_refuse "a script that does not parse" a.sh "# $spdx
a() {"
must_refuse "a script that no one may run" a.sh "#!/bin/sh
# $spdx"
printf '/* %s mkstemp("XXXXXX") */\n' "$spdx" >"$work/tree/a.c"
printf '# %s\ngrep -c x || tr''ue # none is an answer\n' "$spdx" >"$work/tree/a.sh"
cat >"$work/tree/tests/a.sh" <<END
# $spdx
lacks web virsh list || fail "web runs"
! virsh start web || fail "web has started"
same "the VMs" 1 "\$(virsh list | grep -c web)"
END
check "$work/tree" || { echo "self-test: a right file was refused"; exit 1; }

if ! check "$srcdir"; then
	exit 1
fi
echo "style: $(wc -l <"$work/files") files"
