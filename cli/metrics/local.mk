# SPDX-License-Identifier: GPL-2.0-or-later

vrms_SOURCES += \
	cli/metrics/command.c \
	cli/metrics/samples.c cli/metrics/samples.h \
	cli/metrics/sheet.c cli/metrics/sheet.h
dist_man_MANS += cli/metrics/vrms-metrics.8

prometheusdir        = $(docdir)/prometheus
dist_prometheus_DATA = cli/metrics/vrms.rules.yml cli/metrics/vrms.dashboard.json
