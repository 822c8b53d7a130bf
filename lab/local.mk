# SPDX-License-Identifier: GPL-2.0-or-later

noinst_LIBRARIES += lab/libvrms-lab.a
lab_libvrms_lab_a_SOURCES = \
	lab/node/array.c lab/node/array.h lab/command/command_array.c \
	lab/demo/cpu_idle.c lab/demo/cpu_idle.h \
	lab/node/command_rows.c lab/node/command_rows.h \
	lab/command/command_blank.c \
	lab/command/command_lab.c \
	lab/command/command_logs.c \
	lab/command/command_network.c \
	lab/command/command_node.c \
	lab/command/command_san.c \
	lab/command/command_status.c \
	lab/node/cpu_affinity.c lab/node/cpu_affinity.h \
	lab/node/disk.c lab/node/disk.h \
	lab/node/down.c lab/node/down.h \
	lab/node/enter.c lab/node/enter.h \
	lab/node/mounts.c lab/node/mounts.h \
	lab/node/internal.h \
	lab/node/iscsi.c lab/node/iscsi.h \
	lab/node/switch_daemon.c lab/node/switch_daemon.h \
	lab/node/lab.c lab/node/lab.h \
	lab/command/log_line.c lab/command/log_line.h \
	lab/node/lvm.c lab/node/lvm.h \
	lab/node/view.c lab/node/view.h \
	lab/node/network.c lab/node/network.h \
	lab/node/node.c lab/node/node.h \
	lab/node/node_boot.c \
	lab/node/node_init.c \
	lab/node/node_shutdown.c lab/node/node_shutdown.h \
	lab/node/partition.c lab/node/partition.h \
	lab/node/power.c lab/node/power.h \
	lab/node/power_client.c lab/node/power_client.h \
	lab/node/powerd.c lab/node/powerd.h \
	lab/node/process.c lab/node/process.h \
	lab/node/config_files.c lab/node/config_files.h \
	lab/node/requirements.c lab/node/requirements.h \
	lab/node/setup.c lab/node/setup.h \
	lab/node/storage.c lab/node/storage.h \
	lab/node/storage_fuse.c lab/node/storage_fuse.h \
	lab/node/up.c \
	lab/node/wait.c lab/node/wait.h

LAB_LIBS = $(LAB_VM_LIBS) lab/libvrms-lab.a $(LAB_VM_LIBS) $(COMMON_LIBS) $(JANSSON_LIBS) $(XML_LIBS) $(QB_LIBS) \
	$(FUSE_LIBS)

bin_PROGRAMS += vrms-lab
vrms_lab_SOURCES = lab/command/main.c
vrms_lab_LDADD   = $(LAB_LIBS)

fence_PROGRAMS += lab/fence_vrms_lab
lab_fence_vrms_lab_SOURCES = lab/node/fence_vrms_lab.c lab/node/power_client.c lab/node/power_client.h
lab_fence_vrms_lab_LDADD   = $(OCF_LIBS)

# Builds and installs only the programs that the demo and the manual's lab run.
.PHONY: install-demo
install-demo: config.h
	$(MAKE) $(AM_MAKEFLAGS) bin_PROGRAMS='vrms vrms-lab' sbin_PROGRAMS=vrmsd \
		fence_PROGRAMS='fence_vrms_verdict lab/fence_vrms_lab' vrmsagent_PROGRAMS=agents/VirtualMachine \
		vrmslibexec_PROGRAMS='agents/vm-agent agents/vm-cib-status agents/vm-utilization agents/vm-wait quorum/vm-watch' \
		$(patsubst %,install-%PROGRAMS,bin sbin fence vrmsagent vrmslibexec)

dist_man_MANS   += lab/vrms-lab.8
nodist_man_MANS += lab/fence_vrms_lab.8
CLEANFILES      += lab/fence_vrms_lab.8

lab/fence_vrms_lab.8: lab/fence_vrms_lab$(EXEEXT)
	$(AM_V_GEN)./lab/fence_vrms_lab$(EXEEXT) --man > $@.tmp && mv $@.tmp $@
EXTRA_DIST += lab/can-run.sh
