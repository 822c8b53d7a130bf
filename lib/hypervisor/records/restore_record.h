/* restore_record.h - the record that a VM is being restored.
 *
 * A restore writes the record before it changes anything, and removes it when all is done.  While
 * it exists, the VM's disks may be of two states, so nothing may start, back up or copy the VM.
 *
 * The record lies where the VM's start finds it.  A resource has it as a parameter, which all hosts
 * see and Pacemaker passes to the agent.  A definition in libvirt has it as an argument for QEMU,
 * which refuses to start and quotes it (libvirt, drvqemu.html, "Pass-through of arbitrary qemu
 * commands").  Its text is "KEY=VALUE ...", with values that are escaped as in a URI:
 *
 *	point    the restore point, such as web1@3
 *	command  a checksum of the point and its places, by which a repeated command is recognized
 *	managed  the resource's own is-managed from before the restore, if it had one
 *	in_cib   is present if the VM has a resource, whose record then counts on all hosts
 *	host     the host and the process of the restore, unless that has ended with an error
 *	pid
 *	changed  what the restore has begun to change: targets and "firmware", with commas
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_RECORDS_RESTORE_RECORD_H
#define VRMS_HYPERVISOR_RECORDS_RESTORE_RECORD_H

#include "common/error.h"
#include "common/format.h"

#define VRMS_RESTORE_PARAM "restoring"

/* Returns the value of a key, or "".  Here and below, a record that is NULL or "" is none. */
struct vrms_format vrms_restore_record_get(const char *record, const char *key);

/* Appends a key, unless the value is NULL or "". */
void vrms_restore_record_add(struct vrms_format *record, const char *key, const char *value);

/* Returns the record in a domain's XML, which may be NULL. */
struct vrms_format vrms_restore_record_find(const char *xml);

/* Returns a copy of a domain's XML that has this record instead of any other, or NULL for lack of
 * memory or XML that is not well-formed.  The caller frees it. */
char *vrms_restore_record_put(const char *xml, const char *record);

/* Says what the record means and how it is ended, or returns "" if there is none. */
struct vrms_format vrms_restore_record_explain(const char *record);

/* Returns -EUCLEAN with that explanation if there is a record. */
VRMS_MUST_CHECK int vrms_restore_record_refuse(const char *vm, const char *record,
					       struct vrms_error *error);

#endif
