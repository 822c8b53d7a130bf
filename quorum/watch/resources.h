/* resources.h - the resources that may run a domain on this host, as vrmsd has been told of them.
 *
 * A ring host takes them from its CIB, and a remote host from its view (remote_views.h).  Each pass
 * names all of them, and vrmsd gets a message RESOURCE for each one that has changed or gone.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_RESOURCES_H
#define VRMS_QUORUM_WATCH_RESOURCES_H

#include <glib.h>

#include "quorum/watch/cib_vms.h"

struct vrms_resource_row {
	struct vrms_cib_vm vm;
	char domain[VRMS_FAULT_NAME_MAX]; /* "": not known */
	bool is_told;                     /* vrmsd knows `vm` and `domain` */
	bool is_there;                    /* this pass has named it */
	unsigned incident;                /* the last one that has been reported */
};

/* The caller sets the first member and leaves the others zero. */
struct vrms_resources {
	int fd;                              /* the socket to vrmsd: quorum/api/vm_socket.h */
	struct vrms_host_policy host_policy; /* as vrmsd was told */
	GArray *rows;
	guint next; /* where the next resource is likely to be */
};

/* A pass calls these in this order, the second for each resource. */
void vrms_resources_begin(struct vrms_resources *resources);
void vrms_resources_take(void *resources, const struct vrms_cib_vm *vm);
void vrms_resources_end(struct vrms_resources *resources);

/* Returns the resource that is meant to run the domain here, or NULL.  The row may move at the next
 * pass. */
struct vrms_resource_row *vrms_resources_find(const struct vrms_resources *resources,
					      const char *domain);

/* Has the agent record the domain's disks in the background (agents/vm/definition/drift.h), also if
 * its resource is unmanaged.  Only the thread that makes the passes may call this. */
void vrms_resources_note_disks(const char *domain, const char *uri);

/* Sends vrmsd a message, which is about no resource if `row` is NULL. */
void vrms_resources_send(const struct vrms_resources *resources,
			 const struct vrms_resource_row *row, enum vrms_vm_message_kind kind,
			 bool yes, const char *text);

/* Stores the text of vrms_host_policy_storage_input(), which may be NULL, and returns its hash for
 * the policy.  If it cannot be stored, the old hash is returned, so the next call tries again. */
uint32_t vrms_resources_keep_storage(const struct vrms_resources *resources, const char *text);

/* Sends vrmsd the policy if it has changed. */
void vrms_resources_send_policy(struct vrms_resources *resources, struct vrms_host_policy policy);

#endif
