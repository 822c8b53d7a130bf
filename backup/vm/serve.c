/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/serve.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "backup/disk/nbd_server.h"
#include "backup/repository/format.h"
#include "backup/vm/job_note.h"
#include "backup/vm/qemu_guest.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/fork.h"
#include "common/alloc.h"
#include "common/host.h"

enum {
	ARGUMENTS_MAX = 22,
	START_MS = 30000,
	STOP_MS = 5000,
	POLL_MS = 5,
	EXIT_NO_PROGRAM = 127,
	LOG_BYTES_MAX = 1 << 16
};

static const char program[] = "nbdkit";
static const char patience_s[] = "60";
static const char plugin_file[] = "nbdkit-vrms-backup-plugin.so";

struct command {
	char *argv[ARGUMENTS_MAX];
	size_t count;
	char plugin[PATH_MAX];
	char ready_path[VRMS_SERVE_SOCKET_BYTES + sizeof(".ready")];
	char log_path[VRMS_SERVE_SOCKET_BYTES + sizeof(".log")];
};

static void command_done(struct command *command)
{
	for (size_t i = 0; i < command->count; i++) {
		free(command->argv[i]);
	}
}

static const char qemu_folder[] = "/run/libvirt/vrms";

/* A name that does not fit, or would leave the folder, is replaced by its checksum. */
static void name_socket(const char *folder, const char *vm, uint64_t sequence, char *ret_socket)
{
	if (strchr(vm, '/') != NULL ||
	    snprintf(ret_socket, VRMS_SERVE_SOCKET_BYTES, "%s/vrms-backup-%s@%" PRIu64 ".nbd",
		     folder, vm, sequence) >= VRMS_SERVE_SOCKET_BYTES) {
		snprintf(ret_socket, VRMS_SERVE_SOCKET_BYTES,
			 "%s/vrms-backup-%016" PRIx64 "@%" PRIu64 ".nbd", folder,
			 vrms_checksum(vm, strlen(vm)), sequence);
	}
}

int vrms_serve_socket(const char *vm, uint64_t sequence, char *ret_socket, struct vrms_error *error)
{
	char folder[40] = "/run";
	int rc = access(folder, W_OK) == 0 ? 0 : vrms_private_folder(folder, sizeof(folder), error);

	if (rc == 0) {
		name_socket(folder, vm, sequence, ret_socket);
	}
	return rc;
}

int vrms_serve_socket_of_vm(const char *vm, uint64_t sequence, char *ret_socket,
			    struct vrms_error *error)
{
	if (geteuid() != 0 || access("/run/libvirt", W_OK) < 0 ||
	    (mkdir(qemu_folder, 0711) < 0 && errno != EEXIST)) {
		return vrms_serve_socket(vm, sequence, ret_socket, error);
	}
	if (snprintf(ret_socket, VRMS_SERVE_SOCKET_BYTES, "%s/%" PRIu64 VRMS_QEMU_SOCKET_MARK "%s",
		     qemu_folder, sequence, vm) >= VRMS_SERVE_SOCKET_BYTES) {
		name_socket(qemu_folder, vm, sequence, ret_socket);
	}
	return 0;
}

static bool is_plain(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
	       strchr("-._~/@:", c) != NULL;
}

static void append_escaped(char **uri, const char *text)
{
	for (; *text != '\0'; text++) {
		if (is_plain(*text)) {
			vrms_xappendf(uri, "%c", *text);
		} else {
			vrms_xappendf(uri, "%%%02X", (unsigned int)(unsigned char)*text);
		}
	}
}

char *vrms_serve_uri(const char *socket, const char *disk)
{
	char *uri = vrms_xstrdup("nbd+unix:///");

	append_escaped(&uri, disk);
	vrms_xappendf(&uri, "?socket=");
	append_escaped(&uri, socket);
	return uri;
}

static void add(struct command *command, const char *argument)
{
	command->argv[command->count++] = vrms_xstrdup(argument);
}

/* name=value; nothing without a value. */
static void add_setting(struct command *command, const char *name, const char *value)
{
	if (value != NULL) {
		command->argv[command->count++] = vrms_xasprintf("%s=%s", name, value);
	}
}

/* Clears the socket's place and builds the command. */
static int prepare(const struct vrms_serve *serve, bool ends_with_last, struct command *command,
		   struct vrms_error *error)
{
	const char *folder =
	    vrms_getenv("VRMS_LIBEXECDIR", VRMS_LIBEXECDIR); /* for runs from a build tree */
	char point[300];
	int rc = vrms_serve_clear(serve->socket, error);

	snprintf(command->plugin, sizeof(command->plugin), "%s/%s", folder, plugin_file);
	snprintf(point, sizeof(point), "%s@%" PRIu64, serve->vm, serve->sequence);
	add(command, program);
	add(command, "--foreground");
	add(command, "--unix");
	add(command, serve->socket);
	if (ends_with_last) {
		snprintf(command->ready_path, sizeof(command->ready_path), "%s.ready",
			 serve->socket);
		snprintf(command->log_path, sizeof(command->log_path), "%s.log", serve->socket);
		add(command, "--filter=exitlast");
	}
	add(command, serve->is_writable ? "--filter=cow" : "--readonly");
	add(command, command->plugin);
	add_setting(command, "repository", serve->repository);
	add_setting(command, "config", serve->config);
	add_setting(command, "as-of", serve->as_of);
	add_setting(command, "point", point);
	add_setting(command, "key-file", serve->key_file);
	add_setting(command, "key-command", serve->key_command);
	add_setting(command, "disk", serve->disk);
	add_setting(command, "outlives", serve->outlives ? "yes" : NULL);
	add_setting(command, "patience", ends_with_last ? patience_s : NULL);
	add_setting(command, "ready", ends_with_last ? command->ready_path : NULL);
	if (rc == 0 && access(command->plugin, R_OK) < 0) {
		return vrms_error_errno(error, -errno, "%s", command->plugin);
	}
	return rc;
}

int vrms_serve_clear(const char *path, struct vrms_error *error)
{
	struct stat status;
	int rc;

	if (lstat(path, &status) == 0 && !S_ISSOCK(status.st_mode)) {
		return vrms_error_set(error, -EEXIST, "'%s' exists and is no socket", path);
	}
	if (strlen(path) >= VRMS_SERVE_SOCKET_BYTES) {
		return vrms_error_set(error, -ENAMETOOLONG, "socket '%s': the name is too long",
				      path);
	}
	rc = vrms_nbd_server_probe(path);
	if (rc == 0) {
		return vrms_error_set(error, -EADDRINUSE, "socket '%s': somebody listens there",
				      path);
	}
	if (rc == -ECONNREFUSED && unlink(path) < 0) {
		return vrms_error_errno(error, -errno, "socket '%s'", path);
	}
	return 0;
}

int vrms_serve_exec(const struct vrms_serve *serve, struct vrms_error *error)
{
	struct command command VRMS_CLEANUP(command_done) = {.count = 0};
	int rc = prepare(serve, false, &command, error);

	if (rc < 0) {
		return rc;
	}
	execvp(program, command.argv);
	return vrms_error_errno(error, -errno, "%s (Debian package: nbdkit)", program);
}

static int why_ended(int exit_code, const char *log_path, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size;

	if (exit_code == EXIT_NO_PROGRAM) {
		return vrms_error_set(error, -ENOENT, "no program '%s' (Debian package: nbdkit)",
				      program);
	}
	if (vrms_file_read(log_path, LOG_BYTES_MAX, &text, &size, NULL) < 0 || size == 0) {
		return vrms_error_set(error, -EIO, "%s ended with status %d", program,
				      exit_code > 128 ? exit_code - 128 : W_EXITCODE(exit_code, 0));
	}
	text[strcspn(text, "\n")] = '\0';
	return vrms_error_set(error, -EIO, "%s", text);
}

/* The plugin says when it serves.  A knock at the socket would be a client that came and went, and
 * end the server. */
static int wait_ready(const struct command *command, pid_t pid, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, START_MS);

	while (unlink(command->ready_path) < 0) {
		int exit_code = vrms_fork_wait(pid, 0);

		if (exit_code >= 0) {
			return why_ended(exit_code, command->log_path, error);
		}
		if (!vrms_deadline_pause(&deadline, POLL_MS)) {
			vrms_fork_end(pid, 0, VRMS_FORK_NO_LIMIT);
			return vrms_error_set(error, -ETIMEDOUT, "%s did not serve for %d s",
					      program, START_MS / 1000);
		}
	}
	return 0;
}

int vrms_serve_start(const struct vrms_serve *serve, pid_t *ret_pid, struct vrms_error *error)
{
	struct command command VRMS_CLEANUP(command_done) = {.count = 0};
	int words VRMS_CLEANUP(vrms_closep) = -1;
	pid_t pid;
	int rc = prepare(serve, true, &command, error);

	if (rc < 0) {
		return rc;
	}
	unlink(command.ready_path); /* of one that was killed at its start */
	unlink(command.log_path);
	words = open(command.log_path, O_WRONLY | O_CREAT | O_EXCL | O_APPEND | O_CLOEXEC, 0600);
	if (words < 0) {
		return vrms_error_errno(error, -errno, "%s", command.log_path);
	}
	/* The server writes its errors to a file, because it may outlive us by far, and nothing
	 * else explains a guest's I/O error. */
	const struct vrms_child_spec spec = {.argv = (const char *const *)command.argv,
					     .group = VRMS_CHILD_OWN_SESSION,
					     .output_fd = VRMS_CHILD_DEV_NULL,
					     .errors_fd = words};

	rc = vrms_child_start(&spec, &pid);
	if (rc == -ENOENT) {
		rc = why_ended(EXIT_NO_PROGRAM, command.log_path, error);
	} else {
		rc = rc < 0 ? vrms_error_errno(error, rc, "%s", program)
			    : wait_ready(&command, pid, error);
	}
	if (rc < 0) {
		unlink(command.log_path);
	}
	*ret_pid = rc == 0 ? pid : 0;
	return rc;
}

void vrms_serve_stop(const struct vrms_serve *serve, pid_t pid)
{
	char log_path[VRMS_SERVE_SOCKET_BYTES + sizeof(".log")];

	vrms_fork_end(pid, STOP_MS, VRMS_FORK_NO_LIMIT);
	unlink(serve->socket);
	snprintf(log_path, sizeof(log_path), "%s.log", serve->socket);
	unlink(log_path);
}
