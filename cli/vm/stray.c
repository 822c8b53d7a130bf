/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/stray.h"

#include "cli/base/gather.h"
#include "cli/domain/disk_guard.h"
#include "cli/domain/hosts.h"
#include "cli/vm/preview.h"
#include "pacemaker/cib_off.h"

enum { ASK_MS = 10000 };

/* Where a probe or a stop is outstanding, Pacemaker will find the domain by itself. */
static bool is_taken_for_stopped(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	vrms_managed_vm_locate(task, vm);
	return vm->id != NULL && vm->host == NULL &&
	       vrms_cib_check_stopped(task->cib, vrms_managed_vm_resource(task, vm), NULL) == 0;
}

/* Sets hosts to {resource: host of its domain}.  A resource has to be stopped both before and after
 * the hosts answer, because Pacemaker may start or stop it meanwhile. */
static int find_all(struct vrms_task *task, json_t *hosts)
{
	json_t *answers = NULL;

	for (struct vrms_managed_vm *at = task->vms; at != NULL; at = at->next) {
		if (!is_taken_for_stopped(task, at)) {
			continue;
		}
		if (answers == NULL) {
			answers = vrms_hosts_ask_all(task, NULL,
						     json_pack("{ss si}", "verb", "domains",
							       "timeout_ms", ASK_MS));
		}
		json_object_set_new(hosts, at->id,
				    json_string(vrms_domain_host(answers, at->name)));
	}
	int rc = json_object_size(hosts) == 0 ? 0 : vrms_task_refresh(task);

	for (struct vrms_managed_vm *at = task->vms; rc == 0 && at != NULL; at = at->next) {
		if (json_object_get(hosts, at->id) != NULL && !is_taken_for_stopped(task, at)) {
			json_object_del(hosts, at->id);
		}
	}
	return rc;
}

int vrms_stray_check_start(struct vrms_task *task, const struct vrms_deltas *deltas)
{
	json_t *hosts = vrms_task_own(task, json_object());
	int rc = deltas->count == 0 ? 0 : find_all(task, hosts);

	if (rc < 0 || json_object_size(hosts) == 0) {
		return rc;
	}
	const char *cib = task->cib_text;

	rc = vrms_preview_simulate(task, deltas, &cib);
	for (const struct vrms_managed_vm *at = task->vms; rc == 0 && at != NULL; at = at->next) {
		const char *host = json_string_value(json_object_get(hosts, at->id));

		if (host == NULL) {
			continue;
		}
		const char *chosen = vrms_preview_host(task, cib, at->id);

		/* The command goes on to make room for a selected VM that has no host. */
		if (strcmp(chosen, host) != 0 && (chosen[0] != '\0' || at->is_selected)) {
			rc = vrms_error_wrap(task->error,
					     vrms_managed_vm_refuse_domain(task, at, host),
					     "a second copy could start");
		}
	}
	return rc;
}

int vrms_stray_check_stop(struct vrms_task *task)
{
	json_t *hosts = vrms_task_own(task, json_object());
	int rc = find_all(task, hosts);

	for (const struct vrms_managed_vm *at = task->vms; rc == 0 && at != NULL; at = at->next) {
		const char *host = json_string_value(json_object_get(hosts, at->id));

		if (at->is_selected && host != NULL) {
			vrms_managed_vm_refuse_domain(task, at, host);
			return VRMS_TASK_NOT_SO;
		}
	}
	return rc;
}

int vrms_command_find_domain(const struct vrms_call *call, struct vrms_error *error)
{
	json_auto_t *request =
	    json_pack("{ss ss ss*}", "verb", "state", "name", call->argv[0], "uri", call->argv[1]);
	json_auto_t *hosts = NULL;
	int rc = vrms_gather("vm", request, NULL, ASK_MS, &hosts, error);

	VRMS_EACH_MEMBER (host, entry, hosts) {
		const json_t *answer = json_object_get(entry, "answer");

		if (!vrms_field_true(entry, "self") && vrms_field_has(answer, "state") &&
		    !vrms_field_is(answer, "state", "stopped")) {
			puts(host);
			break;
		}
	}
	return rc;
}
