#!/bin/sh
# can-run.sh - succeeds if this machine lets a lab run, and otherwise prints why not.  It needs nothing that is built.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
no() { echo "$1"; exit 1; }

CAP_NET_ADMIN=12 # capabilities(7)
[ "$(id -u)" = 0 ] || no "this user is not root"
unshare --net --mount --pid --uts --ipc --fork mount -t tmpfs none /tmp 2>/dev/null ||
	no "this machine or container does not let root make namespaces and mounts"
[ $((0x$(sed -n 's/^CapEff:\s*//p' /proc/self/status) >> CAP_NET_ADMIN & 1)) = 1 ] ||
	no "root lacks the capability CAP_NET_ADMIN"
