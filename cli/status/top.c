/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "vrms top" shows the VMs live, with keys like those of htop. */
#include <curses.h>

#include "cli/status/commands.h"
#include "cli/status/screen.h"
#include "cli/status/terminal.h"
#include "common/field.h"

enum { ESCAPE = 27, DELETE = 127 };

static const struct {
	const char *key, *label;
} orders[] = {
    {"load", "cpu"},  {"load_hour", "hour"}, {"memory_bytes", "memory"},
    {"name", "name"}, {"state", "state"},
};

struct top {
	bool is_read_only, is_by_host, is_typing, shows_help;
	size_t order;
	char filter[128];
	const char *asked; /* the command that waits for confirmation, or NULL */
	json_t *vms;       /* the VMs as they were last drawn */
	json_t *chosen;    /* the VM at the cursor, which follows it through a new order */
	int at, first, rows;
};

static void choose(struct top *top, int at)
{
	int last = (int)json_array_size(top->vms) - 1;

	at = at < last ? at : last;
	top->at = at > 0 ? at : 0;
	json_decref(top->chosen);
	top->chosen = json_incref(json_array_get(top->vms, (size_t)top->at));
}

static bool is_same(const json_t *one, const json_t *other)
{
	const char *key = vrms_field_has(one, "resource") ? "resource" : "host";

	return vrms_field_is(one, "name", vrms_field_text(other, "name")) &&
	       vrms_field_is(one, key, vrms_field_text(other, key));
}

static void list(struct top *top, const json_t *status)
{
	json_auto_t *wanted = json_array();

	VRMS_EACH (vm, json_object_get(status, "vms")) {
		if (strcasestr(vrms_field_text(vm, "name"), top->filter) != NULL ||
		    strcasestr(vrms_field_text(vm, "host"), top->filter) != NULL ||
		    vrms_field_is(vm, "state", top->filter)) {
			json_array_append(wanted, vm);
		}
	}
	json_decref(top->vms);
	top->vms = vrms_screen_sort(wanted, orders[top->order].key, top->is_by_host);
	VRMS_EACH (vm, top->vms) {
		if (is_same(vm, top->chosen)) {
			choose(top, (int)vm_at);
			return;
		}
	}
	/* The chosen VM has gone, and a confirmation must not apply to another one. */
	top->asked = NULL;
	choose(top, top->at);
}

static void add_help(struct vrms_page *page)
{
	static const char *const keys[][2] = {
	    {"arrows", "choose a VM; also PgUp, PgDn, Home, End"},
	    {"/", "only VMs with this name, host or state; Esc: all again"},
	    {"< > F6", "sort by cpu, hour, memory, name, state"},
	    {"t", "by host"},
	    {"Enter", "vrms vm show"},
	    {"l", "vrms vm log"},
	    {"m", "vrms vm migrate, after a question; not with --read-only"},
	    {"s", "vrms vm stop, likewise"},
	    {"q", "quit"},
	    {"cpu", "100 % is one processor; hour: the mean of the last hour"},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(keys); i++) {
		vrms_page_fact(page, keys[i][0], "%s", keys[i][1]);
	}
}

static struct vrms_format draw(void *context, const struct vrms_feed *feed, struct vrms_page *page)
{
	struct top *top = context;
	const json_t *worst = json_array_get(json_object_get(feed->status, "problems"), 0);

	vrms_screen_verdict(page, feed->status);
	if (worst != NULL && !vrms_field_is(worst, "level", "note")) {
		vrms_screen_problem(page, worst);
	}
	vrms_page_gap(page);
	if (top->shows_help) {
		add_help(page);
		return vrms_format("any key goes back");
	}
	vrms_screen_hosts(page, json_object_get(feed->status, "hosts"), page->rows / 4);
	vrms_page_gap(page);
	list(top, feed->status);
	top->rows = vrms_page_rows_left(page) > 2 ? vrms_page_rows_left(page) - 1 : 1;
	top->first = top->at < top->first ? top->at : top->first;
	top->first = top->at >= top->first + top->rows ? top->at - top->rows + 1 : top->first;
	top->first = (int)json_array_size(top->vms) <= top->rows ? 0 : top->first;
	vrms_screen_vms(page, top->vms, (size_t)top->first, top->chosen);
	if (top->asked != NULL) {
		return vrms_format("%s %s? y/n", top->asked, vrms_field_text(top->chosen, "name"));
	}
	if (top->is_typing) {
		return vrms_format("/%s", top->filter);
	}
	return vrms_format("%s by %s  /%s  Enter show  l log  %s  ? help  q quit",
			   vrms_format_vm_count((int64_t)json_array_size(top->vms)).text,
			   orders[top->order].label,
			   top->filter[0] != '\0' ? top->filter : " filter",
			   top->is_read_only ? "(read-only)" : "m migrate  s stop");
}

static void run(const struct top *top, const char *command)
{
	const char *name =
	    vrms_field_text(top->chosen,
			    vrms_field_has(top->chosen, "resource") ? "resource" : "name");

	if (top->chosen != NULL) {
		vrms_terminal_run(VRMS_ARGV("vrms", "vm", command, "--", name));
	}
}

static void type(struct top *top, int key)
{
	size_t length = strlen(top->filter);

	if (key == KEY_BACKSPACE || key == DELETE || key == '\b') {
		while (length > 0 && ((unsigned char)top->filter[--length] & 0xc0) == 0x80) {
		}
	} else if (key >= ' ' && key <= 0xff && length + 1 < sizeof(top->filter)) {
		top->filter[length++] = (char)key;
	} else {
		top->is_typing = false;
	}
	top->filter[key == ESCAPE ? 0 : length] = '\0';
}

static int step_of(const struct top *top, int key)
{
	switch (key) {
	case KEY_UP:
		return -1;
	case KEY_DOWN:
		return 1;
	case KEY_PPAGE:
		return -top->rows;
	case KEY_NPAGE:
		return top->rows;
	case KEY_HOME:
		return -top->at;
	case KEY_END:
		return (int)json_array_size(top->vms);
	default:
		return 0;
	}
}

static void handle_key(struct top *top, int key)
{
	switch (key) {
	case '/':
		top->is_typing = true;
		break;
	case ESCAPE:
		top->filter[0] = '\0';
		break;
	case '<':
	case '>':
	case KEY_F(6):
		top->order = (top->order + (key == '<' ? VRMS_COUNT_OF(orders) - 1 : 1)) %
			     VRMS_COUNT_OF(orders);
		break;
	case 't':
		top->is_by_host = !top->is_by_host;
		break;
	case '?':
		top->shows_help = true;
		break;
	case '\n':
	case KEY_ENTER:
	case 'l':
		run(top, key == 'l' ? "log" : "show");
		break;
	case 'm':
	case 's':
		top->asked = top->is_read_only ? NULL : key == 'm' ? "migrate" : "stop";
		break;
	default:
		choose(top, top->at + step_of(top, key));
	}
}

static bool press(void *context, int key)
{
	struct top *top = context;

	if (top->is_typing) {
		type(top, key);
	} else if (top->asked != NULL && key == 'y') {
		run(top, VRMS_TAKE(top->asked));
	} else if (top->asked != NULL || top->shows_help) {
		top->asked = NULL;
		top->shows_help = false;
	} else if (key == 'q') {
		return false;
	} else {
		handle_key(top, key);
	}
	return true;
}

int vrms_command_top(struct vrms_task *task)
{
	const struct vrms_status_options *options = task->settings;
	struct top top = {.is_read_only = options->read_only};
	int rc = vrms_terminal_show(&(struct vrms_view){&top, draw, press}, task->error);

	json_decref(top.vms);
	json_decref(top.chosen);
	return rc;
}
