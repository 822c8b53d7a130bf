#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs or lists rows of tests/lab/schedule.  Run it in the build directory, with VRMS_LAB_STAGE set.

A selection is the name of a row, or one of these:
  check    the rows of "./autogen.sh check"
  always   the rows that CI adds in every run
  shard=N  one shard of the other rows, from 1 to the number that --shards prints
  others   all other rows

Each row leaves tests/lab/ROW.log and .trs, as automake's harness would.
"""
import argparse
import itertools
import os
import re
import signal
import subprocess
import sys
from collections import namedtuple
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
LOGS = Path("tests/lab")
JOBS = 4
# This is what the fixed parts of CI leave of an hour on a slow machine, less a reserve.
SHARD_SECONDS = 900
# The same machine has needed up to half as much processor time again at another time, and the fixed parts then take
# longer too.  So a shard is only half filled.
SHARD_WORK = 0.5 * JOBS * SHARD_SECONDS

Row = namedtuple("Row", "name script seconds cases environment is_alone when")


def parse_row(line):
    (name,), (seconds,), words, *when = (field.split() for field in line.split("|"))
    row = Row(name, f"tests/lab/{name.partition('.')[0]}.sh", int(seconds),
              [word for word in words if "=" not in word and word != "alone"],
              dict(word.split("=", 1) for word in words if "=" in word), "alone" in words, " ".join(sum(when, [])))
    if row.when not in ("", "check", "always") or not row.cases or not 0 < row.seconds <= SHARD_SECONDS:
        raise ValueError
    return row


def read_table(top=TOP):
    rows = []
    for number, line in enumerate((top / "tests/lab/schedule").read_text("utf-8-sig", "replace").splitlines(), 1):
        try:
            if line.strip() and not line.lstrip().startswith("#"):
                rows.append(parse_row(line))
        except ValueError:
            sys.exit(f"tests/lab/schedule:{number}: this is not ROW | SECONDS | CASES [| check or always], "
                     f"with 1 to {SHARD_SECONDS} seconds")
    return rows


def named_elsewhere(row, rows):
    return {case for other in rows if other.script == row.script for case in other.cases} - {"all", "rest"}


def pattern_of(row, rows):
    """Returns the row's cases as VRMS_LAB_CASES wants them."""
    if row.cases == ["all"]:
        return "*"
    if row.cases == ["rest"]:
        return f"!({'|'.join(sorted(named_elsewhere(row, rows)))})"
    return f"@({'|'.join(row.cases)})"


def in_order(rows):
    """The longest rows begin first, so that none runs alone at the end."""
    return sorted(rows, key=lambda row: (row.is_alone, -row.seconds))


def seconds_of(rows):
    """Returns the time that run() needs for the rows, if each takes its seconds."""
    ends = [0] * JOBS
    for row in in_order(rows):
        ends = [max(ends) + row.seconds] * JOBS if row.is_alone else sorted([ends[0] + row.seconds, *ends[1:]])
    return max(ends)


def work_of(row):
    return row.seconds * (JOBS if row.is_alone else 1)


def fits(rows):
    return len(rows) == 1 or (seconds_of(rows) <= SHARD_SECONDS and sum(map(work_of, rows)) <= SHARD_WORK)


def divide(rows):
    """Divides the rows that are not in every run into few shards of about the same length."""
    others = sorted((row for row in rows if not row.when), key=lambda row: (not row.is_alone, -row.seconds))
    for count in itertools.count(1):
        shards = [[] for _ in range(count)]
        for row in others:
            fitting = [shard for shard in shards if fits([*shard, row])]
            if not fitting:
                break
            min(fitting, key=lambda shard: sum(map(work_of, shard))).append(row)
        else:
            return shards


def select(word, rows):
    if word.startswith("shard="):
        shards = {f"shard={number}": shard for number, shard in enumerate(divide(rows), 1)}
        return shards.get(word) or sys.exit(f"there is no {word}, because the shards are 1 to {len(shards)}")
    return [row for row in rows if word in (row.name, row.when or "others")] or sys.exit(
        f"tests/lab/schedule has no row '{word}'")


def record(row, result):
    (LOGS / f"{row.name}.trs").write_text(f":global-test-result: {result}\n")
    print(f"{result}: {LOGS / row.name}", flush=True)
    if result == "FAIL":
        print((LOGS / f"{row.name}.log").read_text(errors="replace"), flush=True)


def start(row, rows):
    # A lab that is told of its neighbours does without real-time priority.  With it, three labs were seen to
    # starve two processors for minutes, because Corosync spins while a ring forms.
    environment = {"VRMS_TEST_SECONDS": str(300 + 5 * row.seconds), **os.environ, **row.environment, "srcdir": str(TOP),
                   "VRMS_LAB_CASES": pattern_of(row, rows), "VRMS_LAB_SHARED": "" if row.is_alone else "yes"}
    (LOGS / f"{row.name}.trs").write_text("")  # The summary counts a test without a result as failed.
    with open(LOGS / f"{row.name}.log", "w") as log:
        return subprocess.Popen([TOP / "tests/run-one.sh", TOP / row.script], env=environment,
                                stdin=subprocess.DEVNULL, stdout=log, stderr=log)


def run(waiting, rows, jobs):
    """Runs so many rows at a time, and returns whether none has failed."""
    running, has_failed = {}, False
    try:
        while waiting or running:
            company = [row for row, _ in running.values()] + waiting[:1]
            if not running or (waiting and len(running) < jobs and not any(row.is_alone for row in company)):
                row = waiting.pop(0)
                child = start(row, rows)
                running[child.pid] = row, child
            else:
                row, child = running.pop(os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT).si_pid)
                record(row, {0: "PASS", 77: "SKIP"}.get(child.wait(), "FAIL"))
                has_failed |= child.returncode not in (0, 77)
    finally:
        for _, child in running.values():
            child.terminate()
        for _, child in running.values():
            child.wait()
    return not has_failed


def has_passed(row):
    path, log = LOGS / f"{row.name}.trs", LOGS / f"{row.name}.log"
    return path.exists() and "PASS" in path.read_text() and not re.search(rb"(?m)^SKIP: ", log.read_bytes())


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("selection", nargs="*")
    parser.add_argument("--shards", action="store_true", help="only print the number of shards")
    parser.add_argument("--list", action="store_true", help="only print the rows, as tests/summary.sh takes them")
    parser.add_argument("--jobs", type=int, default=os.environ.get("VRMS_LAB_JOBS", JOBS), metavar="N",
                        help="run so many labs at a time (default: VRMS_LAB_JOBS, or 4)")
    parser.add_argument("--resume", action="store_true", help="leave out the rows that have passed without a skip")
    options = parser.parse_args()
    rows = read_table()
    if options.shards:
        print(len(divide(rows)))
        return True
    if options.jobs < 1 or not options.selection:
        parser.error("it needs a selection, and a number of jobs above 0")
    chosen = {row.name: row for word in options.selection for row in in_order(select(word, rows))}.values()
    chosen = [row for row in chosen if not (options.resume and has_passed(row))]
    if options.list:
        sys.stdout.writelines(f"{LOGS / row.name}\n" for row in chosen)
        return True
    LOGS.mkdir(parents=True, exist_ok=True)
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda number, _: sys.exit(128 + number))
    return run(chosen, rows, options.jobs)


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
