/* "vrms node add --remote" brings a host under pacemaker_remote into the cluster.
 *
 * The connection is created first and stays stopped, because the host's vrmsd fetches the VMs'
 * definitions from the ring before Pacemaker may probe them.  Pacemaker also fences a host to which
 * no host of the ring can connect, so the connection is started only when the port answers.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <fnmatch.h>

#include "cli/doctor/remote_settings.h"
#include "cli/domain/hosts.h"
#include "cli/hosts/add.h"
#include "cli/hosts/cib_remote.h"
#include "cli/hosts/member.h"
#include "cli/hosts/ring_conf.h"
#include "cli/maintenance/remote_host.h"
#include "cluster/value.h"
#include "common/clock.h"
#include "common/entropy.h"
#include "common/format.h"
#include "common/ini.h"
#include "common/nodelist.h"
#include "common/remote_hosts.h"
#include "common/text.h"
#include "quorum/api/settings.h"

enum {
	CONF_BYTES_MAX = 1 << 20,
	KEY_BYTES = 256,
	PORT_MS = 30000,
	CONNECT_MS = 300000,
	POLL_MS = 500
};

static bool is_online(const struct vrms_change *change)
{
	return vrms_change_is_in_ring(change, change->host);
}

/* ---- the steps */

static int assign_slot(struct vrms_change *change)
{
	const char *area = vrms_change_beat_area(change);
	int rc =
	    vrms_member_run_vrms(VRMS_ARGV("vrms", "san", "upgrade", area), change->task->error);

	if (rc < 0) {
		return rc;
	}
	return vrms_member_run_vrms(VRMS_ARGV("vrms", "san", "assign", area, change->host),
				    change->task->error);
}

static int share_key(struct vrms_change *change)
{
	const json_t *remote = vrms_field_find(change->files, "path", VRMS_REMOTE_KEY);
	const json_t *relay = vrms_field_find(change->files, "path", VRMS_REMOTE_RELAY_KEY_PATH);

	return vrms_change_ask_others(change, json_pack("{sss[OO]}", "verb", "write", "files",
							remote, relay));
}

/* pacemaker-remoted 2.1.5 ends at once on SIGTERM, which gets a connected host fenced.  So the
 * connection of a known host is stopped before its services are. */
static int clear_host(struct vrms_change *change)
{
	int rc = vrms_task_refresh(change->task);

	if (rc == 0 && vrms_change_node(change) >= 0 && !is_online(change)) {
		rc = vrms_change_commit(change, vrms_cib_remote_disconnect);
		if (rc < 0) {
			return rc;
		}
		rc = vrms_task_refresh(change->task);
	}
	if (rc < 0) {
		return rc;
	}
	if (is_online(change)) {
		return vrms_error_set(change->task->error, -EBUSY, "%s has come online meanwhile",
				      change->host);
	}
	change->has_touched_host = true;
	return vrms_member_ask(change->task, change->host,
			       json_pack("{sssb}", "verb", "leave", "keeps_jobs", true), NULL);
}

static int start(struct vrms_change *change)
{
	bool restarts = vrms_field_find(change->files, "path", VRMS_SETTINGS_PATH) != NULL;
	json_t *request = json_pack("{sssbsb}", "verb", "start-remote", "vrmsd",
				    change->daemon != NULL, "restart", restarts);

	return vrms_member_ask(change->task, change->host, request, NULL);
}

static int await_port(struct vrms_change *change)
{
	struct vrms_task *task = change->task;
	struct vrms_deadline deadline = vrms_deadline_in(NULL, PORT_MS);
	struct vrms_cib_connection connection =
	    vrms_cib_connection(task->cib, vrms_change_node(change));
	int rc = 0;

	while (rc == 0 && !vrms_remote_host_listens(connection.address, connection.port)) {
		if (vrms_deadline_has_passed(&deadline)) {
			return vrms_error_set(
			    task->error, -ETIMEDOUT,
			    "TCP port %d of %s does not answer: look at the firewall "
			    "and at the unit pacemaker_remote of %s",
			    connection.port, connection.address, change->host);
		}
		rc = vrms_task_sleep(task, POLL_MS);
	}
	return rc;
}

static int await_online(struct vrms_change *change)
{
	struct vrms_task *task = change->task;
	struct vrms_deadline deadline = vrms_deadline_in(NULL, CONNECT_MS);
	int rc;

	while ((rc = vrms_task_follow(task)) == 0 && !is_online(change)) {
		if (vrms_deadline_has_passed(&deadline)) {
			return vrms_error_set(
			    task->error, -ETIMEDOUT,
			    "Pacemaker has not connected to %s: see \"crm_mon -1\"", change->host);
		}
		rc = vrms_task_await_change(task, POLL_MS);
		if (rc < 0) {
			break;
		}
	}
	return rc;
}

/* An old failure would keep the connection stopped for its reconnect_interval. */
static int connect_host(struct vrms_change *change)
{
	struct vrms_task *task = change->task;
	int rc = vrms_task_refresh(task);

	if (rc < 0 || is_online(change)) {
		return rc;
	}
	if (vrms_change_node(change) < 0) {
		return vrms_error_set(task->error, -ENOENT,
				      "somebody has deleted the connection %s", change->host);
	}
	rc = await_port(change);
	if (rc == 0) {
		rc = vrms_remote_host_reconnect(task->cib, vrms_change_node(change), task->error);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_change_commit(change, vrms_cib_remote_connect);
	return rc < 0 ? rc : await_online(change);
}

/* ---- the plan */

/* By default Pacemaker connects to the address from which the host reaches the ring's first link.
 */
static int choose_address(struct vrms_change *change, const json_t *look)
{
	const struct vrms_texts *given = &change->settings->addresses;
	const char *found =
	    json_string_value(json_array_get(json_object_get(look, "addresses"), 0));
	struct vrms_error *error = change->task->error;

	change->address = given->count > 0 ? given->rows[0] : found ?: change->host;
	if (given->count > 1 || fnmatch("+([a-zA-Z0-9._:-])", change->address, FNM_EXTMATCH) != 0) {
		return vrms_error_set(error, -EINVAL,
				      "--address takes one name or IP address for a remote host");
	}
	if (vrms_field_has(look, "lacks") && vrms_nodelist_is_address(change->address)) {
		return vrms_error_set(error, -EINVAL, "%s does not have the address %s",
				      change->host, change->address);
	}
	if (given->count > 0 && vrms_change_node(change) >= 0 &&
	    !vrms_value_is(vrms_cib_connection(change->task->cib, vrms_change_node(change)).address,
			   change->address)) {
		return vrms_error_set(
		    error, -EEXIST,
		    "the connection %s has another address: run \"vrms node remove %s\" first",
		    change->host, change->host);
	}
	return 0;
}

static int look_at_host(struct vrms_change *change, json_t **ret_look)
{
	const struct vrms_texts *given = &change->settings->addresses;
	const json_t *entry = vrms_ring_conf_find(change->conf, vrms_hosts_here(change->task));
	struct vrms_error *error = change->task->error;
	int rc = vrms_change_look(change, change->host,
				  json_pack("{sss[s?]s[s*]}", "verb", "look", "peers",
					    vrms_ring_conf_address(entry, 0), "own",
					    given->count > 0 ? given->rows[0] : NULL),
				  ret_look);

	if (rc < 0) {
		return rc;
	}
	if (!vrms_field_has(*ret_look, "has_remoted")) {
		return vrms_error_set(error, -EIO, "%s: " VRMS_GATHER_TOO_OLD, change->host);
	}
	if (!vrms_field_true(*ret_look, "has_remoted")) {
		return vrms_error_set(
		    error, -ENOENT,
		    "%s has no pacemaker-remoted: install the package pacemaker-remote there",
		    change->host);
	}
	return choose_address(change, *ret_look);
}

/* The key is text, because some versions of Pacemaker end it at a NUL. */
static json_t *make_key(const char *path, mode_t mode)
{
	char key[KEY_BYTES];

	for (size_t i = 0; i < sizeof(key); i++) {
		key[i] = "0123456789abcdef"[vrms_entropy() % 16];
	}
	return vrms_member_file(path, key, sizeof(key), mode);
}

/* Any relay key of the ring may be in use, so this host takes it over if it has none. */
static int take_relay_key(struct vrms_change *change, const char *host, const json_t *look)
{
	const json_t *own = vrms_field_find(change->files, "path", VRMS_REMOTE_RELAY_KEY_PATH);
	json_t *other = json_object_get(look, "relay_key");

	if (other != NULL && own == NULL) {
		json_array_append_new(change->files,
				      json_pack("{sssOsi}", "path", VRMS_REMOTE_RELAY_KEY_PATH,
						"hex", other, "mode", 0600));
	} else if (other != NULL && !json_equal(other, json_object_get(own, "hex"))) {
		return vrms_error_set(change->task->error, -EEXIST,
				      VRMS_REMOTE_RELAY_KEY_PATH
				      " of %s differs from that of another host: delete the one "
				      "that the remote hosts do not have",
				      host);
	}
	return 0;
}

/* Debian's package makes a different key on each host, so all get this host's.  Once connections
 * exist, a key that is in use must not be replaced. */
static int compare_keys(struct vrms_change *change, const char *host, const json_t *own)
{
	struct vrms_task *task = change->task;
	bool is_used =
	    vrms_cib_node_count(task->cib) > vrms_cib_count_nodes(task->cib, VRMS_CIB_NODE_MEMBER);
	json_t *look;
	int rc = vrms_change_look(change, host, VRMS_REQUEST("look"), &look);

	if (rc < 0) {
		return rc;
	}
	if (!vrms_field_has(look, "has_remoted")) {
		return vrms_error_set(task->error, -EIO, "%s: " VRMS_GATHER_TOO_OLD, host);
	}
	if (is_used && vrms_field_has(look, "remote_key") &&
	    !json_equal(json_object_get(look, "remote_key"), json_object_get(own, "remote_key"))) {
		return vrms_error_set(task->error, -EEXIST,
				      VRMS_REMOTE_KEY
				      " differs between this host and %s: copy the one that "
				      "the remote hosts have",
				      host);
	}
	return take_relay_key(change, host, look);
}

static int plan_key(struct vrms_change *change)
{
	json_t *own;
	int rc = vrms_add_collect_remote_keys(change);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_member_ask(change->task, vrms_hosts_here(change->task), VRMS_REQUEST("look"),
			     &own);
	if (rc < 0) {
		return rc;
	}
	VRMS_EACH (other, change->others) {
		rc = compare_keys(change, json_string_value(other), own);
		if (rc < 0) {
			return rc;
		}
	}
	if (!vrms_field_has(own, "remote_key")) {
		json_t *file = make_key(VRMS_REMOTE_KEY, 0640);

		vrms_field_set_text(file, "group", VRMS_REMOTE_KEY_GROUP);
		json_array_append_new(change->files, file);
	}
	if (vrms_field_find(change->files, "path", VRMS_REMOTE_RELAY_KEY_PATH) == NULL) {
		json_array_append_new(change->files, make_key(VRMS_REMOTE_RELAY_KEY_PATH, 0600));
	}
	vrms_change_plan(change, share_key, vrms_change_name_offline(change),
			 "Write the same " VRMS_REMOTE_KEY " and " VRMS_REMOTE_RELAY_KEY_PATH
			 " on %s.",
			 vrms_format_list(change->others, 32).text);
	return 0;
}

static int collect_settings(struct vrms_change *change)
{
	struct vrms_task *task = change->task;
	const char *path = vrms_add_settings_path(change);
	char *ring VRMS_CLEANUP(vrms_freep) = NULL;
	char quoted[512];
	int rc =
	    path == NULL ? -ENOENT : vrms_text_read(path, CONF_BYTES_MAX, &ring, NULL, task->error);

	if (rc < 0 && rc != -ENOENT) {
		return rc;
	}
	const char *text =
	    vrms_task_text(task, "%s\nremote_name = %s\ncluster_name = %s\n", ring ?: "",
			   change->host,
			   vrms_ini_quote(vrms_field_text(change->conf, "totem.cluster_name"),
					  quoted, sizeof(quoted)));

	json_array_append_new(change->files,
			      vrms_member_file(VRMS_SETTINGS_PATH, text, strlen(text), 0644));
	return vrms_add_collect_shared_files(change);
}

/* A host that is online keeps its services, and its settings if they are those of a remote host. */
static int plan_host(struct vrms_change *change, const json_t *look)
{
	struct vrms_task *task = change->task;
	int rc = 0;

	if (!is_online(change)) {
		rc = vrms_change_check_bare(change, change->host, look);
		if (rc == 0 && vrms_change_node(change) >= 0) {
			rc = vrms_cib_hosts_check_down(task->cib, vrms_change_node(change),
						       task->error);
		}
		if (rc < 0) {
			return rc;
		}
		rc = vrms_change_check_domains(change, look);
		vrms_change_plan(change, clear_host, NULL,
				 "Stop and disable any cluster services on %s.", change->host);
	}
	if (rc == 0 && (!is_online(change) || !vrms_field_has(look, "remote_name"))) {
		rc = collect_settings(change);
	}
	vrms_add_plan_copy(change);
	return rc;
}

int vrms_node_add_remote_plan(struct vrms_change *change)
{
	json_t *look = NULL;
	int rc = look_at_host(change, &look);

	if (rc < 0) {
		return rc;
	}
	change->files = vrms_task_own(change->task, json_array());
	if (change->daemon != NULL && vrms_change_beat_area(change) != NULL) {
		vrms_change_plan(
		    change, assign_slot, NULL, "Give %s a slot in the heartbeat area%s.",
		    change->host,
		    vrms_field_int(json_object_get(change->daemon, "beats"), "version") > 1
			? ""
			: ", and first upgrade that to version 2, which release 0.2 cannot read");
	}
	rc = plan_key(change);
	if (rc < 0) {
		return rc;
	}
	rc = plan_host(change, look);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_add_plan_cib(change);
	if (rc < 0) {
		return rc;
	}
	vrms_change_plan(change, start, NULL, "Start %spacemaker_remote on %s.",
			 change->daemon != NULL ? "vrmsd and " : "", change->host);
	vrms_change_plan(change, connect_host, NULL, "Let Pacemaker connect to %s.", change->host);
	change->has_exclusive_lists = true;
	vrms_add_plan_last_steps(change);
	return 0;
}
