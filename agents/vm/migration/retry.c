/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/migration/retry.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "common/format.h"
#include "common/parse.h"
#include "common/xml.h"
#include "pacemaker/cib_hold.h"

enum {
	FIRST_PAUSE_S = 5,
	RED_ATTEMPTS = 3,
	DOUBLINGS_MAX = 8,
	PAUSE_PERCENT = 25,
	POLL_MS = 400,
	REASON_BYTES = 300
};

static struct vrms_cib_failed_migration read_last(const struct vrms_vm *vm,
						  const struct vrms_vm_cluster *cluster)
{
	return vrms_cib_failed_migration_read(vrms_xml_find(xmlDocGetRootElement(cluster->first),
							    VRMS_CIB_RECORD, "source",
							    vm->call->node));
}

/* Such an abort says nothing about the next attempt. */
static bool gives_way(const struct vrms_vm_cluster *cluster)
{
	return cluster->lost_node[0] != '\0' || cluster->has_new_failure ||
	       cluster->is_target_leaving || cluster->is_connection_moving;
}

/* A declined attempt ends in a refresh, after which Pacemaker plans as if this VM were stopped and
 * begins the starts beside its probe.  The agent declines only once, because a start may also be
 * waiting for something else. */
static bool declines(const struct vrms_vm *vm, const struct vrms_cib_failed_migration *last)
{
	if (last->lost_host[0] == '\0' || last->is_declined) {
		return false;
	}
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = vrms_vm_cluster_read(vm);

	return cib != NULL &&
	       vrms_cib_migration_delays_start(cib, vrms_cib_find_resource(cib, vm->call->instance),
					       vrms_cib_find_node(cib, vm->call->node)) &&
	       vrms_vm_cluster_record(vm, VRMS_CIB_FAILED_MIGRATION_PREFIX,
				      VRMS_ARGV("declined", "true"));
}

bool vrms_vm_retry_pause(const struct vrms_vm *vm, struct vrms_vm_cluster *cluster)
{
	const struct vrms_cib_failed_migration last = read_last(vm, cluster);

	if (last.attempts == 0 || cluster->has_move_constraint) {
		return true;
	}
	if (declines(vm, &last)) {
		return false;
	}
	int64_t pause_s = MIN(FIRST_PAUSE_S << MIN(last.attempts - 1, DOUBLINGS_MAX),
			      VRMS_CIB_MIGRATION_PAUSE_S_MAX);
	int64_t left_s = pause_s - MAX(0, vrms_clock_date_s() - last.time_s);
	struct vrms_deadline deadline =
	    vrms_deadline_at(vm->call->clock,
			     vrms_vm_share_up_to_ms(vm, PAUSE_PERCENT, left_s * 1000));

	while (vrms_deadline_pause(&deadline, POLL_MS)) {
		if (vrms_vm_cluster_is_due(vm, cluster) &&
		    vrms_vm_cluster_has_changed(vm, cluster)) {
			return false;
		}
	}
	return true;
}

bool vrms_vm_retry_is_exhausted(const struct vrms_vm *vm, const struct vrms_vm_cluster *cluster)
{
	const char *text =
	    vm->call->lookup(vm->call->lookup_context, "CRM_meta_vrms_migrate_attempts")
		?: vrms_vm_cluster_property(cluster, "vrms-migrate-attempts");
	int64_t limit = vrms_int_or(text, 0, INT32_MAX, cluster->is_source_red ? RED_ATTEMPTS : 0);

	return limit > 0 && !cluster->has_move_constraint && !gives_way(cluster) &&
	       read_last(vm, cluster).attempts + 1 >= limit;
}

/* Pacemaker 2.1.5 escapes nothing behind a character that is not ASCII (crm_xml_escape()), so the
 * value keeps only characters that need no escape. */
static void sanitize(const char *text, char ret_value[REASON_BYTES])
{
	(void)snprintf(ret_value, REASON_BYTES, "%s", text);
	for (char *at = ret_value; *at != '\0'; at++) {
		if (*at == '"') {
			*at = '\'';
		} else if (*at < ' ' || *at > '~' || strchr("<>&", *at) != NULL) {
			*at = '?';
		}
	}
}

void vrms_vm_retry_note_failure(const struct vrms_vm *vm, const struct vrms_vm_cluster *cluster,
				const char *reason, const char *lost_host)
{
	char value[REASON_BYTES];
	long long attempts = gives_way(cluster) ? 1 : read_last(vm, cluster).attempts + 1;
	long long date_s = vrms_clock_date_s();

	sanitize(reason, value);
	(void)vrms_vm_cluster_record(vm, VRMS_CIB_FAILED_MIGRATION_PREFIX,
				     VRMS_ARGV("source", vm->call->node, "target",
					       vm->call->migrate_target ?: "", "attempts",
					       vrms_format("%lld", attempts).text, "time",
					       vrms_format("%lld", date_s).text, "reason", value,
					       "lost-host", lost_host, "declined", "false"));
	if (cluster->has_move_constraint) {
		vrms_vm_cluster_delete(vm,
				       "/cib/configuration/constraints/*[@id='" VRMS_CIB_MOVE_PREFIX
				       "%s']",
				       vm->call->instance);
	}
}
