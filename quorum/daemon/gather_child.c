/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/daemon/gather_child.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/child.h"
#include "common/file.h"

enum { GRACE_MS = 30000, OUTPUT_BYTES_MAX = VRMS_GATHER_BYTES_MAX + 64 };

static void let_go(struct vrms_gather_child *child)
{
	if (child->pidfd >= 0) {
		qb_loop_poll_del(child->loop, child->pidfd);
	}
	vrms_closep(&child->pidfd);
	vrms_closep(&child->output);
	child->pid = 0;
}

static int32_t on_end(int32_t fd, int32_t revents, void *context)
{
	struct vrms_gather_child *child = context;
	char *text VRMS_CLEANUP(vrms_freep) = malloc(OUTPUT_BYTES_MAX);
	ssize_t got = text != NULL ? pread(child->output, text, OUTPUT_BYTES_MAX, 0) : -1;
	json_auto_t *body = got > 0 ? json_loadb(text, (size_t)got, 0, NULL) : NULL;
	const char *why = json_string_value(json_object_get(body, "error"));

	(void)fd;
	(void)revents;
	waitpid(child->pid, NULL, WNOHANG);
	let_go(child);
	if (why == NULL) {
		why = got == OUTPUT_BYTES_MAX ? "the answer is more than vrmsd carries"
		      : child->is_told_to_end ? "the host has not answered in time"
					      : "\"vrms answer\" ended without an answer";
	}
	vrms_gather_reply(child->gather, child->ticket,
			  json_incref(json_object_get(body, "answer")), why);
	return 0;
}

int vrms_gather_child_start(struct vrms_gather_child *child,
			    const struct vrms_gather_request *question, struct vrms_error *error)
{
	char *input VRMS_CLEANUP(vrms_freep) = json_dumps(question->arguments, JSON_COMPACT);
	const char *const argv[] = {VRMS_BINDIR "/vrms", "answer", question->name, NULL};

	child->pidfd = -1;
	child->output = memfd_create("answer", MFD_CLOEXEC);
	const struct vrms_child_spec spec = {.argv = argv,
					     .input = input,
					     .output_fd = child->output};
	int rc = child->output < 0 ? -errno : vrms_child_start(&spec, &child->pid);

	if (rc == 0) {
		child->pidfd = pidfd_open(child->pid, 0);
		rc = child->pidfd < 0 ? -errno
				      : qb_loop_poll_add(child->loop, QB_LOOP_MED, child->pidfd,
							 POLLIN, child, on_end);
		if (rc < 0) {
			kill(-child->pid, SIGKILL);
			waitpid(child->pid, NULL, 0);
		}
	}
	if (rc < 0) {
		let_go(child);
		return vrms_error_errno(error, rc, "%s", argv[0]);
	}
	return 0;
}

void vrms_gather_child_tick(struct vrms_gather_child *child, int64_t now_ms)
{
	if (child->pid > 0 && now_ms >= child->until_ms) {
		kill(-child->pid, child->is_told_to_end ? SIGKILL : SIGTERM);
		child->is_told_to_end = true;
		child->until_ms = now_ms + GRACE_MS;
	}
}

void vrms_gather_child_abandon(struct vrms_gather_child *child)
{
	if (child->pid > 0) {
		kill(-child->pid, SIGTERM);
		let_go(child);
	}
}
