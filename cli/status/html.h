/* html.h - the page as one file, with its style, its scripts and a status in it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_HTML_H
#define VRMS_CLI_STATUS_HTML_H

#include <jansson.h>

#include "common/error.h"

/* path: "-" is standard output.  status: of vrms_snapshot_take(); it is changed.
 * Errors: -ENOMEM, and as vrms_file_write(). */
VRMS_MUST_CHECK int vrms_html_write(const char *path, json_t *status, struct vrms_error *error);

#endif
