#!/bin/sh
# repair-tcg.sh STAGE - makes the QEMU 7.2 of a lab's hosts load tests/fakes/repair_tcg.c, which says why.
#
# The hosts see the stage over their /usr.  It gets a module in place of QEMU's emulator, which loads the real one.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
modules=/usr/lib/x86_64-linux-gnu/qemu module=accel-tcg-x86_64.so
[ -e $modules/$module ] || exit 0
version=$(qemu-system-x86_64 --version)
case $version in
*"version 7.2."*) ;;
*) exit 0 ;;
esac
install -D -m 644 $modules/$module "$1$modules/real-$module"
# shellcheck disable=SC2016 # The dynamic linker expands it.
${CC:-cc} -Wall -Werror -shared -fPIC -o "$1$modules/$module" "$(dirname "$0")/../../fakes/repair_tcg.c" \
	-Wl,--no-as-needed,-rpath,'$ORIGIN' -L"$1$modules" -l:real-$module
