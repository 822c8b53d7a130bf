/* cib_unfit.h - the record in the CIB of the hosts that lack something which a VM needs.
 *
 * The cluster property "vrms-unfit-HOST" lists the VMs and groups that cannot start on the host.
 * The record can be out of date, so it is no constraint.  Only the planner reads it, and Pacemaker
 * still tries such a host when no other is left.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PLACEMENT_IO_CIB_UNFIT_H
#define VRMS_PLACEMENT_IO_CIB_UNFIT_H

#include <jansson.h>

#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_edit.h"
#include "placement/io/draft.h"

#define VRMS_CIB_UNFIT_SET VRMS_CIB_LIST_PREFIX "unfit"
/* This property exists while the record is newer than the fail-over lists. */
#define VRMS_CIB_LISTS_OUTDATED "vrms-lists-outdated"

/* Returns the record as a new object {host: {resource: true}}, without hosts that lack nothing. */
json_t *vrms_cib_unfit_read(const struct vrms_cib *cib);

/* Replaces the record by such an object. */
void vrms_cib_unfit_write(struct vrms_cib_edit *edit, const json_t *unfit, bool has_lists);

/* Returns whether the fail-over list of a running VM has an unfit host, such as one that it has
 * left. */
bool vrms_cib_unfit_is_listed(const struct vrms_cib *cib);

/* Keeps each running VM from its unfit hosts, except from the one on which it runs.  A VM that is
 * down only dislikes them, so that it gets one of them rather than none. */
void vrms_draft_add_unfit(struct vrms_draft *draft, const struct vrms_cib *cib);

/* Turns all those bans into dislikes.  Returns false if there were none. */
bool vrms_draft_soften_unfit(struct vrms_draft *draft);

/* Adds the model's bans of unfit hosts to a CIB for a simulation, in which every start succeeds.
 * It replaces *text, which is allocated.  Returns 0, -EINVAL or -ENOMEM. */
VRMS_MUST_CHECK int vrms_cib_unfit_ban(char **text, const struct vrms_model *model,
				       struct vrms_error *error);

#endif
