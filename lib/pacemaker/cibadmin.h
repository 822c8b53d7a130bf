/* cibadmin.h - queries the CIB of the running cluster with the program cibadmin.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_CIBADMIN_H
#define VRMS_PACEMAKER_CIBADMIN_H

#include "common/child.h"
#include "common/cleanup.h"
#include "common/error.h"

enum { VRMS_CIBADMIN_BYTES_MAX = 1 << 30 };

/* Runs cibadmin as vrms_child_run() does.  On a remote host, the controller that relays its
 * connection can refuse the sign-on although the host is online (remote_proxy_cb() in Pacemaker's
 * proxy_common.c), so a cibadmin that has not signed on is run once more. */
VRMS_MUST_CHECK int vrms_cibadmin_run(const struct vrms_child_spec *spec,
				      struct vrms_child_result *result, struct vrms_error *error);

/* The arguments of "cibadmin --query".  A zeroed one asks for the whole CIB. */
struct vrms_cibadmin_query {
	const char *scope;  /* a section such as "configuration", or NULL */
	const char *xpath;  /* or NULL */
	const char *node;   /* the node whose copy is read, or NULL for the local one */
	bool no_children;   /* the answer has the selected elements without their content */
	int64_t timeout_ms; /* 0: 30 seconds */

	/* Takes the place of vrms_child_run() for a caller whose tests fake programs, or NULL. */
	int (*run)(void *context, const struct vrms_child_spec *spec,
		   struct vrms_child_result *result, struct vrms_error *error);
	void *context;
};

/* Runs the query.  The XML is in answer->output; call vrms_child_result_done() in every case.
 *
 * Returns 0, -ENXIO (the XPath selects nothing), -ENOTCONN (cibadmin has failed in another way,
 * usually because no cluster runs here), or an error of vrms_child_run() such as -ETIMEDOUT. */
VRMS_MUST_CHECK int vrms_cibadmin_query(const struct vrms_cibadmin_query *query,
					struct vrms_child_result *answer, struct vrms_error *error);

/* Returns 1 when the XPath, which is given as a format, selects something, 0 when it does not, or
 * an error of vrms_cibadmin_query(). */
int vrms_cibadmin_has(int64_t timeout_ms, const char *format, ...) VRMS_PRINTF(2, 3);

/* Queries the whole CIB, including its status.  The caller frees the text.
 * Returns 0, -ENOTCONN (no cluster runs here, or cibadmin is missing), -ETIMEDOUT or -ENOMEM. */
VRMS_MUST_CHECK int vrms_cib_fetch(char **ret_text, struct vrms_error *error);

#endif
