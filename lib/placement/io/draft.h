/* draft.h - what an importer has read, names not yet resolved; becomes a model.
 *
 * The draft borrows all its texts, so the input has to outlive it.  A text that an importer makes
 * itself is copied by vrms_draft_keep().
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PLACEMENT_IO_DRAFT_H
#define VRMS_PLACEMENT_IO_DRAFT_H

#include "placement/io/import.h"
#include "placement/core/arena.h"
#include "placement/core/model.h"

struct vrms_draft_node {
	const char *name;
	int line;
	int64_t capacity[VRMS_DIM_MAX], other[VRMS_DIM_MAX];
	int64_t permille[VRMS_DIM_MAX]; /* its own overcommit; 0: that of the dimension */
	enum vrms_node_state state;
	bool only_votes; /* no VM may run there, so it needs no sizes */
	const char *kind[VRMS_DOMAIN_MAX], *value[VRMS_DOMAIN_MAX];
	int domain_count;
	const char *tags; /* Ganeti's, separated by commas */
};

struct vrms_draft_vm {
	const char *name, *host; /* host NULL: runs nowhere */
	int line;
	struct vrms_vm_spec spec; /* but for name and host */
	const char *tags;         /* Ganeti's, separated by commas */
};

struct vrms_draft_list { /* of names */
	const char **name;
	int count;
};

struct vrms_draft_rule {
	const char *name;
	int line;
	struct vrms_rule_spec spec; /* but for name, vms and nodes */
	struct vrms_draft_list vms, nodes;
};

struct vrms_draft {
	const char *source; /* file name for errors */
	const char *dim_name[VRMS_DIM_MAX];
	int64_t permille[VRMS_DIM_MAX];
	int dim_count;
	struct vrms_draft_node *node;
	struct vrms_draft_vm *vm;
	struct vrms_draft_rule *rule;
	int node_count, vm_count, rule_count;
	struct vrms_import_notes notes;
	struct vrms_arena texts;
};

void vrms_draft_done(struct vrms_draft *draft);

/* Returns a copy of the first `size` bytes that lives as long as the draft. */
char *vrms_draft_keep(struct vrms_draft *draft, const char *text, size_t size);

/* Index of a dimension, or -ENOENT. */
int vrms_draft_find_dim(const struct vrms_draft *draft, const char *name);

/* Index of a dimension, added (with overcommit 1000) when it is new; or -ENOSPC. */
int vrms_draft_dim(struct vrms_draft *draft, const char *name, int line, struct vrms_error *error);

/* The node of that name, or NULL. */
struct vrms_draft_node *vrms_draft_find_node(const struct vrms_draft *draft, const char *name);

/* The domain of a kind that the node is in; NULL: in none. */
const char *vrms_draft_domain(const struct vrms_draft_node *node, const char *kind);

/* Puts the node into a domain, unless it has one of that kind or VRMS_DOMAIN_MAX already.
 * A NULL value changes nothing. */
void vrms_draft_add_domain(struct vrms_draft_node *node, const char *kind, const char *value);

/* Appends a rule with the limit 1 and without VMs and nodes; valid until the next call. */
struct vrms_draft_rule *vrms_draft_add_rule(struct vrms_draft *draft, const char *name, int line,
					    enum vrms_rule_kind kind);
void vrms_draft_list_add(struct vrms_draft_list *list, const char *name);

/* A size that no host declares has no limit.  The notes say which, and which hosts lack one that
 * others declare. */
void vrms_draft_check_declared(struct vrms_draft *draft);

/* Resolves all names, builds and seals the model.  Errors begin with "source:line: ". */
VRMS_MUST_CHECK int vrms_draft_build(const struct vrms_draft *draft, struct vrms_model **ret_model,
				     struct vrms_error *error);

/* Notes what is left out, with "source:line: " before it. */
void vrms_draft_note(struct vrms_draft *draft, int line, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* "source:line: " before the text that is in error; returns rc. */
int vrms_draft_fail(const struct vrms_draft *draft, int line, int rc, struct vrms_error *error);

/* Sets the error to "source:line: " and the text; returns -EINVAL. */
int vrms_draft_invalid(const struct vrms_draft *draft, int line, struct vrms_error *error,
		       const char *format, ...) VRMS_PRINTF(4, 5);

/* Reads an overcommit such as "1.5" into thousandths; false unless it is 0.001 to 100. */
bool vrms_draft_parse_ratio(const char *text, int64_t *ret_permille);

/* The importers; text is NUL-terminated. */
VRMS_MUST_CHECK int vrms_import_json(struct vrms_draft *draft, const char *text,
				     struct vrms_error *error);
VRMS_MUST_CHECK int vrms_import_ganeti(struct vrms_draft *draft, const char *text,
				       struct vrms_error *error);

VRMS_MUST_CHECK int vrms_draft_add_cib(struct vrms_draft *draft, const struct vrms_cib *cib,
				       struct vrms_error *error);
void vrms_draft_add_load(struct vrms_draft *draft, const struct json_t *load);

#endif
