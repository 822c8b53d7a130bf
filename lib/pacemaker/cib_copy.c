/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/cib_copy.h"

#include <errno.h>
#include <libxml/xmlIO.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/file.h"
#include "common/fork.h"
#include "common/word_list.h"
#include "common/xml.h"
#include "pacemaker/cib_current.h"
#include "pacemaker/cib_migration.h"

enum { WRITE_S = 10, READ_S = 2 };

static const struct sockaddr_un addresses[] = {
    [VRMS_CIB_SOCKET_LEAN] = {AF_UNIX, "/run/vrms/cib"},
    [VRMS_CIB_SOCKET_WHOLE] = {AF_UNIX, "/run/vrms/cib-whole"},
    [VRMS_CIB_SOCKET_CHANGE] = {AF_UNIX, "/run/vrms/cib-change"},
};

int vrms_cib_copy_listen(enum vrms_cib_socket which, struct vrms_error *error)
{
	const struct sockaddr_un *address = &addresses[which];
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	(void)unlink(address->sun_path);
	if (fd < 0 || bind(fd, (const struct sockaddr *)address, sizeof(*address)) < 0 ||
	    chmod(address->sun_path, 0600) < 0 || listen(fd, SOMAXCONN) < 0) {
		int rc = vrms_error_errno(error, -errno, "%s", address->sun_path);

		vrms_closep(&fd);
		return rc;
	}
	return fd;
}

/* The shutdown also works while a child that another thread has forked has the descriptor. */
void vrms_cib_copy_wake(int listener)
{
	for (int fd; (fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC)) >= 0; close(fd)) {
		(void)shutdown(fd, SHUT_RDWR);
	}
}

/* Unlinks the empty probes.  It writes only to the nodes that stay, because the kernel copies each
 * page that the child changes. */
static void drop_empty_probes(xmlNode *list)
{
	xmlNode **link = &list->children;

	for (xmlNode *at = list->children; at != NULL; at = at->next) {
		if (!vrms_cib_is_empty_probe(at)) {
			*link = at;
			link = &at->next;
		}
	}
	*link = NULL;
}

/* An empty probe on a host of a migration shows that the record is stale, so it has to stay. */
static bool is_in_migration(const xmlNode *state)
{
	const char *name = vrms_xml_get(state, "uname") ?: "";

	VRMS_XML_FOR_EACH (record, state->parent, VRMS_CIB_RECORD) {
		if (vrms_starts_with(vrms_xml_get(record, "id") ?: "", VRMS_CIB_MIGRATION_PREFIX) &&
		    (vrms_xml_has(record, "target", name) ||
		     vrms_xml_has(record, "source", name))) {
			return true;
		}
	}
	return false;
}

static int write_copy(int fd, xmlNode *cib, bool is_lean)
{
	VRMS_XML_FOR_EACH (state, vrms_xml_child(cib, "status"), "node_state") {
		xmlNode *list = vrms_xml_child(vrms_xml_child(state, "lrm"), "lrm_resources");

		if (is_lean && list != NULL && !is_in_migration(state)) {
			drop_empty_probes(list);
		}
	}
	xmlOutputBuffer *out = xmlOutputBufferCreateFd(fd, NULL);

	xmlNodeDumpOutput(out, cib->doc, cib, 0, 0, NULL);
	if (xmlOutputBufferClose(out) < 0) {
		return -EIO;
	}
	/* The socket is shut down now, because the exit of a process with so much memory takes a
	 * while. */
	return shutdown(fd, SHUT_WR) < 0 ? -errno : 0;
}

pid_t vrms_cib_copy_serve(int listener, enum vrms_cib_socket which, xmlNode *cib)
{
	int fd VRMS_CLEANUP(vrms_closep) = accept4(listener, NULL, NULL, SOCK_CLOEXEC);

	if (fd < 0 || cib == NULL) {
		return 0;
	}
	/* The child must close the socket to vrmsd, which notices the end of vm-watch by that
	 * socket. */
	pid_t pid = vrms_fork(VRMS_FORK_CLOSE_FDS, &fd, NULL);

	if (pid == 0) {
		alarm(WRITE_S);
		_exit(write_copy(fd, cib, which == VRMS_CIB_SOCKET_LEAN) < 0);
	}
	return pid;
}

/* CIB_port leads Pacemaker's programs to another host's CIB; see cib_new(). */
static int connect_to(enum vrms_cib_socket which, int flags)
{
	const struct timeval timeout = {.tv_sec = READ_S};

	if (vrms_cib_is_file() || getenv("CIB_port") != NULL) {
		return -1;
	}
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | flags, 0);

	if (fd >= 0 && (setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) < 0 ||
			setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) < 0 ||
			connect(fd, (const struct sockaddr *)&addresses[which],
				sizeof(addresses[which])) < 0)) {
		vrms_closep(&fd);
	}
	return fd;
}

int vrms_cib_copy_subscribe(void)
{
	return connect_to(VRMS_CIB_SOCKET_CHANGE, SOCK_NONBLOCK);
}

char *vrms_cib_copy_text(enum vrms_cib_socket which)
{
	static const char end[] = "</cib>";
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int fd VRMS_CLEANUP(vrms_closep) = connect_to(which, 0);
	size_t bytes = 0;

	/* The kernel never restarts a read that has a time-out (signal(7)), and stdio would take
	 * the interruption for the end. */
	if (fd < 0 || vrms_file_read_all(fd, SIZE_MAX, &text, &bytes) < 0) {
		return NULL;
	}
	/* A copy is truncated if the child that writes it is killed or too slow. */
	return bytes >= strlen(end) && strcmp(text + bytes - strlen(end), end) == 0
		   ? VRMS_TAKE(text)
		   : NULL;
}

struct vrms_cib *vrms_cib_copy_fetch(void)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_cib_copy_text(VRMS_CIB_SOCKET_LEAN);
	struct vrms_cib *cib = NULL;

	return text != NULL && vrms_cib_read(text, strlen(text), "live CIB", &cib, NULL) == 0
		   ? cib
		   : NULL;
}
