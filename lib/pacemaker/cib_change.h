/* cib_change.h - changes the CIB of the running cluster.
 *
 * A change is a patch that is made for exactly the CIB that was read.  Pacemaker refuses the patch
 * when somebody else has changed the CIB in the meantime, so no change is ever overwritten.
 * vrms_cib_commit() then reads the CIB, edits it and asks the scheduler again:
 *
 *	static int add_vm(void *vm, const char *before, char **ret_after, struct vrms_error *error);
 *
 *	const struct vrms_cib_commit commit = {.edit = add_vm, .context = vm, .policy = &policy};
 *
 *	rc = vrms_cib_commit(&commit, error);
 *
 * The module runs Pacemaker's programs (cibadmin, crm_diff) and does not link its libraries.  The
 * programs are what an administrator would use, their options are stable across versions, and
 * loading libcib costs 8 ms.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_CIB_CHANGE_H
#define VRMS_PACEMAKER_CIB_CHANGE_H

#include "pacemaker/cib_current.h"
#include "pacemaker/cibadmin.h"
#include "pacemaker/effects.h"

/* Makes the patch with which "cibadmin --patch" turns `before` into `after`.  The caller frees it.
 */
VRMS_MUST_CHECK int vrms_cib_diff(const char *before, const char *after, char **ret_patch,
				  struct vrms_error *error);

/* Makes the checks of vrms_cib_commit() for a command that is about to change the configuration
 * with one of Pacemaker's programs, which write even without quorum. */
VRMS_MUST_CHECK int vrms_cib_confirm(struct vrms_error *error);

/* The arguments of commands that change the CIB without a patch, so that no other change can make
 * them stale.  The first merges XML into a section, and the second deletes what an XPath selects.
 */
#define VRMS_CIB_MODIFY(scope, xml) "cibadmin", "--modify", "--scope", scope, "--xml-text", xml
#define VRMS_CIB_DELETE(xpath)      "cibadmin", "--delete-all", "--force", "--xpath", xpath

/* An editor returns this to end the commit with success, without any check or write. */
enum { VRMS_CIB_SKIP = 1 };

/* Makes the new text of a CIB, which the caller frees.  It leaves *ret_after NULL when nothing has
 * to be changed. */
typedef int vrms_cib_editor(void *context, const char *before, char **ret_after,
			    struct vrms_error *error);

struct vrms_cib_commit {
	vrms_cib_editor *edit; /* NULL: the new text is `after` */
	void *context;
	const struct vrms_effect_policy *policy; /* NULL: the scheduler is not asked */
	bool is_dry_run;                         /* it ends before the write */

	const char *before; /* the CIB for the first try, if the caller has read it already */
	const char *after;  /* a text that was made from `before`, and is therefore tried once */
	/* Reads the CIB into `reader`, which keeps the text.  NULL stands for
	 * vrms_cib_fetch_joined(). */
	int (*read)(void *reader, const char **ret_cib, struct vrms_error *error);
	void *reader;

	int tries;         /* 0: 60 */
	int64_t pause_ms;  /* between two tries; 0: 100 ms, but none before the second try */
	bool retries_busy; /* -EBUSY of the editor or the policy is tried again too */
};

/* Reads the CIB, edits it, checks the effects and writes the result in one change.  It repeats this
 * while others change the CIB in between.  If nothing has to change, this node's copy is still
 * checked, because the majority may have another CIB.
 *
 * Returns 0, an error of the editor or the policy (which is final, even -ESTALE), -ENOTCONN without
 * quorum, -ESTALE after the last try, or -EIO when no DC confirms the version of this node's copy
 * within 30 seconds.  Nothing was changed in these cases.  After -ENOLINK (quorum was lost during
 * the change) and -ETIMEDOUT, the outcome is unknown.  A third node whose copy lags gets the change
 * some seconds later, from the DC. */
VRMS_MUST_CHECK int vrms_cib_commit(const struct vrms_cib_commit *commit, struct vrms_error *error);

/* Follows a change that was made without a commit.  Returns -ENOLINK if quorum has been lost. */
VRMS_MUST_CHECK int vrms_cib_check_written(struct vrms_error *error);

#endif
