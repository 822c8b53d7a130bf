/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Handles the sizes (utilization attributes) that VMs need but that some or all hosts do not
 * declare. */
#include <stdio.h>
#include <string.h>

#include "placement/io/draft.h"

static bool is_needed(const struct vrms_draft *draft, int dim)
{
	for (int v = 0; v < draft->vm_count; v++) {
		if (draft->vm[v].spec.demand[dim] > 0) {
			return true;
		}
	}
	return false;
}

static void add_word(char text[VRMS_IMPORT_SIZES_BYTES], const char *before, const char *word)
{
	size_t used = strlen(text);

	snprintf(text + used, VRMS_IMPORT_SIZES_BYTES - used, "%s%s", used > 0 ? before : "", word);
}

/* Gives every host the capacity for all VMs together.  The size then still counts for the balance,
 * but never keeps a VM from a host. */
static void lift_limit(struct vrms_draft *draft, int dim)
{
	int64_t total = 0;

	for (int v = 0; v < draft->vm_count; v++) {
		int64_t left = VRMS_AMOUNT_MAX - total, demand = draft->vm[v].spec.demand[dim];

		total += demand < left ? demand : left;
	}
	for (int n = 0; n < draft->node_count; n++) {
		draft->node[n].capacity[dim] = total;
		draft->node[n].other[dim] = 0;
	}
}

void vrms_draft_check_declared(struct vrms_draft *draft)
{
	char *unlimited = draft->notes.unlimited, *undeclared = draft->notes.undeclared;

	/* When there are no sizes at all, the number of VMs on each host is balanced. */
	if (draft->dim_count == 0) {
		int dim = vrms_draft_dim(draft, "VMs", 0, NULL);

		for (int v = 0; v < draft->vm_count; v++) {
			draft->vm[v].spec.demand[dim] = 1;
		}
	}
	for (int d = 0; d < draft->dim_count; d++) {
		int lacking = 0, declaring = 0, shown = 0;

		for (int n = 0; n < draft->node_count; n++) {
			lacking += draft->node[n].capacity[d] == 0 && !draft->node[n].only_votes;
			declaring += draft->node[n].capacity[d] != 0;
		}
		if (lacking == 0 || !is_needed(draft, d)) {
			continue;
		}
		if (declaring == 0) {
			add_word(unlimited, ", ", draft->dim_name[d]);
			lift_limit(draft, d);
			continue;
		}
		add_word(undeclared, "; ", draft->dim_name[d]);
		for (int n = 0; n < draft->node_count; n++) {
			if (draft->node[n].capacity[d] == 0 && !draft->node[n].only_votes &&
			    shown++ < 8) {
				add_word(undeclared, shown == 1 ? " on " : ", ",
					 draft->node[n].name);
			}
		}
	}
}
