/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/daemon/daemon_gather.h"

#include <errno.h>
#include <string.h>

#include "common/field.h"
#include "common/utf8.h"
#include "quorum/api/questions.h"
#include "quorum/daemon/gather_group.h"
#include "quorum/daemon/job.h"

enum {
	CHILDREN_MAX = 16,
	CHILDREN_OF_OTHERS_MAX = 4,
	WAITING_MAX = 64,
	REMOTE_NODE = 1, /* the id of a remote host in its group of one */
	OUTPUT_BYTES_MAX = VRMS_GATHER_BYTES_MAX + 64
};

/* A request that "vrms answer" has to answer. */
struct question {
	const char *name;
	char *input;
	int64_t limit_ms; /* the client's, who has given up when it is over */
	struct vrms_gather_ticket ticket;
};

/* A run of "vrms answer". */
struct child {
	struct vrms_child_job job;
	struct vrms_daemon_gather *gather;
	struct vrms_gather_ticket ticket;
};

struct vrms_daemon_gather {
	struct vrms_gather *core;
	struct vrms_gather_group group;
	/* The first child answers only the ordered requests, which wait for it in `waiting`. */
	struct child children[1 + CHILDREN_MAX];
	struct question waiting[WAITING_MAX];
	size_t waiting_count;
	struct vrms_prefork prefork;
};

/* ---- the requests that a host accepts */

struct row {
	const char *name;
	enum vrms_question_access access;
};

#define ROW(name, access, handler) {name, access},
static const struct row rows[] = {{"pulse", VRMS_ACCESS_CLIENTS}, VRMS_QUESTIONS(ROW)};

static json_t *answer_pulse(const struct vrms_daemon *daemon)
{
	return json_pack("{s:b, s:I, s:I, s:I}", "trial", daemon->settings->trial, "boot",
			 (json_int_t)daemon->boot, "wall_ms", (json_int_t)vrms_wall_ms(),
			 "token_floor_ms", (json_int_t)daemon->settings->token_floor_ms);
}

/* Returns 0, -ENOENT, or -EPERM if only root may send the request. */
static int find_row(const char *name, bool is_root, const struct row **ret_row,
		    struct vrms_error *error)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		if (strcmp(rows[i].name, name) != 0 || rows[i].access == VRMS_ACCESS_SSH) {
			continue;
		}
		if (rows[i].access != VRMS_ACCESS_CLIENTS && !is_root) {
			return vrms_error_set(error, -EPERM, "only root may ask \"%s\"", name);
		}
		*ret_row = &rows[i];
		return 0;
	}
	return vrms_error_set(error, -ENOENT, "vrmsd knows no question \"%s\"", name);
}

/* ---- answering them */

static int send_to_group(void *context, const char *message, struct vrms_error *error)
{
	struct vrms_daemon *daemon = context;

	if (vrms_daemon_is_remote(daemon)) {
		vrms_gather_take_message(daemon->gather->core, REMOTE_NODE, message,
					 strlen(message));
		return 0;
	}
	return vrms_gather_group_send(&daemon->gather->group, message, error);
}

static void start_waiting(struct vrms_daemon_gather *gather);

static void on_answered(struct vrms_child_job *job, int status, char *output)
{
	const struct child *child = job->context;
	json_auto_t *body = json_loads(output, 0, NULL);
	const char *why = json_string_value(json_object_get(body, "error"));

	(void)status;
	if (why == NULL) {
		why = strlen(output) == OUTPUT_BYTES_MAX ? "the answer is more than vrmsd carries"
		      : job->is_cancelled                ? VRMS_GATHER_LATE
					  : "\"vrms answer\" ended without an answer";
	}
	vrms_gather_reply(child->gather->core, child->ticket,
			  json_incref(json_object_get(body, "answer")), why);
	start_waiting(child->gather);
}

static int start_child(struct vrms_daemon_gather *gather, struct child *child,
		       const struct question *question, struct vrms_error *error)
{
	const struct vrms_child_job_spec spec = {"vrms answer",
						 {VRMS_BINDIR "/vrms", "answer"},
						 .input = question->input,
						 .limit_ms = question->limit_ms,
						 .prefork = &gather->prefork,
						 .streams = VRMS_CHILD_JOB_STDOUT,
						 .output_max = OUTPUT_BYTES_MAX,
						 .done = on_answered};

	child->job.loop = gather->group.loop;
	child->job.context = child;
	child->gather = gather;
	child->ticket = question->ticket;
	return vrms_child_job_start(&child->job, &spec, question->name, vrms_now_ms(), error);
}

static void start_waiting(struct vrms_daemon_gather *gather)
{
	while (gather->waiting_count > 0 && gather->children[0].job.pid == 0) {
		const struct question first = gather->waiting[0];
		struct vrms_error error;

		memmove(gather->waiting, gather->waiting + 1,
			--gather->waiting_count * sizeof(first));
		if (start_child(gather, &gather->children[0], &first, &error) < 0) {
			vrms_gather_reply(gather->core, first.ticket, NULL, error.text);
		}
		free(first.input);
	}
}

static int hand_to_child(struct vrms_daemon_gather *gather, const struct row *row,
			 const struct vrms_gather_request *request,
			 struct vrms_gather_ticket ticket, struct vrms_error *error)
{
	char *input VRMS_CLEANUP(vrms_freep) = json_dumps(request->arguments, JSON_COMPACT);
	struct question question = {row->name, input, request->timeout_ms, ticket};
	bool is_ordered = row->access == VRMS_ACCESS_ORDERED;
	size_t first = 1 + (request->is_from_root ? 0 : CHILDREN_MAX - CHILDREN_OF_OTHERS_MAX);

	if (is_ordered && gather->waiting_count < WAITING_MAX) {
		question.input = VRMS_TAKE(input);
		gather->waiting[gather->waiting_count++] = question;
		start_waiting(gather);
		return 0;
	}
	for (size_t i = first; !is_ordered && i < VRMS_COUNT_OF(gather->children); i++) {
		if (gather->children[i].job.pid == 0) {
			return start_child(gather, &gather->children[i], &question, error);
		}
	}
	return vrms_error_set(error, -EBUSY, "the host's vrmsd is busy with " VRMS_GATHER_BUSY);
}

static void on_asked(void *context, const struct vrms_gather_request *request,
		     struct vrms_gather_ticket ticket)
{
	struct vrms_daemon *daemon = context;
	const struct row *row = NULL;
	struct vrms_error error = {"out of memory"};
	json_t *answer = NULL;
	int rc = find_row(request->name, request->is_from_root, &row, &error);

	if (rc == 0 && strcmp(row->name, "pulse") == 0) {
		answer = answer_pulse(daemon);
	} else if (rc == 0 && hand_to_child(daemon->gather, row, request, ticket, &error) == 0) {
		return;
	}
	vrms_gather_reply(daemon->gather->core, ticket, answer, error.text);
}

/* ---- the group */

static void on_group(void *core, uint32_t self, const uint32_t *nodes, size_t count)
{
	vrms_gather_take_group(core, self, nodes, count);
}

static void on_message(void *core, uint32_t sender, const char *bytes, size_t size)
{
	vrms_gather_take_message(core, sender, bytes, size);
}

static struct vrms_daemon_gather *make(struct vrms_daemon *daemon)
{
	const struct vrms_gather_port port = {daemon, send_to_group, on_asked};
	struct vrms_daemon_gather *gather VRMS_CLEANUP(vrms_freep) = calloc(1, sizeof(*gather));

	if (gather == NULL) {
		return NULL;
	}
	gather->core = vrms_gather_new(&port, (int64_t)(daemon->boot >> 2) + vrms_now_ms() * 1000);
	gather->group = (struct vrms_gather_group){daemon->loop, "vrmsd-gather", gather->core,
						   on_group, on_message};
	if (gather->core != NULL && vrms_daemon_is_remote(daemon)) {
		vrms_gather_take_group(gather->core, REMOTE_NODE, &(uint32_t){REMOTE_NODE}, 1);
	}
	return gather->core != NULL ? VRMS_TAKE(gather) : NULL;
}

void vrms_daemon_gather_tick(struct vrms_daemon *daemon)
{
	int64_t now_ms = vrms_now_ms();

	if (daemon->gather == NULL && (daemon->gather = make(daemon)) == NULL) {
		return;
	}
	if (daemon->cluster != NULL) {
		vrms_gather_group_tick(&daemon->gather->group);
	}
	vrms_gather_tick(daemon->gather->core, now_ms);
	for (size_t i = 0; i < VRMS_COUNT_OF(daemon->gather->children); i++) {
		vrms_child_job_tick(&daemon->gather->children[i].job, now_ms);
	}
}

void vrms_daemon_gather_stop(struct vrms_daemon *daemon)
{
	if (daemon->gather == NULL) {
		return;
	}
	while (daemon->gather->waiting_count > 0) {
		free(daemon->gather->waiting[--daemon->gather->waiting_count].input);
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(daemon->gather->children); i++) {
		vrms_child_job_stop(&daemon->gather->children[i].job, 0);
	}
	vrms_prefork_stop(&daemon->gather->prefork);
	vrms_gather_group_close(&daemon->gather->group);
	vrms_gather_free(daemon->gather->core);
	free(VRMS_TAKE(daemon->gather));
}

/* ---- sending the requests of this host's clients */

static int ask_members(struct vrms_daemon *daemon, const struct vrms_gather_request *request,
		       int64_t uid, const char *host, int64_t *ret_id, struct vrms_error *error)
{
	char names[VRMS_MEMBERS_MAX][VRMS_COROSYNC_NAME_BYTES];
	struct vrms_gather_host hosts[VRMS_MEMBERS_MAX];
	size_t count = 0;

	if (vrms_daemon_is_remote(daemon) &&
	    strcasecmp(host ?: daemon->node_name, daemon->node_name) == 0) {
		hosts[count++] = (struct vrms_gather_host){REMOTE_NODE, host ?: daemon->node_name};
	}
	for (unsigned i = 0; i < daemon->ring_count; i++) {
		vrms_corosync_node_name(daemon->cluster, daemon->ring_nodes[i], names[i]);
		if (host == NULL || (count == 0 && strcasecmp(host, names[i]) == 0)) {
			hosts[count++] = (struct vrms_gather_host){daemon->ring_nodes[i],
								   host != NULL ? host : names[i]};
		}
	}
	if (count == 0) {
		return vrms_error_set(error, -ENOENT, "%s is no member of the ring",
				      host != NULL ? host : "this host");
	}
	vrms_gather_tick(daemon->gather->core, vrms_now_ms());
	return vrms_gather_begin(daemon->gather->core, request, uid, hosts, count, ret_id, error);
}

static json_t *refusal(struct vrms_error *error)
{
	vrms_utf8_mend(error->text);
	return json_pack("{s:b, s:s}", "ok", 0, "error", error->text);
}

json_t *vrms_daemon_gather_begin(struct vrms_daemon *daemon, const json_t *command)
{
	struct vrms_error error = {"gather: needs \"question\", an object \"arguments\", and "
				   "\"timeout_ms\" of a day at most"};
	const struct row *row;
	const char *name, *host = NULL;
	json_t *arguments;
	json_int_t uid, timeout_ms;
	int64_t id = 0;
	/* The relay runs as root, and says so when the user on the other host is not. */
	bool is_root =
	    vrms_field_int(command, "uid") == 0 && !json_is_false(json_object_get(command, "root"));

	if (json_unpack((json_t *)command, "{s:s, s:o, s?s, s:I, s:I}", "question", &name,
			"arguments", &arguments, "host", &host, "timeout_ms", &timeout_ms, "uid",
			&uid) < 0 ||
	    !json_is_object(arguments) || timeout_ms <= 0 ||
	    timeout_ms > VRMS_GATHER_TIMEOUT_MS_MAX || find_row(name, is_root, &row, &error) < 0) {
		return refusal(&error);
	}
	if (daemon->gather == NULL ||
	    (!vrms_daemon_is_remote(daemon) &&
	     (daemon->cluster == NULL || !daemon->gather->group.has_joined))) {
		return json_pack("{s:b, s:s}", "ok", 1, "alone", "vrmsd is in no ring");
	}
	const struct vrms_gather_request request = {name, arguments, is_root, timeout_ms};

	if (ask_members(daemon, &request, uid, host, &id, &error) < 0) {
		return refusal(&error);
	}
	return json_pack("{s:b, s:I}", "ok", 1, "id", (json_int_t)id);
}

json_t *vrms_daemon_gather_collect(struct vrms_daemon *daemon, const json_t *command)
{
	json_int_t id, uid;
	json_t *reply = NULL;

	if (daemon->gather != NULL &&
	    json_unpack((json_t *)command, "{s:I, s:I}", "id", &id, "uid", &uid) == 0) {
		reply = vrms_gather_collect(daemon->gather->core, id, uid);
	}
	if (reply == NULL) {
		return refusal(&(struct vrms_error){"vrmsd has forgotten the question"});
	}
	json_object_set_new(reply, "ok", json_true());
	return reply;
}
