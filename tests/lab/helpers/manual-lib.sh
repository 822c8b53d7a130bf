# manual-lib.sh - types commands as they stand in the README or in a man page.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash source=tests/lab/lib.sh
. "$(dirname "$0")/lib.sh"

TOP=$(cd "$(dirname "$0")/../.." && pwd)
SAN=$DIR/san

vrms-lab() { lab "$@"; } # in this test's lab
configuration() { in_node node1 cibadmin -Q -o configuration; }
token() { in_node "$1" corosync-cmapctl -g runtime.config.totem.token; }

# typed WHERE PAGE BEGINNING [COUNT]: see manual.py.  WHERE is "machine" or a node; a node's commands get a
# terminal, in /root.  KEYS: the answers typed there.  ALSO: an exit status as good as 0.
# COPY: a CIB in a file takes the lines, which name devices that no lab has.  THEN: a line behind them.
typed() {
	local lines
	lines=$("$TOP/tests/lab/manual.py" show "${@:2}")
	case $lines in
	primitive* | fencing_topology*) lines="crm configure load update - <<'END'"$'\n'"$lines"$'\nEND' ;;
	esac
	printf '%s# %s\n' "$1" "$lines"
	if [ "$1" = machine ]; then
		eval "$lines"
		return
	fi
	printf '%s\n' "cd /root; set -o pipefail; export NO_COLOR=1 PAGER=cat ${COPY:+CIB_file=$COPY}" \
		"trap '[ \$? = ${ALSO:-0} ] || { echo \"failed: \$BASH_COMMAND\"; exit 1; }' ERR" "$lines" "${THEN:-:}" >"$SAN/typed"
	tr , '\n' <<<"${KEYS:-}" | in_node "$1" script -qec "bash /srv/typed" /dev/null | tr -d '\r'
}
