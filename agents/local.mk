# SPDX-License-Identifier: GPL-2.0-or-later

# Pure: the agent's table and what its parameters' texts mean.
noinst_LIBRARIES += agents/libvrms-vmtable.a
agents_libvrms_vmtable_a_SOURCES = \
	agents/vm/vm_params.c agents/vm/vm_params.h \
	agents/vm/ready.c agents/vm/ready.h \
	agents/vm/vm_table.c agents/vm/vm_table.h
VM_TABLE_LIBS = agents/libvrms-vmtable.a $(OCF_LIBS)

# An agent's front and its full half.
noinst_LIBRARIES += agents/libvrms-libexec.a
agents_libvrms_libexec_a_SOURCES = agents/libexec.c agents/libexec.h
agents_libvrms_libexec_a_CPPFLAGS = $(AM_CPPFLAGS) -DVRMS_LIBEXECDIR='"$(vrmslibexecdir)"'

# What an agent's node can do: utilization attributes.
noinst_LIBRARIES += agents/libvrms-vmhost.a
agents_libvrms_vmhost_a_SOURCES = agents/vm/utilization.c agents/vm/utilization.h
VM_HOST_LIBS = agents/libvrms-vmhost.a agents/libvrms-libexec.a $(HOST_LIBS)

# The installed agent: links nothing but libc, or it would not be fast.
vrmsagent_PROGRAMS += agents/VirtualMachine
agents_VirtualMachine_SOURCES = agents/vm/main/vm_front.c
agents_VirtualMachine_LDADD = agents/libvrms-vmtable.a ocf/libvrms-ocf.a $(VM_HOST_LIBS) $(COMMON_LIBS)

# The full agent's last step, where Pacemaker's libraries are needed.
noinst_LIBRARIES += agents/libvrms-vmutilization.a
agents_libvrms_vmutilization_a_SOURCES = agents/vm/utilization_diff.c agents/vm/utilization_diff.h

vrmslibexec_PROGRAMS += agents/vm-utilization
agents_vm_utilization_SOURCES = agents/vm/main/vm_utilization.c
agents_vm_utilization_LDADD = agents/libvrms-vmutilization.a $(VM_HOST_LIBS) $(COMMON_LIBS) \
	$(PACEMAKER_LIBS) $(XML_LIBS) $(QB_LIBS)

vrmslibexec_PROGRAMS += agents/vm-cib-status
agents_vm_cib_status_SOURCES = agents/vm/main/vm_cib_status.c
agents_vm_cib_status_LDADD = $(PACEMAKER_CIB_LIBS) $(PACEMAKER_LIBS) $(QB_LIBS)

# What the full program adds: libvirt, libxml2 and the actions.
noinst_LIBRARIES += agents/libvrms-vm.a
agents_libvrms_vm_a_SOURCES = \
	agents/vm/cluster.c agents/vm/cluster.h \
	agents/vm/exit_status.c agents/vm/exit_status.h \
	agents/vm/vm.c agents/vm/vm.h \
	agents/vm/vm_peers.c agents/vm/vm_peers.h \
	agents/vm/vm_record.c agents/vm/vm_record.h \
	agents/vm/actions/stop_cause.c agents/vm/actions/stop_cause.h \
	agents/vm/actions/vm_arrive.c \
	agents/vm/actions/vm_migrate.c \
	agents/vm/actions/vm_monitor.c \
	agents/vm/actions/vm_start.c \
	agents/vm/actions/vm_stop.c \
	agents/vm/actions/vm_validate.c \
	agents/vm/definition/config_file.c \
	agents/vm/definition/current.c agents/vm/definition/current.h \
	agents/vm/definition/drift.c agents/vm/definition/drift.h \
	agents/vm/disks/base.c agents/vm/disks/base.h \
	agents/vm/disks/cd.c agents/vm/disks/cd.h \
	agents/vm/disks/devices.c agents/vm/disks/devices.h \
	agents/vm/disks/firmware.c agents/vm/disks/firmware.h \
	agents/vm/disks/overlay.c agents/vm/disks/overlay.h \
	agents/vm/disks/overlay_record.c agents/vm/disks/overlay_record.h \
	agents/vm/disks/vm_image.c agents/vm/disks/vm_image.h \
	agents/vm/disks/volumes.c agents/vm/disks/volumes.h \
	agents/vm/guest/crash_loop.c agents/vm/guest/crash_loop.h \
	agents/vm/guest/frozen.c agents/vm/guest/frozen.h \
	agents/vm/guest/hang.c agents/vm/guest/hang.h \
	agents/vm/guest/order.c agents/vm/guest/order.h \
	agents/vm/guest/saved.c agents/vm/guest/saved.h \
	agents/vm/guest/scripts.c \
	agents/vm/guest/wait.c agents/vm/guest/wait.h \
	agents/vm/migration/convergence.c agents/vm/migration/convergence.h \
	agents/vm/migration/destination.c agents/vm/migration/destination.h \
	agents/vm/migration/plan.c \
	agents/vm/migration/refresh.c agents/vm/migration/refresh.h \
	agents/vm/migration/retry.c agents/vm/migration/retry.h \
	agents/vm/migration/stranded.c agents/vm/migration/stranded.h \
	agents/vm/migration/vm_migration_job.c agents/vm/migration/vm_migration_job.h
VM_LIBS = agents/libvrms-vm.a $(DEFINITION_LIBS) lib/pacemaker/libvrms-pacemaker.a $(LVM_LIBS) lib/hypervisor/libvrms-domain-xml.a $(VM_TABLE_LIBS) $(VM_HOST_LIBS) $(XML_LIBS) $(JANSSON_LIBS)

# The full agent.
vrmslibexec_PROGRAMS += agents/vm-agent
OCF_AGENTS += agents/vm-agent
agents_vm_agent_SOURCES = agents/vm/main/vm_agent_main.c
agents_vm_agent_LDADD = agents/libvrms-vm.a $(LIBVIRT_ADAPTER_LIBS) $(VM_LIBS)

# Resumes a guest when the VMs before it in the start order are ready.
vrmslibexec_PROGRAMS += agents/vm-wait
agents_vm_wait_SOURCES = agents/vm/main/vm_wait_main.c
agents_vm_wait_LDADD = $(agents_vm_agent_LDADD)

# A host that shuts down lets its machines leave first.  Empty without systemd.
resourceagentsdepsdir = $(systemdsystemunitdir:=/resource-agents-deps.target.d)
dist_resourceagentsdeps_DATA = agents/vm/vrms.conf

# Pacemaker gets a buffer that holds the CIB of a large site.
pacemakerunitdir = $(systemdsystemunitdir:=/pacemaker.service.d)
dist_pacemakerunit_DATA = agents/vm/vrms-buffer.conf
pacemakerremoteunitdir = $(systemdsystemunitdir:=/pacemaker_remote.service.d)
pacemakerremoteunit_DATA = agents/vm/vrms-buffer.conf
sysctldir = $(prefix)/lib/sysctl.d
dist_sysctl_DATA = agents/vm/10-vrms-aio.conf

# Fencing where the disks are.
noinst_LIBRARIES += agents/libvrms-sanagent.a
agents_libvrms_sanagent_a_SOURCES = agents/san/san_params.h agents/san/san_settings.c agents/san/san_settings.h \
	agents/san/san_unames.c agents/san/san_unames.h \
	agents/san/san_admit.c agents/san/san_admit.h \
	agents/san/san_cluster.c agents/san/san_cluster.h \
	agents/san/san_reregister.c agents/san/san_reregister.h \
	agents/san/san_marks.c agents/san/san_marks.h \
	agents/san/san_off.c agents/san/san_off.h \
	agents/san/san_users.c agents/san/san_users.h
SAN_AGENT_LIBS = agents/libvrms-sanagent.a $(LVM_LIBS) $(SAN_LIBS) $(OCF_LIBS) $(PACEMAKER_CIB_LIBS) -lpthread

fence_PROGRAMS += agents/fence_vrms_scsi
agents_fence_vrms_scsi_SOURCES = agents/san/fence_scsi.c agents/san/san_watch.c agents/san/san_watch.h
agents_fence_vrms_scsi_LDADD   = $(SAN_AGENT_LIBS)

vrmsagent_PROGRAMS += agents/SanLun
agents_SanLun_SOURCES = agents/san/san_lun.c agents/san/san_lun.h agents/san/san_lun_look.c
agents_SanLun_LDADD   = $(SAN_AGENT_LIBS)
OCF_AGENTS += agents/SanLun
nodist_man_MANS += agents/ocf_vrms_SanLun.7
CLEANFILES      += agents/ocf_vrms_SanLun.7

agents/ocf_vrms_SanLun.7: agents/SanLun$(EXEEXT)
	$(AM_V_GEN)./agents/SanLun$(EXEEXT) --man > $@.tmp && mv $@.tmp $@

nodist_man_MANS += agents/fence_vrms_scsi.8
CLEANFILES      += agents/fence_vrms_scsi.8

agents/fence_vrms_scsi.8: agents/fence_vrms_scsi$(EXEEXT)
	$(AM_V_GEN)./agents/fence_vrms_scsi$(EXEEXT) --man > $@.tmp && mv $@.tmp $@

nodist_man_MANS += agents/ocf_vrms_VirtualMachine.7
CLEANFILES      += agents/ocf_vrms_VirtualMachine.7

agents/ocf_vrms_VirtualMachine.7: agents/vm-agent$(EXEEXT)
	$(AM_V_GEN)./agents/vm-agent$(EXEEXT) --man > $@.tmp && mv $@.tmp $@

# Pure: one model of DRBD's state, and what it means.
noinst_LIBRARIES += agents/libvrms-drbdcore.a
agents_libvrms_drbdcore_a_SOURCES = \
	agents/drbd/drbd_events2.c \
	agents/drbd/drbd_judge.c agents/drbd/drbd_judge.h \
	agents/drbd/drbd_proc.c \
	agents/drbd/drbd_state.c agents/drbd/drbd_state.h \
	agents/drbd/drbd_version.c agents/drbd/drbd_version.h
PURE_ARCHIVES += agents/libvrms-drbdcore.a

# What the installed agent needs beside it; it links libc only.
noinst_LIBRARIES += agents/libvrms-drbdtold.a
agents_libvrms_drbdtold_a_SOURCES = agents/drbd/drbd_score_cache.c agents/drbd/drbd_score_cache.h

vrmsagent_PROGRAMS += agents/Drbd
agents_Drbd_SOURCES = agents/drbd/drbd_front.c
agents_Drbd_LDADD = agents/libvrms-drbdtold.a agents/libvrms-drbdcore.a agents/libvrms-libexec.a \
	$(COMMON_LIBS)

# The full agent: JSON, this node's tools, the actions.
noinst_LIBRARIES += agents/libvrms-drbd.a
agents_libvrms_drbd_a_SOURCES = \
	agents/drbd/drbd_json.c \
	agents/drbd/drbd_node.c agents/drbd/drbd_node.h
DRBD_LIBS = agents/libvrms-drbd.a agents/libvrms-drbdtold.a agents/libvrms-drbdcore.a $(OCF_LIBS) \
	$(JANSSON_LIBS)

vrmslibexec_PROGRAMS += agents/drbd-agent
OCF_AGENTS += agents/drbd-agent
agents_drbd_agent_SOURCES = agents/drbd/drbd_agent_main.c
agents_drbd_agent_LDADD = $(DRBD_LIBS)

nodist_man_MANS += agents/ocf_vrms_Drbd.7
CLEANFILES      += agents/ocf_vrms_Drbd.7

agents/ocf_vrms_Drbd.7: agents/drbd-agent$(EXEEXT)
	$(AM_V_GEN)./agents/drbd-agent$(EXEEXT) --man > $@.tmp && mv $@.tmp $@

# Power of nodes that are guests.
noinst_LIBRARIES += agents/libvrms-fencelibvirt.a
agents_libvrms_fencelibvirt_a_SOURCES = agents/power/fence_libvirt.c agents/power/fence_libvirt.h
FENCE_LIBVIRT_LIBS = agents/libvrms-fencelibvirt.a lib/hypervisor/libvrms-libvirt.a $(COMMON_LIBS) \
	$(LIBVIRT_LIBS)

fence_PROGRAMS += agents/fence_vrms_libvirt
agents_fence_vrms_libvirt_SOURCES = agents/power/fence_vrms_libvirt.c
agents_fence_vrms_libvirt_LDADD = $(FENCE_LIBVIRT_LIBS) $(OCF_LIBS)

nodist_man_MANS += agents/fence_vrms_libvirt.8
CLEANFILES      += agents/fence_vrms_libvirt.8

agents/fence_vrms_libvirt.8: agents/fence_vrms_libvirt$(EXEEXT)
	$(AM_V_GEN)./agents/fence_vrms_libvirt$(EXEEXT) --man > $@.tmp && mv $@.tmp $@

# Pure: samples to colours.
noinst_LIBRARIES += agents/libvrms-healthcore.a
agents_libvrms_healthcore_a_SOURCES = agents/health/node_health_core.c agents/health/node_health_core.h
PURE_ARCHIVES += agents/libvrms-healthcore.a

noinst_LIBRARIES += agents/libvrms-health.a
agents_libvrms_health_a_SOURCES = \
	agents/health/node_health_record.c agents/health/node_health_record.h \
	agents/health/node_health_sample.c agents/health/node_health_sample.h
HEALTH_LIBS = agents/libvrms-health.a agents/libvrms-healthcore.a lib/hypervisor/libvrms-libvirt.a \
	$(VM_HOST_LIBS) $(OCF_LIBS) $(JANSSON_LIBS) -lm

vrmsagent_PROGRAMS += agents/NodeHealth
OCF_AGENTS += agents/NodeHealth
agents_NodeHealth_SOURCES = agents/health/node_health.c
agents_NodeHealth_LDADD = $(HEALTH_LIBS)

nodist_man_MANS += agents/ocf_vrms_NodeHealth.7
CLEANFILES      += agents/ocf_vrms_NodeHealth.7

agents/ocf_vrms_NodeHealth.7: agents/NodeHealth$(EXEEXT)
	$(AM_V_GEN)./agents/NodeHealth$(EXEEXT) --man > $@.tmp && mv $@.tmp $@
