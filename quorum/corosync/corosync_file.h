/* corosync_file.h - parses the file corosync.conf(5) and passes each key to a callback.
 *
 * The doctor, the setup and the simulator's import use it to learn what the file says, which can
 * differ from what a running corosync has loaded.  cli/hosts/ring_conf.h edits the file with it.
 *
 * Source: parse_section() in corosync's exec/coroparse.c.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_COROSYNC_COROSYNC_FILE_H
#define VRMS_QUORUM_COROSYNC_COROSYNC_FILE_H

#include "common/error.h"

#define VRMS_COROSYNC_FILE "/etc/corosync/corosync.conf"

/* Receives one key.  `section` is a dotted path such as "nodelist.node".  At the end of a section
 * it is called once more, with NULL as key and value. */
typedef int vrms_corosync_file_take(void *context, const char *section, const char *key,
				    const char *value, struct vrms_error *error);

struct vrms_corosync_reader {
	char section[128]; /* The open section is "" at the start and at the end of a whole file. */
	vrms_corosync_file_take *take;
	void *context;
};

/* Parses one line without outer blanks, and may change its text.  As in Corosync, a comment fills a
 * whole line, and nothing may follow a "{".  Returns 0 or a negative errno. */
VRMS_MUST_CHECK int vrms_corosync_reader_line(struct vrms_corosync_reader *reader, char *text,
					      struct vrms_error *error);

/* Parses a file.  That may be a copy that somebody has annotated, so the encodings of common/text.h
 * and the comments of common/ini.h are accepted too.  Returns 0 or a negative errno.  The error
 * names the file and the line, also if it comes from take(). */
VRMS_MUST_CHECK int vrms_corosync_file_read(const char *path, vrms_corosync_file_take *take,
					    void *context, struct vrms_error *error);

#endif
