/* sbd_conf.h - reads a setting of this host's sbd daemon.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_FENCING_SBD_CONF_H
#define VRMS_QUORUM_FENCING_SBD_CONF_H

enum { VRMS_SBD_WATCHDOG_MS = 5000 }; /* the default of SBD_WATCHDOG_TIMEOUT */

/* Returns /etc/default/sbd if that exists, and otherwise /etc/sysconfig/sbd.  Source: sbd(8). */
const char *vrms_sbd_conf_path(void);

/* Returns the value of a variable such as SBD_DEVICE in that file, which the caller frees, or NULL.
 */
char *vrms_sbd_conf_copy(const char *wanted);

#endif
