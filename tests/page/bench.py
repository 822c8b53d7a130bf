# See tests/bench/page.sh.
# SPDX-License-Identifier: GPL-2.0-or-later
import json
import sys
from statistics import median

from browser import Browser
from scenes import WORK, scene

PAINTED = "new Promise(done => requestAnimationFrame(() => setTimeout(() => done(performance.now() - began))))"
LINE = "{what:58} {median_ms:5} ms, processor {processor_ms:4} ms   limit {limit_ms} ms"


def busy_ms():
    """Processor time of the page's thread since the page was opened."""
    return next(1000 * row["value"] for row in browser.call("Performance.getMetrics")["metrics"] if row["name"] == "TaskDuration")


def timed(code):
    before = busy_ms()
    return browser.value(f"const began = performance.now(); {code}; {PAINTED}"), busy_ms() - before


def measure(url):
    browser.open(url)
    yield "first paint, whole page", 1000, browser.value(f"const began = 0; {PAINTED}"), busy_ms()
    yield "a host is chosen", 100, *timed("find('.tile').click()")
    timed("find('.tile').click()")
    yield "all VMs are listed", 1000, *timed("find('#more button').click()")
    frames = []
    while browser.value("scrollY + innerHeight < document.body.offsetHeight - 1"):
        frames.append(timed("scrollBy(0, 600)"))
    yield "longest frame, scrolling to the end", 100, *map(max, zip(*frames))
    yield "a new status, all rows shown", 1000, *timed("page.status = structuredClone(page.status); draw()")


browser = Browser(f"{WORK}/browser")
browser.call("Performance.enable", timeDomain="threadTicks")
for hosts, vms, ring in [(250, 1000, ["3"])] if "--many-hosts" in sys.argv else [(3, 26, []), (40, 1000, [])]:
    page = scene(f"bench{hosts}", hosts, vms, ring=ring)
    for rounds in zip(*(list(measure(f"{page}?{number}")) for number in range(5))):
        what, limit, times, busy = zip(*rounds)
        result = {"what": f"{hosts} hosts, {vms} VMs: {what[0]}", "median_ms": round(median(times)),
                  "processor_ms": round(median(busy)), "limit_ms": limit[0]}
        print(json.dumps(result) if "--json" in sys.argv else LINE.format(**result))
browser.close()
