#!/bin/sh
# vrms plan, drain, rebalance and place on files: exit statuses, formats, what is written.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
. "${srcdir:-.}/tests/cli/lib.sh"

vrms=${VRMS:-./vrms}
example=${srcdir:-.}/doc/examples/state.json
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT


expect 0 'Survives the loss of any 2 hosts' -- "$vrms" plan --state "$example"
expect 0 'recover' 'lost' 'no plan can get below' -- "$vrms" plan --state "$example" --fail cedar
expect 2 'Survives the loss of any 2 hosts' -- "$vrms" plan --state "$example" --survive 3
expect 1 "unknown host 'oak'" -- "$vrms" plan --state "$example" --fail oak
expect 1 'No such file' -- "$vrms" plan --state "$work/missing"
expect 1 "unexpected 'word'" -- "$vrms" plan --state "$example" word
expect 1 '--survive' -- "$vrms" plan --state "$example" --survive many
expect 0 'drain' 'birch -> ' 'cannot be live-migrated' -- "$vrms" drain birch --state "$example"
expect 0 'rebalance' -- "$vrms" rebalance --state "$example" --max-moves 3
expect 1 "already runs on 'ash'" -- "$vrms" place db1 --state "$example"
expect 1 'unknown command' -- "$vrms" frobnicate
expect 0 'plan' 'drain' -- "$vrms" --help

# The answer stands in the first line.
answers() { # LINE ARGUMENT...
	line=$1
	shift
	"$vrms" "$@" --state "$example" >"$work/output" || [ $? = 2 ] || fail "vrms $* has failed"
	[ "$(head -n 1 "$work/output")" = "$line" ] || fail "vrms $*: $(cat "$work/output")"
	[ "$(wc -L <"$work/output")" -le 80 ] || fail "a line is too wide: $(cat "$work/output")"
}
answers 'Survives the loss of any 2 hosts.' plan
answers 'Survives the loss of any 2 hosts, but not of any 3.' plan --survive 3
answers 'After the loss of cedar, no VM stays down.' plan --fail CEDAR
answers 'birch can be drained with 3 moves.' drain Birch

# A host's name and the words of a state file are read in any letter case.
sed 's/"host": "ash"/"host": "ASH"/; s/"apart"/"Apart"/' "$example" >"$work/case.json"
! cmp -s "$example" "$work/case.json" || fail "the example has changed"
[ "$("$vrms" plan --json --state "$work/case.json")" = "$("$vrms" plan --json --state "$example")" ] ||
	fail "another letter case gives another plan"

# A state cut off in the middle names line and key.
head -c 700 "$example" >"$work/cut.json"
expect 1 "$work/cut.json:" 'after key' -- "$vrms" plan --state "$work/cut.json"

# The JSON has what scripts rely on.
for key in hosts capacity before after vms from to kind stopped bound survives rules_broken; do
	set -- "$@" "\"$key\""
done
expect 0 "$@" -- "$vrms" plan --state "$example" --json --survive 1 --max-moves 2

# One full node and one that is down: somebody stays down.
cat >"$work/full.json" <<'END'
{ "version": 1, "dimensions": [ { "name": "memory" } ],
  "nodes": [ { "name": "a", "capacity": { "memory": 10 } },
             { "name": "b", "capacity": { "memory": 10 }, "state": "offline" } ],
  "vms": [ { "name": "x", "host": "a", "demand": { "memory": 8 } },
           { "name": "y", "host": "b", "demand": { "memory": 8 } } ] }
END
expect 2 'Stay down (1): y' -- "$vrms" plan --state "$work/full.json"
expect 2 '"stopped": [' '"y"' -- "$vrms" plan --state "$work/full.json" --json

# Names are others': what a terminal obeys is not printed, and columns line up behind wide ones.
cat >"$work/names.json" <<'END'
{ "version": 1, "dimensions": [ { "name": "memory" } ],
  "nodes": [ { "name": "ash", "capacity": { "memory": 10 } },
             { "name": "数据库", "capacity": { "memory": 10 } } ],
  "vms": [ { "name": "x\u001b[2J\u009b2J\nSurvives", "host": "ash", "demand": { "memory": 8 } } ] }
END
expect 0 'x?[2J?2J?Survives' -- "$vrms" plan --state "$work/names.json" --fail ash
grep -q '^  ash            \[' "$work/output" || failures=$((failures + 1))
grep -q '^  数据库         \[' "$work/output" || failures=$((failures + 1))

# Long lists of names are wrapped, and each dimension has its own line.
python3 - >"$work/wide.json" <<'END'
import json
size = dict.fromkeys(["cpu", "hv_memory", "host_memory"], 1)
print(json.dumps({"version": 1, "dimensions": [{"name": name} for name in size],
                  "nodes": [{"name": name, "capacity": dict.fromkeys(size, 30)} for name in "ab"],
                  "vms": [{"name": f"database-{n}", "host": "ab"[n % 2], "demand": size} for n in range(60)]}))
END
fits() { [ "$(wc -L <"$work/output")" -le 80 ] || fail "a line is too wide: $(cat "$work/output")"; }
expect 2 '30 down' -- "$vrms" plan --state "$work/wide.json"
fits
expect 2 'Stay down (30)' -- "$vrms" plan --state "$work/wide.json" --fail a
fits

# Before a node is drained: what would the next loss cost?
expect 0 'While ash is drained' -- "$vrms" drain ash --state "$work/names.json"
# The drained host is no place for the VMs of the next loss.
cat >"$work/tight.json" <<'END'
{"version": 1, "dimensions": [{"name": "memory"}],
 "nodes": [{"name": "a", "capacity": {"memory": 100}}, {"name": "b", "capacity": {"memory": 100}},
  {"name": "c", "capacity": {"memory": 100}}],
 "vms": [{"name": "x", "host": "a", "demand": {"memory": 40}}, {"name": "y", "host": "b", "demand": {"memory": 80}},
  {"name": "z", "host": "c", "demand": {"memory": 40}}]}
END
expect 0 'While a is drained, the loss of c would leave 2 VMs down' -- "$vrms" drain a --state "$work/tight.json"
# A refused drain names no bound, which would be above the load that it shows.
sed '/"x"/s/: 40/: 70/' "$work/tight.json" >"$work/full.json"
expect 2 'a cannot be drained' -- "$vrms" drain a --state "$work/full.json"
grep -q '80.0 % before, 80.0 % after$' "$work/output" || fail "a refused drain names a bound"

# Each of Ganeti's own test files is read, or refused with the number of a line.
others=${VRMS_SHARED_DATA:-${srcdir:-.}/../shared/data}/ganeti
if [ -d "$others" ]; then
	for data in "$others"/*.data; do
		[ -e "$data" ] || fail "no file matches $data"
		got=0
		"$vrms" plan --state "$data" >"$work/output" 2>&1 || got=$?
		case $got in
		0 | 2) ;;
		1) grep -qE "^vrms plan: $data:[0-9]+: " "$work/output" || fail "no line is named: $(cat "$work/output")" ;;
		*) fail "$data: exit $got" ;;
		esac
	done
else
	echo "SKIP: reading Ganeti's own test files needs VRMS_SHARED_DATA, a directory with ganeti/*.data"
fi
[ "$failures" -eq 0 ] || exit 1
echo "all as expected"
