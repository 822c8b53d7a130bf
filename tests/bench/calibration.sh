#!/bin/bash
# calibration.sh - the simulator's times beside those of real clusters.  It needs a quiet machine.
# usage: calibration.sh [--json]
#        (set by "make bench": VRMS_LAB_STAGE)
# SPDX-License-Identifier: GPL-2.0-or-later
set -u
case $* in
"") ;;
--json) exec >&2 ;; # The tables have no JSON form, and must not spoil that of the other benchmarks.
*) sed -n 's/^# usage: /usage: /p' "$0" >&2; exit 2 ;;
esac
export VRMS_COMPARE_TIMES=yes VRMS_CALIBRATE_ROUNDS=4
status=0
for scenario in lab.sim lab-remote.sim; do
	VRMS_CALIBRATE_SCENARIO=$scenario "$(dirname "$0")/../lab/calibrate.sh" || status=1
done
"$(dirname "$0")/../lab/replay.sh" || status=1
exit $status
