/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command "vrms vm choices", which lists what a new VM can use on all hosts. */
#include <fnmatch.h>
#include <unistd.h>

#include "cli/domain/hosts.h"
#include "cli/vm/commands.h"
#include "common/array.h"
#include "common/file.h"
#include "common/word_list.h"

enum { ASK_MS = 15000, FILES_MAX = 500 };

static bool is_cd(const char *path)
{
	return fnmatch("*.iso", path, FNM_CASEFOLD) == 0;
}

/* Returns {path: format} of the disks of all VMs, and adds their directories to `directories`. */
static json_t *find_disks(struct vrms_task *task, json_t *directories)
{
	json_t *disks = vrms_task_own(task, json_object());

	for (const struct vrms_managed_vm *vm = task->vms; vm != NULL; vm = vm->next) {
		json_object_update(disks, vm->disks);
	}
	VRMS_EACH_MEMBER (path, format, disks) {
		if (path[0] == '/' && !vrms_starts_with(path, "/dev/") && !is_cd(path)) {
			const char *directory = vrms_task_slice(task, path, strrchr(path, '/'));

			vrms_field_append(directories, vrms_field_lists(directories, directory)
							   ? NULL
							   : directory);
		}
	}
	return disks;
}

/* Returns the names that all answers have with the same value under `key`. */
static json_t *find_common(struct vrms_task *task, const json_t *answers, const char *key)
{
	json_t *names = vrms_task_own(task, json_array());

	VRMS_EACH_MEMBER (name, value, json_object_get(json_array_get(answers, 0), key)) {
		bool is_common = true;

		VRMS_EACH (answer, answers) {
			is_common &= json_equal(value, vrms_field_inner(answer, key, name));
		}
		vrms_field_append(names, is_common ? name : NULL);
	}
	return names;
}

/* Adds the CDs and the unused disk images in a directory and in its subdirectories. */
static void add_files(struct vrms_task *task, const char *directory, const json_t *disks)
{
	glob_t found VRMS_CLEANUP(globfree) =
	    vrms_glob(GLOB_BRACE, "%s/{,*/}*.{iso,ISO,qcow2,img}", directory);

	for (size_t i = 0; i < found.gl_pathc; i++) {
		const char *path = found.gl_pathv[i];
		json_t *files = json_object_get(task->report, is_cd(path) ? "cds" : "images");

		if (json_array_size(files) < FILES_MAX && !vrms_field_lists(files, path) &&
		    (is_cd(path) || !vrms_field_has(disks, path))) {
			vrms_field_append(files, path);
		}
	}
}

static int ask_hosts(struct vrms_task *task, json_t *directories, json_t *answers)
{
	const struct vrms_replies replies =
	    vrms_hosts_ask_all(task, NULL,
			       json_pack("{ss sO si}", "verb", "choices", "directories",
					 directories, "timeout_ms", ASK_MS));

	VRMS_EACH_REPLY (reply, &replies) {
		if (vrms_host_only_votes(task->cib, reply->host)) {
			continue;
		}
		if (vrms_reply_check(reply, task->error) == 0) {
			json_array_append(answers, reply->answer);
		} else if (reply->is_self) {
			return -EIO;
		} else {
			VRMS_SAY(task, "a host is left out: %s", task->error->text);
		}
	}
	return 0;
}

int vrms_work_choices(struct vrms_task *task)
{
	static const char *const kinds[] = {"groups", "directories", "networks", "cds", "images"};
	struct vrms_columns table VRMS_CLEANUP(vrms_columns_done) = {0};
	json_auto_t *directories = json_array(), *answers = json_array();
	int rc = vrms_managed_vms_open(task);

	if (rc < 0) {
		return rc;
	}
	const json_t *disks = find_disks(task, directories);

	rc = ask_hosts(task, directories, answers);
	if (rc < 0) {
		return rc;
	}
	json_object_update_new(task->report,
			       json_pack("{sO s[] sO s[] s[]}", "groups",
					 find_common(task, answers, "groups"), "directories",
					 "networks", find_common(task, answers, "networks"), "cds",
					 "images"));
	VRMS_EACH (directory, find_common(task, answers, "directories")) {
		add_files(task, json_string_value(directory), disks);
		if (access(json_string_value(directory), W_OK) == 0) {
			vrms_task_report(task, "directories", json_incref(directory));
		}
	}
	VRMS_EACH_IN (kind, kinds, VRMS_COUNT_OF(kinds)) {
		VRMS_EACH (name, json_object_get(task->report, *kind)) {
			vrms_columns_add(&table, name_at == 0 ? *kind : "",
					 json_string_value(name));
		}
	}
	vrms_task_print_table(task, &table);
	return 0;
}
