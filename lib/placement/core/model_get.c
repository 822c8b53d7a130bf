/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <string.h>

#include "common/word_list.h"
#include "placement/core/model_data.h"

int vrms_model_dim_count(const struct vrms_model *model)
{
	return model->dim_count;
}

int vrms_model_node_count(const struct vrms_model *model)
{
	return model->node_count;
}

int vrms_model_vm_count(const struct vrms_model *model)
{
	return model->vm_count;
}

const char *vrms_model_dim_name(const struct vrms_model *model, int dim)
{
	return model->dim_name[dim];
}

const char *vrms_model_node_name(const struct vrms_model *model, int node)
{
	return model->node_names.name[node];
}

const char *vrms_model_vm_name(const struct vrms_model *model, int vm)
{
	return model->vm_names.name[vm];
}

enum vrms_node_state vrms_model_node_state(const struct vrms_model *model, int node)
{
	return model->node_state[node];
}

bool vrms_model_vm_is_pinned(const struct vrms_model *model, int vm)
{
	return model->vm[vm].pinned;
}

int vrms_model_vm_host(const struct vrms_model *model, int vm)
{
	return model->vm[vm].host;
}

int64_t vrms_model_vm_demand(const struct vrms_model *model, int vm, int dim)
{
	return model->demand[(size_t)vm * model->dim_count + dim];
}

int64_t vrms_model_vm_priority(const struct vrms_model *model, int vm)
{
	return model->vm[vm].priority;
}

int64_t vrms_model_capacity(const struct vrms_model *model, int node, int dim)
{
	return model->physical[node * model->dim_count + dim];
}

int64_t vrms_model_limit(const struct vrms_model *model, int node, int dim)
{
	return model->capacity[node * model->dim_count + dim];
}

int vrms_model_find_dim(const struct vrms_model *model, const char *name)
{
	return vrms_word_list_find(model->dim_name, (size_t)model->dim_count, name);
}

int vrms_model_find_node(const struct vrms_model *model, const char *name)
{
	int found = vrms_names_find(&model->node_names, name);

	if (found >= 0) {
		return found;
	}
	for (int n = 0; n < model->node_names.count; n++) {
		if (strcasecmp(model->node_names.name[n], name) != 0) {
			continue;
		}
		if (found >= 0) {
			return -ENOENT; /* two hosts differ only in their letter case */
		}
		found = n;
	}
	return found;
}

int vrms_model_find_vm(const struct vrms_model *model, const char *name)
{
	return vrms_names_find(&model->vm_names, name);
}

bool vrms_model_vm_is_allowed(const struct vrms_model *model, int vm, int node)
{
	return vrms_unit_allowed(model, model->vm[vm].unit, node);
}

int64_t vrms_model_vm_like(const struct vrms_model *model, int vm, int node)
{
	const struct vrms_unit *unit = &model->unit[model->vm[vm].unit];
	int64_t score = 0;

	for (int i = 0; i < unit->like_count; i++) {
		const struct vrms_unit_like *like = &model->unit_like[unit->like_first + i];

		score += like->node == node ? like->score : 0;
	}
	return score;
}
