# SPDX-License-Identifier: GPL-2.0-or-later
"""The VM as libvirt or the agent runs it, and as its guest and its admin use it."""
import json
import os
import xml.etree.ElementTree as ET
from collections import namedtuple
from pathlib import Path

from hosts import DISKS, Wrong, tool, wait_until

AGENT = os.environ["VRMS_LAB_STAGE"] + "/usr/lib/ocf/resource.d/vrms/VirtualMachine"
DOMAIN = """<domain type='qemu'><name>vm</name><uuid>77000000-0000-4000-9000-0000000000a1</uuid>
<memory unit='MiB'>16</memory><os><type arch='x86_64' machine='pc'>hvm</type></os><devices>
<emulator>/usr/bin/qemu-system-x86_64</emulator><controller type='usb' model='none'/><memballoon model='none'/>
</devices></domain>"""


class Image(namedtuple("Image", "path format")):
    @property
    def is_device(self):
        return self.path.startswith("/dev/")

    @property
    def is_volume(self):
        return self.path.startswith("/dev/san/")


def chain_of(disk):
    """Returns the images that a <disk> names, the top one first."""
    chain, kind = [], disk.find("driver").get("type")
    while disk is not None and (source := disk.find("source")) is not None:
        chain.append(Image(source.get("file") or source.get("dev"), kind or disk.find("format").get("type")))
        disk, kind = disk.find("backingStore"), None
    return chain


def chains_of(domain):
    return {disk.find("target").get("dev"): chain_of(disk) for disk in domain.findall("devices/disk")}


def set_disk(domain, target, image):
    devices = domain.find("devices")
    for old in devices.findall(f"disk/target[@dev='{target}']/.."):
        devices.remove(old)
    disk = ET.SubElement(devices, "disk", type="block" if image.is_device else "file", device="disk")
    # A raw image may come back as a file, whose size need not suit O_DIRECT.
    ET.SubElement(disk, "driver", name="qemu", type=image.format, discard="unmap",
                  cache="none" if image.is_device and image.format != "raw" else "writeback")
    ET.SubElement(disk, "source", {"dev" if image.is_device else "file": image.path})
    ET.SubElement(disk, "target", dev=target, bus="virtio")


def guest_io(host, domain, disk, commands):
    """The guest sends these commands of qemu-io to its disk, and then flushes it."""
    device = f"/machine/peripheral/virtio-disk{DISKS.index(disk)}/virtio-backend"
    for command in [*commands, "flush"]:
        host.virsh("qemu-monitor-command", domain, "--hmp", f'qemu-io -d {device} "{command}"')


class Vm:
    def __init__(self, site, folder, cib, say):
        self.site, self.folder, self.say = site, folder, say
        self.cib = cib  # None for a VM that only libvirt knows
        self.host = site.hosts[0]  # where it runs, or has run last
        self.is_running = False
        self.unnamed = {}  # images on which the guest has run, and which the resource's file does not name yet

    # ---- The definition

    def create(self, images, parameters):
        domain, path = ET.fromstring(DOMAIN), f"{self.folder}/images/vm.xml"
        for disk, image in images.items():
            set_disk(domain, disk, image)
        if self.cib:
            self.cib.add_resource({"config": path, "force_stop": "true", **parameters})
        self.define(domain)

    def define(self, domain):
        path = self.cib.pairs("instance_attributes")["config"] if self.cib else f"{self.folder}/definition"
        ET.ElementTree(domain).write(path)
        if not self.cib:
            self.host.virsh("define", path)

    def definition(self):
        if self.cib:
            return ET.parse(self.cib.pairs("instance_attributes")["config"]).getroot()
        return ET.fromstring(self.host.virsh("dumpxml", "--inactive", "vm"))

    def chains(self):
        return chains_of(ET.fromstring(self.host.virsh("dumpxml", "vm")) if self.is_running else self.definition())

    def chain(self, disk):
        """Returns all images of a disk. A definition may leave those below the top one to the images' headers."""
        chain = self.chains()[disk]
        while not self.is_running and chain[-1].format == "qcow2" and (below := self.backing_of(chain[-1])):
            chain.append(below)
        return chain

    def name_image(self, disk, image):
        self.say(f"  the definition is edited: {disk} is {image.path}")
        domain = self.definition()
        set_disk(domain, disk, image)
        self.define(domain)
        self.unnamed.pop(disk, None)

    def name_all(self):
        for disk, image in list(self.unnamed.items()):
            self.name_image(disk, image)

    # ---- The disks

    def file_of(self, image):
        return self.site.slot(image.path[-3:]) if image.is_device else image.path

    def backing_of(self, image):
        """Source: QEMU, docs/interop/qcow2.txt. The format of the backing file is in the extension 0xe2792aca."""
        if not os.path.exists(self.file_of(image)):  # A forgotten definition may name an image that is gone.
            return None
        with open(self.file_of(image), "rb") as file:
            header = file.read(4096)
        offset, size = int.from_bytes(header[8:16], "big"), int.from_bytes(header[16:20], "big")
        if offset == 0:
            return None
        is_raw = b"\xe2\x79\x2a\xca\0\0\0\3raw" in header
        return Image(header[offset:offset + size].decode(), "raw" if is_raw else "qcow2")

    def read_images(self, chain):
        if chain[0].format == "raw":
            return Path(self.file_of(chain[0])).read_bytes()
        options = None
        for image in reversed(chain):
            below = {"backing": options} if image.format == "qcow2" else {}
            options = {"driver": image.format, "file": {"driver": "file", "filename": self.file_of(image)}, **below}
        tool("qemu-img", "convert", "-U", "-O", "raw", "json:" + json.dumps(options), f"{self.folder}/read")
        return Path(self.folder, "read").read_bytes()

    def read_by_headers(self, host, image):
        """Reads an image whose backing file may be a server that only this host sees."""
        host.tool("qemu-img", "convert", "-U", "-f", image.format, "-O", "raw", image.path, f"{self.folder}/read")
        return Path(self.folder, "read").read_bytes()

    def read(self, disk):
        """Returns what the guest reads."""
        if self.is_running:
            guest_io(self.host, "vm", disk, [])
        return self.read_images(self.chain(disk))

    def read_all(self):
        return {disk: self.read(disk) for disk in self.chains()}

    def offline(self, disk, *argv):
        """The admin runs a program on a disk of the stopped VM. Returns its exit status and its output."""
        self.host.map_volumes(self.chain(disk))
        result = self.host.run(*argv)
        self.host.unmap_volumes()
        return result

    def io(self, disk, commands):
        self.say(f"  {disk}: " + "; ".join(commands))
        if self.is_running:
            return guest_io(self.host, "vm", disk, commands)
        self.name_all()
        top = self.chain(disk)[0]
        status, said = self.offline(disk, "qemu-io", "-d", "unmap", "-f", top.format,
                                    *(word for command in commands for word in ("-c", command)), top.path)
        if status != 0:
            raise Wrong("tools", f"qemu-io: {said}")

    # ---- Starting and stopping

    def agent(self, host, action, **more):
        values = {"hypervisor": "qemu:///system", "CRM_meta_timeout": "120000", "CRM_meta_on_node": host.name,
                  "CRM_meta_interval": "10000" if action == "monitor" else "0", "autoset_utilization_cpu": "false",
                  "autoset_utilization_hv_memory": "false", "autoset_utilization_host_memory": "false",
                  **self.cib.pairs("instance_attributes"), **more}
        values.update({"CRM_meta_" + name.replace("-", "_"): value
                       for name, value in self.cib.pairs("meta_attributes").items()})
        status, said = host.run(AGENT, action, env={"OCF_ROOT": "/usr/lib/ocf", "OCF_RESOURCE_INSTANCE": "vm",
                                                    **{f"OCF_RESKEY_{name}": values[name] for name in values}})
        return status == 0, said

    def must(self, host, action, **more):
        has_succeeded, said = self.agent(host, action, **more)
        if not has_succeeded:
            raise Wrong("tools", f"the agent's {action} fails on {host.name}: {said}")

    def note_running(self, host):
        self.host.drop_caches()
        self.host, self.is_running = host or self.host, host is not None
        if self.cib:
            self.cib.record(host)

    def try_start(self, host):
        """Returns why the VM has not started."""
        has_started, said = self.agent(host, "start") if self.cib else host.try_virsh("start", "vm")
        self.say(f"  start on {host.name}" + ("" if has_started else f" fails: {said}"))
        if has_started:
            self.note_running(host)
        elif self.cib:
            self.must(host, "stop")
        return said

    def stop(self):
        if not self.is_running:
            return
        self.say("  stop")
        if self.cib:
            self.must(self.host, "stop")
        else:
            self.host.virsh("destroy", "vm", "--graceful")
        self.note_running(None)

    def kill(self):
        self.say("  QEMU is killed")
        self.host.tool("kill", "-KILL", (self.host.folder / "libvirt/qemu/vm.pid").read_text().strip())
        wait_until("libvirt notices the end of QEMU", lambda: not self.host.runs("vm"))
        if self.cib:
            self.must(self.host, "stop")
        self.note_running(None)

    def migrate(self):
        """The running resource moves to the other host."""
        source, target = self.host, self.site.other(self.host)
        self.say(f"  live migration to {target.name}")
        values = {"CRM_meta_migrate_source": source.name, "CRM_meta_migrate_target": target.name,
                  "remoteuri": target.uri, "migrate_options": "--unsafe"}
        for chain in self.chains().values():
            target.map_volumes(chain)
        self.must(source, "migrate_to", **values)
        self.must(target, "migrate_from", **values)
        self.must(source, "stop")
        self.note_running(target)
