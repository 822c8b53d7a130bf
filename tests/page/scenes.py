# Pages that "vrms status --html" writes of invented clusters.  Runs behind tests/page/apart.sh.
# SPDX-License-Identifier: GPL-2.0-or-later
import contextlib
import json
import re
import subprocess
import time
from pathlib import Path

WORK = Path("/run/work")
NOW_S = int(time.time())


def loss(host, hours_ago, token_ms, steps, started):
    return {"host": host, "witness": "n1", "ring": [1, hours_ago], "members": 1, "quorate": True, "token_ms": token_ms,
            "at_ms": 1000 * (NOW_S - 3600 * hours_ago), "had": dict.fromkeys(started, True),
            "steps": {step: {"after_ms": ms} for step, ms in steps.items()},
            "started": {vm: {"vm": vm, "after_ms": ms} for vm, ms in started.items()}}


def write_backups(names, late):
    rows = [{"vm": name, "has_policy": True, "points": 14, "last_s": NOW_S - 3600 * (31 if name in late else 2 + at % 17),
             "next_s": NOW_S + 3600 * (5 + at), "alarms": ["too-old"] * (name in late)} for at, name in enumerate(names)]
    for row in rows:
        if row["vm"] == "new":
            row.update(points=0, last_s=None, next_s=NOW_S, alarms=["no-backup"])
    rows[0].update(test_s=NOW_S - 2 * 86400, test_good=True, test_text="booted in 9 s")
    (WORK / "backups.json").write_text(json.dumps(rows))


def invent(hosts, vms, edits=(), renamed=None, findings=(), late=(), told_first=None, ring=()):
    """Writes the files of a cluster into WORK.
    edits: (pattern, replacement) for the CIB.  findings: of the doctor; None: it has not run.
    told_first: members for the answer of the first host.  ring: further arguments of cluster.py."""
    subprocess.run([Path(__file__).parent / "../fakes/cluster.py", str(hosts), str(vms), WORK, *ring], check=True)
    cib, text = (WORK / "cib.xml").read_text(), (WORK / "answers.json").read_text()
    for pattern, replacement in edits:
        cib = re.sub(pattern, replacement, cib)
    for old, new in (renamed or {}).items():
        text = text.replace(json.dumps(old), json.dumps(new))
    answers = json.loads(text)
    told = [body["answer"] for body in answers["gathered"]["hosts"].values()]
    told[0]["losses"] = [loss("n3", 400, 500, {"asked": 630, "verdict": 650, "fenced": 900}, {"web3": 2900}),
                         loss("n2", 30, 300, {"fenced": 170}, {"web5": 1100, "web8": 1340})]
    told[0]["vm_failures"] = [{"at_ms": 1000 * (NOW_S - 3000000), "vm": "web7", "host": "n1", "to": "n1",
                               "text": "its kernel panicked", "down_ms": 500}]
    told[0].update(told_first or {})
    away = {absence["host"] for absence in told[0].get("absences", [])}
    for host in away:
        del answers["gathered"]["hosts"][host]
    answers["status"]["beats"] = {"open": True, "slots": [{"name": f"n{host}", "state": "silent" if f"n{host}" in away else "fresh"}
                                                          for host in range(1, hosts + 1)]}
    (WORK / "cib.xml").write_text(cib)
    (WORK / "answers.json").write_text(json.dumps(answers))
    (WORK / "vm1.xml").write_text("<domain type='kvm'><name>web1</name><memory>1024</memory><devices><disk type='file'>"
                                  f"<source file='{WORK}/web1.qcow2'/><target dev='vda'/></disk></devices></domain>")
    (WORK / "web1.qcow2").touch()
    write_backups([domain for answer in told for domain in answer["domains"]], late)
    Path("/run/vrms/doctor.json").write_text("" if findings is None else json.dumps(
        {"mono_ms": int(1000 * time.monotonic()), "mark": ["7"] + [True] * hosts, "findings": findings}))


@contextlib.contextmanager
def vrmsd():
    with subprocess.Popen(["tests/fakes/vrmsd_stand_in", WORK / "cib.xml", WORK / "answers.json"], stdout=subprocess.PIPE) as daemon:
        daemon.stdout.read()
        try:
            yield
        finally:
            daemon.terminate()


def scene(name, hosts, vms, **details):
    """Returns the address of the page of an invented cluster."""
    invent(hosts, vms, **details)
    with vrmsd():
        subprocess.run(["vrms", "status", "--html", WORK / f"{name}.html"], check=True)
    return f"file://{WORK}/{name}.html"
