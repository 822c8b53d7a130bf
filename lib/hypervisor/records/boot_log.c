/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/records/boot_log.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/file.h"
#include "common/format.h"

/* A file has about 500 lines, and two files fit into the answer to a request. */
enum { FULL_BYTES = 16384 };

int vrms_boot_log_append(const char *path, const char *event, const char *resource)
{
	struct vrms_format directory = vrms_format("%s", path);
	int rc = vrms_file_mkdir_all(dirname(directory.text), 0755, NULL);

	if (rc < 0) {
		return rc;
	}
	int fd VRMS_CLEANUP(vrms_closep) =
	    open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
	/* The first newline ends a line that a power failure has cut off. */
	int bytes =
	    fd < 0 ? -1 : dprintf(fd, "\n%lld %s %s\n", (long long)vrms_wall_ms(), event, resource);

	if (bytes < 0) {
		return -errno;
	}
	/* Several agents write at a time, but the line of only one of them crosses the limit. */
	off_t end = lseek(fd, 0, SEEK_CUR);

	if (end % FULL_BYTES < bytes && rename(path, vrms_format("%s.1", path).text) < 0) {
		return -errno;
	}
	return 0;
}

static void read_file(const char *path, int64_t since_ms, json_t *rows)
{
	FILE *in = fopen(path, "re");
	char line[512], event[16], resource[256];
	json_int_t at_ms;

	if (in == NULL) {
		return;
	}
	while (fgets(line, sizeof(line), in) != NULL) {
		if (sscanf(line, "%14lld %15[a-z-] %255s", &at_ms, event, resource) == 3 &&
		    at_ms >= since_ms) {
			json_array_append_new(rows,
					      json_pack("{s:I, s:s, s:s}", "at_ms", at_ms, "event",
							event, "resource", resource));
		}
	}
	fclose(in);
}

json_t *vrms_boot_log_read(const char *path, int64_t since_ms)
{
	json_t *rows = json_array();

	read_file(vrms_format("%s.1", path).text, since_ms, rows);
	read_file(path, since_ms, rows);
	return rows;
}
