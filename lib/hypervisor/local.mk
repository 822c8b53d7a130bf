# SPDX-License-Identifier: GPL-2.0-or-later

# Pure: what libvirt's states and options mean.
noinst_LIBRARIES += lib/hypervisor/libvrms-hypervisor-core.a
lib_hypervisor_libvrms_hypervisor_core_a_SOURCES = \
	lib/hypervisor/definition_rule.c lib/hypervisor/definition_rule.h \
	lib/hypervisor/migrate_options.c lib/hypervisor/migrate_options.h \
	lib/hypervisor/libvirt_versions.h \
	lib/hypervisor/vm_state.c lib/hypervisor/vm_state.h
PURE_ARCHIVES += lib/hypervisor/libvrms-hypervisor-core.a

# What is known without libvirt.so: processes, files, one question on the wire.
noinst_LIBRARIES += lib/hypervisor/libvrms-host.a
lib_hypervisor_libvrms_host_a_SOURCES = \
	lib/hypervisor/libvirt_rpc.c lib/hypervisor/libvirt_rpc.h \
	lib/hypervisor/qemu_process.c lib/hypervisor/qemu_process.h \
	lib/hypervisor/vm_cache.c lib/hypervisor/vm_cache.h
HOST_LIBS = lib/hypervisor/libvrms-host.a lib/hypervisor/libvrms-hypervisor-core.a $(COMMON_LIBS)

# The one reader of a domain's XML.
noinst_LIBRARIES += lib/hypervisor/libvrms-domain-xml.a
lib_hypervisor_libvrms_domain_xml_a_SOURCES = lib/hypervisor/domain_xml.c lib/hypervisor/domain_xml.h \
	lib/hypervisor/disk_identity.c lib/hypervisor/disk_identity.h \
	lib/hypervisor/domain_drive.c lib/hypervisor/domain_drive.h \
	lib/hypervisor/domain_identity.c lib/hypervisor/domain_identity.h \
	lib/hypervisor/drift.c lib/hypervisor/drift.h \
	lib/hypervisor/firmware_files.c lib/hypervisor/firmware_files.h \
	lib/hypervisor/image_header.c lib/hypervisor/image_header.h \
	lib/hypervisor/inventory.c lib/hypervisor/inventory.h lib/hypervisor/inventory_parts.h \
	lib/hypervisor/inventory_elements.c lib/hypervisor/inventory_storage.c \
	lib/hypervisor/overlay.c lib/hypervisor/overlay.h \
	lib/hypervisor/overlay_record.c lib/hypervisor/overlay_record.h \
	lib/hypervisor/qemu_storage.c lib/hypervisor/qemu_storage.h \
	lib/hypervisor/qemu_user.c lib/hypervisor/qemu_user.h \
	lib/hypervisor/move_record.c lib/hypervisor/move_record.h \
	lib/hypervisor/restore_record.c lib/hypervisor/restore_record.h \
	lib/hypervisor/local_path.c lib/hypervisor/local_path.h
DOMAIN_XML_LIBS = lib/hypervisor/libvrms-domain-xml.a $(HOST_LIBS) $(XML_LIBS) $(JANSSON_LIBS)

# The versions of this host's copies of the definitions.
noinst_LIBRARIES += lib/hypervisor/libvrms-definition.a
lib_hypervisor_libvrms_definition_a_SOURCES = lib/hypervisor/definition_record.c lib/hypervisor/definition_record.h
DEFINITION_LIBS = lib/hypervisor/libvrms-definition.a $(XXHASH_LIBS)

# The hypervisor as its users see it, and libvirt behind it.
noinst_LIBRARIES += lib/hypervisor/libvrms-libvirt.a
lib_hypervisor_libvrms_libvirt_a_SOURCES = \
	lib/hypervisor/backup_job.c lib/hypervisor/backup_job.h \
	lib/hypervisor/block_copy.c lib/hypervisor/block_copy.h \
	lib/hypervisor/block_jobs.c lib/hypervisor/block_jobs.h \
	lib/hypervisor/boot_log.c lib/hypervisor/boot_log.h \
	lib/hypervisor/domain_stats.c lib/hypervisor/domain_stats.h \
	lib/hypervisor/drift_libvirt.c lib/hypervisor/drift_libvirt.h \
	lib/hypervisor/hypervisor.h \
	lib/hypervisor/hypervisor_libvirt.c lib/hypervisor/hypervisor_libvirt.h \
	lib/hypervisor/hypervisor_libvirt_definition.c \
	lib/hypervisor/hypervisor_libvirt_migration.c \
	lib/hypervisor/hypervisor_libvirt_shutdown.c \
	lib/hypervisor/hypervisor_libvirt_storage.c \
	lib/hypervisor/libvirt_call.c lib/hypervisor/libvirt_call.h \
	lib/hypervisor/libvirt_connect.c lib/hypervisor/libvirt_connect.h \
	lib/hypervisor/libvirt_error.c lib/hypervisor/libvirt_error.h \
	lib/hypervisor/start_mark.c lib/hypervisor/start_mark.h \
	lib/hypervisor/vm_host.c lib/hypervisor/vm_host.h \
	lib/hypervisor/worker.c lib/hypervisor/worker.h
LIBVIRT_ADAPTER_LIBS = lib/hypervisor/libvrms-libvirt.a $(LIBVIRT_QEMU_LIBS) $(LIBVIRT_LIBS)
