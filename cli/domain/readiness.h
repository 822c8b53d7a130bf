/* readiness.h - finds out why a VM's test of readiness (agents/vm/ready.h) does not pass.
 *
 * Such a test makes no operation fail, but it keeps the later guests paused until its time-out
 * after each fail-over.  "vrms vm edit" and the doctor therefore try it beforehand.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_READINESS_H
#define VRMS_CLI_DOMAIN_READINESS_H

#include <jansson.h>

#include "pacemaker/cib.h"

/* Returns whether the definition at this path can be read and has no channel for the guest agent.
 */
bool vrms_readiness_lacks_channel(const char *config);

/* Returns a constant clause that says why the test can pass on no host, or NULL.  The test may be
 * NULL, and a time-out of 0 is the default. */
const char *vrms_readiness_flaw(const char *test, int64_t timeout_ms, bool lacks_channel);

/* Tries a test by TCP from this host, and sets the members "no_route", "closed" and "own_address"
 * of `trial`.  It connects only if the VM runs, and does nothing for another kind of test. */
void vrms_readiness_try(const char *test, bool is_running, json_t *trial);

/* Returns a constant clause that says why that host's trial has failed.  It returns NULL if the
 * trial is NULL, has passed or proves nothing.  The resource of a new VM is VRMS_CIB_NONE. */
const char *vrms_readiness_failure(const struct vrms_cib *cib, int resource, const char *host,
				   const json_t *trial);

#endif
