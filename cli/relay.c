/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "vrms relay" answers the requests of quorum/api/relay.h, each in a child of its own.  vrmsd runs
 * it, so that neither TLS nor a stranger's connection can hold up the daemon itself. */
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "cluster/gather.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/file.h"
#include "common/fork.h"
#include "common/remote_hosts.h"
#include "quorum/api/ipc.h"
#include "quorum/api/relay.h"

/* Each of 256 remote hosts may be waiting for its view while it sends another request. */
enum { CHILDREN_MAX = 640, VIEW_PAUSE_MS = 100, REAP_MS = 1000 };

static json_t *answer_gather(const json_t *request, struct vrms_error *error)
{
	json_t *hosts = NULL;

	if (vrms_gather_for_relay(request, &hosts, error) < 0) {
		return NULL;
	}
	return json_pack("{s:o}", "hosts", hosts);
}

/* vm-watch replaces the file at each change, so it is read again only when it has a new inode. */
static json_t *answer_view(const json_t *request, struct vrms_error *error)
{
	const struct vrms_deadline deadline = vrms_deadline_in(NULL, VRMS_RELAY_VIEW_MS);
	const char *host = vrms_field_text(request, "host");
	json_auto_t *file = json_sprintf(VRMS_RELAY_VIEWS_FOLDER "/%s", host), *view = NULL;
	const char *path = strchr(host, '/') == NULL ? json_string_value(file) : NULL;
	struct stat now;
	ino_t inode = 0;

	do {
		if (path == NULL || stat(path, &now) < 0 || !S_ISREG(now.st_mode)) {
			vrms_error_set(error, -ENOENT,
				       "it has no quorum, or its CIB has no remote host \"%s\"",
				       host);
			return NULL;
		}
		if (now.st_ino != inode) {
			inode = now.st_ino;
			json_decref(view);
			view = json_load_file(path, 0, NULL);
		}
	} while (json_equal(view, json_object_get(request, "have")) &&
		 vrms_deadline_pause(&deadline, VIEW_PAUSE_MS));
	return json_pack("{s:O, s:o}", "view", view, "hosts", vrms_remote_hosts());
}

static json_t *answer(const json_t *request, struct vrms_error *error)
{
	json_t *reply = NULL;

	if (vrms_field_is(request, "command", "gather")) {
		return answer_gather(request, error);
	}
	if (!vrms_field_true(request, "root")) {
		vrms_error_set(error, -EPERM, "only root may send this request");
		return NULL;
	}
	if (vrms_field_is(request, "command", "view")) {
		return answer_view(request, error);
	}
	if (vrms_field_is(request, "command", "vm-failed")) {
		return vrms_ipc_ask(json_deep_copy(request), &reply, error) < 0 ? NULL : reply;
	}
	vrms_error_set(error, -ENOSYS, "its VRMS is too old for this request");
	return NULL;
}

/* An IPv6 socket takes IPv4 connections too (ipv6(7)), but a kernel may lack IPv6. */
static int listen_on_port(struct vrms_error *error)
{
	const struct sockaddr_in6 six = {.sin6_family = AF_INET6,
					 .sin6_port = htons(VRMS_RELAY_PORT)};
	const struct sockaddr_in four = {.sin_family = AF_INET, .sin_port = htons(VRMS_RELAY_PORT)};
	int fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	bool is_six = fd >= 0;

	fd = is_six ? fd : socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	(void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){0}, sizeof(int));
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
	if (fd < 0 ||
	    bind(fd, is_six ? (const struct sockaddr *)&six : (const struct sockaddr *)&four,
		 is_six ? sizeof(six) : sizeof(four)) < 0 ||
	    listen(fd, SOMAXCONN) < 0) {
		return vrms_error_errno(error, -errno, "TCP port %d", VRMS_RELAY_PORT);
	}
	return fd;
}

/* Returns whether a child has been started.  It prints no failure, because the client reports that
 * and anybody who reaches the port could fill the log. */
static bool take_connection(int listener, const char *own_name)
{
	int fd VRMS_CLEANUP(vrms_closep) = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
	pid_t pid =
	    fd < 0 ? -1 : vrms_fork(VRMS_FORK_CLOSE_FDS | VRMS_FORK_DIE_WITH_PARENT, &fd, NULL);

	if (pid == 0) {
		_exit(vrms_relay_answer(fd, &vrms_relay_keys, own_name, answer, NULL) < 0);
	}
	return pid > 0;
}

static int run_relay(const struct vrms_call *call, struct vrms_error *error)
{
	const char *own_name = call->argc > 0 ? call->argv[0] : "";
	int listener = listen_on_port(error);
	unsigned child_count = 0;

	/* The port must be free for the next vrmsd if this one is killed. */
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	while (listener >= 0) {
		if (poll(&(struct pollfd){.fd = listener, .events = POLLIN}, 1, REAP_MS) > 0) {
			child_count += take_connection(listener, own_name);
		}
		while (waitpid(-1, NULL, child_count < CHILDREN_MAX ? WNOHANG : 0) > 0) {
			child_count--;
		}
	}
	return listener;
}

const struct vrms_command *vrms_relay_rows(void)
{
	static const struct vrms_command rows[] = {
	    {"relay", "[REMOTE_NAME]", .run = run_relay},
	    {0},
	};

	return rows;
}
