/* ids.h - the ids and names that identify the changes of "vrms setup" in a CIB, so that any host
 * can revert them.
 *
 * The id of every new element begins with VRMS_SETUP_PREFIX.  Everything else that an undo needs is
 * in the record, a set of cluster properties that Pacemaker ignores.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_SETUP_IDS_H
#define VRMS_CLI_SETUP_IDS_H

#define VRMS_SETUP_PREFIX "vrms-setup-"
#define VRMS_SETUP_RECORD VRMS_SETUP_PREFIX "record"
#define VRMS_SETUP_LEVEL  VRMS_SETUP_PREFIX "level-"
#define VRMS_SETUP_SPARE  VRMS_SETUP_PREFIX "spare-"

/* These are the names of the properties in the record. */
#define VRMS_SETUP_HOSTS   "vrms-hosts"   /* the hosts that are set up, separated by spaces */
#define VRMS_SETUP_BEATS   "vrms-beats"   /* the beat area */
#define VRMS_SETUP_BACKUPS "vrms-backups" /* the repository of scheduled backups */
#define VRMS_SETUP_PRUNE   "vrms-prune"   /* the hosts that have yet to get its retention */
#define VRMS_SETUP_PLAN    "vrms-lists"   /* the setting "plan" of each vrmsd */
#define VRMS_SETUP_LACKED  "vrms-lacked"  /* what the CIB lacked: names of sections, and "lists" */
/* For each overwritten value, this prefix is followed by "ATTRIBUTE.ID".  The property's value is
 * "NEW OLD", or "NEW" if the attribute was not set before. */
#define VRMS_SETUP_WAS "vrms-was-"

/* This is the id of a property set, and the name of its property that lists the resources and
 * templates whose agent setup has changed.  The ids of the rules that it has added begin so too. */
#define VRMS_SETUP_CHANGE_OVER "vrms-change-over"

#endif
