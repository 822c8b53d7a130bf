# fetch-remoted.sh DIRECTORY: put pacemaker-remoted there, in the version of the installed Pacemaker.
# SPDX-License-Identifier: GPL-2.0-or-later
#
# shellcheck shell=sh
# vrms-lab feeds this to "sh -s".  Debian's package pacemaker-remote conflicts with pacemaker, so it is
# downloaded and unpacked, and never installed.  The program needs no library that pacemaker does not.
set -eu
directory=$1
version=$(dpkg-query -W -f '${Version}' pacemaker)
[ ! -x "$directory/pacemaker-remoted" ] || ! grep -qsxF "$version" "$directory/version" || exit 0

umask 022
mkdir -p "$directory"
work=$(mktemp -d "$directory/fetch.XXXXXX")
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
cd "$work"

apt-get -q -o APT::Sandbox::User=root download "pacemaker-remote=$version" >&2 || {
	echo "apt cannot download pacemaker-remote $version; run apt-get update, and upgrade pacemaker" >&2
	exit 1
}
dpkg-deb -x pacemaker-remote_*.deb tree
echo "$version" >version
mv tree/usr/sbin/pacemaker-remoted version "$directory/"
