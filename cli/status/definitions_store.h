/* definitions_store.h - stores one host's copies of the VMs' definitions together with their
 * versions, so that hosts can find out whose copy is newer.
 *
 *   FOLDER/NAME.xml           the definition that the resource agent starts
 *   FOLDER/.state/NAME.json   its record {name, version, xml}; without "xml" after a removal
 *   FOLDER/.state/NAME.new    a pending record; after a power cut the next reader applies it
 *   FOLDER/.state/NAME.old    the definition before the last change
 *
 * A version is the time of the change in milliseconds.  If the clock is behind, it is the previous
 * version plus one.  A file that differs from its record was edited on this host and becomes the
 * next version.  A file without a record counts as older than any version that the cluster has.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_DEFINITIONS_STORE_H
#define VRMS_CLI_STATUS_DEFINITIONS_STORE_H

#include <jansson.h>
#include <stdint.h>

#include "common/error.h"

enum {
	/* A hash divides the names into parts, so that the index of one part fits into a message.
	 */
	VRMS_STORE_PARTS = 16,
	VRMS_STORE_XML_BYTES = 256 * 1024,
	VRMS_STORE_RECORD_BYTES = 300 * 1024, /* as JSON */
};

/* A stamp is a record's version and the hash of its XML.  Of two records, the one whose stamp is
 * greater by strcmp() wins. */
struct vrms_stamp {
	char text[40];
};
struct vrms_stamp vrms_store_stamp(const json_t *record);

int vrms_store_part_of(const char *name);

/* Checks that the record is valid.  Returns 0, -EINVAL or -EFBIG. */
VRMS_MUST_CHECK int vrms_store_check(const json_t *record, struct vrms_error *error);

/* Reconciles the files of one part with their records, and returns {name: record}.  It ignores a
 * file that is not a domain's XML, and creates no folder for an empty store.
 * Returns 0 or the negative errno of a file operation. */
VRMS_MUST_CHECK int vrms_store_read(const char *folder, int part, json_t **ret_records,
				    struct vrms_error *error);

/* Stores the record unless this host has a newer one.  ret_stamp is the stamp of the record that
 * this host has afterwards. */
VRMS_MUST_CHECK int vrms_store_take(const char *folder, const json_t *record,
				    struct vrms_stamp *ret_stamp, struct vrms_error *error);

/* Records that the copies agree with those of a quorate cluster at this moment. */
void vrms_store_confirm(const char *folder);

/* Returns the time of the last vrms_store_confirm(), or without one the time when the store was
 * first used, in seconds since 1970.  It returns 0 if there is no store. */
int64_t vrms_store_confirmed_s(const char *folder);

#endif
