/* line.h - iterates over the lines of a text without changing it.  The calibration reads its
 * samples and the lab's logs in this way.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SIMULATOR_CALIBRATE_LINE_H
#define VRMS_SIMULATOR_CALIBRATE_LINE_H

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

enum { VRMS_SIM_LINE_BYTES = 4096 };

struct vrms_sim_lines {
	const char *next;
	int number;                     /* of the line in text[], from 1 */
	char text[VRMS_SIM_LINE_BYTES]; /* without the end of line, blanks at both ends removed */
};

/* Steps to the next line, and returns false at the end.  Initialize with {.next = text}. */
static inline bool vrms_sim_lines_next(struct vrms_sim_lines *lines)
{
	size_t length = strcspn(lines->next, "\n"), kept = length;
	const char *begin = lines->next;

	if (*begin == '\0') {
		return false;
	}
	lines->next += length + (begin[length] == '\n' ? 1 : 0);
	lines->number++;
	while (kept > 0 && strchr(" \t\r", begin[kept - 1]) != NULL) {
		kept--;
	}
	while (kept > 0 && (*begin == ' ' || *begin == '\t')) {
		begin++;
		kept--;
	}
	snprintf(lines->text, sizeof(lines->text), "%.*s", (int)kept, begin);
	return true;
}

#endif
