/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/vm_users.h"

#include "common/array.h"
#include "common/field.h"

void vrms_conflicts_done(struct vrms_conflicts *conflicts)
{
	free(conflicts->rows);
	json_decref(conflicts->owned);
}

struct vrms_item vrms_users_read_item(const json_t *row)
{
	return (struct vrms_item){(enum vrms_item_kind)vrms_field_int(row, "kind"),
				  (enum vrms_item_use)vrms_field_int(row, "use"),
				  vrms_field_text(row, "what"), vrms_field_text(row, "name"),
				  vrms_field_text(row, "target")};
}

/* Takes over the request.  The replies live as long as `found`, but the caller frees their rows. */
static struct vrms_replies ask(const struct vrms_users_question *question, const char *host,
			       json_t *request, struct vrms_conflicts *found)
{
	struct vrms_replies replies;

	json_array_append_new(found->owned, request);
	if (question->timeout_ms > 0) {
		vrms_field_set_int(request, "timeout_ms", question->timeout_ms);
	}
	vrms_gather_vm(&question->hosts, host, request, &replies);
	json_array_append_new(found->owned, VRMS_TAKE(replies.owned));
	return replies;
}

static const json_t *ask_one(const struct vrms_users_question *question, const char *host,
			     json_t *request, struct vrms_conflicts *found)
{
	if (question->hosts.are_others && strcmp(host, question->hosts.here) == 0) {
		json_t *answer = json_object();

		vrms_users_answer(question->here, request, answer);
		json_array_append_new(found->owned, answer);
		json_decref(request);
		return answer;
	}
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) =
	    ask(question, host, request, found);
	const struct vrms_reply *reply = vrms_replies_find(&replies, host);

	return reply->failure == NULL ? reply->answer : NULL;
}

static json_t *new_request(json_t *subjects, json_t *others)
{
	return json_pack("{ss sO* sO*}", "verb", "users", "subjects", subjects, "others", others);
}

/* A host with an older VRMS does not know the request.  It lists the paths of its domains' disks,
 * and this host compares those.  The list does not tell a disk from a CD-ROM or a shareable disk,
 * so all count as read.  What a resource writes is known from its definition. */
static const json_t *ask_for_old_host(const struct vrms_users_question *question, const char *host,
				      struct vrms_conflicts *found)
{
	const json_t *listed = ask_one(question, host, json_pack("{ss}", "verb", "domains"), found);
	json_auto_t *others = json_array();

	if (listed == NULL) {
		return NULL;
	}
	VRMS_EACH (row, json_object_get(listed, "domains")) {
		json_array_append_new(others,
				      json_pack("{ss sO* sb sb}", "name",
						vrms_field_text(row, "name"), "disks",
						json_object_get(row, "disks"), "read_only", true,
						"active", !vrms_field_is(row, "state", "stopped")));
	}
	return ask_one(question, question->hosts.here, new_request(question->subjects, others),
		       found);
}

static void add_answer(const char *host, const json_t *answer, bool needs_libvirt,
		       struct vrms_conflicts *found)
{
	VRMS_EACH (row, json_object_get(answer, "conflicts")) {
		*VRMS_APPEND(found->rows, found->count) =
		    (struct vrms_conflict){vrms_field_text(row, "subject"),
					   vrms_field_text(row, "user"),
					   host,
					   vrms_field_true(row, "active"),
					   vrms_users_read_item(json_object_get(row, "ours")),
					   vrms_users_read_item(json_object_get(row, "theirs"))};
	}
	found->unknown = json_string_value(json_object_get(answer, "unknown")) ?: found->unknown;
	if (needs_libvirt && !vrms_field_true(answer, "listed")) {
		found->silent = host;
	}
}

struct vrms_conflicts vrms_users_find(const struct vrms_users_question *question)
{
	const struct vrms_vm_hosts *hosts = &question->hosts;
	struct vrms_conflicts found = {.owned = json_array()};
	json_t *request = new_request(question->subjects, question->resources);

	if (hosts->are_others) {
		/* A backup server outside the cluster needs no libvirt. */
		bool needs_libvirt =
		    question->here.context != NULL ||
		    (hosts->cib != NULL && !vrms_host_only_votes(hosts->cib, hosts->here));

		add_answer(hosts->here,
			   ask_one(question, hosts->here, json_incref(request), &found),
			   needs_libvirt, &found);
	}
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) =
	    ask(question, NULL, request, &found);

	found.alone = replies.alone;
	VRMS_EACH_REPLY (reply, &replies) {
		const json_t *answer = reply->is_too_old
					   ? ask_for_old_host(question, reply->host, &found)
					   : reply->answer;
		/* A host that only votes needs no libvirt, but one that hangs may have domains. */
		bool needs_libvirt =
		    reply->failure != NULL || !vrms_host_only_votes(hosts->cib, reply->host);

		add_answer(reply->host, answer, needs_libvirt && !reply->is_offline, &found);
	}
	return found;
}
