#!/bin/bash
# The crm and pcs lines that "vrms setup --dry-run" prints make the same changes as setup itself.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:=.}/tests/cli/lib.sh"
needs "crm pcs" "crmsh pcs"
# shellcheck source=tests/fakes/stand_in.sh
. "$srcdir/tests/fakes/stand_in.sh"

# crm and pcs write logs, caches and a history, none of which may stay on this machine.
for folder in /var/cache /var/lib/pcsd; do
	[ ! -d $folder ] || mount -t tmpfs none $folder
done
mkdir -p /var/log/crmsh /var/log/pcsd /var/log/pacemaker

# Both tools look for the meta-data of a fence agent in /usr/sbin.
mkdir "$work/sbin"
ln -s "$PWD/fence_vrms_verdict" "$PWD/agents/fence_vrms_scsi" "$work/sbin"
mount -t overlay -o "ro,lowerdir=$work/sbin:/usr/sbin" none /usr/sbin || skip "no overlay can be mounted"

HOME=$work VRMS_SETUP_TOOLS="crm pcs" "$srcdir/tests/cli/setup.sh"
