/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/fence_ring.h"

static bool is_on(cmap_handle_t cmap, const char *key, bool fallback)
{
	uint8_t value;

	return cmap_get_uint8(cmap, key, &value) == CS_OK ? value != 0 : fallback;
}

struct vrms_fence_ring vrms_fence_ring_read(cmap_handle_t cmap)
{
	/* Not quorum.two_node: votequorum sets that aside with a quorum device or a third host. */
	struct vrms_fence_ring ring = {.is_pair =
					   is_on(cmap, "runtime.votequorum.two_node", false)};

	ring.waits_for_all = is_on(cmap, "quorum.wait_for_all", ring.is_pair);
	(void)cmap_get_uint32(cmap, "runtime.votequorum.this_node_id", &ring.self);
	return ring;
}

struct vrms_fence_ring vrms_fence_ring_ask(void)
{
	struct vrms_fence_ring ring = {0};
	cmap_handle_t cmap;

	if (cmap_initialize(&cmap) == CS_OK) {
		ring = vrms_fence_ring_read(cmap);
		cmap_finalize(cmap);
	}
	return ring;
}
