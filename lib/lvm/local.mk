# SPDX-License-Identifier: GPL-2.0-or-later

# One host's side of shared volume groups; cli/storage changes them.
noinst_LIBRARIES += lib/lvm/libvrms-lvm.a
lib_lvm_libvrms_lvm_a_SOURCES = \
	lib/lvm/call.c lib/lvm/call.h \
	lib/lvm/domain.c lib/lvm/domain.h \
	lib/lvm/group.c lib/lvm/group.h \
	lib/lvm/mapping.c lib/lvm/mapping.h \
	lib/lvm/host_lock.c lib/lvm/host_lock.h
LVM_LIBS = lib/lvm/libvrms-lvm.a $(COMMON_LIBS) $(JANSSON_LIBS)
