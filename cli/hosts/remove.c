/* "vrms node remove" takes a host out of the cluster.
 *
 * Pacemaker starts the VMs of a host that it has forgotten without fencing that host.  So nothing
 * is removed until the host has stopped cleanly or has been fenced.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "cli/hosts/remove.h"

#include "cli/domain/hosts.h"
#include "cli/hosts/cib_remote.h"
#include "cli/hosts/member.h"
#include "cli/hosts/ring_conf.h"
#include "cli/planning/votes.h"
#include "cluster/devices.h"
#include "cli/setup/setup.h"
#include "cluster/value.h"
#include "common/clock.h"
#include "common/format.h"
#include "common/remote_hosts.h"
#include "pacemaker/cib_change.h"
#include "quorum/fencing/host_policy.h"

enum { DOWN_MS = 120000, POLL_MS = 500, AGENT_MS = 120000, PURGES_MAX = 200 };

static const json_t *slot_of(const struct vrms_change *change)
{
	const json_t *beats = json_object_get(change->daemon, "beats");

	return vrms_field_find(json_object_get(beats, "slots"), "name", change->host)
		   ?: vrms_field_find(json_object_get(beats, "remotes"), "name", change->host);
}

/* corosync.conf does not show whether the quorum device votes, so the running corosync is asked. */
static int check_quorum_stays(struct vrms_change *change)
{
	const struct vrms_cib *cib = change->task->cib;
	json_auto_t *votes = vrms_votes_count(cib);
	int node = vrms_change_node(change);

	/* Source: sbd_cpg_membership_health_update() in sbd-cluster.c. */
	if (vrms_cib_hosts_is_in_ring(cib, node) && vrms_devices_has_diskless_sbd(cib) &&
	    vrms_value_setting(change->conf, "quorum.two_node", 0) == 1) {
		return vrms_error_set(change->task->error, -EBUSY,
				      "with two_node, sbd would reset this host when %s stops: "
				      "give sbd a disk first",
				      change->host);
	}
	if (vrms_cib_hosts_is_in_ring(cib, node) && !vrms_votes_outlast(votes, cib, &node, 1)) {
		return vrms_error_set(change->task->error, -EBUSY,
				      "the other hosts would lose their quorum when %s stops",
				      change->host);
	}
	return 0;
}

/* ---- the steps */

static int drain(struct vrms_change *change)
{
	return vrms_member_run_vrms(VRMS_ARGV("vrms", "drain", "--stay-connected", change->host),
				    change->task->error);
}

/* A drain or an open question can take long, and meanwhile hosts may have left or come back. */
static int check_may_leave(struct vrms_change *change)
{
	json_t *look;
	int rc = vrms_task_refresh(change->task);

	if (rc < 0) {
		return rc;
	}
	const char *vm = vrms_cib_hosts_find_vm(change->task->cib, vrms_change_node(change));

	if (vm != NULL) {
		return vrms_error_set(change->task->error, -EBUSY,
				      "%s still runs on %s; \"vrms drain %s\" says why", vm,
				      change->host, change->host);
	}
	rc = vrms_change_look(change, change->host, VRMS_REQUEST("look"), &look);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_change_check_domains(change, look);
	return rc < 0 || change->is_remote ? rc : check_quorum_stays(change);
}

static int check_down(struct vrms_change *change)
{
	struct vrms_task *task = change->task;

	if (vrms_change_is_in_ring(change, change->host)) {
		return vrms_error_set(task->error, -EBUSY, "%s is still %s", change->host,
				      change->is_remote ? "connected" : "a member of the ring");
	}
	if (vrms_change_node(change) < 0) {
		return 0;
	}
	return vrms_cib_hosts_check_down(task->cib, vrms_change_node(change), task->error);
}

int vrms_remove_await_down(struct vrms_change *change)
{
	struct vrms_task *task = change->task;
	struct vrms_deadline deadline = vrms_deadline_in(NULL, DOWN_MS);
	int rc = 0;

	while (rc == 0) {
		rc = vrms_task_follow(task);
		if (rc == 0 && check_down(change) == 0 &&
		    !vrms_cib_follower_confirm(&task->follower)) {
			continue;
		}
		if (rc < 0 || check_down(change) == 0) {
			break;
		}
		if (vrms_deadline_has_passed(&deadline)) {
			return -EBUSY;
		}
		rc = vrms_task_await_change(task, POLL_MS);
	}
	return rc;
}

/* An older release leaves its timer on, and would go on pruning the cluster's repository. */
static int empty_backup_conf(struct vrms_change *change)
{
	VRMS_SAY(change->task, "%s has an older VRMS: disable its vrms-backup.timer by hand.",
		 change->host);
	return vrms_member_ask(change->task, change->host,
			       json_pack("{sss[o]}", "verb", "write", "files",
					 vrms_member_file(VRMS_SETUP_BACKUP_CONF, "", 0, 0644)),
			       NULL);
}

int vrms_remove_leave(struct vrms_change *change)
{
	json_t *answer;
	int rc = check_may_leave(change);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_member_ask(change->task, change->host, VRMS_REQUEST("leave"), &answer);
	if (rc == 0 && !vrms_field_true(answer, "has_ended_jobs")) {
		rc = empty_backup_conf(change);
	}
	return rc < 0 ? rc : vrms_remove_await_down(change);
}

/* Pacemaker would fence a remote host whose daemon has stopped while its connection may start. */
int vrms_remove_disconnect(struct vrms_change *change)
{
	int rc = vrms_task_refresh(change->task);

	if (rc == 0 && vrms_change_is_in_ring(change, change->host)) {
		rc = check_may_leave(change);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_change_commit(change, vrms_cib_remote_disconnect);
	return rc < 0 ? rc : vrms_remove_await_down(change);
}

/* The host may have come back while the administrator read the plan. */
static int shrink_ring(struct vrms_change *change)
{
	int rc = vrms_task_refresh(change->task);

	if (rc < 0) {
		return rc;
	}
	rc = check_down(change);
	return rc < 0 ? rc : vrms_change_write_ring(change);
}

static const char *storage_input(struct vrms_change *change)
{
	return vrms_task_adopt(change->task,
			       vrms_host_policy_storage_input(change->task->cib,
							      vrms_hosts_here(change->task)));
}

/* Corosync no longer knows the host, so the agent is told the node list as it was. */
int vrms_remove_release_keys(struct vrms_change *change)
{
	struct vrms_task *task = change->task;
	const char *nodes =
	    change->is_remote
		? vrms_task_text(task, "%s:%u", change->host, vrms_remote_id(change->host))
		: vrms_task_text(task, "%s:%s", change->host, change->id);

	if (storage_input(change) == NULL) {
		return 0;
	}
	VRMS_EACH (entry, json_object_get(change->conf, "nodes")) {
		if (entry != vrms_ring_conf_find(change->conf, change->host)) {
			nodes =
			    vrms_task_text(task, "%s %s:%s", nodes, vrms_field_text(entry, "name"),
					   vrms_field_text(entry, "nodeid"));
		}
	}
	const struct vrms_child_spec spec = {
	    .argv = VRMS_ARGV("fence_vrms_scsi"),
	    .input = vrms_task_text(task, "%snodes=%s\nplug=%s\naction=release\n",
				    storage_input(change), nodes, change->host),
	    .timeout_ms = AGENT_MS};

	return vrms_child_check(&spec, task->error);
}

int vrms_remove_free_slot(struct vrms_change *change)
{
	return vrms_task_call(change->task, VRMS_ARGV("vrms", "san", "free",
						      vrms_change_beat_area(change), change->id));
}

static int edit_cib(struct vrms_change *change)
{
	int rc = change->is_remote ? vrms_remove_await_down(change) : 0;

	return rc < 0 ? rc : vrms_change_commit(change, vrms_cib_hosts_remove);
}

/* While a history names the deleted connection, the scheduler makes a node of it, and fences that
 * node if it has no state (create_fake_resource() in lib/pengine/unpack.c).  Pacemaker clears such
 * a history only on hosts that are not in standby, and crm_resource fails if it has been faster. */
static int forget_connection(struct vrms_change *change)
{
	struct vrms_task *task = change->task;
	struct vrms_deadline deadline = vrms_deadline_in(NULL, DOWN_MS);
	int rc;

	while ((rc = vrms_cibadmin_has(AGENT_MS, "//lrm_resource[@id='%s']", change->host)) != 0) {
		if (vrms_deadline_has_passed(&deadline)) {
			return vrms_error_set(task->error, -ETIMEDOUT,
					      "Pacemaker keeps the history of the connection %s",
					      change->host);
		}
		(void)!VRMS_CHILD_CHECK(AGENT_MS, NULL, "crm_resource", "--refresh", "--resource",
					change->host);
		rc = vrms_task_sleep(task, POLL_MS);
		if (rc < 0) {
			break;
		}
	}
	return rc;
}

static bool is_remembered(const struct vrms_change *change)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};

	return VRMS_CHILD_RUN(AGENT_MS, &result, NULL, "crm_node", "--list") == 0 &&
	       strstr(result.output, vrms_format(" %s lost", change->host).text) != NULL;
}

/* crm_node disconnects without waiting for the controller (controller_remove_node() in crm_node.c),
 * and its request mostly gets lost on a busy host.  The next DC would then write the node into the
 * CIB again. */
int vrms_remove_forget_node(struct vrms_change *change)
{
	int rc = change->is_remote ? forget_connection(change) : 0;

	for (int i = 0; rc == 0 && i < PURGES_MAX; i++) {
		rc = vrms_task_call(change->task,
				    VRMS_ARGV("crm_node", "--force", "--remove", change->host));
		if (rc < 0 || !is_remembered(change)) {
			return rc;
		}
		rc = vrms_task_sleep(change->task, 0);
	}
	if (rc == 0) {
		VRMS_SAY(change->task,
			 "Pacemaker still remembers %s: repeat \"crm_node --force --remove %s\" "
			 "until \"crm_node --list\" omits it.",
			 change->host, change->host);
	}
	return rc;
}

/* ---- the plan */

/* A host that cannot be reached keeps its corosync.conf and its CIB.  It must not be able to start
 * VMs from them when somebody switches it on again. */
static int check_stays_out(struct vrms_change *change, const json_t *entry)
{
	const char *why = NULL;

	if (vrms_field_is(slot_of(change), "state", "fresh")) {
		why = "it still writes its heartbeat: switch it off first";
	} else if (entry != NULL &&
		   vrms_cib_no_quorum_policy(change->task->cib) == VRMS_CIB_NO_QUORUM_IGNORE) {
		why = "with no-quorum-policy=ignore it would start all VMs if it booted again";
	} else if (entry != NULL && vrms_ring_conf_starts_alone(change->conf, entry)) {
		why = "without wait_for_all, and expected_votes for a quorum device, it could get "
		      "quorum alone if it booted again";
	}
	if (why != NULL) {
		return vrms_error_set(change->task->error, -EBUSY, "ssh does not reach %s, and %s",
				      change->host, why);
	}
	return 0;
}

/* The keys of fence_scsi are made from the position in the node list (fence_scsi(8), key_value). */
static int check_keys_stay(struct vrms_change *change, const json_t *entry)
{
	const struct vrms_cib *cib = change->task->cib;
	const json_t *nodes = json_object_get(change->conf, "nodes");

	if (entry == NULL || entry == json_array_get(nodes, json_array_size(nodes) - 1)) {
		return 0;
	}
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		const struct vrms_cib_resource *device = vrms_cib_resource(cib, i);

		if (vrms_value_is(vrms_cib_param(cib, i, VRMS_CIB_NONE, "key_format"),
				  "fence_scsi") ||
		    (vrms_value_is(device->type, "fence_scsi") &&
		     !vrms_value_is(vrms_cib_param(cib, i, VRMS_CIB_NONE, "key_value"), "id"))) {
			return vrms_error_set(change->task->error, -ENOTSUP,
					      "%s makes its keys from the position in the node "
					      "list, so other hosts would get wrong keys",
					      device->id);
		}
	}
	return 0;
}

/* "vrms drain" restarts a VM that cannot be live-migrated.  Its other objections are left to the
 * step that runs it. */
static int check_moves_are_live(struct vrms_change *change)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc = VRMS_CHILD_RUN(AGENT_MS, &result, change->task->error, "vrms", "drain",
				change->host, "--dry-run", "--json");
	json_auto_t *plan = rc < 0 ? NULL : json_loads(result.output, 0, NULL);

	VRMS_EACH (move, json_object_get(plan, "vms")) {
		if (json_is_string(json_object_get(move, "from")) &&
		    !vrms_field_true(move, "live")) {
			return vrms_error_set(change->task->error, -EBUSY,
					      "%s cannot be live-migrated: if it may be restarted, "
					      "run \"vrms drain %s\" first",
					      vrms_field_text(move, "name"), change->host);
		}
	}
	return rc;
}

static int plan_stop(struct vrms_change *change, const json_t *entry)
{
	struct vrms_task *task = change->task;
	int node = vrms_change_node(change);
	bool is_online = node >= 0 && vrms_cib_node(task->cib, node)->is_online;
	bool is_in_ring = vrms_change_is_in_ring(change, change->host);
	json_t *look = NULL;

	if (!is_online && node >= 0 &&
	    vrms_cib_hosts_check_down(task->cib, node, task->error) < 0) {
		return -EBUSY;
	}
	if (entry == NULL && !is_in_ring) {
		return check_stays_out(change, entry);
	}
	int rc = check_quorum_stays(change);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_change_look(change, change->host, VRMS_REQUEST("look"), &look);
	if (rc < 0) {
		return rc == -EHOSTUNREACH && !is_in_ring ? check_stays_out(change, entry) : rc;
	}
	if (is_online) {
		vrms_change_plan(change, drain, NULL,
				 "Migrate the VMs away with \"vrms drain %s\".", change->host);
	}
	/* A machine that has left the ring may belong to another cluster by now. */
	if (is_in_ring || vrms_change_is_ours(change, look)) {
		vrms_change_plan(
		    change, vrms_remove_leave, NULL,
		    "Stop and disable Pacemaker, vrmsd, Corosync and the timers of VRMS on %s.",
		    change->host);
	}
	return is_online ? check_moves_are_live(change) : vrms_change_check_domains(change, look);
}

/* A remote host that ssh does not reach cannot start VMs by itself, whatever files it keeps. */
static int plan_remote_stop(struct vrms_change *change)
{
	bool is_online = vrms_change_is_in_ring(change, change->host);
	json_t *look = NULL;

	if (!is_online && check_down(change) < 0) {
		return -EBUSY;
	}
	int rc = vrms_change_look(change, change->host, VRMS_REQUEST("look"), &look);

	if (rc < 0 && (rc != -EHOSTUNREACH || is_online)) {
		return rc;
	}
	if (is_online) {
		vrms_change_plan(change, drain, NULL,
				 "Migrate the VMs away with \"vrms drain %s\".", change->host);
	}
	vrms_change_plan(change, vrms_remove_disconnect, NULL, "Stop the connection to %s.",
			 change->host);
	if (rc < 0) {
		return check_stays_out(change, NULL);
	}
	if (is_online || vrms_field_has(look, "remote_name")) {
		vrms_change_plan(
		    change, vrms_remove_leave, NULL,
		    "Stop and disable pacemaker_remote, vrmsd and the timers of VRMS on %s.",
		    change->host);
	}
	return is_online ? check_moves_are_live(change) : vrms_change_check_domains(change, look);
}

static int plan_ring(struct vrms_change *change, const json_t *entry)
{
	struct vrms_task *task = change->task;
	json_t *details = vrms_change_name_offline(change);
	bool may_pair = vrms_cib_hosts_may_pair(task->cib, vrms_change_node(change));

	if (entry != NULL) {
		change->conf_text =
		    vrms_task_adopt(task, vrms_ring_conf_remove(change->conf, entry, may_pair));
	}
	if (entry != NULL && !may_pair && vrms_field_count(change->conf, "nodes") == 3) {
		VRMS_PROBLEM(details, "leave two_node off, because no device fences both hosts");
	}
	vrms_change_name_quorum(change, details);
	vrms_change_plan(change, shrink_ring, details,
			 "Write corosync.conf without %s on %s, and reload it.", change->host,
			 vrms_format_list(change->others, 32).text);
	return entry == NULL ? 0 : vrms_ring_conf_check(change->conf_text, task->error);
}

static void plan_storage(struct vrms_change *change)
{
	if (change->id == NULL && slot_of(change) != NULL) {
		change->id = vrms_task_text(change->task, "%" JSON_INTEGER_FORMAT,
					    vrms_field_int(slot_of(change), "id"));
	}
	if (change->id != NULL && storage_input(change) != NULL) {
		vrms_change_plan(change, vrms_remove_release_keys, NULL,
				 "Remove the keys of %s from the LUNs.", change->host);
	}
	if (slot_of(change) != NULL && vrms_change_beat_area(change) != NULL) {
		vrms_change_plan(change, vrms_remove_free_slot, NULL,
				 "Free the slot of %s in the heartbeat area.", change->host);
	}
}

static int check_host(struct vrms_change *change, const json_t *entry, const json_t *changes)
{
	struct vrms_task *task = change->task;

	if (vrms_value_is(change->host, vrms_hosts_here(task))) {
		return vrms_error_set(task->error, -EINVAL,
				      "this is %s: run the command on a host that stays",
				      change->host);
	}
	if (entry == NULL && vrms_change_node(change) < 0 && slot_of(change) == NULL &&
	    json_array_size(changes) == 0) {
		return vrms_error_set(task->error, -ENOENT,
				      "the cluster has no host %s, and nothing is left of one",
				      change->host);
	}
	int rc = check_keys_stay(change, entry);

	return rc < 0 ? rc : vrms_change_reach_others(change);
}

int vrms_node_remove_plan(struct vrms_change *change)
{
	const char *after;
	json_t *changes;
	int rc = vrms_change_open(change, change->task->args[0]);

	if (rc < 0) {
		return rc;
	}
	const json_t *entry = vrms_ring_conf_find(change->conf, change->host);

	/* After an interrupted removal, only its slot shows that the host was a remote one. */
	if (change->id == NULL && slot_of(change) != NULL &&
	    !vrms_field_has(slot_of(change), "id")) {
		change->is_remote = true;
		change->id = change->host;
	}
	/* The scheduler finds no transition for a VM on a host whose connection is deleted, so it
	 * is asked only after the drain. */
	change->skips_scheduler = change->is_remote;
	rc = vrms_change_preview(change, vrms_cib_hosts_remove, &after, &changes);
	change->skips_scheduler = false;
	if (rc < 0) {
		return rc;
	}
	rc = check_host(change, entry, changes);
	if (rc < 0) {
		return rc;
	}
	rc = change->is_remote ? plan_remote_stop(change) : plan_stop(change, entry);
	if (rc == 0 && !change->is_remote) {
		rc = plan_ring(change, entry);
	}
	if (rc < 0) {
		return rc;
	}
	/* fence_vrms_scsi releases the keys of a remote host only when that has left the CIB. */
	if (!change->is_remote) {
		plan_storage(change);
	}
	vrms_change_plan(change, edit_cib, changes, "Take %s out of Pacemaker's configuration.",
			 change->host);
	if (vrms_change_node(change) >= 0) {
		vrms_change_plan(change, vrms_remove_forget_node, NULL,
				 "Delete the node %s with its attributes.", change->host);
	}
	if (change->is_remote) {
		plan_storage(change);
	}
	vrms_change_plan_setup(change);
	vrms_change_plan_lists(change);
	change->closing =
	    vrms_task_text(change->task, "%s is removed from the cluster.", change->host);
	return 0;
}
