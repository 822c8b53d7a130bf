/* explain.h - what keeps a resource from running, in words.
 *
 * Pure.  It explains; whether a resource does start is for Pacemaker's scheduler to say.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_EXPLAIN_H
#define VRMS_CLI_DOMAIN_EXPLAIN_H

#include <jansson.h>

#include "pacemaker/cib.h"

/* A new array of sentences about a primitive that runs nowhere: what holds everywhere, else what
 * each host has against it.  Empty when nothing is found. */
json_t *vrms_explain_not_running(const struct vrms_cib *cib, int resource);

/* A new string: what the host has against it; NULL: nothing. */
json_t *vrms_explain_not_on(const struct vrms_cib *cib, int resource, int node);

/* Does a location constraint without an end keep it off the host? */
bool vrms_explain_is_banned(const struct vrms_cib *cib, int resource, int node);

/* Would some host take it, if only that had room? */
bool vrms_explain_lacks_capacity(const struct vrms_cib *cib, int resource);

/* A new string: its last failed operation there, with the agent's words; NULL: none. */
json_t *vrms_explain_failure(const struct vrms_cib *cib, int resource, int node);

bool vrms_explain_has_operation(const struct vrms_cib *cib, int resource, int node,
				const char *operation, const char *attribute, const char *value);

/* Did it come there by a live migration? */
bool vrms_explain_has_migrated(const struct vrms_cib *cib, int resource);

/* Does the constraint speak of it: by id, group, tag, template, set or pattern? */
bool vrms_explain_applies_to(const struct vrms_cib *cib, const xmlNode *constraint, int resource);

#endif
