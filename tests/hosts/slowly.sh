#!/bin/sh
# slowly.sh DIRECTORY COMMAND... - runs the command with a clock that has gone at a quarter of its speed
# since the time in DIRECTORY/began.  An emulated machine is so slow that the time limits of systemd, Pacemaker
# and iSCSI would run out by the real clock.  This way they can all keep their defaults.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
began=$(cat "$1/began")
shift
now=$(date -d "@$((began + ($(date +%s) - began) / 4))" '+%F %T')
# shellcheck disable=SC2016 # The dynamic loader expands $LIB.
FAKETIME="@$now x0.25" FAKETIME_CACHE_DURATION=100000 LD_PRELOAD='/usr/$LIB/faketime/libfaketimeMT.so.1' exec "$@"
