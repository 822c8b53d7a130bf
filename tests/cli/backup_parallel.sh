#!/bin/bash
# Backups of different VMs write into one repository at the same time.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

needs "faketime jq strace qemu-img qemu-nbd" "faketime jq strace qemu-utils"
program=$(realpath "${VRMS_BACKUP:-./vrms-backup}") work=$(mktemp -d)
trap 'jobs -pr | xargs -r kill -KILL; jobs -ps | xargs -r kill -KILL; rm -rf "$work"' EXIT
cd "$work"
export VRMS_BACKUP_REPOSITORY=$work/repository LIBVIRT_DEFAULT_URI=test:///default VRMS_STATEDIR=$work/state
backup() { "$program" "$@"; }
take() { backup take "$1" --image "vda=$1.raw" "${@:2}" >/dev/null; } # VM OPTION...
restores() { backup restore "$1" --disk vda=out --format raw --overwrite >/dev/null && cmp out "$1.raw"; } # VM
has_unfinished_pack() { find repository/tmp -type f | grep .; }

backup init --block-size 4K >/dev/null
for vm in large a b c; do head -c 8M /dev/urandom >$vm.raw; done

echo "Others go on beside a long backup, and leave its unfinished pack alone."
"$program" take large --image vda=large.raw --rate 1M >/dev/null &
large=$!
soon has_unfinished_pack
kill -STOP $large
take a --keep
restores a
backup verify >/dev/null
expect 1 "a backup of large" -- take large
expect 1 "a backup of large" -- backup prune --keep-last 1
has_unfinished_pack >/dev/null || fail "the unfinished packs are gone"
prints_nothing find repository/tmp -type f -regextype posix-extended -regex '.*/[^/]{1,32}' # Release 0.4 would delete these.
kill -CONT $large
wait $large
restores large

echo "The next backup of a VM clears what a killed one has left."
"$program" take b --image vda=b.raw --rate 1M >/dev/null &
soon has_unfinished_pack
kill -KILL $!
wait $! && fail "the backup was too fast"
take b
prints_nothing ls repository/tmp || fail "the unfinished pack is still there"

echo "The folder for the socket of qemu-nbd stays while its backup lives, even if a step of the clock has made it old."
qemu-img create -q -f qcow2 image.qcow2 1M
backup init -r images >/dev/null
mkdir slow
cat >slow/qemu-nbd <<END
#!/bin/bash
socket=\${*: -1}
[[ \$socket = --socket=* ]] && dirname "\${socket#*=}" >folder && exec sleep 600
exec $(command -v qemu-nbd) "\$@"
END
chmod +x slow/qemu-nbd
PATH=$work/slow:$PATH "$program" take waiting -r images --image vda=image.qcow2 >/dev/null &
soon test -s folder
kill -STOP $!
touch -d '-1 hour' "$(<folder)"
backup take other -r images --image vda=image.qcow2 >/dev/null
[ -d "$(<folder)" ] || fail "the folder of a living backup is gone"
kill -KILL $!
wait $! && fail "the backup has not waited for qemu-nbd"
backup take other -r images --image vda=image.qcow2 >/dev/null
soon test ! -d "$(<folder)"

echo "A backup also clears what a killed prune has left."
can_trace || skip "strace cannot trace here"
strace -f -o /dev/null -P "$work/repository/tmp" -e inject=renameat:signal=KILL "$program" prune --keep-last 9 >/dev/null &&
	fail "the prune was not killed"
has_unfinished_pack
take b
prints_nothing ls repository/tmp || fail "the file of the prune is still there"

echo "Three writers join the index files, while others check the repository."
writers=()
for vm in a b c; do
	for round in {1..12}; do
		dd if=/dev/urandom of=$vm.raw bs=64K seek="$round" count=1 conv=notrunc status=none
		take $vm
	done &
	writers+=($!)
done
until has_ended "${writers[0]}"; do backup check >said || fail "check: $(cat said)"; done
for writer in "${writers[@]}"; do wait "$writer"; done
[ "$(backup list --json | jq length)" = 40 ] || fail "points are missing: $(backup list)"
for vm in a b c; do restores $vm; done
backup verify >/dev/null
backup prune --keep-last 1 >/dev/null
backup verify >/dev/null

echo "The schedule takes as many VMs at a time as it is told to."
for vm in a b c; do
	domains+="<domain type='test' xmlns:test='http://libvirt.org/schemas/domain/test/1.0'><name>new-$vm</name><memory>1024</memory>
		<os><type>hvm</type></os><devices><disk type='file'><driver type='raw'/><source file='$work/$vm.raw'/><target dev='vda'/>
		</disk></devices><test:runstate>5</test:runstate></domain>"
done
echo "<node>$domains</node>" >host.xml
# shellcheck disable=SC2016 # The command's shell expands it.
printf '%s\n' "parallel = 2" "connect = test://$work/host.xml" "[vm *]" "full = yearly" \
	'before_command = touch began-$VRMS_VM; until [ -e go ]; do sleep 0.1; done' >backup.conf
"$program" schedule run --config backup.conf >said 2>&1 &
soon test -e began-new-a -a -e began-new-b
sleep 1
[ ! -e began-new-c ] || fail "a third backup has begun"
touch go
wait $! || fail "the schedule has failed: $(cat said)"
[ "$(grep -c '^new-.@1: stored' said)" = 3 ] || fail "the schedule has said: $(cat said)"

echo "A prune that is late holds scheduled backups back, but no snapshot."
printf '%s\n' "prune = daily" "connect = test:///default" >pruner.conf
printf '%s\n' "connect = test://$work/host.xml" "[vm new-a]" "full = daily" >writer.conf
later() { NO_FAKE_STAT=1 faketime -m --exclude-monotonic -f +3d "$program" schedule run --config "$1"; }
has_locks() { [ "$(find repository/locks -name 'subject-*' | wc -l)" = "$1" ]; }
"$program" take large --image vda=large.raw --rate 1M >/dev/null &
large=$!
soon has_locks 1
kill -STOP $large
later pruner.conf >/dev/null &
pruner=$!
soon has_locks 2
later writer.conf >said 2>&1 &
soon grep -q 'new-a: full is due' said
take a --keep --lock-wait 1min
sleep 1
lacks stored cat said
kill -CONT $large
wait $pruner
wait $!
grep -q 'new-a@2: stored' said || fail "the schedule has said: $(cat said)"

echo "A restore goes on when NFS takes a large index file away from it."
seq -f %4095.0f 40000 >numbers.raw
take numbers
backup prune --keep-last 1 >/dev/null
strace -f -o trace -P "$work"/repository/index/* -e inject=pread64:error=ESTALE:when=100 \
	"$program" restore numbers --disk vda=out --format raw --overwrite >/dev/null
grep -q INJECTED trace || fail "no read has failed"
cmp out numbers.raw

echo "A removal that reaches the file server after a prune has lost its lock harms no later backup."
export VRMS_BACKUP_REPOSITORY=$work/stalled
backup init >/dev/null
take a
backup remove a@1 >/dev/null
strace -D -o trace -P "$(find "$work/stalled/packs" -type f -size +1M -printf %h)" -e inject=renameat,unlinkat:delay_enter=600s \
	"$program" prune --keep-last 1 >said 2>&1 &
soon grep -E '^(renameat|unlinkat)' trace
backup unlock --force >/dev/null
touch stalled/locks/.removals/.DS_Store
take a
kill -KILL "$(awk '$1 == "TracerPid:" { print $2 }' /proc/$!/status)"
wait $! && fail "the prune has not noticed that it has lost its lock"
restores a
backup prune --keep-last 1 >/dev/null
prints_nothing ls -A stalled/locks || fail "the prune has left its directory"
[ "$failures" = 0 ]
