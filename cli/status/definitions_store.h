/* definitions_store.h - one host's copies of the VMs' definitions, and which version each is.
 *
 *   FOLDER/NAME.xml           what the agent starts
 *   FOLDER/.state/NAME.json   its record {name, version, xml}; without "xml" when it was removed
 *   FOLDER/.state/NAME.new    a record on its way in: whoever comes after a power cut finishes it
 *   FOLDER/.state/NAME.old    the file before the last change
 *
 * A version is the time of the change in ms, or one above the version before where a clock is
 * behind.  A file that differs from its record was edited here, and becomes the next version.  A
 * file without a record is older than any that the cluster has.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_DEFINITIONS_STORE_H
#define VRMS_CLI_STATUS_DEFINITIONS_STORE_H

#include <jansson.h>
#include <stdint.h>

#include "common/error.h"

enum {
	VRMS_STORE_PARTS = 16, /* by a hash of the name: the index of one part fits a message */
	VRMS_STORE_XML_BYTES = 256 * 1024,
	VRMS_STORE_RECORD_BYTES = 300 * 1024, /* as JSON */
};

/* Version and digest: of two records the one counts whose stamp is greater by strcmp(). */
struct vrms_stamp {
	char text[40];
};
struct vrms_stamp vrms_store_stamp(const json_t *record);

int vrms_store_part_of(const char *name);

/* Could the record be stored?  Returns 0, -EINVAL or -EFBIG. */
VRMS_MUST_CHECK int vrms_store_check(const json_t *record, struct vrms_error *error);

/* The records of one part, {name: record}, after files and records were brought into line.  A file
 * that is no domain's XML is left alone.  Makes no folder.  Returns 0 or the errno of a file. */
VRMS_MUST_CHECK int vrms_store_read(const char *folder, int part, json_t **ret_records,
				    struct vrms_error *error);

/* Stores the record unless a newer one is here.  ret_stamp: of the one that is here afterwards. */
VRMS_MUST_CHECK int vrms_store_take(const char *folder, const json_t *record,
				    struct vrms_stamp *ret_stamp, struct vrms_error *error);

/* Notes that the copies are those of a quorate cluster now. */
void vrms_store_confirm(const char *folder);

/* When they last were, or else last changed, in seconds since 1970; 0: there are none. */
int64_t vrms_store_confirmed_s(const char *folder);

#endif
