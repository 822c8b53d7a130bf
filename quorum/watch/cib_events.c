/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/cib_events.h"

#include <stdio.h>

#include "common/field.h"
#include "quorum/watch/cib_losses.h"
#include "quorum/watch/cib_changes.h"
#include "quorum/watch/cib_waits.h"
#include "quorum/api/vm_socket.h"

struct scan {
	int fd;
	const struct vrms_cib *cib;
	json_t *waits;
};

static void send_event(const struct scan *scan, struct vrms_vm_message message, const char *host,
		       const char *resource)
{
	snprintf(message.domain, sizeof(message.domain), "%s", host);
	snprintf(message.resource.id, sizeof(message.resource.id), "%s", resource);
	(void)vrms_vm_socket_send(scan->fd, &message);
}

static void send_loss(void *context, const char *host, const char *resource)
{
	const struct scan *scan = context;

	send_event(scan, (struct vrms_vm_message){.kind = VRMS_VM_MESSAGE_DISPLACED}, host,
		   resource);
	if (resource[0] == '\0') {
		vrms_cib_waits_add(scan->cib, host, scan->waits);
	}
}

static void send_ended_action(void *context, const json_t *wait)
{
	struct vrms_vm_message message = {.kind = VRMS_VM_MESSAGE_ACTION_ENDED};

	snprintf(message.text, sizeof(message.text), "%s %s", vrms_field_text(wait, "operation"),
		 vrms_field_text(wait, "node"));
	send_event(context, message, vrms_field_text(wait, "lost"),
		   vrms_field_text(wait, "resource"));
}

void vrms_cib_events_send_losses(int fd, const xmlNode *tree, json_t *online, json_t *waits)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	if (vrms_cib_from_tree(tree, "CIB", &cib, NULL) < 0) {
		return;
	}
	struct scan scan = {fd, cib, waits};

	vrms_cib_waits_each_ended(cib, waits, send_ended_action, &scan);
	vrms_cib_losses_each(cib, online, send_loss, &scan);
}

static void send_change(void *context, const char *host, const char *resource)
{
	send_event(context, (struct vrms_vm_message){.kind = VRMS_VM_MESSAGE_CHANGED}, host,
		   resource);
}

void vrms_cib_events_send_changes(int fd, const struct vrms_cib *cib, json_t *known)
{
	vrms_cib_changes_each(cib, known, send_change, &(struct scan){.fd = fd});
}
