#!/bin/bash
# picture.sh FILE: draws Cockpit's page of an invented cluster, for "make page-picture".  It needs root.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/page/apart.sh
. "$(dirname "$0")/apart.sh"

# In these namespaces, Cockpit finds the page of the source tree, and the page finds the programs of this build.
ip link set lo up
mkdir -p "$work/share/cockpit/vrms" /var/log/vrms
cp "$(dirname "$0")"/../../lib/web/{*.css,*.js,cockpit/*} "$work/share/cockpit/vrms"
ln -s "$PWD/vrms" "$work/bin"
mount --bind "$work/bin" /usr/local/sbin
touch /var/log/vrms/journal.jsonl
HOME=$work XDG_RUNTIME_DIR=$work XDG_DATA_HOME=$work/share \
	/usr/lib/cockpit/cockpit-ws --no-tls --address 127.0.0.1 --port 9090 --local-session cockpit-bridge &
timeout 60 bash -c 'until : </dev/tcp/127.0.0.1/9090; do sleep 0.1; done 2>/dev/null'
python3 -B "$(dirname "$0")/picture.py" "$1"
