/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/files/guestfish.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/child.h"
#include "common/file.h"
#include "common/printable.h"
#include "common/alloc.h"

enum {
	BUFFER_BYTES = 1 << 16,
	TEXT_BYTES_MAX = 16 << 20,
	MESSAGES_BYTES = 4096,
	MARK_BYTES = 33, /* 32 digits and a newline */
	VARIABLES_MAX = 32,
	POLL_MS = 200,
	END_MS = 10000,
	EXIT_NO_PROGRAM = 127,
};

/* guestfish frames no answer, so each command is followed by an "echo" of a random mark, which no
 * guest can know.  The mark is the last thing that guestfish writes before it waits again. */
struct vrms_guestfish {
	const atomic_bool *stop;
	uid_t user;
	gid_t group;
	char folder[32], socket[48];
	pid_t pid;
	FILE *commands;
	int answers_fd, messages_fd;
	off_t messages_offset; /* at which those of the last command begin */
	char mark[MARK_BYTES + 1];
	bool is_answering;
	char buffer[BUFFER_BYTES];
	size_t given, filled; /* bytes of the buffer that the caller has had, and that were read */
};

static int choose_user(struct vrms_guestfish *fish, struct vrms_error *error)
{
	fish->user = geteuid();
	fish->group = getegid();
	if (fish->user != 0) {
		return 0;
	}
	const struct passwd *nobody = getpwnam("nobody");

	if (nobody == NULL || nobody->pw_uid == 0) {
		return vrms_error_set(error, -EPERM,
				      "libguestfs runs as the user 'nobody', who does not exist");
	}
	fish->user = nobody->pw_uid;
	fish->group = nobody->pw_gid;
	return 0;
}

/* The directory stays ours, so the user cannot replace the socket.  Only "work" is the user's. */
static int make_folder(struct vrms_guestfish *fish, struct vrms_error *error)
{
	char folder[] = "/tmp/vrms-files.XXXXXX", work[sizeof(fish->socket)];

	if (mkdtemp(folder) == NULL) {
		return vrms_error_errno(error, -errno, "%s", folder);
	}
	strcpy(fish->folder, folder);
	snprintf(fish->socket, sizeof(fish->socket), "%s/disks", folder);
	snprintf(work, sizeof(work), "%s/work", folder);
	if (mkdir(work, 0700) < 0 || chown(work, fish->user, fish->group) < 0 ||
	    chown(folder, (uid_t)-1, fish->group) < 0 ||
	    chmod(folder, geteuid() == 0 ? 0710 : 0700) < 0) {
		return vrms_error_errno(error, -errno, "%s", folder);
	}
	return 0;
}

/* Our environment may hold secrets, so only the settings of libguestfs are passed on. */
static void choose_variables(const char **variables)
{
	static const char *const prefixes[] = {"PATH=", "LIBGUESTFS_", "SUPERMIN_"};
	size_t count = 0;

	for (char **variable = environ; *variable != NULL; variable++) {
		for (size_t i = 0; i < VRMS_COUNT_OF(prefixes) && count < VARIABLES_MAX; i++) {
			if (strncmp(*variable, prefixes[i], strlen(prefixes[i])) == 0) {
				variables[count++] = *variable;
			}
		}
	}
	variables[count] = NULL;
}

static int spawn(struct vrms_guestfish *fish, int input_fd, int output_fd)
{
	char user[32], group[32], groups[32] = "--clear-groups", scratch[64], sockets[64];
	const char *variables[VARIABLES_MAX + 1];
	struct stat kvm;

	snprintf(user, sizeof(user), "--reuid=%u", fish->user);
	snprintf(group, sizeof(group), "--regid=%u", fish->group);
	if (stat("/dev/kvm", &kvm) == 0 && kvm.st_gid != 0) {
		snprintf(groups, sizeof(groups), "--groups=%u", kvm.st_gid);
	}
	snprintf(scratch, sizeof(scratch), "LIBGUESTFS_TMPDIR=%s/work", fish->folder);
	snprintf(sockets, sizeof(sockets), "XDG_RUNTIME_DIR=%s/work", fish->folder);
	choose_variables(variables);

	/* The first words are left out if we are not root.  If we die, guestfish ends at the end of
	 * its input. */
	enum { SETPRIV_WORDS = 6 };
	const char *const *argv =
	    VRMS_ARGV("setpriv", user, group, groups, "--inh-caps=-all", "--no-new-privs", "env",
		      "--chdir=/", scratch, sockets, "LIBGUESTFS_BACKEND=direct", "guestfish");
	const struct vrms_child_spec spec = {
	    .argv = geteuid() == 0 ? argv : argv + SETPRIV_WORDS,
	    .envp = variables,
	    .group = VRMS_CHILD_OWN_SESSION,
	    .closes_other_fds = true,
	    .input_fd = input_fd,
	    .output_fd = output_fd,
	    .errors_fd = fish->messages_fd,
	};

	return vrms_child_start(&spec, &fish->pid);
}

static int start_child(struct vrms_guestfish *fish, struct vrms_error *error)
{
	int input[2], output[2];
	uint64_t random[2];

	fish->messages_fd = memfd_create("guestfish", MFD_CLOEXEC);
	if (fish->messages_fd < 0 || getrandom(random, sizeof(random), 0) != sizeof(random) ||
	    pipe2(output, O_CLOEXEC) < 0) {
		return vrms_error_errno(error, -errno, "starting guestfish");
	}
	int output_fd VRMS_CLEANUP(vrms_closep) = output[1];

	fish->answers_fd = output[0];
	snprintf(fish->mark, sizeof(fish->mark), "%016" PRIx64 "%016" PRIx64 "\n", random[0],
		 random[1]);
	if (pipe2(input, O_CLOEXEC) < 0) {
		return vrms_error_errno(error, -errno, "starting guestfish");
	}
	int input_fd VRMS_CLEANUP(vrms_closep) = input[0];

	fish->commands = VRMS_ALLOCATED(fdopen(input[1], "w"));
	int rc = spawn(fish, input_fd, output_fd);

	if (rc < 0) {
		return vrms_error_errno(error, rc, "starting guestfish");
	}
	return 0;
}

int vrms_guestfish_start(const atomic_bool *stop, struct vrms_guestfish **ret_fish,
			 struct vrms_error *error)
{
	struct vrms_guestfish *fish VRMS_CLEANUP(vrms_guestfish_endp) =
	    vrms_xcalloc(1, sizeof(*fish));

	fish->stop = stop;
	fish->answers_fd = fish->messages_fd = -1;
	int rc = choose_user(fish, error);

	if (rc == 0) {
		rc = make_folder(fish, error);
	}
	if (rc == 0) {
		rc = start_child(fish, error);
	}
	if (rc == 0) {
		rc = vrms_guestfish_ask(fish, VRMS_ARGV("echo"), NULL, error);
	}
	if (rc == 0) {
		*ret_fish = VRMS_TAKE(fish);
	}
	return rc;
}

void vrms_guestfish_end(struct vrms_guestfish *fish)
{
	if (fish == NULL) {
		return;
	}
	/* The disks are read-only, so nothing is gained by an orderly shutdown. */
	if (fish->pid > 0) {
		vrms_fork_end(-fish->pid, 0, END_MS);
	}
	if (fish->commands != NULL) {
		fclose(fish->commands);
	}
	vrms_closep(&fish->answers_fd);
	vrms_closep(&fish->messages_fd);
	/* rm(1) is safe in a tree that another user can change meanwhile. */
	if (fish->folder[0] != '\0') {
		/* What remains is in /tmp, and closed to other users. */
		(void)!VRMS_CHILD_CHECK(END_MS, NULL, "rm", "-rf", fish->folder);
	}
	free(fish);
}

const char *vrms_guestfish_socket(const struct vrms_guestfish *fish)
{
	return fish->socket;
}

int vrms_guestfish_grant(const struct vrms_guestfish *fish, struct vrms_error *error)
{
	if (chmod(fish->socket, 0600) < 0 || chown(fish->socket, fish->user, fish->group) < 0) {
		return vrms_error_errno(error, -errno, "%s", fish->socket);
	}
	return 0;
}

/* Returns the first error of libguestfs among the last command's messages, or else their first
 * line.  Errors of QEMU and supermin stand before it, and advice follows it. */
static struct vrms_printable last_message(const struct vrms_guestfish *fish)
{
	static const char prefix[] = "libguestfs: error: ";
	char text[MESSAGES_BYTES] = "";

	if (pread(fish->messages_fd, text, sizeof(text) - 1, fish->messages_offset) <= 0) {
		return vrms_printable("");
	}
	char *line = strstr(text, prefix) != NULL ? strstr(text, prefix) + strlen(prefix) : text;

	line[strcspn(line, "\n")] = '\0';
	return vrms_printable(line);
}

int vrms_guestfish_check(struct vrms_guestfish *fish, struct vrms_error *error)
{
	struct vrms_printable message = last_message(fish);

	if (message.text[0] != '\0') {
		return vrms_error_set(error, -EIO, "%s", message.text);
	}
	return 0;
}

static int explain_end(struct vrms_guestfish *fish, struct vrms_error *error)
{
	int exit_code = vrms_fork_wait(fish->pid, END_MS);

	if (exit_code >= 0) {
		fish->pid = 0;
	}
	if (exit_code == EXIT_NO_PROGRAM) {
		return vrms_error_set(error, -ENOENT,
				      "libguestfs is not installed (Debian packages: guestfish "
				      "libguestfs-xfs)");
	}
	if (vrms_guestfish_check(fish, error) < 0) {
		return -EIO;
	}
	return vrms_error_set(error, -EIO, "guestfish ended with status %d", exit_code);
}

static int fill(struct vrms_guestfish *fish, struct vrms_error *error)
{
	struct pollfd answers = {.fd = fish->answers_fd, .events = POLLIN};

	do {
		if (atomic_load(fish->stop)) {
			return vrms_error_set(error, -ECANCELED, "stopped");
		}
	} while (poll(&answers, 1, POLL_MS) <= 0);
	ssize_t size = read(answers.fd, fish->buffer + fish->filled, BUFFER_BYTES - fish->filled);

	if (size <= 0) {
		return explain_end(fish, error);
	}
	fish->filled += (size_t)size;
	return 0;
}

/* The last bytes are held back, because they may turn out to be the mark. */
ssize_t vrms_guestfish_read(struct vrms_guestfish *fish, const void **ret_data,
			    struct vrms_error *error)
{
	fish->filled -= fish->given;
	memmove(fish->buffer, fish->buffer + fish->given, fish->filled);
	fish->given = 0;
	*ret_data = fish->buffer;
	while (fish->is_answering && fish->given == 0) {
		int rc = fill(fish, error);

		if (rc < 0) {
			return rc;
		}
		fish->given = fish->filled - MIN(fish->filled, MARK_BYTES);
		if (fish->filled >= MARK_BYTES &&
		    memcmp(fish->buffer + fish->given, fish->mark, MARK_BYTES) == 0) {
			fish->filled = fish->given;
			fish->is_answering = false;
		}
	}
	return (ssize_t)fish->given;
}

/* Every byte is escaped, because guestfish gives a meaning to quotes, "!", "|" and newlines.
 * Source: guestfish(1), "ESCAPE SEQUENCES IN DOUBLE QUOTED ARGUMENTS". */
int vrms_guestfish_send(struct vrms_guestfish *fish, const char *const *words,
			struct vrms_error *error)
{
	const void *skipped;
	ssize_t size;

	while ((size = vrms_guestfish_read(fish, &skipped, error)) != 0) {
		if (size < 0) {
			return (int)size;
		}
	}
	fputs(words[0], fish->commands);
	for (size_t i = 1; words[i] != NULL; i++) {
		fputs(" \"", fish->commands);
		for (const char *at = words[i]; *at != '\0'; at++) {
			fprintf(fish->commands, "\\x%02x", (unsigned char)*at);
		}
		fputc('"', fish->commands);
	}
	fprintf(fish->commands, "\necho %s", fish->mark);
	fish->messages_offset = lseek(fish->messages_fd, 0, SEEK_CUR);
	fish->is_answering = true;
	return fflush(fish->commands) != 0 ? explain_end(fish, error) : 0;
}

static int collect(struct vrms_guestfish *fish, FILE *stream, struct vrms_error *error)
{
	const void *data;
	ssize_t size;

	while ((size = vrms_guestfish_read(fish, &data, error)) > 0) {
		if (ftell(stream) > TEXT_BYTES_MAX || fwrite(data, (size_t)size, 1, stream) != 1) {
			return vrms_error_set(error, -EFBIG, "the answer of guestfish is too long");
		}
	}
	return (int)size;
}

int vrms_guestfish_ask(struct vrms_guestfish *fish, const char *const *words, char **ret_text,
		       struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size;
	int rc = vrms_guestfish_send(fish, words, error);

	if (rc < 0) {
		return rc;
	}
	FILE *stream = open_memstream(&text, &size);

	rc = stream != NULL ? collect(fish, stream, error) : 0;
	if (stream == NULL || fclose(stream) != 0) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	if (rc == 0 && size > 0 && text[size - 1] == '\n') {
		text[size - 1] = '\0';
	}
	if (rc == 0 && ret_text != NULL) {
		*ret_text = VRMS_TAKE(text);
	}
	return rc;
}
