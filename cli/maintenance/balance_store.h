/* balance_store.h - writes the balancer's properties (cluster/balancer.h) into the live CIB.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_MAINTENANCE_BALANCE_STORE_H
#define VRMS_CLI_MAINTENANCE_BALANCE_STORE_H

#include <jansson.h>

#include "common/error.h"

/* Sets all properties of {name: text or integer} in one change, and deletes those that are null.
 * Returns 0 or an error of vrms_cib_commit(). */
VRMS_MUST_CHECK int vrms_balance_store(json_t *properties, struct vrms_error *error);

#endif
