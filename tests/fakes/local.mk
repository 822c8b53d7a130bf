# SPDX-License-Identifier: GPL-2.0-or-later
#
# Programs that stand in for real parts in the tests.

check_PROGRAMS += tests/fakes/fence_dummy tests/fakes/ocf_dummy
tests_fakes_fence_dummy_SOURCES = tests/fakes/fence_dummy.c
tests_fakes_fence_dummy_LDADD   = $(OCF_LIBS)
tests_fakes_ocf_dummy_SOURCES   = tests/fakes/ocf_dummy.c
tests_fakes_ocf_dummy_LDADD     = $(OCF_LIBS)

# Preloaded, and built, by tests/lab/verdict.sh, tests/cli/backup_maintenance.sh and tests/lab/backup-model.sh.
EXTRA_DIST += tests/fakes/clock_step.c tests/fakes/bad_disk.c tests/fakes/step_faults.c tests/fakes/repair_tcg.c

check_PROGRAMS += tests/fakes/vrmsd_stand_in
tests_fakes_vrmsd_stand_in_LDADD = $(QUORUM_WATCH_LIBS)
EXTRA_DIST += tests/fakes/cluster.py tests/fakes/stand_in.sh
stand_in_tests = tests/cli/disk_guard.log \
	tests/cli/balancer.log tests/cli/site.log tests/cli/status.log tests/cli/metrics.log tests/lab/page-file.log
$(stand_in_tests): tests/fakes/vrmsd_stand_in
