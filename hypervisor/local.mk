# SPDX-License-Identifier: GPL-2.0-or-later

# Pure: what libvirt's states and options mean.
noinst_LIBRARIES += hypervisor/libvrms-hypervisor-core.a
hypervisor_libvrms_hypervisor_core_a_SOURCES = \
	hypervisor/definition_rule.c hypervisor/definition_rule.h \
	hypervisor/migrate_options.c hypervisor/migrate_options.h \
	hypervisor/libvirt_versions.h \
	hypervisor/vm_state.c hypervisor/vm_state.h
PURE_ARCHIVES += hypervisor/libvrms-hypervisor-core.a

# What is known without libvirt.so: processes, files, one question on the wire.
noinst_LIBRARIES += hypervisor/libvrms-host.a
hypervisor_libvrms_host_a_SOURCES = \
	hypervisor/libvirt_rpc.c hypervisor/libvirt_rpc.h \
	hypervisor/qemu_process.c hypervisor/qemu_process.h \
	hypervisor/vm_cache.c hypervisor/vm_cache.h
HOST_LIBS = hypervisor/libvrms-host.a hypervisor/libvrms-hypervisor-core.a $(COMMON_LIBS)

# The one reader of a domain's XML.
noinst_LIBRARIES += hypervisor/libvrms-domain-xml.a
hypervisor_libvrms_domain_xml_a_SOURCES = hypervisor/domain_xml.c hypervisor/domain_xml.h \
	hypervisor/domain_drive.c hypervisor/domain_drive.h \
	hypervisor/domain_identity.c hypervisor/domain_identity.h \
	hypervisor/image_header.c hypervisor/image_header.h \
	hypervisor/inventory.c hypervisor/inventory.h hypervisor/inventory_parts.h \
	hypervisor/inventory_elements.c hypervisor/inventory_storage.c \
	hypervisor/overlay.c hypervisor/overlay.h \
	hypervisor/overlay_record.c hypervisor/overlay_record.h \
	hypervisor/local_path.c hypervisor/local_path.h
DOMAIN_XML_LIBS = hypervisor/libvrms-domain-xml.a $(HOST_LIBS) $(XML_LIBS) $(JANSSON_LIBS)

# The versions of this host's copies of the definitions.
noinst_LIBRARIES += hypervisor/libvrms-definition.a
hypervisor_libvrms_definition_a_SOURCES = hypervisor/definition_record.c hypervisor/definition_record.h
DEFINITION_LIBS = hypervisor/libvrms-definition.a $(XXHASH_LIBS)

# The hypervisor as its users see it, and libvirt behind it.
noinst_LIBRARIES += hypervisor/libvrms-libvirt.a
hypervisor_libvrms_libvirt_a_SOURCES = \
	hypervisor/backup_job.c hypervisor/backup_job.h \
	hypervisor/domain_stats.c hypervisor/domain_stats.h \
	hypervisor/hypervisor.h \
	hypervisor/hypervisor_libvirt.c hypervisor/hypervisor_libvirt.h \
	hypervisor/hypervisor_libvirt_definition.c \
	hypervisor/hypervisor_libvirt_migration.c \
	hypervisor/hypervisor_libvirt_shutdown.c \
	hypervisor/hypervisor_libvirt_storage.c \
	hypervisor/libvirt_call.c hypervisor/libvirt_call.h \
	hypervisor/libvirt_connect.c hypervisor/libvirt_connect.h \
	hypervisor/libvirt_error.c hypervisor/libvirt_error.h \
	hypervisor/start_mark.c hypervisor/start_mark.h \
	hypervisor/vm_host.c hypervisor/vm_host.h \
	hypervisor/worker.c hypervisor/worker.h
LIBVIRT_ADAPTER_LIBS = hypervisor/libvrms-libvirt.a $(LIBVIRT_QEMU_LIBS) $(LIBVIRT_LIBS)
