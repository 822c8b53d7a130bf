/* definitions_store.h - stores one host's copies of the VMs' definitions together with their
 * records (hypervisor/records/definition_record.h), by the rule in
 * hypervisor/records/definition_rule.h.
 *
 *   FOLDER/NAME.xml             the definition that the resource agent starts
 *   FOLDER/NAME.conflict-HASH   XML that had to make way for a version that was not based on it
 *   FOLDER/NAME.conflict-refused  the last edit that has failed its checks
 *   FOLDER/.state/NAME.json     the record of the version that the host has taken last
 *   FOLDER/.state/NAME.new      a pending record; after a power cut the next reader applies it
 *   FOLDER/.state/NAME.back     a missing file just before it is restored
 *   FOLDER/.state/NAME.old      the definition before the last change
 *
 * A file that differs from its record, or has none, was edited on this host.  The store only
 * reports such an edit.  It becomes a version when it is sent to all hosts as a change.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_DEFINITIONS_STORE_H
#define VRMS_CLUSTER_DEFINITIONS_STORE_H

#include "hypervisor/records/definition_record.h"

#define VRMS_STORE_REFUSED ".conflict-refused"

enum {
	/* A hash divides the names into parts, so that the index of one part fits into a message.
	 */
	VRMS_STORE_PARTS = 16,
	VRMS_STORE_XML_BYTES = 256 * 1024,
	VRMS_STORE_RECORD_BYTES = 300 * 1024, /* as JSON */
};

int vrms_store_part_of(const char *name);

/* Checks that the record is valid.  Returns 0, -EINVAL or -EFBIG. */
VRMS_MUST_CHECK int vrms_store_check(const json_t *record, struct vrms_error *error);

/* Returns {name: record} for one part, and restores the files that were deleted by hand.  It
 * creates no folder for an empty store.
 *
 * edits: NULL, or an object that receives {name: {xml, modified_ms}} for each edited file that is a
 *        domain's XML.
 * Returns 0 or the negative errno of a file operation. */
VRMS_MUST_CHECK int vrms_store_read(const char *folder, int part, json_t **ret_records,
				    json_t *edits, struct vrms_error *error);

enum vrms_store_origin {
	VRMS_STORE_COPY,   /* another host has the version already */
	VRMS_STORE_CHANGE, /* the version is new */
	/* The version is new, and was made from an edit of this host's file.  If the file has been
	 * edited again since, that edit is based on the new version and stays. */
	VRMS_STORE_OWN_EDIT,
};

/* Stores the record if the rule says so.  ret_stamp is that of the record if this host has it or a
 * version that replaces it, and otherwise that of the version which the host keeps. */
VRMS_MUST_CHECK int vrms_store_take(const char *folder, const json_t *record,
				    enum vrms_store_origin origin, struct vrms_stamp *ret_stamp,
				    struct vrms_error *error);

/* Sets an edit aside that is no domain's XML, and restores the file.  Returns 1 if there was one.
 * Only a command may call this, because vrmsd may see a file that is half written. */
VRMS_MUST_CHECK int vrms_store_refuse_unreadable(const char *folder, const char *name,
						 struct vrms_error *error);

/* Returns whether the path is that of a refused edit. */
bool vrms_store_is_refused(const char *folder, const char *path);

/* Returns a new array with the paths of the files NAME.conflict-HASH, of all names if name is NULL.
 */
json_t *vrms_store_conflicts(const char *folder, const char *name);

/* Returns a new object {name: [taken, file]} with the stamps of each struct vrms_definition_copy.
 * It neither writes nor waits for the store's lock. */
json_t *vrms_store_copies(const char *folder);

/* Records that the copies agree with those of a quorate cluster at this moment. */
void vrms_store_confirm(const char *folder);

/* Returns the time of the last vrms_store_confirm(), or without one the time when the store was
 * first used, in seconds since 1970.  It returns 0 if there is no store. */
int64_t vrms_store_confirmed_s(const char *folder);

#endif
