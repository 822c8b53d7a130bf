/* sbd.h - sets up sbd with a shared disk on the hosts of the ring.
 *
 * With a disk, sbd feeds the watchdog while it reads the disk, and also while its host is online
 * and has quorum (inquisitor_child() in sbd-inquisitor.c).  So a host is not reset by the loss of
 * the ring alone, nor by that of the storage alone.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_HOSTS_SBD_H
#define VRMS_CLI_HOSTS_SBD_H

#include "cli/hosts/change.h"
#include "cli/hosts/cib_levels.h"
#include "cli/hosts/member.h"

#define VRMS_SBD_SCRIPT VRMS_FENCE_SECRETS "/" VRMS_SBD_RESOURCE ".sh"

/* A host that knows of its isolation is reset within 11 s (quorum/core/watchdog.h).  "vrms setup"
 * adds the time that the host needs to notice it. */
#define VRMS_SBD_WATCHDOG_S "5"
#define VRMS_SBD_MSGWAIT_S  "12"

/* Returns the disk of the device that "vrms fence add sbd" has made, or NULL. */
const char *vrms_sbd_disk(const struct vrms_cib *cib);

/* Checks the cluster and the disk on the command line, plans the steps after which sbd runs on all
 * hosts, and adds the fence device's parameters to `params`. */
VRMS_MUST_CHECK int vrms_sbd_plan_cluster(struct vrms_change *change, json_t *params);

/* If the cluster has that device, checks change->host and plans its configuration. */
vrms_change_step vrms_sbd_plan_new_host;

/* Returns the output of a command of sbd, which the caller frees, or NULL after a failure. */
char *vrms_sbd_query(const char *path, const char *command);

/* Answers the verb "sbd" of member.h. */
int vrms_sbd_answer(const json_t *request, json_t *answer, struct vrms_error *error);

#endif
