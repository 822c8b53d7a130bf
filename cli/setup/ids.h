/* ids.h - by what the work of "vrms setup" is known in a CIB, so that any host can take it back.
 *
 * A new element has an id that begins with VRMS_SETUP_PREFIX.  The rest is in the record, a set of
 * cluster properties that means nothing to Pacemaker.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_SETUP_IDS_H
#define VRMS_CLI_SETUP_IDS_H

#define VRMS_SETUP_PREFIX "vrms-setup-"
#define VRMS_SETUP_RECORD VRMS_SETUP_PREFIX "record"
#define VRMS_SETUP_LEVEL  VRMS_SETUP_PREFIX "level-"
#define VRMS_SETUP_SPARE  VRMS_SETUP_PREFIX "spare-"

/* Names in the record. */
#define VRMS_SETUP_HOSTS  "vrms-hosts"  /* that are set up, between blanks */
#define VRMS_SETUP_BEATS  "vrms-beats"  /* the beat area */
#define VRMS_SETUP_LACKED "vrms-lacked" /* sections that the CIB did not have, and "lists" */
#define VRMS_SETUP_WAS    "vrms-was-"   /* + "ATTRIBUTE.ID" = "NEW OLD", or "NEW" where none was */

#endif
