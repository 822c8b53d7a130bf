# SPDX-License-Identifier: GPL-2.0-or-later

backup_tests = \
	tests/unit/backup/test_calendar \
	tests/unit/backup/test_verify \
	tests/unit/backup/test_chain \
	tests/unit/backup/test_cluster \
	tests/unit/backup/test_definition \
	tests/unit/backup/test_distant \
	tests/unit/backup/test_extent \
	tests/unit/backup/test_format \
	tests/unit/backup/test_history \
	tests/unit/backup/test_live \
	tests/unit/backup/test_lock \
	tests/unit/backup/test_pack \
	tests/unit/backup/test_plan \
	tests/unit/backup/test_policy \
	tests/unit/backup/test_sharing \
	tests/unit/backup/test_record \
	tests/unit/backup/test_remote \
	tests/unit/backup/test_recovery_key \
	tests/unit/backup/test_retention \
	tests/unit/backup/test_state \
	tests/unit/backup/test_schedule \
	tests/unit/backup/test_status \
	tests/unit/backup/test_tampering \
	tests/unit/backup/test_unpack \
	tests/unit/backup/test_zone
UNIT_TESTS += $(backup_tests)
backup_test_libs = tests/fakes/libbackup-fakes.a $(BACKUP_FILES_LIBS) $(BACKUP_LIVE_LIBS) $(BACKUP_REMOTE_LIBS)
$(backup_tests): LDADD = $(backup_test_libs) $(CHECK_LIBS)
$(backup_tests): $(filter %.a,$(backup_test_libs))

check_LIBRARIES += tests/fakes/libbackup-fakes.a
tests_fakes_libbackup_fakes_a_SOURCES = \
	tests/fakes/backup_world.c tests/fakes/backup_world.h \
	tests/fakes/source_memory.c tests/fakes/source_memory.h \
	tests/fakes/store_memory.c tests/fakes/store_memory.h

# The test keeps the list of a state in memory.
tests_unit_backup_test_state_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=vrms_s3_put,--wrap=vrms_s3_get
