<cib validate-with="pacemaker-3.9" crm_feature_set="3.10.0" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="properties">
    <nvpair id="properties-0" name="no-quorum-policy" value="freeze"/>
    <nvpair id="properties-1" name="placement-strategy" value="balanced"/>
    <nvpair id="attempts" name="stonith-max-attempts" value="1000"/>
    <nvpair id="sick" name="vrms-sick-hosts" value="true"/>
    <nvpair id="threshold" name="load-threshold" value="10000%"/>
    <nvpair id="escalation" name="shutdown-escalation" value="24h"/>
    <nvpair id="queue" name="cluster-ipc-limit" value="100000"/>
    <!--properties-->
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="a"/>
   <node id="2" uname="b"><instance_attributes id="b"><!--b--></instance_attributes></node>
   <node id="3" uname="c"/>
  </nodes>
  <resources>
   <primitive id="verdict" class="stonith" type="fence_vrms_verdict"><instance_attributes id="verdict-params"><nvpair id="limit" name="pcmk_action_limit" value="-1"/><nvpair id="off" name="pcmk_off_timeout" value="300s"/><nvpair id="reboot" name="pcmk_reboot_timeout" value="300s"/></instance_attributes></primitive>
   <primitive id="power" class="stonith" type="fence_apc">
    <instance_attributes id="plugs">
     <nvpair id="plugs-0" name="pcmk_host_map" value="a:1;b:2;c:3"/>
     <nvpair id="plugs-1" name="password" value="sesame"/>
     <!--plugs-->
    </instance_attributes>
    <operations><op id="power-monitor" name="monitor" interval="1h"/></operations>
   </primitive><!--resources-->
   <primitive id="web" class="ocf" provider="vrms" type="VirtualMachine">
    <instance_attributes id="params">
     <nvpair id="params-0" name="config" value="/srv/web.xml"/>
     <!--params-->
    </instance_attributes>
    <meta_attributes id="meta">
     <nvpair id="meta-0" name="allow-migrate" value="true"/>
     <nvpair id="meta-1" name="resource-stickiness" value="100"/>
     <!--meta-->
    </meta_attributes>
    <operations>
     <op id="start" name="start" interval="0" timeout="90s"/>
     <op id="stop" name="stop" interval="0" timeout="100s"/>
     <op id="monitor" name="monitor" interval="10s"/>
     <op id="to" name="migrate_to" interval="0" timeout="12min"/>
     <op id="from" name="migrate_from" interval="0" timeout="60"/>
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_colocation id="tie" rsc="verdict" with-rsc="power" score="INFINITY"/>
   <!--constraints-->
  </constraints>
  <fencing-topology>
   <fencing-level id="level" target-pattern="." index="1" devices="verdict,power"/><!--levels-->
  </fencing-topology>
  <!--defaults-->
 </configuration>
 <status>
  <node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1"><lrm_resources><lrm_resource id="web" class="ocf" provider="vrms" type="VirtualMachine">
    <lrm_rsc_op id="web_last_0" operation_key="web_start_0" operation="start" call-id="5" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:00000000-0000-0000-0000-000000000000"/>
   </lrm_resource></lrm_resources></lrm>
  </node_state>
  <node_state id="2" uname="b" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="2"><instance_attributes id="status-2"><!--passing--></instance_attributes></transient_attributes>
   <lrm id="2"><lrm_resources><lrm_resource id="web" class="ocf" provider="vrms" type="VirtualMachine">
    <lrm_rsc_op id="web_last_0" operation_key="web_stop_0" operation="stop" call-id="5" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:00000000-0000-0000-0000-000000000000" exec-time="83000" last-rc-change="1699000000"/>
   </lrm_resource></lrm_resources></lrm>
  </node_state>
  <node_state id="3" uname="c" in_ccm="true" crmd="online" join="member" expected="member"/>
 </status>
</cib>
