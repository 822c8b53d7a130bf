#!/bin/sh
# html.sh SOURCES DIRECTORY MAN_PAGE... - writes the README, doc/ and the man pages into DIRECTORY as HTML.
# The Markdown files keep their places in the tree, so their relative links need only another ending.
# Environment: LOWDOWN, MANDOC.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
[ $# -gt 2 ] || { echo "usage: html.sh SOURCES DIRECTORY MAN_PAGE..." >&2; exit 2; }
sources=$1 result=$2 out=$2.new
shift 2

# Reads the body of a page from standard input.
write_page() { # FILE TITLE
	top=$(echo "$1" | sed 's,[^/]*$,,; s,[^/]*/,../,g')
	cat - >"$out/body"
	cat - "$out/body" >"$out/$1" <<END
<!DOCTYPE html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>$2</title>
<link rel="stylesheet" href="${top}doc/manual.css">
<nav><a href="${top}index.html">VRMS</a> <a href="${top}doc/README.html">Manual</a> <a href="${top}doc/concepts.html#glossary">Glossary</a>
<a href="${top}man/index.html">Man pages</a> <a href="${top}doc/internals/index.html">Internals</a></nav>
END
}

# lowdown takes four spaces off the lines of a list's item, where CommonMark takes the three of "1. ".
indent_items() { awk '/^```/ { fenced = !fenced } !fenced && /^   / { $0 = " " $0 } { print }'; }

# Reads Markdown from standard input.  Outside code and links, "vrms(8)" becomes a link to that man page.
write_markdown() { # FILE
	indent_items >"$out/markdown"
	"$LOWDOWN" --out-no-smarty --parse-no-metadata --parse-no-intraemph --html-no-owasp --html-no-num-ent \
		-o "$out/fragment" "$out/markdown"
	top=$(echo "$1" | sed 's,[^/]*$,,; s,[^/]*/,../,g')
	sed -E -e 's,(href="[./]*\./)README\.md,\1index.md,g; s,(href="[./]*NEWS)",\1.md",g' \
		-e 's,(href="[^":]*)\.md(["#]),\1.html\2,g' \
		-e "/<pre>/,/<\/pre>/!s,(^|[ (]|<p>|<li>|<td>)($man_names)\(([1578])\),\1<a href=\"${top}man/\2.\3.html\">\2(\3)</a>,g" \
		"$out/fragment" | write_page "$1" "$(title_of "$out/markdown")"
}

title_of() { sed -n '1s/^# //p' "$1"; }

rm -rf "$out"
mkdir -p "$out/man/sources" "$out/doc/internals"
cp "$@" "$out/man/sources"
man_names=$(for page; do basename "${page%.?}"; done | paste -sd'|')

# mandoc links to the first address if the page is a file in the current directory, and otherwise to the second.
for page in "$out"/man/sources/*; do
	name=${page##*/}
	(cd "$out/man/sources" && "$MANDOC" -Thtml -O 'fragment,man=%N.%S.html;https://manpages.debian.org/%N.%S' "$name") >"$out/fragment"
	write_page "man/$name.html" "${name%.?}(${name##*.})" <"$out/fragment"
	printf -- '- %s(%s): %s\n' "${name%.?}" "${name##*.}" "$(sed -n 's/^\.Nd //p' "$page")"
done >"$out/list"
printf '# Man pages\n\n' | cat - "$out/list" | write_markdown man/index.html

for page in "$sources"/doc/internals/*.md; do
	printf -- '- [%s](%s)\n' "$(title_of "$page")" "${page##*/}"
done >"$out/list"
printf '# Internals\n\n- [Finding your way in the source](../../HACKING.md)\n' | cat - "$out/list" |
	write_markdown doc/internals/index.html

for page in "$sources"/NEWS "$sources"/HACKING.md "$sources"/doc/*.md "$sources"/doc/internals/*.md; do
	name=${page#"$sources"/}
	write_markdown "${name%.md}.html" <"$page"
done
write_markdown index.html <"$sources/README.md"
find "$sources/doc" -maxdepth 1 \( -name '*.css' -o -name '*.png' -o -name '*.svg' \) -exec cp -t "$out/doc" {} +

rm -rf "$out/man/sources" "$out/body" "$out/fragment" "$out/list" "$out/markdown" "$result"
mv "$out" "$result"
