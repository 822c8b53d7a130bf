# SPDX-License-Identifier: GPL-2.0-or-later
"""A CIB in a file, in which the test records what Pacemaker would. Pacemaker's own programs read and change it."""
import os
import xml.etree.ElementTree as ET

EMPTY = """<cib crm_feature_set="3.10.0" validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0"
have-quorum="1" dc-uuid="1"><configuration><crm_config><cluster_property_set id="options">
<nvpair id="fencing" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources/><constraints/></configuration><status>
<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>"""


class Cib:
    def __init__(self, path):
        self.path = path
        self.clear()

    def write(self, root):
        ET.ElementTree(root).write(self.path + ".new")
        os.rename(self.path + ".new", self.path)

    def clear(self):
        self.write(ET.fromstring(EMPTY))

    def add_resource(self, parameters):
        root = ET.parse(self.path).getroot()
        resource = ET.SubElement(root.find(".//resources"), "primitive",
                                 {"id": "vm", "class": "ocf", "provider": "vrms", "type": "VirtualMachine"})
        for section, pairs in ("instance_attributes", parameters), ("meta_attributes", {"target-role": "Stopped"}):
            parent = ET.SubElement(resource, section, id=f"vm-{section}")
            for name, value in pairs.items():
                ET.SubElement(parent, "nvpair", id=f"vm-{section}-{name}", name=name, value=value)
        self.write(root)
        self.record(None)

    def pairs(self, section):
        return {pair.get("name"): pair.get("value")
                for pair in ET.parse(self.path).findall(f".//primitive/{section}/nvpair")}

    def is_unprobed(self):
        """Returns whether there is a resource that Pacemaker has not looked at yet."""
        try:
            tree = ET.parse(self.path)
        except ET.ParseError:  # cibadmin is writing the file.
            return False
        return tree.find(".//primitive") is not None and tree.find(".//lrm_resource") is None

    def set_online(self, host, is_online):
        """A host that is not online has been fenced."""
        root = ET.parse(self.path).getroot()
        member = "member" if is_online else "down"
        root.find(f".//node_state[@uname='{host.name}']").attrib.update(
            in_ccm=str(is_online).lower(), crmd="online" if is_online else "offline", join=member, expected=member)
        self.write(root)

    def record(self, host):
        """Records that the VM is meant to run and does so on this host, or with None that it is stopped."""
        root = ET.parse(self.path).getroot()
        root.find(".//primitive//nvpair[@name='target-role']").set("value", "Started" if host else "Stopped")
        for node in root.iter("node_state"):
            for old in node.findall("lrm"):
                node.remove(old)
            code = "0" if host and host.name == node.get("uname") else "7"
            resources = ET.SubElement(ET.SubElement(node, "lrm", id=node.get("id")), "lrm_resources")
            resource = ET.SubElement(resources, "lrm_resource",
                                     {"id": "vm", "class": "ocf", "provider": "vrms", "type": "VirtualMachine"})
            ET.SubElement(resource, "lrm_rsc_op", {
                "id": "vm_last_0", "operation_key": "vm_monitor_0", "operation": "monitor", "call-id": "5",
                "rc-code": code, "op-status": "0", "interval": "0", "crm_feature_set": "3.10.0",
                "transition-key": f"1:1:{code}:a", "transition-magic": f"0:{code};1:1:{code}:a",
                "on_node": node.get("uname")})
        self.write(root)
