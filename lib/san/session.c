/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "san/session.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/param.h>

#include "common/file.h"

#define FOLDER "/run/vrms"

enum { READS_MAX = 20 };

static int add_device(const struct vrms_san_lun *lun, unsigned path,
		      const struct vrms_san_access *access, struct vrms_kernel_lun *kernel,
		      struct vrms_error *error)
{
	int rc = vrms_kernel_add(kernel, lun->paths[path], error);

	kernel->timeout_ms = MAX(access->timeout_ms << access->slowness, access->command_ms);
	if (rc < 0 || lun->id == NULL || kernel->count == 0 || strcmp(lun->id, kernel->id) == 0) {
		return rc;
	}
	return vrms_error_set(error, -ESTALE, "the LUN is %s, not %s", kernel->id, lun->id);
}

int vrms_san_session_open(const struct vrms_san_lun *lun, unsigned path,
			  const struct vrms_san_access *access, enum vrms_pr_party party,
			  struct vrms_san_session **ret_session, struct vrms_error *error)
{
	struct vrms_san_session *session VRMS_CLEANUP(vrms_freep) = calloc(1, sizeof(*session));

	if (session == NULL) {
		return vrms_error_set(error, -ENOMEM, "no memory for a session");
	}
	int rc = vrms_san_is_kernels(lun)
		     ? add_device(lun, path, access, &session->kernel, error)
		     : vrms_san_open(lun, path, access, party, &session->iscsi, error);

	if (rc == 0) {
		*ret_session = VRMS_TAKE(session);
	}
	return rc;
}

void vrms_san_session_close(struct vrms_san_session *session)
{
	if (session != NULL) {
		vrms_iscsi_close(session->iscsi);
		free(session);
	}
}

int vrms_san_session_read_keys(struct vrms_san_session *session, struct vrms_pr_view *ret_view,
			       struct vrms_error *error)
{
	enum vrms_pr_answer answer = session->iscsi == NULL
					 ? vrms_kernel_read_keys(&session->kernel, ret_view, error)
					 : VRMS_PR_AGAIN;

	for (int i = 0; session->iscsi != NULL && i < READS_MAX && answer == VRMS_PR_AGAIN; i++) {
		answer = vrms_iscsi_pr_read(session->iscsi, ret_view, error);
	}
	if (answer == VRMS_PR_UNKNOWN) {
		return vrms_error_wrap(error, -ENOTSUP, "%s",
				       vrms_pr_reason_text(VRMS_PR_REASON_UNSUPPORTED));
	}
	if (answer != VRMS_PR_GOOD) {
		return vrms_error_wrap(error, vrms_iscsi_errno_of(answer),
				       "READ KEYS or RESERVATION");
	}
	return 0;
}

int vrms_san_session_identify(struct vrms_san_session *session, char id[VRMS_ISCSI_ID_BYTES],
			      struct vrms_error *error)
{
	if (session->iscsi != NULL) {
		return vrms_iscsi_identify(session->iscsi, id, error);
	}
	strcpy(id, session->kernel.id);
	if (id[0] == '\0') {
		return vrms_error_set(error, -ENODATA, "the LUN has no identifier");
	}
	return 0;
}

int vrms_san_session_read(struct vrms_san_session *session, struct vrms_error *error)
{
	enum vrms_pr_answer answer = VRMS_PR_LOST;

	if (session->iscsi != NULL) {
		return vrms_iscsi_read(session->iscsi, error);
	}
	for (unsigned path = 0; path < session->kernel.count && answer != VRMS_PR_GOOD; path++) {
		answer = vrms_kernel_read(&session->kernel, path, error);
	}
	return vrms_iscsi_errno_of(answer);
}

void vrms_san_session_count(struct vrms_san_session *session, unsigned *all, unsigned *good,
			    struct vrms_error *trouble)
{
	unsigned count = 0;

	for (unsigned path = 0; path < session->kernel.count; path++) {
		enum vrms_pr_answer answer = vrms_kernel_read(&session->kernel, path, trouble);

		count += answer == VRMS_PR_GOOD || answer == VRMS_PR_STANDBY;
	}
	*all += MAX(session->kernel.count, 1) - 1;
	*good += MAX(count, 1) - 1;
}

/* ---- the port of san/paths.h */

struct port {
	struct vrms_kernel_lun kernel;
	const struct vrms_san_access *access;
	struct vrms_error *error;
};

static enum vrms_pr_answer read_keys(void *context, struct vrms_pr_view *ret_view)
{
	struct port *port = context;

	return vrms_kernel_read_keys(&port->kernel, ret_view, port->error);
}

static enum vrms_pr_answer send_command(void *context, unsigned path,
					const struct vrms_paths_command *command)
{
	struct port *port = context;
	enum vrms_pr_answer answer = vrms_kernel_send(&port->kernel, path, command, port->error);
	char line[256];

	if (port->access->note != NULL) {
		snprintf(line, sizeof(line),
			 "path %s: PERSISTENT RESERVE OUT %d key=%016" PRIx64 " of=%016" PRIx64
			 " -> %s",
			 port->kernel.paths[path].name, (int)command->action, command->key,
			 command->action_key, vrms_pr_answer_name(answer));
		port->access->note(line);
	}
	return answer;
}

static void settle(void *context)
{
	const struct port *port = context;

	vrms_clock_sleep_ms(port->access->clock, port->access->settle_ms);
}

/* Only one job runs on a LUN at a time on this host.  A registration that is about to be taken back
 * must not count as proof for another job, or be used to fence a node. */
static int wait_for_turn(const char *id, int *ret_fd, struct vrms_error *error)
{
	char path[PATH_MAX];
	int rc = vrms_file_mkdir_all(FOLDER, 0755, error);

	if (rc < 0) {
		return rc;
	}
	snprintf(path, sizeof(path), FOLDER "/paths-%.*s", (int)strcspn(id, "/"), id);
	*ret_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (*ret_fd < 0 || flock(*ret_fd, LOCK_EX) < 0) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	return 0;
}

int vrms_san_kernel_run(const struct vrms_san_lun *lun, const struct vrms_san_access *access,
			struct vrms_pr_job *job, struct vrms_error *error)
{
	bool lets_in = job->goal == VRMS_PR_ON || job->goal == VRMS_PR_RENEW;
	struct port port = {.access = access, .error = error};
	int turn VRMS_CLEANUP(vrms_closep) = -1;
	int rc = 0;

	if (access->host_key == 0 || lets_in != (job->subjects[0] == access->host_key)) {
		return vrms_error_set(error, -ENOTSUP, "the kernel holds this LUN: %s",
				      lets_in ? "a node can only let itself in"
					      : "only another node can take a node's key");
	}
	for (unsigned path = 0; path < lun->path_count && (rc == 0 || rc == -ENODEV); path++) {
		rc = add_device(lun, path, access, &port.kernel, error);
	}
	if (rc < 0 && (rc != -ENODEV || port.kernel.count == 0)) {
		return rc;
	}
	rc = wait_for_turn(port.kernel.id, &turn, error);
	if (rc < 0) {
		return rc;
	}
	const struct vrms_paths_port paths = {&port,     port.kernel.count, access->host_key,
					      read_keys, send_command,      settle};

	job->reason = vrms_paths_run(&paths, job);
	return 0;
}
