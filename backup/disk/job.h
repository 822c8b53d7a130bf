/* job.h - takes one point: every disk and file of a VM into the repository, then the commit.
 *
 * Where the bytes come from and how far a bitmap is trusted was decided before
 * (backup/disk/plan.h); what is done here cannot leave half a point.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_DISK_JOB_H
#define VRMS_BACKUP_DISK_JOB_H

#include <stdatomic.h>

#include "backup/repository/point.h"
#include "backup/disk/source.h"

struct vrms_job_disk {
	const char *name;
	const char *format;  /* "" unknown */
	const char *path;    /* "" unknown */
	const char *bitmap;  /* that begins at this point; "" none */
	const char *image;   /* vrms_chain_describe() of what it begins in */
	const char *reason;  /* why in this mode; "" as asked */
	enum vrms_mode mode; /* FULL, or a mode whose base and bitmap are trusted */
	/* What to change.  With FULL: what the content is compared with to count
	 * changes and to heal; may be NULL. */
	const struct vrms_point_part *base;
	const struct vrms_point *base_point; /* that has the base; NULL in a full */
	const struct vrms_source *source;    /* its bitmap began at the base, unless FULL */
};

struct vrms_job_file {
	const char *name;
	const void *data;
	size_t size;
};

struct vrms_take {
	const char *vm;
	const char *uuid;        /* NULL unknown */
	const char *consistency; /* of a VM that is off; NULL: "offline" */
	enum vrms_mode mode;
	bool is_self_contained;
	const char *note; /* NULL none */
	bool is_kept;
	const struct vrms_job_file *files;
	size_t file_count;
	/* Called once, before the job: for files that are gathered while the backup begins.  It
	 * sets them and may correct the UUID.  NULL: files are complete. */
	int (*gather)(void *context, struct vrms_take *take, struct vrms_error *error);
	void *gather_context;
	const struct vrms_point_gaps *gaps; /* what is not saved; NULL: nothing */
	unsigned int thread_count;
	uint64_t rate_bytes;     /* per second, over all disks; 0: no limit */
	const atomic_bool *stop; /* may be NULL */
	struct vrms_lock *lock;  /* It is raised for the commit, and may be NULL. */
	/* Asked when all is read, before the point is there; a failure leaves none.  May be NULL.
	 */
	int (*confirm)(void *context, struct vrms_error *error);
	void *confirm_context;
};

struct vrms_job {
	const struct vrms_take *take;
	const struct vrms_job_disk *disks;
	size_t disk_count;
	const char *consistency;
	const char *checkpoint; /* "" none */
	/* It is asked before that of vrms_take, and may be NULL. */
	int (*confirm)(void *context, struct vrms_error *error);
	void *confirm_context;
	/* vrms_take_run() sets the rest. */
	int64_t time_s;
	uint32_t generation;
	uint16_t full_count; /* for the point */
	uint64_t seed;       /* of the audit's sample */
};

/* Runs the job.  The caller holds the VM's lock or the writer's.
 *
 * ret_point: the committed point; the caller calls vrms_point_done().
 * On failure nothing is visible; blocks already stored help the next run.
 */
VRMS_MUST_CHECK int vrms_job_run(struct vrms_repository *repository, const struct vrms_job *job,
				 struct vrms_point *ret_point, struct vrms_error *error);

#endif
