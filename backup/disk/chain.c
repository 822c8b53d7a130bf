/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/disk/chain.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "common/cleanup.h"
#include "common/file.h"
#include "common/alloc.h"

/* These files in sysfs give a block device a name that is the same on every host and after every
 * boot.  Sources: Linux, Documentation/ABI/testing/sysfs-block-dm, sysfs-block-loop and
 * sysfs-class-scsi_device. */
static const char *const device_names[] = {"dm/uuid", "device/wwid", "wwid", "loop/backing_file"};

static void name_device(const struct stat *status, char *ret_name, size_t size)
{
	snprintf(ret_name, size, "-");
	for (size_t i = 0; i < VRMS_COUNT_OF(device_names); i++) {
		char *text VRMS_CLEANUP(vrms_freep) =
		    vrms_file_load(PATH_MAX, "/sys/dev/block/%u:%u/%s", major(status->st_rdev),
				   minor(status->st_rdev), device_names[i]);

		if (text != NULL && text[0] != '\n') {
			text[strcspn(text, "\n")] = '\0';
			snprintf(ret_name, size, "%s", text);
			return;
		}
	}
}

/* Returns one line of fields separated by tabs: the path, the inode or device name, and for a
 * backing file also its modification time and size. */
static char *describe(const char *path, bool is_below)
{
	char *real VRMS_CLEANUP(vrms_freep) = NULL;
	char name[PATH_MAX], state[80] = "";
	struct stat status;

	if (stat(path, &status) < 0) {
		snprintf(name, sizeof(name), "-");
	} else if (S_ISBLK(status.st_mode)) {
		name_device(&status, name, sizeof(name));
	} else {
		real = realpath(path, NULL);
		snprintf(name, sizeof(name), "%ju", (uintmax_t)status.st_ino);
		snprintf(state, sizeof(state), "\t%jd.%09ld %jd", (intmax_t)status.st_mtim.tv_sec,
			 status.st_mtim.tv_nsec, (intmax_t)status.st_size);
	}
	return vrms_xasprintf("%s\t%s%s", real != NULL ? real : path, name, is_below ? state : "");
}

char *vrms_chain_describe(const char *image, const char *data_file, const char *const *below)
{
	char *text = describe(image, false);

	/* The data file is a part of the image's identity, so it extends the second field. */
	if (data_file != NULL) {
		char *data VRMS_CLEANUP(vrms_freep) = describe(data_file, false);

		vrms_xappendf(&text, "+%s", strrchr(data, '\t') + 1);
	}
	for (size_t i = 0; below != NULL && below[i] != NULL; i++) {
		char *next VRMS_CLEANUP(vrms_freep) = describe(below[i], true);

		vrms_xappendf(&text, "\n%s", next);
	}
	return text;
}

static size_t count_lines(const char *text)
{
	size_t count = 1;

	for (; *text != '\0'; text++) {
		count += *text == '\n';
	}
	return count;
}

static const char *skip_lines(const char *text, size_t count)
{
	while (count-- > 0) {
		text = strchr(text, '\n') + 1;
	}
	return text;
}

/* Returns the length of a line's first two fields.  They identify the image, whether it is the top
 * image or a backing file. */
static size_t identity_length(const char *line)
{
	size_t path = strcspn(line, "\t\n");

	return line[path] == '\t' ? path + 1 + strcspn(line + path + 1, "\t\n") : path;
}

static bool is_same_image(const char *a, const char *b)
{
	size_t length = identity_length(a);

	return length == identity_length(b) && memcmp(a, b, length) == 0;
}

const char *vrms_chain_refuse(const char *then, const char *now, bool reads_whole_chain)
{
	size_t then_count = count_lines(then), now_count = count_lines(now);

	if (then[0] == '\0') {
		return "the last point does not say of which image it is";
	}
	/* A shorter chain means that the top image was committed into its backing file, together
	 * with its bitmap.  A longer chain means that new images were put on top. */
	if (then_count > now_count) {
		then = skip_lines(then, then_count - now_count);
	} else if (now_count > then_count && !reads_whole_chain) {
		return "a snapshot has put another image on top";
	} else {
		now = skip_lines(now, now_count - then_count);
	}
	if (!is_same_image(then, now)) {
		return "the disk is another image now";
	}
	if (strcmp(strchrnul(then, '\n'), strchrnul(now, '\n')) != 0) {
		return "an image below it is another one, or was changed";
	}
	return NULL;
}
