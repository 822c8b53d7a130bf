/* cib_settings.h - sets placement-strategy and resource-stickiness for the fail-over lists.
 *
 * Each setting stands once in the CIB, in the set that crm and pcs read and write.  With a second
 * nvpair of the same name, pcs would show the wrong one and crm_attribute would refuse a change.
 * Releases up to 0.3 kept both settings in sets of their own, which these functions convert.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PLACEMENT_IO_CIB_SETTINGS_H
#define VRMS_PLACEMENT_IO_CIB_SETTINGS_H

#include "pacemaker/cib_edit.h"

/* Sets placement-strategy to utilization, unless the present strategy counts sizes too.  A value
 * that it replaces is saved in the property vrms-former-strategy. */
void vrms_cib_write_strategy(struct vrms_cib_edit *edit);

/* Reverts vrms_cib_write_strategy(), unless somebody has chosen another strategy since. */
void vrms_cib_clear_strategy(struct vrms_cib_edit *edit);

/* Sets the default of resource-stickiness to 1000 if the cluster has none. */
void vrms_cib_write_stickiness(struct vrms_cib_edit *edit);

/* Reverts vrms_cib_write_stickiness(), unless somebody has chosen another value since. */
void vrms_cib_clear_stickiness(struct vrms_cib_edit *edit);

#endif
