/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/make_room.h"

#include <errno.h>
#include <limits.h>

enum { TRIES = 4, BATCH_MS = 60000 };

int vrms_make_room_decide(struct vrms_planning *planning,
			  const struct vrms_planning_options *options, struct vrms_error *error)
{
	int count = 0;

	(void)error;
	for (int vm = 0; vm < vrms_model_vm_count(planning->model); vm++) {
		if (vrms_planner_where(planning->planner, vm) < 0 &&
		    json_object_get(options->fixed, vrms_model_vm_name(planning->model, vm)) ==
			NULL) {
			planning->indices[count++] = vm;
		}
	}
	vrms_planner_place(planning->planner, planning->indices, count, planning->outcome);
	return 0;
}

struct vrms_relocation vrms_make_room_relocation(const struct vrms_planning_options *options)
{
	return (struct vrms_relocation){.options = options,
					.decide = vrms_make_room_decide,
					.moves_max = INT_MAX,
					.is_recovery = true};
}

int vrms_make_room_simulate(const char *cib, const struct vrms_model *model, int *where,
			    json_t *fixed)
{
	json_auto_t *stuck = json_incref(fixed) ?: json_object();
	const struct vrms_planning_options options = {.survive = -1,
						      .common.timeout_ms = BATCH_MS,
						      .fixed = stuck};
	const struct vrms_relocation relocation = vrms_make_room_relocation(&options);
	size_t vms = (size_t)vrms_model_vm_count(model) + 1;
	int *old VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(vms, sizeof(*old));
	int *new VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(vms, sizeof(*new));
	struct vrms_error error;
	int before = vrms_dry_run_read_hosts(cib, model, old, &error), moved = 0;

	for (int tries = 0; before >= 0 && tries < TRIES; tries++) {
		struct vrms_dry_run cluster VRMS_CLEANUP(vrms_dry_run_done) = {0};
		size_t known = json_object_size(stuck);
		int rc = vrms_relocate_simulate(&relocation, cib, &cluster, stuck, &error);

		if (rc == 0 && vrms_dry_run_read_hosts(cluster.cib, model, new, &error) > before) {
			for (size_t vm = 0; vm + 1 < vms; vm++) {
				moved += old[vm] >= 0 && new[vm] != old[vm];
				where[vm] = new[vm];
			}
			return moved;
		}
		if (rc != -ECANCELED || json_object_size(stuck) == known) {
			break;
		}
	}
	return 0;
}
