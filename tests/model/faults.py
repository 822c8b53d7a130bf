# SPDX-License-Identifier: GPL-2.0-or-later
"""The steps of a command that can be disturbed, and the faults that tests/fakes/step_faults.c causes at them."""
from dataclasses import dataclass
from pathlib import Path

# Each kind has a guess at the number of such steps in a command, for the commands whose steps are not recorded first.
KINDS = {
    "rename": 4,  # and links
    "unlink": 4,
    "sync": 8,
    "write": 6,  # and changes of a file's size or allocation
    "qemu-write": 24,  # in qemu-nbd and qemu-img
    "qemu-sync": 12,
    "cib": 3,  # a run of a program that changes the CIB
    "libvirt": 3,  # a call that changes a definition or a running domain
}
FAULTS = (
    "kill",  # The command is killed before the step.
    "error",  # The step fails with EIO.
    "outage",  # The step and all later ones fail.
    "lost",  # The step takes effect, but is reported as failed.
    "crash",  # Only the child process that takes the step is killed.
)


def faults_of(kind):
    return FAULTS if kind in ("qemu-write", "qemu-sync", "cib") else FAULTS[:-1]


@dataclass
class Fault:
    kind: str = "any"
    number: int = 0  # With 0 the steps are only recorded.
    fault: str = "none"

    @classmethod
    def choose(cls, r, kinds):
        kind = r.choice(kinds)
        return cls(kind, r.randint(1, r.choice([KINDS[kind], (KINDS[kind] + 1) // 2])), r.choice(faults_of(kind)))

    @classmethod
    def choose_among(cls, r, steps):
        """Chooses one of the recorded steps, so that a rare kind is as likely as a common one. Locks count less."""
        weights = [0.4 if "/locks" in step or " /run/" in step else 1 for step in steps]
        kinds = [step.split()[0] for step in steps]
        index = r.choices(range(len(steps)), [weight / kinds.count(kind) for weight, kind in zip(weights, kinds)])[0]
        return cls(kinds[index], kinds[:index + 1].count(kinds[index]), r.choice(faults_of(kinds[index])))

    def __str__(self):
        return f"{self.kind} {self.number} {self.fault}"

    def arm(self, folder, library):
        """Returns the environment for one run of vrms-backup."""
        self.log = Path(folder, "fault-log")
        self.log.write_text("")
        Path(folder, "fault-state").write_bytes(bytes(64))
        return {"LD_PRELOAD": library, "VRMS_FAULT": str(self), "VRMS_FAULT_STATE": f"{folder}/fault-state",
                "VRMS_FAULT_LOG": str(self.log), "ASAN_OPTIONS": "verify_asan_link_order=0"}

    def steps(self):
        """Returns "KIND CALL OBJECT" for each step of that run."""
        return self.log.read_text().splitlines()

    def hit(self):
        """Returns the step that was disturbed, or None if the command has not come so far."""
        return next((step[1:] for step in self.steps() if step.startswith("!")), None)
