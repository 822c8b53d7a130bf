/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/vm_record.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "hypervisor/records/vm_cache.h"
#include "common/file.h"
#include "common/log.h"
#include "common/parse.h"

/* The file is three lines: a word, UUID (may be empty), name.  A name cannot hold a line break. */
enum { MEMORY_BYTES_MAX = VRMS_UUID_TEXT_BYTES + VRMS_DOMAIN_NAME_BYTES + sizeof("starting") };
enum { NUMBER_BYTES = 24 };

static int make_path(const char *instance, char path[PATH_MAX], struct vrms_error *error)
{
	int rc = vrms_vm_cache_path(instance, "domain", path, PATH_MAX);

	return rc == 0 ? 0
		       : vrms_error_errno(error, rc, "path of what resource \"%s\" runs", instance);
}

static const char *word_for(const struct vrms_vm_memory *memory)
{
	return memory->is_running ? "running" : memory->is_starting ? "starting" : "off";
}

static int parse(char *text, struct vrms_vm_memory *memory)
{
	const char *word = strsep(&text, "\n");
	const char *uuid = strsep(&text, "\n");
	const char *name = strsep(&text, "\n");

	memory->is_running = strcmp(word, "running") == 0;
	memory->is_starting = strcmp(word, "starting") == 0;
	if (text == NULL || *text != '\0' || name[0] == '\0' ||
	    strlen(name) >= sizeof(memory->id.name) || strcmp(word, word_for(memory)) != 0) {
		return -EBADMSG;
	}
	memcpy(memory->id.name, name, strlen(name) + 1);
	memory->id.uuid[0] = '\0';
	return uuid[0] == '\0' || vrms_uuid_normalise(uuid, memory->id.uuid) == 0 ? 0 : -EBADMSG;
}

int vrms_vm_memory_read(const char *instance, struct vrms_vm_memory *ret_memory,
			struct vrms_error *error)
{
	char path[PATH_MAX];
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_vm_memory memory;
	int rc = make_path(instance, path, error);

	if (rc == 0) {
		rc = vrms_file_read(path, MEMORY_BYTES_MAX, &text, NULL, error);
	}
	if (rc < 0) {
		return rc;
	}
	if (parse(text, &memory) < 0) {
		return vrms_error_set(error, -EBADMSG, "%s: not a domain's state, UUID and name",
				      path);
	}
	*ret_memory = memory;
	return 0;
}

int vrms_vm_memory_write(const char *instance, const struct vrms_vm_memory *memory,
			 struct vrms_error *error)
{
	char path[PATH_MAX];
	char text[MEMORY_BYTES_MAX + 1];
	int rc = make_path(instance, path, error);
	if (rc < 0) {
		return rc;
	}
	(void)snprintf(text, sizeof(text), "%s\n%s\n%s\n", word_for(memory), memory->id.uuid,
		       memory->id.name);
	char *old VRMS_CLEANUP(vrms_freep) = vrms_file_load(MEMORY_BYTES_MAX, "%s", path);

	if (old != NULL && strcmp(old, text) == 0) {
		return 0;
	}
	return vrms_vm_file_write(path, text, error);
}

int64_t vrms_vm_number_read(const char *instance, const char *kind)
{
	char path[PATH_MAX];

	if (vrms_vm_cache_path(instance, kind, path, sizeof(path)) < 0) {
		return VRMS_VM_NO_NUMBER;
	}
	char *text VRMS_CLEANUP(vrms_freep) = vrms_file_load(NUMBER_BYTES, "%s", path);

	return vrms_int_or(text, 0, INT64_MAX / 2, VRMS_VM_NO_NUMBER);
}

void vrms_vm_number_write(const char *instance, const char *kind, int64_t number)
{
	char path[PATH_MAX], text[NUMBER_BYTES];
	struct vrms_error error = {.text = ""};

	if (vrms_vm_number_read(instance, kind) == number ||
	    vrms_vm_cache_path(instance, kind, path, sizeof(path)) < 0) {
		return;
	}
	(void)unlink(path); /* The old number must not outlast a write that fails. */
	(void)snprintf(text, sizeof(text), "%" PRId64, number);
	if (number != VRMS_VM_NO_NUMBER && vrms_vm_file_write(path, text, &error) < 0) {
		vrms_log(LOG_WARNING, "%s", error.text);
	}
}
