/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/config_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/script.h"
#include "cli/domain/hosts.h"
#include "cli/vm/fit.h"
#include "cli/vm/sync.h"
#include "common/alloc.h"
#include "common/file.h"
#include "common/json_output.h"
#include "common/text.h"

/* Checks that a file, whose content is `present` or NULL, is what the command has read. */
static int check_unchanged(struct vrms_task *task, const char *path, const char *present,
			   const char *old)
{
	if (old == NULL) {
		if (present != NULL) {
			return vrms_error_set(
			    task->error, -EEXIST, "%s exists already%s", path,
			    vrms_vm_sync_keeps(path)
				? "; if no resource uses it, \"vrms vm remove\" removes it"
				: "");
		}
		return 0;
	}
	char *text VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(present ?: "");
	size_t size = strlen(text);

	if (vrms_text_clean(&text, &size, path, NULL) != 0 || strcmp(text, old) != 0) {
		return vrms_error_set(task->error, -ESTALE,
				      "somebody else has changed %s meanwhile; repeat the command",
				      path);
	}
	return 0;
}

/* With COMMITTED, the CIB has to record the version. */
enum replacement { UNCHANGED, COMMITTED, ANY };

/* Replaces the current version on all hosts.  Its XML has to be `old`, except with ANY. */
static int replace_synchronized(struct vrms_task *task, const char *path, const char *xml,
				const char *old, enum replacement how)
{
	vrms_interrupt_defer();
	const struct vrms_definition_name name = vrms_definitions_name(path);
	struct vrms_shared_definition definition VRMS_CLEANUP(vrms_shared_definition_done) = {
	    .name = name.text};
	int rc = vrms_definitions_settle(task->cib, &definition, task->error);

	if (rc == 0 && how != ANY) {
		rc = check_unchanged(task, path,
				     json_string_value(json_object_get(definition.record, "xml")),
				     old);
	}
	if (rc < 0) {
		return rc;
	}
	if (how != COMMITTED || strcmp(xml, old) != 0) {
		rc = vrms_definitions_send(&definition, xml, task->error);
	}
	if (rc == 0 && !vrms_vm_sync_record(task, &definition, false) && how == COMMITTED) {
		return vrms_error_set(task->error, -EIO, "the CIB lacks the version of %s", path);
	}
	return rc;
}

static int create_shared(struct vrms_task *task, const char *path, const char *xml)
{
	vrms_interrupt_defer();
	int fd VRMS_CLEANUP(vrms_closep) =
	    open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0) {
		return vrms_error_errno(task->error, -errno, "%s", path);
	}
	int rc = vrms_file_write_text(path, xml, 0600, task->error);

	if (rc < 0) {
		unlink(path);
	}
	return rc;
}

/* The lock keeps two commands from replacing the same text.  Where the file system has no locks,
 * the comparison alone has to do. */
static int replace_shared(struct vrms_task *task, const char *path, const char *xml,
			  const char *old)
{
	vrms_interrupt_defer();
	char *real VRMS_CLEANUP(vrms_freep) = realpath(path, NULL);
	char *present VRMS_CLEANUP(vrms_freep) = NULL;
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDWR | O_CLOEXEC);
	struct stat status;

	if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK) {
		return vrms_error_set(task->error, -EAGAIN, "somebody else is changing %s", path);
	}
	int rc = vrms_text_read(path, VRMS_DOMAIN_XML_BYTES_MAX, &present, NULL, task->error);

	if (rc < 0) {
		return rc;
	}
	rc = check_unchanged(task, path, present, old);
	if (rc < 0) {
		return rc;
	}
	if (xml == NULL) {
		return vrms_file_remove(path, task->error);
	}
	return vrms_file_write_text(real ?: path, xml,
				    stat(path, &status) == 0 ? status.st_mode & 0777 : 0600,
				    task->error);
}

/* Replaces the file's content `old` by `xml`.  NULL stands for a file that does not exist. */
static int replace(struct vrms_task *task, const char *path, const char *xml, const char *old)
{
	if (vrms_vm_sync_keeps(path)) {
		return replace_synchronized(task, path, xml, old, UNCHANGED);
	}
	return old == NULL ? create_shared(task, path, xml) : replace_shared(task, path, xml, old);
}

bool vrms_config_is_used(const struct vrms_task *task, const char *path)
{
	char *real VRMS_CLEANUP(vrms_freep) = realpath(path, NULL);

	for (int i = 0; real != NULL && i < vrms_cib_resource_count(task->cib); i++) {
		char *other VRMS_CLEANUP(vrms_freep) =
		    realpath(vrms_cib_param(task->cib, i, VRMS_CIB_NONE, "config") ?: "", NULL);

		if (other != NULL && strcmp(real, other) == 0) {
			return true;
		}
	}
	return false;
}

/* `written` is the file's path, a NUL, and the XML that the command has put there.  The undo
 * replaces only that XML.  A new file stays if another command has made a resource for it. */
static int undo_put(struct vrms_task *task, const char *written, const char *old)
{
	int rc = old == NULL ? vrms_task_refresh(task) : 0;

	if (rc < 0 && task->cib != NULL) {
		return rc;
	}
	if (rc == 0 && old == NULL && vrms_config_is_used(task, written)) {
		return vrms_error_set(task->error, -EBUSY, "a resource uses %s", written);
	}
	return replace(task, written, old, written + strlen(written) + 1);
}

/* Checks that every host has the new file.  A host without vrmsd cannot be asked.  It is given the
 * benefit of the doubt for a file in a shared folder, but it cannot have a file that vrmsd
 * synchronizes. */
static int check_copies(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *xml,
			const char *advice)
{
	json_t *request =
	    json_pack("{ss ss ss}", "verb", "compare", "path", vm->config, "xml", xml);
	const struct vrms_replies replies = vrms_hosts_ask_all(task, vm, request);
	json_auto_t *problems = json_array();

	VRMS_EACH_REPLY (reply, &replies) {
		if (reply->failure != NULL && vrms_fit_may_run_on(task, vm, reply->host) &&
		    (vrms_vm_sync_keeps(vm->config) || reply->is_self || !reply->is_direct)) {
			VRMS_PROBLEM(problems, "%s: %s", reply->host, reply->failure);
		}
	}
	vrms_task_print_all(task, "reasons", problems);
	if (json_array_size(problems) > 0 && !vrms_vm_options(task)->force) {
		return vrms_error_set(task->error, -ENODEV,
				      "the definition has not reached every host%s", advice);
	}
	return 0;
}

/* Prints the lines of --dry-run.  A file that vrmsd synchronizes is edited by hand and taken up. */
static int print_put(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *xml,
		     bool is_new)
{
	const char *argv[VRMS_HOSTS_ARGS_MAX], *path = vm->config;

	if (vm->id == NULL) {
		int count = vrms_hosts_virsh(task, vm, "define", argv);

		if (count < 0) {
			return count;
		}
		const char **domain = argv + count - 2; /* "--domain NAME" */

		domain[0] = "--file";
		domain[1] = "/dev/stdin";
		vrms_script_pipe(task, argv, xml);
		return 0;
	}
	if (!vrms_vm_sync_keeps(path)) {
		vrms_script_write(task, path, xml, is_new);
		return 0;
	}
	vrms_task_print_command(task, is_new ? VRMS_ARGV("mkdir", "-p", VRMS_DEFINITIONS_FOLDER)
					     : VRMS_ARGV("chmod", "600", path));
	vrms_script_write(task, path, xml, is_new);
	vrms_task_print_command(task, VRMS_ARGV("vrms", "vm", "sync", path));
	return 0;
}

static int explain_new(struct vrms_task *task, int rc)
{
	if (rc == -ECONNREFUSED) {
		return vrms_error_wrap(task->error, rc,
				       "the definition cannot be copied to the other hosts; start "
				       "vrmsd, or name a shared directory with --config-folder");
	}
	return rc;
}

int vrms_config_check_new(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	if (vm->id == NULL || task->options.dry_run) {
		return 0;
	}
	const struct vrms_definition_name name = vrms_definitions_name(vm->config);
	struct vrms_shared_definition definition VRMS_CLEANUP(vrms_shared_definition_done) = {
	    .name = name.text};

	if (access(vm->config, F_OK) == 0) {
		return check_unchanged(task, vm->config, "", NULL);
	}
	if (vrms_vm_sync_keeps(vm->config)) {
		return explain_new(task,
				   vrms_definitions_settle(task->cib, &definition, task->error));
	}
	const char *directory =
	    vrms_task_text(task, "%.*s/", (int)(strrchr(vm->config, '/') - vm->config), vm->config);

	if (access(directory, W_OK) != 0) {
		return vrms_error_errno(task->error, -errno, "%s", directory);
	}
	return 0;
}

int vrms_config_put(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *xml,
		    const char *old)
{
	const char *path = vm->config;
	int rc = 0;

	if (vrms_vm_sync_keeps(path)) {
		rc = vrms_shared_definition_check(vrms_definitions_name(path).text, xml,
						  task->error);
	}
	if (rc < 0) {
		return rc;
	}
	if (vm->id != NULL && old == NULL && access(path, F_OK) == 0) {
		return check_unchanged(task, path, "", NULL);
	}
	vrms_json_output_note_change();
	if (task->options.dry_run) {
		return print_put(task, vm, xml, old == NULL);
	}
	if (vm->id == NULL) {
		return vrms_hosts_ask(task, vm, vm->host,
				      json_pack("{ss ss}", "verb", "define", "xml", xml), NULL);
	}
	rc = replace(task, path, xml, old);
	if (rc < 0) {
		return old == NULL ? explain_new(task, rc) : rc;
	}
	vrms_task_push_undo(task, undo_put, vrms_task_text(task, "%s%c%s", path, '\0', xml), old,
			    old != NULL                ? "vrms vm edit %s # back to what it was"
			    : vrms_vm_sync_keeps(path) ? "vrms vm remove %s"
						       : "rm %s",
			    old != NULL ? vm->id : vrms_task_quote(task, path));
	return check_copies(task, vm, xml, "; --force leaves the copying to you");
}

int vrms_config_commit(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *xml,
		       const char *old)
{
	bool is_same = strcmp(xml, old) == 0;

	if (!is_same) {
		vrms_json_output_note_change();
	}
	if (vm->id == NULL) {
		return is_same ? 0 : vrms_config_put(task, vm, xml, old);
	}
	if (vrms_vm_sync_keeps(vm->config)) {
		return replace_synchronized(task, vm->config, xml, old, COMMITTED);
	}
	int rc = is_same ? 0 : replace_shared(task, vm->config, xml, old);

	return rc < 0 ? rc : check_copies(task, vm, xml, "");
}

/* Only a change tells a shared file from equal copies, so the file gets an empty line for a moment.
 */
int vrms_config_check_shared(struct vrms_task *task, const struct vrms_managed_vm *vm,
			     const char *xml)
{
	struct vrms_xml_edit now VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	const char *probe = vrms_task_text(task, "%s\n", xml);

	if (vm->id == NULL || vrms_vm_sync_keeps(vm->config)) {
		int rc = vrms_managed_vm_read(task, vm, &now);

		return rc < 0 ? rc : check_unchanged(task, "the definition", now.text, xml);
	}
	if (replace_shared(task, vm->config, probe, xml) < 0) {
		return -ESTALE;
	}
	int rc = check_copies(task, vm, probe,
			      "; keep it in a shared directory or in " VRMS_DEFINITIONS_FOLDER);

	return replace_shared(task, vm->config, xml, probe) < 0 ? -ESTALE : rc;
}

int vrms_config_remove(struct vrms_task *task, const char *path)
{
	if (!vrms_vm_sync_keeps(path)) {
		VRMS_SAY(task, "%s stays: vrmsd does not keep it", path);
		return 0;
	}
	if (task->options.dry_run) {
		return vrms_task_call(task, VRMS_ARGV("vrms", "vm", "remove", "--trash",
						      vrms_vm_options(task)->trash, path));
	}
	/* The CIB no longer has the resource, so no version in it can keep the file from going. */
	int rc = vrms_task_refresh(task);

	return rc < 0 ? rc : replace_synchronized(task, path, NULL, NULL, ANY);
}
