#!/bin/bash
# With 24 VMs of unequal size on four hosts, Pacemaker's real scheduler follows the fail-over lists
# after the loss of each host, and moves no other VM.  A rebalance levels the load and then stops.
# SPDX-License-Identifier: GPL-2.0-or-later
set -eu
# shellcheck source=tests/cli/lib.sh
. "${srcdir:=.}/tests/cli/lib.sh"
needs "cibadmin crm_diff crm_simulate jq python3 xmllint" "pacemaker pacemaker-cli-utils jq python3 libxml2-utils"
# shellcheck source=tests/fakes/stand_in.sh
. "$srcdir/tests/fakes/stand_in.sh"

VMS=24
lenient_schemas "$work/schemas"
export CIB=$work/cib.xml CIB_shadow_dir=$work PCMK_schema_directory=$work/schemas
export GLIBC_TUNABLES=glibc.malloc.tcache_count=60000 # A fifth of crm_simulate's time is malloc().

# The scheduler carries out each change of the CIB at once, so the cluster is always idle.
mkdir "$work/bin"
cat >"$work/bin/cibadmin" <<END
#!/bin/sh
CIB_file=\$CIB $(command -v cibadmin) "\$@" || exit
[ "\$1" != --patch ] || crm_simulate --xml-file "\$CIB" --in-place >/dev/null
END
cat >"$work/bin/crmadmin" <<'END'
#!/bin/sh
echo "Controller on $2 in state S_IDLE: ok"
END
printf '#!/bin/sh\n' >"$work/bin/attrd_updater"
chmod +x "$work"/bin/*
PATH=$work/bin:$PATH

placed() { # CIB: prints "VM HOST" for each VM that runs
	CIB_file=$1 crm_mon --one-shot | sed -n 's/.* \(vm[0-9]*\)\s.*Started \(n[0-9]\)$/\1 \2/p' | sort
}
spread() { vrms plan --json | jq '[.hosts[].before.hv_memory] | max - min'; }

# Each host has 4096 MiB.  The VMs have 75 to 625 MiB, and the six largest ones run on n1.
mkdir "$work/facts"
"$srcdir/tests/fakes/cluster.py" 4 $VMS "$work"
rm "$work"/vm*.xml # Without the definitions, vrms does not ask the libvirt of other hosts.
for i in $(seq $VMS); do
	rank=$(((i - 1) % 4 * 6 + (i - 1) / 4))
	echo "/id=\"vm$i-hv_memory\"/s/\"1024\"/\"$((625 - rank * 550 / (VMS - 1)))\"/"
	echo "s|<utilization id=\"vm$i-utilization\">|&<nvpair id=\"vm$i-cpu\" name=\"cpu\" value=\"$((i % 3 + 1))\"/>|"
done >"$work/sizes.sed"
sed -i -f "$work/sizes.sed" -e 's/value="12288"/value="4096"/' \
	-e 's|<utilization id="\(n[1-4]\)-utilization">|&<nvpair id="\1-cpu" name="cpu" value="32"/>|' "$CIB"

first=$(placed "$CIB")
[ "$(wc -l <<<"$first")" = $VMS ] || fail "not all VMs run: $first"
vrms plan --apply >"$work/said"
[ "$(placed "$CIB")" = "$first" ] || fail "the lists have moved a VM"

before=$(spread)
vrms rebalance
after=$(spread)
echo "The fullest and the emptiest host differ by $before MiB before the rebalance, and by $after MiB after it."
[ $((after * 4)) -lt "$before" ] || fail "the rebalance has not levelled the load"
level=$(placed "$CIB")
[ "$(wc -l <<<"$level")" = $VMS ] || fail "the rebalance has stopped a VM: $level"
vrms rebalance | grep "No move would improve" || fail "a second rebalance has found a move"
[ "$(placed "$CIB")" = "$level" ] || fail "a second rebalance has moved a VM"

vrms plan --apply --json >"$work/plan.json"
are_valid_cibs 3.7 "$CIB"
for lost in n1 n2 n3 n4; do
	grep -q " $lost\$" <<<"$level" || fail "$lost has no VM"
	jq -rR --arg lost $lost --slurpfile plan "$work/plan.json" \
		'split(" ") as [$vm, $host] | "\($vm) \(if $host == $lost then $plan[0].lists[$vm][0] else $host end)"' \
		<<<"$level" >"$work/expected"
	crm_simulate --xml-file "$CIB" --simulate --node-fail $lost --save-output "$work/after.xml" >"$work/transition"
	placed "$work/after.xml" | diff "$work/expected" - || fail "after the loss of $lost, not every VM is where its list says"
	lacks "Resource action: vm[0-9]+ +(stop|migrate_to) " cat "$work/transition" ||
		fail "the loss of $lost has stopped or moved a VM of another host"
done
