/* crm.h - Pacemaker's own scheduler, asked through crm_simulate(8).
 *
 * What the cluster knows becomes a CIB; the actions of the transition become an answer.
 * Equal CIBs are asked about once.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SIMULATOR_COMMAND_CRM_H
#define VRMS_SIMULATOR_COMMAND_CRM_H

#include <jansson.h>

#include "common/cleanup.h"
#include "simulator/world/scheduler.h"

/* The port.  Its decide() returns -ENOENT without crm_simulate, and -EIO when that fails.
 * answers: an empty JSON object, in which the answers are cached by CIB; borrowed. */
struct vrms_sim_scheduler vrms_sim_crm_scheduler(json_t *answers);

#endif
