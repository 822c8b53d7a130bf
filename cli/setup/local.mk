# SPDX-License-Identifier: GPL-2.0-or-later

vrms_SOURCES += \
	cli/setup/command.c \
	cli/setup/editor.c cli/setup/editor.h \
	cli/setup/beats.c \
	cli/setup/beats_move.c cli/setup/beats_move.h \
	cli/setup/change_over.c \
	cli/setup/offers.c \
	cli/setup/queue.c \
	cli/setup/replan.c \
	cli/setup/safety.c \
	cli/setup/plan_devices.c \
	cli/setup/plan_fixes.c \
	cli/setup/plan_fencing.c \
	cli/setup/plan_cluster.c \
	cli/setup/plan_undo.c \
	cli/setup/conf_edit.c cli/setup/conf_edit.h \
	cli/setup/host.c \
	cli/setup/leave.c \
	cli/setup/leave_cib.c cli/setup/leave_cib.h \
	cli/setup/ids.h \
	cli/setup/setup.c cli/setup/setup.h \
	cli/setup/report.c cli/setup/report.h \
	cli/setup/report_journal.c \
	cli/setup/report_page.c \
	cli/setup/report_replay.c

dist_man_MANS += cli/setup/vrms-setup.8

noinst_PROGRAMS += cli/setup/records_page
cli_setup_records_page_SOURCES = cli/setup/records_page.c
cli_setup_records_page_LDADD = $(vrms_LDADD) $(OCF_LIBS)

nodist_man_MANS += cli/setup/vrms_records.7
CLEANFILES      += cli/setup/vrms_records.7

cli/setup/vrms_records.7: cli/setup/records_page$(EXEEXT)
	$(AM_V_GEN)./cli/setup/records_page$(EXEEXT) > $@.tmp && mv $@.tmp $@
