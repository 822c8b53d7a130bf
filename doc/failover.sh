#!/bin/bash
# Makes failover.svg anew, from two power cuts in a lab.  Needs root and VRMS_LAB_STAGE.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck source=tests/lab/lib.sh
. "$(dirname "$0")/../tests/lab/lib.sh"
set -e

is_tuned() { [ "$(in_node node1 corosync-cmapctl -g runtime.config.totem.token | sed 's/.* //')" -le 600 ]; }
are_back() { in_node node1 vrms failovers --json | jq -e "[.failovers[].vms[].to // empty] | length == $1"; }

lab_up --vrmsd
in_node node1 vrms tune off
for vm in web db; do
	lab vm add $vm
	in_node node1 crm configure location $vm-home $vm 1000: node2
done
in_node node1 crm_resource --wait
lab power off node2
wait_until 120 "the VMs run again" are_back 2
lab power on node2
online 120
in_node node1 crm_resource --wait
in_node node1 vrms tune on
wait_until 400 "the token is short" is_tuned
lab power off node2
wait_until 120 "the VMs run again" are_back 4
in_node node1 vrms failovers --json | "$(dirname "$0")/failover.py" "$(dirname "$0")/failover.svg"
