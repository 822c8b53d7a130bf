/* balancer.h - the balancer's settings in the CIB.
 *
 * The settings are cluster properties in a set of their own.  The record of a failed migration is
 * there too, so that it outlasts a change of the host that decides.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_BALANCER_H
#define VRMS_CLUSTER_BALANCER_H

#include <jansson.h>

#include "pacemaker/cib.h"

/* This is the id of the property set, the property with the mode, and the meta attribute with which
 * a VM opts out. */
#define VRMS_BALANCE           "vrms-balance"
#define VRMS_BALANCE_THRESHOLD VRMS_BALANCE "-threshold" /* percent */
#define VRMS_BALANCE_REST      VRMS_BALANCE "-rest"      /* seconds */
#define VRMS_BALANCE_PAUSE     VRMS_BALANCE "-pause"     /* its end, in seconds since 1970 */
#define VRMS_BALANCE_FAILED    VRMS_BALANCE "-failed"    /* the resource whose move failed last */
#define VRMS_BALANCE_FAILED_AT VRMS_BALANCE "-failed-at" /* seconds since 1970 */
#define VRMS_BALANCE_DEMOTED   VRMS_BALANCE "-demoted"   /* failures have ended the mode "act" */

enum { VRMS_BALANCE_REST_MAX_S = 7 * 86400 };

struct vrms_balancer_settings {
	const char *mode; /* off, advise or act */
	bool is_off, acts, is_demoted;
	int64_t threshold_pct, rest_s;
	int64_t paused_until_s;      /* 0 unless the balancer is paused */
	bool has_failed;             /* A move has failed within the last day. */
	const char *failed_resource; /* of that move, or NULL */
};

/* Reads the settings, whose texts are borrowed from the CIB.  A value that is not valid counts as
 * not set. */
struct vrms_balancer_settings vrms_balancer_settings(const struct vrms_cib *cib, int64_t now_s);

/* Sets these properties, as {name: text or integer}, in one change of the live CIB,
 * and deletes those that are null.  Returns 0 or an error of vrms_cib_commit(). */
VRMS_MUST_CHECK int vrms_balance_store(json_t *properties, struct vrms_error *error);

#endif
