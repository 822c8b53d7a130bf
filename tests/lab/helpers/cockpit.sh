# cockpit.sh - prepares a lab with three hosts for tests/page/admin.py.  Source it after lib.sh.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash

{ hash chromium dbus-daemon cockpit-bridge && [ -x /usr/lib/cockpit/cockpit-ws ] && [ -d /usr/share/cockpit/shell ]; } ||
	skip_all "needs chromium, cockpit-ws, cockpit-bridge, cockpit-system and dbus-daemon"

prepare_for_page() { # [LINE...] of backup.conf
	local node
	for node in node1 node2 node3; do
		printf '%s\n' 'repository = /srv/backup' "$@" >"$DIR/nodes/$node/etc/vrms/backup.conf"
	done
	in_node node1 vrms backup init --repository /srv/backup
	in_node node1 vrms tune off # A browser beside the ring would break a short token.
}
