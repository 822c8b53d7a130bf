/* unfinished.h - tells a command whether a restore or the move of a disk is unfinished for a VM.
 *
 * Both outlast their command, and have records of their own (hypervisor/records/restore_record.h
 * and move_record.h).  Only the command that finishes such work has to know those.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_UNFINISHED_H
#define VRMS_CLI_DOMAIN_UNFINISHED_H

#include "cli/domain/lookup.h"
#include "cli/domain/xml_edit.h"
#include "common/format.h"

struct vrms_unfinished {
	struct vrms_format restore; /* the record, or "" */
	const xmlNode *move;        /* the record in the definition, or NULL */
	struct vrms_format text;    /* says what is unfinished and how it is ended, or is "" */
};

/* Without a definition, only a restore is found.  For a stopped VM outside the cluster, libvirt is
 * then asked. */
struct vrms_unfinished vrms_unfinished_find(struct vrms_task *task,
					    const struct vrms_managed_vm *vm,
					    const struct vrms_xml_edit *definition);

/* Returns -EUCLEAN if that finds a restore, and -EBUSY if it finds a move. */
VRMS_MUST_CHECK int vrms_unfinished_refuse(struct vrms_task *task, const struct vrms_managed_vm *vm,
					   const struct vrms_xml_edit *definition);

#endif
