/* command_restore.c - restore, export.
 *
 * A restore replaces nothing until it knows that it can finish.  It checks all places, writes the
 * new files beside the old ones, compares the disks that it can keep, reads whatever has to be
 * written in place, and has libvirt accept the definition.  Only then does it write to the existing
 * disks and rename the files.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/command/cli.h"
#include "backup/command/command_cluster.h"
#include "backup/command/restore_amend.h"
#include "backup/command/restore_cluster.h"
#include "backup/command/restore_update.h"
#include "backup/disk/space.h"
#include "backup/vm/live_list.h"
#include "cluster/firmware_state.h"
#include "common/file.h"
#include "common/units.h"
#include "hypervisor/overlay.h"
#include "lvm/group.h"
#include "common/alloc.h"

enum { THREADS = 4, EXIT_LOSSES = 1 };

struct request {
	const struct vrms_cli *cli;
	struct vrms_repository *repository;
	const struct vrms_point *point;
	struct vrms_restore_request target;
	struct vrms_restored_vm restored_vm;
	char *folder;                      /* --output, absolute; NULL: none */
	struct vrms_restore_place *places; /* of the parts that are wanted */
	size_t place_count;
	struct vrms_definition_disk *moves; /* the disks for the definition; paths are ours */
	struct vrms_definition definition;  /* Its disks are `moves`. */
	struct vrms_cluster_pause pause;
	struct vrms_lv_use volumes;
	bool has_begun;   /* to change something of the VM */
	const char *disk; /* that is being written */
	uint64_t lost_bytes;
	char *xml;    /* the definition that it got; NULL: none yet */
	char *config; /* for Pacemaker; NULL: not wanted */
};

static void request_done(struct request *request)
{
	for (size_t i = 0; i < request->definition.disk_count; i++) {
		free((void *)(uintptr_t)request->moves[i].path);
	}
	for (size_t i = 0; i < request->place_count; i++) {
		vrms_restore_place_done(&request->places[i]);
	}
	free(request->moves);
	free(request->places);
	vrms_lv_use_done(&request->volumes);
	vrms_restored_vm_done(&request->restored_vm);
	free(request->folder);
	free(request->xml);
	free(request->config);
	vrms_cluster_pause_done(&request->pause);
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

	request->moves[request->definition.disk_count++] =
	    (struct vrms_definition_disk){place->part->name, absolute, place->format,
					  place->is_luks};
	return 0;
}

static void note_loss(void *context, uint64_t offset, uint64_t bytes)
{
	struct request *request = context;

	fprintf(stderr,
		"vrms-backup: lost: %" PRIu64 " bytes at %" PRIu64 " of %s, zeros are there now\n",
		bytes, offset, request->disk);
	request->lost_bytes += bytes;
}

/* Whether the disk is kept, and gets only the blocks that differ. */
static bool is_updated(const struct vrms_restore_place *place)
{
	return place->differences.bits != NULL;
}

static struct vrms_restore restore_of(struct request *request, struct vrms_restore_place *place)
{
	return (struct vrms_restore){
	    .repository = request->repository,
	    .part = place->part,
	    .target = &place->target,
	    .thread_count =
		request->cli->threads > 0 ? (unsigned int)request->cli->threads : THREADS,
	    .stop = request->cli->stop,
	    .lost = request->cli->salvage ? note_loss : NULL,
	    .lost_context = request,
	    .differences = is_updated(place) ? &place->differences : NULL,
	};
}

static int write_disk(struct request *request, struct vrms_restore_place *place,
		      struct vrms_error *error)
{
	struct vrms_restore restore = restore_of(request, place);

	request->has_begun = true;
	request->disk = place->part->name;
	int rc = vrms_restore_open(&request->target, place, error);

	return rc < 0 ? rc : vrms_restore_run(&restore, error);
}

/* A disk that cannot be compared is written whole, for which check_targets() has not looked for
 * room. */
static int compare(struct request *request, struct vrms_restore_place *place,
		   struct vrms_error *error)
{
	struct vrms_restore restore = restore_of(request, place);
	struct vrms_error why = {0};
	int rc = vrms_lv_is(place->path) ? vrms_restore_volume_prepare(&request->target, place,
								       &request->volumes, error)
					 : 0;

	if (rc < 0) {
		return rc;
	}
	rc = vrms_restore_compare(&request->target, &restore, place, &why);
	if (rc == 0 || rc == -ECANCELED) {
		return rc == 0 ? 0 : vrms_error_set(error, rc, "%s", why.text);
	}
	printf("%s: is written whole: %s\n", place->part->name, why.text);
	return request->cli->force || place->is_direct
		   ? 0
		   : vrms_space_check(request->repository,
				      &(struct vrms_space_want){place->file, place->part}, 1,
				      error);
}

/* Does all that is possible for a part without touching the old content. */
static int stage(struct request *request, struct vrms_restore_place *place,
		 struct vrms_error *error)
{
	bool is_compared = vrms_restore_may_update(&request->target, place);
	int rc = is_compared ? compare(request, place, error) : 0;
	struct vrms_restore restore = restore_of(request, place);

	if (rc < 0) {
		return rc;
	}
	if (place->part->is_disk && !place->is_direct && !is_updated(place)) {
		rc = request->cli->salvage ? 0 : vrms_restore_spare_partial(&restore, place, error);
		return rc < 0 ? rc : write_disk(request, place, error);
	}
	/* With --salvage, damage is no reason to stop. */
	rc = request->cli->salvage ? 0 : vrms_restore_rehearse(&restore, error);
	if (rc < 0 || is_compared || !place->part->is_disk || !vrms_lv_is(place->path)) {
		return rc;
	}
	return vrms_restore_volume_prepare(&request->target, place, &request->volumes, error);
}

static int write_in_place(struct request *request, struct vrms_restore_place *place,
			  struct vrms_error *error)
{
	struct vrms_restore restore = restore_of(request, place);

	if (is_updated(place)) {
		return vrms_restore_update(&restore, place, error);
	}
	return place->is_direct ? write_disk(request, place, error) : 0;
}

static int replace_disk(struct request *request, struct vrms_restore_place *place,
			struct vrms_error *error)
{
	int rc = vrms_target_publish(&place->target, error);

	if (rc < 0) {
		return rc;
	}
	vrms_target_close(&place->target);
	vrms_cli_report_image(request->cli, place->part, place->path);
	printf("%s: %s to %s\n", place->part->name, vrms_units_size(place->part->bytes).text,
	       place->path);
	return 0;
}

static int replace_file(const struct request *request, const struct vrms_restore_place *place,
			struct vrms_error *error)
{
	uint8_t *data VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_restore_read(request->repository, place->part, &data, error);
	const struct vrms_known_vms *known = &request->restored_vm.known;
	struct vrms_firmware_files files;

	if (rc == 0 && known->count > 0 && vrms_firmware_files_read(known->rows[0].xml, &files)) {
		return vrms_firmware_restore(&files, place->file, data, place->part->bytes, error);
	}
	return rc < 0 ? rc : vrms_file_write(place->file, data, place->part->bytes, 0600, error);
}

static int refuse_same_place(const struct request *request, const struct vrms_restore_place *place,
			     struct vrms_error *error)
{
	for (const struct vrms_restore_place *other = request->places; other < place; other++) {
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

	request->places = vrms_xcalloc(count + 1, sizeof(*request->places));
	request->moves = vrms_xcalloc(count + 1, sizeof(*request->moves));
	request->definition.disks = request->moves;
	for (size_t i = 0; i < count; i++) {
		struct vrms_restore_place *place = &request->places[request->place_count];
		int rc = vrms_restore_place_find(&request->target, &request->point->parts[i], place,
						 error);

		if (rc < 0 || place->path == NULL) {
			vrms_restore_place_done(place);
		} else {
			request->place_count++;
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

	for (size_t i = 0; i < request->place_count; i++) {
		struct vrms_restore_place *place = &request->places[i];
		int rc = vrms_restore_check_target(&request->target, place, error);

		if (rc == 0) {
			rc = note_move(request, place, error);
		}
		if (rc < 0) {
			return rc;
		}
		if (place->part->is_disk && !place->is_direct && count < VRMS_SPACE_WANTS_MAX &&
		    !vrms_restore_may_update(&request->target, place)) {
			wants[count++] = (struct vrms_space_want){place->file, place->part};
		}
	}
	return request->cli->force ? 0 : vrms_space_check(request->repository, wants, count, error);
}

/* Does the VM of that name get other disks, or other content in one of its own? */
static bool changes_disks(const struct request *request)
{
	for (size_t i = 0; i < request->place_count; i++) {
		const struct vrms_restore_place *place = &request->places[i];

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
	return request->cli->cluster_config || changes_disks(request);
}

/* Only a new definition needs libvirt.  New files in a folder need no knowledge of any VM. */
static int probe(struct request *request, struct vrms_error *error)
{
	const struct vrms_cli *cli = request->cli;

	if (cli->output != NULL && cli->disks.count == 0 && !cli->overwrite && !cli->define &&
	    !cli->cluster_config) {
		return 0;
	}
	int rc = vrms_restored_vm_probe(&request->restored_vm, error);

	if (rc == -ENOTCONN && !cli->define) {
		vrms_error_clear(error);
		return 0;
	}
	return rc;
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

	return changes_disks(request) &&
		       vrms_stopped_read(request->restored_vm.vm, &xml, &why) == -ESTALE
		   ? vrms_error_set(error, -ESTALE, "%s", why.text)
		   : 0;
}

/* What a VM had in its memory fits only the disks as they were: a guest that goes on with it would
 * destroy what is restored now. */
static int forget_memory(struct request *request, struct vrms_error *error)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;
	int rc = vrms_restore_forget_agents_memory(&request->restored_vm, error);

	if (rc < 0 || !request->restored_vm.has_memory) {
		return rc;
	}
	rc = vrms_live_open(request->cli->connect, request->restored_vm.vm, &live, error);
	if (rc == 0) {
		rc = vrms_live_forget_memory(live, error);
	}
	if (rc == 0) {
		printf("the saved memory of '%s' is removed: it belongs to its old disks\n",
		       request->restored_vm.vm);
	}
	return rc;
}

static int stage_all(struct request *request, struct vrms_error *error)
{
	int rc = 0;

	for (size_t i = 0; i < request->place_count && rc == 0; i++) {
		rc = stage(request, &request->places[i], error);
	}
	/* That may have taken hours, in which somebody may have started a VM. */
	for (size_t i = 0; i < request->place_count && rc == 0; i++) {
		rc = request->places[i].part->is_disk && !is_updated(&request->places[i])
			 ? vrms_restore_refuse_open(&request->places[i], error)
			 : 0;
	}
	if (rc == 0) {
		rc = vrms_restore_check_growth(&request->target, request->places,
					       request->place_count, error);
	}
	if (rc != 0 || !request->cli->define) {
		return rc;
	}
	return vrms_restored_vm_define(&request->restored_vm, &request->definition, &request->xml,
				       error);
}

static int replace_all(struct request *request, struct vrms_error *error)
{
	int rc = changes_disks(request) ? forget_memory(request, error) : 0;

	request->has_begun = true;
	if (rc == 0) {
		rc = vrms_restore_set_aside(request->places, request->place_count, error);
	}
	for (size_t i = 0; i < request->place_count && rc == 0; i++) {
		rc = write_in_place(request, &request->places[i], error);
	}
	for (size_t i = 0; i < request->place_count && rc == 0; i++) {
		struct vrms_restore_place *place = &request->places[i];

		rc = place->part->is_disk ? replace_disk(request, place, error)
					  : replace_file(request, place, error);
		if (rc == 0) {
			vrms_overlay_forget(place->path);
		}
	}
	if (rc < 0 || !request->cli->define) {
		return rc;
	}
	rc = vrms_restored_vm_put_state(&request->restored_vm, error);
	if (rc == 0) {
		printf("VM '%s' defined\n", request->restored_vm.vm);
	}
	return rc;
}

static int restore_all(struct request *request, struct vrms_error *error)
{
	int rc = stage_all(request, error);

	if (rc < 0) {
		return rc;
	}
	rc = replace_all(request, error);
	if (rc < 0) {
		return touches_vm(request)
			   ? vrms_error_wrap(error, rc,
					     "repeat the restore before you start the VM")
			   : rc;
	}
	return vrms_restore_amend(&request->target, request->places, request->place_count, error);
}

/* Pacemaker must neither start the VM meanwhile, nor afterwards what is half restored. */
static int restore_in_cluster(struct request *request, struct vrms_error *error)
{
	int rc = touches_vm(request)
		     ? vrms_cluster_pause_begin(request->restored_vm.vm, request->cli->stop,
						&request->pause, error)
		     : 0;

	if (rc == 0) {
		rc = restore_all(request, error);
	}
	if (rc == 0 && request->config != NULL && request->xml != NULL) {
		rc = vrms_restore_cluster_file(&request->target, request->xml, &request->definition,
					       &request->config, error);
	}
	if (rc == 0) {
		rc = vrms_cluster_pause_end(&request->pause, request->config, error);
	}
	if (rc < 0) {
		vrms_restore_note_set_aside(request->places, request->place_count);
		vrms_cluster_pause_fail(&request->pause, !request->has_begun);
	}
	return rc;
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

/* The notes about the definition are left to stage_all(), which checks it again. */
static int check_definition(struct request *request, struct vrms_error *error)
{
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;

	request->restored_vm.sanitizer.note = NULL;
	int rc =
	    vrms_restored_vm_describe(&request->restored_vm, &request->definition, &xml, error);

	request->restored_vm.sanitizer.note = vrms_cli_note;
	return rc;
}

/* All that can be refused is refused here, before anything of the VM is touched. */
static int prepare(struct request *request, struct vrms_error *error)
{
	const struct vrms_cli *cli = request->cli;
	int rc = vrms_restore_check_disks(&request->target, error);

	request->restored_vm.connect = cli->connect;
	request->restored_vm.vm = cli->name ?: request->point->vm;
	request->restored_vm.is_renamed = cli->name != NULL;
	request->restored_vm.is_forced = cli->force;
	request->restored_vm.is_replacing = cli->overwrite;
	/* With --output the UEFI variables are one of the places, and are checked as such. */
	request->restored_vm.old_state =
	    cli->overwrite || cli->output != NULL ? VRMS_VM_STATE_REPLACE : VRMS_VM_STATE_REFUSE;
	request->restored_vm.sanitizer = (struct vrms_sanitizer){cli->trust, vrms_cli_note};
	if (cli->cluster_config && cli->name != NULL) {
		return vrms_error_set(error, -EINVAL,
				      "--cluster-config is for the VM itself: not with --name");
	}
	if (rc == 0) {
		rc = probe(request, error);
	}
	if (rc == 0) {
		rc = find_places(request, error);
	}
	if (rc == 0) {
		rc = refuse_running(request, error);
	}
	if (rc == 0) {
		rc = refuse_outdated(request, error);
	}
	if (rc == 0) {
		rc = open_folder(request, error);
	}
	if (rc == 0 && cli->define) {
		rc = vrms_restored_vm_plan(&request->restored_vm, request->repository,
					   request->point, error);
	}
	if (rc == 0 && cli->cluster_config) {
		rc = vrms_restore_cluster_read(&request->target, &request->config, error);
	}
	if (rc == 0) {
		rc =
		    vrms_restore_cluster_check(&request->target,
					       touches_vm(request) ? request->restored_vm.vm : NULL,
					       request->places, request->place_count, error);
	}
	rc = rc == 0 ? check_targets(request, error) : rc;
	return rc == 0 && cli->define ? check_definition(request, error) : rc;
}

int vrms_command_restore(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_point point VRMS_CLEANUP(vrms_point_done) = {0};
	struct request request VRMS_CLEANUP(request_done) = {.cli = cli, .point = &point};
	char purpose[80];

	snprintf(purpose, sizeof(purpose), "a restore of %.50s", cli->arguments[0]);
	int rc = vrms_open_point(cli, purpose, cli->arguments[0], &open, &point, error);
	request.repository = open.repository;
	request.target =
	    (struct vrms_restore_request){cli, &point, &request.restored_vm, open.repository};
	if (rc == 0) {
		rc = prepare(&request, error);
	}
	if (rc == 0) {
		rc = vrms_restore_refuse_doubt(&request.target, request.places, request.place_count,
					       error);
	}
	if (rc == 0) {
		rc = restore_in_cluster(&request, error);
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
				       (json_int_t)request.lost_bytes, "incomplete",
				       vrms_point_gaps_matter(&point.gaps)));
	vrms_cli_print_gaps(&point);
	return request.lost_bytes > 0 ? EXIT_LOSSES : 0;
}

int vrms_command_export(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_cli plain = *cli;

	if (cli->output == NULL) {
		return vrms_error_set(error, -EINVAL, "where to? (--output DIR)");
	}
	plain.format = "qcow2";
	return cli->chain ? vrms_export_chain(&plain, error) : vrms_command_restore(&plain, error);
}
