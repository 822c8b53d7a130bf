/* cib_definition.h - records the version of a VM's definition in the CIB.
 *
 * The version is a meta attribute of the resource's start operation.  Pacemaker hands those to the
 * agent (add_action_attributes() in lib/pacemaker/pcmk_graph_producer.c), so a start needs no query
 * of the CIB.  They are left out of an operation's digest (pcmk__filter_op_for_digest() in
 * lib/common/operations.c), so a new value neither restarts nor reloads the VM.
 *
 * The attribute's name contains a hash of the definition's path.  It therefore does not apply to a
 * copy of the resource that has another definition, and resources can share their operations.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_CIB_DEFINITION_H
#define VRMS_PACEMAKER_CIB_DEFINITION_H

#include "pacemaker/cib.h"
#include "pacemaker/cib_edit.h"

/* The attribute's name.  It has no dash, which Pacemaker would replace for the agent. */
struct vrms_cib_definition_key {
	char text[32];
};
struct vrms_cib_definition_key vrms_cib_definition_key(const char *path);

/* Returns the parameter "config" of a resource of ocf:vrms:VirtualMachine, and NULL for any other.
 */
const char *vrms_cib_definition_path(const struct vrms_cib *cib, int resource);

/* Returns the version that is recorded for the resource's definition, or NULL. */
const char *vrms_cib_definition_version(const struct vrms_cib *cib, int resource);

/* Whether the template has changed since vrms_cib_definition_record() has copied its settings. */
bool vrms_cib_definition_lags_template(const struct vrms_cib *cib, int resource);

/* Whether a resource is migrating.  A change of the configuration aborts the transition, and
 * Pacemaker restarts a VM between migrate_to and migrate_from if it then chooses another target
 * (pcmk__primitive_create_actions() in lib/pacemaker/pcmk_sched_primitive.c). */
bool vrms_cib_definition_disturbs_migration(const struct vrms_cib *cib);
bool vrms_cib_is_migrating(const struct vrms_cib *cib, int resource); /* the same for one */

/* Records the version of the definition at `path` for the primitive with that id.  One that has no
 * start operation of its own gets one, with the settings of its template's.  Each later call copies
 * these settings again, unless somebody has changed the operation.  Nothing is recorded where that
 * would change a setting of any resource. */
void vrms_cib_definition_record(struct vrms_cib_edit *edit, const char *resource, const char *path,
				const char *version);

/* Gives a primitive's own operation the settings of the template's operation that it hides. */
void vrms_cib_definition_copy_settings(xmlNode *op);

/* Removes all recorded versions below an element, and the operations that were added for them. */
void vrms_cib_definition_forget(xmlNode *top);

#endif
