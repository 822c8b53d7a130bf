# SPDX-License-Identifier: GPL-2.0-or-later
"""The VMs of year.py in libvirt, and the programs that run at the model's time.

The first block of each disk is its label and never changes, so the model knows a disk without the help of VRMS.
"""
import calendar
import json
import os
import shlex
import subprocess
import tempfile
import time
import uuid
from pathlib import Path
from xml.etree import ElementTree

from hosts import PATIENCE_S, Wrong, tool

BLOCK, BLOCKS = 1 << 16, 16


def label_of(content):
    return content[:BLOCK]


def read_image(path, kind):
    if kind == "raw":
        return Path(path).read_bytes()
    with tempfile.NamedTemporaryFile() as raw:
        tool("qemu-img", "convert", "-f", kind, "-O", "raw", path, raw.name)
        return Path(raw.name).read_bytes()


def write_block(path, kind, number, data):
    if kind == "raw":
        with open(path, "r+b") as image:
            os.pwrite(image.fileno(), data, number * BLOCK)
        return
    with tempfile.NamedTemporaryFile(buffering=0) as source:
        source.write(data)
        tool("qemu-io", "-f", kind, "-c", f"write -q -s {source.name} {number * BLOCK} {BLOCK}", path)


def definition(name):
    return ElementTree.parse(f"/etc/libvirt/qemu/{name}.xml")


def images(name):
    """Returns {target: (path, format)}."""
    return {disk.find("target").get("dev"): (disk.find("source").get("file"), disk.find("driver").get("type"))
            for disk in definition(name).iter("disk") if disk.get("device") == "disk"}


def read_disks(name):
    return {target: read_image(*image) for target, image in images(name).items()}


class Site:
    def __init__(self, folder, now):
        self.folder, self.now, self.log = Path(folder), now, []
        self.policy = self.folder / "backup.conf"

    def write_step(self):
        """Returns a new file for tests/fakes/clock_step.c, with which a program begins at the model's time."""
        with tempfile.NamedTemporaryFile("w", dir=self.folder, delete=False) as step:
            print(calendar.timegm(self.now.timetuple()) - int(time.time()), file=step)
        return step.name

    def start(self, *argv):
        """The output goes to a file, because the children of a killed program would hold a pipe."""
        env = {**os.environ, "LD_PRELOAD": os.environ["VRMS_MODEL_CLOCK"], "CLOCK_STEP": self.write_step(), "TZ": "UTC",
               "VRMS_BACKUP_CONFIG": str(self.policy),
               "VRMS_BACKUP_REPOSITORY": str(self.folder / "repository"), "VRMS_STATEDIR": str(self.folder / "state")}
        output = tempfile.TemporaryFile("w+", errors="replace")
        process = subprocess.Popen(argv, env=env, cwd=self.folder, stdin=subprocess.DEVNULL, stdout=output,
                                   stderr=output, start_new_session=True)
        return process, output

    def finish(self, started, statuses=(0,)):
        process, output = started
        with output:
            status = process.wait(PATIENCE_S)
            output.seek(0)
            said = output.read()
        if process.args[1] != "list":
            self.log += [f"{self.now} {shlex.join(process.args)}", *(f"    {line}" for line in said.splitlines())]
        if status not in statuses:
            raise Wrong("works", f"{shlex.join(process.args)} has ended with {status}: {said}")
        return said

    def run(self, *argv):
        return self.finish(self.start(*argv))

    def list_points(self):
        return {f"{point['vm']}@{point['sequence']}": point
                for point in json.loads(self.run("vrms-backup", "list", "--json"))}

    def read_point(self, name, targets):
        with tempfile.TemporaryDirectory() as folder:
            self.run("vrms-backup", "restore", name, "--format", "raw",
                     *(f"--disk={target}={folder}/{target}" for target in targets))
            return {target: Path(folder, target).read_bytes() for target in targets}

    def define(self, name, r):
        """The disks have no serial numbers, like those of a VM that is older than VRMS."""
        own, disks = uuid.UUID(int=r.getrandbits(128), version=4), ""
        for target in ["vda", "vdb"][:r.randint(1, 2)]:
            path = self.folder / f"{name}-{target}-{own.hex[:8]}.raw"
            path.write_bytes(r.randbytes(2 * BLOCK).ljust(BLOCKS * BLOCK, b"\0"))
            disks += f"<disk type='file'><driver type='raw'/><source file='{path}'/><target dev='{target}'/></disk>"
        path = self.folder / "new.xml"
        path.write_text(f"<domain type='qemu'><name>{name}</name><uuid>{own}</uuid><memory unit='MiB'>32</memory>"
                        f"<os><type>hvm</type></os><devices>{disks}</devices></domain>")
        self.run("virsh", "-q", "define", str(path))
