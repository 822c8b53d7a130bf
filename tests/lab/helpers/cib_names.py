#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""cib_names.py FILE - prints the names of VRMS in a CIB.

These are the names of attributes, and the ids of the outermost elements.  The ids within those follow from them.
"""
import sys
from xml.etree import ElementTree


def walk(element, is_inside):
    name = element.get("name", "") if element.tag == "nvpair" else "" if is_inside else element.get("id", "")
    is_ours = name.startswith(("vrms-", "vrms_", "#health-vrms-"))
    if is_ours:
        print(name)
    for child in element:
        walk(child, is_inside or is_ours)


walk(ElementTree.parse(sys.argv[1]).getroot(), False)
