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
include tests/packages/local.mk
include tests/lab/local.mk
include tests/bench/local.mk

EXTRA_DIST += tests/coverage.sh tests/list.sh tests/run-one.sh tests/summary.sh tests/allowed-skips tests/last-release tests/stock-kernel.sh

$(if $(and $(MISSING_FOR_TESTS),$(filter check check-unit check-long,$(MAKECMDGOALS))),\
	$(error make $(MAKECMDGOALS) needs the Debian packages $(strip $(MISSING_FOR_TESTS)), and then another configure))

.PHONY: check-list
check-list:
	@cd $(top_srcdir) && tests/list.sh

# Every test gets a time limit, and its times are noted.
LOG_COMPILER    = $(top_srcdir)/tests/run-one.sh
SH_LOG_COMPILER = $(LOG_COMPILER)

# CI runs these after "make check".  They take long, or need a browser, an S3 server or clang.
.PHONY: check-long
check-long:
	+$(MAKE) $(AM_MAKEFLAGS) check TESTS='$(LONG_TESTS)' TEST_SUITE_LOG=tests/long-suite.log RECHECK_LOGS='$$(TEST_LOGS)'

# "make as-test-TARGET" makes a target such as lint under a time limit, and leaves its log and result as
# a test does, so that the summary counts it.
TEST_NAME = $*
target_seconds = 36000
as-test-lint as-test-bench-programs as-test-last-release: target_seconds = 1200
as-test-check-debian-ci: target_seconds = 2400
as-test-%:
	@$(MKDIR_P) tests
	+@VRMS_TEST_SECONDS=$(target_seconds) $(SH_LOG_DRIVER) --test-name $(TEST_NAME) --log-file tests/$(TEST_NAME).log \
		--trs-file tests/$(TEST_NAME).trs -- $(LOG_COMPILER) $(MAKE) $(AM_MAKEFLAGS) $*
	@grep -q '^:global-test-result: PASS' tests/$(TEST_NAME).trs || { tail -n 200 tests/$(TEST_NAME).log; exit 1; }

.PHONY: check-clang
check-clang:
	cd $(top_srcdir) && MAKEFLAGS= CC=clang VRMS_BUILD=$(abs_builddir)/clang ./autogen.sh check

# The counters need a build of their own.  They add up over all runs until that directory is removed.
.PHONY: coverage compile_commands.json
coverage:
	@command -v gcovr >/dev/null || { echo "make coverage needs the package gcovr" >&2; exit 1; }
	$(MKDIR_P) coverage
	cd coverage && { [ -e Makefile ] || $(abs_top_srcdir)/configure -q --enable-coverage CFLAGS=-g0 \
		--prefix=/usr --sysconfdir=/etc --localstatedir=/var; }
	+$(MAKE) $(AM_MAKEFLAGS) -C coverage check
	+$(if $(COVERAGE_ROWS),$(MAKE) $(AM_MAKEFLAGS) -C coverage check-lab LAB_ROWS='$(COVERAGE_ROWS)')
	cd coverage && $(abs_top_srcdir)/tests/coverage.sh $(abs_top_srcdir)

# bear sees only what is compiled, so the objects go first.  The target "all" starts a second make, which under -j would
# build the same archives as the first, so the tests' programs need a call of their own.
compile_commands.json:
	@command -v bear >/dev/null || { echo "make $@ needs the package bear" >&2; exit 1; }
	+$(MAKE) $(AM_MAKEFLAGS) mostlyclean-compile
	+bear --output $@ -- $(MAKE) $(AM_MAKEFLAGS) all
	+bear --output $@ --append -- $(MAKE) $(AM_MAKEFLAGS) $(check_LIBRARIES) $(check_PROGRAMS)
DISTCLEANFILES = compile_commands.json

# The lab tests would build it themselves, but beside other labs.
.PHONY: last-release
last-release:
	$(top_srcdir)/tests/lab/helpers/build-release.sh $$(cat $(top_srcdir)/tests/last-release) || [ $$? = 77 ]

# "./autogen.sh check" begins and ends with these.  Make would not repeat a test that has passed, and the
# summary would count the old result of one that cannot be built any more.
main_results = $(TESTS:.sh=) $(shell $(top_srcdir)/tests/lab/schedule.py --list check)
.PHONY: forget-results check-summary
forget-results:
	rm -f $(main_results:=.trs)
check-summary:
	@$(top_srcdir)/tests/summary.sh $(main_results)

# "make check" runs what may end otherwise than it did: tests that have not passed, and those whose
# program, script or data is newer than their log.  All of them: make check RECHECK_LOGS='$(TEST_LOGS)'.
RECHECK_LOGS = $(filter-out $(passed_trs:.trs=.log),$(TEST_LOGS))
passed_trs = $(shell grep -ls '^:global-test-result: PASS' $(TEST_LOGS:.log=.trs))

every_source = $(shell find $(top_srcdir) -path '$(top_srcdir)/[a-z]*/*' -type f \( -name '*.[ch]' -o -name '*.sh' \
	-o -name '*.mk' -o -name '*.list' -o -name '*.[1578]' \) ! -path '*/build*' ! -path '*/stage/*')
every_program = $(bin_PROGRAMS) $(sbin_PROGRAMS) $(fence_PROGRAMS) $(vrmsagent_PROGRAMS) $(vrmslibexec_PROGRAMS)
cli_logs = $(CLI_TESTS:.sh=.log) $(LONG_CLI_TESTS:.sh=.log)
backup_logs = $(filter tests/cli/backup_%,$(cli_logs))
sim_logs = $(filter tests/cli/sim%,$(cli_logs))
$(cli_logs): tests/cli/lib.sh
$(backup_logs): vrms-backup backup/nbdkit-vrms-backup-plugin.so
$(sim_logs): vrms-sim vrms-sim-planted tests/cli/sim_lib.sh
other_logs = $(filter-out $(backup_logs) $(sim_logs),$(cli_logs)) tests/cli/backup_readme.log
$(other_logs): $(every_program)
hygiene_logs = $(HYGIENE_TESTS:.sh=.log)
$(hygiene_logs): $(every_program) $(every_source) $(top_srcdir)/README.md $(top_srcdir)/HACKING.md
tests/hygiene/documents.log: $(top_srcdir)/NEWS
tests/hygiene/links-and-examples.log: html/index.html tests/hygiene/links.py tests/lab/manual.py tests/lab/manual.unrun
tests/hygiene/mutations.log: tests/hygiene/mutations.list tests/hygiene/mutations.py $(quorum_tests) $(san_tests)
tests/cli/failover_report.log: tests/bench/failover_report.py
tests/scenario/run.log: tests/scenario/replay $(SCENARIOS:=.events) $(SCENARIOS:=.expected)

# Without a -j of the caller's, "make check" takes all processors; many tests only wait.
parallel_goal = check
$(parallel_goal): AM_MAKEFLAGS = $(if $(filter -j%,$(MAKEFLAGS)),,-j$$((3 * $$(nproc))))

# Those that take longest begin first, so that none runs alone at the end.  Make would put off all
# that depends on config.h, whose rule it always runs; everything is built by now.
first_logs = $(addprefix tests/,cli/backup_s3 fuzz/run hygiene/mutations cli/site cli/plan_live cli/vm cli/moves \
	unit/agents/test_fence_libvirt cli/setup cli/backup_in_place cli/backup_cluster unit/backup/test_history)
ordered_goal = check-TESTS
$(ordered_goal): AM_MAKEFLAGS = --old-file=config.h --no-print-directory $(filter $(TEST_LOGS),$(first_logs:=.log))
