# SPDX-License-Identifier: GPL-2.0-or-later

# Pure: no I/O, no clock.
noinst_LIBRARIES += common/libvrms-base.a
common_libvrms_base_a_SOURCES = \
	common/alloc.c common/alloc.h \
	common/array.c common/array.h \
	common/bytes.h \
	common/cleanup.h \
	common/error.c common/error.h \
	common/hex.c common/hex.h \
	common/ini.c common/ini.h \
	common/names.c common/names.h \
	common/param.c common/param.h \
	common/parse.c common/parse.h \
	common/random.c common/random.h \
	common/repeats.c common/repeats.h \
	common/units.c common/units.h \
	common/utf8.c common/utf8.h \
	common/word_list.h \
	common/field.h
common_libvrms_base_a_CFLAGS = $(AM_CFLAGS) -fPIC
PURE_ARCHIVES += common/libvrms-base.a

# Adapters to the operating system.
noinst_LIBRARIES += common/libvrms-system.a
common_libvrms_system_a_SOURCES = \
	common/child.c common/child.h \
	common/clock.c common/clock.h \
	common/columns.c common/columns.h \
	common/command.c common/command.h \
	common/command_complete.c \
	common/command_help.c \
	common/command_parse.c \
	common/command_parts.c common/command_parts.h \
	common/command_words.c \
	common/confirm.c common/confirm.h \
	common/device.c common/device.h \
	common/device_writes.c common/device_writes.h \
	common/divert.c common/divert.h \
	common/fork_call.c common/fork_call.h \
	common/file.c common/file.h \
	common/fork.c common/fork.h \
	common/host.c common/host.h \
	common/local_time.c common/local_time.h \
	common/log.c common/log.h common/log_lasting.h \
	common/nodelist.h \
	common/port.c common/port.h \
	common/printable.c common/printable.h \
	common/process.c common/process.h \
	common/progress.c common/progress.h \
	common/remote_hosts.c common/remote_hosts.h \
	common/shut_out_marks.h \
	common/socket_peer.c common/socket_peer.h \
	common/style.c common/style.h \
	common/text.c common/text.h \
	common/thread.c common/thread.h \
	common/xml.c common/xml.h \
	common/xml_read.c common/xml_read.h
common_libvrms_system_a_CFLAGS = $(AM_CFLAGS) -fPIC

COMMON_LIBS = common/libvrms-system.a common/libvrms-base.a
