/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses the scores of the fail-over lists, and reads back what cib_write.c has written. */
#include <sys/param.h>

#include "common/alloc.h"
#include "pacemaker/cib_edit.h"
#include "placement/io/cib_exclusive.h"
#include "placement/io/cib_write.h"

enum { UNLISTED = -1 };

static int top_score(const struct vrms_cib *cib, const struct vrms_model *model, int vm)
{
	int top = vrms_cib_find_resource(cib, vrms_model_vm_name(model, vm));
	int host = vrms_model_vm_host(model, vm), count = vrms_cib_resource_count(cib);
	/* A cluster without a default gets one together with the lists. */
	bool has_default = vrms_cib_edit_find_pair((xmlNode *)vrms_cib_section(cib, "rsc_defaults"),
						   "meta_attributes", "resource-stickiness");
	int64_t score = host >= 0 && vrms_model_vm_like(model, vm, host) > 0 ? 1 : 0;

	for (int i = top; i >= 0 && i < count && vrms_cib_resource(cib, i)->top == top; i++) {
		int64_t stickiness = vrms_cib_score_or(vrms_cib_meta(cib, i, "resource-stickiness"),
						       has_default ? 0 : VRMS_CIB_TOP_SCORE);

		if (vrms_cib_resource(cib, i)->kind != VRMS_CIB_GROUP) {
			score = MAX(score, stickiness);
		}
	}
	return (int)MIN(score, VRMS_CIB_TOP_SCORE);
}

int *vrms_cib_top_scores(const struct vrms_cib *cib, const struct vrms_model *model)
{
	int *scores = vrms_xcalloc((size_t)vrms_model_vm_count(model) + 1, sizeof(*scores));

	for (int vm = 0; vm < vrms_model_vm_count(model); vm++) {
		scores[vm] = top_score(cib, model, vm);
	}
	return scores;
}

bool vrms_cib_lists_own_host(const struct vrms_cib *cib)
{
	return vrms_cib_is_true(vrms_cib_property(cib, "symmetric-cluster"), true);
}

/* Returns a new array with the score that the lists give each VM on each node, at [vm][node]. */
static int *read_scores(const xmlNode *constraints, const struct vrms_model *model)
{
	size_t nodes = (size_t)vrms_model_node_count(model);
	size_t cells = (size_t)vrms_model_vm_count(model) * nodes;
	int *scores = vrms_xcalloc(cells + 1, sizeof(*scores));

	for (size_t i = 0; i < cells; i++) {
		scores[i] = UNLISTED;
	}
	VRMS_XML_FOR_EACH (at, constraints, "rsc_location") {
		int node = vrms_model_find_node(model, vrms_xml_get(at, "node") ?: "");
		int score = (int)vrms_cib_score_or(vrms_xml_get(at, "score"), UNLISTED);

		if (node < 0 || !vrms_cib_is_rank(at)) {
			continue;
		}
		VRMS_XML_FOR_EACH (ref, vrms_xml_child(at, "resource_set"), "resource_ref") {
			int vm = vrms_model_find_vm(model, vrms_xml_get(ref, "id") ?: "");

			if (vm >= 0) {
				scores[(size_t)vm * nodes + (size_t)node] = score;
			}
		}
	}
	return scores;
}

/* Returns the allowed node with the highest score besides the VM's own, or VRMS_NODE_NONE. */
static int find_best(const struct vrms_model *model, int vm, const int *row)
{
	int best = VRMS_NODE_NONE, nodes = vrms_model_node_count(model);

	for (int node = 0; node < nodes; node++) {
		if (row[node] > (best < 0 ? UNLISTED : row[best]) &&
		    node != vrms_model_vm_host(model, vm) &&
		    vrms_model_vm_is_allowed(model, vm, node)) {
			best = node;
		}
	}
	return best;
}

void vrms_cib_look_at_lists(const xmlNode *constraints, const struct vrms_model *model, int *lists)
{
	int *scores VRMS_CLEANUP(vrms_freep) = read_scores(constraints, model);

	for (int vm = 0; vm < vrms_model_vm_count(model); vm++) {
		int *row = scores + (size_t)vm * (size_t)vrms_model_node_count(model);
		int *list = lists + (size_t)vm * VRMS_LIST_MAX;

		for (int rank = 0; rank < VRMS_LIST_MAX; rank++) {
			list[rank] = find_best(model, vm, row);
			if (list[rank] >= 0) {
				row[list[rank]] = UNLISTED;
			}
		}
	}
}

bool vrms_cib_scores_fit(const struct vrms_cib *cib, const struct vrms_model *model)
{
	int *scores VRMS_CLEANUP(vrms_freep) =
	    read_scores(vrms_cib_section(cib, "constraints"), model);

	for (int vm = 0; vm < vrms_model_vm_count(model); vm++) {
		const int *row = scores + (size_t)vm * (size_t)vrms_model_node_count(model);
		int host = vrms_model_vm_host(model, vm), best = find_best(model, vm, row);

		if (host < 0 || best < 0) {
			continue;
		}
		int own = vrms_cib_lists_own_host(cib) ? row[host] : row[best];

		if (own != top_score(cib, model, vm) || row[best] > own) {
			return false;
		}
	}
	return true;
}
