/* cib_change.h - changes the CIB of the running cluster.
 *
 * A change is a patch that is made for exactly the CIB that was read.  Pacemaker refuses the patch
 * when somebody else has changed the CIB in the meantime, so no change is ever overwritten.  The
 * caller then reads the CIB and decides again, which vrms_cib_update() does in a loop:
 *
 *	static int add_vm(void *vm, const char *before, char **ret_after, struct vrms_error *error);
 *
 *	rc = vrms_cib_update((struct vrms_cib_retry){.tries = 20}, add_vm, vm, error);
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

/* Makes the patch with which "cibadmin --patch" turns `before` into `after`.  The caller frees it.
 */
VRMS_MUST_CHECK int vrms_cib_diff(const char *before, const char *after, char **ret_patch,
				  struct vrms_error *error);

/* Turns the live CIB from `before` into `after` in one change.  `after` is NULL if nothing has to
 * change.  The copy is checked then too, because the majority may have another CIB.
 *
 * Returns 0, -ENOTCONN without quorum, -ESTALE when the live CIB is no longer `before`, or -EIO
 * when no DC confirms the version of this node's copy within 30 seconds.  Nothing was changed in
 * these cases.  After -ENOLINK (quorum was lost during the change) and -ETIMEDOUT, the outcome is
 * unknown.  A third node whose copy lags gets the change some seconds later, from the DC.
 */
VRMS_MUST_CHECK int vrms_cib_change(const char *before, const char *after,
				    struct vrms_error *error);

/* Makes the checks of vrms_cib_change() for a command that is about to change the configuration
 * with one of Pacemaker's programs, which write even without quorum. */
VRMS_MUST_CHECK int vrms_cib_confirm(struct vrms_error *error);

/* The arguments of commands that change the CIB without a patch, so that no other change can make
 * them stale.  The first merges XML into a section, and the second deletes what an XPath selects.
 */
#define VRMS_CIB_MODIFY(scope, xml) "cibadmin", "--modify", "--scope", scope, "--xml-text", xml
#define VRMS_CIB_DELETE(xpath)      "cibadmin", "--delete-all", "--force", "--xpath", xpath

/* How often a change is tried while others keep changing the CIB. */
struct vrms_cib_retry {
	int tries;        /* the number that is left, including the current one */
	int64_t pause_ms; /* between two tries */
};

/* Returns true, after the pause, if rc is -ESTALE and another try is left.  It serves callers that
 * read or write the CIB in a way of their own:
 *
 *	do {
 *		rc = read_edit_and_write(...);
 *	} while (vrms_cib_should_retry(&retry, rc));
 */
bool vrms_cib_should_retry(struct vrms_cib_retry *retry, int rc);

/* Makes the new text of a CIB, which the caller frees.  It leaves *ret_after NULL when nothing has
 * to be changed. */
typedef int vrms_cib_editor(void *context, const char *before, char **ret_after,
			    struct vrms_error *error);

/* Fetches the CIB, calls edit() and writes the result, and repeats this while the write fails with
 * -ESTALE.  An error of edit() is final, whatever its number. */
VRMS_MUST_CHECK int vrms_cib_update(struct vrms_cib_retry retry, vrms_cib_editor *edit,
				    void *context, struct vrms_error *error);

#endif
