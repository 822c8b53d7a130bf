/* ready.h - reads the parameter "ready", which says when a guest has finished booting.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_READY_H
#define VRMS_AGENTS_VM_READY_H

#include <stdint.h>

#include "common/error.h"

enum { VRMS_READY_TIMEOUT_MS = 5 * 60 * 1000, VRMS_READY_MS_MAX = 24 * 3600 * 1000 };

enum vrms_ready_kind {
	VRMS_READY_DELAY, /* the guest has run for delay_ms */
	VRMS_READY_TCP,   /* the port accepts a connection */
	VRMS_READY_AGENT, /* the QEMU guest agent answers */
};

struct vrms_ready {
	enum vrms_ready_kind kind;
	int64_t delay_ms;
	char address[256], port[6];
};

/* Reads "tcp:ADDRESS:PORT", "agent" or a duration.  NULL and "" mean a delay of 0.
 * Returns 0 or -EINVAL. */
VRMS_MUST_CHECK int vrms_ready_parse(const char *text, struct vrms_ready *ret_ready,
				     struct vrms_error *error);

/* Returns the time after which a booting guest counts as ready whatever its test says.
 * timeout_ms: the parameter ready_timeout, or 0 when it is not set. */
int64_t vrms_ready_limit_ms(const char *text, int64_t timeout_ms);

/* Reads the text of ready_timeout.  Returns 0 for NULL and for a text that is no time. */
int64_t vrms_ready_timeout_ms(const char *text);

#endif
