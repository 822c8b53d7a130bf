#!/bin/sh
# With the capabilities that vrmsd.service leaves to vrmsd's children, libvirt can start ssh.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

needs virsh libvirt-clients
setpriv --bounding-set -all true 2>/dev/null || skip "only root can limit capabilities"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
printf '#!/bin/sh\ntouch "%s/started"\n' "$work" >"$work/ssh"
chmod +x "$work/ssh"
capabilities=$(sed -n 's/^CapabilityBoundingSet=//p' "${srcdir:-.}/quorum/vrmsd.service.in" | xargs |
	sed 's/CAP_/+/g; s/ /,/g' | tr '[:upper:]' '[:lower:]')
! setpriv --no-new-privs --bounding-set "-all,$capabilities" \
	virsh -c "qemu+ssh://host.invalid/system?command=$work/ssh" hostname >"$work/said" 2>&1 || fail "virsh has connected"
[ -e "$work/started" ] || fail "libvirt has not started ssh: $(cat "$work/said")"
