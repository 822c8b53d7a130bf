#!/bin/bash
# A restore in place writes only the blocks that differ, and writes a new image where the old one
# cannot be kept.
#
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

backup=$(readlink -f "${VRMS_BACKUP:-./vrms-backup}")
needs "qemu-img qemu-io qemu-nbd nbdkit" "qemu-utils nbdkit"
work=$(mktemp -d "${TMPDIR:-/tmp}/backup-update.XXXXXX")
server=
trap '[ -z "$server" ] || kill "$server"; rm -rf "$work"' EXIT
cd "$work"
export VRMS_STATEDIR=$work/state VRMS_BACKUP_REPOSITORY=$work/repository LIBVIRT_DEFAULT_URI=test:///default
"$backup" init >/dev/null

# The disk has 4 MiB of data, a hole, and a last block that is not whole.
head -c 4M /dev/urandom >original
truncate -s 20M original
head -c 1024 /dev/urandom >>original

change() { # FORMAT FILE: a block of data, one that becomes zero, one in the hole, and the last one
	qemu-io -f "$1" -c "write -q -P 1 70k 1k" -c "write -q -z -u 2M 64k" -c "write -q -P 2 12M 4k" \
		-c "write -q -P 3 20M 512" "$2"
}
is_restored() { qemu-img compare -q -f raw -F "$1" original "$2" || fail "$2 differs from the restore point"; }
restore() { "$backup" restore "$1" --disk "vda=$work/disk.$1" --overwrite "${@:2}"; }

for format in raw qcow2; do
	echo "$format: the file stays, and gets only what differs"
	qemu-img convert -O $format original disk.$format
	"$backup" take $format --image "vda=$work/disk.$format" >/dev/null
	change $format disk.$format
	chmod 644 disk.$format
	inode=$(stat -c %i disk.$format)
	expect 0 "vda: 193.0 KiB rewritten" -- restore $format
	is_restored $format disk.$format
	[ "$(stat -c '%i %a' disk.$format)" = "$inode 600" ] || fail "the file was replaced, or all can read it"
	touch -d 2020-02-02 disk.$format
	expect 0 "vda is unchanged" -- restore $format
	[ "$(date -r disk.$format +%F)" != 2020-02-02 ] || fail "the agent would resume memory from before the restore"
done

echo "the image's bitmap has recorded the restore"
change qcow2 disk.qcow2
"$backup" take qcow2 --image "vda=$work/disk.qcow2" >/dev/null
expect 0 -- "$backup" restore qcow2@1 --disk "vda=$work/disk.qcow2" --overwrite
expect 0 "vda: incremental" "changed 256.0 KiB" -- "$backup" take qcow2 --image "vda=$work/disk.qcow2"
expect 0 -- "$backup" restore qcow2 --disk vda=copy.qcow2
is_restored qcow2 copy.qcow2

echo "a second restore to the same file is refused, also while no QEMU has the image open"
mkdir slow
cat >slow/qemu-nbd <<END
#!/bin/bash
touch $work/waits
while [ -e $work/waits ]; do sleep 0.1; done
exec $(command -v qemu-nbd) "\$@"
END
chmod +x slow/qemu-nbd
for image in new.qcow2 disk.qcow2; do
	PATH=$work/slow:$PATH "$backup" restore qcow2@1 --disk "vda=$work/$image" --overwrite >/dev/null &
	soon test -e waits
	for way in "" --whole; do
		expect 1 "another process is using it" -- "$backup" restore qcow2@2 --disk "vda=$work/$image" --overwrite $way
	done
	rm waits
	wait $! || fail "the first restore to $image has failed"
	is_restored qcow2 $image
done

echo "a disk on the network gets no other write"
cp original far
change raw far
nbdkit --foreground --exit-with-parent --unix socket --pidfile ready --filter=log file far logfile=requests &
server=$!
soon test -s ready
expect 0 -- "$backup" restore raw --disk "vda=nbd+unix:///?socket=$work/socket"
is_restored raw far
writes=$(sed -nE 's/.* (Write|Zero) id=[0-9]+ offset=(\w+) count=(\w+).*/\1:\2+\3/p' requests | sort | xargs)
[ "$writes" = "Write:0x10000+0x10000 Write:0x1400000+0x400 Write:0x200000+0x10000 Zero:0xc00000+0x10000" ] ||
	fail "the server saw: $writes"

echo "after a restore that breaks off, no image has its name, not even the one that is complete"
"$backup" take pair --image "vda=$work/disk.qcow2" --image "vdb=$work/disk.raw" >/dev/null
change qcow2 disk.qcow2
change raw far
kill "$server"
nbdkit --foreground --exit-with-parent --unix failing --pidfile fails --filter=error file far error-pwrite-rate=1 2>/dev/null &
server=$!
soon test -s fails
expect 1 "only partly restored" "left as '$work/disk.qcow2.vrms-partial'" -- \
	"$backup" restore pair --overwrite --disk "vda=$work/disk.qcow2" --disk "vdb=nbd+unix:///?socket=$work/failing"
[ ! -e disk.qcow2 ] || fail "a VM could start with disks of two states"
expect 1 "exists; --overwrite" -- "$backup" restore pair --disk "vda=$work/disk.qcow2" --disk "vdb=$work/disk.raw"
is_restored qcow2 disk.qcow2.vrms-partial
expect 1 "disk.qcow2" -- "$backup" take qcow2 --image "vda=$work/disk.qcow2"
[ "$(id -u)" != 0 ] || chown 12345:12345 disk.qcow2.vrms-partial
chmod 660 disk.qcow2.vrms-partial
access=$(stat -c '%u %g %a' disk.qcow2.vrms-partial)
is_repeated() {
	expect 0 -- restore qcow2
	is_restored qcow2 disk.qcow2
	[ ! -e disk.qcow2.vrms-partial ] || fail "the repeated restore has left the old image"
	[ "$(stat -c '%u %g %a' disk.qcow2)" = "$access" ] || fail "the image has lost its owner or mode"
}
is_repeated

echo "nor has it if the disk that fails comes first, or if all are written whole"
"$backup" take riap --image "vda=$work/disk.raw" --image "vdb=$work/disk.qcow2" >/dev/null
for option in --overwrite --whole; do
	expect 1 "left as '$work/disk.qcow2.vrms-partial'" -- "$backup" restore riap --overwrite $option \
		--disk "vda=nbd+unix:///?socket=$work/failing" --disk "vdb=$work/disk.qcow2"
	[ ! -e disk.qcow2 ] || fail "a VM could start with disks of two states"
	is_repeated
done

is_replaced() { # WORDS [OPTION]: by a new image
	inode=$(stat -c %i disk.qcow2)
	expect 0 "$1" -- restore qcow2 "${@:2}"
	[ "$(stat -c %i disk.qcow2)" != "$inode" ] || fail "the image was kept: $*"
	is_restored qcow2 disk.qcow2
}
echo "an image that a new one would not be like is replaced"
is_replaced "to $work/disk.qcow2" --whole
ln disk.qcow2 second-name
is_replaced "to $work/disk.qcow2"
qemu-img resize -q disk.qcow2 30M
is_replaced "has another size"
qemu-img snapshot -c before disk.qcow2
is_replaced "has internal snapshots"
qemu-img create -q -f qcow2 -b original -F raw disk.qcow2
is_replaced "has a backing file"
dd if=/dev/zero of=disk.qcow2 bs=64k seek=2 count=1 conv=notrunc status=none # the reference counts
is_replaced "qemu-img check"

echo "damage in the repository matters only where the disk differs, and then nothing is written"
dd if=/dev/zero of="$(find repository/packs -type f -size +3M)" bs=4k seek=800 count=1 conv=notrunc status=none
change qcow2 disk.qcow2
expect 0 "193.0 KiB rewritten" -- restore qcow2
"$backup" take other --image "vda=$work/disk.qcow2" >/dev/null # adds a bitmap
qemu-io -f qcow2 -c "write -q -P 9 0 4M" disk.qcow2
touch -d 2020-02-02 disk.qcow2
expect 1 "no good copy" -- restore qcow2
[ "$(date -r disk.qcow2 +%F)" = 2020-02-02 ] || fail "a refused restore has changed the image's date"
qemu-io -r -f qcow2 -c "read -q -P 9 0 4M" disk.qcow2 || fail "a refused restore has written"

echo "an image that is set aside stays if the repository cannot replace it, or if it is being written"
mv disk.qcow2 disk.qcow2.vrms-partial
expect 1 "no good copy" "is kept" -- restore qcow2
qemu-io -r -f qcow2 -c "read -q -P 9 0 4M" disk.qcow2.vrms-partial || fail "the only copy of the disk is gone"
kill "$server"
mv disk.raw disk.raw.vrms-partial
qemu-nbd --format raw --socket "$work/writer" --pid-file "$work/writes" disk.raw.vrms-partial &
server=$!
soon test -s writes
expect 1 "another process is using it" -- restore raw
[ "$failures" = 0 ]
