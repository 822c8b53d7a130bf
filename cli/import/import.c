/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command "vrms vm import", which runs its sources one after the other. */

#include <sys/stat.h>
#include <unistd.h>

#include "cli/import/files.h"
#include "cli/import/libvirt.h"
#include "cli/vm/commands.h"
#include "common/alloc.h"
#include "common/clock.h"
#include "common/units.h"

/* Returns the # of FILE.ova#ID, which is one VM of several, or NULL. */
static const char *find_member(const char *word)
{
	const char *suffix = strcasestr(word, ".ova#") ?: strcasestr(word, ".ovf#");

	return suffix == NULL || strstr(word, "://") != NULL || access(word, F_OK) == 0
		   ? NULL
		   : strchr(suffix, '#');
}

/* A VM of this host's libvirt goes before a file of the same name. */
static bool names_vm(const struct vrms_task *task, const char *word)
{
	struct vrms_task scratch VRMS_CLEANUP(vrms_task_done) = {0};
	struct vrms_managed_vm *vm = NULL;
	struct vrms_error ignored;
	struct stat status;

	if (strchr(word, '/') != NULL || find_member(word) != NULL) {
		return false;
	}
	if (!vrms_import_has_suffix(word) &&
	    (stat(word, &status) < 0 || !S_ISREG(status.st_mode))) {
		return true;
	}
	vrms_task_init(&scratch, &task->options, task->out, &ignored);
	scratch.vm_options = task->vm_options;
	return vrms_managed_vms_open(&scratch) == 0 &&
	       vrms_managed_vm_find(&scratch, word, &vm) == 0;
}

static int adopt(struct vrms_task *task)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);

	if (options->name != NULL || options->memory.bytes > 0 || options->cpu_count > 0 ||
	    options->to != NULL || options->nets.count > 0 || options->disks.count > 0 ||
	    options->firmware != NULL || options->bus != NULL || options->base ||
	    options->no_start || options->tpm || options->disk_size.bytes > 0 ||
	    vrms_seed_is_asked(options)) {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "%s is no file, and a VM of this host's libvirt is taken as it "
		    "is, without options for its name, hardware or disks",
		    task->args[0]);
	}
	return vrms_new_vm_adopt(task);
}

static vrms_import_work *choose_work(const char *source)
{
	if (strstr(source, "://") != NULL) {
		return vrms_import_libvirt_host;
	}
	return strcasecmp(strrchr(source, '.') ?: "", ".xml") == 0 ? vrms_import_libvirt_file
								   : vrms_import_files;
}

/* For a file with several VMs it only appends a source for each of them to `members`. */
static int import_one(struct vrms_task *task, json_t *answers, json_t *members)
{
	if (names_vm(task, task->args[0])) {
		return adopt(task);
	}
	struct vrms_import_job *job = vrms_task_adopt(task, vrms_xcalloc(1, sizeof(*job)));
	int rc = vrms_managed_vms_open(task);

	if (rc < 0) {
		return rc;
	}
	if (vrms_new_vm_confirm_standalone(task) < 0) {
		return -ECANCELED;
	}
	const char *mark = find_member(task->args[0]);

	job->task = task;
	job->source = mark == NULL ? task->args[0] : vrms_task_slice(task, task->args[0], mark);
	job->vm.member = mark == NULL ? NULL : mark + 1;
	job->answers = answers;
	job->problems = vrms_task_own(task, json_array());
	job->new_vm.plan = vrms_task_own(task, json_object());
	rc = choose_work(job->source)(job);
	vrms_new_vm_done(&job->new_vm);
	char *rest = rc == -ENOTUNIQ && job->vm.disk_count == 0 ? job->vm.members : NULL;

	while (rest != NULL && rest[0] != '\0') {
		json_array_append_new(members,
				      json_string_nocheck(vrms_task_text(task, "%s#%s", job->source,
									 strsep(&rest, "\n"))));
	}
	return rc;
}

/* Runs one source in a task of its own, and appends that task's report to "sources". */
static int run_source(struct vrms_task *command, const char *source, json_t *answers,
		      json_t *members)
{
	struct vrms_task task VRMS_CLEANUP(vrms_task_done) = {0};
	/* The steps change the options, which must not affect the next source. */
	struct vrms_vm_options options = *vrms_vm_options(command);

	vrms_task_init(&task, &command->options, command->out, command->error);
	task.vm_options = &options;
	task.args = (char *[]){(char *)source};
	task.arg_count = 1;
	vrms_field_set_text(task.report, "source", task.args[0]);
	int64_t began_ms = task.began_ms;
	int rc = import_one(&task, answers, members);

	if (json_array_size(members) > 0) {
		return rc;
	}
	if (rc < 0) {
		vrms_task_undo_all(&task);
	}
	vrms_field_set_bool(task.report, "holds", rc == 0);
	vrms_field_set_int(task.report, "took_ms", vrms_now_ms() - began_ms);
	vrms_task_report(command, "sources", json_incref(task.report));
	return rc;
}

static void print_summary(struct vrms_task *task)
{
	const char *success = task->options.dry_run         ? "can be imported"
			      : vrms_vm_options(task)->base ? "base copied"
							    : "imported";

	VRMS_EACH (report, json_object_get(task->report, "sources")) {
		const char *source = vrms_field_text(report, "source");

		if (vrms_field_true(report, "holds")) {
			vrms_task_print(task, "results", "%s: %s (%s)", source, success,
					vrms_units_span(vrms_field_int(report, "took_ms")).text);
		} else {
			vrms_task_print(task, "results", "%s: not imported: %s", source,
					vrms_field_text(report, "error"));
		}
	}
}

static int check_several(struct vrms_task *task, const char *example)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);

	if (options->name != NULL || options->disks.count > 0) {
		return vrms_error_set(task->error, -EINVAL,
				      "--name and --disk are for one source, such as %s", example);
	}
	if (options->addresses.count > 0) {
		return vrms_error_set(task->error, -EINVAL,
				      "--address is for one source, such as %s", example);
	}
	return 0;
}

int vrms_work_import(struct vrms_task *task)
{
	json_t *answers = vrms_task_own(task, json_object());
	json_t *sources = vrms_task_own(task, json_array());
	int count = task->arg_count, done_count = 0, rc = 0;

	if (count == 1 && names_vm(task, task->args[0])) {
		return adopt(task);
	}
	/* Several sources end with a summary, and another host may ask for a password. */
	if (count > 1 || choose_work(task->args[0]) == vrms_import_libvirt_host) {
		vrms_interrupt_defer();
	}
	for (int i = 0; i < count; i++) {
		json_array_append_new(sources, json_string_nocheck(task->args[i]));
	}
	for (size_t i = 0; i < json_array_size(sources) && (rc = vrms_task_sleep(task, 0)) == 0;
	     i++) {
		const char *source = json_string_value(json_array_get(sources, i));
		json_auto_t *members = json_array();

		if (count > 1 && check_several(task, source) < 0) {
			return -EINVAL;
		}
		int result = run_source(task, source, answers, members);

		if (json_array_size(members) > 0) {
			count += (int)json_array_size(members) - 1;
			json_array_extend(sources, members);
		} else if (count == 1) {
			return result;
		}
		done_count += result == 0;
	}
	print_summary(task);
	if (done_count != count) {
		return vrms_error_set(task->error, rc < 0 ? rc : -EIO,
				      "%d of %d sources %s imported", count - done_count, count,
				      task->options.dry_run ? "cannot be" : "were not");
	}
	return 0;
}
