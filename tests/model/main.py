# SPDX-License-Identifier: GPL-2.0-or-later
"""Plays random sequences of what happens to a VM and its backups, and holds them against a plain model.

The model knows the bytes that the guest reads from each disk, and those of each restore point. These facts must hold:

  point   Every restore point gives back the bytes that the guest had when it was taken.
  bitmap  No backup relies on a bitmap that misses a change, even if the random sample then saves it.
  guest   No command changes what the guest reads, except one that restores the VM. That gives exactly the point.
  starts  The VM starts, unless a restore has broken off.
  broken  After such a restore the VM is neither started nor backed up, or all its disks are old, or all are new.
  repeat  The same command then finishes the restore, for a resource on the other host. So does a recovery.
  boot    A VM that is booted from a point, or recovered, runs with exactly that point.
  works   A command succeeds unless it was disturbed. A restore may refuse a VM whose images have changed.
  ends    No command hangs.
  tools   libvirt, QEMU and the agent do what the test asks of them.

tests/lab/backup-model.sh runs this program, and passes its arguments on. Each step has random numbers of its own, so
a part of a sequence can be repeated.
"""
import argparse
import multiprocessing
import os
import random
import sys
import time
import traceback
from collections import Counter
from contextlib import suppress
from pathlib import Path

import steps_admin  # noqa: F401 (These modules register their steps.)
import steps_backup  # noqa: F401
import steps_boot  # noqa: F401
import steps_restore
from faults import FAULTS, KINDS, faults_of
from hosts import Site, Wrong
from sequence import STEPS, Sequence

SEEDS_FOR_ALL_FAULTS = 200  # So many seeds have to disturb each kind of step of a restore with each fault.
site = None  # of this process


def play(seed, numbers, options, counts):
    """Returns the sequence's log, the numbers of the steps that were played, and the Wrong at its end or None."""
    sequence, played = Sequence(site, counts), []
    try:
        sequence.begin(seed)
        for number in numbers:
            r = random.Random(f"{seed}/{number}")
            name = r.choices(options.only, [STEPS[name].weight for name in options.only])[0]
            played.append(number)
            sequence.say(f"step {number}: {name}")
            STEPS[name].function(sequence, r)
            sequence.unlock()
            sequence.count(f"steps: {name}")
        if options.walk:
            sequence.say("the walk")
            steps_restore.walk(sequence, random.Random(f"{seed}/walk"), options.walk)
        sequence.finish()
        return sequence.log, played, None
    except Wrong as wrong:
        for host in site.hosts:
            sequence.log += [f"QEMU's log on {host.name}: {line}" for line in host.qemu_complaints()]
        return sequence.log, played, wrong
    except OSError:
        return sequence.log, played, Wrong("tools", traceback.format_exc())
    finally:
        sequence.clear()


def play_seed(job):
    """Returns the seed's report, whether it has passed, and its counts."""
    global site
    seed, options = job
    worker = multiprocessing.current_process().name.split("-")[-1]
    site = site or Site(f"{os.getcwd()}/{worker}", 49152 + 20 * int(worker))
    counts = Counter()
    log, played, wrong = play(seed, options.steps, options, counts)
    for number in reversed(played) if wrong and options.reduce else []:
        shorter = play(seed, [other for other in played if other != number], options, Counter())
        if shorter[2] and shorter[2].fact == wrong.fact:
            log, played, wrong = shorter
    lines = [f"---- --seeds {seed} --steps {','.join(map(str, played)) or 0}", *log] if wrong or options.verbose else []
    lines.append(f"FAILED: seed {seed}, {wrong}" if wrong else f"ok seed {seed}")
    return "\n".join(lines).replace(f"{site.folder}/sequence/", ""), wrong is None, counts


def print_counts(counts):
    for name in sorted(name for name in counts if isinstance(name, str)):
        print(f"{counts[name]:6} {name}")
    print(f"\n{'disturbed steps':20}", *(f"{fault:>6}" for fault in FAULTS))
    for command, kind in sorted({name[:2] for name in counts if isinstance(name, tuple)}):
        print(f"{command:8} {kind:11}", *(f"{counts[command, kind, fault]:6}" for fault in faults_of(kind)))


def processor_seconds():
    """Adds up all processes of the test's namespace, with their children that have ended (proc(5), /proc/pid/stat)."""
    ticks = 0
    for path in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError):
            ticks += sum(map(int, path.read_text().rpartition(") ")[2].split()[11:15]))
    return ticks / os.sysconf("SC_CLK_TCK")


def parse_options():
    def numbers(text):
        ranges = [part.split("-") for part in text.split(",") if part != "0"]
        return [number for ends in ranges for number in range(int(ends[0]), int(ends[-1]) + 1)]

    def words(text):
        return text.split(",")

    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seeds", type=numbers, required=True, help="such as 1-300 or 4,17")
    parser.add_argument("--steps", type=numbers, default="1-10", help="the steps of each seed to play; 0 for none")
    parser.add_argument("--only", type=words, default=list(STEPS), help="kinds of steps: " + ", ".join(STEPS))
    parser.add_argument("--walk", type=words, nargs="?", const=FAULTS, metavar="FAULTS",
                        help=f"end with a restore whose every step meets each of these faults ({','.join(FAULTS)})")
    parser.add_argument("--expect", action="append", default=[], metavar="TEXT",
                        help="fail unless the summary counts something with this text")
    parser.add_argument("--jobs", type=int, default=os.cpu_count() + 1, help="how many seeds run side by side")
    parser.add_argument("--reduce", action="store_true", help="look for a shorter sequence that fails too")
    parser.add_argument("--verbose", action="store_true", help="print the sequences that pass, too")
    return parser.parse_args()


def main():
    options, counts, failed, begin = parse_options(), Counter(), 0, time.monotonic()
    with multiprocessing.get_context("fork").Pool(min(options.jobs, len(options.seeds))) as pool:
        for report, has_passed, more in pool.imap_unordered(play_seed, [(seed, options) for seed in options.seeds]):
            print(report, flush=True)
            counts += more
            failed += not has_passed
        used_s = processor_seconds()
    print_counts(counts)
    print(f"\n{failed} of {len(options.seeds)} seeds have failed, in {time.monotonic() - begin:.0f} s "
          f"and {used_s:.0f} s of processor time")
    missing = [text for text in options.expect if not any(text in str(name) for name in counts)]
    if len(options.seeds) >= SEEDS_FOR_ALL_FAULTS:
        missing += [f"{fault} at a restore's {kind}" for kind in KINDS for fault in faults_of(kind)
                    if not counts["restore", kind, fault]]
    if missing:
        print("FAILED: this has never happened:", "; ".join(missing))
    return 1 if failed or missing else 0


if __name__ == "__main__":
    sys.exit(main())
