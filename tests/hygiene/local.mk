# SPDX-License-Identifier: GPL-2.0-or-later
#
# These scripts check the rules of the source tree.  Each one first proves that it can fail.

HYGIENE_TESTS = \
	tests/hygiene/calls.sh \
	tests/hygiene/documents.sh \
	tests/hygiene/headers.sh \
	tests/hygiene/ignored.sh \
	tests/hygiene/includes.sh \
	tests/hygiene/manuals.sh \
	tests/hygiene/links-and-examples.sh \
	tests/hygiene/metadata.sh \
	tests/hygiene/names.sh \
	tests/hygiene/one-reader.sh \
	tests/hygiene/options.sh \
	tests/hygiene/pure.sh \
	tests/hygiene/purge.sh \
	tests/hygiene/runner.sh \
	tests/hygiene/schedule.sh \
	tests/hygiene/style.sh

TESTS      += $(HYGIENE_TESTS)
LONG_TESTS += tests/hygiene/mutations.sh
EXTRA_DIST += tests/hygiene/mutations.sh tests/hygiene/schedule_check.py
EXTRA_DIST += $(HYGIENE_TESTS) tests/hygiene/links.py tests/hygiene/mutations.list tests/hygiene/mutations.py \
	tests/hygiene/lint.sh tests/hygiene/lint.old .shellcheckrc .eslintrc.json .flake8 .gitignore

.PHONY: lint
lint:
	cd $(top_srcdir) && tests/hygiene/lint.sh

# "make check-mutations MUTATION_FLAGS=--help" lists the options.
mutation_programs = tests/scenario/replay $(quorum_tests) $(placement_tests) $(san_tests) $(backup_tests) $(simulator_tests)
.PHONY: check-mutations
check-mutations:
	+$(MAKE) $(AM_MAKEFLAGS) $(mutation_programs)
	@$(AM_TESTS_ENVIRONMENT) srcdir=$(srcdir) $(srcdir)/tests/hygiene/mutations.py $(MUTATION_FLAGS)

# The programs of the fakes are there so that there is always something to look at.
AM_TESTS_ENVIRONMENT = \
	PURE_ARCHIVES='$(PURE_ARCHIVES)'; export PURE_ARCHIVES; \
	ARCHIVES='$(noinst_LIBRARIES)'; export ARCHIVES; \
	CONFDIR='$(vrmsconfdir)' STATEDIR='$(localstatedir)/lib/vrms'; export CONFDIR STATEDIR; \
	OCF_AGENTS='$(OCF_AGENTS) tests/fakes/ocf_dummy'; export OCF_AGENTS; \
	FENCE_AGENTS='$(FENCE_AGENTS) tests/fakes/fence_dummy'; export FENCE_AGENTS; \
	INSTALLED='$(bin_PROGRAMS) $(sbin_PROGRAMS) $(fence_PROGRAMS) $(vrmsagent_PROGRAMS)'; \
	MAN_PAGES='$(dist_man_MANS) $(nodist_man_MANS)'; export INSTALLED MAN_PAGES; \
	NM='$(NM)' AR='$(AR)' CC='$(CC)' XMLLINT='$(XMLLINT)' MANDOC='$(MANDOC)'; \
	export NM AR CC XMLLINT MANDOC; \
	SANITIZE_CFLAGS='$(SANITIZE_CFLAGS)'; export SANITIZE_CFLAGS; \
	HEADER_CFLAGS='$(HEADER_CFLAGS)'; export HEADER_CFLAGS;

# What any header may need from outside.
HEADER_CFLAGS = -D_GNU_SOURCE -I$(top_builddir) -std=gnu11 $(WARN_CFLAGS) $(PACKAGE_CFLAGS)
