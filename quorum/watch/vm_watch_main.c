/* vm_watch_main.c - vm-watch: listens to libvirt and Pacemaker for vrmsd.
 *
 * A program of its own, so that a fault in the libraries that speak to them (their answer to a
 * surprise is abort()) does not end the daemon that keeps the token, and so that they are not
 * locked into memory with it.  Both deliver their events into GLib's one main context; nothing
 * that may wait for libvirtd is done on its thread.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <glib-unix.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/log.h"
#include "common/remote_hosts.h"
#include "pacemaker/cib_copy.h"
#include "quorum/watch/fence_events.h"
#include "quorum/watch/load_watch.h"
#include "quorum/watch/pacemaker.h"
#include "quorum/watch/qemu_watch.h"
#include "quorum/watch/remote_watch.h"
#include "quorum/api/vm_socket.h"
#include "quorum/watch/vm_watch.h"

/* `watch` is a vrms_remote_watch on a remote host, and a vrms_pacemaker on a host of the ring. */
static gboolean on_word(gint fd, GIOCondition condition, gpointer watch)
{
	struct vrms_vm_message word;

	(void)condition;
	if (vrms_vm_socket_receive(fd, &word) < 0) {
		/* vrmsd has ended.  No goodbyes: a thread may be waiting for a hung libvirtd. */
		_exit(EXIT_SUCCESS);
	}
	if (vrms_remote_is_this_host()) {
		if (word.kind == VRMS_VM_MESSAGE_FAIL) {
			vrms_remote_watch_fail(watch, &word);
		}
	} else if (word.kind == VRMS_VM_MESSAGE_FAIL || word.kind == VRMS_VM_MESSAGE_REMOTE_FAIL) {
		vrms_pacemaker_fail(watch, &word);
	}
	return G_SOURCE_CONTINUE;
}

static void on_copy_written(GPid pid, gint status, gpointer context)
{
	(void)status;
	(void)context;
	g_spawn_close_pid(pid);
}

struct copy_socket {
	enum vrms_cib_socket which;
	const struct vrms_pacemaker *pacemaker;
};

static gboolean on_copy_wanted(gint fd, GIOCondition condition, gpointer context)
{
	const struct copy_socket *socket = context;
	pid_t pid = vrms_cib_copy_serve(fd, socket->which, vrms_pacemaker_cib(socket->pacemaker));

	(void)condition;
	if (pid > 0) {
		g_child_watch_add(pid, on_copy_written, NULL);
	}
	return G_SOURCE_CONTINUE;
}

/* Failures are reported without these sockets, and their clients then ask Pacemaker. */
static void open_socket(struct vrms_pacemaker *pacemaker, enum vrms_cib_socket which)
{
	struct vrms_error error;
	int fd = vrms_cib_copy_listen(which, &error);

	if (fd < 0) {
		vrms_log(LOG_WARNING, "no copies of the CIB are handed out: %s", error.text);
	} else if (which == VRMS_CIB_SOCKET_CHANGE) {
		vrms_pacemaker_wake_at_changes(pacemaker, fd);
	} else {
		struct copy_socket *socket = g_new(struct copy_socket, 1);

		/* A copy comes behind the changes of the CIB that have arrived already. */
		*socket = (struct copy_socket){which, pacemaker};
		g_unix_fd_add_full(G_PRIORITY_LOW, fd, G_IO_IN, on_copy_wanted, socket, g_free);
	}
}

static int follow_cluster(struct vrms_error *error)
{
	struct vrms_pacemaker *pacemaker;

	if (vrms_remote_is_this_host()) {
		g_unix_fd_add(VRMS_VM_SOCKET_FD, G_IO_IN | G_IO_HUP, on_word,
			      vrms_remote_watch_start(VRMS_VM_SOCKET_FD, vrms_remote_own_name()));
		return 0;
	}
	int rc = vrms_pacemaker_start(VRMS_VM_SOCKET_FD, &pacemaker, error);

	if (rc == 0) {
		open_socket(pacemaker, VRMS_CIB_SOCKET_LEAN);
		open_socket(pacemaker, VRMS_CIB_SOCKET_WHOLE);
		open_socket(pacemaker, VRMS_CIB_SOCKET_CHANGE);
		g_unix_fd_add(VRMS_VM_SOCKET_FD, G_IO_IN | G_IO_HUP, on_word, pacemaker);
	}
	return rc;
}

int main(int argc, char **argv)
{
	struct vrms_error error;

	if (argc != 2) {
		fprintf(stderr, "usage: vm-watch URI, by vrmsd\n");
		return 2;
	}
	vrms_log_open("vm-watch", false);
	/* libvirt's event loop may answer a keepalive after libvirtd has closed the connection. */
	signal(SIGPIPE, SIG_IGN);
	if ((!vrms_remote_is_this_host() && vrms_fencer_start(VRMS_VM_SOCKET_FD, &error) < 0) ||
	    vrms_vm_watch_start(argv[1], VRMS_VM_SOCKET_FD, &error) < 0 ||
	    vrms_qemu_watch_start(argv[1], &error) < 0 || follow_cluster(&error) < 0) {
		vrms_log(LOG_ERR, "%s", error.text);
		return EXIT_FAILURE;
	}
	if (vrms_load_watch_start(argv[1], &error) < 0) {
		vrms_log(LOG_WARNING, "the load of VMs is not measured: %s", error.text);
	}
	for (;;) {
		g_main_context_iteration(NULL, TRUE);
	}
}
