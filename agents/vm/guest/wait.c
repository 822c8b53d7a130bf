/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/guest/wait.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "agents/vm/guest/order.h"
#include "agents/vm/ready.h"
#include "common/file.h"
#include "common/log.h"
#include "common/port.h"
#include "hypervisor/vm_state.h"
#include "pacemaker/cib_copy.h"

enum {
	PAUSE_MS = 500,
	PAUSE_MS_MAX = 10000,
	/* The pause is this many times as long as the questions to Pacemaker took, so that many
	 * waiters do not slow down a cluster that is busy with a fail-over. */
	PAUSE_FACTOR = 10,
	COPY_AGE_MS_MAX = 10000,
	AGENT_MS = 4000,
	HUNG_MS = 3 * VRMS_VM_WAIT_STEP_MS,
	TAKE_OVER_PERCENT = 50, /* of the time that the monitor has left */
};

/* A test that cannot be read never passes, so the time-out decides. */
static bool passes_test(struct vrms_vm *vm, const struct vrms_domain_view *domain, int64_t ran_ms)
{
	struct vrms_ready ready;

	if (vrms_ready_parse(vm->order.ready, &ready, NULL) < 0) {
		return false;
	}
	if (ready.kind == VRMS_READY_AGENT) {
		vm->hypervisor->deadline_ms = vrms_vm_now_ms(vm) + AGENT_MS;
		return vm->hypervisor->ops->ping_agent(vm->hypervisor, domain->id.uuid, NULL) == 0;
	}
	return ready.kind == VRMS_READY_TCP ? vrms_port_is_open(ready.address, ready.port)
					    : ran_ms >= ready.delay_ms;
}

static bool asks_guest(const struct vrms_vm *vm)
{
	struct vrms_ready ready;

	return vrms_ready_parse(vm->order.ready, &ready, NULL) == 0 &&
	       ready.kind != VRMS_READY_DELAY;
}

/* Returns whether libvirt has answered.  *ret_mark is filled only for a domain that is active. */
static bool look(struct vrms_vm *vm, const char *name, struct vrms_domain_view *ret_domain,
		 struct vrms_start_mark *ret_mark)
{
	struct vrms_hypervisor *hypervisor = vm->hypervisor;

	*ret_mark = (struct vrms_start_mark){0};
	hypervisor->deadline_ms = vrms_vm_share_ms(vm, 50);
	if (hypervisor->ops->find(hypervisor, name, ret_domain, NULL) < 0) {
		return false;
	}
	return !ret_domain->present || ret_domain->state == VIR_DOMAIN_SHUTOFF ||
	       hypervisor->definition->get_start_mark(hypervisor, ret_domain->id.uuid, ret_mark,
						      NULL) == 0;
}

static bool write_mark(struct vrms_vm *vm, const struct vrms_domain_view *domain,
		       const struct vrms_start_mark *mark)
{
	vm->hypervisor->deadline_ms = vm->call->deadline_ms;
	return vm->hypervisor->definition->set_start_mark(vm->hypervisor, domain->id.uuid, mark,
							  NULL) == 0;
}

/* This fails for as long as Pacemaker is stopped, so only the first failure is a warning. */
static bool publish_end(const struct vrms_vm *vm, struct vrms_vm_wait *wait)
{
	wait->has_warned =
	    !vrms_vm_order_publish(vm, false, wait->has_warned ? LOG_DEBUG : LOG_WARNING);
	return !wait->has_warned;
}

/* The monitors leave out monitor_scripts while the domain is marked, so the mark stays until the
 * scripts succeed.  A short ready_timeout does not shorten their time, because the next monitor
 * would restart the guest, and would do so after each start. */
static int64_t boot_step(struct vrms_vm *vm, struct vrms_vm_wait *wait,
			 const struct vrms_domain_view *domain)
{
	int64_t ran_ms = vrms_vm_now_ms(vm) - wait->began_ms;
	struct vrms_error error = {.text = ""};
	int64_t limit_ms = vrms_ready_limit_ms(vm->order.ready, vm->order.ready_timeout_ms);
	bool is_ready = passes_test(vm, domain, ran_ms);

	if (!is_ready && ran_ms < limit_ms) {
		return PAUSE_MS;
	}
	if (vrms_vm_run_scripts(vm, &error) < 0) {
		is_ready = false;
		limit_ms = MAX(limit_ms, VRMS_READY_TIMEOUT_MS);
	}
	if (!is_ready && ran_ms < limit_ms) {
		return PAUSE_MS;
	}
	const struct vrms_start_mark none = {.has_answered = is_ready && asks_guest(vm)};

	if (!publish_end(vm, wait) || !write_mark(vm, domain, &none)) {
		return PAUSE_MS_MAX;
	}
	vrms_log(is_ready ? LOG_NOTICE : LOG_WARNING, "%s: %s after %lld s", domain->id.name,
		 is_ready ? "is ready" : "is not ready, and no VM waits for it any longer",
		 (long long)ran_ms / 1000);
	return 0;
}

/* The administrator has resumed it, and an I/O error, for example, may have paused it again. */
static bool has_run(const struct vrms_domain_view *domain)
{
	return domain->state != VIR_DOMAIN_PAUSED ||
	       vrms_vm_health_is_failure(vrms_vm_health_from(domain->state, domain->reason));
}

void vrms_vm_wait_done(struct vrms_vm_wait *wait)
{
	vrms_cib_follower_done(&wait->follower);
	vrms_cib_free(VRMS_TAKE(wait->copy));
}

static void let_boot(struct vrms_vm *vm, struct vrms_vm_wait *wait,
		     const struct vrms_domain_view *domain, const char *awaited)
{
	int64_t waited_ms = vrms_vm_now_ms(vm) - wait->began_ms;
	struct vrms_error error = {.text = ""};

	if (!has_run(domain) && vrms_vm_order_resume(vm, domain, &error) < 0) {
		vrms_log(LOG_WARNING, "%s: cannot be resumed yet: %s", domain->id.name, error.text);
		return;
	}
	vrms_log(awaited[0] == '\0' ? LOG_NOTICE : LOG_WARNING, "%s: boots after %lld s%s%s",
		 domain->id.name, (long long)waited_ms / 1000,
		 awaited[0] == '\0' ? "" : " without waiting any longer for ", awaited);
	const struct vrms_start_mark booting = {.since_ms = vrms_wall_ms()};

	if (write_mark(vm, domain, &booting)) {
		wait->since_ms = booting.since_ms;
		wait->began_ms = vrms_vm_now_ms(vm);
	}
}

static int64_t wait_step(struct vrms_vm *vm, struct vrms_vm_wait *wait, struct vrms_start_mark now)
{
	struct vrms_domain_view domain;
	struct vrms_start_mark mark;
	int64_t asked_ms = vrms_vm_now_ms(vm), waited_ms = asked_ms - wait->began_ms;

	if (vrms_cib_follower_has_news(&wait->follower, COPY_AGE_MS_MAX) || wait->copy == NULL) {
		vrms_cib_free(wait->copy);
		wait->copy = vrms_cib_copy_fetch();
	}
	(void)vrms_vm_order_ask(vm, wait->copy, now.awaited, &wait->limit_ms);
	/* Pacemaker may have taken seconds, in which the administrator may have paused the guest.
	 */
	if (!look(vm, wait->domain, &domain, &mark) || mark.since_ms != now.since_ms) {
		return PAUSE_MS;
	}
	if (has_run(&domain) || now.awaited[0] == '\0' ||
	    waited_ms >= (wait->limit_ms ?: VRMS_READY_TIMEOUT_MS)) {
		let_boot(vm, wait, &domain, now.awaited);
		vrms_vm_wait_done(wait);
		return PAUSE_MS;
	}
	int64_t pause_ms = (vrms_vm_now_ms(vm) - asked_ms) * PAUSE_FACTOR;

	if (strcmp(now.awaited, mark.awaited) != 0) {
		(void)write_mark(vm, &domain, &now);
	}
	return MAX(PAUSE_MS, MIN(pause_ms, PAUSE_MS_MAX));
}

int64_t vrms_vm_wait_step(struct vrms_vm *vm, struct vrms_vm_wait *wait)
{
	struct vrms_domain_view domain;
	struct vrms_start_mark mark;

	if (!look(vm, wait->domain, &domain, &mark)) {
		return PAUSE_MS;
	}
	wait->seen_ms = vrms_vm_now_ms(vm);
	if (!domain.present || domain.state == VIR_DOMAIN_SHUTOFF) {
		return 0;
	}
	if (mark.since_ms == 0) {
		return publish_end(vm, wait) ? 0 : PAUSE_MS_MAX;
	}
	/* The wall clock is read once for each phase, because it is often set soon after a power
	 * failure. */
	if (mark.since_ms != wait->since_ms) {
		int64_t age_ms = vrms_wall_ms() - mark.since_ms;

		wait->since_ms = mark.since_ms;
		wait->began_ms = vrms_vm_now_ms(vm) - MAX(age_ms, 0);
	}
	if (mark.awaited[0] != '\0') {
		return wait_step(vm, wait, mark);
	}
	/* A guest that the administrator has paused does not boot, so its time begins anew. */
	if (domain.state == VIR_DOMAIN_PAUSED && domain.reason == VIR_DOMAIN_PAUSED_USER) {
		wait->began_ms = vrms_vm_now_ms(vm);
		return PAUSE_MS;
	}
	vrms_vm_order_learn(vm);
	return boot_step(vm, wait, &domain);
}

void vrms_vm_wait_stamp(int fd, int64_t seen_ms)
{
	if (seen_ms != 0 && pwrite(fd, &seen_ms, sizeof(seen_ms), 0) < 0) {
		vrms_log(LOG_DEBUG, "cannot write to the file of vm-wait: %s", strerror(errno));
	}
}

static bool is_waiter_hung(const struct vrms_vm *vm)
{
	char path[PATH_MAX];
	int64_t seen_ms;

	if (vrms_vm_cache_path(vm->call->instance, VRMS_VM_WAITER_FILE, path, PATH_MAX) < 0) {
		return false;
	}
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);

	return fd >= 0 && read(fd, &seen_ms, sizeof(seen_ms)) == sizeof(seen_ms) &&
	       seen_ms < vrms_vm_now_ms(vm) - HUNG_MS;
}

/* The age of the mark alone would not do, because the wall clock may have jumped.  The monitor does
 * not test a booting guest: a name lookup has no time limit, and a late monitor restarts the VM. */
void vrms_vm_wait_take_over(struct vrms_vm *vm, const struct vrms_domain_view *domain)
{
	if (!domain->present || !is_waiter_hung(vm)) {
		return;
	}
	struct vrms_ocf_call call = *vm->call;
	struct vrms_vm hurried = *vm;
	struct vrms_vm_wait wait VRMS_CLEANUP(vrms_vm_wait_done) = {.domain = domain->id.name};
	struct vrms_domain_view now;
	struct vrms_start_mark mark;

	call.deadline_ms = vrms_vm_share_ms(vm, TAKE_OVER_PERCENT);
	hurried.call = &call;
	if (!look(&hurried, wait.domain, &now, &mark) || mark.since_ms == 0) {
		return;
	}
	vrms_log(LOG_WARNING, "%s: vm-wait has made no progress for %d s and is replaced",
		 wait.domain, HUNG_MS / 1000);
	(void)vrms_vm_order_dismiss(vm);
	if (mark.awaited[0] != '\0') {
		wait.began_ms = vrms_vm_now_ms(vm) - MAX(vrms_wall_ms() - mark.since_ms, 0);
		(void)wait_step(&hurried, &wait, mark);
	}
}
