#!/bin/sh
# build-node.sh FOLDER AGENTS: make FOLDER/vmlinuz and FOLDER/initrd.gz, a node with DRBD's module,
# drbd-utils and the agent of the build folder AGENTS.  The kernel is Debian's, downloaded once and unpacked, never installed.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
folder=$1
agents=$2
here=$(cd "$(dirname "$0")" && pwd)
# shellcheck source=tests/stock-kernel.sh
. "$here/../stock-kernel.sh"
command -v drbdadm >/dev/null || missing drbdadm drbd-utils

with_modules kernel/drivers/block/drbd
for program in drbdadm drbdsetup drbdmeta; do
	with_libraries "$(command -v $program)" "/usr/sbin/$program"
done
for program in drbdadm-84 drbdsetup-84; do
	with_libraries "/usr/lib/drbd/$program" "/usr/lib/drbd/$program"
done
with_libraries "$agents/Drbd" /usr/lib/ocf/resource.d/vrms/Drbd
with_libraries "$agents/drbd-agent" /usr/lib/vrms/drbd-agent
install "$here/guest-init" "$root/init"
install -m 644 "$here/drbd.conf" "$root/etc/drbd.conf"
# Stands for Pacemaker's: keeps the score.
cat >"$root/usr/sbin/crm_attribute" <<'END'
#!/bin/sh
score=none
while [ $# -gt 0 ]; do
	[ "$1" != --update ] || score=$2
	shift
done
echo $score >/tmp/score
END
chmod 755 "$root/usr/sbin/crm_attribute"
pack
