# SPDX-License-Identifier: GPL-2.0-or-later

# Pure: no I/O, no clock.
noinst_LIBRARIES += lib/common/libvrms-base.a
lib_common_libvrms_base_a_SOURCES = \
	lib/common/alloc.c lib/common/alloc.h \
	lib/common/array.c lib/common/array.h \
	lib/common/bytes.h \
	lib/common/cleanup.h \
	lib/common/error.c lib/common/error.h \
	lib/common/hex.c lib/common/hex.h \
	lib/common/ini.c lib/common/ini.h \
	lib/common/names.c lib/common/names.h \
	lib/common/param.c lib/common/param.h \
	lib/common/parse.c lib/common/parse.h \
	lib/common/random.c lib/common/random.h \
	lib/common/repeats.c lib/common/repeats.h \
	lib/common/units.c lib/common/units.h \
	lib/common/utf8.c lib/common/utf8.h \
	lib/common/word_list.h \
	lib/common/field.h
lib_common_libvrms_base_a_CFLAGS = $(AM_CFLAGS) -fPIC
PURE_ARCHIVES += lib/common/libvrms-base.a

# Adapters to the operating system.
noinst_LIBRARIES += lib/common/libvrms-system.a
lib_common_libvrms_system_a_SOURCES = \
	lib/common/child.c lib/common/child.h \
	lib/common/clock.c lib/common/clock.h \
	lib/common/columns.c lib/common/columns.h \
	lib/common/command.c lib/common/command.h \
	lib/common/command_complete.c \
	lib/common/command_help.c \
	lib/common/command_parse.c \
	lib/common/command_parts.c lib/common/command_parts.h \
	lib/common/command_words.c \
	lib/common/confirm.c lib/common/confirm.h \
	lib/common/device.c lib/common/device.h \
	lib/common/device_writes.c lib/common/device_writes.h \
	lib/common/divert.c lib/common/divert.h \
	lib/common/entropy.c lib/common/entropy.h \
	lib/common/fork_call.c lib/common/fork_call.h \
	lib/common/file.c lib/common/file_lookup.c lib/common/file.h \
	lib/common/fork.c lib/common/fork.h \
	lib/common/format.c lib/common/format.h \
	lib/common/host.c lib/common/host.h \
	lib/common/interrupt.c lib/common/interrupt.h \
	lib/common/json_output.c lib/common/json_output.h \
	lib/common/local_time.c lib/common/local_time.h \
	lib/common/log.h lib/common/log_lasting.h \
	lib/common/log_reader.c lib/common/log_reader.h \
	lib/common/nodelist.h \
	lib/common/pidfd.h \
	lib/common/port.c lib/common/port.h \
	lib/common/printable.c lib/common/printable.h \
	lib/common/process.c lib/common/process.h \
	lib/common/progress.c lib/common/progress.h \
	lib/common/remote_hosts.c lib/common/remote_hosts.h \
	lib/common/shut_out_marks.h \
	lib/common/socket_fd.c lib/common/socket_fd.h \
	lib/common/socket_peer.c lib/common/socket_peer.h \
	lib/common/style.c lib/common/style.h \
	lib/common/text.c lib/common/text.h \
	lib/common/secret.c lib/common/secret.h \
	lib/common/thread.c lib/common/thread.h \
	lib/common/trace.c lib/common/trace.h \
	lib/common/xml.c lib/common/xml.h \
	lib/common/xml_read.c lib/common/xml_read.h
if !SIMULATOR_ONLY
lib_common_libvrms_system_a_SOURCES += lib/common/log.c
endif
lib_common_libvrms_system_a_CFLAGS = $(AM_CFLAGS) -fPIC

COMMON_LIBS = lib/common/libvrms-system.a lib/common/libvrms-base.a
