/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The part of migration.h that checks a VM and its hosts before the VM is moved. */
#include "cli/domain/hosts.h"
#include "cli/domain/migration.h"
#include "cli/domain/requests.h"
#include "cli/domain/turn.h"
#include "common/word_list.h"
#include "hypervisor/migrate_options.h"
#include "pacemaker/cib_vm_settings.h"

enum { JOB_POLL_MS = 1000 };

/* ---- jobs of libvirt */

const char *vrms_vm_move_query_job(struct vrms_task *task, const struct vrms_vm_move *move)
{
	json_t *answer = NULL;

	return vrms_hosts_ask(task, move->vm, move->from, VRMS_REQUEST("job"), &answer) < 0
		   ? NULL
		   : json_string_value(json_object_get(answer, "kind"));
}

/* Sleeps and reads the CIB again.  Returns -EHOSTDOWN when a host has left. */
static int watch_hosts(struct vrms_task *task, int64_t sleep_ms, json_t *online)
{
	int rc = vrms_task_sleep(task, sleep_ms);

	if (rc < 0 || task->cib == NULL) {
		return rc;
	}
	rc = vrms_task_follow(task);
	return rc < 0 ? rc : vrms_vm_check_members(task->cib, online, task->error);
}

int vrms_vm_move_await_job(struct vrms_task *task, const struct vrms_vm_move *move, json_t *online)
{
	const char *name = move->vm->name, *kind;
	int polls = 0;

	for (; (kind = vrms_vm_move_query_job(task, move)) != NULL; polls++) {
		if (polls == 0) {
			vrms_turn_end(VRMS_TURN_MOVES);
			VRMS_SAY(task, "%s: waiting for the end of its %s; --force does not wait",
				 name, kind);
		}
		int rc = watch_hosts(task, polls == 0 ? 0 : JOB_POLL_MS, online);

		if (rc < 0) {
			return vrms_error_wrap(task->error, rc,
					       "%s waited for its %s and stays on %s", name, kind,
					       move->from);
		}
	}
	return polls > 0;
}

/* ---- the source */

static bool has_option(struct vrms_task *task, const struct vrms_vm_move *move, const char *word)
{
	return strstr(vrms_hosts_param(task, move->vm, "migrate_options") ?: "", word) != NULL;
}

static json_t *fit_request(struct vrms_task *task, const struct vrms_vm_move *move)
{
	return vrms_hosts_fit_request(task, move->vm, vrms_field_text(move->source_info, "live"),
				      NULL);
}

static void check_cluster_options(struct vrms_task *task, struct vrms_vm_move *move)
{
	struct vrms_migrate_options options;
	struct vrms_error error;
	int vm = vrms_managed_vm_resource(task, move->vm);
	const char *text =
	    vm < 0 ? NULL : vrms_cib_migration_setting(task->cib, vm, VRMS_MIGRATE_DEFAULTS);

	if (vrms_migrate_defaults_parse(text, &options, &error) < 0) {
		VRMS_PROBLEM(move->problems, "%s", error.text);
	}
}

/* The checks follow libvirt's qemuMigrationSrcIsAllowed() and qemuMigrationSrcIsSafe(). */
int vrms_vm_move_check_source(struct vrms_task *task, struct vrms_vm_move *move)
{
	struct vrms_xml_edit live VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	int rc = vrms_hosts_inspect(task, move->vm, move->from, "live", &move->source_info, &live);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_hosts_ask(task, move->vm, move->from, fit_request(task, move), &move->source_fit);
	if (rc < 0 || move->is_cold) {
		return rc;
	}
	check_cluster_options(task, move);
	const char *unshared =
	    json_object_iter_key(json_object_iter(json_object_get(move->source_fit, "unshared")));

	if (unshared != NULL && !has_option(task, move, "--unsafe") &&
	    !has_option(task, move, "--copy-storage")) {
		VRMS_PROBLEM(move->problems,
			     "libvirt does not take %s for shared storage, and migrate_options "
			     "lacks --unsafe; \"vrms vm move-disk\" moves a disk to other storage",
			     unshared);
	}
	if (vrms_field_int(move->source_info, "snapshots") > 0) {
		VRMS_PROBLEM(move->problems, "libvirt does not migrate a domain that has "
					     "snapshots; \"virsh snapshot-delete\" removes them");
	}
	if (json_object_get(move->source_info, "illness") != NULL) {
		VRMS_PROBLEM(move->problems, "the domain is %s",
			     vrms_field_text(move->source_info, "illness"));
	}
	VRMS_XML_FOR_EACH (at, live.devices, "hostdev") {
		if (!vrms_xml_has(at, "type", "usb")) {
			VRMS_PROBLEM(
			    move->problems,
			    "a device of %s is passed through to it, so it cannot migrate live",
			    move->from);
		}
	}
	return 0;
}

/* ---- the target */

/* Removes the complaints about the CPU that libvirt also makes on the source.  The VM runs there,
 * so they do not show that it cannot run on the target. */
static void drop_known_cpu_problems(json_t *problems, const json_t *at_home)
{
	VRMS_EACH (known, at_home) {
		for (size_t i = json_array_size(problems); i-- > 0;) {
			if (json_equal(json_array_get(problems, i), known) &&
			    vrms_starts_with(json_string_value(known), "processor ")) {
				json_array_remove(problems, i);
			}
		}
	}
}

static int check_connection(struct vrms_task *task, const struct vrms_vm_move *move,
			    const char **ret_uri)
{
	int rc = vrms_hosts_uri(task, move->vm, move->to, ret_uri);

	if (rc < 0) {
		return rc;
	}
	const char *path = vrms_task_text(task, "%s %s", move->from, *ret_uri);

	if (vrms_field_has(move->connections, path)) {
		return 0;
	}
	json_t *request = json_pack("{ss ss si}", "verb", "connect", "uri", *ret_uri, "timeout_ms",
				    VRMS_LOGIN_MS);

	rc = vrms_hosts_ask(task, move->vm, move->from, request, NULL);
	if (rc == 0 && move->connections != NULL) {
		vrms_field_set_bool(move->connections, path, true);
	}
	return rc;
}

static void add_lack(struct vrms_vm_move *move, const json_t *fit, const char *kind)
{
	const char *text = json_string_value(vrms_field_inner(fit, "lacks", kind));

	if (text != NULL) {
		VRMS_PROBLEM(move->problems, "%s: %s", move->to, text);
	}
}

void vrms_vm_move_check_target(struct vrms_task *task, struct vrms_vm_move *move)
{
	const char *uri = NULL;
	json_t *fit = NULL, *request = fit_request(task, move);

	json_object_set(request, "taken_pages", json_object_get(move->taken_pages, move->to));
	int rc = vrms_hosts_ask(task, move->vm, move->to, request, &fit);

	move->is_target_unreachable = rc < 0;
	drop_known_cpu_problems(json_object_get(fit, "problems"),
				json_object_get(move->source_fit, "problems"));
	if (!move->brings_storage && (move->is_cold || !has_option(task, move, "--copy-storage"))) {
		vrms_hosts_add_problems(move->to, fit, move->source_fit, move->problems);
	} else {
		add_lack(move, fit, "machine");
		add_lack(move, fit, "pages");
	}
	add_lack(move, fit, "free_pages");
	if (rc < 0 || (!move->is_cold && check_connection(task, move, &uri) < 0)) {
		VRMS_PROBLEM(move->problems, "%s cannot be reached: %s", uri ?: move->to,
			     task->error->text);
	}
	if (json_array_size(move->problems) == 0) {
		json_object_set(move->taken_pages, move->to, json_object_get(fit, "taken_pages"));
	}
}
