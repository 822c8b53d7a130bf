/* san_marks.h - what this host remembers of its keys until it is rebooted: a small file for each
 * LUN, which both agents share, and the key file of its guests.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_SAN_SAN_MARKS_H
#define VRMS_AGENTS_SAN_SAN_MARKS_H

#include <time.h>

#include "agents/san/san_settings.h"
#include "san/admission.h"

#define VRMS_SAN_MARKS_FOLDER "/run/vrms/san"

struct vrms_san_marked {
	enum vrms_san_mark mark;
	struct timespec at; /* by the wall clock */
};

/* The mark of san->node for a LUN.  One that cannot be understood is OUT. */
struct vrms_san_marked vrms_san_mark_read(const struct vrms_san *san, size_t index);

/* Errors: those of vrms_file_write(). */
VRMS_MUST_CHECK int vrms_san_mark_write(const struct vrms_san *san, size_t index,
					enum vrms_san_mark mark, struct vrms_error *error);

enum vrms_san_news { VRMS_SAN_NEWS_NONE, VRMS_SAN_NEWS_FENCED, VRMS_SAN_NEWS_REREGISTRATION };

/* Writes the key file (san/key_file.h).  -EINVAL: its path; or as vrms_file_write(). */
VRMS_MUST_CHECK int vrms_san_guests_tell(const struct vrms_san *san, enum vrms_san_news news,
					 struct vrms_error *error);

#endif
