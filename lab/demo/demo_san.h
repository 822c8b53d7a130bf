/* demo_san.h - the demo of SAN fencing: the power controller dies with its host.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_DEMO_DEMO_SAN_H
#define VRMS_LAB_DEMO_DEMO_SAN_H

#include "lab/node/command_rows.h"
#include "lab/demo/demo.h"

/* Brings a lab of its own up ("<name>-san" when the context names one), plays the act, takes the
 * lab down.  0 only when every VM of the lost node counts again on another. */
VRMS_MUST_CHECK int vrms_demo_san_play(const struct vrms_lab_context *context,
				       const struct vrms_demo_style *style,
				       struct vrms_error *error);

#endif
