# SPDX-License-Identifier: GPL-2.0-or-later

# What needs neither a cluster nor libvirt.
noinst_LIBRARIES += cli/libvrms-vm-core.a
cli_libvrms_vm_core_a_SOURCES = \
	cli/vm/blueprint.c cli/vm/blueprint.h \
	cli/vm/delta.c cli/vm/delta.h cli/vm/delta_print.c \
	cli/vm/why.c cli/vm/why.h
CLI_VM_LIBS = cli/libvrms-vm-core.a $(PLACEMENT_IO_LIBS) $(DOMAIN_XML_LIBS) $(JANSSON_LIBS) $(QB_LIBS)

vrms_SOURCES += \
	cli/vm/add.c \
	cli/vm/backups.c cli/vm/backups.h \
	cli/vm/commit.c cli/vm/commit.h \
	cli/vm/config.c cli/vm/config.h \
	cli/vm/console.c \
	cli/vm/disks.c cli/vm/disks.h \
	cli/vm/disks_lvm.c cli/vm/disks_lvm.h \
	cli/vm/edit.c \
	cli/vm/errand.c cli/vm/errand.h \
	cli/vm/hosts.c cli/vm/hosts.h \
	cli/vm/list.c \
	cli/vm/machine.c cli/vm/machine.h \
	cli/vm/migrate.c \
	cli/vm/move.c cli/vm/move.h cli/vm/move_checks.c \
	cli/vm/power.c \
	cli/vm/shutdown.c cli/vm/shutdown.h \
	cli/vm/remove.c \
	cli/vm/resource.c cli/vm/resource.h \
	cli/vm/show.c \
	cli/vm/snapshot.c \
	cli/vm/table.c \
	cli/vm/verbs.c cli/vm/verbs.h \
	cli/vm/verbs_fit.c \
	cli/vm/commands.h
vrms_LDADD += agents/libvrms-vm.a $(VM_LIBS) $(LIBVIRT_ADAPTER_LIBS) $(BACKUP_LIBS) $(CLI_VM_LIBS)
dist_man_MANS += cli/vm/vrms-vm.8

zshcompletiondir = $(datadir)/zsh/vendor-completions
dist_zshcompletion_DATA = cli/_vrms
