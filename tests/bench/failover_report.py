#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""failover_report.py [--json] < CUTS: prints the medians of the cuts that failover.sh has made.

Each line of the input is one cut as a JSON object.  The report fails unless VRMS and its limit were cut in
the same way.
"""
import json
import os
import statistics
import sys
from pathlib import Path
from typing import Any

Object = dict[str, Any]

GOAL = 1.05
FENCE_STEPS = {
    "token_lost": "Corosync misses the token",
    "membership": "Corosync forms the new membership",
    "fence_asked": "Pacemaker asks for the fence",
    "fenced": "the host is fenced",
}
START_STEPS = {
    "last_ordered": "Pacemaker orders the last start",
    "last_started": "the last resource has started",
    "running": "`virsh create` of all VMs returns",
}
SIDES = {"vrms": "VRMS", "limit": "limit", "tuned": "token set by vrmsd", "default": "default token"}


def vm_events(cut: Object, kind: str) -> list[Object]:
    return [event for event in cut["events"] if event["event"] == kind and event["subject"].startswith("vm")]


def times_of(cut: Object) -> dict[str, int]:
    """Returns the milliseconds from the cut to the end of each step."""
    times = {step: min(event["ms"] for event in cut["events"] if event["event"] == step) for step in FENCE_STEPS}
    started = [event["ms"] for event in vm_events(cut, "vm_started")]
    return times | {
        "last_ordered": max(event["ms"] for event in vm_events(cut, "vm_start")),
        "first_started": min(started),
        "last_started": max(started),
        "running": max(started) + (cut["virsh_ms"] or 0),
    }


def conditions_of(cut: Object) -> tuple[int, bool, list[int]]:
    """Returns the token, whether the DC was cut, and how many resources each survivor has started."""
    nodes = [event["node"] for event in vm_events(cut, "vm_started")]
    return cut["token_ms"], cut["dc"], sorted(nodes.count(node) for node in set(nodes))


def summarize_side(cuts: list[Object], last_step: str) -> Object:
    times = [times_of(cut) for cut in cuts]
    return {
        "cuts": len(cuts),
        "dc_cuts": sum(cut["dc"] for cut in cuts),
        "token_ms": cuts[0]["token_ms"],
        "median_ms": {step: round(statistics.median(one[step] for one in times)) for step in times[0]},
        "each_ms": [one[last_step] for one in times],
    }


def describe_machine() -> str:
    lines = Path("/proc/cpuinfo").read_text().splitlines()
    model = next((line.partition(": ")[2] for line in lines if line.startswith("model name")), os.uname().machine)
    return f"{len(os.sched_getaffinity(0))} processors ({model})"


def format_table(cluster: Object) -> str:
    sides = cluster["sides"]
    steps = FENCE_STEPS | (START_STEPS if cluster["has_vms"] else {})
    goal = "the last of six VMs" if cluster["has_vms"] else "the fence"
    rows = [["milliseconds until", *(SIDES[name] for name in sides)]]
    for before, step in zip([None, *steps], steps):
        lengths = [side["median_ms"][step] - side["median_ms"].get(before, 0) for side in sides.values()]
        rows.append([steps[step], *("" if step == "running" and not ms else str(ms) for ms in lengths)])
    rows.append([f"from the cut to {goal}", *(str(side["median_ms"][list(steps)[-1]]) for side in sides.values())])
    rows.append(["fastest and slowest cut",
                 *("{}, {}".format(min(side["each_ms"]), max(side["each_ms"])) if side["cuts"] > 1 else ""
                   for side in sides.values())])
    rows.append(["token", *(str(side["token_ms"]) for side in sides.values())])
    rows.append(["cuts, and cuts of the DC", *(f"{side['cuts']}, {side['dc_cuts']}" for side in sides.values())])
    widths = [max(map(len, column)) for column in zip(*rows)]
    rows.insert(1, ["-" * widths[0], *("-" * (width - 1) + ":" for width in widths[1:])])
    lines = ["| " + " | ".join([row[0].ljust(widths[0]), *map(str.rjust, row[1:], widths[1:])]) + " |" for row in rows]
    return "\n".join([f"{cluster['hosts']} hosts on {cluster['machine']}:", "", *lines, "",
                      f"From the cut to {goal}, VRMS takes {cluster['ratio']:.2f} times the limit. "
                      f"The goal is at most {GOAL}."])


def summarize(cuts: list[Object]) -> Object:
    """Returns the figures of one size of cluster."""
    hosts, has_vms = cuts[0]["hosts"], cuts[0]["has_vms"]
    by_side = {name: [cut for cut in cuts if cut["side"] == name] for name in SIDES}
    ours, theirs = ([conditions_of(cut) for cut in by_side[name]] for name in ("vrms", "limit"))
    if ours != theirs:
        sys.exit(f"At {hosts} hosts VRMS and its limit differ in token, DC or placement: {ours} and {theirs}")
    last_step = "running" if has_vms else "fenced"
    sides = {name: summarize_side(some, last_step) for name, some in by_side.items() if some}
    cluster = {"hosts": hosts, "has_vms": has_vms, "machine": describe_machine(), "sides": sides,
               "ratio": sides["vrms"]["median_ms"][last_step] / sides["limit"]["median_ms"][last_step]}
    return cluster | {"table": format_table(cluster)}


def main() -> None:
    cuts = [json.loads(line) for line in sys.stdin]
    clusters = [summarize([cut for cut in cuts if cut["hosts"] == hosts])
                for hosts in sorted({cut["hosts"] for cut in cuts})]
    if sys.argv[1:] == ["--json"]:
        print(json.dumps({"clusters": clusters}, indent=2))
    else:
        print("\n\n".join(cluster["table"] for cluster in clusters))


if __name__ == "__main__":
    main()
