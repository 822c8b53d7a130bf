# SPDX-License-Identifier: GPL-2.0-or-later
#
# Real clusters in namespaces; root.  What is tested is a staged install, which the nodes see
# over their own /usr.  The file "schedule" lists the tests.

EXTRA_DIST += tests/page tests/model tests/lab/helpers tests/lab/released tests/lab/schedule tests/lab/schedule.py tests/lab/manual.py tests/lab/manual.unrun \
	$(patsubst $(top_srcdir)/%,%,$(wildcard $(top_srcdir)/tests/lab/*.sh))

LAB_STAGE = $(abs_builddir)/stage
LAB_ROWS  = check always others

.PHONY: lab-stage check-lab check-lab-main check-chaos record-manual
lab-stage: all
	rm -rf $(LAB_STAGE)
	$(MAKE) $(AM_MAKEFLAGS) install DESTDIR=$(LAB_STAGE) fencedir=/usr/sbin >/dev/null
	CC='$(CC)' $(top_srcdir)/tests/lab/helpers/repair-tcg.sh $(LAB_STAGE)

check-lab-main: LAB_ROWS = check
check-lab-main: check-lab
check-lab: lab-stage tests/fakes/vrmsd_stand_in
	VRMS_LAB_STAGE=$(LAB_STAGE) CC='$(CC)' $(top_srcdir)/tests/lab/schedule.py $(LAB_FLAGS) $(LAB_ROWS)

# Three hours of random faults on new seeds; VRMS_CHAOS_MINUTES sets another time.  The tests that have a
# seed leave no result here, which would replace that of their fixed seed.
seeded_tests = cli/backup_crash_points.sh lab/one-copy.sh lab/switch.sh lab/backup-model.sh lab/backup-year.sh \
	lab/survival.sh
check-chaos: lab-stage
	export VRMS_SEED=$$(($$(date +%s) % 32768)) VRMS_LAB_STAGE=$(LAB_STAGE) srcdir=$(abs_top_srcdir); \
	echo "VRMS_SEED=$$VRMS_SEED"; \
	for test in $(seeded_tests); do $(LOG_COMPILER) $$srcdir/tests/$$test || exit; done
	VRMS_LAB_STAGE=$(LAB_STAGE) $(top_srcdir)/tests/lab/helpers/chaos-labs.sh

# Types the task pages, and writes the real output of their commands into them.
record-manual: lab-stage
	VRMS_MANUAL_RECORD=yes VRMS_LAB_STAGE=$(LAB_STAGE) $(top_srcdir)/tests/lab/readme.sh
	VRMS_MANUAL_RECORD=yes VRMS_LAB_STAGE=$(LAB_STAGE) $(top_srcdir)/tests/lab/tasks.sh
	VRMS_MANUAL_RECORD=yes VRMS_LAB_STAGE=$(LAB_STAGE) $(top_srcdir)/tests/lab/two-hosts.sh
	VRMS_MANUAL_RECORD=yes VRMS_LAB_STAGE=$(LAB_STAGE) $(top_srcdir)/tests/lab/replace-array.sh

MOSTLYCLEANFILES = tests/*.log tests/*.trs tests/*/*.log tests/*/*.trs
