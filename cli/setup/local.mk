# SPDX-License-Identifier: GPL-2.0-or-later

vrms_SOURCES += \
	cli/setup/command.c \
	cli/setup/conf.c cli/setup/conf.h \
	cli/setup/draft.c cli/setup/draft.h \
	cli/setup/draft_fence.c \
	cli/setup/draft_parts.c \
	cli/setup/draft_undo.c \
	cli/setup/host.c \
	cli/setup/leave.c \
	cli/setup/leave_cib.c cli/setup/leave_cib.h \
	cli/setup/marks.h \
	cli/setup/setup.c cli/setup/setup.h \
	cli/setup/trial.c cli/setup/trial.h \
	cli/setup/trial_journal.c \
	cli/setup/trial_page.c \
	cli/setup/trial_replay.c

dist_man_MANS += cli/setup/vrms-setup.8
