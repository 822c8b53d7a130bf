/* cib_ops.h - reads the settings of a resource's operations.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_CIB_OPS_H
#define VRMS_PACEMAKER_CIB_OPS_H

#include "pacemaker/cib.h"

/* Returns false if the primitive has no monitor, or if on-fail of the monitor or of op_defaults
 * ignores its failure or blocks the resource. */
bool vrms_cib_is_recovered(const struct vrms_cib *cib, int resource);

/* Returns an attribute of the primitive's migrate_to, which may come from op_defaults, or NULL.  It
 * is always NULL for an agent that is not ours, because that would ignore the attribute. */
const char *vrms_cib_migration_setting(const struct vrms_cib *cib, int resource, const char *name);

#endif
