# SPDX-License-Identifier: GPL-2.0-or-later

vrms_SOURCES += \
	cli/maintenance/drain.c \
	cli/maintenance/fence_test.c \
	cli/maintenance/outage.c cli/maintenance/outage.h \
	cli/maintenance/reboot.c \
	cli/maintenance/table.c
