/* roll_record.h - the record of "vrms roll" in the CIB.
 *
 * Each member of the record is a cluster property vrms-roll-MEMBER in the set vrms-roll:
 *
 *   id         tells rolls apart, and ties the record to the orders that root has given the hosts
 *   state      running, stopped (by an administrator), failed, finished or cancelled
 *   hosts      in their order; the first `done` of them are done, and it is the next one's turn
 *   phase      how far that host is: wait, drain, command or reboot
 *   since      when the roll has last made progress, in seconds since 1970
 *   timeout    for how many seconds it may make none
 *   boot       the boot id with which the host has begun its turn
 *   attempt    grows with each --continue
 *   risk       1 if --accept-risk was given
 *   drained    the hosts that were drained before the roll, and stay so
 *   reason     why the roll has failed, or what it waits for
 *
 * The record of a roll that has ended stays until the next roll replaces it.  COMMAND is not in it
 * (cli/maintenance/roll_host.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_ROLL_RECORD_H
#define VRMS_CLUSTER_ROLL_RECORD_H

#include "common/format.h"
#include "pacemaker/cib.h"

#define VRMS_ROLL "vrms-roll"

/* The default time for one step.  Unlike any other value, it does not limit a migration. */
enum { VRMS_ROLL_TIMEOUT_S = 1800 };

/* Returns the record as a new object, or NULL if the CIB has none.  A record whose members do not
 * fit together is returned as failed.  The CIB may be NULL. */
json_t *vrms_roll_read(const struct vrms_cib *cib);

/* Sets the members of `changes` in the live CIB and in *record, unless the CIB's record is no
 * longer *record, which is NULL for none.  It takes the reference to `changes`.
 * Returns 0, -EAGAIN if somebody else has changed the record, or an error of vrms_cib_commit(). */
VRMS_MUST_CHECK int vrms_roll_change(json_t **record, json_t *changes, struct vrms_error *error);

/* Returns whether the roll is running or can be continued.  The record may be NULL. */
bool vrms_roll_is_open(const json_t *record);

/* Returns the host whose turn it is, or "". */
const char *vrms_roll_host(const json_t *record);

/* Returns the index of the host in the member `key`, "hosts" or "drained", or -1. */
int vrms_roll_find(const json_t *record, const char *key, const char *host);

/* Describes the progress, as in "1 of 4 hosts done; kvm2 is rebooting". */
struct vrms_format vrms_roll_describe(const json_t *record);

/* Returns the member "roll" of the status, which is JSON's null unless a roll is open. */
json_t *vrms_roll_status(const struct vrms_cib *cib);

#endif
