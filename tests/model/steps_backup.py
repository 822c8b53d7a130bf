# SPDX-License-Identifier: GPL-2.0-or-later
"""Taking, exporting and removing restore points."""
import os
import re
import shutil
import signal

from faults import Fault
from hosts import Wrong, first_child, wait_until
from sequence import Result, compare, step
from steps_admin import write
from vm import Image

MODES = ["auto", "auto", "incremental", "differential", "differential", "full"]
REPOSITORY_KINDS = ["rename", "unlink", "sync", "write"]


@step(14)
def take(s, r):
    s.take("--mode", r.choice(MODES), host=s.any_host(r))


@step(2)
def disturbed_take(s, r):
    s.take("--mode", r.choice(MODES), host=s.any_host(r), fault=Fault.choose(r, REPOSITORY_KINDS))


@step(1)
def busy_take(s, r):
    """The guest writes while it is backed up, and then one of the two may be killed."""
    s.start(r)
    host, wanted, argv = s.vm.host, dict(s.bytes), ["vrms-backup", "take", "vm", "--mode", r.choice(MODES), "--rate=4M"]
    s.say(f"  {' '.join(argv)} &")
    command = host.start(*argv)
    wait_until("the backup begins", lambda: command.has_ended() or host.try_virsh("backup-dumpxml", "vm")[0])
    write(s, r)
    fate = r.choice([None, None, signal.SIGKILL, signal.SIGTERM, "QEMU"])
    if fate == "QEMU":
        s.vm.kill()
    elif fate and not command.has_ended() and (pid := first_child(command.process.pid)):
        try:
            os.kill(pid, fate)
        except ProcessLookupError:
            fate = None
    result = Result(*command.finish(), None)
    s.say(f"  {fate or 'undisturbed'}: {result.status} {result.said}")
    if result.status != 0 and fate is None:
        raise Wrong("works", f"take fails: {result.said}")
    host.wait_until_quiet()
    s.lockers.add(host)
    s.note_point(result, wanted)


@step(1)
def export_chain(s, r):
    folder = s.new_path("chain")
    s.backup("export", f"vm@{s.choose_point(r)}", "--chain", "--output", folder)
    for name in os.listdir(folder):
        if found := re.fullmatch(r"vm-(vd.)-(\d+)\.qcow2", name):
            got = s.vm.read_by_headers(s.vm.host, Image(f"{folder}/{name}", "qcow2"))
            compare("point", f"the exported {name}", got, s.points[int(found[2])].bytes[found[1]])
            s.count("exported images compared")
    shutil.rmtree(folder)


@step(1)
def restore_to_files(s, r):
    s.check_point(s.choose_point(r), "qcow2")


@step(2)
def remove(s, r):
    number = s.choose_point(r)
    s.backup("remove", f"vm@{number}", "--yes")
    del s.points[number]


@step(2)
def prune(s, r):
    keep = r.randint(1, 3)
    s.backup("prune", "--keep-last", str(keep), "--min-live", "100",
             fault=r.choice([None, Fault.choose(r, REPOSITORY_KINDS)]))
    listed = s.listed()
    if lost := set(sorted(s.points)[-keep:]) - listed:
        raise Wrong("point", f"prune has removed the points {sorted(lost)}")
    s.points = {number: s.points[number] for number in listed}


@step(1)
def release(s, r):
    s.backup("release", "vm", may_fail=True)
