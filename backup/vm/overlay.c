/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/overlay.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "backup/disk/restore.h"
#include "backup/disk/target_path.h"
#include "backup/vm/qemu_guest.h"
#include "common/child.h"
#include "common/alloc.h"

enum { CREATE_MS = 60000, THREADS = 4 };

/* The served disk as an image names what lies below it.  libvirt takes the socket of a URI without
 * undoing its %XX (virStorageSourceParseBackingURI()), so such a path is said in QEMU's JSON;
 * in ASCII, for libvirt 11.3 was seen to call a Cyrillic name there invalid UTF-8. */
static char *name_below(const char *socket, const char *disk)
{
	char *uri VRMS_CLEANUP(vrms_freep) = vrms_serve_uri(socket, disk);
	json_t *value VRMS_CLEANUP(json_decrefp) = NULL;
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	if (strchr(uri, '%') == NULL) {
		return VRMS_TAKE(uri);
	}
	value = json_pack("{s:{s:s,s:s,s:{s:s,s:s}}}", "file", "driver", "nbd", "export", disk,
			  "server", "type", "unix", "path", socket);
	text = json_dumps(value, JSON_COMPACT | JSON_ENSURE_ASCII);
	return text != NULL ? vrms_xasprintf("json:%s", text) : NULL;
}

static int make_image(const struct vrms_overlays *overlays, const struct vrms_point_part *part,
		      struct vrms_error *error)
{
	const char *path = overlays->moves[overlays->count - 1].path;
	char *below VRMS_CLEANUP(vrms_freep) = name_below(overlays->serve.socket, part->name);
	char bytes[24];
	/* -u: the server is not asked, so that the VM is its first client. */
	const char *const argv[] = {"qemu-img", "create", "-q",  "-u", "-f",  "qcow2", "-F",
				    "raw",      "-b",     below, path, bytes, NULL};
	struct vrms_child_spec spec = {.argv = argv, .timeout_ms = CREATE_MS};

	snprintf(bytes, sizeof(bytes), "%" PRIu64, part->bytes);
	return below == NULL ? vrms_error_set(error, -ENOMEM, "out of memory")
	       : vrms_target_create_private(path, error) < 0 ? -EIO
							     : vrms_child_check(&spec, error);
}

static int name_image(struct vrms_overlays *overlays, const struct vrms_point_part *part,
		      const char *folder, const char *name, struct vrms_error *error)
{
	if (overlays->count == VRMS_OVERLAY_MAX) {
		return vrms_error_set(error, -E2BIG, "more than %d disks", VRMS_OVERLAY_MAX);
	}
	char *path VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_point_part_path(folder, name, part->name, ".qcow2"));

	if (access(path, F_OK) == 0) {
		return vrms_error_set(error, -EEXIST, "'%s' exists", path);
	}
	overlays->moves[overlays->count++] =
	    (struct vrms_definition_disk){part->name, VRMS_TAKE(path), "qcow2"};
	return 0;
}

int vrms_overlays_make(const struct vrms_point *point, const struct vrms_serve *serve,
		       const struct vrms_overlays_place *place, struct vrms_overlays *ret_overlays,
		       struct vrms_error *error)
{
	int rc = 0;

	memset(ret_overlays, 0, sizeof(*ret_overlays));
	ret_overlays->serve = *serve;
	if (serve->socket == NULL) {
		rc = vrms_serve_socket_of_vm(place->vm, point->sequence, ret_overlays->socket,
					     error);
		ret_overlays->serve.socket = ret_overlays->socket;
	}
	if (rc == 0) {
		rc = vrms_qemu_check_socket(place->connect, place->vm, ret_overlays->serve.socket,
					    error);
	}
	for (size_t i = 0; i < point->part_count && rc == 0; i++) {
		if (point->parts[i].is_disk) {
			rc = name_image(ret_overlays, &point->parts[i], place->folder, place->name,
					error);
			if (rc == 0) {
				rc = make_image(ret_overlays, &point->parts[i], error);
			}
		}
	}
	if (rc == 0) {
		rc = vrms_serve_start(&ret_overlays->serve, &ret_overlays->server, error);
	}
	if (rc == 0) {
		vrms_qemu_own_socket(place->connect, ret_overlays->serve.socket);
	}
	return rc;
}

static int fill_image(const struct vrms_overlays *overlays, struct vrms_repository *repository,
		      const struct vrms_point_part *part, struct vrms_error *error)
{
	struct vrms_target target VRMS_CLEANUP(vrms_target_close) = {0};
	struct vrms_qcow2 image = {.path = overlays->moves[overlays->count - 1].path,
				   .bytes = part->bytes};
	struct vrms_restore restore = {.repository = repository,
				       .part = part,
				       .target = &target,
				       .thread_count = THREADS};
	int rc = vrms_target_qcow2_open(&image, &target, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_restore_run(&restore, error);
	return rc < 0 ? rc : vrms_target_publish(&target, error);
}

int vrms_overlays_restore(const struct vrms_point *point, struct vrms_repository *repository,
			  const char *folder, const char *name, struct vrms_overlays *ret_overlays,
			  struct vrms_error *error)
{
	int rc = 0;

	memset(ret_overlays, 0, sizeof(*ret_overlays));
	for (size_t i = 0; i < point->part_count && rc == 0; i++) {
		if (point->parts[i].is_disk) {
			rc = name_image(ret_overlays, &point->parts[i], folder, name, error);
			if (rc == 0) {
				rc = fill_image(ret_overlays, repository, &point->parts[i], error);
			}
		}
	}
	return rc;
}

void vrms_overlays_done(struct vrms_overlays *overlays)
{
	if (!overlays->is_kept && overlays->server > 0) {
		vrms_serve_stop(&overlays->serve, overlays->server);
	}
	for (size_t i = 0; i < overlays->count; i++) {
		if (!overlays->is_kept) {
			unlink(overlays->moves[i].path);
		}
		free((void *)(uintptr_t)overlays->moves[i].path);
	}
	memset(overlays, 0, sizeof(*overlays));
}
