/* restore_hold.h - keeps the VM from being used until its restore is complete.
 *
 * The hold consists of the record of hypervisor/records/restore_record.h, in the VM's resource and
 * in its definition in this host's libvirt, whichever of them exist.  Pacemaker does not manage the
 * resource meanwhile, because other agents and other releases do not know the record.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_COMMAND_RESTORE_HOLD_H
#define VRMS_BACKUP_COMMAND_RESTORE_HOLD_H

#include "backup/command/restore_place.h"
#include "common/format.h"

struct vrms_restore_hold {
	const struct vrms_restore_request *request;
	struct vrms_format resource; /* its id, or "" */
	struct vrms_format in_cib;   /* the record that the resource has now, or "" */
	struct vrms_format command;  /* These three are values for the record. */
	struct vrms_format managed;
	struct vrms_format changed;
	struct vrms_format will_change; /* `changed` becomes this before the first change. */
	struct vrms_format lowered;     /* the targets that get the image below their overlays */
	bool is_in_libvirt;             /* libvirt's definition may have a record */
	bool has_begun;                 /* This restore has begun to change the VM. */
};

/* Fills a zeroed hold after the probe, and changes nothing.  Returns 1 if this command repeats one
 * that has broken off, and 0 otherwise.  It returns -EUCLEAN if this restore would leave something
 * of an earlier one half restored, and without --force -EBUSY if that one may still run. */
VRMS_MUST_CHECK int vrms_restore_hold_plan(struct vrms_restore_hold *hold,
					   const struct vrms_restore_request *request,
					   const struct vrms_restore_place *places, size_t count,
					   struct vrms_error *error);

/* Whether an earlier restore has begun to change what the place holds.  The hold may be zeroed. */
bool vrms_restore_hold_has_changed(const struct vrms_restore_hold *hold,
				   const struct vrms_restore_place *place);

/* Writes the record, and then makes sure that the VM is still off.  Returns -EREMOTE if it is, or
 * may be, active somewhere.  Call _fail() after any error from here on. */
VRMS_MUST_CHECK int vrms_restore_hold_begin(struct vrms_restore_hold *hold,
					    struct vrms_error *error);

/* Records that the VM is changed from now on.  Unless `xml` is NULL, it becomes the definition.
 * Returns -EREMOTE if this host has started the VM in spite of the record. */
VRMS_MUST_CHECK int vrms_restore_hold_change(struct vrms_restore_hold *hold, const char *xml,
					     struct vrms_error *error);

/* Writes the cluster configuration, unless it is NULL, and then removes the record. */
VRMS_MUST_CHECK int vrms_restore_hold_end(struct vrms_restore_hold *hold, const char *config,
					  struct vrms_error *error);

/* Gives the VM back if no restore has changed it, and otherwise records that this one has ended. */
void vrms_restore_hold_fail(struct vrms_restore_hold *hold);

#endif
