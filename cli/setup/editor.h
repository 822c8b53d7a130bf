/* editor.h - changes of a copy of the CIB.  Each becomes a step, and is marked (cli/setup/ids.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_SETUP_EDITOR_H
#define VRMS_CLI_SETUP_EDITOR_H

#include "cli/setup/leave_cib.h"
#include "cli/setup/ids.h"
#include "cli/setup/setup.h"

struct vrms_editor {
	struct vrms_setup *setup;
	struct vrms_cib *cib; /* as it was before this part */
	struct vrms_cib_edit edit;
	const char *why; /* of the next steps */
};

/* A part returns 0, or -ENOTSUP with the reason why its group does not fit this cluster. */
typedef int vrms_editor_pass(struct vrms_editor *editor);

/* Runs passes, up to a NULL or the first error.  Each may change setup->after. */
VRMS_MUST_CHECK int vrms_editor_run(struct vrms_setup *setup, vrms_editor_pass *const *passes);

/* Runs parts, up to a NULL, as a whole or not at all; then a note says "LACK: the reason". */
VRMS_MUST_CHECK int vrms_editor_try(struct vrms_setup *setup, vrms_editor_pass *const *passes,
				    const char *failure);

/* Returns the id for an element that the caller is about to add, and counts the CIB as changed.
 * The id consists of setup's prefix and the word, and is unique in the CIB. */
const char *vrms_editor_id(struct vrms_editor *editor, const char *word);

/* The element of a resource or template in the edit, or another one inside <resources>. */
xmlNode *vrms_editor_resource(const struct vrms_editor *editor, const char *id);

/* Set an attribute, a pair in the owner's sets of that kind, a pair of the record.  No step is
 * added. False: it was so already. */
bool vrms_editor_set(struct vrms_editor *editor, xmlNode *element, const char *name,
		     const char *value);
bool vrms_editor_pair(struct vrms_editor *editor, xmlNode *owner, const char *sets,
		      const char *name, const char *value);
void vrms_editor_record(struct vrms_editor *editor, const char *name, const char *value);

/* These add their steps. */
void vrms_editor_property(struct vrms_editor *editor, const char *name, const char *value);
enum vrms_editor_kind { VRMS_EDITOR_PARAM, VRMS_EDITOR_META, VRMS_EDITOR_SIZE };
void vrms_editor_attribute(struct vrms_editor *editor, enum vrms_editor_kind kind,
			   const char *resource, const char *name, const char *value);

/* The second opinion before each fence, with all that a short token needs: draft_fence.c. */
vrms_editor_pass vrms_setup_plan_fencing;

#endif
