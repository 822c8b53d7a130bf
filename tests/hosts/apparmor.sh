# apparmor.sh - the steps of check.sh for tests/bench/apparmor.sh: how long AppArmor makes the start of a VM on one stock host.
# Among the logs, "times" gets the kind and the milliseconds of each start, and "policies" the checksums of the compiled profile.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# shellcheck disable=SC2016,SC2034 # The host's shell expands what is quoted, and the other scripts read the settings.
: "${logs:?}"
STEPS=(a_stock_host_boots the_starts_are_timed the_policies_are_compared)
export PROCESSORS=1

# Pacemaker and Debian's daily jobs would only disturb the times.
prepare_system() { # ROOT
	rm -f "$1"/etc/systemd/system/{timers.target.wants/*,multi-user.target.wants/{corosync,pacemaker}.service}
	cat >"$1/root/confined.xml" <<-'END'
		<domain type='qemu'><name>web1</name><uuid>6f1c1a52-6e0b-4f0c-9d55-0d1f5a3b7c01</uuid><memory unit='MiB'>16</memory>
		<os><type arch='x86_64'>hvm</type></os><devices>
		<disk type='file'><driver type='qcow2'/><source file='/var/lib/libvirt/images/web1.qcow2'/><target dev='vda'/></disk>
		<interface type='ethernet'><model type='virtio'/></interface>
		</devices></domain>
	END
	sed "s|</domain>|<seclabel type='none' model='apparmor'/>&|" "$1/root/confined.xml" >"$1/root/unconfined.xml"
}

a_stock_host_boots() {
	power_on node1
	on node1 'aa-enabled && cp /etc/apparmor/parser.conf . && qemu-img create -q -f qcow2 /var/lib/libvirt/images/web1.qcow2 64M'
}

# The host's own clock runs slowly, so this script takes the time.
start() { # KIND DEFINITION LINE_OF_PARSER_CONF
	local began_ms
	ask node1 "{ cat parser.conf; echo $3; } >/etc/apparmor/parser.conf"
	began_ms=$(date +%s%3N)
	ask node1 "virsh -q create --paused $2.xml"
	printf '%s\t%s\n' "$1" $(($(date +%s%3N) - began_ms))
	ask node1 'virsh -q destroy web1'
}

the_starts_are_timed() {
	start first confined '' >/dev/null
	for _ in $(seq "${VRMS_ROUNDS:-5}"); do
		start unconfined unconfined ''
		start default confined ''
		start no-expr-simplify confined Optimize=no-expr-simplify
	done >"$logs/times"
}

the_policies_are_compared() {
	ask node1 'cp parser.conf /etc/apparmor && virsh -q create --paused confined.xml
		for option in "" --Optimize=no-expr-simplify; do
			apparmor_parser -QKS $option /etc/apparmor.d/libvirt/libvirt-*01 | md5sum
		done' >"$logs/policies"
}
