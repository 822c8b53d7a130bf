# SPDX-License-Identifier: GPL-2.0-or-later
"""One VM with its repository, and the model: the bytes that the guest has to read, and those of each restore point."""
import os
import random
import re
import shutil
from collections import namedtuple
from pathlib import Path

from hosts import DISKS, Wrong, tool
from pacemaker import Cib
from vm import Image, Vm

K, M = 1 << 10, 1 << 20
DEVICE_BYTES = 96 * M  # for a qcow2 image
# Where a disk is, its format, and the options of its image.
LAYOUTS = [("file", "qcow2", "cluster_size=64k")] * 4 + [
    ("file", "qcow2", "cluster_size=2M"), ("file", "qcow2", "cluster_size=4k"), ("file", "qcow2", "extended_l2=on"),
    ("file", "qcow2", "compat=0.10"), ("file", "qcow2", "preallocation=falloc"), ("file", "raw", "preallocation=off"),
    ("file", "raw", "preallocation=off"), ("device", "qcow2", "cluster_size=64k"), ("device", "raw", None),
    ("device", "raw", None)]
VOLUME = ("volume", "qcow2", "cluster_size=64k")

Point = namedtuple("Point", "bytes images")  # each by the name of the disk
Result = namedtuple("Result", "status said hit")  # The last is the step that was disturbed, or None.
Step = namedtuple("Step", "function weight")
STEPS = {}


def step(weight):
    """Registers a function of a sequence and a source of random numbers as a kind of step."""
    def register(function):
        STEPS[function.__name__] = Step(function, weight)
        return function
    return register


def compare(fact, what, got, wanted):
    if len(got) != len(wanted):
        raise Wrong(fact, f"{what} has {len(got)} bytes instead of {len(wanted)}")
    if got != wanted:
        blocks = [at for at in range(0, len(got), 4 * K) if got[at:at + 4 * K] != wanted[at:at + 4 * K]]
        raise Wrong(fact, f"{what} differs in {4 * len(blocks)} KiB, first at {blocks[0] // K} KiB")


class Sequence:
    def __init__(self, site, counts):
        self.site, self.counts, self.folder = site, counts, f"{site.folder}/sequence"
        self.bytes, self.points = {}, {}
        self.log, self.serial = [], 0
        self.lockers = set()  # hosts on which a disturbed command may have left its lock in the repository

    def say(self, text):
        self.log.append(text)

    def count(self, name):
        self.counts[name] += 1

    def new_path(self, stem):
        self.serial += 1
        return f"{self.folder}/{stem}{self.serial}"

    # ---- The beginning and the end

    def begin(self, seed):
        """Two of three VMs are resources. Half of the others are on a host of a cluster too."""
        r = random.Random(seed)
        for name in "images", "volumes":
            os.makedirs(f"{self.folder}/{name}")
        cib = Cib(f"{self.folder}/cib.xml") if seed % 6 != 0 else None
        for host in self.site.hosts:
            host.env = {**os.environ, "PATH": f"{host.folder}/bin:{os.environ['PATH']}",
                        "VRMS_BACKUP_REPOSITORY": f"{self.folder}/repository",
                        "VRMS_STATEDIR": f"{self.folder}/{host.name}/state",
                        "HA_RSCTMP": f"{self.folder}/{host.name}/agent", **({"CIB_file": cib.path} if cib else {})}
        self.vm = Vm(self.site, self.folder, cib if seed % 3 != 0 else None, self.say)
        self.say("a resource" if self.vm.cib else "a VM of libvirt, " + ("in a cluster" if cib else "on a single host"))
        self.count("VMs of " + ("Pacemaker" if self.vm.cib else "libvirt"))
        self.backup("init", "--block-size", r.choice(["4K", "64K", "64K", "64K", "1M"]), "--pack-size", "1M")
        layouts = LAYOUTS + [VOLUME] * (6 if self.vm.cib else 0)
        remote = {"remoteuri": self.site.hosts[0].uri.replace("/n1/", "/%n/")}
        images = {disk: self.make_disk(r, disk, *r.choice(layouts)) for disk in DISKS}
        self.vm.create(images, r.choice([{}, {}, remote]))  # With remoteuri, the hosts ask each other's libvirt.
        for disk, data in self.bytes.items():
            self.write(r, disk, [(0, 128 * K), (len(data) // 2, 64 * K), (len(data) - r.choice([64 * K, M]), 64 * K)])

    def make_disk(self, r, disk, place, kind, options):
        size = r.choice([8 * M, 6 * M, 7 * M + 512])
        image = Image({"file": f"{self.folder}/images/vm-{disk}.{kind}", "device": f"/dev/slot-{disk}",
                       "volume": f"/dev/san/vm-{disk}"}[place], kind)
        self.site.clear_slot(disk, size if kind == "raw" else DEVICE_BYTES)
        if options:
            self.vm.host.tool("qemu-img", "create", "-q", "-f", kind, "-o", options,
                              f"/dev/slot-{disk}" if image.is_device else image.path, str(size))
        if image.is_volume:
            Path(self.folder, "volumes", f"vm-{disk}").write_text("first\n")
        self.bytes[disk] = bytes(size)
        self.say(f"{image.path}: {kind}, {size} bytes, {options}")
        self.count(f"disks in a {place}")
        return image

    def finish(self):
        self.say("at the end")
        if self.vm.is_running:
            self.check_guest()
        self.take()
        for number in sorted(self.points)[:-1]:
            self.check_point(number)
        self.backup("verify")

    def clear(self):
        self.site.clear_hosts()
        shutil.rmtree(self.folder)

    # ---- The guest

    def write(self, r, disk, ranges, zero_share=0):
        data, commands = bytearray(self.bytes[disk]), []
        for at, length in ranges:
            if r.random() < zero_share:
                how, data[at:at + length] = r.choice(["-z", "-z -u", "-P 0"]), bytes(length)
            else:
                how, data[at:at + length] = f"-s {self.folder}/noise{len(commands)}", r.randbytes(length)
                Path(how[3:]).write_bytes(data[at:at + length])
            commands.append(f"write -q {how} {at} {length}")
        self.vm.io(disk, commands)
        self.bytes[disk] = bytes(data)

    def check_guest(self):
        got = self.vm.read_all()
        for disk, wanted in self.bytes.items():
            compare("guest", f"the guest's {disk}", got.get(disk, b""), wanted)

    def any_host(self, r):
        """Returns a host on which the VM can be started, backed up or restored now."""
        host = r.choice(self.site.hosts)
        return host if self.vm.cib and not self.vm.is_running else self.vm.host

    def start(self, r):
        if self.vm.is_running:
            return
        host = self.any_host(r)
        said = self.vm.try_start(host)
        if not self.vm.is_running and self.vm.unnamed:
            self.vm.name_all()
            said = self.vm.try_start(host)
        if not self.vm.is_running:
            raise Wrong("starts", f"the VM does not start: {said}")
        self.vm.unnamed.clear()
        self.count(f"starts on {host.name}")
        self.check_guest()

    # ---- vrms-backup

    def backup(self, *argv, host=None, fault=None, may_fail=False, meanwhile=None):
        host = host or self.vm.host
        env = fault.arm(self.folder, os.environ["VRMS_MODEL_FAULTS"]) if fault else {}
        status, said = host.start("vrms-backup", *argv, env=env).finish(meanwhile)
        hit = fault.hit() if fault else None
        self.say(f"  {host.name}: vrms-backup {' '.join(argv)}: {status}" + (f", with {fault} at {hit}" if hit else "")
                 + "".join(f"\n      {line}" for line in said.splitlines() if line))
        if hit:
            host.wait_until_quiet()
            self.lockers.add(host)
            for lock in self.locks():  # A lock that names no holder would expire only with its lease.
                if lock.stat().st_size == 0:
                    lock.unlink()
            self.count((argv[0], hit.split()[0], fault.fault))
        if status != 0 and not (may_fail or hit):
            raise Wrong("works", f"{argv[0]} fails: {said}")
        if status < 0 and not (hit and fault.fault == "kill"):
            raise Wrong("works", f"{argv[0]} has died of signal {-status}")
        return Result(status, said, hit)

    def locks(self):
        return list(Path(self.folder, "repository/locks").glob("[!.]*"))

    def unlock(self):
        """Only the host of a dead command can tell at once that its lock is stale."""
        for host in self.site.hosts:
            if host in self.lockers and self.locks():
                self.backup("unlock", host=host)
        self.lockers.clear()

    def listed(self):
        return {int(number) for number in re.findall(r"(?m)^vm@(\d+)", self.backup("list").said)}

    def take(self, *options, **how):
        """The stopped VM is not backed up while its definition names an image below the one on which it has run."""
        result = self.backup("take", "vm", *options, may_fail=bool(self.vm.unnamed) and not self.vm.is_running, **how)
        self.note_point(result, dict(self.bytes))

    def note_point(self, result, wanted):
        if "sampled blocks had changed" in result.said:
            raise Wrong("bitmap", "only the random sample has noticed changes that the bitmap lacks")
        for mode in re.findall(r"vd.: +(full|incremental|differential)", result.said):
            self.count(f"disks taken, {mode}")
        if "shrunk and enlarged" in result.said:
            self.count("backups that have noticed a cut")
        numbers = {int(re.search(r"vm@(\d+)", result.said)[1])} if result.status == 0 else self.listed()
        for number in numbers - set(self.points):
            self.points[number] = Point(wanted, {disk: chain[0] for disk, chain in self.vm.chains().items()})
            self.check_point(number)

    def read_point(self, name, kind="raw"):
        folder = self.new_path("out")
        status, said = self.vm.host.run("vrms-backup", "restore", name, "--output", folder, "--format", kind)
        if status != 0:
            raise Wrong("point", f"{name} cannot be restored: {said}")
        got = {disk: self.vm.read_images([Image(f"{folder}/vm-{disk}.{kind}", kind)]) for disk in DISKS}
        shutil.rmtree(folder)
        return got

    def check_point(self, number, kind="raw"):
        for disk, got in self.read_point(f"vm@{number}", kind).items():
            compare("point", f"{disk} of vm@{number}", got, self.points[number].bytes[disk])
        self.count("points compared")

    def choose_point(self, r):
        if not self.points:
            self.vm.name_all()
            self.take()
        return r.choice([max(self.points), r.choice(sorted(self.points))])

    # ---- Going back

    def save(self):
        """Saves all that a restore of the stopped VM can change. Returns a function that puts it back."""
        copy, more = f"{self.site.folder}/saved", f"{self.site.folder}/saved-beside"
        shutil.rmtree(copy, ignore_errors=True)
        tool("cp", "-a", self.folder, copy)
        os.makedirs(more, exist_ok=True)
        tool("cp", "--sparse=always", *map(self.site.slot, DISKS), more)
        defined = [host for host in self.site.hosts if host.virsh("list", "--all", "--name")]
        for host in defined:
            Path(more, f"{host.name}.xml").write_text(host.virsh("dumpxml", "--inactive", "vm"))
        model = dict(self.bytes), dict(self.points), dict(self.vm.unnamed), self.vm.host, len(self.log)

        def put_back():
            self.site.clear_hosts()
            for path in sorted(Path(self.folder).rglob("*"), reverse=True):
                if not Path(copy, path.relative_to(self.folder)).exists():
                    (path.rmdir if path.is_dir() else path.unlink)()
            tool("cp", "-a", f"{copy}/.", self.folder)  # An image keeps its inode, on which its next backup relies.
            for disk in DISKS:
                tool("cp", "--sparse=always", f"{more}/slot-{disk}", self.site.slot(disk))
            for host in self.site.hosts:
                host.drop_caches()
            for host in defined:
                host.virsh("define", f"{more}/{host.name}.xml")
            self.bytes, self.points, self.vm.unnamed = map(dict, model[:3])
            self.vm.host, self.vm.is_running = model[3], False
            del self.log[model[4]:]

        return put_back
