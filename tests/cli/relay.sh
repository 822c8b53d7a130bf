#!/bin/sh
# Requests to a remote host begin with root's relay key.  The test has its own /etc, /run and
# loopback interface.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

if [ $# = 0 ]; then
	needs ip iproute2
	if [ "$(id -u)" != 0 ] || ! unshare --net --mount true 2>/dev/null; then
		echo "SKIP: only root can make the namespaces"
		exit 77
	fi
	exec unshare --net --mount --propagation private "$0" inside
fi
vrms=$(readlink -f "${VRMS:-vrms}")

says() { # TEXT COMMAND...
	text=$1
	shift
	"$@" >/run/said 2>&1 || echo "exit status $?" >>/run/said
	grep -qF "$text" /run/said
}
expect() { says "$@" || fail "expected '$1', got: $(cat /run/said)"; }
ask() { "$vrms" storage deactivate --on node4 /dev/san/none; }
unmap_without_key() { echo '{"verb": "unmap", "lacks_relay_key": true}' | "$vrms" answer storage; }

ip link set lo up
mount -t tmpfs none /run
mkdir -p /run/vrms /run/etc/vrms/storage /run/etc/pacemaker
cp -a /etc/passwd /etc/group /etc/ld.so.cache /etc/alternatives /run/etc
mount --bind /run/etc /etc
bind_confdir
echo '{}' >/etc/vrms/storage/san.json
echo "the key of Pacemaker" >/etc/pacemaker/authkey
echo '[{"name": "node4", "address": "127.0.0.1", "remote": true, "online": true}]' >/run/vrms/hosts.json

echo "a cluster without the relay key sends nothing to its remote nodes"
expect "the host cannot be asked" ask
expect '"answer"' unmap_without_key

echo "with the key it does, and a host without the key cannot free a volume"
echo "the key of root" >/etc/vrms/relay.key
expect "no vrmsd listens on port 3122" ask
expect "the host that asks has no $CONFDIR/relay.key" unmap_without_key

echo "root reaches the relay without the key of Pacemaker"
rm /etc/pacemaker/authkey
"$vrms" relay node4 &
relay=$!
trap 'kill "$relay"' EXIT
for _ in $(seq 600); do
	says "no vrmsd listens" ask || break
	sleep 0.1
done
expect "node4: vrmsd does not run here" ask
