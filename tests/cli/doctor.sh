#!/bin/sh
# vrms doctor on files: every check, its outputs, and input that is wrong.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "$(dirname "$0")/lib.sh"
needs "python3 crm_simulate" "python3 pacemaker-cli-utils"

healthy=$(dirname "$0")/doctor/healthy
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
doctor() { ./vrms doctor "$@"; }

python3 "$(dirname "$0")/doctor_checks.py" ./vrms "$work/case" || failures=1

# A support case is judged as the cluster was, and has no password.
expect 0 'VRMS OK' 'errors=0 warnings=0 notes=0' -- doctor --nagios --facts-from "$healthy" --facts-to "$work/saved"
expect 0 'fine     vm.twice' -- doctor --all --facts-from "$work/saved"
expect 1 -- grep -r sesame "$work/saved"
expect 0 -- ./vrms-sim scenario --facts-from "$healthy" --output "$work/healthy.sim"
expect 0 -- ./vrms-sim scenario --facts-from "$work/saved" --output "$work/saved.sim"
expect 0 -- diff "$work/healthy.sim" "$work/saved.sim"
expect 1 'File exists' -- doctor --facts-from "$healthy" --facts-to "$work/saved"
cp -r "$healthy" "$work/site"
sed -i 's|<!--defaults-->|<alerts><alert id="chat" path="/x" description="sesame"><recipient id="to" value="sesame"/></alert></alerts>|
	s|<!--plugs-->|<!--was sesame--><nvpair id="u" name="url" value="https://me:sesame@pdu"/><nvpair id="o" name="options" value="ro,password=sesame"/>|' \
	"$work/site/cib.xml"
expect 0 -- doctor --facts-from "$work/site" --facts-to "$work/site-saved"
expect 1 -- grep -r sesame "$work/site-saved"
cp -r "$healthy" "$work/commands"
for pair in 'a=ipmitool -P sesame' 'b=-psesame' 'c=login --auth sesame' 'd=-INFINITY' 'migrate_options=--p2p'; do
	sed -i "s|<!--plugs-->|&<nvpair id='${pair%=*}' name='${pair%=*}' value='${pair#*=}'/>|" "$work/commands/cib.xml"
done
sed -i 's|#quorum|device {\nheuristics {\nexec_bmc: ipmitool -P sesame\nexec_vrms: test -e x\n}\n}|' "$work/commands/corosync.conf"
expect 0 -- doctor --facts-from "$work/commands" --facts-to "$work/commands-saved"
expect 1 -- grep -r sesame "$work/commands-saved"
expect 0 '"ipmitool *"' 'value="-INFINITY"' '"--p2p"' 'exec_vrms: test -e x' -- \
	cat "$work/commands-saved/cib.xml" "$work/commands-saved/corosync.conf"

# Two files: the plan is asked, and what needs hosts is not called fine.
sed 's|<!--constraints-->|<rsc_location id="cli-ban-web-on-b" rsc="web" node="b" score="-INFINITY"/><rsc_location id="l" rsc="web" node="c" score="-INFINITY"/>|' \
	"$healthy/cib.xml" >"$work/cib.xml"
sed 's/#totem/consensus: 6000/' "$healthy/corosync.conf" >"$work/conf"
expect 2 'if a dies, no host is left for web' vm.banned ring.consensus 'unjudged vm.twice' -- \
	doctor --all --state "$work/cib.xml" --corosync-conf "$work/conf"
expect 1 'VRMS WARNING - ring.consensus' -- doctor --plugin --corosync-conf "$work/conf"
expect 3 'VRMS UNKNOWN' -- doctor --nagios --state "$work/none"

# Names stay words in the script, and nothing in them reaches the terminal.
cat >"$work/saved/host2.json" <<'END'
{"host": "b", "domains": [{"name": "-网 $(echo x)'", "autostart": true},
	{"name": "\u001b[2J\necho x", "autostart": true}],
 "definitions": {"web": {"name": "-网 $(echo x)'"}, "power": {"name": "\u001b[2J\necho x"}}}
END
expect 2 'VRMS CRITICAL' 'errors=2' -- doctor --nagios --facts-from "$work/saved"
expect 2 '?[2J?echo x' -- doctor --script --facts-from "$work/saved"
said=$(sh -c 'crm_node() { echo b; }; virsh() { printf "[%s]" "$@"; }; . "$0"' "$work/output")
[ "$said" = "[autostart][--disable][--domain=-网 \$(echo x)']" ] || fail "the script ran: $said"

echo '{"host": "b", "domains": [1, {"active": true, "owns": [2]}], "definitions": [], "clock": {"offset_ms": -9223372036854775808}}' >"$work/saved/host2.json"
expect 2 clock.offset -- doctor --facts-from "$work/saved"
printf '{\n"host"}' >"$work/saved/host2.json"
expect 1 host2.json:2: -- doctor --facts-from "$work/saved"
sed -i 's/6000/6s/' "$work/conf"
expect 1 'conf:4: consensus' -- doctor --corosync-conf "$work/conf"
expect 1 'not for files' -- doctor --fix vm.banned --yes --state "$work/cib.xml"
expect 1 "no check 'vm.baned'" -- doctor explain vm.baned
expect 0 'last one' -- doctor explain vm.banned
expect 1 "'14' is no time" -- doctor mute vm.banned 14
[ "$failures" = 0 ]
