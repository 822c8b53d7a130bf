/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrms vm show, log. */
#include "cli/domain/backups.h"
#include "cli/vm/commands.h"
#include "cli/vm/disks.h"
#include "cli/domain/hosts.h"
#include "cli/domain/explain.h"
#include "placement/io/cib_write.h"

enum { EVENTS_SHOWN = 5, BACKUPS_MS = 10000 };

/* The report's lists, in the order in which they are printed. */
static const char *const headings[] = {"why",         "failures",    "size",       "disks",
				       "networks",    "consoles",    "definition", "next_hosts",
				       "other_hosts", "constraints", "backup",     "events"};

#define ITEM(errand, key, ...) vrms_errand_report(errand, key, vrms_sentence(__VA_ARGS__))

static void show_devices(struct vrms_errand *errand, const struct vrms_blueprint *blueprint)
{
	ITEM(errand, "size", "%llu MiB, cpus: %lld", (unsigned long long)blueprint->memory_mib,
	     (long long)blueprint->cpu_count);
	for (size_t i = 0; i < blueprint->domain->drive_count; i++) {
		const struct vrms_domain_drive *drive = &blueprint->domain->drives[i];

		ITEM(errand, "disks", "%s %s (%s%s)", drive->target,
		     !drive->has_source       ? "empty"
		     : drive->path[0] != '\0' ? drive->path
					      : drive->type,
		     vrms_disks_format(drive), drive->is_readonly ? ", read-only" : "");
	}
	for (xmlNode *at = xmlFirstElementChild(blueprint->devices); at != NULL;
	     at = xmlNextElementSibling(at)) {
		const xmlNode *source = vrms_xml_child(at, "source");
		const char *type = vrms_xml_get(at, "type") ?: "?";

		if (vrms_xml_is_named(at, "interface")) {
			ITEM(errand, "networks", "%s %s %s", vrms_xml_get(vrms_xml_child(at, "mac"), "address") ?: "-", type, vrms_xml_get(source, type) ?: vrms_xml_get(source, "dev") ?: "");
		} else if (vrms_xml_is_named(at, "serial") || vrms_xml_is_named(at, "graphics")) {
			ITEM(errand, "consoles", "%s %s %s", at->name, type, vrms_xml_get(source, "path") ?: vrms_xml_get(at, "port") ?: "");
		}
	}
}

/* The domain as it runs where it does, else as it would start. */
static void show_domain(struct vrms_errand *errand, struct vrms_machine *machine)
{
	struct vrms_blueprint next VRMS_CLEANUP(vrms_blueprint_done) = {0},
				   live VRMS_CLEANUP(vrms_blueprint_done) = {0};
	json_t *look = NULL;
	bool has_next = vrms_machine_read(errand, machine, &next) == 0, has_live = false;

	ITEM(errand, "definition", "%s", !has_next ? errand->error->text : machine->config ?: "libvirt's own");
	if (vrms_machine_is(machine, "lost")) {
		ITEM(errand, "why", "the host is lost; the VM starts elsewhere once %s is fenced",
		     machine->host);
	} else if (!vrms_machine_is(machine, "stopped")) {
		has_live =
		    vrms_hosts_ask(errand, machine, machine->host, VRMS_VERB("look"), &look) == 0 &&
		    vrms_blueprint_open(&live, vrms_field_text(look, "live"), machine->name,
					errand->error) == 0;
		if (!has_live) {
			ITEM(errand, "why", "the state is not confirmed by libvirt: %s",
			     errand->error->text);
		}
	}
	if (has_live && vrms_machine_is(machine, "running")) {
		machine->state = vrms_field_text(look, "state");
	}
	if (json_object_get(look, "illness") != NULL || vrms_machine_is(machine, "paused")) {
		ITEM(errand, "why", "it is %s",
		     json_string_value(json_object_get(look, "illness"))
			 ?: "paused; \"vrms vm resume\" lets it go on");
	}
	if (has_live || has_next) {
		show_devices(errand, has_live ? &live : &next);
	}
	if (has_live && has_next &&
	    (live.memory_mib != next.memory_mib || live.cpu_count != next.cpu_count)) {
		ITEM(errand, "size", "from its next start %llu MiB, cpus: %lld",
		     (unsigned long long)next.memory_mib, (long long)next.cpu_count);
	}
}

static void show_constraints(struct vrms_errand *errand, int resource)
{
	for (xmlNode *at =
		 xmlFirstElementChild((xmlNode *)vrms_cib_section(errand->cib, "constraints"));
	     at != NULL; at = xmlNextElementSibling(at)) {
		const char *text = vrms_xml_get(at, "id") ?: "?";

		if (strncmp(text, VRMS_CIB_PREFIX, strlen(VRMS_CIB_PREFIX)) == 0 ||
		    !vrms_why_concerns(errand->cib, at, resource)) {
			continue;
		}
		for (const xmlAttr *attribute = at->properties; attribute != NULL;
		     attribute = attribute->next) {
			const char *name = (const char *)attribute->name;

			text = strcmp(name, "id") == 0
				   ? text
				   : vrms_errand_text(errand, "%s %s=%s", text, name,
						      vrms_xml_get(at, name) ?: "");
		}
		ITEM(errand, "constraints", "%s %s", at->name, text);
	}
}

static void show_resource(struct vrms_errand *errand, const struct vrms_machine *machine)
{
	const struct vrms_cib *cib = errand->cib;
	int resource = vrms_machine_resource(errand, machine);
	const char *policy = vrms_cib_meta(cib, resource, VRMS_BACKUPS_META);

	if (machine->host == NULL) {
		json_auto_t *reasons = vrms_why_down(cib, resource);

		json_array_extend(json_object_get(errand->report, "why"), reasons);
		if (json_array_size(reasons) == 0) {
			ITEM(errand, "why",
			     "nothing is known that keeps it from starting; \"crm_simulate -sL\" "
			     "has the scores");
		}
	} else if (vrms_machine_check_managed(errand, machine) < 0) {
		ITEM(errand, "why", "%s", errand->error->text);
	}
	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		const char *host = vrms_cib_node(cib, node)->name;
		json_auto_t *failure = vrms_why_failed(cib, resource, node);
		json_auto_t *against = strcmp(machine->host ?: host, host) == 0
					   ? NULL
					   : vrms_why_not_on(cib, resource, node);

		if (failure != NULL) {
			ITEM(errand, "failures", "%s: %s", host, json_string_value(failure));
		}
		if (against != NULL) {
			ITEM(errand, "other_hosts", "%s: %s", host, json_string_value(against));
		}
	}
	if (machine->host != NULL) {
		json_object_set(errand->report, "next_hosts",
				vrms_machine_next_hosts(errand, machine));
	}
	show_constraints(errand, resource);
	if (policy != NULL) {
		ITEM(errand, "backup", "policy: %s", policy);
	}
}

static void show_backup(struct vrms_errand *errand, const struct vrms_machine *machine)
{
	json_t *rows = NULL;

	if (vrms_backups_query(errand, "status", machine->name, BACKUPS_MS, &rows) < 0) {
		ITEM(errand, "backup", "%s", errand->error->text);
		return;
	}
	const json_t *row = json_array_get(rows, 0);
	long long test_s = vrms_field_int(row, "test_s");

	ITEM(errand, "backup", "last: %s, restore test: %s%s",
	     vrms_errand_time(errand, vrms_field_int(row, "last_s")),
	     vrms_errand_time(errand, test_s),
	     test_s == 0                                       ? ""
	     : json_is_true(json_object_get(row, "test_good")) ? " (good)"
							       : " (failed)");
}

/* Where it runs, else where it was last started or stopped. */
static const char *last_host(struct vrms_errand *errand, const struct vrms_machine *machine)
{
	const char *host = machine->host;
	long long last_s = -1;

	for (int node = 0; machine->host == NULL && node < vrms_cib_node_count(errand->cib);
	     node++) {
		const xmlNode *history =
		    vrms_why_history(errand->cib, vrms_machine_resource(errand, machine), node);

		for (const xmlNode *op = vrms_xml_child(history, "lrm_rsc_op"); op != NULL;
		     op = vrms_xml_next(op, "lrm_rsc_op")) {
			long long time_s =
			    strtoll(vrms_xml_get(op, "last-rc-change") ?: "0", NULL, 10);

			if (time_s > last_s && !vrms_xml_has(op, "operation", "monitor") &&
			    vrms_cib_node(errand->cib, node)->is_online) {
				last_s = time_s;
				host = vrms_cib_node(errand->cib, node)->name;
			}
		}
	}
	return host == NULL || vrms_machine_is(machine, "lost") ? vrms_hosts_here(errand) : host;
}

int vrms_work_show(struct vrms_errand *errand)
{
	struct vrms_machine *machine = NULL;
	json_t *story = NULL, *item;
	size_t k;
	int rc = vrms_machine_open(errand, &machine);

	if (rc < 0) {
		return rc;
	}
	vrms_errand_let_end(true);
	for (size_t i = 0; i < VRMS_COUNT_OF(headings); i++) {
		json_object_set_new(errand->report, headings[i], json_array());
	}
	show_domain(errand, machine);
	if (machine->id != NULL) {
		show_resource(errand, machine);
	}
	show_backup(errand, machine);
	if (vrms_hosts_ask(errand, machine, last_host(errand, machine),
			   json_pack("{ss si}", "verb", "events", "count", EVENTS_SHOWN),
			   &story) == 0) {
		json_object_set(errand->report, "events", json_object_get(story, "events"));
	}
	json_object_update_new(errand->report,
			       json_pack("{ss ss? ss? ss? ss}", "name", machine->name, "resource",
					 machine->id, "uuid", machine->uuid, "host", machine->host,
					 "state", machine->state));
	json_auto_t *table =
	    json_pack("[[ss] [ss++] [ss]]", "vm", machine->name, "state", machine->state,
		      machine->host != NULL ? " on " : "", machine->host ?: "", "resource",
		      machine->id ?: "none: it is libvirt's alone, and not protected");

	for (size_t i = 0; i < VRMS_COUNT_OF(headings); i++) {
		char heading[16] = "";

		strcpy(heading, headings[i]);
		*strchrnul(heading, '_') = ' ';
		json_array_foreach(json_object_get(errand->report, headings[i]), k, item)
		{
			json_array_append_new(table, json_pack("[ss]", k == 0 ? heading : "",
							       json_string_value(item)));
		}
	}
	vrms_list_print(errand, table);
	return 0;
}

int vrms_work_log(struct vrms_errand *errand)
{
	struct vrms_machine *machine = NULL;
	json_t *answer = NULL;
	const char *host;
	int rc = vrms_machine_open(errand, &machine);

	if (rc < 0) {
		return rc;
	}
	vrms_errand_let_end(true);
	json_t *stories = vrms_hosts_ask_all(errand, machine, VRMS_VERB("events"));

	json_object_foreach(stories, host, answer)
	{
		if (json_array_size(json_object_get(answer, "events")) > 0) {
			vrms_errand_say(errand, "events", "--- flight recorder of %s", host);
			vrms_errand_say_all(errand, "events", json_object_get(answer, "events"));
		}
	}
	host = last_host(errand, machine);
	if (vrms_hosts_ask(errand, machine, host, VRMS_VERB("log"), &answer) < 0) {
		return vrms_error_wrap(errand->error, VRMS_ERRAND_NOT_SO, "no log of QEMU");
	}
	vrms_errand_say(errand, "qemu", "--- QEMU on %s", host);
	vrms_errand_say_lines(errand, "qemu", vrms_field_text(answer, "log"));
	return 0;
}
