/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/site/workspace.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/disk/nbd_server.h"
#include "backup/disk/target_path.h"
#include "backup/vm/qemu_guest.h"
#include "common/alloc.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/file.h"
#include "lvm/call.h"
#include "lvm/group.h"

#define OVERLAY "disk"

enum { FORMAT = 1, STORAGE_MS = 600000, SERVER_END_MS = 30000, POLL_MS = 100 };

static char *path_in(const struct vrms_workspace *workspace, const char *name)
{
	return vrms_xasprintf("%s/%s", workspace->path, name);
}

static char *second_link_of(const char *target)
{
	const char *name = strrchr(target, '/') + 1;

	return vrms_xasprintf("%.*s.%s" VRMS_RECOVERY_SUFFIX, (int)(name - target), target, name);
}

static int sync_directory_of(const char *path, struct vrms_error *error)
{
	int rc = vrms_file_sync_parent(path);

	if (rc < 0) {
		return vrms_error_errno(error, rc, "%.*s/", (int)(strrchr(path, '/') - path), path);
	}
	return 0;
}

/* What must not change between two runs.  The time tells apart the points of two repositories. */
static json_t *describe_work(const struct vrms_recovery_vm *vm)
{
	json_t *work =
	    json_pack("[I I]", (json_int_t)vm->point.sequence, (json_int_t)vm->point.time_s);

	for (size_t i = 0; i < vm->disk_count; i++) {
		vrms_field_append(work, vm->disks[i].path);
	}
	return work;
}

static int write_state(struct vrms_workspace *workspace, struct vrms_error *error)
{
	char *path VRMS_CLEANUP(vrms_freep) = path_in(workspace, "state.json");
	char *text VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(json_dumps(workspace->state, JSON_INDENT(1)));

	return vrms_file_write_text(path, text, 0600, error);
}

int vrms_workspace_open(const struct vrms_recovery *recovery, const struct vrms_recovery_vm *vm,
			struct vrms_workspace *workspace, struct vrms_error *error)
{
	workspace->recovery = recovery;
	workspace->vm = vm;
	workspace->path =
	    vrms_xasprintf("%s/%s" VRMS_RECOVERY_SUFFIX, recovery->directory, vm->name);
	for (size_t i = 0; i < vm->disk_count; i++) {
		workspace->overlays[i] = VRMS_ALLOCATED(
		    vrms_point_part_path(workspace->path, OVERLAY, vm->disks[i].target, ".qcow2"));
	}
	char *path VRMS_CLEANUP(vrms_freep) = path_in(workspace, "state.json");
	json_auto_t *work = describe_work(vm);

	if (access(path, F_OK) < 0) {
		if (errno != ENOENT) {
			return vrms_error_errno(error, -errno, "%s", path);
		}
		return 0;
	}
	workspace->state = json_load_file(path, 0, NULL);
	if (vrms_field_int(workspace->state, "format") != FORMAT ||
	    !json_equal(json_object_get(workspace->state, "work"), work)) {
		return vrms_error_set(error, -ESTALE,
				      "its recovery was begun with another point or other disks "
				      "than the plan has now; see '%s'",
				      path);
	}
	return 0;
}

void vrms_workspace_done(struct vrms_workspace *workspace)
{
	for (size_t i = 0; i < VRMS_OVERLAY_MAX; i++) {
		free(workspace->overlays[i]);
	}
	free(workspace->path);
	json_decref(workspace->state);
	vrms_workspace_release(workspace);
}

void vrms_workspace_release(struct vrms_workspace *workspace)
{
	vrms_source_close(&workspace->client);
	vrms_lv_use_done(&workspace->volumes);
}

/* ---- The overlays */

static int connect_to(struct vrms_workspace *workspace, const char *socket,
		      struct vrms_error *error)
{
	const struct vrms_nbd_options options = {.socket = socket,
						 .export = workspace->vm->disks[0].target,
						 .connections = 1};

	return vrms_source_nbd_open(&options, &workspace->client, error);
}

/* A run that was killed here may have left overlays that no guest has used, and a server that ends
 * when a client has come and gone. */
static int clear_leftovers(struct vrms_workspace *workspace, const char *socket,
			   struct vrms_error *error)
{
	const struct vrms_deadline deadline = vrms_deadline_in(NULL, SERVER_END_MS);
	int rc = 0;

	if (connect_to(workspace, socket, NULL) == 0) {
		vrms_source_close(&workspace->client);
	}
	while (vrms_nbd_server_probe(socket) == 0 && vrms_deadline_pause(&deadline, POLL_MS)) {
	}
	for (size_t i = 0; i < workspace->vm->disk_count && rc == 0; i++) {
		rc = vrms_file_remove(workspace->overlays[i], error);
	}
	return rc;
}

static int make_overlays(struct vrms_workspace *workspace, const struct vrms_serve *serve,
			 struct vrms_error *error)
{
	const struct vrms_recovery_vm *vm = workspace->vm;
	struct vrms_overlays overlays VRMS_CLEANUP(vrms_overlays_done) = {0};
	const struct vrms_overlays_place place = {workspace->path, OVERLAY, vm->name,
						  workspace->recovery->connect};
	int rc = clear_leftovers(workspace, serve->socket, error);

	if (rc == 0) {
		rc = vrms_overlays_make(&vm->point, serve, &place, &overlays, error);
	}
	if (rc < 0) {
		return rc;
	}
	overlays.is_kept = true;
	workspace->state =
	    json_pack("{s:i, s:o, s:{}}", "format", FORMAT, "work", describe_work(vm), "volumes");
	rc = sync_directory_of(workspace->path, error);
	return rc < 0 ? rc : write_state(workspace, error);
}

static int restart_server(const struct vrms_workspace *workspace, const struct vrms_serve *serve,
			  struct vrms_error *error)
{
	pid_t server;
	int rc = vrms_serve_start(serve, &server, error);

	if (rc == 0) {
		vrms_qemu_own_socket(workspace->recovery->connect, serve->socket);
	}
	return rc;
}

int vrms_workspace_serve(struct vrms_workspace *workspace, struct vrms_error *error)
{
	struct vrms_serve serve = workspace->recovery->serve;
	char socket[VRMS_SERVE_SOCKET_BYTES];

	serve.vm = workspace->vm->name;
	serve.sequence = workspace->vm->point.sequence;
	serve.socket = socket;
	serve.outlives = true;
	int rc = vrms_serve_socket_of_vm(serve.vm, serve.sequence, socket, error);
	/* The new client comes before the old one goes, which may be the last. */
	struct vrms_source old VRMS_CLEANUP(vrms_source_close) = workspace->client;

	workspace->client = (struct vrms_source){0};
	if (rc < 0 || (workspace->state != NULL && connect_to(workspace, socket, NULL) == 0)) {
		return rc;
	}
	rc = workspace->state == NULL ? make_overlays(workspace, &serve, error)
				      : restart_server(workspace, &serve, error);
	return rc < 0 ? rc : connect_to(workspace, socket, error);
}

/* A directory that cannot be read must not make a disk count as moved. */
bool vrms_workspace_is_moved(const struct vrms_workspace *workspace, size_t disk)
{
	return workspace->state != NULL && access(workspace->overlays[disk], F_OK) < 0 &&
	       errno == ENOENT && access(workspace->path, F_OK) == 0;
}

int vrms_workspace_note_moved(const struct vrms_workspace *workspace, size_t disk,
			      struct vrms_error *error)
{
	int rc = vrms_file_remove(workspace->overlays[disk], error);

	return rc < 0 ? rc : sync_directory_of(workspace->overlays[disk], error);
}

/* ---- The targets */

/* Returns the volume's UUID, or -ENOENT. */
static int identify_volume(const char *path, json_t **ret_uuid, struct vrms_error *error)
{
	json_auto_t *devices = json_array();
	json_auto_t *rows = NULL;
	struct vrms_lv lv;
	int rc = vrms_lv_read(path, &lv, error);

	if (rc == 0) {
		rc = vrms_vg_devices(lv.group, devices, error);
	}
	if (rc == 0) {
		rc = vrms_lvm_report(devices, "lvs", "lv_name,lv_uuid", lv.group, &rows, error);
	}
	if (rc < 0) {
		return rc == -ENOENT ? -ENODEV : rc;
	}
	const json_t *row = vrms_field_find(rows, "lv_name", lv.name);

	if (row == NULL) {
		return -ENOENT;
	}
	*ret_uuid = json_incref(json_object_get(row, "lv_uuid"));
	return 0;
}

/* Returns 1 for a target that this recovery has created, 0 when there is none, or -EEXIST. */
static int find_target(const struct vrms_workspace *workspace, const char *target,
		       struct vrms_error *error)
{
	bool is_own;

	if (vrms_lv_is(target)) {
		json_auto_t *uuid = NULL;
		int rc = identify_volume(target, &uuid, error);

		if (rc < 0) {
			return rc == -ENOENT ? 0 : rc;
		}
		is_own = json_equal(uuid, vrms_field_inner(workspace->state, "volumes", target));
	} else {
		char *link VRMS_CLEANUP(vrms_freep) = second_link_of(target);
		struct stat file, second;

		if (lstat(target, &file) < 0) {
			if (errno != ENOENT) {
				return vrms_error_errno(error, -errno, "%s", target);
			}
			return 0;
		}
		is_own = workspace->state != NULL && lstat(link, &second) == 0 &&
			 file.st_dev == second.st_dev && file.st_ino == second.st_ino;
	}
	if (!is_own) {
		return vrms_error_set(error, -EEXIST,
				      "'%s' exists and is not known to be of this recovery: move "
				      "it aside, or choose another place in the plan",
				      target);
	}
	return 1;
}

int vrms_workspace_check_targets(const struct vrms_workspace *workspace, struct vrms_error *error)
{
	for (size_t i = 0; i < workspace->vm->disk_count; i++) {
		const char *target = workspace->vm->disks[i].path;
		int rc = find_target(workspace, target, error);

		if (rc == 0 && vrms_workspace_is_moved(workspace, i)) {
			rc = vrms_error_set(error, -ENOENT, "'%s' was copied, but is gone", target);
		}
		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

/* link(2) fails if the target has appeared meanwhile. */
static int create_file(const char *target, struct vrms_error *error)
{
	char *second VRMS_CLEANUP(vrms_freep) = second_link_of(target);
	int rc = vrms_target_create_private(second, error);

	if (rc < 0) {
		return rc;
	}
	if (link(second, target) < 0) {
		return vrms_error_errno(error, -errno, "%s", target);
	}
	return sync_directory_of(target, error);
}

static int create_volume(struct vrms_workspace *workspace, const char *target, const char *bytes,
			 struct vrms_error *error)
{
	json_t *uuid = NULL;
	int rc = VRMS_CHILD_CHECK(STORAGE_MS, error, "vrms", "storage", "create", target, bytes);

	if (rc < 0) {
		return rc;
	}
	rc = identify_volume(target, &uuid, error);
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "the new volume '%s'", target);
	}
	json_object_set_new(json_object_get(workspace->state, "volumes"), target, uuid);
	return write_state(workspace, error);
}

int vrms_workspace_map(struct vrms_workspace *workspace, size_t disk, struct vrms_error *error)
{
	const char *target = workspace->vm->disks[disk].path;

	if (!vrms_lv_is(target)) {
		return 0;
	}
	int rc = vrms_lv_use_add(&workspace->volumes, target, error);

	return rc < 0 ? rc : vrms_lv_use_map(&workspace->volumes, VRMS_LV_READY, error);
}

int vrms_workspace_make_target(struct vrms_workspace *workspace, size_t disk,
			       struct vrms_error *error)
{
	const struct vrms_definition_disk *target = &workspace->vm->disks[disk];
	uint64_t disk_bytes = vrms_point_find(&workspace->vm->point, target->target)->bytes;
	char *bytes VRMS_CLEANUP(vrms_freep) = vrms_xasprintf("%" PRIu64, disk_bytes);
	char *room VRMS_CLEANUP(vrms_freep) = vrms_xasprintf("%" PRIu64, MAX(disk_bytes, 1 << 20));
	int rc = find_target(workspace, target->path, error);

	if (rc == 0) {
		rc = vrms_lv_is(target->path) ? create_volume(workspace, target->path, room, error)
					      : create_file(target->path, error);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_workspace_map(workspace, disk, error);
	if (rc < 0) {
		return rc;
	}
	return VRMS_CHILD_CHECK(STORAGE_MS, error, "qemu-img", "create", "-q", "-f", target->format,
				target->path, bytes);
}

/* ---- The end */

int vrms_workspace_note_ready(const struct vrms_workspace *workspace, struct vrms_error *error)
{
	char *path VRMS_CLEANUP(vrms_freep) = path_in(workspace, "ready");

	return vrms_file_write(path, "", 0, 0600, error);
}

bool vrms_workspace_is_ready(const struct vrms_workspace *workspace)
{
	char *path VRMS_CLEANUP(vrms_freep) = path_in(workspace, "ready");

	return access(path, F_OK) == 0;
}

int vrms_workspace_remove(const struct vrms_workspace *workspace, struct vrms_error *error)
{
	static const char *const names[] = {"ready", "state.json"};
	int rc = 0;

	for (size_t i = 0; i < workspace->vm->disk_count; i++) {
		if (access(workspace->overlays[i], F_OK) == 0) {
			return vrms_error_set(
			    error, -EBUSY,
			    "the cluster has the resource '%s', although '%s' has "
			    "not been copied",
			    workspace->vm->resource, workspace->overlays[i]);
		}
	}
	for (size_t i = 0; i < workspace->vm->disk_count && rc == 0; i++) {
		char *link VRMS_CLEANUP(vrms_freep) = second_link_of(workspace->vm->disks[i].path);

		rc = vrms_file_remove(link, error);
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(names) && rc == 0; i++) {
		char *path VRMS_CLEANUP(vrms_freep) = path_in(workspace, names[i]);

		rc = vrms_file_remove(path, error);
	}
	if (rc == 0 && rmdir(workspace->path) < 0 && errno != ENOENT && errno != ENOTEMPTY) {
		return vrms_error_errno(error, -errno, "%s", workspace->path);
	}
	return rc;
}
