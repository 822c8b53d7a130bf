#!/bin/bash
# write-records.sh COMMIT - lets a cluster with that release, 0.3.0 or later, write the directory
# COMMIT/records of tests/cli/releases.tar.xz.  Run it after write-samples.sh, and in the same way.
#
# Each kind of work that keeps a record is begun and left unfinished.  The directory root/ gets the
# files of node1, and read/ what the release's own programs have read from them.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2016 # The shells of the hosts expand those texts.
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../lib.sh"
# shellcheck source=tests/lab/helpers/long-actions-lib.sh
. "$(dirname "$0")/long-actions-lib.sh"

release=$("$(dirname "$0")/build-release.sh" "${1:?names no commit}") || exit
samples=$PWD/$1/records

exec </dev/null # No command may ask a question.
keep() { in_node "$1" sh -c "cd / && tar -cS ${*:2}" | tar -xC "$samples/root"; } # HOST PATTERN...
keep_cib() { in_node node1 cibadmin --query >"$samples/$1.xml"; }
add_vm() { # NAME OPTION...
	vrms vm add "$@" --yes --memory 16M --virt-type qemu --no-agent --no-watchdog --prefer node1 \
		--param migration_transport=tcp --param migrate_options=--unsafe --param force_stop=true
}
add_file_vm() { # NAME OPTION...
	qemu-img create -q -f qcow2 "$SAN/disk/$1.qcow2" 1M
	add_vm "$@" --disk "/srv/disk/$1.qcow2"
}
killed_at_sync() { # DIRECTORY NUMBER WORD...: of vrms
	exits_with 137 in_node node1 strace -o /dev/null -P "$1" -e "inject=fsync:signal=KILL:when=$2" vrms "${@:3}"
}

set_up() {
	mkdir -p "$samples"/{root,read}
	vrms tune off
	in_node node1 crm_attribute --name load-threshold --update 10000%
	add_file_vm db --ready 1h --backup weekly
	add_vm app --disk vda=4M --after db --balance no --backup no
	add_file_vm win --os win10 --net guests --no-start --backup no
	vrms vm edit win --virtio --yes
	in_node node1 virsh dumpxml app >"$samples/waiting.xml"
}

settings() {
	vrms setup --yes --tuning no --plan advise || [ $? = 2 ]
	vrms plan --apply || [ $? = 2 ]
	vrms rebalance --auto advise --threshold 77 --rest 2h
	vrms notify add webhook --format slack --level error http://127.0.0.1:9/hook
	vrms notify add heartbeat http://127.0.0.1:9/beat
	vrms doctor mute fence.untested 52w 'a sample'
	vrms doctor --facts-to /srv/facts >/dev/null || [ -s "$SAN/facts/cib.xml" ]
	cp -r "$SAN/facts" "$samples"
}

recovery() {
	in_node node1 sh -c 'umask 077; echo "the key of a sample" >/etc/vrms/backup.key
		printf "%s\n" "repository = /srv/backup" "key_file = /etc/vrms/backup.key" "prune = daily" >/etc/vrms/backup.conf'
	vrms backup init --encrypt
	add_file_vm lost
	vrms backup take lost
	vrms backup schedule run
	vrms backup sheet >"$samples/sheet"
	vrms backup recover --rehearse --timeout 1s
	vrms backup recover --report --json >"$samples/read/rehearsal.json"
	vrms backup list site/ --json >"$samples/read/site.json"
	vrms vm remove lost --force --yes
	rm "$SAN/disk/lost.qcow2"
	vrms backup recover --plan /srv/plan
	sed -i 's,^directory.*,directory = /srv/disk,' "$SAN/plan"
	install -D /dev/stdin "$SAN/bin/qemu-img" <<-'END'
		#!/bin/sh
		PATH=${PATH#*:} qemu-img "$@" || exit
		case "$*" in create*/srv/disk/lost.qcow2*) kill -KILL $PPID ;; esac
	END
	in_node node1 sh -c 'PATH=/srv/bin:$PATH vrms-backup recover /srv/plan --yes; [ $? = 137 ]'
	in_node node1 virsh destroy lost
	keep node1 --exclude reserve --exclude "'locks/*'" srv/backup srv/plan 'srv/disk/lost*' 'srv/disk/.lost*'
}

imports() {
	mkdir -p "$SAN/source"
	qemu-img create -q -f vmdk "$SAN/source/base.vmdk" 1M
	qemu-img create -q -f vmdk -b base.vmdk -F vmdk "$SAN/source/base-000001.vmdk"
	printf '%s = "%s"\n' displayName web memSize 64 ide0:0.present TRUE ide0:0.fileName base-000001.vmdk >"$SAN/source/web.vmx"
	vrms vm import /srv/source/web.vmx --base --to /srv/disk --virt-type qemu --yes
	# libvirt's test driver plays the single host, because each host of the lab belongs to the cluster.
	echo "<node><domain type='qemu'><name>post</name><memory>16384</memory><os><type arch='x86_64'>hvm</type></os>
		<devices><disk type='file'><driver type='vmdk'/><source file='/srv/source/base.vmdk'/><target dev='vda'/></disk>
		</devices></domain></node>" >"$SAN/source/host.xml"
	killed_at_sync /var/lib/vrms/import/post 3 \
		vm import 'qemu+unix:///system?name=test:///srv/source/host.xml#post' --to /srv/disk --backup no --yes
	keep node1 srv/source 'srv/disk/web*' var/lib/vrms/import/post/unfinished.json
}

snapshots() {
	local vm
	for vm in db app; do
		in_node "$(vm_node "$vm")" virsh snapshot-create-as "$vm" --disk-only --no-metadata --diskspec "vda,file=/srv/source/$vm top"
	done
	for vm in app db; do # The agent looks at the disks before it stops a VM.
		in_node node1 crm_resource --resource "$vm" --meta --set-parameter target-role --parameter-value Stopped
	done
	wait_until 180 "the agent has recorded the volume's overlay" cib_has "//*[@name='vrms-overlays']"
	wait_until 180 "the agent has linked the file's overlay" test -L "$SAN/disk/db.qcow2.vrms-overlay"
	keep node1 'srv/disk/db*' 'srv/disk/win*' srv/source
}

migration() {
	slow_migrations_to node2
	in_node node1 crm_resource --resource db --move --node node2
	wait_until 180 "the migration is recorded" cib_has "//*[@id='vrms-migration-db']"
	keep_cib migrating
	fast_migrations_to node2
	wait_until 180 "db has arrived" vm_is db node2 Started
	in_node node1 crm_resource --resource db --clear
	wait_until 180 "the cluster is idle" is_idle
}

roll() {
	vrms roll node3 --accept-risk --yes -- sh -c 'exit 7' || [ $? -le 2 ]
	wait_until 300 "the roll has failed" cib_has "//*[@name='vrms-roll-state'][@value='failed']"
	vrms metrics >"$samples/read/metrics"
	vrms notify list --json >"$samples/read/notify.json"
	keep_cib cib
	keep node1 --exclude relay.key etc/vrms var/lib/vrms
	keep node3 'var/lib/vrms/roll*' var/lib/vrms/hosts.json
	vrms roll --cancel
}

storage_lock() {
	printf '#!/bin/sh\ntouch /srv/locked\nexec sleep 600\n' | install -D /dev/stdin "$SAN/slow/lvm"
	in_node node2 sh -c 'PATH=/srv/slow:$PATH exec vrms storage create /dev/san/late 1M' &
	wait_until 180 "node2 has the lock" test -e "$SAN/locked"
	in_node node2 kill -KILL "$(in_node node2 pgrep -ox vrmsd)"
	wait_until 180 "node1 remembers the holder" in_node node1 test -s /var/lib/vrms/storage-lock
	keep node1 var/lib/vrms/storage-lock
}

site_off() {
	local record=$DIR/nodes/node1/var/lib/vrms/site-off.json
	vrms site off --yes --boot-wait 7min &
	wait_until 180 "node1 knows for whom to wait" test -s "$record"
	cp "$record" "$samples/root/var/lib/vrms"
}

stock=() # The samples begin with a cluster that no setup has touched.
lab_up -n 2 --remotes 1 --token 20000 --san lvm --vrmsd --stage-of="node"{1,2,3}"=$release"
# The lab's stand-in for lvm runs vrms-lab, which the release's stage does not have.
cp "$PROGRAM" "$SAN/vrms-lab"
for host in node1 node2 node3; do in_node "$host" ln -s /srv/vrms-lab /run/vrms-lab/bin; done
run_case set_up "a VM waits for another one, and a third has been changed to virtio"
run_case settings "the setup, the planner, the balancer, the notifications and the doctor store their settings"
run_case recovery "the site is saved and rehearsed, and a recovery is killed"
run_case imports "two imports are unfinished"
run_case migration "a VM is migrating"
run_case snapshots "a file and a volume get overlays"
run_case roll "the command of a roll fails on the remote host"
run_case storage_lock "the holder of the storage lock is lost"
run_case site_off "the site goes off"
finish
