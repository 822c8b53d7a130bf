/* editor.h - edits setup's copy of the CIB, so that each change can be shown before it is made and
 * reverted later.
 *
 * The changes are planned in passes.  Each pass sees the result of the one before, and adds a step
 * with crm and pcs commands for each change.  New elements get an id with setup's prefix, and
 * overwritten values are saved in setup's record (cli/setup/ids.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_SETUP_EDITOR_H
#define VRMS_CLI_SETUP_EDITOR_H

#include <libxml/hash.h>

#include "cli/setup/leave_cib.h"
#include "cli/setup/ids.h"
#include "cli/setup/setup.h"

struct vrms_editor {
	struct vrms_setup *setup;
	struct vrms_cib *cib; /* the CIB as it was before this pass */
	struct vrms_cib_edit edit;
	const char *edited; /* the text that .edit stood for before this pass, or NULL */
	const char *why;    /* the reason that is shown for the next steps */
	/* A pass may look up ids for every VM, so these tables are made at its start. */
	xmlHashTable *resources; /* the elements inside <resources> by their ids */
	json_t *ids;             /* {id: true}; a pass adds those that it makes up by itself */
	json_t *references;      /* {id: true} for each id-ref */
};

/* A pass returns 0 or a negative errno.  -ENOTSUP means that its group of passes does not suit this
 * cluster, and the error's text gives the reason. */
typedef int vrms_editor_pass(struct vrms_editor *editor);

/* Runs passes, up to a NULL or the first error.  Each may change setup->after. */
VRMS_MUST_CHECK int vrms_editor_run(struct vrms_setup *setup, vrms_editor_pass *const *passes);

/* Runs a group of passes, which ends with NULL.  If one returns -ENOTSUP, or the CIB's schema or
 * the scheduler speaks against the result, the changes and steps of the whole group are dropped and
 * the note "FAILURE: reason" is added. */
VRMS_MUST_CHECK int vrms_editor_try(struct vrms_setup *setup, vrms_editor_pass *const *passes,
				    const char *failure);

/* Returns the id for an element that the caller is about to add, and counts the CIB as changed.
 * The id consists of setup's prefix and the word, and is unique in the CIB. */
const char *vrms_editor_id(struct vrms_editor *editor, const char *word);

/* Returns the element that had that id inside <resources> at the start of the pass, such as a
 * resource, a template or an operation.  A pass that removes elements must not use this. */
xmlNode *vrms_editor_resource(const struct vrms_editor *editor, const char *id);

/* Returns true if the element refers to another one by id-ref, or another one refers to it. */
bool vrms_editor_is_shared(const struct vrms_editor *editor, const xmlNode *element);

/* These functions set an XML attribute, an nvpair in the owner's sets of that kind, and an nvpair
 * in setup's record.  They add no step.  The first two return false if the value was already set.
 */
bool vrms_editor_set(struct vrms_editor *editor, xmlNode *element, const char *name,
		     const char *value);
bool vrms_editor_pair(struct vrms_editor *editor, xmlNode *owner, const char *sets,
		      const char *name, const char *value);
void vrms_editor_record(struct vrms_editor *editor, const char *name, const char *value);

/* These functions set a cluster property or an attribute of a resource, and add a step if the value
 * changes. */
void vrms_editor_property(struct vrms_editor *editor, const char *name, const char *value);
enum vrms_editor_kind { VRMS_EDITOR_PARAM, VRMS_EDITOR_META, VRMS_EDITOR_SIZE };
void vrms_editor_attribute(struct vrms_editor *editor, enum vrms_editor_kind kind,
			   const char *resource, const char *name, const char *value);

/* Plans a second opinion before each fence device, and the other preconditions for a short token
 * (plan_fencing.c). */
vrms_editor_pass vrms_setup_plan_fencing;

/* These plan the fixes of the doctor's first findings, and of the findings about the CIB as it is
 * planned so far (plan_fixes.c).  A VM that may now migrate needs time-outs for that, and a new
 * second opinion needs its settings in Pacemaker. */
vrms_editor_pass vrms_setup_plan_fixes, vrms_setup_plan_further_fixes;

/* Sets no-quorum-policy to freeze where that is safe (plan_devices.c). */
vrms_editor_pass vrms_setup_plan_policy;

/* If the resource is a fence_sbd, it gets that much more time before it reports a fence. */
void vrms_setup_raise_sbd_wait(struct vrms_editor *editor, int resource, int64_t detection_ms);

/* If the resource is a controller that "vrms fence add" has limited, the limit has to outlast the
 * time in which Corosync notices a loss. */
void vrms_setup_raise_controller_limit(struct vrms_editor *editor, int resource,
				       int64_t detection_ms);

/* Makes a device that is the only real one of a level act behind the second opinion as it did
 * alone.  `is_new` is true if the level gets its second opinion in this run.  In that case the
 * function returns -ENOTSUP if the device would act differently. */
VRMS_MUST_CHECK int vrms_setup_keep_reboot(struct vrms_editor *editor, int device, bool is_new);

#endif
