/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "vrms node list" and "vrms node show" print the hosts of a snapshot. */
#include <errno.h>
#include <limits.h>

#include "cli/status/rows.h"
#include "cli/status/commands.h"
#include "cli/status/screen.h"
#include "cli/status/snapshot.h"
#include "cluster/gather.h"
#include "common/field.h"
#include "common/printable.h"
#include "common/units.h"

enum { LINKS_MS = 3000, NAMES_SHOWN = 12 };

/* Adds the errors and warnings that say what is not known, and those that name the host. */
static void add_problems(struct vrms_page *page, const json_t *status, const json_t *host)
{
	VRMS_EACH (problem, json_object_get(status, "problems")) {
		bool is_wanted = strstr(vrms_field_text(problem, "id"), ".silent") != NULL ||
				 vrms_field_is(problem, "id", "plan.failed");

		VRMS_EACH (name, json_object_get(problem, "names")) {
			is_wanted = is_wanted || json_equal(name, json_object_get(host, "name"));
		}
		/* The advice for an offline host is this very command. */
		if (is_wanted && !vrms_field_is(problem, "level", "note") &&
		    !vrms_field_is(problem, "id", "host.offline")) {
			vrms_screen_problem(page, problem);
		}
	}
}

int vrms_command_node_list(struct vrms_task *task)
{
	struct vrms_page page VRMS_CLEANUP(vrms_page_done) = vrms_page_open();
	json_auto_t *status = NULL;
	int rc = vrms_snapshot_take(NULL, &status, task->error);

	task->result = json_incref(json_object_get(status, "hosts"));
	if (rc == 0 && !task->options.json) {
		vrms_screen_hosts(&page, json_object_get(status, "hosts"), INT_MAX);
		add_problems(&page, status, NULL);
		vrms_page_print(&page);
	}
	return rc;
}

/* Adds the host's corosync links, except the one that corosync has to its own node. */
static void find_links(json_t *host, const json_t *hosts)
{
	json_auto_t *answer = NULL;
	struct vrms_error error;

	if (vrms_gather_one(&(struct vrms_question){"links", NULL, LINKS_MS,
						    vrms_field_text(host, "name")},
			    &answer, &error) < 0) {
		vrms_field_set_text(host, "no_links", error.text);
		return;
	}
	VRMS_EACH (link, json_object_get(answer, "links")) {
		struct vrms_format id = vrms_format("%lld", vrms_field_int(link, "node"));
		const json_t *peer = vrms_field_find(hosts, "id", id.text);

		if (peer != host) {
			vrms_field_set_text(link, "to",
					    peer != NULL ? vrms_field_text(peer, "name") : id.text);
			json_array_append(vrms_field_need(host, "links", json_array), link);
		}
	}
}

static void add_load(struct vrms_page *page, const json_t *host)
{
	if (vrms_field_has(host, "memory")) {
		vrms_page_fact(page, "memory", "%s of %s are given to VMs",
			       vrms_format_percent(host, "memory").text,
			       vrms_units_capacity(vrms_field_int(host, "memory_bytes")).text);
	}
	if (vrms_field_has(host, "cpu")) {
		vrms_page_fact(page, "cpu",
			       "its VMs use %s of %lld processors, %s over the last hour",
			       vrms_format_percent(host, "cpu").text, vrms_field_int(host, "cpus"),
			       vrms_format_percent(host, "cpu_hour").text);
	}
	if (vrms_field_has(host, "cpu_history")) {
		vrms_page_fact(page, "", "%s (5 min each)", vrms_screen_history(host).text);
	}
}

static void print_host(const json_t *status, const json_t *host)
{
	struct vrms_page page VRMS_CLEANUP(vrms_page_done) = vrms_page_open();
	const json_t *loss = json_object_get(host, "if_lost"),
		     *vms = json_object_get(host, "machines");

	vrms_page_add(&page, VRMS_STYLE_HEAD, "%s: %s, %s%s%s", vrms_field_text(host, "name"),
		      vrms_host_state_shown(host),
		      vrms_format_vm_count(vrms_field_int(host, "vms")).text,
		      vrms_field_true(host, "controller") ? ", the DC" : "",
		      vrms_field_true(host, "remote") ? ", under pacemaker_remote" : "");
	add_problems(&page, status, host);
	add_load(&page, host);
	if (vrms_field_has(host, "holder")) {
		vrms_page_fact(&page, "connection", "held by %s", vrms_field_text(host, "holder"));
	}
	if (vrms_field_has(host, "need_ms")) {
		vrms_page_fact(&page, "token", "needs %lld ms: %s", vrms_field_int(host, "need_ms"),
			       vrms_field_text(host, "need_reason"));
	}
	VRMS_EACH (link, json_object_get(host, "links")) {
		struct vrms_format state =
		    vrms_format("connected, %.2f ms", vrms_field_real(link, "latency_us") / 1000);

		vrms_page_fact(&page, vrms_format("link %lld", vrms_field_int(link, "link")).text,
			       "to %s: %s", vrms_field_text(link, "to"),
			       vrms_field_true(link, "connected") ? state.text : "down");
	}
	if (vrms_field_has(host, "no_links")) {
		vrms_page_fact(&page, "links", "not known: %s", vrms_field_text(host, "no_links"));
	}
	if (loss != NULL) {
		vrms_page_fact(&page, "if lost", "%s", vrms_field_text(loss, "text"));
	}
	if (json_array_size(vms) > 0) {
		vrms_page_gap(&page);
		vrms_screen_vms(&page, vms, 0, NULL);
	}
	vrms_page_print(&page);
}

static json_t *find_host(const json_t *hosts, const char *name, struct vrms_error *error)
{
	json_auto_t *names = json_array();

	VRMS_EACH (host, hosts) {
		if (strcasecmp(vrms_field_text(host, "name"), name) == 0) {
			return host;
		}
		json_array_append(names, json_object_get(host, "name"));
	}
	vrms_error_set(error, -ENOENT, "unknown host '%s'; there are %s", vrms_printable(name).text,
		       vrms_printable(vrms_format_list(names, NAMES_SHOWN).text).text);
	return NULL;
}

int vrms_command_node_show(struct vrms_task *task)
{
	json_auto_t *status = NULL, *vms = json_array();
	int rc = vrms_snapshot_take(NULL, &status, task->error);

	if (rc < 0) {
		return rc;
	}
	json_t *host = find_host(json_object_get(status, "hosts"), task->args[0], task->error);

	if (host == NULL) {
		return -ENOENT;
	}
	VRMS_EACH (vm, json_object_get(status, "vms")) {
		if (vrms_field_is(vm, "host", vrms_field_text(host, "name"))) {
			json_array_append(vms, vm);
		}
	}
	json_object_set_new(host, "machines", vrms_screen_sort(vms, "name", false));
	if (!vrms_field_true(host, "remote")) {
		find_links(host, json_object_get(status, "hosts"));
	}
	task->result = json_incref(host);
	if (!task->options.json) {
		print_host(status, host);
	}
	return VRMS_EXIT_OK;
}
