/* import.h - read a cluster's state from a file: Pacemaker CIB, JSON or Ganeti text.
 *
 * The format is recognised by the first character that is not blank: '<' a CIB,
 * '{' JSON (see doc/examples and vrms-plan in the manual), else Ganeti's text
 * format (htools).  Errors name file and line.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PLACEMENT_IO_IMPORT_H
#define VRMS_PLACEMENT_IO_IMPORT_H

#include "placement/core/model.h"

struct json_t;
struct vrms_cib;

/* What of the input could not be taken into account, for people; beyond the table: counted. */
enum { VRMS_IMPORT_NOTES_MAX = 16, VRMS_IMPORT_SIZES_BYTES = 256 };
struct vrms_import_notes {
	char text[VRMS_IMPORT_NOTES_MAX][160];
	int count;
	bool has_remote_hosts;
	/* sizes that VMs need and no host declares: they have no limit */
	char unlimited[VRMS_IMPORT_SIZES_BYTES];
	/* sizes that some hosts declare, with the hosts that do not */
	char undeclared[VRMS_IMPORT_SIZES_BYTES];
};

/* Reads the file and seals the model.
 *
 * ret_notes: NULL when nobody wants to know.
 * Returns 0, an errno of open(2) and read(2), -EINVAL (not understood, an unknown
 * name, something declared twice), -EDEADLK (contradicting rules) ...
 */
VRMS_MUST_CHECK int vrms_import_file(const char *path, struct vrms_import_notes *ret_notes,
				     struct vrms_model **ret_model, struct vrms_error *error);

/* The same from memory; text is NUL-terminated.  name: for error texts. */
VRMS_MUST_CHECK int vrms_import_text(const char *text, const char *name,
				     struct vrms_import_notes *ret_notes,
				     struct vrms_model **ret_model, struct vrms_error *error);

/* The same of a running cluster's CIB that has been read.
 *
 * load: NULL, or what becomes VRMS_DIM_LOAD: {"processors": {host: count}, "vms": {vm: load},
 *       "other": {host: load of VMs outside the cluster}}.  What is missing counts as the mean.
 * denied: NULL, or {vm: {host: true}}: further hosts on which VMs must not be placed.
 */
VRMS_MUST_CHECK int vrms_import_look(const struct vrms_cib *cib, const struct json_t *load,
				     const struct json_t *denied,
				     struct vrms_import_notes *ret_notes,
				     struct vrms_model **ret_model, struct vrms_error *error);

/* Returns whether a move of the resource, or of its group, stops a VM.  A member that cannot
 * migrate stops the members after it.  Where there is no VM, the result says whether any member
 * stops. */
bool vrms_import_is_cold(const struct vrms_cib *cib, int resource);

#endif
