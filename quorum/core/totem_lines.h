/* totem_lines.h - which tokens corosync.conf leaves room for, and what in it holds detection back.
 *
 * Pure.  corosync derives its other timers from the token, except those that the file sets.
 * Source: corosync 3.1.7 and 3.1.9, totemconfig.c; corosync.conf(5).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_CORE_TOTEM_LINES_H
#define VRMS_QUORUM_CORE_TOTEM_LINES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* 0: the file does not say. */
struct vrms_totem_lines {
	int64_t consensus_ms;
	int64_t join_ms;
	int64_t retransmit_ms; /* token_retransmit */
	int64_t hold_ms;
	int64_t retransmits; /* token_retransmits_before_loss_const, as in force; 4 by default */
	bool has_quorum_device;
	/* corosync 3.1.8 to 3.1.10 refuses a reload with a token below 400 ms: it computes knet's
	 * ping time-out as half of it, and libknet takes nothing below 200 ms (corosync issue 813).
	 */
	bool refuses_reload;
};

/* The shortest token that they leave room for, in ms; 0: any.
 *
 * ret_line: which of them asks for it, such as "join"; NULL when none does.
 */
int64_t vrms_totem_lines_floor_ms(const struct vrms_totem_lines *lines, const char **ret_line);

enum { VRMS_TOTEM_REMARKS_MAX = 3, VRMS_TOTEM_REMARK_BYTES = 240 };

/* What they cost, for people, with the line to change.  Returns how many remarks there are. */
unsigned vrms_totem_lines_remark(const struct vrms_totem_lines *lines,
				 char remarks[VRMS_TOTEM_REMARKS_MAX][VRMS_TOTEM_REMARK_BYTES]);

#endif
