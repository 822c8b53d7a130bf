#!/bin/sh
# The model decides as the installed Pacemaker does, on the scenarios that are shipped.
# Environment: srcdir, and the build folder as the present one (from make).
# SPDX-License-Identifier: GPL-2.0-or-later
set -u
# shellcheck source=tests/cli/lib.sh
. "${srcdir:-.}/tests/cli/lib.sh"

command -v crm_simulate >/dev/null || { echo "SKIP: there is no crm_simulate (package pacemaker-cli-utils)"; exit 77; }
export GLIBC_TUNABLES=glibc.malloc.tcache_count=60000 # a fifth of crm_simulate's time is malloc()
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
failed=0

agrees() { # least number of decisions, scenario, options...
	least=$1 scenario=$2
	shift 2
	if ./vrms-sim run "$srcdir/doc/examples/sim/$scenario" "$@" --policy pacemaker --assert 'policy.differs == 0' \
		--assert "policy.asked >= $least" --assert 'violations == 0' >"$work/out" 2>&1; then
		echo "ok: $scenario $*: $(grep 'scheduler was asked' "$work/out")"
	else
		echo "FAILED: $scenario $*"
		cat "$work/out"
		failed=1
	fi
}

agrees 5 recorded.jsonl
# From here on the CIBs are kept, and validated together at the end.
lenient_schemas "$work/schemas"
mkdir "$work/bin" "$work/asked"
cat >"$work/bin/crm_simulate" <<END
#!/bin/sh
cat >"$work/asked/\$\$"
PCMK_schema_directory="$work/schemas" exec $(command -v crm_simulate) "\$@" <"$work/asked/\$\$"
END
chmod +x "$work/bin/crm_simulate"
PATH="$work/bin:$PATH"
for seed in 1 2 3; do
	agrees 15 three-nodes.sim --seed $seed
	agrees 15 rules.sim --seed $seed
done
agrees 15 three-nodes.sim --duration 3h --set generate.vm_mtbf=2h --set pacemaker.migration_threshold=2 \
	--set vm.start_failure=2 --set vm.stop_failure=1
agrees 150 three-nodes.sim --duration 24h --set generate.vm_mtbf=2h --set pacemaker.migration_threshold=2 \
	--set vm.start_failure=2 --set vm.stop_failure=1
agrees 100 stalls.sim --duration 300h
agrees 10 tuner.sim --set vrmsd.tuner=no
# The comparison can fail: with the other placement the model puts VMs elsewhere.
expect 3 policy.differs -- ./vrms-sim run "$srcdir/doc/examples/sim/three-nodes.sim" --policy pacemaker \
	--set placement.policy=plan --assert 'policy.differs == 0'
[ "$failures" = 0 ] || failed=1
are_valid_cibs 3.9 "$work"/asked/* || failed=1
exit $failed
