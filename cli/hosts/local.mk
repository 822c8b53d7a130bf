# SPDX-License-Identifier: GPL-2.0-or-later

vrms_SOURCES += \
	cli/hosts/add.c cli/hosts/add.h \
	cli/hosts/add_cib.c \
	cli/hosts/add_remote.c \
	cli/hosts/add_undo.c \
	cli/hosts/arguments.c cli/hosts/arguments.h \
	cli/hosts/change.c cli/hosts/change.h \
	cli/hosts/change_cib.c \
	cli/hosts/change_run.c \
	cli/hosts/cib_hosts.c cli/hosts/cib_hosts.h \
	cli/hosts/cib_levels.c cli/hosts/cib_levels.h \
	cli/hosts/cib_remote.c cli/hosts/cib_remote.h \
	cli/hosts/create.c \
	cli/hosts/fence_add.c \
	cli/hosts/fence_try.c cli/hosts/fence_try.h \
	cli/hosts/member.c cli/hosts/member.h \
	cli/hosts/member_file.c \
	cli/hosts/migration.c cli/hosts/migration.h \
	cli/hosts/paths.c cli/hosts/paths.h \
	cli/hosts/paths_answer.c \
	cli/hosts/qdevice.c cli/hosts/qdevice.h \
	cli/hosts/remove.c cli/hosts/remove.h \
	cli/hosts/removed.c \
	cli/hosts/ring_conf.c cli/hosts/ring_conf.h \
	cli/hosts/sbd.c cli/hosts/sbd.h \
	cli/hosts/sbd_answer.c \
	cli/hosts/services.c cli/hosts/services.h \
	cli/hosts/table.c

dist_man_MANS += cli/hosts/vrms-cluster.8 cli/hosts/vrms-fence-add.8 cli/hosts/vrms-node.8
