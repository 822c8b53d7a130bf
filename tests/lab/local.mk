# SPDX-License-Identifier: GPL-2.0-or-later
#
# Real clusters in namespaces; root.  What is tested is a staged install, which the nodes see
# over their own /usr.

# Those that take longest first, so that none runs alone for long when the others are done.
LAB_TESTS += \
	tests/lab/demo.sh \
	tests/lab/verdict.sh \
	tests/lab/remote.sh \
	tests/lab/plan.sh \
	tests/lab/backup.sh \
	tests/lab/vm-failures.sh \
	tests/lab/vm.sh \
	tests/lab/doctor.sh \
	tests/lab/node-add-remove.sh \
	tests/lab/node-remote.sh \
	tests/lab/cluster-create.sh \
	tests/lab/lvm.sh \
	tests/lab/chaos.sh \
	tests/lab/two-nodes.sh \
	tests/lab/fence-and-drbd.sh \
	tests/lab/self-stop.sh \
	tests/lab/one-copy.sh \
	tests/lab/backup-policy.sh \
	tests/lab/remote-host.sh \
	tests/lab/backup-files.sh \
	tests/lab/recover.sh \
	tests/lab/backup-disks.sh \
	tests/lab/backup-agent.sh \
	tests/lab/backup-host.sh \
	tests/lab/start-order.sh \
	tests/lab/site.sh \
	tests/lab/vm-host.sh \
	tests/lab/vm-import-files.sh \
	tests/lab/vm-inventory.sh \
	tests/lab/vm-export.sh \
	tests/lab/import-guest.sh \
	tests/lab/status.sh \
	tests/lab/notify.sh \
	tests/lab/balancer.sh \
	tests/lab/roll.sh \
	tests/lab/page.sh \
	tests/lab/page-file.sh \
	tests/lab/setup.sh \
	tests/lab/san.sh \
	tests/lab/fence-libvirt-and-health.sh \
	tests/lab/sbd.sh \
	tests/lab/switch.sh \
	tests/lab/lab-down.sh \
	tests/lab/virtlockd.sh \
	tests/lab/array.sh \
	tests/lab/scsi.sh \
	tests/lab/tuning.sh

# The main promises, which "./autogen.sh check" tests: backup and restore, setup,
# never two copies of a VM, fail-over, migration and the second opinion.  NAME-main.sh stands for the
# cases of NAME.sh that main_cases_NAME lists, and NAME-rest.sh for all its other cases.  So a new test
# or case is part of the rest until it is named here.
LAB_MAIN_TESTS = $(addprefix tests/lab/,backup.sh setup.sh virtlockd.sh verdict-main.sh vm-main.sh)
main_cases_verdict = power_cut network_short level_alone
main_cases_vm      = power_cut migration_there_and_back never_two

LAB_REST_TESTS = $(foreach test,$(filter-out $(LAB_MAIN_TESTS),$(LAB_TESTS)), \
	$(if $(filter $(test:.sh=-main.sh),$(LAB_MAIN_TESTS)),$(test:.sh=-rest.sh),$(test)))

# $(call write_lab_part,OPERATOR): a script that runs the listed cases (@) or all the others (!).
write_lab_part = $(AM_V_GEN)$(MKDIR_P) $(@D) && \
	for name in $(main_cases_$*); do \
		grep -q "run_case $$name " $< || { echo "$< has no case $$name" >&2; exit 1; }; \
	done && \
	printf '\043!/bin/sh\nVRMS_LAB_CASES="%s(%s)" exec "%s"\n' '$(1)' \
		"$$(echo $(main_cases_$*) | tr ' ' '|')" '$(abspath $<)' >$@ && chmod +x $@
tests/lab/%-main.sh: tests/lab/%.sh Makefile
	$(call write_lab_part,@)
tests/lab/%-rest.sh: tests/lab/%.sh Makefile
	$(call write_lab_part,!)
CLEANFILES += tests/lab/*-main.sh tests/lab/*-rest.sh

# Those of LAB_TESTS that are right only with the machine to themselves:
# tuning.sh  a ring of many processes that wait for a processor forms in steps after a partition; a
#            node that lives is lost for a moment, and rightly the token stays long for ten minutes.
LAB_ALONE = tests/lab/tuning.sh

# What measures for minutes; run by hand: "make check-lab-more".
LAB_MORE_TESTS = \
	tests/lab/array-cluster.sh \
	tests/lab/admin-vm.sh \
	tests/lab/chaos-all.sh \
	tests/lab/cib-change.sh \
	tests/lab/fence-add.sh \
	tests/lab/node-dead.sh \
	tests/lab/node-remote-all.sh \
	tests/lab/import-libvirt.sh \
	tests/lab/import-guest-all.sh \
	tests/lab/fence-test-and-reboot.sh \
	tests/lab/lvm-storm.sh \
	tests/lab/remote-host-all.sh \
	tests/lab/remote-san.sh \
	tests/lab/calibrate.sh \
	tests/lab/calibrate-remote.sh \
	tests/lab/trial.sh \
	tests/lab/systemd-unit.sh \
	tests/lab/manual.sh \
	tests/lab/tasks.sh \
	tests/lab/rebalance.sh \
	tests/lab/recover-site.sh \
	tests/lab/remote-maintenance.sh \
	tests/lab/remote-all.sh \
	tests/lab/remote-demo.sh \
	tests/lab/roll-all.sh \
	tests/lab/start-order-all.sh \
	tests/lab/site-all.sh \
	tests/lab/site-pair.sh \
	tests/lab/lifetime.sh \
	tests/lab/mixed-releases.sh \
	tests/lab/load.sh

EXTRA_DIST += tests/lab/lib.sh tests/lab/helpers/backup-vm.sh tests/lab/helpers/target.sh tests/lab/helpers/drbd-tool.sh \
	tests/lab/helpers/doctor-lib.sh tests/lab/helpers/lone-host.sh tests/lab/helpers/agent-guest.sh tests/lab/helpers/agent-init \
	tests/lab/helpers/lvm-lib.sh \
	$(LAB_TESTS) $(LAB_MORE_TESTS)

EXTRA_DIST += tests/lab/helpers/redfish.py tests/lab/helpers/roll-lib.sh
EXTRA_DIST += tests/lab/helpers/foreign-guest.sh tests/lab/helpers/foreign-init tests/lab/helpers/old-host.sh
EXTRA_DIST += tests/lab/helpers/long-actions-lib.sh tests/lab/helpers/remote-lib.sh
EXTRA_DIST += tests/lab/helpers/recover-lib.sh tests/lab/helpers/relay.py
EXTRA_DIST += tests/lab/helpers/build-release.sh tests/lab/helpers/write-samples.sh

# These run in CI by run_on_one_cluster (lib.sh).
EXTRA_DIST += tests/lab/fence.sh tests/lab/drbd.sh tests/lab/fence-libvirt.sh tests/lab/health.sh

EXTRA_DIST += tests/page tests/lab/chaos-night.sh
EXTRA_DIST += tests/lab/helpers/manual-lib.sh tests/lab/helpers/terminal.py tests/lab/manual.py tests/lab/manual.unrun

LAB_STAGE = $(abs_builddir)/stage

.PHONY: lab-stage check-lab check-lab-main check-lab-rest check-lab-more check-chaos record-manual
lab-stage: all
	rm -rf $(LAB_STAGE)
	$(MAKE) $(AM_MAKEFLAGS) install DESTDIR=$(LAB_STAGE) fencedir=/usr/sbin >/dev/null

# Tests that run side by side.  A lab test mostly waits and needs less than half a processor, so three
# fit on two.  Each such lab is told so and does without real-time priority: with it
# three labs of three nodes, one of them stalling its corosync on purpose, were seen to starve two
# processors for minutes, for corosync spins while a ring forms.
VRMS_LAB_JOBS ?= 3

# $(call run_lab_tests,JOBS,TESTS)
run_lab_tests = VRMS_LAB_STAGE=$(LAB_STAGE) VRMS_LAB_SHARED=$(filter-out 1,$(1)) \
	$(MAKE) -j$(1) $(AM_MAKEFLAGS) check-TESTS TESTS='$(strip $(2))' RECHECK_LOGS='$(patsubst %.sh,%.log,$(strip $(2)))'

check-lab:      lab_tests = $(LAB_TESTS)
check-lab-main: lab_tests = $(LAB_MAIN_TESTS)
check-lab-rest: lab_tests = $(LAB_REST_TESTS)
LAB_SIDE_BY_SIDE = $(filter-out $(LAB_ALONE),$(lab_tests))
LAB_ONE_BY_ONE = $(filter $(LAB_ALONE),$(lab_tests))

check-lab-main: $(LAB_MAIN_TESTS)
check-lab-rest: $(LAB_REST_TESTS)
check-lab check-lab-main check-lab-rest: lab-stage
	$(MKDIR_P) tests/lab
	+status=0; \
	$(if $(LAB_SIDE_BY_SIDE),$(call run_lab_tests,$(VRMS_LAB_JOBS),$(LAB_SIDE_BY_SIDE)) || status=1;) \
	$(if $(LAB_ONE_BY_ONE),$(call run_lab_tests,1,$(LAB_ONE_BY_ONE)) || status=1;) \
	exit $$status

check-lab-more: lab-stage
	$(MKDIR_P) tests/lab
	+$(call run_lab_tests,1,$(LAB_MORE_TESTS))

# Three hours of random faults on new seeds; VRMS_CHAOS_MINUTES sets another time.
check-chaos: lab-stage
	VRMS_LAB_STAGE=$(LAB_STAGE) $(top_srcdir)/tests/lab/chaos-night.sh

# Types the task pages, and writes the real output of their commands into them.
record-manual: lab-stage
	VRMS_MANUAL_RECORD=yes VRMS_LAB_STAGE=$(LAB_STAGE) $(top_srcdir)/tests/lab/tasks.sh
