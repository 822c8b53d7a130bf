/* cib_sick.h - the names under which the CIB records sick hosts (doc/sick-hosts.md).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_CIB_SICK_H
#define VRMS_PACEMAKER_CIB_SICK_H

#include "pacemaker/cib.h"

/* The property has its own set, because "crm configure verify" warns of unknown names in
 * cib-bootstrap-options (CibProperty.check_sanity() in crmsh's cibconfig.py). */
#define VRMS_CIB_SICK_SET      "vrms-options"
#define VRMS_CIB_SICK_PROPERTY "vrms-sick-hosts"
#define VRMS_CIB_SICK_SWITCH_ON                                                         \
	"crm_attribute --set-name " VRMS_CIB_SICK_SET " --name " VRMS_CIB_SICK_PROPERTY \
	" --update true"

#define VRMS_CIB_SICK_BAN  "vrms-sick-ban-"  /* begins the ids of the location constraints */
#define VRMS_CIB_SICK_MOVE "vrms-sick-move-" /* begins the ids of the rules of moves */

/* Both transient node attributes are texts for the admin.  No move or fence is based on them. */
#define VRMS_CIB_SICK       "vrms-sick"      /* The host writes what it lacks. */
#define VRMS_CIB_SICK_CURE  "vrms-sick-cure" /* The DC writes what it does about that. */
#define VRMS_CIB_RECOVERING "recovering"     /* a value of the first */
#define VRMS_CIB_IO_ERRORS  ", and guests get I/O errors" /* may end the first */

/* This file lists the resources whose storage is missing on this host and which would start on
 * another one.  Blanks separate their ids.  It is written each second, and is absent when there are
 * none. */
#define VRMS_SICK_STORAGE_MARK "/run/vrms/storage-elsewhere"

static inline bool vrms_cib_sick_is_on(const struct vrms_cib *cib)
{
	return vrms_cib_is_true(vrms_cib_property(cib, VRMS_CIB_SICK_PROPERTY), false);
}

/* Returns whether a constraint is one of those bans or moves. */
bool vrms_cib_sick_owns(const xmlNode *constraint);

/* Returns whether the CIB has such a constraint, or an online host has one of the attributes. */
bool vrms_cib_sick_has_any(const struct vrms_cib *cib);

#endif
