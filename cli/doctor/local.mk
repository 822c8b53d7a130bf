# SPDX-License-Identifier: GPL-2.0-or-later

vrms_SOURCES += \
	cli/doctor/beat_place.c cli/doctor/beat_place.h \
	cli/doctor/check.c cli/doctor/check.h \
	cli/doctor/checks_devices.c \
	cli/doctor/checks_domain.c \
	cli/doctor/checks_drift.c \
	cli/doctor/checks_fence.c \
	cli/doctor/checks_guards.c cli/doctor/guards.h \
	cli/doctor/checks_host.c \
	cli/doctor/checks_limits.c \
	cli/doctor/checks_moves.c cli/doctor/checks_plan.c \
	cli/doctor/checks_remote.c \
	cli/doctor/checks_qdevice.c cli/doctor/qdevice.h \
	cli/doctor/checks_ring.c \
	cli/doctor/checks_san.c \
	cli/doctor/checks_vm.c \
	cli/doctor/checkup.c cli/doctor/checkup.h \
	cli/doctor/unfit.c cli/doctor/unfit.h \
	cli/doctor/command.c \
	cli/doctor/doctor.h \
	cli/doctor/facts.c cli/doctor/facts.h \
	cli/doctor/facts_folder.c \
	cli/doctor/fenceable.c cli/doctor/fenceable.h \
	cli/doctor/remote_settings.c cli/doctor/remote_settings.h \
	cli/doctor/run_checks.c \
	cli/doctor/mentions.c cli/doctor/mentions.h \
	cli/doctor/mute.c cli/doctor/mute.h \
	cli/doctor/print.c cli/doctor/print.h \
	cli/doctor/probe.c cli/doctor/probe.h \
	cli/doctor/probe_cluster.c \
	cli/doctor/probe_devices.c \
	cli/doctor/probe_libvirt.c \
	cli/doctor/probe_readiness.c \
	cli/doctor/probe_ring.c \
	cli/doctor/probe_san.c \
	cli/doctor/probe_system.c
vrms_LDADD += lib/san/libvrms-san.a $(VM_LIBS) $(LIBVIRT_ADAPTER_LIBS) $(QUORUM_FENCING_LIBS) backup/libvrms-backup-core.a \
	quorum/libvrms-quorum-corosync.a $(HOST_LIBS) $(QUORUM_CORE_LIBS) $(ZLIB_LIBS)

dist_man_MANS   += cli/doctor/vrms-doctor.8
nodist_man_MANS += cli/doctor/vrms-doctor.7
CLEANFILES      += cli/doctor/vrms-doctor.7

cli/doctor/vrms-doctor.7: vrms$(EXEEXT)
	$(AM_V_GEN)./vrms$(EXEEXT) doctor manual > $@.tmp && mv $@.tmp $@
