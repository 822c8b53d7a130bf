# SPDX-License-Identifier: GPL-2.0-or-later

vrms_SOURCES += \
	cli/maintenance/drain.c \
	cli/maintenance/fence_test.c \
	cli/maintenance/restart.c cli/maintenance/restart.h \
	cli/maintenance/reboot.c \
	cli/maintenance/table.c
