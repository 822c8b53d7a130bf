/* mute.h - findings that the admin knows of, until a date.  No I/O.
 *
 * A mute is a cluster property, so that all hosts have it:
 *
 *     vrms-mute-ID[--MARK] = UNTIL MARK:LEVEL,MARK:LEVEL... WHY
 *
 * A mark is the CRC of a finding's object.  The mute covers what was found when it was made:
 * another object, or a higher level, is shown.  WHY is escaped as in a URI, since crm_attribute
 * takes ASCII only.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOCTOR_MUTE_H
#define VRMS_CLI_DOCTOR_MUTE_H

#include "cli/doctor/doctor.h"

enum { VRMS_MUTE_NAME_BYTES = 96 };

/* [{name, id, until_s, marks, why}], ended ones too.  cib: may be NULL. */
json_t *vrms_mutes_read(const struct vrms_cib *cib);

/* Sets "muted" in the findings that are covered. */
void vrms_mutes_apply(const json_t *mutes, json_t *findings, int64_t now_s);

/* object: NULL for all. */
void vrms_mute_name(const char *id, const char *object, char ret_name[VRMS_MUTE_NAME_BYTES]);

/* The value that covers these findings, to be freed; NULL: out of memory. */
char *vrms_mute_value(const json_t *findings, int64_t until_s, const char *why);

#endif
