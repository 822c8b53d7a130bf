/* remote_settings.h - the settings of Pacemaker that a cluster with remote hosts needs.
 *
 * "vrms node add --remote" writes them, and the doctor checks them.  vrms-node(8) has the reasons.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOCTOR_REMOTE_SETTINGS_H
#define VRMS_CLI_DOCTOR_REMOTE_SETTINGS_H

#include "pacemaker/cib.h"

#define VRMS_REMOTE_KEY             "/etc/pacemaker/authkey"
#define VRMS_REMOTE_KEY_USER        "hacluster" /* The controller reads the key as this user. */
#define VRMS_REMOTE_KEY_GROUP       "haclient"
#define VRMS_REMOTE_RECONNECT       "10min"
#define VRMS_REMOTE_MONITOR         "10s"
#define VRMS_REMOTE_MONITOR_TIMEOUT "20s"
#define VRMS_REMOTE_START_TIMEOUT   "4s"
#define VRMS_REMOTE_LOAD_THRESHOLD  "10000%"
#define VRMS_REMOTE_QUORUM_OPTION   "fence-remote-without-quorum"

/* Returns true if concurrent-fencing is on, by the CIB or by default. */
bool vrms_remote_fences_at_once(const struct vrms_cib *cib);

/* Returns true if load-threshold is so low that a busy host of the ring reaches it. */
bool vrms_remote_is_throttled(const struct vrms_cib *cib);

/* Returns true if Pacemaker knows the property fence-remote-without-quorum. */
bool vrms_remote_knows_quorum_option(const struct vrms_cib *cib);

/* Returns true if Pacemaker on a host without quorum asks for the fence of remote hosts. */
bool vrms_remote_fences_without_quorum(const struct vrms_cib *cib);

/* Returns why fence_vrms_scsi would keep the VMs of this remote host from starting or writing, or
 * NULL.  Source: vrms_luns(7), "Remote hosts". */
const char *vrms_remote_san_obstacle(const struct vrms_cib *cib, int node);

/* Returns -ENOTSUP with that reason for a host of a CIB's text, or for any remote host if `host` is
 * NULL. */
VRMS_MUST_CHECK int vrms_remote_check_san(const char *cib_text, const char *host,
					  struct vrms_error *error);

#endif
