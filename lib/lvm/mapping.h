/* mapping.h - maps the volumes of shared groups as block devices of this host, and unmaps them.
 *
 * It only reads LVM's metadata, so it needs no lock between hosts and asks no other host.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LVM_MAPPING_H
#define VRMS_LVM_MAPPING_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/error.h"

/* The volumes that this process uses.  Nobody unmaps or frees them meanwhile.  It begins zeroed. */
struct vrms_lv_use {
	json_t *paths; /* NULL: none */
	int host_lock_fd;
};

/* Adds the path of a volume, which need not exist yet.  Any other path is ignored. */
VRMS_MUST_CHECK int vrms_lv_use_add(struct vrms_lv_use *use, const char *path,
				    struct vrms_error *error);
bool vrms_lv_use_has(const struct vrms_lv_use *use, const char *path);

/* Maps all these volumes according to the current metadata.  That takes one call of lvm, and a
 * second one if an old mapping is still in use.
 * tag: one of those in lvm/call.h.
 * Errors: -ENOENT when a volume is missing or has another tag, or those of vrms_lvm_run(). */
VRMS_MUST_CHECK int vrms_lv_use_map(const struct vrms_lv_use *use, const char *tag,
				    struct vrms_error *error);

/* Both functions end the use.  The first leaves the mappings in place, and the second removes those
 * that no other process needs. */
void vrms_lv_use_leave(struct vrms_lv_use *use);
void vrms_lv_use_done(struct vrms_lv_use *use);

/* Asks the kernel which volumes are mapped, and returns a new object {path: true if open}. */
VRMS_MUST_CHECK int vrms_lv_mappings(json_t **ret_mappings, struct vrms_error *error);

/* Removes the volume's mapping.  Returns 0 when this host neither maps nor uses the volume any
 * more, or else -EBUSY or -EIO.  It works without the LUNs, and gives each of its two programs
 * timeout_ms. */
VRMS_MUST_CHECK int vrms_lv_unmap(const char *path, int64_t timeout_ms, struct vrms_error *error);
enum { VRMS_LV_UNMAP_MS = 10000 };

/* Unmaps all volumes, and goes on with the others after a failure. */
VRMS_MUST_CHECK int vrms_lv_unmap_all(struct vrms_error *error);

/* Gives the mapping, if there is one, the volume's present size. */
VRMS_MUST_CHECK int vrms_lv_refresh(const char *path, struct vrms_error *error);

#endif
