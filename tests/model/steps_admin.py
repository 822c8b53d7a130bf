# SPDX-License-Identifier: GPL-2.0-or-later
"""What the guest and the admin do to the VM, apart from its backups."""
import os

from hosts import DISKS, Wrong
from sequence import K, M, step
from vm import Image


@step(20)
def write(s, r):
    disk = r.choice(DISKS)
    size, ranges = len(s.bytes[disk]), []
    for _ in range(r.randint(1, 4)):
        length, unit = r.choice([512, 4 * K, 64 * K, 65 * K, 256 * K]), r.choice([512, 64 * K])
        ranges.append((size - length if r.random() < 0.2 else r.randrange(size - length) // unit * unit, length))
    s.write(r, disk, ranges, zero_share=0.3)


@step(2)
def discard(s, r):
    """What a guest reads after a discard is up to QEMU."""
    disk = r.choice(DISKS)
    s.vm.io(disk, [f"discard -q {r.randrange(len(s.bytes[disk]) // M - 1) * M} {2 * M}"])
    s.bytes[disk] = s.vm.read(disk)


@step(3)
def start(s, r):
    s.start(r)


@step(2)
def stop(s, r):
    s.vm.stop()


@step(1)
def kill_qemu(s, r):
    s.start(r)
    s.vm.kill()


@step(3)
def change_host(s, r):
    vm = s.vm
    if vm.cib:
        s.start(r)
        return vm.migrate()
    vm.stop()
    domain = vm.definition()
    vm.host.remove_domains()
    vm.host = s.site.other(vm.host)
    s.say(f"  the definition moves to {vm.host.name}")
    vm.define(domain)


def note_size(s, disk):
    """What a guest reads in the new part of a disk is up to QEMU."""
    now = s.vm.read(disk)
    s.bytes[disk] = s.bytes[disk][:len(now)] + now[len(s.bytes[disk]):]


def resize(s, r, disk, size):
    """QEMU refuses some sizes and some kinds of preallocation, and then nothing has happened."""
    vm = s.vm
    if not vm.is_running:
        vm.name_all()
    chain = vm.chain(disk)
    if chain[-1].is_device and chain[-1].format == "raw":
        return
    if vm.is_running:
        argv = ["blockresize", "vm", disk, f"{size}B"]
        is_done, said = vm.host.try_virsh(*argv)
    else:
        how = "--preallocation=" + r.choice(["off", "metadata", "falloc", "full"])
        argv = ["qemu-img", "resize", "-f", chain[0].format, "--shrink" if size < len(s.bytes[disk]) else how,
                chain[0].path, str(size)]
        status, said = vm.offline(disk, *argv)
        is_done = status == 0
    s.say("  " + " ".join(argv) + ("" if is_done else f" is refused: {said}"))
    note_size(s, disk)


@step(2)
def grow(s, r):
    disk = r.choice(DISKS)
    resize(s, r, disk, len(s.bytes[disk]) + r.choice([512, 64 * K, M]))


@step(4)
def shrink(s, r):
    disk = r.choice(DISKS)
    size = len(s.bytes[disk])
    resize(s, r, disk, max(3 * M, size - r.choice([512, 64 * K, M, 3 * M + 4 * K, 5 * M])))
    if r.random() < 0.7:
        resize(s, r, disk, size)


def note_chain(s, r, disk):
    """Pacemaker's next monitor sees a change of the running VM's chain. The admin may forget the resource's file."""
    vm = s.vm
    if vm.cib:
        vm.must(vm.host, "monitor")
        vm.unnamed[disk] = vm.chain(disk)[0]
        if r.random() < 0.6:
            vm.name_all()


@step(4)
def snapshot(s, r):
    disks = r.choice([DISKS, DISKS[:1], DISKS[1:]])
    if s.vm.cib:
        s.start(r)
    specs = [f"--diskspec={disk}," + (f"file={s.new_path(f'images/vm-{disk}.snap')}.qcow2,snapshot=external"
                                      if disk in disks else "snapshot=no") for disk in DISKS]
    s.say("  external snapshot: " + " ".join(specs))
    s.vm.host.virsh("snapshot-create-as", "vm", "--disk-only", "--no-metadata", *specs)
    for disk in disks:
        note_chain(s, r, disk)


def disk_with_overlay(s, r):
    return next((disk for disk in r.sample(DISKS, 2) if len(s.vm.chain(disk)) > 1 or disk in s.vm.unnamed), None)


@step(4)
def merge(s, r):
    if not (disk := disk_with_overlay(s, r)):
        return
    s.start(r)
    chain = s.vm.chain(disk)
    if len(chain) == 1:
        return
    jobs = [["blockcommit", "--pivot"], ["blockcommit", "--pivot", "--shallow"], ["blockpull", "--wait"]]
    if len(chain) > 2:
        jobs += [["blockcommit", "--wait", "--top", chain[1].path], ["blockpull", "--wait", "--base", chain[2].path]]
    job, *options = r.choice(jobs)
    s.say(f"  virsh {job} vm {disk} {' '.join(options)}")
    s.vm.host.virsh(job, "vm", disk, *options)
    if "--top" in options:  # The image below shows again where a smaller one above it has hidden it.
        s.bytes[disk] = s.vm.read(disk)
    note_size(s, disk)  # A commit does not make the image below smaller.
    note_chain(s, r, disk)
    if r.random() < 0.5:
        for image in set(chain) - set(s.vm.chain(disk)):
            if not image.is_device:
                s.say(f"  rm {image.path}")
                os.unlink(image.path)


@step(2)
def leave_overlay(s, r):
    """The admin commits the top image of the stopped VM, or gives it up."""
    if not (disk := disk_with_overlay(s, r)):
        return
    s.vm.stop()
    s.vm.name_all()
    top, *below = s.vm.chain(disk)
    if not below:
        return
    if r.random() < 0.5:
        s.say(f"  qemu-img commit {top.path}")
        status, said = s.vm.offline(disk, "qemu-img", "commit", "-q", "-d", top.path)
        if status != 0:
            raise Wrong("tools", f"qemu-img commit: {said}")
    s.say(f"  rm {top.path}")
    os.unlink(top.path)
    s.vm.name_image(disk, below[0])
    s.bytes[disk] = s.vm.read(disk)


@step(1)
def rename_image(s, r):
    s.vm.stop()
    s.vm.name_all()
    disk = r.choice(DISKS)
    top = s.vm.chain(disk)[0]
    if not top.is_device:
        moved = Image(f"{s.new_path(f'images/vm-{disk}.moved')}.{top.format}", top.format)
        os.rename(top.path, moved.path)
        s.vm.name_image(disk, moved)


@step(1)
def copy_disk(s, r):
    """The disk of the running VM moves to a new image, and the old one stays."""
    s.start(r)
    disk = r.choice(DISKS)
    copy = Image(s.new_path(f"images/vm-{disk}.copy") + ".qcow2", "qcow2")
    s.say(f"  virsh blockcopy vm {disk} {copy.path}")
    s.vm.host.virsh("blockcopy", "vm", disk, copy.path, "--format=qcow2", "--pivot", "--transient-job")
    s.vm.name_image(disk, copy)
