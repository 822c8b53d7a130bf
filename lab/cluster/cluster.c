/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/cluster/cluster.h"

#include <errno.h>
#include <stdio.h>

#include "common/alloc.h"
#include "common/clock.h"
#include "common/format.h"
#include "lab/node/config_files.h"
#include "lab/node/internal.h"
#include "lab/node/iscsi.h"
#include "lab/node/node.h"

enum {
	ASK_TIMEOUT_MS = 30000,
	SETUP_TIMEOUT_MS = 180000,
	EXIT_LEFT_TO_ADMIN = 2,  /* vrms-setup(8) */
	EXIT_DISCONNECTED = 102, /* CRM_EX_DISCONNECT of Pacemaker's crm/common/results.h */
	EXIT_NO_SUCH = 105,      /* CRM_EX_NOSUCH */
};

/* The times of the connection to a remote host, the resource ocf:pacemaker:remote. */
struct connection {
	const char *monitor_interval, *monitor_timeout, *start_timeout, *reconnect_interval;
};

/* These are the settings of OpenStack's TripleO, with Pacemaker's default time-outs. */
static const struct connection usual_connection = {"20s", "20s", "60s", "60s"};
/* vrmsd notices a loss first, and has Pacemaker connect again as soon as the host is back. */
static const struct connection vrmsd_connection = {"10s", "20s", "4s", "10min"};
/* Beside other labs, a living host may need more than four seconds to accept a connection. */
static const struct connection shared_connection = {"10s", "20s", "20s", "10min"};

/* Returns the exit code or a negative errno. */
static int run_on(const struct vrms_lab *lab, int index, const struct vrms_child_spec *spec,
		  char **ret_output, struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc = vrms_lab_node_run(lab, index, spec, &result, error);

	if (rc < 0) {
		return rc;
	}
	if (result.exit_code != 0) {
		vrms_error_set(error, -EIO, "%s: %s", spec->argv[0],
			       vrms_child_last_line(result.errors));
	} else if (ret_output != NULL) {
		*ret_output = VRMS_TAKE(result.output);
	}
	return result.exit_code;
}

static bool is_frozen(const struct vrms_lab *lab, int index)
{
	enum vrms_lab_node_state state;

	return vrms_lab_node_get_state(lab, index, &state, NULL) == 0 &&
	       state == VRMS_LAB_NODE_FROZEN;
}

/* The exit code of the first node that answers, or a negative errno. */
static int run_anywhere(const struct vrms_lab *lab, const char *const *argv, const char *input,
			char **ret_output, struct vrms_error *error)
{
	const struct vrms_child_spec spec = {
	    .argv = argv,
	    .input = input,
	    .timeout_ms = ASK_TIMEOUT_MS,
	};

	for (int index = 0; index < vrms_lab_ring_count(lab); index++) {
		int rc = is_frozen(lab, index) ? -EHOSTDOWN
					       : run_on(lab, index, &spec, ret_output, error);

		if (rc == -EHOSTDOWN || rc == -ETIMEDOUT || rc == EXIT_DISCONNECTED) {
			continue;
		}
		if (rc == 0) {
			vrms_error_clear(error); /* of the nodes that did not answer */
		}
		return rc;
	}
	return vrms_error_set(error, -EHOSTDOWN, "no node's pacemaker answers");
}

int vrms_lab_cluster_run(const struct vrms_lab *lab, const char *const *argv, const char *input,
			 char **ret_output, struct vrms_error *error)
{
	int rc = run_anywhere(lab, argv, input, ret_output, error);

	return rc > 0 ? -EIO : rc;
}

int vrms_lab_cluster_modify(const struct vrms_lab *lab, const char *section, const char *xml,
			    struct vrms_error *error)
{
	const char *argv[] = {"cibadmin",   "--modify", "--allow-create", "--scope", section,
			      "--xml-pipe", NULL};

	return vrms_lab_cluster_run(lab, argv, xml, NULL, error);
}

int vrms_lab_cluster_wait_idle(const struct vrms_lab *lab, int64_t timeout_ms,
			       struct vrms_error *error)
{
	const char *argv[] = {"crm_resource", "--wait", "--timeout", "10s", NULL};
	struct vrms_deadline deadline = vrms_deadline_in(NULL, timeout_ms);
	int rc;

	do {
		rc = run_anywhere(lab, argv, NULL, NULL, error);
	} while (rc > 0 && !vrms_deadline_has_passed(&deadline));
	return rc <= 0 ? rc : vrms_error_wrap(error, -ETIMEDOUT, "Pacemaker does not come to rest");
}

int vrms_lab_cluster_view(const struct vrms_lab *lab, struct vrms_lab_view *ret_view,
			  struct vrms_error *error)
{
	char *output VRMS_CLEANUP(vrms_freep) = NULL;
	const char *argv[] = {"crm_mon", "--one-shot", "--output-as=xml", NULL};
	int rc = vrms_lab_cluster_run(lab, argv, NULL, &output, error);

	return rc < 0 ? rc : vrms_lab_view_parse(output, vrms_lab_prefix(lab), ret_view, error);
}

/* A stock lab leaves these properties to "vrms setup". */
static void add_tuning(xmlNode *set, const struct vrms_lab *lab)
{
	/* The load average is that of the whole machine: every node would think itself overloaded
	 * and start one VM at a time. */
	vrms_lab_add_pair(set, "load-threshold", "100000%");
	/* The controller asks for the CIB as soon as a node is lost; when the answer overtakes its
	 * own updates of the CIB, it sleeps for a second.  A ring of many nodes is still
	 * synchronising when Pacemaker first sends them: corosync refuses, and they go 210 ms
	 * later.  See vrmsd(8). */
	vrms_lab_add_pair(set, "transition-delay",
			  vrms_lab_is_crowded(&lab->setup) ? "300ms" : "50ms");
	if (vrms_lab_has_vrmsd(lab)) {
		/* A node that hears nobody keeps its machines, and with a second opinion that is
		 * patient the token may be short: vrmsd(8). */
		vrms_lab_add_pair(set, "no-quorum-policy", "freeze");
		/* Pacemaker counts each refusal of the second opinion as a failed fence:
		 * vrms_failures(7). */
		vrms_lab_add_pair(set, "stonith-max-attempts", "1000");
	}
	/* Before Pacemaker 3.0, one fence waits for the other by default. */
	if (vrms_lab_remote_count(lab) > 0) {
		vrms_lab_add_pair(set, "concurrent-fencing", "true");
	}
}

static void add_properties(xmlNode *parent, const struct vrms_lab *lab)
{
	xmlNode *set =
	    vrms_xml_add(parent, "cluster_property_set", "id", "cib-bootstrap-options", NULL);

	vrms_lab_add_pair(set, "stonith-enabled", "true");
	vrms_lab_add_pair(set, "stonith-action", "off");
	vrms_lab_add_pair(set, "dc-deadtime", "2s");
	vrms_lab_add_pair(set, "placement-strategy",
			  lab->setup.without_sizes ? "default" : "balanced");
	if (!lab->setup.is_stock) {
		add_tuning(set, lab);
	}
}

/* In a stock lab, "vrms setup" adds the second opinions. */
static bool adds_verdicts(const struct vrms_lab *lab)
{
	return vrms_lab_has_vrmsd(lab) && !lab->setup.is_stock;
}

/* Adds a fence device, and returns the set for its parameters. */
static xmlNode *add_device(xmlNode *parent, const char *id, const char *type)
{
	xmlNode *primitive =
	    vrms_xml_add(parent, "primitive", "id", id, "class", "stonith", "type", type, NULL);

	return vrms_lab_add_set(primitive, "instance_attributes", id, "params");
}

/* Without the list, each fence first waits for the agent's "list" or "status". */
static void add_host_list(xmlNode *params, const struct vrms_lab *lab)
{
	struct vrms_format hosts = {""};

	for (int i = 0; i < vrms_lab_node_count(lab); i++) {
		vrms_format_append(&hosts, "%s%s", i > 0 ? " " : "", vrms_lab_node_name(lab, i));
	}
	vrms_lab_add_pair(params, "pcmk_host_list", hosts.text);
}

/* Two hosts wait for multiples of the time that a fence may take: vrms_failures(7). */
static bool has_claims(const struct vrms_lab *lab)
{
	return vrms_lab_has_vrmsd(lab) && vrms_lab_ring_count(lab) == 2 && !lab->setup.has_qnetd;
}

static void add_fence(xmlNode *parent, const struct vrms_lab *lab)
{
	xmlNode *params = add_device(parent, "fence", "fence_vrms_lab");

	add_host_list(params, lab);
	if (vrms_lab_has_vrmsd(lab)) {
		vrms_lab_add_pair(params, "pcmk_off_timeout", "20s");
	}
	/* Setup gives "off" at least the time of a reboot: vrms-setup(8). */
	if (vrms_lab_has_vrmsd(lab) && lab->setup.is_stock) {
		vrms_lab_add_pair(params, "pcmk_reboot_timeout", "20s");
	}
	if (vrms_lab_remote_count(lab) > 0) {
		vrms_lab_add_pair(params, "pcmk_action_limit", "-1");
	}
	xmlNode *operations = vrms_xml_add(params->parent, "operations", NULL);

	vrms_xml_add(operations, "op", "id", "fence-monitor", "name", "monitor", "interval", "60s",
		     "timeout", "20s", NULL);
}

int64_t vrms_lab_cluster_token_ms(const struct vrms_lab *lab)
{
	int64_t more = vrms_lab_ring_count(lab) > 2 ? vrms_lab_ring_count(lab) - 2 : 0;

	return lab->setup.token_ms > 0 ? lab->setup.token_ms : 3000 + 650 * more;
}

/* From the last packet to a loss under corosync's own token: token and consensus, 1.2 times that
 * (corosync.conf(5)). */
static int detection_s(const struct vrms_lab *lab)
{
	return (int)((vrms_lab_cluster_token_ms(lab) * 22 / 10 + 999) / 1000);
}

/* The second opinion; a refusal is an answer, not a failure to be tried again. */
static void add_verdict(xmlNode *parent, const struct vrms_lab *lab, const char *id)
{
	xmlNode *params = add_device(parent, id, "fence_vrms_verdict");
	/* The time-out includes the grace period. */
	struct vrms_format timeout =
	    vrms_format("%ds", detection_s(lab) + (has_claims(lab) ? 360 : 20));

	add_host_list(params, lab);
	vrms_lab_add_pair(params, "device", VRMS_LAB_BEAT_AREA);
	vrms_lab_add_pair(params, "cluster", vrms_lab_name(lab));
	vrms_lab_add_pair(params, "grace", vrms_format("%ds", detection_s(lab)).text);
	vrms_lab_add_pair(params, "pcmk_off_timeout", timeout.text);
	vrms_lab_add_pair(params, "pcmk_reboot_timeout", timeout.text);
	vrms_lab_add_pair(params, "pcmk_off_retries", "1");
	vrms_lab_add_pair(params, "pcmk_reboot_retries", "1");
	vrms_lab_add_pair(params, "pcmk_action_limit", has_claims(lab) ? "1" : "-1");
}

/* Cuts a node off from its LUNs at once; its power goes behind that, in nobody's way. */
static void add_san(xmlNode *parent, const struct vrms_lab *lab)
{
	xmlNode *params = add_device(parent, "san", "fence_vrms_scsi");
	xmlNode *meta = vrms_lab_add_set(params->parent, "meta_attributes", "san", "meta");

	vrms_lab_add_pair(params, "luns", vrms_lab_iscsi_luns(lab).text);
	add_host_list(params, lab);
	vrms_lab_add_pair(params, "portal_timeout", "2s");
	vrms_lab_add_pair(params, "settle", "100ms");
	vrms_lab_add_pair(params, "behind", "fence_vrms_lab -o off -n $VRMS_FENCE_NODE");
	vrms_lab_add_pair(meta, "provides", "unfencing");
}

/* The fence devices in the order of their levels, which count from 0 here; NULL behind the last. */
static const char *device_of(const struct vrms_lab *lab, int level)
{
	static const char *const devices[] = {"san", "fence", NULL};

	return devices[vrms_lab_has_iscsi(lab) ? level : level + 1];
}

/* Each level has a second opinion of its own: fence_vrms_verdict(8). */
static const char *verdict_of(int level)
{
	return level == 0 ? "verdict" : "verdict2";
}

static void add_level(xmlNode *parent, const struct vrms_lab *lab, const char *node, int level)
{
	char both[64];

	snprintf(both, sizeof(both), "%s,%s", verdict_of(level), device_of(lab, level));
	vrms_xml_add(parent, "fencing-level", "id",
		     vrms_format("level-%s-%d", node, level + 1).text, "target", node, "index",
		     vrms_format("%d", level + 1).text, "devices",
		     adds_verdicts(lab) ? both : device_of(lab, level), NULL);
}

static void add_topology(xmlNode *parent, const struct vrms_lab *lab)
{
	if (!vrms_lab_has_iscsi(lab) && !adds_verdicts(lab)) {
		return;
	}
	xmlNode *topology = vrms_xml_add(parent, "fencing-topology", NULL);

	for (int i = 0; i < vrms_lab_node_count(lab); i++) {
		for (int level = 0; device_of(lab, level) != NULL; level++) {
			add_level(topology, lab, vrms_lab_node_name(lab, i), level);
		}
	}
}

static void add_nodes(xmlNode *parent, const struct vrms_lab *lab)
{
	xmlNode *nodes = vrms_xml_add(parent, "nodes", NULL);

	for (int i = 0; i < vrms_lab_node_count(lab); i++) {

		const char *name = vrms_lab_node_name(lab, i);
		xmlNode *node = vrms_xml_add(nodes, "node", "id", vrms_format("%d", i + 1).text,
					     "uname", name, NULL);

		if (i >= vrms_lab_ring_count(lab)) {
			vrms_xml_set(node, "id", name);
			vrms_xml_set(node, "type", "remote");
		}
		if (!lab->setup.without_sizes) {
			xmlNode *set = vrms_lab_add_set(node, "utilization", name, "capacity");

			/* A VM cannot run on a node that lacks one of the attributes that the
			 * agents' autoset_utilization_* set. */
			vrms_lab_add_pair(set, "cpu", "64");
			vrms_lab_add_pair(set, "hv_memory", "4096");
			vrms_lab_add_pair(set, "host_memory", "4096");
		}
	}
}

/* The resource has the name of its host, so fence devices and heartbeats need no map. */
static void add_connection(xmlNode *parent, const struct vrms_lab *lab, int index)
{
	const struct connection *times = !vrms_lab_has_vrmsd(lab) ? &usual_connection
					 : lab->setup.is_shared   ? &shared_connection
								  : &vrmsd_connection;
	const char *name = vrms_lab_node_name(lab, index);
	xmlNode *primitive = vrms_xml_add(parent, "primitive", "id", name, "class", "ocf",
					  "provider", "pacemaker", "type", "remote", NULL);
	xmlNode *params = vrms_lab_add_set(primitive, "instance_attributes", name, "params");

	vrms_lab_add_pair(params, "server", vrms_format("10.77.0.%d", index + 1).text);
	vrms_lab_add_pair(params, "reconnect_interval", times->reconnect_interval);
	/* The connection stays on a holder that the second opinion spares: vrms-node(8). */
	if (vrms_lab_has_vrmsd(lab)) {
		vrms_lab_add_pair(vrms_lab_add_set(primitive, "meta_attributes", name, "meta"),
				  "requires", "fencing");
	}
	xmlNode *operations = vrms_xml_add(primitive, "operations", NULL);

	vrms_xml_add(operations, "op", "id", vrms_format("%s-monitor", name).text, "name",
		     "monitor", "interval", times->monitor_interval, "timeout",
		     times->monitor_timeout, NULL);
	vrms_xml_add(operations, "op", "id", vrms_format("%s-start", name).text, "name", "start",
		     "interval", "0", "timeout", times->start_timeout, NULL);
}

static void add_resources(xmlNode *parent, const struct vrms_lab *lab)
{
	xmlNode *resources = vrms_xml_add(parent, "resources", NULL);

	add_fence(resources, lab);
	if (vrms_lab_has_iscsi(lab)) {
		add_san(resources, lab);
	}
	for (int level = 0; adds_verdicts(lab) && device_of(lab, level) != NULL; level++) {
		add_verdict(resources, lab, verdict_of(level));
	}
	for (int i = vrms_lab_ring_count(lab); i < vrms_lab_node_count(lab); i++) {
		add_connection(resources, lab, i);
	}
}

/* A second opinion is started only where the device behind it is.  Pacemaker's fencer begins a
 * level as soon as a node has answered on which the first device is started, or else when all have
 * answered.  For the second device it waits likewise, but no later answer wakes it any more
 * (stonith_choose_peer() and process_remote_stonith_query() in fenced_remote.c). */
static void add_ties(xmlNode *parent, const struct vrms_lab *lab)
{
	xmlNode *constraints = vrms_xml_add(parent, "constraints", NULL);

	for (int level = 0; adds_verdicts(lab) && device_of(lab, level) != NULL; level++) {
		const char *verdict = verdict_of(level), *device = device_of(lab, level);

		vrms_xml_add(constraints, "rsc_colocation", "id",
			     vrms_format("%s-with-%s", verdict, device).text, "rsc", verdict,
			     "with-rsc", device, "score", "INFINITY", NULL);
		vrms_xml_add(constraints, "rsc_order", "id",
			     vrms_format("%s-after-%s", verdict, device).text, "first", device,
			     "then", verdict, NULL);
	}
}

/* With sizes but without stickiness, Pacemaker would move VMs after each change. */
static void add_defaults(xmlNode *parent, const struct vrms_lab *lab)
{
	if (lab->setup.is_stock && lab->setup.without_sizes) {
		return;
	}
	xmlNode *defaults = vrms_lab_add_set(vrms_xml_add(parent, "rsc_defaults", NULL),
					     "meta_attributes", "rsc", "options");

	vrms_lab_add_pair(defaults, "resource-stickiness", "100");
	if (!lab->setup.is_stock) {
		vrms_lab_add_pair(defaults, "migration-threshold", "3");
	}
}

static char *configuration_xml(const struct vrms_lab *lab)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = VRMS_ALLOCATED(vrms_xml_new("configuration"));
	xmlNode *configuration = xmlDocGetRootElement(document);

	add_properties(vrms_xml_add(configuration, "crm_config", NULL), lab);
	add_nodes(configuration, lab);
	add_resources(configuration, lab);
	add_ties(configuration, lab);
	add_topology(configuration, lab);
	add_defaults(configuration, lab);
	return VRMS_ALLOCATED(vrms_xml_print(configuration, VRMS_XML_INDENT));
}

int vrms_lab_cluster_configure(const struct vrms_lab *lab, struct vrms_error *error)
{
	const char *query[] = {"cibadmin", "--query", "--xpath", "//primitive[@class='stonith']",
			       NULL};
	int rc = run_anywhere(lab, query, NULL, NULL, error);

	if (rc <= 0) {
		return rc;
	}
	if (rc != EXIT_NO_SUCH) {
		return -EIO;
	}
	vrms_error_clear(error);

	char *xml VRMS_CLEANUP(vrms_freep) = configuration_xml(lab);

	return vrms_lab_cluster_modify(lab, "configuration", xml, error);
}

int vrms_lab_cluster_set_up(const struct vrms_lab *lab, int index, struct vrms_error *error)
{
	const struct vrms_child_spec *spec =
	    VRMS_CHILD_SPEC(SETUP_TIMEOUT_MS, "vrms", "setup", "--yes", "--tuning", "yes");
	int rc = run_on(lab, index, spec, NULL, error);

	if (rc != 0 && rc != EXIT_LEFT_TO_ADMIN) {
		return vrms_error_wrap(error, -EIO, "the setup of %s",
				       vrms_lab_node_name(lab, index));
	}
	vrms_error_clear(error);
	return 0;
}
