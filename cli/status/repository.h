/* repository.h - the state of the backups, for a status and for metrics.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_REPOSITORY_H
#define VRMS_CLI_STATUS_REPOSITORY_H

#include <jansson.h>

enum vrms_repository_mode {
	VRMS_REPOSITORY_SHORT_WAIT, /* waits two seconds */
	VRMS_REPOSITORY_LONG_WAIT,  /* a minute */
	VRMS_REPOSITORY_UNCACHED,   /* a minute, and takes no earlier answer */
};

/* "backups" of vrms-status(8); NULL: this host has no backup.conf.
 *
 * A repository that is slow to read is asked seldom, at least every ten minutes.
 */
json_t *vrms_repository_status(enum vrms_repository_mode mode);

#endif
