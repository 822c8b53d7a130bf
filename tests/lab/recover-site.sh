#!/bin/bash
# recover-site.sh - a site of three hosts is destroyed, and two other hosts get only the bucket and the sheet.
# It sources helpers/manual-lib.sh through recover-lib.sh.
# It types doc/site-recovery.md, and prints the times until all guests run and until Pacemaker protects them.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/helpers/recover-lib.sh
. "$(dirname "$0")/helpers/recover-lib.sh"
# shellcheck source=tests/cli/s3_lib.sh
. "$TOP/tests/cli/s3_lib.sh"

[ -e /usr/share/OVMF/OVMF_VARS_4M.fd ] || skip_all "no OVMF (Debian package: ovmf)"
[ -x /sbin/lvm ] || skip_all "no lvm (Debian package: lvm2)"
losetup --find >/dev/null || skip_all "this machine has no loop devices"
trap 'take_down; s3_stop; rm -rf "$AWAY"' EXIT
DATA_MIB=64 # of random bytes behind each guest's sectors
MARK_AT=262400 # in the unused event log of OVMF_VARS_4M.fd, which the firmware never rewrites

# The hosts find the server at the port that it has on this machine.
connect_bucket() { # HOST...
	local host port=${S3_HOST##*:}
	cp "$TOP/tests/lab/helpers/relay.py" "$SAN"
	python3 "$SAN/relay.py" "$SAN/s3.socket" "$port" {name_lock}>&- &
	s3_pids="$s3_pids $!"
	wait_until 60 "the relay listens" test -S "$SAN/s3.socket"
	for host; do
		in_node "$host" setsid --fork sh -c "exec python3 /srv/relay.py $port /srv/s3.socket </dev/null >/dev/null 2>&1"
		QUIET=1 wait_until 60 "$host reaches the server" in_node "$host" bash -c ": </dev/tcp/127.0.0.1/$port"
	done
}

fill_disk() { # NAME
	make_disk "$1"
	head -c "${DATA_MIB}M" /dev/urandom | tee "$AWAY/$1.data" >>"$SAN/disk/$1.raw"
}
volume_ticks() { new_record /dev/san/mail1 qcow2 2 "$(host_of mail1)"; }
volume_counts() { [ "$(volume_ticks)" -gt 0 ]; }

add_uefi_vm() {
	cp /usr/share/OVMF/OVMF_VARS_4M.fd "$SAN/disk/win1.vars"
	printf MARK | dd of="$SAN/disk/win1.vars" bs=1 seek="$MARK_AT" conv=notrunc status=none
	cat >"$SAN/win1.xml" <<-END
		<domain type='qemu'><name>win1</name><memory unit='MiB'>128</memory>
		<os><type arch='x86_64' machine='q35'>hvm</type><nvram>/srv/disk/win1.vars</nvram>
		<loader readonly='yes' type='pflash'>/usr/share/OVMF/OVMF_CODE_4M.fd</loader></os><features><acpi/></features>
		<devices><disk type='file' device='disk'><driver name='qemu' type='raw'/><source file='/srv/disk/win1.raw'/>
		<target dev='vda'/></disk><serial type='file'><source path='/srv/disk/win1.console'/></serial>
		<interface type='bridge'><source bridge='guests'/><model type='virtio'/><rom enabled='no'/></interface></devices></domain>
	END
	vrms vm add /srv/win1.xml --yes --no-agent --param migration_transport=tcp --param migrate_options=--unsafe \
		--param force_stop=true | tail -n 1
}

set_up() {
	local name
	for name in dns1 dns2 mail1 win1 old1; do
		fill_disk "$name"
	done
	add_vm dns1 --disk /srv/disk/dns1.raw,format=raw --priority 100 --ready 1s
	add_vm dns2 --disk /srv/disk/dns2.raw,format=raw --apart dns1 --prefer node3
	add_vm old1 --disk /srv/disk/old1.raw,format=raw --no-start
	add_uefi_vm
	vrms storage create /dev/san/mail1 $((DATA_MIB + 1))M
	vrms storage activate /dev/san/mail1
	in_node node1 qemu-img convert -n -f raw -O qcow2 /srv/disk/mail1.raw /dev/san/mail1
	vrms storage deactivate /dev/san/mail1
	add_vm mail1 --disk /dev/san/mail1,format=qcow2 --after dns1
	wait_until 120 "dns1 counts" has_counted dns1
	wait_until 120 "dns2 counts" has_counted dns2
	wait_until 120 "mail1 counts" volume_counts
}

site_is_saved() {
	local host
	for host in node1 node2 node3; do
		put "$host" /etc/vrms/offsite.s3 <"$AWAY/s3/credentials"
		echo "the hosts' own key" | put "$host" /etc/vrms/backup.key
		printf '%s\n' 'repository = /srv/backup' 'key_file = /etc/vrms/backup.key' '[vm *]' 'full = yearly' \
			'[remote offsite]' "url = http://$S3_HOST/backup/site" 'credentials_file = /etc/vrms/offsite.s3' \
			"$(s3_server_settings)" |
			put "$host" /etc/vrms/backup.conf
	done
	backup init --encrypt
	for host in node1 node2 node3; do
		ASK=$host backup schedule run
	done
	SAYS=site/node3/secrets typed node1 site-recovery.md 'vrms backup list site/'
	FIND='was inconclusive' typed node1 site-recovery.md 'vrms backup recover --rehearse'
	backup copy --to offsite
	backup sheet | tee "$AWAY/sheet"
}

# A line of the sheet that ends in "into FILE:" is followed by that file, indented.
type_sheet() { # HOST
	local file
	while read -r file; do
		awk -v end="into $file:" 'substr($0, length($0) - length(end) + 1) == end { on = 1; next }
			on && /^    / { print substr($0, 5); next } { on = 0 }' "$AWAY/sheet" | put "$1" "$file"
	done < <(sed -n 's/.*into \(\/[^ ]*\):$/\1/p' "$AWAY/sheet")
}

site_is_recovered() {
	type_sheet kvm1
	type_sheet kvm2
	SAYS="lacks the bridge 'guests'" typed kvm1 site-recovery.md 'vrms backup recover --repository offsite --plan'
	edit_plan "$DIR/nodes/kvm1/root/plan"
	cat "$DIR/nodes/kvm1/root/plan"
	SAYS=fits typed kvm1 site-recovery.md 'vrms backup recover --repository offsite --dry-run'
	KEYS=y SAYS="Pacemaker protected them" typed kvm1 site-recovery.md 'vrms backup recover --repository offsite /root/plan'
	say "TIMES: $(grep '^recovered' "$DIR/said")"
	SAYS=mail1 typed kvm1 site-recovery.md 'vrms vm list'
}

has_data() { # NAME IMAGE FORMAT HOST
	in_node "$4" qemu-img convert -U -f "$3" -O raw "$2" /srv/whole
	tail -c "${DATA_MIB}M" "$SAN/whole" | cmp - "$AWAY/$1.data"
}
volume_has_booted() { [ "$(new_record /dev/san/mail1 qcow2 1 "$(host_of mail1)")" = 2 ]; }

all_is_as_it_was() {
	local name
	for name in dns1 dns2 mail1 win1; do
		is_protected "$name"
	done
	differs "the host of dns2 beside that of dns1" "$(host_of dns1)" "$(host_of dns2)"
	prints_nothing host_of old1
	for name in dns1 dns2 win1 old1; do
		has_data "$name" "/srv/images/$name.raw" raw kvm1
	done
	has_data mail1 /dev/san/mail1 qcow2 "$(host_of mail1)"
	wait_until 120 "dns1 has booted once more" has_booted dns1 2
	wait_until 120 "dns2 has booted once more, although one of the two has migrated" has_booted dns2 2
	wait_until 120 "mail1 has booted once more" volume_has_booted
	same "the UEFI variables" MARK "$(dd if="$SAN/images/win1-nvram" bs=1 skip="$MARK_AT" count=4 status=none)"
	wait_until 300 "the firmware of win1 runs" grep -q BdsDxe "$SAN/images/win1.console"
	nothing_is_left
}

# An intruder has spoilt the newest copy, so only the date in the plan leads to the guest's disk.
another_host_takes_over() {
	local before
	vrms vm remove dns2 --yes --force
	rm -f "$SAN/images/dns2.raw"
	before=$(backup list --repository offsite --copies)
	s3_tool put "site/state-$(date -u -d '+10 minutes' +%Y%m%dT%H%M%SZ)-junk" "$AWAY/sheet"
	refused "cannot be read" backup recover --repository offsite --dry-run /root/plan
	backup recover --repository offsite --as-of "$before" --plan /srv/plan
	edit_plan "$SAN/plan"
	killed_after qemu-img "raw /srv/images/dns2.raw" --repository offsite
	wait_until 120 "dns2 has booted from the bucket" overlay_has_booted dns2 2
	sed -i -e 's/^host = kvm1/host = kvm2/' -e '/^\[constraint/,/^recover/s/yes/no/' "$SAN/plan"
	lab power off kvm1
	ASK=kvm2
	wait_until 180 "kvm1 is fenced, and kvm2 runs its VMs" \
		in_node kvm2 sh -c 'crm_resource --wait && stonith_admin --history kvm1 | grep successful'
	refused "make sure that this host is switched off" backup recover --repository offsite /srv/plan
	backup recover --repository offsite /srv/plan --take-over kvm1
	wait_until 120 "dns2 has booted with what it wrote on kvm1" has_booted dns2 3
	nothing_is_left
}

s3_start "$AWAY/s3" {name_lock}>&-
lab_up -n 3 --san lvm
connect_bucket node1 node2 node3
run_case set_up "three hosts run five VMs: one stopped, one with UEFI, two kept apart, one on a volume"
run_case site_is_saved "the schedule saves them and the site, and a copy goes to the bucket"
ASK=kvm1
new_lab_up -n 2 --san lvm --boot-delay 1h
connect_bucket kvm1 kvm2
run_case site_is_recovered "two other hosts recover the site from the bucket and the sheet"
run_case all_is_as_it_was "the disks, the UEFI variables and the constraints are as they were"
run_case another_host_takes_over "another host goes on with the recovery from an earlier copy after the first one has died"
s3_stop
rm -rf "$AWAY"
finish
