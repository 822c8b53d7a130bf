/* "vrms fence add" tries fence devices and creates them.
 *
 * Pacemaker logs every change of the CIB, so no password goes into it.  The password is in a script
 * on each host that only root can read, and the device's parameters name that script.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <fnmatch.h>
#include <unistd.h>

#include "cli/doctor/remote_settings.h"
#include "cli/domain/delta.h"
#include "cli/hosts/arguments.h"
#include "cli/hosts/change.h"
#include "cli/hosts/cib_levels.h"
#include "cli/hosts/fence_try.h"
#include "cli/hosts/member.h"
#include "cli/hosts/sbd.h"
#include "cli/maintenance/unfence.h"
#include "cluster/devices.h"
#include "cluster/value.h"
#include "cluster/verbs.h"
#include "common/alloc.h"
#include "common/format.h"
#include "common/text.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_current.h"

enum { PASSWORD_BYTES_MAX = 1024 };

struct settings {
	struct vrms_task_options common;
	struct vrms_texts params;
	const char *address, *user, *password_file, *domain;
};

enum { IPMI, REDFISH, LIBVIRT, SAN, SBD };

static const struct kind {
	const char *name, *agent;
	const char *address; /* the parameter for --address; NULL for one device of all hosts */
	const char *script;  /* the one that names the script; NULL without a password */
	const char *run;     /* the script's last line */
} kinds[] = {
    /* fence_ipmilan would put the password on ipmitool's command line, so the script stands in for
     * ipmitool.  -E reads it from the environment, and overrides the agent's empty -P. */
    [IPMI] = {"ipmi", "fence_ipmilan", "ip", "ipmitool_path",
	      "IPMI_PASSWORD=$password exec ipmitool \"$@\" -E"},
    [REDFISH] = {"redfish", "fence_redfish", "ip", "password_script",
		 "printf '%s\\n' \"$password\""},
    [LIBVIRT] = {"libvirt", "fence_vrms_libvirt", "uri"},
    [SAN] = {"san", "fence_vrms_scsi"},
    [SBD] = {"sbd", "fence_sbd"},
};

/* The devices that this run of the command creates, and their kind. */
static const struct kind *kind;
static struct vrms_fence_device *devices;
static size_t device_count;

/* ---- the CIB */

static const char *id_of(const struct vrms_fence_device *device, const char *suffix)
{
	static char id[256];

	snprintf(id, sizeof(id), "%s-%s", device->id, suffix);
	return id;
}

static void add_primitive(struct vrms_host_edit *host, const struct vrms_fence_device *device)
{
	xmlNode *resources = vrms_xml_child(host->edit.configuration, "resources");
	xmlNode *primitive = vrms_xml_find(resources, "primitive", "id", device->id);

	if (primitive == NULL) {
		primitive = vrms_xml_add(resources, "primitive", "id", device->id, "class",
					 "stonith", "type", kind->agent, NULL);
		vrms_xml_add(primitive, "instance_attributes", "id", id_of(device, "params"), NULL);
		vrms_xml_add(vrms_xml_add(primitive, "operations", NULL), "op", "id",
			     id_of(device, "monitor"), "name", "monitor", "interval", "60s",
			     "timeout", "60s", NULL);
		xmlNode *meta =
		    vrms_xml_add(primitive, "meta_attributes", "id", id_of(device, "meta"), NULL);

		/* The device has to start again after an outage.  Each attempt with a controller
		 * that is still dead holds up Pacemaker's transitions, so those are rare. */
		vrms_cib_set_nvpair(meta, NULL, "failure-timeout",
				    device->host == NULL ? "60s" : "1h");
		if (kind == &kinds[SAN]) {
			vrms_cib_set_nvpair(meta, NULL, "provides", "unfencing");
		}
	}
	VRMS_EACH_MEMBER (name, value, device->params) {
		if (vrms_cib_set_nvpair(vrms_xml_child(primitive, "instance_attributes"), NULL,
					name, json_string_value(value))) {
			VRMS_HOST_CHANGE(host, "%s: set %s=%s", device->id, name,
					 json_string_value(value));
		}
	}
}

/* A fencer uses only the devices that may run on its host (Pacemaker Explained, "Fence Devices").
 */
static void add_constraints(struct vrms_host_edit *host, const struct vrms_fence_device *device)
{
	xmlNode *constraints =
	    vrms_cib_edit_section(&host->edit, "constraints", "fencing-topology");

	if (device->host != NULL &&
	    vrms_xml_find(constraints, NULL, "id", id_of(device, "apart")) == NULL) {
		vrms_xml_add(constraints, "rsc_location", "id", id_of(device, "apart"), "rsc",
			     device->id, "node", device->host, "score", "-INFINITY", NULL);
		VRMS_HOST_CHANGE(host, "never run %s on %s itself", device->id, device->host);
	}
	if (!vrms_cib_is_true(vrms_cib_property(host->cib, "symmetric-cluster"), true) &&
	    vrms_xml_find(constraints, NULL, "id", id_of(device, "anywhere")) == NULL) {
		xmlNode *location =
		    vrms_xml_add(constraints, "rsc_location", "id", id_of(device, "anywhere"),
				 "rsc", device->id, NULL);
		xmlNode *rule =
		    vrms_xml_add(location, "rule", "id", id_of(device, "rule"), "score", "0", NULL);

		vrms_xml_add(rule, "expression", "id", id_of(device, "any"), "attribute", "#uname",
			     "operation", "defined", NULL);
		VRMS_HOST_CHANGE(host, "allow %s on the other hosts", device->id);
	}
}

/* Pacemaker fences a host that has levels only by the devices in them. */
static int add_levels(struct vrms_host_edit *host, struct vrms_error *error)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < device_count; i++) {
		rc = vrms_cib_levels_append(host, devices[i].id, devices[i].host, error);
	}
	return rc;
}

/* sbd runs only on the hosts of the ring.  The DC would not notice it before the next election
 * (do_dc_takeover() in controld_election.c). */
static int add_sbd_levels(struct vrms_host_edit *host, struct vrms_error *error)
{
	int rc = 0;

	vrms_cib_edit_property(&host->edit, "cib-bootstrap-options", NULL, "have-watchdog", "true");
	VRMS_EACH_NODE (node, host->cib) {
		if (rc == 0 && node->kind == VRMS_CIB_NODE_MEMBER) {
			rc = vrms_cib_levels_append(host, devices[0].id, node->name, error);
		}
	}
	return rc;
}

static int add_device(struct vrms_host_edit *host, const struct vrms_fence_device *device,
		      struct vrms_error *error)
{
	int known = vrms_cib_find_resource(host->cib, device->id);

	if (known >= 0 && !vrms_value_is(vrms_cib_resource(host->cib, known)->type, kind->agent)) {
		return vrms_error_set(error, -EEXIST, "another resource has the id %s", device->id);
	}
	add_primitive(host, device);
	add_constraints(host, device);
	return 0;
}

static int edit(struct vrms_host_edit *host, struct vrms_error *error)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < device_count; i++) {
		rc = add_device(host, &devices[i], error);
	}
	if (rc < 0) {
		return rc;
	}
	if (kind->address == NULL) {
		vrms_cib_levels_limit_controllers(host, host->cib);
	}
	return kind == &kinds[SBD] ? add_sbd_levels(host, error) : add_levels(host, error);
}

/* ---- the steps */

static int try_devices(struct vrms_change *change)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < device_count; i++) {
		rc = vrms_fence_try(change, &devices[i]);
	}
	return rc;
}

static int store_password(struct vrms_change *change)
{
	json_t *files = json_array();

	for (const struct vrms_fence_device *at = devices; at < devices + device_count; at++) {
		json_array_append_new(files, vrms_member_file(at->script_path, at->script,
							      strlen(at->script), 0700));
	}
	return vrms_change_ask_others(change, json_pack("{ssso}", "verb", "write", "files", files));
}

static int create(struct vrms_change *change)
{
	return vrms_change_commit(change, edit);
}

/* A fencer hangs or crashes when it unfences a host by a device that is in none of the host's
 * levels (the loop over auto_list in get_op_total_timeout(), daemons/fenced/fenced_remote.c of
 * Pacemaker 2.1.5 and 3.0.0).  The DC may order the unfencing before another host has applied the
 * same change, so all hosts get the levels first. */
static int create_san(struct vrms_change *change)
{
	int rc = vrms_change_write(change, add_levels);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_cib_await_members(change->task->cib, change->task->error);
	if (rc < 0) {
		return rc;
	}
	rc = create(change);
	return rc < 0 ? rc : vrms_unfence_late_hosts(change->task);
}

/* ---- the plan */

static int read_password(struct vrms_task *task, const char *file, const char **ret_password)
{
	char *password = NULL;

	if (file != NULL) {
		int rc = vrms_text_read(file, PASSWORD_BYTES_MAX, &password, NULL, task->error);

		if (rc < 0) {
			return rc;
		}
		vrms_task_adopt(task, password);
		password[strcspn(password, "\r\n")] = '\0';
	} else if (isatty(STDIN_FILENO)) {
		vrms_interrupt_defer(); /* The terminal has to get its echo back. */
		password = getpass("Password of the controller: ");
	}
	if (password == NULL || password[0] == '\0') {
		return vrms_error_set(task->error, -EINVAL,
				      "there is no password: type it at a terminal, or put it in "
				      "the first line of --password-file");
	}
	*ret_password = password;
	return 0;
}

static const char *make_script(struct vrms_task *task, const char *password)
{
	const char *quoted = "";

	for (const char *at = password; *at != '\0'; at++) {
		quoted = *at == '\'' ? vrms_task_text(task, "%s'\\''", quoted)
				     : vrms_task_text(task, "%s%c", quoted, *at);
	}
	return vrms_task_text(task,
			      "#!/bin/sh\n# Written by \"vrms fence add\".\npassword='%s'\n%s\n",
			      quoted, kind->run);
}

static struct vrms_fence_device *new_device(struct vrms_task *task, const char *id)
{
	devices[device_count] =
	    (struct vrms_fence_device){.id = id,
				       .agent = kind->agent,
				       .params = vrms_task_own(task, json_object())};
	return &devices[device_count++];
}

/* Describes the device of change->host.  `password` is NULL for a kind without a login. */
static int describe_host(struct vrms_change *change, const char *address, const char *password)
{
	const struct settings *settings = change->task->settings;
	struct vrms_task *task = change->task;
	struct vrms_fence_device *device =
	    new_device(task, vrms_task_text(task, "fence-%s-%s", kind->name, change->host));

	device->host = change->host;
	json_object_set_new(device->params, kind->address, vrms_json_message("%s", address));
	if (password == NULL) {
		device->plug = settings->domain ?: device->host;
		json_object_set_new(device->params, "pcmk_host_map",
				    vrms_json_message("%s:%s", device->host, device->plug));
		if (strpbrk(device->plug, " ;,") != NULL) {
			return vrms_error_set(task->error, -EINVAL,
					      "give the domain '%s' by its UUID", device->plug);
		}
		return 0;
	}
	json_object_set_new(device->params, "username", vrms_json_message("%s", settings->user));
	vrms_field_set_text(device->params, "pcmk_host_list", device->host);
	if (kind == &kinds[IPMI]) {
		vrms_field_set_text(device->params, "lanplus", "1");
	}
	device->password = password;
	device->script = make_script(task, password);
	device->script_param = kind->script;
	device->script_path = vrms_task_text(task, VRMS_FENCE_SECRETS "/%s.sh", device->id);
	vrms_field_set_text(device->params, kind->script, device->script_path);
	return 0;
}

/* Two hosts with one controller would report the fence of a host that still runs. */
static int find_controllers(struct vrms_task *task, const char *given, const json_t *hosts,
			    json_t **ret_addresses)
{
	int rc = vrms_arguments_addresses(task, "--address", given, hosts, ret_addresses);

	VRMS_EACH (address, *ret_addresses) {
		for (size_t i = 0; rc == 0 && i < address_at; i++) {
			if (json_equal(address, json_array_get(*ret_addresses, i))) {
				rc = vrms_error_set(task->error, -EINVAL, "--address has %s twice",
						    json_string_value(address));
			}
		}
	}
	return rc;
}

static int describe_power(struct vrms_change *change, const struct settings *settings)
{
	struct vrms_task *task = change->task;
	bool has_login = kind->script != NULL;
	const char *password = NULL;
	json_t *hosts, *addresses = NULL;

	if (settings->address == NULL || has_login != (settings->user != NULL) ||
	    (has_login ? settings->domain : settings->password_file) != NULL) {
		return vrms_error_set(task->error, -EINVAL, "%s takes hosts, --address and %s",
				      kind->name,
				      has_login ? "--user, and no --domain" : "no login");
	}
	if (settings->domain != NULL && task->arg_count > 2) {
		return vrms_error_set(task->error, -EINVAL, "--domain is for one host");
	}
	int rc = vrms_arguments_hosts(task, &hosts);

	if (rc == 0 && has_login) {
		rc = find_controllers(task, settings->address, hosts, &addresses);
		if (rc < 0) {
			return rc;
		}
		rc = read_password(task, settings->password_file, &password);
	}
	if (rc < 0) {
		return rc;
	}
	VRMS_EACH (host, hosts) {
		const char *address =
		    json_string_value(json_array_get(addresses, host_at)) ?: settings->address;

		rc = vrms_change_name_host(change, json_string_value(host));
		if (rc < 0) {
			return rc;
		}
		rc = describe_host(change, address, password);
		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

static int describe_san(struct vrms_change *change)
{
	struct vrms_task *task = change->task;
	const char *luns = task->args[1], *hosts = "";

	struct vrms_fence_device *device = new_device(task, VRMS_SAN_RESOURCE);

	for (int i = 2; i < task->arg_count; i++) {
		luns = vrms_task_text(task, "%s %s", luns, task->args[i]);
	}
	VRMS_EACH_RESOURCE (other, task->cib) {
		if (vrms_value_is(other->type, kind->agent) &&
		    (strcmp(other->id, device->id) != 0 ||
		     !vrms_value_is(vrms_cib_param(task->cib, other_at, VRMS_CIB_NONE, "luns"),
				    luns))) {
			return vrms_error_set(
			    task->error, -EEXIST,
			    "%s fences at the SAN already: use \"vrms fence add-lun\"", other->id);
		}
	}
	VRMS_EACH (entry, json_object_get(change->conf, "nodes")) {
		hosts = vrms_task_text(task, "%s %s", hosts, vrms_field_text(entry, "name"));
	}
	VRMS_EACH_NODE (node, task->cib) {
		if (node->kind == VRMS_CIB_NODE_REMOTE) {
			hosts = vrms_task_text(task, "%s %s", hosts, node->name);
		}
	}
	vrms_field_set_text(device->params, "luns", luns);
	vrms_field_set_text(device->params, "pcmk_host_list", hosts + 1);
	return 0;
}

static int take_params(struct vrms_task *task, const struct vrms_fence_device *device)
{
	const struct settings *settings = task->settings;

	for (size_t i = 0; i < settings->params.count; i++) {
		const char *param = settings->params.rows[i];
		const char *name = vrms_task_text(task, "%.*s", (int)strcspn(param, "="), param);

		if (fnmatch("+([a-z0-9_])=?*", param, FNM_EXTMATCH) != 0) {
			return vrms_error_set(task->error, -EINVAL, "--param takes NAME=VALUE");
		}
		if (vrms_devices_is_secret(name) && fnmatch("*_file", name, 0) != 0) {
			return vrms_error_set(
			    task->error, -EINVAL,
			    "%s would stand in Pacemaker's log: give it in a file", name);
		}
		if (fnmatch("@(action|plug|port|ipmitool_path|pcmk_host_*)", name, FNM_EXTMATCH) ==
		    0) {
			return vrms_error_set(task->error, -EINVAL, "--param cannot set %s", name);
		}
		json_object_set_new(device->params, name,
				    vrms_json_message("%s", param + strlen(name) + 1));
	}
	VRMS_EACH_MEMBER (name, value, device->params) {
		if (!vrms_delta_is_storable(json_string_value(value)) ||
		    fnmatch("*://*([!/])[:%]*([!/])@*", json_string_value(value), FNM_EXTMATCH) ==
			0) {
			return vrms_error_set(
			    task->error, -EINVAL,
			    "the value of %s is not printable ASCII, or has a password in it",
			    name);
		}
	}
	return 0;
}

static int describe(struct vrms_change *change)
{
	const struct settings *settings = change->task->settings;
	struct vrms_task *task = change->task;

	kind = VRMS_VERB_FIND(kinds, task->args[0], NULL);
	if (kind == NULL) {
		return vrms_error_set(task->error, -EINVAL,
				      "'%s' is not ipmi, redfish, libvirt, san or sbd",
				      task->args[0]);
	}
	int rc = vrms_change_open(change, NULL);

	if (rc < 0) {
		return rc;
	}
	devices = vrms_task_adopt(task, vrms_xcalloc((size_t)task->arg_count, sizeof(*devices)));
	if (kind->address == NULL && (settings->address ?: settings->user ?: settings->password_file ?: settings->domain) != NULL) {
		return vrms_error_set(task->error, -EINVAL, "%s takes only LUNs and --param",
				      kind->name);
	}
	rc = kind == &kinds[SAN] ? describe_san(change)
	     : kind == &kinds[SBD]
		 ? vrms_sbd_plan_cluster(change, new_device(task, VRMS_SBD_RESOURCE)->params)
		 : describe_power(change, settings);
	for (size_t i = 0; rc == 0 && i < device_count; i++) {
		rc = take_params(task, &devices[i]);
	}
	return rc;
}

static int find_users(struct vrms_change *change, const char *after)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = vrms_cib_read(after, strlen(after), "CIB", &cib, change->task->error);

	for (struct vrms_fence_device *at = devices; rc == 0 && at < devices + device_count; at++) {
		int resource = vrms_cib_find_resource(cib, at->id);

		at->users = vrms_task_own(change->task, json_array());
		VRMS_EACH (host, change->others) {
			if (vrms_cib_location_score(cib, resource,
						    vrms_cib_find_node(cib, json_string_value(
										host))) >= 0) {
				json_array_append(at->users, host);
			}
		}
	}
	return rc;
}

static int plan(struct vrms_change *change)
{
	json_t *ids = vrms_task_own(change->task, json_array()), *changes;
	const char *after;
	int rc = describe(change);

	if (rc < 0) {
		return rc;
	}
	/* A target is a host like the others: nothing may stop there. */
	change->host = NULL;
	rc = vrms_change_preview(change, edit, &after, &changes);
	if (rc == 0) {
		rc = find_users(change, after);
	}
	if (rc == 0 && kind == &kinds[SAN]) {
		rc = vrms_remote_check_san(after, NULL, change->task->error);
	}
	if (rc < 0) {
		return rc;
	}
	for (size_t i = 0; i < device_count; i++) {
		vrms_field_append(ids, devices[i].id);
	}
	vrms_change_plan(change, try_devices, NULL,
			 "Try %s from the hosts that will use it; nothing is switched.",
			 kind->agent);
	if (kind->script != NULL) {
		vrms_change_plan(change, store_password, vrms_change_name_offline(change),
				 "Store the password in %s on %s.",
				 device_count == 1 ? devices[0].script_path : VRMS_FENCE_SECRETS,
				 vrms_format_list(change->others, 32).text);
	}
	vrms_change_plan(change, kind == &kinds[SAN] ? create_san : create, changes,
			 "Configure the fence device%s %s.", device_count == 1 ? "" : "s",
			 vrms_format_list(ids, 32).text);
	vrms_change_plan_setup(change);
	change->closing = "The fence is configured. \"vrms fence test HOST\" proves that it works.";
	return kind->script != NULL ? vrms_change_reach_others(change) : 0;
}

static int run(struct vrms_task *task)
{
	return vrms_change_run(task, plan);
}

const struct vrms_command *vrms_fence_add_rows(void)
{
	static const struct vrms_param options[] = {
	    {"address", VRMS_STRING_IN(struct settings, address), .value = "ADDRESS",
	     .shortdesc = "the controllers' addresses, or the URI of the outer host's libvirt"},
	    {"user", VRMS_STRING_IN(struct settings, user), .value = "NAME",
	     .shortdesc = "the user on the controller"},
	    {"password-file", VRMS_STRING_IN(struct settings, password_file), .value = "FILE",
	     .shortdesc = "read the user's password from this file (default: ask for it)"},
	    {"domain", VRMS_STRING_IN(struct settings, domain), .value = "NAME",
	     .shortdesc = "the host's domain in the outer libvirt (default: the host's name)"},
	    {"param", VRMS_LIST_IN(struct settings, params), .value = "NAME=VALUE",
	     .shortdesc = "set another parameter of the fence agent"},
	    VRMS_CHANGE_OPTIONS,
	};
	static const struct vrms_command rows[] = {
	    {"add", "TYPE TARGET...", "try a fence device and configure it",
	     .details =
		 "TYPE is ipmi, redfish or libvirt with hosts as TARGET, san with the VMs' LUNs,\n"
		 "or sbd with one small empty LUN.\n"
		 "Separate the controllers' addresses by commas, or write %h for the host's name.",
	     VRMS_OPTIONS(options, struct settings),
	     .example = "vrms fence add ipmi node2 --address 192.0.2.12 --user admin",
	     VRMS_TASK(run)},
	    {NULL},
	};

	return rows;
}
