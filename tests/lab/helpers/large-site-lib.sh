# large-site-lib.sh - a cluster with hundreds of VMs that need no processor time.  Source it after lib.sh.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash disable=SC2016 # for jq and for the nodes' shells

# shellcheck disable=SC2034 # lib.sh uses it.
REST_LIMIT_S=1800

all_hosts() { ls "$DIR/nodes"; }
others_than() { all_hosts | grep -vx "$1"; }
dc() { in_node "$ASK" timeout 120 crmadmin --timeout 100000 --quiet --dc_lookup 2>&1; }
change_cib() { in_node "$ASK" cibadmin --timeout 300 "$@"; }

# The hosts are set up as the README says.  They declare room for all VMs, because setup would give each one this machine's size.
set_site_up() {
	local host pair
	for host in $(all_hosts); do
		for pair in cpu=1024 hv_memory=65536 host_memory=65536; do
			in_node "$ASK" crm_attribute --node "$host" --utilization --name "${pair%=*}" --update "${pair#*=}"
		done
	done
	for host in $(all_hosts); do
		in_node "$host" vrms setup --yes --plan keep --backups /srv/backup
	done
	cc -c "$(dirname "${BASH_SOURCE[0]}")/../../hosts/idle.S" -o "$SAN/idle.o"
	objcopy -O binary -j .text "$SAN/idle.o" "$SAN/idle.bin"
	head -c 65280 /dev/zero | cat - "$SAN/idle.bin" >"$SAN/idle.rom"
	qemu-img create -q -f qcow2 "$SAN/disk/pattern.qcow2" 64M
	vrms vm add pattern --yes --no-start --virt-type qemu --memory 16M --disk /srv/disk/pattern.qcow2 --net guests
	in_node "$ASK" cat /etc/vrms/vm/pattern.xml >"$SAN/pattern.xml"
	change_cib --query --xpath '//primitive[@id="pattern"]' >"$SAN/pattern.resource"
	vrms vm remove pattern --yes
}

# Writes the disks and the definitions /srv/NAME.xml, and prints the stopped resources.
write_vms() { "$(dirname "${BASH_SOURCE[0]}")/copy_vms.py" "$SAN" "$@"; } # NAME...

has_versions() {
	vrms compare-definitions 3>/dev/null
	(exits_with "$NO_SUCH_OBJECT" change_cib --query --no-children \
		--xpath '//primitive[@type="VirtualMachine"][not(.//nvpair[starts-with(@name, "vrms_definition")])]')
}

# It takes one change of the CIB, whereas "vrms vm add" would take one for each VM.
add_stopped_vms() { # NAME...
	write_vms "$@" >"$SAN/resources.xml"
	in_node "$ASK" sh -c 'cd /srv && install -m 600 "$@" /etc/vrms/vm' - "${@/%/.xml}"
	change_cib --modify --allow-create --scope resources --xml-file /srv/resources.xml
	at_rest
	wait_until 900 "all hosts have the definitions" has_versions
	at_rest
}

set_role() { # ROLE NAME...
	local vm
	for vm in "${@:2}"; do
		echo "<primitive id='$vm'><meta_attributes id='$vm-meta_attributes'>
			<nvpair id='$vm-meta_attributes-target-role' value='$1'/></meta_attributes></primitive>"
	done | sed '1i <resources>' | sed '$a </resources>' >"$SAN/resources.xml"
	change_cib --modify --scope resources --xml-file /srv/resources.xml
	at_rest
}

has_plan() { vrms status --json | jq -e 'all(.vms[]; .host == null or (.listed and .next_host != null))'; }
renew_plan() {
	at_rest
	vrms plan --apply >/dev/null
	at_rest
	wait_until 600 "each running VM has a next host" has_plan
}

# Prints "VM HOST" for each QEMU on those hosts.
list_qemus() { # HOST...
	local host
	for host; do
		in_node "$host" find /run/libvirt/qemu -maxdepth 1 -name '*.pid' ! -name driver.pid -printf "%f $host\n"
	done | sed 's/\.pid / /' | sort
}
count_qemus_is() { is "$(list_qemus "${@:2}" | wc -l)" "$1"; } # COUNT HOST...

# ---- Pacemaker's logs, which cost the cluster nothing to read

mark_logs() {
	local host
	for host in $(all_hosts); do wc -c <"$DIR/nodes/$host/var/log/pacemaker/pacemaker.log" >"$SAN/mark-$host"; done
}
logged() { # PATTERN: the lines of all hosts since the mark, in the order of time
	local host
	for host in $(all_hosts); do
		tail -c "+$(($(<"$SAN/mark-$host") + 1))" "$DIR/nodes/$host/var/log/pacemaker/pacemaker.log"
	done | grep_or_none -aE -- "$1" | sort
}
is_logged() { [ "$(logged "$2" | wc -l)" -ge "$1" ]; } # COUNT PATTERN
logged_ms() { date -d "$(logged "$2" | sed -n "$1p" | cut -c1-19)" +%s%3N; } # 1|$ PATTERN

# From now on each call of cibadmin leaves a line with its caller's name in $SAN/queries.
note_queries() {
	local host
	cp "$(command -v cibadmin)" "$SAN/cibadmin"
	printf '#!/bin/sh\necho "$(cat /proc/$PPID/comm 2>&1) $*" >>/srv/queries\nexec /srv/cibadmin "$@"\n' >"$SAN/noting"
	chmod +x "$SAN/noting"
	: >"$SAN/queries"
	for host in $(all_hosts); do
		in_node "$host" mount --bind /srv/noting "$(command -v cibadmin)"
	done
}
whole_queries_by() { count_lines "^$1 --query\$" cat "$SAN/queries"; } # PROGRAM
