#!/usr/bin/env python3
# cluster.py HOSTS VMS FOLDER: a healthy cluster as cib.xml, the VMs' XML, and answers.json for
# vrmsd_stand_in.  The VMs, of 1 GiB, are dealt out in turn and fill half of each host.
# SPDX-License-Identifier: GPL-2.0-or-later
import hashlib
import json
import sys

hosts, vms = (range(1, int(count) + 1) for count in sys.argv[1:3])
folder = sys.argv[3]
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


def history(vm, host):
    rc, name = (0, "start") if host_of(vm) == host else (7, "monitor")
    key = f"1:1:{rc}:11111111-2222-3333-4444-555555555555"
    digest = hashlib.md5(f'<parameters config="{folder}/vm{vm}.xml"/>'.join((" ", "\n")).encode()).hexdigest()
    return (f'<lrm_resource id="vm{vm}" {AGENT}><lrm_rsc_op id="vm{vm}_last_0" operation_key="vm{vm}_{name}_0" '
            f'operation="{name}" crm-debug-origin="do_update_resource" crm_feature_set="3.16.1" transition-key="{key}" '
            f'transition-magic="0:{rc};{key}" exit-reason="" on_node="n{host}" call-id="{vm}" rc-code="{rc}" op-status="0" '
            f'interval="0" last-rc-change="1700000000" exec-time="9" queue-time="0" op-digest="{digest}"/></lrm_resource>')


def cib():
    yield ('<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.7" admin_epoch="0" epoch="7" num_updates="3" '
           'have-quorum="1" dc-uuid="1"><configuration><crm_config>')
    yield pairs("cluster_property_set", "p", cluster__name="san1", placement__strategy="utilization")
    yield "</crm_config><nodes>"
    for host in hosts:
        yield (f'<node id="{host}" uname="n{host}">' + pairs("instance_attributes", f"n{host}", standby="off")
               + pairs("utilization", f"n{host}", hv_memory=ROOM_MIB) + "</node>")
    yield "</nodes><resources>"
    yield ('<primitive id="power" class="stonith" type="fence_vrms_libvirt">'
           + pairs("instance_attributes", "power", pcmk_host_list=" ".join(f"n{host}" for host in hosts))
           + '<operations><op id="power-monitor" name="monitor" interval="1h"/></operations></primitive>')
    yield from map(primitive, vms)
    yield "</resources><constraints/><rsc_defaults>" + pairs("meta_attributes", "d", resource__stickiness=1000)
    yield "</rsc_defaults></configuration><status>"
    for host in hosts:
        yield f'<node_state id="{host}" uname="n{host}" crmd="online" in_ccm="true" join="member" expected="member">'
        yield f'<lrm id="{host}"><lrm_resources>'
        yield from (history(vm, host) for vm in vms)
        yield "</lrm_resources></lrm></node_state>"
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


def write(name, text):
    with open(f"{folder}/{name}", "w", encoding="utf-8") as file:
        print(text, file=file)


write("cib.xml", "\n".join(cib()))
for number in vms:
    write(f"vm{number}.xml", f"<domain type='kvm'><name>{domain_of(number)}</name><memory>1048576</memory></domain>")
write("answers.json", json.dumps({
    "status": daemon(1), "gather": {"ok": True, "id": 1},
    "gathered": {"ok": True, "done": True, "hosts": {f"n{host}": {"answer": answer(host)} for host in hosts}}}))
