# job.sh - runs the page's commands so that they outlast the page.  The page reads this file and gives it to "sh -c".
#
#   start ID ABOUT LINE  begins the line of bash, and then follows it.  ABOUT is one line of JSON.
#   follow ID            prints all output of the job as it comes, and exits with the job's status.
#   interrupt ID         types Ctrl-C.
#   list                 prints the ABOUT of each job.
#   clear                deletes the jobs that have ended, and lists the others.
#
# A job holds the lock on its file "lock" for as long as it runs, so no process id is stored.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=sh
set -eu
jobs=/run/vrms/jobs
KEPT=20

list() { [ ! -d "$jobs" ] || find "$jobs" -name about -exec cat {} +; }

forget() { # COUNT: of the newest jobs, which stay
	for id in $(find "$jobs" -name about -printf '%P\n' | cut -d/ -f1 | sort -rn | tail -n +$(($1 + 1))); do
		! flock --shared --nonblock "$jobs/$id/lock" true || rm -r "${jobs:?}/$id"
	done
}

# The commands show their progress only on a terminal, which script(1) gives them.  They have no input, so they ask nothing.
# A scope of its own keeps the job from ending with the login (KillUserProcesses in logind.conf(5)).
start() { # ID ABOUT LINE
	job=$jobs/$1 scope=
	[ ! -d /run/systemd/system ] || scope='systemd-run --quiet --scope --collect'
	mkdir -p "${jobs%/*}"
	install -d -m 700 "$jobs"
	forget $((KEPT - 1))
	mkdir "$job"
	mkfifo "$job/keys"
	exec 9>"$job/lock"
	flock 9
	: >"$job/output"
	printf '%s\n' "$2" >"$job/about"
	# The line is in a file, because newer versions of systemd-run expand the variables in their arguments.
	printf 'cd / && exec %s\n' "$3" >"$job/line"
	echo 'script --quiet --flush --return --command "exec bash line </dev/null 9>&-" /dev/null; echo $? >status' >"$job/run"
	# shellcheck disable=SC2086 # The scope is several words.
	SHELL=/bin/sh NO_COLOR=1 setsid env --default-signal --chdir="$job" $scope sh run <>"$job/keys" >>"$job/output" 2>&1 &
	exec 9>&-
}

follow() { # ID
	flock --shared "$jobs/$1/lock" true &
	tail --bytes +1 --follow --sleep-interval 0.2 --pid $! "$jobs/$1/output"
	[ -s "$jobs/$1/status" ] || { echo "The command was killed, or could not be started."; exit 1; }
	exit "$(cat "$jobs/$1/status")"
}

verb=$1
shift
case $verb in
start)
	start "$@"
	follow "$1"
	;;
follow) follow "$1" ;;
interrupt) printf '\003' 1<>"$jobs/$1/keys" ;;
list) list ;;
clear)
	forget 0
	list
	;;
esac
