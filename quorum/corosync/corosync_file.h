/* corosync_file.h - the text of corosync.conf(5), key by key.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_COROSYNC_COROSYNC_FILE_H
#define VRMS_QUORUM_COROSYNC_COROSYNC_FILE_H

#include "common/error.h"

#define VRMS_COROSYNC_FILE "/etc/corosync/corosync.conf"

/* section: "nodelist.node".  key and value are NULL where that section ends. */
typedef int vrms_corosync_file_take(void *context, const char *section, const char *key,
				    const char *value, struct vrms_error *error);

/* Errors, those of take() too, name the file and the line. */
VRMS_MUST_CHECK int vrms_corosync_file_read(const char *path, vrms_corosync_file_take *take,
					    void *context, struct vrms_error *error);

#endif
