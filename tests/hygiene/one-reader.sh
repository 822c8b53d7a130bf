#!/bin/sh
# Each question that has one answer in the tree is answered only by its own module.
# Environment: srcdir (from make).
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
srcdir=${srcdir:-.}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# The fields of a row are an extended regular expression, a line that it matches, the directories
# to search, the files that may match, and advice.
cat >"$work/rows" <<'END'
"crm_simulate";run("crm_simulate");cli cluster backup lib;lib/pacemaker/scheduler.c;run the scheduler with pacemaker/scheduler.h
"(rsc|node|fencing)_action";find("rsc_action");cli cluster backup lib;lib/pacemaker/scheduler.c;get the actions from pacemaker/effects.h
"(revised_)?cluster_status";find("cluster_status");cli cluster backup lib;lib/pacemaker/scheduler.c;use vrms_simulation_instances()
vrms_simulation_actions\(;vrms_simulation_actions(a);cli cluster backup;;judge a change with pacemaker/effects.h
(json_object_get|vrms_field_[a-z]+)\(.*"answer"\);json_object_get(body, "answer");cli cluster backup;cluster/reply.c;take the answer from a struct vrms_reply
(answer|body), "(self|alone|failure|errno|refused)"\);vrms_field_has(reply->answer, "failure");cli cluster backup;cluster/reply.c;take the failure from a struct vrms_reply
\{(\.name = )?"(yes|json|dry-run|timeout)",( [A-Z_]+\(|$);{.name = "yes",;cli;cli/base/options.h;take the row from cli/base/options.h
\.settings_bytes =;.settings_bytes = 1,;cli;cli/base/options.h;use VRMS_OPTIONS(), which checks where the common options lie
vrms_confirm\(|fgets\(.*stdin;vrms_confirm(a);cli cluster;cli/base/task.c;ask through cli/base/task.h
sigtimedwait\(|sigprocmask\(|sig_atomic_t;sigtimedwait(a);cli cluster;cli/base/task_signals.c;sleep with vrms_task_sleep() or vrms_task_pause()
sigaction\(;sigaction(a);cli cluster;cli/status/terminal.c;use common/interrupt.h
END

# Prints the lines of a tree that break the current row, and fails if there are any.
check() (
	cd "$1" || exit
	for directory in $directories; do
		grep -rnE --include='*.[ch]' -e "$pattern" "$directory" || [ $? = 1 ] || echo "$directory: unreadable"
	done | awk -F: -v owners=" $owners " -v advice="$advice" '
		!index(owners, " " $1 " ") { print $1 ":" $2 ": " advice; bad = 1 }
		END { exit bad }'
)

fail() {
	echo "$pattern: $1"
	exit 1
}

prove_row() {
	tree=$(mktemp -d "$work/XXXXXX")
	for directory in $directories; do
		mkdir -p "$tree/$directory"
	done
	for owner in $owners; do
		grep -qE -e "$pattern" "$srcdir/$owner" || fail "$owner no longer matches"
		mkdir -p "$tree/${owner%/*}"
		printf '%s\n' "$example" >"$tree/$owner"
	done
	check "$tree" || fail "the self-test's correct tree was refused"
	for directory in $directories; do
		printf '%s\n' "$example" >"$tree/$directory/stranger.c"
		! check "$tree" >/dev/null || fail "the self-test's file in $directory was let through"
		rm "$tree/$directory/stranger.c"
	done
}

status=0
while IFS=';' read -r pattern example directories owners advice; do
	prove_row
	check "$srcdir" || status=1
done <"$work/rows"
exit $status
