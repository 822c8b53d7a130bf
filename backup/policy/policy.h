/* policy.h - which VM is backed up how and when: the configuration file as data.
 *
 * Pure.  The file is described in vrms_backup.conf(5).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_POLICY_POLICY_H
#define VRMS_BACKUP_POLICY_POLICY_H

#include "backup/policy/calendar.h"
#include "backup/policy/retention.h"

enum {
	VRMS_POLICY_TEXT_BYTES = 256,
	VRMS_POLICY_TIMES_MAX = 6,
	VRMS_POLICY_PARALLEL_MAX = 32,
	VRMS_POLICY_NAME_BYTES = 256, /* of a VM */
	/* The retention of a VM whose resource asks for backups, unless backup.conf has a rule. */
	VRMS_POLICY_KEEP_DAILY = 7,
	VRMS_POLICY_KEEP_WEEKLY = 4,
};

/* What is done at times; the earlier one does for the later ones too. */
enum vrms_policy_job {
	VRMS_POLICY_FULL,
	VRMS_POLICY_DIFFERENTIAL,
	VRMS_POLICY_INCREMENTAL,
	VRMS_POLICY_JOB_COUNT,
};

/* What a VM's points should be. */
enum vrms_policy_consistency {
	VRMS_POLICY_CRASH,      /* the agent is left alone */
	VRMS_POLICY_BEST,       /* frozen when it can be */
	VRMS_POLICY_FILESYSTEM, /* the same, and status complains of less */
};

struct vrms_policy_times {
	struct vrms_calendar rows[VRMS_POLICY_TIMES_MAX];
	char texts[VRMS_POLICY_TIMES_MAX][96]; /* as written */
	uint32_t count;
};

/* Seconds of a local day in which a backup may begin; from > to: over midnight. */
struct vrms_policy_window {
	int32_t from_s, to_s; /* equal: always */
};

struct vrms_policy {
	char vm[VRMS_POLICY_NAME_BYTES]; /* "*": all VMs without a policy of their own */
	uint32_t line;
	uint32_t is_set; /* bit i: key i of the table was written */
	bool is_backed_up;
	struct vrms_policy_times times[VRMS_POLICY_JOB_COUNT];
	struct vrms_policy_window window;
	uint64_t rate_bytes; /* per second; 0: no limit */
	enum vrms_policy_consistency consistency;
	int64_t self_contained_every;         /* fulls; 0: never */
	char exclude[VRMS_POLICY_TEXT_BYTES]; /* disks, between blanks */
	char before_command[VRMS_POLICY_TEXT_BYTES], after_command[VRMS_POLICY_TEXT_BYTES];
	int64_t command_timeout_ms; /* 0: the default */
	int64_t keep[VRMS_KEEP_COUNT];
	/* Ages in ms after which status raises an alarm; 0: never. */
	int64_t age_ms, verify_age_ms, test_age_ms;
};

/* A bucket that gets locked copies of the repository. */
struct vrms_policy_remote {
	char name[64];
	uint32_t line;
	uint32_t is_set; /* bit i: key i of the table was written */
	char url[VRMS_POLICY_TEXT_BYTES], region[VRMS_POLICY_TEXT_BYTES],
	    credentials_file[VRMS_POLICY_TEXT_BYTES], ca_file[VRMS_POLICY_TEXT_BYTES];
	int64_t lock_ms;
	struct vrms_policy_times copy;
	int64_t pause_after_ms; /* of a scheduled copy; 0: never */
	uint64_t rate_bytes;    /* per second; 0: no limit */
	int64_t keep[VRMS_KEEP_COUNT];
	bool allows_unencrypted, allows_weak_locks;
};

struct vrms_policy_url {
	bool is_tls;
	char host[VRMS_POLICY_TEXT_BYTES]; /* It includes the port, if the URL has one. */
	char bucket[VRMS_POLICY_TEXT_BYTES];
	char prefix[VRMS_POLICY_TEXT_BYTES]; /* It is empty or ends with a slash. */
};

/* Parses "https://HOST/BUCKET/PREFIX".  Returns 0 or -EINVAL. */
VRMS_MUST_CHECK int vrms_policy_url_parse(const char *text, struct vrms_policy_url *ret_url,
					  struct vrms_error *error);

struct vrms_policies {
	char repository[VRMS_POLICY_TEXT_BYTES], key_file[VRMS_POLICY_TEXT_BYTES],
	    key_command[VRMS_POLICY_TEXT_BYTES], connect[VRMS_POLICY_TEXT_BYTES],
	    scratch[VRMS_POLICY_TEXT_BYTES]; /* "" not said */
	struct vrms_policy_times prune, verify;
	int64_t verify_bytes;  /* of a sample; 0: all that no verify has read yet, and some more */
	int64_t verify_all_ms; /* in which all that was read once is read again; 0: never */
	struct vrms_policy_times rehearse;
	char rehearse_plan[VRMS_POLICY_TEXT_BYTES];
	int64_t rehearse_bytes; /* of memory; 0: not said */
	int64_t parallel;       /* 0: not said */
	uint64_t digest;        /* of the text, by vrms_sharing_digest() */
	struct vrms_policy defaults;
	struct vrms_policy *rows;
	size_t count;
	struct vrms_policy_remote *remotes;
	size_t remote_count;
};

void vrms_policies_free(struct vrms_policies *policies); /* accepts NULL */
VRMS_DEFINE_CLEANUP(struct vrms_policies *, vrms_policies_free);

/* Reads a whole file.  The caller owns *ret_policies.
 *
 * name: of the file, for errors: "NAME:LINE: text".
 * Returns -EINVAL, or -EEXIST for a second policy of one VM.
 */
VRMS_MUST_CHECK int vrms_policies_parse(const char *text, const char *name,
					struct vrms_policies **ret_policies,
					struct vrms_error *error);

/* Gives a VM without a section of its own the policy that its resource asks for: that of [vm *], or
 * of [default], with incrementals at these times.  Pointers to policies become invalid.
 *
 * wish: "no", or a calendar event such as "daily".  Returns -EINVAL for another word. */
VRMS_MUST_CHECK int vrms_policies_wish(struct vrms_policies *policies, const char *vm,
				       const char *wish, struct vrms_error *error);

/* The policy of a VM; NULL when it has none, or is not to be backed up. */
const struct vrms_policy *vrms_policies_find(const struct vrms_policies *policies, const char *vm);

/* Returns the settings for a backup by hand, also of a VM that has no scheduled ones. */
const struct vrms_policy *vrms_policies_settings(const struct vrms_policies *policies,
						 const char *vm);

/* Returns whether a section names the VM, and thereby overrules its resource. */
bool vrms_policies_has_section(const struct vrms_policies *policies, const char *vm);

/* Returns how many VMs a host backs up at a time. */
int64_t vrms_policies_parallel(const struct vrms_policies *policies);

/* Adds a remote with the default settings.  `names` is what follows "remote" in the section's
 * header. Returns -EINVAL unless that is one valid name, -EEXIST or -ENOMEM. */
VRMS_MUST_CHECK int vrms_policies_add_remote(struct vrms_policies *policies, char *names,
					     uint32_t line, struct vrms_error *error);

/* Returns the section [remote NAME], or NULL. */
const struct vrms_policy_remote *vrms_policies_remote(const struct vrms_policies *policies,
						      const char *name);

/* "full", "differential", "incremental". */
const char *vrms_policy_job_name(enum vrms_policy_job job);
bool vrms_policy_window_has(const struct vrms_policy_window *window, int64_t local_s);
bool vrms_policy_excludes(const struct vrms_policy *policy, const char *disk);
/* Converts the VRMS_KEEP_COUNT numbers of a policy, a remote or the command line. */
struct vrms_retention vrms_policy_retention(const int64_t *keep);

#endif
