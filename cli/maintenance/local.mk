# SPDX-License-Identifier: GPL-2.0-or-later

vrms_SOURCES += \
	cli/maintenance/balance.c cli/maintenance/balance.h \
	cli/maintenance/balance_input.c cli/maintenance/balance_input.h \
	cli/maintenance/balance_once.c \
	cli/maintenance/drain.c cli/maintenance/drain.h \
	cli/maintenance/drained.c cli/maintenance/drained.h \
	cli/maintenance/fence_luns.c cli/maintenance/fence_luns.h \
	cli/maintenance/unfence.c cli/maintenance/unfence.h \
	cli/maintenance/fence_test.c \
	cli/maintenance/host_restart.c cli/maintenance/host_restart.h \
	cli/maintenance/drain_reboot.c cli/maintenance/undrain.c \
	cli/maintenance/remote_host.c cli/maintenance/remote_host.h \
	cli/maintenance/retry.c \
	cli/maintenance/roll.c \
	cli/maintenance/roll_check.c cli/maintenance/roll_check.h \
	cli/maintenance/roll_return.c cli/maintenance/roll_return.h \
	cli/maintenance/roll_host.c cli/maintenance/roll_host.h \
	cli/maintenance/roll_job.c cli/maintenance/roll_job.h \
	cli/maintenance/site.c \
	cli/maintenance/site_guests.c \
	cli/maintenance/site_host.c cli/maintenance/site_host.h \
	cli/maintenance/site_peers.c \
	cli/maintenance/site_power_off.c \
	cli/maintenance/table.c

noinst_LIBRARIES += cli/libvrms-roll-core.a
PURE_ARCHIVES    += cli/libvrms-roll-core.a
cli_libvrms_roll_core_a_SOURCES = cli/maintenance/roll_rule.c cli/maintenance/roll_rule.h
vrms_LDADD += cli/libvrms-roll-core.a
dist_man_MANS += cli/maintenance/vrms-roll.8 cli/maintenance/vrms-site.8
