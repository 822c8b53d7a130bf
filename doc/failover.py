#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""vrms failovers --json | failover.py FILE.svg: draws the two fail-overs of failover.sh."""
import json
import sys
import xml.etree.ElementTree as ET

WIDTH, HEIGHT, LEFT, ZERO, RIGHT = 820, 300, 56, 130, 590
RUNS = "#cfe8c3"
PHASES = {"until the loss is noticed": "#0a5796", "fence": "#f0ab00", "start": "#7d3c98"}

stories = json.load(sys.stdin)["failovers"]
longest_ms = max(story["down_ms"] for story in stories)
svg = ET.Element("svg", {"xmlns": "http://www.w3.org/2000/svg", "viewBox": f"0 0 {WIDTH} {HEIGHT}",
                         "width": str(WIDTH), "font-family": "sans-serif", "font-size": "13"})


def x_of(ms):
    return ZERO + (RIGHT - ZERO) * ms / longest_ms


def box(left, right, y, height, colour):
    ET.SubElement(svg, "rect", x=f"{left:.1f}", y=str(y), width=f"{right - left:.1f}", height=str(height), fill=colour)


def text(x, y, words, style=""):
    ET.SubElement(svg, "text", x=f"{x:.1f}", y=str(y), style=style).text = words


box(0, WIDTH, 0, HEIGHT, "#fff")
text(ZERO - 4, 24, f"{stories[0]['host']} loses its power", "fill:#b1180b;font-weight:bold")
y = 52
for title, story in zip(("Corosync's default token", "the token tuned by vrmsd"), stories, strict=True):
    steps = {step["step"]: step["after_ms"] for step in story["steps"]}
    text(ZERO + 8, y, f"With {title}", "font-weight:bold")
    for vm in sorted(story["vms"], key=lambda vm: vm["name"]):
        y += 26
        box(LEFT, WIDTH - 16, y - 16, 22, RUNS)
        ends = [0, steps["noticed"], steps["fenced"], vm["down_ms"]]
        for begin, end, colour in zip(ends, ends[1:], PHASES.values()):
            box(x_of(begin), x_of(end), y - 16, 22, colour)
        text(16, y, vm["name"])
        text(LEFT + 6, y, f"on {vm['from']}")
        text(x_of(vm["down_ms"]) + 8, y, f"boots on {vm['to']} after {vm['down_ms'] / 1000:.1f} s")
    y += 36
box(ZERO - 1, ZERO + 1, 30, y - 50, "#b1180b")
for second in range(0, longest_ms // 1000 + 1, 2):
    box(x_of(second * 1000) - .5, x_of(second * 1000) + .5, y - 26, 6, "#555")
    text(x_of(second * 1000), y - 6, f"{second} s", "text-anchor:middle;fill:#555")
x = ZERO
for name, colour in PHASES.items():
    box(x, x + 12, y + 14, 12, colour)
    text(x + 18, y + 25, name)
    x += 50 + 6.5 * len(name)
text(ZERO, y + 54, "One run of doc/failover.sh: three lab nodes on one machine. Real fence devices take longer.", "fill:#555")
ET.indent(svg)
ET.ElementTree(svg).write(sys.argv[1], encoding="unicode")
