# SPDX-License-Identifier: GPL-2.0-or-later

vrms_SOURCES += \
	cli/base/cache.c cli/base/cache.h \
	cli/base/cib_query.c cli/base/cib_query.h \
	cli/base/command.h \
	cli/base/format.c cli/base/format.h \
	cli/base/gather.c cli/base/gather.h \
	cli/base/gather_relay.c cli/base/gather_relay.h \
	cli/base/journal_text.c cli/base/journal_text.h \
	cli/base/script.c cli/base/script.h \
	cli/base/task.c cli/base/task.h \
	cli/base/text_page.c cli/base/text_page.h
