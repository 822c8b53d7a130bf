# SPDX-License-Identifier: GPL-2.0-or-later
"""Restores over the VM's own disks, which may break off at any step."""
import re
from pathlib import Path

from faults import Fault, faults_of
from hosts import DISKS, Wrong
from sequence import K, step


class Restore:
    """One command, with the states before and after it."""

    def __init__(self, s, r):
        self.s, self.r = s, r
        number = s.choose_point(r)
        point = s.points[number]
        self.change_disks(DISKS, point.bytes)
        s.vm.stop()
        self.chains = {disk: s.vm.chain(disk) for disk in DISKS}
        self.disks, self.argv = r.choice([DISKS, DISKS, DISKS, DISKS[:1], DISKS[1:]]), ["restore", f"vm@{number}"]
        self.choose_options(r)
        self.new = {**s.bytes, **{disk: point.bytes[disk] for disk in self.disks}}
        # The manual names reasons for a refusal only where the VM's images are no longer those of the point.
        self.may_refuse = bool(s.vm.unnamed) or any(self.chains[disk] != [point.images[disk]] for disk in DISKS)

    def change_disks(self, disks, point):
        """A mixture shows only if the disks differ from the point, in more than one place."""
        for disk in disks:
            if self.s.bytes[disk] == point[disk]:
                self.s.write(self.r, disk, [(64 * K, 4 * K), (len(point[disk]) - 64 * K, 4 * K)])

    def choose_options(self, r):
        how = r.choice(["in place", "in place", "in place", "top", "top", "bottom", "elsewhere"])
        self.argv += ["--overwrite"] + ["--whole"] * (r.random() < 0.35)
        if how == "in place":
            self.argv += ["--define"] + [f"--disk={disk}" for disk in self.disks if self.disks != DISKS]
        elif how == "elsewhere":
            self.disks = DISKS
            self.argv += ["--define", "--output", self.s.new_path("images")]
            self.argv += ["--cluster-config"] * bool(self.s.vm.cib)
        else:
            self.argv += [f"--disk={disk}={self.chains[disk][0 if how == 'top' else -1].path}" for disk in self.disks]
            self.argv += ["--define"] * (how == "bottom")

    def record(self):
        """Runs the command once, and returns its steps and the function that has put the state back."""
        put_back, recorder = self.s.save(), Fault()
        self.s.backup(*self.argv, fault=recorder, may_fail=True)
        steps = recorder.steps()
        put_back()
        return steps, put_back

    def run(self, faults):
        """Runs the command with each fault in turn and then without one, until it does not break off."""
        s, host, options, ending = self.s, self.s.any_host(self.r), [], "at once"
        self.old, suspects = dict(s.bytes), set()
        for fault in [*faults, None]:
            result = s.backup(*self.argv, *options, host=host, fault=fault, may_fail=True)
            for other in s.site.hosts if s.vm.cib else []:
                s.vm.cib.set_online(other, True)
            if result.status == 0 or not result.hit:
                break
            self.check_broken(s.site.other(host) if s.vm.cib else host)
            if fault.fault in ("kill", "outage") or fault.hit().startswith("cib"):
                suspects.add(host)
            host, options, ending = self.choose_successor(host, suspects)
        if result.status != 0:
            return self.check_refused(result.said, ending != "at once")
        s.count(f"restores finished {ending}")
        self.check_finished()

    def choose_successor(self, host, suspects):
        """Returns the host that repeats the command, more options, and words for that.

        A restore on one of the suspects may not have recorded its failure, and then seems to go on there."""
        s = self.s
        successor = s.site.other(host) if s.vm.cib and self.r.random() < 0.8 else host
        words = "on the same host" if successor is host else "on the other host"
        if s.site.other(successor) not in suspects:
            return successor, [], words
        if self.r.random() < 0.3:
            return successor, ["--force"], words + ", with --force"
        s.say(f"  {s.site.other(successor).name} is fenced")
        s.vm.cib.set_online(s.site.other(successor), False)
        return successor, [], words + ", after a fence"

    def name_state(self, got, what):
        for name, state in ("old", self.old), ("restored", self.new):
            if got == state:
                self.s.say(f"  the disks are {name}")
                return name
        raise Wrong("broken", f"after a restore that broke off, the VM {what}: " + ", ".join(
            f"{disk} is " + ("old" if got.get(disk) == self.old[disk] else
                             "restored" if got.get(disk) == self.new[disk] else "neither old nor restored")
            for disk in DISKS))

    def check_broken(self, host):
        s = self.s
        s.vm.try_start(host)
        if s.vm.is_running:
            s.bytes = s.vm.read_all()
            s.count(f"restores broken off, and the VM starts {self.name_state(s.bytes, 'starts')}")
            self.change_disks(self.disks, self.new)
            self.old = dict(s.bytes)
            return s.vm.stop()
        result = s.backup("take", "vm", host=host, may_fail=True)
        if result.status != 0:
            return s.count("restores broken off, and the VM is neither started nor backed up")
        name = re.search(r"vm@\d+", result.said)[0]
        s.count(f"restores broken off, and the VM is backed up {self.name_state(s.read_point(name), 'is backed up')}")
        s.unlock()
        s.backup("remove", name, "--yes")

    def check_refused(self, said, has_broken):
        """A refusal leaves the VM as it was, which a restore that has broken off may not have done."""
        if not self.may_refuse:
            raise Wrong("repeat" if has_broken else "works", f"the restore fails: {said}")
        self.s.count("restores refused")
        try:
            self.s.start(self.r)
        except Wrong as wrong:
            raise Wrong("repeat" if has_broken else wrong.fact, f"the restore fails, and then {wrong}") from None

    def check_finished(self):
        """The manual tells the admin to remove the overlays of an image that was restored below them."""
        s = self.s
        s.bytes = dict(self.new)
        for disk in self.disks:
            s.vm.unnamed.pop(disk, None)
            chain = s.vm.chain(disk)
            if chain[0] in self.chains[disk][1:]:
                for path in Path(s.folder, "images").glob(f"vm-{disk}.*"):
                    if str(path) not in (image.path for image in chain):
                        path.unlink()
        if s.vm.cib and s.vm.cib.pairs("meta_attributes").get("is-managed") == "false":
            raise Wrong("repeat", "the restore has succeeded, but Pacemaker does not manage the VM")
        s.start(self.r)


@step(12)
def restore(s, r):
    command = Restore(s, r)
    steps = command.record()[0]
    command.run([Fault.choose_among(r, steps) for _ in range(r.choice([0, 1, 1, 1, 1, 2, 2]))])


def walk(s, r, wanted_faults):
    """Repeats one restore from the same state, once for each of its steps and each fault."""
    command = Restore(s, r)
    steps, put_back = command.record()
    for number, name in enumerate(steps, 1):
        for fault in faults_of(name.split()[0]):
            if fault in wanted_faults:
                put_back()
                command.run([Fault("any", number, fault)])
        s.count("steps of restores walked through")
    s.unlock()
