/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/site/site.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "backup/disk/restore.h"
#include "backup/vm/cluster_config.h"
#include "backup/vm/config_file.h"
#include "cluster/state_table.h"
#include "common/array.h"
#include "common/word_list.h"
#include "hypervisor/domain_xml.h"
#include "pacemaker/cib_edit.h"
#include "pacemaker/cib_start_order.h"

static const char empty_cib[] = "<cib><configuration><crm_config/><nodes/><resources/>"
				"<constraints/></configuration></cib>";

bool vrms_saved_site_is_point(const char *name)
{
	return vrms_starts_with(name, VRMS_SAVED_SITE_PREFIX) ||
	       strcmp(name, VRMS_SAVED_SITE_REPORT) == 0;
}

bool vrms_saved_site_is_secret(const char *name)
{
	const char *last = strrchr(name, '/');

	return vrms_saved_site_is_point(name) && last != strchr(name, '/') &&
	       strcmp(last, VRMS_SAVED_SITE_SECRETS) == 0;
}

void vrms_saved_site_filter(struct vrms_point_list *list, bool keeps_site)
{
	size_t kept = 0;

	for (size_t i = 0; i < list->count; i++) {
		if (vrms_saved_site_is_point(list->points[i].vm) == keeps_site) {
			list->points[kept++] = list->points[i];
		} else {
			vrms_point_done(&list->points[i]);
		}
	}
	list->count = kept;
}

int vrms_saved_site_read_file(struct vrms_repository *repository, const struct vrms_point *point,
			      const char *name, char **ret_text, struct vrms_error *error)
{
	const struct vrms_point_part *part = vrms_point_find_file(point, name);
	uint8_t *data = NULL;
	int rc;

	if (part == NULL) {
		rc = vrms_error_set(error, -ENOENT, "the point has no '%s'", name);
	} else {
		rc = vrms_restore_read(repository, part, &data, error);
	}
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "%s@%llu", point->vm,
				       (unsigned long long)point->sequence);
	}
	*ret_text = (char *)data;
	return 0;
}

void vrms_saved_site_done(struct vrms_saved_site *site)
{
	for (size_t i = 0; i < site->vm_count; i++) {
		free(site->vms[i].name);
		free(site->vms[i].resource);
	}
	free(site->vms);
	vrms_cluster_close(site->cluster);
	vrms_point_list_done(&site->points);
}

const struct vrms_saved_site_vm *vrms_saved_site_find(const struct vrms_saved_site *site,
						      const char *vm)
{
	for (size_t i = 0; i < site->vm_count; i++) {
		if (strcmp(site->vms[i].name, vm) == 0) {
			return &site->vms[i];
		}
	}
	return NULL;
}

static bool has_definitions(const struct vrms_point *point)
{
	for (size_t i = 0; i < point->part_count; i++) {
		if (vrms_starts_with(point->parts[i].name, "vm/")) {
			return true;
		}
	}
	return false;
}

/* A new cluster may have saved itself already, while it is still empty. */
static int choose_point(const char *name, struct vrms_saved_site *site, struct vrms_error *error)
{
	char vm[VRMS_VM_BYTES_MAX + 1] = "";
	uint64_t sequence = 0;
	int rc = name != NULL ? vrms_point_name_parse(name, vm, &sequence, error) : 0;

	for (size_t i = 0; rc == 0 && i < site->points.count; i++) {
		const struct vrms_point *point = &site->points.points[i];
		bool is_wanted = name == NULL ? has_definitions(point)
					      : strcmp(point->vm, vm) == 0 &&
						    (sequence == 0 || sequence == point->sequence);

		if (is_wanted && vrms_saved_site_is_point(point->vm) &&
		    !vrms_saved_site_is_secret(point->vm) &&
		    (site->point == NULL || point->time_s >= site->point->time_s)) {
			site->point = point;
		}
	}
	if (rc == 0 && name != NULL && site->point == NULL) {
		return vrms_error_set(error, -ENOENT,
				      "'%s' is no point of a site; \"list site/\" shows them",
				      name);
	}
	return rc;
}

static int add_saved_vms(struct vrms_repository *repository, const struct vrms_cib *cib,
			 struct vrms_saved_site *site, struct vrms_error *error)
{
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		const char *id = vrms_cib_resource(cib, i)->id;
		struct vrms_domain_xml *domain VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
		char *file VRMS_CLEANUP(vrms_freep) = vrms_xasprintf("vm/%s.xml", id);
		char *xml VRMS_CLEANUP(vrms_freep) = NULL;

		if (!vrms_cib_is_vm(cib, i)) {
			continue;
		}
		int rc = vrms_saved_site_read_file(repository, site->point, file, &xml, error);

		if (rc == 0) {
			rc = vrms_domain_xml_parse(xml, strlen(xml), file, &domain, error);
		}
		if (rc < 0 && rc != -ENOENT) {
			return rc;
		}
		const char *name = domain != NULL ? domain->name : id;

		if (vrms_saved_site_find(site, name) == NULL) {
			*VRMS_APPEND(site->vms, site->vm_count) =
			    (struct vrms_saved_site_vm){vrms_xstrdup(name), vrms_xstrdup(id),
							.is_in_cluster = true};
		}
	}
	return 0;
}

/* Merges the resource that a VM's own point holds into the CIB, and returns its id.  The result is
 * NULL when the point has no usable one. */
static char *adopt_resource(struct vrms_repository *repository, const struct vrms_point *point,
			    char **cib)
{
	char *config VRMS_CLEANUP(vrms_freep) = NULL;
	char *path VRMS_CLEANUP(vrms_freep) = NULL;
	char *resource = NULL, *merged = NULL;
	bool sets_managed;

	if (vrms_saved_site_read_file(repository, point, "cluster.xml", &config, NULL) < 0 ||
	    vrms_cluster_config_merge(*cib, config, &merged, &sets_managed, NULL) < 0) {
		return NULL;
	}
	if (merged != NULL) {
		free(*cib);
		*cib = merged;
	}
	return vrms_config_file_find(config, &resource, &path, NULL) == 0 ? resource : NULL;
}

/* A VM that the site's point lacks belongs to the site if one of its hosts has backed it up later.
 * A constraint between two such VMs gets in with the second of them. */
static void add_backed_up_vms(struct vrms_repository *repository, const struct vrms_cib *saved,
			      struct vrms_saved_site *site, char **cib)
{
	for (size_t i = 0, count; i < site->points.count; i += count) {
		count = vrms_point_list_count_of_vm(&site->points, i);
		const struct vrms_point *point = vrms_points_latest(&site->points.points[i], count);
		const struct vrms_saved_site_vm *known = vrms_saved_site_find(site, point->vm);

		if (known != NULL) {
			site->vms[known - site->vms].point = point;
		} else if (!vrms_saved_site_is_point(point->vm)) {
			char *resource = adopt_resource(repository, point, cib);
			bool is_later =
			    site->point == NULL || (point->time_s > site->point->time_s &&
						    vrms_cib_find_node(saved, point->host) >= 0);

			*VRMS_APPEND(site->vms, site->vm_count) =
			    (struct vrms_saved_site_vm){vrms_xstrdup(point->vm), resource, point,
							resource != NULL && is_later};
		}
	}
}

/* The fail-over lists fit only the old hosts, and other elements belonged to running commands. */
static void remove_transient(xmlNode *parent)
{
	VRMS_XML_FOR_EACH (child, parent, NULL) {
		const struct vrms_state_row *row =
		    vrms_state_row_find(VRMS_STATE_ELEMENT, vrms_xml_get(child, "id"));

		if (row != NULL && row->saving == VRMS_STATE_NOT_RECOVERED) {
			vrms_xml_remove(child);
		} else {
			remove_transient(child);
		}
	}
}

static int open_cluster(const char *cib, struct vrms_saved_site *site, struct vrms_error *error)
{
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	int rc = vrms_cib_edit_open(&edit, cib, error);

	if (rc < 0) {
		return rc;
	}
	remove_transient(edit.configuration);
	char *text VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(vrms_xml_print(edit.root, 0));

	return vrms_cluster_parse(text, "", &site->cluster, error);
}

static int64_t priority_of(const struct vrms_cib *cib, int resource)
{
	const char *text = vrms_cib_meta(cib, resource, "priority");
	int64_t priority;

	return text != NULL && vrms_cib_score_parse(text, &priority, NULL) == 0 ? priority : 0;
}

/* Swaps the VM of a resource to the place *sorted, unless it is before that place already. */
static void place_next(struct vrms_saved_site *site, int resource, size_t *sorted)
{
	const struct vrms_cib *cib = vrms_cluster_cib(site->cluster);

	for (size_t i = *sorted; i < site->vm_count; i++) {
		struct vrms_saved_site_vm vm = site->vms[i];

		if (vrms_cib_find_resource(cib, vm.resource) == resource) {
			vm.is_stopped = vrms_cib_is_stopped(cib, resource);
			site->vms[i] = site->vms[*sorted];
			site->vms[(*sorted)++] = vm;
		}
	}
}

/* Takes the VM with the highest priority, after all that it waits for, and so on. */
static void sort_vms(struct vrms_saved_site *site)
{
	const struct vrms_cib *cib = vrms_cluster_cib(site->cluster);
	int *order VRMS_CLEANUP(vrms_freep) = NULL;
	int count = vrms_cib_start_order(cib, &order);
	size_t sorted = 0;

	if (count < 0) {
		vrms_out_of_memory();
	}
	while (count > 0) {
		int best = 0, left = 0;

		for (int i = 1; i < count; i++) {
			best =
			    priority_of(cib, order[i]) > priority_of(cib, order[best]) ? i : best;
		}
		const int chosen = order[best];

		for (int i = 0; i < count; i++) {
			if (i == best ||
			    (i < best && vrms_cib_starts_after(cib, chosen, order[i]) > 0)) {
				place_next(site, order[i], &sorted);
			} else {
				order[left++] = order[i];
			}
		}
		count = left;
	}
}

static int read_vms(struct vrms_repository *repository, char **text, struct vrms_saved_site *site,
		    struct vrms_error *error)
{
	struct vrms_cib *saved VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = vrms_cib_read(*text, strlen(*text), "the site's cib.xml", &saved, error);

	if (rc < 0) {
		return rc;
	}
	rc = add_saved_vms(repository, saved, site, error);
	if (rc < 0) {
		return rc;
	}
	add_backed_up_vms(repository, saved, site, text);
	rc = open_cluster(*text, site, error);
	if (rc == 0) {
		sort_vms(site);
	}
	return rc;
}

int vrms_saved_site_read(struct vrms_repository *repository, const char *point,
			 struct vrms_saved_site *site, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_points_read(repository, NULL, &site->points, error);

	if (rc < 0) {
		return rc;
	}
	rc = choose_point(point, site, error);
	if (rc == 0 && site->point != NULL) {
		rc = vrms_saved_site_read_file(repository, site->point, "cib.xml", &text, error);
	}
	if (rc < 0) {
		return rc;
	}
	text = text ?: vrms_xstrdup(empty_cib);
	return read_vms(repository, &text, site, error);
}
