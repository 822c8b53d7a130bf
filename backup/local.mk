# SPDX-License-Identifier: GPL-2.0-or-later

# Pure: layouts, extents, retention.
noinst_LIBRARIES += backup/libvrms-backup-core.a
backup_libvrms_backup_core_a_SOURCES = \
	backup/policy/calendar.c backup/policy/calendar.h \
	backup/policy/civil.c backup/policy/civil.h \
	backup/disk/extent.c backup/disk/extent.h \
	backup/repository/format.c backup/repository/format.h \
	backup/repository/lock_watch.c backup/repository/lock_watch.h \
	backup/policy/policy.c backup/policy/policy.h \
	backup/policy/policy_remote.c \
	backup/policy/retention.c backup/policy/retention.h \
	backup/policy/schedule.c backup/policy/schedule.h \
	backup/policy/sharing.c backup/policy/sharing.h \
	backup/policy/status.c backup/policy/status.h \
	backup/policy/zone.c backup/policy/zone.h
backup_libvrms_backup_core_a_CFLAGS = $(AM_CFLAGS) -fPIC
PURE_ARCHIVES += backup/libvrms-backup-core.a

# The repository and what works on it.
noinst_LIBRARIES += backup/libvrms-backup.a
backup_libvrms_backup_a_SOURCES = \
	backup/repository/async_call.c backup/repository/async_call.h \
	backup/repository/block_reader.c \
	backup/repository/coder.c backup/repository/coder.h \
	backup/repository/copy.c backup/repository/copy.h \
	backup/repository/crypto.c backup/repository/crypto.h \
	backup/repository/document.c backup/repository/document.h \
	backup/repository/fetched.c backup/repository/fetched.h \
	backup/repository/file_io.c backup/repository/file_io.h \
	backup/disk/chain.c backup/disk/chain.h \
	backup/disk/image.c backup/disk/image.h \
	backup/disk/image_lock.c backup/disk/image_lock.h \
	backup/repository/index.c backup/repository/index.h \
	backup/repository/index_distant.c backup/repository/index_distant.h \
	backup/repository/index_merge.c backup/repository/index_struct.h backup/repository/index_write.c \
	backup/repository/index_segment.c backup/repository/index_segment.h \
	backup/disk/job.c backup/disk/job.h \
	backup/repository/keys.c backup/repository/keys.h \
	backup/repository/lock.c backup/repository/lock.h \
	backup/repository/lock_break.c \
	backup/repository/lock_file.c backup/repository/lock_file.h \
	backup/repository/lock_holder.c backup/repository/lock_holder.h \
	backup/disk/nbd_server.c backup/disk/nbd_server.h \
	backup/repository/pack_list.c backup/repository/pack_list.h \
	backup/repository/pack_table.c backup/repository/pack_table.h \
	backup/repository/part_reader.c backup/repository/part_reader.h \
	backup/repository/pack.h backup/repository/pack_read.c backup/repository/pack_write.c \
	backup/repository/pack_window.c backup/repository/pack_window.h \
	backup/disk/pipeline.c backup/disk/pipeline.h \
	backup/disk/pipeline_line.c backup/disk/pipeline_line.h backup/disk/pipeline_read.c \
	backup/disk/plan.c backup/disk/plan.h \
	backup/repository/point.c backup/repository/point.h backup/repository/points.c \
	backup/repository/point_name.c backup/repository/point_name.h \
	backup/repository/repository.c backup/repository/repository.h backup/repository/repository_struct.h \
	backup/repository/repository_config.c backup/repository/repository_config.h \
	backup/disk/restore.c backup/disk/restore.h backup/disk/restore_changes.c \
	backup/disk/restore_distant.c \
	backup/policy/schedule_facts.c backup/policy/schedule_facts.h \
	backup/repository/session.c backup/repository/session.h \
	backup/disk/source.h backup/disk/source_file.c backup/disk/source_nbd.c \
	backup/repository/status_record.c backup/repository/status_record.h \
	backup/repository/recovery_key.c backup/repository/recovery_key.h \
	backup/disk/differences.c backup/disk/differences.h \
	backup/repository/reserve.c backup/repository/reserve.h \
	backup/disk/space.c backup/disk/space.h \
	backup/repository/store.c backup/repository/store.h backup/repository/store_posix.c \
	backup/repository/sweep.c backup/repository/sweep.h \
	backup/disk/take.c backup/disk/take.h \
	backup/disk/target_file.c backup/disk/target_nbd.c \
	backup/disk/target_path.c backup/disk/target_path.h \
	backup/disk/san_key.c backup/disk/san_key.h \
	backup/repository/tree.c backup/repository/tree.h \
	backup/repository/mirrored.c backup/repository/mirrored.h \
	backup/repository/verify.c backup/repository/verify.h \
	backup/repository/verify_state.c backup/repository/verify_state.h \
	backup/repository/walk.c backup/repository/walk.h
backup_libvrms_backup_a_CFLAGS = $(AM_CFLAGS) -fPIC
backup_libvrms_backup_a_CPPFLAGS = $(AM_CPPFLAGS) -DVRMS_LIBEXECDIR='"$(vrmslibexecdir)"'

# Locked copies in S3.
noinst_LIBRARIES += backup/libvrms-backup-remote.a
backup_libvrms_backup_remote_a_SOURCES = \
	backup/remote/cache.c backup/remote/cache.h \
	backup/remote/copies.c backup/remote/copies.h \
	backup/remote/listing.c backup/remote/listing.h \
	backup/remote/locks.c backup/remote/locks.h \
	backup/remote/mirror.c backup/remote/mirror.h \
	backup/remote/prune.c backup/remote/prune.h \
	backup/remote/record.c backup/remote/record.h \
	backup/remote/remote.c backup/remote/remote.h \
	backup/remote/s3.c backup/remote/s3.h \
	backup/remote/s3_request.c backup/remote/s3_request.h \
	backup/remote/s3_sign.c backup/remote/s3_sign.h \
	backup/remote/s3_text.c backup/remote/s3_text.h \
	backup/remote/state.c backup/remote/state.h \
	backup/remote/upload.c backup/remote/upload.h
backup_libvrms_backup_remote_a_CFLAGS = $(AM_CFLAGS) -fPIC
BACKUP_REMOTE_LIBS = backup/libvrms-backup-remote.a $(BACKUP_LIBS) $(CURL_LIBS) $(XML_LIBS)

# Running VMs, through libvirt.
noinst_LIBRARIES += backup/libvrms-backup-live.a
backup_libvrms_backup_live_a_SOURCES = \
	backup/vm/cluster.c backup/vm/cluster.h \
	backup/vm/cluster_config.c backup/vm/cluster_config.h \
	backup/vm/restored_vm.c backup/vm/restored_vm.h \
	backup/vm/config_file.c backup/vm/config_file.h \
	backup/vm/definition.c backup/vm/definition.h \
	backup/vm/definition_for_test.c \
	backup/vm/definition_xml.c backup/vm/definition_xml.h \
	backup/vm/drives.c backup/vm/drives.h \
	backup/vm/job_note.c backup/vm/job_note.h \
	backup/vm/job_xml.c backup/vm/job_xml.h \
	backup/vm/live.c backup/vm/live.h \
	backup/vm/live_base.c backup/vm/live_base.h \
	backup/vm/live_guard.c backup/vm/live_guard.h \
	backup/vm/live_list.c backup/vm/live_list.h \
	backup/vm/pairing.c backup/vm/pairing.h \
	backup/vm/overlay.c backup/vm/overlay.h \
	backup/vm/boot_copy.c backup/vm/boot_copy.h \
	backup/vm/cleanup_job.c backup/vm/cleanup_job.h \
	backup/vm/qemu_guest.c backup/vm/qemu_guest.h \
	backup/vm/serve.c backup/vm/serve.h \
	backup/vm/take_images.c backup/vm/take_images.h \
	backup/vm/take_live.c backup/vm/take_live.h \
	backup/vm/test_folder.c backup/vm/test_folder.h \
	backup/vm/sanitize.h backup/vm/sanitize_cluster.c backup/vm/sanitize_definition.c \
	backup/vm/vm_state.c backup/vm/vm_state.h \
	backup/vm/known_disks.c backup/vm/known_disks.h \
	backup/vm/known_vms.c backup/vm/known_vms.h
backup_libvrms_backup_live_a_CPPFLAGS = $(AM_CPPFLAGS) -DVRMS_LIBEXECDIR='"$(vrmslibexecdir)"'
BACKUP_LIVE_LIBS = backup/libvrms-backup-live.a backup/libvrms-backup-hosts.a $(CLUSTER_LIBS) agents/libvrms-vm.a $(VM_LIBS) \
	lib/pacemaker/libvrms-pacemaker.a \
	lib/hypervisor/libvrms-libvirt.a $(DOMAIN_XML_LIBS) $(BACKUP_LIBS) $(LIBVIRT_QEMU_LIBS) $(LIBVIRT_LIBS)

# The policy on all hosts, which vrms needs too.
noinst_LIBRARIES += backup/libvrms-backup-hosts.a
backup_libvrms_backup_hosts_a_SOURCES = backup/vm/policy_hosts.c backup/vm/policy_hosts.h

# Single files out of a restore point.
noinst_LIBRARIES += backup/libvrms-backup-files.a
backup_libvrms_backup_files_a_SOURCES = \
	backup/files/guest.c backup/files/guest.h \
	backup/files/guestfish.c backup/files/guestfish.h \
	backup/files/unpack.c backup/files/unpack.h
BACKUP_FILES_LIBS = backup/libvrms-backup-files.a $(ARCHIVE_LIBS)

# Saving a site, and recovering it.
noinst_LIBRARIES += backup/libvrms-backup-site.a
backup_libvrms_backup_site_a_SOURCES = \
	backup/site/fit.c backup/site/fit.h \
	backup/site/guest.c backup/site/guest.h \
	backup/site/plan.c backup/site/plan.h \
	backup/site/recover.c backup/site/recover.h \
	backup/site/recovery.c backup/site/recovery.h \
	backup/site/rehearse.c backup/site/rehearse.h \
	backup/site/resolve.c backup/site/resolve.h \
	backup/site/resource.c backup/site/resource.h \
	backup/site/site.c backup/site/site.h \
	backup/site/workspace.c backup/site/workspace.h \
	backup/site/site_save.c
BACKUP_SITE_LIBS = backup/libvrms-backup-site.a agents/libvrms-vmtable.a

# Loaded by nbdkit: position-independent, as is all it links.
vrmslibexec_PROGRAMS += backup/nbdkit-vrms-backup-plugin.so
backup_nbdkit_vrms_backup_plugin_so_SOURCES = backup/command/cli.c backup/command/cli.h backup/command/nbdkit_plugin.c
backup_nbdkit_vrms_backup_plugin_so_CFLAGS = $(AM_CFLAGS) -fPIC
backup_nbdkit_vrms_backup_plugin_so_LDFLAGS = $(AM_LDFLAGS) -shared -Wl,--exclude-libs,ALL
backup_nbdkit_vrms_backup_plugin_so_LDADD = $(BACKUP_REMOTE_LIBS)

BACKUP_LIBS   = backup/libvrms-backup.a backup/libvrms-backup-core.a $(COMMON_LIBS) $(QB_LIBS) \
	$(NBD_LIBS) $(ZSTD_LIBS) $(CRYPTO_LIBS) $(XXHASH_LIBS) $(JANSSON_LIBS) -lpthread

bin_PROGRAMS += vrms-backup
vrms_backup_SOURCES = \
	backup/command/cli.c backup/command/cli.h \
	backup/command/command_boot.c \
	backup/command/command_maintenance.c \
	backup/command/command_cluster.c backup/command/command_cluster.h \
	backup/command/command_copy.c \
	backup/command/command_files.c \
	backup/command/command_hook.c backup/command/command_hook.h \
	backup/command/command_points.c \
	backup/command/command_policy.c backup/command/command_policy.h \
	backup/command/command_recover.c backup/command/command_recover.h \
	backup/command/command_release.c \
	backup/command/command_remote.c backup/command/command_remote.h \
	backup/command/command_restore.c \
	backup/command/command_schedule.c \
	backup/command/command_sheet.c backup/command/command_sheet.h \
	backup/command/command_show.c \
	backup/command/command_status.c \
	backup/command/command_take.c backup/command/command_take.h \
	backup/command/command_take_vm.c \
	backup/command/command_timers.c backup/command/command_timers.h \
	backup/command/command_trial.c \
	backup/command/export_chain.c \
	backup/command/restore_cluster.c backup/command/restore_cluster.h \
	backup/command/restore_amend.c backup/command/restore_amend.h \
	backup/command/restore_hold.c backup/command/restore_hold.h \
	backup/command/restore_place.c backup/command/restore_place.h \
	backup/command/restore_target.c backup/command/restore_target.h \
	backup/command/restore_update.c backup/command/restore_update.h \
	backup/command/restore_write.c backup/command/restore_write.h \
	backup/command/run.c backup/command/run.h \
	backup/command/schedule_vms.c backup/command/schedule_vms.h \
	backup/command/main.c
vrms_backup_LDADD  = $(BACKUP_SITE_LIBS) $(BACKUP_FILES_LIBS) $(LVM_LIBS) $(BACKUP_LIVE_LIBS) $(BACKUP_REMOTE_LIBS)

dist_man_MANS += backup/vrms-backup.8 backup/vrms_backup.conf.5 backup/vrms_backup_repository.5 \
	backup/vrms_backup_remote.7

