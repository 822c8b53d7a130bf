# doctor-lib.sh - what doctor.sh and fence-test-and-reboot.sh share.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

as_hacluster() { in_node node1 setpriv --reuid hacluster --regid haclient --clear-groups "$@"; }
show() { # WORDS...: of a command that may say "not so"
	echo "$ASK\$ vrms $*"
	vrms "$@" || [ $? = 2 ]
}
diagnose() { show doctor; }

# Ids above a note, without those of the machine under the lab: its clock, disk, settings and load.
found() {
	vrms doctor --json | jq -r '[.findings[] | select(.level != "note").id] - ["clock.offset",
		"backup.same-place", "host.space", "host.needrestart", "ring.false-losses"] | unique | join(" ")'
}
finds() { [[ " $(found) " = *" $1 "* ]]; }
finds_only() { is "$(found)" "$*"; }

set_up() {
	lab vm add vm1
	lab vm add vm2
	wait_until 120 "vm1 runs" vm_is vm1 "" Started
	wait_until 120 "vm2 runs" vm_is vm2 "" Started
}
