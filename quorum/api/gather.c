/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/api/gather.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/utf8.h"

enum {
	HEAD_BYTES_MAX = 256,
	BODY_BYTES_MAX = VRMS_GATHER_BYTES_MAX + 16, /* with {"answer":} */
	HELD_BYTES_MAX = 32 << 20,                   /* the daemon's memory is locked */
	NAME_BYTES = 256,
};

/* Waits while it has neither .body nor .why_not. */
struct slot {
	uint32_t node;
	char name[NAME_BYTES];
	char *body; /* as text: parsed it takes ten times the room */
	const char *why_not;
	bool is_handed_out;
};

struct ask {
	int64_t id, uid;
	int64_t until_ms, collected_ms;
	struct slot *slots; /* NULL: this ask is free */
	size_t slot_count;
};

struct vrms_gather {
	struct vrms_gather_port port;
	uint32_t self;
	uint32_t *group;
	size_t group_count;
	int64_t next_id, now_ms;
	size_t held_bytes;
	struct ask asks[VRMS_GATHER_ASKS_MAX];
};

struct vrms_gather *vrms_gather_new(const struct vrms_gather_port *port, int64_t first_id)
{
	struct vrms_gather *gather = calloc(1, sizeof(*gather));

	if (gather != NULL) {
		gather->port = *port;
		gather->next_id = first_id;
	}
	return gather;
}

static void release(struct vrms_gather *gather, struct slot *slot)
{
	gather->held_bytes -= slot->body != NULL ? strlen(slot->body) : 0;
	free(VRMS_TAKE(slot->body));
	slot->is_handed_out = true;
}

static void forget(struct vrms_gather *gather, struct ask *ask)
{
	for (size_t i = 0; i < ask->slot_count; i++) {
		release(gather, &ask->slots[i]);
	}
	free(ask->slots);
	*ask = (struct ask){0};
}

void vrms_gather_free(struct vrms_gather *gather)
{
	if (gather == NULL) {
		return;
	}
	for (size_t i = 0; i < VRMS_GATHER_ASKS_MAX; i++) {
		forget(gather, &gather->asks[i]);
	}
	free(gather->group);
	free(gather);
}

static bool waits(const struct slot *slot)
{
	return slot->body == NULL && slot->why_not == NULL && !slot->is_handed_out;
}

/* NULL: the node is heard. */
static const char *why_unheard(const struct vrms_gather *gather, uint32_t node, const char *absent)
{
	size_t count = 0;

	for (size_t i = 0; i < gather->group_count; i++) {
		count += gather->group[i] == node;
	}
	return count == 0 ? absent : count == 1 ? NULL : "a second process claims to be its vrmsd";
}

void vrms_gather_take_group(struct vrms_gather *gather, uint32_t self, const uint32_t *nodes,
			    size_t count)
{
	free(gather->group);
	gather->self = self;
	gather->group = calloc(count + 1, sizeof(*nodes));
	gather->group_count = gather->group != NULL ? count : 0;
	for (size_t i = 0; i < gather->group_count; i++) {
		gather->group[i] = nodes[i];
	}
	for (struct ask *ask = gather->asks; ask < gather->asks + VRMS_GATHER_ASKS_MAX; ask++) {
		for (size_t i = 0; i < ask->slot_count; i++) {
			struct slot *slot = &ask->slots[i];

			if (waits(slot)) {
				slot->why_not = why_unheard(gather, slot->node,
							    "its vrmsd left before it answered");
			}
		}
	}
}

static int send_message(struct vrms_gather *gather, const json_t *head, const json_t *body,
			struct vrms_error *error)
{
	char *first VRMS_CLEANUP(vrms_freep) = json_dumps(head, JSON_COMPACT);
	char *second VRMS_CLEANUP(vrms_freep) = json_dumps(body, JSON_COMPACT);
	char *message;

	if (second != NULL && strlen(second) > BODY_BYTES_MAX) {
		return vrms_error_set(error, -E2BIG, "%zu bytes are more than vrmsd carries (%d)",
				      strlen(second), VRMS_GATHER_BYTES_MAX);
	}
	if (first == NULL || second == NULL || asprintf(&message, "%s\n%s", first, second) < 0) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	int rc = gather->port.send(gather->port.context, message, error);

	free(message);
	return rc;
}

void vrms_gather_reply(struct vrms_gather *gather, struct vrms_gather_ticket ticket, json_t *answer,
		       const char *why_not)
{
	json_auto_t *head =
	    json_pack("{s:I, s:I}", "id", (json_int_t)ticket.id, "to", (json_int_t)ticket.node);
	json_auto_t *body = json_pack("{s:o*}", "answer", answer);
	struct vrms_error error = {""};

	if (answer == NULL) {
		vrms_error_set(&error, -EIO, "%s", why_not);
	} else if (send_message(gather, head, body, &error) == 0) {
		return;
	}
	vrms_utf8_mend(error.text);
	json_auto_t *refusal = json_pack("{s:s}", "error", error.text);

	(void)send_message(gather, head, refusal, NULL); /* or the asker's time runs out */
}

static struct ask *find_ask(struct vrms_gather *gather, int64_t id)
{
	for (size_t i = 0; i < VRMS_GATHER_ASKS_MAX; i++) {
		if (gather->asks[i].slots != NULL && gather->asks[i].id == id) {
			return &gather->asks[i];
		}
	}
	return NULL;
}

static void fill(struct vrms_gather *gather, struct slot *slot, const json_t *body)
{
	bool is_sound =
	    json_object_size(body) == 1 && (json_is_object(json_object_get(body, "answer")) ||
					    json_is_string(json_object_get(body, "error")));
	char *text VRMS_CLEANUP(vrms_freep) = is_sound ? json_dumps(body, JSON_COMPACT) : NULL;

	if (text == NULL || strlen(text) > BODY_BYTES_MAX) {
		slot->why_not = "the answer cannot be read";
	} else if (gather->held_bytes + strlen(text) > HELD_BYTES_MAX) {
		slot->why_not = "this host's vrmsd has no room for more answers";
	} else {
		gather->held_bytes += strlen(text);
		slot->body = VRMS_TAKE(text);
	}
}

static void take_question(struct vrms_gather *gather, struct vrms_gather_ticket ticket,
			  const json_t *head, const json_t *body)
{
	const struct vrms_gather_request question = {
	    .name = json_string_value(json_object_get(head, "ask")),
	    .arguments = body,
	    .is_from_root = json_is_true(json_object_get(head, "root")),
	    .timeout_ms = json_integer_value(json_object_get(head, "timeout_ms")),
	};

	if (question.name == NULL || !json_is_object(body) || question.timeout_ms <= 0 ||
	    question.timeout_ms > VRMS_GATHER_TIMEOUT_MS_MAX) {
		vrms_gather_reply(gather, ticket, NULL, "the question cannot be read");
		return;
	}
	gather->port.asked(gather->port.context, &question, ticket);
}

void vrms_gather_take_message(struct vrms_gather *gather, uint32_t sender, const char *bytes,
			      size_t size)
{
	const char *end = memchr(bytes, '\n', size < HEAD_BYTES_MAX ? size : HEAD_BYTES_MAX);
	json_int_t id, to;

	if (end == NULL || size > HEAD_BYTES_MAX + BODY_BYTES_MAX ||
	    why_unheard(gather, sender, "") != NULL) {
		return;
	}
	size_t head_bytes = (size_t)(end - bytes);
	json_auto_t *head = json_loadb(bytes, head_bytes, JSON_REJECT_DUPLICATES, NULL);
	bool is_question = json_object_get(head, "ask") != NULL;

	if (json_unpack(head, "{s:I, s:I}", "id", &id, "to", &to) < 0 ||
	    (to != gather->self && !(is_question && to == 0))) {
		return;
	}
	json_auto_t *body = json_loadb(end, size - head_bytes, JSON_REJECT_DUPLICATES, NULL);

	if (is_question) {
		take_question(gather, (struct vrms_gather_ticket){sender, id}, head, body);
		return;
	}
	struct ask *ask = find_ask(gather, id);

	for (size_t i = 0; ask != NULL && i < ask->slot_count; i++) {
		if (ask->slots[i].node == sender && waits(&ask->slots[i])) {
			fill(gather, &ask->slots[i], body);
		}
	}
}

static struct ask *find_free(struct vrms_gather *gather, bool is_root)
{
	for (size_t i = is_root ? 0 : VRMS_GATHER_ASKS_MAX / 2; i < VRMS_GATHER_ASKS_MAX; i++) {
		if (gather->asks[i].slots == NULL) {
			return &gather->asks[i];
		}
	}
	return NULL;
}

int vrms_gather_begin(struct vrms_gather *gather, const struct vrms_gather_request *question,
		      int64_t uid, const struct vrms_gather_host *hosts, size_t host_count,
		      int64_t *ret_id, struct vrms_error *error)
{
	const char *why = why_unheard(gather, gather->self, "its vrmsd has not joined the others");
	struct ask *ask = find_free(gather, question->is_from_root);

	assert(host_count > 0);
	if (why != NULL || ask == NULL) {
		return vrms_error_set(error, -EBUSY, "this host: %s",
				      why != NULL ? why : "too many questions are open");
	}
	struct slot *slots = calloc(host_count, sizeof(*slots));

	if (slots == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	*ask = (struct ask){.id = gather->next_id++,
			    .uid = uid,
			    .until_ms = gather->now_ms + question->timeout_ms,
			    .collected_ms = gather->now_ms,
			    .slots = slots,
			    .slot_count = host_count};
	for (size_t i = 0; i < host_count; i++) {
		slots[i].node = hosts[i].node;
		snprintf(slots[i].name, sizeof(slots[i].name), "%s", hosts[i].name);
		vrms_utf8_mend(slots[i].name);
		slots[i].why_not =
		    why_unheard(gather, hosts[i].node, "no vrmsd runs there, or an older one");
	}
	json_auto_t *head =
	    json_pack("{s:s, s:I, s:I, s:b, s:I}", "ask", question->name, "id", (json_int_t)ask->id,
		      "to", (json_int_t)(host_count == 1 ? hosts[0].node : 0), "root",
		      question->is_from_root, "timeout_ms", (json_int_t)question->timeout_ms);
	/* A single host must not act on a question that its asker has been told has failed. */
	int rc = host_count == 1 && !waits(slots)
		     ? 0
		     : send_message(gather, head, question->arguments, error);

	if (rc < 0) {
		forget(gather, ask);
		return rc;
	}
	*ret_id = ask->id;
	return 0;
}

json_t *vrms_gather_collect(struct vrms_gather *gather, int64_t id, int64_t uid)
{
	struct ask *ask = find_ask(gather, id);
	size_t room = BODY_BYTES_MAX;
	bool is_done = true;

	if (ask == NULL || ask->uid != uid) {
		return NULL;
	}
	json_t *hosts = json_object();

	ask->collected_ms = gather->now_ms;
	for (struct slot *slot = ask->slots; slot < ask->slots + ask->slot_count; slot++) {
		size_t bytes = slot->body != NULL ? strlen(slot->body) : 0;

		if (waits(slot) || bytes > room) {
			is_done = false;
		} else if (!slot->is_handed_out) {
			json_t *body = slot->body != NULL
					   ? json_loads(slot->body, 0, NULL)
					   : json_pack("{s:s}", "error", slot->why_not);

			if (slot->node == gather->self) {
				json_object_set_new(body, "self", json_true());
			}
			json_object_set_new(hosts, slot->name, body);
			room -= bytes;
			release(gather, slot);
		}
	}
	if (is_done) {
		forget(gather, ask);
	}
	return json_pack("{s:o, s:b}", "hosts", hosts, "done", is_done);
}

void vrms_gather_tick(struct vrms_gather *gather, int64_t now_ms)
{
	gather->now_ms = now_ms;
	for (struct ask *ask = gather->asks; ask < gather->asks + VRMS_GATHER_ASKS_MAX; ask++) {
		if (now_ms - ask->collected_ms > VRMS_GATHER_LEASE_MS) {
			forget(gather, ask);
		}
		for (size_t i = 0; i < ask->slot_count && now_ms >= ask->until_ms; i++) {
			if (waits(&ask->slots[i])) {
				ask->slots[i].why_not = "the host has not answered in time";
			}
		}
	}
}
