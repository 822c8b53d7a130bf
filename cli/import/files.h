/* files.h - imports a VM whose description and disks are files that this host can read.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_IMPORT_FILES_H
#define VRMS_CLI_IMPORT_FILES_H

#include "cli/import/job.h"

/* Returns whether the word has the suffix of a description, an archive or a disk image. */
bool vrms_import_has_suffix(const char *word);

/* Reads job->source by its suffix, unless the caller has filled job->vm and opened the definition.
 * The keys of job->vm's disks are then their targets in that definition. */
vrms_import_work vrms_import_files;

#endif
