/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/gather_relay.h"

#include <unistd.h>

#include "cluster/reply.h"
#include "common/alloc.h"
#include "common/field.h"
#include "common/file.h"
#include "common/remote_hosts.h"
#include "common/thread.h"
#include "common/utf8.h"
#include "quorum/api/relay.h"

enum {
	/* An offline host may have a vrmsd, but is usually switched off and must delay nobody. */
	OFFLINE_CONNECT_MS = 300,
	/* The other vrmsd keeps the time limit, and its report needs this long to come back. */
	RETURN_MS = 1000,
	STACK_BYTES = 1 << 20,
};

/* One connection, for which a thread waits. */
struct call {
	const json_t *hosts;
	const json_t *remote; /* the element of `hosts` that is asked; NULL: the ring is */
	json_t *request, *reply;
	bool is_unreached, has_thread;
	pthread_t thread;
	struct vrms_error error;
};

struct vrms_gather_calls {
	size_t count;
	struct call calls[];
};

static void *make_call(void *context)
{
	struct call *call = context;
	int64_t timeout_ms = vrms_field_int(call->request, "timeout_ms") + RETURN_MS;

	if (call->remote == NULL) {
		(void)!vrms_relay_ask_ring(call->hosts, call->request, timeout_ms, &call->reply,
					   &call->error);
		return NULL;
	}
	bool is_expected =
	    vrms_field_true(call->remote, "online") || vrms_field_has(call->request, "host");
	int fd VRMS_CLEANUP(vrms_closep) =
	    vrms_relay_connect(vrms_field_text(call->remote, "address"),
			       is_expected ? VRMS_RELAY_CONNECT_MS : OFFLINE_CONNECT_MS,
			       &call->error);

	call->is_unreached = fd < 0;
	if (fd >= 0) {
		(void)!vrms_relay_ask(fd, &vrms_relay_keys, geteuid() == 0, call->request,
				      timeout_ms, &call->reply, &call->error);
	}
	return NULL;
}

static void begin_call(struct call *call, const json_t *hosts, const json_t *remote,
		       const json_t *request)
{
	const struct vrms_thread_job job = {make_call, call, STACK_BYTES};

	*call = (struct call){.hosts = hosts, .remote = remote};
	call->request = VRMS_ALLOCATED(json_copy((json_t *)request));
	vrms_field_set_text(call->request, "to", vrms_field_text(remote, "name"));
	call->has_thread = vrms_thread_start(&job, NULL, &call->thread, &call->error) == 0;
}

static void take_reply(const struct call *call, json_t *answers)
{
	const char *named = json_string_value(json_object_get(call->request, "host"));
	const char *why = call->reply == NULL ? call->error.text : "the answer cannot be read";
	const json_t *bodies = json_object_get(call->reply, "hosts");

	if (named != NULL || call->remote != NULL) {
		if (named != NULL || !call->is_unreached ||
		    vrms_field_true(call->remote, "online")) {
			vrms_reply_add_body(answers, named ?: vrms_field_text(call->remote, "name"),
					    json_object_iter_value(
						json_object_iter((json_t *)bodies)),
					    why);
		}
		return;
	}
	VRMS_EACH_MEMBER (name, body, bodies) {
		if (!vrms_field_true(vrms_remote_find(call->hosts, name), "remote")) {
			vrms_reply_add_body(answers, name, body, why);
		}
	}
	VRMS_EACH (host, call->hosts) {
		if (call->reply == NULL && !vrms_field_true(host, "remote")) {
			vrms_reply_add_body(answers, vrms_field_text(host, "name"), NULL, why);
		}
	}
}

struct vrms_gather_calls *vrms_gather_calls_begin(const json_t *hosts, const json_t *request,
						  bool asks_remotes)
{
	const char *own_name = vrms_remote_own_name();
	const char *name = json_string_value(json_object_get(request, "host"));
	const json_t *own = own_name == NULL ? NULL : vrms_remote_find(hosts, own_name);
	const json_t *named = name == NULL ? NULL : vrms_remote_find(hosts, name);
	struct vrms_gather_calls *all = VRMS_ALLOCATED(
	    calloc(1, sizeof(*all) + (json_array_size(hosts) + 1) * sizeof(all->calls[0])));

	if (own_name != NULL && !vrms_field_true(named, "remote")) {
		begin_call(&all->calls[all->count++], hosts, NULL, request);
	}
	VRMS_EACH (host, hosts) {
		if (asks_remotes && vrms_field_true(host, "remote") && host != own &&
		    (name == NULL || host == named)) {
			begin_call(&all->calls[all->count++], hosts, host, request);
		}
	}
	return all;
}

void vrms_gather_calls_end(struct vrms_gather_calls *calls, json_t *answers)
{
	for (size_t i = 0; calls != NULL && i < calls->count; i++) {
		struct call *call = &calls->calls[i];

		if (call->has_thread) {
			pthread_join(call->thread, NULL);
		}
		vrms_utf8_mend(call->error.text);
		take_reply(call, answers);
		json_decref(call->request);
		json_decref(call->reply);
	}
	free(calls);
}
