/* session.h - reads the keys, the identifier and the first block of a LUN.
 *
 * A LUN is reached either over iSCSI in user space (iscsi.h) or over the kernel's paths (kernel.h).
 * This module hides the difference from the agents.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SAN_SESSION_H
#define VRMS_SAN_SESSION_H

#include "san/kernel.h"
#include "san/lun.h"

struct vrms_san_session {
	struct vrms_iscsi *iscsi; /* NULL when the kernel holds the LUN */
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

/* Sends READ KEYS and READ RESERVATION, and repeats them after a unit attention.
 * Errors: -ENOTSUP when the target has no persistent reservations, or those of
 * vrms_iscsi_errno_of(). */
VRMS_MUST_CHECK int vrms_san_session_read_keys(struct vrms_san_session *session,
					       struct vrms_pr_view *ret_view,
					       struct vrms_error *error);

/* As vrms_iscsi_identify() and vrms_iscsi_read(). */
VRMS_MUST_CHECK int vrms_san_session_identify(struct vrms_san_session *session,
					      char id[VRMS_ISCSI_ID_BYTES],
					      struct vrms_error *error);
VRMS_MUST_CHECK int vrms_san_session_read(struct vrms_san_session *session,
					  struct vrms_error *error);

/* Counts the paths of a multipath device, except for one that the caller has counted already.  All
 * of them are added to *all, and those that can be read or are in standby to *good.
 * trouble: receives the reason why a path has failed. */
void vrms_san_session_count(struct vrms_san_session *session, unsigned *all, unsigned *good,
			    struct vrms_error *trouble);

/* Makes one attempt at a job on a LUN that the kernel holds.  job->reason says how it has ended.
 * Errors: -ENOTSUP when the job would register another node or fence this host itself, or those of
 * vrms_san_session_open(). */
VRMS_MUST_CHECK int vrms_san_kernel_run(const struct vrms_san_lun *lun,
					const struct vrms_san_access *access,
					struct vrms_pr_job *job, struct vrms_error *error);

#endif
