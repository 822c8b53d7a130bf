#!/usr/bin/env python3
# cluster.py HOSTS VMS FOLDER [RING [PLANNED]]: a healthy cluster as cib.xml, the VMs' XML, and answers.json for
# vrmsd_stand_in.  The VMs, of 1 GiB, are dealt out in turn and fill half of each host.
# With RING, the hosts are remote hosts of a ring of that many more, which have no sizes and no VMs.
# The VMs are then probed only where they run, and where the constraints of the CIB PLANNED allow them.
# If FOLDER/facts exists, it gets the hosts' facts as "vrms doctor --facts-to" writes them.
# With RING or that folder, the history has the VMs' monitors, so that the scheduler has nothing to do.
# SPDX-License-Identifier: GPL-2.0-or-later
import hashlib
import json
import os
import sys
from xml.etree import ElementTree

hosts, vms = (range(1, int(count) + 1) for count in sys.argv[1:3])
folder = sys.argv[3]
ring = range(len(hosts) + 1, len(hosts) + 1 + int(sys.argv[4])) if len(sys.argv) > 4 else range(0)
planned = ElementTree.parse(sys.argv[5]).find(".//constraints") if len(sys.argv) > 5 else ElementTree.Element("constraints")
allowed = {(ref.get("id"), location.get("node")) for location in planned for ref in location.iter("resource_ref")}
has_facts = os.path.isdir(f"{folder}/facts")
CONNECTION = 'class="ocf" provider="pacemaker" type="remote"'
AGENT = 'class="ocf" provider="vrms" type="VirtualMachine"'
ROOM_MIB = 2048 * len(vms) // len(hosts)


def host_of(vm):
    return (vm - 1) % len(hosts) + 1


def domain_of(vm):
    return "-数据 库" if vm == 2 else f"web{vm}"


def pairs(kind, owner, **values):
    rows = "".join(f'<nvpair id="{owner}-{name}" name="{name.replace("__", "-")}" value="{value}"/>'
                   for name, value in values.items())
    return f'<{kind} id="{owner}-{kind}">{rows}</{kind}>'


def primitive(vm):
    times = "".join(f'<op id="vm{vm}-{name}" name="{name}" interval="{10 * (name == "monitor")}s" timeout="120s"/>'
                    for name in ("start", "stop", "monitor", "migrate_to", "migrate_from"))
    return (f'<primitive id="vm{vm}" {AGENT}>' + pairs("instance_attributes", f"vm{vm}", config=f"{folder}/vm{vm}.xml")
            + pairs("meta_attributes", f"vm{vm}", allow__migrate="true", target__role="Started")
            + pairs("utilization", f"vm{vm}", hv_memory=1024) + f"<operations>{times}</operations></primitive>")


def operation(resource, name, interval, parameters, host, rc, call):
    key = f"1:1:{rc}:11111111-2222-3333-4444-555555555555"
    digest = hashlib.md5(f'<parameters{parameters}/>'.join((" ", "\n")).encode()).hexdigest()
    return (f'<lrm_rsc_op id="{resource}_{f"monitor_{interval}" if interval else "last_0"}" '
            f'operation_key="{resource}_{name}_{interval}" '
            f'operation="{name}" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="{key}" '
            f'transition-magic="0:{rc};{key}" exit-reason="" on_node="n{host}" call-id="{call}" rc-code="{rc}" op-status="0" '
            f'interval="{interval}" last-rc-change="1700000000" exec-time="9" queue-time="0" op-digest="{digest}"/>')


def history(resource, agent, parameters, host, runs, call):
    rows = operation(resource, "start" if runs else "monitor", 0, parameters, host, 0 if runs else 7, call)
    if (ring or has_facts) and runs and agent == AGENT:
        rows += operation(resource, "monitor", 10000, ' CRM_meta_timeout="120000"' + parameters, host, 0, call + 1)
    return f'<lrm_resource id="{resource}" {agent}>{rows}</lrm_resource>'


def node_state(host):
    is_remote = ring and host in hosts
    yield (f'<node_state id="n{host}" uname="n{host}" remote_node="true" in_ccm="true" node_fenced="0">' if is_remote else
           f'<node_state id="{host}" uname="n{host}" crmd="online" in_ccm="true" join="member" expected="member">')
    yield f'<lrm id="{"n" if is_remote else ""}{host}"><lrm_resources>'
    for vm in vms:
        if not ring or host_of(vm) == host or (f"vm{vm}", f"n{host}") in allowed:
            yield history(f"vm{vm}", AGENT, f' config="{folder}/vm{vm}.xml"', host, host_of(vm) == host, vm)
    if host in ring:
        listed = " ".join(f"n{other}" for other in (*hosts, *ring))
        yield history("power", 'class="stonith" type="fence_vrms_libvirt"', f' pcmk_host_list="{listed}"', host, host == ring[0], 1)
    for remote in hosts if host in ring else ():
        yield history(f"n{remote}", CONNECTION, "", host, ring[remote % len(ring)] == host, remote)
    yield "</lrm_resources></lrm></node_state>"


def cib():
    yield ('<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.7" admin_epoch="0" epoch="7" num_updates="3" '
           f'have-quorum="1" dc-uuid="{(ring or hosts)[0]}"><configuration><crm_config>')
    yield pairs("cluster_property_set", "p", cluster__name="san1", **({} if ring else {"placement__strategy": "utilization"}))
    yield "</crm_config><nodes>"
    for host in hosts:
        yield ((f'<node id="n{host}" uname="n{host}" type="remote">' if ring else f'<node id="{host}" uname="n{host}">')
               + pairs("instance_attributes", f"n{host}", standby="off")
               + pairs("utilization", f"n{host}", hv_memory=ROOM_MIB) + "</node>")
    yield from (f'<node id="{host}" uname="n{host}"/>' for host in ring)
    yield "</nodes><resources>"
    yield from (f'<primitive id="n{host}" {CONNECTION}/>' for host in hosts if ring)
    yield ('<primitive id="power" class="stonith" type="fence_vrms_libvirt">'
           + pairs("instance_attributes", "power", pcmk_host_list=" ".join(f"n{host}" for host in (*hosts, *ring)))
           + '<operations><op id="power-monitor" name="monitor" interval="1h"/></operations></primitive>')
    yield from map(primitive, vms)
    yield ("</resources>" + ElementTree.tostring(planned, encoding="unicode").replace(" />", "/>") + "<rsc_defaults>"
           + pairs("meta_attributes", "d", resource__stickiness=1000))
    yield "</rsc_defaults></configuration><status>"
    for host in (*hosts, *ring):
        yield from node_state(host)
    yield "</status></cib>"


def daemon(host):
    return {"ok": True, "node": f"n{host}", "attached": True, "quorate": True, "members": [], "machines": {},
            "tuning": {"token_ms": 3000, "configured_ms": 3000, "reason": "as corosync is configured"}}


def answer(host):
    own = {f"vm{vm}": domain_of(vm) for vm in vms if host_of(vm) == host}
    domain = {"id": 1, "state": "running", "memory_bytes": 1 << 30, "cpus": 1, "cpu_ms": 1}
    return {"processors": 4, "resources": own, "history": [100] * 48, "daemon": daemon(host),
            "domains": dict.fromkeys(own.values(), domain),
            "load": dict.fromkeys(own.values(), {"used_ms": 72000, "ran_ms": 3600000, "now": 20})}


def facts(host):
    running = [{"name": domain_of(vm), "active": True, "owns": [f"uuid-{vm}"], "memory_mib": 1024, "agent": True}
               for vm in vms if host_of(vm) == host]
    return {"host": f"n{host}", "processors": 64, "memory": {"total_mib": ROOM_MIB}, "domains": running,
            "definitions": {f"vm{vm}": {"name": domain_of(vm), "digest": vm, "memory_mib": 1024, "cpus": 1}
                            for vm in vms}}


def write(name, text):
    with open(f"{folder}/{name}", "w", encoding="utf-8") as file:
        print(text, file=file)


write("cib.xml", "\n".join(cib()))
for number in vms:
    write(f"vm{number}.xml", f"<domain type='kvm'><name>{domain_of(number)}</name><memory>1048576</memory></domain>")
write("answers.json", json.dumps({
    "status": daemon((ring or hosts)[0]), "gather": {"ok": True, "id": 1},
    "gathered": {"ok": True, "done": True, "hosts": {f"n{host}": {"answer": answer(host)} for host in (*hosts, *ring)}}}))
if has_facts:
    members = [{"name": f"n{host}"} for host in ring or hosts]
    write("facts/cluster.json", json.dumps({"asker": "n1", "ring": {"nodes": members}}))
    for number in hosts:
        write(f"facts/host{number}.json", json.dumps(facts(number)))
