#!/bin/bash
# mapper.sh - stands in for lvm and dmsetup in a node of "--san lvm" (lab/node/lvm.h).  It implements
# only the calls that VRMS makes.
#
# The real lvm keeps the metadata.  A loop device maps only one range, so a new volume is put into the
# middle of the largest gap, and can grow only at its end.
# SPDX-License-Identifier: GPL-2.0-or-later
set -euo pipefail
shopt -s nullglob
LVM=/sbin/lvm

as_dmsetup() {
	local path name open
	open=$(find /proc/[0-9]*/fd -lname '/dev/*/*' -printf '%l\n' 2>/dev/null) || : # processes end meanwhile
	for path in /dev/*/*; do
		[ -b "$path" ] || continue
		name=${path#/dev/} name=${name//-/--} name=${name/\//-}
		case $1:$'\n'$open$'\n' in
		info:*$'\n'$path$'\n'*) echo "1:LVM-lab::$name" ;;
		info:*) echo "0:LVM-lab::$name" ;;
		remove:*$'\n'$path$'\n'*) [ "$name" != "$2" ] || { echo "Device or resource busy" >&2; exit 1; } ;;
		remove:*) [ "$name" != "$2" ] || exec rm "$path" ;;
		esac
	done
	[ "$1" = info ] || { echo "No such device" >&2; exit 1; }
}

report() { "$LVM" "$1" --devices "$devices" --config "$settings" --noheadings --units b --nosuffix "${@:2}"; }

map() { # -ay|--refresh SELECTION
	local rows path lun first extent extent_bytes bytes count
	rows=$(report pvs --segments -o lv_path,pv_name,pe_start,pvseg_start,vg_extent_size,lv_size,seg_count --select "$2")
	while read -r path lun first extent extent_bytes bytes count; do
		[ -n "$path" ] || continue
		[ "$count" = 1 ] || { echo "the lab cannot map $path: it is in $count pieces" >&2; exit 5; }
		if [ -b "$path" ]; then [ "$1" = --refresh ]; else [ "$1" = -ay ]; fi || continue
		mkdir -p "${path%/*}"
		vrms-lab node-map "$path" "/srv/${lun##*/}" $((first + extent * extent_bytes)) "$bytes"
		chmod 666 "$path" # the lab's libvirt changes no owners
	done <<<"$rows"
}

place() { # BYTES: "LUN:FIRST-LAST", or nothing when it fits nowhere
	report pvs --segments -o pv_name,pvseg_start,pvseg_size,vg_extent_size --select segtype=free |
		awk -v bytes="$1" '$3 > most && $3 * $4 >= bytes {
			most = $3
			best = sprintf("%s:%d-%d", $1, $2 + ($3 - bytes / $4) / 2, $2 + $3 - 1)
		} END { print best }'
}

if [ "${0##*/}" = dmsetup ]; then
	# With --retry, libdm tries for five seconds (DM_IOCTL_RETRIES in libdm/ioctl/libdm-iface.c).
	while [ "${3:-}" = --retry ] && [ $SECONDS -lt 5 ]; do
		! why=$(as_dmsetup "$@" 2>&1) || exit 0
		[[ $why = *busy ]] || break
		sleep 0.2
	done
	as_dmsetup "$@"
	exit
fi
[ "${2:-} ${4:-}" = '--devices --config' ] || exec "$LVM" "$@"
# VRMS does not read the node's lvm.conf, so the settings for a kernel without device-mapper are added here.
devices=$3 settings="$5 global/activation=0 global/use_aio=0 backup/archive=0"
settings+=' devices/obtain_device_list_from_udev=0 devices/preferred_names=["lab-lun"]'
set -- "${@:1:4}" "$settings" "${@:6}"
case "$1 ${6:-} ${7:-}" in
'lvchange -ay --select' | 'lvchange --refresh --select') map "$6" "$8" ;;
'lvchange --refresh '*) map --refresh "lv_path=$7" ;;
lvextend*) exec "$LVM" "$@" --alloc contiguous ;;
lvcreate*)
	[[ $* =~ -L\ ([0-9]+)b ]]
	range=$(place "${BASH_REMATCH[1]}")
	exec "$LVM" "$@" --alloc contiguous ${range:+"$range"}
	;;
*) exec "$LVM" "$@" ;;
esac
