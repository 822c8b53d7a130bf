/* session.h - looking at a LUN, whether over iSCSI in user space or over the kernel's paths.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SAN_SESSION_H
#define VRMS_SAN_SESSION_H

#include "san/kernel.h"
#include "san/lun.h"

struct vrms_san_session {
	struct vrms_iscsi *iscsi; /* NULL: the kernel's */
	struct vrms_kernel_lun kernel;
};

/* Opens one entry of lun->paths.  Errors: as vrms_san_open() and vrms_kernel_add(). */
VRMS_MUST_CHECK int vrms_san_session_open(const struct vrms_san_lun *lun, unsigned path,
					  const struct vrms_san_access *access,
					  enum vrms_pr_party party,
					  struct vrms_san_session **ret_session,
					  struct vrms_error *error);
void vrms_san_session_close(struct vrms_san_session *session); /* accepts NULL */
VRMS_DEFINE_CLEANUP(struct vrms_san_session *, vrms_san_session_close);

/* READ KEYS and READ RESERVATION, past unit attentions.
 * -ENOTSUP: the target has no persistent reservations; else as vrms_iscsi_errno_of(). */
VRMS_MUST_CHECK int vrms_san_session_read_keys(struct vrms_san_session *session,
					       struct vrms_pr_view *ret_view,
					       struct vrms_error *error);

/* As vrms_iscsi_identify() and vrms_iscsi_read(). */
VRMS_MUST_CHECK int vrms_san_session_identify(struct vrms_san_session *session,
					      char id[VRMS_ISCSI_ID_BYTES],
					      struct vrms_error *error);
VRMS_MUST_CHECK int vrms_san_session_read(struct vrms_san_session *session,
					  struct vrms_error *error);

/* Adds a multipath device's paths beyond the first to two counts: all, and those that read or are
 * in standby.  trouble: gets the reason of one that does neither. */
void vrms_san_session_count(struct vrms_san_session *session, unsigned *all, unsigned *good,
			    struct vrms_error *trouble);

/* One attempt at a job on a LUN of the kernel's; job->reason tells how it has ended.
 * -ENOTSUP: this host cannot do that to that node; or as vrms_san_session_open(). */
VRMS_MUST_CHECK int vrms_san_kernel_run(const struct vrms_san_lun *lun,
					const struct vrms_san_access *access,
					struct vrms_pr_job *job, struct vrms_error *error);

#endif
