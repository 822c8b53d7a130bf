/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/notify/records.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/notify/ledger.h"
#include "cli/status/answers.h"
#include "cluster/cache.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/file.h"

#define PATH        VRMS_NOTIFY_PATH
#define RUN_DIR     "/run/vrms"
#define SENDER_LOCK RUN_DIR "/notify.lock"

enum { FORMAT_VERSION = 1, ANSWER_MS = 20000 };

static int read_file(json_t **ret_all, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_file_read(PATH, 1 << 24, &text, NULL, error);

	if (rc == -ENOENT) {
		vrms_error_clear(error);
		*ret_all = json_object();
		return 0;
	}
	if (rc < 0) {
		return rc;
	}
	/* The parser's own message is not shown, because it could quote a password. */
	json_auto_t *file = json_loads(text, 0, NULL);

	if (vrms_field_int(file, "version") != FORMAT_VERSION ||
	    !json_is_object(json_object_get(file, "records"))) {
		return vrms_error_set(error, -EINVAL,
				      PATH " is damaged or of a newer version; if you delete it, "
					   "the other hosts send their copy");
	}
	*ret_all = json_incref(json_object_get(file, "records"));
	return 0;
}

/* Returns {key: changed_ms}. */
static json_t *list_changes(const json_t *all)
{
	json_t *have = json_object();

	VRMS_EACH_MEMBER (key, record, all) {
		vrms_field_set_int(have, key, vrms_field_int(record, "changed_ms"));
	}
	return have;
}

/* Returns the records that a host lacks whose list_changes() is `have`. */
static json_t *find_newer(const json_t *all, const json_t *have)
{
	json_t *newer = json_object();

	VRMS_EACH_MEMBER (key, record, all) {
		if (vrms_field_int(record, "changed_ms") > vrms_field_int(have, key)) {
			json_object_set(newer, key, record);
		}
	}
	return newer;
}

/* Takes the offered records that are newer, and returns whether there was one. */
static bool merge(json_t *all, const json_t *offered)
{
	json_auto_t *have = list_changes(all), *newer = find_newer(offered, have);

	VRMS_EACH_MEMBER (key, record, newer) {
		json_t *copy = json_deep_copy(record);
		json_int_t changed_ms = vrms_field_amount(record, "changed_ms");

		if (vrms_notify_ledger_inherit(copy, json_object_get(all, key),
					       changed_ms / 1000)) {
			vrms_field_set_int(copy, "changed_ms", changed_ms + 1);
		}
		json_object_set_new(all, key, copy);
	}
	return json_object_size(newer) > 0;
}

/* ---- one host's side */

int vrms_notify_lock_sender(struct vrms_error *error)
{
	int rc = vrms_file_mkdir_all(RUN_DIR, 0755, error);

	if (rc < 0) {
		return rc;
	}
	int fd VRMS_CLEANUP(vrms_closep) = open(SENDER_LOCK, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0 || fcntl(fd, F_OFD_SETLK, &(struct flock){.l_type = F_WRLCK}) < 0) {
		return vrms_error_errno(error, -errno, SENDER_LOCK);
	}
	rc = fd;
	fd = -1;
	return rc;
}

static bool is_sending(void)
{
	int fd VRMS_CLEANUP(vrms_closep) = open(SENDER_LOCK, O_RDONLY | O_CLOEXEC);
	struct flock lock = {.l_type = F_WRLCK};

	return fd >= 0 && fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

/* vrmsd answers several requests at a time, so the directory is locked during a change. */
static int store(const json_t *offered, struct vrms_error *error)
{
	json_auto_t *all = NULL;
	int rc = vrms_file_mkdir_all(VRMS_STATEDIR, 0755, error);

	if (rc < 0) {
		return rc;
	}
	int fd VRMS_CLEANUP(vrms_closep) = open(VRMS_STATEDIR, O_RDONLY | O_CLOEXEC);

	if (fd < 0 || flock(fd, LOCK_EX) < 0) {
		return vrms_error_errno(error, -errno, VRMS_STATEDIR);
	}
	rc = read_file(&all, error);
	if (rc < 0 || !merge(all, offered)) {
		return rc;
	}
	json_auto_t *file = json_pack("{s:i, s:O}", "version", FORMAT_VERSION, "records", all);

	return vrms_cache_save(PATH, file, error);
}

int vrms_notify_records_answer(const json_t *arguments, json_t **ret_answer,
			       struct vrms_error *error)
{
	const json_t *offered = json_object_get(arguments, "records");
	json_auto_t *all = NULL;
	int rc = json_object_size(offered) > 0 ? store(offered, error) : 0;

	if (rc < 0) {
		return rc;
	}
	rc = read_file(&all, error);
	if (rc < 0) {
		return rc;
	}
	json_auto_t *status = vrms_answer_ask_daemon("status");

	*ret_answer = json_pack("{s:o, s:o, s:b, s:b}", "have", list_changes(all), "records",
				find_newer(all, json_object_get(arguments, "have")), "busy",
				is_sending(), "pacemaker",
				vrms_field_true(json_object_get(status, "machines"), "pacemaker"));
	return 0;
}

/* ---- the asking side */

static bool comes_before(const struct vrms_reply *one, const struct vrms_reply *other)
{
	bool runs = vrms_field_true(one->answer, "pacemaker");
	bool other_runs = vrms_field_true(other->answer, "pacemaker");

	return runs != other_runs ? runs : strcmp(one->host, other->host) < 0;
}

static void take_answer(struct vrms_notify_records *records, const struct vrms_replies *replies,
			const struct vrms_reply *reply)
{
	const json_t *answer = reply->answer;
	size_t at = 0;

	json_object_set_new(records->failed, "the other hosts", json_string(replies->alone));
	if (answer == NULL) {
		vrms_field_set_text(records->failed, reply->host, reply->failure);
		return;
	}
	VRMS_EACH (other, records->hosts) {
		at += comes_before(vrms_replies_find(replies, json_string_value(other)), reply);
	}
	json_array_insert_new(records->hosts, at, json_string(reply->host));
	records->is_sender = at == 0 ? reply->is_self : records->is_sender;
	records->is_busy = records->is_busy || vrms_field_true(answer, "busy");
	merge(records->all, json_object_get(answer, "records"));
}

/* Offers records to all members and takes their newer ones.  `lacking` is NULL, or receives the
 * records that a member still lacks. */
static int exchange(struct vrms_notify_records *records, json_t *offered, json_t *lacking,
		    struct vrms_error *error)
{
	json_auto_t *arguments =
	    json_pack("{s:o, s:O*}", "have", list_changes(records->all), "records", offered);
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};
	int rc = vrms_gather(&(struct vrms_question){"notify-records", arguments, ANSWER_MS},
			     &replies, error);

	if (rc < 0) {
		return rc;
	}
	json_array_clear(records->hosts);
	json_object_clear(records->failed);
	records->is_sender = records->is_busy = false;
	VRMS_EACH_REPLY (reply, &replies) {
		take_answer(records, &replies, reply);
	}
	VRMS_EACH_REPLY (reply, &replies) {
		const json_t *have = json_object_get(reply->answer, "have");

		if (json_array_size(records->hosts) == 0) {
			return vrms_reply_check(reply, error);
		}
		if (have != NULL && lacking != NULL) {
			json_object_update_new(lacking, find_newer(records->all, have));
		}
	}
	return 0;
}

int vrms_notify_records_open(struct vrms_notify_records *records, struct vrms_error *error)
{
	json_auto_t *lacking = json_object();

	*records = (struct vrms_notify_records){.hosts = json_array(), .failed = json_object()};
	if (geteuid() != 0) {
		return vrms_error_set(error, -EPERM, "only root may use the notifications");
	}
	int rc = read_file(&records->all, error);

	if (rc < 0) {
		return rc;
	}
	rc = exchange(records, NULL, lacking, error);
	if (rc < 0 || json_object_size(lacking) == 0) {
		return rc;
	}
	return exchange(records, lacking, NULL, error);
}

int vrms_notify_records_set(struct vrms_notify_records *records, const char *key,
			    const json_t *record, struct vrms_error *error)
{
	json_int_t before_ms = vrms_field_int(json_object_get(records->all, key), "changed_ms");
	json_auto_t *offered = json_pack("{s:o}", key, json_deep_copy(record));

	vrms_field_set_int(json_object_get(offered, key), "changed_ms",
			   MAX(vrms_wall_ms(), before_ms + 1));
	json_object_update(records->all, offered);
	return exchange(records, offered, NULL, error);
}

json_t *vrms_notify_records_targets(const struct vrms_notify_records *records)
{
	json_t *targets = json_object();

	VRMS_EACH_MEMBER (key, record, records->all) {
		if (vrms_field_has(record, "kind")) {
			json_object_set(targets, key, record);
		}
	}
	return targets;
}

json_int_t vrms_notify_records_muted_s(const struct vrms_notify_records *records)
{
	json_int_t until_s = vrms_field_int(json_object_get(records->all, "mute"), "until_s");

	return MAX(until_s - vrms_clock_date_s(), 0);
}

void vrms_notify_records_done(struct vrms_notify_records *records)
{
	json_decref(records->all);
	json_decref(records->hosts);
	json_decref(records->failed);
}
