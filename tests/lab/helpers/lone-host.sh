# lone-host.sh - runs the script that sources it on a host of its own: a libvirtd with QEMU as Debian's
# unprivileged user, in namespaces that end with the script. No cluster. $work is its folder, in memory.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
set -eu
# shellcheck source=tests/cli/lib.sh
. "$(dirname "$0")/../cli/lib.sh"
: "${VRMS_LAB_STAGE:?is not set; run \"make check-lab\"}"
if [ $$ != 1 ]; then
	needs "libvirtd qemu-system-x86_64 nbdkit" "libvirt-daemon-system qemu-system-x86 nbdkit"
	unshare --mount --net --pid --fork true || skip "no namespaces (root)"
	exec unshare --mount --net --pid --fork --mount-proc --kill-child bash "$0" "$@"
fi

work=/run/work fakes=$(realpath "$(dirname "$0")/../fakes")
for folder in /run /etc/libvirt /var/{lib,cache,log}/libvirt; do
	mount -t tmpfs -o mode=755 none "$folder"
done
# Where QEMU's user cannot use KVM, libvirt asks QEMU anew what it can at every start.
[ ! -e /dev/kvm ] || { install -m 0 /dev/null /run/no-kvm && mount --bind /run/no-kvm /dev/kvm; }
mkdir -m 755 $work
cd $work
export PATH=$VRMS_LAB_STAGE/usr/bin:$PATH VRMS_LIBEXECDIR=$VRMS_LAB_STAGE/usr/libexec/vrms LC_ALL=C.UTF-8
export VRMS_BACKUP_REPOSITORY=$work/repository LIBVIRT_DEFAULT_URI=qemu:///system VRMS_CIB=$work/none
cat >/etc/libvirt/qemu.conf <<END
security_driver = "none"
stdio_handler = "file"
remember_owner = 0
namespaces = []
cgroup_controllers = []
END
printf 'auth_unix_%s = "none"\n' ro rw >/etc/libvirt/libvirtd.conf
libvirtd 2>libvirtd.log &

soon virsh list

# Builds $work/clock_step.so.  libfaketime would make each sleep of our programs a busy loop, because it shifts the end of
# clock_nanosleep(2) even on the monotonic clock.
build_clock_step() { ${CC:-cc} -shared -fPIC -O2 -D_GNU_SOURCE -o $work/clock_step.so "$fakes/clock_step.c"; }
