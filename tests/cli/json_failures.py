#!/usr/bin/env python3
"""With --json, each failure of each command is one object with "error" on standard output.

The commands come from the programs' tables, by way of the completion.  They only get a wrong
command line, so that none of them touches this machine.  The other failures use files of the test.

SPDX-License-Identifier: GPL-2.0-or-later
"""
import json
import os
import pathlib
import resource
import signal
import subprocess
import tempfile
import unittest
from typing import Any, Iterator

USAGE_STATUS = {"vrms": 1, "vrms backup": 2, "vrms-backup": 2, "vrms-sim": 2, "vrms-lab": 2}
ENVIRONMENT = dict(os.environ, PATH=os.getcwd() + ":" + os.environ["PATH"], CIB_file="missing",
                   VRMS_LIBEXECDIR=os.getcwd() + "/backup", VRMS_BACKUP_CONFIG="/dev/null",
                   VRMS_BACKUP_REPOSITORY="repository")


class Failures(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.work = pathlib.Path(directory.name)

    def call(self, line: str, *more: str) -> "subprocess.CompletedProcess[str]":
        return subprocess.run([*line.split(), *more], cwd=self.work, env=ENVIRONMENT, input="",
                              capture_output=True, errors="replace", timeout=120)

    def fails(self, status: int, part: str, line: str, *more: str) -> Any:
        result = self.call(line, *more)
        self.assertEqual(result.returncode, status, result)
        self.assertTrue(result.stdout, result)
        answer = json.loads(result.stdout)
        self.assertIn(part, answer["error"], line)
        return answer

    def commands(self, program: str, path: str = "") -> Iterator[str]:
        yield f"{program} {path}"
        if "COMMAND --help" in self.call(f"{program} {path} --help").stdout:
            for name in self.call(f"{program} --complete {path}", "").stdout.split():
                if f"{program}{path} {name}" not in USAGE_STATUS:
                    yield from self.commands(program, f"{path} {name}")

    def test_each_command_refuses_a_wrong_line(self) -> None:
        for program, status in USAGE_STATUS.items():
            commands = list(self.commands(program))
            self.assertGreater(len(commands), 7)
            for command in commands:
                self.fails(status, "unknown option '--nonsense'", command + " --nonsense --json")
            self.fails(status, "unknown command '\"?", program, '"\udcff\033', "--js")

    def test_a_command_fails_before_its_result(self) -> None:
        for words in ("plan", "drain a", "rebalance", "place a", "status"):
            self.fails(1, "missing", f"vrms {words} --state missing --json")
        for words in ("events --file missing", "failovers --file missing", "san show missing"):
            self.fails(1, "", f"vrms {words} --json")
        for words in ("take a", "list", "show a", "diff a b", "verify", "check", "prune", "stats"):
            self.fails(1, "repository", f"vrms backup {words} --json")
        self.assertIs(self.fails(1, "repository", "vrms-backup repair --json")["holds"], False)
        self.fails(1, "missing", "vrms-sim run missing --json=-")
        self.assertEqual(self.call("vrms-sim run missing --json=file").stdout, "")

    def test_a_result_keeps_its_keys(self) -> None:
        (self.work / "disk").write_bytes(os.urandom(1 << 16))
        for words in ("init", "take a --image vda=disk", "verify"):
            self.assertNotIn("error", json.loads(self.call(f"vrms-backup {words} --json").stdout))
        pack = max(self.work.glob("repository/*/**/*"), key=lambda path: path.stat().st_size)
        pack.chmod(0o600)
        with pack.open("r+b") as file:
            file.seek(1000)
            file.write(b"damaged")
        self.assertEqual(self.fails(1, "failed", "vrms-backup verify --json")["damaged_blocks"], 1)
        (self.work / "repository/points/a/0000000002").write_text("damaged")
        listed = self.call("vrms-backup list --json")
        self.assertEqual((listed.returncode, json.loads(listed.stdout)[0]["vm"]), (1, "a"))

    def test_a_scheduled_run_keeps_its_progress_out_of_the_json(self) -> None:
        (self.work / "conf").write_text("[vm test]\nfull = daily\n")
        self.call("vrms-backup init")
        result = self.call("env -u CIB_file vrms-backup schedule run --config conf --dry-run",
                           "--connect=test:///default", "--json")
        self.assertEqual(json.loads(result.stdout), {"holds": True, "changed": True})
        self.assertIn("test: full is due", result.stderr)

    def test_a_signal_ends_a_command(self) -> None:
        self.call("vrms-backup init")
        os.mkfifo(self.work / "key")
        with subprocess.Popen(["vrms-backup", "list", "--json", "--key-file", "key"], cwd=self.work,
                              env=ENVIRONMENT, stdout=subprocess.PIPE) as process:
            with open(self.work / "key", "w"):
                process.terminate()
                self.assertEqual(json.loads(process.communicate()[0]), {"error": "stopped"})

    def test_a_command_dies_by_a_signal(self) -> None:
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        os.mkfifo(self.work / "slow")
        (self.work / "cibadmin").write_text("#!/bin/sh\nexec timeout 30 cat slow\n")
        (self.work / "cibadmin").chmod(0o700)
        environment = dict(ENVIRONMENT, PATH=f"{self.work}:{ENVIRONMENT['PATH']}",
                           LIBVIRT_DEFAULT_URI="test:///default")
        # "vm list" comes last, because a child that it leaves behind may still open the pipe.
        for line, number, text in (("vrms-sim run slow", signal.SIGTERM, "interrupted"),
                                   ("vrms-sim run slow", signal.SIGABRT, "crashed"),
                                   ("vrms vm list", signal.SIGTERM, "interrupted")):
            with self.subTest(line), subprocess.Popen([*line.split(), "--json"], cwd=self.work,
                                                      env=environment,
                                                      stdout=subprocess.PIPE) as process:
                with open(self.work / "slow", "w"):
                    process.send_signal(number)
                    self.assertIn(text, json.loads(process.communicate()[0])["error"])
                self.assertEqual(process.returncode, -number)


unittest.main()
