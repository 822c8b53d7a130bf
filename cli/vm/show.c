/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The commands "vrms vm show" and "vrms vm log". */
#include "cli/domain/backups.h"
#include "cli/vm/commands.h"
#include "cli/domain/hosts.h"
#include "cli/domain/explain.h"
#include "cli/domain/unfinished.h"
#include "common/array.h"
#include "common/format.h"
#include "common/word_list.h"
#include "pacemaker/cib_vm_settings.h"
#include "placement/io/cib_write.h"
#include "cli/vm/disks_lvm.h"
#include "cli/vm/from_running.h"
#include "cli/vm/start_order.h"
#include "common/interrupt.h"

enum { EVENTS_SHOWN = 5, BACKUPS_MS = 10000 };

/* The report's lists, in the order in which they are printed. */
static const char *const headings[] = {"why",        "failures",    "size",        "disks",
				       "networks",   "consoles",    "definition",  "differences",
				       "next_hosts", "other_hosts", "start_order", "constraints",
				       "backup",     "events"};

#define ITEM(task, key, ...) vrms_task_report(task, key, vrms_json_message(__VA_ARGS__))

static const char *source_of(const xmlNode *card)
{
	const xmlNode *source = vrms_xml_child(card, "source");

	return vrms_xml_get(source, vrms_xml_get(card, "type") ?: "?") ?: vrms_xml_get(source, "dev") ?: "";
}

static void show_devices(struct vrms_task *task, const struct vrms_xml_edit *definition)
{
	ITEM(task, "size", "%llu MiB, cpus: %lld", (unsigned long long)definition->memory_mib,
	     (long long)definition->cpu_count);
	VRMS_EACH_IN (drive, definition->domain->drives, definition->domain->drive_count) {
		ITEM(task, "disks", "%s %s (%s%s)", drive->target,
		     !drive->has_source       ? "empty"
		     : drive->path[0] != '\0' ? drive->path
					      : drive->type,
		     vrms_disks_format(drive), drive->is_readonly ? ", read-only" : "");
	}
	VRMS_XML_FOR_EACH (at, definition->devices, NULL) {
		const xmlNode *source = vrms_xml_child(at, "source");
		const char *type = vrms_xml_get(at, "type") ?: "?";

		if (vrms_xml_is_named(at, "interface")) {
			ITEM(task, "networks", "%s %s %s",
			     vrms_xml_get(vrms_xml_child(at, "mac"), "address") ?: "-", type,
			     source_of(at));
		} else if (vrms_xml_is_named(at, "serial") || vrms_xml_is_named(at, "graphics")) {
			ITEM(task, "consoles", "%s %s %s", at->name, type, vrms_xml_get(source, "path") ?: vrms_xml_get(at, "port") ?: "");
		}
	}
}

/* Gives programs the sizes and the devices under the names that "vrms vm edit" takes. */
static void report_hardware(struct vrms_task *task, const struct vrms_xml_edit *definition)
{
	json_t *hardware =
	    json_pack("{sI sI s[] s[]}", "memory_bytes", (json_int_t)(definition->memory_mib << 20),
		      "cpus", (json_int_t)definition->cpu_count, "disks", "cards");

	VRMS_EACH_IN (drive, definition->domain->drives, definition->domain->drive_count) {
		vrms_field_push(hardware, "disks",
				json_pack("{ss ss sb}", "target", drive->target, "path",
					  drive->path, "removable",
					  drive->device == VRMS_DRIVE_REMOVABLE));
	}
	VRMS_XML_FOR_EACH (card, definition->devices, "interface") {
		vrms_field_push(hardware, "cards",
				json_pack("{ss ss}", "mac",
					  vrms_xml_get(vrms_xml_child(card, "mac"), "address"),
					  "source", source_of(card)));
	}
	json_object_set_new(task->report, "hardware", hardware);
}

/* Pacemaker does not monitor a VM in maintenance, so the CIB keeps saying that it runs. */
static bool has_ended_unnoticed(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	json_t *answer = NULL;

	return vm->id != NULL && vrms_managed_vm_is(vm, "running") &&
	       vrms_managed_vm_check_managed(task, vm) < 0 &&
	       vrms_hosts_ask(task, vm, vm->host, VRMS_REQUEST("state"), &answer) == 0 &&
	       vrms_field_is(answer, "state", "stopped");
}

static void show_differences(struct vrms_task *task, const struct vrms_managed_vm *vm,
			     const char *defined)
{
	const json_t *answer = vrms_from_running_ask(task, vm, defined, false);

	VRMS_EACH (row, json_object_get(answer, "drift")) {
		ITEM(task, "differences", "%s%s", vrms_field_text(row, "text"),
		     vrms_field_true(row, "takes") ? " (see \"vrms vm edit --from-running\")" : "");
	}
}

/* Describes the running domain or, if the VM does not run, the definition for its next start. */
static void show_domain(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	struct vrms_xml_edit next VRMS_CLEANUP(vrms_xml_edit_done) = {0},
				  live VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	json_t *info = NULL;
	bool has_next = vrms_managed_vm_read(task, vm, &next) == 0, has_live = false;

	ITEM(task, "definition", "%s", !has_next ? task->error->text : vm->config ?: "libvirt's own");
	if (vrms_managed_vm_is(vm, "lost")) {
		ITEM(task, "why", "the host is lost; the VM starts elsewhere once %s is fenced",
		     vm->host);
	} else if (has_ended_unnoticed(task, vm)) {
		vm->state = "down";
		ITEM(task, "why", "it has ended on %s, and Pacemaker has not noticed", vm->host);
	} else if (!vrms_managed_vm_is(vm, "stopped")) {
		has_live = vrms_hosts_inspect(task, vm, vm->host, "live", &info, &live) == 0;
		if (!has_live) {
			ITEM(task, "why", "the state is not confirmed by libvirt: %s",
			     task->error->text);
		}
	}
	if (has_live && vrms_managed_vm_is(vm, "running")) {
		vm->state = vrms_hosts_state(info);
	}
	if (vrms_managed_vm_is(vm, "waiting")) {
		ITEM(task, "why", "it waits for %s; \"vrms vm resume\" lets it boot now",
		     vrms_field_text(info, "waits_for"));
	}
	if (json_object_get(info, "illness") != NULL || vrms_managed_vm_is(vm, "paused")) {
		ITEM(task, "why", "it is %s",
		     json_string_value(json_object_get(info, "illness"))
			 ?: "paused; \"vrms vm resume\" resumes it");
	}
	if (has_live || has_next) {
		show_devices(task, has_live ? &live : &next);
		report_hardware(task, has_next ? &next : &live);
	}
	const struct vrms_unfinished work = vrms_unfinished_find(task, vm, &next);

	if (work.text.text[0] != '\0') {
		ITEM(task, "disks", "%s", work.text.text);
	}
	if (has_live && has_next) {
		show_differences(task, vm, next.text);
	}
	if (has_live && has_next &&
	    (live.memory_mib != next.memory_mib || live.cpu_count != next.cpu_count)) {
		ITEM(task, "size", "from its next start %llu MiB, cpus: %lld",
		     (unsigned long long)next.memory_mib, (long long)next.cpu_count);
	}
}

static void show_constraints(struct vrms_task *task, int resource)
{
	VRMS_XML_FOR_EACH (at, vrms_cib_section(task->cib, "constraints"), NULL) {
		const char *text = vrms_xml_get(at, "id") ?: "?";

		if (vrms_starts_with(text, VRMS_CIB_PREFIX) ||
		    !vrms_explain_applies_to(task->cib, at, resource)) {
			continue;
		}
		for (const xmlAttr *attribute = at->properties; attribute != NULL;
		     attribute = attribute->next) {
			const char *name = (const char *)attribute->name;

			text = strcmp(name, "id") == 0
				   ? text
				   : vrms_task_text(task, "%s %s=%s", text, name,
						    vrms_xml_get(at, name) ?: "");
		}
		ITEM(task, "constraints", "%s %s", at->name, text);
	}
}

/* A failure that keeps a VM from starting is among the reasons already. */
static void drop_repeated_failures(const json_t *reasons, json_t *failures)
{
	VRMS_EACH (item, reasons) {
		for (size_t i = json_array_size(failures); i-- > 0;) {
			const char *reason = json_string_value(item);
			const char *failure = json_string_value(json_array_get(failures, i));
			size_t hosts_length = strcspn(failure, ":") + 1;

			if (strncmp(reason, failure, hosts_length) == 0 &&
			    strstr(reason, failure + hosts_length) != NULL) {
				json_array_remove(failures, i);
			}
		}
	}
}

static void show_resource(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	const struct vrms_cib *cib = task->cib;
	int resource = vrms_managed_vm_resource(task, vm);
	const char *policy = vrms_cib_vm_setting(cib, resource, VRMS_BACKUPS_META);
	json_auto_t *migration = vrms_explain_failing_migration(cib, resource);

	if (migration != NULL) {
		ITEM(task, "failures", "%s", json_string_value(migration));
	}
	if (vm->host == NULL) {
		json_auto_t *reasons = vrms_explain_not_running(cib, resource);

		json_array_extend(json_object_get(task->report, "why"), reasons);
		if (json_array_size(reasons) == 0) {
			ITEM(task, "why",
			     "nothing is known that keeps it from starting; \"crm_simulate -sL\" "
			     "has the scores");
		}
	} else if (vrms_managed_vm_check_managed(task, vm) < 0) {
		ITEM(task, "why", "%s", task->error->text);
	}
	vrms_explain_each_host(cib, resource, VRMS_CIB_NONE, vrms_explain_failure,
			       json_object_get(task->report, "failures"));
	if (vm->host != NULL) {
		vrms_explain_each_host(cib, resource, vrms_cib_find_node(cib, vm->host),
				       vrms_explain_not_on,
				       json_object_get(task->report, "other_hosts"));
		json_object_set(task->report, "next_hosts", vrms_managed_vm_next_hosts(task, vm));
	}
	if (!vrms_task_is_verbose(task)) {
		drop_repeated_failures(json_object_get(task->report, "why"),
				       json_object_get(task->report, "failures"));
	}
	vrms_start_order_show(task, resource);
	show_constraints(task, resource);
	if (vrms_backups_has_section(task, vm->name)) {
		ITEM(task, "backup", "policy: its section in backup.conf");
	} else if (policy != NULL) {
		ITEM(task, "backup", "policy: %s", policy);
		vrms_field_set_text(task->report, "backup_policy", policy);
	}
}

static void show_backup(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	json_t *rows = NULL;

	if (vrms_backups_query(task, "status", vm->name, BACKUPS_MS, &rows) < 0) {
		ITEM(task, "backup", "%s", task->error->text);
		return;
	}
	const json_t *row = json_array_get(rows, 0);
	long long test_s = vrms_field_int(row, "test_s");

	ITEM(task, "backup", "last: %s, restore test: %s%s",
	     vrms_format_date(vrms_field_int(row, "last_s")).text, vrms_format_date(test_s).text,
	     test_s == 0                         ? ""
	     : vrms_field_true(row, "test_good") ? " (good)"
						 : " (failed)");
}

/* Returns the host on which the VM runs, or else the one on which it was last started or stopped.
 */
static const char *last_host(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	const char *host = vm->host;
	long long last_s = -1;
	int resource = vrms_managed_vm_resource(task, vm);

	for (int node = 0; vm->host == NULL && node < vrms_cib_node_count(task->cib); node++) {
		VRMS_XML_FOR_EACH (op, vrms_cib_history(task->cib, resource, node), "lrm_rsc_op") {
			long long time_s =
			    strtoll(vrms_xml_get(op, "last-rc-change") ?: "0", NULL, 10);

			if (time_s > last_s && !vrms_xml_has(op, "operation", "monitor") &&
			    vrms_cib_node(task->cib, node)->is_online) {
				last_s = time_s;
				host = vrms_cib_node(task->cib, node)->name;
			}
		}
	}
	return host == NULL || vrms_managed_vm_is(vm, "lost") ? vrms_hosts_here(task) : host;
}

int vrms_work_show(struct vrms_task *task)
{
	struct vrms_managed_vm *vm = NULL;
	struct vrms_columns table VRMS_CLEANUP(vrms_columns_done) = {0};
	json_t *answer = NULL;
	int rc = vrms_managed_vm_open(task, &vm);

	if (rc < 0) {
		return rc;
	}
	vrms_interrupt_set_fatal(true);
	for (size_t i = 0; i < VRMS_COUNT_OF(headings); i++) {
		json_object_set_new(task->report, headings[i], json_array());
	}
	show_domain(task, vm);
	if (vm->id != NULL) {
		show_resource(task, vm);
	}
	show_backup(task, vm);
	if (vrms_hosts_ask(task, vm, last_host(task, vm),
			   json_pack("{ss si}", "verb", "events", "count", EVENTS_SHOWN),
			   &answer) == 0) {
		json_object_set(task->report, "events", json_object_get(answer, "events"));
	}
	json_object_update_new(task->report, json_pack("{ss ss? ss? ss? ss}", "name", vm->name,
						       "resource", vm->id, "uuid", vm->uuid, "host",
						       vm->host, "state", vm->state));
	vrms_columns_add(&table, "vm", vm->name);
	vrms_columns_add(&table, "state",
			 vm->host == NULL ? vm->state
					  : vrms_task_text(task, "%s on %s", vm->state, vm->host));
	vrms_columns_add(&table, "resource",
			 vm->id
			     ?: "none, so the VM is not protected; \"vrms vm import\" protects it");

	for (size_t i = 0; i < VRMS_COUNT_OF(headings); i++) {
		char heading[16] = "";

		strcpy(heading, headings[i]);
		*strchrnul(heading, '_') = ' ';
		VRMS_EACH (item, json_object_get(task->report, headings[i])) {
			vrms_columns_add(&table, item_at == 0 ? heading : "",
					 json_string_value(item));
		}
	}
	vrms_task_print_table(task, &table);
	return 0;
}

int vrms_work_log(struct vrms_task *task)
{
	struct vrms_managed_vm *vm = NULL;
	int rc = vrms_managed_vm_open(task, &vm);

	if (rc < 0) {
		return rc;
	}
	vrms_interrupt_set_fatal(true);
	const struct vrms_replies replies = vrms_hosts_ask_all(task, vm, VRMS_REQUEST("events"));

	VRMS_EACH_REPLY (reply, &replies) {
		json_t *events = json_object_get(reply->answer, "events");

		if (json_array_size(events) > 0) {
			vrms_task_print(task, "events", "--- journal of %s", reply->host);
			vrms_task_print_all(task, "events", events);
		}
	}
	const char *host = last_host(task, vm);
	json_t *answer = NULL;

	if (vrms_hosts_ask(task, vm, host, VRMS_REQUEST("log"), &answer) < 0) {
		return vrms_error_wrap(task->error, VRMS_TASK_NOT_SO, "no log of QEMU");
	}
	vrms_task_print(task, "qemu", "--- QEMU on %s", host);
	vrms_task_print_lines(task, "qemu", vrms_field_text(answer, "log"));
	return 0;
}
