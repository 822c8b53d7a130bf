# SPDX-License-Identifier: GPL-2.0-or-later

# The one reader of Pacemaker's CIB.
noinst_LIBRARIES += lib/pacemaker/libvrms-pacemaker.a
lib_pacemaker_libvrms_pacemaker_a_SOURCES = \
	lib/pacemaker/cib.c lib/pacemaker/cib.h lib/pacemaker/cib_data.h lib/pacemaker/cib_in_force.h \
	lib/pacemaker/cib_allowed.c lib/pacemaker/cib_allowed.h \
	lib/pacemaker/cib_change.c lib/pacemaker/cib_change.h \
	lib/pacemaker/cib_copy.c lib/pacemaker/cib_copy.h \
	lib/pacemaker/cib_current.c lib/pacemaker/cib_current.h \
	lib/pacemaker/cib_dates.c \
	lib/pacemaker/cib_definition.c lib/pacemaker/cib_definition.h \
	lib/pacemaker/cib_edit.c lib/pacemaker/cib_edit.h \
	lib/pacemaker/cib_follow.c lib/pacemaker/cib_follow.h \
	lib/pacemaker/cib_health.c \
	lib/pacemaker/cib_hold.c lib/pacemaker/cib_hold.h \
	lib/pacemaker/cib_migration.c lib/pacemaker/cib_migration.h \
	lib/pacemaker/cib_nodes.c \
	lib/pacemaker/cib_off.c lib/pacemaker/cib_off.h \
	lib/pacemaker/cib_ops.c lib/pacemaker/cib_ops.h \
	lib/pacemaker/cib_pairs.c \
	lib/pacemaker/cib_references.c lib/pacemaker/cib_references.h \
	lib/pacemaker/cib_resources.c \
	lib/pacemaker/cib_rules.c \
	lib/pacemaker/cib_runs.c \
	lib/pacemaker/cib_send.c lib/pacemaker/cib_send.h \
	lib/pacemaker/cib_sick.c lib/pacemaker/cib_sick.h \
	lib/pacemaker/cib_site.c lib/pacemaker/cib_site.h \
	lib/pacemaker/cib_vm_settings.c lib/pacemaker/cib_vm_settings.h \
	lib/pacemaker/cib_start_order.c lib/pacemaker/cib_start_order.h \
	lib/pacemaker/cib_versions.c lib/pacemaker/cib_versions.h \
	lib/pacemaker/cibadmin.c lib/pacemaker/cibadmin.h \
	lib/pacemaker/controller.c lib/pacemaker/controller.h \
	lib/pacemaker/effects.c lib/pacemaker/effects.h \
	lib/pacemaker/ipc_buffer.c lib/pacemaker/ipc_buffer.h \
	lib/pacemaker/scheduler.c lib/pacemaker/scheduler.h
lib/pacemaker/cib_send.$(OBJEXT): FOLDER_CPPFLAGS += -DVRMS_LIBEXECDIR='"$(vrmslibexecdir)"'
PACEMAKER_CIB_LIBS = lib/pacemaker/libvrms-pacemaker.a $(COMMON_LIBS) $(XML_LIBS)
