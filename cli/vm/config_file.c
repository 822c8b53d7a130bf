/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/config_file.h"

#include <sys/stat.h>
#include <unistd.h>

#include "cli/status/definitions.h"
#include "cli/domain/hosts.h"
#include "cli/domain/explain.h"
#include "common/file.h"

static bool may_run_on(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *host)
{
	int resource = vrms_managed_vm_resource(task, vm);

	if (vm->id == NULL) {
		return strcmp(host, vm->host) == 0;
	}
	if (task->options.only != NULL) {
		return strstr(vrms_task_text(task, ",%s,", task->options.only),
			      vrms_task_text(task, ",%s,", host)) != NULL;
	}
	int node = vrms_cib_find_node(task->cib, host);

	return node >= 0 && (resource < 0 || !vrms_explain_is_banned(task->cib, resource, node));
}

static int report_problems(struct vrms_task *task, const json_t *problems, const char *text)
{
	vrms_task_print_all(task, "reasons", problems);
	return json_array_size(problems) == 0 || task->options.force
		   ? 0
		   : vrms_error_set(task->error, -ENODEV, "%s", text);
}

static void report_unchecked(struct vrms_task *task, const struct vrms_managed_vm *vm,
			     const json_t *answers)
{
	for (int i = 0; task->cib != NULL && i < vrms_cib_node_count(task->cib); i++) {
		const struct vrms_cib_node *node = vrms_cib_node(task->cib, i);
		bool is_remote = vrms_field_true(json_object_get(answers, node->name), "afar");

		if ((is_remote || !node->is_online) && node->kind != VRMS_CIB_NODE_GUEST &&
		    may_run_on(task, vm, node->name)) {
			vrms_task_print(task, "notes", "%s %s", node->name,
					is_remote
					    ? "has no vrmsd: its files and bridges were not checked"
					    : "is offline and was not checked");
		}
	}
}

int vrms_config_check_hosts(struct vrms_task *task, const struct vrms_managed_vm *vm,
			    const char *xml, json_t *planned)
{
	json_auto_t *problems = json_array();
	int sharing = 0, count = 0;

	vrms_task_progress(task, "asking the hosts");
	json_t *answers =
	    vrms_hosts_ask_all(task, vm, vrms_hosts_fit_request(task, vm, xml, planned));
	json_t *home = NULL;

	VRMS_EACH_MEMBER (host, fit, answers) {
		if (may_run_on(task, vm, host)) {
			home = home ?: fit;
			vrms_hosts_add_problems(host, fit, home, problems);
			sharing += json_equal(json_object_get(fit, "unshared"),
					      json_object_get(home, "unshared"));
			count++;
		}
	}
	if (json_object_size(planned) == 0 || task->options.dry_run != NULL) {
		report_unchecked(task, vm, answers);
	}
	/* Hosts that are containers on one kernel can share a local file system.  libvirt cannot
	 * know that, and would refuse to migrate. */
	if (count > 1 && sharing == count &&
	    json_object_size(json_object_get(home, "unshared")) > 0) {
		json_object_update_missing_new(vm->params,
					       json_pack("{ss}", "migrate_options", "--unsafe"));
	}
	return report_problems(task, problems,
			       vrms_task_text(task, "%s can run %s%s",
					      count > 1 ? "not every host" : "no host", vm->name,
					      count > 1 ? "; --only NODE,... keeps it to the others"
							: ""));
}

/* Returns the name under which vrmsd synchronizes the file, or NULL if it does not. */
static const char *synchronized_name(struct vrms_task *task, const char *path)
{
	const char *file = basename(path);
	const char *name =
	    vrms_task_text(task, "%.*s", (int)((strrchr(file, '.') ?: file) - file), file);

	return strcmp(path, vrms_task_text(task, VRMS_DEFINITIONS_FOLDER "/%s.xml", name)) == 0
		   ? name
		   : NULL;
}

/* Writes the file, or removes it if xml is NULL. */
static int write_file(struct vrms_task *task, const char *path, const char *xml)
{
	const char *name = synchronized_name(task, path);
	char *real VRMS_CLEANUP(vrms_freep) = realpath(path, NULL);
	struct stat status;

	if (name != NULL) {
		return vrms_definitions_put(name, xml, task->error);
	}
	if (xml == NULL) {
		return unlink(path) < 0 ? vrms_error_errno(task->error, -errno, "%s", path) : 0;
	}
	return vrms_file_write(real ?: path, xml, strlen(xml),
			       stat(path, &status) == 0 ? status.st_mode & 0777 : 0600,
			       task->error);
}

/* Checks that every host has the new file.  A host without vrmsd cannot be asked.  It is given the
 * benefit of the doubt for a file in a shared folder, but it cannot have a file that vrmsd
 * synchronizes. */
static int check_copies(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *xml)
{
	json_t *request =
	    json_pack("{ss ss ss}", "verb", "compare", "path", vm->config, "xml", xml);
	json_t *answers = vrms_hosts_ask_all(task, vm, request);
	json_auto_t *problems = json_array();

	VRMS_EACH_MEMBER (host, answer, answers) {
		if (may_run_on(task, vm, host) && (synchronized_name(task, vm->config) != NULL ||
						   !vrms_field_true(answer, "afar"))) {
			vrms_hosts_add_problems(host, answer, NULL, problems);
		}
	}
	return report_problems(
	    task, problems,
	    "the definition has not reached every host; --force leaves the copying to you");
}

int vrms_config_put(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *xml,
		    const char *old)
{
	const char *path = vm->config, *quoted = vrms_task_quote(task, path ?: "");

	if (vm->id != NULL && old == NULL && access(path, F_OK) == 0) {
		return vrms_error_set(task->error, -EEXIST, "%s exists already", path);
	}
	if (task->options.dry_run != NULL) {
		if (vm->id == NULL) {
			vrms_task_print(task, "commands", "virsh define /dev/stdin <<'END OF XML'");
		} else {
			vrms_task_print(task, "commands", "cat >%s <<'END OF XML' # for every host",
					quoted);
		}
		vrms_task_print_lines(task, "commands",
				      vrms_task_text(task, "%s\nEND OF XML", xml));
		return 0;
	}
	if (vm->id == NULL) {
		return vrms_hosts_ask(task, vm, vm->host,
				      json_pack("{ss ss}", "verb", "define", "xml", xml), NULL);
	}
	int rc = write_file(task, path, xml);

	if (rc == -ECONNREFUSED && old == NULL) {
		return vrms_error_wrap(
		    task->error, rc,
		    "name a shared folder by --config-folder, for nothing spreads the definition");
	}
	if (rc < 0) {
		return rc;
	}
	vrms_task_push_undo(task, write_file, path, old,
			    old == NULL ? "rm %s # on every host"
					: "vrms vm edit %s # back to what it was",
			    old == NULL ? quoted : vm->id);
	return check_copies(task, vm, xml);
}

int vrms_config_remove(struct vrms_task *task, const char *path)
{
	if (synchronized_name(task, path) == NULL) {
		vrms_task_print(task, "notes", "%s stays: vrmsd does not keep it", path);
		return 0;
	}
	return task->options.dry_run != NULL ? vrms_task_call(task, VRMS_ARGV("rm", path))
					     : write_file(task, path, NULL);
}
