/* "vrms cure-hosts" applies the rule in quorum/core/sickness.h.  Only the DC runs it, so that no
 * two decisions count on the same room or the same votes.  It touches neither shared storage nor
 * libvirt, because the DC itself may be sick.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>
#include <unistd.h>

#include "cli/doctor/check.h"
#include "cli/sickness/jobs.h"
#include "cli/sickness/model.h"
#include "cli/sickness/probes.h"
#include "cluster/devices.h"
#include "cluster/gather.h"
#include "common/format.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_definition.h"
#include "pacemaker/cib_migration.h"
#include "pacemaker/cib_sick.h"
#include "quorum/api/vm_message.h"
#include "quorum/fencing/sbd_conf.h"
#include "quorum/fencing/topology.h"

/* This spelling of true tells our node attribute "terminate" from that of an admin. */
#define TERMINATE "On"

enum { ASK_MS = 5000, FENCE_MS = 600000 };

static const char *const cure_texts[VRMS_CURE_COUNT] = {
    [VRMS_CURE_NONE] = "",
    [VRMS_CURE_WAIT] = "its VMs will leave if that lasts",
    [VRMS_CURE_MIGRATE] = "its VMs are being migrated",
    [VRMS_CURE_FENCE] = "it is being fenced, so that its VMs can start elsewhere",
    [VRMS_CURE_MAINTENANCE] = "its VMs stay because of a maintenance",
    [VRMS_CURE_NO_TARGET] = "its VMs stay, because no other host is known to be better",
    [VRMS_CURE_NO_ROOM] = "its VMs stay, because the other hosts have no room or are not allowed",
    [VRMS_CURE_GUESTS_STAY] = "it has guests that cannot migrate now, and so is not fenced",
    [VRMS_CURE_NO_FENCE] = "its VMs stay, because a fence would fail or end the quorum",
};

static int ask(const struct vrms_cib *cib, const char *host, struct vrms_replies *replies,
	       struct vrms_error *error)
{
	const struct vrms_question question = {"needs", NULL, ASK_MS, host, cib};

	return vrms_gather(&question, replies, error);
}

static void publish_cures(const struct vrms_sick_model *model)
{
	VRMS_EACH_NODE (node, model->cib) {
		const char *text = cure_texts[model->cluster.hosts[node_at].cure];
		const char *shown =
		    vrms_cib_node_attribute(model->cib, node_at, VRMS_CIB_SICK_CURE);

		if (node->is_online && strcmp(text, shown ?: "") != 0 &&
		    vrms_sick_set_attribute(node->name, VRMS_CIB_SICK_CURE, text, NULL) == 0 &&
		    text[0] != '\0') {
			VRMS_SAY(model->task, "%s is sick, and %s.", node->name, text);
		}
	}
}

static json_t *views_of(const struct vrms_sick_model *model, const char *host)
{
	return json_object_get(vrms_replies_find(model->replies, host)->answer, "views");
}

/* The forecast may have taken long, so the host has to confirm its guests and its failures. */
static bool is_unchanged(const struct vrms_sick_model *model, const char *host)
{
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};

	(void)ask(model->cib, host, &replies, NULL);
	const json_t *before = vrms_replies_find(model->replies, host)->answer;
	const json_t *now = vrms_replies_find(&replies, host)->answer;

	VRMS_EACH_MEMBER (name, view, views_of(model, host)) {
		const json_t *again = vrms_field_inner(now, "views", name);

		if (vrms_field_int(view, "state") == VRMS_NEED_FAILED &&
		    (vrms_field_int(again, "state") != VRMS_NEED_FAILED ||
		     vrms_field_int(again, "for_ms") < vrms_field_int(view, "for_ms"))) {
			return false;
		}
	}
	return json_equal(json_object_get(before, "guests"), json_object_get(now, "guests"));
}

static bool reads_sbd_disk(const struct vrms_sick_model *model, const char *host)
{
	char *disk VRMS_CLEANUP(vrms_freep) = vrms_sbd_conf_copy("SBD_DEVICE");
	const json_t *view = json_object_get(views_of(model, host),
					     vrms_format(VRMS_PROBE_DEVICE "%s", disk ?: "").text);

	return vrms_field_int(view, "state") == VRMS_NEED_WORKS;
}

/* The node attribute "terminate" outlasts a fence that fails.  If it arrives just after its host
 * has left the ring, it even counts as a fence (determine_online_status_fencing() in unpack.c).  So
 * it is only for a host whose sbd reads no message.  That sbd resets the host when it loses the
 * quorum, or when the CIB shows it as unclean (compute_status() in sbd-pacemaker.c). */
static int fence(const struct vrms_sick_model *model, const char *host)
{
	int64_t timeout_ms = vrms_value_ms(vrms_cib_property(model->cib, "stonith-timeout"),
					   VRMS_DEVICES_TIMEOUT_MS);

	if (!is_unchanged(model, host)) {
		return 0;
	}
	if (vrms_devices_has_sbd(model->cib) && !reads_sbd_disk(model, host)) {
		return vrms_sick_set_attribute(host, "terminate", TERMINATE, model->task->error);
	}
	return VRMS_CHILD_CHECK(FENCE_MS, model->task->error, "stonith_admin",
				vrms_topology_reboots(model->cib) ? "--reboot" : "--fence", host,
				"--tag", VRMS_CIB_SICK_PROPERTY, "--timeout",
				vrms_format("%" PRId64, timeout_ms / 1000).text);
}

static bool is_fence_pending(const char *host)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};

	return VRMS_CHILD_RUN(ASK_MS, &result, NULL, "stonith_admin", "--history", host,
			      "--verbose", "--output-as=xml") < 0 ||
	       result.exit_code != 0 || strstr(result.output, "status=\"pending\"") != NULL;
}

static bool has_all_storage(const struct vrms_sick_model *model, const char *host)
{
	VRMS_EACH_MEMBER (name, view, views_of(model, host)) {
		if (vrms_probe_kind(name) == VRMS_NEED_STORAGE &&
		    vrms_field_int(view, "state") == VRMS_NEED_FAILED) {
			return false;
		}
	}
	return views_of(model, host) != NULL;
}

/* A fence that has failed must not be repeated once its reason has gone.  A host that is still sick
 * may read no message of sbd, so it stays unclean for as long as an attempt is under way. */
static int withdraw_fences(const struct vrms_sick_model *model)
{
	VRMS_EACH_NODE (node, model->cib) {
		const char *order = vrms_cib_node_attribute(model->cib, node_at, "terminate") ?: "";

		if (node->is_online && strcmp(order, TERMINATE) == 0 &&
		    (!vrms_cib_sick_is_on(model->cib) || has_all_storage(model, node->name) ||
		     !is_fence_pending(node->name))) {
			return vrms_sick_set_attribute(node->name, "terminate", "",
						       model->task->error);
		}
	}
	return 0;
}

static bool prevents_migration(const struct vrms_sick_model *model, const char *host, int vm)
{
	int node = vrms_cib_find_node(model->cib, host);

	return node >= 0 &&
	       vrms_sickness_prevents_migration(&model->cluster, &model->cluster.vms[vm], node);
}

/* Pacemaker repeats such a migration without a gap.  During the agent's pause before the next
 * attempt, its record names the source as the target.  That attempt has the same target as the last
 * one, unless the VM has been banned from there. */
static bool will_fail_again(const struct vrms_sick_model *model, int vm)
{
	const struct vrms_cib_failed_migration last = vrms_cib_failed_migration_read(
	    vrms_cib_migration_record(model->cib, VRMS_CIB_FAILED_MIGRATION_PREFIX, vm));
	const char *target =
	    vrms_xml_get(vrms_cib_migration_record(model->cib, VRMS_CIB_MIGRATION_PREFIX, vm),
			 "target");

	if (target == NULL || strcmp(target, last.source) == 0) {
		int node = vrms_cib_find_node(model->cib, last.target);
		bool is_banned = node >= 0 && vrms_cib_location_score(model->cib, vm, node) <=
						  -VRMS_CIB_INFINITY;

		target = is_banned ? last.source : last.target;
	}
	return last.attempts > 0 && (prevents_migration(model, last.source, vm) ||
				     prevents_migration(model, target, vm));
}

/* With the property off no host is asked, so the rule takes all bans back. */
static int cure(struct vrms_task *task, const char *text, const struct vrms_cib *cib)
{
	struct vrms_replies replies VRMS_CLEANUP(vrms_replies_done) = {0};
	struct vrms_sick_model model = {task, text, cib, &replies};
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_cib_sick_is_on(cib) ? ask(cib, NULL, &replies, task->error) : 0;

	if (rc < 0) {
		return rc;
	}
	vrms_sick_model_build(&model);
	/* A change of the constraints could restart a VM that is about to arrive.  A guest without
	 * its storage does not arrive, because QEMU flushes its disks first
	 * (vm_stop_force_state()). */
	for (int i = 0; i < model.cluster.vm_count; i++) {
		if (vrms_cib_is_migrating(cib, i) && !will_fail_again(&model, i) &&
		    !vrms_sickness_is_stranded(&model.cluster, &model.cluster.vms[i])) {
			return withdraw_fences(&model);
		}
	}
	int fenced = vrms_sickness_decide(&model.cluster);

	rc = vrms_sick_model_write(&model, &after, task->error);
	/* Without a change, the commit confirms that the configuration and the quorum still hold.
	 */
	if (rc == 0 && (after != NULL || fenced >= 0)) {
		rc = vrms_cib_commit(&(struct vrms_cib_commit){.before = text, .after = after},
				     task->error);
	}
	if (rc < 0) {
		return rc;
	}
	publish_cures(&model);
	return fenced >= 0 ? fence(&model, vrms_cib_node(cib, fenced)->name)
			   : withdraw_fences(&model);
}

/* The mark goes before the CIB is read, so that a change in between leads to another run. */
int vrms_command_cure_hosts(struct vrms_task *task)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	unlink(VRMS_CURE_MARK);
	int rc = vrms_cib_fetch(&text, task->error);

	if (rc == 0) {
		rc = vrms_cib_read_lean(text, "live CIB", &cib, task->error);
	}
	if (rc < 0) {
		return rc == -ENOTCONN ? VRMS_EXIT_OK : rc;
	}
	if (!vrms_cib_sick_has_any(cib) || !vrms_cib_has_quorum(cib, false) ||
	    vrms_cib_controller(cib) != vrms_cib_find_node(cib, vrms_own_name(cib))) {
		return VRMS_EXIT_OK;
	}
	rc = cure(task, text, cib);
	if (rc < 0 && rc != -ESTALE) {
		VRMS_SAY(task, "The sick hosts have to wait: %s", task->error->text);
	}
	return VRMS_EXIT_NOT_SO;
}
