# SPDX-License-Identifier: GPL-2.0-or-later

# Pure: no I/O, no clock.
noinst_LIBRARIES += placement/libvrms-placement.a
placement_libvrms_placement_a_SOURCES = \
	placement/core/amend.c \
	placement/core/arena.h \
	placement/core/assign.c placement/core/level.c \
	placement/core/balancer.c placement/core/balancer.h \
	placement/core/batch.c \
	placement/core/bound.c placement/core/bound.h \
	placement/core/classes.c placement/core/classes.h \
	placement/core/decide.c \
	placement/core/down.c \
	placement/core/drain.c \
	placement/core/failover.c placement/core/failover.h placement/core/failover_data.h \
	placement/core/failover_case.c \
	placement/core/follow.c \
	placement/core/growth.c placement/core/growth.h \
	placement/core/guard.c placement/core/guard.h \
	placement/core/keep.c placement/core/keep.h \
	placement/core/model.c placement/core/model.h placement/core/model_data.h placement/core/model_get.c \
	placement/core/branches.c \
	placement/core/outcome.c placement/core/outcome.h \
	placement/core/pairs.c \
	placement/core/planner.c placement/core/planner.h placement/core/planner_data.h \
	placement/core/ranks.c \
	placement/core/rebalance.c \
	placement/core/room.c \
	placement/core/rules.c \
	placement/core/search.h \
	placement/core/shift.c \
	placement/core/solver.c placement/core/solver.h \
	placement/core/sort.c placement/core/sort.h \
	placement/core/spread.c \
	placement/core/state.c placement/core/state.h \
	placement/core/survive.c placement/core/survive.h \
	placement/core/trim.c \
	placement/core/units.c
PURE_ARCHIVES += placement/libvrms-placement.a

# Readers of cluster states: files, JSON, XML.
noinst_LIBRARIES += placement/libvrms-placement-io.a
placement_libvrms_placement_io_a_SOURCES = \
	placement/io/cib_colocations.c \
	placement/io/cib_exclusive.c placement/io/cib_exclusive.h \
	placement/io/cib_import.h \
	placement/io/cib_lists.c \
	placement/io/cib_locations.c \
	placement/io/cib_dependencies.c \
	placement/io/cib_moves.c placement/io/cib_moves.h \
	placement/io/cib_write.c placement/io/cib_write.h \
	placement/io/declared.c \
	placement/io/draft.c placement/io/draft.h \
	placement/io/ganeti.h placement/io/ganeti_tags.c \
	placement/io/import.c placement/io/import.h \
	placement/io/import_cib.c \
	placement/io/import_ganeti.c \
	placement/io/import_json.c \
	placement/io/load.c

PLACEMENT_LIBS    = placement/libvrms-placement.a
PLACEMENT_IO_LIBS = placement/libvrms-placement-io.a $(PLACEMENT_LIBS) $(PACEMAKER_CIB_LIBS)

dist_man_MANS += placement/vrms_state.5
