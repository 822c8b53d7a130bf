/* html.h - writes the cluster's web page as one file that holds its style, its scripts and a
 * snapshot, so that it can be mailed or opened without a server.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_HTML_H
#define VRMS_CLI_STATUS_HTML_H

#include <jansson.h>

#include "common/error.h"

/* The path "-" means standard output.  `status` comes from vrms_snapshot_take(), and the function
 * adds the VMs' disks to it.  Errors: those of vrms_file_write(). */
VRMS_MUST_CHECK int vrms_html_write(const char *path, json_t *status, struct vrms_error *error);

#endif
