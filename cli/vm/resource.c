/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/resource.h"

#include "agents/vm/vm_params.h"
#include "agents/vm/vm_table.h"
#include "cli/domain/backups.h"
#include "cli/domain/hosts.h"
#include "cli/domain/requests.h"
#include "cli/vm/preview.h"
#include "cli/vm/start_order.h"
#include "cluster/balancer.h"
#include "common/alloc.h"
#include "common/word_list.h"
#include "hypervisor/domain_xml.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_definition.h"
#include "pacemaker/cib_edit.h"
#include "pacemaker/cib_vm_settings.h"

/* This score is above every rank of a fail-over list (placement/io/cib_write.h) and below the usual
 * stickiness. */
#define PREFER_SCORE "90"
#define STICKINESS   "1000" /* as "vrms plan --apply" sets it */

static int check_param(struct vrms_task *task, const char *pair)
{
	struct vrms_vm_config config = {0};
	size_t count;
	const struct vrms_param *all = vrms_vm_params(&count);
	const char *end = strchrnul(pair, '=');
	const struct vrms_param *param =
	    vrms_param_find(all, count, NULL, vrms_task_slice(task, pair, end));

	if (*end == '\0' || param == NULL || param->required) {
		return vrms_error_set(task->error, -EINVAL,
				      "--param: '%s' is not NAME=VALUE with a parameter of "
				      "ocf_vrms_VirtualMachine(7) other than config",
				      pair);
	}
	if (vrms_text_has_word("after ready backup balance", " ", param->name)) {
		return vrms_error_set(task->error, -EINVAL, "--param: use the option --%s instead",
				      param->name);
	}
	int rc = vrms_param_read(param, end + 1, &config, task->error);

	if (rc < 0) {
		return vrms_error_wrap(task->error, rc, "--param %s", param->name);
	}
	return 0;
}

static int find_partners(struct vrms_task *task, struct vrms_texts *names)
{
	for (size_t i = 0; i < names->count; i++) {
		struct vrms_managed_vm *partner = NULL;

		if (names->rows[i][0] == '\0') {
			continue;
		}
		int rc = vrms_managed_vm_find(task, names->rows[i], &partner);

		if (rc < 0) {
			return rc;
		}
		if (partner->id == NULL || partner->is_selected) {
			return vrms_error_set(
			    task->error, -EINVAL,
			    "--apart, --together: %s is not another VM of the cluster",
			    partner->name);
		}
		names->rows[i] = partner->id;
	}
	return 0;
}

static int find_nodes(struct vrms_task *task, const char **list)
{
	char *rest = vrms_task_adopt(task, vrms_xstrdup(*list));
	const char *found = "", *node = NULL;

	while (rest != NULL) {
		int rc = vrms_hosts_find(task, strsep(&rest, ","), &node);

		if (rc < 0) {
			return rc;
		}
		found = vrms_task_text(task, "%s,%s", found, node);
	}
	*list = found + 1;
	return 0;
}

static int check_hang_timeout(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);
	int resource = vrms_managed_vm_resource(task, vm);

	if (options->hang_timeout_ms < 0) {
		return 0;
	}
	if (vm->id == NULL ||
	    (resource >= 0 && vrms_cib_definition_path(task->cib, resource) == NULL)) {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "--hang-timeout: %s is not a resource of ocf:vrms:VirtualMachine", vm->name);
	}
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) =
	    vrms_domain_xml_load(vm->config, NULL);

	if (options->hang_timeout_ms > 0 &&
	    (options->no_agent || (xml != NULL && !xml->has_guest_agent))) {
		return vrms_error_set(task->error, -EINVAL,
				      "--hang-timeout: %s has no channel for the QEMU guest agent",
				      vm->name);
	}
	return 0;
}

int vrms_resource_check_options(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	struct vrms_vm_options *options = vrms_vm_options(task);
	bool is_resource = vm->id != NULL;

	if (check_hang_timeout(task, vm) < 0) {
		return -EINVAL;
	}
	if (!is_resource &&
	    (options->priority >= 0 || options->stop_timeout_ms > 0 || options->prefer != NULL ||
	     options->only != NULL || options->config_folder != NULL ||
	     options->apart.count + options->together.count + options->params.count > 0)) {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "--priority, --prefer, --only, --apart, --together, --stop-timeout, --param "
		    "and --config-folder are for resources of a cluster");
	}
	if (options->stop_timeout_ms > 0 && options->stop_timeout_ms <= VRMS_CIB_TIMEOUT_MS) {
		VRMS_SAY(task,
			 "\"vrms doctor\" reports a stop time-out of %d s as an error, and \"vrms "
			 "setup\" raises it",
			 VRMS_CIB_TIMEOUT_MS / 1000);
	}
	if (options->balance != NULL && !is_resource) {
		return vrms_error_set(task->error, -EINVAL, "--balance is for VMs of a cluster");
	}
	if (options->balance != NULL && strcmp(options->balance, "yes") != 0 &&
	    strcmp(options->balance, "no") != 0) {
		return vrms_error_set(task->error, -EINVAL, "--balance: '%s' is not yes or no",
				      options->balance);
	}
	for (size_t i = 0; i < options->params.count; i++) {
		int rc = check_param(task, options->params.rows[i]);

		if (rc < 0) {
			return rc;
		}
	}
	if ((options->prefer != NULL && options->prefer[0] != '\0' &&
	     vrms_hosts_find(task, options->prefer, &options->prefer) < 0) ||
	    (options->only != NULL && options->only[0] != '\0' &&
	     find_nodes(task, &options->only) < 0)) {
		return -ENOENT;
	}
	int rc = find_partners(task, &options->apart);

	return rc < 0 ? rc : find_partners(task, &options->together);
}

static const char *find_peer(struct vrms_task *task)
{
	VRMS_EACH_NODE (node, task->cib) {
		if (node->is_online && node->kind != VRMS_CIB_NODE_GUEST &&
		    !vrms_cib_only_votes(task->cib, node_at) &&
		    strcmp(node->name, vrms_hosts_here(task)) != 0) {
			return node->name;
		}
	}
	return NULL;
}

void vrms_resource_choose_params(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	const char *peer = find_peer(task), *uri = NULL;

	vm->params = vrms_hosts_common_params(task);
	if (peer == NULL || json_object_get(vm->params, "migration_transport") != NULL ||
	    json_object_get(vm->params, "remoteuri") != NULL) {
		return;
	}
	for (const char *const *transport = VRMS_ARGV("tls", "tcp", "ssh"); *transport != NULL;
	     transport++) {
		json_object_set_new(vm->params, "migration_transport", json_string(*transport));
		/* With no_tty, ssh asks for no password.  The agent could not enter one either. */
		if (vrms_hosts_uri(task, vm, peer, &uri) == 0 &&
		    vrms_hosts_ask(task, NULL, NULL,
				   json_pack("{ss ss+ si}", "verb", "connect", "uri", uri,
					     strchr(uri, '?') != NULL ? "&no_tty=1" : "?no_tty=1",
					     "timeout_ms", VRMS_LOGIN_MS),
				   NULL) == 0) {
			return;
		}
	}
	json_object_del(vm->params, "migration_transport");
	VRMS_SAY(task,
		 "the libvirt of %s cannot be reached by tls, tcp or ssh, so %s can fail over, but "
		 "not migrate",
		 peer, vm->name);
}

static int note_name(void *names, const char *name, const char *value, int line)
{
	(void)value;
	(void)line;
	return json_object_set_new(names, name, json_true());
}

/* Sets only the utilization attributes that are declared already.  When Pacemaker places by
 * utilization, a host has no capacity for any other attribute. */
void vrms_resource_set_sizes(struct vrms_task *task, const struct vrms_managed_vm *vm,
			     const struct vrms_xml_edit *definition, struct vrms_deltas *deltas)
{
	json_auto_t *names = json_object();
	int resource = vrms_managed_vm_resource(task, vm);
	int rc = resource < 0 ? 0 : vrms_cib_resource_sizes(task->cib, resource, note_name, names);

	for (int node = 0; rc == 0 && node < vrms_cib_node_count(task->cib); node++) {
		rc = vrms_cib_node_sizes(task->cib, node, note_name, names);
	}
	if (json_object_size(names) == 0 &&
	    strcmp(vrms_cib_property(task->cib, "placement-strategy") ?: "default", "default") ==
		0) {
		json_object_update_new(names, json_pack("{sb sb}", "cpu", true, "hv_memory", true));
	}
	for (const char *const *name = VRMS_ARGV("cpu", "hv_memory", "host_memory", "memory");
	     *name != NULL; name++) {
		long long size = strcmp(*name, "cpu") == 0 ? definition->cpu_count
							   : (int64_t)definition->memory_mib;

		if (vrms_field_has(names, *name)) {
			VRMS_DELTA(deltas, SIZE, vm->id, *name, vrms_task_text(task, "%lld", size));
		}
	}
}

static const char *seconds(struct vrms_task *task, int64_t ms)
{
	return vrms_task_text(task, "%llds", (long long)(ms + 999) / 1000);
}

/* Stores --backup and --balance as parameters, or else as meta attributes. */
static void add_settings(struct vrms_task *task, const struct vrms_managed_vm *vm, bool as_params,
			 struct vrms_deltas *deltas)
{
	const char *const names[] = {VRMS_BALANCE, VRMS_BACKUPS_META};
	const char *const values[] = {vrms_vm_options(task)->balance,
				      vrms_vm_options(task)->backup};
	int resource = vrms_managed_vm_resource(task, vm);

	for (size_t i = 0; i < VRMS_COUNT_OF(names); i++) {
		/* Whether a setting is a parameter or a meta attribute depends on which hosts
		 * answer, so apply does not convert one whose value is right. */
		if (values[i] == NULL ||
		    (vrms_vm_options(task)->is_applied && resource >= 0 &&
		     vrms_text_is(vrms_cib_vm_setting(task->cib, resource, names[i]), values[i]))) {
			continue;
		}
		if (!as_params) {
			VRMS_DELTA(deltas, META, vm->id, names[i], values[i]);
		} else {
			VRMS_DELTA(deltas, PARAM, vm->id, VRMS_CIB_SETTING_PARAM(names[i]),
				   values[i]);
			if (resource >= 0 && vrms_cib_has_own_meta(task->cib, resource, names[i])) {
				VRMS_DELTA(deltas, UNMETA, vm->id, names[i]);
			}
		}
	}
}

/* Returns whether one of these options is given and every host reads the parameters.  A host that
 * does not answer may have release 0.3, which would take no backups of the VM. */
static bool wants_setting_params(struct vrms_task *task)
{
	if (vrms_vm_options(task)->balance == NULL && vrms_vm_options(task)->backup == NULL) {
		return false;
	}
	if (task->setting_params.count == 0) {
		task->setting_params =
		    vrms_hosts_ask_reachable(task, VRMS_REQUEST("setting-params"));
	}
	VRMS_EACH_NODE (node, task->cib) {
		if (node->kind != VRMS_CIB_NODE_GUEST &&
		    vrms_replies_find(&task->setting_params, node->name)->failure != NULL) {
			return false;
		}
	}
	return true;
}

static bool can_reload_settings(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	struct vrms_deltas deltas VRMS_CLEANUP(vrms_deltas_done) = {0};

	add_settings(task, vm, true, &deltas);
	return vrms_preview_can_reload(task, vrms_managed_vm_resource(task, vm), &deltas);
}

static bool is_named(const struct vrms_texts *names, const char *name)
{
	for (size_t i = 0; i < names->count; i++) {
		if (vrms_text_is(name, names->rows[i])) {
			return true;
		}
	}
	return false;
}

/* An empty name deletes the other constraints with that score which the option has given to this
 * VM, and so does any name with apply. */
static void drop_partners(struct vrms_task *task, const char *id, const struct vrms_texts *names,
			  const char *score, struct vrms_deltas *deltas)
{
	bool replaces = vrms_vm_options(task)->is_applied ? names->count > 0 : is_named(names, "");

	VRMS_XML_FOR_EACH (at, vrms_cib_section(task->cib, "constraints"), "rsc_colocation") {
		if (replaces && vrms_cib_edit_begins(at, VRMS_DELTA_WITH_PREFIX) &&
		    vrms_xml_has(at, "score", score) && vrms_xml_has(at, "rsc", id) &&
		    !is_named(names, vrms_xml_get(at, "with-rsc"))) {
			VRMS_DELTA(deltas, UNCONSTRAIN, id, NULL,
				   vrms_task_text(task, "%s", vrms_xml_get(at, "id")));
		}
	}
}

static void add_partners(const char *id, const struct vrms_texts *names, const char *score,
			 struct vrms_deltas *deltas)
{
	for (size_t i = 0; i < names->count; i++) {
		if (names->rows[i][0] != '\0') {
			VRMS_DELTA(deltas, WITH, id, names->rows[i], score);
		}
	}
}

static void add_options(struct vrms_task *task, const struct vrms_managed_vm *vm,
			const struct vrms_xml_edit *resized, struct vrms_deltas *deltas)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);
	const char *id = vm->id;

	if (options->priority >= 0) {
		VRMS_DELTA(deltas, META, id, "priority",
			   vrms_task_text(task, "%lld",
					  (long long)vrms_start_order_priority(task, vm)));
	}
	if (options->hang_timeout_ms >= 0) {
		VRMS_DELTA(deltas, PARAM, id, "hang_timeout",
			   seconds(task, options->hang_timeout_ms));
	}
	if (resized != NULL) {
		vrms_resource_set_sizes(task, vm, resized, deltas);
	}
	if (options->prefer != NULL && options->prefer[0] != '\0') {
		VRMS_DELTA(deltas, PREFER, id, options->prefer, PREFER_SCORE);
	}
	if (options->only != NULL && options->only[0] != '\0') {
		VRMS_DELTA(deltas, ONLY, id, options->only);
	} else if (options->only != NULL &&
		   vrms_delta_find(task->cib, VRMS_DELTA_ONLY_PREFIX, id) != NULL) {
		VRMS_DELTA(deltas, UNCONSTRAIN, id, NULL,
			   vrms_task_text(task, VRMS_DELTA_ONLY_PREFIX "%s", id));
	}
	/* A pair of VMs has the same constraint's id with both options. */
	drop_partners(task, id, &options->apart, "-INFINITY", deltas);
	drop_partners(task, id, &options->together, "INFINITY", deltas);
	add_partners(id, &options->apart, "-INFINITY", deltas);
	add_partners(id, &options->together, "INFINITY", deltas);
}

void vrms_resource_create(struct vrms_task *task, const struct vrms_managed_vm *vm,
			  const struct vrms_xml_edit *definition, bool starts,
			  struct vrms_deltas *deltas)
{
	const char *id = vm->id;
	bool has_setting_params = wants_setting_params(task);

	/* The agent would otherwise set all three utilization attributes, also those that no host
	 * declares. */
	json_object_update_missing_new(vm->params,
				       json_pack("{ss ss ss}", "autoset_utilization_cpu", "false",
						 "autoset_utilization_hv_memory", "false",
						 "autoset_utilization_host_memory", "false"));
	VRMS_DELTA(deltas, CREATE, id);
	VRMS_DELTA(deltas, PARAM, id, "config", vm->config);
	VRMS_EACH_MEMBER (name, value, vm->params) {
		VRMS_DELTA(deltas, PARAM, id, name, json_string_value(value));
	}
	if (has_setting_params) {
		add_settings(task, vm, true, deltas);
	}
	/* An NFS server keeps the locks of a dead host for 90 s (nfsv4leasetime in nfsd(7)). */
	VRMS_DELTA(deltas, TIMEOUT, id, "start", "120s");
	/* With Pacemaker's default time-out of 20 s, a slow guest would get its host fenced. */
	VRMS_DELTA(deltas, TIMEOUT, id, "stop",
		   seconds(task, vrms_vm_options(task)->stop_timeout_ms ?: 90000));
	VRMS_DELTA(deltas, TIMEOUT, id, "monitor", "30s");
	VRMS_DELTA(deltas, TIMEOUT, id, "migrate_to", VRMS_VM_MIGRATE_TIMEOUT);
	VRMS_DELTA(deltas, TIMEOUT, id, "migrate_from", "60s");
	VRMS_DELTA(deltas, META, id, "allow-migrate", "true");
	VRMS_DELTA(deltas, META, id, "target-role", starts ? "Started" : "Stopped");
	if (vrms_cib_edit_find_pair((xmlNode *)vrms_cib_section(task->cib, "rsc_defaults"),
				    "meta_attributes", "resource-stickiness") == NULL) {
		VRMS_DELTA(deltas, META, id, "resource-stickiness", STICKINESS);
	}
	if (!has_setting_params) {
		add_settings(task, vm, false, deltas);
	}
	add_options(task, vm, definition, deltas);
	if (!vrms_cib_is_true(vrms_cib_property(task->cib, "symmetric-cluster"), true)) {
		VRMS_DELTA(deltas, PREFER, id, NULL, "0");
	}
	vrms_start_order_change(task, vm, deltas);
}

void vrms_resource_change(struct vrms_task *task, const struct vrms_managed_vm *vm,
			  const struct vrms_xml_edit *resized, struct vrms_deltas *deltas)
{
	for (size_t i = 0; i < vrms_vm_options(task)->params.count; i++) {
		const char *pair = vrms_vm_options(task)->params.rows[i],
			   *end = strchrnul(pair, '=');

		VRMS_DELTA(deltas, PARAM, vm->id, vrms_task_slice(task, pair, end), end + 1);
	}
	if (vrms_vm_options(task)->stop_timeout_ms > 0) {
		VRMS_DELTA(deltas, TIMEOUT, vm->id, "stop",
			   seconds(task, vrms_vm_options(task)->stop_timeout_ms));
	}
	if (vrms_vm_options(task)->prefer != NULL &&
	    vrms_delta_find(task->cib, VRMS_DELTA_PREFER_PREFIX, vm->id) != NULL) {
		VRMS_DELTA(deltas, UNPREFER, vm->id);
	}
	add_settings(task, vm, wants_setting_params(task) && can_reload_settings(task, vm), deltas);
	add_options(task, vm, resized, deltas);
	vrms_start_order_change(task, vm, deltas);
}
