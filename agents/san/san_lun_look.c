/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <time.h>
#include <unistd.h>

#include "agents/san/san_lun.h"
#include "agents/san/san_admit.h"
#include "agents/san/san_cluster.h"
#include "agents/san/san_marks.h"
#include "common/file.h"
#include "common/fork_call.h"
#include "common/log.h"
#include "common/parse.h"
#include "san/wait.h"

enum { BLOCK_BYTES = 4096, WWID_BYTES = 256, SLOW_US = 1000000, AGAIN_MS = 250, CHILD_MS = 1000 };

static void add(struct vrms_san_lun_look *look, const struct vrms_lun_reading *reading,
		const struct vrms_san_lun_config *config)
{
	struct vrms_error why = {""};
	enum vrms_lun_health health = vrms_lun_judge(reading, &config->limits, &why);

	if (health > look->health) {
		look->health = health;
		look->why = why;
	}
	if (reading->latency_us > look->latency_us) {
		look->latency_us = reading->latency_us;
	}
	look->good_count += reading->good_count;
	look->path_count += reading->path_count;
}

/* The slowest read over a path, or a negative errno.  One slow read says enough. */
static int64_t time_reads(struct vrms_san_session *session, int64_t reads, struct vrms_error *error)
{
	int64_t slowest_us = -1;

	for (int64_t i = 0; i < reads && slowest_us < SLOW_US; i++) {
		int64_t begin_us = vrms_now_us();
		int rc = vrms_san_session_read(session, error);

		if (rc < 0) {
			return rc;
		}
		int64_t took_us = vrms_now_us() - begin_us;
		slowest_us = took_us > slowest_us ? took_us : slowest_us;
	}
	return slowest_us;
}

/* What one LUN's thread finds out. */
struct seen {
	struct vrms_lun_reading reading;
	struct vrms_san_access access; /* for the next path */
	bool is_pending;
	struct vrms_error trouble; /* of the first path that does not work */
	char name[VRMS_ISCSI_ID_BYTES * 2];
	char id[VRMS_ISCSI_ID_BYTES]; /* of several portals: the first one's; "": not known */
};

struct looking {
	const struct vrms_san_lun_config *config;
	const struct vrms_san_lun_times *times;
	struct seen *seen; /* by LUN */
};

/* A LUN that the cluster keeps for its registrants needs the key, whoever registers it. */
static bool is_ours(const struct vrms_san *san, const struct vrms_pr_view *view)
{
	bool is_ours = view->holder == san->cluster.key;

	for (size_t i = 0; i < san->cluster.node_count * VRMS_SAN_KEYS_PER_NODE; i++) {
		is_ours =
		    is_ours || view->holder == san->cluster.known[i] ||
		    (view->type == VRMS_PR_WEAR && vrms_pr_view_has(view, san->cluster.known[i]));
	}
	/* A remote host knows no key but its own, which a fence has just removed. */
	for (size_t i = 0; san->node->is_remote && i < view->key_count; i++) {
		is_ours = is_ours || (view->type == VRMS_PR_WEAR &&
				      (view->keys[i] & san->cluster.families[0].mask) ==
					  san->cluster.families[0].value);
	}
	return is_ours && vrms_pr_view_shuts_out(view);
}

static int look_at_key(const struct vrms_san *san, size_t index, struct vrms_san_session *session,
		       const struct looking *looking, struct vrms_error *error)
{
	struct vrms_lun_reading *reading = &looking->seen[index].reading;
	bool registers = looking->config->registers;
	struct vrms_error why;
	struct vrms_pr_view view;
	int rc = vrms_san_session_read_keys(session, &view, error);

	if (rc < 0) {
		return rc == -ENOTSUP && !registers ? 0 : rc;
	}
	bool has_key = vrms_pr_view_has(&view, san->node->key);
	bool is_reserved = vrms_pr_view_shuts_out(&view);
	bool is_first = reading->good_count == 0;

	reading->has_key = has_key && (is_first || reading->has_key);
	reading->has_reservation = is_reserved && (is_first || reading->has_reservation);
	reading->needs_key = registers || reading->needs_key || is_ours(san, &view);
	if (vrms_san_repair_paths(san, index, &view, false, true, &why) < 0) {
		vrms_san_log(LOG_WARNING, why.text);
	}
	return 0;
}

/* All portals lead to one LUN; with an identifier given, each was compared with that. */
static int look_at_identity(const struct vrms_san_lun *lun, struct vrms_san_session *session,
			    struct seen *seen, struct vrms_error *error)
{
	struct vrms_error ignored;
	char id[VRMS_ISCSI_ID_BYTES];

	if (lun->id != NULL || lun->path_count == 1 ||
	    vrms_san_session_identify(session, id, &ignored) < 0) {
		return 0;
	}
	if (seen->id[0] == '\0') {
		snprintf(seen->id, sizeof(seen->id), "%s", id);
	}
	return strcmp(seen->id, id) == 0
		   ? 0
		   : vrms_error_set(error, -ESTALE, "the LUN is %s, not %s", id, seen->id);
}

static int look_over(const struct vrms_san *san, size_t index, unsigned path,
		     const struct looking *looking, struct vrms_error *error)
{
	const struct vrms_san_lun *lun = &san->luns.luns[index];
	struct seen *seen = &looking->seen[index];
	struct vrms_san_session *session VRMS_CLEANUP(vrms_san_session_closep) = NULL;
	struct vrms_lun_reading *reading = &seen->reading;
	int rc = vrms_san_session_open(lun, path, &seen->access, VRMS_PR_NODE, &session, error);

	rc = rc < 0 ? rc : look_at_identity(lun, session, seen, error);
	rc = rc < 0 ? rc : look_at_key(san, index, session, looking, error);
	int64_t latency_us = rc < 0 ? rc : time_reads(session, looking->config->reads, error);
	if (latency_us < 0) {
		return (int)latency_us;
	}
	if (reading->good_count++ == 0 || latency_us < reading->latency_us) {
		reading->latency_us = latency_us;
	}
	vrms_san_session_count(session, &reading->path_count, &reading->good_count, &seen->trouble);
	reading->trouble = session->iscsi == NULL && seen->trouble.text[0] != '\0'
			       ? seen->trouble.text
			       : reading->trouble;
	return 0;
}

/* Every path once.  Fails when too few work; a portal in standby counts beside one that reads. */
static int look_round(const struct vrms_san *san, size_t index, const struct looking *looking)
{
	const struct vrms_san_lun *lun = &san->luns.luns[index];
	const struct vrms_lun_limits *limits = &looking->config->limits;
	struct seen *seen = &looking->seen[index];
	struct vrms_lun_reading *reading = &seen->reading;
	unsigned standby_count = 0;
	int result = 0;

	*reading = (struct vrms_lun_reading){
	    .name = vrms_san_lun_name(lun, seen->name, sizeof(seen->name)),
	    .path_count = lun->path_count,
	    .latency_us = -1,
	};
	for (unsigned path = 0; path < lun->path_count; path++) {
		struct vrms_error trouble = {""};
		bool is_last_hope = path + 1 == lun->path_count && reading->good_count == 0;

		seen->access.command_ms = is_last_hope ? limits->fail_ms : 0;
		int rc = look_over(san, index, path, looking, &trouble);
		standby_count += rc == -EHOSTDOWN;
		if (rc < 0 && (!vrms_san_is_transient(result) || result == -EHOSTDOWN)) {
			result = vrms_san_is_transient(result) && !vrms_san_is_transient(rc)
				     ? result
				     : rc;
			seen->trouble = trouble;
			reading->trouble = seen->trouble.text;
		}
	}
	reading->good_count += reading->good_count > 0 ? standby_count : 0;
	return reading->good_count >= limits->paths_min ? 0 : result;
}

static int look_at_lun(const struct vrms_san *san, size_t index, void *looking_,
		       struct vrms_error *error)
{
	const struct looking *looking = looking_;
	const struct vrms_san_lun_times *times = looking->times;
	struct vrms_san_wait wait = vrms_san_wait_begin(&san->luns.luns[index], &san->access);
	struct seen *seen = &looking->seen[index];
	int rc;

	(void)error; /* what is wrong is judged, not failed */
	do {
		seen->access = wait.access;
		seen->access.deadline_ms = times->deadline_ms;
		rc = look_round(san, index, looking);
	} while (vrms_san_wait_again(&wait, rc, &seen->trouble));
	seen->is_pending = vrms_san_is_transient(rc) && times->deadline_ms < times->patience_ms;
	return 0;
}

static int look_at_luns(const struct vrms_san *san, const struct looking *looking,
			struct vrms_san_lun_look *look, struct vrms_error *error)
{
	struct seen seen[VRMS_SAN_LUNS_MAX] = {{.is_pending = false}};
	struct looking with_seen = {looking->config, looking->times, seen};
	int rc = vrms_san_each(san, look_at_lun, &with_seen, error);

	*look = (struct vrms_san_lun_look){.health = VRMS_LUN_GREEN, .latency_us = -1};
	for (size_t i = 0; rc == 0 && i < san->luns.count; i++) {
		const struct vrms_lun_reading *reading = &seen[i].reading;

		if (seen[i].is_pending) {
			look->is_pending = true;
			continue;
		}
		add(look, reading, looking->config);
		look->lacks_key =
		    look->lacks_key || (reading->good_count > 0 && !reading->has_key &&
					vrms_san_mark_read(san, i).mark >= VRMS_SAN_MARK_IN);
	}
	return rc;
}

/* An array that has forgotten the key has fenced nobody, and is no reason to stop a VM. */
static int look_and_renew(const struct vrms_san *san, const struct looking *looking,
			  struct vrms_san_lun_look *look, struct vrms_error *error)
{
	const struct vrms_san_lun_times *times = looking->times;
	struct vrms_san patient = *san;
	struct vrms_error why = {""};
	int rc = look_at_luns(san, looking, look, error);

	if (rc < 0 || !look->lacks_key) {
		return rc;
	}
	int64_t now_ms = vrms_clock_now_ms(san->access.clock);
	bool has_time = times->deadline_ms - now_ms > 2 * VRMS_SAN_FENCE_STATUS_MS;
	patient.access.deadline_ms =
	    MAX(san->access.deadline_ms, now_ms + VRMS_SAN_FENCE_STATUS_MS);
	rc = has_time ? vrms_san_renew(&patient, &why) : -EAGAIN;
	if (rc == 0) {
		return look_at_luns(san, looking, look, error);
	}
	if (vrms_san_is_transient(rc) && times->deadline_ms < times->patience_ms) {
		*look = (struct vrms_san_lun_look){.is_pending = true};
	} else if (has_time && look->health != VRMS_LUN_RED) {
		look->health = VRMS_LUN_RED;
		look->why = why;
	}
	return 0;
}

/* wwid of a SCSI or NVMe disk, or the UUID of a device-mapper device. */
static int read_wwid(dev_t device, char **ret_wwid, struct vrms_error *error)
{
	static const char *const names[] = {"device/wwid", "wwid", "dm/uuid"};
	int rc = -ENOENT;

	for (size_t i = 0; i < VRMS_COUNT_OF(names) && rc < 0; i++) {
		char path[128];

		snprintf(path, sizeof(path), "/sys/dev/block/%u:%u/%s", major(device),
			 minor(device), names[i]);
		rc = vrms_file_read(path, WWID_BYTES, ret_wwid, NULL, error);
	}
	if (rc == 0) {
		(*ret_wwid)[strcspn(*ret_wwid, "\n")] = '\0';
	}
	return rc;
}

static int check_wwid(int fd, const char *wanted, struct vrms_error *error)
{
	char *wwid VRMS_CLEANUP(vrms_freep) = NULL;
	struct stat status;

	if (fstat(fd, &status) < 0 || !S_ISBLK(status.st_mode)) {
		return vrms_error_set(error, -ENOTBLK, "not a block device: it has no identifier");
	}
	int rc = read_wwid(status.st_rdev, &wwid, error);
	if (rc == 0 && strcmp(wwid, wanted) != 0) {
		rc = vrms_error_set(error, -ESTALE, "the device is %s, not %s", wwid, wanted);
	}
	return rc;
}

/* Past the page cache, where the file system can do that. */
static int open_path(const char *path, struct vrms_error *error)
{
	int fd = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);

	if (fd < 0 && errno == EINVAL) {
		fd = open(path, O_RDONLY | O_CLOEXEC);
	}
	return fd >= 0 ? fd : vrms_error_errno(error, -errno, "open");
}

static int64_t time_path(const char *path, const char *id, int64_t reads, struct vrms_error *error)
{
	void *block VRMS_CLEANUP(vrms_freep) = aligned_alloc(BLOCK_BYTES, BLOCK_BYTES);
	int fd VRMS_CLEANUP(vrms_closep) = block != NULL ? open_path(path, error) : -ENOMEM;
	int64_t slowest_us = -1;

	if (fd < 0 || (id != NULL && check_wwid(fd, id, error) < 0)) {
		return fd < 0 ? fd : -ESTALE;
	}
	for (int64_t i = 0; i < reads && slowest_us < SLOW_US; i++) {
		int64_t begin_us = vrms_now_us();

		ssize_t size = pread(fd, block, BLOCK_BYTES, 0);
		if (size < 0) {
			return vrms_error_errno(error, -errno, "read");
		}
		if (size == 0) {
			return vrms_error_set(error, -ENODATA, "the LUN is empty");
		}
		int64_t took_us = vrms_now_us() - begin_us;
		slowest_us = took_us > slowest_us ? took_us : slowest_us;
	}
	return slowest_us;
}

struct timed {
	const char *path, *id;
	int64_t reads;
	int64_t latency_us; /* or a negative errno */
	struct vrms_error trouble;
};

static void time_in_child(void *context)
{
	struct timed *timed = context;

	timed->latency_us = time_path(timed->path, timed->id, timed->reads, &timed->trouble);
}

static bool may_come_back(int64_t rc, const struct vrms_san_lun_times *times)
{
	return rc == -ETIMEDOUT || rc == -EIO || rc == -ENXIO || rc == -ENOLINK ||
	       (rc == -ENOENT && times->is_start);
}

static struct timed time_path_patiently(const char *path, const char *id,
					const struct looking *looking)
{
	const struct vrms_san_lun_times *times = looking->times;
	int64_t end_ms = MIN(times->patience_ms, times->deadline_ms);

	for (bool is_first = true;; is_first = false) {
		int64_t now_ms = vrms_now_ms();
		int64_t until_ms = MIN(MAX(end_ms, now_ms) + CHILD_MS, times->deadline_ms);
		struct timed timed = {path, id, looking->config->reads};

		if (vrms_fork_call(time_in_child, &timed, sizeof(timed), MAX(until_ms - now_ms, 0),
				   &timed.trouble) < 0) {
			timed.latency_us = -ETIMEDOUT;
		}

		if (!may_come_back(timed.latency_us, times) ||
		    vrms_now_ms() + 2 * AGAIN_MS >= end_ms) {
			return timed;
		}
		if (is_first) {
			vrms_log(LOG_NOTICE, "%s: waiting: %s", path, timed.trouble.text);
		}
		vrms_sleep_ms(AGAIN_MS);
	}
}

static void look_at_paths(const struct looking *looking, struct vrms_san_lun_look *look)
{
	const struct vrms_san_lun_config *config = looking->config;
	const struct vrms_san_lun_times *times = looking->times;
	const char *rest = config->paths;
	char path[2 * PATH_MAX];

	while (vrms_next_word(&rest, path, sizeof(path))) {
		char *hash = strchr(path, '#');

		if (hash != NULL) {
			*hash++ = '\0';
		}
		struct vrms_lun_reading reading = {.name = path, .path_count = 1};
		struct timed timed = time_path_patiently(path, hash, looking);
		if (may_come_back(timed.latency_us, times) &&
		    times->deadline_ms < times->patience_ms) {
			look->is_pending = true;
			continue;
		}
		reading.latency_us = MAX(timed.latency_us, -1);
		reading.good_count = reading.latency_us >= 0;
		reading.trouble = timed.trouble.text;
		struct vrms_san_lun_config one = *config;
		one.limits.paths_min = 1;
		add(look, &reading, &one);
	}
}

int vrms_san_lun_make(const struct vrms_san_lun_config *config, struct vrms_san *san,
		      struct vrms_error *error)
{
	memset(san, 0, sizeof(*san));
	return config->san.luns == NULL ? 0 : vrms_san_make_own(&config->san, san, error);
}

int vrms_san_lun_take_look(const struct vrms_san_lun_config *config,
			   const struct vrms_san_lun_times *times, struct vrms_san_lun_look *look,
			   struct vrms_error *error)
{
	struct vrms_san san VRMS_CLEANUP(vrms_san_done);
	const struct looking looking = {.config = config, .times = times};
	int rc = vrms_san_lun_make(config, &san, error);

	*look = (struct vrms_san_lun_look){.health = VRMS_LUN_GREEN, .latency_us = -1};
	if (rc < 0) {
		return rc;
	}
	if (san.luns.count > 0) {
		san.access.deadline_ms = MIN(times->patience_ms, times->deadline_ms);
		rc = look_and_renew(&san, &looking, look, error);
	}
	if (rc == 0) {
		look_at_paths(&looking, look);
	}
	return rc;
}
