#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""commands.py measure | report [--json]: the two halves of commands.sh.

"measure" runs on node1 of its lab and prints the milliseconds of each run.  "report" reads an array with
that output of the last release and of this tree.
"""
import json
import os
import re
import signal
import subprocess
import sys
import time
from collections import defaultdict
from contextlib import suppress
from datetime import datetime
from pathlib import Path
from statistics import median

Times = dict[str, list[float]]

READ_ROUNDS = 15
CHANGE_ROUNDS = 7
PATIENCE_S = 5
ADD = "vrms vm add {0} --memory 512M --virt-type qemu --disk /srv/disk/{0}.qcow2,size=1G"


def run(line: str, says: str = "") -> float:
    """Returns the milliseconds of a command that has to succeed, or else to print a text."""
    began = time.monotonic()
    result = subprocess.run(line.split(), stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if says not in result.stdout or (result.returncode != 0 and not says):
        sys.exit(f"{line}: {result.stdout}{result.stderr}")
    return (time.monotonic() - began) * 1000


def rest() -> None:
    time.sleep(1)
    run("crm_resource --wait")


def measure_reading(times: Times) -> None:
    for _ in range(READ_ROUNDS):
        for line, says in (("crm_mon -1", "vm3"), ("vrms status", "3 VMs run"), ("vrms vm list", "vm3"),
                           ("vrms doctor", "are fine")):
            time.sleep(0.1)
            times[line].append(run(line, says))


def until_change_ms(pattern: str, began: datetime) -> float:
    """Returns the time until the last change of the CIB that matches, from Pacemaker's log."""
    log = Path("/var/log/pacemaker/pacemaker.log").read_text(errors="replace")
    stamp = re.findall(rf"^\w+ +\d+ (\S+) \S+ pacemaker-based .*info: \+.*{pattern}", log, re.MULTILINE)[-1]
    return (datetime.strptime(stamp, "%H:%M:%S.%f") - began).total_seconds() % 86400 * 1000


def measure_migrations(times: Times) -> None:
    source, target = "node1", "node2"
    run("virsh create /srv/vm/bare.xml")
    run("vrms vm migrate vm1 node1")
    for _ in range(CHANGE_ROUNDS):
        rest()
        times["virsh"].append(run(f"virsh -c qemu+tcp://{source}/system migrate --live --unsafe bare "
                                  f"qemu+tcp://{target}/system"))
        began = datetime.now()
        times["migrate"].append(run(f"vrms vm migrate vm1 {target}"))
        times["until move"].append(until_change_ms('<rsc_location id="vrms-move-vm1"', began))
        times["transition"].append(until_change_ms("vm1_last_0", began) - times["until move"][-1])
        source, target = target, source
    run(f"virsh -c qemu+tcp://{source}/system destroy bare")


def measure_adding(times: Times) -> None:
    for name in (f"new{number}" for number in range(CHANGE_ROUNDS)):
        rest()
        times["checks"].append(run(ADD.format(name) + " --dry-run"))
        began = datetime.now()
        times["add"].append(run(ADD.format(name)))
        times["until resource"].append(until_change_ms(f'<primitive id="{name}"', began))
        run(f"vrms vm remove --yes --force --keep-disks {name}")


def interrupt(line: str) -> float:
    with subprocess.Popen(line.split(), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True,
                          preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)) as command:
        time.sleep(1)
        if command.poll() is not None:
            sys.exit(f"{line} has ended before the signal")
        began = time.monotonic()
        os.killpg(command.pid, signal.SIGINT)
        with suppress(subprocess.TimeoutExpired):
            command.wait(PATIENCE_S)
        command.kill()
        return (time.monotonic() - began) * 1000


def measure_interrupts(times: Times) -> None:
    """Each command waits for this host's libvirtd, which is stopped."""
    run("vrms vm migrate vm1 node1")
    run(ADD.format("kept"))
    libvirtd = int(Path("/run/libvirtd.pid").read_text())
    for line in (ADD.format("new"), "vrms vm migrate vm1", "vrms vm edit kept --memory 1G", "vrms drain node1",
                 "vrms doctor"):
        os.kill(libvirtd, signal.SIGSTOP)
        times["interrupt"].append(interrupt(line))
        os.kill(libvirtd, signal.SIGCONT)
        rest()


def report(before: Times, now: Times) -> None:
    def ratio(key: str, base: str) -> float:
        return median(now[key]) / median(now[base])

    doctor = median(now["vrms doctor"]) / median(before["vrms doctor"])
    rows = [
        ("`crm_mon -1`", "crm_mon -1", "", ""),
        ("`vrms status`", "vrms status", f"{ratio('vrms status', 'crm_mon -1'):.1f} times crm_mon", "3 times"),
        ("`vrms vm list`", "vrms vm list", f"{ratio('vrms vm list', 'crm_mon -1'):.1f} times crm_mon", "3 times"),
        ("`vrms doctor`", "vrms doctor", f"{100 * doctor:.0f} % of the release's", "50 %"),
        ("`virsh migrate`", "virsh", "", ""),
        ("`vrms vm migrate`", "migrate", f"virsh plus {median(now['migrate']) - median(now['virsh']):.0f} ms",
         "plus 1000 ms"),
        ("until Pacemaker has the constraint", "until move", "", ""),
        ("from then until the stop on the source", "transition", "", ""),
        ("`vrms vm add`", "add", "", ""),
        ("its checks alone (`--dry-run`)", "checks", f"{100 * ratio('checks', 'add'):.0f} % of the whole", "25 %"),
        ("until Pacemaker has the resource", "until resource",
         f"{100 * ratio('until resource', 'add'):.0f} % of the whole", "25 %"),
        (f"from Ctrl-C to the end, {PATIENCE_S} s at most", "interrupt", f"{max(now['interrupt']):.0f} ms at most",
         "1000 ms"),
    ]
    print("| milliseconds: median (range) | last release | this version | result | goal |\n|---|---:|---:|---|---|")
    for title, key, result, goal in rows:
        cells = [f"{median(side[key]):.0f} ({min(side[key]):.0f} to {max(side[key]):.0f})" for side in (before, now)]
        print("|", " | ".join([title, *cells, result, goal]), "|")


def main() -> None:
    if sys.argv[1] == "measure":
        times: Times = defaultdict(list)
        for measure in (measure_reading, measure_migrations, measure_adding, measure_interrupts):
            measure(times)
        print(json.dumps(times))
    elif "--json" in sys.argv:
        print(json.dumps(dict(zip(("last_release", "this_version"), json.load(sys.stdin)))))
    else:
        report(*json.load(sys.stdin))


if __name__ == "__main__":
    main()
