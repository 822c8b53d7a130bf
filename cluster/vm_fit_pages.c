/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The part of vm_fit.h that compares a domain's huge pages with the pools of this host.
 *
 * Sources: libvirt's formatdomain, "Memory Backing" and "Memory devices", and
 * qemuBuildMemoryGetPagesize() in its qemu_command.c; Linux's
 * Documentation/admin-guide/mm/hugetlbpage.rst. */
#include <errno.h>
#include <inttypes.h>
#include <sys/param.h>
#include <unistd.h>

#include "cluster/vm_fit.h"
#include "common/field.h"
#include "common/file.h"
#include "common/format.h"
#include "common/parse.h"
#include "common/units.h"
#include "common/xml.h"
#include "hypervisor/drift.h"

enum { TEXT_BYTES_MAX = 1 << 24, NUMA_NODES_MAX = 64 };

/* Returns whether a set such as "0-3,8,^2" has the member. */
static bool set_has(const char *set, long member)
{
	bool has = false;

	for (const char *at = set; *at != '\0'; at += strcspn(at, ","), at += strspn(at, ", ")) {
		char *end;
		long low = strtol(at + (*at == '^'), &end, 10);
		long high = *end == '-' ? strtol(end + 1, NULL, 10) : low;

		has = low <= member && member <= high ? *at != '^' : has;
	}
	return has;
}

/* ---- what the host has */

/* Returns `wanted_bytes` if a hugetlbfs has pages of that size, and otherwise the size of the first
 * one, or 0.  The kernel prints the size in K or M (hugetlbfs_show_options()). */
static uint64_t find_mounted_size(const char *root, uint64_t wanted_bytes)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_file_load(TEXT_BYTES_MAX, "%s/proc/mounts", root);
	uint64_t found_bytes = 0;

	for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
		char *at = strstr(strstr(line, " hugetlbfs ") ?: "", "pagesize=");
		uint64_t bytes = at == NULL ? 0 : strtoull(at + strlen("pagesize="), &at, 10);

		bytes <<= at != NULL && *at == 'M' ? 20 : 10;
		if (found_bytes == 0 || bytes == wanted_bytes) {
			found_bytes = bytes;
		}
	}
	return found_bytes;
}

/* libvirt prefers the hugetlbfs with the kernel's default size.  A kernel without huge pages has no
 * such size, and the message then names that of x86. */
static uint64_t read_default_size(const char *root)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_file_load(TEXT_BYTES_MAX, "%s/proc/meminfo", root);
	const char *line = strstr(text ?: "", "Hugepagesize:");
	uint64_t bytes = (line == NULL ? 2048 : strtoull(strchr(line, ':') + 1, NULL, 10)) << 10;

	return find_mounted_size(root, bytes) ?: bytes;
}

/* `place` is the directory in /sys of the whole host or of one NUMA node. */
static int64_t read_count(const char *root, const char *place, uint64_t page_bytes,
			  const char *name)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_file_load(PATH_MAX, "%s/sys/%s/hugepages/hugepages-%" PRIu64 "kB/%s_hugepages",
			   root, place, page_bytes >> 10, name);
	uint64_t count = strtoull(text ?: "0", NULL, 10);

	return (int64_t)MIN(count, UINT32_MAX);
}

struct pool {
	int64_t total, free;
	int64_t host_free; /* on all NUMA nodes */
};

/* Counts the pages on the NUMA nodes of the set, or with NULL on all.  The pages that the kernel
 * may still add on demand count too, and those that it has promised to a process are not free. */
static struct pool read_pool(const char *root, uint64_t page_bytes, const char *nodes)
{
	int64_t more = read_count(root, "kernel/mm", page_bytes, "nr_overcommit") -
		       read_count(root, "kernel/mm", page_bytes, "surplus");
	struct pool all = {MAX(more, 0), MAX(more, 0)}, bound = all;

	all.total += read_count(root, "kernel/mm", page_bytes, "nr");
	all.free += read_count(root, "kernel/mm", page_bytes, "free") -
		    read_count(root, "kernel/mm", page_bytes, "resv");
	all.host_free = all.free;
	if (nodes == NULL ||
	    access(vrms_format("%s/sys/devices/system/node", root).text, F_OK) < 0) {
		return all;
	}
	for (int node = 0; node < NUMA_NODES_MAX; node++) {
		const struct vrms_format place = vrms_format("devices/system/node/node%d", node);

		if (set_has(nodes, node)) {
			bound.total += read_count(root, place.text, page_bytes, "nr");
			bound.free += read_count(root, place.text, page_bytes, "free");
		}
	}
	return (struct pool){bound.total, MIN(bound.free, all.free), all.free};
}

/* libvirt calls its hooks before a start and before an incoming migration (qemuProcessInit()).  If
 * one of them reserves the pages, the pools say nothing.  A popular dispatcher keeps its scripts in
 * qemu.d/DOMAIN/prepare/begin. */
static bool has_reserving_hook(const char *root)
{
	glob_t hooks VRMS_CLEANUP(globfree) =
	    vrms_glob(GLOB_BRACE, "%s/etc/libvirt/hooks/qemu{,.d/*,.d/*/prepare/begin/*}", root);

	for (size_t i = 0; i < hooks.gl_pathc; i++) {
		char *text VRMS_CLEANUP(vrms_freep) =
		    vrms_file_load(TEXT_BYTES_MAX, "%s", hooks.gl_pathv[i]);

		if (text != NULL && access(hooks.gl_pathv[i], X_OK) == 0 &&
		    (strstr(text, "nr_hugepages") != NULL || strstr(text, "hugeadm") != NULL)) {
			return true;
		}
	}
	return false;
}

/* ---- what the domain needs */

/* Reads the size in an attribute, or with NULL in the element's text. */
static uint64_t size_of(const xmlNode *element, const char *attribute)
{
	return vrms_drift_bytes(element, attribute == NULL ? vrms_xml_text(element)
							   : vrms_xml_get(element, attribute));
}

/* Returns the size of the pages of one of the guest's NUMA cells, or 0 for ordinary pages. */
static uint64_t find_page_size(const char *root, const xmlNode *domain, long cell)
{
	const xmlNode *pages = vrms_xml_child(vrms_xml_child(domain, "memoryBacking"), "hugepages");
	const xmlNode *general = NULL;

	VRMS_XML_FOR_EACH (page, pages, "page") {
		if (vrms_xml_get(page, "nodeset") == NULL) {
			general = page;
		} else if (set_has(vrms_xml_get(page, "nodeset"), cell)) {
			return size_of(page, "size");
		}
	}
	if (pages != NULL && vrms_xml_child(pages, "page") == NULL) {
		return read_default_size(root);
	}
	return size_of(general, "size");
}

static void add_need(json_t *needs, uint64_t page_bytes, uint64_t bytes)
{
	if (page_bytes > (uint64_t)getpagesize() && bytes > 0) {
		vrms_field_add(needs, vrms_format("%" PRIu64, page_bytes).text,
			       (json_int_t)MIN((bytes - 1) / page_bytes + 1, UINT32_MAX));
	}
}

/* Returns a new object {size of a page in bytes: number of pages}. */
static json_t *count_needs(const char *root, const xmlNode *domain)
{
	const xmlNode *numa = vrms_xml_child(vrms_xml_child(domain, "cpu"), "numa");
	json_t *needs = json_object();
	long cells = 0;

	VRMS_XML_FOR_EACH (cell, numa, "cell") {
		long id = vrms_int_or(vrms_xml_get(cell, "id"), 0, INT_MAX, cells++);

		add_need(needs, find_page_size(root, domain, id), size_of(cell, "memory"));
	}
	if (cells == 0) {
		add_need(needs, find_page_size(root, domain, 0),
			 size_of(vrms_xml_child(domain, "memory"), NULL));
		return needs;
	}
	VRMS_XML_FOR_EACH (device, vrms_xml_child(domain, "devices"), "memory") {
		const xmlNode *target = vrms_xml_child(device, "target");
		const xmlNode *own = vrms_xml_child(vrms_xml_child(device, "source"), "pagesize");
		const char *amount = vrms_xml_has(device, "model", "dimm") ? "size" : "requested";
		long id = vrms_int_or(vrms_xml_text(vrms_xml_child(target, "node")), 0, INT_MAX, 0);

		add_need(needs, size_of(own, NULL) ?: find_page_size(root, domain, id),
			 size_of(vrms_xml_child(target, amount), NULL));
	}
	return needs;
}

/* Returns the host's NUMA nodes to which all memory of the domain is confined, or NULL. */
static const char *find_binding(const xmlNode *domain)
{
	const xmlNode *tune = vrms_xml_child(domain, "numatune");
	const xmlNode *memory = vrms_xml_child(tune, "memory");

	if (strcmp(vrms_xml_get(memory, "mode") ?: "strict", "strict") != 0 ||
	    vrms_xml_child(tune, "memnode") != NULL) {
		return NULL;
	}
	return vrms_xml_get(memory, "nodeset");
}

/* Adds pages to those that are taken from a pool, and returns how many were left before. */
static int64_t take_pages(json_t *taken, const char *size, const char *nodes, int64_t free_count,
			  const json_t *count)
{
	const struct vrms_format key = vrms_format("%s %s", size, nodes ?: "all");
	int64_t before = MIN(MAX(vrms_field_int(taken, key.text), 0), UINT32_MAX);

	if (taken != NULL) {
		vrms_field_set_int(taken, key.text, before + json_integer_value(count));
	}
	return MAX(free_count - before, 0);
}

/* Even for memfd, libvirt takes the default size from a hugetlbfs
 * (qemuBuildMemoryGetDefaultPagesize()). */
static bool needs_mount(const xmlNode *domain)
{
	const xmlNode *backing = vrms_xml_child(domain, "memoryBacking");
	const xmlNode *pages = vrms_xml_child(backing, "hugepages");

	return !vrms_xml_has(vrms_xml_child(backing, "source"), "type", "memfd") ||
	       (pages != NULL && vrms_xml_child(pages, "page") == NULL);
}

int vrms_fit_check_pages(const char *root, const xmlNode *domain, json_t *taken,
			 struct vrms_error *error)
{
	const char *nodes = find_binding(domain);
	json_auto_t *needs = count_needs(root, domain);
	int rc = 0;

	if (json_object_size(needs) == 0 || has_reserving_hook(root)) {
		return 0;
	}
	VRMS_EACH_MEMBER (size, count, needs) {
		uint64_t page_bytes = strtoull(size, NULL, 10);
		const struct pool pool = read_pool(root, page_bytes, nodes);
		int64_t left = take_pages(taken, size, NULL, pool.host_free, count);
		const struct vrms_format need =
		    vrms_format("the VM needs %lld huge pages of %s%s%s", json_integer_value(count),
				vrms_units_size(page_bytes).text,
				nodes != NULL ? " on NUMA node " : "", nodes ?: "");

		if (pool.total < json_integer_value(count)) {
			return vrms_error_set(error, -ENODEV, "%s, but %" PRId64 " are reserved",
					      need.text, pool.total);
		}
		if (needs_mount(domain) && find_mounted_size(root, page_bytes) != page_bytes) {
			return vrms_error_set(error, -ENODEV,
					      "%s, but no hugetlbfs is mounted for them",
					      need.text);
		}
		if (nodes != NULL) {
			int64_t left_there = take_pages(taken, size, nodes, pool.free, count);

			left = MIN(left, left_there);
		}
		if (left < json_integer_value(count)) {
			rc = vrms_error_set(error, -ENOSPC, "%s, but %" PRId64 " are free%s",
					    need.text, left,
					    left < pool.free ? " after the other moves" : "");
		}
	}
	return rc;
}
