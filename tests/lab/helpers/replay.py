# SPDX-License-Identifier: GPL-2.0-or-later
"""Usage: replay.py VRMS-SIM DIRECTORY.  Compares the losses that replay.sh has recorded with their replay."""
import json
import os
import pathlib
import subprocess
import sys
from statistics import median

SIM = os.path.abspath(sys.argv[1])
LOSSES, TOLERANCE = 10, .1


def read_losses(name):
    losses = json.loads(pathlib.Path(name).read_text())["failovers"]
    return [{**loss, **{step["step"]: step["after_ms"] for step in loss["steps"]}} for loss in losses]


def measure_machine(losses):
    """Returns the settings for the times that no file of a cluster has.  The lab's hosts share their processors."""
    def span(first, last):
        return f"{round(median(loss[last] - loss[first] for loss in losses))}ms"

    return {"pacemaker.scheduler": span("noticed", "asked"), "pacemaker.election": 0, "vm.start_contention": 0,
            "device.fence.time": span("asked", "fenced"), "vm.start": span("fenced", "started")}


def replay(settings):
    """Guests serve at once, because the journals count a VM as down only until its guest runs."""
    words = [f"--set={key}={value}" for key, value in {**settings, "vm.boot": 0}.items()]
    return json.loads(subprocess.run([SIM, "run", "--state=cib.xml", "--corosync-conf=corosync.conf",
                                      "--vrmsd-conf=vrmsd.conf", "journal.jsonl", "--json", "--quiet", *words],
                                     stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, check=True).stdout)


def hosts_at(figures, at_ms):
    return {name: stay["node"] for name, vm in figures["per_vm"].items() for stay in vm["ran"]
            if stay["from_ms"] <= at_ms < stay["to_ms"]}


def compare_times(label, losses, figures):
    """Compares each time with its own replay, and returns the largest of the median errors."""
    errors = {"detection": [], "downtime": [], "downtime of guests that waited": []}
    for loss, model in zip(losses, figures["noticed"]):
        errors["detection"].append(abs(model["detect_ms"] / loss["noticed"] - 1))
        for vm in loss["vms"]:
            down = min(figures["per_vm"][vm["name"]]["down"], key=lambda at: abs(at["from_ms"] - model["time_s"] * 1e3))
            error = abs((down["to_ms"] - down["from_ms"]) / vm["down_ms"] - 1)
            errors["downtime"].append(error)
            errors["downtime of guests that waited"] += [error] if vm.get("waited_for") else []
    for name, values in errors.items():
        print(f"# {label}: {name}: {len(values)} times, median error {median(values):.1%}, largest {max(values):.1%}")
    return max(map(median, errors.values()))


def main():
    os.chdir(sys.argv[2])
    earlier = read_losses("earlier.json")
    losses = read_losses("failovers.json")[len(earlier):]
    settings = measure_machine(earlier)
    # With the times that a busy machine has measured, a guest of the replay may still wait at the next loss.
    figures = replay({})
    print(f"# measured before: {settings}")
    assert len(losses) == LOSSES, f"the lab has lost a host {len(losses)} times"
    assert [loss["host"] for loss in losses] == [loss["node"] for loss in figures["noticed"]], figures["noticed"]
    real = [json.loads(line) for line in pathlib.Path("hosts.jsonl").read_text().splitlines()]
    model = [hosts_at(figures, loss["time_s"] * 1e3 - 2) for loss in figures["noticed"][1:]]
    model.append({name: vm["node"] for name, vm in figures["per_vm"].items()})
    assert real == model, f"the hosts were {real}, and the replay has {model}"
    print(f"# all VMs have the same hosts after each of the {LOSSES} losses")
    compare_times("with the default times", losses, figures)
    error = compare_times("with the measured times", losses, replay(settings))
    if os.environ.get("VRMS_COMPARE_TIMES"):
        assert error <= TOLERANCE, "a median error is too large"


main()
