/* "vrms node add" brings a new host into the cluster, or a new machine in the place of a host.
 *
 * The cluster can fence the host before the host joins, and the host stays in standby until it is
 * set up.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "cli/hosts/add.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "cli/doctor/remote_settings.h"
#include "cli/domain/hosts.h"
#include "cli/hosts/member.h"
#include "cli/hosts/migration.h"
#include "cli/hosts/qdevice.h"
#include "cli/hosts/ring_conf.h"
#include "cli/hosts/sbd.h"
#include "cli/setup/setup.h"
#include "cluster/devices.h"
#include "cluster/value.h"
#include "common/file.h"
#include "common/format.h"
#include "common/ini.h"
#include "common/remote_hosts.h"
#include "common/text.h"
#include "lvm/group.h"
#include "quorum/api/ipc.h"
#include "quorum/api/settings.h"

enum { CONF_BYTES_MAX = 1 << 20 };

/* ---- the steps */

static int reset(struct vrms_change *change)
{
	change->has_touched_host = true;
	return vrms_member_ask(change->task, change->host, VRMS_REQUEST("reset"), NULL);
}

static int copy_files(struct vrms_change *change)
{
	return vrms_member_ask(change->task, change->host,
			       json_pack("{sssO}", "verb", "write", "files", change->files), NULL);
}

static int start_device(struct vrms_change *change)
{
	json_auto_t *hosts = json_pack("[s]", change->host);

	return vrms_qdevice_start(change, hosts);
}

static int start(struct vrms_change *change)
{
	json_t *request = json_pack("{sssb}", "verb", "start", "vrmsd", change->daemon != NULL);
	int rc = vrms_member_ask(change->task, change->host, request, NULL);

	return rc < 0 ? rc : vrms_change_await_join(change, change->host);
}

/* The host is a complete member by now, and may get VMs, so a later failure undoes nothing. */
static int admit(struct vrms_change *change)
{
	struct vrms_task *task = change->task;
	int rc = vrms_task_refresh(task);

	change->undo = NULL;
	if (rc < 0) {
		return rc;
	}
	int node = vrms_change_node(change);

	if (node < 0 || !vrms_cib_node(task->cib, node)->is_standby ||
	    vrms_migration_check_host(change) == 0) {
		rc = vrms_change_commit(change, vrms_cib_hosts_admit);
		if (rc != -EBUSY) {
			return rc;
		}
	}
	return vrms_error_wrap(task->error, VRMS_TASK_NOT_SO, "%s has joined, but stays in standby",
			       change->host);
}

/* ---- the entry in corosync.conf */

static const json_t *own_entry(struct vrms_change *change)
{
	return vrms_ring_conf_find(change->conf, vrms_hosts_here(change->task));
}

static const char *next_id(struct vrms_change *change)
{
	int64_t last = 0;

	VRMS_EACH (entry, json_object_get(change->conf, "nodes")) {
		last = MAX(last, vrms_value_setting(entry, "nodeid", 0));
	}
	VRMS_EACH_NODE (node, change->task->cib) {
		last = MAX(last, vrms_value_number(node->id, 0));
	}
	return vrms_task_text(change->task, "%" PRId64, last + 1);
}

static int add_address(struct vrms_change *change, json_t *entry, int link, const char *address)
{
	struct vrms_error *error = change->task->error;
	bool is_taken = address != NULL && vrms_ring_conf_has_address(entry, address);

	if (address == NULL || fnmatch("+([a-zA-Z0-9._:-])", address, FNM_EXTMATCH) != 0) {
		return vrms_error_set(error, -EINVAL,
				      "%s has no valid address on link %d: give --address once for "
				      "each link",
				      change->host, link);
	}
	VRMS_EACH (other, json_object_get(change->conf, "nodes")) {
		is_taken = is_taken || vrms_ring_conf_has_address(other, address);
	}
	vrms_field_set_text(entry, vrms_format("ring%d_addr", link).text, address);
	if (is_taken) {
		return vrms_error_set(error, -EEXIST,
				      "the ring has the address %s already: give --address once "
				      "for each link",
				      address);
	}
	return 0;
}

/* By default the host uses on each link the address from which it reaches this host's address.  If
 * this host has its name as an address, so does the new one. */
static int make_entry(struct vrms_change *change, const json_t *look, json_t *entry)
{
	const struct vrms_texts *given = &change->settings->addresses;
	size_t count = 0;

	for (int link = 0; link < VRMS_RING_LINKS_MAX; link++) {
		const char *own = vrms_ring_conf_address(own_entry(change), link);
		const char *address = json_string_value(
		    json_array_get(json_object_get(look, "addresses"), (size_t)link));

		if (own == NULL) {
			continue;
		}
		if (given->count > 0) {
			address = count < given->count ? given->rows[count] : NULL;
		} else if (vrms_value_is(own, vrms_hosts_here(change->task))) {
			address = change->host;
		}
		count++;
		int rc = add_address(change, entry, link, address);

		if (rc < 0) {
			return rc;
		}
	}
	if (given->count > count) {
		return vrms_error_set(change->task->error, -EINVAL,
				      "--address is given more often than the ring has links");
	}
	return 0;
}

/* Corosync cannot change the address of a link by a reload (corosync.conf(5), "nodelist"). */
static int check_addresses_stay(struct vrms_change *change, const json_t *entry)
{
	for (size_t i = 0; i < change->settings->addresses.count; i++) {
		if (!vrms_ring_conf_has_address(entry, change->settings->addresses.rows[i])) {
			return vrms_error_set(change->task->error, -EEXIST,
					      "%s has other addresses in corosync.conf: run \"vrms "
					      "node remove %s\" first",
					      change->host, change->host);
		}
	}
	return 0;
}

/* The reload raises the quorum before the new host brings its vote. */
static int check_quorum_stays(struct vrms_change *change)
{
	const json_t *conf = vrms_change_parse_conf(change, change->conf_text);
	const char *voteless = vrms_ring_conf_has_device(conf)
				   ? vrms_qdevice_find_voteless(change, change->others)
				   : NULL;

	if (voteless != NULL) {
		return vrms_error_set(change->task->error, -EBUSY,
				      "the quorum device gives %s no vote, so that host could lose "
				      "its quorum: start corosync-qdevice there first",
				      voteless);
	}
	if (!vrms_ring_conf_has_quorum(conf, change->votes)) {
		return vrms_error_set(change->task->error, -EBUSY,
				      "the cluster would have no quorum until %s has joined",
				      change->host);
	}
	return 0;
}

/* An open question can take long, and meanwhile a host may have lost the device's vote. */
static int grow_ring(struct vrms_change *change)
{
	int rc = vrms_ring_conf_find(change->conf, change->host) == NULL
		     ? check_quorum_stays(change)
		     : 0;

	change->has_touched_ring = rc == 0;
	return rc < 0 ? rc : vrms_change_write_ring(change);
}

static int extend_conf(struct vrms_change *change, const json_t *look, json_t *details)
{
	struct vrms_task *task = change->task;
	json_auto_t *entry = json_pack("{ssss}", "name", change->host, "nodeid", change->id);

	if (json_array_size(change->offline) > 0) {
		return vrms_error_set(
		    task->error, -EBUSY,
		    "all hosts need the new corosync.conf: start or remove %s first",
		    vrms_format_list(change->offline, 32).text);
	}
	int rc = make_entry(change, look, entry);

	if (rc < 0) {
		return rc;
	}
	VRMS_EACH_MEMBER (key, value, entry) {
		VRMS_PROBLEM(details, "%s: %s", key, json_string_value(value));
	}
	change->conf_text = vrms_task_adopt(task, vrms_ring_conf_add(change->conf, entry));
	vrms_change_name_quorum(change, details);
	rc = vrms_ring_conf_check(change->conf_text, task->error);
	return rc < 0 ? rc : check_quorum_stays(change);
}

/* ---- the new host */

/* Returns the units that the cluster relies on, and that the administrator has to set up. */
static json_t *companion_units(const struct vrms_change *change)
{
	bool has_sbd = vrms_devices_has_sbd(change->task->cib);

	return json_pack("[s*]",
			 has_sbd && vrms_sbd_disk(change->task->cib) == NULL ? "sbd" : NULL);
}

static int look_at_host(struct vrms_change *change, json_t **ret_look)
{
	json_t *peers = json_array();

	for (int link = 0; link < VRMS_RING_LINKS_MAX; link++) {
		json_array_append_new(peers,
				      json_string(vrms_ring_conf_address(own_entry(change), link))
					  ?: json_null());
	}
	return vrms_change_look(change, change->host,
				json_pack("{sssoso}", "verb", "look", "peers", peers, "units",
					  companion_units(change)),
				ret_look);
}

static int check_is_free(struct vrms_change *change, const json_t *look)
{
	int node = vrms_change_node(change);
	int rc = vrms_change_is_ours(change, look)
		     ? 0
		     : vrms_change_check_bare(change, change->host, look);

	/* fence_sbd would report the fence of a host that does not read its slot. */
	if (rc == 0 && vrms_field_has(look, "disabled")) {
		return vrms_error_set(change->task->error, -ENODEV,
				      "the cluster uses %s: configure it on %s as on the other "
				      "hosts, and enable its unit",
				      vrms_field_text(look, "disabled"), change->host);
	}
	if (rc == 0 && node >= 0) {
		rc = vrms_cib_hosts_check_down(change->task->cib, node, change->task->error);
	}
	return rc < 0 ? rc : vrms_change_check_domains(change, look);
}

/* Collects the files that backup.conf names in settings such as key_file. */
static int collect_backup_keys(struct vrms_change *change)
{
	struct vrms_error *error = change->task->error;
	struct vrms_ini ini VRMS_CLEANUP(vrms_ini_done) = {0};
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_text_read(VRMS_SETUP_BACKUP_CONF, CONF_BYTES_MAX, &text, NULL, error);

	if (rc < 0) {
		return rc == -ENOENT ? 0 : rc;
	}
	rc = vrms_ini_begin(&ini, VRMS_SETUP_BACKUP_CONF, text, error);
	while (rc == 0 && vrms_ini_next(&ini)) {
		const char *name;
		char *value;

		if (vrms_ini_setting(&ini, &name, &value, NULL) == 0 &&
		    fnmatch("*_file", name, 0) == 0) {
			const char *path = vrms_ini_unquote(value);

			if (path[0] == '/') {
				rc = vrms_member_add_file(change->files, path, path, error);
			}
		}
	}
	return rc;
}

/* The VMs' definitions are not among the files, because vrmsd fetches them. */
int vrms_add_collect_shared_files(struct vrms_change *change)
{
	int rc = collect_backup_keys(change);

	if (rc < 0) {
		return rc;
	}
	return vrms_member_add_matches(change->files,
				       "{" VRMS_SETUP_BACKUP_CONF "," VRMS_VG_FOLDER "/*.json}",
				       change->task->error);
}

/* A key that only Pacemaker's user can read stays so, because it gives root on the remote hosts. */
int vrms_add_collect_remote_keys(struct vrms_change *change)
{
	struct vrms_error *error = change->task->error;
	struct stat status;
	bool is_private = stat(VRMS_REMOTE_KEY, &status) == 0 && status.st_uid != 0 &&
			  (status.st_mode & S_IRGRP) == 0;
	int rc = vrms_member_add_file(change->files, VRMS_REMOTE_KEY, VRMS_REMOTE_KEY, error);

	json_object_update_new(vrms_field_find(change->files, "path", VRMS_REMOTE_KEY),
			       json_pack("{sssssi}", "owner",
					 is_private ? VRMS_REMOTE_KEY_USER : "root", "group",
					 VRMS_REMOTE_KEY_GROUP, "mode", is_private ? 0400 : 0640));
	if (rc < 0) {
		return rc;
	}
	return vrms_member_add_file(change->files, VRMS_REMOTE_RELAY_KEY_PATH,
				    VRMS_REMOTE_RELAY_KEY_PATH, error);
}

const char *vrms_add_settings_path(struct vrms_change *change)
{
	json_t *settings = NULL;

	return vrms_ipc_ask(json_pack("{ss}", "command", "settings"), &settings, NULL) < 0
		   ? NULL
		   : vrms_field_text(vrms_task_own(change->task, settings), "path");
}

void vrms_add_plan_copy(struct vrms_change *change)
{
	json_t *paths = vrms_task_own(change->task, json_array());

	VRMS_EACH (file, change->files) {
		json_array_append(paths, json_object_get(file, "path"));
	}
	vrms_change_plan(change, copy_files, paths, "Copy the cluster's files to %s.",
			 change->host);
}

void vrms_add_plan_last_steps(struct vrms_change *change)
{
	change->closing = vrms_task_text(
	    change->task,
	    "%s is in the cluster. Next: \"vrms doctor\", and \"vrms fence test %s\".",
	    change->host, change->host);
	vrms_change_plan_setup(change);
	vrms_change_plan(change, admit, NULL, "Let %s run VMs, unless you have drained it.",
			 change->host);
	vrms_change_plan_lists(change);
}

static int plan_blank_host(struct vrms_change *change, const json_t *look)
{
	const char *key = json_string_value(json_object_get(change->conf, "totem.keyfile"))
			      ?: VRMS_MEMBER_RING_KEY;
	const char *settings = vrms_add_settings_path(change);
	const json_t *conf = vrms_change_parse_conf(change, change->conf_text);
	json_t *answer;
	int rc = check_is_free(change, look);

	if (rc < 0) {
		return rc;
	}
	/* A node name need not be the host name, because Corosync also finds its entry by the
	 * addresses. */
	rc = vrms_change_check_entry(change, conf, change->host, false, &answer);
	if (rc < 0) {
		return rc;
	}
	vrms_change_plan(change, reset, NULL,
			 "Stop any cluster services on %s, and set its saved CIB aside.",
			 change->host);
	rc = vrms_member_add_file(change->files, key, key, change->task->error);
	if (rc == 0 && settings != NULL) {
		rc = vrms_member_add_file(change->files, settings, VRMS_SETTINGS_PATH,
					  change->task->error);
	}
	if (rc == 0) {
		rc = vrms_qdevice_collect(change);
	}
	if (rc == 0) {
		rc = vrms_sbd_plan_new_host(change);
	}
	return rc < 0 ? rc : vrms_add_collect_shared_files(change);
}

/* A host that is in the ring keeps its settings, and gets only what it may have missed. */
static int plan_host(struct vrms_change *change, const json_t *look)
{
	struct vrms_task *task = change->task;

	change->files = vrms_task_own(task, json_pack("[o]", vrms_change_conf_file(change)));
	int rc = vrms_member_add_matches(change->files, VRMS_FENCE_SECRETS "/*.sh", task->error);

	if (rc == 0 && !vrms_change_is_in_ring(change, change->host)) {
		rc = plan_blank_host(change, look);
	}
	if (rc == 0 && vrms_cib_node_count(task->cib) >
			   vrms_cib_count_nodes(task->cib, VRMS_CIB_NODE_MEMBER)) {
		rc = vrms_add_collect_remote_keys(change);
	}
	vrms_add_plan_copy(change);
	return rc;
}

static int plan_cluster(struct vrms_change *change, const json_t *look)
{
	const json_t *entry = vrms_ring_conf_find(change->conf, change->host);
	json_t *details = vrms_task_own(change->task, json_array());
	int rc = entry != NULL ? check_addresses_stay(change, entry)
			       : extend_conf(change, look, details);

	if (rc < 0) {
		return rc;
	}
	rc = plan_host(change, look);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_add_plan_cib(change);
	vrms_change_plan(change, grow_ring, details,
			 "Write corosync.conf with %s on %s, and reload it.", change->host,
			 vrms_format_list(change->others, 32).text);
	return rc;
}

int vrms_node_add_ring_plan(struct vrms_change *change)
{
	json_t *look = NULL;

	change->id = change->id ?: next_id(change);
	int rc = look_at_host(change, &look);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_change_reach_others(change);
	if (rc < 0) {
		return rc;
	}
	rc = plan_cluster(change, look);
	if (rc < 0) {
		return rc;
	}
	bool has_device = vrms_ring_conf_has_device(change->conf);

	if (has_device) {
		vrms_change_plan(
		    change, start_device, NULL,
		    "Start Corosync on %s, and wait for the vote of the quorum device.",
		    change->host);
	}
	const char *const firsts[2][2] = {{"Corosync and ", "Corosync, vrmsd and "},
					  {"", "vrmsd and "}};

	vrms_change_plan(change, start, NULL, "Start %sPacemaker on %s.",
			 firsts[has_device][change->daemon != NULL], change->host);
	vrms_add_plan_last_steps(change);
	return vrms_qdevice_check_host(change, change->host);
}
