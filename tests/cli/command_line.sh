#!/bin/sh
# What was typed to the first release goes on working: options, their abbreviations, exit statuses.
# Environment: srcdir (from make); PROGRAMS: the folder with the programs, for a look at older ones.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu

srcdir=${srcdir:-..}
# shellcheck source=tests/cli/lib.sh
. "$srcdir/tests/cli/lib.sh"
programs=$(cd "${PROGRAMS:-.}" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
unset VRMS_BACKUP_REPOSITORY VRMS_BACKUP_KEY_FILE VRMS_LAB_STAGE

# Each option by its shortest abbreviation, its whole name, and all before --help, which does nothing.
abbreviate() {
	awk '
		/^#/ || NF == 0 { next }
		{
			words = ""
			for (first = 1; $first !~ /:$/; first++) words = words $first " "
			last = $first
			sub(/:$/, "", last)
			short = whole = words last
			for (i = first + 1; i <= NF; i++) {
				name = $i
				value = ""
				if (match(name, /\[?=/)) {
					value = (name ~ /^[^=]*\[=/ ? "=" : " ") substr(name, RSTART + RLENGTH)
					name = substr(name, 1, RSTART - 1)
				}
				for (size = 1; size < length(name); size++) {
					count = index("help", substr(name, 1, size)) == 1
					for (k = first + 1; k <= NF; k++) count += index($k, substr(name, 1, size)) == 1
					if (count == 1) break
				}
				short = short " --" substr(name, 1, size) value
				whole = whole " --" name value
			}
			print short " --help"
			print whole " --help"
		}' "$1"
}

run() { # PROGRAM WORDS...
	program=$1
	shift
	(cd "$work" && "$programs/$program" "$@")
}

# `vrms` of the first release took --help alone.
abbreviate "$srcdir/tests/cli/command_line.options" >"$work/lines"
while read -r line; do
	[ -z "${PROGRAMS:-}" ] || case $line in "vrms "*) continue ;; esac
	# shellcheck disable=SC2086 # words
	expect 0 -- run $line
done <"$work/lines"

# Exit status, words.
while read -r status line; do
	# shellcheck disable=SC2086 # words
	expect "$status" -- run $line </dev/null
done <<'END'
0 vrms --help
0 vrms help
0 vrms --version
1 vrms
1 vrms nonsense
1 vrms --nonsense
0 vrms plan --help
1 vrms plan --nonsense
1 vrms plan --survive x
1 vrms plan --survive
1 vrms plan --json=1
1 vrms plan surplus
1 vrms plan --state missing
1 vrms plan --s missing
1 vrms plan --apply --keep
1 vrms drain
1 vrms drain --state missing a b
1 vrms undrain
1 vrms rebalance --state missing surplus
1 vrms rebalance --parallel 0
0 vrms rebalance --h
1 vrms rebalance --timeout 1ms
1 vrms place
1 vrms tune
1 vrms tune sideways
1 vrms announce
1 vrms events --nonsense
1 vrms events --file missing
1 vrms explain
1 vrms explain node a
1 vrms explain fence
1 vrms san
1 vrms san nonsense missing
1 vrms san show
1 vrms san show missing
0 vrms-backup --help
0 vrms-backup --version
2 vrms-backup
2 vrms-backup nonsense
2 vrms-backup --nonsense
2 vrms-backup take
2 vrms-backup take a b
2 vrms-backup take --nonsense a
2 vrms-backup take --mode
2 vrms-backup take --json=1 a
2 vrms-backup take --s missing a
2 vrms-backup take --threads 16 a
2 vrms-backup take --threads x a
2 vrms-backup take --rate x a
2 vrms-backup take --lock-wait x a
1 vrms-backup list
1 vrms-backup list -r missing
1 vrms-backup list -rmissing
1 vrms-backup list --repository missing
1 vrms-backup list --repository=missing
1 vrms-backup list --repository missing -- -a
2 vrms-backup list -x
2 vrms-backup init --level 20
1 vrms-backup init --hash nonsense --repository missing
2 vrms-backup diff a
2 vrms-backup prune --min-live 101
2 vrms-backup prune --keep-last -1
1 vrms-backup schedule nonsense
2 vrms-backup schedule
2 vrms-backup guard a b c
0 vrms-lab --help
0 vrms-lab -h
0 vrms-lab --version
2 vrms-lab
2 vrms-lab nonsense
2 vrms-lab --nonsense
2 vrms-lab --lab
2 vrms-lab up --nodes 33
2 vrms-lab up -n x
2 vrms-lab up --token x
2 vrms-lab up --timeout 2h
2 vrms-lab up --san nonsense
2 vrms-lab up surplus
2 vrms-lab down --nonsense
2 vrms-lab exec
2 vrms-lab exec node1
2 vrms-lab power
2 vrms-lab power sideways node1
2 vrms-lab partition
2 vrms-lab logs a b
2 vrms-lab logs -n 0
2 vrms-lab vm
2 vrms-lab vm nonsense
2 vrms-lab vm add
2 vrms-lab vm add a --memory 0
2 vrms-lab vm add a --agent nonsense
2 vrms-lab vm add a --guest nonsense
2 vrms-lab vm add a --param nonsense
2 vrms-lab vm add a --monitor nonsense
2 vrms-lab demo --nodes 1
2 vrms-lab demo --nodes 2,x
2 vrms-lab demo --cuts 0
2 vrms-lab demo --vms 33
2 vrms-lab demo --agent nonsense
0 vrms-sim --help
0 vrms-sim help
2 vrms-sim
2 vrms-sim nonsense
2 vrms-sim run
2 vrms-sim run --nonsense
2 vrms-sim run --seeds 1..2 missing
2 vrms-sim run --set
2 vrms-sim run --quiet=1 missing
2 vrms-sim settings surplus
0 vrms-sim settings
2 vrms-sim fuzz surplus
2 vrms-sim sweep
2 vrms-sim calibrate
END
# Under nohup, the end of the session does not stop vrms-backup.
# shellcheck disable=SC2016 # for the other shell
[ -n "${PROGRAMS:-}" ] || expect 0 -- nohup "$programs/vrms-backup" init -r "$work/sealed" --encrypt \
	--key-command 'kill -HUP $PPID; sleep 0.5; echo key'
# SIGTERM ends a command that has nothing to undo, as vrmsd expects of its jobs.
expect 143 -- timeout --preserve-status -k 10 0.5 "$programs/vrms" events --follow --file /dev/null

[ -n "${PROGRAMS:-}" ] || expect 0 -- python3 "$srcdir/tests/cli/json_failures.py"

# Words of other programs, and slips.
if [ -z "${PROGRAMS:-}" ]; then
	expect 1 "here it is 'vrms drain'" -- run vrms node standby node1
	expect 1 "did you mean 'vrms rebalance'" -- run vrms rebalence
	expect 2 "here it is 'vrms-backup list'" -- run vrms-backup snapshots
	expect 2 "did you mean '--self-contained'" -- run vrms-backup take --self-contaned a
	expect 2 "did you mean 'vrms-lab vm add'" -- run vrms-lab vm ad
	while IFS=: read -r line ours; do
		# shellcheck disable=SC2086 # words
		expect 1 "'vrms $ours'" -- run vrms $line
	done <<'END'
host:node
node drain a:drain
Host Standby a:drain
vm resize a:vm edit
vm domrename a b:vm rename
vm recover a:vm start
shutdown a:vm stop
resource move a:vm migrate
test:notify test
END
	expect 0 Usage: -- run vrms notify add webhook --max-bytes 1.5K --help
	# No hint advises megabytes where they are beyond the maximum.
	expect 1 '"100" is not 500 to' -- run vrms notify add webhook --max-bytes 500 --max-bytes 100
	lacks 500M cat "$work/output" || fail "--max-bytes was taken for a size that lacks its unit"
	expect 2 "vrms backup: unknown" "'vrms backup list'" -- env PATH="$programs" vrms backup snapshots
	expect 0 "Usage: vrms backup list" "    vrms backup list web1" -- env PATH="$programs" vrms backup list -h
	# No guess leads to something destructive.
	for line in 'vrms vm remote' 'vrms delete' 'vrms remove' 'vrms off' 'vrms fence list' 'vrms fence rest' \
		'vrms leaf' 'vrms vm stop --farce' 'vrms vm remove --select-disks' 'vrms-backup remote' \
		'vrms-backup run' 'vrms-backup prone' 'vrms-lab dawn'; do
		# shellcheck disable=SC2086 # words
		refused "unknown [a-z]* '[a-z-]*'\\(\$\\|; .* lists them\\)" run $line
	done
fi

# Every command's help fits a terminal and has an example, whose command and options exist.
check_help() { # PROGRAM WORD...
	run "$@" --help >"$work/help"
	[ "$(wc -L <"$work/help")" -le 80 ] || fail "$* --help is too wide"
	grep "^    $1 " "$work/help" >>"$work/examples" || fail "$* --help has no example"
	grep -q 'COMMAND --help' "$work/help" || return 0
	for part in $(first=$1 && shift && run "$first" --complete "$@" ''); do
		[ "$1 $part" = "vrms backup" ] || check_help "$@" "$part"
	done
}
# An example must never be carried out, so it runs only if the completion says that --help is still
# an option behind it.  xargs removes the quotes and, unlike eval, executes nothing in the line.
explain_example() ( # LINE
	set -f
	IFS='
'
	# shellcheck disable=SC2046 # words
	set -- $(printf '%s\n' "$1" | xargs printf '%s\n')
	program=$1
	shift
	[ "$(env PATH="$programs:$PATH" "$program" --complete "$@" --help)" = --help ] ||
		fail "--help would not keep this example from running: $program $*"
	run "$program" "$@" --help
)
if [ -z "${PROGRAMS:-}" ]; then
	for line in 'vrms-sim run -- missing' 'vrms-sim run missing --set' 'vrms-lab --lab missing exec node1 true'; do
		expect 1 'would not keep' -- explain_example "$line"
	done
	for name in vrms vrms-backup vrms-lab vrms-sim; do
		check_help "$name"
	done
	# These two would take --help for a word of their own.  Redirections, pipes and what follows "--" are cut off.
	grep -v -e 'vrms announce ' -e 'vrms-lab exec ' "$work/examples" | sed 's/ [<>|;&].*//; s/ -- .*//' >"$work/lines.typed"
	while read -r line; do
		expect 0 Usage: -- explain_example "$line"
	done <"$work/lines.typed"
fi

# The shell's completion: what is typed, what readline calls the word, what is offered.
offers() {
	[ -z "${PROGRAMS:-}" ] || return 0
	# shellcheck disable=SC2016 # for the other shell
	PATH="$programs:$PATH" bash -c '. "$1"; COMP_LINE=$2 COMP_POINT=${#2}; _vrms "${2%% *}" "$3"; echo "${COMPREPLY[*]}"' \
		bash "$srcdir/cli/completion.bash" "$1" "$2" >"$work/offered"
	[ "$(cat "$work/offered")" = "$3" ] || {
		echo "FAILED: completion of '$1': $(cat "$work/offered"), not $3"
		failures=$((failures + 1))
	}
}
offers 'vrms pl' pl 'plan place'
offers 'vrms plan --su' --su --survive
offers 'vrms backup test' test test-restore
offers 'vrms-backup take --mode=fu' fu full
offers 'vrms-backup take --mode ' '' 'auto full incremental differential'
offers 'vrms doctor explain fence.of' fence.of fence.off
offers 'vrms doctor --fix fence.of' fence.of fence.off
offers 'vrms-lab vm a' a add
offers 'vrms-lab --lab x power ' '' 'off on cycle status'
offers 'vrms-sim run my\ file --pol' --pol --policy

[ "$failures" = 0 ] || exit 1
echo "command line: $(wc -l <"$work/lines") calls with all options"
