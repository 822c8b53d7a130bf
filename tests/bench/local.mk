# SPDX-License-Identifier: GPL-2.0-or-later
#
# "make bench": figures, not verdicts.  Needs root: the measured agents run in nodes of a lab.

bench_programs = tests/bench/bench_agents tests/bench/plain_libvirt tests/bench/wait_boots
include tests/bench/simulator.mk
include tests/bench/placement.mk
include tests/bench/backup.mk
EXTRA_PROGRAMS += $(bench_programs)
CLEANFILES += $(bench_programs)

tests_bench_bench_agents_SOURCES = tests/bench/bench_agents.c \
	tests/bench/measure.c tests/bench/measure.h
tests_bench_bench_agents_LDADD = $(VM_HOST_LIBS) $(COMMON_LIBS) $(JANSSON_LIBS)

tests_bench_plain_libvirt_SOURCES = tests/bench/plain_libvirt.c
tests_bench_plain_libvirt_LDADD = $(COMMON_LIBS) $(LIBVIRT_LIBS)

tests_bench_wait_boots_SOURCES = tests/bench/wait_boots.c
tests_bench_wait_boots_LDADD = $(LAB_LIBS)

bench_programs += tests/bench/cut_power
tests_bench_cut_power_SOURCES = tests/bench/cut_power.c
tests_bench_cut_power_LDADD = $(LAB_LIBS)

bench_programs += tests/bench/drbd_tool
tests_bench_drbd_tool_SOURCES = tests/bench/drbd_tool.c
tests_bench_drbd_tool_LDADD = $(COMMON_LIBS)

BENCHES += tests/bench/agents.sh tests/bench/drbd.sh tests/bench/failover.sh \
	tests/bench/recovery.sh tests/bench/san.sh tests/bench/status.sh tests/bench/vm.sh
BENCHES += tests/bench/apparmor.sh tests/bench/large-site.sh tests/bench/many_hosts.sh tests/bench/page.sh
BENCHES += tests/bench/remote.sh
BENCHES += tests/bench/import.sh
BENCHES += tests/bench/long-actions.sh
BENCHES += tests/bench/drain.sh tests/bench/sick-hosts.sh
BENCHES += tests/bench/calibration.sh
BENCHES += tests/bench/move-disk.sh
BENCHES += tests/bench/commands.sh tests/bench/web-guest.sh
EXTRA_DIST += $(BENCHES) tests/bench/commands.py tests/bench/failover-lib.sh \
	tests/bench/failover_report.py tests/bench/fence_scsi_off.sh

# One after the other: they measure time.  BENCH_FLAGS=--json for programs.
.PHONY: bench bench-programs
bench-programs: $(bench_programs) tests/fakes/vrmsd_stand_in
bench_environment = VRMS_LAB_STAGE=$(LAB_STAGE) VRMS_BENCH_DIR=$(abs_builddir)/tests/bench
bench: lab-stage bench-programs
	@for bench in $(BENCHES); do \
		echo "== $$bench"; \
		$(bench_environment) $(top_srcdir)/$$bench $(BENCH_FLAGS) || exit 1; \
	done

# Measures the fail-over and writes the result into doc/figures.md, doc/failover.svg and the README.
.PHONY: figures
figures: lab-stage tests/bench/cut_power
	$(bench_environment) $(top_srcdir)/tests/bench/failover.sh --json $(BENCH_FLAGS) | $(top_srcdir)/doc/failover.py
