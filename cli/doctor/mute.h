/* mute.h - hides findings that the administrator has acknowledged, until a date.  Nothing here does
 * I/O.
 *
 * A mute is stored as a cluster property, so that all hosts see it:
 *
 *     vrms-mute-ID[--HASH] = UNTIL HASH:LEVEL,HASH:LEVEL... WHY
 *
 * HASH is the CRC of a finding's object.  A mute covers only the findings that existed when it was
 * made, so a finding about another object or at a higher level is still shown.  WHY is escaped as
 * in a URI, because crm_attribute accepts only ASCII.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOCTOR_MUTE_H
#define VRMS_CLI_DOCTOR_MUTE_H

#include "cli/doctor/doctor.h"
#include "common/format.h"

/* Returns all mutes as [{name, id, until_s, marks, why}], including those that have expired.
 * "marks" is the list of hashes.  `cib` may be NULL. */
json_t *vrms_mutes_read(const struct vrms_cib *cib);

/* Sets "muted" in the findings that are covered. */
void vrms_mutes_apply(const json_t *mutes, json_t *findings, int64_t now_s);

/* Makes the name of the property.  `object` is NULL for a mute of all findings of the check. */
struct vrms_format vrms_mute_name(const char *id, const char *object);

/* Returns the value of a property that mutes these findings.  The caller frees it. */
char *vrms_mute_value(const json_t *findings, int64_t until_s, const char *why);

#endif
