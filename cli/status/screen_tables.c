/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The tables of hosts and of VMs. */
#include "cli/status/screen.h"
#include "common/field.h"

enum { WIDE_COLUMNS = 150, LOSS_COLUMNS = 48, VM_FACTS_COLUMNS = 42 };
static const double BUSY = 0.9;

struct vrms_format vrms_screen_history(const json_t *host)
{
	static const char *const bars[] = {"▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"};
	struct vrms_format history = {""};

	VRMS_EACH (share, json_object_get(host, "cpu_history")) {
		double height = 8 * json_number_value(share);

		history = vrms_format("%s%s", history.text,
				      bars[height >= 7  ? 7
					   : height > 0 ? (int)height
							: 0]);
	}
	return history;
}

static bool is_healthy(const json_t *host)
{
	return vrms_field_is(host, "state", "online") && vrms_field_real(host, "cpu") < BUSY &&
	       !json_is_false(json_object_get(json_object_get(host, "if_lost"), "survived"));
}

static void add_host(struct vrms_page *page, const json_t *host, int names, int states)
{
	const char *loss = vrms_field_text(json_object_get(host, "if_lost"), "text");
	struct vrms_format rest = vrms_format("%s", loss[0] != '\0' ? loss : "-");

	if (page->columns >= WIDE_COLUMNS) {
		rest = vrms_format("%s %s", vrms_page_cell(rest.text, LOSS_COLUMNS).text,
				   vrms_screen_history(host).text);
	}
	vrms_page_add(page, is_healthy(host) ? VRMS_STYLE_PLAIN : VRMS_STYLE_WARNING,
		      "%s  %-*s %4lld  %6s %5s  %s",
		      vrms_page_cell(vrms_field_text(host, "name"), names).text, states,
		      vrms_field_text(host, "state"), vrms_field_int(host, "vms"),
		      vrms_format_percent(json_object_get(host, "memory")).text,
		      vrms_format_percent(json_object_get(host, "cpu")).text, rest.text);
}

void vrms_screen_hosts(struct vrms_page *page, const json_t *hosts, int rows_max)
{
	int names = vrms_page_widest(hosts, "name", 6, page->is_live ? page->columns / 4 : 255);
	int states = vrms_page_widest(hosts, "state", 7, 16), shown = 0, hidden = 0, unhealthy = 0;
	bool fits = (int)json_array_size(hosts) <= rows_max;
	json_int_t vms = 0;

	vrms_page_add(page, VRMS_STYLE_HEAD, "%-*s  %-*s  VMs  memory   cpu  %-*s %s", names,
		      "host", states, "state", LOSS_COLUMNS, "if it dies now",
		      page->columns >= WIDE_COLUMNS ? "cpu, last hours" : "");
	VRMS_EACH (host, hosts) {
		if (fits || (!is_healthy(host) && shown + 1 < rows_max)) {
			add_host(page, host, names, states);
			shown++;
			continue;
		}
		hidden++;
		unhealthy += !is_healthy(host);
		vms += vrms_field_int(host, "vms");
	}
	if (hidden > 0) {
		vrms_page_entry(
		    page, VRMS_STYLE_PLAIN,
		    vrms_format(shown > 0 ? "%d more" : "%d hosts", hidden).text,
		    vrms_format("with %s; %s", vrms_format_vm_count(vms).text,
				unhealthy == 0 ? "all online and well"
					       : vrms_format("%d of them not well", unhealthy).text)
			.text,
		    "vrms node list");
	}
}

static enum vrms_style style_of_vm(const json_t *vm)
{
	if (vrms_field_is(vm, "state", "running") || vrms_field_is(vm, "state", "stopped")) {
		return VRMS_STYLE_PLAIN;
	}
	return vrms_field_is(vm, "state", "down") || vrms_field_is(vm, "state", "lost") ||
		       vrms_field_is(vm, "state", "failed")
		   ? VRMS_STYLE_ERROR
		   : VRMS_STYLE_WARNING;
}

static const char *text_or_dash(const json_t *vm, const char *key)
{
	return vrms_field_has(vm, key) ? vrms_field_text(vm, key) : "-";
}

void vrms_screen_vms(struct vrms_page *page, const json_t *vms, size_t first, const json_t *chosen)
{
	int hosts = vrms_page_widest(vms, "host", 5, page->is_live ? page->columns / 6 : 255);
	int names =
	    vrms_page_widest(vms, "name", 8,
			     page->is_live ? page->columns - 2 * hosts - VM_FACTS_COLUMNS : 255);

	vrms_page_add(page, VRMS_STYLE_HEAD, "%-*s  %-9s %-*s    cpu   hour    memory  next host",
		      names, "VM", "state", hosts, "host");
	for (size_t i = first;
	     i < json_array_size(vms) && (!page->is_live || vrms_page_rows_left(page) > 0); i++) {
		const json_t *vm = json_array_get(vms, i);

		vrms_page_add(page, vm == chosen ? VRMS_STYLE_CHOSEN : style_of_vm(vm),
			      "%s  %-9s %s %6s %6s %9s  %s",
			      vrms_page_cell(vrms_field_text(vm, "name"), names).text,
			      vrms_field_text(vm, "state"),
			      vrms_page_cell(text_or_dash(vm, "host"), hosts).text,
			      vrms_format_percent(json_object_get(vm, "load")).text,
			      vrms_format_percent(json_object_get(vm, "load_hour")).text,
			      vrms_field_has(vm, "memory_bytes")
				  ? vrms_format_bytes(vrms_field_int(vm, "memory_bytes")).text
				  : "-",
			      vrms_field_true(vm, "protected") ? text_or_dash(vm, "next_host")
							       : "not protected");
	}
}

static int compare(const void *left, const void *right, void *keys)
{
	const json_t *one = *(json_t *const *)left, *other = *(json_t *const *)right;
	int order = 0;

	for (const char **key = keys; *key != NULL && order == 0; key++) {
		double more = vrms_field_real(other, *key) - vrms_field_real(one, *key);

		order = more > 0 ? 1
			: more < 0
			    ? -1
			    : strverscmp(vrms_field_text(one, *key), vrms_field_text(other, *key));
	}
	return order;
}

json_t *vrms_screen_sort(const json_t *vms, const char *key, bool is_by_host)
{
	const char *keys[] = {is_by_host ? "host" : key, key, "name", "host", NULL};
	size_t count = json_array_size(vms);
	json_t **rows VRMS_CLEANUP(vrms_freep) = calloc(count + 1, sizeof(json_t *));

	if (rows == NULL) {
		return NULL;
	}
	json_t *sorted = json_array();

	for (size_t i = 0; i < count; i++) {
		rows[i] = json_array_get(vms, i);
	}
	qsort_r(rows, count, sizeof(json_t *), compare, keys);
	for (size_t i = 0; i < count; i++) {
		json_array_append(sorted, rows[i]);
	}
	return sorted;
}
