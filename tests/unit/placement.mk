# SPDX-License-Identifier: GPL-2.0-or-later

placement_tests = \
	tests/unit/placement/test_answers \
	tests/unit/placement/test_balancer \
	tests/unit/placement/test_cib \
	tests/unit/placement/test_exact \
	tests/unit/placement/test_failover \
	tests/unit/placement/test_growth \
	tests/unit/placement/test_import \
	tests/unit/placement/test_keep \
	tests/unit/placement/test_model \
	tests/unit/placement/test_moves \
	tests/unit/placement/test_planner \
	tests/unit/placement/test_properties \
	tests/unit/placement/test_room
UNIT_TESTS += $(placement_tests)
placement_test_libs = $(PLACEMENT_IO_LIBS) $(COMMON_LIBS) $(XML_LIBS) $(JANSSON_LIBS) $(QB_LIBS)
$(placement_tests): LDADD = $(placement_test_libs) $(CHECK_LIBS)
$(placement_tests): $(filter %.a,$(placement_test_libs))

EXTRA_DIST += tests/unit/placement/placement_cluster.h tests/unit/placement/placement_outcome.h doc/examples/state.json
tests_unit_placement_test_import_CFLAGS = $(AM_CFLAGS) -DEXAMPLES='"$(abs_top_srcdir)/doc/examples"'
