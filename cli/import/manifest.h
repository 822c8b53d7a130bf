/* manifest.h - compares the files of an OVA or OVF with the checksums in its manifest.
 *
 * A child process reads a disk while qemu-img copies it, so that both share the page cache and the
 * import takes no longer.  A file that the manifest does not list is not checked.
 *
 * Source: DMTF's DSP0243, 5.1.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_IMPORT_MANIFEST_H
#define VRMS_CLI_IMPORT_MANIFEST_H

#include "cli/import/source.h"

/* Adds {file: {algorithm, sum}} to `sums` if the source has a manifest, and checks the OVF. */
VRMS_MUST_CHECK int vrms_import_manifest_read(const struct vrms_import_source *source,
					      json_t *sums);

struct vrms_import_check {
	const char *name;
	pid_t pid; /* 0 while no child runs */
};

/* Begins to check the file with this name, whose place is that of a layer (source.h). */
VRMS_MUST_CHECK int vrms_import_check_begin(struct vrms_import_check *check, const json_t *sums,
					    const char *name, const json_t *place,
					    struct vrms_error *error);

/* Waits for the result, and returns -EBADMSG if the file has another checksum. */
VRMS_MUST_CHECK int vrms_import_check_finish(struct vrms_import_check *check,
					     struct vrms_task *task);
void vrms_import_check_done(struct vrms_import_check *check); /* accepts a zeroed one */

#endif
