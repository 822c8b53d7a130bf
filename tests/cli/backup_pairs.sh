#!/bin/bash
# A point's disks are paired with the VM's by their serial numbers and paths, and never by their targets.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

needs "qemu-nbd jq" "qemu-utils jq"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export VRMS_BACKUP_REPOSITORY=$work/repository LIBVIRT_DEFAULT_URI=test://$work/host.xml VRMS_STATEDIR=$work/state
backup() { "${VRMS_BACKUP:-./vrms-backup}" "$@"; }

# libvirt's test driver gets a VM that is off.
define() { # TARGET:IMAGE[:SERIAL[:FIRST_IMAGE#MARK]]...
	local disk target image serial first disks='' rows=''
	for disk; do
		IFS=: read -r target image serial first <<<"$disk"
		serial=${serial/#vrms/vrms000000000000000} # It gets the length of one that VRMS draws.
		[ -e "$work/$image.raw" ] || printf %-512s "$image" >"$work/$image.raw"
		disks+="<disk type='file'><driver type='raw'/><source file='$work/$image.raw'/><target dev='$target'/>"
		disks+="${serial:+<serial>$serial</serial>}</disk>"
		rows+=${first:+<disk path=\"$work/$image.raw\" first=\"$work/${first%#*}.raw#vrms000000000000000${first#*#}\"/>}
	done
	echo "<node><domain type='test' xmlns:test='http://libvirt.org/schemas/domain/test/1.0'><name>web</name>
		<uuid>00000000-0000-0000-0000-00000000000${UUID:-1}</uuid><memory>1024</memory><os><type>hvm</type></os>
		<metadata><v:disks xmlns:v='urn:vrms:disks'>$rows</v:disks></metadata><devices>$disks</devices>
		<test:runstate>5</test:runstate></domain></node>" >"$work/host.xml"
}
take() { define "$@" && backup take web >/dev/null; }
# EXPECTED has a word for each disk of the latest point: its partner, a suspect with "?", or "-".
pairs() { # EXPECTED SITUATION DISK...
	local got
	define "${@:3}"
	got=$(backup show web --pairs --json | jq -r '[.[] | .partner // (if .suspect then .suspect + "?" else "-" end)] | join(" ")')
	[ "$got" = "$1" ] || fail "$2: the pairs are \"$got\", not \"$1\""
}

backup init >/dev/null
take vda:a vdb:b
pairs "vda vdb" "nothing has changed" vda:a vdb:b
pairs "vdb vda" "the targets are swapped" vda:b vdb:a
pairs "vda -" "a disk is removed" vda:a
pairs "- vda" "the other disk has taken its target" vda:b
pairs "vda -" "a new disk has taken its target" vda:a vdb:c:vrms1
pairs "vda -" "a new disk has taken its path" vda:a vdb:b:vrms1
expect 1 "is another one" -- backup restore web --define --overwrite --trust
pairs "vda vdb" "the admin has added a serial number" vda:a vdb:b:data
pairs "vda vdb" "the disk has moved" vda:a vdb:c::b#1
pairs "vda -" "another disk has begun at its path" vda:a vdc:c::b#2
pairs "- vdb" "a disk has moved to the path of one that is removed" vdb:a::b#1
pairs "vda vdb?" "the disk was moved or replaced by hand" vda:a vdb:c
expect 1 "may be another one" -- backup restore web --define --overwrite
[ "$(xargs <"$work/c.raw")" = c ] || fail "the restore has overwritten a disk that is in no point"
pairs "vda vdb?" "the disk has moved, and its old image is attached" vda:a vdb:c::b#1 vdc:b

take vdb:c::b#1 vdc:b
pairs "vdb vdc" "the point has both of them" vdb:c::b#1 vdc:b
pairs "vdb vdc" "and the disk has moved again" vdb:d::b#1 vdc:b

take vdb:c::b#1 vdc:d::b#2
pairs "vdb vdc" "two disks have begun at one path" vdb:c::b#1 vdc:d::b#2
pairs "- vdc" "one of them is removed" vdc:d::b#2
pairs "- vdc" "and the other has moved to its path" vdc:c::b#2
pairs "vdb? vdc" "and a third has moved to its path" vdb:c::e#3 vdc:d::b#2

take vda:a:system vdb:b:data
pairs "vda vdb?" "a disk with another serial number of the admin has the path" vda:a:system vdb:b:logs

take vda:a:vrms1 vdb:b:vrms2
pairs "vdb vda" "disks with serial numbers have moved" vda:c:vrms2 vdb:d:vrms1
pairs "vda -" "an image has taken the target of one" vda:a:vrms1 vdb:c
pairs "vda vdb" "one was detached and attached again" vda:a:vrms1 vdb:b
UUID=2 pairs "vda vdb?" "the VM was made anew" vda:a:vrms3 vdb:c:vrms4
[ "$failures" = 0 ]
