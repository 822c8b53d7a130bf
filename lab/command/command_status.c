/* The command status, for people and as JSON.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <jansson.h>
#include <stdio.h>

#include "common/alloc.h"
#include "common/file.h"
#include "common/format.h"
#include "common/process.h"
#include "lab/node/command_rows.h"
#include "lab/node/internal.h"
#include "lab/node/network.h"
#include "lab/node/node.h"
#include "lab/node/powerd.h"
#include "lab/node/view.h"

enum { SERVICES = 4, PARTITION_BYTES_MAX = 4096 };

/* The kernel's name of a process is the first 15 bytes of these. */
static const char *const services[SERVICES] = {"corosync", "pacemakerd", "pacemaker-remoted",
					       "libvirtd"};

struct node_view {
	enum vrms_lab_node_state state;
	struct vrms_lab_process init;
	bool is_service_running[SERVICES];
	struct vrms_lab_member member;
};

struct view {
	const struct vrms_lab *lab;
	bool has_switch;
	bool has_power_switch;
	char *partition; /* NULL: whole */
	struct node_view nodes[VRMS_LAB_NODES_MAX];
};

static void close_view(struct view *view)
{
	free(view->partition);
}

static int look_at_node(const struct vrms_lab *lab, int index, struct node_view *node,
			struct vrms_error *error)
{
	int rc = vrms_lab_node_get_state(lab, index, &node->state, error);

	if (rc < 0 || node->state == VRMS_LAB_NODE_OFF) {
		return rc;
	}
	rc = vrms_lab_node_find(lab, index, &node->init, error);
	if (rc < 0) { /* switched off between the two looks */
		vrms_error_clear(error);
		node->state = VRMS_LAB_NODE_OFF;
		return 0;
	}
	struct vrms_process_walk walk VRMS_CLEANUP(vrms_process_walk_done) = {0};

	while ((rc = vrms_lab_process_next(&walk)) > 0) {
		bool is_inside = vrms_lab_process_pid_ns(walk.pid) == node->init.pid_ns;

		for (int i = 0; is_inside && i < SERVICES; i++) {
			node->is_service_running[i] |=
			    vrms_process_is_named(walk.pid, vrms_format("%.15s", services[i]).text);
		}
	}
	return rc;
}

/* Pacemaker's view, from the first node that gives one; none is no error. */
static void look_at_members(const struct vrms_lab *lab, struct view *view)
{
	struct vrms_lab_member members[VRMS_LAB_NODES_MAX];

	for (int i = 0; i < vrms_lab_node_count(lab); i++) {
		if (view->nodes[i].state != VRMS_LAB_NODE_ON ||
		    !view->nodes[i].is_service_running[1] ||
		    vrms_lab_members_read(lab, i, members, NULL) < 0) {
			continue;
		}
		for (int k = 0; k < vrms_lab_node_count(lab); k++) {
			view->nodes[k].member = members[k];
		}
		return;
	}
}

static int look(const struct vrms_lab *lab, struct view *view, struct vrms_error *error)
{
	view->lab = lab;
	view->has_switch = vrms_lab_network_is_there(lab);
	view->has_power_switch = vrms_lab_powerd_is_running(lab);
	view->partition =
	    vrms_file_load(PARTITION_BYTES_MAX, "%s/run/partition", vrms_lab_dir(lab));
	for (int i = 0; i < vrms_lab_node_count(lab); i++) {
		int rc = look_at_node(lab, i, &view->nodes[i], error);
		if (rc < 0) {
			return rc;
		}
	}
	look_at_members(lab, view);
	return 0;
}

static void print_table(const struct view *view)
{
	printf("lab %s in %s: network %s%s%s%s, power switch %s\n", vrms_lab_name(view->lab),
	       vrms_lab_dir(view->lab), view->has_switch ? "up" : "down",
	       view->partition != NULL ? ", split " : "",
	       view->partition != NULL ? view->partition : "", "",
	       view->has_power_switch ? "running" : "not running");
	printf("%-8s %-7s %-8s %-9s %s\n", "NODE", "POWER", "PID", "CLUSTER", "RUNNING");
	for (int i = 0; i < vrms_lab_node_count(view->lab); i++) {
		const struct node_view *node = &view->nodes[i];
		char pid[16] = "-";

		if (node->state != VRMS_LAB_NODE_OFF) {
			snprintf(pid, sizeof(pid), "%d", (int)node->init.pid);
		}
		printf("%-8s %-7s %-8s %-9s", vrms_lab_node_name(view->lab, i),
		       vrms_lab_node_state_name(node->state), pid,
		       vrms_lab_member_name(&node->member));
		for (int k = 0; k < SERVICES; k++) {
			printf("%s%s", node->is_service_running[k] ? " " : "",
			       node->is_service_running[k] ? services[k] : "");
		}
		printf("%s\n", node->member.is_dc ? " (DC)" : "");
	}
}

static json_t *describe_node(const struct view *view, int index)
{
	const struct node_view *node = &view->nodes[index];
	json_t *running = json_array();

	for (int i = 0; i < SERVICES; i++) {
		if (node->is_service_running[i]) {
			json_array_append_new(running, json_string(services[i]));
		}
	}
	return json_pack("{s:s, s:s, s:i, s:[s,s], s:s, s:b, s:b, s:b, s:o}", "name",
			 vrms_lab_node_name(view->lab, index), "power",
			 vrms_lab_node_state_name(node->state), "pid",
			 node->state != VRMS_LAB_NODE_OFF ? (int)node->init.pid : 0, "addresses",
			 vrms_format("10.77.0.%d", index + 1).text,
			 vrms_format("10.77.1.%d", index + 1).text, "cluster",
			 vrms_lab_member_name(&node->member), "online",
			 node->member.is_online && !node->member.is_pending, "dc",
			 node->member.is_dc, "remote", index >= vrms_lab_ring_count(view->lab),
			 "running", running);
}

static void print_json(const struct view *view)
{
	json_t *nodes = json_array();

	for (int i = 0; i < vrms_lab_node_count(view->lab); i++) {
		json_array_append_new(nodes, describe_node(view, i));
	}
	json_t *json VRMS_CLEANUP(json_decrefp) =
	    json_pack("{s:s, s:s, s:s, s:b, s:b, s:b, s:s?, s:o}", "name", vrms_lab_name(view->lab),
		      "dir", vrms_lab_dir(view->lab), "san", vrms_lab_san_path(view->lab),
		      "libvirt", vrms_lab_has_libvirt(view->lab), "network", view->has_switch,
		      "power_switch", view->has_power_switch, "partition", view->partition, "nodes",
		      nodes);

	json_dumpf(VRMS_ALLOCATED(json), stdout, JSON_INDENT(2));
	puts("");
}

struct status_settings {
	bool as_json;
};

static const struct vrms_param status_options[] = {
    {.name = "json", VRMS_FLAG_IN(struct status_settings, as_json), .shortdesc = "print JSON"},
};

static int run_status(const struct vrms_call *call, struct vrms_error *error)
{
	const struct status_settings *status = call->settings;
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;
	struct view view VRMS_CLEANUP(close_view) = {.partition = NULL};

	int rc = vrms_lab_open_as_root(call, &lab, error);

	rc = rc < 0 ? rc : look(lab, &view, error);
	if (rc == 0 && status->as_json) {
		print_json(&view);
	} else if (rc == 0) {
		print_table(&view);
	}
	return rc;
}

const struct vrms_command *vrms_lab_status_rows(void)
{
	static const struct vrms_command rows[] = {
	    {
		.name = "status",
		.summary = "Show each host's power, membership and running VMs",
		.example = "vrms-lab status",
		VRMS_LAB_OPTIONS(status_options, struct status_settings),
		.run = run_status,
	    },
	    {NULL},
	};

	return rows;
}
