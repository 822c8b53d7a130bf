/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/chaos/receiver.h"

#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/array.h"
#include "common/file.h"

enum { READ_BYTES = 16384, REQUEST_BYTES_MAX = 1 << 20, SILENCE_MS = 2000 };

/* A JSON object shows where it ends, so the headers are not needed. */
static json_t *read_body(int fd)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct pollfd input = {.fd = fd, .events = POLLIN};
	json_t *body = NULL;

	for (size_t size = 0; body == NULL && size < REQUEST_BYTES_MAX;) {
		VRMS_RESERVE(text, size + READ_BYTES + 1);
		ssize_t got =
		    poll(&input, 1, SILENCE_MS) > 0 ? read(fd, text + size, READ_BYTES) : -1;

		if (got <= 0) {
			return NULL;
		}
		size += (size_t)got;
		text[size] = '\0';
		body = json_loads(strstr(text, "\r\n\r\n") ?: "", 0, NULL);
	}
	return body;
}

json_t *vrms_lab_receiver_next(int listener, int timeout_ms)
{
	static const char answer[] = "HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n";
	struct pollfd request = {.fd = listener, .events = POLLIN};
	int fd VRMS_CLEANUP(vrms_closep) =
	    poll(&request, 1, timeout_ms) > 0 ? accept4(listener, NULL, NULL, SOCK_CLOEXEC) : -1;
	json_t *body = fd < 0 ? NULL : read_body(fd);

	if (body != NULL) {
		/* A sender that gets no answer repeats the message with the same id. */
		(void)send(fd, answer, strlen(answer), MSG_NOSIGNAL);
	}
	return body;
}
