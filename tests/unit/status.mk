# SPDX-License-Identifier: GPL-2.0-or-later

status_tests = tests/unit/status/test_load tests/unit/status/test_spread
UNIT_TESTS += $(status_tests)
status_test_libs = $(PLACEMENT_LIBS) $(QUORUM_VM_LIBS) $(DOMAIN_XML_LIBS) $(XXHASH_LIBS) $(JANSSON_LIBS)
$(status_tests): LDADD = $(status_test_libs) $(CHECK_LIBS)
$(status_tests): $(filter %.a,$(status_test_libs))

tests_unit_status_test_spread_SOURCES = tests/unit/status/test_spread.c cli/status/definitions_sync.c \
	cli/status/definitions_store.c
