/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/turn.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/param.h>
#include <unistd.h>

#include "cluster/gather.h"
#include "common/alloc.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/format.h"
#include "common/printable.h"
#include "common/remote_hosts.h"
#include "quorum/api/ipc.h"

/* A claim is the file PID.TURN.  Its locks are those of a process, so no child inherits them. */
#define FOLDER    VRMS_IPC_FOLDER "/turns"
#define INHERITED "VRMS_IN_TURN"

enum { PUBLISHED_BYTE, RAISED_BYTE };
enum {
	ANSWER_MS = 10000,
	PATIENCE_MS = 120000,
	URGENT_PATIENCE_MS = 30000,
	POLL_MS = 100,
	RING_POLL_MS = 400,
	SLOW_POLL_MS = 1500,
	COMMAND_BYTES = 120
};

static struct {
	json_t *claim;
	int fd; /* It is negative for a user who may not write a claim. */
} own[VRMS_TURN_COUNT];

static json_t *heard_hosts;

/* ---- this host's claims */

static struct vrms_format path_of(enum vrms_turn turn)
{
	return vrms_format(FOLDER "/%d.%d", (int)getpid(), turn);
}

static void set_lock(int fd, int byte, bool is_locked)
{
	(void)fcntl(fd, F_SETLK,
		    &(struct flock){is_locked ? F_WRLCK : F_UNLCK, SEEK_SET, byte, .l_len = 1});
}

static bool has_lock(int fd, int byte)
{
	struct flock lock = {F_RDLCK, SEEK_SET, byte, .l_len = 1};

	return fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

void vrms_turn_end(enum vrms_turn turn)
{
	if (own[turn].claim != NULL) {
		if (turn == VRMS_TURN_VMS) {
			unsetenv(INHERITED);
		}
		unlink(path_of(turn).text);
		vrms_closep(&own[turn].fd);
		json_decref(VRMS_TAKE(own[turn].claim));
	}
}

__attribute__((destructor)) static void end_all(void)
{
	for (int turn = 0; turn < VRMS_TURN_COUNT; turn++) {
		vrms_turn_end((enum vrms_turn)turn);
	}
	json_decref(VRMS_TAKE(heard_hosts));
}

/* The options are left out, because one may have a password. */
static json_t *describe_command(void)
{
	char *words VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_format text = vrms_format("vrms");
	size_t size = 0;

	(void)!vrms_file_read("/proc/self/cmdline", 1 << 20, &words, &size, NULL);
	for (size_t at = size == 0 ? 0 : strlen(words) + 1; at < size && words[at] != '-';
	     at += strlen(words + at) + 1) {
		vrms_format_append(&text, " %s", words + at);
	}
	return vrms_json_message("%.*s", COMMAND_BYTES, text.text);
}

static void publish(const struct vrms_turn_wish *wish)
{
	json_t *claim = json_pack("{si so* sb sI si so}", "turn", wish->turn, "names",
				  json_deep_copy(wish->names), "narrow", wish->is_narrow,
				  "since_ms", (json_int_t)(wish->is_urgent ? 0 : vrms_wall_ms()),
				  "pid", (int)getpid(), "command", describe_command());

	(void)!vrms_file_mkdir_all(FOLDER, 0755, NULL);
	int fd = open(path_of(wish->turn).text, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

	own[wish->turn].claim = VRMS_ALLOCATED(claim);
	own[wish->turn].fd = fd;
	if (wish->turn == VRMS_TURN_VMS) {
		setenv(INHERITED, "1", 1);
	}
	(void)json_dumpfd(claim, fd, JSON_COMPACT);
	set_lock(fd, RAISED_BYTE, true);
	set_lock(fd, PUBLISHED_BYTE, true);
}

/* A process would lose its locks if it opened and closed one of its own files (fcntl(2)). */
int vrms_turn_answer(const json_t *arguments, json_t **ret_answer, struct vrms_error *error)
{
	glob_t found VRMS_CLEANUP(globfree) = vrms_glob(0, FOLDER "/*");

	(void)arguments;
	(void)error;
	*ret_answer = json_pack("{s[]}", "claims");
	for (size_t i = 0; i < found.gl_pathc; i++) {
		const char *path = found.gl_pathv[i];
		pid_t pid = (pid_t)strtol(basename(path), NULL, 10);
		int fd VRMS_CLEANUP(vrms_closep) =
		    pid == getpid() ? -1 : open(path, O_RDONLY | O_CLOEXEC);
		json_t *claim = has_lock(fd, PUBLISHED_BYTE) ? json_loadfd(fd, 0, NULL) : NULL;

		if (claim != NULL) {
			vrms_field_set_bool(claim, "raised", has_lock(fd, RAISED_BYTE));
			vrms_field_push(*ret_answer, "claims", claim);
		} else if (pid > 0 && kill(pid, 0) < 0 && errno == ESRCH) {
			unlink(path);
		}
	}
	return 0;
}

bool vrms_turn_is_held(enum vrms_turn turn, const char *name)
{
	return own[turn].claim != NULL &&
	       (name == NULL || vrms_field_lists(json_object_get(own[turn].claim, "names"), name));
}

const json_t *vrms_turn_names(enum vrms_turn turn)
{
	return json_object_get(own[turn].claim, "names");
}

const char *vrms_turn_last_name(enum vrms_turn turn)
{
	const json_t *names = vrms_turn_names(turn);

	return json_string_value(json_array_get(names, json_array_size(names) - 1)) ?: "";
}

/* ---- waiting */

static bool conflicts(const json_t *one, const json_t *other)
{
	json_int_t turn = vrms_field_int(one, "turn");
	int narrow = vrms_field_true(one, "narrow") + vrms_field_true(other, "narrow");

	if (turn != vrms_field_int(other, "turn")) {
		return false;
	}
	VRMS_EACH (name, json_object_get(one, "names")) {
		if (vrms_field_lists(json_object_get(other, "names"), json_string_value(name))) {
			return true;
		}
	}
	return turn == VRMS_TURN_PLAN ? narrow == 0 : turn == VRMS_TURN_MOVES && narrow < 2;
}

/* A host may have joined or left since the turn was taken, so the CIB may know more or less. */
static bool has_no_rival_now(const struct vrms_cib *cib, const char *host)
{
	const struct vrms_question question = {"turns", NULL, ANSWER_MS, .cib = cib,
					       .answer_here = vrms_turn_answer};
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};

	vrms_gather(&question, &replies, NULL);
	const struct vrms_reply *reply = vrms_replies_find(&replies, host);

	VRMS_EACH (other, json_object_get(reply->answer, "claims")) {
		for (int turn = 0; turn < VRMS_TURN_COUNT; turn++) {
			if (own[turn].claim != NULL && vrms_field_true(other, "raised") &&
			    conflicts(own[turn].claim, other)) {
				return false;
			}
		}
	}
	/* If all members of the ring have answered, a cluster node without a reply has left it.  A
	 * remote host may merely be out of reach. */
	int node = vrms_cib_find_node(cib, host);
	bool has_left = replies.alone == NULL && !vrms_remote_is_this_host() && node >= 0 &&
			vrms_cib_node(cib, node)->kind == VRMS_CIB_NODE_MEMBER;

	VRMS_EACH_REPLY (each, &replies) {
		has_left &= each->answer != NULL && !each->is_direct;
	}
	return reply->answer != NULL || has_left;
}

bool vrms_turn_has_heard(const struct vrms_cib *cib, const char *host)
{
	VRMS_EACH (name, heard_hosts) {
		if (strcasecmp(vrms_node_name(cib, json_string_value(name)), host) == 0) {
			return true;
		}
	}
	return strcasecmp(vrms_own_name(cib), host) == 0 ||
	       (heard_hosts != NULL && has_no_rival_now(cib, host));
}

/* Clocks that differ make the order unfair, and no less safe. */
static bool is_earlier(const json_t *other, const char *host, const json_t *claim, const char *here)
{
	json_int_t lead =
	    vrms_field_amount(claim, "since_ms") - vrms_field_amount(other, "since_ms");

	lead = lead ?: strcmp(here, host);
	return (lead ?: vrms_field_int(claim, "pid") - vrms_field_amount(other, "pid")) > 0;
}

struct line {
	struct vrms_format ahead; /* a command that has its turn or comes first, or "" */
	struct vrms_format host;  /* of that command */
	json_int_t pid;
	bool is_here;
	int earlier;               /* the number of those that come first */
	struct vrms_format silent; /* a host whose missing answer is worth waiting for, or "" */
};

struct waiter {
	const struct vrms_turn_wish *wish;
	json_t *told;   /* has a key for all that the command has said it waits for */
	json_t *rivals; /* has a key for each other host on which it has seen a conflicting claim */
};

/* A vrmsd that is slow or restarts has not ended the claims of its host.  But one that hangs or is
 * missing must not delay all commands, so only those wait for it that know of a conflict. */
static struct vrms_format find_silent_host(const struct waiter *waiter,
					   const struct vrms_replies *replies)
{
	const struct vrms_reply *here = vrms_replies_find(replies, NULL);
	/* After the loss of a host, the ring may deliver nothing for longer than ANSWER_MS.  This
	 * process then answers for its host. */
	bool is_ring_silent = replies->alone == NULL && here->is_direct;
	bool is_patient = json_object_size(waiter->rivals) > 0;

	if (replies->is_busy || (is_patient && replies->alone != NULL)) {
		return vrms_format("%s", here->host ?: "this host");
	}
	VRMS_EACH_REPLY (reply, replies) {
		bool is_gone = reply->answer == NULL && vrms_field_has(waiter->rivals, reply->host);

		if (reply->is_busy || is_gone ||
		    ((is_patient || is_ring_silent) && reply->is_late)) {
			return vrms_format("%s", reply->host);
		}
	}
	return vrms_format("%s", "");
}

/* Asks all hosts, or only that of the command which was ahead in the line `last`. */
static struct line look(const struct waiter *waiter, const struct line *last)
{
	const json_t *claim = own[waiter->wish->turn].claim;
	const struct vrms_question question = {
	    "turns",
	    NULL,
	    ANSWER_MS,
	    last == NULL || last->is_here ? NULL : last->host.text,
	    .route = last != NULL && last->is_here ? VRMS_VIA_CALL : VRMS_VIA_VRMSD,
	    .answer_here = last == NULL || last->is_here ? vrms_turn_answer : NULL};
	static struct vrms_format here;
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};
	struct line line = {{""}};

	vrms_gather(&question, &replies, NULL);
	if (last == NULL) {
		here = vrms_format("%s", vrms_replies_find(&replies, NULL)->host ?: "");
		json_decref(heard_hosts);
		heard_hosts = json_array();
		line.silent = find_silent_host(waiter, &replies);
	}
	VRMS_EACH_REPLY (reply, &replies) {
		vrms_field_append(heard_hosts,
				  last == NULL && reply->answer != NULL ? reply->host : NULL);
		VRMS_EACH (other, json_object_get(reply->answer, "claims")) {
			if ((reply->is_self && vrms_field_int(other, "pid") == getpid()) ||
			    !conflicts(claim, other)) {
				continue;
			}
			bool is_first = is_earlier(other, reply->is_self ? here.text : reply->host,
						   claim, here.text);

			if (!reply->is_self) {
				vrms_field_set_bool(waiter->rivals, reply->host, true);
			}
			line.earlier += is_first;
			if (vrms_field_true(other, "raised") ||
			    (is_first && line.ahead.text[0] == '\0')) {
				line.ahead = vrms_format("\"%s\" (process %lld on %s)",
							 vrms_field_text(other, "command"),
							 vrms_field_int(other, "pid"), reply->host);
				line.host = vrms_format("%s", reply->host);
				line.pid = vrms_field_int(other, "pid");
				line.is_here = reply->is_self;
			}
		}
	}
	return line;
}

/* Returns when another command is ahead, or none. */
static int wait_in_line(struct vrms_task *task, const struct waiter *waiter,
			const struct line *line)
{
	const struct vrms_turn_wish *wish = waiter->wish;
	const struct vrms_format daemon = vrms_format("vrmsd on %s", line->silent.text);
	const char *ahead = line->ahead.text[0] != '\0' ? line->ahead.text : daemon.text;
	int rc;

	if (wish->gives_way) {
		return vrms_error_set(task->error, -EBUSY, "%s comes first", ahead);
	}
	if (!vrms_field_has(waiter->told, ahead)) {
		vrms_field_set_bool(waiter->told, ahead, true);
		fprintf(stderr, "waiting for %s\n", vrms_printable(ahead).text);
	}
	do {
		rc = vrms_task_sleep(task, line->is_here       ? POLL_MS
					   : line->earlier > 1 ? SLOW_POLL_MS
							       : RING_POLL_MS);
		if (rc < 0) {
			return vrms_error_wrap(task->error, rc, "waiting for %s", ahead);
		}
		rc = wish->go_on == NULL ? 0 : wish->go_on(wish->context, task->error);
	} while (rc == 0 && line->ahead.text[0] != '\0' && look(waiter, line).pid == line->pid);
	return rc;
}

/* A command that has the turn of some VMs may run further commands for them.  So may a backup's
 * before_command or after_command, which can run on another host. */
static bool is_in_callers_turn(enum vrms_turn turn)
{
	return turn == VRMS_TURN_VMS && (getenv(INHERITED) != NULL || getenv("VRMS_POINT") != NULL);
}

int vrms_turn_take(struct vrms_task *task, const struct vrms_turn_wish *wish)
{
	json_auto_t *told = json_object(), *rivals = json_object();
	const struct waiter waiter = {wish, told, rivals};
	int64_t patience_ms = wish->is_urgent ? URGENT_PATIENCE_MS : PATIENCE_MS;
	int64_t until_ms = vrms_now_ms() + patience_ms;
	bool is_raised = true;

	vrms_turn_end(wish->turn);
	if (task->options.dry_run || is_in_callers_turn(wish->turn)) {
		return 0;
	}
	publish(wish);
	for (;;) {
		const struct line line = look(&waiter, NULL);
		bool is_behind = line.ahead.text[0] != '\0';
		bool is_unknown = line.silent.text[0] != '\0' && vrms_now_ms() < until_ms;
		bool is_free = !is_behind && !is_unknown;

		if (is_free && is_raised) {
			return json_object_size(told) > 0;
		}
		is_raised = line.earlier == 0 && !is_unknown;
		set_lock(own[wish->turn].fd, RAISED_BYTE, is_raised);
		int rc = is_free ? 0 : wait_in_line(task, &waiter, &line);

		if (rc < 0) {
			vrms_turn_end(wish->turn);
			return rc;
		}
		if (is_behind || line.silent.text[0] == '\0') {
			until_ms = vrms_now_ms() + patience_ms;
		}
	}
}

int vrms_turn_take_one(struct vrms_task *task, enum vrms_turn turn, const char *name,
		       bool is_narrow)
{
	json_auto_t *names = json_pack("[s*]", name);
	int rc = vrms_turn_take(task, &(struct vrms_turn_wish){turn, names, is_narrow});

	return rc < 0 ? rc : 0;
}
