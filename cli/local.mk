# SPDX-License-Identifier: GPL-2.0-or-later

bin_PROGRAMS += vrms
vrms_SOURCES = \
	cli/tune.c \
	cli/answer.c \
	cli/events.c \
	cli/firmware_jobs.c \
	cli/main.c \
	cli/relay.c \
	cli/san.c
vrms_LDADD  = backup/libvrms-backup-hosts.a $(CLUSTER_LIBS) $(PLACEMENT_IO_LIBS) $(COMMON_LIBS) $(XML_LIBS) $(JANSSON_LIBS) $(CPG_LIBS) $(QB_LIBS)
dist_man_MANS += cli/vrms.8 cli/vrms-plan.8 cli/vrms-drain.8 cli/vrms-balancer.8
dist_man_MANS += cli/vrms-leave.8

include cli/base/local.mk
include cli/hosts/local.mk
include cli/maintenance/local.mk
include cli/metrics/local.mk
include cli/notify/local.mk
include cli/planning/local.mk
include cli/setup/local.mk
include cli/sickness/local.mk
include cli/status/local.mk
include cli/vm/local.mk
include cli/import/local.mk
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
