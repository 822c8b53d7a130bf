# SPDX-License-Identifier: GPL-2.0-or-later

vrms_SOURCES += \
	cli/definitions.c cli/definitions.h \
	cli/overview.c cli/overview.h \
	cli/status/answers.c cli/status/answers.h \
	cli/status/commands.h \
	cli/status/losses.c cli/status/losses.h \
	cli/status/losses_merge.c \
	cli/status/rows.h \
	cli/status/rows_answers.c \
	cli/status/rows_cib.c \
	cli/status/rows_plan.c \
	cli/status/spread.c cli/status/spread.h \
	cli/status/store.c cli/status/store.h \
	cli/status/table.c \
	cli/status/words.c cli/status/words.h
vrms_LDADD += hypervisor/libvrms-libvirt.a $(QUORUM_VM_LIBS) $(DOMAIN_XML_LIBS) $(LIBVIRT_LIBS) \
	$(XXHASH_LIBS) $(JANSSON_LIBS)
