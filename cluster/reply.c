/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/reply.h"

#include <errno.h>
#include <sys/param.h>

#include "common/alloc.h"
#include "common/array.h"
#include "common/field.h"
#include "common/printable.h"
#include "common/utf8.h"
#include "quorum/api/gather.h"

void vrms_replies_done(struct vrms_replies *replies)
{
	free(replies->rows);
	json_decref(replies->owned);
	*replies = (struct vrms_replies){0};
}

const struct vrms_reply *vrms_replies_find(const struct vrms_replies *replies, const char *host)
{
	static const struct vrms_reply none = {.failure = "it does not answer", .rc = -EREMOTEIO};

	VRMS_EACH_REPLY (reply, replies) {
		if (host == NULL ? reply->is_self : strcasecmp(reply->host, host) == 0) {
			return reply;
		}
	}
	return &none;
}

int vrms_reply_check(const struct vrms_reply *reply, struct vrms_error *error)
{
	if (reply->rc < 0) {
		return vrms_error_set(error, reply->rc, "%s: %s", reply->host ?: "the host",
				      reply->failure);
	}
	return 0;
}

json_t *vrms_reply_make(const char *question, vrms_gather_answer_fn *handler,
			const json_t *arguments)
{
	struct vrms_error error = {VRMS_GATHER_UNKNOWN_QUESTION};
	json_auto_t *answer = NULL;
	int rc = handler != NULL ? handler(arguments, &answer, &error) : -ENOSYS;

	vrms_utf8_mend(error.text);
	if (answer != NULL && strcmp(question, "volume") == 0) {
		vrms_field_set_int(answer, "errno", rc < 0 ? -rc : 0);
		vrms_field_set_text(answer, "text", rc < 0 ? error.text : "");
	} else if (rc < 0 && answer != NULL && strcmp(question, "vm") == 0) {
		vrms_field_set_text(answer, "failure", error.text);
	} else if (rc < 0 && answer != NULL && strcmp(question, "reboot") == 0) {
		vrms_field_set_text(answer, "refused", vrms_printable(error.text).text);
	} else if (rc < 0) {
		return json_pack("{s:s}", "error", error.text);
	}
	return json_pack("{s:O}", "answer", answer);
}

void vrms_reply_add_body(json_t *bodies, const char *host, const json_t *body, const char *why)
{
	json_t *answer = json_object_get(body, "answer");
	const char *error = json_string_value(json_object_get(body, "error"));

	json_object_set_new(bodies, host,
			    json_is_object(answer) ? json_pack("{s:O}", "answer", answer)
						   : json_pack("{s:s}", "error", error ?: why));
}

static json_t *own(struct vrms_replies *replies, json_t *value)
{
	replies->owned = replies->owned ?: json_array();
	if (json_array_append_new(replies->owned, value) < 0) {
		vrms_out_of_memory();
	}
	return value;
}

const char *vrms_replies_text(struct vrms_replies *replies, const char *text)
{
	char *copy VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(text);

	vrms_utf8_mend(copy);
	return json_string_value(own(replies, json_string_nocheck(copy)));
}

static struct vrms_reply *set(struct vrms_replies *replies, const char *host,
			      struct vrms_reply reply)
{
	const struct vrms_reply *old = vrms_replies_find(replies, host);
	struct vrms_reply *row = old->host != NULL ? &replies->rows[old - replies->rows]
						   : VRMS_APPEND(replies->rows, replies->count);

	*row = reply;
	row->host = vrms_replies_text(replies, host);
	/* Released hosts send the reason only as a text. */
	row->is_late = strstr(reply.failure ?: "", VRMS_GATHER_LATE) != NULL;
	row->is_busy = strstr(reply.failure ?: "", VRMS_GATHER_BUSY) != NULL;
	return row;
}

struct vrms_reply *vrms_replies_fail(struct vrms_replies *replies, const char *host, int rc,
				     const char *why)
{
	return set(replies, host,
		   (struct vrms_reply){.failure = vrms_replies_text(replies, why), .rc = rc});
}

/* The form depends on the question, because the keys of other answers may be names of volumes. */
struct vrms_reply *vrms_replies_unpack(struct vrms_replies *replies, const char *host,
				       const char *question, json_t *body)
{
	json_t *answer = json_object_get(own(replies, json_incref(body) ?: json_null()), "answer");
	struct vrms_reply reply = {.answer = answer, .rc = -EREMOTEIO};

	if (!json_is_object(answer)) {
		reply.answer = NULL;
		reply.failure = json_string_value(json_object_get(body, "error"))
				    ?: "the answer cannot be read";
		reply.is_too_old =
		    strstr(reply.failure, "vrmsd knows no question") == reply.failure ||
		    strcmp(reply.failure, VRMS_GATHER_UNKNOWN_QUESTION) == 0;
	} else if (strcmp(question, "vm") == 0 && json_object_get(answer, "failure") != NULL) {
		reply.failure = vrms_field_text(answer, "failure");
		reply.is_too_old = strstr(reply.failure, "know the request") != NULL;
	} else if (strcmp(question, "reboot") == 0 && vrms_field_has(answer, "refused")) {
		reply.failure = vrms_field_text(answer, "refused");
	} else if (strcmp(question, "volume") == 0 && vrms_field_int(answer, "errno") > 0) {
		reply.failure = vrms_field_text(answer, "text");
		reply.rc = -(int)MIN(vrms_field_int(answer, "errno"), EHWPOISON);
	} else {
		reply.rc = 0;
	}
	reply.is_self = vrms_field_true(body, "self");
	return set(replies, host, reply);
}
