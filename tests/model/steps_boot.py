# SPDX-License-Identifier: GPL-2.0-or-later
"""Booting a VM from a restore point, and recovering it after the loss of its site."""
import re
import shutil
import xml.etree.ElementTree as ET
from pathlib import Path

from faults import Fault
from hosts import DISKS, Wrong
from sequence import K, compare, step
from vm import chains_of, guest_io

KINDS = ["rename", "unlink", "sync", "write", "qemu-write", "qemu-sync", "libvirt"]


@step(2)
def boot_twin(s, r):
    """Another VM boots from the point. If the command breaks off, that VM either does not run or has the point."""
    number, host, folder = s.choose_point(r), r.choice(s.site.hosts), s.new_path("twin")
    result = s.backup("boot", f"vm@{number}", "--name=twin", "--output", folder, *r.choice([[], ["--no-copy"]]),
                      host=host, fault=r.choice([None, Fault.choose(r, KINDS)]))
    if result.status != 0:
        host.try_virsh("start", "twin")
    if result.status == 0 or host.runs("twin"):
        chains = chains_of(ET.fromstring(host.virsh("dumpxml", "twin")))
        for disk in DISKS:
            if not Path(chains[disk][0].path).exists():
                raise Wrong("boot", f"the twin runs on {chains[disk][0].path}, which has been removed")
            guest_io(host, "twin", disk, [])
            compare("boot", f"the twin's {disk}", s.vm.read_by_headers(host, chains[disk][0]),
                    s.points[number].bytes[disk])
            guest_io(host, "twin", disk, ["write -q -P 7 0 4k"])  # Neither the point nor the VM may get this.
        host.virsh("destroy", "twin")
        s.count("boots as another VM")
    host.try_virsh("undefine", "twin")
    host.end_servers()
    shutil.rmtree(folder, ignore_errors=True)


def boot(s, r):
    """The VM itself boots from the point, and keeps the new images."""
    number = s.choose_point(r)
    s.vm.stop()
    s.backup("boot", f"vm@{number}", "--output", s.new_path("images"))
    s.vm.note_running(s.vm.host)
    s.bytes = dict(s.points[number].bytes)
    s.check_guest()
    s.count("boots as the VM itself")


def lose_site(s):
    """Only the repository and the empty directories are left."""
    s.say("  the site is lost")
    s.site.clear_hosts()
    s.vm.cib.clear()
    s.vm.is_running, s.vm.unnamed = False, {}
    for path in [*Path(s.folder).glob("images*/*"), *Path(s.folder).glob("volumes/*")]:
        path.unlink()
    for host in s.site.hosts:
        shutil.rmtree(f"{s.folder}/{host.name}", ignore_errors=True)
    for disk in DISKS:
        s.site.clear_slot(disk, Path(s.site.slot(disk)).stat().st_size)


def write_plan(s, number, host, is_started):
    text = f"[recovery]\ndirectory = {s.folder}\n"
    for image in s.points[number].images.values():
        if image.is_device and not image.is_volume:
            text += f"[storage {image.path}]\nto = {s.folder}/images\n"
    text += f"[vm vm]\npoint = vm@{number}\nhost = {host.name}\nstart = {'yes' if is_started else 'no'}\n"
    Path(s.folder, "plan").write_text(text)
    return f"{s.folder}/plan"


def recover(s, r):
    """The guest may run and write after a recovery has broken off, and the repeated command has to keep that."""
    vm, number, host, is_started = s.vm, s.choose_point(r), r.choice(s.site.hosts), r.random() < 0.7

    def probe():
        if vm.cib.is_unprobed():
            vm.cib.record(host if host.runs("vm") else None)

    lose_site(s)
    s.bytes = dict(s.points[number].bytes)
    argv = ["recover", write_plan(s, number, host, is_started), "--yes"]
    result = s.backup(*argv, host=host, meanwhile=probe, fault=Fault.choose(r, [*KINDS, "cib"]))
    if result.status != 0:
        probe()
        if host.try_virsh("domstate", "vm") == (True, "running"):
            vm.host, vm.is_running = host, True
            s.write(r, r.choice(DISKS), [(64 * K, 64 * K)])
            s.count("recoveries broken off while the guest runs")
        repeated = s.backup(*argv, host=host, meanwhile=probe, may_fail=True)
        # A volume is created before its UUID is recorded. In between it cannot be told from somebody else's.
        if ".recovering" in result.hit and (doubt := re.search(r"'/dev/san/(.*)' exists and is not", repeated.said)):
            Path(s.folder, "volumes", doubt[1]).unlink()
            s.count("recoveries that have asked for the removal of their new volume")
            repeated = s.backup(*argv, host=host, meanwhile=probe, may_fail=True)
        if repeated.status != 0:
            raise Wrong("repeat", f"the repeated recovery fails: {repeated.said}")
    if host.runs("vm") != is_started:
        raise Wrong("boot", "after its recovery the VM " + ("does not run" if is_started else "runs"))
    vm.note_running(host if is_started else None)
    s.check_guest()
    s.count("recoveries")


@step(3)
def boot_or_recover(s, r):
    (recover if s.vm.cib else boot)(s, r)
