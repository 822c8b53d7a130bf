# manual-lib.sh - types commands as they stand in the README, in doc/ or in a man page.
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck shell=bash source=tests/lab/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

REST_LIMIT_S=3600 # This is Pacemaker's default.
TOP=$(cd "$(dirname "$0")/../.." && pwd)
SAN=$DIR/san
# The pages name the lab's LUNs as udev names multipath devices with the aliases lun1 to lun3.
PAGE_LUN=by-id/dm-name-lun LAB_LUN=by-id/lab-lun

vrms-lab() { lab "$@"; } # in this test's lab
configuration() { in_node node1 cibadmin -Q -o configuration; }
token() { in_node "$1" corosync-cmapctl -g runtime.config.totem.token; }

host_of() { in_node "$ASK" crm_resource --locate --quiet -r "$1"; }
manual() { "$TOP/tests/lab/manual.py" "$@"; }

# on_terminal NODE LINES: runs the lines in the node's /root.
on_terminal() {
	printf '%s\n' "cd /root; set -o pipefail; export NO_COLOR=1 PAGER=cat ${COPY:+CIB_file=$COPY}" \
		"trap '[[ \$? = [0${ALSO:-}] ]] || { echo \"failed: \$BASH_COMMAND\"; exit 1; }' ERR" "$2" "${THEN:-:}" >"$SAN/typed"
	in_node "$1" python3 - "${KEYS:-}" bash /srv/typed <"$TOP/tests/lab/helpers/terminal.py"
}

# typed WHERE PAGE BEGINNING [COUNT]: see manual.py.  WHERE is "machine" or a node.
#   KEYS  the answers to the questions, with commas between them
#   ALSO  the digits of exit statuses that are as good as 0
#   COPY  a CIB in a file that takes the lines, because they name devices that no lab has
#   EDIT  a script of sed that fits the commands to a lab, for example with a smaller disk
#   THEN  a line to run behind the commands
#   SAYS  the page shows the output, and this text has to be both there and in the real output
#   FIND  this text has to be in the real output, which the page does not show
# With VRMS_MANUAL_RECORD=yes in the environment, the real output goes into the page instead of being checked.
typed() {
	local lines said=$DIR/said
	lines=$(manual show "${@:2}")
	lines=$(sed -e "s,$PAGE_LUN,$LAB_LUN,g" -e "${EDIT:-}" <<<"$lines")
	case $lines in
	primitive* | fencing_topology*) lines="crm configure load update - <<'END'"$'\n'"$lines"$'\nEND' ;;
	esac
	printf '%s# %s\n' "$1" "$lines"
	if [ "$1" = machine ]; then
		eval "$lines"
		return
	fi
	on_terminal "$1" "$lines" | as_displayed | tee "$said"
	[ -z "${FIND:-}" ] || contains "the output" "$(cat "$said")" "$FIND"
	[ -n "${SAYS:-}" ] || return 0
	if [ -n "${VRMS_MANUAL_RECORD:-}" ]; then
		sed "s/$LAB/lab/g; s,$LAB_LUN,$PAGE_LUN,g" "$said" | manual record "$2" "$3" "$SAYS"
	else
		contains "the output" "$(cat "$said")" "$SAYS"
		contains "the output in $2" "$(manual output "$2" "$3")" "$SAYS"
	fi
}

# Leaves what stays on a terminal: a line of progress is overwritten after a carriage return.
as_displayed() { sed -uE 's/\r+$//; s/.*\r//; s/\x1b\[[0-9;?]*[a-zA-Z]//g; s/\x1b\(B//g'; }

# The world of the examples: a CD, the examples' files, and an image whose guest says "login:".
make_examples() {
	lab vm add seed --files-only
	LC_ALL=C sed 's/VRMS boot/login:   /' "$SAN/disk/seed.raw" >"$SAN/seed"
	qemu-img convert -f raw -O qcow2 "$SAN/seed" "$SAN/disk/web1.qcow2"
	truncate -s 1M "$SAN/debian.iso"
	cp -r "$TOP/doc" "$DIR/nodes/node1/root"
}
