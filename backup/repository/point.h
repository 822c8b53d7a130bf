/* point.h - a restore point: one VM at one moment, complete by itself.
 *
 * It exists exactly when its document is in points/.  Order is the sequence
 * number, which only the holder of the write lock gives out.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_POINT_H
#define VRMS_BACKUP_REPOSITORY_POINT_H

#include <jansson.h>

#include "backup/repository/point_name.h"
#include "backup/repository/repository.h"
#include "backup/repository/tree.h"

#define VRMS_SEQUENCE_MAX INT64_C(9999999999) /* ten digits: the name of a point's file */

enum vrms_mode {
	VRMS_MODE_AUTO, /* asked for only; a point has one of the others */
	VRMS_MODE_FULL,
	VRMS_MODE_INCREMENTAL,
	VRMS_MODE_DIFFERENTIAL,
};

const char *vrms_mode_name(enum vrms_mode mode);
VRMS_MUST_CHECK int vrms_mode_parse(const char *text, enum vrms_mode *ret_mode,
				    struct vrms_error *error);

/* A disk, or a file that belongs to the VM ("domain.xml", "nvram", "tpm"...). */
struct vrms_point_part {
	char *name; /* of a disk: its target, such as "vda" */
	bool is_disk;
	uint64_t bytes;
	struct vrms_tree tree;
	enum vrms_mode mode; /* how this part was taken */
	char *reason;        /* why in this mode, "" when as asked */
	char *format;        /* of the image: "qcow2", "raw"; "" unknown */
	char *source;        /* where it was; "" unknown */
	char *bitmap;        /* that starts at this point, so that it can be a base; "" none */
	char *image;         /* which image the bitmap is in (backup/disk/chain.h); "" unknown */
	uint64_t read_bytes; /* from the disk */
	uint64_t
	    changed_bytes; /* blocks that differ from the base's, or that hold data in a full */
};

/* Something of the VM that the point does not hold. */
struct vrms_point_gap {
	char *name;   /* "vdb", "tpm" */
	char *reason; /* VRMS_GAP_EXCLUDED, or why it could not be saved */
	/* The VM needs it from the host, but keeps no data there, so the point is complete without
	 * it. The name is then a noun such as "kernel", and the reason is the path or identifier.
	 */
	bool is_of_host;
};
#define VRMS_GAP_EXCLUDED "excluded"

struct vrms_point_gaps {
	struct vrms_point_gap *rows;
	size_t count;
};
void vrms_point_gaps_done(struct vrms_point_gaps *gaps); /* accepts a zeroed one */
VRMS_MUST_CHECK int vrms_point_gaps_add(struct vrms_point_gaps *gaps, const char *name,
					const char *reason, bool is_of_host); /* -ENOMEM */
/* Lists the gaps of one of the two sorts.  The caller owns the result; NULL when out of memory. */
json_t *vrms_point_gaps_encode(const struct vrms_point_gaps *gaps, bool is_of_host);
/* Whether more is missing than was asked for. */
bool vrms_point_gaps_matter(const struct vrms_point_gaps *gaps);

/* The last time somebody started the VM from a point to see whether it works. */
struct vrms_trial {
	int64_t time_s; /* since 1970; 0: never */
	bool is_passed;
	int64_t took_ms;
	char text[160]; /* what was seen, or why not */
	char host[80];
};

struct vrms_point {
	char *vm;
	char *taken_as; /* the name in its domain.xml if the VM was renamed since, or else NULL */
	char *uuid;     /* "" if it is unknown, or if the VM gets another one at each start */
	uint64_t sequence;
	int64_t time_s;      /* since 1970, as the host believed */
	uint32_t generation; /* whose packs hold everything the point needs */
	bool is_self_contained;
	uint16_t full_count; /* of the VM's full backups since its last self-contained one */
	enum vrms_mode mode; /* asked for */
	char *consistency;   /* "application", "filesystem", "crash", "offline" */
	char *host;
	char *note;             /* the admin's, "" none */
	bool is_kept;           /* no prune removes it */
	char *checkpoint;       /* libvirt's, "" none */
	uint64_t base_sequence; /* 0 none */
	uint64_t full_sequence; /* of the last full, itself when it is one */
	uint64_t stored_bytes;  /* added to the repository */
	int64_t duration_ms;
	int64_t fetched_s; /* from another repository, by this one's clock; 0: taken here */
	char origin[VRMS_ID_TEXT_BYTES]; /* what it was there: backup/repository/fetched.h */
	struct vrms_point_part *parts;
	size_t part_count;
	struct vrms_point_gaps gaps;
	struct vrms_trial trial; /* beside its document: not set by _decode */
};

enum { VRMS_NOTE_BYTES_MAX = 1000 };
/* Whether a text can be a point's note: one line of whole characters, and not too long. */
bool vrms_point_is_note(const char *text);

void vrms_point_done(struct vrms_point *point); /* for VRMS_CLEANUP; accepts a zeroed one */

/* Adds a zeroed part with empty texts; NULL when out of memory. */
struct vrms_point_part *vrms_point_add(struct vrms_point *point, const char *name, bool is_disk);
/* NULL when there is none. */
const struct vrms_point_part *vrms_point_find(const struct vrms_point *point, const char *name);
/* The same, but NULL also when the part is a disk. */
const struct vrms_point_part *vrms_point_find_file(const struct vrms_point *point,
						   const char *name);

/* The size of all its disks together. */
uint64_t vrms_point_disk_bytes(const struct vrms_point *point);

/* Replaces one of the texts of a point or a part by a copy; NULL becomes "".  Returns 0 or -ENOMEM.
 */
VRMS_MUST_CHECK int vrms_point_set_text(char **field, const char *text);

/* The caller owns the result; NULL when out of memory. */
json_t *vrms_point_encode(const struct vrms_point *point);
VRMS_MUST_CHECK int vrms_point_decode(const json_t *value, struct vrms_point *ret_point,
				      struct vrms_error *error);

/* All points of a VM (vm: NULL for all VMs), by VM, then by sequence. */
struct vrms_point_list {
	struct vrms_point *points;
	size_t count;
	char **damaged; /* "vm@7: text" of those that could not be read */
	size_t damaged_count;
};
void vrms_point_list_done(struct vrms_point_list *list);

bool vrms_point_list_has_vm(const struct vrms_point_list *list, const char *vm);

/* Counts the points from `first` on that belong to the same VM as that one. */
size_t vrms_point_list_count_of_vm(const struct vrms_point_list *list, size_t first);

/* Chooses the backups of one VM among points that have its name, by vrms_point_is_backup().
 *
 * ret_backups has room for `count` points, and gets copies that borrow all their members.  Returns
 * their number. */
size_t vrms_points_choose_backups(const struct vrms_point *points, size_t count, const char *uuid,
				  struct vrms_point *ret_backups);

/* Returns the newest of those backups of any VM, or the newest point if there is none. */
const struct vrms_point *vrms_points_latest(const struct vrms_point *points, size_t count);

/* Damaged ones are listed, not an error. */
VRMS_MUST_CHECK int vrms_points_read(struct vrms_repository *repository, const char *vm,
				     struct vrms_point_list *ret_list, struct vrms_error *error);

/* Whose point a name means and which: also of one that is damaged.
 * ret_vm: VRMS_VM_BYTES_MAX + 1 bytes.  Returns -ENOENT when the VM has none, -EINVAL. */
VRMS_MUST_CHECK int vrms_point_locate(struct vrms_repository *repository, const char *name,
				      char *ret_vm, uint64_t *ret_sequence,
				      struct vrms_error *error);

/* Reads one point by its name: "VM@7", "VM@latest", or "VM" for the latest backup.
 * Returns -ENOENT when there is no such point, -EINVAL when it is no name. */
VRMS_MUST_CHECK int vrms_point_read(struct vrms_repository *repository, const char *name,
				    struct vrms_point *ret_point, struct vrms_error *error);

/* Keeps a trial's result with its point, in place of the last one.  Needs the write lock. */
VRMS_MUST_CHECK int vrms_trial_write(struct vrms_repository *repository,
				     const struct vrms_point *point, const struct vrms_trial *trial,
				     struct vrms_error *error);
/* NULL when out of memory. */
json_t *vrms_trial_encode(const struct vrms_trial *trial);

/* Makes a point visible, durably.  What it names must have been flushed.
 * sequence: 0 takes the next one, and sets it: one that no point of this VM ever had. */
VRMS_MUST_CHECK int vrms_point_commit(struct vrms_repository *repository, struct vrms_point *point,
				      struct vrms_error *error);

/* Removes it; what only it used is freed by the next prune.  Only its VM and number are looked at.
 */
VRMS_MUST_CHECK int vrms_point_remove(struct vrms_repository *repository,
				      const struct vrms_point *point, struct vrms_error *error);

/* Does the same for a point whose VM still has a newer one.  That saves listing the VM's points in
 * order to keep the number from being given out again. */
VRMS_MUST_CHECK int vrms_point_remove_older(struct vrms_repository *repository,
					    const struct vrms_point *point,
					    struct vrms_error *error);

#endif
