#!/bin/bash
# How the commands' time and memory grow with the VMs and the restore points, beside Pacemaker's scheduler.
# The hosts' answers and facts are prepared: their libvirt and the network are not in these figures.
# VRMS_PARTS chooses among the parts below, and VRMS_ROUNDS sets the runs of which the median is shown.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
fakes=$(dirname "$0")/../fakes
# shellcheck source=tests/fakes/stand_in.sh
. "$fakes/stand_in.sh"

parts=${VRMS_PARTS:-ring:100 ring:1000 remote:1000 repository:1000 repository:10000 page}
rounds=${VRMS_ROUNDS:-3}
bench=${VRMS_BENCH_DIR:-$PWD/tests/bench}
flags=("$@")
format='%-74s %7.2f %9.2f %9.2f %5d %7.2f %5d\n'
if [ "${1:-}" = --json ]; then
	format='{"what": "%s", "median_s": %s, "processor_s": %s, "pacemaker_s": %s, "scheduler_runs": %d, "own_s": %s, "mib": %d}\n'
else
	echo "The processor time is divided between Pacemaker's programs and VRMS. The memory is that of the largest process."
	printf '%-74s %7s %9s %9s %5s %7s %5s\n' '' elapsed processor Pacemaker runs VRMS MiB
fi

# These stand before Pacemaker's programs.  They add up the real ones' processor time, and let
# $work/cib.xml pass for an idle, running cluster.
mkdir "$work/bin" "$work/facts"
for program in crm_simulate cibadmin crm_diff; do
	cat >"$work/bin/$program" <<-END
		#!/bin/bash
		[ "\$*" != --query ] || exec cat $work/cib.xml
		TIMEFORMAT='$program %U %S'
		{ time $(command -v $program) "\$@" 2>&9; } 9>&2 2>>$work/pacemaker
	END
done
printf '#!/bin/sh\necho S_IDLE\n' >"$work/bin/crmadmin"
printf '#!/bin/sh\necho "<pacemaker-result/>"\n' >"$work/bin/stonith_admin"
chmod +x "$work"/bin/*
export PATH=$work/bin:$PATH CIB_shadow_dir=$work
ln -s ../cib.xml "$work/facts/cib.xml"

# A finding gives a command an exit status other than 0, so its output decides.
measure_once() { # TEXT COMMAND...
	local cost
	: >"$work/pacemaker"
	if cost=$("$bench/bench_cost" - "$work/out" "${@:2}"); [ -z "$cost" ] || ! grep -q -- "$1" "$work/out"; then
		echo "\"${*:2}\" has not printed \"$1\":" && head -n 40 "$work/out" && exit 1
	fi >&2
	awk -v cost="$cost" '{ time += $2 + $3; runs += $1 == "crm_simulate" } END { print cost, time + 0, runs + 0 }' "$work/pacemaker"
}
measure() { # WHAT TEXT COMMAND...: the run with the median processor time.  The output has to contain TEXT.
	for _ in $(seq "$rounds"); do measure_once "${@:2}"; done >"$work/costs"
	sort -n -k 2 "$work/costs" | awk -v format="$format" -v what="$size: $1" -v middle=$(((rounds + 1) / 2)) \
		'NR == middle { printf format, what, $1, $2, $5, $6, $2 - $5, $4 }'
}

measure_cluster() { # HOSTS VMS [RING]
	"$fakes/cluster.py" "$1" "$2" "$work" "${@:3}"
	measure "vrms plan, writing the first lists" '^Survives' vrms plan --state "$work/cib.xml" --write "$work/planned.xml"
	if [ $# = 3 ]; then "$fakes/cluster.py" "$1" "$2" "$work" "$3" "$work/planned.xml"; else cp "$work/planned.xml" "$work/cib.xml"; fi
	measure "Pacemaker's scheduler, one run" 'Transition Summary' crm_simulate --xml-file "$work/cib.xml" --run
	measure "vrms plan" '^Survives' vrms plan
	measure "vrms plan --fail" "vm$(($1 + 1))" vrms plan --fail n1
	measure "vrms doctor, with this host's probes" 'vm.config-missing' vrms doctor --json
	measure "vrms doctor, with all hosts' facts" 'vm.config-missing' vrms doctor --json --facts-from "$work/facts"
	stand_in "$work/cib.xml" "$work/answers.json"
	measure "vrms status" "$2 VMs" vrms status
	measure "vrms status --html" "vm$2" sh -c "vrms status --html $work/page.html; cat $work/page.html"
	measure "vrms vm list" "web$2" vrms vm list
	no_stand_in
}

ring() { # VMS
	local setup=(vrms setup --dry-run --facts-from "$work/facts" --beats /srv/beats)
	size="32 hosts, $1 VMs"
	measure_cluster 32 "$1"
	"$fakes/cluster.py" 32 "$1" "$work"
	measure "vrms plan --apply --dry-run" 'rsc_location' vrms plan --apply --dry-run
	measure "vrms setup --dry-run" 'plan --apply' "${setup[@]}"
	# crm_simulate copies the CIB for each new monitor, which takes too long for several rounds.
	sed -i '/^<primitive id="vm/s,<meta_attributes.*</operations>,,' "$work/cib.xml"
	rounds=1 measure "vrms setup --dry-run, which has to change every VM" "vm$1 set hv_memory" "${setup[@]}"
}

remote() { # VMS
	size="250 remote hosts, $1 VMs"
	measure_cluster 250 "$1" 3
}

repository() { # POINTS
	local rounds=1 in=(--repository "$work/repository") # a second prune would have nothing to do
	size="$1 points"
	mkdir "$work/repository"
	"$bench/bench_backup_many" make "$work/repository" "$1" $((100 * $1)) $(($1 / 10))
	measure "vrms-backup list" "vm9@$(($1 / 10))" vrms-backup list "${in[@]}"
	measure "vrms-backup status" vm9 vrms-backup status "${in[@]}"
	measure "vrms-backup check" '0 blocks lost' vrms-backup check "${in[@]}"
	measure "vrms-backup prune, which leaves 10 points" freed vrms-backup prune --keep-last 1 "${in[@]}"
	rm -r "$work/repository"
}

page() { VRMS_APART='' "$(dirname "$0")/page.sh" "${flags[@]}" --many-hosts; }

for part in $parts; do
	"${part%:*}" "${part#*:}"
	rm -f "$work"/facts/*.json "$work/cib.xml"
done
