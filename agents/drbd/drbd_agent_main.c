/* drbd_agent_main.c - the full ocf:vrms:Drbd, a promotable clone: the actions and the table.
 *
 * The installed agent (drbd_front.c) becomes this program for all that it does not answer itself.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <string.h>

#include "agents/drbd/drbd_node.h"
#include "agents/drbd/drbd_score_cache.h"
#include "common/log.h"
#include "common/word_list.h"
#include "config.h"

enum {
	POLL_MS = 200,
	RETRY_MS = 500,
	ADJUST_ATTEMPTS = 5,
	PROMOTE_RETRY_FOR_MS = 15000,
	END_RESERVE_MS = 2000,
	EXIT_REFUSED = 17, /* drbdsetup's: "State change failed" for want of UpToDate data */
};

struct drbd_config {
	const char *drbd_resource;
	const char *drbdconf;
	int64_t wfc_timeout_ms;
};

static const struct vrms_param params[] = {
    {
	.name = "drbd_resource",
	VRMS_STRING_IN(struct drbd_config, drbd_resource),
	.required = true,
	.unique = true,
	.shortdesc = "Name of the DRBD resource",
	.longdesc = "The resource's name in drbd.conf. DRBD's fence-peer handlers find the "
		    "cluster's resource by this parameter.",
    },
    {
	.name = "drbdconf",
	VRMS_STRING_IN(struct drbd_config, drbdconf),
	.shortdesc = "DRBD's configuration file",
	.longdesc = "Full path of a configuration file other than /etc/drbd.conf.",
    },
    {
	.name = "wfc_timeout",
	VRMS_DURATION_IN(struct drbd_config, wfc_timeout_ms),
	.fallback = "5s",
	.maximum = 3600000,
	.reloadable = true,
	.shortdesc = "How long a start waits for the peers",
	.longdesc =
	    "After a start, the agent sets the first promotion score when all peers are connected, "
	    "or after this time. A host that was away learns from a connected peer that its data "
	    "is old. Without a peer it knows that only if DRBD's fencing policies are set.",
    },
};

static struct vrms_drbd_node node_of(const struct vrms_ocf_call *call, const void *config_of_call)
{
	const struct drbd_config *config = config_of_call;

	return (struct vrms_drbd_node){
	    .call = call,
	    .resource = config->drbd_resource,
	    .drbdconf = config->drbdconf,
	    .proc_path = getenv("VRMS_PROC_DRBD") ?: "/proc/drbd", /* for tests */
	    .log_path = getenv("VRMS_KMSG") ?: "/dev/kmsg",
	};
}

/* A look and what it means; most actions begin and end so. */
struct view {
	struct vrms_drbd_node node;
	struct vrms_drbd_resource state;
	struct vrms_drbd_judgement judgement;
};

static int look(struct view *view, struct vrms_error *error)
{
	int rc = vrms_drbd_look(&view->node, &view->state, error);

	if (rc == 0) {
		vrms_drbd_recall_left_behind(view->node.call->instance, &view->state);
		vrms_drbd_judge_here(&view->node, &view->state, &view->judgement);
	}
	return rc;
}

static bool is_primary(const struct view *view)
{
	return view->state.exists && view->state.role == VRMS_DRBD_PRIMARY;
}

/* Degraded is for the eyes of those who watch; a probe asks what runs. */
static enum vrms_ocf_exit plain_code(enum vrms_ocf_exit code)
{
	switch (code) {
	case VRMS_OCF_DEGRADED:
		return VRMS_OCF_SUCCESS;
	case VRMS_OCF_DEGRADED_PROMOTED:
		return VRMS_OCF_RUNNING_PROMOTED;
	default:
		return code;
	}
}

static int run_monitor(const struct vrms_ocf_call *call, const void *config,
		       enum vrms_ocf_exit *ret_exit, struct vrms_error *error)
{
	struct view view = {.node = node_of(call, config)};
	int rc = look(&view, error);

	if (rc < 0) {
		return rc;
	}
	if (view.state.exists || !call->is_probe) {
		vrms_drbd_publish_score(&view.node, (int)view.judgement.score, call->is_probe);
	}
	/* A probe follows a start of Pacemaker, which clears the node's transient attributes
	 * (Pacemaker Explained, "Node Attributes"): the first monitor tells the score once more. */
	if (call->is_probe) {
		(void)vrms_drbd_remember_told(call->instance, -1, NULL);
	}
	*ret_exit = call->is_probe ? plain_code(view.judgement.code) : view.judgement.code;
	if (call->is_probe || *ret_exit != plain_code(*ret_exit) ||
	    *ret_exit == VRMS_OCF_FAILED_PROMOTED) {
		if (view.judgement.reason[0] != '\0') {
			(void)vrms_error_set(error, 0, "%s: %s", view.node.resource,
					     view.judgement.reason);
		}
	} else if (*ret_exit == VRMS_OCF_NOT_RUNNING) {
		(void)vrms_error_set(error, 0, "%s is not configured in the kernel",
				     view.node.resource);
	}
	return 0;
}

/* Repeats "drbdadm VERB" until the state is reached, DRBD refuses, or time is up. */
static int insist(struct view *view, const char *verb, bool (*is_reached)(const struct view *),
		  struct vrms_error *error)
{
	const struct vrms_ocf_call *call = view->node.call;

	for (;;) {
		int code = 0;
		int rc = vrms_drbd_adm(&view->node, verb, &code, error);

		if (rc == 0) {
			struct vrms_error lost = {.text = ""};

			rc = look(view, &lost);
			if (rc < 0) {
				*error = lost;
			}
		}
		if (rc < 0) {
			return rc;
		}
		if (is_reached(view)) {
			vrms_error_clear(error);
			return 0;
		}
		if (code == EXIT_REFUSED || !vrms_ocf_call_pause(call, END_RESERVE_MS, RETRY_MS)) {
			return code != 0
				   ? -EIO
				   : vrms_error_set(error, -EIO, "drbdadm %s %s had no effect",
						    verb, view->node.resource);
		}
	}
}

static bool is_secondary(const struct view *view)
{
	return !is_primary(view);
}

static bool is_gone(const struct view *view)
{
	return !view->state.exists;
}

static bool is_attaching(const struct vrms_drbd_resource *state)
{
	for (size_t i = 0; i < state->volume_count; i++) {
		if (state->volumes[i].disk == VRMS_DRBD_ATTACHING ||
		    state->volumes[i].disk == VRMS_DRBD_NEGOTIATING) {
			return true;
		}
	}
	return false;
}

static bool is_connecting(const struct vrms_drbd_resource *state)
{
	for (size_t i = 0; i < state->peer_count; i++) {
		enum vrms_drbd_connection connection = state->peers[i].connection;

		if (connection != VRMS_DRBD_CONNECTED && connection != VRMS_DRBD_STANDALONE) {
			return true;
		}
	}
	return false;
}

/* The first score is only as good as the state it is made from. */
static int settle(struct view *view, int64_t wfc_timeout_ms, struct vrms_error *error)
{
	const struct vrms_ocf_call *call = view->node.call;
	struct vrms_deadline for_peers = vrms_deadline_in(call->clock, wfc_timeout_ms);
	int rc = look(view, error);

	while (rc == 0 &&
	       (is_attaching(&view->state) ||
		(is_connecting(&view->state) && !vrms_deadline_has_passed(&for_peers))) &&
	       vrms_ocf_call_pause(call, END_RESERVE_MS, POLL_MS)) {
		rc = look(view, error);
	}
	if (rc == 0 && !view->state.exists) {
		rc = vrms_error_set(error, -EIO, "%s: not there after drbdadm adjust",
				    view->node.resource);
	}
	return rc;
}

static bool has_its_disks(const struct vrms_drbd_resource *state)
{
	for (size_t i = 0; i < state->volume_count; i++) {
		if (state->volumes[i].disk == VRMS_DRBD_DISKLESS && !state->volumes[i].is_client) {
			return false;
		}
	}
	return state->volume_count > 0;
}

/* A start that fails bars the node.  While a host boots, udev holds the volume for a moment, and
 * the replication's address may be late.  Source: drbd-utils, drbd.ocf, drbd_start(). */
static int bring_up(struct view *view, struct vrms_error *error)
{
	const struct vrms_ocf_call *call = view->node.call;
	int code = 0;
	/* Moves internal meta data to the end of a volume that has grown while DRBD was down. */
	int rc = vrms_drbd_adm(&view->node, "check-resize", &code, error);

	for (int attempt = 1; rc == 0; attempt++) {
		vrms_error_clear(error);
		rc = vrms_drbd_adm(&view->node, "adjust", &code, error);
		if (code == 0 || attempt == ADJUST_ATTEMPTS ||
		    !vrms_ocf_call_pause(call, END_RESERVE_MS, RETRY_MS)) {
			break;
		}
	}
	if (rc < 0 || code == 0) {
		return rc;
	}
	/* Without a connection on record nothing would keep stale data from a promotion. */
	if (look(view, NULL) < 0 || !has_its_disks(&view->state) || view->state.peer_count == 0) {
		return -EIO;
	}
	vrms_log(LOG_WARNING, "%s; started without that", error->text);
	vrms_error_clear(error);
	return 0;
}

static int run_start(const struct vrms_ocf_call *call, const void *config,
		     enum vrms_ocf_exit *ret_exit, struct vrms_error *error)
{
	struct view view = {.node = node_of(call, config)};
	int rc = vrms_drbd_load_module(&view.node, error);

	(void)ret_exit;
	if (rc == 0) {
		rc = vrms_drbd_check_installed(&view.node, error);
	}
	if (rc == 0) {
		rc = bring_up(&view, error);
	}
	if (rc < 0) {
		return rc;
	}
	rc = settle(&view, ((const struct drbd_config *)config)->wfc_timeout_ms, error);
	if (rc == 0 && is_primary(&view)) { /* a clone starts unpromoted */
		rc = insist(&view, "secondary", is_secondary, error);
	}
	if (rc == 0) {
		vrms_drbd_publish_score(&view.node, (int)view.judgement.score, true);
		vrms_log(LOG_INFO, "%s: started, promotion score %d", view.node.resource,
			 (int)view.judgement.score);
	}
	return rc;
}

static int demote(struct view *view, struct vrms_error *error)
{
	int rc = insist(view, "secondary", is_secondary, error);

	return rc < 0 ? vrms_error_wrap(error, rc, "not demoted; is it in use") : 0;
}

/* What runs is demoted and stopped, even when somebody has removed or broken its configuration. */
static int look_to_end(struct view *view, struct vrms_error *error)
{
	int code = 0;
	int rc = look(view, error);

	if (rc < 0 || !view->state.exists) {
		return rc;
	}
	rc = vrms_drbd_adm(&view->node, "sh-dev", &code, error);
	if (rc < 0) {
		return rc;
	}
	view->node.is_orphan = code != 0;
	vrms_error_clear(error);
	return 0;
}

static int run_stop(const struct vrms_ocf_call *call, const void *config,
		    enum vrms_ocf_exit *ret_exit, struct vrms_error *error)
{
	struct view view = {.node = node_of(call, config)};
	int rc = look_to_end(&view, error);

	(void)ret_exit;
	if (rc == 0 && is_primary(&view)) {
		rc = demote(&view, error);
	}
	if (rc == 0 && view.state.exists) {
		rc = insist(&view, "down", is_gone, error);
	}
	if (rc == 0) {
		vrms_error_clear(error);
		vrms_drbd_publish_score(&view.node, VRMS_DRBD_SCORE_NONE, true);
	}
	return rc;
}

/* After the Primary's death DRBD refuses until its fence-peer handler succeeds, which needs a DC.
 * Failing at once would use up migration-threshold during the election.  ocf:linbit:drbd likewise
 * lets no promotion fail in less than 15 s (drbd-utils, drbd.ocf, drbd_promote()). */
static int promote(struct view *view, struct vrms_error *error)
{
	const struct vrms_ocf_call *call = view->node.call;
	struct vrms_deadline retries = vrms_deadline_in(call->clock, PROMOTE_RETRY_FOR_MS);

	while (!is_primary(view)) {
		int rc = vrms_drbd_check_promotable(&view->state, &view->judgement, error);

		if (rc < 0) {
			return rc;
		}
		rc = insist(view, "primary", is_primary, error);
		if (rc != -EIO || vrms_deadline_has_passed(&retries) ||
		    !vrms_ocf_call_pause(call, END_RESERVE_MS, RETRY_MS)) {
			return rc;
		}
		rc = look(view, error);
		if (rc < 0) {
			return rc;
		}
	}
	vrms_error_clear(error);
	return 0;
}

static int run_promote(const struct vrms_ocf_call *call, const void *config,
		       enum vrms_ocf_exit *ret_exit, struct vrms_error *error)
{
	struct view view = {.node = node_of(call, config)};
	int rc = look(&view, error);

	(void)ret_exit;
	if (rc == 0 && is_attaching(&view.state)) {
		rc = settle(&view, 0, error);
	}
	if (rc == 0) {
		rc = promote(&view, error);
	}
	if (rc == 0) {
		vrms_drbd_publish_score(&view.node, (int)view.judgement.score, true);
	}
	return rc;
}

static int run_demote(const struct vrms_ocf_call *call, const void *config,
		      enum vrms_ocf_exit *ret_exit, struct vrms_error *error)
{
	struct view view = {.node = node_of(call, config)};
	int rc = look_to_end(&view, error);

	if (rc == 0 && !view.state.exists) {
		*ret_exit = VRMS_OCF_NOT_RUNNING;
		return vrms_error_set(error, 0, "%s is not configured in the kernel",
				      view.node.resource);
	}
	if (rc == 0 && is_primary(&view)) {
		rc = demote(&view, error);
	}
	if (rc == 0) {
		vrms_drbd_publish_score(&view.node, (int)view.judgement.score, true);
	}
	return rc;
}

static bool is_notified(const struct vrms_ocf_call *call, const char *name, const char *value)
{
	return vrms_text_is(call->lookup(call->lookup_context, name), value);
}

/* A peer that starts cannot mend a connection that this node has given up.  After a split brain
 * DRBD refuses again.  Source: drbd-utils, drbd.ocf, drbd_notify(). */
static void reconnect(struct view *view, int64_t wait_ms)
{
	struct vrms_error error = {.text = ""};
	int code = 0;

	if (look(view, &error) < 0 || !view->state.exists ||
	    (view->state.peer_count > 0 && !vrms_drbd_is_standalone(&view->state))) {
		return;
	}
	if (vrms_drbd_adm(&view->node, "adjust", &code, &error) < 0 || code != 0 ||
	    settle(view, wait_ms, &error) < 0) {
		vrms_log(LOG_WARNING, "%s", error.text);
	}
}

/* Something has just happened to a peer: the score is made anew at once, not at the next monitor.
 */
static int run_notify(const struct vrms_ocf_call *call, const void *config,
		      enum vrms_ocf_exit *ret_exit, struct vrms_error *error)
{
	struct view view = {.node = node_of(call, config)};
	bool is_post = is_notified(call, "CRM_meta_notify_type", "post");

	(void)ret_exit;
	if (is_notified(call, "CRM_meta_notify_operation", "start")) {
		reconnect(&view,
			  is_post ? ((const struct drbd_config *)config)->wfc_timeout_ms : 0);
	}
	if (!is_post) {
		return 0;
	}
	if (is_notified(call, "CRM_meta_notify_operation", "promote")) {
		vrms_drbd_forget_left_behind(call->instance);
	}
	if (look(&view, error) == 0 && view.state.exists) {
		vrms_drbd_publish_score(&view.node, (int)view.judgement.score, false);
	}
	return 0; /* Pacemaker does not listen to a notification's result */
}

static int run_reload(const struct vrms_ocf_call *call, const void *config,
		      enum vrms_ocf_exit *ret_exit, struct vrms_error *error)
{
	struct view view = {.node = node_of(call, config)};
	int code = 0;
	int rc = look(&view, error);

	if (rc == 0 && !view.state.exists) {
		*ret_exit = VRMS_OCF_NOT_RUNNING;
		return 0;
	}
	if (rc == 0) {
		rc = vrms_drbd_adm(&view.node, "adjust", &code, error);
	}
	if (rc == 0 && code != 0) {
		rc = -EIO;
	}
	if (rc == 0) {
		rc = look(&view, error);
	}
	if (rc == 0) {
		vrms_drbd_publish_score(&view.node, (int)view.judgement.score, true);
	}
	return rc;
}

static int run_validate(const struct vrms_ocf_call *call, const void *config,
			enum vrms_ocf_exit *ret_exit, struct vrms_error *error)
{
	struct vrms_drbd_node node = node_of(call, config);

	(void)ret_exit;
	return vrms_drbd_check_installed(&node, error);
}

/* Source: drbd.conf(5): names of resources are words; they become arguments of drbdadm, for
 * which "all" and what begins with '-' have other meanings. */
static int check_config(const void *config_of_call, struct vrms_error *error)
{
	const struct drbd_config *config = config_of_call;
	const char *name = config->drbd_resource;

	if (strlen(name) >= VRMS_DRBD_NAME_BYTES || name[0] == '-' || strcmp(name, "all") == 0 ||
	    strpbrk(name, " \t\n/:\"'\\;{}") != NULL) {
		return vrms_error_set(error, -EINVAL,
				      "drbd_resource: \"%.64s\" is no name of a DRBD resource",
				      name);
	}
	if (config->drbdconf != NULL && config->drbdconf[0] != '/') {
		return vrms_error_set(error, -EINVAL,
				      "drbdconf: \"%.128s\" is not an absolute path",
				      config->drbdconf);
	}
	return 0;
}

static const struct vrms_ocf_action actions[] = {
    {.name = "start", .timeout = "240s", .run = run_start},
    {.name = "stop", .timeout = "100s", .run = run_stop},
    {.name = "promote", .timeout = "90s", .run = run_promote},
    {.name = "demote", .timeout = "90s", .run = run_demote},
    {.name = "notify", .timeout = "90s", .run = run_notify},
    {.name = "reload-agent", .timeout = "30s", .run = run_reload},
    {.name = "monitor",
     .timeout = "20s",
     .interval = "20s",
     .depth = "0",
     .role = "Unpromoted",
     .run = run_monitor},
    {.name = "monitor",
     .timeout = "20s",
     .interval = "10s",
     .depth = "0",
     .role = "Promoted",
     .run = run_monitor},
    {.name = "validate-all", .timeout = "5s", .run = run_validate},
    {.name = "meta-data", .timeout = "5s", .no_params = true},
};

static const struct vrms_ocf_agent agent = {
    .name = "Drbd",
    .provider = "vrms",
    .version = PACKAGE_VERSION,
    .shortdesc = "A replicated block device of DRBD 9 or 8.4",
    .longdesc =
	"This agent runs one resource of DRBD 9, or of the stock kernel's DRBD 8.4, as a "
	"promotable clone. It takes the drbd_resource parameter of ocf:linbit:drbd.\n\n"
	"The promotion score depends on the disks and the connections. A host whose data is "
	"Inconsistent, Outdated or missing has a score only while a connected peer is UpToDate. A "
	"host without DRBD's quorum has no score. A StandAlone host has none either, because its "
	"data may have diverged, unless it is Primary, knows that the peer's data is worse, or has "
	"followed a Primary since the connection broke. A diskless client scores one point less "
	"than a host with a disk. With notify=true the agent retries a StandAlone connection "
	"whenever a peer starts. It retries a promotion that fails with exit code 17 for 15 "
	"seconds, because the fence-peer handler may be waiting for a new DC.\n\n"
	"The agent reports a split brain, a missing, failed or outdated disk, and suspended I/O as "
	"a degraded resource. A Primary has failed if it cannot reach UpToDate data or has lost "
	"DRBD's quorum. The agent never resolves anything by force.\n\n"
	"The handlers crm-fence-peer.9.sh and crm-unfence-peer.9.sh (without .9 for DRBD 8.4) work "
	"with this agent, because they find the clone by the drbd_resource parameter. Those of "
	"drbd-utils 9.22 were tested under Pacemaker 2.1.5, but only with an imitated DRBD. They "
	"fail under Debian 13's Pacemaker 3.0, whose node states they cannot read, so use a newer "
	"drbd-utils there.",
    .params = params,
    .param_count = VRMS_COUNT_OF(params),
    .actions = actions,
    .action_count = VRMS_COUNT_OF(actions),
    .config_size = sizeof(struct drbd_config),
    .check = check_config,
    .man_examples = "The disk of a virtual machine, in crmsh:\n"
		    ".Bd -literal -offset indent\n"
		    "primitive web-disk ocf:vrms:Drbd params drbd_resource=web \\\\\n"
		    "    op monitor interval=20s role=Unpromoted timeout=20s \\\\\n"
		    "    op monitor interval=10s role=Promoted timeout=20s\n"
		    "clone web-data web-disk meta promotable=true notify=true\n"
		    "colocation web-with-data inf: web web-data:Promoted\n"
		    "order data-before-web web-data:promote web:start\n"
		    ".Ed\n",
    .man_see_also = ".Xr drbd.conf 5 ,\n.Xr drbdadm 8 ,\n.Xr drbdsetup 8\n",
};

int main(int argc, char **argv)
{
	return vrms_ocf_main(&agent, argc, argv);
}
