/* ring.c - finds out whether this host is in a working corosync ring at this moment (members.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <corosync/cmap.h>
#include <corosync/cpg.h>
#include <corosync/quorum.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "san/members.h"

enum { ROUND_MS = 2000 };

struct ring_state {
	struct vrms_san_ring ring;
	bool has_joined;
};

static struct ring_state *state_of(cpg_handle_t handle)
{
	void *ring_state = NULL;

	cpg_context_get(handle, &ring_state);
	return ring_state;
}

static void on_group(cpg_handle_t handle, const struct cpg_name *name,
		     const struct cpg_address *members, size_t member_count,
		     const struct cpg_address *left, size_t left_count,
		     const struct cpg_address *joined, size_t joined_count)
{
	(void)name, (void)members, (void)left, (void)left_count, (void)joined, (void)joined_count;
	state_of(handle)->has_joined = member_count > 0;
}

static void on_ring(cpg_handle_t handle, struct cpg_ring_id id, uint32_t count,
		    const uint32_t *members)
{
	(void)members;
	state_of(handle)->ring = (struct vrms_san_ring){.id = id.seq, .member_count = count};
}

/* Joining a group is a message on the ring, which corosync sends only when it has the token
 * (exec/cpg.c).  So the confirmation proves that the ring works now. */
static int join_group(cpg_handle_t handle, const struct ring_state *ring_state)
{
	struct pollfd fd = {.events = POLLIN};
	struct cpg_name name = {0};
	unsigned node = 0;

	cpg_local_get(handle, &node);
	name.length = (uint32_t)snprintf(name.value, sizeof(name.value), "vrms-san-%u-%d", node,
					 (int)getpid());
	if (cpg_join(handle, &name) != CS_OK || cpg_fd_get(handle, &fd.fd) != CS_OK) {
		return -ENOTCONN;
	}
	while (!ring_state->has_joined || ring_state->ring.member_count == 0) {
		if (poll(&fd, 1, ROUND_MS) <= 0 || cpg_dispatch(handle, CS_DISPATCH_ALL) != CS_OK) {
			return -ETIMEDOUT;
		}
	}
	return 0;
}

static int read_quorum(struct vrms_san_ring *ring)
{
	quorum_handle_t quorum;
	cmap_handle_t cmap;
	uint32_t type;
	uint8_t two_node = 0;
	int quorate = 0;

	if (quorum_initialize(&quorum, NULL, &type) != CS_OK) {
		return -ENOTCONN;
	}
	ring->is_quorate = quorum_getquorate(quorum, &quorate) == CS_OK && quorate != 0;
	quorum_finalize(quorum);
	if (cmap_initialize(&cmap) != CS_OK) {
		return -ENOTCONN;
	}
	ring->is_pair = cmap_get_uint8(cmap, "runtime.votequorum.two_node", &two_node) != CS_OK ||
			two_node != 0;
	cmap_finalize(cmap);
	return 0;
}

int vrms_san_ring_read(struct vrms_san_ring *ret_ring)
{
	cpg_model_v1_data_t model = {.cpg_confchg_fn = on_group,
				     .cpg_totem_confchg_fn = on_ring,
				     .flags = CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF};
	struct ring_state ring_state = {.has_joined = false};
	cpg_handle_t handle;

	if (cpg_model_initialize(&handle, CPG_MODEL_V1, (cpg_model_data_t *)&model, &ring_state) !=
	    CS_OK) {
		return -ENOTCONN;
	}
	int rc = join_group(handle, &ring_state);
	cpg_finalize(handle);
	if (rc < 0) {
		return rc;
	}
	rc = read_quorum(&ring_state.ring);
	if (rc == 0) {
		*ret_ring = ring_state.ring;
	}
	return rc;
}
