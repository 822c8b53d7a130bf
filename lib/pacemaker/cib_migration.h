/* cib_migration.h - reads what the VM agent records about migrations in the CIB's status section,
 * and decides where Pacemaker may be made to forget a VM and to probe it
 * (agents/vm/migration/refresh.h).
 *
 * There are two records for a VM.  Both lie outside the hosts' histories, so that neither a fence
 * nor a refresh erases them:
 *
 *     <lrm_resources id="vrms-migration-web" source="node1" target="node2" key="..."/>
 *     <lrm_resources id="vrms-failed-migration-web" source="node1" target="node2" attempts="2"
 *                    time="1798700000" reason="..." lost-host="" declined="false"/>
 *
 * The first says that the VM may run on `target` without Pacemaker's knowledge.  It exists from the
 * beginning of a migration until migrate_from or a probe has found the VM.  When a migration has
 * failed, its `target` becomes the source.  `copying` is true until the agent decides to refresh,
 * and a stop that has spared the guest sets `spared`.  The second describes the last failure, and
 * stays until a migration succeeds or the VM is stopped.  This module does no I/O.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_CIB_MIGRATION_H
#define VRMS_PACEMAKER_CIB_MIGRATION_H

#include "pacemaker/cib.h"

/* The controller starts no new transition for a change of an empty element of this name, and the
 * scheduler does not read it here.  For a name of our own, the controller would log a warning about
 * a malformed update (te_update_diff_v2() in daemons/controld/controld_te_callbacks.c). */
#define VRMS_CIB_RECORD "lrm_resources"

/* The id of a record is its prefix followed by the resource's id. */
#define VRMS_CIB_MIGRATION_PREFIX        "vrms-migration-"
#define VRMS_CIB_FAILED_MIGRATION_PREFIX "vrms-failed-migration-"

/* The format of a record's XPath, whose first argument is the resource's id. */
#define VRMS_CIB_RECORD_XPATH(prefix) "/cib/status/" VRMS_CIB_RECORD "[@id='" prefix "%1$s']"

/* This selects the second record of each probe that has found a resource of our agents running.
 * It would turn a reload into a restart; see quorum/watch/cib_repairs.h. */
#define VRMS_CIB_PROBE_COPIES                                                                   \
	"/cib/status/node_state/lrm/*/lrm_resource[@provider='vrms']"                           \
	"/*[@id=concat(../@id,'_last_failure_0')][@rc-code='0' or @rc-code='8'][@interval='0']" \
	"[@operation='monitor']"

/* An XPath condition that holds for an operation which a successful stop has followed. */
#define VRMS_CIB_IS_SUPERSEDED "../lrm_rsc_op[@operation='stop'][@rc-code='0']/@call-id>@call-id"

/* The agent pauses at most this long before it repeats a migration that has failed. */
enum { VRMS_CIB_MIGRATION_PAUSE_S_MAX = 60 };

/* The texts belong to the CIB, and are never NULL. */
struct vrms_cib_failed_migration {
	const char *source, *target, *reason;
	const char *lost_host; /* the host for whose loss the migration was aborted, or "" */
	int64_t attempts;      /* the number of failures in a row; 0 if there is no record */
	int64_t time_s;        /* the date of the last failure, by the source's clock */
	bool is_declined; /* The agent has since declined an attempt, to let other VMs start. */
};

/* Returns the resource's record with that prefix, or NULL. */
const xmlNode *vrms_cib_migration_record(const struct vrms_cib *cib, const char *prefix,
					 int resource);

/* Reads the record of a failure, which may be NULL. */
struct vrms_cib_failed_migration vrms_cib_failed_migration_read(const xmlNode *record);

/* Returns NULL if the history of a VM that runs on the node may be erased, because Pacemaker is
 * certain to find the VM there again.  Otherwise it returns a constant clause that says why not.
 * Both indices may be VRMS_CIB_NONE. */
const char *vrms_cib_refresh_obstacle(const struct vrms_cib *cib, int resource, int node);

/* Returns whether a VM is down whose start may be waiting for this resource's migration away from
 * the node.  With a placement-strategy, each start on a node waits for the stops there
 * (pcmk__create_utilization_constraints() in lib/pacemaker/pcmk_sched_utilization.c).
 *
 * The result is false unless the node has room for all such VMs beside the resource, because the
 * wait is needed then.  It is also false while another VM migrates or may have to leave its host,
 * and if an index is VRMS_CIB_NONE. */
bool vrms_cib_migration_delays_start(const struct vrms_cib *cib, int resource, int node);

/* Returns whether the VM may be refreshed, and has a pending action that cannot be running if the
 * DC is idle.  That holds only on a member, whose history loses the pending actions when it joins a
 * new DC (build_active_RAs() in controld_execd.c). */
bool vrms_cib_may_have_stale_action(const struct vrms_cib *cib, int resource);

#endif
