# Sourced first: goes on in namespaces where no real vrmsd, corosync or libvirtd is seen.
# Gives $work, and stand_in CIB ANSWERS and no_stand_in.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash

if [ -z "${VRMS_APART:-}" ]; then
	apart=(unshare --net --mount --pid --kill-child --mount-proc)
	[ "$(id -u)" = 0 ] || apart+=(--map-root-user)
	"${apart[@]}" true || { echo "SKIP: no namespaces can be made"; exit 77; }
	VRMS_APART=yes exec "${apart[@]}" bash "$0" "$@"
fi
for folder in /run /dev/shm /etc/vrms /etc/corosync /etc/pacemaker /var/log; do
	[ ! -d $folder ] || mount -t tmpfs none $folder
done
work=/run/work
mkdir /run/vrms $work
mkfifo $work/ready
echo '<node/>' >$work/libvirt.xml
export LIBVIRT_DEFAULT_URI=test://$work/libvirt.xml LC_ALL=C.UTF-8 TZ=UTC PATH=$PWD:$PATH

stand_in_pid=
no_stand_in() {
	[ -z "$stand_in_pid" ] || { kill "$stand_in_pid" && ! wait "$stand_in_pid"; }
	stand_in_pid=
}
stand_in() {
	no_stand_in
	tests/fakes/vrmsd_stand_in "$@" >$work/ready &
	stand_in_pid=$!
	read -r _ <$work/ready
}
