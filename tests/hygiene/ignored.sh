#!/bin/sh
# A plain "make" in a clone leaves "git status" clean, because .gitignore names all that it builds.
# Environment: srcdir (from make).
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

needs git git
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
git init -q "$work"
cp "${srcdir:-.}/.gitignore" "$work"

not_ignored() { git -C "$work" check-ignore --verbose --non-matching --stdin | sed -n 's/^::\t//p'; }
[ "$(printf 'vrms\ncli/main.c\n' | not_ignored)" = cli/main.c ] || fail "the check does not tell a source from a product"

# Automake's rule all-am builds these lists.  The files of DISTFILES are sources.
# shellcheck disable=SC2016 # The variables are those of make.
products=$(MAKEFLAGS='' make -s --eval \
	'products: ; @echo $(filter-out $(DISTFILES),$(PROGRAMS) $(SCRIPTS) $(DATA) $(MANS) $(BUILT_SOURCES))' products)
echo "$products" | grep -qw vrmsd || fail "make does not name its products: $products"
missing=$(echo "$products" html/index.html | tr ' ' '\n' | not_ignored)
[ -z "$missing" ] || fail ".gitignore lacks $missing"
