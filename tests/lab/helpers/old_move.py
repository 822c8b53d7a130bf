#!/usr/bin/python3
"""old_move.py DEFINITION TARGET OVERLAY [NAME=VALUE]... - gives a definition the move of release 0.4.

It creates the overlay above the disk's image, and rewrites the definition as that release did.
The pairs are further attributes of the record.

SPDX-License-Identifier: GPL-2.0-or-later
"""
import subprocess
import sys
from pathlib import Path
from xml.dom import minidom

path, target, overlay, *pairs = sys.argv[1:]
document = minidom.parse(path)


def find(parent, name):
    return next((child for child in parent.childNodes if child.nodeName == name), None)


def add(parent, name, attributes):
    element = parent.appendChild(document.createElement(name))
    for key, value in attributes.items():
        element.setAttribute(key, value)
    return element


root = document.documentElement
disk = next(at for at in root.getElementsByTagName("disk")
            if find(at, "target") and find(at, "target").getAttribute("dev") == target)
driver, source = find(disk, "driver"), find(disk, "source")
old, old_format = source.getAttribute("file") or source.getAttribute("dev"), driver.getAttribute("type")
subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", "-b", old, "-F", old_format, overlay], check=True)

backing = add(disk, "backingStore", {"type": disk.getAttribute("type")})
add(backing, "format", {"type": old_format})
backing.appendChild(source)
add(disk, "source", {"file": overlay})
disk.setAttribute("type", "file")
driver.setAttribute("type", "qcow2")

record = {"xmlns:vrms-move": "urn:vrms:move-disk", "disk": target, "from": old, "to": overlay, "phase": "pull"}
record.update({name: driver.getAttribute(name) for name in ("cache", "discard") if driver.hasAttribute(name)})
record.update(pair.split("=", 1) for pair in pairs)
add(find(root, "metadata") or add(root, "metadata", {}), "vrms-move:move", record)
Path(path).write_text(root.toxml(), "utf-8")
