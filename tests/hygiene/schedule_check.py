#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""schedule_check.py TOP prints what tests/lab/schedule and the table in doc/internals/testing.md get wrong."""
import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "lab"))
import schedule  # noqa: E402

TOP = Path(sys.argv[1])
NO_TASK_PAGES = {"README.md", "concepts.md", "figures.md"}


def cases_of(script):
    path = TOP / script
    return set(re.findall(r"\brun_case (\w+)", path.read_text())) - {"set_up"} if path.exists() else set()


def cases_run_by(row, rows):
    if row.cases in (["all"], ["rest"]):
        return cases_of(row.script) - (schedule.named_elsewhere(row, rows) if row.cases == ["rest"] else set())
    return set(row.cases)


def check_tests(rows):
    for row in rows:
        if not (TOP / row.script).exists():
            yield f"the row {row.name} has no script"
        if [other.name for other in rows].count(row.name) > 1:
            yield f"there are two rows {row.name}"
        for case in cases_run_by(row, rows) - cases_of(row.script):
            yield f"{row.script} has no case {case}"
    for script in {str(path.relative_to(TOP)) for path in TOP.glob("tests/lab/*.sh")} - {"tests/lab/lib.sh"}:
        own = [cases_run_by(row, rows) for row in rows if row.script == script]
        if not own:
            yield f"no row runs {script}"
        for case in cases_of(script).difference(*own):
            yield f"no row runs the case {case} of {script}"


def tests_of(chosen, rows):
    return {f"{Path(row.script).stem}{case}" for row in chosen
            for case in ["", ":set_up", *(f":{name}" for name in cases_run_by(row, rows))]}


def is_file_outside_lab(test):
    return "/" in test and not test.startswith("tests/lab/") and (TOP / test).exists()


def check_promises(rows):
    table = re.search(r"(?s)\n## The promises.*?(?=\n## |$)", (TOP / "doc/internals/testing.md").read_text())[0]
    linked = set(re.findall(r"\]\(\.\./([\w.-]+)", table))
    for page in {path.name for path in TOP.glob("doc/*.md")} - NO_TASK_PAGES - linked:
        yield f"the table of promises lacks doc/{page}"
    in_ci, in_any = tests_of([row for row in rows if row.when], rows), tests_of(rows, rows)
    for line in re.findall(r"(?m)^\|.*\|(.*)\|$", table)[2:]:
        for test, mark in re.findall(r"`([^`]+)`( \(shard\))?", line) or [("nothing", "")]:
            if mark and test not in in_any - in_ci:
                yield f"a promise names {test}, which is not a test of the shards"
            elif not mark and test not in in_ci and not is_file_outside_lab(test):
                yield f"a promise names {test}, which does not run in every CI"


def main():
    rows = schedule.read_table(TOP)
    for fault in sorted({*check_tests(rows), *check_promises(rows)}):
        print(fault)


main()
