# firmware-lib.sh - what the tests of firmware states share.  It sources recover-lib.sh.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# shellcheck source=tests/lab/helpers/recover-lib.sh
. "$(dirname "$0")/helpers/recover-lib.sh"

[ -e /usr/share/OVMF/OVMF_VARS_4M.fd ] || skip_all "no OVMF (Debian package: ovmf)"
command -v swtpm_setup >/dev/null || skip_all "no TPM (Debian packages: swtpm, swtpm-tools)"
[ -x /sbin/lvm ] || skip_all "no lvm (Debian package: lvm2)"
losetup --find >/dev/null || skip_all "this machine has no loop devices"

UUID=77000000-0000-4000-9000-000000000abc
RECORD=/var/lib/vrms/firmware/$UUID

# Adds the VM "win", which has UEFI and a TPM.
add_win() { # FIRMWARE TEMPLATE DISK OPTION...
	cat >"$SAN/win.xml" <<-END
		<domain type='qemu'><name>win</name><uuid>$UUID</uuid><memory unit='MiB'>256</memory>
		<os><type arch='x86_64' machine='q35'>hvm</type><loader readonly='yes' type='pflash'>$1</loader>
		<nvram template='$2'/></os><features><acpi/></features>
		<devices><tpm model='tpm-crb'><backend type='emulator' version='2.0'/></tpm></devices></domain>
	END
	vrms vm add /srv/win.xml --yes --disk "$3,format=qcow2" --no-watchdog --param migration_transport=tcp \
		--param migrate_options=--unsafe --param force_stop=true "${@:4}"
}
runs_off() { local host; host=$(host_of win) && [ -n "$host" ] && [ "$host" != "$1" ]; } # HOST
has_copy() { # HOST PART OWNER FILE: the host's record has what the owner has in that file
	in_node "$1" cat "$RECORD" | jq -r ".parts.$2.data" | base64 -d |
		python3 -c 'import sys, zlib; sys.stdout.buffer.write(zlib.decompress(sys.stdin.buffer.read()))' |
		cmp - <(in_node "$3" cat "$4")
}
# shellcheck disable=SC2034 # The tests use these.
TPM=/var/lib/libvirt/swtpm/$UUID/tpm2/tpm2-00.permall VARIABLES=/var/lib/libvirt/qemu/nvram/win_VARS.fd
