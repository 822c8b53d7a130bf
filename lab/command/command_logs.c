/* The command logs.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/alloc.h"
#include "common/file.h"
#include "lab/node/command_rows.h"
#include "lab/node/internal.h"
#include "lab/command/log_line.h"

enum {
	LINES_MAX = 1000000,
	TAIL_BYTES_MAX = 1048576, /* of each log */
	SOURCES_MAX = VRMS_LAB_NODES_MAX * 2 + 1,
	SOURCE_NAME_SIZE = 32,
};

/* "libvirtd" and "boot" are left to those who look for them: they tell of one node only. */
static const char *const shown[] = {"corosync", "pacemaker"};

struct source {
	char name[SOURCE_NAME_SIZE];
	struct vrms_lab_path path;
	char *text;
};

struct sources {
	struct source items[SOURCES_MAX];
	size_t count;
};

static void close_sources(struct sources *sources)
{
	for (size_t i = 0; i < sources->count; i++) {
		free(sources->items[i].text);
	}
}

static void add_source(struct sources *sources, const char *node, const char *log, const char *path)
{
	struct source *source = &sources->items[sources->count++];

	snprintf(source->name, sizeof(source->name), "%s %s", node, log);
	snprintf(source->path.text, sizeof(source->path.text), "%s", path);
}

/* index -1: all nodes and the power switch. */
static void list_sources(const struct vrms_lab *lab, int index, struct sources *sources)
{
	for (int i = 0; i < vrms_lab_node_count(lab); i++) {
		for (size_t k = 0; (index < 0 || index == i) && k < VRMS_COUNT_OF(shown); k++) {
			add_source(sources, vrms_lab_node_name(lab, i), shown[k],
				   vrms_lab_node_log_path(lab, i, shown[k]));
		}
	}
	if (index < 0) {
		add_source(sources, "lab", "power", vrms_lab_path(lab, "log/powerd.log").text);
	}
}

/* The end of a log; "" when there is none yet. */
static int read_tail(const char *path, char **ret_text, struct vrms_error *error)
{
	struct stat status;
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDONLY | O_CLOEXEC);
	char *text VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(TAIL_BYTES_MAX + 1, 1);
	ssize_t got = 0;

	if (fd < 0 && errno != ENOENT) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	if (fd >= 0) {
		off_t from = fstat(fd, &status) == 0 && status.st_size > TAIL_BYTES_MAX
				 ? status.st_size - TAIL_BYTES_MAX
				 : 0;
		got = pread(fd, text, TAIL_BYTES_MAX, from);
	}
	if (got < 0) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	*ret_text = VRMS_TAKE(text);
	return 0;
}

static int gather(struct sources *sources, struct vrms_lab_log_lines *lines,
		  struct vrms_error *error)
{
	for (size_t i = 0; i < sources->count; i++) {
		struct source *source = &sources->items[i];
		int rc = read_tail(source->path.text, &source->text, error);

		if (rc < 0) {
			return rc;
		}
		vrms_lab_log_lines_add(lines, source->name, source->text);
	}
	vrms_lab_log_lines_sort(lines);
	return 0;
}

/* Goes on as tail(1), which does this well.  Returns only when that fails. */
static void follow(const struct sources *sources, struct vrms_error *error)
{
	const char *argv[SOURCES_MAX + 4] = {"tail", "-n0", "-F"};
	size_t count = 3;

	for (size_t i = 0; i < sources->count; i++) {
		argv[count++] = sources->items[i].path.text;
	}
	fflush(stdout);
	execvp(argv[0], (char *const *)argv);
	vrms_error_errno(error, -errno, "tail");
}

struct logs_settings {
	int64_t line_count;
	bool is_following;
};

static const struct vrms_param logs_options[] = {
    {.name = "lines",
     .option = 'n',
     VRMS_INTEGER_IN(struct logs_settings, line_count),
     .value = "N",
     .fallback = "50",
     .minimum = 1,
     .maximum = LINES_MAX,
     .shortdesc = "show the last N lines"},
    {.name = "follow",
     .option = 'f',
     VRMS_FLAG_IN(struct logs_settings, is_following),
     .shortdesc = "also print new lines as they are written"},
};

static int run_logs(const struct vrms_call *call, struct vrms_error *error)
{
	const struct logs_settings *logs = call->settings;
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;
	struct sources sources VRMS_CLEANUP(close_sources) = {.count = 0};
	struct vrms_lab_log_lines lines VRMS_CLEANUP(vrms_lab_log_lines_done) = {.items = NULL};
	size_t wanted = (size_t)logs->line_count;
	int index = -1;
	int rc = vrms_lab_open_as_root(call, &lab, error);

	if (rc == 0 && call->argc > 0) {
		rc = vrms_lab_node_index(lab, call->argv[0], &index, error);
	}
	if (rc < 0) {
		return VRMS_LAB_EXIT_FAILED;
	}
	list_sources(lab, index, &sources);
	if (gather(&sources, &lines, error) < 0) {
		return VRMS_LAB_EXIT_FAILED;
	}
	for (size_t i = lines.count > wanted ? lines.count - wanted : 0; i < lines.count; i++) {
		printf("%-16s %s\n", lines.items[i].source, lines.items[i].text);
	}
	if (logs->is_following) {
		follow(&sources, error);
	}
	return error->text[0] != '\0' ? VRMS_LAB_EXIT_FAILED : VRMS_LAB_EXIT_OK;
}

const struct vrms_command *vrms_lab_logs_rows(void)
{
	static const struct vrms_command rows[] = {
	    {
		.name = "logs",
		.arguments = "[HOST]",
		.summary =
		    "Show the logs of Corosync, Pacemaker and the power switch, sorted by time",
		.example = "vrms-lab logs -n 20 node1",
		VRMS_LAB_OPTIONS(logs_options, struct logs_settings),
		.run = run_logs,
	    },
	    {NULL},
	};

	return rows;
}
