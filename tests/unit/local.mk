# SPDX-License-Identifier: GPL-2.0-or-later
#
# One Check program per module: tests/unit/FOLDER/test_MODULE.c.  To add one, add its name to
# tests/unit/FOLDER.mk.  A folder's tests are linked with the same archives: the linker takes from
# them only what the test calls.

UNIT_TESTS =
LDADD = $(CHECK_LIBS)

include tests/unit/agents.mk
include tests/unit/backup.mk
include tests/unit/cli.mk
include tests/unit/common.mk
include tests/unit/hypervisor.mk
include tests/unit/lab.mk
include tests/unit/ocf.mk
include tests/unit/pacemaker.mk
include tests/unit/placement.mk
include tests/unit/quorum.mk
include tests/unit/san.mk
include tests/unit/simulator.mk

check_PROGRAMS += $(UNIT_TESTS)
TESTS          += $(UNIT_TESTS)
EXTRA_DIST     += tests/unit/digest.h tests/unit/own_run.h tests/unit/unit.h

# Optimising the tests' own code takes longer than running it.
tests/unit/%.o: CFLAGS += -O0 -U_FORTIFY_SOURCE
# gold links them in a third of the time.
$(UNIT_TESTS): LDFLAGS += $(if $(wildcard /usr/bin/ld.gold),-fuse-ld=gold)

.PHONY: check-unit
check-unit:
	+$(MAKE) $(AM_MAKEFLAGS) check TESTS='$(UNIT_TESTS)'
