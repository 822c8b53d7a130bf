/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/vm_users_here.h"

#include <errno.h>
#include <libvirt/virterror.h>

#include "common/alloc.h"
#include "common/field.h"
#include "common/text.h"
#include "common/utf8.h"
#include "common/xml_read.h"
#include "hypervisor/domain_xml.h"
#include "hypervisor/local_path.h"
#include "hypervisor/records/move_record.h"
#include "lvm/domain.h"

/* An answer has a size limit, and nobody reads more conflicts than these. */
enum { CONFLICTS_MAX = 500 };

struct vrms_inventory_host vrms_users_host(virConnectPtr connection, bool reads_volumes)
{
	return (struct vrms_inventory_host){connection == NULL ? NULL : vrms_inventory_find_volume,
					    connection, reads_volumes ? vrms_lv_read_header : NULL};
}

static json_t *describe_item(const struct vrms_item *item)
{
	char *name VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(item->name);

	vrms_utf8_mend(name);
	return json_pack("{si si ss ss ss si}", "kind", item->kind, "use", item->use, "name", name,
			 "what", item->what, "target", item->target, "depth", item->depth);
}

int vrms_users_answer_inventory(virConnectPtr connection, const json_t *request, json_t *answer,
				struct vrms_error *error)
{
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};
	json_t *rows = vrms_field_need(answer, "items", json_array);
	const struct vrms_inventory_host host = vrms_users_host(connection, true);
	int rc = vrms_inventory_read(&inventory, vrms_field_text(request, "xml"), "definition",
				     &host, error);

	VRMS_EACH_ITEM (item, &inventory) {
		json_t *row = describe_item(item);
		const char *found = NULL;

		if (item->kind == VRMS_ITEM_DISK && item->name[0] == '/' &&
		    vrms_image_header_probe(item->name, &found) == 0) {
			vrms_field_set_text(row, "found", found);
		}
		json_object_update_new(row, json_pack("{ss sb sb sb}", "format", item->format,
						      "missing", item->error < 0, "misread",
						      item->header_error == -EILSEQ, "local",
						      vrms_path_is_local(item->name)));
		json_array_append_new(rows, row);
	}
	return rc;
}

/* ---- users */

struct subject {
	const char *name;
	struct vrms_inventory inventory, old;
};

struct search {
	json_t *answer;
	struct subject *subjects;
	size_t count;
};

static void search_done(struct search *search)
{
	for (size_t i = 0; i < search->count; i++) {
		vrms_inventory_done(&search->subjects[i].inventory);
		vrms_inventory_done(&search->subjects[i].old);
	}
	free(search->subjects);
}

/* Reads a VM in any of the forms that vrms_users_answer() accepts. */
static int read_vm(const struct vrms_inventory_host *host, json_t *vm,
		   struct vrms_inventory *inventory)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	VRMS_EACH_MEMBER (path, format, json_object_get(vm, "disks")) {
		if (vrms_inventory_read_image(inventory, path, json_string_value(format)) < 0) {
			vrms_out_of_memory();
		}
	}
	for (size_t i = 0; vrms_field_true(vm, "read_only") && i < inventory->count; i++) {
		inventory->items[i].use = VRMS_USE_READ;
	}
	if (vrms_field_has(vm, "config") &&
	    vrms_text_read(vrms_field_text(vm, "config"), VRMS_DOMAIN_XML_BYTES_MAX, &text, NULL,
			   NULL) < 0) {
		return -ENOENT;
	}
	const char *xml = text ?: json_string_value(json_object_get(vm, "xml"));
	xmlDoc *moving VRMS_CLEANUP(xmlFreeDocp) =
	    strstr(xml ?: "", VRMS_MOVE_SPACE) == NULL ? NULL : vrms_xml_parse(xml);
	const char *copy =
	    vrms_move_record_copy(vrms_move_record_find(xmlDocGetRootElement(moving)));

	/* The inventory lacks the new image of a move, because no start needs it. */
	if (copy != NULL && vrms_inventory_read_image(inventory, copy, "raw") < 0) {
		vrms_out_of_memory();
	}
	return xml == NULL ? 0 : vrms_inventory_read(inventory, xml, "definition", host, NULL);
}

static bool had_before(const struct subject *subject, const struct vrms_item *item)
{
	VRMS_EACH_ITEM (old, &subject->old) {
		if (old->use >= item->use && (old->depth > 0) == (item->depth > 0) &&
		    vrms_item_is_same(old, item)) {
			return true;
		}
	}
	return false;
}

static void compare_item(const struct search *search, const char *name, bool is_active,
			 const struct vrms_item *theirs)
{
	json_t *conflicts = json_object_get(search->answer, "conflicts");

	for (const struct subject *at = search->subjects; at < search->subjects + search->count;
	     at++) {
		VRMS_EACH_ITEM (ours, &at->inventory) {
			if (strcmp(at->name, name) == 0 || !vrms_item_conflicts(ours, theirs) ||
			    had_before(at, ours)) {
				continue;
			}
			if (json_array_size(conflicts) == CONFLICTS_MAX) {
				vrms_field_set_text(search->answer, "unknown", name);
				return;
			}
			json_array_append_new(conflicts,
					      json_pack("{ss so ss sb so}", "subject", at->name,
							"ours", describe_item(ours), "user", name,
							"active", is_active, "theirs",
							describe_item(theirs)));
		}
	}
}

/* An image that is not in its stated format has nothing below it.  DRBD refuses to open a device on
 * a secondary with EMEDIUMTYPE (drbd_open()), and the primary answers for that device. */
static void compare(const struct search *search, const char *name, bool is_active,
		    const struct vrms_inventory *inventory)
{
	VRMS_EACH_ITEM (theirs, inventory) {
		compare_item(search, name, is_active, theirs);
		if (theirs->header_error < 0 && theirs->header_error != -EILSEQ &&
		    theirs->header_error != -EMEDIUMTYPE &&
		    (search->count == 0 || strcmp(search->subjects[0].name, name) != 0)) {
			vrms_field_set_text(search->answer, "unknown", name);
		}
	}
}

static void add_domain(virDomainPtr domain, bool is_active, json_t *rows)
{
	char *xml VRMS_CLEANUP(vrms_freep) =
	    virDomainGetXMLDesc(domain, is_active ? 0 : VIR_DOMAIN_XML_INACTIVE);

	/* A transient domain may have ended since it was listed. */
	if (xml != NULL || virGetLastErrorCode() != VIR_ERR_NO_DOMAIN) {
		json_array_append_new(rows,
				      json_pack("{ss sb so*}", "name", virDomainGetName(domain),
						"active", is_active, "xml", json_string(xml)));
	}
}

json_t *vrms_users_list_domains(virConnectPtr connection)
{
	virDomainPtr *domains VRMS_CLEANUP(vrms_freep) = NULL;
	int count = connection == NULL ? -1 : virConnectListAllDomains(connection, &domains, 0);
	json_t *rows = count < 0 ? NULL : json_array();

	for (int i = 0; i < count; i++) {
		if (virDomainIsPersistent(domains[i]) != 0) {
			add_domain(domains[i], false, rows);
		}
		if (virDomainIsActive(domains[i]) != 0) {
			add_domain(domains[i], true, rows);
		}
		virDomainFree(domains[i]);
	}
	return rows;
}

void vrms_users_answer(struct vrms_inventory_host host, const json_t *request, json_t *answer)
{
	json_auto_t *domains = vrms_users_list_domains(host.context);
	json_t *subjects = json_object_get(request, "subjects");
	struct search search VRMS_CLEANUP(
	    search_done) = {answer,
			    vrms_xcalloc(json_array_size(subjects) + 1, sizeof(struct subject))};

	vrms_field_need(answer, "conflicts", json_array);
	VRMS_EACH (row, subjects) {
		struct subject *subject = &search.subjects[search.count++];

		/* A definition that this host lacks has no conflicts here. */
		subject->name = vrms_field_text(row, "name");
		(void)read_vm(&host, row, &subject->inventory);
		(void)read_vm(&host, json_object_get(row, "old"), &subject->old);
	}
	vrms_field_set_bool(answer, "listed", domains != NULL);
	VRMS_EACH (row, domains) {
		struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};

		if (!vrms_field_has(row, "xml") || read_vm(&host, row, &inventory) < 0) {
			vrms_field_set_text(answer, "unknown", vrms_field_text(row, "name"));
		}
		compare(&search, vrms_field_text(row, "name"), vrms_field_true(row, "active"),
			&inventory);
	}
	VRMS_EACH (row, json_object_get(request, "others")) {
		struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};

		if (read_vm(&host, row, &inventory) == 0) {
			compare(&search, vrms_field_text(row, "name"),
				vrms_field_true(row, "active"), &inventory);
		}
	}
}
