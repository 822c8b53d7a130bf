/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/policy/policy.h"

#include <errno.h>
#include <stddef.h>
#include <stdio.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/policy/civil.h"
#include "backup/policy/sharing.h"
#include "common/array.h"
#include "common/ini.h"
#include "common/param.h"
#include "common/utf8.h"
#include "common/word_list.h"

#define VERIFY_ALL_MS (90 * 86400000LL)
/* Nobody can shorten a lock, so a slip of the pen must not set one of a century. */
#define LOCK_MS_MAX (3660 * 86400000LL)

static vrms_param_reader read_text, read_command, read_times, read_window, read_consistency,
    read_url;

#define OF(structure, field) \
	offsetof(struct structure, field), .field_bytes = sizeof(((struct structure *)0)->field)
#define OWN(structure, field, reader) \
	.type = VRMS_PARAM_OWN, .read = (reader), .offset = OF(structure, field)
#define SIZE(structure, field) .type = VRMS_PARAM_SIZE, .offset = OF(structure, field)
#define COUNT(structure, field) \
	.type = VRMS_PARAM_INTEGER, .maximum = UINT32_MAX, .offset = OF(structure, field)
#define DURATION(structure, field) .type = VRMS_PARAM_DURATION_MS, .offset = OF(structure, field)
#define FLAG(structure, field)     .type = VRMS_PARAM_BOOLEAN, .offset = OF(structure, field)

static const struct vrms_param global_keys[] = {
    {.name = "repository", OWN(vrms_policies, repository, read_text)},
    {.name = "key_file", OWN(vrms_policies, key_file, read_text)},
    {.name = "key_command", OWN(vrms_policies, key_command, read_command)},
    {.name = "connect", OWN(vrms_policies, connect, read_text)},
    {.name = "scratch", OWN(vrms_policies, scratch, read_text)},
    {.name = "prune", OWN(vrms_policies, prune, read_times)},
    {.name = "verify", OWN(vrms_policies, verify, read_times)},
    {.name = "verify_budget", SIZE(vrms_policies, verify_bytes)},
    {.name = "verify_all", DURATION(vrms_policies, verify_all_ms)},
    {.name = "rehearse", OWN(vrms_policies, rehearse, read_times)},
    {.name = "rehearse_plan", OWN(vrms_policies, rehearse_plan, read_text)},
    {.name = "rehearse_memory", SIZE(vrms_policies, rehearse_bytes)},
    {.name = "parallel",
     .type = VRMS_PARAM_INTEGER,
     .minimum = 1,
     .maximum = VRMS_POLICY_PARALLEL_MAX,
     .offset = OF(vrms_policies, parallel)},
};

static const struct vrms_param policy_keys[] = {
    {.name = "backup", FLAG(vrms_policy, is_backed_up)},
    {.name = "full", OWN(vrms_policy, times[VRMS_POLICY_FULL], read_times)},
    {.name = "differential", OWN(vrms_policy, times[VRMS_POLICY_DIFFERENTIAL], read_times)},
    {.name = "incremental", OWN(vrms_policy, times[VRMS_POLICY_INCREMENTAL], read_times)},
    {.name = "window", OWN(vrms_policy, window, read_window)},
    {.name = "rate", SIZE(vrms_policy, rate_bytes)},
    {.name = "consistency", OWN(vrms_policy, consistency, read_consistency)},
    {.name = "self_contained", COUNT(vrms_policy, self_contained_every)},
    {.name = "exclude", OWN(vrms_policy, exclude, read_text)},
    {.name = "before_command", OWN(vrms_policy, before_command, read_command)},
    {.name = "after_command", OWN(vrms_policy, after_command, read_command)},
    {.name = "command_timeout", DURATION(vrms_policy, command_timeout_ms)},
    {.name = "keep_last", COUNT(vrms_policy, keep[VRMS_KEEP_LAST])},
    {.name = "keep_hourly", COUNT(vrms_policy, keep[VRMS_KEEP_HOURLY])},
    {.name = "keep_daily", COUNT(vrms_policy, keep[VRMS_KEEP_DAILY])},
    {.name = "keep_weekly", COUNT(vrms_policy, keep[VRMS_KEEP_WEEKLY])},
    {.name = "keep_monthly", COUNT(vrms_policy, keep[VRMS_KEEP_MONTHLY])},
    {.name = "keep_yearly", COUNT(vrms_policy, keep[VRMS_KEEP_YEARLY])},
    {.name = "alarm_age", DURATION(vrms_policy, age_ms)},
    {.name = "alarm_verify_age", DURATION(vrms_policy, verify_age_ms)},
    {.name = "alarm_test_age", DURATION(vrms_policy, test_age_ms)},
};

static const struct vrms_param remote_keys[] = {
    {.name = "url", OWN(vrms_policy_remote, url, read_url)},
    {.name = "region", OWN(vrms_policy_remote, region, read_text)},
    {.name = "credentials_file", OWN(vrms_policy_remote, credentials_file, read_text)},
    {.name = "ca_file", OWN(vrms_policy_remote, ca_file, read_text)},
    {.name = "lock",
     DURATION(vrms_policy_remote, lock_ms),
     .minimum = 2000,
     .maximum = LOCK_MS_MAX},
    {.name = "copy", OWN(vrms_policy_remote, copy, read_times)},
    {.name = "pause_after", DURATION(vrms_policy_remote, pause_after_ms)},
    {.name = "rate", SIZE(vrms_policy_remote, rate_bytes)},
    {.name = "allow_unencrypted", FLAG(vrms_policy_remote, allows_unencrypted)},
    {.name = "allow_weak_locks", FLAG(vrms_policy_remote, allows_weak_locks)},
    {.name = "keep_last", COUNT(vrms_policy_remote, keep[VRMS_KEEP_LAST])},
    {.name = "keep_hourly", COUNT(vrms_policy_remote, keep[VRMS_KEEP_HOURLY])},
    {.name = "keep_daily", COUNT(vrms_policy_remote, keep[VRMS_KEEP_DAILY])},
    {.name = "keep_weekly", COUNT(vrms_policy_remote, keep[VRMS_KEEP_WEEKLY])},
    {.name = "keep_monthly", COUNT(vrms_policy_remote, keep[VRMS_KEEP_MONTHLY])},
    {.name = "keep_yearly", COUNT(vrms_policy_remote, keep[VRMS_KEEP_YEARLY])},
};

_Static_assert(VRMS_COUNT_OF(policy_keys) <= 32, "is_set has 32 bits");

static const char *const consistencies[] = {
    [VRMS_POLICY_CRASH] = "crash",
    [VRMS_POLICY_BEST] = "best",
    [VRMS_POLICY_FILESYSTEM] = "filesystem",
};

static const char *const jobs[VRMS_POLICY_JOB_COUNT] = {"full", "differential", "incremental"};

const char *vrms_policy_job_name(enum vrms_policy_job job)
{
	return jobs[job];
}

static int set_text(const char *text, char *field, size_t size, struct vrms_error *error)
{
	if (strlen(text) >= size) {
		return vrms_error_set(error, -EINVAL, "longer than %zu bytes", size - 1);
	}
	strcpy(field, text);
	return 0;
}

static int read_text(const struct vrms_param *key, const char *text, void *field,
		     struct vrms_error *error)
{
	return set_text(text, field, key->field_bytes, error);
}

/* For the shell, which has quotation marks of its own. */
static int read_command(const struct vrms_param *key, const char *text, void *field,
			struct vrms_error *error)
{
	return set_text(text, field, key->field_bytes, error);
}

static int read_url(const struct vrms_param *key, const char *text, void *field,
		    struct vrms_error *error)
{
	struct vrms_policy_url url;
	int rc = vrms_policy_url_parse(text, &url, error);

	return rc < 0 ? rc : set_text(text, field, key->field_bytes, error);
}

/* Adds a time to those that are there. */
static int read_times(const struct vrms_param *key, const char *text, void *field,
		      struct vrms_error *error)
{
	struct vrms_policy_times *times = field;
	int rc;

	(void)key;
	if (times->count == VRMS_POLICY_TIMES_MAX) {
		return vrms_error_set(error, -E2BIG, "more than %d times", VRMS_POLICY_TIMES_MAX);
	}
	rc = set_text(text, times->texts[times->count], sizeof(times->texts[0]), error);
	if (rc == 0) {
		rc = vrms_calendar_parse(text, &times->rows[times->count], error);
	}
	times->count += rc == 0;
	return rc;
}

/* "22:00-06:00" */
static int read_window(const struct vrms_param *key, const char *text, void *field,
		       struct vrms_error *error)
{
	struct vrms_policy_window *window = field;
	int hours[2], minutes[2], end = 0;

	(void)key;
	if (sscanf(text, "%2d:%2d-%2d:%2d%n", &hours[0], &minutes[0], &hours[1], &minutes[1],
		   &end) != 4 ||
	    text[end] != '\0' || strspn(text, "0123456789:-") != strlen(text)) {
		return vrms_error_set(error, -EINVAL, "\"%s\" is not HH:MM-HH:MM", text);
	}
	for (int i = 0; i < 2; i++) {
		if (hours[i] < 0 || minutes[i] < 0 || minutes[i] > 59 ||
		    hours[i] * 60 + minutes[i] > 24 * 60) {
			return vrms_error_set(error, -ERANGE, "\"%s\" is beyond a day", text);
		}
	}
	window->from_s = (hours[0] * 60 + minutes[0]) * 60;
	window->to_s = (hours[1] * 60 + minutes[1]) * 60;
	return 0;
}

static int read_consistency(const struct vrms_param *key, const char *text, void *field,
			    struct vrms_error *error)
{
	(void)key;
	for (size_t i = 0; i < VRMS_COUNT_OF(consistencies); i++) {
		if (strcasecmp(text, consistencies[i]) == 0) {
			*(enum vrms_policy_consistency *)field = (enum vrms_policy_consistency)i;
			return 0;
		}
	}
	return vrms_error_set(error, -EINVAL, "\"%s\" is none of crash, best, filesystem", text);
}

enum section { GLOBAL, DEFAULT, VMS, REMOTE };

struct reader {
	struct vrms_ini ini;
	enum section section;
	struct vrms_policies *policies;
	struct vrms_policy defaults;
	uint32_t global_set;
	size_t first; /* row of the VMs of this section */
};

static int add_vm(struct reader *reader, const char *vm, struct vrms_error *error)
{
	struct vrms_policies *policies = reader->policies;

	for (size_t i = 0; i < policies->count; i++) {
		if (strcmp(policies->rows[i].vm, vm) == 0) {
			return vrms_error_set(error, -EEXIST,
					      "VM '%s' has a policy in line %u already", vm,
					      policies->rows[i].line);
		}
	}
	if (strlen(vm) >= VRMS_POLICY_NAME_BYTES ||
	    (strpbrk(vm, "*?[") != NULL && strcmp(vm, "*") != 0)) {
		return vrms_error_set(error, -EINVAL,
				      "'%.60s' is not a VM's name (or * for all others)", vm);
	}
	if (!vrms_utf8_is(vm)) {
		return vrms_error_set(
		    error, -EILSEQ,
		    "'%.60s' is not in UTF-8, as VM's names are: save the file as "
		    "UTF-8",
		    vm);
	}
	struct vrms_policy *policy = VRMS_TRY_APPEND(policies->rows, policies->count);

	if (policy == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	policy->line = (uint32_t)reader->ini.line;
	policy->is_backed_up = true;
	strcpy(policy->vm, vm);
	return 0;
}

/* "default", "vm NAME..." or "remote NAME" */
static int begin_section(struct reader *reader, char *text, struct vrms_error *error)
{
	char *rest = text;
	const char *word = vrms_ini_word(&rest, " \t");
	int rc = 0;

	word = word == NULL ? "" : word;
	if (strcasecmp(word, "default") == 0 && rest == NULL) {
		if (reader->defaults.line > 0) {
			return vrms_error_set(error, -EEXIST, "[default] begins in line %u already",
					      reader->defaults.line);
		}
		reader->section = DEFAULT;
		reader->defaults.line = (uint32_t)reader->ini.line;
		return 0;
	}
	if (strcasecmp(word, "remote") == 0) {
		reader->section = REMOTE;
		return vrms_policies_add_remote(reader->policies, rest, (uint32_t)reader->ini.line,
						error);
	}
	if (strcasecmp(word, "vm") != 0) {
		return vrms_error_set(
		    error, -EINVAL, "[%s] is neither [default] nor [vm NAME...] nor [remote NAME]",
		    word);
	}
	reader->section = VMS;
	reader->first = reader->policies->count;
	while (rc == 0 && (word = vrms_ini_word(&rest, " \t")) != NULL) {
		rc = add_vm(reader, word, error);
	}
	if (rc == 0 && reader->first == reader->policies->count) {
		rc = vrms_error_set(error, -EINVAL, "[vm] names no VM");
	}
	return rc;
}

/* Times may be given several times; everything else once. */
static int set_key(const struct vrms_param *key, uint32_t bit, const char *value, void *object,
		   uint32_t *is_set, struct vrms_error *error)
{
	int rc;

	if ((*is_set & bit) != 0 && key->read != read_times) {
		return vrms_error_set(error, -EEXIST, "%s is set twice here", key->name);
	}
	*is_set |= bit;
	rc = vrms_param_read(key, value, object, error);
	return rc < 0 ? vrms_error_wrap(error, rc, "%s", key->name) : 0;
}

static int set_policy_key(struct reader *reader, const struct vrms_param *key, const char *value,
			  struct vrms_error *error)
{
	uint32_t bit = 1U << (key - policy_keys);
	int rc = 0;

	if (reader->section == DEFAULT) {
		return set_key(key, bit, value, &reader->defaults, &reader->defaults.is_set, error);
	}
	for (size_t i = reader->first; i < reader->policies->count && rc == 0; i++) {
		struct vrms_policy *policy = &reader->policies->rows[i];

		rc = set_key(key, bit, value, policy, &policy->is_set, error);
	}
	return rc;
}

static int set_remote_key(struct reader *reader, const char *name, char *value,
			  struct vrms_error *error)
{
	struct vrms_policy_remote *remote =
	    &reader->policies->remotes[reader->policies->remote_count - 1];
	const struct vrms_param *key =
	    vrms_param_find(remote_keys, VRMS_COUNT_OF(remote_keys), NULL, name);

	if (key == NULL) {
		return vrms_error_set(error, -EINVAL, "[remote] has no setting '%s'", name);
	}
	if (value[0] == '\0') {
		return vrms_error_set(error, -EINVAL, "%s: no value", name);
	}
	vrms_ini_unquote(value);
	if (strcmp(key->name, "lock") == 0 && value[strspn(value, "0123456789")] == '\0') {
		/* It would count as seconds, where the admin has most likely meant days. */
		return vrms_error_set(error, -EINVAL, "%s: give a unit, as in 30d", name);
	}
	return set_key(key, 1U << (key - remote_keys), value, remote, &remote->is_set, error);
}

static int take_setting(struct reader *reader, const char *name, char *value,
			struct vrms_error *error)
{
	bool is_global = reader->section == GLOBAL;
	const struct vrms_param *key =
	    is_global ? vrms_param_find(global_keys, VRMS_COUNT_OF(global_keys), NULL, name)
		      : vrms_param_find(policy_keys, VRMS_COUNT_OF(policy_keys), NULL, name);
	const struct vrms_param *other =
	    is_global ? vrms_param_find(policy_keys, VRMS_COUNT_OF(policy_keys), NULL, name)
		      : vrms_param_find(global_keys, VRMS_COUNT_OF(global_keys), NULL, name);

	if (key == NULL) {
		return vrms_error_set(error, -EINVAL, "%s '%s'%s",
				      other != NULL ? "the setting" : "no setting", name,
				      other == NULL ? ""
				      : is_global   ? " belongs into [default] or [vm NAME]"
						    : " belongs before the first section");
	}
	if (value[0] == '\0') {
		return vrms_error_set(error, -EINVAL, "%s: no value", name);
	}
	if (key->read != read_command) {
		vrms_ini_unquote(value);
	}
	return is_global ? set_key(key, 1U << (key - global_keys), value, reader->policies,
				   &reader->global_set, error)
			 : set_policy_key(reader, key, value, error);
}

static int take_line(struct reader *reader, struct vrms_error *error)
{
	const char *name;
	char *text;
	int rc = vrms_ini_section(&reader->ini, &text, error);

	if (rc < 0 || text != NULL) {
		return rc < 0 ? rc : begin_section(reader, text, error);
	}
	rc = vrms_ini_setting(&reader->ini, &name, &text, error);
	if (rc < 0) {
		return rc;
	}
	return (reader->section == REMOTE ? set_remote_key : take_setting)(reader, name, text,
									   error);
}

/* What a VM does not say itself, [default] says. */
static void inherit(const struct vrms_policy *defaults, struct vrms_policy *policy)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(policy_keys); i++) {
		const struct vrms_param *key = &policy_keys[i];

		if ((policy->is_set & 1U << i) == 0 && (defaults->is_set & 1U << i) != 0) {
			memcpy((char *)policy + key->offset, (const char *)defaults + key->offset,
			       key->field_bytes);
		}
	}
}

static int check(const struct vrms_policy *policy, struct vrms_error *error)
{
	for (int job = 0; job < VRMS_POLICY_JOB_COUNT; job++) {
		if (policy->times[job].count > 0) {
			return 0;
		}
	}
	return policy->is_backed_up
		   ? vrms_error_set(error, -EINVAL,
				    "VM '%s' has no full, differential or incremental", policy->vm)
		   : 0;
}

/* What is wrong with a policy as a whole is wrong where it begins. */
static int complete(struct reader *reader, struct vrms_error *error)
{
	struct vrms_policies *policies = reader->policies;

	for (size_t i = 0; i < policies->count; i++) {
		inherit(&reader->defaults, &policies->rows[i]);

		int rc = check(&policies->rows[i], error);

		if (rc < 0) {
			return vrms_error_wrap(error, rc, "%s:%u", reader->ini.path,
					       policies->rows[i].line);
		}
	}
	for (size_t i = 0; i < policies->remote_count; i++) {
		const struct vrms_policy_remote *remote = &policies->remotes[i];

		if (remote->url[0] == '\0' || remote->credentials_file[0] == '\0') {
			return vrms_error_set(error, -EINVAL,
					      "%s:%u: [remote %s] needs url and credentials_file",
					      reader->ini.path, remote->line, remote->name);
		}
	}
	return 0;
}

static int read_lines(struct reader *reader, struct vrms_error *error)
{
	while (vrms_ini_next(&reader->ini)) {
		int rc = take_line(reader, error);

		if (rc < 0) {
			return vrms_ini_fail(&reader->ini, rc, error);
		}
	}
	return complete(reader, error);
}

int vrms_policies_parse(const char *text, const char *name, struct vrms_policies **ret_policies,
			struct vrms_error *error)
{
	struct vrms_policies *policies VRMS_CLEANUP(vrms_policies_freep) =
	    calloc(1, sizeof(*policies));
	struct reader *reader VRMS_CLEANUP(vrms_freep) = calloc(1, sizeof(*reader));

	if (policies == NULL || reader == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	policies->verify_all_ms = VERIFY_ALL_MS;
	reader->policies = policies;
	reader->defaults.consistency = VRMS_POLICY_BEST;
	reader->defaults.is_set =
	    1U << (vrms_param_find(policy_keys, VRMS_COUNT_OF(policy_keys), NULL, "consistency") -
		   policy_keys);

	int rc = vrms_ini_begin(&reader->ini, name, text, error);

	rc = rc < 0 ? rc : read_lines(reader, error);
	vrms_ini_done(&reader->ini);
	if (rc == 0) {
		rc = vrms_sharing_digest(text, &policies->digest, error);
	}
	if (rc == 0) {
		policies->defaults = reader->defaults;
		*ret_policies = VRMS_TAKE(policies);
	}
	return rc;
}

int vrms_policies_wish(struct vrms_policies *policies, const char *vm, const char *wish,
		       struct vrms_error *error)
{
	static const int64_t no_rules[VRMS_KEEP_COUNT];
	const struct vrms_param *key =
	    vrms_param_find(policy_keys, VRMS_COUNT_OF(policy_keys), NULL, "incremental");
	struct vrms_policy policy = *vrms_policies_settings(policies, vm);
	int rc;

	if (vrms_policies_has_section(policies, vm)) {
		return 0;
	}
	snprintf(policy.vm, sizeof(policy.vm), "%s", vm);
	policy.is_backed_up = strcasecmp(wish, "no") != 0;
	policy.times[VRMS_POLICY_INCREMENTAL].count = 0;
	if (memcmp(policy.keep, no_rules, sizeof(no_rules)) == 0) {
		policy.keep[VRMS_KEEP_DAILY] = VRMS_POLICY_KEEP_DAILY;
		policy.keep[VRMS_KEEP_WEEKLY] = VRMS_POLICY_KEEP_WEEKLY;
	}
	rc = policy.is_backed_up ? vrms_param_read(key, wish, &policy, error) : 0;
	if (rc < 0) {
		return vrms_error_wrap(error, rc,
				       "VM '%s': parameter backup or meta attribute vrms-backup",
				       vm);
	}
	if (VRMS_TRY_RESERVE(policies->rows, policies->count + 1) < 0) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	policies->rows[policies->count++] = policy;
	return 0;
}

void vrms_policies_free(struct vrms_policies *policies)
{
	if (policies != NULL) {
		free(policies->rows);
		free(policies->remotes);
		free(policies);
	}
}

const struct vrms_policy *vrms_policies_settings(const struct vrms_policies *policies,
						 const char *vm)
{
	const struct vrms_policy *found = &policies->defaults;

	VRMS_EACH_IN (policy, policies->rows, policies->count) {
		if (strcmp(policy->vm, vm) == 0) {
			return policy;
		}
		found = strcmp(policy->vm, "*") == 0 ? policy : found;
	}
	return found;
}

const struct vrms_policy *vrms_policies_find(const struct vrms_policies *policies, const char *vm)
{
	const struct vrms_policy *found = vrms_policies_settings(policies, vm);

	return found != &policies->defaults && found->is_backed_up ? found : NULL;
}

bool vrms_policies_has_section(const struct vrms_policies *policies, const char *vm)
{
	return strcmp(vrms_policies_settings(policies, vm)->vm, vm) == 0;
}

/* The admin's commands may have been written for one backup at a time, such as those that mount a
 * disk and unmount it again. */
int64_t vrms_policies_parallel(const struct vrms_policies *policies)
{
	bool has_command = false;

	VRMS_EACH_IN (policy, policies->rows, policies->count) {
		has_command |=
		    policy->before_command[0] != '\0' || policy->after_command[0] != '\0';
	}
	return policies->parallel ?: has_command ? 1 : 2;
}

bool vrms_policy_window_has(const struct vrms_policy_window *window, int64_t local_s)
{
	int64_t of_day = local_s - vrms_civil_divide(local_s, VRMS_DAY_S) * VRMS_DAY_S;

	if (window->from_s == window->to_s) {
		return true;
	}
	return window->from_s < window->to_s ? of_day >= window->from_s && of_day < window->to_s
					     : of_day >= window->from_s || of_day < window->to_s;
}

bool vrms_policy_excludes(const struct vrms_policy *policy, const char *disk)
{
	return vrms_text_has_word(policy->exclude, " \t", disk);
}

struct vrms_retention vrms_policy_retention(const int64_t *keep)
{
	struct vrms_retention retention;

	for (int rule = 0; rule < VRMS_KEEP_COUNT; rule++) {
		retention.keep[rule] = (uint32_t)keep[rule];
	}
	return retention;
}
