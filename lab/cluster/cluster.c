/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/cluster/cluster.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/alloc.h"
#include "common/clock.h"
#include "common/format.h"
#include "common/xml.h"
#include "lab/node/config_files.h"
#include "lab/node/internal.h"
#include "lab/node/iscsi.h"
#include "lab/node/node.h"

enum {
	ASK_TIMEOUT_MS = 30000,
	EXIT_DISCONNECTED = 102, /* CRM_EX_DISCONNECT of Pacemaker's crm/common/results.h */
	EXIT_NO_SUCH = 105,      /* CRM_EX_NOSUCH */
};

struct setting {
	const char *name, *value;
};

/* The lab differs from Pacemaker's defaults in these only. */
static const struct setting properties[] = {
    {"stonith-enabled", "true"},
    {"stonith-action", "off"},
    {"dc-deadtime", "2s"},
    {"placement-strategy", "balanced"},
    /* The load average is that of the whole machine: every node would think itself overloaded
     * and start one VM at a time. */
    {"load-threshold", "100000%"},
};

/* The controller asks for the CIB as soon as a node is lost; when the answer overtakes its own
 * updates of the CIB, it sleeps for a second.  A ring of many nodes is still synchronising when
 * Pacemaker first sends them: corosync refuses, and they go 210 ms later.  See vrmsd(8). */
static const struct setting delay = {"transition-delay", "50ms"};
static const struct setting delay_crowded = {"transition-delay", "300ms"};

/* A node that hears nobody keeps its machines, and with a second opinion that is patient the token
 * may be short: vrmsd(8). */
static const struct setting policy = {"no-quorum-policy", "freeze"};

/* Pacemaker counts each refusal of the second opinion as a failed fence: vrms_failures(7). */
static const struct setting attempts = {"stonith-max-attempts", "1000"};

/* Before Pacemaker 3.0, one fence waits for the other by default. */
static const struct setting concurrent = {"concurrent-fencing", "true"};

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
/* The connection stays on a holder that the second opinion spares: vrms-node(8). */
static const struct setting waits_for_fence = {"requires", "fencing"};

/* Of each node, under the names that the VM agents' autoset_utilization_* use: a resource with a
 * utilization that its node does not declare cannot run there. */
static const struct setting capacity[] = {
    {"cpu", "64"},
    {"hv_memory", "4096"},
    {"host_memory", "4096"},
};

static const struct setting resource_defaults[] = {
    {"resource-stickiness", "100"},
    {"migration-threshold", "3"},
};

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

static void add_settings(xmlNode *parent, const char *set, const char *prefix,
			 const struct setting *settings, size_t count)
{
	xmlNode *element = vrms_xml_add(parent, set, "id", prefix, NULL);

	for (size_t i = 0; i < count; i++) {
		vrms_xml_add(element, "nvpair", "id",
			     vrms_format("%s-%s", prefix, settings[i].name).text, "name",
			     settings[i].name, "value", settings[i].value, NULL);
	}
}

static void add_properties(xmlNode *parent, const struct vrms_lab *lab)
{
	struct setting all[VRMS_COUNT_OF(properties) + 4];
	bool is_crowded = vrms_lab_is_crowded(&lab->setup);
	size_t count = VRMS_COUNT_OF(properties);

	memcpy(all, properties, sizeof(properties));
	for (size_t i = 0; lab->setup.without_sizes && i < count; i++) {
		if (strcmp(all[i].name, "placement-strategy") == 0) {
			all[i].value = "default";
		}
	}
	all[count++] = is_crowded ? delay_crowded : delay;
	if (vrms_lab_has_vrmsd(lab)) {
		all[count++] = policy;
		all[count++] = attempts;
	}
	if (vrms_lab_remote_count(lab) > 0) {
		all[count++] = concurrent;
	}
	add_settings(parent, "cluster_property_set", "cib-bootstrap-options", all, count);
}

static struct vrms_format list_hosts(const struct vrms_lab *lab)
{
	struct vrms_format hosts = {""};

	for (int i = 0; i < vrms_lab_node_count(lab); i++) {
		vrms_format_append(&hosts, "%s%s", i > 0 ? " " : "", vrms_lab_node_name(lab, i));
	}
	return hosts;
}

/* Two hosts wait for multiples of the time that a fence may take: vrms_failures(7). */
static bool has_claims(const struct vrms_lab *lab)
{
	return vrms_lab_has_vrmsd(lab) && vrms_lab_ring_count(lab) == 2;
}

static void add_fence(xmlNode *parent, const struct vrms_lab *lab)
{
	struct vrms_format hosts = list_hosts(lab);

	struct setting params[3] = {{"pcmk_host_list", hosts.text}};
	size_t count = 1;

	if (vrms_lab_has_vrmsd(lab)) {
		params[count++] = (struct setting){"pcmk_off_timeout", "20s"};
	}
	if (vrms_lab_remote_count(lab) > 0) {
		params[count++] = (struct setting){"pcmk_action_limit", "-1"};
	}
	xmlNode *primitive = vrms_xml_add(parent, "primitive", "id", "fence", "class", "stonith",
					  "type", "fence_vrms_lab", NULL);

	add_settings(primitive, "instance_attributes", "fence-params", params, count);
	xmlNode *operations = vrms_xml_add(primitive, "operations", NULL);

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
	struct vrms_format hosts = list_hosts(lab);
	char grace[16], timeout[16];
	const struct setting params[] = {
	    {"pcmk_host_list", hosts.text}, /* else each fence waits for its status on every node */
	    {"device", VRMS_LAB_BEAT_AREA},
	    {"cluster", vrms_lab_name(lab)},
	    {"grace", grace},
	    {"pcmk_off_timeout", timeout}, /* its waiting counts */
	    {"pcmk_reboot_timeout", timeout},
	    {"pcmk_off_retries", "1"},
	    {"pcmk_reboot_retries", "1"},
	    {"pcmk_action_limit", has_claims(lab) ? "1" : "-1"},
	};

	snprintf(grace, sizeof(grace), "%ds", detection_s(lab));
	snprintf(timeout, sizeof(timeout), "%ds", detection_s(lab) + (has_claims(lab) ? 360 : 20));
	xmlNode *primitive = vrms_xml_add(parent, "primitive", "id", id, "class", "stonith", "type",
					  "fence_vrms_verdict", NULL);

	add_settings(primitive, "instance_attributes", vrms_format("%s-params", id).text, params,
		     VRMS_COUNT_OF(params));
}

/* Cuts a node off from its LUNs at once; its power goes behind that, in nobody's way. */
static void add_san(xmlNode *parent, const struct vrms_lab *lab)
{
	struct vrms_format hosts = list_hosts(lab);
	struct vrms_format luns = vrms_lab_iscsi_luns(lab);
	const struct setting params[] = {
	    {"luns", luns.text},
	    {"pcmk_host_list", hosts.text}, /* else each fence waits for the agent's list first */
	    {"portal_timeout", "2s"},
	    {"settle", "100ms"},
	    {"behind", "fence_vrms_lab -o off -n $VRMS_FENCE_NODE"},
	};
	const struct setting meta[] = {{"provides", "unfencing"}};

	xmlNode *primitive = vrms_xml_add(parent, "primitive", "id", "san", "class", "stonith",
					  "type", "fence_vrms_scsi", NULL);

	add_settings(primitive, "instance_attributes", "san-params", params, VRMS_COUNT_OF(params));
	add_settings(primitive, "meta_attributes", "san-meta", meta, VRMS_COUNT_OF(meta));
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
		     vrms_lab_has_vrmsd(lab) ? both : device_of(lab, level), NULL);
}

static void add_topology(xmlNode *parent, const struct vrms_lab *lab)
{
	if (!vrms_lab_has_iscsi(lab) && !vrms_lab_has_vrmsd(lab)) {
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
			add_settings(node, "utilization", vrms_format("%s-capacity", name).text,
				     capacity, VRMS_COUNT_OF(capacity));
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
	char address[32];
	const struct setting params[] = {{"server", address},
					 {"reconnect_interval", times->reconnect_interval}};
	xmlNode *primitive = vrms_xml_add(parent, "primitive", "id", name, "class", "ocf",
					  "provider", "pacemaker", "type", "remote", NULL);

	snprintf(address, sizeof(address), "10.77.0.%d", index + 1);
	add_settings(primitive, "instance_attributes", vrms_format("%s-params", name).text, params,
		     VRMS_COUNT_OF(params));
	if (vrms_lab_has_vrmsd(lab)) {
		add_settings(primitive, "meta_attributes", vrms_format("%s-meta", name).text,
			     &waits_for_fence, 1);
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
	for (int level = 0; vrms_lab_has_vrmsd(lab) && device_of(lab, level) != NULL; level++) {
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

	for (int level = 0; vrms_lab_has_vrmsd(lab) && device_of(lab, level) != NULL; level++) {
		const char *verdict = verdict_of(level), *device = device_of(lab, level);

		vrms_xml_add(constraints, "rsc_colocation", "id",
			     vrms_format("%s-with-%s", verdict, device).text, "rsc", verdict,
			     "with-rsc", device, "score", "INFINITY", NULL);
		vrms_xml_add(constraints, "rsc_order", "id",
			     vrms_format("%s-after-%s", verdict, device).text, "first", device,
			     "then", verdict, NULL);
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
	add_settings(vrms_xml_add(configuration, "rsc_defaults", NULL), "meta_attributes",
		     "rsc-options", resource_defaults, VRMS_COUNT_OF(resource_defaults));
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
