#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""tests/bench/failover.sh --json | doc/failover.py: writes the figures of a run into the documentation.

Each table of the run replaces its predecessor: that of three hosts in figures.md, and any other in
internals/figures.md.  A run of three hosts also gives the headline figures of the README and failover.svg.
"make figures" runs both commands.
"""
import json
import re
import sys
import xml.etree.ElementTree as ET
from pathlib import Path
from typing import Any

DOC = Path(__file__).resolve().parent
WIDTH, HEIGHT, LEFT, ZERO, RIGHT = 820, 300, 76, 150, 600
RUNS, CUT, GREY = "#cfe8c3", "#b1180b", "#555"
PHASES = {"until the loss is noticed": "#0a5796", "fence": "#f0ab00", "start": "#7d3c98"}


def replace_block(path: Path, name: str, text: str) -> None:
    """Replaces the lines between the comments that begin and end the block of this name."""
    begin, end = f"<!-- make figures: {name} -->\n", "<!-- end -->\n"
    page, count = re.subn(f"{begin}.*?{end}", lambda _: f"{begin}{text}\n{end}", path.read_text(), flags=re.DOTALL)
    if count != 1:
        sys.exit(f"{path} has no place for the figures of {name}.")
    path.write_text(page)


def add_box(svg: ET.Element, left: float, right: float, y: int, height: int, colour: str) -> None:
    ET.SubElement(svg, "rect", x=f"{left:.1f}", y=str(y), width=f"{right - left:.1f}", height=str(height), fill=colour)


def add_text(svg: ET.Element, x: float, y: int, words: str, style: str = "") -> None:
    ET.SubElement(svg, "text", x=f"{x:.1f}", y=str(y), style=style).text = words


def draw(default_ms: dict[str, int], vrms_ms: dict[str, int]) -> ET.ElementTree:
    svg = ET.Element("svg", {"xmlns": "http://www.w3.org/2000/svg", "viewBox": f"0 0 {WIDTH} {HEIGHT}",
                             "width": str(WIDTH), "font-family": "sans-serif", "font-size": "13"})

    def x_of(ms: int) -> float:
        return ZERO + (RIGHT - ZERO) * ms / default_ms["running"]

    add_box(svg, 0, WIDTH, 0, HEIGHT, "#fff")
    add_text(svg, ZERO - 4, 24, "A host with six VMs loses its power", f"fill:{CUT};font-weight:bold")
    y = 52
    for title, times in ("Corosync's default token", default_ms), ("the token that vrmsd chose", vrms_ms):
        add_text(svg, ZERO + 8, y, f"With {title}", "font-weight:bold")
        for name, started_ms in ("first VM", times["first_started"]), ("last VM", times["last_started"]):
            y += 26
            add_box(svg, LEFT, WIDTH - 16, y - 16, 22, RUNS)
            ends = [0, times["membership"], times["fenced"], started_ms]
            for begin, end, colour in zip(ends, ends[1:], PHASES.values()):
                add_box(svg, x_of(begin), x_of(end), y - 16, 22, colour)
            add_text(svg, 16, y, name)
            add_text(svg, LEFT + 6, y, "runs")
            add_text(svg, x_of(started_ms) + 8, y, f"boots again after {started_ms / 1000:.1f} s")
        y += 36
    add_box(svg, ZERO - 1, ZERO + 1, 30, y - 50, CUT)
    for second in range(0, default_ms["running"] // 1000 + 1, 2):
        add_box(svg, x_of(second * 1000) - .5, x_of(second * 1000) + .5, y - 26, 6, GREY)
        add_text(svg, x_of(second * 1000), y - 6, f"{second} s", f"text-anchor:middle;fill:{GREY}")
    x: float = ZERO
    for name, colour in PHASES.items():
        add_box(svg, x, x + 12, y + 14, 12, colour)
        add_text(svg, x + 18, y + 25, name)
        x += 50 + 6.5 * len(name)
    add_text(svg, ZERO, y + 54, "Three lab hosts on one machine (doc/figures.md). Real fence devices take longer.",
             f"fill:{GREY}")
    ET.indent(svg)
    return ET.ElementTree(svg)


def write_headline(cluster: dict[str, Any]) -> None:
    default_ms, vrms_ms = (cluster["sides"][name]["median_ms"] for name in ("default", "vrms"))
    text = (f"**The six VMs of a dead host boot elsewhere after {vrms_ms['running'] / 1000:.1f} s "
            f"instead of {default_ms['running'] / 1000:.1f} s** with Corosync's default token,\n"
            "[measured](doc/figures.md#fail-over-after-a-power-cut) in a lab of three hosts.")
    replace_block(DOC.parent / "README.md", "3 hosts", text)
    draw(default_ms, vrms_ms).write(DOC / "failover.svg", encoding="unicode")


def main() -> None:
    clusters = json.load(sys.stdin)["clusters"]
    for cluster in clusters:
        print(cluster["table"], end="\n\n")
    if any("default" not in cluster["sides"] for cluster in clusters):
        sys.exit("The documentation needs a run without --token, in which vrmsd has chosen the token.")
    for cluster in clusters:
        page = "figures.md" if cluster["hosts"] == 3 else "internals/figures.md"
        table = cluster["table"].partition(" The goal is ")[0]  # The manual states no goals.
        replace_block(DOC / page, f"{cluster['hosts']} hosts", f"\n{table}\n")
        if cluster["hosts"] == 3:
            write_headline(cluster)


if __name__ == "__main__":
    main()
