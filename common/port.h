/* port.h - tests whether a TCP port accepts connections.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_PORT_H
#define VRMS_COMMON_PORT_H

#include <stdbool.h>

/* Returns whether one of the host's addresses accepts a connection within a second.
 * The port is a decimal number. */
bool vrms_port_is_open(const char *host, const char *port);

#endif
