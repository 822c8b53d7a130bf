# SPDX-License-Identifier: GPL-2.0-or-later

bin_PROGRAMS += vrms
vrms_SOURCES = \
	cli/planning/batch.c cli/planning/batch.h \
	cli/tune.c \
	cli/planning/context.c cli/planning/context.h cli/maintenance/table.c \
	cli/events.c \
	cli/planning/refresh.c cli/planning/refresh.h \
	cli/setup/leave.c cli/setup/leave_cib.c cli/setup/leave_cib.h \
	cli/main.c \
	cli/planning/move_owner.c cli/planning/move_owner.h \
	cli/maintenance/drain.c \
	cli/planning/plan.c \
	cli/planning/unconstrained.c cli/planning/unconstrained.h \
	cli/planning/proof.c cli/planning/proof.h \
	cli/planning/report.h \
	cli/planning/report_json.c \
	cli/planning/report_text.c \
	cli/san.c \
	cli/planning/dry_run.c cli/planning/dry_run.h \
	cli/planning/scheduler.c cli/planning/scheduler.h \
	cli/planning/relocate.c cli/planning/relocate.h
vrms_LDADD  = $(QUORUM_CLIENT_LIBS) $(PLACEMENT_IO_LIBS) $(COMMON_LIBS) $(XML_LIBS) $(JANSSON_LIBS) $(QB_LIBS)
dist_man_MANS += cli/vrms.8 cli/vrms-plan.8 cli/vrms-drain.8
dist_man_MANS += cli/vrms-leave.8

include cli/base/local.mk
include cli/metrics/local.mk
include cli/setup/local.mk
include cli/status/local.mk
include cli/vm/local.mk
include cli/storage/local.mk

# bash looks for a file with the program's name.
bashcompletiondir   = $(datadir)/bash-completion/completions
BASH_COMPLETIONS    = cli/completion/vrms cli/completion/vrms-backup cli/completion/vrms-lab \
	cli/completion/vrms-sim
bashcompletion_DATA = $(BASH_COMPLETIONS)
EXTRA_DIST         += cli/completion.bash
CLEANFILES         += $(BASH_COMPLETIONS)
$(BASH_COMPLETIONS): cli/completion.bash
	$(AM_V_GEN)$(MKDIR_P) cli/completion && cp $(srcdir)/cli/completion.bash $@
