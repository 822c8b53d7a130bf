# SPDX-License-Identifier: GPL-2.0-or-later

# Pure: the daemon and the simulator link the same decisions.  Needs -lm.
noinst_LIBRARIES += quorum/libvrms-quorum-core.a
quorum_libvrms_quorum_core_a_SOURCES = \
	quorum/agree.c quorum/agree.h \
	quorum/claim.c quorum/claim.h \
	quorum/duel.c quorum/duel.h \
	quorum/watchdog.c quorum/watchdog.h \
	quorum/vm_failure.c quorum/vm_failure.h \
	quorum/keeper.c quorum/keeper.h \
	quorum/latency.c quorum/latency.h \
	quorum/members.c quorum/members.h \
	quorum/patience.c quorum/patience.h \
	quorum/reason.c quorum/reason.h \
	quorum/sketch.c quorum/sketch.h \
	quorum/tail.c quorum/tail.h \
	quorum/totem_lines.c quorum/totem_lines.h \
	quorum/tuner.c quorum/tuner.h \
	quorum/vg_lock.c quorum/vg_lock.h \
	quorum/verdict.c quorum/verdict.h
PURE_ARCHIVES += quorum/libvrms-quorum-core.a

QUORUM_CORE_LIBS = quorum/libvrms-quorum-core.a $(COMMON_LIBS) -lm

# The beat area and what is known of it.
noinst_LIBRARIES += quorum/libvrms-quorum-beat.a
quorum_libvrms_quorum_beat_a_SOURCES = \
	quorum/beat.c quorum/beat.h \
	quorum/beat_area.c quorum/beat_area.h \
	quorum/fence_ring.c quorum/fence_ring.h \
	quorum/seen.c quorum/seen.h
QUORUM_BEAT_LIBS = quorum/libvrms-quorum-beat.a $(COMMON_LIBS) $(ZLIB_LIBS)

# The second opinion before a fence.
noinst_LIBRARIES += quorum/libvrms-quorum-judge.a
quorum_libvrms_quorum_judge_a_SOURCES = \
	quorum/fence_race.c quorum/fence_race.h \
	quorum/sensors.c quorum/sensors.h \
	quorum/verdict_line.c quorum/verdict_line.h \
	quorum/verdict_loop.c quorum/verdict_loop.h \
	quorum/verdict_teller.c quorum/verdict_teller.h
QUORUM_JUDGE_LIBS = quorum/libvrms-quorum-judge.a $(QUORUM_CORE_LIBS) $(QUORUM_BEAT_LIBS) \
	$(CMAP_LIBS) $(QUORUM_LIBS) $(JANSSON_LIBS)

noinst_LIBRARIES += quorum/libvrms-quorum-topology.a
quorum_libvrms_quorum_topology_a_SOURCES = \
	quorum/fence_advice.c quorum/fence_advice.h \
	quorum/fence_query.c quorum/fence_query.h \
	quorum/standing.c quorum/standing.h \
	quorum/topology.c quorum/topology.h
QUORUM_TOPOLOGY_LIBS = quorum/libvrms-quorum-topology.a $(PACEMAKER_CIB_LIBS)

fence_PROGRAMS += fence_vrms_verdict
fence_vrms_verdict_SOURCES = quorum/fence_verdict.c
fence_vrms_verdict_LDADD   = $(QUORUM_JUDGE_LIBS) $(QUORUM_TOPOLOGY_LIBS) $(DOMAIN_XML_LIBS) $(OCF_LIBS)
dist_man5_MANS = quorum/vrms_beat_area.5
nodist_man_MANS += quorum/fence_vrms_verdict.8
CLEANFILES      += quorum/fence_vrms_verdict.8

quorum/fence_vrms_verdict.8: fence_vrms_verdict$(EXEEXT)
	$(AM_V_GEN)./fence_vrms_verdict$(EXEEXT) --man > $@.tmp && mv $@.tmp $@

noinst_LIBRARIES += quorum/libvrms-quorum-file.a
quorum_libvrms_quorum_file_a_SOURCES = quorum/corosync_file.c quorum/corosync_file.h

# Questions to the daemon.
noinst_LIBRARIES += quorum/libvrms-quorum-client.a
quorum_libvrms_quorum_client_a_SOURCES = \
	quorum/guest_nets.c quorum/guest_nets.h \
	quorum/ipc.h \
	quorum/ipc_client.c \
	quorum/ipc_peer.c quorum/ipc_peer.h \
	quorum/settings.c quorum/settings.h
QUORUM_CLIENT_LIBS = quorum/libvrms-quorum-client.a $(QUORUM_BEAT_LIBS) $(OCF_LIBS) $(CMAP_LIBS) \
	$(JANSSON_LIBS) $(QB_LIBS)

# What the CIB and libvirt's numbers mean, and the line that carries it: no connection to either.
noinst_LIBRARIES += quorum/libvrms-quorum-vm.a
quorum_libvrms_quorum_vm_a_SOURCES = \
	quorum/cib_fencing.c quorum/cib_fencing.h \
	quorum/cib_copy.c quorum/cib_copy.h \
	quorum/cib_events.c quorum/cib_events.h \
	quorum/cib_losses.c quorum/cib_losses.h \
	quorum/cib_news.c quorum/cib_news.h \
	quorum/cib_vms.c quorum/cib_vms.h \
	quorum/cib_waits.c quorum/cib_waits.h \
	quorum/load.c quorum/load.h \
	quorum/vm_fail_count.c quorum/vm_fail_count.h \
	quorum/vm_line.c quorum/vm_line.h \
	quorum/vm_sign.c quorum/vm_sign.h \
	quorum/vm_word.h
QUORUM_VM_LIBS = quorum/libvrms-quorum-vm.a $(LVM_LIBS) $(HOST_LIBS) $(QUORUM_TOPOLOGY_LIBS)

# The daemon's ears: a program of its own, with the libraries of libvirt and Pacemaker.
vrmslibexec_PROGRAMS += quorum/vm-watch
quorum_vm_watch_SOURCES = \
	quorum/fencer.c quorum/fencer.h \
	quorum/hold_watch.c quorum/hold_watch.h \
	quorum/load_watch.c quorum/load_watch.h \
	quorum/pacemaker.c quorum/pacemaker.h quorum/pacemaker_versions.h \
	quorum/vm_watch.c quorum/vm_watch.h \
	quorum/vm_watch_main.c
quorum_vm_watch_LDADD = hypervisor/libvrms-libvirt.a hypervisor/libvrms-domain-xml.a $(QUORUM_VM_LIBS) $(LIBVIRT_LIBS) $(PACEMAKER_LIBS) \
	$(FENCING_LIBS) $(XML_LIBS) $(JANSSON_LIBS) $(QB_LIBS) -lpthread

# What the daemon is made of.
noinst_LIBRARIES += quorum/libvrms-quorum-daemon.a
quorum_libvrms_quorum_daemon_a_SOURCES = \
	quorum/beater.c quorum/beater.h \
	quorum/corosync.c quorum/corosync.h quorum/corosync_versions.h \
	quorum/corosync_conf.c quorum/corosync_conf.h \
	quorum/cut_off.c quorum/cut_off.h \
	quorum/cut_off_end.c quorum/cut_off_end.h \
	quorum/daemon.c quorum/daemon.h \
	quorum/daemon_claim.c quorum/daemon_claim.h \
	quorum/daemon_cluster.c \
	quorum/daemon_gather.c quorum/daemon_gather.h \
	quorum/daemon_lock.c quorum/daemon_lock.h \
	quorum/daemon_lvm.c quorum/daemon_lvm.h \
	quorum/daemon_patience.c \
	quorum/daemon_ring.c \
	quorum/daemon_serve.c \
	quorum/daemon_verdict.c \
	quorum/checkup_child.c quorum/checkup_child.h \
	quorum/definitions_child.c quorum/definitions_child.h \
	quorum/gather.c quorum/gather.h \
	quorum/gather_child.c quorum/gather_child.h \
	quorum/gather_group.c quorum/gather_group.h \
	quorum/gather_questions.c \
	quorum/guardian.c quorum/guardian.h \
	quorum/ipc.c quorum/ipc.h \
	quorum/journal.c quorum/journal.h \
	quorum/message.c quorum/message.h \
	quorum/notify.c quorum/notify.h \
	quorum/pauses.c quorum/pauses.h \
	quorum/plan_child.c quorum/plan_child.h \
	quorum/ringwatch.c quorum/ringwatch.h \
	quorum/settings_print.c \
	quorum/stall.c quorum/stall.h \
	quorum/totem.c quorum/totem.h \
	quorum/upkeep.c quorum/upkeep.h \
	quorum/vm_row.c quorum/vm_row.h \
	quorum/vms.c quorum/vms.h
quorum_libvrms_quorum_daemon_a_CPPFLAGS = $(AM_CPPFLAGS) -DVRMS_LIBEXECDIR='"$(vrmslibexecdir)"' \
	-DVRMS_BINDIR='"$(bindir)"'
QUORUM_DAEMON_LIBS = quorum/libvrms-quorum-daemon.a quorum/libvrms-quorum-client.a $(QUORUM_JUDGE_LIBS) $(QUORUM_VM_LIBS) $(QUORUM_CORE_LIBS) \
	$(QUORUM_BEAT_LIBS) \
	$(OCF_LIBS) $(CPG_LIBS) $(CFG_LIBS) $(QUORUM_LIBS) $(CMAP_LIBS) $(COROSYNC_LIBS) $(JANSSON_LIBS) $(QB_LIBS) -lpthread

sbin_PROGRAMS += vrmsd
vrmsd_SOURCES = quorum/vrmsd.c
vrmsd_LDADD   = $(QUORUM_DAEMON_LIBS)

dist_man_MANS   += quorum/vrmsd.8 quorum/vrms_failures.7
nodist_man_MANS += quorum/vrmsd.conf.5
CLEANFILES      += quorum/vrmsd.conf.5 quorum/vrmsd.conf.example

quorum/vrmsd.conf.5: vrmsd$(EXEEXT)
	$(AM_V_GEN)./vrmsd$(EXEEXT) --man > $@.tmp && mv $@.tmp $@

quorum/vrmsd.conf.example: vrmsd$(EXEEXT)
	$(AM_V_GEN)./vrmsd$(EXEEXT) --example > $@.tmp && mv $@.tmp $@
