/* nodelist.h - reads the node list of the running corosync from its cmap.
 *
 * An entry is addressed by its position in corosync.conf.  The removal of a node leaves a gap, so
 * a reader tries every position up to its own limit:
 *
 *	for (uint32_t position = 0; position < NODES_MAX; position++) {
 *		if (vrms_nodelist_id(cmap, position) != 0) {
 *			char *name = vrms_nodelist_string(cmap, position, "name");
 *
 * The functions are inline, so that only their users have to link libcmap.
 * Source: cmap_keys(7).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_NODELIST_H
#define VRMS_COMMON_NODELIST_H

#include <arpa/inet.h>
#include <corosync/cmap.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The node id at this position; 0, which corosync gives to no node, when there is none. */
static inline uint32_t vrms_nodelist_id(cmap_handle_t cmap, uint32_t position)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];
	uint32_t id;

	snprintf(key, sizeof(key), "nodelist.node.%u.nodeid", position);
	return cmap_get_uint32(cmap, key, &id) == CS_OK ? id : 0;
}

/* A field such as "name" or "ring0_addr", to be freed; NULL when the entry does not have it. */
static inline char *vrms_nodelist_string(cmap_handle_t cmap, uint32_t position, const char *field)
{
	char key[CMAP_KEYNAME_MAXLEN + 1];
	char *text;

	snprintf(key, sizeof(key), "nodelist.node.%u.%s", position, field);
	return cmap_get_string(cmap, key, &text) == CS_OK ? text : NULL;
}

static inline bool vrms_nodelist_is_address(const char *text)
{
	struct in_addr address;

	return strchr(text, ':') != NULL || inet_pton(AF_INET, text, &address) == 1;
}

/* Returns the name that Pacemaker takes from the entry, which the caller frees.  That is "name", or
 * else ring0_addr unless it is an IP address (pcmk__corosync_name()).  With NULL, Pacemaker takes
 * what "uname -n" prints on that host. */
static inline char *vrms_nodelist_name(cmap_handle_t cmap, uint32_t position)
{
	char *name = vrms_nodelist_string(cmap, position, "name");

	if (name != NULL) {
		return name;
	}
	name = vrms_nodelist_string(cmap, position, "ring0_addr");
	if (name != NULL && vrms_nodelist_is_address(name)) {
		free(name);
		return NULL;
	}
	return name;
}

#endif
