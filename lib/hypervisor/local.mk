# SPDX-License-Identifier: GPL-2.0-or-later

# Pure: what libvirt's states and options mean.
noinst_LIBRARIES += lib/hypervisor/libvrms-hypervisor-core.a
lib_hypervisor_libvrms_hypervisor_core_a_SOURCES = \
	lib/hypervisor/records/definition_rule.c lib/hypervisor/records/definition_rule.h \
	lib/hypervisor/migrate_options.c lib/hypervisor/migrate_options.h \
	lib/hypervisor/libvirt_versions.h \
	lib/hypervisor/vm_state.c lib/hypervisor/vm_state.h
PURE_ARCHIVES += lib/hypervisor/libvrms-hypervisor-core.a

# What is known without libvirt.so: processes, files, one question on the wire.
noinst_LIBRARIES += lib/hypervisor/libvrms-host.a
lib_hypervisor_libvrms_host_a_SOURCES = \
	lib/hypervisor/libvirt/libvirt_rpc.c lib/hypervisor/libvirt/libvirt_rpc.h \
	lib/hypervisor/qemu_process.c lib/hypervisor/qemu_process.h \
	lib/hypervisor/records/vm_cache.c lib/hypervisor/records/vm_cache.h
HOST_LIBS = lib/hypervisor/libvrms-host.a lib/hypervisor/libvrms-hypervisor-core.a $(COMMON_LIBS)

# The one reader of a domain's XML.
noinst_LIBRARIES += lib/hypervisor/libvrms-domain-xml.a
lib_hypervisor_libvrms_domain_xml_a_SOURCES = lib/hypervisor/domain_xml.c lib/hypervisor/domain_xml.h \
	lib/hypervisor/records/disk_identity.c lib/hypervisor/records/disk_identity.h \
	lib/hypervisor/domain_drive.c lib/hypervisor/domain_drive.h \
	lib/hypervisor/domain_identity.c lib/hypervisor/domain_identity.h \
	lib/hypervisor/drift.c lib/hypervisor/drift.h \
	lib/hypervisor/firmware_files.c lib/hypervisor/firmware_files.h \
	lib/hypervisor/image_header.c lib/hypervisor/image_header.h \
	lib/hypervisor/inventory.c lib/hypervisor/inventory.h lib/hypervisor/inventory_parts.h \
	lib/hypervisor/inventory_elements.c lib/hypervisor/inventory_storage.c \
	lib/hypervisor/records/overlay.c lib/hypervisor/records/overlay.h \
	lib/hypervisor/records/overlay_record.c lib/hypervisor/records/overlay_record.h \
	lib/hypervisor/qemu_storage.c lib/hypervisor/qemu_storage.h \
	lib/hypervisor/qemu_user.c lib/hypervisor/qemu_user.h \
	lib/hypervisor/records/move_record.c lib/hypervisor/records/move_record.h \
	lib/hypervisor/records/restore_record.c lib/hypervisor/records/restore_record.h \
	lib/hypervisor/local_path.c lib/hypervisor/local_path.h
DOMAIN_XML_LIBS = lib/hypervisor/libvrms-domain-xml.a $(HOST_LIBS) $(XML_LIBS) $(JANSSON_LIBS)

# The versions of this host's copies of the definitions.
noinst_LIBRARIES += lib/hypervisor/libvrms-definition.a
lib_hypervisor_libvrms_definition_a_SOURCES = lib/hypervisor/records/definition_record.c lib/hypervisor/records/definition_record.h
DEFINITION_LIBS = lib/hypervisor/libvrms-definition.a $(XXHASH_LIBS)

# The hypervisor as its users see it, and libvirt behind it.
noinst_LIBRARIES += lib/hypervisor/libvrms-libvirt.a
lib_hypervisor_libvrms_libvirt_a_SOURCES = \
	lib/hypervisor/libvirt/backup_job.c lib/hypervisor/libvirt/backup_job.h \
	lib/hypervisor/libvirt/block_copy.c lib/hypervisor/libvirt/block_copy.h \
	lib/hypervisor/libvirt/block_jobs.c lib/hypervisor/libvirt/block_jobs.h \
	lib/hypervisor/records/boot_log.c lib/hypervisor/records/boot_log.h \
	lib/hypervisor/libvirt/domain_stats.c lib/hypervisor/libvirt/domain_stats.h \
	lib/hypervisor/libvirt/drift_libvirt.c lib/hypervisor/libvirt/drift_libvirt.h \
	lib/hypervisor/libvirt/hypervisor.h \
	lib/hypervisor/libvirt/hypervisor_libvirt.c lib/hypervisor/libvirt/hypervisor_libvirt.h \
	lib/hypervisor/libvirt/hypervisor_libvirt_definition.c \
	lib/hypervisor/libvirt/hypervisor_libvirt_migration.c \
	lib/hypervisor/libvirt/hypervisor_libvirt_shutdown.c \
	lib/hypervisor/libvirt/hypervisor_libvirt_storage.c \
	lib/hypervisor/libvirt/libvirt_call.c lib/hypervisor/libvirt/libvirt_call.h \
	lib/hypervisor/libvirt/libvirt_connect.c lib/hypervisor/libvirt/libvirt_connect.h \
	lib/hypervisor/libvirt/libvirt_error.c lib/hypervisor/libvirt/libvirt_error.h \
	lib/hypervisor/records/start_mark.c lib/hypervisor/records/start_mark.h \
	lib/hypervisor/libvirt/vm_host.c lib/hypervisor/libvirt/vm_host.h \
	lib/hypervisor/libvirt/worker.c lib/hypervisor/libvirt/worker.h
LIBVIRT_ADAPTER_LIBS = lib/hypervisor/libvrms-libvirt.a $(LIBVIRT_QEMU_LIBS) $(LIBVIRT_LIBS)
