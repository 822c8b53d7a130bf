#!/bin/bash
# firmware-guest.sh - a guest with UEFI reads its sealed secret wherever the cluster or a backup takes it.
# It sources helpers/recover-lib.sh and helpers/manual-lib.sh through firmware-lib.sh.
# Environment: VRMS_DISK is "volume", which is the default, or "file".
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/firmware-lib.sh
. "$(dirname "$0")/helpers/firmware-lib.sh"
# shellcheck source=tests/lab/helpers/real-guest.sh
. "$(dirname "$0")/helpers/real-guest.sh"

HANDLE=0x81000100
VARIABLE=/sys/firmware/efi/efivars/Word-$UUID

# The sealed object is kept in the TPM, so an older state of the same TPM does not have the word.
# Each word also becomes a UEFI variable of its own.
seal() { # WORD
	in_guest win "set -e; cd /run; printf '\\7\\0\\0\\0$1' >${VARIABLE/Word/$1}
		tpm2 clear -c l; tpm2 createprimary -Q -G ecc -c primary
		printf $1 | tpm2 create -Q -C primary -i- -u public -r private -a 'userwithauth|noda'
		tpm2 load -Q -C primary -u public -r private -c sealed; tpm2 evictcontrol -Q -c sealed $HANDLE"
}
finds() { # WORD
	await_guest win
	same "the secret" "$1" "$(in_guest win "tpm2 unseal -c $HANDLE")"
	same "the variable" "$1" "$(in_guest win "cat ${VARIABLE/Word/$1} | tail -c +5")"
}
configure_backups() { # HOST...
	local host
	for host; do
		echo "a secret" | put "$host" /etc/vrms/backup.key
		printf '%s\n' 'repository = /srv/backup' 'key_file = /etc/vrms/backup.key' '[vm *]' 'full = yearly' |
			put "$host" /etc/vrms/backup.conf
	done
}

set_up() {
	local disk=/srv/disk/win.qcow2
	cp "$SMALL_GUEST" "$SAN/disk/win.qcow2"
	if [ "${VRMS_DISK:-volume}" = volume ]; then
		disk=/dev/san/win
		vrms storage create "$disk" "$(qemu-img info --output json "$SMALL_GUEST" | jq '."virtual-size" / 1048576')M"
		vrms storage activate "$disk"
		in_node node1 qemu-img convert -n -O qcow2 /srv/disk/win.qcow2 "$disk"
		vrms storage deactivate "$disk"
	fi
	add_win /usr/share/OVMF/OVMF_CODE_4M.fd /usr/share/OVMF/OVMF_VARS_4M.fd "$disk" --prefer node3
	await_guest win
}

# A busy machine can delay the copy, so the power is cut as soon as it has arrived.
power_cut() {
	seal first
	wait_until 40 "node1 has the change" has_copy node1 tpm node3 "$TPM"
	lab power off node3
	wait_until 300 "the VM fails over" runs_off node3
	finds first
}

other_host() { [ "$(host_of win)" = node1 ] && echo node2 || echo node1; }

live_migration() {
	vrms vm migrate win "$(other_host)"
	in_node "$(host_of win)" grep -q first "$TPM" || fail "the target's file is blank"
	finds first
}

cold_move() {
	seal second
	vrms vm migrate win "$(other_host)" --cold --yes
	finds second
}

restore() {
	configure_backups node1 node2
	backup init --encrypt
	ASK=node1 backup schedule run
	ASK=node2 backup schedule run
	cp -a "$SAN/backup" "$AWAY/backup"
	seal third
	ASK=$(other_host) vrms vm restore win win@1 --yes --no-save
	finds second
	in_guest win "test ! -e ${VARIABLE/Word/third}"
}

site_recovery() {
	cp -a "$AWAY/backup" "$SAN/backup"
	configure_backups kvm1
	backup recover --plan /srv/plan
	edit_plan "$SAN/plan"
	backup recover /srv/plan --yes
	finds second
	wait_until 120 "kvm2 has the state too" has_copy kvm2 tpm "$(host_of win)" "$TPM"
}

need_real_guests
lab_up -n 3 --san lvm --boot-delay 1h
run_case set_up "a guest boots by UEFI, and has a TPM"
run_case power_cut "it finds its secret and its variable after a power cut"
run_case live_migration "it finds them after a live migration"
run_case cold_move "it finds newer ones on a host that had the older ones"
run_case restore "a restore from another host brings back those of the point"
ASK=kvm1
new_lab_up -n 2 --san lvm
run_case site_recovery "it finds them on another site"
rm -rf "$AWAY"
finish
