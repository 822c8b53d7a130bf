# lib.sh - a clean Debian in $host that installs from a signed repository, by the commands of the manual.
# With VRMS_KEEP=yes the roots stay, in /var/tmp/vrms-debian.*.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -euo pipefail
top=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=tests/cli/lib.sh
. "$top/tests/cli/lib.sh"
umask 022
work=$(mktemp -d /var/tmp/vrms-debian.XXXXXX)
host=$work/host
export GNUPGHOME=$work/keys
trap 'gpgconf --kill gpg-agent; [ -n "${VRMS_KEEP:-}" ] || rm -rf --one-file-system "$work"' EXIT
trap 'exit 130' HUP INT TERM
chmod 755 "$work" # apt downloads as a user of its own.

inside() { # ROOT COMMANDS
	"$top/packaging/root.sh" run "$1" env -C /src DEBIAN_FRONTEND=noninteractive \
		VRMS_LAB_JOBS="${VRMS_LAB_JOBS:-4}" bash -ec "$2" </dev/null
}

typed() { # WHERE PAGE BEGINNING [COUNT]: see tests/lab/manual.py.  WHERE is "machine" or a root.
	local lines
	lines=$("$top/tests/lab/manual.py" show "${@:2}") || exit
	echo "# $lines"
	if [ "$1" = machine ]; then bash -ec "$lines"; else inside "$1" "$lines"; fi
}

# The root gets what a lab needs in the place of the recommended packages, which would take many minutes.
install_host() { # RELEASE TARBALL PACKAGE...
	"$top/packaging/root.sh" new "$1" "$host" "$("$top/packaging/packages.sh" "$1" run,demo unit,demo) jq python3"
	echo 'APT::Install-Recommends "false"; APT::Get::Assume-Yes "true"; quiet "1";' >"$host/etc/apt/apt.conf.d/unattended"
	mkdir "$host/src"
	tar -xf "$2" -C "$host/src" --strip-components=1
	mkdir -m 700 "$GNUPGHOME"
	printf 'batch\npassphrase-file /dev/null\npinentry-mode loopback\n' >"$GNUPGHOME/gpg.conf"
	typed machine installing.md#install-and-upgrade-hosts-with-apt 'gpg --quick-generate-key'
	"$top/packaging/apt-repository.sh" vrms@example.org "$host/src/build/apt" "${@:3}"
	typed "$host" installing.md#install-and-upgrade-hosts-with-apt 'cp -R'
	typed "$host" installing.md#install-and-upgrade-hosts-with-apt 'install -D'
	typed "$host" installing.md#install-and-upgrade-hosts-with-apt 'apt update'
	typed "$host" installing.md#install-and-upgrade-hosts-with-apt 'apt policy'
	inside "$host" "apt-cache policy vrms | grep -A 1 -F '***' | grep file:/srv/apt"
	inside "$host" "apt-get install vrms-lab"
}
