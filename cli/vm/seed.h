/* seed.h - gives a new VM the disk from which cloud-init configures its guest.
 *
 * The seed is an ordinary disk of the VM, beside its first one, so it is migrated, backed up,
 * restored and deleted like the others.  Its serial number marks it.  It may hold secrets, and so
 * its content is in no definition and in no output.
 *
 * Source: cloud-init's manual, "NoCloud" and "Networking config Version 2".
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_SEED_H
#define VRMS_CLI_VM_SEED_H

#include "cli/domain/options.h"
#include "cli/domain/xml_edit.h"

/* The task owns the members.  They are NULL for a VM that gets no seed. */
struct vrms_seed {
	json_t *files; /* {name: text} */
	json_t *plan;  /* a plan of disks.h with the seed's path */
};

/* Returns whether the command has --ssh-key, --address or --user-data. */
bool vrms_seed_is_asked(const struct vrms_vm_options *options);

/* Takes the seed out of the definition's tree, and returns whether there was one. */
bool vrms_seed_remove(struct vrms_xml_edit *definition);

/* Reads and checks those options, and puts a new seed into the definition in place of an earlier
 * one.  The definition has to be serialized with its UUID and its MAC addresses, and is so again
 * afterwards.  Nothing is written. */
VRMS_MUST_CHECK int vrms_seed_plan(struct vrms_task *task, struct vrms_xml_edit *definition,
				   struct vrms_seed *seed);

/* Creates the planned seed, if there is one, and registers its undo. */
VRMS_MUST_CHECK int vrms_seed_make(struct vrms_task *task, const struct vrms_seed *seed);

#endif
