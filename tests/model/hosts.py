# SPDX-License-Identifier: GPL-2.0-or-later
"""Two hosts with a libvirtd each, which share a folder and two block devices. host.sh sets a host up."""
import fcntl
import os
import re
import select
import shlex
import subprocess
import tempfile
import time
from pathlib import Path

DISKS = ("vda", "vdb")
PATIENCE_S = 180
BLKFLSBUF, LOOP_SET_CAPACITY = 0x1261, 0x4C07  # from linux/fs.h and linux/loop.h


class Wrong(Exception):
    """A fact does not hold. main.py lists the facts."""

    def __init__(self, fact, text):
        super().__init__(f"{fact}: {text}")
        self.fact = fact


def wait_until(what, is_true):
    end = time.monotonic() + PATIENCE_S
    while not is_true():
        if time.monotonic() > end:
            raise Wrong("ends", f"not within {PATIENCE_S} s: {what}")
        time.sleep(0.01)


def tool(*argv):
    """Runs a program that has to succeed, outside the hosts."""
    done = subprocess.run(argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        raise Wrong("tools", f"{shlex.join(argv)}: {done.stdout}")
    return done.stdout.strip()


def first_child(pid):
    children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    return int(children[0]) if children else None


class Command:
    """A program that runs on a host. Its output goes to a file, because a daemon that it starts would hold a pipe."""

    def __init__(self, host, argv, env):
        self.host, self.argv, self.output = host, argv, tempfile.TemporaryFile("w+", errors="replace")
        self.process = subprocess.Popen(
            ["nsenter", f"--target={host.pid}", "--mount", "--uts", "--pid", "--ipc", *argv], env={**host.env, **env},
            stdin=subprocess.DEVNULL, stdout=self.output, stderr=self.output)

    def has_ended(self):
        return self.process.poll() is not None

    def finish(self, meanwhile=None):
        """Returns the exit status and the output."""
        def has_ended():
            if meanwhile:
                meanwhile()
            return self.has_ended()

        wait_until(f"{shlex.join(self.argv)} ends", has_ended)
        self.host.drop_caches()
        with self.output:
            self.output.seek(0)
            return self.process.returncode, self.output.read().strip()


class Host:
    def __init__(self, folder, name, port):
        self.name, self.folder = name, Path(folder, name)
        self.uri = f"qemu+unix:///system?socket={self.folder}/libvirt/libvirt-sock"
        self.env = {}
        self.loops = [self.attach(f"{folder}/slot-{disk}") for disk in DISKS]
        with open(f"{folder}/{name}.log", "w") as log:
            self.unshare = subprocess.Popen(
                ["unshare", "--mount", "--uts", "--pid", "--ipc", "--fork", "--mount-proc", "--kill-child", "bash",
                 Path(__file__).with_name("host.sh"), folder, name, str(port), *(loop.name for loop in self.loops)],
                stdout=log, stderr=log)

    @staticmethod
    def attach(path):
        """The kernel frees a detached loop device when its last user has closed it, however the test ends."""
        loop = open(tool("losetup", "--find", "--show", path), "rb", buffering=0)
        tool("losetup", "--detach", loop.name)
        return loop

    def connect(self):
        def answers():
            if self.unshare.poll() is not None:
                raise Wrong("tools", f"{self.name} does not boot: {self.folder.with_suffix('.log').read_text()}")
            return (self.folder / "libvirt/libvirt-sock").exists()

        wait_until(f"libvirtd answers on {self.name}", answers)
        self.pid = first_child(self.unshare.pid)
        # One virsh takes all commands, because its start costs more than most of them.
        self.shell = subprocess.Popen(["virsh", "-q", "-c", self.uri], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                      stderr=subprocess.STDOUT, bufsize=0)

    def try_virsh(self, *argv):
        """Returns whether the command has succeeded, and its output."""
        # virsh echoes the line, in which the quotes keep the two marks from matching.
        self.shell.stdin.write(f"echo '<'begin; {shlex.join(argv)}; echo '<'end\n".encode())
        said = b""
        while b"<end" not in said:
            more = select.select([self.shell.stdout], [], [], PATIENCE_S)[0] and self.shell.stdout.read(1 << 16)
            if not more:
                raise Wrong("ends", f"virsh {shlex.join(argv)} does not answer: {said.decode()}")
            said += more
        said = said.partition(b"<begin")[2].partition(b"<end")[0].decode().strip()
        return "error: " not in said, said

    def virsh(self, *argv):
        has_succeeded, said = self.try_virsh(*argv)
        if not has_succeeded:
            raise Wrong("tools", f"virsh {shlex.join(argv)}: {said}")
        return said

    def runs(self, domain):
        return domain in self.virsh("list", "--name").split()

    def remove_domains(self):
        for domain in self.virsh("list", "--name").split():
            self.virsh("destroy", domain)
        for domain in self.virsh("list", "--all", "--name").split():
            self.virsh("undefine", domain, "--snapshots-metadata", "--checkpoints-metadata")

    def start(self, *argv, env={}):
        return Command(self, argv, env)

    def run(self, *argv, env={}):
        return self.start(*argv, env=env).finish()

    def tool(self, *argv):
        status, said = self.run(*argv)
        if status != 0:
            raise Wrong("tools", f"{shlex.join(argv)}: {said}")

    def processes(self):
        """Returns the name of each living process, by its id on this host."""
        names = {}
        for path in Path(f"/proc/{self.pid}/root/proc").glob("[0-9]*/stat"):
            try:
                name, _, rest = path.read_text().partition("(")[2].rpartition(") ")
            except OSError:
                continue
            if not rest.startswith("Z"):
                names[path.parent.name] = name
        return names

    def qemu_complaints(self):
        """Returns the last lines of each QEMU that has crashed."""
        logs = Path(f"/proc/{self.pid}/root/var/log/libvirt/qemu").glob("*.log")
        return [line for log in logs for end in re.findall(r"(?:.*\n){3}.*reason=crashed", log.read_text())
                for line in end.splitlines()]

    def wait_until_quiet(self):
        """The children of a killed command take a moment to end, and the guard of a backup cleans up first."""
        wait_until("the command's children end", lambda: not any(
            name.startswith(("vrms-", "qemu-nbd", "qemu-img")) for name in self.processes().values()))
        self.drop_caches()

    def end_servers(self):
        """A server of a restore point waits for its first client, which a command that broke off never sends."""
        if servers := [pid for pid, name in self.processes().items() if name == "nbdkit"]:
            self.run("kill", *servers)
            wait_until("nbdkit ends", lambda: "nbdkit" not in self.processes().values())

    def drop_caches(self):
        """The kernel would do this at the last close of a device, but this process keeps the devices open."""
        for loop in self.loops:
            fcntl.ioctl(loop, BLKFLSBUF)

    def map_volumes(self, images):
        for image in images:
            if image.is_volume and not os.path.exists(f"{self.folder}{image.path}"):
                os.link(f"{self.folder}/dev/slot-{image.path[-3:]}", f"{self.folder}{image.path}")

    def unmap_volumes(self):
        for path in self.folder.glob("dev/san/*"):
            path.unlink()


class Site:
    def __init__(self, folder, port):
        self.folder = folder
        os.mkdir(folder)
        for disk in DISKS:
            Path(self.slot(disk)).write_bytes(bytes(4096))
        self.hosts = [Host(folder, "n1", port), Host(folder, "n2", port + 10)]
        for host in self.hosts:
            host.connect()

    def other(self, host):
        return self.hosts[host is self.hosts[0]]

    def slot(self, disk):
        """Returns the file behind the block device that this disk may use, as a plain device or as a volume."""
        return f"{self.folder}/slot-{disk}"

    def clear_slot(self, disk, size):
        os.truncate(self.slot(disk), 0)
        os.truncate(self.slot(disk), size)
        for host in self.hosts:
            host.drop_caches()
            fcntl.ioctl(host.loops[DISKS.index(disk)], LOOP_SET_CAPACITY)

    def clear_hosts(self):
        """Removes all that the hosts themselves know of a VM."""
        for host in self.hosts:
            host.remove_domains()
            host.unmap_volumes()
            host.end_servers()
            host.tool("sh", "-c", "rm -rf /run/vrms* /var/lib/vrms/* /var/log/libvirt/qemu/*")
