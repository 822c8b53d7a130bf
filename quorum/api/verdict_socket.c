/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/api/verdict_socket.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/file.h"

/* Returns the descriptor or a negative errno. */
static int make_socket(const char *path, struct sockaddr_un *address)
{
	*address = (struct sockaddr_un){.sun_family = AF_UNIX};
	if (strlen(path) >= sizeof(address->sun_path)) {
		return -ENAMETOOLONG;
	}
	memcpy(address->sun_path, path, strlen(path) + 1);
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0) {
		return -errno;
	}
	return fd;
}

int vrms_verdict_socket_open(const char *path, int *ret_fd)
{
	struct sockaddr_un address;
	int fd VRMS_CLEANUP(vrms_closep) = make_socket(path, &address);

	if (fd < 0) {
		return fd;
	}
	if (connect(fd, (const struct sockaddr *)&address, sizeof(address)) < 0) {
		return -errno;
	}
	*ret_fd = fd;
	fd = -1;
	return 0;
}

int vrms_verdict_socket_send(int fd, json_t *object)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    object == NULL ? NULL : json_dumps(object, JSON_COMPACT);

	json_decref(object);
	if (text == NULL) {
		return -ENOMEM;
	}
	if (strlen(text) > VRMS_VERDICT_SOCKET_BYTES_MAX) {
		return -EMSGSIZE;
	}
	return send(fd, text, strlen(text), MSG_NOSIGNAL) < 0 ? -errno : 0;
}

int vrms_verdict_socket_listen(const char *path, int *ret_fd, struct vrms_error *error)
{
	struct sockaddr_un address;
	int fd VRMS_CLEANUP(vrms_closep) = make_socket(path, &address);

	if (fd < 0) {
		return vrms_error_errno(error, fd, "%s", path);
	}
	unlink(path);
	mode_t old_mask = umask(0177);

	int rc = bind(fd, (const struct sockaddr *)&address, sizeof(address)) < 0 ? -errno : 0;
	umask(old_mask);
	if (rc < 0) {
		return vrms_error_errno(error, rc, "%s", path);
	}
	*ret_fd = fd;
	fd = -1;
	return 0;
}

int vrms_verdict_socket_receive(int fd, json_t **ret_object)
{
	char text[VRMS_VERDICT_SOCKET_BYTES_MAX + 1];
	ssize_t got = recv(fd, text, sizeof(text), MSG_TRUNC);

	if (got < 0) {
		return -errno;
	}
	json_t *object =
	    got > VRMS_VERDICT_SOCKET_BYTES_MAX ? NULL : json_loadb(text, (size_t)got, 0, NULL);

	if (!json_is_object(object)) {
		json_decref(object);
		return -EBADMSG;
	}
	*ret_object = object;
	return 0;
}

#define REQUEST "{s:I, s:b, s:b, s:I, s:I}"

json_t *vrms_verdict_socket_pack_request(const struct vrms_claim_request *request)
{
	return json_pack(REQUEST, "ticket", (json_int_t)request->ticket, "wants", request->wants,
			 "shot", request->is_fencing, "hold_ms", (json_int_t)request->hold_ms,
			 "boot", (json_int_t)request->target_boot);
}

bool vrms_verdict_socket_unpack_request(json_t *object, struct vrms_claim_request *ret_request)
{
	json_int_t ticket, hold_ms, boot;
	int wants, is_fencing;

	if (json_unpack(object, REQUEST, "ticket", &ticket, "wants", &wants, "shot", &is_fencing,
			"hold_ms", &hold_ms, "boot", &boot) < 0 ||
	    hold_ms < 0 || hold_ms > INT32_MAX) {
		return false;
	}
	*ret_request = (struct vrms_claim_request){.ticket = (uint32_t)ticket,
						   .wants = wants != 0,
						   .is_fencing = is_fencing != 0,
						   .hold_ms = hold_ms,
						   .target_boot = (uint64_t)boot};
	return true;
}
