/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/io/import.h"

#include <errno.h>
#include <jansson.h>
#include <string.h>

#include "common/text.h"
#include "placement/io/draft.h"

/* The CIB of 1,000 VMs on 32 nodes with its history is 17 MB. */
static const size_t SIZE_MAX_BYTES = (size_t)1 << 30;

int vrms_import_text(const char *text, const char *name, struct vrms_import_notes *ret_notes,
		     struct vrms_model **ret_model, struct vrms_error *error)
{
	struct vrms_draft draft;
	const char *start = text + strspn(text, " \t\r\n");
	int rc;

	vrms_draft_init(&draft, name);
	draft.notes = ret_notes;
	if (ret_notes != NULL) {
		*ret_notes = (struct vrms_import_notes){0};
	}
	if (*start == '\0') {
		vrms_error_set(error, -EINVAL, "the file is empty");
		rc = vrms_draft_fail(&draft, 0, -EINVAL, error);
	} else if (*start == '<') {
		rc = vrms_import_cib(&draft, text, error);
	} else if (*start == '{' || *start == '[') {
		rc = vrms_import_json(&draft, text, error);
	} else if (memchr(start, '|', strcspn(start, "\n")) == NULL) {
		vrms_error_set(
		    error, -EINVAL,
		    "begins with \"%.*s\": neither a CIB nor JSON nor the text format of "
		    "Ganeti",
		    (int)(strcspn(start, "\n") < 40 ? strcspn(start, "\n") : 40), start);
		rc = vrms_draft_fail(&draft, 1, -EINVAL, error);
	} else {
		rc = vrms_import_ganeti(&draft, text, error);
	}
	if (rc == 0) {
		rc = vrms_draft_check_declared(&draft, error);
	}
	if (rc == 0) {
		rc = vrms_draft_build(&draft, ret_model, error);
	}
	vrms_draft_done(&draft);
	return rc;
}

static int add_denial(struct vrms_draft *draft, const char *vm, const char *node)
{
	struct vrms_draft_rule *rule = vrms_draft_add_rule(draft);

	if (rule == NULL) {
		return -ENOMEM;
	}
	rule->name = "a refused move";
	rule->spec.kind = VRMS_RULE_DENY;
	int rc = vrms_draft_list_add(draft, &rule->vms, vm);

	return rc < 0 ? rc : vrms_draft_list_add(draft, &rule->nodes, node);
}

/* Names that the cluster does not have any more are skipped. */
static int add_denials(struct vrms_draft *draft, const json_t *denied, struct vrms_error *error)
{
	for (int v = 0; v < draft->vm_count; v++) {
		const json_t *nodes = json_object_get(denied, draft->vm[v].name);

		for (int n = 0; nodes != NULL && n < draft->node_count; n++) {
			if (json_object_get(nodes, draft->node[n].name) != NULL &&
			    add_denial(draft, draft->vm[v].name, draft->node[n].name) < 0) {
				return vrms_error_set(error, -ENOMEM, "out of memory");
			}
		}
	}
	return 0;
}

int vrms_import_look(const struct vrms_cib *cib, const struct json_t *load,
		     const struct json_t *denied, struct vrms_import_notes *ret_notes,
		     struct vrms_model **ret_model, struct vrms_error *error)
{
	struct vrms_draft draft;

	vrms_draft_init(&draft, "live CIB");
	draft.notes = ret_notes;
	if (ret_notes != NULL) {
		*ret_notes = (struct vrms_import_notes){0};
	}
	int rc = vrms_draft_add_cib(&draft, cib, error);

	rc = rc < 0 ? rc : vrms_draft_check_declared(&draft, error);
	rc = rc < 0 || load == NULL ? rc : vrms_draft_add_load(&draft, load, error);
	rc = rc < 0 ? rc : add_denials(&draft, denied, error);
	rc = rc < 0 ? rc : vrms_draft_build(&draft, ret_model, error);
	vrms_draft_done(&draft);
	return rc;
}

int vrms_import_file(const char *path, struct vrms_import_notes *ret_notes,
		     struct vrms_model **ret_model, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_text_read(path, SIZE_MAX_BYTES, &text, NULL, error);

	return rc < 0 ? rc : vrms_import_text(text, path, ret_notes, ret_model, error);
}
