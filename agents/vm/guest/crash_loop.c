/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/guest/crash_loop.h"

#include <string.h>
#include <sys/param.h>

#include "agents/vm/cluster.h"
#include "agents/vm/vm_record.h"
#include "common/format.h"
#include "common/local_time.h"
#include "common/log.h"
#include "common/parse.h"
#include "common/xml.h"
#include "pacemaker/cib_hold.h"

/* The kinds of the numbers that are kept (vm_record.h). */
#define COUNT       "crashes"
#define FAILED_CALL "failed-call" /* Pacemaker's number of the last failure that was counted */
#define BOOT_MS     "boot"        /* when the guest may boot after that failure */

enum {
	CRASHES_BEFORE_MOVE = 3,
	STABLE_MS = 10 * 60 * 1000, /* A guest that has run for this long is in no loop. */
	FIRST_PAUSE_MS = 15000,
	DOUBLINGS_MAX = 4, /* The waiter ends every pause after VRMS_READY_TIMEOUT_MS. */
	BAN_S = 30,
	BAN_PERCENT = 25,        /* of the time that the stop has left */
	TIME_LEFT_MS_MIN = 8000, /* A stop that times out would get the host fenced. */
};

#define BAN_ID VRMS_CIB_CRASH_PREFIX "%1$s"
#define BAN                                                                                 \
	"<constraints><rsc_location id='" BAN_ID "' rsc='%1$s'>"                            \
	"<rule id='" BAN_ID ".rule' score='-INFINITY' boolean-op='and'>"                    \
	"<expression id='" BAN_ID ".node' attribute='#uname' operation='eq' value='%2$s'/>" \
	"<date_expression id='" BAN_ID ".end' operation='lt' end='%3$s'/>"                  \
	"</rule></rsc_location></constraints>"

/* A failure that vrmsd has reported is recorded as "asyncmon" (fail_lrm_resource()). */
static int64_t read_failed_call(const struct vrms_vm *vm)
{
	xmlDoc *answer VRMS_CLEANUP(xmlFreeDocp) = vrms_vm_cluster_select(
	    vm,
	    "/cib/status/node_state[@uname='%s']/lrm/*/*/*[@id='%s_last_failure_0']"
	    "[@operation='asyncmon' or @interval>0]",
	    vm->call->node, vm->call->instance);
	const xmlNode *failure = vrms_xml_child(xmlDocGetRootElement(answer), "lrm_rsc_op");

	return vrms_int_or(vrms_xml_get(failure, "call-id"), 0, INT32_MAX, VRMS_VM_NO_NUMBER);
}

/* A dependent's scores count for its primary (Pacemaker Explained, "Colocation Influence"), so its
 * ban moves the primary too, unless that is a clone which runs on the other hosts anyway. */
static bool pulls_primary(const struct vrms_cib *cib, const xmlNode *colocation)
{
	int primary = vrms_cib_find_resource(cib, vrms_xml_get(colocation, "with-rsc"));

	return primary < 0 || vrms_cib_resource(cib, primary)->kind != VRMS_CIB_CLONE ||
	       strcmp(vrms_xml_get(colocation, "with-rsc-role") ?: "Started", "Started") != 0;
}

/* Returns whether a ban of the VM could move or stop a healthy resource. */
static bool is_tied(const struct vrms_cib *cib, int vm)
{
	const struct vrms_cib_resource *resource = vrms_cib_resource(cib, vm);

	VRMS_XML_FOR_EACH (at, vrms_cib_section(cib, "constraints"), "rsc_colocation") {
		int64_t score = vrms_cib_score_or(vrms_xml_get(at, "score"), VRMS_CIB_INFINITY);
		bool leads = vrms_cib_name_covers(cib, vrms_xml_get(at, "with-rsc"), vm) ||
			     vrms_xml_search(at, "resource_ref", "id", resource->id) != NULL;
		bool follows = score > 0 && vrms_cib_name_covers(cib, vrms_xml_get(at, "rsc"), vm);

		if (llabs(score) >= VRMS_CIB_INFINITY &&
		    (leads || (follows && pulls_primary(cib, at)))) {
			return true;
		}
	}
	return resource->parent >= 0;
}

/* The change aborts the transition, so Pacemaker chooses the host for the start anew. */
static void ban_from_here(const struct vrms_vm *vm)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	struct vrms_format xml =
	    vrms_format(BAN, vm->call->instance, vm->call->node, vrms_utc_date_in(BAN_S).text);
	int rc = vrms_vm_run_program(
	    vm, VRMS_ARGV("cibadmin", "--modify", "--scope", "constraints", "--xml-text", xml.text),
	    vrms_vm_share_ms(vm, BAN_PERCENT) - vrms_vm_now_ms(vm) + 1, &result, NULL);

	vrms_log(LOG_WARNING, "%s: keeps crashing, and %s banned from this host for %d s",
		 vrms_vm_name(vm), rc == 0 && result.exit_code == 0 ? "is" : "could not be", BAN_S);
}

/* Returns the pause before the next boot. */
static int64_t break_loop(const struct vrms_vm *vm, int64_t count)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = vrms_vm_cluster_read(vm);
	int resource =
	    cib == NULL ? VRMS_CIB_NONE : vrms_cib_find_resource(cib, vm->call->instance);

	if (resource < 0 || vrms_cib_meta(cib, resource, "migration-threshold") != NULL) {
		return 0;
	}
	if (count > CRASHES_BEFORE_MOVE) {
		return FIRST_PAUSE_MS << MIN(count - CRASHES_BEFORE_MOVE - 1, DOUBLINGS_MAX);
	}
	if (!is_tied(cib, resource)) {
		ban_from_here(vm);
	}
	return 0;
}

void vrms_vm_crash_loop_count(const struct vrms_vm *vm)
{
	const char *id = vm->call->instance;

	if (vm->call->node[0] == '\0' || vrms_ocf_call_left_ms(vm->call, TIME_LEFT_MS_MIN) == 0) {
		return;
	}
	bool has_migrated = vm->host->has_migrated(vm->host->context, vrms_vm_name(vm));
	int64_t call = has_migrated ? VRMS_VM_NO_NUMBER : read_failed_call(vm);

	if (call == VRMS_VM_NO_NUMBER || call == vrms_vm_number_read(id, FAILED_CALL)) {
		vrms_vm_number_write(id, BOOT_MS, VRMS_VM_NO_NUMBER);
		return;
	}
	int64_t boot_ms = vrms_vm_number_read(id, BOOT_MS);
	bool is_loop = boot_ms != VRMS_VM_NO_NUMBER && vrms_vm_now_ms(vm) - boot_ms < STABLE_MS;
	int64_t count = is_loop ? vrms_vm_number_read(id, COUNT) + 1 : 1;
	int64_t pause_ms = count < CRASHES_BEFORE_MOVE ? 0 : break_loop(vm, count);

	vrms_vm_number_write(id, FAILED_CALL, call);
	vrms_vm_number_write(id, COUNT, count);
	vrms_vm_number_write(id, BOOT_MS, vrms_vm_now_ms(vm) + pause_ms);
}

bool vrms_vm_crash_loop_is_pausing(const struct vrms_vm *vm)
{
	return vrms_vm_now_ms(vm) < vrms_vm_number_read(vm->call->instance, BOOT_MS);
}
