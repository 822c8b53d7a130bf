# SPDX-License-Identifier: GPL-2.0-or-later

# Pure: what logs and disks say.
noinst_LIBRARIES += lab/libvrms-timeline.a
lab_libvrms_timeline_a_SOURCES = \
	lab/chaos/chaos_round.c lab/chaos/chaos_round.h \
	lab/chaos/chaos_rules.c lab/chaos/chaos_rules.h \
	lab/chaos/history.c lab/chaos/history.h \
	lab/demo/figures.c lab/demo/figures.h \
	lab/guest/guest.h lab/guest/guest_record.c \
	lab/demo/timeline.c lab/demo/timeline.h
PURE_ARCHIVES += lab/libvrms-timeline.a

noinst_LIBRARIES += lab/libvrms-vms.a
lab_libvrms_vms_a_SOURCES = \
	lab/chaos/chaos.c lab/chaos/observe.c \
	lab/cluster/cluster.c lab/cluster/cluster.h \
	lab/demo/demo.c lab/demo/demo.h \
	lab/demo/demo_run.c lab/demo/demo_run.h \
	lab/demo/demo_outage.c \
	lab/demo/demo_san.c \
	lab/demo/demo_short.c \
	lab/demo/demo_show.c \
	lab/demo/demo_table.c \
	lab/demo/demo_token.c \
	lab/demo/demo_victim.c \
	lab/guest/guest.c \
	lab/guest/bootsector.S \
	lab/guest/files.S \
	lab/chaos/observer.c lab/chaos/observer.h \
	lab/chaos/status_check.c lab/chaos/status_check.h \
	lab/chaos/uplink.c lab/chaos/uplink.h \
	lab/chaos/history_watch.c lab/chaos/history_watch.h \
	lab/chaos/receiver.c lab/chaos/receiver.h \
	lab/chaos/restarts.c lab/chaos/restarts.h \
	lab/node/tail.c lab/node/tail.h \
	lab/guest/vm.h lab/cluster/vm_xml.c \
	lab/command/command_vm.c \
	lab/cluster/vm_files.c lab/cluster/vm_files.h
lab_libvrms_vms_a_CPPFLAGS = $(AM_CPPFLAGS) -DVRMS_LIBEXECDIR='"$(vrmslibexecdir)"'
EXTRA_DIST += lab/chaos/chaos.sh lab/node/mapper.sh lab/guest/init lab/guest/build-linux.sh \
	lab/node/fetch-remoted.sh
lab/guest/libvrms_vms_a-files.$(OBJEXT) lab/guest/files.$(OBJEXT): \
	lab/chaos/chaos.sh lab/node/mapper.sh lab/guest/init lab/guest/build-linux.sh \
	lab/node/fetch-remoted.sh

LAB_VM_LIBS = lab/libvrms-vms.a lab/libvrms-timeline.a
