# SPDX-License-Identifier: GPL-2.0-or-later
"""Plays a year of a site's backups, and holds them against a plain model of the policy.

Some nights of the year are played, often several in a row. In each of them the guests have written, and three runs of
the schedule back up and prune one repository at the same time. One of them may be killed. By day an admin restores,
removes and rebuilds VMs, moves and replaces disks, and changes the policy. These facts must hold:

  due      Each VM gets exactly one backup in a night.
  kept     Every point that the policy promises exists.
  point    It gives back the bytes that the guest had. That is checked on its last day, after all of its prunes.
  restore  A restore gives the VM each disk of the point once, and changes no other disk.
  works    A command succeeds unless it was killed.

tests/lab/backup-year.sh runs this program, and passes its arguments on. A seed fixes what happens, but not the order
of the three writers or the moment of a kill.
"""
import argparse
import os
import random
import signal
import sys
import tempfile
import time
from collections import Counter
from dataclasses import dataclass
from datetime import datetime, timedelta

from hosts import Wrong, tool
from year_site import BLOCK, BLOCKS, Site, definition, images, label_of, read_disks, write_block

NAMES = ("app", "db", "web")
PERIODS = {"last": lambda taken: taken, "daily": datetime.date, "weekly": lambda taken: taken.isocalendar()[:2],
           "monthly": lambda taken: (taken.year, taken.month), "yearly": lambda taken: taken.year}


@dataclass
class Point:
    vm: str
    uuid: str
    taken: datetime
    disks: dict
    is_kept: bool = False
    is_backup: bool = True  # The snapshot of a restore is none.


def promised(points, rules):
    """Returns the names of the points that vrms-backup(8) promises under these rules."""
    names = {name for name, point in points.items() if point.is_kept}
    for own in {point.uuid for point in points.values()}:
        backups = [name for name, point in points.items() if point.uuid == own and point.is_backup]
        backups.sort(key=lambda name: points[name].taken)
        for rule, count in {"last": 1, **rules}.items():
            # A kept point can be removed later, so it does not stand alone for its period.
            for chosen in backups, [name for name in backups if rule != "last" and not points[name].is_kept]:
                newest = {PERIODS[rule](points[name].taken): name for name in chosen}
                names.update(list(newest.values())[-count:])
    return names


class Year:
    def __init__(self, folder, seed, counts):
        self.r, self.counts = random.Random(seed), counts
        self.site = Site(folder, datetime(2030, 1, 1, 12) + timedelta(days=self.r.randrange(365)))
        self.vms, self.points, self.rules = {}, {}, {}  # A VM has {target: content}.
        self.night_s = 1

    def begin(self):
        self.change_policy()
        self.site.run("vrms-backup", "init", "--pack-size", "1M")
        for name in NAMES:
            self.rebuild_vm(name)

    def end(self):
        for name in NAMES:
            if os.path.exists(f"/etc/libvirt/qemu/{name}.xml"):
                tool("virsh", "undefine", name)

    def new_point(self, name, **more):
        return Point(name, definition(name).findtext("uuid"), self.site.now, dict(self.vms[name]), **more)

    def learn_point(self, name, **more):
        """Adds the one point that a command has taken of the VM as it is in the model."""
        new = [other for other in self.site.list_points() if other not in self.points]
        if len(new) != 1:
            raise Wrong("works", f"the command has taken the points {new}")
        self.points[new[0]] = self.new_point(name, is_kept=True, **more)

    def check_point(self, name):
        if self.site.read_point(name, self.points[name].disks) != self.points[name].disks:
            raise Wrong("point", f"{name} has other bytes than the guest had")
        self.counts["points restored and compared"] += 1

    def check_disks(self, name, contents):
        self.vms[name] = read_disks(name)
        if sorted(self.vms[name].values()) != sorted(contents):
            raise Wrong("restore", f"{name} has other disks than it should have: {images(name)}")

    # ---- by day

    def write(self, name, target, number):
        data, content = self.r.randbytes(BLOCK), self.vms[name][target]
        write_block(*images(name)[target], number, data)
        self.vms[name][target] = content[:number * BLOCK] + data + content[(number + 1) * BLOCK:]

    def change_policy(self, _name=None):
        self.rules = {rule: self.r.randint(1, 4) for rule in self.r.sample(list(PERIODS), self.r.randint(1, 3))}
        lines = ["prune = daily", f"parallel = {self.r.randint(1, 3)}", "[vm *]", "incremental = 01:00",
                 self.r.choice(["", "full = monthly", "full = weekly\nself_contained = 2", "differential = 01:00"])]
        lines += [f"keep_{rule} = {count}" for rule, count in self.rules.items()]
        self.site.policy.write_text("\n".join(lines) + "\n")
        self.site.log.append(f"the policy is {lines}")

    def remove_vm(self, name):
        self.site.run("virsh", "-q", "undefine", name)
        del self.vms[name]

    def rebuild_vm(self, name):
        if name in self.vms:
            self.remove_vm(name)
        self.site.define(name, self.r)
        self.vms[name] = read_disks(name)

    def add_disk(self, name):
        path = self.site.folder / f"{self.r.getrandbits(64):x}.{self.r.choice(['raw', 'raw', 'qcow2'])}"
        self.site.run("vrms", "vm", "edit", name, "--yes", "--disk", f"{path},size=1M")
        target, = images(name).keys() - self.vms[name].keys()
        self.vms[name][target] = bytes(BLOCK * BLOCKS)
        self.write(name, target, 0)

    def remove_disk(self, name):
        if len(self.vms[name]) > 1:
            target = self.r.choice(sorted(self.vms[name].keys() - {"vda"}))
            self.site.run("vrms", "vm", "edit", name, "--yes", "--remove", target)
            del self.vms[name][target]

    def replace_disk(self, name):
        self.remove_disk(name)
        self.add_disk(name)

    def move_disk(self, name):
        folder = f"{self.site.folder}/{self.r.getrandbits(64):x}"
        os.mkdir(folder)
        self.site.run("vrms", "vm", "move-disk", name, self.r.choice(sorted(self.vms[name])), "--yes", "--to", folder,
                      *self.r.choice([[], ["--delete-old"]]))
        self.check_disks(name, self.vms[name].values())

    def snapshot(self, name):
        self.site.run("vrms", "vm", "snapshot", name)
        self.learn_point(name)

    def keep_point(self, _name):
        if self.points:
            name = self.r.choice(sorted(self.points))
            self.site.run("vrms-backup", "keep", name)
            self.points[name].is_kept = True

    def choose_point(self, name, own):
        """Returns one of the VM's points and how the admin writes it, or None twice."""
        names = [other for other, point in self.points.items() if point.vm == name and own in (None, point.uuid)]
        names.sort(key=lambda other: self.points[other].taken)
        backups = [other for other in names if self.points[other].is_backup]
        if backups and self.r.random() < 0.4:
            return self.points[backups[-1]], f"{name}@latest"
        other = self.r.choice(names) if names else None
        return self.points.get(other), other

    def restore(self, name):
        point, typed = self.choose_point(name, definition(name).findtext("uuid"))
        if point:
            self.site.run("vrms", "vm", "restore", typed, "--yes")
            self.learn_point(name, is_backup=False)
            wanted = {label_of(content): content for content in [*self.vms[name].values(), *point.disks.values()]}
            self.counts["disks that a restore has brought back"] += len(wanted) - len(self.vms[name])
            self.counts["new disks that a restore has spared"] += len(wanted) - len(point.disks)
            self.check_disks(name, wanted.values())

    def restore_removed_vm(self, name):
        point, typed = self.choose_point(name, None)
        if point:
            self.site.run("vrms", "vm", "restore", typed, "--yes", "--no-start")
            self.check_disks(name, point.disks.values())

    def do(self, step, name):
        self.site.now += timedelta(hours=1)
        step(name)
        self.counts[step.__name__.replace("_", " ")] += 1

    def day(self):
        of_disks = [self.add_disk, self.remove_disk, self.replace_disk, self.move_disk]
        others = [self.change_policy, self.remove_vm, self.rebuild_vm, self.snapshot, self.keep_point, self.restore]
        for name in self.r.choices(NAMES, k=self.r.randint(0, 2)):
            step = self.r.choice(of_disks + others if name in self.vms else [self.rebuild_vm, self.restore_removed_vm])
            self.do(step, name)
            if step in of_disks and self.r.random() < 0.5:  # The admin regrets it.
                self.do(self.restore, name)
        for name, disks in self.vms.items():
            self.write(name, self.r.choice(sorted(disks)), self.r.randrange(1, BLOCKS))

    # ---- by night

    def run_writers(self):
        began, delay_s = time.monotonic(), self.r.random() * self.night_s
        writers = [self.site.start("vrms-backup", "schedule", "run") for _ in range(3)]
        if kills := self.r.random() < 0.4:
            time.sleep(delay_s)
            if (victim := writers.pop(0))[0].poll() is None:
                os.killpg(victim[0].pid, signal.SIGKILL)
                self.counts["writers killed"] += 1
            self.site.finish(victim, (0, -signal.SIGKILL))
        for writer in writers:
            self.site.finish(writer)
        self.night_s = time.monotonic() - began
        if kills:  # The timer makes up for what the killed run has left.
            self.site.now += timedelta(minutes=10)
            self.site.run("vrms-backup", "schedule", "run")

    def night(self):
        new = {name: self.new_point(name) for name in self.vms}
        staying = promised({**self.points, **new}, self.rules)
        for name in sorted(self.points.keys() - staying):
            self.check_point(name)
        self.run_writers()
        listed = self.site.list_points()
        taken = {name: point["vm"] for name, point in listed.items() if name not in self.points}
        if sorted(taken.values()) != sorted(new):
            raise Wrong("due", f"the VMs {sorted(new)} have got the points {sorted(taken)}")
        if lost := staying - new.keys() - listed.keys():
            raise Wrong("kept", f"{sorted(lost)} are gone under the rules {self.rules}")
        self.counts["points pruned"] += len(self.points.keys() - listed.keys())
        self.points = {name: self.points.get(name) or new[taken[name]] for name in listed}

    def play(self, night_count):
        first = self.site.now.replace(hour=2)
        days = {365}
        while len(days) < night_count:
            days.add(self.r.choice([self.r.randint(1, 364), max(1, self.r.choice(sorted(days)) - 1)]))
        self.begin()
        for day in sorted(days):
            self.day()
            self.site.now = first + timedelta(days=day)
            self.night()
        for name in self.points:
            self.check_point(name)
        self.site.run("vrms-backup", "verify")


def play_seed(seed, options, counts):
    with tempfile.TemporaryDirectory(dir=".") as folder:
        os.chmod(folder, 0o711)  # The commands check that QEMU's user can reach the disks.
        year = Year(os.path.abspath(folder), seed, counts)
        try:
            year.play(options.nights)
        except Wrong as wrong:
            print(*year.site.log, f"FAILED: seed {seed}, {wrong}", sep="\n", flush=True)
            return False
        finally:
            year.end()
    print(f"ok seed {seed}", flush=True)
    return True


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--first", type=int, default=int(os.environ.get("VRMS_SEED") or 1), help="the first seed")
    parser.add_argument("--seeds", type=int, default=2, help="how many seeds to play")
    parser.add_argument("--nights", type=int, default=12, choices=range(1, 366), metavar="1..365")
    options, counts = parser.parse_args(), Counter()
    failed = sum(not play_seed(options.first + offset, options, counts) for offset in range(options.seeds))
    for name, count in sorted(counts.items()):
        print(f"{count:6} {name}")
    print(f"{failed} of {options.seeds} seeds have failed")
    if not counts["points pruned"]:
        print("FAILED: nothing was ever pruned")
    return 1 if failed or not counts["points pruned"] else 0


if __name__ == "__main__":
    sys.exit(main())
