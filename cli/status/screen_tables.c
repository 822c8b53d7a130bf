/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Renders the tables of hosts and of VMs. */
#include <sys/param.h>

#include "cli/status/rows.h"
#include "cli/status/screen.h"
#include "common/alloc.h"
#include "common/columns.h"
#include "common/field.h"
#include "common/units.h"

enum { WIDE_COLUMNS = 150, LOSS_COLUMNS = 48, VM_FACTS_COLUMNS = 42, NAME_COLUMNS_MAX = 255 };
static const double BUSY = 0.9;

struct vrms_format vrms_screen_history(const json_t *host)
{
	static const char *const bars[] = {"▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"};
	struct vrms_format history = {""};

	VRMS_EACH (share, json_object_get(host, "cpu_history")) {
		double height = 8 * json_number_value(share);

		vrms_format_append(&history, "%s", bars[height > 0 ? (int)MIN(height, 7) : 0]);
	}
	return history;
}

static bool is_healthy(const json_t *host)
{
	return vrms_field_is(host, "state", "online") && vrms_field_real(host, "cpu") < BUSY &&
	       json_is_true(vrms_field_inner(host, "if_lost", "survived"));
}

/* Appends a row of the table to the page. */
static void add_row(struct vrms_page *page, enum vrms_style style, const struct vrms_columns *table,
		    size_t row)
{
	char *line VRMS_CLEANUP(vrms_freep) = vrms_columns_line(table, row);

	vrms_page_add(page, style, "%s", line);
}

static struct vrms_columns make_host_table(const struct vrms_page *page, const json_t *hosts)
{
	bool is_wide = page->columns >= WIDE_COLUMNS;
	struct vrms_columns table = {
	    .layout = {{6, page->is_live ? MAX(1, page->columns / 4) : NAME_COLUMNS_MAX,
			.is_cut = true},
		       {7, 16},
		       {4, 4, .is_right = true, .is_close = true},
		       {6, 6, .is_right = true},
		       {5, 5, .is_right = true, .is_close = true},
		       {LOSS_COLUMNS, LOSS_COLUMNS, .is_cut = is_wide},
		       {.is_close = true}}};

	vrms_columns_add(&table, "host", "state", "VMs", "memory", "cpu", "if it dies now",
			 is_wide ? "cpu, last hours" : "");
	VRMS_EACH (host, hosts) {
		const char *loss = vrms_field_text(json_object_get(host, "if_lost"), "text");

		vrms_columns_add(&table, vrms_field_text(host, "name"), vrms_host_state_shown(host),
				 vrms_format("%lld", vrms_field_int(host, "vms")).text,
				 vrms_format_percent(host, "memory").text,
				 vrms_format_percent(host, "cpu").text,
				 loss[0] != '\0'                   ? loss
				 : vrms_field_true(host, "online") ? "not known"
								   : "-",
				 is_wide ? vrms_screen_history(host).text : "");
	}
	return table;
}

void vrms_screen_hosts(struct vrms_page *page, const json_t *hosts, int rows_max)
{
	struct vrms_columns table VRMS_CLEANUP(vrms_columns_done) = make_host_table(page, hosts);
	int shown = 0, hidden = 0, unhealthy = 0;
	bool fits = (int)json_array_size(hosts) <= rows_max;
	json_int_t vms = 0;

	add_row(page, VRMS_STYLE_HEAD, &table, 0);
	VRMS_EACH (host, hosts) {
		if (fits || (!is_healthy(host) && shown + 1 < rows_max)) {
			add_row(page, is_healthy(host) ? VRMS_STYLE_PLAIN : VRMS_STYLE_WARNING,
				&table, host_at + 1);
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
				unhealthy == 0
				    ? "all online and healthy"
				    : vrms_format("%d of them with problems", unhealthy).text)
			.text,
		    "vrms node list");
	}
}

enum vrms_style vrms_screen_vm_style(const json_t *vm)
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

const char *vrms_screen_next_host(const json_t *vm)
{
	return !vrms_field_has(vm, "protected")    ? "not known"
	       : !vrms_field_true(vm, "protected") ? "not protected"
	       : !vrms_field_true(vm, "managed")
		   ? "not managed"
		   : text_or_dash(vm,
				  vrms_field_has(vm, "stays_down") ? "stays_down" : "next_host");
}

void vrms_screen_vms(struct vrms_page *page, const json_t *vms, size_t first, const json_t *chosen)
{
	int hosts =
	    vrms_page_widest(vms, "host", 5, page->is_live ? page->columns / 6 : NAME_COLUMNS_MAX);
	int names_max =
	    page->is_live ? page->columns - 2 * hosts - VM_FACTS_COLUMNS : NAME_COLUMNS_MAX;
	struct vrms_columns table VRMS_CLEANUP(vrms_columns_done) = {
	    .layout = {{8, MAX(1, names_max), .is_cut = true},
		       {9, 9},
		       {hosts, hosts, .is_close = true, .is_cut = true},
		       {6, 6, .is_right = true, .is_close = true},
		       {6, 6, .is_right = true, .is_close = true},
		       {9, 9, .is_right = true, .is_close = true}}};

	vrms_columns_add(&table, "VM", "state", "host", "cpu", "hour", "memory", "next host");
	/* All VMs are measured, so that the columns keep their place while the list scrolls. */
	VRMS_EACH (vm, vms) {
		struct vrms_quantity memory =
		    vrms_units_capacity(vrms_field_int(vm, "memory_bytes"));

		vrms_columns_add(&table, vrms_field_text(vm, "name"), vrms_field_text(vm, "state"),
				 text_or_dash(vm, "host"), vrms_format_percent(vm, "load").text,
				 vrms_format_percent(vm, "load_hour").text,
				 vrms_field_has(vm, "memory_bytes") ? memory.text : "-",
				 vrms_screen_next_host(vm));
	}
	add_row(page, VRMS_STYLE_HEAD, &table, 0);
	for (size_t i = first;
	     i < json_array_size(vms) && (!page->is_live || vrms_page_rows_left(page) > 0); i++) {
		const json_t *vm = json_array_get(vms, i);

		add_row(page, vm == chosen ? VRMS_STYLE_CHOSEN : vrms_screen_vm_style(vm), &table,
			i + 1);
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
	json_t **rows VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(count, sizeof(json_t *));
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
