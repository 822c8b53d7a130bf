# SPDX-License-Identifier: GPL-2.0-or-later

bin_PROGRAMS += vrms
vrms_SOURCES = \
	cli/batch.c cli/batch.h \
	cli/command.h \
	cli/daemon.c \
	cli/desk.c cli/desk.h cli/desk_table.c \
	cli/events.c \
	cli/gather.c cli/gather.h \
	cli/keep.c cli/keep.h \
	cli/kept.c cli/kept.h \
	cli/leave.c cli/leave_cib.c cli/leave_cib.h \
	cli/live.c cli/live.h \
	cli/main.c \
	cli/mover.c cli/mover.h \
	cli/moves.c \
	cli/plan.c \
	cli/plain.c cli/plain.h \
	cli/proof.c cli/proof.h \
	cli/report.h \
	cli/report_json.c \
	cli/report_text.c \
	cli/san.c \
	cli/scene.c cli/scene.h \
	cli/scheduler.c cli/scheduler.h \
	cli/shown.c cli/shown.h \
	cli/steer.c cli/steer.h
vrms_LDADD  = $(QUORUM_CLIENT_LIBS) $(PLACEMENT_IO_LIBS) $(COMMON_LIBS) $(XML_LIBS) $(JANSSON_LIBS) $(QB_LIBS)
dist_man_MANS += cli/vrms.8 cli/vrms-plan.8 cli/vrms-drain.8
dist_man_MANS += cli/vrms-leave.8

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
