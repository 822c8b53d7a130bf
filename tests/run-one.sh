#!/bin/bash
# run-one.sh TEST [ARGUMENT...] - runs one test under a time limit, and ends its log with its times.
#
# Every test starts through this script.  One that reaches its limit fails, and the others go on.  The
# limit is VRMS_TEST_SECONDS.  It only has to end a hang, so it is far above the time that the test
# takes on a slow and busy machine.
# SPDX-License-Identifier: GPL-2.0-or-later
set -u
limit=${VRMS_TEST_SECONDS:-900}
unset VRMS_TEST_SECONDS
[[ $limit =~ ^[1-9][0-9]{0,8}$ ]] || { echo "VRMS_TEST_SECONDS: '$limit' is no number of seconds above 0"; exit 99; }

# The daemons of a lab are not the test's children, and the kernel discards their times when their pid 1 is
# killed (zap_pid_ns_processes()).  Only a cgroup counts them, and only root may make one.
group=$(findmnt -nfo TARGET -t cgroup2)$(sed -n 's/^0:://p' /proc/self/cgroup)
group=${group%/}
[ -e "$group/cgroup.procs" ] && group=$(mktemp -qd "$group/vrms-test.XXXXXX") && chmod 755 "$group" || group=

began=${EPOCHREALTIME//[!0-9]/}
(
	[ -z "$group" ] || echo "$BASHPID" >"$group/cgroup.procs"
	VRMS_TEST_CGROUP=$group exec timeout --kill-after 60 "$limit" "$@"
) &
test=$!
# timeout(1) has a process group of its own, which the terminal's signals do not reach.
trap 'kill -TERM "$test"' HUP INT TERM
until wait "$test"; status=$?; [ ! -e "/proc/$test" ]; do :; done
elapsed=$((${EPOCHREALTIME//[!0-9]/} - began))

if [ -n "$group" ]; then
	read -r _ processor <"$group/cpu.stat"
	# A test that was killed may have left processes.  Kernels before 5.14 lack this file.
	[ ! -e "$group/cgroup.kill" ] || echo 1 >"$group/cgroup.kill"
	for _ in {1..50}; do
		! find "$group" -depth -type d -delete 2>/dev/null || break
		sleep 0.1
	done
else
	processor=$(awk -v hertz="$(getconf CLK_TCK)" '{ printf "%.0f", ($16 + $17) * 1e6 / hertz }' /proc/$$/stat)
fi
if [ "$elapsed" -ge $((limit * 1000000)) ]; then
	echo "FAILED: $* did not end within its limit of $limit s"
	status=1
fi
printf '# times: %d.%d s elapsed, %d.%d s of processor time\n' $((elapsed / 1000000)) $((elapsed / 100000 % 10)) \
	$((processor / 1000000)) $((processor / 100000 % 10))
exit "$status"
