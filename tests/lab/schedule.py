#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs or lists rows of tests/lab/schedule.  Run it in the build directory, with VRMS_LAB_STAGE set.

A selection is the name of a row, or one of these:
  check    the rows of "./autogen.sh check"
  always   the rows that CI adds in every run
  changed  the other rows whose sources have changed, those with the most changed files first
  others   all other rows

Each row leaves tests/lab/ROW.log and .trs, as automake's harness would.
"""
import argparse
import os
import re
import signal
import subprocess
import sys
import time
from collections import namedtuple
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
LOGS = Path("tests/lab")
# A row may take this many times its seconds on a slow machine.
SLOW_FACTOR = 2
# A clone without history runs one of so many rows.
SHARE = 4

Row = namedtuple("Row", "name script seconds cases environment is_alone when")


def read_table(top=TOP):
    """Returns the rows, and the paths on which all of them depend."""
    rows, shared = [], []
    for number, line in enumerate((top / "tests/lab/schedule").read_text().splitlines(), 1):
        if not line.strip() or line.startswith("#"):
            continue
        try:
            (name,), (seconds,), words, when = (field.split() for field in line.split("|"))
            row = Row(name, f"tests/lab/{name.partition('.')[0]}.sh", int(seconds),
                      [word for word in words if "=" not in word and word != "alone"],
                      dict(word.split("=", 1) for word in words if "=" in word), "alone" in words, when)
        except ValueError:
            sys.exit(f"tests/lab/schedule:{number}: this is not ROW | SECONDS | CASES | WHEN")
        if name == "*":
            shared += when
        else:
            rows.append(row)
    return rows, shared


def is_fixed(row):
    return row.when in (["check"], ["always"])


def named_elsewhere(row, rows):
    return {case for other in rows if other.script == row.script for case in other.cases} - {"all", "rest"}


def pattern_of(row, rows):
    """Returns the row's cases as VRMS_LAB_CASES wants them."""
    if row.cases == ["all"]:
        return "*"
    if row.cases == ["rest"]:
        return f"!({'|'.join(sorted(named_elsewhere(row, rows)))})"
    return f"@({'|'.join(row.cases)})"


def git(*words):
    """Returns the lines of the output, or None.  Git must not search: a tarball may lie in another repository."""
    try:
        done = subprocess.run(["git", "--git-dir", ".git", *words], cwd=TOP, text=True, capture_output=True)
    except FileNotFoundError:
        return None
    return done.stdout.splitlines() if done.returncode == 0 else None


def find_base():
    """Returns the commit to compare with, or None."""
    named = os.environ.get("VRMS_CI_BASE")
    if named:
        return (git("rev-parse", "--verify", f"{named}^{{commit}}") or sys.exit(f"VRMS_CI_BASE: no commit {named}"))[0]
    head = git("log", "-1", "--format=%H %ct")
    if not head:
        return None
    commit, seconds = head[0].split()
    fork = git("merge-base", "HEAD", "origin/HEAD")
    if fork and fork != [commit]:
        return fork[0]
    # A clone of the main branch does not know which of its commits were pushed together.
    return (git("rev-list", "-1", f"--before={int(seconds) - 12 * 3600}", "HEAD") or [None])[0]


def own_files(script):
    """Returns the script and the files under tests/ that it or one of its helpers names."""
    unnamed = {path for folder in ("lab/helpers", "page", "fakes") for path in (TOP / "tests" / folder).iterdir()
               if path.is_file()}
    unnamed |= {*TOP.glob("tests/cli/*lib.sh"), TOP / "tests/stock-kernel.sh", TOP / "tests/last-release"}
    found = [TOP / script]
    for path in found:
        text = path.read_text()
        named = {other for other in unnamed if f"{other.parent.name}/{other.name}" in text or
                 (other.name != "lib.sh" and f"/{other.name}" in text)}
        found += named
        unnamed -= named
    return {str(path.relative_to(TOP)) for path in found}


def changed_rows(rows, shared):
    base = find_base()
    if base is None:
        print(f"There is no history to compare with, so one of {SHARE} rows runs.", file=sys.stderr)
        return rows[::SHARE]
    changed = {*git("diff", "--name-only", "--no-renames", base), *git("ls-files", "--others", "--exclude-standard")}
    print(f"{len(changed)} files have changed since {base[:8]}.", file=sys.stderr)
    all_are_touched = any(file.startswith(tuple(shared)) for file in changed)
    weights = {row.name: sum(file.startswith(tuple(row.when)) for file in changed) +
               len(changed & own_files(row.script)) for row in rows}
    return sorted((row for row in rows if weights[row.name] or all_are_touched),
                  key=lambda row: (not weights[row.name], row.is_alone, -weights[row.name], row.seconds))


def select(word, rows, shared):
    others = [row for row in rows if not is_fixed(row)]
    if word == "changed":
        return changed_rows(others, shared)
    found = others if word == "others" else [row for row in rows if word == row.name or row.when == [word]]
    # The longest begin first, so that none runs alone at the end.
    return sorted(found, key=lambda row: (row.is_alone, -row.seconds)) or sys.exit(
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


def run(waiting, rows, jobs, until):
    """Runs so many rows at a time, and returns whether none has failed."""
    running, has_failed = {}, False
    try:
        while waiting or running:
            company = [row for row, _ in running.values()] + waiting[:1]
            if waiting and time.time() + SLOW_FACTOR * waiting[0].seconds > until:
                row = waiting.pop(0)
                (LOGS / f"{row.name}.log").write_text("SKIP: this run has no time left for it\n")
                record(row, "SKIP")
            elif not running or (waiting and len(running) < jobs and not any(row.is_alone for row in company)):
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
    parser.add_argument("--base", action="store_true", help="only print the commit with which 'changed' compares")
    parser.add_argument("--list", action="store_true", help="only print the rows, as tests/summary.sh takes them")
    parser.add_argument("--jobs", type=int, default=os.environ.get("VRMS_LAB_JOBS", "4"), metavar="N",
                        help="run so many labs at a time (default: VRMS_LAB_JOBS, or 4)")
    parser.add_argument("--resume", action="store_true", help="leave out the rows that have passed without a skip")
    parser.add_argument("--until", type=float, default=float("inf"), metavar="EPOCH",
                        help="skip the rows that might not end before this time")
    options = parser.parse_args()
    if options.base:
        print(find_base() or "")
        return True
    if options.jobs < 1 or not options.selection:
        parser.error("it needs a selection, and a number of jobs above 0")
    rows, shared = read_table()
    chosen = {row.name: row for word in options.selection for row in select(word, rows, shared)}.values()
    chosen = [row for row in chosen if not (options.resume and has_passed(row))]
    if options.list:
        sys.stdout.writelines(f"{LOGS / row.name}\n" for row in chosen)
        return True
    LOGS.mkdir(parents=True, exist_ok=True)
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda number, _: sys.exit(128 + number))
    return run(chosen, rows, options.jobs, options.until)


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
