/* definition_record.h - reads what a host has stored about its copy of a VM's definition.
 *
 * A record is the JSON object {name, version, replaces: [stamp], xml}.  It lacks "xml" after a
 * removal, and "replaces" if one of the first releases has made it.  The answer to an edit by hand
 * has that text's stamp as "edit", and the reason as "refused" if the XML has stayed.  The record
 * of FOLDER/NAME.xml is in FOLDER/.state/NAME.json.  Only cluster/definitions_store.h writes these
 * files; the resource agent reads them here, without a lock.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_RECORDS_DEFINITION_RECORD_H
#define VRMS_HYPERVISOR_RECORDS_DEFINITION_RECORD_H

#include <jansson.h>

#include "common/error.h"
#include "common/format.h"
#include "hypervisor/records/definition_rule.h"

/* Returns the stamp that this XML has as the version with that number. */
struct vrms_stamp vrms_record_stamp_of(int64_t number, const char *xml);

/* These accept NULL, which has the empty stamp. */
struct vrms_stamp vrms_record_stamp(const json_t *record);
struct vrms_version vrms_record_version(const json_t *record);

/* Reads the file at `path` and its record.  Whatever cannot be read counts as missing. */
struct vrms_definition_copy vrms_record_read_copy(const char *path);

/* Returns why the last edit of the file at `path` was refused, or "" if it was accepted. */
struct vrms_format vrms_record_read_refusal(const char *path);

/* Allows this host to start a VM from its outdated copy, until the host reboots or the CIB records
 * another version.  The permission is kept in /run, so it can be given while the disk is full.
 * `key` comes from vrms_cib_definition_key(). */
VRMS_MUST_CHECK int vrms_record_overrule(const char *key, struct vrms_stamp recorded,
					 struct vrms_error *error);
bool vrms_record_is_overruled(const char *key, struct vrms_stamp recorded);

#endif
