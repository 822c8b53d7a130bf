#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Breaks one line of a decision core at a time, and prints the changes that no test notices.

A mutant is a source file with one change.  The mutants are a random sample of all that CHANGES allows in CORES, or the
rules of a list.  A change that does not compile, or compiles to the original's code, is left out of a sample.  Only the
unit tests and golden traces in CORES are asked, so the whole suite may catch more.  Run it in the build directory by
"make check-mutations MUTATION_FLAGS=...", which builds the tests and sets the environment.
"""
import argparse
import hashlib
import math
import os
import re
import resource
import shlex
import signal
import subprocess
import sys
import tempfile
from collections import Counter, namedtuple
from functools import cache
from pathlib import Path

TOP = Path(os.environ.get("srcdir", ".")).resolve()
TRACES = "tests/scenario/replay"
PLANNER_TESTS = ("placement/answers placement/model placement/room placement/keep placement/failover "
                 "placement/planner placement/moves placement/properties")

# The files to break, and the tests that are asked after a file's own one.  The first pattern that fits counts.
CORES = {
    "quorum/core/agree.c": "quorum/any_events traces",
    "quorum/core/claim.c": "quorum/race quorum/fence_model",
    "quorum/core/preconditions.c": "traces quorum/cib_fencing",
    "quorum/core/quantiles.c": "quorum/stall_model quorum/tuner",
    "quorum/core/race.c": "quorum/fence_model",
    "quorum/core/reason.c": "traces quorum/verdict",
    "quorum/core/remote.c": "quorum/any_events simulator/remote",
    "quorum/core/stall_model.c": "traces quorum/tuner_series quorum/tuner",
    "quorum/core/totem_lines.c": "traces quorum/fence_advice",
    "quorum/core/tuner.c": "quorum/tuner_limits traces quorum/tuner_series simulator/daemon",
    "quorum/core/verdict.c": "traces quorum/fence_model",
    "quorum/core/vm_failure.c": "traces quorum/vm_rows",
    "quorum/core/watchdog.c": "quorum/fence_advice",
    "quorum/core/*.c": "traces",
    "lib/san/admission.c": "san/array",
    "lib/san/health.c": "san/lun_health",
    "lib/san/key_watch.c": "",
    "lib/san/paths.c": "san/array",
    "lib/san/pr.c": "san/pr_random san/array san/paths",
    "lib/san/sense.c": "san/array",
    "backup/policy/civil.c": "backup/retention backup/zone backup/calendar",
    "backup/policy/retention.c": "backup/zone",
    "backup/repository/lock_watch.c": "backup/lock",
    "lib/placement/core/balancer.c": "",
    "lib/placement/core/guard.c": f"placement/balancer {PLANNER_TESTS}",
    "lib/placement/core/model*.c": f"placement/model placement/import {PLANNER_TESTS}",
    "lib/placement/core/*.c": PLANNER_TESTS,
}

# The patterns rely on clang-format, which puts spaces around binary operators only.
OPERATORS = {"<": "<=", "<=": "<", ">": ">=", ">=": ">", "==": "!=", "!=": "==", "&&": "||", "||": "&&",
             "+": "-", "-": "+", "*": "/", "/": "*", "+=": "-=", "-=": "+=", "&": "|", "|": "&", "|=": "=", "&=": "="}
WORDS = {"true": "false", "false": "true", "0": "1", "1": "0", "MIN": "MAX", "MAX": "MIN"}
CHANGES = [(rf"(?<= ){re.escape(old)}(?= |$)", new) for old, new in OPERATORS.items()]
CHANGES += [(rf"(?<![\w.]){old}(?![\w.])", new) for old, new in WORDS.items()]
CHANGES += [
    (r"!(?!=)", ""),
    (r"(?<=\bif \().*(?=\) \{$)", "false"),
    # A statement is left out, unless it declares something or is the return at the end of a function.
    (r"(?<=\t)(?:break|continue|[*(]*[a-z_][^ ]*(?:\(.*|\[.*=.*| \S*= .*|\+\+|--));$", ";"),
    (r"(?<=\t\t)return\b.*;$", ";"),
]
NO_CODE = r"""(?s)/\*.*?\*/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\b(?:static_|_Static_)?assert\(.*?\);"""

# A test hangs if it takes this many times its usual processor time, and a second more.  A test that sleeps for ever
# uses none.  It is ended after WALL_LIMIT_S and has not caught the mutant, because the machine may only be busy.
HANG_FACTOR = 10
WALL_LIMIT_S = 900

SANITIZERS = ("-fsanitize=address,undefined", "-fno-sanitize-recover=all")

# The results that are printed with their mutant.
REMARKS = {"survived": "", "sanitized": " (the sanitizers catch it)", "digest": " (only a digest notices it)"}

# "name" says what was changed, and stays the same when other lines of the file move.
Mutant = namedtuple("Mutant", "file line name changed")
Run = namedtuple("Run", "failed processor_s output")


@cache
def source(file):
    return (TOP / file).read_text()


def mutants_of(file):
    """Yields the mutants of the function bodies in a file."""
    text = source(file)
    lines = text.split("\n")
    code = re.sub(NO_CODE, lambda found: re.sub(r"[^\n]", "@", found[0]), text).split("\n")
    seen = Counter()
    is_in_function = False
    for index, (line, masked) in enumerate(zip(lines, code)):
        masked = re.sub(r" @+$", "", masked)
        is_in_function = masked == "{" or (is_in_function and masked != "}")
        for pattern, new in CHANGES if is_in_function else []:
            for found in re.finditer(pattern, masked):
                name = f"{line[:found.start()]}[{line[found.start():found.end()]} => {new}]{line[found.end():]}".strip()
                seen[name] += 1
                yield Mutant(file, index + 1, name + (f" #{seen[name]}" if seen[name] > 1 else ""),
                             line[:found.start()] + new + line[found.end():])


def text_of(mutant):
    lines = source(mutant.file).split("\n")
    lines[mutant.line - 1] = mutant.changed
    return "\n".join(lines)


def program_of(test):
    return TRACES if test == "traces" else "tests/unit/" + test.replace("/", "/test_")


def programs_by_file():
    programs = {}
    for pattern, tests in CORES.items():
        for path in sorted(TOP.glob(pattern)) or sys.exit(f"CORES names {pattern}, which does not exist"):
            file = str(path.relative_to(TOP))
            own = program_of(f"{file.removeprefix('lib/').partition('/')[0]}/{path.stem}")
            names = [own] * (TOP / f"{own}.c").exists() + [program_of(test) for test in tests.split()]
            programs.setdefault(file, list(dict.fromkeys(names)))
    return programs


def facts_of(program):
    if program == TRACES:
        return [""]
    return re.findall(r"(?m)^START_TEST\((\w+)\)", source(f"{program}.c"))


def link_commands(programs):
    """Returns the command with which make links each program.  All of them depend on the archive named here."""
    environment = {name: value for name, value in os.environ.items() if name != "MAKEFLAGS"}
    script = subprocess.run(["make", "-n", "V=1", "-o", "Makefile", "-W", "lib/common/libvrms-base.a", *programs],
                            env=environment, check=True, stdout=subprocess.PIPE, text=True).stdout
    return {found[2]: (shlex.split(found[1]), shlex.split(found[3]))
            for found in re.finditer(r"(?m)^(.*) -o (\S+) (.*\.a .*)$", script)}


def run_fact(folder, program, fact, limit_s=resource.RLIM_INFINITY):
    """Runs one fact of a program that lies below the folder."""
    def set_limits():
        resource.setrlimit(resource.RLIMIT_CPU, (limit_s, limit_s))
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))

    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    with subprocess.Popen([TOP / "tests/scenario/run.sh" if program == TRACES else folder / program],
                          cwd=folder if program == TRACES else None, preexec_fn=set_limits, start_new_session=True,
                          env=dict(os.environ, srcdir=str(TOP), UNIT_ONLY=fact, CK_TIMEOUT_MULTIPLIER="0"),
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace") as child:
        try:
            output = child.communicate(timeout=WALL_LIMIT_S)[0]
        except subprocess.TimeoutExpired:
            print(f"{program} {fact} has not ended, which does not count as a failure")
            return Run(False, 0, "")
        finally:
            if child.poll() is None:
                child.send_signal(signal.SIGTERM)  # Check passes it on to the test's own process.
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return Run(child.returncode not in (0, 77), sum(after[:2]) - sum(before[:2]), output)


def has_failed_by_digest(run):
    """A digest notices a change and not an error.  Check names the file of each assertion that has failed."""
    files = re.findall(r"(?m)^(\S+):\d+:[FE]:", run.output)
    return bool(files) and all(file.endswith("tests/unit/digest.h") for file in files)


def compile_text(text, *options):
    flags = " ".join(os.environ.get(name, "") for name in ("CC", "HEADER_CFLAGS", "SANITIZE_CFLAGS"))
    return subprocess.run([*shlex.split(flags), f"-I{TOP}", f"-I{TOP}/lib", "-w", "-pipe", *options, "-xc", "-"],
                          input=text, text=True, capture_output=True)


@cache
def assembly_of(text):
    """No test can tell two texts apart if the optimizer makes the same code of them, but for the numbers of labels."""
    compiler = compile_text(text, "-O2", "-S", "-o", "-")
    compiler.check_returncode()
    labels = {}
    return re.sub(r"\.L\w+", lambda found: labels.setdefault(found[0], f".L{len(labels)}"), compiler.stdout)


class Build:
    """One version of a source file.  Its object precedes the archives, so the linker leaves the original out."""

    def __init__(self, folder, text, links, flags=()):
        self.folder, self.links, self.flags, self.linked = folder, links, flags, set()
        folder.mkdir(parents=True, exist_ok=True)
        self.compiler = compile_text(text, *flags, "-O0", "-c", "-o", folder / "core.o")

    def run(self, program, fact, limit_s):
        if program not in self.linked:
            (self.folder / program).parent.mkdir(parents=True, exist_ok=True)
            linker, inputs = self.links[program]
            subprocess.run([*linker, *self.flags, "-s", "-o", self.folder / program, self.folder / "core.o", *inputs],
                           check=True)
            self.linked.add(program)
        return run_fact(self.folder, program, fact, limit_s)


class Judge:
    """Finds the first fact that fails with a mutant and passes without it."""

    def __init__(self, work, programs):
        self.work, self.links = work, link_commands(programs)

    @staticmethod
    def must_pass(run, program, fact):
        if run.failed:
            sys.exit(f"{program} {fact} fails although nothing is broken:\n{run.output}")
        return run

    @cache
    def limit_s(self, program, fact):
        usual = self.must_pass(run_fact(Path.cwd(), program, fact), program, fact)
        return math.ceil(HANG_FACTOR * usual.processor_s + 0.9)

    @cache
    def unbroken(self, file):
        build = Build(self.work / file, source(file), self.links)
        if build.compiler.returncode != 0:
            sys.exit(f"{file} does not compile although nothing is broken:\n{build.compiler.stderr}")
        return build

    @cache
    def confirm(self, file, program, fact):
        """Makes sure that a failure comes neither from the way in which mutants are built nor from the limit."""
        self.must_pass(self.unbroken(file).run(program, fact, self.limit_s(program, fact)), program, fact)

    def judge(self, file, text, facts):
        """Returns "invalid", "survived", "digest" or "caught", and the output.  "digest" means that only digests have
        changed.  A fact that catches moves to the front."""
        self.unbroken(file)
        build = Build(self.work / "mutant", text, self.links)
        if build.compiler.returncode != 0:
            return "invalid", build.compiler.stderr
        result = "survived"
        for program, fact in facts:
            run = build.run(program, fact, self.limit_s(program, fact))
            if not run.failed:
                continue
            self.confirm(file, program, fact)
            if has_failed_by_digest(run):
                result = "digest"
            else:
                if self.limit_s(program, fact) <= 2:
                    facts.insert(0, facts.pop(facts.index((program, fact))))
                return "caught", run.output
        return result, ""

    def fails_sanitized(self, file, text, programs):
        """Returns whether a program fails under the sanitizers, with this text only.  The text is known not to hang."""
        build = Build(self.work / "mutant", text, self.links, SANITIZERS)
        build.compiler.check_returncode()
        for program in programs:
            if build.run(program, "", resource.RLIM_INFINITY).failed:
                unbroken = Build(self.work / "sanitized", source(file), self.links, SANITIZERS)
                self.must_pass(unbroken.run(program, "", resource.RLIM_INFINITY), program, "with the sanitizers")
                return True
        return False


def check_list(work, path):
    """Returns whether every rule of the list is missed by its test."""
    rules = [[field.strip(" ") for field in line.split("|")] for line in path.read_text().splitlines()
             if line and not line.startswith("#")]
    judge = Judge(work, {program_of(test.partition(":")[0]) for _, test, _, _ in rules})
    failures = 0
    for file, test, expression, rule in rules:
        test, _, fact = test.partition(":")
        text = subprocess.run(["sed", expression, TOP / file], check=True, stdout=subprocess.PIPE, text=True).stdout
        if text == source(file):
            result, output = "changes nothing, so the list is behind the code", ""
        else:
            result, output = judge.judge(file, text, [(program_of(test), fact)])
        if result != "caught":
            print(f"FAILED: {file}: {expression} ({rule}): {result}\n{output}")
            failures += 1
        elif re.search(r"(?m)^violation: ", output):
            print(f'Without the rule "{rule}", the model finds this:',
                  *re.findall(r"(?m)^(?:violation: |  [AB] ).*", output), sep="\n")
    print(f"{len(rules)} broken rules, {failures} not seen")
    return bool(rules) and failures == 0


def check_sample(work, options):
    """Returns whether the tests catch the required share of a sample."""
    programs = {file: names for file, names in programs_by_file().items() if re.search(options.files, file)}
    judge = Judge(work, {name for names in programs.values() for name in names})
    facts = {file: [(name, fact) for name in names for fact in facts_of(name)] for file, names in programs.items()}
    # A hash orders the mutants, so an edit of a core leaves the rest of a seed's sample as it was.
    mutants = sorted((mutant for file in programs for mutant in mutants_of(file)),
                     key=lambda mutant: hashlib.sha256(f"{options.seed} {mutant.file} {mutant.name}".encode()).digest())
    results, sanitized, by_digest = [], 0, 0
    with open(options.record, "a+", buffering=1) as record:
        record.seek(0)
        known = dict(line.rstrip("\n").rsplit(" ", 1) for line in record)
        for mutant in mutants:
            if len(results) == options.size:
                break
            key = f"{mutant.file} {mutant.name}"
            result = known.get(key)
            if result is None or (result in ("sanitized", "survived") and re.search(options.retry, mutant.file)):
                result = judge.judge(mutant.file, text_of(mutant), facts[mutant.file])[0]
                if result == "survived" and assembly_of(text_of(mutant)) == assembly_of(source(mutant.file)):
                    result = "unchanged"
                if result == "survived" and options.sanitize and judge.fails_sanitized(mutant.file, text_of(mutant),
                                                                                       programs[mutant.file]):
                    result = "sanitized"
                print(key, result, file=record)
            if result in REMARKS:
                print(f"{mutant.file}:{mutant.line}: {mutant.name}{REMARKS[result]}", flush=True)
            if result == "caught" or result in REMARKS:
                results.append((mutant.file.removeprefix("lib/").partition("/")[0], result in ("caught", "digest")))
                sanitized += result == "sanitized"
                by_digest += result == "digest"
    for folder, count in sorted(Counter(folder for folder, _ in results).items()):
        print(f"{folder}: {results.count((folder, True))} of {count}")
    caught = sum(is_caught for _, is_caught in results)
    percent = 100 * caught / max(len(results), 1)
    print(f"The tests catch {caught} of {len(results)} mutants ({percent:.1f} %), "
          f"drawn from {len(mutants)} with the seed {options.seed}.")
    plain = caught - by_digest
    print(f"Without the digests they catch {plain} ({100 * plain / max(len(results), 1):.1f} %).")
    if options.sanitize:
        print(f"With the sanitizers they catch {sanitized} more.")
    return percent >= options.require


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1, help="selects the sample (1)")
    parser.add_argument("--size", type=int, default=500, help="the number of mutants (500)")
    parser.add_argument("--require", type=float, default=90, metavar="PERCENT", help="fail below this share (90)")
    parser.add_argument("--files", default="", metavar="REGEX", help="draw from these files only")
    parser.add_argument("--record", default=os.devnull, metavar="FILE",
                        help="add each result to this file, and do not try the mutants that it has again")
    parser.add_argument("--retry", default="^$", metavar="REGEX", help="try recorded survivors in these files again")
    parser.add_argument("--sanitize", action="store_true",
                        help="mark the survivors that fail with ASan or UBSan; they still count as missed")
    parser.add_argument("--list", type=Path, metavar="FILE", help="break the rules of this list and not a sample")
    options = parser.parse_args()
    os.environ["CCACHE_DISABLE"] = "1"
    os.environ.setdefault("VRMS_PROPERTY_TIMES", "0.1")  # Every survivor in placement/ pays for these tests.
    with tempfile.TemporaryDirectory() as work:
        return check_list(Path(work), options.list) if options.list else check_sample(Path(work), options)


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
