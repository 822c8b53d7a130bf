/* vm_port.h - tests the TCP port that the parameter "ready" names, for the agent and for a
 * recovery.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_VM_PORT_H
#define VRMS_AGENTS_VM_VM_PORT_H

#include <stdbool.h>

#include "agents/vm/vm_ready.h"

/* Whether one of the addresses accepts a connection within a second. */
bool vrms_port_is_open(const struct vrms_ready *ready);

#endif
