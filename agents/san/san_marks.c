/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/san/san_marks.h"

#include <errno.h>
#include <glob.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/file.h"
#include "san/key_file.h"

enum { MARKS_BYTES_MAX = 65536 };

static const char *const words[] = {
    [VRMS_SAN_MARK_NONE] = "none\n", [VRMS_SAN_MARK_LEFT] = "left\n",
    [VRMS_SAN_MARK_IN] = "in\n",     [VRMS_SAN_MARK_IN_WITH_MARKER] = "witnessed\n",
    [VRMS_SAN_MARK_OUT] = "out\n",
};

static void print_path(const struct vrms_san *san, size_t index, char path[PATH_MAX])
{
	const char *unit = vrms_san_lun_unit(&san->luns.luns[index]);

	snprintf(path, PATH_MAX, VRMS_SAN_MARKS_FOLDER "/%" PRIx64 "-%.*s", san->node->key,
		 (int)strcspn(unit, "?"), unit);
	for (char *c = path + sizeof(VRMS_SAN_MARKS_FOLDER); *c != '\0'; c++) {
		*c = *c == '/' ? '-' : *c;
	}
}

/* The first release's SanLun has a line "GENERATION ADDRESS" for each LUN with the node's key. */
static bool has_old_mark(const struct vrms_san_lun *lun)
{
	char ending[PATH_MAX];
	bool is_marked = false;
	glob_t found VRMS_CLEANUP(globfree) = vrms_glob(0, "/run/vrms/SanLun-*.keys");

	snprintf(ending, sizeof(ending), "/%s\n", vrms_san_lun_unit(lun));
	for (size_t i = 0; i < found.gl_pathc && !is_marked; i++) {
		char *text VRMS_CLEANUP(vrms_freep) =
		    vrms_file_load(MARKS_BYTES_MAX, "%s", found.gl_pathv[i]);

		is_marked = text != NULL && strstr(text, ending) != NULL;
	}
	return is_marked;
}

struct vrms_san_marked vrms_san_mark_read(const struct vrms_san *san, size_t index)
{
	struct vrms_san_marked marked = {.mark = VRMS_SAN_MARK_OUT};
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	char path[PATH_MAX];
	struct stat status;

	print_path(san, index, path);
	int rc = vrms_file_read(path, MARKS_BYTES_MAX, &text, NULL, NULL);
	if (rc == -ENOENT) {
		marked.mark =
		    has_old_mark(&san->luns.luns[index]) ? VRMS_SAN_MARK_IN : VRMS_SAN_MARK_NONE;
	}
	for (size_t i = 0; rc == 0 && i < VRMS_COUNT_OF(words); i++) {
		if (strcmp(text, words[i]) == 0 && stat(path, &status) == 0) {
			marked = (struct vrms_san_marked){(enum vrms_san_mark)i, status.st_mtim};
		}
	}
	return marked;
}

/* QEMU has to get through them, whatever the caller's umask is. */
static int make_folders(const char *path, struct vrms_error *error)
{
	mode_t before = umask(022);
	int rc = vrms_file_mkdir_all(path, 0755, error);

	umask(before);
	return rc;
}

int vrms_san_mark_write(const struct vrms_san *san, size_t index, enum vrms_san_mark mark,
			struct vrms_error *error)
{
	char path[PATH_MAX];
	int rc = make_folders(VRMS_SAN_MARKS_FOLDER, error);

	print_path(san, index, path);
	return rc < 0 ? rc : vrms_file_write(path, words[mark], strlen(words[mark]), 0644, error);
}

int vrms_san_guests_tell(const struct vrms_san *san, enum vrms_san_news news,
			 struct vrms_error *error)
{
	const char *path = san->key_file;
	struct vrms_san_key_file keys = {0};
	char line[VRMS_SAN_KEY_LINE_BYTES];
	char *folder VRMS_CLEANUP(vrms_freep) = strdup(path);
	char *slash = folder != NULL ? strrchr(folder, '/') : NULL;

	if (slash == NULL || slash == folder) {
		return vrms_error_set(error, -EINVAL, "key_file: \"%s\" is no absolute path", path);
	}
	*slash = '\0';
	int rc = make_folders(folder, error);
	if (rc < 0) {
		return rc;
	}
	vrms_san_key_file_read(path, &keys); /* without one this is the first term */
	keys.node = san->node->key;
	keys.guests = san->node->guests_key;
	keys.marker = san->node->marker_key;
	keys.fence_epoch += news == VRMS_SAN_NEWS_FENCED;
	keys.has_reregistration = news == VRMS_SAN_NEWS_REREGISTRATION || keys.has_reregistration;
	vrms_san_key_file_print(&keys, line);
	return vrms_file_write(path, line, strlen(line), 0644, error);
}
