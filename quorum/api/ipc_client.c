/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <qb/qbipcc.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <sys/un.h>

#include "common/file.h"
#include "quorum/api/ipc.h"
#include "common/socket_peer.h"

/* Both exchange functions put the reply into `answer`, which has VRMS_IPC_BYTES_MAX bytes, as a
 * string.  They return -ENOENT or -ECONNREFUSED when no vrmsd of root listens. */

static int receive_reply(int fd, char *answer)
{
	size_t bytes = 0;
	ssize_t got;

	do {
		got = recv(fd, answer + bytes, VRMS_IPC_BYTES_MAX - 1 - bytes, 0);
		bytes += got > 0 ? (size_t)got : 0;
	} while ((got > 0 && bytes < VRMS_IPC_BYTES_MAX - 1) || (got < 0 && errno == EINTR));
	answer[bytes] = '\0';
	/* A server that turns a client away resets the connection after its reply. */
	if (got < 0 && errno != ECONNRESET) {
		return -errno;
	}
	return bytes == 0 ? -ECONNRESET : 0;
}

static int exchange(const char *text, char *answer)
{
	const struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = VRMS_IPC_PATH};
	const struct timeval timeout = {.tv_sec = VRMS_IPC_TIMEOUT_S};
	int fd VRMS_CLEANUP(vrms_closep) = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) < 0 ||
	    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) < 0 ||
	    connect(fd, (const struct sockaddr *)&address, sizeof(address)) < 0) {
		return -errno;
	}
	if (vrms_ipc_peer(fd).uid != 0) {
		return -ECONNREFUSED;
	}
	while (*text != '\0') {
		ssize_t sent = send(fd, text, strlen(text), MSG_NOSIGNAL);

		if (sent < 0 && errno == EPIPE) {
			break; /* the reply says why the server has closed the connection */
		}
		if (sent < 0 && errno != EINTR) {
			return -errno;
		}
		text += sent > 0 ? sent : 0;
	}
	return shutdown(fd, SHUT_WR) < 0 ? -errno : receive_reply(fd, answer);
}

/* Speaks to an older vrmsd. */
static int exchange_by_libqb(const char *text, char *answer)
{
	const size_t skipped = sizeof(struct qb_ipc_response_header);
	struct qb_ipc_request_header header = {
	    .id = QB_IPC_MSG_USER_START + 1,
	    .size = (int32_t)(sizeof(header) + strlen(text) + 1),
	};
	struct iovec pieces[] = {
	    {.iov_base = &header, .iov_len = sizeof(header)},
	    {.iov_base = (char *)text, .iov_len = strlen(text) + 1},
	};

	if (!vrms_ipc_is_served_by_root(VRMS_IPC_LIBQB_NAME)) {
		return -ECONNREFUSED;
	}
	qb_ipcc_connection_t *connection = qb_ipcc_connect(VRMS_IPC_LIBQB_NAME, VRMS_IPC_BYTES_MAX);
	ssize_t got = -ECONNREFUSED;
	uid_t uid;

	if (connection == NULL) {
		return errno == EBUSY || errno == EACCES ? -errno : -ECONNREFUSED;
	}
	/* The name may have changed hands since the first check. */
	if (qb_ipcc_auth_get(connection, NULL, &uid, NULL) == 0 && uid == 0) {
		got = qb_ipcc_sendv_recv(connection, pieces, VRMS_COUNT_OF(pieces), answer,
					 VRMS_IPC_BYTES_MAX, VRMS_IPC_TIMEOUT_S * 1000);
	}
	qb_ipcc_disconnect(connection);
	if (got <= (ssize_t)skipped) {
		return got < 0 ? (int)got : -EPROTO;
	}
	answer[got - 1] = '\0';
	memmove(answer, answer + skipped, (size_t)got - skipped);
	return 0;
}

static int describe_failure(int rc, struct vrms_error *error)
{
	switch (-rc) {
	case ENOENT:
	case ECONNREFUSED:
		return vrms_error_set(error, -ECONNREFUSED, "vrmsd does not run here");
	case EACCES:
		return vrms_error_set(error, -ECONNREFUSED,
				      "vrmsd answers only root and the group " VRMS_IPC_GROUP);
	case EBUSY:
		return vrms_error_set(error, rc, "vrmsd has %d clients already and takes no more",
				      VRMS_IPC_CLIENTS_MAX);
	case EAGAIN:
	case ETIMEDOUT:
		return vrms_error_set(error, -ETIMEDOUT, "vrmsd does not answer");
	default:
		return vrms_error_errno(error, rc, "vrmsd");
	}
}

static int read_reply(const char *text, json_t **ret_reply, struct vrms_error *error)
{
	json_auto_t *reply = json_loads(text, 0, NULL);
	int refusal = (int)json_integer_value(json_object_get(reply, "errno"));

	if (reply == NULL) {
		return vrms_error_set(error, -EPROTO, "vrmsd: an answer that is no JSON");
	}
	if (refusal > 0) {
		return describe_failure(-refusal, error);
	}
	if (!json_is_true(json_object_get(reply, "ok"))) {
		const char *word = json_string_value(json_object_get(reply, "error"));

		return vrms_error_set(error, -EREMOTEIO, "%s", word != NULL ? word : "refused");
	}
	*ret_reply = json_incref(reply);
	return 0;
}

int vrms_ipc_ask(json_t *request, json_t **ret_reply, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    request == NULL ? NULL : json_dumps(request, JSON_COMPACT);
	char *answer VRMS_CLEANUP(vrms_freep) = malloc(VRMS_IPC_BYTES_MAX);

	json_decref(request);
	if (text == NULL || answer == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	int rc = exchange(text, answer);

	if (rc == -ENOENT || rc == -ECONNREFUSED) {
		rc = exchange_by_libqb(text, answer);
	}
	return rc < 0 ? describe_failure(rc, error) : read_reply(answer, ret_reply, error);
}

void vrms_ipc_ask_for_checkup(void)
{
	json_auto_t *reply = NULL;

	(void)!vrms_ipc_ask(json_pack("{s:s}", "command", "checkup"), &reply, NULL);
}
