#!/bin/sh
# Stands in for lvm, dmsetup, "vrms storage" and "crm_resource --wait" on a host of the model test, which has no
# device-mapper and no cluster.  The real lvm, which tests/lab/lvm.sh uses, would take most of the test's time.  For the
# same reason it answers a query for the whole CIB itself.
#
# The group "san" has room for the volumes vm-vda and vm-vdb, whose extents are two files.  A volume exists while a file
# with its UUID does, and it is mapped while /dev/san has a link to the host's loop device for its extents.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
volumes=/etc/vrms/storage/volumes

report() { # lv|pv
	printf '{"report": [{"%s": [' "$1"
	comma=
	for disk in vda vdb; do
		[ -e $volumes/vm-$disk ] || continue
		read -r uuid <$volumes/vm-$disk
		printf '%s{"lv_path": "/dev/san/vm-%s", "lv_name": "vm-%s", "lv_uuid": "%s", "lv_size": "%s",
			"lv_tags": "vrms_ready", "lv_health_status": "", "pv_name": "/dev/disk/by-id/slot-%s",
			"seg_start": "0", "pe_start": "0", "pvseg_start": "0", "vg_extent_size": "4194304"}' \
			"$comma" $disk $disk "$uuid" "$(stat -L -c %s /dev/disk/by-id/slot-$disk)" $disk
		comma=,
	done
	echo ']}]}'
}

map() { # ARGUMENTS
	for disk in vda vdb; do
		case $1 in
		*-ay*/dev/san/vm-$disk*) [ ! -e $volumes/vm-$disk ] || [ -e /dev/san/vm-$disk ] || ln /dev/slot-$disk /dev/san/vm-$disk ;;
		esac
	done
}

is_open() { [ -n "$(find /proc/[0-9]*/fd -lname "$1" -print -quit 2>/dev/null)" ]; }

list_mappings() {
	for disk in vda vdb; do
		[ -e /dev/san/vm-$disk ] || continue
		if is_open /dev/san/vm-$disk; then printf 1; else printf 0; fi
		echo ":LVM-model::san-vm--$disk"
	done
}

case "${0##*/} $*" in
'dmsetup info '*) list_mappings ;;
'dmsetup remove '*) ! is_open "/dev/san/vm-${2##*-}" && rm "/dev/san/vm-${2##*-}" ;;
'cibadmin --query' | 'cibadmin --query --node n'?) exec cat "${CIB_file:?no cluster}" ;;
'lvm lvs '*) report lv ;;
'lvm pvs '*) report pv ;;
'lvm vgs '*) echo '{"report": [{"vg": [{"vg_name": "san", "vg_free": "1073741824"}]}]}' ;;
'lvm lvchange '*) map "$*" ;;
lvm* | dmsetup*) echo "the model test has no stand-in for this call" >&2 && exit 1 ;;
'vrms storage prepare '*) test -e "$volumes/${3##*/}" ;;
'vrms storage create '*)
	set -C
	cat /proc/sys/kernel/random/uuid >"$volumes/${3##*/}"
	;;
'vrms storage activate '*) ;; # vm.py maps the volumes on the target of a migration.
'crm_resource --wait '*) ;;
*) exec "$(PATH=${PATH#*:} command -v "${0##*/}")" "$@" ;;
esac
