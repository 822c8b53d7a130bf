/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/api/ipc.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/file.h"
#include "common/socket_peer.h"

#define LOCK_PATH VRMS_IPC_FOLDER "/vrmsd.lock"

enum { GROUPS_MAX = 256, NAMES_BYTES = 16384 };

struct client {
	struct vrms_ipc_server *server; /* NULL: this slot is free */
	int fd;
	uid_t uid;
	int64_t connected_ms;
	char *text;        /* the request, and later the reply */
	size_t done_bytes; /* of the text, received or sent */
	bool is_answered;
};

struct vrms_ipc_server {
	int lock_fd, listen_fd;
	vrms_ipc_answer_fn answer;
	void *context;
	/* Clients that hang must not use up the memory of a daemon that is locked into it. */
	struct client clients[VRMS_IPC_CLIENTS_MAX];
};

static bool find_group(gid_t *ret_gid)
{
	char names[NAMES_BYTES];
	struct group group, *found = NULL;

	if (getgrnam_r(VRMS_IPC_GROUP, &group, names, sizeof(names), &found) != 0 ||
	    found == NULL) {
		return false;
	}
	*ret_gid = group.gr_gid;
	return true;
}

bool vrms_ipc_is_allowed(uid_t uid, gid_t gid)
{
	char names[NAMES_BYTES];
	struct passwd user, *found = NULL;
	gid_t wanted, groups[GROUPS_MAX];
	int count = GROUPS_MAX;

	if (uid == 0) {
		return true;
	}
	if (!find_group(&wanted)) {
		return false;
	}
	if (gid == wanted) {
		return true;
	}
	if (getpwuid_r(uid, &user, names, sizeof(names), &found) != 0 || found == NULL ||
	    getgrouplist(user.pw_name, user.pw_gid, groups, &count) < 0) {
		return false;
	}
	for (int i = 0; i < count; i++) {
		if (groups[i] == wanted) {
			return true;
		}
	}
	return false;
}

/* ---- one client */

static void drop_client(struct client *client)
{
	(void)qb_loop_poll_del(NULL, client->fd);
	close(client->fd);
	free(client->text);
	*client = (struct client){0};
}

/* Returns 0 when the request is complete, -EAGAIN while more may come, or another -errno. */
static int receive_request(struct client *client)
{
	for (;;) {
		ssize_t got = recv(client->fd, client->text + client->done_bytes,
				   VRMS_IPC_BYTES_MAX - client->done_bytes, 0);

		if (got <= 0) {
			return got == 0 ? 0 : -errno;
		}
		client->done_bytes += (size_t)got;
		if (client->done_bytes == VRMS_IPC_BYTES_MAX) {
			return -EMSGSIZE;
		}
	}
}

/* Replaces the request in the client's text by the reply. */
static void answer_request(struct client *client)
{
	json_auto_t *request = json_loadb(client->text, client->done_bytes, 0, NULL);

	json_object_del(request, "uid");
	json_object_set_new(request, "uid", json_integer(client->uid));
	json_auto_t *reply =
	    request == NULL
		? json_pack("{s:b, s:s}", "ok", 0, "error", "the request is no JSON object")
		: client->server->answer(client->server->context, request);
	size_t bytes = json_dumpb(reply, client->text, VRMS_IPC_BYTES_MAX, JSON_COMPACT);

	if (bytes == 0 || bytes >= VRMS_IPC_BYTES_MAX) {
		strcpy(client->text, "{\"ok\":false,\"error\":\"out of memory\"}");
	} else {
		client->text[bytes] = '\0';
	}
	client->done_bytes = 0;
	client->is_answered = true;
}

/* Returns 0 when the whole reply is sent, -EAGAIN while the socket is full, or another -errno. */
static int send_reply(struct client *client)
{
	while (client->text[client->done_bytes] != '\0') {
		const char *rest = client->text + client->done_bytes;
		ssize_t sent = send(client->fd, rest, strlen(rest), MSG_NOSIGNAL);

		if (sent < 0) {
			return -errno;
		}
		client->done_bytes += (size_t)sent;
	}
	return 0;
}

static int32_t on_client(int32_t fd, int32_t revents, void *context)
{
	struct client *client = context;
	/* A client that has given up has reported a failure, so its request is not carried out. */
	int rc = (revents & POLLHUP) != 0 ? -EPIPE : 0;

	if (rc == 0 && !client->is_answered) {
		rc = receive_request(client);
	}
	if (rc == 0 && !client->is_answered) {
		answer_request(client);
		rc = qb_loop_poll_mod(NULL, QB_LOOP_MED, fd, POLLOUT, client, on_client);
	}
	if (rc == 0) {
		rc = send_reply(client);
	}
	if (rc != -EAGAIN) {
		drop_client(client);
	}
	return 0;
}

/* ---- the listener */

/* Returns a free slot, or NULL.  In a full table the oldest client loses its slot if a client of
 * ours would have given up by now, so that silent clients cannot lock the others out. */
static struct client *make_room(struct vrms_ipc_server *server, int64_t now_ms)
{
	struct client *oldest = server->clients;

	for (size_t i = 0; i < VRMS_COUNT_OF(server->clients); i++) {
		struct client *client = &server->clients[i];

		if (client->server == NULL) {
			return client;
		}
		if (client->connected_ms < oldest->connected_ms) {
			oldest = client;
		}
	}
	if (now_ms - oldest->connected_ms <= VRMS_IPC_TIMEOUT_S * 1000) {
		return NULL;
	}
	drop_client(oldest);
	return oldest;
}

static int add_client(struct vrms_ipc_server *server, int fd)
{
	struct ucred peer = vrms_ipc_peer(fd);
	int64_t now_ms = vrms_now_ms();

	if (!vrms_ipc_is_allowed(peer.uid, peer.gid)) {
		return -EACCES;
	}
	struct client *client = make_room(server, now_ms);

	if (client == NULL) {
		return -EBUSY;
	}
	char *text = malloc(VRMS_IPC_BYTES_MAX);

	if (text == NULL ||
	    qb_loop_poll_add(NULL, QB_LOOP_MED, fd, POLLIN, client, on_client) < 0) {
		free(text);
		return -ENOMEM;
	}
	*client = (struct client){
	    .server = server, .fd = fd, .uid = peer.uid, .connected_ms = now_ms, .text = text};
	return 0;
}

static int32_t on_connection(int32_t listen_fd, int32_t revents, void *server)
{
	int fd = accept4(listen_fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	int rc = fd < 0 ? 0 : add_client(server, fd);

	(void)revents;
	if (rc < 0) {
		char text[64];

		snprintf(text, sizeof(text), "{\"ok\":false,\"errno\":%d}", -rc);
		(void)!send(fd, text, strlen(text), MSG_NOSIGNAL);
		close(fd);
	}
	return 0;
}

/* Children do not inherit a record lock (fcntl(2)), so none of them can hold up the next vrmsd.
 * Other users cannot open the file, and so cannot lock it. */
static int lock_host(struct vrms_ipc_server *server, struct vrms_error *error)
{
	struct flock lock = {.l_type = F_WRLCK};

	server->lock_fd = open(LOCK_PATH, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (server->lock_fd < 0) {
		return vrms_error_errno(error, -errno, LOCK_PATH);
	}
	if (fcntl(server->lock_fd, F_SETLK, &lock) < 0 ||
	    vrms_ipc_is_served_by_root(VRMS_IPC_LIBQB_NAME)) {
		return vrms_error_set(error, -EADDRINUSE, "another \"vrmsd\" runs on this host");
	}
	return 0;
}

/* Only root and the group can connect, so no other user can fill the queue of connections. */
static int listen_on_path(struct vrms_ipc_server *server, struct vrms_error *error)
{
	const struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = VRMS_IPC_PATH};
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	gid_t group;

	server->listen_fd = fd;
	(void)unlink(VRMS_IPC_PATH);
	if (fd < 0 || bind(fd, (const struct sockaddr *)&address, sizeof(address)) < 0) {
		return vrms_error_errno(error, -errno, VRMS_IPC_PATH);
	}
	/* A user namespace may not map the group; root alone can ask then. */
	bool has_group = find_group(&group) && chown(VRMS_IPC_PATH, (uid_t)-1, group) == 0;

	/* An agent with a narrow umask may have created the folder. */
	if (chmod(VRMS_IPC_FOLDER, 0755) < 0 || chmod(VRMS_IPC_PATH, has_group ? 0660 : 0600) < 0 ||
	    listen(fd, SOMAXCONN) < 0) {
		return vrms_error_errno(error, -errno, VRMS_IPC_PATH);
	}
	int rc = qb_loop_poll_add(NULL, QB_LOOP_MED, fd, POLLIN, server, on_connection);

	return rc < 0 ? vrms_error_errno(error, rc, "main loop") : 0;
}

VRMS_DEFINE_CLEANUP(struct vrms_ipc_server *, vrms_ipc_server_free);

int vrms_ipc_serve(vrms_ipc_answer_fn answer, void *context, struct vrms_ipc_server **ret_server,
		   struct vrms_error *error)
{
	int rc = vrms_file_mkdir_all(VRMS_IPC_FOLDER, 0755, error);

	if (rc < 0) {
		return rc;
	}
	struct vrms_ipc_server *server VRMS_CLEANUP(vrms_ipc_server_freep) =
	    malloc(sizeof(*server));

	if (server == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	*server = (struct vrms_ipc_server){.lock_fd = -1,
					   .listen_fd = -1,
					   .answer = answer,
					   .context = context};
	rc = lock_host(server, error);
	if (rc < 0) {
		return rc;
	}
	rc = listen_on_path(server, error);
	if (rc < 0) {
		return rc;
	}
	*ret_server = VRMS_TAKE(server);
	return 0;
}

void vrms_ipc_server_free(struct vrms_ipc_server *server)
{
	if (server == NULL) {
		return;
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(server->clients); i++) {
		if (server->clients[i].server != NULL) {
			drop_client(&server->clients[i]);
		}
	}
	if (server->listen_fd >= 0) {
		(void)qb_loop_poll_del(NULL, server->listen_fd);
		(void)unlink(VRMS_IPC_PATH);
		close(server->listen_fd);
	}
	vrms_closep(&server->lock_fd);
	free(server);
}
