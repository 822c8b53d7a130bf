/* host.h - facts about this host that several programs ask the kernel for.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_HOST_H
#define VRMS_COMMON_HOST_H

#include <stdbool.h>

#include "common/error.h"

enum { VRMS_BOOT_ID_BYTES = 40 };

/* The host's name as "uname -n" prints it; never NULL.  Every call asks the kernel again and
 * overwrites the calling thread's buffer, to which the result points. */
const char *vrms_host_name(void);

/* Reads the UUID that the kernel chose at this boot, without its newline.
 * Errors: those of vrms_file_read().  Source: random(4), boot_id. */
int vrms_host_boot_id(char ret_id[VRMS_BOOT_ID_BYTES], struct vrms_error *error);

/* Returns true if systemd is this host's init.  Source: sd_booted(3). */
bool vrms_host_has_systemd(void);

/* The value of an environment variable, or the fallback when it is not set or empty. */
const char *vrms_getenv(const char *name, const char *fallback);

/* The folder in which resource agents keep their state until the next boot (HA_RSCTMP). */
const char *vrms_host_agent_folder(void);

#endif
