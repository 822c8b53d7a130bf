# SPDX-License-Identifier: GPL-2.0-or-later
#
# "make check-long" gives each parser its seeds and a few hundred inputs.  "make fuzz" gives it
# FUZZ_SECONDS of processor time, and prints its coverage.

LONG_TESTS += tests/fuzz/run.sh
EXTRA_DIST += tests/fuzz/run.sh tests/fuzz/seeds.sh tests/fuzz/targets.mk tests/fuzz/fuzz.h tests/fuzz/fuzz.c \
	tests/fuzz/agents.c tests/fuzz/backup.c tests/fuzz/cli.c tests/fuzz/cluster.c tests/fuzz/common.c \
	tests/fuzz/quorum.c tests/fuzz/repository.c tests/fuzz/simulator.c tests/fuzz/storage.c \
	tests/fuzz/arguments.c tests/fuzz/facts.c tests/fuzz/host_files.c tests/fuzz/lines.c tests/fuzz/tool_output.c \
	tests/fuzz/definitions.c tests/fuzz/records.c tests/fuzz/typed.c

.PHONY: fuzz clean-fuzz distclean-fuzz
fuzz: all
	srcdir=$(top_srcdir) FUZZ_SECONDS=$${FUZZ_SECONDS:-1200} $(top_srcdir)/tests/fuzz/run.sh

# The corpus has taken hours, so "make clean" keeps it.
clean-local: clean-fuzz
clean-fuzz:
	rm -rf tests/fuzz/short tests/fuzz/long
distclean-local: distclean-fuzz
distclean-fuzz:
	rm -rf tests/fuzz/corpus tests/fuzz/found

fuzz_rules = $(wildcard tests/fuzz/short/*/*.d tests/fuzz/short/*/*/*.d)
tests/fuzz/run.log: tests/cli/import_lib.sh tests/fuzz/seeds.sh tests/fuzz/targets.mk \
	$(wildcard $(sort $(filter %.c %.h,$(shell cat /dev/null $(fuzz_rules)))))
