#!/bin/sh
# With the capabilities that vrmsd.service leaves to vrmsd's children, libvirt can start ssh, and files can
# be tried as QEMU's user.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

needs "virsh jq" "libvirt-clients jq"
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

unshare --mount mount -t tmpfs none /tmp 2>/dev/null || skip "needs a mount namespace"

# The directory is read-only, as ProtectHome= makes /home.
what_lacks() {
	jq -n --arg xml "<domain type='test'><name>web</name><memory>1024</memory><os><type>hvm</type></os><devices><disk type='file'>
		<source file='$work/home/disk'/><target dev='vda'/></disk></devices></domain>" '{verb: "fit", uri: "test:///default", $xml}' |
		unshare --mount sh -ec "mount -t tmpfs none /var/lib; install -d -o nobody /var/lib/libvirt/qemu
			mount --bind -o ro $work/home $work/home
			exec setpriv --no-new-privs --bounding-set -all,$capabilities ${VRMS:-./vrms} answer vm" | jq -r '.answer.lacks.disk // "nothing"'
}
mkdir "$work/home"
truncate -s 1M "$work/home/disk"
[ "$(what_lacks)" = "QEMU's user may not enter a directory above $work/home/disk" ] || fail "in a closed directory it lacks $(what_lacks)"
chmod 755 "$work"
for mode in 600 666; do
	chmod $mode "$work/home/disk"
	[ "$(what_lacks)" = nothing ] || fail "with the mode $mode: $(what_lacks)"
done
