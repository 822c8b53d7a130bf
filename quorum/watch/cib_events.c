/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/cib_events.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/field.h"
#include "common/xml.h"
#include "quorum/api/vm_socket.h"
#include "quorum/watch/lost_source.h"

static void send_event(const struct vrms_cib_events *events, enum vrms_vm_message_kind kind,
		       const char *host, const char *resource, const char *text)
{
	struct vrms_vm_message message = {.kind = kind};

	snprintf(message.domain, sizeof(message.domain), "%s", host);
	snprintf(message.resource.id, sizeof(message.resource.id), "%s", resource);
	snprintf(message.text, sizeof(message.text), "%s", text);
	(void)vrms_vm_socket_send(events->fd, &message);
}

/* ---- lost hosts */

/* With record-pending, the default since Pacemaker 2.0, a running action has the op-status -1. */
static void add_pending(const xmlNode *history, const char *node, const char *lost, json_t *waits)
{
	VRMS_XML_FOR_EACH (op, history, "lrm_rsc_op") {
		if (vrms_xml_has(op, "op-status", "-1")) {
			json_array_append_new(waits,
					      json_pack("{ss ss ss ss ss}", "lost", lost,
							"resource", vrms_xml_get(history, "id"),
							"operation", vrms_xml_get(op, "operation"),
							"node", node, "key",
							vrms_xml_get(op, "transition-key")));
		}
	}
}

/* Appends each action that is pending on an online node.  `lost` names the host whose fence waits
 * for them. */
static void add_waits(const struct vrms_cib *cib, const char *lost, json_t *waits)
{
	VRMS_EACH_NODE (node, cib) {
		for (int i = 0; node->is_online && i < vrms_cib_resource_count(cib); i++) {
			add_pending(vrms_cib_history(cib, i, node_at), node->name, lost, waits);
		}
	}
}

static void send_ended_actions(struct vrms_cib_events *events, const struct vrms_cib *cib)
{
	json_auto_t *pending = json_array();

	add_waits(cib, "", pending);
	for (size_t i = json_array_size(events->waits); i-- > 0;) {
		const json_t *wait = json_array_get(events->waits, i);
		char text[VRMS_VM_TEXT_MAX];

		if (vrms_field_find(pending, "key", vrms_field_text(wait, "key")) == NULL) {
			snprintf(text, sizeof(text), "%s %s", vrms_field_text(wait, "operation"),
				 vrms_field_text(wait, "node"));
			send_event(events, VRMS_VM_MESSAGE_ACTION_ENDED,
				   vrms_field_text(wait, "lost"), vrms_field_text(wait, "resource"),
				   text);
			json_array_remove(events->waits, i);
		}
	}
}

/* A remote host whose connection is down is not lost before its fence, because another member may
 * connect to it.  The CIB shows the fence just before it erases the host's history. */
static bool is_present(const struct vrms_cib *cib, int index)
{
	const struct vrms_cib_node *node = vrms_cib_node(cib, index);

	if (node->kind != VRMS_CIB_NODE_REMOTE) {
		/* A fenced DC stays online until the election has ended, and by then its history is
		 * gone (send_stonith_update() in Pacemaker's controld_fencing.c). */
		bool is_fenced = !node->is_leaving && vrms_xml_has(node->state, "join", "down") &&
				 vrms_xml_has(node->state, "expected", "down");

		return node->is_online && !is_fenced;
	}
	return (node->is_online || node->is_unclean) && !vrms_cib_connection(cib, index).is_fenced;
}

void vrms_cib_events_send_losses(struct vrms_cib_events *events, const struct vrms_cib *cib)
{
	if (json_array_size(events->waits) > 0) {
		send_ended_actions(events, cib);
	}
	VRMS_EACH_NODE (node, cib) {
		bool is_online = is_present(cib, node_at);
		bool is_lost = vrms_field_true(events->online, node->name) && !is_online;

		if (node->kind == VRMS_CIB_NODE_MEMBER && node->id != NULL &&
		    !vrms_field_has(events->online, node->name)) {
			send_event(events, VRMS_VM_MESSAGE_NODE_NAME, "", node->id, node->name);
		}
		json_object_set_new(events->online, node->name,
				    json_boolean(is_online && node->state != NULL));
		if (node->kind == VRMS_CIB_NODE_REMOTE && (is_lost || node->is_unclean)) {
			vrms_lost_source_report(cib, node_at);
		}
		if (!is_lost || node->kind == VRMS_CIB_NODE_GUEST) {
			continue;
		}
		send_event(events, VRMS_VM_MESSAGE_DISPLACED, node->name, "", "");
		add_waits(cib, node->name, events->waits);
		for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
			struct vrms_cib_run run = vrms_cib_run(cib, i, node_at);

			if ((run.is_running || run.is_busy) && vrms_cib_is_vm(cib, i) &&
			    !vrms_cib_is_stopped(cib, i) && vrms_cib_host(cib, i) == node_at) {
				send_event(events, VRMS_VM_MESSAGE_DISPLACED, node->name,
					   vrms_cib_resource(cib, i)->id, "");
			}
		}
	}
}

/* ---- remote hosts */

void vrms_cib_events_send_remotes(struct vrms_cib_events *events, const struct vrms_cib *cib,
				  const char *node)
{
	struct vrms_remote_facts *facts VRMS_CLEANUP(vrms_freep) = calloc(1, sizeof(*facts));
	struct vrms_vm_message message = {.kind = VRMS_VM_MESSAGE_REMOTE_HOST};

	if (facts == NULL || (cib == NULL && events->remotes == NULL)) {
		return;
	}
	if (cib != NULL) {
		vrms_remote_facts_read(cib, node, facts);
	} else {
		memcpy(facts, events->remotes, sizeof(*facts));
		facts->policy.is_dc = false;
	}
	if (events->remotes != NULL && memcmp(facts, events->remotes, sizeof(*facts)) == 0) {
		return;
	}
	for (int i = 0; i < facts->count; i++) {
		message.remote_host = facts->hosts[i];
		(void)vrms_vm_socket_send(events->fd, &message);
	}
	message.kind = VRMS_VM_MESSAGE_REMOTE_END;
	message.remote_policy = facts->policy;
	(void)vrms_vm_socket_send(events->fd, &message);
	free(events->remotes);
	events->remotes = VRMS_TAKE(facts);
}

/* ---- other changes */

static json_t *describe_hosts(const struct vrms_cib *cib)
{
	json_t *states =
	    json_pack("[s?, s?, i]", vrms_xml_get(vrms_cib_root(cib), "epoch"),
		      vrms_xml_get(vrms_cib_root(cib), "have-quorum"), vrms_cib_controller(cib));

	VRMS_EACH_NODE (node, cib) {
		json_array_append_new(states,
				      json_pack("[b, b, b, b, b]", node->is_online,
						node->is_standby, node->is_unhealthy,
						node->is_leaving,
						vrms_xml_has(node->state, "expected", "member")));
	}
	return states;
}

void vrms_cib_events_send_changes(struct vrms_cib_events *events, const struct vrms_cib *cib)
{
	json_auto_t *old_states = events->states, *old_places = events->places;
	bool has_sent = false;

	events->states = describe_hosts(cib);
	events->places = json_object();
	VRMS_EACH_VM (i, cib) {
		int host = vrms_cib_host(cib, i);

		if (host < 0) {
			continue;
		}
		const char *id = vrms_cib_resource(cib, i)->id,
			   *name = vrms_cib_node(cib, host)->name;
		struct vrms_cib_run run = vrms_cib_run(cib, i, host);

		json_array_append_new(events->states,
				      json_pack("[i, i, b, b, I]", i, host, run.is_busy,
						run.is_stuck, (json_int_t)run.since_s));
		bool is_new = old_places != NULL && !vrms_field_is(old_places, id, name);

		/* The history of a lost host can vanish and return: quorum/watch/lost_history.h. */
		if (!run.is_running || (is_new && !vrms_cib_node(cib, host)->is_online)) {
			continue;
		}
		vrms_field_set_text(events->places, id, name);
		if (is_new) {
			send_event(events, VRMS_VM_MESSAGE_CHANGED, name, id, "");
			has_sent = true;
		}
	}
	if (!has_sent && !json_equal(events->states, old_states)) {
		send_event(events, VRMS_VM_MESSAGE_CHANGED, "", "", "");
	}
}
