#!/usr/bin/env python3
# Replays clusters with real load traces under each balancer of "vrms-sim balance", and prints the
# table of doc/internals/figures.md, which describes the clusters.  --json prints the figures instead.
# Environment: VRMS_BENCH_DIR (from make bench); VRMS_SHARED_DATA, a directory with the traces;
# VRMS_PLANETLAB_DAY (default: all days but the one on which the rule was tuned).
# SPDX-License-Identifier: GPL-2.0-or-later
import csv
import json
import os
import subprocess
import sys
import tempfile
from statistics import mean

BENCH = os.environ.get("VRMS_BENCH_DIR", "tests/bench")
DATA = os.environ.get("VRMS_SHARED_DATA", f"{BENCH}/../../../../shared/data")
TUNING_DAY = "20110303"
SLOT_S, DAY_SLOTS, SEEDS = 300, 288, (1, 2, 3)
FIGURES = ("overloaded_pct", "migrations_per_day", "gib_per_day", "unprotected_pct")


def rows(name):
    with open(f"{DATA}/{name}", encoding="utf-8") as file:
        return list(csv.DictReader(file))


def bitbrains(copies, hosts, processors, gib):
    """Returns the hosts' number and sizes, and the VMs as (processors, GiB, percent in each slot)."""
    sizes = {row["vm"]: row for row in rows("bitbrains/vms.csv")}
    loads = {}
    for row in rows("bitbrains/load.week1.csv"):
        load = loads.setdefault(row["vm"], [0] * 7 * DAY_SLOTS)
        end_s = int(row["end_s"])
        for slot in range(round((end_s - int(row["duration_s"])) / SLOT_S), min(round(end_s / SLOT_S), len(load))):
            load[slot] = min(100, 100 * float(row["cpu_mhz"]) / float(sizes[row["vm"]]["cpu_capacity_mhz"]))
    return hosts, processors, gib, [
        (int(sizes[vm]["vcpu"]), int(sizes[vm]["mem_kb"]) / 2**20, load[shift:] + load[:shift])
        for shift in range(0, 2 * DAY_SLOTS * copies, 2 * DAY_SLOTS) for vm, load in loads.items()]


def planetlab(count, hosts, busy):
    """Returns as many clusters as the VMs of all days fill."""
    days = os.environ.get("VRMS_PLANETLAB_DAY", "").split() or sorted(
        {name[:-4] for name in os.listdir(f"{DATA}/planetlab") if name.endswith(".csv")} - {TUNING_DAY})
    return [sized(loads[first:first + count], hosts, busy)
            for loads in (rows(f"planetlab/{day}.csv") for day in days)
            for first in range(0, len(loads) - count + 1, count)]


def times_eight(hosts, processors, gib, vms):
    return hosts, 8 * processors, 8 * gib, [(8 * cores, 8 * memory, load) for cores, memory, load in vms]


def sized(loads, hosts, busy):
    vms = [(int(size["vcpu"]), float(size["mem_gb"]), [float(pct) for pct in list(load.values())[1:]])
           for size, load in zip(rows("azure/dev.sample20.csv"), loads)]
    used = sum(processors * mean(load) / 100 for processors, _, load in vms)
    processors = round(used / busy / hosts)
    scale = busy * hosts * processors / used  # makes up for the rounding
    return hosts, processors, sum(gib for _, gib, _ in vms) / 0.8 / (hosts - 1), [
        (cores, gib, [scale * pct for pct in load]) for cores, gib, load in vms]


def replay(hosts, processors, gib, vms):
    """Returns the runs of all balancers for each seed."""
    with tempfile.TemporaryDirectory() as work:
        with open(f"{work}/cluster.sim", "w", encoding="utf-8") as file:
            print(f"[cluster]\nnodes = {hosts}\n[host]\ncores = {processors}\nmemory = {round(gib * 1024)}MiB",
                  file=file)
            for number, (cores, memory, _) in enumerate(vms):
                print(f"[vm vm{number}]\ncores = {cores}\nmemory = {round(memory * 1024)}MiB", file=file)
        with open(f"{work}/load.csv", "w", encoding="utf-8") as file:
            print("vm", *(f"t{slot * SLOT_S}" for slot in range(len(vms[0][2]))), sep=",", file=file)
            for number, (_, _, load) in enumerate(vms):
                print(f"vm{number}", *(f"{pct:.2f}" for pct in load), sep=",", file=file)
        command = [f"{BENCH}/../../vrms-sim", "balance", "--json", f"{work}/cluster.sim", f"{work}/load.csv"]
        return [json.loads(subprocess.check_output([*command, f"--seed={seed}"]))["runs"] for seed in SEEDS]


def means(clusters):
    """Returns {the balancer's name: the means of its figures over the clusters and seeds}."""
    seeds = [runs for cluster in clusters for runs in replay(*cluster)]
    return {name_of(runs[0]): {key: mean(run[key] for run in runs) for key in FIGURES} for runs in zip(*seeds)}


def name_of(run):
    return f"Proxmox's rule at {run['threshold_pct']} %" if run["balancer"] == "Proxmox" else run["balancer"]


def goal(of):
    """The goal is less overloaded time than Proxmox's best setting has, with a third of its moves."""
    pct, moves = min((run["overloaded_pct"], run["migrations_per_day"])
                     for name, run in of.items() if name.startswith("Proxmox"))
    ours = of["VRMS"]
    is_met = (ours["overloaded_pct"] < pct or ours["overloaded_pct"] == 0) and ours["migrations_per_day"] <= moves / 3
    return f"{pct:.2f} / {moves / 3:.1f}: {'met' if is_met else 'missed'}"


if not os.path.isdir(f"{DATA}/bitbrains"):
    print(f"skipped: no load traces in {DATA}")
    sys.exit()
columns = {
    "Bitbrains, 4 hosts": [bitbrains(1, 4, 18, 256)],
    "Bitbrains, 8 hosts": [bitbrains(3, 8, 20, 320)],
    "PlanetLab, 3 hosts": planetlab(90, 3, 0.7),
    "PlanetLab, 8 hosts": planetlab(240, 8, 0.8),
    "calm": planetlab(240, 8, 0.3),
}
columns |= {f"{name}, times 8": [times_eight(*cluster) for cluster in clusters] for name, clusters in columns.items()}
results = {name: means(clusters) for name, clusters in columns.items()}
if "--json" in sys.argv:
    print(json.dumps(results, indent=1))
    sys.exit()
print("percent of VM time on overloaded hosts / migrations a day / GiB a day\n")
print("| balancer", *results, sep=" | ", end=" |\n")
print("|---" + "|---:" * len(results) + "|")
for name in results["calm"]:
    cells = ("{overloaded_pct:.2f} / {migrations_per_day:.1f} / {gib_per_day:.0f}".format(**of[name])
             for of in results.values())
    print(f"| {name}", *cells, sep=" | ", end=" |\n")
print("| goal", *map(goal, results.values()), sep=" | ", end=" |\n\n")
for setting, of in results.items():
    for name, figures in of.items():
        if figures["unprotected_pct"] > 0:
            print(f"{setting}, {name}: unprotected for {figures['unprotected_pct']:.1f} % of the time")
