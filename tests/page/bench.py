# See tests/bench/page.sh.
# SPDX-License-Identifier: GPL-2.0-or-later
import json
import statistics
import sys

from browser import Browser
from scenes import WORK, scene

TIMED = """const timed = async work => {
    const began = performance.now();
    work();
    await new Promise(done => requestAnimationFrame(() => setTimeout(done)));
    return performance.now() - began;
};"""
MEASURES = [
    ("first paint, whole page", 1000, "timed(() => {}).then(() => performance.now())"),
    ("a host dies on paper", 100, "timed(() => find('.tile').click())"),
    ("longest frame, scrolling to the end", 100, """(async () => {
        let worst = 0;
        while (find('#more')) worst = Math.max(worst, await timed(() => scrollBy(0, 600)));
        return worst; })()"""),
    ("a new status, all rows shown", 1000, "timed(() => { page.status = structuredClone(page.status); draw(); })"),
]

browser = Browser(f"{WORK}/browser")
for hosts, vms in (3, 26), (40, 1000):
    url, rounds = scene(f"bench{hosts}", hosts, vms), []
    for number in range(5):
        browser.open(f"{url}?{number}")
        rounds.append([browser.value(TIMED + code) for _, _, code in MEASURES])
    for (what, limit, _), times in zip(MEASURES, zip(*rounds)):
        row = {"what": f"{hosts} hosts, {vms} VMs: {what}", "median_ms": round(statistics.median(times)), "limit_ms": limit}
        print(json.dumps(row) if "--json" in sys.argv else "{what:58} {median_ms:5} ms   limit {limit_ms} ms".format(**row))
browser.close()
