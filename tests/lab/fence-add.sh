#!/bin/bash
# fence-add.sh - vrms fence add against OpenIPMI's simulator, a Redfish mock, libvirt's test driver and the lab's LUNs.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

for program in ipmi_sim ipmitool fence_ipmilan fence_redfish openssl; do
	command -v "$program" >/dev/null || skip_all "no $program (Debian packages: openipmi ipmitool fence-agents openssl)"
done

PASSWORD="se\$am'e_x42"
configuration() { in_node node1 cibadmin --query --scope configuration; }
runs_on_node1() { in_node node1 crm_resource --locate --resource "$1" | matches 'running on: node1'; }
IPMI=(fence add ipmi node2 --address 127.0.0.1 --user admin --param ipport=9623 --param cipher=3 --yes)

# The controllers of node2 listen on the loopback address of node1, the only host that may use them.
set_up() {
	lab vm add vm1
	echo "$PASSWORD" >"$SAN/password"
	echo wrong >"$SAN/wrong"
	printf '#!/bin/sh\necho power:1\n' >"$SAN/chassis"
	chmod +x "$SAN/chassis"
	cat >"$SAN/lan.conf" <<END
name "bmc"
set_working_mc 0x20
startlan 1
addr 127.0.0.1 9623
priv_limit admin
allowed_auths_admin md5
guid a123456789abcdefa123456789abcdef
endlan
chassis_control "/srv/chassis"
user 2 true "admin" "$PASSWORD" admin 10 md5
END
	printf 'mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02\nmc_enable 0x20\n' >"$SAN/bmc.emu"
	in_node node1 sh -c 'setsid -f ipmi_sim -n -c /srv/lan.conf -f /srv/bmc.emu -s /tmp >/srv/bmc.log 2>&1 </dev/null'
	cp "$(dirname "$0")/helpers/redfish.py" "$SAN"
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=bmc \
		-keyout "$SAN/bmc.pem" -out "$SAN/bmc.pem" 2>/dev/null
	in_node node1 sh -c 'setsid -f python3 /srv/redfish.py 9443 /srv/bmc.pem /srv/password >/srv/redfish.log 2>&1 </dev/null'
	wait_until 60 "the controllers listen" in_node node1 sh -c 'ss -lntu | grep :9623 && ss -lntu | grep :9443'
	wait_until 120 "vm1 runs" vm_is vm1 "" Started
}

bad_devices_are_not_created() {
	local before
	before=$(configuration)
	refused "not ipmi, redfish" vrms fence add plug node2
	refused "no password" vrms "${IPMI[@]}"
	refused "Pacemaker's log" vrms "${IPMI[@]}" --password-file /srv/password --param password=x
	refused "step 1 has failed" vrms "${IPMI[@]}" --password-file /srv/wrong
	refused "step 1 has failed" vrms fence add libvirt node2 --address test:///default --yes
	refused "one address for each host" vrms fence add ipmi node1 node2 --address 127.0.0.1 --user admin
	refused "127.0.0.1 twice" vrms fence add ipmi node1 node2 --address 127.0.0.1,127.0.0.1 --user admin
	refused "for one host" vrms fence add libvirt node1 node2 --address test:///default --domain test
	refused "fence-redfish-node1: fence_redfish" vrms fence add redfish node2 node1 --address 127.0.0.1,127.0.0.2 --user admin \
		--password-file /srv/password --param ipport=9443 --param ssl_insecure=1 --yes
	refused "does not trust the controller's certificate" vrms fence add redfish node2 --address 127.0.0.1 --user admin \
		--password-file /srv/password --param ipport=9443 --yes
	refused "fence_redfish on node2" vrms fence add redfish node1 --address 127.0.0.1 --user admin \
		--password-file /srv/password --param ipport=9443 --param ssl_insecure=1 --yes
	printf '#!/bin/sh\nsed "s/.*/ERROR: & is wrong/" /srv/password >&2; exit 1\n' >"$SAN/talker"
	chmod +x "$SAN/talker"
	in_node node1 mount --bind /srv/talker /usr/sbin/fence_ipmilan
	refused "on node1: * is wrong" vrms "${IPMI[@]}" --password-file /srv/password
	in_node node1 umount /usr/sbin/fence_ipmilan
	refused "add-lun" vrms fence add san /dev/null --yes
	same "the configuration" "$before" "$(configuration)"
	prints_nothing find "$DIR"/nodes/*/etc -ignore_readdir_race -path '*/etc/vrms/fence/*' -type f
}

power_devices_run_and_no_password_shows() {
	local type
	# shellcheck disable=SC2016 # a script for the node
	in_node node1 sh -ec 'cp /usr/bin/ipmitool /run/ipmitool
		printf "#!/bin/sh\necho \"\$*\" >>/var/log/ipmitool.arguments\nexec /run/ipmitool \"\$@\"\n" >/run/spy
		chmod +x /run/spy; mount --bind /run/spy /usr/bin/ipmitool'
	vrms "${IPMI[@]}" --password-file /srv/password
	in_node node2 vrms fence add redfish node2 --address 127.0.0.1 --user admin --password-file /srv/password \
		--param ipport=9443 --param ssl_insecure=1 --yes
	vrms fence add libvirt node2 --address test:///default --domain test --yes
	for type in ipmi redfish libvirt; do
		wait_until 120 "the $type device runs on node1" runs_on_node1 "fence-$type-node2"
		contains "the levels" "$(configuration)" "devices=\"fence-$type-node2\""
		same "the expiry of a failed start" 1h "$(in_node node1 crm_resource --resource "fence-$type-node2" --meta -g failure-timeout)"
	done
	contains "ipmitool's arguments" "$(cat "$DIR/nodes/node1/var/log/ipmitool.arguments")" "power status"
	prints_nothing files_with e_x42 "$DIR"/nodes/*/var/{log,lib/pacemaker}
	same "the mode on node2" 700 "$(stat -c %a "$DIR/nodes/node2/etc/vrms/fence/fence-ipmi-node2.sh")"
}

no_lun_is_reserved_under_a_vm_without_a_key() {
	local luns host
	vrms fence add libvirt node1 --address test:///default --domain test --yes
	luns=$(in_node node1 crm_resource --resource san --get-parameter luns) host=$(vm_node vm1)
	in_node node1 cibadmin --delete --xpath '//primitive[@id="san"]'
	in_node node1 crm_resource --wait
	truncate -s 1M "$SAN/lun9"
	TGT_IPC_SOCKET=$DIR/run/tgtd tgtadm -C 0 --lld iscsi --mode logicalunit --op new --tid 1 --lun 9 --backing-store "$SAN/lun9"
	luns+=" $(dirname "${luns##* }")/9"
	in_node "$host" mv /run/vrms/san.key /run/vrms/hidden
	refused "on $host, a running VM has no key" vrms fence add san "$luns" --yes
	in_node "$host" mv /run/vrms/hidden /run/vrms/san.key
	echo "$luns" >"$SAN/luns"
}

delay_patches() { # WRITER READER: the reader applies each of the writer's patches of the CIB two seconds late
	mkfifo "$SAN/patch" "$SAN/stopped"
	in_node "$2" setsid -f sh -c 'exec >/srv/delays 2>&1 </dev/null; while cat /srv/patch; do
		pkill -STOP -ox pacemaker-based; echo stopped | tee /srv/stopped; sleep 2; pkill -CONT -ox pacemaker-based; done'
	cat >"$SAN/cibadmin" <<'END'
#!/bin/sh
[ "$1" != --patch ] || { : >/srv/patch; cat /srv/stopped >/dev/null; }
exec /run/cibadmin "$@"
END
	in_node "$1" sh -ec 'chmod +x /srv/cibadmin; cp /usr/sbin/cibadmin /run; mount --bind /srv/cibadmin /usr/sbin/cibadmin'
}

# The other host's fencer unfences the DC, and hangs if the SAN is in none of the levels that it knows by then.  That
# takes more devices for the DC than the DC has itself, and the DC's answer before the first device is chosen.  The libvirt
# device of node1 ensures the first, and the levels of the deleted device ensure the second.
the_san_is_added_beside_a_running_vm() {
	local luns dc node
	luns=$(cat "$SAN/luns")
	in_node node1 sh -c 'cibadmin --query --scope fencing-topology | sed "s/target=\"node1/target-pattern=\"^node1/" |
		cibadmin --replace --scope fencing-topology --xml-pipe'
	in_node node1 crm_resource --wait
	dc=$(in_node node1 crmadmin --dc_lookup --quiet)
	delay_patches "$dc" "$(node_of_others "$dc")"
	in_node "$dc" vrms fence add san "$luns" --yes
	contains "the delays" "$(cat "$SAN/delays")" stopped
	for node in node1 node2; do
		in_node node1 fence_vrms_scsi -o status -n "$node" -l "${luns##* }" || fail "$node has no key on the new LUN"
	done
	same "levels with the SAN" 2 "$(configuration | grep -c 'devices="fence-san"')"
	in_node node1 crm_resource --wait
	contains "the device" "$(in_node node1 crm_resource --locate --resource fence-san)" "running on"
	same "boots of the guest" 1 "$(boots vm1)"
}

lab_up -n 2 --san iscsi
run_case set_up "a VM runs, and the controllers of node2 listen"
run_case bad_devices_are_not_created "a device that is wrong or does not answer is not created"
run_case power_devices_run_and_no_password_shows "IPMI, Redfish and libvirt devices run, and no log has the password"
run_case no_lun_is_reserved_under_a_vm_without_a_key "the SAN is refused while a VM without a key would lose its writes"
run_case the_san_is_added_beside_a_running_vm "the SAN becomes a fence device while one host's CIB lags, and no VM restarts"
finish
