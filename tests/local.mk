# SPDX-License-Identifier: GPL-2.0-or-later

include tests/fakes/local.mk
include tests/hygiene/local.mk
include tests/fuzz/local.mk
include tests/cli/local.mk
include tests/unit/local.mk
include tests/scenario/local.mk
include tests/drbd/local.mk
include tests/san/local.mk
include tests/hosts/local.mk
include tests/lab/local.mk
include tests/bench/local.mk

EXTRA_DIST += tests/list.sh tests/summary.sh tests/stock-kernel.sh

.PHONY: check-list
check-list:
	@cd $(top_srcdir) && tests/list.sh

# "make as-test-TARGET" makes a target such as lint and leaves its log and result as a test does, so
# that the summary counts it.  Like a test's own rule, it succeeds whatever the result is.
as-test-%:
	@$(MKDIR_P) tests
	+@$(SH_LOG_DRIVER) --test-name $* --log-file tests/$*.log --trs-file tests/$*.trs -- $(MAKE) $(AM_MAKEFLAGS) $*
	@cat tests/$*.log

# The results of "./autogen.sh check" and of "./autogen.sh check --all", each in one table.
main_results = tests/lint $(TESTS) $(LAB_MAIN_TESTS)
.PHONY: check-summary check-summary-all
check-summary:
	@$(top_srcdir)/tests/summary.sh $(main_results)
check-summary-all:
	@$(top_srcdir)/tests/summary.sh $(main_results) $(LAB_REST_TESTS) tests/bench-programs tests/check-debian-unit

# "make check" runs what may end otherwise than it did: tests that have not passed, and those whose
# program, script or data is newer than their log.  All of them: make check RECHECK_LOGS='$(TEST_LOGS)'.
RECHECK_LOGS = $(filter-out $(passed_trs:.trs=.log),$(TEST_LOGS))
passed_trs = $(shell grep -ls '^:global-test-result: PASS' $(TEST_LOGS:.log=.trs))

every_source = $(shell find $(top_srcdir) -path '$(top_srcdir)/[a-z]*/*' -type f \( -name '*.[ch]' -o -name '*.sh' \
	-o -name '*.mk' -o -name '*.list' -o -name '*.[1578]' \) ! -path '*/build*' ! -path '*/stage/*')
every_program = $(bin_PROGRAMS) $(sbin_PROGRAMS) $(fence_PROGRAMS) $(vrmsagent_PROGRAMS) $(vrmslibexec_PROGRAMS)
cli_logs = $(CLI_TESTS:.sh=.log)
backup_logs = $(filter tests/cli/backup_%,$(cli_logs))
sim_logs = $(filter tests/cli/sim%,$(cli_logs))
$(cli_logs): tests/cli/lib.sh
$(backup_logs): vrms-backup backup/nbdkit-vrms-backup-plugin.so
$(sim_logs): vrms-sim vrms-sim-planted tests/cli/sim_lib.sh
other_logs = $(filter-out $(backup_logs) $(sim_logs),$(cli_logs)) tests/cli/backup_readme.log
$(other_logs): $(every_program)
hygiene_logs = $(filter-out tests/hygiene/mutations.log,$(HYGIENE_TESTS:.sh=.log))
$(hygiene_logs): $(every_program) $(every_source) $(top_srcdir)/README.md $(top_srcdir)/HACKING.md
tests/hygiene/links-and-examples.log: html/index.html tests/hygiene/links.py tests/lab/manual.py tests/lab/manual.unrun
tests/hygiene/mutations.log: tests/hygiene/mutations.list tests/hygiene/mutations.py $(quorum_tests) $(san_tests)
tests/cli/failover_report.log: tests/bench/failover_report.py
tests/scenario/run.log: tests/scenario/replay $(SCENARIOS:=.events) $(SCENARIOS:=.expected)

# Without a -j of the caller's, "make check" takes all processors; many tests only wait.
parallel_goal = check
$(parallel_goal): AM_MAKEFLAGS = $(if $(filter -j%,$(MAKEFLAGS)),,-j$$((3 * $$(nproc))))

# Those that take longest begin first, so that none runs alone at the end.  Make would put off all
# that depends on config.h, whose rule it always runs; everything is built by now.
first_logs = $(addprefix tests/,cli/plan_live unit/agents/test_fence_libvirt cli/sim_pacemaker fuzz/run \
	hygiene/mutations cli/verdict unit/quorum/test_sensors unit/agents/test_drbd_agent unit/backup/test_history \
	unit/placement/test_properties)
ordered_goal = check-TESTS
$(ordered_goal): AM_MAKEFLAGS = --old-file=config.h --no-print-directory $(filter $(TEST_LOGS),$(first_logs:=.log))
