/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes the host and VM rows of an overview as JSON. */
#include "cli/status/rows.h"
#include "common/field.h"
#include "common/format.h"

const char *vrms_host_state_name(enum vrms_status_host_state state)
{
	static const char *const names[] = {
	    [VRMS_HOST_UNKNOWN] = "unknown",         [VRMS_HOST_ONLINE] = "online",
	    [VRMS_HOST_OFFLINE] = "offline",         [VRMS_HOST_LOST] = "lost",
	    [VRMS_HOST_MAINTENANCE] = "maintenance", [VRMS_HOST_WAITING] = "waiting",
	    [VRMS_HOST_DRAINED] = "drained",         [VRMS_HOST_JOINING] = "joining",
	    [VRMS_HOST_LEAVING] = "leaving",         [VRMS_HOST_ILL] = "ill"};

	return names[state];
}

const char *vrms_host_state_shown(const json_t *host)
{
	return vrms_field_is(host, "state", "drained") && vrms_field_int(host, "vms") > 0
		   ? "draining"
		   : vrms_field_text(host, "state");
}

const char *vrms_vm_state_name(enum vrms_status_vm_state state)
{
	static const char *const names[] = {
	    [VRMS_VM_UNKNOWN] = "unknown",    [VRMS_VM_RUNNING] = "running",
	    [VRMS_VM_PAUSED] = "paused",      [VRMS_VM_FAILED] = "failed",
	    [VRMS_VM_STOPPED] = "stopped",    [VRMS_VM_DOWN] = "down",
	    [VRMS_VM_LOST] = "lost",          [VRMS_VM_WAITING] = "waiting",
	    [VRMS_VM_STARTING] = "starting",  [VRMS_VM_STOPPING] = "stopping",
	    [VRMS_VM_MIGRATING] = "migrating"};

	return names[state];
}

/* A member whose value is NULL is left out, unless it is to be written as null.  Jansson's
 * json_string(NULL) and json_real(NAN) return NULL (its src/value.c). */
struct member {
	const char *key;
	json_t *value;
	bool is_nullable;
};

static json_t *make_object(const struct member *members, size_t count)
{
	json_t *object = json_object();

	VRMS_EACH_IN (member, members, count) {
		if (member->value != NULL || member->is_nullable) {
			json_object_set_new(object, member->key, member->value ?: json_null());
		}
	}
	return object;
}

static json_t *amount(int64_t number)
{
	return number > 0 ? json_integer(number) : NULL;
}

static struct vrms_format describe_loss(const struct vrms_host_loss *loss)
{
	int restart = loss->restart_count, moves = loss->migration_count;
	const char *start = restart == 1 ? "starts" : "start";

	if (loss->barred != NULL) {
		return vrms_format("%s: nothing starts again", loss->barred);
	}
	if (loss->why != NULL) {
		return vrms_format(
		    "%s%s %s", restart > 0 ? vrms_format("%d %s again, ", restart, start).text : "",
		    vrms_format_list(loss->down, 1).text,
		    json_array_size(loss->down) == 1 ? loss->why->of_one : loss->why->of_many);
	}
	if (moves > 0) {
		return vrms_format("%d %s again after %d migration%s", restart, start, moves,
				   moves == 1 ? "" : "s");
	}
	return restart == 0 ? vrms_format("-")
			    : vrms_format("%s %s again elsewhere",
					  vrms_format_vm_count(restart).text, start);
}

static json_t *loss_json(const struct vrms_host_loss *loss)
{
	const struct member members[] = {
	    {"restart", json_integer(loss->restart_count)},
	    {"down", json_incref(loss->down)},
	    {"migrations", json_integer(loss->migration_count)},
	    {"why", loss->why != NULL ? json_string(loss->why->name) : NULL, loss->why != NULL},
	    {"barred", json_string(loss->barred), .is_nullable = true},
	    {"text", json_string(describe_loss(loss).text)},
	    {"survived", json_boolean(loss->is_survived)},
	};

	return make_object(members, VRMS_COUNT_OF(members));
}

json_t *vrms_rows_host_json(const struct vrms_status_host *host)
{
	bool is_in_cib = host->node >= 0;
	const struct member members[] = {
	    {"name", json_string(host->name)},
	    {"id", json_string(host->id), .is_nullable = is_in_cib},
	    {"state", json_string(vrms_host_state_name(host->state))},
	    {"online", json_boolean(host->is_online)},
	    {"remote", is_in_cib ? json_boolean(host->is_remote) : NULL},
	    {"controller", is_in_cib ? json_boolean(host->is_controller) : NULL},
	    {"vms", json_integer(host->vm_count)},
	    {"holder", json_string(host->holder), .is_nullable = host->is_remote},
	    {"memory_bytes", amount(host->size.memory_bytes)},
	    {"cpus", amount(host->size.cpus)},
	    {"cpu", json_real(host->cpu)},
	    {"cpu_hour", json_real(host->cpu_hour)},
	    {"cpu_history", json_incref(host->cpu_history)},
	    {"memory", json_real(host->memory)},
	    {"if_lost", host->is_planned ? loss_json(&host->if_lost) : NULL},
	    {"offline_since_s", amount(vrms_field_int(host->absence, "at_ms") / 1000)},
	    {"fenced", json_incref(json_object_get(host->absence, "fenced"))},
	    {"orderly", json_incref(json_object_get(host->absence, "orderly"))},
	    {"need_ms", json_incref(json_object_get(host->member, "need_ms"))},
	    {"need_reason", json_incref(json_object_get(host->member, "reason"))},
	};

	return make_object(members, VRMS_COUNT_OF(members));
}

json_t *vrms_rows_vm_json(const struct vrms_overview *overview, const struct vrms_status_vm *vm)
{
	const struct member members[] = {
	    {"name", json_string(vm->name)},
	    {"resource", vm->is_protected ? json_string(vm->id) : json_null()},
	    {"domain", json_string(vm->domain), .is_nullable = true},
	    {"config", json_string(vm->config), .is_nullable = vm->is_protected},
	    {"state", json_string(vrms_vm_state_name(vm->state))},
	    {"host", vm->host[0] != '\0' ? json_string(vm->host) : json_null()},
	    {"next_host", json_string(vm->next_host), .is_nullable = vm->is_protected},
	    {"protected", overview->hides_cluster ? json_null() : json_boolean(vm->is_protected)},
	    {"managed", overview->hides_cluster ? json_null() : json_boolean(vm->is_managed)},
	    {"since_s", amount(vm->since_s), .is_nullable = vm->is_protected},
	    {"memory_bytes", amount(vm->size.memory_bytes)},
	    {"cpus", amount(vm->size.cpus)},
	    {"after", json_incref(vm->after)},
	    {"trouble", json_string(vm->trouble)},
	    {"load", json_real(vm->load)},
	    {"waits_for", json_incref(vm->waits_for)},
	    {"also_on", json_incref(vm->also_on)},
	    {"why", json_incref(vm->why)},
	    {"load_hour", json_real(vm->load_hour)},
	    {"listed", vm->next_host != NULL ? json_boolean(vm->is_listed) : NULL},
	    {"stays_down", json_string(vm->stays_down)},
	};

	return make_object(members, VRMS_COUNT_OF(members));
}
