#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""storm.py VRMS-LAB LAB COUNT SEED - runs seeded commands, ten at a time, from three hosts of the lab of turns.sh.

Every twentieth command is killed, and each third of those by a power cut of its host.  The commands are valid in any
order: the VMs run1 to run6 always run, and only idle1 and idle2 are stopped.  So none may fail, unless the loss of a
host has hit it.  No guest may boot more often than the commands and the power cuts explain.
"""
import collections
import concurrent.futures
import random
import subprocess
import sys
import threading
import time
from pathlib import Path

PROGRAM, LAB, COUNT, SEED = sys.argv[1], sys.argv[2], int(sys.argv[3]), int(sys.argv[4])
NODES = Path("/var/lib/vrms-lab") / LAB / "nodes"
HOSTS, STAYS_UP = ["node1", "node2", "node3"], "node4"
RUNNING, IDLE = [f"run{n}" for n in range(1, 7)], ["idle1", "idle2"]
NEW = "--yes --memory 16M --virt-type qemu --backup no --param migration_transport=tcp " \
      "--param migrate_options=--unsafe --param force_stop=true"
KINDS = ["migrate"] * 5 + ["restart"] * 4 + ["start", "stop", "edit", "apply", "backup", "add"] * 2
KINDS += ["drain", "rebalance"]

Outage = collections.namedtuple("Outage", "host vms began ended")
outages: list[Outage] = []
allowed_boots: collections.Counter[str] = collections.Counter()
failures: list[tuple[float, float, str, str, str]] = []
waits: list[str] = []
down: set[str] = set()
one_host_away = threading.Lock()  # With a host drained and another one off, the VMs could lack a host.


def lab(*words: str, text: str = "") -> subprocess.CompletedProcess[str]:
    return subprocess.run([PROGRAM, "--lab", LAB, *words], input=text, text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, timeout=900, check=False)


def boots(vm: str) -> int:
    lines = [line for log in NODES.glob(f"*/var/log/libvirt/qemu/{vm}.log") for line in log.read_text().splitlines()]
    return sum(line.startswith("-name guest=") for line in lines) - sum(line.startswith("-incoming") for line in lines)


def fences(host: str) -> int:
    return lab("exec", STAYS_UP, "stonith_admin", "--history", host, "--verbose").stdout.count(f"of {host} successful")


def cut_power(host: str) -> None:
    began = time.monotonic()
    down.add(host)
    fences_before = fences(host)
    vms = lab("exec", host, "virsh", "-q", "list", "--name").stdout.split()
    sizes = {log: log.stat().st_size for log in NODES.glob(f"{host}/var/log/libvirt/qemu/*.log")}
    lab("power", "off", host)
    vms += [log.stem for log in NODES.glob(f"{host}/var/log/libvirt/qemu/*.log")
            if log.stat().st_size != sizes.get(log)]
    allowed_boots.update(set(vms))
    while fences(host) == fences_before:
        time.sleep(1)
    lab("power", "on", host)
    lab("wait", "--timeout", "300")
    while lab("exec", host, "vrms", "vm", "list").returncode != 0:
        time.sleep(1)
    down.discard(host)
    outages.append(Outage(host, vms, began, time.monotonic()))


def run(host: str, line: str, end: str = "", delay: float = 0, text: str = "") -> bool:
    """Returns whether the command has succeeded.  `end` is "kill" or "cut"."""
    host = STAYS_UP if host in down else host
    began = time.monotonic()
    limit = ["timeout", "--foreground", "--signal=KILL", f"{delay:.2f}"] if end == "kill" else []
    cut = threading.Timer(delay, cut_power, [host])
    if end == "cut":
        cut.start()
    result = lab("exec", host, *limit, "vrms", *line.split(), text=text)
    if end == "cut":
        cut.join()
    print(f"# {time.monotonic() - began:5.1f} s, exit {result.returncode}, {host}: vrms {line[:60]} {end}", flush=True)
    waits.extend([line] * ("waiting for \"" in result.stdout))
    if result.returncode != 0 and not end:
        failures.append((began, time.monotonic(), host, line, result.stdout))
    return result.returncode == 0


def play(number: int) -> None:
    dice = random.Random(SEED * 100000 + number)
    host, kind, vm, delay = dice.choice(HOSTS), dice.choice(KINDS), dice.choice(RUNNING), dice.uniform(0.1, 4)
    end = "" if number % 20 != 19 else "cut" if number % 60 == 39 else "kill"
    if end == "cut" or kind == "drain":
        with one_host_away:
            play_kind(number, dice, (host, kind, vm), end, delay)
    else:
        play_kind(number, dice, (host, kind, vm), end, delay)


def play_kind(number: int, dice: random.Random, choice: tuple[str, str, str], end: str, delay: float) -> None:
    host, kind, vm = choice
    if kind in ("start", "stop"):
        vm = dice.choice(IDLE)
    if kind in ("start", "restart"):
        allowed_boots[vm] += 1
    if kind == "drain":
        drained = dice.choice(HOSTS)
        run(host, f"drain {drained}", end, delay)
        run(STAYS_UP, f"undrain {drained}")
    elif kind == "add":
        name = f"new{number}"
        if run(host, f"vm add {name} --disk /srv/disk/{name}.qcow2,size=8M {NEW}", end, delay):
            run(dice.choice(HOSTS), f"vm remove {name} --yes --delete-disks", text=name + "\n")
    else:
        line = {"edit": f"vm edit {vm} --priority {dice.randrange(9)}", "apply": f"vm apply /srv/vm/{vm}.xml --yes",
                "rebalance": "rebalance --max-moves 2"}.get(kind, f"vm {kind} {vm}")
        run(host, line, end, delay)


def is_hit(began: float, ended: float, host: str, line: str, said: str) -> bool:
    """A loss hits the commands on its host, those for its VMs, and those that name it as their reason."""
    lines = said.splitlines()
    # Before its last line, a command lists its reasons as "HOST: REASON".
    reasons = " ".join(lines[-1:] + [text.split(": ")[0] for text in lines if text.split(": ")[0] in HOSTS])
    return any(outage.began < ended and began < outage.ended and
               (host == outage.host or outage.host in reasons or set(line.split()) & set(outage.vms))
               for outage in outages)


def main() -> int:
    before = {vm: boots(vm) for vm in RUNNING + IDLE}
    with concurrent.futures.ThreadPoolExecutor(10) as pool:
        list(pool.map(play, range(COUNT)))
    wrong = 0
    for failure in failures:
        wrong += not is_hit(*failure)
        verdict = "hit by a loss" if is_hit(*failure) else "FAILED"
        print(f"# {verdict}: vrms {failure[3]} on {failure[2]}: {failure[4]!r}")
    for vm, count in before.items():
        if boots(vm) - count > allowed_boots[vm]:
            wrong += 1
            print(f"# FAILED: {vm} has booted {boots(vm) - count} times, and {allowed_boots[vm]} are explained")
    print(f"# {COUNT} commands, {len(waits)} waits, {len(outages)} power cuts, {len(failures)} failures")
    return 1 if wrong else 0


sys.exit(main())
