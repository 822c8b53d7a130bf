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

/* The answer of one host to a request.  It is outstanding while it has neither .body nor .why_not.
 */
struct slot {
	uint32_t node;
	char name[NAME_BYTES];
	char *body; /* kept as text, because parsed JSON takes ten times the memory */
	const char *why_not;
	bool is_handed_out;
};

struct open_request {
	int64_t id, uid;
	int64_t until_ms, collected_ms;
	struct slot *slots; /* NULL: this entry is free */
	size_t slot_count;
};

struct vrms_gather {
	struct vrms_gather_port port;
	uint32_t self;
	uint32_t *group;
	size_t group_count;
	int64_t next_id, now_ms;
	size_t held_bytes;
	struct open_request requests[VRMS_GATHER_REQUESTS_MAX];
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

static void forget(struct vrms_gather *gather, struct open_request *open_request)
{
	for (size_t i = 0; i < open_request->slot_count; i++) {
		release(gather, &open_request->slots[i]);
	}
	free(open_request->slots);
	*open_request = (struct open_request){0};
}

void vrms_gather_free(struct vrms_gather *gather)
{
	if (gather == NULL) {
		return;
	}
	for (size_t i = 0; i < VRMS_GATHER_REQUESTS_MAX; i++) {
		forget(gather, &gather->requests[i]);
	}
	free(gather->group);
	free(gather);
}

static bool waits(const struct slot *slot)
{
	return slot->body == NULL && slot->why_not == NULL && !slot->is_handed_out;
}

/* Returns NULL if exactly one process of the node is in the group.  Otherwise it returns the reason
 * why the node's messages do not count, which is `absent` if it has no process there. */
static const char *why_ignored(const struct vrms_gather *gather, uint32_t node, const char *absent)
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
	for (struct open_request *open_request = gather->requests;
	     open_request < gather->requests + VRMS_GATHER_REQUESTS_MAX; open_request++) {
		for (size_t i = 0; i < open_request->slot_count; i++) {
			struct slot *slot = &open_request->slots[i];

			if (waits(slot)) {
				slot->why_not = why_ignored(gather, slot->node,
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

	/* If this fails too, the request times out at its sender. */
	(void)send_message(gather, head, refusal, NULL);
}

static struct open_request *find_request(struct vrms_gather *gather, int64_t id)
{
	for (size_t i = 0; i < VRMS_GATHER_REQUESTS_MAX; i++) {
		if (gather->requests[i].slots != NULL && gather->requests[i].id == id) {
			return &gather->requests[i];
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

static void take_request(struct vrms_gather *gather, struct vrms_gather_ticket ticket,
			 const json_t *head, const json_t *body)
{
	const struct vrms_gather_request request = {
	    .name = json_string_value(json_object_get(head, "ask")),
	    .arguments = body,
	    .is_from_root = json_is_true(json_object_get(head, "root")),
	    .timeout_ms = json_integer_value(json_object_get(head, "timeout_ms")),
	};

	if (request.name == NULL || !json_is_object(body) || request.timeout_ms <= 0 ||
	    request.timeout_ms > VRMS_GATHER_TIMEOUT_MS_MAX) {
		vrms_gather_reply(gather, ticket, NULL, "the question cannot be read");
		return;
	}
	gather->port.asked(gather->port.context, &request, ticket);
}

void vrms_gather_take_message(struct vrms_gather *gather, uint32_t sender, const char *bytes,
			      size_t size)
{
	const char *end = memchr(bytes, '\n', size < HEAD_BYTES_MAX ? size : HEAD_BYTES_MAX);
	json_int_t id, to;

	if (end == NULL || size > HEAD_BYTES_MAX + BODY_BYTES_MAX ||
	    why_ignored(gather, sender, "") != NULL) {
		return;
	}
	size_t head_bytes = (size_t)(end - bytes);
	json_auto_t *head = json_loadb(bytes, head_bytes, JSON_REJECT_DUPLICATES, NULL);
	bool is_request = json_object_get(head, "ask") != NULL;

	if (json_unpack(head, "{s:I, s:I}", "id", &id, "to", &to) < 0 ||
	    (to != gather->self && !(is_request && to == 0))) {
		return;
	}
	json_auto_t *body = json_loadb(end, size - head_bytes, JSON_REJECT_DUPLICATES, NULL);

	if (is_request) {
		take_request(gather, (struct vrms_gather_ticket){sender, id}, head, body);
		return;
	}
	struct open_request *open_request = find_request(gather, id);

	for (size_t i = 0; open_request != NULL && i < open_request->slot_count; i++) {
		if (open_request->slots[i].node == sender && waits(&open_request->slots[i])) {
			fill(gather, &open_request->slots[i], body);
		}
	}
}

static struct open_request *find_free(struct vrms_gather *gather, bool is_root)
{
	for (size_t i = is_root ? 0 : VRMS_GATHER_REQUESTS_MAX / 2; i < VRMS_GATHER_REQUESTS_MAX;
	     i++) {
		if (gather->requests[i].slots == NULL) {
			return &gather->requests[i];
		}
	}
	return NULL;
}

int vrms_gather_begin(struct vrms_gather *gather, const struct vrms_gather_request *request,
		      int64_t uid, const struct vrms_gather_host *hosts, size_t host_count,
		      int64_t *ret_id, struct vrms_error *error)
{
	const char *why = why_ignored(gather, gather->self, "its vrmsd has not joined the others");
	struct open_request *open_request = find_free(gather, request->is_from_root);

	assert(host_count > 0);
	if (why != NULL || open_request == NULL) {
		return vrms_error_set(error, -EBUSY, "this host: %s",
				      why != NULL ? why : VRMS_GATHER_BUSY " are open");
	}
	struct slot *slots = calloc(host_count, sizeof(*slots));

	if (slots == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	*open_request = (struct open_request){.id = gather->next_id++,
					      .uid = uid,
					      .until_ms = gather->now_ms + request->timeout_ms,
					      .collected_ms = gather->now_ms,
					      .slots = slots,
					      .slot_count = host_count};
	for (size_t i = 0; i < host_count; i++) {
		slots[i].node = hosts[i].node;
		snprintf(slots[i].name, sizeof(slots[i].name), "%s", hosts[i].name);
		vrms_utf8_mend(slots[i].name);
		slots[i].why_not =
		    why_ignored(gather, hosts[i].node, "no vrmsd runs there, or an older one");
	}
	json_auto_t *head =
	    json_pack("{s:s, s:I, s:I, s:b, s:I}", "ask", request->name, "id",
		      (json_int_t)open_request->id, "to",
		      (json_int_t)(host_count == 1 ? hosts[0].node : 0), "root",
		      request->is_from_root, "timeout_ms", (json_int_t)request->timeout_ms);
	/* If the only host already counts as failed, the request is not sent.  The host could
	 * otherwise act on a request that the client believes to have failed. */

	if (host_count > 1 || waits(slots)) {
		int rc = send_message(gather, head, request->arguments, error);

		if (rc < 0) {
			forget(gather, open_request);
			return rc;
		}
	}
	*ret_id = open_request->id;
	return 0;
}

json_t *vrms_gather_collect(struct vrms_gather *gather, int64_t id, int64_t uid)
{
	struct open_request *open_request = find_request(gather, id);
	size_t room = BODY_BYTES_MAX;
	bool is_done = true;

	if (open_request == NULL || open_request->uid != uid) {
		return NULL;
	}
	json_t *hosts = json_object();

	open_request->collected_ms = gather->now_ms;
	for (struct slot *slot = open_request->slots;
	     slot < open_request->slots + open_request->slot_count; slot++) {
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
		forget(gather, open_request);
	}
	return json_pack("{s:o, s:b}", "hosts", hosts, "done", is_done);
}

void vrms_gather_tick(struct vrms_gather *gather, int64_t now_ms)
{
	gather->now_ms = now_ms;
	for (struct open_request *open_request = gather->requests;
	     open_request < gather->requests + VRMS_GATHER_REQUESTS_MAX; open_request++) {
		if (now_ms - open_request->collected_ms > VRMS_GATHER_LEASE_MS) {
			forget(gather, open_request);
		}
		for (size_t i = 0; i < open_request->slot_count && now_ms >= open_request->until_ms;
		     i++) {
			if (waits(&open_request->slots[i])) {
				open_request->slots[i].why_not = VRMS_GATHER_LATE;
			}
		}
	}
}
