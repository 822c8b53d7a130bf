#!/bin/sh
# Every command and option that --help tells of is in the program's man page, and options the other way round.
# Environment: srcdir, MANDOC (from make); the programs are in the present folder.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
bad=0

options() { grep -oE -- '--[a-z][a-z0-9-]*[a-z0-9]' | sort -u; }

# check PROGRAM "COMMAND..." PAGE...: "vm+add" is two words.
check() {
	program=$1 commands=$2
	shift 2
	"./$program" --help >"$work/help"
	for command in $commands; do
		# shellcheck disable=SC2046 # words
		"./$program" $(echo "$command" | tr + ' ') --help >>"$work/help"
	done
	: >"$work/page"
	for page in "$@"; do
		"$MANDOC" -T ascii -O width=300 "$srcdir/$page" | sed 's/.\x08//g' >>"$work/page"
	done
	# These examples are of virsh, crm_resource and vrms vm.
	[ "$1" != cli/storage/vrms-storage.8 ] || sed -i '/^EXAMPLES/,$d' "$work/page"
	# An example in --help may use a command that another page describes.
	grep -v '^    vrms' "$work/help" | options | grep -vxF -e --help -e --version >"$work/helped"
	# This page names options of vrms plan and stonith_admin.
	[ "$1" != cli/hosts/vrms-node.8 ] || sed -i 's/--apply//; s/--exclusive//; s/--confirm//' "$work/page"
	options <"$work/page" >"$work/paged"
	comm -23 "$work/helped" "$work/paged" | sed "s|^|$program: not in its man page: |" >"$work/found"
	for command in $commands; do
		grep -qw -- "${command##*+}" "$work/page" || echo "$program: not in its man page: $command" >>"$work/found"
	done
	# Pages also name options of other programs.
	comm -13 "$work/helped" "$work/paged" | grep -vxF -e --help -e --version -e --patch -e --delete \
		-e --ro -e --name -e --update -e --nodes -e --cuts -e --vms -e --force-confold |
		sed "s|^|$program: not in its --help: |" >>"$work/found" || :
	cat "$work/found"
	[ ! -s "$work/found" ] || bad=1
}

# synopsis PROGRAM PAGE...: each form in SYNOPSIS has the options and arguments that --help knows, and
# all the options unless it says "[option ...]".  Several forms of one command count together.
synopsis() {
	program=$1
	shift
	for page in "$@"; do
		"$MANDOC" -T ascii -O width=1000 "$srcdir/$page" | sed 's/.\x08//g' |
			sed -n '/^SYNOPSIS/,/^DESCRIPTION/s/^  *//p'
	done >"$work/forms"
	sed -nE "s/^$program ([a-z][a-z-]*)( .*|$)/\1/p" "$work/forms" | grep -vx command | sort -u >"$work/commands"
	grep -qE "^$program (command|\[)" "$work/forms" && echo >>"$work/commands"
	: >"$work/found"
	while read -r command; do
		# shellcheck disable=SC2086 # no word, for the program itself
		"./$program" $command --help >"$work/help"
		sed -nE 's/^  (-., )?(--[a-z0-9-]+).*/\2/p' "$work/help" | sort -u |
			grep -vxF -e --help -e --version >"$work/helped" || :
		if [ -n "$command" ]; then
			grep -E "^$program $command( |$)" "$work/forms" >"$work/form"
		else
			grep -E "^$program (command|\[)" "$work/forms" >"$work/form"
		fi
		options <"$work/form" >"$work/named" || :
		comm -13 "$work/helped" "$work/named" | sed "s|^|$program $command: SYNOPSIS has |" >>"$work/found"
		grep -q '\[option' "$work/form" ||
			comm -23 "$work/helped" "$work/named" | sed "s|^|$program $command: SYNOPSIS lacks |" >>"$work/found"
		for argument in $(sed -n "s/^Usage: $program $command//; T; s/\[OPTION\]\.\.\.//; s/COMMAND \.\.\.//; s/[^A-Za-z-]/ /gp; q" "$work/help"); do
			grep -qiw -- "$argument" "$work/form" ||
				echo "$program $command: SYNOPSIS lacks the argument $argument" >>"$work/found"
		done
	done <"$work/commands"
	cat "$work/found"
	[ ! -s "$work/found" ] || bad=1
}

commands_of() { # PROGRAM: two blanks, a word, its arguments, two blanks, what it does
	"./$1" --help | sed -n 's/^  \([a-z][a-z-]*\)  *[A-Za-z[].*/\1/p' | sort -u
}

check vrms "$(commands_of vrms | grep -vx backup)" \
	cli/vrms.8 cli/setup/vrms-setup.8 cli/status/vrms-status.8 cli/metrics/vrms-metrics.8 cli/vrms-plan.8 cli/vrms-drain.8 cli/vrms-balancer.8 cli/maintenance/vrms-roll.8 cli/doctor/vrms-doctor.8
check vrms "$(./vrms --complete vm '' | sed 's/^/vm+/')" cli/vm/vrms-vm.8
check vrms "$(./vrms --complete storage '' | sed 's/^/storage+/')" cli/storage/vrms-storage.8
check vrms "site+off site+on" cli/maintenance/vrms-site.8
check vrms "$(./vrms --complete notify '' | sed 's/^/notify+/') notify+add+mail notify+add+webhook" cli/notify/vrms-notify.8
check vrms "node+add node+remove" cli/hosts/vrms-node.8
check vrms "fence+add" cli/hosts/vrms-fence-add.8
check vrms-lab "$(commands_of vrms-lab) vm+add vm+list vm+remove vm+order" lab/vrms-lab.8
check vrms-backup "$(commands_of vrms-backup)" backup/vrms-backup.8
check vrms-sim "$(commands_of vrms-sim)" simulator/vrms-sim.1
check vrmsd "" quorum/vrmsd.8
synopsis vrms cli/vrms.8 cli/setup/vrms-setup.8 cli/status/vrms-status.8 cli/metrics/vrms-metrics.8 cli/vrms-plan.8 cli/vrms-drain.8 cli/vrms-balancer.8 cli/maintenance/vrms-roll.8 cli/doctor/vrms-doctor.8
synopsis vrms-lab lab/vrms-lab.8
synopsis vrms-backup backup/vrms-backup.8
synopsis vrms-sim simulator/vrms-sim.1

# The check itself must be able to fail.
seen=$bad
check vrms-lab "vm+add" backup/vrms-backup.8 >"$work/self-test"
synopsis vrms-lab cli/vrms-drain.8 >"$work/self-synopsis"
if ! grep -q 'not in its man page: --agent' "$work/self-test" ||
	! grep -q 'not in its --help: --mode' "$work/self-test"; then
	echo "self-test: a wrong page was let through"
	exit 1
fi
[ "$seen" = 0 ] || exit 1
echo "options: vrms vrms-lab vrms-backup vrms-sim vrmsd"
