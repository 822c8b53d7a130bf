#!/bin/sh
# check-removal PACKAGE - fails if the cluster needs an agent of that package.
# check-removal --apt   - does so for each package that apt is about to remove.  apt then changes nothing,
#                         whereas a refusal in prerm stops dpkg in the middle of an upgrade.  It also fails
#                         if an upgrade of fence-agents would take away the cluster's fence_sbd.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
[ $# = 1 ] || { echo "usage: check-removal PACKAGE | --apt" >&2; exit 2; }

# The running cluster's configuration, or else this host's last copy of it.
configuration() {
	timeout 20 cibadmin --query --scope configuration 2>/dev/null ||
		[ ! -e /var/lib/pacemaker/cib/cib.xml ] || cat /var/lib/pacemaker/cib/cib.xml
}

refuse_if_used() { # PATTERN REASON FIX
	configuration | grep -qE "$1" || return 0
	cat >&2 <<END
$package is not removed, because the cluster uses its agents.
$2
To upgrade the operating system, install VRMS for the new release in the same step.
To remove the package, first run "$3", see vrms-leave(8).
If this host has left the cluster for good, set VRMS_REMOVE_ANYWAY=yes.
END
	exit 1
}

# Debian has moved fence_sbd into fence-agents-sbd, which the new fence-agents does not depend on.  Nor can VRMS,
# because that package installs sbd and enables its unit.
keep_fence_sbd() { # ACTIONS
	split=4.12.1-2~exp1
	versions=$(echo "$1" | awk '$1 == "fence-agents" && $2 != "-" && $4 != "-" { print $2, $4; exit }')
	if echo "$1" | grep -q '^fence-agents-sbd '; then
		return 0
	fi
	if [ -n "$versions" ] && dpkg --compare-versions "${versions% *}" lt $split && dpkg --compare-versions "${versions#* }" ge $split; then
		configuration | grep -q 'type="fence_sbd"' || return 0
		echo "fence-agents is not upgraded, because this host would lose the cluster's fence_sbd." >&2
		echo "Repeat the command with fence-agents-sbd at its end." >&2
		exit 1
	fi
}

# apt.conf(5) describes the input under Pre-Install-Pkgs.
actions=$([ "$1" != --apt ] || cat)
packages=$1
[ "$1" != --apt ] || packages=$(echo "$actions" | awk '$5 == "**REMOVE**" { print $1 }')
[ "${VRMS_REMOVE_ANYWAY:-}" != yes ] || exit 0
keep_fence_sbd "$actions"
for package in $packages; do
	case $package in
	vrms-agents)
		refuse_if_used 'provider="vrms"|type="fence_vrms_(scsi|libvirt)"' \
			"A host that cannot stop a resource is fenced." "vrms leave cluster"
		;;
	vrmsd)
		refuse_if_used 'type="fence_vrms_verdict"' \
			"A fencing level without its fence_vrms_verdict fences nobody." "vrms leave fencing"
		;;
	esac
done
