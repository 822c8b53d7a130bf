/* move_record.h - the record that a disk of a VM is being moved to other storage.
 *
 * The definition names the old image while a block copy (block_copy.h) fills the new one, and it
 * changes while the guest is paused.  UEFI variables move in a live migration instead.  A VM moves
 * one disk at a time.  The record is an element in the definition's <metadata>:
 *
 *	disk     the target, such as vda, or "nvram"
 *	from     the path of the old image
 *	source   the name of the old image in the <disk>, which for a pool is that of its volume
 *	to       the path of the new image
 *	phase    "copy"; "cancel" when the disk is to stay; "end" when the definition has the result
 *	delete   the image that is deleted at the end, unless a VM uses it
 *	rate     the limit in bytes per second
 *	paused   is present while the copy is to stand still
 *
 * In version 1 the definition named the new image at once, as an overlay with the old one as its
 * <backingStore>.  Such a record is still carried to its end, and has these values too:
 *
 *	phase    "pull" while a block pull fills the overlay; "back" while a block commit empties it
 *	resume   is present when the guest is paused for the end of "back", and is to be resumed
 *	cache    the attributes that the disk's <driver> had before
 *	discard
 *
 * Only the definition counts.  A domain that was started during a move has an outdated copy.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_RECORDS_MOVE_RECORD_H
#define VRMS_HYPERVISOR_RECORDS_MOVE_RECORD_H

#include "common/error.h"
#include "common/format.h"
#include "common/xml.h"

#define VRMS_MOVE_SPACE "urn:vrms:move-disk"

/* vrmsd works on the move of each resource whose id has such a file on its host.  The file is empty
 * at first, and then has the progress (cli/vm/move_disk_job.h). */
#define VRMS_MOVE_PROGRESS_PATH "/run/vrms/move-disk-%s.json"

/* Returns the record of a <domain>, or NULL if it has none with the first four attributes. */
xmlNode *vrms_move_record_find(const xmlNode *domain);

/* Adds a record in the phase "copy", and returns it. */
xmlNode *vrms_move_record_add(xmlNode *domain, const char *disk, const char *from, const char *to);

/* Returns whether the record, which may be NULL, is in a phase of version 1. */
bool vrms_move_record_has_overlay(const xmlNode *record);

/* Returns the new image while the definition's devices do not name it, or else NULL. */
const char *vrms_move_record_copy(const xmlNode *record);

/* Returns the path or the volume of a <disk>, <backingStore> or <mirror>, or NULL. */
const char *vrms_move_record_name(const xmlNode *image);

/* Returns the path of a <domain>'s UEFI variables, or NULL. */
const char *vrms_move_record_nvram(const xmlNode *domain);

/* Takes the XML of a running domain, and returns it with the new path of the UEFI variables if the
 * `definition` moves them.  The caller frees that.  Otherwise it returns NULL. */
char *vrms_move_record_redirect_nvram(const char *live, const char *definition);

/* Returns a text such as "vda is being moved to /srv/db1-vda.qcow2".  The record may be NULL. */
struct vrms_format vrms_move_record_explain(const xmlNode *record);

/* Creates the resource's file of progress, unless it exists. */
void vrms_move_record_announce(const char *resource);

#endif
