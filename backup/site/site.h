/* site.h - saves a cluster's own configuration as restore points, and reads its VMs back from them.
 *
 * Each host saves what it sees as a point of files named "site/HOST".  No VM of libvirt has a slash
 * in its name, so these points are ordinary ones to every release.  Passwords and keys are kept
 * apart in "site/HOST/secrets", which only an encrypted repository gets.
 *
 * The modules of this directory end the program when no memory is left (common/alloc.h), because a
 * recovery has to survive a crash at any point anyway.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_SITE_SITE_H
#define VRMS_BACKUP_SITE_SITE_H

#include "backup/disk/job.h"
#include "backup/vm/cluster.h"

#define VRMS_SAVED_SITE_PREFIX  "site/"
#define VRMS_SAVED_SITE_SECRETS "/secrets"
#define VRMS_SAVED_SITE_REPORT  "rehearsal/report"

/* Whether the points of that name belong to the site or to its rehearsals, and not to a VM. */
bool vrms_saved_site_is_point(const char *name);
bool vrms_saved_site_is_secret(const char *name);

/* Keeps either only the site's points in a list, or only those of VMs. */
void vrms_saved_site_filter(struct vrms_point_list *list, bool keeps_site);

/* Returns the content of a point's file as a string, which the caller frees.  Errors: -ENOENT, or
 * those of vrms_restore_read(). */
VRMS_MUST_CHECK int vrms_saved_site_read_file(struct vrms_repository *repository,
					      const struct vrms_point *point, const char *name,
					      char **ret_text, struct vrms_error *error);

/* ---- Saving */

/* The files of one point.  It begins zeroed, and owns their names and contents. */
struct vrms_saved_site_files {
	struct vrms_job_file *rows;
	size_t count;
};
void vrms_saved_site_files_done(struct vrms_saved_site_files *files);
void vrms_saved_site_files_add(struct vrms_saved_site_files *files, const char *name,
			       const char *text);

/* Collects the CIB, the definitions and this host's settings.  `root` is put before the paths of
 * the settings, and is "" except in tests.  `open` gets no secret. */
VRMS_MUST_CHECK int vrms_saved_site_collect(const struct vrms_cib *cib, const char *root,
					    struct vrms_saved_site_files *open,
					    struct vrms_saved_site_files *secret,
					    struct vrms_error *error);

/* Whether the newest point of that name holds exactly these files. */
bool vrms_saved_site_is_saved(struct vrms_repository *repository, const char *name,
			      const struct vrms_saved_site_files *files);

/* Makes a point of the files.  It needs the write lock.  `note` may be NULL. */
VRMS_MUST_CHECK int vrms_saved_site_write(struct vrms_repository *repository, const char *name,
					  const struct vrms_saved_site_files *files,
					  const char *note, struct vrms_error *error);

/* ---- Reading */

struct vrms_saved_site_vm {
	char *name;
	char *resource;                 /* its id in `cluster`; NULL when it had none */
	const struct vrms_point *point; /* the newest one; NULL when it was never backed up */
	bool is_in_cluster;             /* false for a VM that was removed, or is another site's */
	bool is_stopped;
};

struct vrms_saved_site {
	struct vrms_point_list points;
	const struct vrms_point *point; /* of the site; NULL when the repository has none */
	/* The old CIB, without the fail-over lists and the holds.  It also has the resources that
	 * only the points of VMs describe, so a repository without the site can be recovered. */
	struct vrms_cluster *cluster;
	/* Each VM stands behind those that it starts after, and otherwise by its priority. */
	struct vrms_saved_site_vm *vms;
	size_t vm_count;
};
void vrms_saved_site_done(struct vrms_saved_site *site); /* accepts a zeroed one */

/* Fills a zeroed site.  `point` names the site's point; NULL takes the newest one with VMs. */
VRMS_MUST_CHECK int vrms_saved_site_read(struct vrms_repository *repository, const char *point,
					 struct vrms_saved_site *site, struct vrms_error *error);

const struct vrms_saved_site_vm *vrms_saved_site_find(const struct vrms_saved_site *site,
						      const char *vm);

#endif
