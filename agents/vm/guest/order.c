/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/guest/order.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "agents/libexec.h"
#include "agents/vm/cluster.h"
#include "agents/vm/guest/crash_loop.h"
#include "agents/vm/ready.h"
#include "common/log.h"
#include "common/xml.h"
#include "pacemaker/cib_copy.h"
#include "pacemaker/cib_vm_settings.h"

#define ATTRIBUTE "--name=vrms-booting-%s"

enum {
	CALL_PERCENT = 25, /* of the time left, for one program or one call of libvirt */
	CALL_MS_MAX = 10000,
	OPTION_BYTES = 600,
};

static int64_t call_ms(const struct vrms_vm *vm)
{
	return vrms_vm_share_up_to_ms(vm, CALL_PERCENT, CALL_MS_MAX) - vrms_vm_now_ms(vm) + 1;
}

static bool run(const struct vrms_vm *vm, const char *const *argv, int failure_level)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	struct vrms_error error = {.text = ""};
	int rc = vrms_vm_run_program(vm, argv, call_ms(vm), &result, &error);

	if (rc < 0 || result.exit_code != 0) {
		vrms_log(failure_level, "%s: %s has failed: %s", vm->call->instance, argv[0],
			 rc < 0 ? error.text : result.errors);
		return false;
	}
	return true;
}

/* --- The other VMs --------------------------------------------------------------------------- */

bool vrms_vm_order_publish(const struct vrms_vm *vm, bool is_booting, int failure_level)
{
	char name[OPTION_BYTES];

	(void)snprintf(name, sizeof(name), ATTRIBUTE, vm->call->instance);
	return run(vm,
		   VRMS_ARGV("attrd_updater", name, "--private", "--update",
			     is_booting ? "yes" : "no"),
		   failure_level);
}

/* A query that fails counts as "yes".  An attribute that is not set is recognized by the message,
 * because the exit status for it differs between Pacemaker's versions. */
static bool is_booting(const struct vrms_vm *vm, const char *id, const char *host)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	char name[OPTION_BYTES];

	(void)snprintf(name, sizeof(name), ATTRIBUTE, id);
	if (vrms_vm_run_program(vm, VRMS_ARGV("attrd_updater", name, "--query", "--node", host),
				call_ms(vm), &result, NULL) < 0) {
		return true;
	}
	return result.exit_code == 0 ? strstr(result.output, "value=\"yes\"") != NULL
				     : strstr(result.errors, "does not exist") == NULL;
}

/* A VM that is meant to run is awaited even before Pacemaker has found a host for it, because after
 * a power failure the hosts come back one by one. */
static bool is_awaited(const struct vrms_vm *vm, const struct vrms_cib *cib, int resource)
{
	int host = vrms_cib_host(cib, resource);

	if (vrms_cib_is_stopped(cib, resource)) {
		return false;
	}
	if (host < 0 || !vrms_cib_node(cib, host)->is_online) {
		return true;
	}
	struct vrms_cib_run state = vrms_cib_run(cib, resource, host);
	bool has_attribute =
	    vrms_param_is_set(vrms_cib_param(cib, resource, host, "ready")) ||
	    vrms_param_is_set(vrms_cib_vm_setting(cib, resource, VRMS_CIB_READY)) ||
	    vrms_cib_awaits_any(cib, resource);

	return !state.is_running || (state.is_busy && !state.is_moving) ||
	       (has_attribute && is_booting(vm, vrms_cib_resource(cib, resource)->id,
					    vrms_cib_node(cib, host)->name));
}

static int64_t boot_limit_ms(const struct vrms_cib *cib, int resource)
{
	const char *timeout = vrms_cib_vm_setting(cib, resource, VRMS_CIB_READY_TIMEOUT);

	return vrms_ready_limit_ms(vrms_cib_vm_setting(cib, resource, VRMS_CIB_READY),
				   vrms_ready_timeout_ms(timeout));
}

/* The VMs of a chain boot one after another, so their time-outs add up. */
static int64_t wait_limit_ms(const struct vrms_cib *cib, int own)
{
	int *vms VRMS_CLEANUP(vrms_freep) = NULL;
	int64_t *limits_ms VRMS_CLEANUP(vrms_freep) =
	    calloc((size_t)vrms_cib_resource_count(cib), sizeof(int64_t));
	int count = vrms_cib_start_order(cib, &vms);

	if (limits_ms == NULL || count < 0) {
		return VRMS_READY_TIMEOUT_MS;
	}
	for (int i = 0; i < count; i++) {
		VRMS_EACH_AWAITED (first, cib, vms[i]) {
			int64_t through_ms = limits_ms[first] + boot_limit_ms(cib, first);

			limits_ms[vms[i]] = MAX(limits_ms[vms[i]], through_ms);
		}
	}
	return limits_ms[own];
}

/* The list is only shown, so an id that is too long for it or is no text for XML may be left out.
 */
static void append(char list[VRMS_AWAITED_BYTES], const char *id)
{
	size_t used = strlen(list);

	if (used + 1 + strlen(id) < VRMS_AWAITED_BYTES && strpbrk(id, "<>&") == NULL) {
		(void)snprintf(list + used, VRMS_AWAITED_BYTES - used, "%s%s", used > 0 ? " " : "",
			       id);
	} else if (used == 0) {
		strcpy(list, "...");
	}
}

/* Returns whether an earlier VM is awaited. */
static bool list_awaited(const struct vrms_vm *vm, const struct vrms_cib *cib,
			 char ret_awaited[VRMS_AWAITED_BYTES], int64_t *ret_limit_ms)
{
	int own = vrms_cib_find_resource(cib, vm->call->instance);

	ret_awaited[0] = '\0';
	VRMS_EACH_AWAITED (first, cib, own) {
		/* In a circle, which only an edit by hand can make, nobody waits. */
		if (vrms_cib_starts_after(cib, first, own) <= 0 && is_awaited(vm, cib, first)) {
			append(ret_awaited, vrms_cib_resource(cib, first)->id);
		}
	}
	if (ret_limit_ms != NULL && ret_awaited[0] != '\0') {
		*ret_limit_ms = wait_limit_ms(cib, own);
	}
	return ret_awaited[0] != '\0';
}

bool vrms_vm_order_ask(const struct vrms_vm *vm, const struct vrms_cib *copy,
		       char ret_awaited[VRMS_AWAITED_BYTES], int64_t *ret_limit_ms)
{
	struct vrms_child_result answer VRMS_CLEANUP(vrms_child_result_done) = {0};
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	char of_copy[VRMS_AWAITED_BYTES];

	if (vrms_vm_crash_loop_is_pausing(vm)) {
		strcpy(ret_awaited, VRMS_AWAITED_CRASH_PAUSE);
		return true;
	}
	if (copy != NULL && list_awaited(vm, copy, of_copy, ret_limit_ms)) {
		strcpy(ret_awaited, of_copy);
		return true;
	}
	if (vrms_vm_cluster_query(vm, NULL, call_ms(vm), &answer, NULL) < 0 ||
	    vrms_cib_read_lean(answer.output, "CIB", &cib, NULL) < 0) {
		return false;
	}
	list_awaited(vm, cib, ret_awaited, ret_limit_ms);
	return true;
}

/* --- This VM --------------------------------------------------------------------------------- */

static const char *find_meta(const xmlNode *answer, const char *name)
{
	return vrms_xml_get(vrms_xml_find(answer, "nvpair", "name", name), "value");
}

static void take_answer(struct vrms_vm *vm, const xmlDoc *answer)
{
	const xmlNode *root = xmlDocGetRootElement(answer);
	const char *timeout = find_meta(root, VRMS_CIB_READY_TIMEOUT);

	vm->order.is_known = true;
	vm->order.has_earlier =
	    vrms_xml_child(root, "primitive") != NULL ||
	    vrms_param_is_set(find_meta(root, VRMS_CIB_AFTER) ?: vm->config->after);
	(void)snprintf(vm->order.ready, sizeof(vm->order.ready), "%s",
		       find_meta(root, VRMS_CIB_READY) ?: vm->config->ready ?: "");
	vm->order.ready_timeout_ms =
	    timeout != NULL ? vrms_ready_timeout_ms(timeout) : vm->config->ready_timeout_ms;
}

void vrms_vm_order_learn(struct vrms_vm *vm)
{
	if (!vm->order.is_known) {
		xmlDoc *answer VRMS_CLEANUP(xmlFreeDocp) =
		    vrms_vm_cluster_select(vm, VRMS_VM_ORDER_XPATH, vm->call->instance);

		take_answer(vm, answer);
	}
}

static bool is_recurring(const struct vrms_vm *vm)
{
	return !vm->call->is_probe && (strcmp(vm->call->action, "monitor") == 0 ||
				       strcmp(vm->call->action, "status") == 0);
}

/* A recurring monitor does not query the CIB.  It knows a marked domain by its waiter or pause. */
static bool takes_part(struct vrms_vm *vm)
{
	if (vrms_param_is_set(vm->config->after) || vrms_param_is_set(vm->config->ready)) {
		return true;
	}
	if (!is_recurring(vm)) {
		vrms_vm_order_learn(vm);
	}
	return vm->order.has_earlier || vm->order.ready[0] != '\0';
}

static struct vrms_hypervisor *for_one_call(struct vrms_vm *vm)
{
	vm->hypervisor->deadline_ms = vrms_vm_now_ms(vm) + call_ms(vm);
	return vm->hypervisor;
}

static int read_mark(struct vrms_vm *vm, const struct vrms_domain_view *domain,
		     struct vrms_start_mark *ret_mark)
{
	return vm->hypervisor->definition->get_start_mark(for_one_call(vm), domain->id.uuid,
							  ret_mark, NULL);
}

static int write_mark(struct vrms_vm *vm, const struct vrms_domain_view *domain,
		      const struct vrms_start_mark *mark, struct vrms_error *error)
{
	return vm->hypervisor->definition->set_start_mark(for_one_call(vm), domain->id.uuid, mark,
							  error);
}

/* libvirt gives a domain that was created paused the reason "user" (qemuProcessStart()). */
int vrms_vm_order_resume(struct vrms_vm *vm, const struct vrms_domain_view *domain,
			 struct vrms_error *error)
{
	if (domain->state != VIR_DOMAIN_PAUSED) {
		return 0;
	}
	if (domain->reason != VIR_DOMAIN_PAUSED_USER &&
	    domain->reason != VIR_DOMAIN_PAUSED_UNKNOWN) {
		return vrms_error_set(error, -EAGAIN, "libvirt has paused it for another reason");
	}
	return vm->hypervisor->ops->resume(for_one_call(vm), domain->id.uuid, error);
}

void vrms_vm_order_plan(struct vrms_vm *vm, const xmlDoc *answer)
{
	take_answer(vm, answer);
	vm->awaited[0] = '\0';
	if (vrms_vm_crash_loop_is_pausing(vm)) {
		strcpy(vm->awaited, VRMS_AWAITED_CRASH_PAUSE);
		return;
	}
	struct vrms_cib *copy VRMS_CLEANUP(vrms_cib_freep) =
	    vm->order.has_earlier ? vrms_cib_copy_fetch() : NULL;

	if (vm->order.has_earlier && !vrms_vm_order_ask(vm, copy, vm->awaited, NULL)) {
		/* The waiter asks again. */
		append(vm->awaited,
		       vrms_param_is_set(vm->config->after) ? vm->config->after : "...");
	}
}

int vrms_vm_order_begin(struct vrms_vm *vm, const struct vrms_domain_view *domain,
			struct vrms_error *error)
{
	struct vrms_start_mark mark = {0};

	(void)vrms_vm_order_dismiss(vm);
	if (vm->awaited[0] != '\0' || vm->order.ready[0] != '\0') {
		mark.since_ms = vrms_wall_ms();
		memcpy(mark.awaited, vm->awaited, sizeof(mark.awaited));
	}
	/* A definition that was copied from a running domain, by a backup for example, may have
	 * brought an old mark along. */
	if ((mark.since_ms == 0 && strstr(vm->xml_text, VRMS_START_MARK_SPACE) == NULL) ||
	    write_mark(vm, domain, &mark, error) == 0) {
		return 0;
	}
	vrms_log(LOG_WARNING, "%s: boots outside the start order: %s", domain->id.name,
		 error->text);
	return vrms_vm_order_resume(vm, domain, error);
}

static bool find_waiter_file(const struct vrms_vm *vm, char ret_path[PATH_MAX])
{
	return vrms_vm_cache_path(vm->call->instance, VRMS_VM_WAITER_FILE, ret_path, PATH_MAX) ==
		   0 &&
	       access(ret_path, F_OK) == 0;
}

bool vrms_vm_order_dismiss(struct vrms_vm *vm)
{
	char path[PATH_MAX];

	if (!find_waiter_file(vm, path)) {
		return false;
	}
	vrms_vm_forget_cache(vm); /* The next monitor has to look for the mark. */
	return unlink(path) == 0;
}

/* Without a waiter nothing would end the wait, so it ends now.  If that fails too, the next monitor
 * tries again. */
static void start_waiter(struct vrms_vm *vm, const struct vrms_domain_view *domain,
			 const struct vrms_start_mark *mark)
{
	char program[PATH_MAX];
	struct vrms_error error = {.text = ""};

	vrms_libexec_path("vm-wait", program);
	vrms_vm_forget_cache(vm); /* The next monitor looks for the mark whatever happens here. */
	if (run(vm, VRMS_ARGV(program, domain->id.name), LOG_WARNING)) {
		return;
	}
	if ((mark->awaited[0] != '\0' && vrms_vm_order_resume(vm, domain, &error) < 0) ||
	    write_mark(vm, domain, &(struct vrms_start_mark){0}, &error) < 0) {
		vrms_log(LOG_WARNING, "%s: %s", domain->id.name, error.text);
	}
	(void)vrms_vm_order_publish(vm, false, LOG_WARNING);
}

/* publishes: the attribute is set even if nothing seems to have changed. */
static bool follow_mark(struct vrms_vm *vm, const struct vrms_domain_view *domain, bool publishes)
{
	struct vrms_start_mark mark;
	char path[PATH_MAX];

	if (read_mark(vm, domain, &mark) < 0) {
		vrms_vm_forget_cache(vm); /* The next monitor asks again. */
		return vm->awaited[0] != '\0' || find_waiter_file(vm, path);
	}
	bool is_marked = mark.since_ms != 0;

	if ((!is_marked && vrms_vm_order_dismiss(vm)) || publishes) {
		(void)vrms_vm_order_publish(vm, is_marked, LOG_WARNING);
	}
	if (is_marked) {
		start_waiter(vm, domain, &mark);
	}
	return is_marked;
}

bool vrms_vm_order_follow(struct vrms_vm *vm, const struct vrms_domain_view *domain)
{
	char path[PATH_MAX];
	bool has_waiter = find_waiter_file(vm, path);

	if (!domain->present ||
	    (!has_waiter && !takes_part(vm) && domain->state != VIR_DOMAIN_PAUSED)) {
		return has_waiter;
	}
	return follow_mark(vm, domain, takes_part(vm) && !is_recurring(vm));
}

void vrms_vm_order_reload(struct vrms_vm *vm)
{
	char path[PATH_MAX];
	struct vrms_domain_view domain;

	if ((takes_part(vm) || find_waiter_file(vm, path)) &&
	    vm->hypervisor->ops->find(for_one_call(vm), vrms_vm_name(vm), &domain, NULL) == 0 &&
	    domain.present) {
		(void)vrms_vm_order_dismiss(vm);
		(void)follow_mark(vm, &domain, true);
	}
}

bool vrms_vm_order_is_waiting(struct vrms_vm *vm, const struct vrms_domain_view *domain)
{
	struct vrms_start_mark mark;

	return domain->state == VIR_DOMAIN_PAUSED && read_mark(vm, domain, &mark) == 0 &&
	       mark.awaited[0] != '\0';
}
