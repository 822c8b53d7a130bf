# SPDX-License-Identifier: GPL-2.0-or-later

pacemaker_tests = \
	tests/unit/pacemaker/test_cib \
	tests/unit/pacemaker/test_cib_allowed \
	tests/unit/pacemaker/test_cib_change \
	tests/unit/pacemaker/test_cib_copy \
	tests/unit/pacemaker/test_cib_definition \
	tests/unit/pacemaker/test_cib_follow \
	tests/unit/pacemaker/test_cib_migration \
	tests/unit/pacemaker/test_cib_site \
	tests/unit/pacemaker/test_cib_start_order \
	tests/unit/pacemaker/test_effects \
	tests/unit/pacemaker/test_cib_users
UNIT_TESTS += $(pacemaker_tests)
# All users of the reader.
pacemaker_test_libs = $(BACKUP_LIVE_LIBS) $(SIM_LIBS) $(QUORUM_WATCH_LIBS) $(QUORUM_FENCING_LIBS) \
	$(PLACEMENT_IO_LIBS) $(XML_LIBS) $(JANSSON_LIBS) $(QB_LIBS)
$(pacemaker_tests): LDADD = $(pacemaker_test_libs) $(CHECK_LIBS)
$(pacemaker_tests): $(filter %.a,$(pacemaker_test_libs))

tests_unit_pacemaker_test_cib_change_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=vrms_deadline_pause
tests_unit_pacemaker_test_cib_copy_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=socket,--wrap=connect
tests_unit_pacemaker_test_cib_follow_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=vrms_cib_copy_subscribe,--wrap=vrms_cib_copy_text,--wrap=vrms_cib_fetch_joined

EXTRA_DIST += tests/unit/pacemaker/everything.xml
tests_unit_pacemaker_test_cib_users_SOURCES = tests/unit/pacemaker/test_cib_users.c simulator/import/cib_import.c simulator/import/cib_rules.c \
	simulator/import/cib_fence.c simulator/import/cib_notes.c
tests_unit_pacemaker_test_cib_users_CFLAGS = $(AM_CFLAGS) -DEXAMPLES='"$(abs_top_srcdir)/tests/unit/pacemaker"'
