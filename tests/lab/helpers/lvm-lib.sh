# lvm-lib.sh - what the tests on "--san lvm" share.  What is true is read by LVM's own programs.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

[ -x /sbin/lvm ] || skip_all "no lvm (Debian package: lvm2)"
if [ ! -e /dev/loop-control ] || ! losetup --find >/dev/null; then
	skip_all "this machine has no loop devices"
fi
LUN=/dev/disk/by-id/lab-lun

by_hand() {
	in_node "$ASK" /sbin/lvm "$1" --devices "${LUN}1,${LUN}2" "${@:2}" 2> >(grep -v "leaked on\|Activation disabled" >&2)
}
volumes() { by_hand lvs --noheadings -o lv_name "$@" san | tr -d ' ' | sort; }
is_freed() { local all; all=$(volumes --select "lv_name=${1##*/}") && [ -z "$all" ]; }
hide() { in_node "$1" mv "$LUN$2" "/dev/aside$2"; } # NODE NUMBER
show() { in_node "$1" mv "/dev/aside$2" "$LUN$2"; }
journal() { cat "$DIR/nodes/$1/var/log/vrms/"*.jsonl; }

runs_stage() { in_node "$1" cat /usr/sbin/vrmsd | cmp - "$2/usr/sbin/vrmsd"; } # HOST STAGE
# The lab's stand-in for lvm runs vrms-lab, which the stage of an earlier release does not have.
lend_lab_program() { # NODE...
	local node
	cp "$PROGRAM" "$SAN/vrms-lab"
	for node; do in_node "$node" ln -s /srv/vrms-lab /run/vrms-lab/bin; done
}

group_is_sound() {
	by_hand vgck san
	by_hand lvs --noheadings -o seg_pe_ranges san | sed 's/:\([0-9]*\)-/ \1 /' | sort -k1,1 -k2,2n |
		awk '$1 == lun && $2 <= last { print "# in two volumes: " $0; exit 1 } { lun = $1; last = $3 }'
}

disk_of() { in_node "$ASK" grep -o -m 1 '/dev/san/[^"'\'']*' "/etc/vrms/vm/$1.xml"; } # VM
host_of() { in_node "$ASK" crm_resource --locate --quiet -r "$1" 2>/dev/null; }
runs() { in_node "$(host_of "$1")" virsh domstate "$1" | grep -x running; }
is_pulled() { in_node "$(host_of "$1")" virsh blockjob "$1" vda 2>&1 | matches Pull; } # VM
add_vm() { # NAME OPTION...
	vrms vm add "$@" --yes --memory 32M --virt-type qemu --disk vda=64M --no-agent \
		--param migration_transport=tcp | tail -n 1
}
write_live() { # VM BYTE OFFSET [LENGTH]: by its QEMU, usually a MiB
	local command
	for command in "write -P $2 $3 ${4:-1M}" flush; do
		in_node "$(host_of "$1")" virsh -q qemu-monitor-command --hmp "$1" \
			"qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend \"$command\"" >/dev/null || return
	done
}
holds() { # VOLUME "BYTE OFFSET LENGTH"...: of a VM that is off
	local part reads=()
	for part in "${@:2}"; do
		reads+=(-c "read -q -P $part")
	done
	vrms storage activate "$1"
	in_node "$ASK" qemu-io -r -f qcow2 "${reads[@]}" "$1"
	in_node "$ASK" qemu-img check -q "$1" || [ $? = 3 ] # a power cut leaks clusters
	vrms storage deactivate "$1"
}
make_repository() { # NODE...
	local node
	for node; do
		in_node "$node" sh -c 'echo "repository = /srv/backup" >/etc/vrms/backup.conf'
	done
	vrms backup init --repository /srv/backup
}
backup() { vrms backup "$@"; } # in the repository of backup.conf

recover() { rm -f "$SAN/slow/holder"; }
with_slow_lvm() { # NODE COMMAND...: runs in the background, and its lvm hangs until slow/holder is removed
	mkdir -p "$SAN/slow"
	rm -f "$SAN/slow/holder" # A host that has died with the lock has left this file.
	cat >"$SAN/slow/lvm" <<-'END'
		#!/bin/sh
		echo $PPID >/srv/slow/holder
		while [ -e /srv/slow/holder ]; do sleep 0.2; done
		exec /usr/local/sbin/lvm "$@"
	END
	chmod +x "$SAN/slow/lvm"
	in_node "$1" env PATH=/srv/slow:/run/vrms-lab/bin:/usr/local/sbin:/usr/sbin:/usr/bin "${@:2}" &
	wait_until 60 "lvm hangs on $1" test -s "$SAN/slow/holder"
}
hold_lock() { with_slow_lvm "$1" vrms storage create "/dev/san/$2" 1M; } # NODE NAME
waits_for() { (refused "$1" vrms storage create --timeout 1s /dev/san/early 1M); }
