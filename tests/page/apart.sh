# Sourced first: tests/fakes/stand_in.sh, with a repository of backups that is $work/backups.json.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash

[ "$(id -u)" = 0 ] || { echo "SKIP: needs root: it lays a folder over /etc"; exit 77; }
command -v chromium >/dev/null || { echo "SKIP: no chromium (package chromium)"; exit 77; }
# shellcheck source=tests/fakes/stand_in.sh
. "$(dirname "$0")/../fakes/stand_in.sh"

mkdir -p "$work/etc/vrms" "$work/bin"
echo "repository = $work" >"$work/etc/vrms/backup.conf"
mount -t overlay -o "lowerdir=$work/etc:/etc" none /etc
printf '#!/bin/sh\nexec cat %s/backups.json\n' "$work" >"$work/bin/vrms-backup"
chmod +x "$work/bin/vrms-backup"
PATH=$work/bin:$PATH
