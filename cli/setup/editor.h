/* editor.h - changes of a copy of the CIB.  Each becomes a step, and is marked (cli/setup/ids.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_SETUP_EDITOR_H
#define VRMS_CLI_SETUP_EDITOR_H

#include "cli/setup/leave_cib.h"
#include "cli/setup/ids.h"
#include "cli/setup/setup.h"

#define VRMS_PEN_TEXT(pen, ...) VRMS_SETUP_TEXT((pen)->setup, __VA_ARGS__)
#define VRMS_PEN_LINE(pen, ...) VRMS_SETUP_LINE((pen)->setup, __VA_ARGS__)

struct vrms_pen {
	struct vrms_setup *setup;
	struct vrms_cib *cib; /* as it was before this part */
	struct vrms_cib_edit edit;
	const char *why; /* of the next steps */
};

/* A part returns 0, or -ENOTSUP with the reason why its group does not fit this cluster. */
typedef int vrms_pen_part(struct vrms_pen *pen);

/* Lets a part change setup->after. */
VRMS_MUST_CHECK int vrms_pen_run(struct vrms_setup *setup, vrms_pen_part *part);

/* Runs parts, up to a NULL, as a whole or not at all; then a note says "LACK: the reason". */
VRMS_MUST_CHECK int vrms_pen_try(struct vrms_setup *setup, vrms_pen_part *const *parts,
				 const char *lack);

/* A new, marked element; its id is made of the word. */
xmlNode *vrms_pen_add(struct vrms_pen *pen, xmlNode *parent, const char *kind, const char *word);

/* The element of a resource or template in the edit, or another one inside <resources>. */
xmlNode *vrms_pen_resource(const struct vrms_pen *pen, const char *id);

/* Set an attribute, a pair in the owner's sets of that kind, a pair of the record.  No step is
 * added. False: it was so already. */
bool vrms_pen_set(struct vrms_pen *pen, xmlNode *element, const char *name, const char *value);
bool vrms_pen_pair(struct vrms_pen *pen, xmlNode *owner, const char *sets, const char *name,
		   const char *value);
void vrms_pen_record(struct vrms_pen *pen, const char *name, const char *value);

/* These add their steps. */
void vrms_pen_property(struct vrms_pen *pen, const char *name, const char *value);
enum vrms_pen_kind { VRMS_PEN_FENCE_PARAM, VRMS_PEN_META, VRMS_PEN_SIZE };
void vrms_pen_attribute(struct vrms_pen *pen, enum vrms_pen_kind kind, const char *resource,
			const char *name, const char *value);

/* The second opinion before each fence, with all that a short token needs: draft_fence.c. */
VRMS_MUST_CHECK int vrms_pen_fencing(struct vrms_setup *setup);

#endif
