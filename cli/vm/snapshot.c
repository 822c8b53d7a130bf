/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrms vm snapshot, snapshots, revert: restore points of vrms-backup that are kept. */
#include <time.h>

#include "cli/domain/backups.h"
#include "cli/vm/commands.h"
#include "cli/vm/disks.h"
#include "cli/domain/hosts.h"

enum { LIST_MS = 300000, READ_MIB_PER_S = 200 };

/* To vrms-backup a VM without points is an error; the whole list tells that from any other. */
static int open_points(struct vrms_errand *errand, struct vrms_machine **ret_machine,
		       json_t **ret_points)
{
	int rc = vrms_machine_open(errand, ret_machine);

	if (rc < 0 ||
	    vrms_backups_query(errand, "list", (*ret_machine)->name, LIST_MS, ret_points) == 0) {
		return rc;
	}
	rc = vrms_backups_query(errand, "list", NULL, LIST_MS, ret_points);
	for (size_t i = json_array_size(*ret_points); i-- > 0;) {
		if (!vrms_field_is(json_array_get(*ret_points, i), "vm", (*ret_machine)->name)) {
			json_array_remove(*ret_points, i);
		}
	}
	return rc;
}

/* The newest of that name, or "@3". */
static const json_t *find_point(struct vrms_errand *errand, const json_t *points, const char *name)
{
	for (size_t i = json_array_size(points); i-- > 0;) {
		const json_t *point = json_array_get(points, i);

		if (strcmp(vrms_field_text(point, "note"), name) == 0 ||
		    strcmp(vrms_backups_name(errand, "", point), name) == 0) {
			return point;
		}
	}
	return NULL;
}

static const char *name_by_time(struct vrms_errand *errand, const char *prefix)
{
	time_t now = time(NULL);
	struct tm parts;
	char text[32];

	strftime(text, sizeof(text), "%Y%m%d-%H%M%S", localtime_r(&now, &parts));
	return vrms_errand_text(errand, "%s%s", prefix, text);
}

static void tell_raw_disks(struct vrms_errand *errand, const struct vrms_machine *machine)
{
	struct vrms_blueprint blueprint VRMS_CLEANUP(vrms_blueprint_done) = {0};
	int rc = vrms_machine_read(errand, machine, &blueprint);

	for (size_t i = 0; rc == 0 && i < blueprint.domain->drive_count; i++) {
		const struct vrms_domain_drive *drive = &blueprint.domain->drives[i];
		const char *path = drive->path;
		long long mib =
		    drive->device == VRMS_DRIVE_REMOVABLE || strcmp(drive->format, "qcow2") == 0
			? 0
			: vrms_disks_bytes(path) >> 20;

		if (mib > 0) {
			vrms_errand_say(errand, "notes",
					"%s is raw and keeps no record of changes: all %lld MiB "
					"are read, in %lld s at %d MiB/s",
					path, mib, mib / READ_MIB_PER_S + 1, READ_MIB_PER_S);
		}
	}
}

int vrms_work_snapshot(struct vrms_errand *errand)
{
	const char *name = errand->word_count > 1 ? errand->words[1] : name_by_time(errand, "");
	struct vrms_machine *machine = NULL;
	json_t *points = NULL, *point = NULL;
	int rc = open_points(errand, &machine, &points);

	if (rc < 0) {
		return rc;
	}
	if (name[0] == '@' || find_point(errand, points, name) != NULL) {
		return vrms_error_set(errand->error, -EEXIST, "the name '%s' %s", name,
				      name[0] == '@' ? "would be read as the number of a point"
						     : "is that of another snapshot");
	}
	tell_raw_disks(errand, machine);
	rc = vrms_backups_take(errand, machine, name, true, &point);
	if (rc < 0 || point == NULL) {
		return rc;
	}
	json_object_set(errand->report, "point", point);
	vrms_errand_say(errand, "results",
			"%s: snapshot '%s' is the restore point @%lld, of disks and not of memory "
			"(consistency: %s, %.1f s)",
			machine->name, name, vrms_field_int(point, "sequence"),
			vrms_field_text(point, "consistency"),
			(double)vrms_errand_elapsed_ms(errand) / 1000);
	return json_array_size(json_object_get(point, "missing")) == 0
		   ? 0
		   : vrms_error_set(
			 errand->error, VRMS_ERRAND_NOT_SO,
			 "the point is incomplete; \"vrms backup show\" names what it lacks");
}

int vrms_work_snapshots(struct vrms_errand *errand)
{
	struct vrms_machine *machine = NULL;
	json_t *points = NULL, *point;
	json_auto_t *kept = json_array();
	json_auto_t *table = json_pack("[[ssss]]", "snapshot", "point", "taken", "consistency");
	size_t i;
	int rc = open_points(errand, &machine, &points);

	json_array_foreach(points, i, point)
	{
		if (json_is_true(json_object_get(point, "keep"))) {
			json_array_append(kept, point);
			json_array_append_new(
			    table,
			    json_pack("[ssss]", vrms_field_text(point, "note"),
				      vrms_backups_name(errand, "", point),
				      vrms_errand_time(errand, vrms_field_int(point, "time")),
				      vrms_field_text(point, "consistency")));
		}
	}
	if (rc == 0) {
		json_object_set(errand->report, "snapshots", kept);
		vrms_list_print(errand, table);
	}
	return rc;
}

/* Where disks are written comes from today's definition, never from the repository. */
static int match_disks(struct vrms_errand *errand, const struct vrms_blueprint *blueprint,
		       const json_t *point, json_t *targets)
{
	const struct vrms_domain_xml *domain = blueprint->domain;

	for (size_t i = 0; i < domain->drive_count; i++) {
		const struct vrms_domain_drive *drive = &domain->drives[i];
		const json_t *part = vrms_backups_part(point, drive->target);

		if (!vrms_blueprint_owns(blueprint, drive)) {
			continue;
		}
		if (part == NULL || drive->path[0] == '\0' || drive->is_encrypted ||
		    strcmp(vrms_field_text(part, "format"), vrms_disks_format(drive)) != 0) {
			return vrms_error_set(errand->error, -ENOTSUP,
					      "the disk %s %s; \"vrms backup restore\" can put "
					      "back what the point has",
					      drive->target,
					      part == NULL ? "is not in the point"
							   : "has no path, is encrypted, or has "
							     "another format than in the point");
		}
		json_object_set_new(targets, drive->target, json_string(drive->path));
	}
	if (json_object_size(targets) == 0) {
		return vrms_error_set(errand->error, -ENOENT, "%s has no disk of its own",
				      domain->name);
	}
	if (domain->nvram[0] != '\0' && vrms_backups_part(point, "nvram") != NULL) {
		json_object_set_new(targets, "nvram", json_string(domain->nvram));
	}
	if (domain->uuid[0] != '\0' && strcmp(domain->uuid, vrms_field_text(point, "uuid")) != 0) {
		return vrms_errand_confirm(errand, "the point is of another VM that had this name");
	}
	return 0;
}

static int start_again(struct vrms_errand *errand, const char *name, const char *old)
{
	struct vrms_machine *machine = NULL;

	(void)old;
	return vrms_machine_find(errand, name, &machine) ?: vrms_power_on(errand, machine);
}

static int put_back(struct vrms_errand *errand, struct vrms_machine *machine, const json_t *point,
		    json_t *targets)
{
	const char *before = name_by_time(errand, "before-revert-");
	bool was_up = !vrms_machine_is(machine, "stopped");
	json_t *saved = NULL;
	int rc = vrms_power_off(errand, machine, errand->options.force);

	if (rc == 0 && was_up) {
		vrms_errand_push_undo(
		    errand,
		    (struct vrms_errand_undo){
			start_again, machine->id ?: machine->name,
			.by_hand = vrms_errand_text(errand, "vrms vm start %s",
						    vrms_errand_argument(errand, machine->name))});
	}
	if (rc == 0 && !errand->options.no_save) {
		rc = vrms_backups_take(errand, machine, before, true, &saved)
			 ?: vrms_errand_sleep(errand, 0);
		if (rc < 0) {
			return vrms_error_wrap(errand->error, rc,
					       "nothing is reverted (--no-save does without a "
					       "snapshot of the present state)");
		}
		vrms_errand_say(errand, "notes", "the state until now is the snapshot '%s'",
				before);
	}
	if (rc < 0) {
		return rc;
	}
	errand->undo_count = 0; /* what is half restored must not start */
	rc = vrms_backups_restore(errand, machine, vrms_backups_name(errand, machine->name, point),
				  targets);
	if (rc < 0) {
		return vrms_error_wrap(
		    errand->error, rc,
		    "%s stays stopped, for its disks may be half restored; revert it again",
		    machine->name);
	}
	rc = machine->id == NULL ? 0 : vrms_errand_refresh(errand);
	return rc < 0 || !was_up ? rc : vrms_power_on(errand, machine);
}

int vrms_work_revert(struct vrms_errand *errand)
{
	struct vrms_blueprint blueprint VRMS_CLEANUP(vrms_blueprint_done) = {0};
	struct vrms_machine *machine = NULL;
	json_auto_t *targets = json_object();
	json_t *points = NULL;
	int rc = open_points(errand, &machine, &points);
	const json_t *point = find_point(errand, points, errand->words[1]);

	if (rc < 0 || point == NULL) {
		return rc
			   ?: vrms_error_set(
				  errand->error, -ENOENT,
				  "%s has no snapshot '%s'; \"vrms vm snapshots\" lists them",
				  machine->name, errand->words[1]);
	}
	rc =
	    vrms_machine_check_here(errand, machine) ?: vrms_machine_check_lasting(errand, machine);
	rc = rc ?: vrms_machine_read(errand, machine, &blueprint);
	rc = rc ?: match_disks(errand, &blueprint, point, targets);
	rc = rc < 0 || !errand->options.no_save
		 ? rc
		 : vrms_errand_confirm(errand, "the present content of the disks would be lost");
	rc = rc ?: put_back(errand, machine, point, targets);
	if (rc == 0) {
		vrms_errand_say(errand, "results", "%s: its disks are those of %s", machine->name,
				vrms_errand_time(errand, vrms_field_int(point, "time")));
		vrms_machine_tell(errand, machine, NULL);
	}
	return rc;
}
