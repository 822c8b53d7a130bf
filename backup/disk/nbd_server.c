/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/disk/nbd_server.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "common/child.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/fork.h"
#include "common/alloc.h"

enum { START_MS = 20000, STOP_MS = 20000, POLL_MS = 5, ARGUMENTS_MAX = 32, LEFT_S = 60 };

struct vrms_nbd_server {
	pid_t pid;
	int words; /* its standard error */
	char folder[64];
	int folder_lock;
	char socket[80];
	char uri[120];
};

int vrms_nbd_server_probe(const char *path)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int fd VRMS_CLEANUP(vrms_closep) = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
	return fd >= 0 && connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0 ? 0
											 : -errno;
}

static int open_folder(const char *folder)
{
	return open(folder, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

/* A process that is killed leaves its folder, but not its lock.  Release 0.4 takes no lock, so the
 * folder also has to be old, and its socket has to refuse or to be missing. */
static void clear_leftover(const char *folder)
{
	int lock VRMS_CLEANUP(vrms_closep) = open_folder(folder);
	char path[120];
	struct stat status;
	int rc;

	if (lock < 0 || fstat(lock, &status) < 0 || status.st_uid != geteuid() ||
	    time(NULL) - status.st_mtime < LEFT_S || flock(lock, LOCK_EX | LOCK_NB) < 0) {
		return;
	}
	snprintf(path, sizeof(path), "%s/nbd", folder);
	rc = vrms_nbd_server_probe(path);
	if (rc == -ENOENT || (rc == -ECONNREFUSED && unlink(path) == 0)) {
		rmdir(folder);
	}
}

static void clear_leftovers(const char *root)
{
	glob_t found VRMS_CLEANUP(globfree) = vrms_glob(0, "%s/vrms-backup.*", root);

	for (size_t i = 0; i < found.gl_pathc; i++) {
		clear_leftover(found.gl_pathv[i]);
	}
}

/* Returns -ENOENT if clear_leftover() in another process has come first. */
static int lock_folder(const char *folder, int *ret_lock)
{
	int lock VRMS_CLEANUP(vrms_closep) = open_folder(folder);

	if (lock < 0 || flock(lock, LOCK_EX | LOCK_NB) < 0 || access(folder, F_OK) < 0) {
		return errno == EWOULDBLOCK ? -ENOENT : -errno;
	}
	*ret_lock = lock;
	lock = -1;
	return 0;
}

int vrms_nbd_folder_make(char *folder, size_t size, int *ret_lock, struct vrms_error *error)
{
	const char *root = access("/run", W_OK) == 0 ? "/run" : "/tmp";
	int rc;

	clear_leftovers(root);
	do {
		snprintf(folder, size, "%s/vrms-backup.XXXXXX", root);
		if (mkdtemp(folder) == NULL) {
			folder[0] = '\0';
			return vrms_error_errno(error, -errno, "%s", root);
		}
		rc = lock_folder(folder, ret_lock);
	} while (rc == -ENOENT);
	return rc < 0 ? vrms_error_errno(error, rc, "%s", folder) : 0;
}

static int last_words(struct vrms_nbd_server *server, const char *program, struct vrms_error *error)
{
	char text[400];
	ssize_t size = read(server->words, text, sizeof(text) - 1);

	text[size > 0 ? size : 0] = '\0';
	text[strcspn(text, "\n")] = '\0';
	return vrms_error_set(error, -EIO, "%s", text[0] != '\0' ? text : program);
}

void vrms_nbd_server_explain(struct vrms_nbd_server *server, struct vrms_error *error)
{
	const struct vrms_error before = *error;

	last_words(server, before.text, error);
}

static int no_program(const char *program, struct vrms_error *error)
{
	return vrms_error_set(error, -ENOENT, "no program '%s'", program);
}

static int wait_listening(struct vrms_nbd_server *server, const char *program,
			  struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, START_MS);

	while (vrms_nbd_server_probe(server->socket) != 0) {
		int exit_code = vrms_fork_wait(server->pid, 0);

		if (exit_code >= 0) {
			server->pid = 0;
			return exit_code == 127 ? no_program(program, error)
						: last_words(server, program, error);
		}
		if (!vrms_deadline_pause(&deadline, POLL_MS)) {
			return vrms_error_set(error, -ETIMEDOUT, "%s did not listen for %d s",
					      program, START_MS / 1000);
		}
	}
	return 0;
}

/* Each request's buffer would be given back to the kernel and faulted in again, page by page, for
 * a fifteenth of a backup's processor time.  Source: mallopt(3), environment variables.
 *
 * The tunable puts the buffers into huge pages, for the reason given at vrms_io_buffer_new(). glibc
 * ignores it before 2.35.  Source: the glibc manual, "Memory Allocation Tunables". */
static void keep_buffers(void)
{
	setenv("MALLOC_MMAP_THRESHOLD_", "33554432", 0);
	setenv("MALLOC_TRIM_THRESHOLD_", "268435456", 0);
	setenv("GLIBC_TUNABLES", "glibc.malloc.hugetlb=1", 0);
}

static int spawn(struct vrms_nbd_server *server, const char *const *argv, struct vrms_error *error)
{
	const char *arguments[ARGUMENTS_MAX];
	char option[100];
	size_t count = 0;
	int words[2];

	while (argv[count] != NULL && count < ARGUMENTS_MAX - 2) {
		arguments[count] = argv[count];
		count++;
	}
	snprintf(option, sizeof(option), "--socket=%s", server->socket);
	arguments[count++] = option;
	arguments[count] = NULL;
	if (pipe2(words, O_CLOEXEC | O_NONBLOCK) < 0) {
		return vrms_error_errno(error, -errno, "pipe");
	}
	keep_buffers();
	/* The server is killed when we die: the next backup waits for the image, and an orderly end
	 * can take long on a busy host.  It has a process group of its own, because Ctrl-C is for
	 * us. */
	const struct vrms_child_spec spec = {.argv = arguments,
					     .output_fd = VRMS_CHILD_DEV_NULL,
					     .errors_fd = words[1],
					     .dies_with_parent = true};
	int rc = vrms_child_start(&spec, &server->pid);

	close(words[1]);
	server->words = words[0];
	if (rc == -ENOENT) {
		return no_program(argv[0], error);
	}
	return rc < 0 ? vrms_error_errno(error, rc, "%s", argv[0]) : 0;
}

int vrms_nbd_server_start(const char *const *argv, struct vrms_nbd_server **ret_server,
			  struct vrms_error *error)
{
	struct vrms_nbd_server *server VRMS_CLEANUP(vrms_nbd_server_stopp) =
	    vrms_xcalloc(1, sizeof(*server));
	int rc;

	server->words = server->folder_lock = -1;
	rc = vrms_nbd_folder_make(server->folder, sizeof(server->folder), &server->folder_lock,
				  error);
	if (rc < 0) {
		return rc;
	}
	snprintf(server->socket, sizeof(server->socket), "%s/nbd", server->folder);
	snprintf(server->uri, sizeof(server->uri), "nbd+unix:///?socket=%s", server->socket);
	rc = spawn(server, argv, error);
	if (rc == 0) {
		rc = wait_listening(server, argv[0], error);
	}
	if (rc == 0) {
		*ret_server = VRMS_TAKE(server);
	}
	return rc;
}

void vrms_nbd_server_stop(struct vrms_nbd_server *server)
{
	if (server == NULL) {
		return;
	}
	if (server->pid > 0) {
		/* Its image file is closed only when the process has ended. */
		vrms_fork_end(server->pid, STOP_MS, VRMS_FORK_NO_LIMIT);
	}
	vrms_closep(&server->words);
	if (server->folder[0] != '\0') {
		unlink(server->socket);
		rmdir(server->folder);
	}
	vrms_closep(&server->folder_lock);
	free(server);
}

const char *vrms_nbd_server_uri(const struct vrms_nbd_server *server)
{
	return server->uri;
}
