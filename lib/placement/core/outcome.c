/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/core/outcome.h"

#include "placement/core/model_data.h"

struct vrms_outcome *vrms_outcome_new(const struct vrms_model *model)
{
	struct vrms_outcome *outcome = vrms_xcalloc(1, sizeof(*outcome));
	size_t vms = (size_t)model->vm_count + 1;
	size_t cells = (size_t)(model->node_count + 1) * VRMS_DIM_MAX;

	/* A VM moves at most twice: to make room, and when its new host fails in turn. */
	outcome->moves = vrms_xcalloc(2 * vms, sizeof(*outcome->moves));
	outcome->stopped = vrms_xcalloc(vms, sizeof(*outcome->stopped));
	outcome->before = vrms_xcalloc(cells, sizeof(*outcome->before));
	outcome->after = vrms_xcalloc(cells, sizeof(*outcome->after));
	return outcome;
}

void vrms_outcome_free(struct vrms_outcome *outcome)
{
	if (outcome == NULL) {
		return;
	}
	free(outcome->moves);
	free(outcome->stopped);
	free(outcome->before);
	free(outcome->after);
	free(outcome);
}

const char *vrms_move_kind_name(enum vrms_move_kind kind)
{
	static const char *const names[] = {
	    [VRMS_MOVE_RECOVER] = "recover",     [VRMS_MOVE_ROOM] = "make-room",
	    [VRMS_MOVE_REBALANCE] = "rebalance", [VRMS_MOVE_DRAIN] = "drain",
	    [VRMS_MOVE_FOLLOW] = "follow",
	};

	return names[kind];
}
