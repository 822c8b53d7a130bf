#!/bin/sh
# The heartbeat area, the journals and the backups of a running VM that each release has written in a
# cluster open whole.  tests/lab/helpers/write-samples.sh has made the samples, and says what happened.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

needs "xz tar jq" "xz-utils tar jq"
work=$(mktemp -d "$PWD/test_released.XXXXXX") # a tmpfs may not know O_DIRECT
trap 'rm -rf "$work"' EXIT
tar xmJf "${srcdir:-.}/tests/cli/releases.tar.xz" -C "$work"
unset VRMS_BACKUP_KEY_FILE

area() {
	./vrms san show "$samples/area" | sed '1d; s/heartbeat/beat/' >"$work/slots"
	sed '1d; s/heartbeat/beat/' "$samples/area.txt" | diff - "$work/slots" || fail "$samples: the slots differ"
}

journals() {
	set --
	for journal in "$samples"/node?.jsonl; do
		./vrms events --file "$journal" --json | jq -c . >"$work/records"
		jq -c . "$journal" | diff - "$work/records" || fail "$journal: the records differ"
		# A record that has no sentence is shown as "KEY: VALUE; KEY: VALUE".
		jq -r 'keys[] | "  \(.): ", "; \(.): "' "$journal" >"$work/keys"
		./vrms events --file "$journal" >"$work/sentences"
		prints_nothing grep_or_none -Ff "$work/keys" "$work/sentences" || fail "$journal: these records have no sentence"
		set -- "$@" --file "$journal"
	done
	expect 0 "node3 fell silent on network and SAN; 1 VM ran again" "fenced: off by" -- ./vrms failovers "$@"
	expect 0 "3 hosts" " 1 failure," -- ./vrms-sim run "$samples/node1.jsonl"
}

repository() { # NAME OPTION...
	sample=$samples/$1
	shift
	set -- --repository "$sample" "$@"
	expect 0 "0 damaged" -- ./vrms-backup verify "$@"
	for number in 1 2; do
		./vrms-backup show "bk@$number" --json "$@" | jq -e --slurpfile old "$sample.$number.json" \
			'. as $new | $old[0] | all(paths(type | . != "object" and . != "array") as $path |
				getpath($path) == ($new | getpath($path)); .)' >/dev/null || fail "$sample: point $number differs"
		expect 0 -- ./vrms-backup restore "bk@$number" --disk "vdb=$work/disk" --format raw --overwrite "$@"
		cksum <"$work/disk" | cmp - "$sample.$number.sum" || fail "$sample: the disk of point $number differs"
	done
	expect 0 "bk@3" -- ./vrms-backup take bk --image "vdb=$work/disk" "$@"
}

for samples in "$work/180d742" "$work/5208029" "$work/c25928d1" "$work/8e445f3b"; do
	area
	journals
	repository plain
	repository encrypted --key-file "$samples/key"
done
[ "$failures" = 0 ]
