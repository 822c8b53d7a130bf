/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/hosts/migration.h"

#include "cli/doctor/check.h"
#include "cli/domain/hosts.h"
#include "cli/hosts/member.h"
#include "hypervisor/migrate_options.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_vm_settings.h"

#define LOCAL_URI "qemu:///system"

enum { REMOTES_TRIED = 3 }; /* for each VM, because a login to each of hundreds takes too long */

/* `paths` has an object for each host, which maps each URI to the host that it leads to.  With
 * no_tty, ssh asks no question, which the agent could not answer either. */
static void add_path(struct vrms_task *task, json_t *paths, const char *from, const char *to,
		     const char *uri)
{
	if (strcmp(from, to) != 0) {
		uri =
		    vrms_task_text(task, "%s%cno_tty=1", uri, strchr(uri, '?') != NULL ? '&' : '?');
	}
	vrms_field_set_text(vrms_field_need(paths, from, json_object), uri, to);
}

/* libvirt refuses a migration between hosts with the same UUID (qemuMigrationCookieXMLParse() in
 * its qemu_migration_cookie.c).  Unless the VM has a migration URI, the source sends the memory to
 * the target's migration_host, or else to the target's canonical name
 * (qemuMigrationDstPrepareDirect() in qemu_migration.c). */
static int check_pair(struct vrms_task *task, const json_t *answers, const char *from,
		      const char *to, bool needs_names)
{
	const json_t *reached = vrms_field_inner(answers, from, "reached");
	const json_t *target = json_object_get(reached, to);

	if (vrms_field_is(json_object_get(reached, from), "uuid",
			  vrms_field_text(target, "uuid"))) {
		return vrms_error_set(task->error, -EEXIST,
				      "%s and %s have the same UUID, so libvirt would not migrate: "
				      "set host_uuid in libvirtd.conf or virtqemud.conf, and "
				      "restart that daemon",
				      from, to);
	}
	if (needs_names && !vrms_field_true(target, "resolves") &&
	    !vrms_field_true(json_object_get(answers, to), "has_migration_host")) {
		return vrms_error_set(task->error, -ENXIO,
				      "the libvirt of %s has migrations sent to the name '%s', for "
				      "which %s finds no address: correct /etc/hosts on both",
				      to, vrms_field_text(target, "name"), from);
	}
	return 0;
}

static int try_paths(struct vrms_task *task, const json_t *paths, bool needs_names)
{
	json_auto_t *answers = json_object();
	int rc = 0;

	VRMS_EACH_MEMBER (from, uris, paths) {
		json_t *answer;

		vrms_task_progress(task, "trying libvirt from %s", from);
		rc = vrms_member_ask(task, from,
				     json_pack("{sssO}", "verb", "libvirt", "uris", uris), &answer);
		if (rc < 0) {
			return rc;
		}
		json_object_set(answers, from, answer);
	}
	VRMS_EACH_MEMBER (from, uris, paths) {
		VRMS_EACH_MEMBER (uri, host, uris) {
			const char *to = json_string_value(host);

			if (rc == 0 && strcmp(from, to) != 0) {
				rc = check_pair(task, answers, from, to, needs_names);
			}
		}
	}
	return rc;
}

/* ---- a new cluster */

static int try_transport(struct vrms_change *change, const char *transport)
{
	struct vrms_task *task = change->task;
	json_auto_t *paths = json_object();

	VRMS_EACH (from, change->others) {
		VRMS_EACH (to, change->others) {
			const char *name = json_string_value(to);

			add_path(task, paths, json_string_value(from), name,
				 to == from ? LOCAL_URI
					    : vrms_task_text(task, "qemu+%s://%s/system", transport,
							     name));
		}
	}
	return try_paths(task, paths, true);
}

int vrms_migration_check_cluster(struct vrms_change *change)
{
	struct vrms_task *task = change->task;
	json_auto_t *failures = json_array();

	for (const char *const *transport = VRMS_ARGV("tls", "tcp", "ssh"); *transport != NULL;
	     transport++) {
		int rc = try_transport(change, *transport);

		if (rc == 0) {
			vrms_task_print(task, "notes",
					"Each host reaches the libvirt of the others over %s.",
					*transport);
		}
		if (rc != -EIO && rc != -EREMOTEIO) {
			return rc;
		}
		VRMS_PROBLEM(failures, "%s", task->error->text);
	}
	vrms_task_print_all(task, "notes", failures);
	return vrms_error_set(
	    task->error, -EHOSTUNREACH,
	    "for migrations, root of each host has to reach the libvirt of all "
	    "others by tls, tcp or ssh, without a question and without ssh-agent");
}

/* ---- a new host */

static int add_vm_path(struct vrms_task *task, json_t *paths, const struct vrms_managed_vm *vm,
		       const char *from, const char *to)
{
	const char *uri;
	int rc = vrms_hosts_uri(task, vm, to, &uri);

	if (rc == 0) {
		add_path(task, paths, from, from,
			 vrms_hosts_param(task, vm, "hypervisor") ?: LOCAL_URI);
		add_path(task, paths, from, to, uri);
	}
	return rc;
}

static int add_vm_paths(struct vrms_change *change, json_t *paths, const struct vrms_managed_vm *vm,
			int resource)
{
	struct vrms_task *task = change->task;
	int rc = 0, remotes = 0, own = vrms_change_node(change);

	for (int node = 0; rc == 0 && node < vrms_cib_node_count(task->cib); node++) {
		const struct vrms_cib_node *other = vrms_cib_node(task->cib, node);
		bool is_remote = other->kind == VRMS_CIB_NODE_REMOTE;

		if (node == own || other->kind == VRMS_CIB_NODE_GUEST || other->is_standby ||
		    !vrms_cib_hosts_is_in_ring(task->cib, node) ||
		    (is_remote && remotes == REMOTES_TRIED) ||
		    !vrms_cib_may_run(task->cib, resource, node)) {
			continue;
		}
		remotes += is_remote;
		rc = add_vm_path(task, paths, vm, other->name, change->host);
		if (rc < 0) {
			return rc;
		}
		rc = add_vm_path(task, paths, vm, change->host, other->name);
	}
	return rc;
}

/* Returns true if the VM's resource or the cluster chooses where the memory is sent. */
static bool has_own_route(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	const char *options = vrms_hosts_param(task, vm, "migrate_options") ?: "";
	const char *defaults =
	    vrms_cib_migration_setting(task->cib, vrms_managed_vm_resource(task, vm),
				       VRMS_MIGRATE_DEFAULTS);

	return strstr(defaults ?: "", "--migrateuri") != NULL ||
	       vrms_hosts_param(task, vm, "migrateuri") != NULL ||
	       vrms_hosts_param(task, vm, "migration_network_suffix") != NULL ||
	       vrms_cib_is_true(vrms_hosts_param(task, vm, "migration_tunnelled"), false) ||
	       strstr(options, "--migrateuri") != NULL || strstr(options, "--tunnelled") != NULL;
}

int vrms_migration_check_host(struct vrms_change *change)
{
	struct vrms_task *task = change->task;
	json_auto_t *paths = json_object();
	int node = vrms_change_node(change), rc = 0;
	bool needs_names = false;

	for (const struct vrms_managed_vm *vm = task->vms; rc == 0 && vm != NULL; vm = vm->next) {
		int resource = vrms_managed_vm_resource(task, vm);

		if (resource >= 0 && vrms_check_may_migrate(task->cib, resource) &&
		    vrms_cib_may_run(task->cib, resource, node)) {
			needs_names = needs_names || !has_own_route(task, vm);
			rc = add_vm_paths(change, paths, vm, resource);
		}
	}
	return rc < 0 ? rc : try_paths(task, paths, needs_names);
}
