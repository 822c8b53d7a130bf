/* definitions.h - keeps the XML definitions of VMs in /etc/vrms/vm/NAME.xml on every host, so that
 * the cluster needs no shared folder for them.
 *
 * This module connects cluster/definitions_change.h to vrmsd, which carries the requests, and to
 * the CIB, which records the current versions.  To read a definition, read its file.  A name is 1
 * to 200 bytes of UTF-8 without '/' and control characters, and does not begin with a dot.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_DEFINITIONS_H
#define VRMS_CLUSTER_DEFINITIONS_H

#include <limits.h>

#include "cluster/definitions_change.h"
#include "cluster/gather.h"
#include "pacemaker/cib.h"

#define VRMS_DEFINITIONS_FOLDER VRMS_CONFDIR "/vm"

/* The name of the definition at a path.  It is empty if vrmsd does not keep that file. */
struct vrms_definition_name {
	char text[NAME_MAX + 1];
};
struct vrms_definition_name vrms_definitions_name(const char *path);

/* Returns the version that the CIB records for a definition.  `cib` may be NULL. */
struct vrms_stamp vrms_definitions_recorded(const struct vrms_cib *cib, const char *name);

/* Calls vrms_shared_definition_settle() with what the CIB says, which is NULL if Pacemaker does not
 * answer. Further errors are -ECONNREFUSED (no vrmsd runs here) and -ENOTCONN (no quorum). */
VRMS_MUST_CHECK int vrms_definitions_settle(const struct vrms_cib *cib,
					    struct vrms_shared_definition *definition,
					    struct vrms_error *error);

/* These call vrms_shared_definition_send() and vrms_sync_find_edits(). */
VRMS_MUST_CHECK int vrms_definitions_send(struct vrms_shared_definition *definition,
					  const char *xml, struct vrms_error *error);
VRMS_MUST_CHECK int vrms_definitions_find_edits(json_t *names, struct vrms_error *error);

/* Records the versions {name: stamp} in the live CIB, unless it has newer ones.  Pacemaker is not
 * asked if `cib` shows that there is nothing to record, or is NULL.
 *
 * can_wait: while a VM migrates, the versions are left to the next run of vrmsd's job. */
VRMS_MUST_CHECK int vrms_definitions_record(const struct vrms_cib *cib, const json_t *stamps,
					    bool can_wait, struct vrms_error *error);

/* Returns this host's directory and its way to the other hosts, for cluster/definitions_sync.h. */
const struct vrms_sync *vrms_definitions_peers(void);

/* Returns 0, -ENOTCONN if this partition has no quorum, or an error of vrms_ipc_ask(). */
VRMS_MUST_CHECK int vrms_definitions_check_quorum(struct vrms_error *error);

/* Answers "definitions", which cluster/definitions_sync.h describes. */
vrms_gather_answer_fn vrms_answer_definitions;

#endif
