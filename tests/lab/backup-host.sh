#!/bin/bash
# backup-host.sh - backups on a host as Debian sets it up, with QEMU as a user of its own, of disks and
# VMs as people have them.
# SPDX-License-Identifier: GPL-2.0-or-later
srcdir=$(cd "$(dirname "$0")/../.." && pwd)
# shellcheck source=tests/lab/helpers/lone-host.sh
. "$(dirname "$0")/helpers/lone-host.sh"
[ -e /usr/share/OVMF/OVMF_VARS_4M.fd ] || skip "no OVMF (Debian package: ovmf)"

disk() { echo "<disk type='file'><driver name='qemu' type='qcow2'/><source file='$work/$2'/><target dev='$1'/></disk>"; }
image() { # FILE PATTERN OPTION...
	qemu-img create -q -f qcow2 "${@:3}" "$1" 32M
	qemu-io -f qcow2 -c "write -q -P $2 1M 4M" "$1"
}
describe() { # NAME DEVICES [ATTRIBUTES of os]: into vm.xml, with the channel of an agent that never runs
	cat >vm.xml <<-END
		<domain type='qemu'><name>${1//&/\&amp;}</name><memory unit='MiB'>64</memory><features><acpi/></features>
		<os ${3:-}><type arch='x86_64' machine='q35'>hvm</type></os><devices>$2
		<channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel></devices></domain>
	END
}
start() { describe "$@" && virsh -q create --paused vm.xml; }
holds() { # POINT DISK IMAGE
	vrms-backup restore "$1" --disk "$2=back" --format raw --overwrite >/dev/null
	qemu-img compare -q -U -f raw -F qcow2 back "$3" || fail "$2 of $1 is not $3"
}
is_allowed() { # VM PATH: by a rule of the VM's AppArmor profile
	local rule LC_ALL=C
	virsh dumpxml "$1" | /usr/lib/libvirt/virt-aa-helper -d -c -u "libvirt-$(virsh -q domuuid "$1")" >rules 2>&1
	while IFS='"' read -r _ rule _; do
		# shellcheck disable=SC2053 # a pattern
		[[ $2 != $rule ]] || return 0
	done < <(grep -a '" rw' rules)
	fail "AppArmor lets QEMU make no '$2'"
}
vrms-backup init

echo "an overlay that was enlarged has a longer bitmap than the image below it"
image below 4
start grown "$(disk vda below)"
expect 0 -- vrms-backup take grown
virsh -q snapshot-create-as grown --disk-only --no-metadata --diskspec "vda,file=$work/above"
virsh -q blockresize grown vda 40M
expect 0 "vda: full (a snapshot has put" -- vrms-backup take grown
holds grown vda above
virsh -q destroy grown

echo "disks in the other order, and an image of an old QEMU"
image a 1
image b 2
image old 3 -o compat=0.10
start vm "$(disk vda a)$(disk vdb b)$(disk vdc old)"
expect 0 -- vrms-backup take vm
virsh -q destroy vm
start vm "$(disk vda b)$(disk vdb a)$(disk vdc old)"
expect 0 "vda: full (the disk has no good bitmap" "vdc: full (the image's format" -- vrms-backup take vm
holds vm vda b

echo "an image that was overwritten with a copy of another does not have its bitmap"
virsh -q destroy vm
cp b a
virsh -q create --paused vm.xml
expect 0 "vda: incremental" "vdb: full (the disk has no good bitmap" -- vrms-backup take vm
holds vm vdb a

echo "a power cut has left the folders of other VMs that had the same domain ID"
mkdir "/var/lib/libvirt/qemu/domain-$(virsh -q domid vm)-"{v,vm2,web}
expect 0 "vda: incremental" -- vrms-backup take vm

echo "killed with its guard: the next backup puts all right"
vrms-backup take vm --mode full --rate 64K 2>/dev/null &
soon grep -q '"has_begun":true' -r /run/vrms-backup
kill -KILL "$(pgrep -P $! -f guard)" $!
wait $! && fail "it was not killed"
expect 0 "put right" "vda: incremental" -- vrms-backup take vm
prints_nothing find . -name '*.scratch'
prints_nothing virsh -q checkpoint-list vm
virsh -q destroy vm

echo "stopped before it can tell its guard that the job has begun: the guard still watches the scratch space"
bitmaps() (set -o pipefail; qemu-img info a | grep_or_none 'name: vrms-' | sort)
before=$(bitmaps)
virsh -q create --paused vm.xml
mkdir scratch
mount -t tmpfs -o size=4M,mode=777 none scratch
cat >stop.c <<-'END'
	#define _GNU_SOURCE
	#include <dlfcn.h>
	#include <signal.h>
	int virDomainBackupBegin(void *domain, const char *job, const char *checkpoint, unsigned int flags)
	{
		int (*next)(void *, const char *, const char *, unsigned int) = dlsym(RTLD_NEXT, __func__);

		return next(domain, job, checkpoint, flags) + raise(SIGSTOP);
	}
END
cc -shared -fPIC -o stop.so stop.c -ldl
LD_PRELOAD=$work/stop.so vrms-backup take vm --scratch $work/scratch 2>words &
soon grep -q '^State:.T' /proc/$!/status
fallocate -l "$(df -B1 --output=avail scratch | tail -n 1)" scratch/others
has_no_job() { virsh backup-dumpxml vm 2>&1 | grep 'no domain backup job'; }
soon has_no_job
kill -CONT $!
wait $! && fail "a point of a job that was given up"
grep "space for scratch files runs out" words || fail "$(cat words)"
virsh -q destroy vm
bitmaps >after
prints_nothing comm -13 - after <<<"$before"

echo "a start goes before the backup of a VM that is off"
virsh -q define vm.xml
vrms-backup take vm --mode full --rate 256K 2>words &
soon pgrep -f "qemu-nbd.*$work/old"
virsh -q start --paused vm
wait $! && fail "a point of two moments"
grep "was started" words || fail "$(cat words)"
virsh -q destroy vm

echo "UEFI variables that libvirt names follow a clone and a trial"
describe uefi "$(disk vda a)<serial type='file'><source path='$work/line'/></serial>" "firmware='efi'"
virsh -q define vm.xml
virsh -q start --paused uefi
virsh -q destroy uefi
printf MARK | dd of=/var/lib/libvirt/qemu/nvram/uefi_VARS.fd bs=1 seek=100000 conv=notrunc status=none
echo precious >line
expect 0 -- vrms-backup take uefi
expect 1 "already" -- vrms-backup restore uefi --define --name vm --output clone
expect 0 -- vrms-backup restore uefi --define --name clone --output clone
virsh -q start --paused clone
grep -q MARK "$(virsh dumpxml clone | sed -n 's/.*<nvram[^>]*>\(.*\)<.*/\1/p')" || fail "the clone's variables are blank"
virsh -q destroy clone
expect 1 "did not answer" -- vrms-backup test-restore uefi --scratch $work --timeout 1s
grep -q 'vrms-trial.*/vars.fd' /var/log/libvirt/qemu/vrms-trial-*.log || fail "the trial's variables are blank"
[ "$(cat line)" = precious ] || fail "the original's serial file was emptied"

echo "a VM that is gone comes back into its pool, and each restore gives it a new generation ID"
mkdir pool
virsh -q pool-create-as pool dir --target $work/pool
image pool/dc.qcow2 4
describe dc "$(disk vda pool/dc.qcow2)"
sed -i 's|<features>|<genid>43dc0cf8-809b-4adb-9bea-a9abb5f3d90e</genid>&|' vm.xml
virsh -q define vm.xml
expect 0 -- vrms-backup take dc
virsh dumpxml dc | grep genid >generations
virsh -q undefine dc
rm pool/dc.qcow2
for how in --define "--disk vda=pool/dc.qcow2 --overwrite"; do
	# shellcheck disable=SC2086 # words
	expect 0 -- vrms-backup restore dc $how
	virsh dumpxml dc | grep genid >>generations
done
[ "$(sort -u generations | wc -l)" = 3 ] || fail "generation IDs: $(cat generations)"
holds dc vda pool/dc.qcow2

echo "names in any script"
for name in 'R&D' 'Windows Server 2019' 'Сервер бухгалтерии и кадров (тест)' 客户关系管理系统数据库服务器; do
	describe "$name" "$(disk vda a)"
	sed -i 's|<channel.*</channel>||' vm.xml # libvirt's path for it is too long with such names
	sed -i "s/<driver /&copy_on_read='on' /" vm.xml
	virsh -q create --paused vm.xml
	vrms-backup take "$name" --rate 64K 2>/dev/null &
	pid=$!
	soon grep -q '"has_begun":true' "/run/vrms-backup/$(virsh -q domuuid "$name").job"
	is_allowed "$name" "$(jq -r .socket /run/vrms-backup/*.job)"
	kill -KILL $pid
	wait $pid && fail "it was not killed"
	expect 0 -- vrms-backup take "$name"
	virsh -q destroy "$name"
	expect 1 "did not appear" -- vrms-backup test-restore "$name" --scratch $work --wait-for up --timeout 1ms
	touch polls
	while [ -e polls ]; do echo 'domstats --block'; done | virsh -q >/dev/null 2>&1 &
	expect 0 "vda: copied" -- vrms-backup boot "$name" --output booted
	rm polls
	wait $!
	expect 0 running -- virsh domstate "$name"
	prints_nothing find booted -name 'overlay-*'
	lacks copy_on_read virsh dumpxml "$name"
	virsh -q destroy "$name"
	holds "$name" vda "booted/$name-vda.qcow2"
done

echo "a VM starts straight from a bucket, without a local repository"
# shellcheck source=tests/cli/s3_lib.sh
. "$srcdir/tests/cli/s3_lib.sh"
ip link set lo up
s3_start $work/s3
{ s3_remote offsite && echo "allow_unencrypted = yes"; } >remote.conf
expect 0 "is locked until" -- vrms-backup copy --config remote.conf --to offsite
rm -r repository
bucket=(--config remote.conf --repository offsite --as-of "$(date -d '+1 minute' '+%F %T')")
expect 1 "did not appear" -- vrms-backup test-restore 'R&D' "${bucket[@]}" --scratch $work --wait-for up --timeout 1ms
expect 0 "vda: copied" -- vrms-backup boot 'R&D' "${bucket[@]}" --output distant
virsh -q destroy 'R&D'
qemu-img compare -q a 'distant/R&D-vda.qcow2' || fail "the disk from the bucket differs"
s3_stop
[ $failures = 0 ]
