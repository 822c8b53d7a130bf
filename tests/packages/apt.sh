#!/bin/sh
# apt takes each release's packages from the signed repository, and refuses a repository that was changed.
# The hook for apt refuses only the removal of agents that the cluster uses.  The packages are empty.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
top=$(realpath "${srcdir:-.}")
# shellcheck source=tests/cli/lib.sh
. "$top/tests/cli/lib.sh"
PATH=$PATH:/usr/sbin
needs "apt-ftparchive gpg gpg-agent cibadmin" "apt-utils gpg gpg-agent pacemaker-cli-utils"
work=$(mktemp -d)
export GNUPGHOME="$work/keys" APT_CONFIG="$work/apt.conf" LC_ALL=C
trap 'gpgconf --kill gpg-agent; rm -rf "$work"' EXIT
trap 'exit 130' HUP INT TERM
cd "$work"
umask 022
mkdir -m 700 keys
mkdir -p tree/DEBIAN host/etc/apt/apt.conf.d host/etc/apt/preferences.d host/var/cache/apt
echo "Dir \"$work/host\"; APT::Architecture \"amd64\"; APT::Sandbox::User \"$(id -un)\";" >apt.conf
for name in one two; do
	gpg --quiet --batch --passphrase '' --quick-generate-key "$name@example.org" ed25519 sign never
done
for version in 1~bookworm1 2~bookworm1 1~trixie1 3; do
	printf 'Package: vrms\nVersion: %s\nArchitecture: amd64\nMaintainer: a\nDescription: a\n' $version >tree/DEBIAN/control
	dpkg-deb --root-owner-group --build tree . >/dev/null
done

add() { "$top/packaging/apt-repository.sh" "$1" "the repository" "$2"; } # KEY PACKAGE
update() { # SUITE
	rm -rf host/var/lib/apt
	mkdir -p host/var/lib/apt/lists/partial
	echo "deb [signed-by=$work/key.asc] copy:$work/served $1 main" >host/etc/apt/sources.list
	apt-get update -qq --error-on=any
}
offers() { # SUITE VERSIONS
	update "$1"
	[ "$(apt-cache madison vrms | cut -d '|' -f 2 | xargs)" = "$2" ] || fail "$1 has: $(apt-cache madison vrms)"
}

for package in vrms_*~*.deb; do
	add one@example.org "$package"
done
cp -R "the repository" served
cp served/vrms.asc key.asc
offers bookworm "2~bookworm1 1~bookworm1"
offers trixie 1~trixie1

refused 'exactly one secret key' add three@example.org vrms_1~trixie1_amd64.deb
refused 'exactly one secret key' add example.org vrms_1~trixie1_amd64.deb
refused 'vrms_3_amd64.deb is no package whose' add one@example.org vrms_3_amd64.deb
refused 'apt.conf is no package' add one@example.org apt.conf
diff -r "the repository" served

sed -i 's/^Version: 1/Version: 9/' served/dists/trixie/main/binary-amd64/Packages
refused 'Hash Sum mismatch' update trixie
gpg --armor --export two@example.org >key.asc
refused 'is not signed' update bookworm

hook() { printf 'VERSION 2\nDir=/\n\nlibc6 1 < 2 **CONFIGURE**\n%s\n' "$1" | CIB_file=cib.xml "$top/packaging/check-removal.sh" --apt; }
cibadmin --empty | sed 's|<resources/>|<resources><primitive id="a" class="ocf" provider="vrms" type="Drbd"/></resources>|' >cib.xml
refused 'vrms-agents is not removed' hook 'vrms-agents 1 > - **REMOVE**'
hook 'vrms-agents 1 < 2 **CONFIGURE**'
hook 'vrmsd 1 > - **REMOVE**'
split='fence-agents 4.12.1-1 < 4.16.0-3 **CONFIGURE**'
hook "$split"
sed -i 's|</resources>|<primitive id="s" class="stonith" type="fence_sbd"/>&|' cib.xml
refused 'would lose the cluster.s fence_sbd' hook "$split"
hook "$split
fence-agents-sbd - < 4.16.0-3 **CONFIGURE**"
hook 'fence-agents 4.16.0-3 < 4.16.0-4 **CONFIGURE**'
export VRMS_REMOVE_ANYWAY=yes
hook 'vrms-agents 1 > - **REMOVE**'
