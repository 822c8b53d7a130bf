/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/stopped.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/file.h"
#include "hypervisor/domain_xml.h"
#include "pacemaker/cib.h"
#include "pacemaker/cib_change.h"

char *vrms_stopped_describe(const struct vrms_cib *cib, int resource, char *ret_name)
{
	struct vrms_domain_xml *vm VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;
	const char *path = vrms_cib_param(cib, resource, VRMS_CIB_NONE, "config");
	bool is_read = path != NULL &&
		       vrms_file_read(path, VRMS_DOMAIN_XML_BYTES_MAX, &xml, NULL, NULL) == 0 &&
		       vrms_domain_xml_parse(xml, strlen(xml), path, &vm, NULL) == 0;

	snprintf(ret_name, VRMS_DOMAIN_NAME_BYTES, "%s",
		 is_read ? vm->name : vrms_cib_resource(cib, resource)->id);
	return is_read ? VRMS_TAKE(xml) : NULL;
}

/* Calls `seen` with each VM that a file describes, until it returns other than 0.  One that is off
 * and has no file here comes without XML: it cannot be saved, and must be missed. */
static int each_vm(int (*seen)(void *context, const char *name, const char *xml), void *context)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_cib_fetch(&text, NULL);

	if (rc == 0) {
		rc = vrms_cib_read(text, strlen(text), "CIB", &cib, NULL);
	}
	if (rc < 0) {
		return 0; /* no cluster here, or none that answers */
	}
	for (int i = 0; i < vrms_cib_resource_count(cib) && rc == 0; i++) {
		char *xml VRMS_CLEANUP(vrms_freep) = NULL;
		char name[VRMS_DOMAIN_NAME_BYTES];

		if (!vrms_cib_is_vm(cib, i)) {
			continue;
		}
		xml = vrms_stopped_describe(cib, i, name);
		if (xml != NULL || vrms_cib_host(cib, i) < 0) {
			rc = seen(context, name, xml);
		}
	}
	return rc;
}

static int add(void *context, const char *name, const char *xml)
{
	struct vrms_live_list *list = context;
	struct vrms_live_vm *rows;

	(void)xml;
	if (vrms_live_list_find(list, name) != NULL) {
		return 0;
	}
	rows = reallocarray(list->rows, list->count + 1, sizeof(*rows));
	if (rows == NULL) {
		return -ENOMEM;
	}
	list->rows = rows;
	rows[list->count] = (struct vrms_live_vm){.name = strdup(name)};
	return rows[list->count++].name != NULL ? 0 : -ENOMEM;
}

int vrms_stopped_add(struct vrms_live_list *list, struct vrms_error *error)
{
	return each_vm(add, list) < 0 ? vrms_error_set(error, -ENOMEM, "out of memory") : 0;
}

struct search {
	const char *name;
	char *xml;
};

static int match(void *context, const char *name, const char *xml)
{
	struct search *search = context;

	if (xml == NULL || strcmp(name, search->name) != 0) {
		return 0;
	}
	search->xml = strdup(xml);
	return 1;
}

int vrms_stopped_read(const char *vm, char **ret_xml, struct vrms_error *error)
{
	struct search search = {.name = vm};

	if (each_vm(match, &search) <= 0 || search.xml == NULL) {
		return vrms_error_set(error, -ENOENT, "libvirt of this host knows no VM '%s'", vm);
	}
	*ret_xml = search.xml;
	return 0;
}
