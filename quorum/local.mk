# SPDX-License-Identifier: GPL-2.0-or-later

# Each directory has one archive.  The linker takes only the objects that a program uses, and with
# --as-needed only their shared libraries.

# The pure decisions, which the daemon and the simulator both link.
noinst_LIBRARIES += quorum/libvrms-quorum-core.a
quorum_libvrms_quorum_core_a_SOURCES = \
	quorum/core/agree.c quorum/core/agree.h \
	quorum/core/claim.c quorum/core/claim.h quorum/core/heuristic.h \
	quorum/core/latency.c quorum/core/latency.h \
	quorum/core/loads.c quorum/core/loads.h \
	quorum/core/members.c quorum/core/members.h \
	quorum/core/need.c quorum/core/need.h \
	quorum/core/sickness.c quorum/core/sickness.h \
	quorum/core/plan_timer.c quorum/core/plan_timer.h \
	quorum/core/preconditions.c quorum/core/preconditions.h \
	quorum/core/quantiles.c quorum/core/quantiles.h \
	quorum/core/race.c quorum/core/race.h \
	quorum/core/reason.c quorum/core/reason.h \
	quorum/core/remote.c quorum/core/remote.h \
	quorum/core/stall_model.c quorum/core/stall_model.h \
	quorum/core/totem_lines.c quorum/core/totem_lines.h \
	quorum/core/tuner.c quorum/core/tuner.h \
	quorum/core/verdict.c quorum/core/verdict.h \
	quorum/core/vg_lock.c quorum/core/vg_lock.h \
	quorum/core/vm_failure.c quorum/core/vm_failure.h \
	quorum/core/watchdog.c quorum/core/watchdog.h
PURE_ARCHIVES += quorum/libvrms-quorum-core.a
QUORUM_CORE_LIBS = quorum/libvrms-quorum-core.a $(COMMON_LIBS) -lm

# The disk heartbeat on the SAN.
noinst_LIBRARIES += quorum/libvrms-quorum-beat.a
quorum_libvrms_quorum_beat_a_SOURCES = \
	quorum/beat/beat.c quorum/beat/beat.h \
	quorum/beat/beat_area.c quorum/beat/beat_area.h \
	quorum/beat/beat_cache.c quorum/beat/beat_cache.h \
	quorum/beat/beat_readers.c quorum/beat/beat_readers.h \
	quorum/beat/beat_remote.c quorum/beat/beat_remote.h quorum/beat/beat_handle.h \
	quorum/beat/beat_thread.c quorum/beat/beat_thread.h
QUORUM_BEAT_LIBS = quorum/libvrms-quorum-beat.a $(COMMON_LIBS) $(ZLIB_LIBS)

# The adapter to corosync.
noinst_LIBRARIES += quorum/libvrms-quorum-corosync.a
quorum_libvrms_quorum_corosync_a_SOURCES = \
	quorum/corosync/corosync.c quorum/corosync/corosync.h \
	quorum/corosync/corosync_conf.c quorum/corosync/corosync_conf.h \
	quorum/corosync/corosync_file.c quorum/corosync/corosync_file.h \
	quorum/corosync/corosync_versions.h \
	quorum/corosync/message.c quorum/corosync/message.h \
	quorum/corosync/ringwatch.c quorum/corosync/ringwatch.h \
	quorum/corosync/token_restorer.c quorum/corosync/token_restorer.h \
	quorum/corosync/totem.c quorum/corosync/totem.h
QUORUM_COROSYNC_LIBS = quorum/libvrms-quorum-corosync.a $(QUORUM_CORE_LIBS) \
	$(CPG_LIBS) $(CFG_LIBS) $(QUORUM_LIBS) $(CMAP_LIBS) $(COROSYNC_LIBS) $(QB_LIBS)

# The meaning of the cluster's settings and of this host's links for fencing.
noinst_LIBRARIES += quorum/libvrms-quorum-fencing.a
quorum_libvrms_quorum_fencing_a_SOURCES = \
	quorum/fencing/cib_fencing.c quorum/fencing/cib_fencing.h \
	quorum/fencing/fence_advice.c quorum/fencing/fence_advice.h \
	quorum/fencing/fence_ring.c quorum/fencing/fence_ring.h \
	quorum/fencing/guest_nets.c quorum/fencing/guest_nets.h \
	quorum/fencing/host_policy.c quorum/fencing/host_policy.h \
	quorum/fencing/port_probe.c quorum/fencing/port_probe.h \
	quorum/fencing/remote_facts.c quorum/fencing/remote_facts.h \
	quorum/fencing/sbd_conf.c quorum/fencing/sbd_conf.h \
	quorum/fencing/storage_route.c quorum/fencing/storage_route.h \
	quorum/fencing/topology.c quorum/fencing/topology.h
QUORUM_FENCING_LIBS = quorum/libvrms-quorum-fencing.a $(PACEMAKER_CIB_LIBS) $(CMAP_LIBS)

# The settings, sockets and messages that vrmsd shares with its clients.
noinst_LIBRARIES += quorum/libvrms-quorum-api.a
quorum_libvrms_quorum_api_a_SOURCES = \
	quorum/api/gather.c quorum/api/gather.h \
	quorum/api/questions.h \
	quorum/api/ipc.c quorum/api/ipc.h \
	quorum/api/ipc_client.c \
	quorum/api/relay.c quorum/api/relay.h \
	quorum/api/settings.c quorum/api/settings.h \
	quorum/api/settings_print.c \
	quorum/api/verdict_socket.c quorum/api/verdict_socket.h \
	quorum/api/vm_message.h \
	quorum/api/prefork.c quorum/api/prefork.h \
	quorum/api/vm_socket.c quorum/api/vm_socket.h
QUORUM_API_LIBS = quorum/libvrms-quorum-api.a $(QUORUM_FENCING_LIBS) $(QUORUM_BEAT_LIBS) \
	$(OCF_LIBS) $(JANSSON_LIBS) $(QB_LIBS) $(GNUTLS_LIBS)

# fence_vrms_verdict, the second opinion before a fence.
noinst_LIBRARIES += quorum/libvrms-quorum-verdict.a
quorum_libvrms_quorum_verdict_a_SOURCES = \
	quorum/verdict/events.c quorum/verdict/events.h \
	quorum/verdict/fence_query.c quorum/verdict/fence_query.h \
	quorum/verdict/race_client.c quorum/verdict/race_client.h \
	quorum/verdict/reconnect.c quorum/verdict/reconnect.h \
	quorum/verdict/sensors.c quorum/verdict/sensors.h \
	quorum/verdict/verdict_loop.c quorum/verdict/verdict_loop.h
QUORUM_VERDICT_LIBS = quorum/libvrms-quorum-verdict.a $(QUORUM_API_LIBS) $(QUORUM_CORE_LIBS) \
	$(DOMAIN_XML_LIBS) $(QUORUM_LIBS)

fence_PROGRAMS += fence_vrms_verdict
fence_vrms_verdict_SOURCES = quorum/verdict/fence_verdict.c
fence_vrms_verdict_LDADD   = $(QUORUM_VERDICT_LIBS)
dist_man_MANS   += quorum/vrms_beat_area.5
nodist_man_MANS += quorum/fence_vrms_verdict.8
CLEANFILES      += quorum/fence_vrms_verdict.8

quorum/fence_vrms_verdict.8: fence_vrms_verdict$(EXEEXT)
	$(AM_V_GEN)./fence_vrms_verdict$(EXEEXT) --man > $@.tmp && mv $@.tmp $@

# vm-watch.  "vrms" uses only the parts that need neither libvirt's nor Pacemaker's libraries.
noinst_LIBRARIES += quorum/libvrms-quorum-watch.a
quorum_libvrms_quorum_watch_a_CPPFLAGS = $(AM_CPPFLAGS) -DVRMS_LIBEXECDIR='"$(vrmslibexecdir)"'
quorum_libvrms_quorum_watch_a_SOURCES = \
	quorum/watch/lost_history.c quorum/watch/lost_history.h \
	quorum/watch/lost_source.c quorum/watch/lost_source.h \
	quorum/watch/cib_events.c quorum/watch/cib_events.h \
	quorum/watch/cib_vms.c quorum/watch/cib_vms.h \
	quorum/watch/dc_watch.c quorum/watch/dc_watch.h \
	quorum/watch/fence_events.c quorum/watch/fence_events.h \
	quorum/watch/cib_repairs.c quorum/watch/cib_repairs.h \
	quorum/watch/libvirt_events.c quorum/watch/libvirt_events.h \
	quorum/watch/load.c quorum/watch/load.h \
	quorum/watch/qemu_watch.c quorum/watch/qemu_watch.h \
	quorum/watch/load_watch.c quorum/watch/load_watch.h \
	quorum/watch/pacemaker.c quorum/watch/pacemaker.h \
	quorum/watch/pacemaker_versions.h \
	quorum/watch/remote_views.c quorum/watch/remote_views.h \
	quorum/watch/remote_watch.c quorum/watch/remote_watch.h \
	quorum/watch/resources.c quorum/watch/resources.h \
	quorum/watch/vm_fail_count.c quorum/watch/vm_fail_count.h \
	quorum/watch/vm_reports.c quorum/watch/vm_reports.h \
	quorum/watch/vm_watch.c quorum/watch/vm_watch.h
QUORUM_WATCH_LIBS = quorum/libvrms-quorum-watch.a $(LVM_LIBS) $(HOST_LIBS) $(QUORUM_API_LIBS) \
	$(DOMAIN_XML_LIBS)

vrmslibexec_PROGRAMS += quorum/vm-watch
quorum_vm_watch_SOURCES = quorum/watch/vm_watch_main.c
quorum_vm_watch_LDADD   = quorum/libvrms-quorum-watch.a lib/hypervisor/libvrms-libvirt.a \
	lib/hypervisor/libvrms-domain-xml.a $(QUORUM_WATCH_LIBS) $(LIBVIRT_LIBS) $(PACEMAKER_LIBS) \
	$(FENCING_LIBS) $(XML_LIBS) -lpthread

# vrmsd.
noinst_LIBRARIES += quorum/libvrms-quorum-daemon.a
quorum_libvrms_quorum_daemon_a_SOURCES = \
	quorum/daemon/daemon.c quorum/daemon/daemon.h \
	quorum/daemon/daemon_claim.c quorum/daemon/daemon_claim.h \
	quorum/daemon/daemon_cluster.c \
	quorum/daemon/daemon_gather.c quorum/daemon/daemon_gather.h \
	quorum/daemon/balance_job.c quorum/daemon/balance_job.h \
	quorum/daemon/daemon_jobs.c quorum/daemon/daemon_jobs.h \
	quorum/daemon/daemon_lock.c quorum/daemon/daemon_lock.h \
	quorum/daemon/daemon_preconditions.c \
	quorum/daemon/daemon_reload.c quorum/daemon/daemon_reload.h \
	quorum/daemon/daemon_ring.c \
	quorum/daemon/daemon_serve.c \
	quorum/daemon/daemon_verdict.c \
	quorum/daemon/folder_watch.c quorum/daemon/folder_watch.h \
	quorum/daemon/gather_group.c quorum/daemon/gather_group.h \
	quorum/daemon/job.c quorum/daemon/job.h \
	quorum/daemon/journal.c quorum/daemon/journal.h \
	quorum/daemon/marked_jobs.c quorum/daemon/marked_jobs.h \
	quorum/daemon/notify.c quorum/daemon/notify.h \
	quorum/daemon/pauses.c quorum/daemon/pauses.h \
	quorum/daemon/plan_job.c quorum/daemon/plan_job.h \
	quorum/daemon/remote_fencing.c quorum/daemon/remote_fencing.h \
	quorum/daemon/self_stop.c quorum/daemon/self_stop.h \
	quorum/daemon/stall.c quorum/daemon/stall.h \
	quorum/daemon/stuck_socket.c quorum/daemon/stuck_socket.h \
	quorum/daemon/vm_row.c quorum/daemon/vm_row.h \
	quorum/daemon/vms.c quorum/daemon/vms.h
quorum_libvrms_quorum_daemon_a_CPPFLAGS = $(AM_CPPFLAGS) -DVRMS_LIBEXECDIR='"$(vrmslibexecdir)"' \
	-DVRMS_BINDIR='"$(bindir)"'
QUORUM_DAEMON_LIBS = quorum/libvrms-quorum-daemon.a $(LVM_LIBS) $(HOST_LIBS) $(QUORUM_API_LIBS) \
	$(QUORUM_COROSYNC_LIBS) -lpthread

sbin_PROGRAMS += vrmsd
vrmsd_SOURCES = quorum/daemon/vrmsd.c
vrmsd_LDADD   = $(QUORUM_DAEMON_LIBS)

dist_man_MANS   += quorum/vrmsd.8 quorum/vrms_failures.7
nodist_man_MANS += quorum/vrmsd.conf.5
CLEANFILES      += quorum/vrmsd.conf.5 quorum/vrmsd.conf.example

quorum/vrmsd.conf.5: vrmsd$(EXEEXT)
	$(AM_V_GEN)./vrmsd$(EXEEXT) --man > $@.tmp && mv $@.tmp $@

quorum/vrmsd.conf.example: vrmsd$(EXEEXT)
	$(AM_V_GEN)./vrmsd$(EXEEXT) --example > $@.tmp && mv $@.tmp $@
