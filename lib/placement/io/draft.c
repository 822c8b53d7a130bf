/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/io/draft.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/word_list.h"

void vrms_draft_done(struct vrms_draft *draft)
{
	for (int r = 0; r < draft->rule_count; r++) {
		free(draft->rule[r].vms.name);
		free(draft->rule[r].nodes.name);
	}
	vrms_arena_done(&draft->texts);
	free(draft->node);
	free(draft->vm);
	free(draft->rule);
}

char *vrms_draft_keep(struct vrms_draft *draft, const char *text, size_t size)
{
	return memcpy(vrms_arena_alloc(&draft->texts, size + 1, 1), text, size);
}

void vrms_draft_note(struct vrms_draft *draft, int line, const char *format, ...)
{
	if (draft->notes.count++ >= VRMS_IMPORT_NOTES_MAX) {
		return;
	}
	char *text = draft->notes.text[draft->notes.count - 1];
	size_t size = sizeof(draft->notes.text[0]);
	int length = snprintf(text, size, "%.60s:%d: ", draft->source, line);
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text + length, size - (size_t)length, format, arguments);
	va_end(arguments);
}

int vrms_draft_fail(const struct vrms_draft *draft, int line, int rc, struct vrms_error *error)
{
	return line > 0 ? vrms_error_wrap(error, rc, "%s:%d", draft->source, line)
			: vrms_error_wrap(error, rc, "%s", draft->source);
}

int vrms_draft_invalid(const struct vrms_draft *draft, int line, struct vrms_error *error,
		       const char *format, ...)
{
	char text[sizeof(error->text)];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof(text), format, arguments);
	va_end(arguments);
	return vrms_draft_fail(draft, line, vrms_error_set(error, -EINVAL, "%s", text), error);
}

bool vrms_draft_parse_ratio(const char *text, int64_t *ret_permille)
{
	char *end;
	double ratio = strtod(text, &end);

	if (end == text || *end != '\0' || !(ratio >= 0.001 && ratio <= 100)) {
		return false;
	}
	*ret_permille = (int64_t)(ratio * 1000 + 0.5);
	return true;
}

int vrms_draft_find_dim(const struct vrms_draft *draft, const char *name)
{
	return vrms_word_list_find(draft->dim_name, (size_t)draft->dim_count, name);
}

int vrms_draft_dim(struct vrms_draft *draft, const char *name, int line, struct vrms_error *error)
{
	int dim = vrms_draft_find_dim(draft, name);

	if (dim >= 0) {
		return dim;
	}
	if (draft->dim_count == VRMS_DIM_MAX) {
		vrms_error_set(error, -ENOSPC, "'%s': more than %d dimensions", name, VRMS_DIM_MAX);
		return vrms_draft_fail(draft, line, -ENOSPC, error);
	}
	draft->dim_name[draft->dim_count] = name;
	draft->permille[draft->dim_count] = 1000;
	return draft->dim_count++;
}

struct vrms_draft_node *vrms_draft_find_node(const struct vrms_draft *draft, const char *name)
{
	for (int n = 0; n < draft->node_count; n++) {
		if (strcmp(draft->node[n].name, name) == 0) {
			return &draft->node[n];
		}
	}
	return NULL;
}

const char *vrms_draft_domain(const struct vrms_draft_node *node, const char *kind)
{
	int index = vrms_word_list_find(node->kind, (size_t)node->domain_count, kind);

	return index >= 0 ? node->value[index] : NULL;
}

void vrms_draft_add_domain(struct vrms_draft_node *node, const char *kind, const char *value)
{
	if (value != NULL && vrms_draft_domain(node, kind) == NULL &&
	    node->domain_count < VRMS_DOMAIN_MAX) {
		node->kind[node->domain_count] = kind;
		node->value[node->domain_count++] = value;
	}
}

struct vrms_draft_rule *vrms_draft_add_rule(struct vrms_draft *draft, const char *name, int line,
					    enum vrms_rule_kind kind)
{
	struct vrms_draft_rule *rule = VRMS_APPEND(draft->rule, draft->rule_count);

	*rule = (struct vrms_draft_rule){.name = name,
					 .line = line,
					 .spec = {.kind = kind, .limit = 1}};
	return rule;
}

void vrms_draft_list_add(struct vrms_draft_list *list, const char *name)
{
	*VRMS_APPEND(list->name, list->count) = name;
}

static size_t size_of(const char *text)
{
	return strlen(text) + 1;
}

static struct vrms_model *new_model(const struct vrms_draft *draft)
{
	struct vrms_model_limits limits = {
	    .nodes = draft->node_count,
	    .vms = draft->vm_count,
	    .rules = draft->rule_count,
	};

	for (int d = 0; d < draft->dim_count; d++) {
		limits.name_bytes += size_of(draft->dim_name[d]);
	}
	VRMS_EACH_IN (node, draft->node, draft->node_count) {
		limits.name_bytes += size_of(node->name);
		for (int i = 0; i < node->domain_count; i++) {
			limits.name_bytes += size_of(node->kind[i]) + size_of(node->value[i]);
		}
	}
	for (int v = 0; v < draft->vm_count; v++) {
		limits.name_bytes += size_of(draft->vm[v].name) + sizeof("pinned");
		limits.rules += draft->vm[v].spec.pinned;
		limits.members += 2 * draft->vm[v].spec.pinned;
	}
	for (int r = 0; r < draft->rule_count; r++) {
		limits.name_bytes += size_of(draft->rule[r].name);
		limits.members += draft->rule[r].vms.count + draft->rule[r].nodes.count;
	}
	return vrms_model_new(&limits);
}

static int add_dims_and_nodes(const struct vrms_draft *draft, struct vrms_model *model,
			      struct vrms_error *error)
{
	int rc = 0;

	for (int d = 0; d < draft->dim_count && rc >= 0; d++) {
		rc = vrms_model_add_dim(model, draft->dim_name[d], draft->permille[d], error);
	}
	if (rc < 0) {
		return vrms_draft_fail(draft, 0, rc, error);
	}
	VRMS_EACH_IN (node, draft->node, draft->node_count) {
		struct vrms_node_spec spec = {.name = node->name, .state = node->state};
		int index;

		memcpy(spec.capacity, node->capacity, sizeof(spec.capacity));
		memcpy(spec.other, node->other, sizeof(spec.other));
		memcpy(spec.permille, node->permille, sizeof(spec.permille));
		rc = index = vrms_model_add_node(model, &spec, error);
		for (int i = 0; i < node->domain_count && rc >= 0; i++) {
			rc = vrms_model_set_domain(model, index, node->kind[i], node->value[i],
						   error);
		}
		if (rc < 0) {
			return vrms_draft_fail(draft, node->line, rc, error);
		}
	}
	return 0;
}

static int add_vms(const struct vrms_draft *draft, struct vrms_model *model,
		   struct vrms_error *error)
{
	VRMS_EACH_IN (vm, draft->vm, draft->vm_count) {
		struct vrms_vm_spec spec = vm->spec;
		int rc;

		spec.name = vm->name;
		spec.host = VRMS_NODE_NONE;
		if (vm->host != NULL) {
			spec.host = vrms_model_find_node(model, vm->host);
		}
		rc = vm->host != NULL && spec.host < 0
			 ? vrms_error_set(error, -EINVAL, "vm '%s': unknown node '%s'", vm->name,
					  vm->host)
			 : vrms_model_add_vm(model, &spec, error);
		if (rc < 0) {
			return vrms_draft_fail(draft, vm->line, rc, error);
		}
	}
	return 0;
}

/* Indices of the names; find is one of vrms_model_find_*(). */
static int resolve(const struct vrms_model *model, const struct vrms_draft_list *list,
		   int (*find)(const struct vrms_model *, const char *), const char *what,
		   int *indices, struct vrms_error *error)
{
	for (int i = 0; i < list->count; i++) {
		indices[i] = find(model, list->name[i]);
		if (indices[i] < 0) {
			return vrms_error_set(error, -EINVAL, "unknown %s '%s'", what,
					      list->name[i]);
		}
	}
	return 0;
}

static int add_rule(const struct vrms_draft_rule *rule, struct vrms_model *model,
		    struct vrms_error *error)
{
	int *vms VRMS_CLEANUP(vrms_freep) = vrms_xcalloc((size_t)rule->vms.count, sizeof(int));
	int *nodes VRMS_CLEANUP(vrms_freep) = vrms_xcalloc((size_t)rule->nodes.count, sizeof(int));
	struct vrms_rule_spec spec = rule->spec;

	if (resolve(model, &rule->vms, vrms_model_find_vm, "vm", vms, error) < 0 ||
	    resolve(model, &rule->nodes, vrms_model_find_node, "node", nodes, error) < 0) {
		return vrms_error_wrap(error, -EINVAL, "rule '%s'", rule->name);
	}
	spec.name = rule->name;
	spec.vms = vms;
	spec.vm_count = rule->vms.count;
	spec.nodes = nodes;
	spec.node_count = rule->nodes.count;
	return vrms_model_add_rule(model, &spec, error);
}

int vrms_draft_build(const struct vrms_draft *draft, struct vrms_model **ret_model,
		     struct vrms_error *error)
{
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = new_model(draft);
	int rc;

	if (model == NULL) {
		vrms_error_set(error, -ENOMEM, "%d nodes and %d vms: too many, or out of memory",
			       draft->node_count, draft->vm_count);
		return vrms_draft_fail(draft, 0, -ENOMEM, error);
	}
	rc = add_dims_and_nodes(draft, model, error);
	if (rc == 0) {
		rc = add_vms(draft, model, error);
	}
	if (rc < 0) {
		return rc;
	}
	for (int r = 0; r < draft->rule_count; r++) {
		rc = add_rule(&draft->rule[r], model, error);
		if (rc < 0) {
			return vrms_draft_fail(draft, draft->rule[r].line, rc, error);
		}
	}
	rc = vrms_model_seal(model, error);
	if (rc < 0) {
		return vrms_draft_fail(draft, 0, rc, error);
	}
	*ret_model = VRMS_TAKE(model);
	return 0;
}
