#!/bin/sh
# packages.sh RELEASE WHO... - the names in debian.packages that these need in Debian 12 or 13.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
release=$1
shift
awk -v release="$release" -v who="$(echo "$*" | tr ' ' '|')" '/^[a-z0-9]/ && $2 ~ "(^|,)(" who ")(,|$)" {
	if (split($1, part, "/") == 1 || part[2] == release) print part[1]
}' "$(dirname "$0")/debian.packages"
