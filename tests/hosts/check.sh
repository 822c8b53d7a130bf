#!/bin/bash
# check.sh IMAGES LOGS SCENARIO - tests VRMS on whole Debian machines; see doc/internals/whole-machines.md.
# For the scenarios "one-host" and "apparmor", IMAGES is the directory of build-one.sh, and the steps are in the file of that name.
# For the others it is the directory of build.sh, and the steps are in steps.sh.
# LOGS gets the consoles, and after a failure the hosts' system logs.
# With VRMS_HOSTS_KEEP=1 the machines stay up after a failure, until this script gets SIGTERM.
# SPDX-License-Identifier: GPL-2.0-or-later
set -euo pipefail
[ $# = 3 ] || { echo "usage: check.sh IMAGES LOGS SCENARIO" >&2; exit 2; }
images=$(realpath "$1") logs=$(realpath -m "$2") scenario=$3
work=$images/work
umask 022

[ $EUID = 0 ] || { echo "SKIP: only root can make the machines' networks"; exit 77; }
for program in qemu-system-x86_64 ganesha.nfsd tgtd ipmi_sim faketime ssh debugfs; do
	command -v $program >/dev/null ||
		{ echo "SKIP: $program is missing; packaging/debian.packages names what \"hosts\" needs"; exit 77; }
done
# As process 1 of a namespace, this script takes all machines and servers with it when it ends.
[ $$ = 1 ] || exec unshare --net --mount --pid --fork --kill-child --mount-proc "$0" "$@"

exec 9>"$work.lock"
flock 9
HOSTS=(node1 node2 node3)
[[ $scenario != @(one-host|apparmor) ]] || HOSTS=(node1)
rm -rf "$work" "$logs"/node?.{console,journal}
mkdir -p "$work" "$logs"
# shellcheck source=tests/hosts/site.sh
. "$(dirname "$0")/site.sh"
# shellcheck source=tests/hosts/lib.sh
. "$here/lib.sh"
if [ ${#HOSTS[@]} = 1 ]; then
	# shellcheck source=tests/hosts/one-host.sh
	. "$here/$scenario.sh"
else
	# shellcheck source=tests/hosts/steps.sh
	. "$here/steps.sh"
fi

finish() {
	local status=$?
	set +e
	[ $status = 0 ] || save_journals "$logs"
	cp "$work"/node?.console "$logs"
	if [ $status != 0 ] && [ -n "${VRMS_HOSTS_KEEP:-}" ]; then
		say "failed; nsenter --all reaches the machines' network through any of their processes"
		trap : HUP INT TERM
		sleep infinity &
		wait $!
	fi
	rm -rf --one-file-system "$work"
	exit $status
}
trap finish EXIT
trap 'exit 130' HUP INT TERM

make_site
for step in "${STEPS[@]}"; do
	say "== ${step//_/ }"
	"$step"
	nothing_has_failed
done
say "passed"
