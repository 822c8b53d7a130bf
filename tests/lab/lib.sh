# lib.sh - what the lab tests share: cases, waiting, one lab that is always taken down.
#
# A test sources it, calls lab_up, then run_case for each case, then finish.
# VRMS_LAB_STAGE: the make-install tree under test (make check-lab sets it), or "installed".
# VRMS_LAB_SHARED: not empty where other lab tests run beside this one (make check-lab sets it).
# VRMS_LAB_CASES: only cases whose function's name matches this pattern (and set_up).
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash

set -uo pipefail
shopt -s extglob # for VRMS_LAB_CASES="@(one|other)"
export LC_ALL=C.UTF-8

passed=0 failed=0 skipped=0 elapsed=0

# The machine lacks a package or a feature of the kernel.  In a case, this skips only that case.
skip_all() { echo "SKIP: $*"; exit 77; }

why_not=$("$(dirname "${BASH_SOURCE[0]}")/../../lab/can-run.sh") || skip_all "needs namespaces, but $why_not"
: "${VRMS_LAB_STAGE:?is not set; run \"make check-lab\"}"
[ "$VRMS_LAB_STAGE" != installed ] || VRMS_LAB_STAGE=
PROGRAM=$(find "${VRMS_LAB_STAGE:-/usr/bin}" -type f -name vrms-lab -perm -u+x | head -n 1)
[ -n "$PROGRAM" ] || { echo "no vrms-lab under $VRMS_LAB_STAGE"; exit 99; }

# One name for each test and build folder: what a killed run left is found again by the next one.
# A second run at the same time gets another name, or it would take the first one's lab down.
TEST=$(basename "$0" .sh)
mkdir -p /run/vrms-check
for ((run = 0; ; run++)); do
	LAB=check-${TEST:0:13}-$(printf '%s' "$VRMS_LAB_STAGE$TEST$run" | cksum | cut -c1-6) # A name has at most 32 bytes.
	exec {name_lock}>"/run/vrms-check/$LAB" || exit 99
	! flock --nonblock "$name_lock" || break
done
DIR=/var/lib/vrms-lab/$LAB
SAN=

shared=() # for those commands that start a lab
[ -z "${VRMS_LAB_SHARED:-}" ] || shared=(--shared)
# The benchmarks keep the lab of the demo, in which doc/figures.md was measured.
stock=(--stock)
[[ $(realpath "$0") != */tests/bench/* && -z ${VRMS_COMPARE_TIMES:-} ]] || stock=()
lab() {
	case $1 in
	up) "$PROGRAM" --lab "$LAB" up "${stock[@]}" "${shared[@]}" "${@:2}" ;;
	demo) "$PROGRAM" --lab "$LAB" demo "${shared[@]}" "${@:2}" ;;
	*) "$PROGRAM" --lab "$LAB" "$@" ;;
	esac {name_lock}>&-
}
in_node() { lab exec "$@"; }
say() { printf '# %s\n' "$*"; }
fail() { printf '# FAILED: %s\n' "$*"; exit 1; }
now_ms() { local t=$EPOCHREALTIME; echo $((${t/./} / 1000)); }
seconds() { printf '%d.%01d s' $(($1 / 1000)) $(($1 % 1000 / 100)); } # MILLISECONDS

# wait_until SECONDS WHAT COMMAND...: polls; says how long it took, unless QUIET is set; fails the
# case when time is up.  Each pause is a fifth of the time so far, between 0.1 s and 1 s.  With PROMPT
# set it is 50 ms, for a cheap command that looks for a state which does not last.
wait_until() {
	local limit=$1 what=$2 start=${EPOCHREALTIME/./} waited
	shift 2
	until "$@" >/dev/null 2>&1; do
		waited=$(((${EPOCHREALTIME/./} - start) / 1000))
		[ "$waited" -le $((limit * 1000)) ] || fail "not within $limit s: $what"
		if [ -n "${PROMPT:-}" ]; then
			sleep 0.05
		else
			sleep "$((waited < 500 ? 100 : waited < 5000 ? waited / 5 : 1000))e-3"
		fi
	done
	elapsed=$(((${EPOCHREALTIME/./} - start) / 1000))
	[ -n "${QUIET:-}" ] || say "$(seconds $elapsed): $what"
}

is() { [ "$1" = "$2" ]; }
same() { # WHAT EXPECTED GOT
	[ "$2" = "$3" ] || fail "$1: expected \"$2\", got \"$3\""
}
differs() { [ "$2" != "$3" ] || fail "$1: still \"$2\""; }
# Unlike "grep -q", this reads all of its input, so that the writer does not fail by SIGPIPE.
matches() { [ "$(grep -c "$@")" -gt 0 ]; } # [OPTION] PATTERN
contains() { # WHAT TEXT PART
	case $2 in
	*"$3"*) ;;
	*) fail "$1: no \"$3\" in \"$2\"" ;;
	esac
}
below() { # WHAT MILLISECONDS LIMIT_MILLISECONDS
	say "$1 took $(seconds "$2"), $(seconds "$3") allowed"
	[ "$2" -lt "$3" ] || fail "$1 took too long"
}

# ---- checks of absence, which also fail when their query fails
#
# These four end the case.  A function for wait_until calls them in a subshell: is_clean() (lacks ...).

prints_nothing() { # COMMAND...
	local printed
	printed=$("$@") || fail "exit $?: $*"
	[ -z "$printed" ] || fail "$* has printed: $printed"
}
lacks() { # PATTERN COMMAND...: no line of the output matches the extended regular expression.
	local printed
	printed=$("${@:2}") || fail "exit $?: ${*:2}"
	printed=$(grep_or_none -aE -- "$1" <<<"$printed") || fail "grep refuses the pattern $1"
	[ -z "$printed" ] || fail "${*:2} has printed: $printed"
}
exits_with() { # STATUS COMMAND...
	local exit_status=0
	"${@:2}" || exit_status=$?
	same "the exit status of ${*:2}" "$1" "$exit_status"
}
refused() { # TEXT COMMAND...: the command fails, and its output contains the text.
	local printed
	! printed=$("${@:2}" 2>&1 </dev/null) || fail "not refused: ${*:2}: $printed"
	contains "${*:2}" "$printed" "$1"
	say "${printed//$'\n'/$'\n# '}"
}

NO_SUCH_OBJECT=105 # Pacemaker's programs exit with CRM_EX_NOSUCH.
grep_or_none() { grep "$@" || [ $? = 1 ]; }
count_lines() { # PATTERN COMMAND...: prints no number if the command fails.
	local printed
	printed=$("${@:2}") && grep_or_none -c -- "$1" <<<"$printed"
}
# grep fails when a daemon renames a file during the search, which is then repeated.
files_with() { grep_or_none -rlE -- "$@" || grep_or_none -rlE -- "$@"; } # PATTERN PATH...

# Each new libvirtd starts QEMU several times to learn its capabilities, which is a quarter of a short
# test's processor time.  So labs that measure nothing hand the answers on.  libvirt asks again if they
# do not fit its QEMU, its kernel or itself (virQEMUCapsIsValid()).
capabilities=
lend_capabilities() {
	local cache
	capabilities=/var/cache/vrms-lab/without-kvm/capabilities
	mkdir -p $capabilities
	for cache in "$DIR"/nodes/*/var/cache/libvirt/qemu; do
		flock $capabilities cp -R $capabilities "$cache"
	done
}
keep_capabilities() {
	[ -z "$capabilities" ] || [ ! -e "$DIR" ] ||
		flock $capabilities find "$DIR"/nodes/*/var/cache/libvirt/qemu -name '*.xml' -exec cp {} $capabilities \;
}

running_case= # its process group
take_down() {
	if [ -n "$running_case" ]; then
		kill -TERM -- "-$running_case" 2>/dev/null
		wait "$running_case" 2>/dev/null
	fi
	keep_capabilities
	if [ -e "$DIR" ] && ! lab down; then
		echo "# the lab $LAB could not be taken down"
		return 1
	fi
}
trap 'take_down' EXIT
trap 'exit 129' HUP
trap 'exit 130' INT
trap 'exit 143' TERM

# lab_up OPTIONS...: a fresh lab, after what an earlier run may have left.
lab_up() {
	local start
	SAN=$DIR/san
	[ ! -e "$DIR" ] || lab down || exit 99
	start=$(now_ms)
	lab up "$@" || { echo "# the lab did not come up"; exit 99; }
	say "lab up in $(seconds $(($(now_ms) - start)))"
	[ -z "${VRMS_LAB_SHARED:-}" ] || lend_capabilities
}

diagnose_votes() {
	local node
	for node in "$DIR"/nodes/*; do
		echo "--- the votes of ${node##*/}"
		in_node "${node##*/}" timeout 20 sh -c 'corosync-quorumtool | grep -A 20 ^Expected; vrms status; echo "exit $?"'
		tail -n 8 "$node/var/log/corosync/qdevice.log"
	done
	tail -n 12 "$DIR/log/qnetd.log"
}

diagnose() {
	local log
	lab status || :
	[ ! -e "$DIR/log/qnetd.log" ] || diagnose_votes 2>&1 | sed 's/^/# /'
	for log in "$DIR"/nodes/*/var/log/corosync/corosync.log; do
		grep -E 'new membership|Token has not|link: 0 is' "$log" | tail -n 8 | sed 's/^/# /'
	done
	for log in "$DIR"/nodes/*/var/log/pacemaker/pacemaker.log; do
		echo "# --- ${log#"$DIR"/}"
		grep -E 'warning|error|VirtualMachine|Requesting|Operation|Result' "$log" | grep -v cib_perform_op | tail -n 25 | sed 's/^/# /'
	done
}

recover() { :; } # after a failed case: a test that has something to put right says how

case_in_a_shell() (
	set -eEu
	trap - EXIT
	# Not in command substitutions: there a failure may be an answer.
	level=$BASH_SUBSHELL
	trap '[ "$BASH_SUBSHELL" != "$level" ] ||
		say "FAILED: ${FUNCNAME[*]:0:2}, line ${BASH_LINENO[0]}: $BASH_COMMAND" >&2' ERR
	"$1"
)

# Prints the processor time of the test so far, where tests/run-one.sh counts it.
processor_ms() {
	local microseconds=0
	[ -z "${VRMS_TEST_CGROUP:-}" ] || read -r _ microseconds <"$VRMS_TEST_CGROUP/cpu.stat"
	echo $((microseconds / 1000))
}

# run_case FUNCTION DESCRIPTION
run_case() {
	local start used times rc
	# shellcheck disable=SC2254 # it is a pattern
	case $1 in
	set_up | ${VRMS_LAB_CASES:-*}) ;;
	*) return ;;
	esac
	start=$(now_ms) used=$(processor_ms)
	# In the background, so that a signal is heard at once; with a process group of its own, so
	# that it can be ended with all it started.
	set -m
	case_in_a_shell "$1" &
	running_case=$!
	set +m
	wait "$running_case"
	rc=$?
	kill -TERM -- "-$running_case" 2>/dev/null # what it left running
	running_case=
	times="$(seconds $(($(now_ms) - start)))"
	[ -z "${VRMS_TEST_CGROUP:-}" ] || times+=", $(seconds $(($(processor_ms) - used))) of processor time"
	case $rc in
	0) passed=$((passed + 1)); echo "ok $((passed + failed + skipped)) - $1: $2 ($times)" ;;
	77) skipped=$((skipped + 1)); echo "ok $((passed + failed + skipped)) - $1: $2 # SKIP" ;;
	*)
		failed=$((failed + 1))
		echo "not ok $((passed + failed + skipped)) - $1: $2 ($times)"
		diagnose
		recover
		;;
	esac
}

# Prints the count of the cases, and exits unless the test has passed.  A test in which no case has run fails.
count_cases() {
	[ $((passed + failed + skipped)) != 0 ] || fail "no case has run"
	echo "$passed passed, $failed failed, $skipped skipped"
	[ "$failed" = 0 ] || exit 1
	[ "$passed" != 0 ] || exit 77
}

# Prints the names of VRMS in the hosts' saved CIBs and in /var/lib/vrms that vrms_records(7) lacks.
list_unknown_state() {
	local cib name pattern patterns
	# The rows for all names that begin with "vrms-" are left out, because they would match whatever is new.
	mapfile -t patterns < <(zcat -f "$VRMS_LAB_STAGE"/usr/share/man/man7/vrms_records.7* |
		sed -n 's/\\&//; s/\\-/-/g; s/^\.It Li *"\(.*\)"$/\1/p' | grep -vxE '(\*-)?vrms[-_]\*')
	{
		for cib in "$DIR"/nodes/*/var/lib/pacemaker/cib/cib.xml; do
			[ ! -s "$cib" ] || "$(dirname "${BASH_SOURCE[0]}")/helpers/cib_names.py" "$cib"
		done
		find "$DIR"/nodes -ignore_readdir_race -path '*/var/lib/vrms/*' ! -type d ! -name '.*' | sed 's|.*\(/var/lib/vrms/\)|\1|'
	} | sort -u | while read -r name; do
		for pattern in "${patterns[@]}"; do
			# A file that is being replaced has a twin with the suffix of mkstemp(3).
			# shellcheck disable=SC2053 # It is a pattern.
			[[ $name != $pattern && ${name%.??????} != $pattern ]] || continue 2
		done
		echo "$name"
	done
}
state_has_rows() { prints_nothing list_unknown_state; }

finish() {
	if [ -d "$DIR/nodes" ] && ! (state_has_rows); then
		echo "not ok - cluster/state_table.h has a row for all that the test has stored"
		failed=$((failed + 1))
	fi
	take_down || failed=$((failed + 1))
	trap - EXIT
	count_cases
	exit 0
}

# pin_namespace LINK, such as pid:[4026532001]: the kernel gives the number of a namespace that has
# ended to the next one, which may be another lab's.  Held open, it stays ours until the case ends.
pin_namespace() {
	local path pin
	# shellcheck disable=SC2044 # no blanks
	for path in $(find /proc/[0-9]*/ns/"${1%%:*}" -lname "${1//[][]/?}" 2>/dev/null); do
		# shellcheck disable=SC2034 # only held
		! { exec {pin}<"$path"; } 2>/dev/null || return 0
	done
}

# ---- the cluster

online() { lab wait --timeout "${1:-60}"; }
is_off() { is "$(lab power status "$1")" "$1 off"; } # NODE
# All are switched off first, because the rest of their cluster would fence one that has already booted blank.
reinstall_all() { # NODE...
	local node
	lab power off "$@"
	for node; do lab reinstall "$node"; done
}
REST_LIMIT_S=180
at_rest() { in_node "$ASK" crm_resource --wait --timeout "${REST_LIMIT_S}s"; }
vrms_environment=() # NAME=VALUE...
vrms() { in_node "$ASK" env "${vrms_environment[@]}" vrms "$@"; }
# A command that has found a problem exits with 2, and its report is complete.
vrms_report() { vrms "$@" || [ $? = 2 ]; }
list_findings() { vrms_report doctor --json | jq -r '.findings[] | "\(.id) \(.object)"'; }
# The status of pgrep would not do, because in_node also exits with 1 when it cannot enter the node.
has_no_process() { is "$(in_node "$1" pgrep --count "${@:2}")" 0 || is_off "$1"; } # NODE PGREP_ARGUMENT...
# These two are polled, and the start of jq 1.6 costs as much as their question.
vm_is() { # NAME NODE STATE: as Pacemaker says; an empty NODE means any
	[[ $(lab vm list) =~ $'\n'"$1"\ +([^ ]+)\ +"$3"\  ]] && [ "${2:-${BASH_REMATCH[1]}}" = "${BASH_REMATCH[1]}" ]
}
vm_node() { lab vm list | awk -v name="$1" '$1 "" == name { print $2 == "-" ? "" : $2 }'; }
vm_absent_from() { in_node "$2" test ! -e "/run/libvirt/qemu/$1.pid" || is_off "$2"; } # NAME NODE
qemu_pid() { in_node "$2" cat "/run/libvirt/qemu/$1.pid"; } # NAME NODE
fail_count() { # NAME: over all nodes
	in_node "$ASK" crm_failcount --query -r "$1" -N "$2" 2>/dev/null | sed 's/.*value=//'
}
node_of_others() { # NODE: the first node that is another one
	local node
	for node in node1 node2 node3; do
		[ "$node" = "$1" ] || { echo "$node"; return; }
	done
}
# Without --verbose, the history has only the last fence of each node.
fence_history() { in_node "$ASK" stonith_admin --history '*' --verbose --output-as=xml; }
fence_count() { count_lines '<fence_event .*status="success"' fence_history; } # as the survivors remember
ASK=node1 # a node that is up
cib_has() { in_node "$ASK" cibadmin --query --xpath "$1" >/dev/null 2>&1; } # XPATH
cib_lacks() (exits_with "$NO_SUCH_OBJECT" cib_has "$1")

# shellcheck disable=SC2034 # The tests use it.
VERDICT=vrms-setup-verdict1-fence # This is setup's second opinion before the power switch.

# opinions STATE [HOST]: how often a second opinion has been "asked", has "seen" a change, is "done" or
# has "refused".  Each host's vrmsd records those of its own fencer.
opinions() {
	cat "$DIR"/nodes/*/var/log/vrms/journal.jsonl | awk -v state="\"state\":\"$1\"" -v target="\"target\":\"${2:+$2\"}" '
		index($0, "\"event\":\"verdict\"") && index($0, state) && index($0, target) { count++ } END { print count + 0 }'
}
has_more_opinions() { [ "$(opinions "${@:2}")" -gt "$1" ]; } # COUNT STATE [HOST]

stop_vrmsd() { # HOST
	in_node "$1" pkill -TERM -o -x vrmsd
	wait_until 120 "vrmsd of $1 has ended" has_no_process "$1" -x vrmsd
}
# The jobs of the new vrmsd look for their programs in the directory first.
start_vrmsd_again() { # HOST [DIRECTORY]
	wait_until 60 "vrmsd of $1 has ended" has_no_process "$1" -x vrmsd
	# shellcheck disable=SC2016 # The host's shell expands it.
	in_node "$1" sh -c 'PATH=${0:+$0:}$PATH setsid vrmsd -c /etc/corosync/vrmsd.conf </dev/null >/dev/null 2>&1 &' "${2:-}"
	wait_until 60 "vrmsd of $1 answers" in_node "$1" vrms tune status
}

# Returns when READER's CIB has the changes that WRITER has made, because the query follows them through the ring.
await_copy() { in_node "$1" cibadmin --query --node "$2" --no-children >/dev/null; } # WRITER READER

# A fault that ends on an event is far from these limits, however busy the machine is.
make_opinion_patient() { # DEVICE...
	local device
	for device; do
		in_node "$ASK" cibadmin --modify --allow-create --scope resources --xml-text "<primitive id='$device'>
			<instance_attributes id='$device-patient' score='1'>
			<nvpair id='$device-patient-grace' name='grace' value='60s'/>
			<nvpair id='$device-patient-silent' name='silent_intervals' value='40'/>
			<nvpair id='$device-patient-off' name='pcmk_off_timeout' value='600s'/></instance_attributes></primitive>"
	done
	in_node "$ASK" crm_resource --wait --timeout 120s
}
end_patience() { # DEVICE...
	local device
	for device; do
		in_node "$ASK" cibadmin --delete --xml-text "<instance_attributes id='$device-patient'/>"
	done
	in_node "$ASK" crm_resource --wait --timeout 120s
}

# ---- the guests: what is on their disks

record() { # NAME: "boot tick fail"
	dd if="$SAN/disk/$1.raw" bs=512 skip=1 count=1 status=none | tr -d '\000' |
		sed -n 's/^VRMS boot 0*\([0-9]\{1,\}\) tick 0*\([0-9]\{1,\}\) fail 0*\([0-9]\{1,\}\).*/\1 \2 \3/p'
}
boots() { record "$1" | cut -d' ' -f1; }
ticks() { record "$1" | cut -d' ' -f2; }
counts() { # NAME TICKS: has counted beyond that
	[ "$(ticks "$1")" -gt "$2" ]
}
booted_beyond() { [ "$(boots "$1")" -gt "$2" ] && [ "$(ticks "$1")" -ge 2 ]; }

# The source of a migration gives an image back to root, unless libvirt knows the file system to be shared
# (virSecurityDACRestoreImageLabelSingle()).  This puts back the owner that the image would keep on NFS.
give_to_qemu() { chown --changes --recursive libvirt-qemu "$@"; } # PATH...

# ---- the agent, run by hand as Pacemaker would

# agent NODE ACTION NAME TIMEOUT_MS [PARAM=VALUE...]: its exit code in $rc, time in $took, words in
# $words.  One that overruns its time is ended, as Pacemaker would: exit code 124.
rc=0 took=0 words=
# shellcheck disable=SC2034 # for the caller
agent() {
	local node=$1 action=$2 name=$3 timeout=$4 start
	shift 4
	start=$(now_ms)
	rc=0
	words=$(in_node "$node" timeout -k 1 $((timeout / 1000 + 2)) env OCF_ROOT=/usr/lib/ocf OCF_RA_VERSION_MAJOR=1 \
		OCF_RA_VERSION_MINOR=1 OCF_RESOURCE_INSTANCE="$name" OCF_RESOURCE_PROVIDER=vrms \
		OCF_RESOURCE_TYPE=VirtualMachine OCF_RESKEY_crm_feature_set=3.16.2 \
		"OCF_RESKEY_CRM_meta_timeout=$timeout" "OCF_RESKEY_config=/srv/vm/$name.xml" \
		OCF_RESKEY_hypervisor=qemu:///system OCF_RESKEY_migration_transport=tcp \
		OCF_RESKEY_migrate_options=--unsafe OCF_RESKEY_autoset_utilization_cpu=false \
		OCF_RESKEY_autoset_utilization_hv_memory=false \
		OCF_RESKEY_autoset_utilization_host_memory=false \
		"${@/#/OCF_RESKEY_}" \
		/usr/lib/ocf/resource.d/vrms/VirtualMachine "$action" 2>&1) || rc=$?
	took=$(($(now_ms) - start))
}
expect() { # WHAT RC: of the last agent call
	[ "$rc" = "$2" ] || fail "$1: exit code $rc instead of $2: $words"
}

# ---- what guests and libvirtd suffer

# A domain that no cluster looks after, for running the agent by hand.
loose_vm() { # NAME OPTIONS...
	[ ! -e "$SAN/vm/$1.xml" ] || lab vm remove "$1"
	lab vm add "$@" --files-only
}

# A disk on a file system that can be filled: the guest's next write fails with "no space".  The
# nodes have one each, so the VM must not move; what the guest says is read from its console.
io_setup() { # NODES...
	local node
	loose_vm vmio
	for node in "$@"; do
		in_node "$node" mkdir -p /run/small
		in_node "$node" mount -t tmpfs -o size=2m small /run/small
		in_node "$node" cp /srv/disk/vmio.raw /run/small/vmio.raw
	done
	lab vm remove vmio
}
io_teardown() { # NODES...
	local node
	lab vm remove vmio
	for node in "$@"; do
		in_node "$node" umount /run/small
	done
}
# A write of the guest between the hole and the filler gets its block back: then once more.
disk_fills() {
	in_node "$1" sh -c 'cd /run/small && size=$(stat -c %s vmio.raw) && for i in $(seq 50); do
			fallocate --punch-hole --offset 0 --length "$size" vmio.raw
			cat /dev/zero 2>/dev/null >>filler
			[ "$(stat -c %b vmio.raw)" != 0 ] || exit 0
		done
		exit 1'
}
# Without CAP_SYS_RESOURCE, prlimit(2) needs both the user and the group of the process.
limit_file_size() { # NODE BYTES
	# shellcheck disable=SC2016 # The node's shell expands it.
	in_node "$1" sh -c 'setpriv $(stat -c "--reuid %u --regid %g" /proc/$0) --clear-groups prlimit --pid $0 --fsize=$1:' \
		"$(qemu_pid vmio "$1")" "$2"
}
# The guest's next write fails with EFBIG.  QEMU's threads block the signal that comes with it.
disk_fails() { limit_file_size "$1" 0; }           # NODE
disk_answers() { limit_file_size "$1" unlimited; } # NODE
console_ticks() { # NAME: how many ticks its console has shown
	grep -c '^VRMS boot' "$SAN/disk/$1.serial"
}
console_shows_more() { [ "$(console_ticks "$1")" -gt "$2" ]; }

libvirtd_pid() { in_node "$1" pgrep -x libvirtd; }
libvirtd_answers() { in_node "$1" timeout 5 virsh -q list; }
start_libvirtd() {
	# A libvirtd that has just been killed may still hold its pid file.
	QUIET=1 wait_until 60 "libvirtd of $1 starts" in_node "$1" libvirtd --daemon --listen
	wait_until 30 "libvirtd of $1 answers" libvirtd_answers "$1"
}

# During a migration libvirtd may hang in its shutdown.  It is then killed, as systemd would do later.
restart_libvirtd() { # HOST
	local pid
	pid=$(in_node "$1" cat /run/libvirtd.pid)
	in_node "$1" sh -c "kill $pid && { timeout 3 tail -f -s 0.1 --pid $pid /dev/null || kill -KILL $pid || [ ! -e /proc/$pid ]; }"
	start_libvirtd "$1"
}

# open_port NODE PORT COMMAND...: keeps a port open on the node's loopback until the command succeeds.
open_port() {
	in_node "$1" touch /run/open-port
	in_node "$1" python3 -c "import os, socket, time
server = socket.create_server(('127.0.0.1', $2))
while os.path.exists('/run/open-port'):
    time.sleep(0.2)" &
	local server=$!
	wait_until 120 "the open port has its effect" "${@:3}"
	in_node "$1" rm /run/open-port
	wait "$server"
}
