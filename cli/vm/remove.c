/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrms vm remove. */
#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cli/domain/backups.h"
#include "cli/vm/commands.h"
#include "cli/vm/config_file.h"
#include "cli/vm/disks.h"
#include "cli/domain/hosts.h"
#include "common/file.h"

enum { TRASH_DAYS = 30 };

static void empty_trash(const char *folder)
{
	DIR *files = opendir(folder);
	struct stat status;

	if (files == NULL) {
		return;
	}
	for (const struct dirent *file; (file = readdir(files)) != NULL;) {
		if (fnmatch("*.removed-*Z.xml", file->d_name, 0) == 0 &&
		    fstatat(dirfd(files), file->d_name, &status, 0) == 0 &&
		    time(NULL) - status.st_mtime > (time_t)TRASH_DAYS * 86400) {
			unlinkat(dirfd(files), file->d_name, 0);
		}
	}
	closedir(files);
}

static int keep_definition(struct vrms_errand *errand, const char *name, const char *xml)
{
	const char *folder = errand->options.trash;
	const char *path = vrms_errand_text(errand, "%s/%.200s.removed-%s.xml", folder, name,
					    vrms_errand_date(errand, 0));

	if (errand->options.dry_run != NULL || xml == NULL) {
		return 0;
	}
	empty_trash(folder);
	int rc = vrms_file_mkdir_all(folder, 0755, errand->error)
		     ?: vrms_file_write(path, xml, strlen(xml), 0600, errand->error);

	if (rc == 0) {
		vrms_errand_say(errand, "notes", "the definition is kept for %d days: %s",
				TRASH_DAYS, path);
	}
	return rc;
}

/* No option answers this question. */
static int ask_for_name(struct vrms_errand *errand, const struct vrms_machine *machine,
			const json_t *paths)
{
	for (size_t i = 0; i < json_array_size(paths); i++) {
		vrms_errand_say(errand, "effects", "%s would be deleted",
				json_string_value(json_array_get(paths, i)));
	}
	if (json_array_size(paths) == 0 || errand->options.dry_run != NULL ||
	    strcmp(vrms_errand_prompt(errand,
				      "To delete these files for good, type the VM's name:"),
		   machine->name) == 0) {
		return 0;
	}
	return vrms_error_set(errand->error, -ECANCELED,
			      "the answer is not '%s': nothing was removed", machine->name);
}

static int plan(struct vrms_errand *errand, const struct vrms_machine *machine,
		struct vrms_blueprint *blueprint, json_t *paths)
{
	if (errand->options.wipe && !errand->options.delete_disks) {
		return vrms_error_set(errand->error, -EINVAL, "--wipe needs --delete-disks");
	}
	int rc = vrms_machine_read(errand, machine, blueprint);

	if (errand->options.delete_disks) {
		rc = rc ?: vrms_machine_check_here(errand, machine);
		rc = rc ?: vrms_disks_plan_deletion(errand, blueprint, paths);
		return rc ?: ask_for_name(errand, machine, paths);
	}
	if (rc < 0 &&
	    machine->id != NULL) { /* a resource without a definition must be able to go */
		vrms_errand_say(errand, "notes", "%s", errand->error->text);
		return 0;
	}
	return rc;
}

static int take_out(struct vrms_errand *errand, struct vrms_machine *machine)
{
	struct vrms_deltas deltas = {0};
	int rc = vrms_machine_check_lasting(errand, machine);
	bool is_transient = rc == -ENOTSUP;

	rc = rc < 0 && !is_transient ? rc : vrms_power_off(errand, machine, errand->options.force);
	if (rc < 0) {
		return rc;
	}
	if (machine->id == NULL) {
		rc = is_transient ? 0 : vrms_hosts_act(errand, machine, "undefine");
		return rc ?: vrms_backups_set_policy(errand, machine->name, NULL);
	}
	VRMS_DELTA(&deltas, DELETE, machine->id);
	rc = vrms_commit(errand, &deltas, true);
	if (rc < 0) {
		return vrms_error_wrap(errand->error, rc, "%s is stopped, and not removed",
				       machine->name);
	}
	rc = vrms_config_remove(errand, machine->config);
	return rc < 0
		   ? vrms_error_wrap(errand->error, rc,
				     "the resource is gone; %s and the disks stay", machine->config)
		   : 0;
}

int vrms_work_remove(struct vrms_errand *errand)
{
	struct vrms_blueprint blueprint VRMS_CLEANUP(vrms_blueprint_done) = {0};
	struct vrms_machine *machine = NULL;
	json_auto_t *paths = json_array();
	int rc =
	    errand->options.keep_disks && errand->options.delete_disks
		? vrms_error_set(errand->error, -EINVAL, "one of --keep-disks and --delete-disks")
		: vrms_machine_open(errand, &machine);

	rc = rc ?: plan(errand, machine, &blueprint, paths);
	rc = rc ?: keep_definition(errand, machine->name, blueprint.text);
	rc = rc ?: take_out(errand, machine);
	rc = rc ?: vrms_disks_delete(errand, paths);
	if (rc == 0) {
		machine->state = "removed";
		vrms_commit_relist(errand);
		vrms_machine_tell(errand, machine,
				  json_array_size(paths) > 0
				      ? "removed, and those files are deleted"
				      : "removed; its disks stay");
	}
	return rc;
}
