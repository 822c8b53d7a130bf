#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""usage: copy_vms.py SAN NAME...

Copies the disk and the definition of the VM "pattern" for each name, and prints the resources.  See large-site-lib.sh.
"""
import os
import shutil
import sys
import uuid
import xml.etree.ElementTree as ET
from pathlib import Path

san = Path(sys.argv[1])
resources = ET.Element("resources")
for name in sys.argv[2:]:
    domain = ET.fromstring((san / "pattern.xml").read_text().replace("pattern", name))
    domain.find("uuid").text = str(uuid.uuid4())
    domain.find(".//mac").set("address", "52:54:" + os.urandom(4).hex(":"))
    ET.SubElement(domain.find("os"), "loader", readonly="yes", type="rom").text = "/srv/idle.rom"
    # By default QEMU reserves 1 GiB for translated code.
    domain.find("features").append(ET.fromstring("<tcg><tb-cache unit='MiB'>1</tb-cache></tcg>"))
    ET.ElementTree(domain).write(san / f"{name}.xml")
    shutil.copy(san / "disk/pattern.qcow2", san / f"disk/{name}.qcow2")

    resource = ET.fromstring((san / "pattern.resource").read_text().replace("pattern", name))
    for op in resource.iter("op"):
        op[:] = [pairs for pairs in op if b"vrms_definition" not in ET.tostring(pairs)]
    resources.append(resource)
ET.dump(resources)
