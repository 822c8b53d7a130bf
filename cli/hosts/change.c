/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/hosts/change.h"

#include <unistd.h>

#include "cli/doctor/check.h"
#include "cli/domain/hosts.h"
#include "cli/hosts/arguments.h"
#include "cli/hosts/member.h"
#include "cli/hosts/ring_conf.h"
#include "cli/setup/ids.h"
#include "cli/setup/setup.h"
#include "cluster/devices.h"
#include "cluster/value.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/remote_hosts.h"
#include "pacemaker/controller.h"
#include "placement/io/cib_write.h"
#include "quorum/api/ipc.h"
#include "quorum/api/settings.h"
#include "quorum/corosync/corosync_file.h"

enum { CONF_BYTES_MAX = 1 << 20, JOIN_MS = 300000, POLL_MS = 500, REST_S = 60 };

/* ---- looking at the cluster */

int vrms_change_node(const struct vrms_change *change)
{
	return vrms_cib_find_node(change->task->cib, change->host);
}

bool vrms_change_is_in_ring(const struct vrms_change *change, const char *host)
{
	const struct vrms_cib *cib = change->task->cib;

	return vrms_cib_hosts_is_in_ring(cib, vrms_cib_find_node(cib, host));
}

int vrms_change_read_conf(struct vrms_change *change)
{
	struct vrms_task *task = change->task;
	char *text = NULL;
	json_t *conf = NULL;
	int rc = vrms_file_read(VRMS_COROSYNC_FILE, CONF_BYTES_MAX, &text, NULL, task->error);

	if (rc < 0) {
		return rc;
	}
	change->conf_text = vrms_task_adopt(task, text);
	rc = vrms_ring_conf_parse(text, &conf, task->error);
	change->conf = vrms_task_own(task, conf);
	if (rc == 0 && vrms_ring_conf_find(conf, vrms_hosts_here(task)) == NULL) {
		return vrms_error_set(task->error, -ENOENT,
				      VRMS_COROSYNC_FILE " has no node with \"name: %s\"",
				      vrms_hosts_here(task));
	}
	return rc;
}

/* This host comes last, so its corosync.conf changes only when all others have theirs. */
static void find_others(struct vrms_change *change)
{
	struct vrms_task *task = change->task;

	change->others = vrms_task_own(task, json_pack("[s]", vrms_hosts_here(task)));
	change->offline = vrms_task_own(task, json_array());
	VRMS_EACH (entry, json_object_get(change->conf, "nodes")) {
		const char *name = vrms_field_text(entry, "name");

		if (vrms_value_is(change->host, name)) {
			continue;
		}
		if (!vrms_change_is_in_ring(change, name)) {
			vrms_field_append(change->offline, name);
			continue;
		}
		change->votes += vrms_ring_conf_votes(entry);
		if (!vrms_value_is(name, vrms_hosts_here(task))) {
			json_array_insert_new(change->others, json_array_size(change->others) - 1,
					      json_string(name));
		}
	}
}

int vrms_change_name_host(struct vrms_change *change, const char *host)
{
	bool wants_remote = change->settings != NULL && change->settings->remote;
	struct vrms_task *task = change->task;
	const json_t *entry = vrms_ring_conf_find(change->conf, host);
	int found = vrms_cib_find_node(task->cib, host);
	const struct vrms_cib_node *node = found >= 0 ? vrms_cib_node(task->cib, found) : NULL;

	int rc = vrms_arguments_check_host(task, host);

	if (rc < 0) {
		return rc;
	}
	if (node != NULL && node->kind == VRMS_CIB_NODE_GUEST) {
		return vrms_error_set(task->error, -EINVAL, "%s is a guest node, and no host",
				      host);
	}
	change->is_remote = node != NULL ? node->kind == VRMS_CIB_NODE_REMOTE : wants_remote;
	if (wants_remote && (entry != NULL || !change->is_remote)) {
		return vrms_error_set(task->error, -EEXIST,
				      "%s is a host of the ring: run \"vrms node remove %s\" first",
				      host, host);
	}
	change->host = vrms_task_text(task, "%s", node != NULL ? node->name : host);
	change->id = json_string_value(json_object_get(entry, "nodeid"))
			 ?: node != NULL    ? vrms_task_text(task, "%s", node->id)
			: change->is_remote ? change->host
					    : NULL;
	return 0;
}

int vrms_change_open(struct vrms_change *change, const char *host)
{
	struct vrms_task *task = change->task;

	if (geteuid() != 0) {
		return vrms_error_set(task->error, -EPERM, "only root can change the cluster");
	}
	if (vrms_remote_is_this_host()) {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "this is a remote host: run the command on a host of the ring");
	}
	/* The VMs may come from the saved CIB, which does not show that the cluster runs. */
	int rc = vrms_managed_vms_open(task);

	if (rc == 0) {
		rc = vrms_task_refresh(task);
	}
	if (rc < 0) {
		return vrms_error_wrap(task->error, rc,
				       "run this on a host of the running cluster");
	}
	if (!vrms_cib_has_quorum(task->cib, false)) {
		return vrms_error_set(task->error, -ENOTCONN,
				      "this host has no quorum, so nothing is changed");
	}
	rc = vrms_change_read_conf(change);
	if (rc == 0 && host != NULL) {
		rc = vrms_change_name_host(change, host);
	}
	if (rc < 0) {
		return rc;
	}
	find_others(change);
	if (vrms_ipc_ask(json_pack("{ss}", "command", "status"), &change->daemon, NULL) == 0) {
		vrms_task_own(task, change->daemon);
	}
	return 0;
}

int vrms_change_check_domains(struct vrms_change *change, const json_t *look)
{
	VRMS_EACH (domain, json_object_get(look, "domains")) {
		const char *name = json_string_value(domain);

		for (struct vrms_managed_vm *vm = change->task->vms; vm != NULL; vm = vm->next) {
			if (vrms_value_is(name, vm->name) || vrms_value_is(name, vm->id)) {
				return vrms_error_set(change->task->error, -EBUSY,
						      "the VM %s runs on %s outside Pacemaker's "
						      "control: stop it there first",
						      name, change->host);
			}
		}
	}
	return 0;
}

const json_t *vrms_change_parse_conf(const struct vrms_change *change, const char *text)
{
	json_t *conf = NULL;

	(void)!vrms_ring_conf_parse(text, &conf, NULL);
	return vrms_task_own(change->task, conf);
}

const json_t *vrms_change_conf_in(struct vrms_change *change, const json_t *look)
{
	size_t size;
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_member_content(json_object_get(look, "conf"), &size);

	return vrms_change_parse_conf(change, text);
}

int vrms_change_check_entry(struct vrms_change *change, const json_t *conf, const char *host,
			    bool needs_name, json_t **ret_look)
{
	struct vrms_task *task = change->task;
	const json_t *entry = vrms_ring_conf_find(conf, host);
	json_t *own = json_array();

	for (int link = 0; link < VRMS_RING_LINKS_MAX; link++) {
		vrms_field_append(own, vrms_ring_conf_address(entry, link));
	}
	int rc =
	    vrms_member_ask(task, host, json_pack("{ssso}", "verb", "look", "own", own), ret_look);

	if (rc < 0) {
		return rc;
	}
	if (!vrms_field_has(*ret_look, "hostname")) {
		return vrms_error_set(task->error, -EIO, "%s: " VRMS_GATHER_TOO_OLD, host);
	}
	const char *name = vrms_field_text(*ret_look, "hostname");
	const json_t *taken = vrms_ring_conf_find_local(json_object_get(conf, "nodes"), name);

	if (taken != entry && (taken != NULL || needs_name)) {
		return vrms_error_set(task->error, -EINVAL,
				      "ssh to %s reaches a machine with the host name %s%s%s", host,
				      name, taken != NULL ? ", which Corosync would take for " : "",
				      vrms_field_text(taken, "name"));
	}
	if (vrms_field_has(*ret_look, "lacks")) {
		return vrms_error_set(task->error, -EADDRNOTAVAIL,
				      "%s does not have the address %s: look at its interfaces and "
				      "its /etc/hosts",
				      host, vrms_field_text(*ret_look, "lacks"));
	}
	return 0;
}

int vrms_change_check_bare(struct vrms_change *change, const char *host, const json_t *look)
{
	const json_t *conf = vrms_change_conf_in(change, look);
	const json_t *nodes = json_object_get(conf, "nodes");
	bool is_alone =
	    conf != NULL && (json_array_size(nodes) == 0 ||
			     (json_array_size(nodes) == 1 &&
			      vrms_ring_conf_has_address(json_array_get(nodes, 0), "127.0.0.1")));

	/* On a future remote host, the package or an earlier run has started the daemon. */
	if (!change->is_remote && vrms_field_true(look, "is_remote")) {
		return vrms_error_set(change->task->error, -EEXIST,
				      "%s runs pacemaker_remote, and so belongs to a cluster: if "
				      "that is over, stop and disable that service",
				      host);
	}
	if (vrms_field_true(look, "is_connected")) {
		return vrms_error_set(change->task->error, -EEXIST,
				      "%s is a remote host to which a Pacemaker is connected: "
				      "remove it from that cluster first",
				      host);
	}
	if (!is_alone || vrms_field_true(look, "has_resources")) {
		return vrms_error_set(
		    change->task->error, -EEXIST,
		    "%s belongs to another cluster: if that is over, stop Pacemaker "
		    "and Corosync there, and delete its %s and %s",
		    host, VRMS_COROSYNC_FILE, VRMS_SAVED_CIB);
	}
	return 0;
}

bool vrms_change_is_ours(struct vrms_change *change, const json_t *look)
{
	const json_t *conf = vrms_change_conf_in(change, look);
	const char *here = vrms_hosts_here(change->task);

	return vrms_field_is(conf, "totem.cluster_name",
			     vrms_field_text(change->conf, "totem.cluster_name")) &&
	       vrms_field_is(vrms_ring_conf_find(conf, here), "ring0_addr",
			     vrms_field_text(vrms_ring_conf_find(change->conf, here),
					     "ring0_addr"));
}

/* The settings of vrmsd say which remote host a machine is.  One without them has at least to be
 * connected if this host is online. */
static int check_remote(struct vrms_change *change, const json_t *look)
{
	struct vrms_task *task = change->task;
	bool is_online = vrms_change_is_in_ring(change, change->host);

	if (vrms_field_has(look, "remote_name") &&
	    !(vrms_value_is(vrms_field_text(look, "remote_name"), change->host) &&
	      vrms_field_is(look, "cluster_name",
			    vrms_field_text(change->conf, "totem.cluster_name")))) {
		return vrms_error_set(task->error, -EEXIST,
				      "ssh to %s reaches the remote host %s of the cluster %s: if "
				      "that is over, delete its " VRMS_SETTINGS_PATH,
				      change->host, vrms_field_text(look, "remote_name"),
				      vrms_field_text(look, "cluster_name"));
	}
	if (is_online && !vrms_field_has(look, "remote_name") &&
	    !vrms_field_true(look, "is_connected")) {
		return vrms_error_set(
		    task->error, -EEXIST,
		    "%s is online, but ssh to that name reaches a machine to which "
		    "no Pacemaker is connected",
		    change->host);
	}
	return 0;
}

const char *vrms_change_beat_area(struct vrms_change *change)
{
	const char *area = vrms_setup_beats_in(change->task->cib);
	struct vrms_settings settings VRMS_CLEANUP(vrms_settings_done) = {0};

	if (area == NULL && vrms_settings_load(VRMS_SETTINGS_PATH, &settings, NULL) == 0) {
		area = settings.beat_device;
	}
	return area == NULL ? NULL : vrms_task_text(change->task, "%s", area);
}

int vrms_change_look(struct vrms_change *change, const char *host, json_t *request,
		     json_t **ret_look)
{
	struct vrms_task *task = change->task;
	int rc = vrms_member_ask(task, host, request, ret_look);

	if (rc < 0) {
		return rc;
	}
	if (change->is_remote && vrms_value_is(change->host, host)) {
		return check_remote(change, *ret_look);
	}
	const char *name = vrms_field_text(*ret_look, "name");
	bool is_ours = vrms_change_is_ours(change, *ret_look);

	if (!is_ours && vrms_change_is_in_ring(change, host)) {
		return vrms_error_set(task->error, -EEXIST,
				      "%s is in the ring, but ssh to that name reaches a machine "
				      "without this cluster's corosync.conf",
				      host);
	}
	if (!vrms_value_is(name, host) && is_ours &&
	    vrms_ring_conf_find(change->conf, name) != NULL) {
		return vrms_error_set(task->error, -EEXIST,
				      "ssh to %s reaches the host %s of this cluster", host, name);
	}
	return 0;
}

/* A host that was offline during a removal still lists the removed host, and must not hand its
 * file to the others. */
static int check_conf_is_current(struct vrms_change *change, const char *other, const json_t *look)
{
	const json_t *conf = vrms_change_conf_in(change, look);

	VRMS_EACH (entry, json_object_get(change->conf, "nodes")) {
		const char *name = vrms_field_text(entry, "name");

		if (!vrms_value_is(change->host, name) && vrms_ring_conf_find(conf, name) == NULL) {
			return vrms_error_set(
			    change->task->error, -ESTALE,
			    "this host's corosync.conf lists %s, and that of %s does "
			    "not: run \"vrms node add %s\" on %s first",
			    name, other, vrms_hosts_here(change->task), other);
		}
	}
	return 0;
}

int vrms_change_reach_others(struct vrms_change *change)
{
	VRMS_EACH (other, change->others) {
		json_t *look;
		int rc =
		    vrms_change_look(change, json_string_value(other), VRMS_REQUEST("look"), &look);

		if (rc < 0) {
			return rc;
		}
		rc = check_conf_is_current(change, json_string_value(other), look);
		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

/* ---- steps */

/* The file may have the ring's key in it. */
json_t *vrms_change_conf_file(const struct vrms_change *change)
{
	return vrms_member_file(VRMS_COROSYNC_FILE, change->conf_text, strlen(change->conf_text),
				vrms_field_has(change->conf, "totem.key") ? 0600 : 0644);
}

int vrms_change_ask_others(struct vrms_change *change, json_t *request)
{
	vrms_task_own(change->task, request);
	VRMS_EACH (other, change->others) {
		int rc = vrms_member_ask(change->task, json_string_value(other),
					 json_incref(request), NULL);

		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

/* This host's own Pacemaker may be starting too, and then does not answer at first. */
int vrms_change_await_join(struct vrms_change *change, const char *host)
{
	struct vrms_task *task = change->task;
	struct vrms_deadline deadline = vrms_deadline_in(NULL, JOIN_MS);
	int rc = 0;

	while (rc == 0) {
		int node = vrms_task_follow(task) < 0 ? VRMS_CIB_NONE
						      : vrms_cib_find_node(task->cib, host);

		if (node >= 0 &&
		    vrms_xml_has(vrms_cib_node(task->cib, node)->state, "join", "member")) {
			break;
		}
		if (vrms_deadline_has_passed(&deadline)) {
			return vrms_error_set(task->error, -ETIMEDOUT,
					      "%s has not joined: look at its firewall and at "
					      "\"corosync-cfgtool -s\"",
					      host);
		}
		rc = vrms_task_await_change(task, POLL_MS);
	}
	return rc;
}

json_t *vrms_change_name_offline(struct vrms_change *change)
{
	json_t *lines = vrms_task_own(change->task, json_array());

	VRMS_EACH (host, change->offline) {
		VRMS_PROBLEM(lines, "%s is offline: run \"vrms node add %s\" when it is back",
			     json_string_value(host), json_string_value(host));
	}
	return lines;
}

void vrms_change_name_quorum(struct vrms_change *change, json_t *details)
{
	static const char *const keys[] = {"quorum.expected_votes", "quorum.wait_for_all"};
	const json_t *conf = vrms_change_parse_conf(change, change->conf_text);

	for (size_t i = 0; vrms_ring_conf_has_device(conf) && i < VRMS_COUNT_OF(keys); i++) {
		const char *value = vrms_field_text(conf, keys[i]);

		if (strcmp(value, vrms_field_text(change->conf, keys[i])) != 0) {
			VRMS_PROBLEM(details, "%s: %s", keys[i],
				     value[0] != '\0' ? value : "removed");
		}
	}
}

int vrms_change_write_ring(struct vrms_change *change)
{
	int rc = vrms_change_ask_others(change, json_pack("{sss[o]}", "verb", "write", "files",
							  vrms_change_conf_file(change)));

	return rc < 0 ? rc : vrms_task_call(change->task, VRMS_ARGV("corosync-cfgtool", "-R"));
}

static const char *host_to_set_up(struct vrms_change *change)
{
	return change->settings != NULL ? change->host : vrms_hosts_here(change->task);
}

/* The steps before make Pacemaker restart the fence devices.  Setup asks the scheduler once for its
 * plan and once before it writes, and fails if the devices have started in between.  In a cluster
 * that does not come to rest, that second question still keeps the VMs safe. */
static int run_setup(struct vrms_change *change)
{
	const char *host = host_to_set_up(change);
	json_t *answer;
	int rc = vrms_controller_wait_idle(REST_S, 2 * REST_S, change->task->error);

	if (rc < 0 && rc != -EIO) {
		return rc;
	}
	vrms_error_clear(change->task->error);
	rc = vrms_member_ask(change->task, host, VRMS_REQUEST("setup"), &answer);
	if (rc == 0) {
		change->undo = NULL; /* The host is a complete member now. */
	}
	if (rc == 0 && vrms_field_true(answer, "is_incomplete")) {
		vrms_task_print(
		    change->task, "notes",
		    "Setup has left something to you: run \"vrms setup\" on %s to see it.", host);
	}
	return rc;
}

static int set_up(struct vrms_change *change)
{
	return vrms_change_run_held(change, run_setup);
}

void vrms_change_plan_setup(struct vrms_change *change)
{
	const struct vrms_cib *cib = change->task->cib;

	if (vrms_cib_property(cib, VRMS_SETUP_HOSTS) != NULL ||
	    vrms_check_find_type(cib, VRMS_DEVICES_VERDICT) >= 0) {
		vrms_change_plan(change, set_up, NULL,
				 "Run \"vrms setup\" on %s, which also adjusts the second opinion.",
				 host_to_set_up(change));
	}
}

static int write_lists(struct vrms_change *change)
{
	return vrms_member_run_vrms(VRMS_ARGV("vrms", "plan", "--apply",
					      change->has_exclusive_lists ? "--exclusive" : NULL),
				    change->task->error);
}

void vrms_change_plan_lists(struct vrms_change *change)
{
	VRMS_XML_FOR_EACH (at, vrms_cib_section(change->task->cib, "constraints"), "rsc_location") {
		if (vrms_cib_edit_begins(at, VRMS_CIB_PREFIX)) {
			change->has_exclusive_lists |=
			    vrms_xml_has(at, "resource-discovery", "exclusive");
			vrms_change_plan(change, write_lists, NULL,
					 "Write new fail-over lists with \"vrms plan --apply%s\".",
					 change->has_exclusive_lists ? " --exclusive" : "");
			return;
		}
	}
}
