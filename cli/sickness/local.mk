# SPDX-License-Identifier: GPL-2.0-or-later

vrms_SOURCES += \
	cli/sickness/cure.c \
	cli/sickness/jobs.c cli/sickness/jobs.h \
	cli/sickness/model.c cli/sickness/model.h \
	cli/sickness/needs.c cli/sickness/needs.h \
	cli/sickness/probes.c cli/sickness/probes.h \
	cli/sickness/table.c \
	cli/sickness/watch.c
