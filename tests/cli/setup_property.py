# SPDX-License-Identifier: GPL-2.0-or-later
"""The generator and the checks of setup_property.sh.

Each seed gives one cluster.  Pacemaker's scheduler and a small model of its fencer are the judges.

VRMS_SETUP_CLUSTERS is the number of clusters, and VRMS_SETUP_SEED the first seed.
"""
import collections
import json
import os
import random
import re
import subprocess
import sys
import tempfile
import xml.etree.ElementTree as ET

CLUSTERS = int(os.environ.get("VRMS_SETUP_CLUSTERS", "14"))
FIRST_SEED = int(os.environ.get("VRMS_SETUP_SEED", "1"))
VERDICT = "fence_vrms_verdict"
seen = collections.Counter()


def run(*argv):
    done = subprocess.run(argv, capture_output=True, text=True, stdin=subprocess.DEVNULL)
    assert done.returncode == 0, f"{argv}: {done.stdout}{done.stderr}"
    return done.stdout


def add(parent, tag, **attributes):
    return ET.SubElement(parent, tag, {name.rstrip("_").replace("_", "-"): str(value)
                                       for name, value in attributes.items()})


def add_set(parent, tag, name, values):
    element = add(parent, tag, id=name)
    for key, value in values.items():
        add(element, "nvpair", id=f"{name}-{key}", name=key, value=value)
    return element


def value_of(element, name):
    pair = element.find(f".//nvpair[@name='{name}']")
    return None if pair is None else pair.get("value")


def text_of(element):
    return ET.canonicalize(ET.tostring(element), strip_text=True)


class Cluster:
    def __init__(self, seed, folder):
        self.random = random.Random(seed)
        self.folder, self.path = folder, folder + "/cib.xml"
        self.hosts = [f"kvm{n + 1}" for n in range(self.random.choice([2, 3, 3, 4]))]
        self.is_old = self.chance(0.1)
        self.cib = ET.Element("cib", {
            "validate-with": "pacemaker-1.2" if self.is_old else "pacemaker-3.7", "crm_feature_set": "3.10.0",
            "epoch": "1", "num_updates": "0", "admin_epoch": "0", "have-quorum": "1", "dc-uuid": "1"})
        configuration = add(self.cib, "configuration")
        add_set(add(configuration, "crm_config"), "cluster_property_set", "cib-bootstrap-options", self.some({
            "no-quorum-policy": ["stop", "stop", "freeze"], "stonith-timeout": ["30s", "90s"],
            "stonith-action": ["reboot", "off"]}))
        nodes = add(configuration, "nodes")
        for n, host in enumerate(self.hosts):
            add(nodes, "node", id=n + 1, uname=host)
        self.resources, self.constraints = add(configuration, "resources"), add(configuration, "constraints")
        self.add_fencing(configuration)
        self.add_vms()
        self.add_defaults(configuration)
        add(self.cib, "status")

    def chance(self, share):
        return self.random.random() < share

    def some(self, choices):
        return {name: self.random.choice(values) for name, values in choices.items() if self.chance(0.4)}

    def add_device(self, name, agent, params):
        if self.chance(0.2):
            add(self.resources, "template", id=name + "-kind", class_="stonith", type=agent)
            device = add(self.resources, "primitive", id=name, template=name + "-kind")
        else:
            device = add(self.resources, "primitive", id=name, class_="stonith", type=agent)
        if agent != "fence_mpath":
            params.update(self.some({"pcmk_reboot_timeout": ["20s", "240s"], "pcmk_off_timeout": ["10s", "300s"]}))
        add_set(device, "instance_attributes", name + "-params", params)
        return name

    def add_fencing(self, configuration):
        kinds = self.random.choice([["ipmi"], ["plugin"], ["pdu"], ["ipmi", "pdu"], ["pdu", "pdu2"],
                                    ["plugin", "mpath"], ["mpath"], ["ipmi", "pdu", "pdu2"], ["sbd"]])
        shared = {"pdu": "fence_apc_snmp", "pdu2": "fence_apc_snmp", "mpath": "fence_mpath", "sbd": "fence_sbd"}
        devices = {host: [] for host in self.hosts}
        for kind in kinds:
            if kind in shared:
                self.add_device(kind, shared[kind], {"pcmk_host_list": " ".join(self.hosts)})
            for host in self.hosts:
                name = kind if kind in shared else f"{kind}-{host}"
                devices[host].append(name)
                if kind == "ipmi":
                    self.add_device(name, "fence_ipmilan", {"pcmk_host_list": host})
                if kind == "plugin":
                    self.add_device(name, "external/ipmi", {"hostname": host})
                if kind not in shared and self.chance(0.6):
                    add(self.constraints, "rsc_location", id=name + "-away", rsc=name, node=host, score="-INFINITY")
        if self.chance(0.5):
            return
        topology, together = add(configuration, "fencing-topology"), self.chance(0.5)
        by_pattern = set(kinds) <= set(shared) and not self.is_old and self.chance(0.5)
        for host in self.hosts[:1] if by_pattern else self.hosts[self.random.choice([0, 0, 1]):]:
            names = devices[host]
            levels = names[:-2] + [",".join(names[-2:])] if together else names[::-1]
            target = {"target_pattern": "^kvm"} if by_pattern else {"target": host}
            for n, level in enumerate(levels):
                add(topology, "fencing-level", id=f"level-{host}-{n}", index=2 * n + 1, devices=level, **target)

    def add_vms(self):
        agent = {"class_": "ocf", "provider": "heartbeat", "type": "VirtualDomain"}
        template = add(self.resources, "template", id="guest", **agent)
        add(add(template, "operations"), "op", id="guest-stop", name="stop", interval=0, timeout="20s")
        sizes_mib = [1024, 2048, 2048, 4096, 8192, 40960]
        self.vms = {f"vm{n}": self.random.choice(sizes_mib) for n in range(self.random.randint(1, 6))}
        for name in self.vms:
            parent = add(self.resources, "group", id=name + "-group") if self.chance(0.15) else self.resources
            vm = add(parent, "primitive", id=name, **({"template": "guest"} if self.chance(0.3) else agent))
            add_set(vm, "instance_attributes", name + "-params", {"config": f"/srv/{name}.xml"})
            if name == "vm0":
                add_set(vm, "meta_attributes", "common", {"failure-timeout": "600"})
                add(add(vm, "operations", id="common-ops"), "op", id="common-start", name="start", interval=0)
            elif self.chance(0.3):
                add(vm, "meta_attributes", id_ref="common")
            if self.chance(0.2):
                add_set(vm, "meta_attributes", name + "-meta", {"allow-migrate": self.random.choice(["true", "false"])})
            if self.chance(0.3):
                rule = add(add(self.constraints, "rsc_location", id=name + "-at", rsc=name), "rule",
                           id=name + "-rule", score=self.random.choice(["50", "-50", "INFINITY", "-INFINITY"]))
                add(rule, "expression", id=name + "-is", attribute="#uname", operation="eq",
                    value=self.random.choice(self.hosts))
            if name != "vm0" and self.chance(0.15):
                add(self.constraints, "rsc_colocation", id=name + "-with", rsc=name, with_rsc="vm0",
                    score=self.random.choice(["INFINITY", "-INFINITY", "100"]))
        address = add(self.resources, "primitive", id="address", class_="ocf", provider="heartbeat", type="IPaddr2")
        if self.chance(0.5):
            add(address, "meta_attributes", id_ref="common")
        if self.chance(0.3):
            add(address, "operations", id_ref="common-ops")

    def add_defaults(self, configuration):
        if self.chance(0.3):
            return
        defaults = add_set(add(configuration, "rsc_defaults"), "meta_attributes", "defaults",
                           {"resource-stickiness": self.random.choice([1, 100, 1000])})
        if not self.is_old and self.chance(0.4):
            defaults.insert(0, ET.Element("rule", id="defaults-rule", score="INFINITY"))
            add(defaults[0], "rsc_expression", id="defaults-agent", class_="ocf", provider="heartbeat",
                **self.random.choice([{}, {"type": "VirtualDomain"}]))

    def begin_maintenance(self):
        kind = self.random.choice(["none", "none", "ended", "cluster", "nodes", "resources"])
        if kind in ("cluster", "ended"):
            add(self.cib.find(".//cluster_property_set"), "nvpair", id="pause", name="maintenance-mode",
                value=str(kind == "cluster").lower())
        kind = "none" if kind == "ended" else kind
        for node in self.cib.iter("node") if kind == "nodes" else []:
            add_set(node, "instance_attributes", "pause-" + node.get("uname"), {"maintenance": self.chance(0.7)})
        for name in self.vms if kind == "resources" else []:
            add_set(self.cib.find(f".//primitive[@id='{name}']"), "meta_attributes", "pause-" + name,
                    self.random.choice([{"is-managed": "false"}, {"maintenance": "true"}]))
        seen["in maintenance"] += kind != "none"
        return kind

    def rest(self, cib):
        """Lets Pacemaker act on the CIB.  Returns its actions, and the hosts of the resources."""
        actions, path = [], self.folder + "/simulated"
        for _ in range(8):
            ET.ElementTree(cib).write(path)
            output = ET.fromstring(run("crm_simulate", "-S", "-x", path, "-O", path, "--output-as=xml"))
            cib.find("status")[:] = ET.parse(path).find("status")
            now = [(at.get("action"), at.get("resource")) for at in output.findall("actions/rsc_action")]
            if not now:
                return actions, {at.get("id"): at.find("node").get("name")
                                 for at in output.iter("resource") if at.find("node") is not None}
            actions += now
        raise AssertionError(f"Pacemaker does not come to rest: {actions}")

    def check_undisturbed(self, cib):
        actions, where = self.rest(cib)
        harm = [(action, name) for action, name in actions
                if name in [*self.vms, "address"] and action not in ("start", "migrate")]
        assert not harm and ("migrate", "address") not in actions, f"Pacemaker does this: {actions}"
        return where

    def write_facts(self, asker, answering):
        """Only the hosts that are set up answer.  libvirt runs the stray VM on another host."""
        def write(name, text):
            with open(f"{self.folder}/{name}", "w") as file:
                file.write(text)

        where = dict(self.where)
        if self.stray in where:
            where[self.stray] = next(host for host in self.hosts if host != where[self.stray])
        for host in answering:
            write(host + ".json", json.dumps({
                "host": host, "processors": 16, "memory": {"total_mib": 65536},
                "definitions": {vm: {"name": vm, "cpus": 2, "memory_mib": mib} for vm, mib in self.vms.items()},
                "domains": [{"name": vm, "active": True} for vm in self.vms if where.get(vm) == host]}))
        write("cluster.json", json.dumps({"asker": asker}))
        write("corosync.conf", "quorum {\nprovider: corosync_votequorum\ntwo_node: %d\n}\nnodelist {\n%s}\n" % (
            len(self.hosts) == 2, "".join(f"node {{\nname: {host}\n}}\n" for host in self.hosts)))

    def setup(self, *options):
        ET.ElementTree(self.cib).write(self.path)
        said = run("./vrms", "setup", "--facts-from", self.folder, "--write", self.path, *options)
        self.cib = ET.parse(self.path).getroot()
        self.where = self.check_undisturbed(self.cib)
        return said


def agent_of(cib, name):
    device = cib.find(f".//primitive[@id='{name}']")
    return device.get("type") or cib.find(f".//template[@id='{device.get('template')}']").get("type")


def levels_of(cib, host):
    """Returns the lists of devices that the fencer tries for the host, and whether they have an order."""
    levels = cib.findall(f".//fencing-level[@target='{host}']") or [
        at for at in cib.iter("fencing-level") if re.search(at.get("target-pattern", "^$"), host)]
    if levels:
        return [at.get("devices").split(",") for at in sorted(levels, key=lambda at: int(at.get("index")))], True
    return [[at.get("id")] for at in cib.iter("primitive")
            if host in (value_of(at, "pcmk_host_list") or value_of(at, "hostname") or "").split()], False


def seconds_for(cib, level, name):
    """Returns the time that the device has to fence a host."""
    action = "off" if len(level) > 1 or value_of(cib, "stonith-action") == "off" else "reboot"
    own = value_of(cib.find(f".//primitive[@id='{name}']"), f"pcmk_{action}_timeout")
    return int((own or value_of(cib, "stonith-timeout") or "60s")[:-1])


def check_fencing(before, after, host, where):
    old, is_ordered = levels_of(before, host)
    new = levels_of(after, host)[0]
    is_guarded = any(agent_of(after, level[0]) == VERDICT for level in new)
    real = [level[is_guarded:] for level in new]
    assert real == old if is_ordered else sorted(real) == sorted(old), f"{host} had {old}, and has {new}"
    for level, devices in zip(new, real):
        assert is_guarded == (agent_of(after, level[0]) == VERDICT), f"{host} has {new}"
        assert (level[0] in where) == (devices[0] in where), f"{level[0]} runs nowhere"
        for name in devices:
            assert seconds_for(after, level, name) >= seconds_for(before, devices, name), f"{name} has less time"
        if devices == ["mpath"]:
            assert value_of(after, "no-quorum-policy") == value_of(before, "no-quorum-policy"), "the VMs would go on"
        assert level == ["sbd"] or devices != ["sbd"] or value_of(after, "stonith-action") == "off", "sbd switches off"
    assert is_guarded or old == [["sbd"]], f"{host} has no second opinion"
    return is_guarded


def check_spares(before, after, host):
    """A host that is not set up has no second opinion, and has to fence with the levels that name none."""
    old, is_ordered = levels_of(before, host)
    spares = [level for level in levels_of(after, host)[0] if agent_of(after, level[0]) != VERDICT]
    assert spares == old if is_ordered else sorted(spares) == sorted(old), f"{host} had {old}, and has {spares} spare"


def check_bystanders(before, after, stray):
    for name in {"address"} | {at.get("id-ref") for at in before.findall(".//*[@id-ref]")}:
        query = f"configuration//*[@id='{name}']"
        assert text_of(before.find(query)) == text_of(after.find(query)), f"{name} was changed"
    assert after.find(f".//primitive[@id='{stray}']//op[@name='monitor']") is None, f"{stray} has a monitor"


def without_maintenance(cib):
    copy = ET.fromstring(ET.tostring(cib))
    for parent in list(copy.iter()):
        parent[:] = [at for at in parent if not at.get("id", "").startswith("pause")]
    return copy


def try_cluster(seed, folder):
    cluster = Cluster(seed, folder)
    for n, host in enumerate(cluster.hosts):
        add(cluster.cib.find("status"), "node_state", id=n + 1, uname=host, crmd="online",
            join="member", expected="member").set("in_ccm", "true")
    cluster.where = cluster.rest(cluster.cib)[1]
    cluster.stray = cluster.random.choice([*cluster.vms]) if cluster.chance(0.3) else None
    cluster.stray = cluster.stray if cluster.stray in cluster.where else None
    maintenance = cluster.begin_maintenance()
    before = ET.fromstring(ET.tostring(cluster.cib))
    for n, host in enumerate(cluster.hosts):
        cluster.write_facts(host, cluster.hosts[:n + 1])
        cluster.setup("--beats", "/dev/mapper/beats")
        for target in cluster.hosts if host != cluster.hosts[-1] else []:
            check_spares(before, cluster.cib, target)
    run("xmllint", "--noout", "--relaxng", f"/usr/share/pacemaker/{before.get('validate-with')}.rng", cluster.path)
    where = cluster.check_undisturbed(without_maintenance(cluster.cib)) if maintenance != "none" else cluster.where
    seen["with a second opinion"] += all([check_fencing(before, cluster.cib, host, where) for host in cluster.hosts])
    seen["with lists"] += cluster.cib.find(".//tag") is not None
    check_bystanders(before, cluster.cib, cluster.stray)
    if maintenance != "cluster" and cluster.stray is None:
        cluster.write_facts(cluster.hosts[-1], cluster.hosts)
        cluster.setup("--change-over")
        assert agent_of(cluster.cib, "vm0") == "VirtualMachine"
        seen["changed over"] += 1
    if "resource-stickiness stays" in cluster.setup("--undo"):
        seen["kept their stickiness"] += 1
        defaults = cluster.cib.find(".//rsc_defaults")
        for parent in list(defaults.iter()):
            parent[:] = [at for at in parent if not at.get("id", "").startswith("vrms-plan-")]
        defaults[:] = [at for at in defaults if len(at) > 0 or at.get("id") != "rsc-options"]
        if len(defaults) == 0:
            cluster.cib[0].remove(defaults)
    assert text_of(cluster.cib[0]) == text_of(before[0]), "the undo has not restored the configuration"
    if maintenance != "none":
        cluster.check_undisturbed(without_maintenance(cluster.cib))


def main():
    failures = 0
    for seed in range(FIRST_SEED, FIRST_SEED + CLUSTERS):
        with tempfile.TemporaryDirectory() as folder:
            try:
                try_cluster(seed, folder)
            except AssertionError as error:
                failures += 1
                print(f"FAILED with VRMS_SETUP_SEED={seed}: {error}", flush=True)
    print(f"{CLUSTERS} clusters, {failures} failed;", ", ".join(f"{count} {what}" for what, count in seen.items()))
    # A setup that leaves everything out would have all the properties too.
    missed = [what for what in ("in maintenance", "with a second opinion", "with lists", "changed over")
              if CLUSTERS >= 14 and not seen[what]]
    assert not missed, f"no cluster was {missed}"
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
