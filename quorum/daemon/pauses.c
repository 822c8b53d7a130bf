/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/daemon/pauses.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/clock.h"
#include "common/field.h"
#include "common/format.h"
#include "common/log_reader.h"
#include "quorum/daemon/journal.h"

enum { LEAST_US = 200000, FILE_BYTES_MAX = 65536, DAY_S = 86400 };

struct vrms_pauses {
	char path[4096], node[128];
	struct vrms_journal *journal; /* NULL until the first pause is written */
	int64_t day;
	uint32_t longest_us; /* of that day */
};

static void remember(struct vrms_pauses *pauses, int64_t at_s, uint32_t us)
{
	if (at_s / DAY_S != pauses->day) {
		pauses->day = at_s / DAY_S;
		pauses->longest_us = 0;
	}
	pauses->longest_us = us > pauses->longest_us ? us : pauses->longest_us;
}

static void read_file(struct vrms_pauses *pauses, const char *suffix,
		      void (*take)(void *context, int64_t age_ms, uint32_t us), void *context)
{
	struct vrms_log_reader lines VRMS_CLEANUP(vrms_log_reader_done) = {
	    fopen(vrms_format("%s%s", pauses->path, suffix).text, "re")};
	int64_t now_s = time(NULL);

	for (const char *line; (line = vrms_log_reader_next(&lines)) != NULL;) {
		json_auto_t *object = json_loads(line, 0, NULL);
		json_int_t at_s = vrms_field_int(object, "at_s"), us = vrms_field_int(object, "us");

		/* After the clock was set back, a pause can lie in the future.  It then counts as
		 * recent. */
		if (at_s > 0 && us >= LEAST_US && us <= UINT32_MAX) {
			remember(pauses, at_s, (uint32_t)us);
			take(context, at_s < now_s ? (now_s - at_s) * 1000 : 0, (uint32_t)us);
		}
	}
}

struct vrms_pauses *vrms_pauses_open(const char *journal, const char *node,
				     void (*take)(void *context, int64_t age_ms, uint32_t us),
				     void *context)
{
	struct vrms_pauses *pauses = calloc(1, sizeof(*pauses));
	const char *slash = strrchr(journal, '/');

	if (pauses == NULL) {
		return NULL;
	}
	snprintf(pauses->path, sizeof(pauses->path), "%.*spauses.jsonl",
		 slash == NULL ? 0 : (int)(slash - journal) + 1, journal);
	snprintf(pauses->node, sizeof(pauses->node), "%s", node);
	read_file(pauses, ".1", take, context);
	read_file(pauses, "", take, context);
	return pauses;
}

void vrms_pauses_free(struct vrms_pauses *pauses)
{
	if (pauses != NULL) {
		vrms_journal_free(pauses->journal);
		free(pauses);
	}
}

void vrms_pauses_note(struct vrms_pauses *pauses, uint32_t us)
{
	int64_t now_s = time(NULL);
	const struct vrms_journal_config config = {.path = pauses->path,
						   .node = pauses->node,
						   .size_max = FILE_BYTES_MAX,
						   .keep = 1};

	if (us < LEAST_US || (now_s / DAY_S == pauses->day && us <= pauses->longest_us)) {
		return;
	}
	remember(pauses, now_s, us);
	if (pauses->journal == NULL && vrms_journal_open(&config, &pauses->journal, NULL) < 0) {
		/* The tuner still knows the pause until vrmsd ends. */
		return;
	}
	(void)vrms_journal_write(pauses->journal, vrms_now_ms(), "pause",
				 json_pack("{s:I, s:I}", "at_s", (json_int_t)now_s, "us",
					   (json_int_t)us));
}

bool vrms_pauses_is_virtual(void)
{
	FILE *file = fopen("/proc/cpuinfo", "re");
	char line[8192];
	bool is_virtual = false;

	while (file != NULL && !is_virtual && fgets(line, sizeof(line), file) != NULL) {
		is_virtual = strncmp(line, "flags", 5) == 0 && strstr(line, " hypervisor") != NULL;
	}
	if (file != NULL) {
		fclose(file);
	}
	return is_virtual;
}
