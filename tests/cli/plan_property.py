# SPDX-License-Identifier: GPL-2.0-or-later
"""The generator and the checks of plan_property.sh.

Each seed gives one cluster, which comes to rest and gets its lists.  An admin then changes something, and Pacemaker's
scheduler decides with and without the lists' constraints.  The test counts all differences, and fails on those that
vrms-plan(8) does not allow.  It also fails if the lists leave more than one VM down for each 500 clusters, after
changes and losses together, that would run without them.

VRMS_PLAN_CLUSTERS is the number of clusters, and VRMS_SEED the first seed.  VRMS names the program under test.
VRMS_PLAN_EARLIER may name the vrms of an earlier release, whose lists are then written first and replaced.
"""
import collections
import copy
import json
import os
import pathlib
import random
import shutil
import subprocess
import sys
import xml.etree.ElementTree as ET

CLUSTERS = int(os.environ.get("VRMS_PLAN_CLUSTERS", "36"))
FIRST_SEED = int(os.environ.get("VRMS_SEED", "1"))
PROGRAMS = [name for name in (os.environ.get("VRMS_PLAN_EARLIER"), os.environ.get("VRMS", "./vrms")) if name]
WORK = pathlib.Path(sys.argv[1])
CIB = WORK / "cib.xml"
SCHEDULER = shutil.which("crm_simulate")
TOP_SCORE = 3
CHANGES_PER_CLUSTER = 4
MOST_DOWN = CLUSTERS // 500
STICKINESS = [0, 1, 1, 2, 100, 100, 1000, "INFINITY"]
SCORES = [1, 2, 50, 99, 100, 101, 200, 2000, "INFINITY", -1, -50]
STRATEGIES = ["default", "utilization", "balanced", "minimal"]
AGENT = {"class": "ocf", "provider": "vrms", "type": "VirtualMachine"}
seen = collections.Counter()


def add(parent, tag, **attributes):
    return ET.SubElement(parent, tag, {name: str(value) for name, value in attributes.items()})


def add_set(parent, tag, name, values):
    element = add(parent, tag, id=name)
    for key, value in values.items():
        add(element, "nvpair", id=f"{name}-{key}", name=key, value=value)


class Cluster:
    """A configuration, and the host of each VM in `where`."""

    def __init__(self, dice):
        self.hosts = [f"n{n}" for n in range(dice.randint(2, 6))]
        self.configuration = ET.Element("configuration")
        add_set(add(self.configuration, "crm_config"), "cluster_property_set", "cib-bootstrap-options",
                {"stonith-enabled": "false", "enable-startup-probes": "false",
                 "placement-strategy": dice.choice(STRATEGIES)})
        nodes = add(self.configuration, "nodes")
        self.where, self.sizes, self.members, self.tied = {}, {}, {}, {}
        self.constrained, self.repelled = set(), set()
        self.add_vms(dice)
        total = sum(self.sizes.values())
        self.capacity = dice.choice([total, total, total // (len(self.hosts) - 1) + 4])
        for host in self.hosts:
            add_set(add(nodes, "node", id=host, uname=host), "utilization", f"{host}-size", {"memory": self.capacity})
        add(self.configuration, "constraints")
        add_set(add(self.configuration, "rsc_defaults"), "meta_attributes", "defaults",
                {"allow-migrate": "true", "resource-stickiness": dice.choice(STICKINESS)})
        for _ in range(dice.randint(0, 4)):
            dice.choice([self.prefer, self.prefer, self.ban, self.colocate, self.colocate])(dice)

    def add_vms(self, dice):
        resources = add(self.configuration, "resources")
        for name in [f"vm{n}" for n in range(dice.randint(3, 9))]:
            is_group, host = dice.random() < .15, dice.choice(self.hosts)
            parent = add(resources, "group", id=name) if is_group else resources
            self.members[name] = [f"{name}a", f"{name}b"] if is_group else [name]
            for vm in self.members[name]:
                self.where[vm], self.sizes[vm], self.tied[vm] = host, dice.randint(1, 4), set(self.members[name])
                primitive = add(parent, "primitive", id=vm, **AGENT)
                add_set(primitive, "utilization", f"{vm}-size", {"memory": self.sizes[vm]})
                if dice.random() < .15:
                    add_set(primitive, "meta_attributes", f"{vm}-meta",
                            {"resource-stickiness": dice.choice(STICKINESS)})

    def constrain(self, tag, **attributes):
        constraints = self.configuration.find("constraints")
        add(constraints, tag, id=f"c{len(constraints)}", **attributes)
        self.constrained.update(self.members[attributes["rsc"]])

    def prefer(self, dice):
        self.constrain("rsc_location", rsc=dice.choice(list(self.members)), node=dice.choice(self.hosts),
                       score=dice.choice(SCORES))

    def ban(self, dice):
        self.constrain("rsc_location", rsc=dice.choice(list(self.members)), node=dice.choice(self.hosts),
                       score="-INFINITY")

    def colocate(self, dice):
        leader, follower = sorted(dice.sample(list(self.members), 2))
        score = dice.choice(SCORES + ["INFINITY", "-INFINITY"] * 3)
        self.constrain("rsc_colocation", rsc=follower, score=score, **{"with-rsc": leader})
        self.repelled.update(self.members[leader] if str(score).startswith("-") else [])
        tied = self.tied[self.members[leader][0]] | self.tied[self.members[follower][0]]
        self.tied.update(dict.fromkeys(tied, tied))
        self.constrained |= tied

    def set_stickiness(self, dice):
        self.configuration.find(".//*[@id='defaults-resource-stickiness']").set("value", str(dice.choice(STICKINESS)))

    def set_strategy(self, dice):
        self.configuration.find(".//*[@name='placement-strategy']").set("value", dice.choice(STRATEGIES))

    def restart(self, dice):
        self.where.update(dict.fromkeys(dice.choice(list(self.members.values()))))

    def move(self, dice):
        vms = dice.choice(list(self.members.values()))
        self.where.update(dict.fromkeys(vms, dice.choice([host for host in self.hosts if host != self.where[vms[0]]])))

    def move_and_change(self, dice):
        self.move(dice)
        dice.choice([self.prefer, self.colocate, self.set_stickiness])(dice)

    def save(self, lost=None):
        cib = ET.Element("cib", {"crm_feature_set": "3.16.1", "validate-with": "pacemaker-3.7", "admin_epoch": "0",
                                 "epoch": "1", "num_updates": "0", "have-quorum": "1"})
        cib.append(self.configuration)
        status, key = add(cib, "status"), "1:1:0:11111111-2222-3333-4444-555555555555"
        for host in self.hosts:
            state = add(status, "node_state", id=host, uname=host, expected="member",
                        **({"crmd": "offline", "in_ccm": "false", "join": "down"} if host == lost else
                           {"crmd": "online", "in_ccm": "true", "join": "member"}))
            history = add(add(state, "lrm", id=host), "lrm_resources")
            for vm in [vm for vm in self.where if self.where[vm] == host]:
                add(add(history, "lrm_resource", id=vm, **AGENT), "lrm_rsc_op", id=f"{vm}_last_0", operation="start",
                    operation_key=f"{vm}_start_0", interval=0, crm_feature_set="3.16.1",
                    **{"transition-key": key, "transition-magic": f"0:0;{key}", "call-id": 1, "rc-code": 0,
                       "op-status": 0, "op-digest": "f2317cad3d54cec5d7d7aa7d0bf35cf8"})
        CIB.write_bytes(ET.tostring(cib))

    def schedule(self, lost=None):
        """Returns the host that the scheduler gives each VM, and its scores by VM and host."""
        self.save(lost)
        output = ET.fromstring(subprocess.run([SCHEDULER, "-Rs", "-x", CIB, "--output-as=xml"],
                                              capture_output=True, check=True).stdout)
        # Without fencing, the scheduler has no action for a VM of the lost host that finds no other one.
        where = {vm: None if host == lost else host for vm, host in self.where.items()}
        for action in output.iter("rsc_action"):
            host = action.get("dest") or action.get("node") or action.get("source")
            where[action.get("resource")] = None if action.get("action") == "stop" or action.get("blocked") else host
        return where, {(at.get("id"), at.get("node")): int(at.get("score").replace("INFINITY", "1000000"))
                       for at in output.iter("node_weight")}

    def settle(self):
        for _ in range(6):
            before, self.where = self.where, self.schedule()[0]
            if self.where == before:
                return True
        return False

    def write_lists(self, program):
        """Returns the lists, or None if the program refuses to write them."""
        self.save()
        done = subprocess.run([program, "plan", "--state", CIB, "--write", CIB, "--json"],
                              capture_output=True, text=True)
        if done.returncode == 1:
            seen["refusals: " + done.stderr.strip()[-60:]] += 1
            return None
        self.configuration = ET.parse(CIB).find("configuration")
        return json.loads(done.stdout)["lists"]

    def without_lists(self):
        plain = copy.deepcopy(self)
        for section in plain.configuration.findall("constraints") + plain.configuration.findall("tags"):
            section[:] = [at for at in section if not at.get("id").startswith("vrms-plan-")]
        return plain

    @property
    def has_room(self):
        return self.capacity >= sum(self.sizes.values())


def name_difference(before, plain, listed):
    """Names the gravest difference between two decisions of the scheduler."""
    differ = [vm for vm in before if plain[vm] != listed[vm]]
    is_calm = all(host in (None, plain[vm]) for vm, host in before.items())
    tests = {"a VM is down": lambda vm: listed[vm] is None,
             "a running VM moves, and none would without lists": lambda vm: before[vm] and is_calm,
             "a running VM moves instead of or with another": lambda vm: before[vm] and plain[vm] == before[vm],
             "a running VM stays": lambda vm: listed[vm] == before[vm],
             "a VM that starts or moves anyway gets another host": lambda vm: True}
    return next((name for name, test in tests.items() if any(map(test, differ))), "the same")


def find_cause(cluster, vm, hosts, scores):
    """Returns why the lists may choose between these two hosts, given the scores without lists, or None."""
    if all(hosts) and abs(scores[vm, hosts[0]] - scores[vm, hosts[1]]) <= TOP_SCORE * len(cluster.tied[vm]):
        return "a near tie"
    if cluster.tied[vm] & cluster.repelled:
        return "a negative colocation"
    return None if cluster.has_room else "scarce room"


def count_down(event, plain, listed):
    """Counts the VMs that only one of two decisions of the scheduler leaves down."""
    for vm in plain:
        seen[f"{event}: VMs that are down only with lists"] += listed[vm] is None and plain[vm] is not None
        seen[f"{event}: VMs that are down only without lists"] += plain[vm] is None and listed[vm] is not None


def check_change(cluster, change, dice):
    changed = copy.deepcopy(cluster)
    change(changed, dice)
    (plain, scores), (listed, _) = changed.without_lists().schedule(), changed.schedule()
    seen["changes: " + name_difference(changed.where, plain, listed)] += 1
    count_down("changes", plain, listed)
    differ = [vm for vm in plain if plain[vm] != listed[vm]]
    # One VM's other host can change the hosts of further VMs, so one cause is enough.
    cause = min(filter(None, (find_cause(changed, vm, (plain[vm], listed[vm]), scores) for vm in differ)), default=None)
    if differ:
        seen[f"causes of differences: {cause}"] += 1
    if differ and cause is None:
        yield f"after {change.__name__}, the lists overrule a clear decision about {differ}"
    for vm in differ:
        is_held = plain[vm] is not None and plain[vm] == changed.where[vm] and scores[vm, plain[vm]] > 0
        if is_held and changed.has_room and vm not in changed.constrained and change is not Cluster.move_and_change:
            yield f"after {change.__name__}, the lists move {vm}, which has stickiness and no constraint"


def check_loss(cluster, lists, dice):
    lost = dice.choice(cluster.hosts)
    after, _ = cluster.schedule(lost)
    count_down("losses", cluster.without_lists().schedule(lost)[0], after)
    for vm, host in cluster.where.items():
        seen["losses: VMs that are down"] += host is not None and after[vm] is None
        seen["losses: VMs of other hosts that move or stop"] += host not in (None, lost, after[vm])
    for name, (vm, *_) in cluster.members.items():
        if cluster.where[vm] == lost and lists.get(name):
            follows = after[vm] == lists[name][0]
            seen["losses: VMs " + ("on the first host of the list" if follows else "elsewhere")] += 1
            if not follows and cluster.has_room and vm not in cluster.constrained:
                yield f"after the loss of {lost}, {vm} starts on {after[vm]} in spite of the list {lists[name]}"


def check_cluster(dice):
    """Yields a sentence for each fault."""
    cluster = Cluster(dice)
    if not cluster.settle():
        seen["clusters that Pacemaker alone never brings to rest"] += 1
        return
    for program in PROGRAMS:
        lists = cluster.write_lists(program)
    if lists is None:
        return
    seen["clusters with lists"] += 1
    after, _ = cluster.schedule()
    if any(host not in (None, after[vm]) for vm, host in cluster.where.items()):
        yield "writing the lists moves a VM"
    changes = [Cluster.prefer, Cluster.ban, Cluster.colocate, Cluster.set_stickiness, Cluster.set_strategy,
               Cluster.restart, Cluster.move, Cluster.move_and_change]
    for change in dice.sample(changes, CHANGES_PER_CLUSTER):
        yield from check_change(cluster, change, dice)
    yield from check_loss(cluster, lists, dice)


def skip_proofs():
    """Keeps vrms from simulating each loss, which takes most of its time and does not change what it writes."""
    wrapper = WORK / "crm_simulate"
    wrapper.write_text(f'#!/bin/sh\ncase $* in *--node-fail*) exit 1 ;; esac\nexec {SCHEDULER} "$@"\n')
    wrapper.chmod(0o755)
    os.environ["PATH"] = f"{WORK}:{os.environ['PATH']}"


def sees_vm_without_host():
    """Few clusters leave a VM down, so this one bans a VM from all hosts and then loses its host."""
    cluster = Cluster(random.Random(1))
    for host in cluster.hosts:
        cluster.constrain("rsc_location", rsc="vm0", node=host, score="-INFINITY")
    vm = cluster.members["vm0"][0]
    return cluster.schedule(cluster.where[vm])[0][vm] is None


def main():
    assert sees_vm_without_host()
    skip_proofs()
    for seed in range(FIRST_SEED, FIRST_SEED + CLUSTERS):
        for fault in check_cluster(random.Random(seed)):
            print(f"FAILED: seed {seed}: {fault}")
            seen["faults"] += 1
    down = sum(seen[f"{event}: VMs that are down only with lists"] for event in ("changes", "losses"))
    if down > MOST_DOWN:
        print(f"FAILED: the count of VMs that only the lists leave down is {down}, and the limit is {MOST_DOWN}")
        seen["faults"] += 1
    for name, count in sorted(seen.items()):
        print(f"# {count:5} {name}")
    return 1 if seen["faults"] > 0 or seen["clusters with lists"] < CLUSTERS // 2 else 0


if __name__ == "__main__":
    sys.exit(main())
