/* Lets the setups of several hosts run one after the other.
 *
 * vrmsd does not run yet, so the turns of cli/domain/turn.h cannot serve.  Each setup joins a group
 * of Corosync, and waits for those that were in it before.  A process leaves its groups when it or
 * its host ends, and all hosts see the joins in one order (cpg_overview(3)).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <corosync/cpg.h>
#include <unistd.h>

#include "cli/setup/setup.h"
#include "common/clock.h"

enum { POLL_MS = 100, JOIN_TRIES = 100 };

struct queue {
	unsigned self;
	bool has_joined;
	struct cpg_address ahead[CPG_MEMBERS_MAX];
	size_t ahead_count;
};

static bool is_among(const struct cpg_address *one, const struct cpg_address *list, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (list[i].nodeid == one->nodeid && list[i].pid == one->pid) {
			return true;
		}
	}
	return false;
}

static void on_members(cpg_handle_t handle, const struct cpg_name *group,
		       const struct cpg_address *members, size_t count,
		       const struct cpg_address *left, size_t left_count,
		       const struct cpg_address *joined, size_t joined_count)
{
	struct queue *queue = NULL;

	(void)group, (void)left, (void)left_count, (void)joined, (void)joined_count;
	cpg_context_get(handle, (void **)&queue);
	const struct queue before = *queue;
	const struct cpg_address self = {queue->self, (uint32_t)getpid()};

	queue->has_joined = is_among(&self, members, count);
	queue->ahead_count = 0;
	for (size_t i = 0; i < count && i < CPG_MEMBERS_MAX; i++) {
		if (!is_among(&self, &members[i], 1) &&
		    (!before.has_joined ||
		     is_among(&members[i], before.ahead, before.ahead_count))) {
			queue->ahead[queue->ahead_count++] = members[i];
		}
	}
}

/* The connection stays open until the process ends. */
void vrms_setup_await_turn(void)
{
	static const struct cpg_name name = {sizeof("vrms-setup") - 1, "vrms-setup"};
	static struct queue queue;
	cpg_model_v1_data_t model = {.cpg_confchg_fn = on_members};
	cs_error_t rc = CS_ERR_TRY_AGAIN;
	unsigned told = 0;
	cpg_handle_t handle;

	if (cpg_model_initialize(&handle, CPG_MODEL_V1, (cpg_model_data_t *)&model, &queue) !=
		CS_OK ||
	    cpg_local_get(handle, &queue.self) != CS_OK) {
		return; /* A remote host has no Corosync. */
	}
	for (int tries = 0;
	     tries < JOIN_TRIES && (rc = cpg_join(handle, &name)) == CS_ERR_TRY_AGAIN; tries++) {
		vrms_sleep_ms(POLL_MS);
	}
	while (rc == CS_OK && cpg_dispatch(handle, CS_DISPATCH_ALL) == CS_OK &&
	       (!queue.has_joined || queue.ahead_count > 0)) {
		if (queue.ahead_count > 0 && told != queue.ahead[0].nodeid) {
			told = queue.ahead[0].nodeid;
			fprintf(
			    stderr,
			    "waiting for \"vrms setup\" (process %u on the node with the id %u)\n",
			    queue.ahead[0].pid, told);
		}
		vrms_sleep_ms(queue.has_joined ? POLL_MS : 1);
	}
}
