# Draws the README's picture of the page into the file that the argument names.  See picture.sh.
# SPDX-License-Identifier: GPL-2.0-or-later
import base64
import json
import re
import subprocess
import sys
from pathlib import Path

from browser import Browser, same
from scenes import WORK, invent, vrmsd

WIDTH = 1100
# These are the values that vrms setup gives a cluster.
LIMITS = {"load-threshold": "10000%", "shutdown-escalation": "24h", "cluster-ipc-limit": "100000"}
# Each VM has a name, GiB of memory, processors, and a load in thousandths of a processor.
VMS = [("db1", 32, 8, 3700), ("db2", 32, 8, 2100), ("git", 16, 4, 900), ("mail", 8, 4, 1150),
       ("web1", 4, 2, 760), ("web2", 4, 2, 820), ("wiki", 4, 2, 140)]


def write_cluster():
    names = ["web1", "-数据 库", *(f"web{number}" for number in range(3, len(VMS) + 1))]
    memory_gib = {r"n\d": 64} | {f"vm{number}": vm[1] for number, vm in enumerate(VMS, 1)}
    limits = "".join(f'<nvpair id="{name}" name="{name}" value="{value}"/>' for name, value in LIMITS.items())
    invent(3, len(VMS), renamed={old: vm[0] for old, vm in zip(names, VMS)},
           edits=[(f'("{owner}-hv_memory" name="hv_memory" value=)"\\d+', f'\\1"{1024 * gib}')
                  for owner, gib in memory_gib.items()] + [("(<cluster_property_set [^>]*>)", f"\\1{limits}")])
    answers = json.loads((WORK / "answers.json").read_text())
    for at, (name, gib, cpus, load) in enumerate(VMS):
        answer = answers["gathered"]["hosts"][f"n{at % 3 + 1}"]["answer"]
        answer["processors"] = 16
        answer["domains"][name].update(memory_bytes=gib << 30, cpus=cpus)
        answer["load"][name].update(now=load, used_ms=3600 * load)
        (WORK / f"vm{at + 1}.xml").write_text(
            f"<domain type='kvm'><name>{name}</name><memory>{gib << 20}</memory><vcpu>{cpus}</vcpu></domain>")
    (WORK / "answers.json").write_text(json.dumps(answers))
    subprocess.run(["vrms", "plan", "--state", WORK / "cib.xml", "--write", WORK / "planned.xml"],
                   check=True, stdout=subprocess.DEVNULL)
    # The doctor's stored run belongs to epoch 7.
    (WORK / "cib.xml").write_text(re.sub(r' epoch="\d+"', ' epoch="7"', (WORK / "planned.xml").read_text()))


def take_picture():
    browser.resize(WIDTH, 2000)
    browser.open("http://127.0.0.1:9090/cockpit/@localhost/vrms/index.html")
    browser.sees("#verdict.ok")
    browser.sees("tr.vm button", "Migrate")
    same(browser.texts(".marked.warning, .marked.error, .tasks li"), [])
    height = browser.value("find('#vms').parentNode.getBoundingClientRect().bottom + 10")
    clip = {"x": 0, "y": 0, "width": WIDTH, "height": height, "scale": 1}
    return browser.call("Page.captureScreenshot", clip=clip)["data"]


browser = Browser(f"{WORK}/browser")
try:
    write_cluster()
    with vrmsd():
        Path(sys.argv[1]).write_bytes(base64.b64decode(take_picture()))
finally:
    browser.close()
