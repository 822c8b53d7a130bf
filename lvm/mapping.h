/* mapping.h - volumes as devices of this host.  Only reads metadata, and asks no other host.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LVM_MAPPING_H
#define VRMS_LVM_MAPPING_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/error.h"

/* Volumes that this process uses: nobody unmaps or frees them meanwhile.  Begin with zeros. */
struct vrms_lv_use {
	json_t *paths; /* NULL: none */
	int host_lock_fd;
};

/* Adds the path if it is a volume's, which need not exist yet; any other path is passed over. */
VRMS_MUST_CHECK int vrms_lv_use_add(struct vrms_lv_use *use, const char *path,
				    struct vrms_error *error);
bool vrms_lv_use_has(const struct vrms_lv_use *use, const char *path);

/* Maps them all as the metadata is now: one call of lvm, and a second if an old mapping is in use.
 * tag: of lvm/call.h.  -ENOENT: one is missing or has another tag; or as vrms_lvm_run(). */
VRMS_MUST_CHECK int vrms_lv_use_map(const struct vrms_lv_use *use, const char *tag,
				    struct vrms_error *error);

/* Both end the use: one leaves the mappings, the other removes those that nobody else needs. */
void vrms_lv_use_leave(struct vrms_lv_use *use);
void vrms_lv_use_done(struct vrms_lv_use *use);

/* A new object {path: true if open} of this host's mappings of volumes, as the kernel has them. */
VRMS_MUST_CHECK int vrms_lv_mappings(json_t **ret_mappings, struct vrms_error *error);

/* Returns 0 when this host neither maps nor uses the volume any more, else -EBUSY or -EIO.
 * Needs no LUN, and takes timeout_ms at most for each of two programs. */
VRMS_MUST_CHECK int vrms_lv_unmap(const char *path, int64_t timeout_ms, struct vrms_error *error);
enum { VRMS_LV_UNMAP_MS = 10000 };

/* The same for all volumes; goes on after a failure. */
VRMS_MUST_CHECK int vrms_lv_unmap_all(struct vrms_error *error);

/* Gives the mapping, if there is one, the volume's present size. */
VRMS_MUST_CHECK int vrms_lv_refresh(const char *path, struct vrms_error *error);

#endif
