# SPDX-License-Identifier: GPL-2.0-or-later

vrms_SOURCES += \
	cli/base/command.h \
	cli/base/journal_text.c cli/base/journal_text.h \
	cli/base/script.c cli/base/script.h \
	cli/base/options.h \
	cli/base/task_signals.c \
	cli/base/task.c cli/base/task.h \
	cli/base/text_page.c cli/base/text_page.h
