/* command_restore.c - restore, export.
 *
 * All that can be refused is refused here, before restore_write.h touches anything of the VM.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/command/restore_cluster.h"
#include "backup/command/restore_update.h"
#include "backup/command/restore_write.h"
#include "backup/disk/space.h"
#include "backup/vm/live_list.h"
#include "common/alloc.h"
#include "common/file.h"

enum { EXIT_LOSSES = 1 };

struct request {
	struct vrms_cli *cli; /* a copy, because a repeated command implies --overwrite */
	const struct vrms_point *point;
	struct vrms_restored_vm restored_vm;
	struct vrms_restore_job job;
	char *folder;                       /* --output, absolute; NULL: none */
	struct vrms_definition_disk *moves; /* the disks of job.definition; paths are ours */
};

static void request_done(struct request *request)
{
	struct vrms_restore_job *job = &request->job;

	for (size_t i = 0; i < job->definition.disk_count; i++) {
		free((void *)(uintptr_t)request->moves[i].path);
	}
	for (size_t i = 0; i < job->place_count; i++) {
		vrms_restore_place_done(&job->places[i]);
	}
	free(request->moves);
	free(job->places);
	vrms_lv_use_done(&job->volumes);
	vrms_restored_vm_done(&request->restored_vm);
	free(request->folder);
	free(job->xml);
	free(job->config);
}

/* libvirt wants absolute paths.  Only the folder is resolved: the file may not exist yet, and what
 * a device's name is a link to changes with each boot. */
static int note_move(struct request *request, const struct vrms_restore_place *place,
		     struct vrms_error *error)
{
	const char *path = place->inventory.items->name;

	if (!request->cli->define || !place->part->is_disk ||
	    vrms_image_is_uri(path)) { /* stays where it was: vrms_restore_check_disks() */
		return 0;
	}
	const char *name = strrchr(path, '/');
	char folder[PATH_MAX], real[PATH_MAX];

	snprintf(folder, sizeof(folder), "%.*s/", (int)(name - path), path);
	if (place->path[0] != '/' && realpath(folder, real) == NULL) {
		return vrms_error_errno(error, -errno, "%s", place->path);
	}
	char *absolute =
	    place->path[0] == '/' ? vrms_xstrdup(path) : vrms_xasprintf("%s%s", real, name);

	request->moves[request->job.definition.disk_count++] =
	    (struct vrms_definition_disk){place->part->name, absolute, place->format,
					  place->is_luks};
	return 0;
}

static int refuse_same_place(const struct request *request, const struct vrms_restore_place *place,
			     struct vrms_error *error)
{
	for (const struct vrms_restore_place *other = request->job.places; other < place; other++) {
		if (vrms_item_is_same(other->inventory.items, place->inventory.items)) {
			return vrms_error_set(error, -EINVAL,
					      "'%s' and '%s' would both be written to '%s'",
					      other->part->name, place->part->name, place->path);
		}
	}
	return 0;
}

static int find_places(struct request *request, struct vrms_error *error)
{
	size_t count = request->point->part_count;

	request->job.places = vrms_xcalloc(count + 1, sizeof(*request->job.places));
	request->moves = vrms_xcalloc(count + 1, sizeof(*request->moves));
	request->job.definition.disks = request->moves;
	request->job.definition.has_links_down = request->cli->links_down;
	for (size_t i = 0; i < count; i++) {
		struct vrms_restore_place *place = &request->job.places[request->job.place_count];
		int rc = vrms_restore_place_find(&request->job.request, &request->point->parts[i],
						 place, error);

		if (rc < 0 || place->path == NULL) {
			vrms_restore_place_done(place);
		} else {
			request->job.place_count++;
			rc = place->part->is_disk ? refuse_same_place(request, place, error) : 0;
		}
		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

/* Before anything is changed, and all disks together. */
static int check_targets(struct request *request, struct vrms_error *error)
{
	struct vrms_space_want wants[VRMS_SPACE_WANTS_MAX];
	size_t count = 0;

	for (size_t i = 0; i < request->job.place_count; i++) {
		struct vrms_restore_place *place = &request->job.places[i];
		int rc = vrms_restore_check_target(&request->job.request, place, error);

		if (rc == 0) {
			rc = note_move(request, place, error);
		}
		if (rc < 0) {
			return rc;
		}
		if (place->part->is_disk && !place->is_direct && count < VRMS_SPACE_WANTS_MAX &&
		    !vrms_restore_may_update(&request->job.request, place)) {
			wants[count++] = (struct vrms_space_want){place->file, place->part};
		}
	}
	return request->cli->force
		   ? 0
		   : vrms_space_check(request->job.request.repository, wants, count, error);
}

/* Does the VM of that name get other disks, or other content in one of its own? */
static bool changes_disks(const struct request *request)
{
	for (size_t i = 0; i < request->job.place_count; i++) {
		const struct vrms_restore_place *place = &request->job.places[i];

		if (place->part->is_disk &&
		    (place->own_item != NULL ||
		     vrms_image_is_same(place->path, place->part->source))) {
			return true;
		}
	}
	return request->cli->define;
}

static bool touches_vm(const struct request *request)
{
	return request->cli->cluster_config || request->job.changes_disks;
}

/* Only a new definition needs libvirt.  New files in a folder need no knowledge of any VM. */
static int probe(struct request *request, struct vrms_error *error)
{
	const struct vrms_cli *cli = request->cli;

	if (cli->output != NULL && cli->disks.count == 0 && !cli->overwrite && !cli->define &&
	    !cli->cluster_config) {
		return 0;
	}
	return cli->define ? vrms_restored_vm_probe(&request->restored_vm, error)
			   : vrms_restored_vm_try_probe(&request->restored_vm, error);
}

static int refuse_running(struct request *request, struct vrms_error *error)
{
	return request->restored_vm.is_active && touches_vm(request)
		   ? vrms_error_set(error, -EBUSY,
				    "VM '%s' is running: stop it first, or restore to another name",
				    request->restored_vm.vm)
		   : 0;
}

/* An outdated definition may name disks that the VM no longer has, and the cluster would not accept
 * the changes that the restore makes to it. */
static int refuse_outdated(const struct request *request, struct vrms_error *error)
{
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_error why = {0};

	return request->job.changes_disks &&
		       vrms_stopped_read(request->restored_vm.vm, &xml, &why) == -ESTALE
		   ? vrms_error_set(error, -ESTALE, "%s", why.text)
		   : 0;
}

/* QEMU may run as a user of its own, and must get through to its images. */
static int open_folder(struct request *request, struct vrms_error *error)
{
	const char *output = request->cli->output;
	int rc = output != NULL ? vrms_file_mkdir_all(output, 0711, error) : 0;

	if (rc < 0 || output == NULL) {
		return rc;
	}
	request->folder = realpath(output, NULL);
	request->restored_vm.folder = request->folder;
	return request->folder == NULL ? vrms_error_errno(error, -errno, "%s", output) : 0;
}

/* The notes about the definition are left to vrms_restore_write(), which checks it again. */
static int check_definition(struct request *request, struct vrms_error *error)
{
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;

	request->restored_vm.sanitizer.note = NULL;
	int rc =
	    vrms_restored_vm_describe(&request->restored_vm, &request->job.definition, &xml, error);

	request->restored_vm.sanitizer.note = vrms_cli_note;
	return rc;
}

/* The places of a command that is repeated have passed the checks, or were created by it. */
static int plan_hold(struct request *request, struct vrms_error *error)
{
	struct vrms_restore_job *job = &request->job;
	int rc = touches_vm(request) ? vrms_restore_hold_plan(&job->hold, &job->request,
							      job->places, job->place_count, error)
				     : 0;

	request->cli->overwrite |= rc > 0;
	request->restored_vm.is_replacing = request->cli->overwrite;
	/* With --output the UEFI variables are one of the places, and are checked as such. */
	request->restored_vm.old_state = request->cli->overwrite || request->cli->output != NULL
					     ? VRMS_VM_STATE_REPLACE
					     : VRMS_VM_STATE_REFUSE;
	return rc < 0 ? rc : 0;
}

static int look_around(struct request *request, struct vrms_error *error)
{
	const struct vrms_cli *cli = request->cli;
	int rc = vrms_restore_check_disks(&request->job.request, error);

	request->restored_vm = (struct vrms_restored_vm){
	    .connect = cli->connect,
	    .vm = cli->name ?: request->point->vm,
	    .is_renamed = cli->name != NULL,
	    .is_forced = cli->force,
	    .is_replacing = cli->overwrite,
	    .sanitizer = {cli->trust, vrms_cli_note},
	};
	if (cli->links_down && !cli->define) {
		return vrms_error_set(error, -EINVAL, "--links-down needs --define");
	}
	if (cli->cluster_config && cli->name != NULL) {
		return vrms_error_set(
		    error, -EINVAL,
		    "--cluster-config is for the original VM, so it cannot be used with --name");
	}
	if (rc == 0) {
		rc = probe(request, error);
	}
	if (rc == 0) {
		rc = find_places(request, error);
	}
	request->job.changes_disks = changes_disks(request);
	if (rc == 0) {
		rc = refuse_running(request, error);
	}
	if (rc == 0) {
		rc = refuse_outdated(request, error);
	}
	return rc < 0 ? rc : plan_hold(request, error);
}

static int prepare(struct request *request, struct vrms_error *error)
{
	const struct vrms_cli *cli = request->cli;
	struct vrms_restore_job *job = &request->job;
	int rc = look_around(request, error);

	if (rc == 0) {
		rc = open_folder(request, error);
	}
	if (rc == 0 && cli->define) {
		rc = vrms_restored_vm_plan(&request->restored_vm, job->request.repository,
					   request->point, error);
	}
	if (rc == 0 && cli->cluster_config) {
		rc = vrms_restore_cluster_read(&job->request, &job->config, error);
	}
	if (rc == 0) {
		rc =
		    vrms_restore_cluster_check(&job->request,
					       touches_vm(request) ? request->restored_vm.vm : NULL,
					       job->places, job->place_count, error);
	}
	if (rc == 0) {
		rc = check_targets(request, error);
	}
	if (rc == 0 && cli->define) {
		rc = check_definition(request, error);
	}
	return rc < 0
		   ? rc
		   : vrms_restore_refuse_doubt(&job->request, job->places, job->place_count, error);
}

int vrms_command_restore(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_point point VRMS_CLEANUP(vrms_point_done) = {0};
	struct vrms_cli options = *cli;
	struct request request VRMS_CLEANUP(request_done) = {.cli = &options, .point = &point};
	char purpose[80];

	snprintf(purpose, sizeof(purpose), "a restore of %.50s", cli->arguments[0]);
	int rc = vrms_open_point(cli, purpose, cli->arguments[0], &open, &point, error);

	request.job.request =
	    (struct vrms_restore_request){&options, &point, &request.restored_vm, open.repository};
	if (rc == 0) {
		rc = prepare(&request, error);
	}
	if (rc == 0) {
		rc = vrms_restore_write(&request.job, error);
	}
	if (rc == -EREMOTE) {
		vrms_error_set(error, rc, "%.300s: stop it first, or restore to another name",
			       error->text);
	}
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "'%s'", cli->arguments[0]);
	}
	vrms_cli_report_point(cli, &point);
	vrms_cli_report(cli, json_pack("{s:s?, s:I, s:b}", "defined",
				       cli->define ? request.restored_vm.vm : NULL, "lost_bytes",
				       (json_int_t)request.job.lost_bytes, "incomplete",
				       vrms_point_gaps_matter(&point.gaps)));
	vrms_cli_print_gaps(&point);
	return request.job.lost_bytes > 0 ? EXIT_LOSSES : 0;
}

int vrms_command_export(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_cli plain = *cli;

	if (cli->output == NULL) {
		return vrms_error_set(error, -EINVAL,
				      "give a directory for the images with --output");
	}
	plain.format = "qcow2";
	return cli->chain ? vrms_export_chain(&plain, error) : vrms_command_restore(&plain, error);
}
