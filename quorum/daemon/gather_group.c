/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/daemon/gather_group.h"

#include <errno.h>
#include <poll.h>
#include <string.h>

static struct vrms_gather_group *group_of(cpg_handle_t handle)
{
	void *context = NULL;

	(void)cpg_context_get(handle, &context);
	return context;
}

static void on_message(cpg_handle_t handle, const struct cpg_name *name, uint32_t node,
		       uint32_t pid, void *bytes, size_t size)
{
	(void)name;
	(void)pid;
	group_of(handle)->take_message(group_of(handle)->context, node, bytes, size);
}

static void on_members(cpg_handle_t handle, const struct cpg_name *name,
		       const struct cpg_address *members, size_t count,
		       const struct cpg_address *left, size_t left_count,
		       const struct cpg_address *joined, size_t joined_count)
{
	struct vrms_gather_group *group = group_of(handle);
	uint32_t nodes[CPG_MEMBERS_MAX];

	(void)name, (void)left, (void)left_count, (void)joined, (void)joined_count;
	/* A truncated list could hide a node's second process, so it counts as empty. */
	count = count <= CPG_MEMBERS_MAX ? count : 0;
	for (size_t i = 0; i < count; i++) {
		nodes[i] = members[i].nodeid;
	}
	group->has_joined = true;
	group->take_group(group->context, group->self, nodes, count);
}

/* Takes only one message in each turn of the main loop, so that work on the token can run in
 * between. */
static int32_t dispatch(int32_t fd, int32_t revents, void *context)
{
	struct vrms_gather_group *group = context;
	cs_error_t code = (revents & (POLLHUP | POLLERR | POLLNVAL)) != 0
			      ? CS_ERR_LIBRARY
			      : cpg_dispatch(group->cpg, CS_DISPATCH_ONE_NONBLOCKING);

	(void)fd;
	if (code != CS_OK && code != CS_ERR_TRY_AGAIN) {
		vrms_gather_group_close(group);
	}
	return 0;
}

static void join(struct vrms_gather_group *group)
{
	struct cpg_name name = {.length = (uint32_t)strlen(group->name)};
	cpg_model_v1_data_t model = {.cpg_deliver_fn = on_message, .cpg_confchg_fn = on_members};

	memcpy(name.value, group->name, name.length);
	if (cpg_model_initialize(&group->cpg, CPG_MODEL_V1, (cpg_model_data_t *)&model, group) !=
	    CS_OK) {
		return;
	}
	group->is_open =
	    cpg_local_get(group->cpg, &group->self) == CS_OK &&
	    cpg_fd_get(group->cpg, &group->fd) == CS_OK && cpg_join(group->cpg, &name) == CS_OK &&
	    qb_loop_poll_add(group->loop, QB_LOOP_MED, group->fd, POLLIN, group, dispatch) == 0;
	if (!group->is_open) {
		cpg_finalize(group->cpg);
	}
}

static void flush(struct vrms_gather_group *group)
{
	while (group->queue_count > 0) {
		const struct iovec piece = {group->queue[0], strlen(group->queue[0])};

		if (cpg_mcast_joined(group->cpg, CPG_TYPE_AGREED, &piece, 1) == CS_ERR_TRY_AGAIN) {
			return;
		}
		free(group->queue[0]);
		memmove(group->queue, group->queue + 1, --group->queue_count * sizeof(char *));
	}
}

void vrms_gather_group_tick(struct vrms_gather_group *group)
{
	if (!group->is_open) {
		join(group);
	}
	flush(group);
}

void vrms_gather_group_close(struct vrms_gather_group *group)
{
	if (!group->is_open) {
		return;
	}
	qb_loop_poll_del(group->loop, group->fd);
	cpg_finalize(group->cpg);
	group->is_open = group->has_joined = false;
	while (group->queue_count > 0) {
		free(group->queue[--group->queue_count]);
	}
	group->take_group(group->context, group->self, NULL, 0);
}

int vrms_gather_group_send(struct vrms_gather_group *group, const char *message,
			   struct vrms_error *error)
{
	if (!group->is_open) {
		return vrms_error_set(error, -EAGAIN, "corosync takes no messages now");
	}
	if (group->queue_count == VRMS_GATHER_QUEUE_MAX) {
		return vrms_error_set(error, -EAGAIN, VRMS_GATHER_BUSY " wait for corosync");
	}
	group->queue[group->queue_count] = strdup(message);
	if (group->queue[group->queue_count] == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	group->queue_count++;
	flush(group);
	return 0;
}
