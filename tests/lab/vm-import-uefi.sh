#!/bin/bash
# vrms vm import on one host: which boot loaders it finds on which disks, and what becomes of old UEFI
# variables.  No guest runs; import-boot.sh shows that the firmware follows these entries.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/cli/import_lib.sh
. "$(dirname "$0")/../cli/import_lib.sh"
# shellcheck source=tests/lab/helpers/lone-host.sh
. "$(dirname "$0")/helpers/lone-host.sh"

needs "sfdisk mformat python3" "fdisk mtools python3"
mkdir source to
cd source
exec </dev/null
DISK=vm-100-disk-0.raw VARIABLES=vm-100-disk-1.raw
import() { vrms vm import --to "$work/to" --state-dir "$work/state" --virt-type qemu --backup no --net none --no-start "$@"; }

# Each file is a day newer than the one before it.  The other directories spread \EFI over several clusters.
make_disk() { # TABLE MFORMAT-OPTIONS FILE...
	local file day=10
	rm -rf $DISK EFI
	truncate -s 48M $DISK
	printf 'label: %s\n2048,2048,L\n4096,81920,U\n' "$1" | sfdisk -q $DISK
	# shellcheck disable=SC2086 # These are several options.
	mformat -i $DISK@@2M -t 40 -h 64 -s 32 $2
	mmd -i $DISK@@2M ::EFI "::EFI/an empty directory with a rather long name, number "{1..20}
	mkdir EFI
	for file in "${@:3}"; do
		mkdir -p "EFI/${file%/*}"
		echo MZ >"EFI/$file"
		touch -d "2024-01-$((day += 1))" "EFI/$file"
	done
	[ $# = 2 ] || mcopy -s -m -i $DISK@@2M EFI/* ::EFI
}

# Checks the size, Secure Boot's key and the files in the boot order, keeps the variables, and removes the VM.
has_variables() { # TEXT
	mv ../to/vm-nvram.raw $VARIABLES
	expect 0 "540672 $1." -- python3 - $VARIABLES <<'END'
import re, struct, sys
data, at, values = open(sys.argv[1], 'rb').read(), 100, {}
while data[at:at + 2] == b'\xaa\x55':
    name, size = struct.unpack_from('<II', data, at + 36)
    if data[at + 2] == 0x3f:
        values[data[at + 60:at + 58 + name].decode('utf-16le')] = data[at + 60 + name:][:size]
    at += (63 + name + size) // 4 * 4
entries = b''.join(values['Boot%04X' % number] for number in struct.iter_unpack('<H', values.get('BootOrder', b'')))
paths = re.findall(r'\\EFI\\([ -~]*)', entries.replace(b'\0', b'').decode('latin1'))
print(len(data), 'keys' if 'PK' in values else 'open', *[path.replace('\\', '/') for path in paths], end='.\n')
END
	virsh -q undefine --nvram vm
	rm ../to/*
}

# ---- FAT32, FAT16 and FAT12
make_disk gpt '-F -c 1' centos/shimx64.efi almalinux/{shimx64,grubx64,mmx64}.efi
expect 0 "would get the variables of" -- import $DISK --name vm --memory 64M --dry-run
expect 0 'a boot entry for \EFI\almalinux\shimx64.efi' -- import $DISK --name vm --memory 64M
has_variables "open almalinux/shimx64.efi centos/shimx64.efi"
expect 0 -- import $DISK --name vm --memory 64M --firmware uefi
has_variables "open almalinux/shimx64.efi centos/shimx64.efi"
write_conf vm local:100/$DISK
printf 'bios: ovmf\nmachine: q35\n' >>vm.conf
make_disk dos '-c 2' Boot/bootx64.efi Microsoft/Boot/bootmgfw.efi systemd/systemd-bootx64.efi
expect 0 -- import vm.conf
has_variables "open systemd/systemd-bootx64.efi Microsoft/Boot/bootmgfw.efi"
make_disk gpt ''
expect 0 "no disk has a known boot loader" -- import vm.conf
has_variables open
make_disk gpt '-c 32' GRUB/grubx64.efi BOOT/BOOTX64.EFI
expect 0 -- import vm.conf
has_variables "open BOOT/BOOTX64.EFI GRUB/grubx64.efi"

# ---- old variables keep their order and their lack of keys, and get only the entries that they lack
echo "efidisk0: local:100/$VARIABLES,efitype=4m,pre-enrolled-keys=1" >>vm.conf
mcopy -s -i $DISK@@2M EFI/GRUB ::EFI/new
expect 0 -- import vm.conf
has_variables "open BOOT/BOOTX64.EFI GRUB/grubx64.efi new/grubx64.efi"
make_disk gpt '' debian/shimx64.efi
expect 0 "default keys" -- import vm.conf --disk efidisk0=none
has_variables "keys debian/shimx64.efi"

# The firmware of 2 MiB has a file of 128 KiB.
sed -i 's/,efitype=.*//' vm.conf
truncate -s 128K $VARIABLES
printf '\0\0\2' | dd of=$VARIABLES bs=1 seek=32 conv=notrunc status=none
printf '\xb8\xdf\0' | dd of=$VARIABLES bs=1 seek=88 conv=notrunc status=none
expect 0 -- import vm.conf
has_variables "keys debian/shimx64.efi"
truncate -s 4K $VARIABLES
expect 0 "efidisk0 has no UEFI variables of OVMF" -- import vm.conf
has_variables "open debian/shimx64.efi"
rm $VARIABLES
expect 0 "the UEFI variables stay behind" -- import vm.conf
has_variables "open debian/shimx64.efi"
[ $failures = 0 ]
