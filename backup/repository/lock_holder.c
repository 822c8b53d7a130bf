/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repository/lock_holder.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <jansson.h>

#include "backup/repository/crypto.h"
#include "backup/repository/file_io.h"
#include "common/file.h"
#include "common/host.h"
#include "common/process.h"
#include "common/utf8.h"

enum { FILE_MAX = 4096 };

/* First line of a small file, cut; empty when it cannot be read. */
static void read_line(const char *path, char *ret_text, size_t size)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	ret_text[0] = '\0';
	if (vrms_file_read(path, FILE_MAX, &text, NULL, NULL) == 0) {
		text[strcspn(text, "\n")] = '\0';
		snprintf(ret_text, size, "%s", text);
	}
}

/* The addresses of real network cards, in any order: a sum. */
static uint64_t sum_cards(void)
{
	glob_t cards VRMS_CLEANUP(globfree) = vrms_glob(0, "/sys/class/net/*");
	uint64_t sum = 0;

	for (size_t i = 0; i < cards.gl_pathc; i++) {
		char path[300], address[64];

		snprintf(path, sizeof(path), "%s/device", cards.gl_pathv[i]);
		if (access(path, F_OK) == 0) {
			snprintf(path, sizeof(path), "%s/address", cards.gl_pathv[i]);
			read_line(path, address, sizeof(address));
			sum += vrms_checksum(address, strlen(address));
		}
	}
	return sum;
}

/* Cloned hosts have one machine-id (machine-id(5) warns of it), but not one name and one set of
 * network cards. */
static void describe_machine(char *ret_text, size_t size)
{
	char machine[40], boot[VRMS_BOOT_ID_BYTES] = "", space[40], own[20] = "";
	ssize_t length = readlink("/proc/self/ns/pid", space, sizeof(space) - 1);
	const char *host = vrms_host_name();

	space[length > 0 ? length : 0] = '\0';
	read_line("/etc/machine-id", machine, sizeof(machine));
	(void)!vrms_host_boot_id(boot, NULL);
	if (machine[0] != '\0') {
		snprintf(own, sizeof(own), "-%016" PRIx64,
			 vrms_checksum(host, strlen(host)) + sum_cards());
	}
	snprintf(ret_text, size, "%s%s %s %s", machine, own, boot, space);
}

int vrms_lock_holder_fill(struct vrms_lock_holder *holder, struct vrms_error *error)
{
	struct vrms_id id;
	struct vrms_process_stat process;
	int rc = vrms_random_fill(&id, sizeof(id), error);

	if (rc < 0) {
		return rc;
	}
	vrms_id_print(&id, holder->id);
	holder->pid = getpid();
	holder->beat = 1;
	rc = vrms_process_stat(NULL, getpid(), &process, NULL);
	if (rc < 0) {
		return vrms_error_errno(error, rc, "lock");
	}
	holder->start = process.start_ticks;
	snprintf(holder->host, sizeof(holder->host), "%s", vrms_host_name());
	describe_machine(holder->machine, sizeof(holder->machine));
	return 0;
}

char *vrms_lock_holder_print(const struct vrms_lock_holder *holder)
{
	json_t *value =
	    json_pack("{s:i,s:s,s:s,s:s,s:s,s:I,s:I,s:I}", "kind", (int)holder->kind, "id",
		      holder->id, "purpose", holder->purpose, "host", holder->host, "machine",
		      holder->machine, "pid", (json_int_t)holder->pid, "start",
		      (json_int_t)holder->start, "beat", (json_int_t)holder->beat);
	char *text = value != NULL ? json_dumps(value, JSON_COMPACT) : NULL;

	json_decref(value);
	return text;
}

/* ret_text: FILE_MAX bytes. */
static int read_text(const char *path, char *ret_text)
{
	uint64_t bytes;
	int fd VRMS_CLEANUP(vrms_closep) = vrms_io_open_regular(AT_FDCWD, path, &bytes);
	ssize_t size;

	if (fd < 0) {
		return fd;
	}
	size = read(fd, ret_text, FILE_MAX - 1);
	ret_text[size > 0 ? size : 0] = '\0';
	return size < 0 ? -errno : 0;
}

int vrms_lock_holder_read(const char *path, struct vrms_lock_holder *ret_holder)
{
	json_t *value VRMS_CLEANUP(json_decrefp) = NULL;
	char text[FILE_MAX];
	const char *id, *purpose, *host, *machine;
	json_int_t pid, start, beat;
	int kind, rc = read_text(path, text);

	memset(ret_holder, 0, sizeof(*ret_holder));
	if (rc < 0) {
		return rc;
	}
	value = json_loads(text, 0, NULL);
	if (value == NULL ||
	    json_unpack(value, "{s:i,s:s,s:s,s:s,s:s,s:I,s:I,s:I}", "kind", &kind, "id", &id,
			"purpose", &purpose, "host", &host, "machine", &machine, "pid", &pid,
			"start", &start, "beat", &beat) != 0) {
		return -EBADMSG;
	}
	ret_holder->kind = (enum vrms_lock_kind)kind;
	snprintf(ret_holder->id, sizeof(ret_holder->id), "%s", id);
	snprintf(ret_holder->purpose, sizeof(ret_holder->purpose), "%s", purpose);
	snprintf(ret_holder->host, sizeof(ret_holder->host), "%s", host);
	snprintf(ret_holder->machine, sizeof(ret_holder->machine), "%s", machine);
	vrms_utf8_mask_controls(ret_holder->purpose);
	vrms_utf8_mask_controls(ret_holder->host);
	ret_holder->pid = pid;
	ret_holder->start = (uint64_t)start;
	ret_holder->beat = (uint64_t)beat;
	return 0;
}

/* Same machine but another boot: the process cannot have survived. */
static bool is_earlier_boot(const char *theirs, const char *ours)
{
	size_t machine = strcspn(ours, " ");
	size_t boot = strcspn(ours + machine + 1, " ");

	return machine > 0 && boot > 0 && strncmp(theirs, ours, machine + 1) == 0 &&
	       strncmp(theirs + machine + 1, ours + machine + 1, boot + 1) != 0;
}

bool vrms_lock_holder_is_near(const struct vrms_lock_holder *holder)
{
	char machine[sizeof(holder->machine)];

	describe_machine(machine, sizeof(machine));
	return strcmp(holder->machine, machine) == 0 && holder->pid > 0;
}

bool vrms_lock_holder_is_dead(const struct vrms_lock_holder *holder)
{
	char machine[sizeof(holder->machine)];
	struct vrms_process_stat process;
	int rc;

	describe_machine(machine, sizeof(machine));
	if (is_earlier_boot(holder->machine, machine)) {
		return true;
	}
	if (strcmp(holder->machine, machine) != 0 || holder->pid <= 0) {
		return false;
	}
	rc = vrms_process_stat(NULL, (pid_t)holder->pid, &process, NULL);
	return rc == -ENOENT || (rc == 0 && process.start_ticks != holder->start);
}
