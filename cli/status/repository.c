/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/status/repository.h"

#include <errno.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "backup/policy/policy.h"
#include "cli/status/answers.h"
#include "cluster/cache.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/format.h"
#include "common/text.h"

#define CONF VRMS_CONFDIR "/backup.conf"

enum {
	QUICK_MS = 1000,
	SHORT_WAIT_MS = 2000,
	LONG_WAIT_MS = 60000,
	CACHE_MS_MAX = 600000,
	/* An answer is cached this many times as long as the query took. */
	CACHE_FACTOR = 100,
};

static json_t *measure_space(json_t *nothing)
{
	struct vrms_policies *policies VRMS_CLEANUP(vrms_policies_freep) = NULL;
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	const char *folder = getenv("VRMS_BACKUP_REPOSITORY");
	struct vrms_error error;
	struct statvfs space;

	(void)nothing;
	if ((folder == NULL || folder[0] == '\0') &&
	    vrms_text_read(CONF, 1 << 20, &text, NULL, &error) == 0 &&
	    vrms_policies_parse(text, CONF, &policies, &error) == 0) {
		folder = policies->repository;
	}
	if (folder == NULL || statvfs(folder, &space) < 0) {
		return NULL;
	}
	return json_pack("{s:I, s:I}", "free_bytes", (json_int_t)(space.f_bavail * space.f_frsize),
			 "used_bytes",
			 (json_int_t)((space.f_blocks - space.f_bfree) * space.f_frsize));
}

static json_t *ask(int64_t timeout_ms)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int64_t began_ms = vrms_now_ms();
	struct vrms_error error;
	int rc = VRMS_CHILD_RUN(timeout_ms, &result, &error, "vrms-backup", "status", "--json");
	json_auto_t *rows = rc < 0 ? NULL : json_loads(result.output, 0, NULL);
	json_t *backups = json_pack("{s:I, s:b, s:O?}", "at_s", (json_int_t)time(NULL), "slow",
				    rc == -ETIMEDOUT, "vms", json_is_array(rows) ? rows : NULL);

	if (vrms_field_has(backups, "vms")) {
		json_object_update_new(backups,
				       vrms_run_within(measure_space, NULL, SHORT_WAIT_MS));
	} else {
		vrms_field_set_text(backups, "error",
				    vrms_format("%s", rc < 0 ? error.text : result.errors).text);
	}
	vrms_field_set_int(backups, "took_ms", vrms_now_ms() - began_ms);
	return backups;
}

json_t *vrms_repository_status(enum vrms_repository_mode mode)
{
	bool waits_long = mode != VRMS_REPOSITORY_SHORT_WAIT;
	const char *folder = getenv("VRMS_BACKUP_REPOSITORY");

	if (access(CONF, F_OK) < 0 && errno == ENOENT && (folder == NULL || folder[0] == '\0')) {
		return NULL;
	}
	json_auto_t *cached = vrms_cache_read("backups", CACHE_MS_MAX);
	json_int_t took_ms = vrms_field_int(cached, "took_ms");
	bool was_cut_short =
	    waits_long && vrms_field_true(cached, "slow") && took_ms < LONG_WAIT_MS;

	if (mode != VRMS_REPOSITORY_UNCACHED && !was_cut_short && took_ms > QUICK_MS &&
	    vrms_field_int(cached, "age_ms") < CACHE_FACTOR * took_ms) {
		return VRMS_TAKE(cached);
	}
	json_t *backups = ask(waits_long ? LONG_WAIT_MS : SHORT_WAIT_MS);

	if (took_ms > QUICK_MS || vrms_field_int(backups, "took_ms") > QUICK_MS) {
		vrms_cache_write("backups", backups);
	}
	return backups;
}
