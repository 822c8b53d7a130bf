# SPDX-License-Identifier: GPL-2.0-or-later

vrms_SOURCES += \
	cli/status/overview.c cli/status/overview.h \
	cli/status/answers.c cli/status/answers.h \
	cli/status/balancer_status.c cli/status/balancer_status.h \
	cli/status/commands.h \
	cli/status/equipment.c cli/status/equipment.h \
	cli/status/failovers.c \
	cli/status/feed.c cli/status/feed.h \
	cli/status/health.c cli/status/health.h \
	cli/status/html.c cli/status/html.h \
	cli/status/incidents.c cli/status/incidents.h \
	cli/status/snapshot.c cli/status/snapshot.h \
	cli/status/losses_answers.c \
	cli/status/losses.c cli/status/losses.h \
	cli/status/losses_merge.c \
	cli/status/node.c \
	cli/status/problem_list.c cli/status/problem_list.h \
	cli/status/problems.c \
	cli/status/problems_hosts.c \
	cli/status/problems_vms.c \
	cli/status/repository.c cli/status/repository.h \
	cli/status/rows.h \
	cli/status/rows_answers.c \
	cli/status/rows_cib.c \
	cli/status/rows_json.c \
	cli/status/rows_plan.c \
	cli/status/screen.c cli/status/screen.h \
	cli/status/screen_tables.c \
	cli/status/site_problem.c cli/status/site_problem.h \
	cli/status/status.c \
	cli/status/table.c \
	cli/status/terminal.c cli/status/terminal.h \
	cli/status/top.c
nodist_vrms_SOURCES = lib/web/page.c lib/web/cluster.c
vrms_LDADD += lib/hypervisor/libvrms-libvirt.a $(QUORUM_WATCH_LIBS) $(DOMAIN_XML_LIBS) $(LIBVIRT_LIBS) \
	$(CURSES_LIBS) $(XXHASH_LIBS) $(JANSSON_LIBS)
dist_man_MANS += cli/status/vrms-status.8
