/* firmware_record.h - this host's copies of the firmware states of all VMs.
 *
 * A record is the file UUID in VRMS_FIRMWARE_FOLDER, which only root can read:
 *
 *   {"format": 1, "uuid", "nvram": PATH, "owner": HOST, "epoch": N, "time_us": N,
 *    "parts": {NAME: {"bytes": N, "data": zlib's format in base64}}, "forced", "removed"}
 *
 * The owner is the host on which the guest has run last, and only its files can be newer than the
 * record.  Each new owner begins a greater epoch, and each change within an epoch has a later time.
 * A record has no owner until the guest has run, and until then the newest file of any host counts.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_FIRMWARE_RECORD_H
#define VRMS_CLUSTER_FIRMWARE_RECORD_H

#include "hypervisor/firmware_files.h"

#define VRMS_FIRMWARE_FOLDER VRMS_STATEDIR "/firmware"

/* Checks a record that comes from a file or from another host. */
bool vrms_firmware_record_is_valid(const json_t *record);

/* Returns the version as a text, which strcmp() orders. */
struct vrms_format vrms_firmware_record_stamp(const json_t *record);

/* Returns whether a record is valid and newer than `other`, which may be NULL. */
bool vrms_firmware_record_is_newer(const json_t *record, const json_t *other);

/* Returns a new reference, or NULL if this host has no valid record. */
json_t *vrms_firmware_record_load(const char *uuid);

/* Stores a record unless this host has a newer one.  A record that says "removed" also deletes
 * libvirt's files. */
VRMS_MUST_CHECK int vrms_firmware_record_store(const json_t *record, struct vrms_error *error);

/* Reads libvirt's file into the record, if it has changed at since_us or later.  The part stays as
 * it is if the file is missing, as it is after a migration, or empty, as after a power cut. */
VRMS_MUST_CHECK int vrms_firmware_record_capture(json_t *record, const char *part, int64_t since_us,
						 struct vrms_error *error);

/* Writes the part, if the record has it, into libvirt's file.  No guest may be using that file.
 * A file that differs is first saved beside the record, as UUID.replaced-PART. */
VRMS_MUST_CHECK int vrms_firmware_record_install(const json_t *record, const char *part,
						 struct vrms_error *error);

/* Replaces one of libvirt's files, and creates its directory if necessary. */
VRMS_MUST_CHECK int vrms_firmware_write(const char *path, const void *data, size_t bytes,
					struct vrms_error *error);

#endif
