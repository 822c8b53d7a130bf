/* cib_versions.h - the differences between Pacemaker's versions that change what a CIB means.
 *
 * The version is the property dc-version.  During a rolling upgrade the host with the oldest
 * Pacemaker is the designated controller.  A CIB without that property counts as one of the newest
 * version.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_CIB_VERSIONS_H
#define VRMS_PACEMAKER_CIB_VERSIONS_H

#include "pacemaker/cib.h"

/* Returns true if the cluster's Pacemaker is older than a version such as "2.1.8". */
bool vrms_cib_is_older_than(const struct vrms_cib *cib, const char *version);

/* Returns the newer name of a cluster property, such as "fencing-enabled" for "stonith-enabled", or
 * NULL if the cluster's Pacemaker knows none.  The newer name takes precedence, and the old one
 * still counts where it stands alone.  So all code asks vrms_cib_property() by the old name. */
const char *vrms_cib_property_new_name(const struct vrms_cib *cib, const char *name);

/* Returns the name under which a change of the property takes effect.  That is the newer name if
 * the CIB sets it, and otherwise `name`. */
const char *vrms_cib_property_name(const struct vrms_cib *cib, const char *name);

#endif
