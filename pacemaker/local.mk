# SPDX-License-Identifier: GPL-2.0-or-later

# The one reader of Pacemaker's CIB.
noinst_LIBRARIES += pacemaker/libvrms-pacemaker.a
pacemaker_libvrms_pacemaker_a_SOURCES = \
	pacemaker/cib.c pacemaker/cib.h pacemaker/cib_data.h \
	pacemaker/cib_allowed.c pacemaker/cib_allowed.h \
	pacemaker/cib_change.c pacemaker/cib_change.h \
	pacemaker/cib_current.c pacemaker/cib_current.h \
	pacemaker/cib_dates.c \
	pacemaker/cib_definition.c pacemaker/cib_definition.h \
	pacemaker/cib_edit.c pacemaker/cib_edit.h \
	pacemaker/cib_health.c \
	pacemaker/cib_hold.c pacemaker/cib_hold.h \
	pacemaker/cib_nodes.c \
	pacemaker/cib_off.c pacemaker/cib_off.h \
	pacemaker/cib_ops.c pacemaker/cib_ops.h \
	pacemaker/cib_pairs.c \
	pacemaker/cib_reprobe.h \
	pacemaker/cib_resources.c \
	pacemaker/cib_rules.c \
	pacemaker/cib_runs.c \
	pacemaker/cib_site.c pacemaker/cib_site.h \
	pacemaker/cib_start_order.c pacemaker/cib_start_order.h \
	pacemaker/cib_versions.c pacemaker/cib_versions.h \
	pacemaker/cibadmin.c pacemaker/cibadmin.h \
	pacemaker/controller.c pacemaker/controller.h
PACEMAKER_CIB_LIBS = pacemaker/libvrms-pacemaker.a $(COMMON_LIBS) $(XML_LIBS)
