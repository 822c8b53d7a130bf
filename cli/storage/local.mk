# SPDX-License-Identifier: GPL-2.0-or-later

vrms_SOURCES += \
	cli/storage/commands.h \
	cli/storage/groups.c \
	cli/storage/peers.c cli/storage/peers.h \
	cli/storage/show.c \
	cli/storage/table.c \
	cli/storage/volumes.c cli/storage/volumes.h \
	cli/storage/writer.c cli/storage/writer.h
vrms_LDADD += $(LVM_LIBS)

dist_man_MANS += cli/storage/vrms-storage.8
