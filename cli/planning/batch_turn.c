/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/batch_turn.h"

#include <fnmatch.h>
#include <unistd.h>

#include "cli/domain/turn.h"
#include "cluster/node_name.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/format.h"
#include "common/local_time.h"
#include "pacemaker/cib_current.h"
#include "pacemaker/cib_edit.h"

/* Release 0.4 reads this attribute too, and expects a process id in it. */
#define MOVER_ATTRIBUTE "--name=vrms-mover"

enum { ATTRIBUTE_MS = 5000 };

static int take(const struct vrms_relocation *steer, struct vrms_turn_wish wish,
		struct vrms_error *error)
{
	struct vrms_task task VRMS_CLEANUP(vrms_task_done) = {0};

	vrms_task_init(&task, &steer->options->common, stdout, error);
	wish.gives_way |= steer->options->is_automatic;
	wish.is_urgent = steer->is_recovery;
	wish.go_on = steer->go_on;
	wish.context = steer->context;
	int rc = vrms_turn_take(&task, &wish);

	return rc == VRMS_TASK_NOT_SO ? -ETIMEDOUT : rc;
}

int vrms_batch_turn_take_plan(struct vrms_task *task, bool places_all, const char *host)
{
	int rc = places_all ? vrms_turn_take_one(task, VRMS_TURN_PLAN, host, false) : 0;

	return rc < 0 ? rc : vrms_turn_take_one(task, VRMS_TURN_MOVES, NULL, false);
}

int vrms_batch_turn_try_plan(const struct vrms_relocation *steer, struct vrms_error *error)
{
	json_auto_t *names = json_pack("[s*]", steer->close);

	return take(steer, (struct vrms_turn_wish){VRMS_TURN_PLAN, names, .gives_way = true},
		    error);
}

/* The balancer would fill a host that is being drained, so it looks at the plan's turn too. */
int vrms_batch_turn_take(const struct vrms_relocation *steer, struct vrms_error *error)
{
	/* Without the moves, the turn of the VMs is one that was won for the next batch. */
	if (vrms_turn_is_held(VRMS_TURN_MOVES, NULL) || steer->options->is_automatic) {
		vrms_batch_turn_end();
	}
	if (steer->options->is_automatic) {
		if (vrms_batch_turn_try_plan(steer, error) < 0) {
			return -EBUSY;
		}
		vrms_turn_end(VRMS_TURN_PLAN);
	}
	return take(steer, (struct vrms_turn_wish){VRMS_TURN_MOVES}, error);
}

/* The plan may have changed during a wait, so the claim grows until it covers a batch. */
int vrms_batch_turn_take_vms(const struct vrms_batch *batch, struct vrms_error *error)
{
	const struct vrms_relocation *steer = batch->steer;
	json_auto_t *names = json_deep_copy(vrms_turn_names(VRMS_TURN_VMS)) ?: json_array();
	size_t held = json_array_size(names);

	for (int i = 0; i < batch->count && !steer->is_recovery && !steer->options->force; i++) {
		if (!vrms_field_lists(names, batch->moves[i].vm)) {
			vrms_field_append(names, batch->moves[i].vm);
		}
	}
	if (held > 0 && json_array_size(names) == held) {
		return 0;
	}
	int rc =
	    take(steer, (struct vrms_turn_wish){VRMS_TURN_VMS, names, .gives_way = true}, error);

	if (rc != -EBUSY || steer->options->is_automatic) {
		return rc;
	}
	vrms_turn_end(VRMS_TURN_MOVES);
	rc = take(steer, (struct vrms_turn_wish){VRMS_TURN_VMS, names}, error);
	return rc < 0 ? rc : -EAGAIN;
}

void vrms_batch_turn_end(void)
{
	vrms_turn_end(VRMS_TURN_MOVES);
	vrms_turn_end(VRMS_TURN_VMS);
}

bool vrms_batch_turn_tries_again(const struct vrms_relocation *steer, int rc,
				 struct vrms_batch_stale *stale)
{
	int64_t timeout_ms = steer->options->common.timeout_ms ?: VRMS_PLANNING_WAIT_MS;

	stale->count = rc == -ESTALE ? stale->count + 1 : 0;
	if (stale->count == 1) {
		stale->until_ms = steer->options->is_automatic ? 0 : vrms_now_ms() + timeout_ms;
	}
	return rc == -ESTALE &&
	       (stale->count <= VRMS_PLANNING_TRIES || vrms_now_ms() < stale->until_ms);
}

static bool set_attribute(void)
{
	return VRMS_CHILD_CHECK(ATTRIBUTE_MS, NULL, "attrd_updater", MOVER_ATTRIBUTE, "--private",
				"--update", vrms_format("%d", (int)getpid()).text) == 0;
}

const char *vrms_moves_mover(const struct vrms_cib *cib)
{
	const char *name = vrms_own_name(cib);

	if (geteuid() != 0 || fnmatch("*[!A-Za-z0-9._-]*", name, 0) == 0) {
		return NULL;
	}
	/* Without the attribute, other hosts would take this command for one that has died. */
	return vrms_cib_is_file() || set_attribute() ? name : NULL;
}

/* pacemaker-attrd forgets the attributes of a host that leaves (attrd_peer_change_cb() in
 * daemons/attrd/attrd_corosync.c, and remote_node_down() in daemons/controld/controld_remote_ra.c).
 * An attribute that no host has is recognized by the message, because the exit status for it
 * differs between Pacemaker's versions. */
static bool has_rejoined_since_its_moves(const char *host)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};

	if (vrms_cib_is_file() || VRMS_CHILD_RUN(ATTRIBUTE_MS, &result, NULL, "attrd_updater",
						 MOVER_ATTRIBUTE, "--query", "--node", host) < 0) {
		return false;
	}
	return result.exit_code == 0 ? fnmatch("*value=\"[1-9]*", result.output, 0) != 0
				     : strstr(result.errors, "does not exist") != NULL;
}

static const char *end_of(const xmlNode *constraint)
{
	return vrms_xml_get(vrms_xml_child(vrms_xml_child(constraint, "rule"), "date_expression"),
			    "end")
		   ?: "";
}

bool vrms_moves_is_unknown(const struct vrms_cib *cib, const xmlNode *constraint)
{
	const char *mover = vrms_cib_mover(constraint);
	int node = vrms_cib_find_node(cib, mover);

	if (strcmp(end_of(constraint), vrms_utc_date_in(0).text) <= 0) {
		return false;
	}
	return mover == NULL ||
	       (node >= 0 && vrms_cib_node(cib, node)->is_online &&
		!vrms_turn_has_heard(cib, mover) && !has_rejoined_since_its_moves(mover));
}

int vrms_moves_check_known(const struct vrms_cib *cib, struct vrms_error *error)
{
	VRMS_XML_FOR_EACH (at, vrms_cib_section(cib, "constraints"), "rsc_location") {
		if (vrms_cib_edit_begins(at, VRMS_CIB_MOVE_PREFIX) &&
		    vrms_moves_is_unknown(cib, at)) {
			return vrms_error_set(
			    error, -EBUSY,
			    "VMs are being moved already (until %s at most); if nobody waits for "
			    "that any more: crm configure delete %s",
			    end_of(at), vrms_xml_get(at, "id"));
		}
	}
	return 0;
}

bool vrms_moves_are_under_way(const struct vrms_cib_facts *facts)
{
	return strcmp(facts->until, vrms_utc_date_in(0).text) > 0;
}
