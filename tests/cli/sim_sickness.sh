#!/bin/bash
# vrms-sim applies the rule for sick hosts, and reports the detection, the downtime and the balance.
# Environment: srcdir, and the build folder as the present one (from make).
# SPDX-License-Identifier: GPL-2.0-or-later
set -u
# shellcheck source=tests/cli/sim_lib.sh
. "${srcdir:?}/tests/cli/sim_lib.sh"

# Each of three hosts has two VMs.  The first probe after a fault at 60 s runs at 61 s.
faults() { # lines...
	scenario '[run]' 'vary = no' '[placement]' "$placement" '[faults]' "$@"
}

happens() { # second, event without blanks
	grep -q "{time_ms:$1[0-9][0-9][0-9],event:$2" flat
}

stay=('fence.count == 0' 'migrations == 0' 'starts == 0')
even=('balance.count == 1' 'balance.max_over_mean == 1' 'balance.gap < 0.001')
for placement in 'policy = plan' 'policy = balanced'; do
	echo "with $placement:"
	faults '60s storage-lost node1 for 1h'
	check "stuck guests work elsewhere within 150 s" holds s.sim 'sick_detect.max_ms == 6000' 'detect.count == 0' \
		'fence.count == 1' 'fence.needless == 0' 'recover.count == 2' 'vm.longest_s < 130' "${even[@]}"
	check "the fence follows 100 s of failed probes" happens 162 fencingaskedfor
	check "the second opinion lets it pass" holds s.sim --set=vrmsd.enabled=yes 'fence.count == 1' 'vm.longest_s < 130'
	for obstacle in pacemaker.sick_hosts=no pacemaker.stonith=no host.memory=8GiB cluster.expected_votes=5; do
		check "they stay with $obstacle" holds s.sim --set=$obstacle "${stay[@]}" 'vm.cause_s.storage == 7200'
	done
	faults '60s storage-lost node1 for 90s'
	check "a takeover of an array restarts no guest" holds s.sim "${stay[@]}" 'vm.lost_s == 180'
	faults '60s storage-lost node1 for 800s' '90s storage-lost node'{2,3}' for 600s'
	check "a fault of all hosts moves nothing" holds s.sim "${stay[@]}" 'vm.lost_s == 4000' 'sick_detect.count == 3'
	faults '60s storage-lost node1 for 200s' '1s bmc-down node1 for 400s' '[device bmc]' 'kind = ipmi'
	check "a failed fence is not repeated after the recovery" holds s.sim "${stay[@]}" 'fence.failed == 2'

	faults '60s uplink-lost node1'
	check "guests without an uplink are down until they have migrated" holds s.sim 'migrations == 2' 'starts == 0' \
		'vm.cause_s.no_uplink > 53' 'vm.lost_s < 54' "${even[@]}"
	check "the migrations follow 20 s of failed probes" happens 82 livemigrationbegun
	faults '60s uplink-lost node1' '[rule pair]' 'kind = together' 'vms = vm1 vm2'
	check "partners leave together" holds s.sim 'migrations == 2' 'unrecovered.count == 0'
	faults {1..5}'min uplink-lost node1 for 30s' '[rule home]' 'kind = prefer' 'vms = vm1' 'nodes = node1'
	check "a link that flaps causes one evacuation" holds s.sim --duration=900s 'migrations == 2' 'vm.outages == 2'
	check "a VM returns after the recovery" holds s.sim --duration=1000s 'migrations == 3'

	faults '60s storage-lost node1 for 1h'
	check "a host that has recovered gets VMs again" holds s.sim --set=placement.rebalance=yes 'migrations == 2'

	for illness in mount-lost libvirt-hangs; do
		faults "60s $illness node1" '2min down node2'
		check "a fail-over avoids $illness" holds s.sim 'failed_starts == 0' 'vm.outages == 2' 'recover.max_ms < 15000'
		check "without the rule a start fails" holds s.sim --set=pacemaker.sick_hosts=no 'failed_starts == 1'
	done
	faults '60s mount-lost node1' '61s standby node2'
	check "a standby gives up a sick target" holds s.sim 'migrations == 2' 'vm.lost_s < 1'
done

faults '60s power node1' '[device bmc]' 'kind = ipmi' 'timeout = 10s'
check "a power cut keeps the VMs down without a last level" holds s.sim 'unrecovered.count == 2'
printf '%s\n' '[device last]' 'kind = sbd' 'level = 2' 'time = 20s' >>s.sim
check "sbd brings them back" holds s.sim 'recover.count == 2' 'vm.longest_s < 60'

printf '%s\n' time_s,node,event 60,node1,uplink-lost 9000000,node1,uplink-back >t.csv
check "the probes of a trace sleep through most of a year" holds t.csv --nodes=3 --duration=8760h \
	'migrations == 2' 'events < 1400'
check "the text has the detection" grep -q 'host sick: noticed .* 6.000' run.txt
check "the page has it too" grep -q 'host sick: noticed.*<td>6' run.html
check "the page names the cause" grep -q 'no uplink <b>53' run.html
check "Proxmox's manager does not run the rule" ends 1 sick_hosts=no holds t.csv --set=placement.policy=proxmox
finish
