/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command "vrms vm list". */
#include <fnmatch.h>
#include <time.h>

#include "cli/status/answers.h"
#include "cli/status/health.h"
#include "cli/status/rows.h"
#include "cli/status/screen.h"
#include "cli/domain/backups.h"
#include "cli/vm/commands.h"
#include "cli/domain/hosts.h"
#include "common/interrupt.h"
#include "common/units.h"

enum { BACKUPS_MS = 2000, ADDRESSES_MS = 15000, NAMES_SHOWN = 2 };

static bool is_wanted(const struct vrms_task *task, const struct vrms_status_vm *vm)
{
	const char *pattern = task->arg_count > 0 ? task->args[0] : vm->name;

	if (vrms_vm_options(task)->failed && vm->state != VRMS_VM_FAILED &&
	    vm->state != VRMS_VM_DOWN && vm->state != VRMS_VM_LOST) {
		return false;
	}
	if (vrms_vm_options(task)->on != NULL &&
	    strcasecmp(vrms_vm_options(task)->on, vm->host) != 0) {
		return false;
	}
	return strcmp(pattern, vm->name) == 0 || fnmatch(pattern, vm->name, 0) == 0 ||
	       fnmatch(pattern, vm->id, 0) == 0;
}

static const char *age(struct vrms_task *task, long long time_s)
{
	return time_s <= 0 ? "-"
			   : vrms_task_text(task, "%s", vrms_units_age(time(NULL) - time_s).text);
}

static void add_row(struct vrms_task *task, struct vrms_columns *table, const json_t *vm,
		    bool knows_backups)
{
	const json_t *awaited = json_object_get(vm, "waits_for");
	const json_t *addresses = json_object_get(vm, "addresses");
	const char *state = vrms_field_text(vm, "state");
	long long mib = vrms_field_int(vm, "memory_bytes") >> 20, cpus = vrms_field_int(vm, "cpus");

	if (awaited != NULL) {
		state = vrms_task_text(task, "waiting for %s",
				       vrms_format_list(awaited, NAMES_SHOWN).text);
	}
	const char *const cells[] = {
	    vrms_field_text(vm, "name"),
	    state,
	    json_string_value(json_object_get(vm, "host")) ?: "-",
	    age(task, vrms_field_int(vm, "since_s")),
	    mib == 0          ? "-"
	    : mib % 1024 == 0 ? vrms_task_text(task, "%lld GiB", mib / 1024)
			      : vrms_task_text(task, "%lld MiB", mib),
	    cpus == 0 ? "-" : vrms_task_text(task, "%lld", cpus),
	    knows_backups ? age(task, vrms_field_int(vm, "backup_s")) : "?",
	    vrms_screen_next_host(vm),
	    json_array_size(addresses) == 0
		? "-"
		: vrms_task_text(task, "%s", vrms_format_list(addresses, NAMES_SHOWN).text)};

	vrms_columns_add_row(table, cells, VRMS_COUNT_OF(cells) - (addresses == NULL));
	vrms_columns_style(table, vrms_screen_vm_style(vm));
}

/* Returns {VM: time of its last restore point}, or a string that says why this is unknown.  The
 * time limit is short, so that a repository that hangs does not hold up the list.  The function
 * runs in a thread, and therefore has a task of its own. */
static json_t *read_backups(json_t *given)
{
	struct vrms_vm_options options = {.repository = json_string_value(json_array_get(given, 0)),
					  .key_file = json_string_value(json_array_get(given, 1))};
	struct vrms_task task VRMS_CLEANUP(vrms_task_done) = {0};
	json_auto_t *times = json_object();
	struct vrms_error error;
	json_t *rows = NULL;

	vrms_task_init(&task, &(struct vrms_task_options){0}, NULL, &error);
	task.vm_options = &options;
	int rc = vrms_backups_query(&task, "status", NULL, BACKUPS_MS, &rows);

	VRMS_EACH (row, rows) {
		json_object_set(times, vrms_field_text(row, "vm"), json_object_get(row, "last_s"));
	}
	return rc == 0 || rc == -ENOENT ? VRMS_TAKE(times) : vrms_json_message("%s", error.text);
}

/* Returns {host: {VM: [address]}}, or NULL without --addresses. */
static json_t *read_addresses(struct vrms_task *task)
{
	if (!vrms_vm_options(task)->with_addresses) {
		return NULL;
	}
	const struct vrms_replies replies = vrms_hosts_ask_all(
	    task, NULL, json_pack("{ss si}", "verb", "addresses", "timeout_ms", ADDRESSES_MS));
	json_t *hosts = vrms_task_own(task, json_object());

	VRMS_EACH_REPLY (reply, &replies) {
		json_object_set(hosts, reply->host, json_object_get(reply->answer, "addresses"));
	}
	return hosts;
}

static int read_overview(struct vrms_task *task, struct vrms_overview *overview,
			 json_t **ret_backups)
{
	json_auto_t *repository = json_pack("[s? s?]", vrms_vm_options(task)->repository,
					    vrms_vm_options(task)->key_file);

	if (vrms_vm_options(task)->connect != NULL) {
		setenv("LIBVIRT_DEFAULT_URI", vrms_vm_options(task)->connect, true);
	}
	vrms_interrupt_set_fatal(true);
	struct vrms_background *query = vrms_background_start(read_backups, repository);
	int rc = vrms_overview_read(overview, NULL, task->error);

	if (rc == 0 && overview->cib != NULL) {
		json_auto_t *status = json_pack("{s:O}", "votes", overview->votes);

		vrms_health_find_obstacles(status, overview);
	}
	*ret_backups = vrms_background_wait(query, VRMS_BACKGROUND_MS);
	task->cib = VRMS_TAKE(overview->cib);
	if (rc < 0 || vrms_vm_options(task)->on == NULL) {
		return rc;
	}
	return vrms_hosts_find(task, vrms_vm_options(task)->on, &vrms_vm_options(task)->on);
}

int vrms_work_list(struct vrms_task *task)
{
	static const char *const titles[] = {"vm",   "state",  "host",      "since",    "memory",
					     "cpus", "backup", "next host", "addresses"};
	struct vrms_overview overview VRMS_CLEANUP(vrms_overview_done) = {0};
	struct vrms_columns table VRMS_CLEANUP(vrms_columns_done) = {0};
	json_auto_t *backups = NULL;
	int rc = read_overview(task, &overview, &backups);

	if (rc < 0) {
		return rc;
	}
	const char *silent = json_object_iter_key(json_object_iter(overview.silent));

	if (task->cib == NULL && silent != NULL && overview.vm_count == 0) {
		return vrms_error_set(task->error, -ENOTCONN,
				      "neither Pacemaker nor libvirt answers: %s",
				      vrms_field_text(overview.silent, silent));
	}
	if (overview.hides_cluster && overview.vm_count == 0) {
		return vrms_error_set(task->error, -ENOTCONN, "the cluster's VMs are not known: %s",
				      overview.no_cib.text);
	}
	json_object_update_new(task->report,
			       json_pack("{s[] sO}", "vms", "silent", overview.silent));
	const json_t *addresses = read_addresses(task);

	vrms_columns_add_row(&table, titles, VRMS_COUNT_OF(titles) - (addresses == NULL));
	VRMS_EACH_VM_ROW (vm, &overview) {
		if (is_wanted(task, vm)) {
			json_t *row = vrms_rows_vm_json(&overview, vm);

			json_object_set(row, "backup_s",
					json_object_get(backups, vm->name) ?: json_null());
			if (addresses != NULL) {
				json_object_set_new(
				    row, "addresses",
				    json_incref(vrms_field_inner(addresses, vm->host, vm->name))
					?: json_array());
			}
			add_row(task, &table, row, json_is_object(backups));
			vrms_task_report(task, "vms", row);
		}
	}
	vrms_task_print_table(task, &table);
	if (overview.hides_cluster) {
		VRMS_SAY(task, "VMs of the cluster may be missing: %s", overview.no_cib.text);
	}
	if (silent != NULL) {
		VRMS_SAY(task, "libvirt does not answer on %s%s: %s", silent,
			 json_object_size(overview.silent) > 1 ? " and others" : "",
			 vrms_field_text(overview.silent, silent));
	}
	if (json_is_string(backups)) {
		VRMS_SAY(task, "backups are not known: %s", json_string_value(backups));
	}
	return 0;
}
