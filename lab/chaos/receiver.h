/* receiver.h - the webhook to which a lab's cluster sends its notifications during "chaos".
 *
 * It listens on the lab's switch, so it outlives every host, and no partition cuts it off.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_CHAOS_RECEIVER_H
#define VRMS_LAB_CHAOS_RECEIVER_H

#include <jansson.h>

#include "lab/node/network.h"

#define VRMS_LAB_RECEIVER_URL "http://" VRMS_LAB_SWITCH_ADDRESS "/"

enum { VRMS_LAB_RECEIVER_PORT = 80 };

/* Waits up to timeout_ms for a request, and confirms it.  Returns its body, which the caller
 * releases, or NULL if no whole request with JSON has come. */
json_t *vrms_lab_receiver_next(int listener, int timeout_ms);

#endif
