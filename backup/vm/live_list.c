/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/live_list.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <libvirt/libvirt.h>

#include "backup/vm/live.h"
#include "cluster/cib_query.h"
#include "common/array.h"
#include "common/file.h"
#include "hypervisor/records/definition_record.h"
#include "hypervisor/libvirt/libvirt_connect.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_definition.h"
#include "common/alloc.h"

void vrms_live_list_done(struct vrms_live_list *list)
{
	for (size_t i = 0; i < list->count; i++) {
		free(list->rows[i].name);
	}
	free(list->rows);
	memset(list, 0, sizeof(*list));
}

/* ret_uuid has VRMS_UUID_TEXT_BYTES. */
static char *describe(const struct vrms_cib *cib, int resource, char *ret_name, char *ret_uuid)
{
	struct vrms_domain_xml *vm VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;
	const char *path = vrms_cib_param(cib, resource, VRMS_CIB_NONE, "config");
	bool is_read = path != NULL &&
		       vrms_file_read(path, VRMS_DOMAIN_XML_BYTES_MAX, &xml, NULL, NULL) == 0 &&
		       vrms_domain_xml_parse(xml, strlen(xml), path, &vm, NULL) == 0;

	snprintf(ret_name, VRMS_DOMAIN_NAME_BYTES, "%s",
		 is_read ? vm->name : vrms_cib_resource(cib, resource)->id);
	snprintf(ret_uuid, VRMS_UUID_TEXT_BYTES, "%s", is_read ? vm->uuid : "");
	return is_read ? VRMS_TAKE(xml) : NULL;
}

char *vrms_stopped_describe(const struct vrms_cib *cib, int resource, char *ret_name)
{
	char uuid[VRMS_UUID_TEXT_BYTES];

	return describe(cib, resource, ret_name, uuid);
}

bool vrms_stopped_lacks_uuid(const struct vrms_cib *cib, int resource)
{
	char name[VRMS_DOMAIN_NAME_BYTES], uuid[VRMS_UUID_TEXT_BYTES];
	char *xml VRMS_CLEANUP(vrms_freep) = describe(cib, resource, name, uuid);

	return xml != NULL && uuid[0] == '\0';
}

/* Returns NULL when this host is in no cluster, or when the cluster does not answer. */
static struct vrms_cib *read_cib(void)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_cib *cib;

	return vrms_cib_fetch(&text, NULL) == 0 &&
		       vrms_cib_read(text, strlen(text), "CIB", &cib, NULL) == 0
		   ? cib
		   : NULL;
}

/* Adds the cluster's VMs that libvirt does not know.  A VM that is off and has no file on this host
 * is added too: it cannot be backed up, and that has to be noticed. */
static void add_stopped(struct vrms_live_list *list)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	/* A host outside a cluster has no CIB. */
	(void)!vrms_cib_query_for_display(&cib, NULL);
	for (int i = 0; cib != NULL && i < vrms_cib_resource_count(cib); i++) {
		char name[VRMS_DOMAIN_NAME_BYTES];
		struct vrms_live_vm vm = {0};

		if (!vrms_cib_is_vm(cib, i)) {
			continue;
		}
		char *xml VRMS_CLEANUP(vrms_freep) = describe(cib, i, name, vm.uuid);

		if ((xml == NULL && vrms_cib_host(cib, i) >= 0) ||
		    vrms_live_list_find(list, name) != NULL) {
			continue;
		}
		vm.name = vrms_xstrdup(name);
		*VRMS_APPEND(list->rows, list->count) = vm;
	}
}

/* An outdated copy may name disks that the VM no longer has. */
static int check_current(const struct vrms_cib *cib, int resource, struct vrms_error *error)
{
	const char *path = vrms_cib_definition_path(cib, resource);
	const struct vrms_stamp recorded =
	    vrms_stamp_parse(vrms_cib_definition_version(cib, resource));

	if (path != NULL && vrms_definition_state_of(vrms_record_read_copy(path), recorded) ==
				VRMS_DEFINITION_OUTDATED) {
		return vrms_error_set(
		    error, -ESTALE,
		    "%s is outdated on this host; \"vrms vm sync\" fetches the current version",
		    path);
	}
	return 0;
}

int vrms_stopped_read(const char *vm, char **ret_xml, struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = read_cib();

	for (int i = 0; cib != NULL && i < vrms_cib_resource_count(cib); i++) {
		char name[VRMS_DOMAIN_NAME_BYTES];
		char *xml VRMS_CLEANUP(vrms_freep) =
		    vrms_cib_is_vm(cib, i) ? vrms_stopped_describe(cib, i, name) : NULL;

		if (xml != NULL && strcmp(name, vm) == 0) {
			int rc = check_current(cib, i, error);

			if (rc == 0) {
				*ret_xml = VRMS_TAKE(xml);
			}
			return rc;
		}
	}
	return vrms_error_set(error, -ENOENT, "libvirt of this host knows no VM '%s'", vm);
}

/* One that ends meanwhile is left out. */
static void add(struct vrms_live_list *list, virDomainPtr domain)
{
	struct vrms_live_vm *vm = &list->rows[list->count];
	int state, reason;

	if (virDomainGetState(domain, &state, &reason, 0) < 0) {
		return;
	}
	vm->name = vrms_xstrdup(virDomainGetName(domain));
	(void)virDomainGetUUIDString(domain, vm->uuid);
	vm->is_active = state != VIR_DOMAIN_SHUTOFF && state != VIR_DOMAIN_CRASHED;
	vm->is_arriving = state == VIR_DOMAIN_PAUSED && reason == VIR_DOMAIN_PAUSED_MIGRATION;
	list->count++;
}

static int compare(const void *a, const void *b)
{
	return strcmp(((const struct vrms_live_vm *)a)->name,
		      ((const struct vrms_live_vm *)b)->name);
}

int vrms_live_list_read(const char *uri, struct vrms_live_list *ret_list, struct vrms_error *error)
{
	struct vrms_live_list list VRMS_CLEANUP(vrms_live_list_done) = {0};
	virConnectPtr connection;
	virDomainPtr *domains = NULL;
	int count, rc = 0;

	vrms_libvirt_silence();
	connection = virConnectOpenReadOnly(uri);
	if (connection == NULL) {
		return vrms_live_error(-ENOTCONN, error);
	}
	count = virConnectListAllDomains(connection, &domains, 0);
	rc = count < 0 ? vrms_live_error(-EIO, error) : 0;
	list.rows = vrms_xcalloc((size_t)(count > 0 ? count : 0) + 1, sizeof(*list.rows));
	for (int i = 0; i < count; i++) {
		add(&list, domains[i]);
		virDomainFree(domains[i]);
	}
	free(domains);
	virConnectClose(connection);
	if (rc < 0) {
		return rc;
	}
	add_stopped(&list);
	qsort(list.rows, list.count, sizeof(*list.rows), compare);
	*ret_list = list;
	memset(&list, 0, sizeof(list));
	return 0;
}

const struct vrms_live_vm *vrms_live_list_find(const struct vrms_live_list *list, const char *vm)
{
	for (size_t i = 0; i < list->count; i++) {
		if (strcmp(list->rows[i].name, vm) == 0) {
			return &list->rows[i];
		}
	}
	return NULL;
}

const char *vrms_live_list_uuid(const struct vrms_live_list *list, const char *vm)
{
	const struct vrms_live_vm *row = vrms_live_list_find(list, vm);

	return row != NULL ? row->uuid : "";
}
