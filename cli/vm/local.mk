# SPDX-License-Identifier: GPL-2.0-or-later

# What needs neither a cluster nor libvirt.
noinst_LIBRARIES += cli/libvrms-vm-core.a
cli_libvrms_vm_core_a_SOURCES = \
	cli/domain/xml_edit.c cli/domain/xml_edit.h \
	cli/domain/builder.c cli/domain/builder.h \
	cli/domain/pci.c cli/domain/pci.h \
	cli/domain/delta.c cli/domain/delta.h cli/domain/delta_id.c cli/domain/delta_print.c \
	cli/domain/hardware.c cli/domain/hardware.h \
	cli/domain/inherit.c cli/domain/inherit.h \
	cli/domain/options.c cli/domain/options.h \
	cli/domain/ovf_write.c cli/domain/ovf_write.h \
	cli/domain/explain.c cli/domain/explain.h
CLI_VM_LIBS = cli/libvrms-vm-core.a $(PLACEMENT_IO_LIBS) $(DOMAIN_XML_LIBS) $(JANSSON_LIBS) $(QB_LIBS)

vrms_SOURCES += \
	cli/vm/add.c cli/vm/add.h cli/vm/adopt.c \
	cli/domain/backups.c cli/domain/backups.h \
	cli/domain/commit.c cli/domain/commit.h \
	cli/vm/preview.c cli/vm/preview.h \
	cli/vm/config_file.c cli/vm/config_file.h \
	cli/vm/choices.c \
	cli/vm/console.c cli/vm/console_relay.c \
	cli/vm/disks.c cli/vm/disks.h \
	cli/vm/disks_lvm.c cli/vm/disks_lvm.h \
	cli/vm/disks_check.c \
	cli/vm/apply.c cli/vm/apply.h \
	cli/vm/definitions_jobs.c \
	cli/vm/edit.c cli/vm/edit.h \
	cli/vm/edit_apply.c cli/vm/edit_apply.h \
	cli/vm/edit_devices.c cli/vm/edit_devices.h \
	cli/vm/plug.c cli/vm/plug.h \
	cli/vm/from_running.c cli/vm/from_running.h \
	cli/vm/export.c \
	cli/vm/firmware_state.c \
	cli/vm/fit.c cli/vm/fit.h \
	cli/domain/hosts.c cli/domain/hosts.h \
	cli/vm/leftovers.c cli/vm/leftovers.h cli/vm/leftovers_note.c \
	cli/domain/turn.c cli/domain/turn.h \
	cli/vm/list.c \
	cli/vm/machine.c cli/vm/machine.h \
	cli/domain/disk_guard.c cli/domain/disk_guard.h \
	cli/domain/lookup.c cli/domain/lookup.h \
	cli/vm/migrate.c \
	cli/vm/disks_copy.c \
	cli/vm/move_disk.c \
	cli/vm/move_disk_end.c cli/vm/move_disk_end.h \
	cli/vm/move_disk_job.c cli/vm/move_disk_job.h cli/vm/move_disks.c \
	cli/vm/move_disk_plan.c cli/vm/move_disk_plan.h \
	cli/vm/move_disk_progress.c cli/vm/move_disk_progress.h \
	cli/vm/move_disk_watch.c cli/vm/move_disk_watch.h \
	cli/vm/stray.c cli/vm/stray.h \
	cli/domain/unfinished.c cli/domain/unfinished.h \
	cli/domain/migration.c cli/domain/migration.h cli/domain/migration_checks.c \
	cli/vm/power.c \
	cli/vm/shutdown.c cli/vm/shutdown.h \
	cli/vm/start_order.c cli/vm/start_order.h \
	cli/vm/remove.c \
	cli/vm/rename.c \
	cli/vm/resource.c cli/vm/resource.h \
	cli/vm/restart.c \
	cli/vm/resume.c cli/vm/resume.h \
	cli/vm/seed.c cli/vm/seed.h \
	cli/vm/show.c \
	cli/vm/restore.c cli/vm/restore_plan.c cli/vm/restore_plan.h \
	cli/vm/snapshot.c cli/vm/snapshot.h \
	cli/vm/sync.c cli/vm/sync.h \
	cli/vm/table.c \
	cli/domain/readiness.c cli/domain/readiness.h \
	cli/domain/requests.c cli/domain/requests.h \
	cli/domain/requests_fit.c cli/domain/writers.c cli/domain/writers.h \
	cli/domain/requests_addresses.c cli/domain/requests_choices.c cli/domain/requests_plug.c \
	cli/vm/users.c cli/vm/users.h \
	cli/vm/commands.h
vrms_LDADD += agents/libvrms-vm.a $(VM_LIBS) $(LIBVIRT_ADAPTER_LIBS) $(BACKUP_LIBS) $(CLI_VM_LIBS)
vrms_LDADD += $(ARCHIVE_LIBS) $(CRYPTO_LIBS)
dist_man_MANS += cli/vm/vrms-vm.8

zshcompletiondir = $(datadir)/zsh/vendor-completions
dist_zshcompletion_DATA = cli/_vrms
cli/vm/edit_apply.$(OBJEXT): FOLDER_CPPFLAGS += -DVRMS_LIBEXECDIR='"$(vrmslibexecdir)"'
