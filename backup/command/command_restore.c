/* command_restore.c - restore, export.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/command/cli.h"
#include "backup/command/command_cluster.h"
#include "backup/command/restore_cluster.h"
#include "backup/disk/image.h"
#include "backup/disk/space.h"
#include "common/file.h"
#include "common/units.h"
#include "lvm/group.h"

enum { THREADS = 4, EXIT_LOSSES = 1 };

struct request {
	const struct vrms_cli *cli;
	struct vrms_repository *repository;
	const struct vrms_point *point;
	struct vrms_restore_request target;
	struct vrms_restored_vm restored_vm;
	char *folder;                                         /* --output, absolute; NULL: none */
	struct vrms_definition_disk moves[VRMS_CLI_LIST_MAX]; /* where disks went; paths are ours */
	size_t move_count;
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
	for (size_t i = 0; i < request->move_count; i++) {
		free((void *)(uintptr_t)request->moves[i].path);
	}
	vrms_lv_use_done(&request->volumes);
	vrms_restored_vm_done(&request->restored_vm);
	free(request->folder);
	free(request->xml);
	free(request->config);
	vrms_cluster_pause_done(&request->pause);
}

/* libvirt wants absolute paths. */
static int note_move(struct request *request, const struct vrms_point_part *part, const char *path,
		     struct vrms_error *error)
{
	char *absolute;

	if (!request->cli->define || request->move_count == VRMS_CLI_LIST_MAX ||
	    vrms_image_is_uri(path)) { /* stays where it was: vrms_restore_check_disks() */
		return 0;
	}
	/* A device keeps its name: what it is a link to changes with each boot. */
	absolute = path[0] == '/' ? strdup(path) : realpath(path, NULL);
	if (absolute == NULL) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	request->moves[request->move_count++] =
	    (struct vrms_definition_disk){part->name, absolute,
					  vrms_restore_format(&request->target, part)};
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

static int restore_disk(struct request *request, const struct vrms_point_part *part,
			const char *path, struct vrms_error *error)
{
	struct vrms_target target VRMS_CLEANUP(vrms_target_close) = {0};
	struct vrms_restore restore = {
	    .repository = request->repository,
	    .part = part,
	    .target = &target,
	    .thread_count =
		request->cli->threads > 0 ? (unsigned int)request->cli->threads : THREADS,
	    .stop = request->cli->stop,
	    .lost = request->cli->salvage ? note_loss : NULL,
	    .lost_context = request,
	};
	int rc = vrms_restore_check_target(&request->target, part, path, error);

	if (rc == 0 && vrms_lv_is(path)) {
		rc = vrms_restore_volume_prepare(&request->target, part, path, &request->volumes,
						 error);
	}
	if (rc == 0) {
		request->has_begun = true;
		request->disk = part->name;
		rc = vrms_restore_open(&request->target, part, path, &target, error);
	}
	if (rc == 0) {
		rc = vrms_restore_run(&restore, error);
	}
	if (rc == 0) {
		rc = note_move(request, part, path, error);
	}
	if (rc == 0) {
		printf("%s: %s to %s\n", part->name, vrms_units_size(part->bytes).text, path);
	}
	return rc;
}

static int restore_file(const struct request *request, const struct vrms_point_part *part,
			const char *path, struct vrms_error *error)
{
	uint8_t *data VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = !request->cli->overwrite && access(path, F_OK) == 0
		     ? vrms_error_set(error, -EEXIST, "'%s' exists; --overwrite replaces it", path)
		     : vrms_restore_read(request->repository, part, &data, error);

	return rc < 0 ? rc : vrms_file_write(path, data, part->bytes, 0600, error);
}

static const char *vm_name(const struct request *request)
{
	return request->cli->name != NULL ? request->cli->name : request->point->vm;
}

/* Before anything is changed, and all disks together. */
static int check_targets(const struct request *request, struct vrms_error *error)
{
	struct vrms_space_want wants[VRMS_SPACE_WANTS_MAX];
	size_t count = 0;
	int rc = 0;

	for (size_t i = 0; i < request->point->part_count && rc == 0; i++) {
		const struct vrms_point_part *part = &request->point->parts[i];
		char *path = NULL;

		rc = part->is_disk && count < VRMS_SPACE_WANTS_MAX
			 ? vrms_restore_find(&request->target, part, &path, error)
			 : 0;
		if (path != NULL && vrms_lv_is(path)) { /* needs no room in a file system */
			rc = vrms_restore_check_target(&request->target, part, path, error);
			free(path);
		} else if (path != NULL) {
			wants[count++] = (struct vrms_space_want){path, part};
			rc = vrms_restore_check_target(&request->target, part, path, error);
		}
	}
	if (rc == 0 && !request->cli->force) {
		rc = vrms_space_check(request->repository, wants, count, error);
	}
	for (size_t i = 0; i < count; i++) {
		free((void *)(uintptr_t)wants[i].path);
	}
	return rc;
}

static int restore_part(struct request *request, const struct vrms_point_part *part,
			struct vrms_error *error)
{
	char *path VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_restore_find(&request->target, part, &path, error);

	if (rc < 0 || path == NULL) {
		return rc;
	}
	return part->is_disk ? restore_disk(request, part, path, error)
			     : restore_file(request, part, path, error);
}

static int define(struct request *request, struct vrms_error *error)
{
	struct vrms_definition disks = {.disks = request->moves, .disk_count = request->move_count};
	/* With --output its variables have just been written there. */
	bool is_replacing = request->cli->overwrite || request->folder != NULL;
	int rc =
	    vrms_restored_vm_define(&request->restored_vm, request->repository, request->point,
				    &disks,
				    is_replacing ? VRMS_VM_STATE_REPLACE : VRMS_VM_STATE_REFUSE,
				    &request->xml, error);

	if (rc == 0) {
		printf("VM '%s' defined\n", vm_name(request));
	}
	return rc;
}

/* Does the VM of that name get other disks, or other content in one of its own? */
static bool changes_disks(const struct request *request)
{
	for (size_t i = 0; i < request->point->part_count; i++) {
		const struct vrms_point_part *part = &request->point->parts[i];
		char *path VRMS_CLEANUP(vrms_freep) = NULL;

		if (part->is_disk && vrms_restore_find(&request->target, part, &path, NULL) == 0 &&
		    path != NULL &&
		    (vrms_image_is_same(path, part->source) ||
		     vrms_restored_vm_drive(&request->restored_vm, path) != NULL)) {
			return true;
		}
	}
	return request->cli->define;
}

static bool touches_vm(const struct request *request)
{
	return request->cli->cluster_config || changes_disks(request);
}

/* A VM that runs must not lose its disks; one that libvirt of this host does not know is not
 * refused, but its images are looked at one by one.  What is overwritten may be a disk of the VM
 * that has moved since the point. */
static int refuse_running(struct request *request, struct vrms_error *error)
{
	bool may_touch = request->cli->overwrite && request->point->uuid[0] != '\0';
	int rc = may_touch || touches_vm(request)
		     ? vrms_restored_vm_probe(&request->restored_vm, error)
		     : 0;

	if (rc < 0) {
		return request->cli->define ? rc : 0;
	}
	return request->restored_vm.is_active && touches_vm(request)
		   ? vrms_error_set(error, -EBUSY,
				    "VM '%s' is running: stop it first, or restore to another name",
				    vm_name(request))
		   : 0;
}

/* The agents' parameter "snapshot" names a folder for the memory of a VM that they have stopped. */
static int forget_agents_memory(const struct request *request, struct vrms_error *error)
{
	const char *folder =
	    vrms_cluster_param(request->restored_vm.cluster, vm_name(request), "snapshot");
	char path[PATH_MAX];

	if (folder == NULL) {
		return 0;
	}
	snprintf(path, sizeof(path), "%s/%s.state", folder, vm_name(request));
	if (unlink(path) < 0) {
		return errno == ENOENT ? 0 : vrms_error_errno(error, -errno, "%s", path);
	}
	printf("the saved memory '%s' is removed: it belongs to the old disks\n", path);
	return 0;
}

/* What a VM had in its memory fits only the disks as they were: a guest that goes on with it would
 * destroy what is restored now. */
static int forget_memory(struct request *request, struct vrms_error *error)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;
	int rc = forget_agents_memory(request, error);

	if (rc < 0 || !request->restored_vm.has_memory) {
		return rc;
	}
	rc = vrms_live_open(request->cli->connect, vm_name(request), &live, error);
	if (rc == 0) {
		rc = vrms_live_forget_memory(live, error);
	}
	if (rc == 0) {
		printf("the saved memory of '%s' is removed: it belongs to its old disks\n",
		       vm_name(request));
	}
	return rc;
}

static int restore_all(struct request *request, struct vrms_error *error)
{
	int rc = changes_disks(request) ? forget_memory(request, error) : 0;

	for (size_t i = 0; i < request->point->part_count && rc == 0; i++) {
		rc = restore_part(request, &request->point->parts[i], error);
	}
	return rc == 0 && request->cli->define ? define(request, error) : rc;
}

/* Pacemaker must neither start the VM meanwhile, nor afterwards what is half restored. */
static int restore_in_cluster(struct request *request, struct vrms_error *error)
{
	int rc = touches_vm(request)
		     ? vrms_cluster_pause_begin(vm_name(request), &request->pause, error)
		     : 0;

	if (rc == 0) {
		rc = restore_all(request, error);
	}
	if (rc == 0 && request->config != NULL && request->xml != NULL) {
		struct vrms_definition disks = {.disks = request->moves,
						.disk_count = request->move_count};

		rc = vrms_restore_cluster_file(&request->target, request->xml, &disks,
					       &request->config, error);
	}
	if (rc == 0) {
		rc = vrms_cluster_pause_end(&request->pause, request->config, error);
	}
	if (rc < 0) {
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

/* All that can be refused is refused here, before anything of the VM is touched. */
static int prepare(struct request *request, struct vrms_error *error)
{
	const struct vrms_cli *cli = request->cli;
	int rc = vrms_restore_check_disks(&request->target, error);

	request->restored_vm.connect = cli->connect;
	request->restored_vm.vm = vm_name(request);
	request->restored_vm.is_renamed = cli->name != NULL;
	request->restored_vm.is_replacing = cli->overwrite;
	request->restored_vm.sanitizer = (struct vrms_sanitizer){cli->trust, vrms_cli_note};
	if (cli->cluster_config && cli->name != NULL) {
		return vrms_error_set(error, -EINVAL,
				      "--cluster-config is for the VM itself: not with --name");
	}
	if (rc == 0) {
		rc = refuse_running(request, error);
	}
	if (rc == 0) {
		rc = open_folder(request, error);
	}
	if (rc == 0 && cli->define) {
		rc = vrms_restored_vm_plan(&request->restored_vm, request->repository,
					   request->point, error);
	}
	if (rc == 0 && cli->cluster_config) {
		rc = vrms_restore_cluster_read(&request->target, request->repository,
					       &request->config, error);
	}
	if (rc == 0 && touches_vm(request)) {
		rc = vrms_cluster_refuse_active(vm_name(request), NULL, error);
	}
	if (rc == -EREMOTE) {
		return vrms_error_set(error, rc,
				      "%.300s: stop it first, or restore to another name",
				      error->text);
	}
	return rc == 0 ? check_targets(request, error) : rc;
}

int vrms_command_restore(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_point point VRMS_CLEANUP(vrms_point_done) = {0};
	struct request request VRMS_CLEANUP(request_done) = {.cli = cli, .point = &point};
	char purpose[80];
	int rc;

	request.target = (struct vrms_restore_request){cli, &point, &request.restored_vm};
	snprintf(purpose, sizeof(purpose), "a restore of %.50s", cli->arguments[0]);
	rc = vrms_open_point(cli, purpose, cli->arguments[0], &open, &point, error);
	request.repository = open.repository;
	if (rc == 0) {
		rc = prepare(&request, error);
	}
	if (rc == 0) {
		rc = restore_in_cluster(&request, error);
	}
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "'%s'", cli->arguments[0]);
	}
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
