/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/chaos/chaos_round.h"

#include <assert.h>
#include <errno.h>
#include <stdbool.h>
#include <string.h>

#include "common/cleanup.h"

static const struct vrms_chaos_kind kinds[] = {
    {"power_one", VRMS_CHAOS_FAULT, 0},
    {"power_two", VRMS_CHAOS_FAULT, 0},
    {"power_dc", VRMS_CHAOS_FAULT, 0},
    {"power_all", VRMS_CHAOS_FAULT, VRMS_CHAOS_ALL_HOSTS},
    {"one_by_one", VRMS_CHAOS_FAULT, VRMS_CHAOS_ALL_HOSTS},
    {"site_off", VRMS_CHAOS_FAULT, VRMS_CHAOS_ALL_HOSTS | VRMS_CHAOS_VRMSD},
    {"power_cycle", VRMS_CHAOS_FAULT, 0},
    {"freeze", VRMS_CHAOS_FAULT, 0},
    {"partition", VRMS_CHAOS_FAULT, 0},
    {"blip", VRMS_CHAOS_FAULT, 0},
    {"one_way", VRMS_CHAOS_FAULT, 0},
    {"one_link", VRMS_CHAOS_FAULT, 0},
    {"kill_libvirtd", VRMS_CHAOS_FAULT, 0},
    {"stop_libvirtd", VRMS_CHAOS_FAULT, 0},
    {"kill_corosync", VRMS_CHAOS_FAULT, 0},
    {"stop_corosync", VRMS_CHAOS_FAULT, 0},
    {"kill_pacemakerd", VRMS_CHAOS_FAULT, 0},
    {"stop_pacemakerd", VRMS_CHAOS_FAULT, 0},
    {"kill_qemu", VRMS_CHAOS_FAULT, 0},
    {"stop_qemu", VRMS_CHAOS_FAULT, 0},
    {"kill_vm_wait", VRMS_CHAOS_FAULT, VRMS_CHAOS_ORDER},
    {"full_run", VRMS_CHAOS_FAULT, 0},
    {"kill_vrmsd", VRMS_CHAOS_FAULT, VRMS_CHAOS_VRMSD},
    {"stop_vrmsd", VRMS_CHAOS_FAULT, VRMS_CHAOS_VRMSD},
    {"kill_guardian", VRMS_CHAOS_FAULT, VRMS_CHAOS_VRMSD},
    {"kill_vm_watch", VRMS_CHAOS_FAULT, VRMS_CHAOS_VRMSD},
    {"stop_vm_watch", VRMS_CHAOS_FAULT, VRMS_CHAOS_VRMSD},
    {"storage_paused", VRMS_CHAOS_FAULT, VRMS_CHAOS_LUNS},
    {"storage_slow", VRMS_CHAOS_FAULT, VRMS_CHAOS_LUNS},
    {"storage_gone", VRMS_CHAOS_FAULT, VRMS_CHAOS_LUNS},
    {"mount_hangs", VRMS_CHAOS_FAULT, VRMS_CHAOS_MOUNTS},
    {"mount_fails", VRMS_CHAOS_FAULT, VRMS_CHAOS_MOUNTS},
    {"mount_missing", VRMS_CHAOS_FAULT, VRMS_CHAOS_MOUNTS},
    {"all_hang", VRMS_CHAOS_FAULT, VRMS_CHAOS_MOUNTS | VRMS_CHAOS_ALL_HOSTS},
    {"all_fail", VRMS_CHAOS_FAULT, VRMS_CHAOS_MOUNTS | VRMS_CHAOS_ALL_HOSTS},
    {"uplink_lost", VRMS_CHAOS_FAULT, VRMS_CHAOS_MOUNTS},
    {"uplink_flaps", VRMS_CHAOS_FAULT, VRMS_CHAOS_MOUNTS},
    {"power_cable", VRMS_CHAOS_FAULT, VRMS_CHAOS_MOUNTS},
    {"power_remote", VRMS_CHAOS_FAULT, VRMS_CHAOS_REMOTES},
    {"power_holder", VRMS_CHAOS_FAULT, VRMS_CHAOS_REMOTES},
    {"kill_remoted", VRMS_CHAOS_FAULT, VRMS_CHAOS_REMOTES},
    {"stop_remoted", VRMS_CHAOS_FAULT, VRMS_CHAOS_REMOTES},
    {"first_switch", VRMS_CHAOS_FAULT, VRMS_CHAOS_REMOTES | VRMS_CHAOS_ALL_HOSTS},
    {"kill_qnetd", VRMS_CHAOS_LATENT, VRMS_CHAOS_QNETD},
    {"kill_qdevice", VRMS_CHAOS_LATENT, VRMS_CHAOS_QNETD},
    {"switch_slow", VRMS_CHAOS_LATENT, 0},
    {"switch_dead", VRMS_CHAOS_LATENT, 0},
    {"guests_cable", VRMS_CHAOS_LATENT, 0},
    {"full_cib", VRMS_CHAOS_LATENT, 0},
    {"drain", VRMS_CHAOS_WORK, 0},
    {"migrate", VRMS_CHAOS_WORK, 0},
    {"rebalance", VRMS_CHAOS_WORK, 0},
    {"backup", VRMS_CHAOS_WORK, VRMS_CHAOS_FOLDER},
    {"restore", VRMS_CHAOS_WORK, VRMS_CHAOS_FOLDER},
    {"copy", VRMS_CHAOS_WORK, VRMS_CHAOS_FOLDER},
    {"prune", VRMS_CHAOS_WORK, VRMS_CHAOS_FOLDER},
    {"balance", VRMS_CHAOS_WORK, VRMS_CHAOS_VRMSD},
    {"roll", VRMS_CHAOS_WORK, VRMS_CHAOS_VRMSD},
    {"new_volumes", VRMS_CHAOS_WORK, VRMS_CHAOS_VOLUMES},
    {"grow_volume", VRMS_CHAOS_WORK, VRMS_CHAOS_VOLUMES},
    {"move_disk", VRMS_CHAOS_WORK, VRMS_CHAOS_FOLDER | VRMS_CHAOS_VRMSD},
    {"crm_move", VRMS_CHAOS_WORK, VRMS_CHAOS_ADMIN},
    {"crm_ban", VRMS_CHAOS_WORK, VRMS_CHAOS_ADMIN},
    {"crm_standby", VRMS_CHAOS_WORK, VRMS_CHAOS_ADMIN},
    {"crm_restart", VRMS_CHAOS_WORK, VRMS_CHAOS_ADMIN},
    {"crm_cleanup", VRMS_CHAOS_WORK, VRMS_CHAOS_ADMIN},
    {"crm_maintenance", VRMS_CHAOS_WORK, VRMS_CHAOS_ADMIN},
    {"plug_disk", VRMS_CHAOS_WORK, VRMS_CHAOS_REAL_GUEST},
    {"plug_card", VRMS_CHAOS_WORK, VRMS_CHAOS_REAL_GUEST},
    {"plug_memory", VRMS_CHAOS_WORK, VRMS_CHAOS_REAL_GUEST},
    {"plug_processor", VRMS_CHAOS_WORK, VRMS_CHAOS_REAL_GUEST},
    {NULL},
};
_Static_assert(VRMS_COUNT_OF(kinds) <= VRMS_CHAOS_KINDS_MAX, "each kind is counted");

const struct vrms_chaos_kind *vrms_chaos_kinds(void)
{
	return kinds;
}

static int below(struct vrms_chaos_generator *generator, int bound)
{
	return (int)vrms_random_below(&generator->random, (uint64_t)bound);
}

int vrms_chaos_choose(struct vrms_chaos_generator *generator, const char *name)
{
	for (int i = 0; kinds[i].name != NULL; i++) {
		if (strcmp(kinds[i].name, name) == 0) {
			if ((kinds[i].needs & ~generator->has) != 0) {
				return -ENOTSUP;
			}
			generator->is_limited = generator->only[i] = true;
			return 0;
		}
	}
	return -ENOENT;
}

static bool is_allowed(const struct vrms_chaos_generator *generator, int kind,
		       enum vrms_chaos_role role)
{
	return kinds[kind].role == role && (kinds[kind].needs & ~generator->has) == 0 &&
	       (!generator->is_limited || generator->only[kind]);
}

/* Returns whether this round gets an action of the role, as one in `rounds` does by default. */
static bool has_turn(struct vrms_chaos_generator *generator, enum vrms_chaos_role role, int rounds)
{
	if (!generator->is_limited) {
		return below(generator, rounds) == 0;
	}
	for (int i = 0; kinds[i].name != NULL; i++) {
		if (is_allowed(generator, i, role)) {
			return true;
		}
	}
	return false;
}

static struct vrms_chaos_action draw_action(struct vrms_chaos_generator *generator,
					    enum vrms_chaos_role role, struct vrms_chaos_action aim)
{
	int chosen = 0, equals = 0;

	for (int i = 0; kinds[i].name != NULL; i++) {
		if (!is_allowed(generator, i, role)) {
			continue;
		}
		if (equals == 0 || generator->counts[i] < generator->counts[chosen]) {
			chosen = i;
			equals = 1;
		} else if (generator->counts[i] == generator->counts[chosen] &&
			   below(generator, ++equals) == 0) {
			chosen = i;
		}
	}
	assert(equals > 0); /* Every role has a kind that needs nothing. */
	generator->counts[chosen]++;
	aim.kind = chosen;
	return aim;
}

/* Draws all of an action but its kind. */
static struct vrms_chaos_action draw_aim(struct vrms_chaos_generator *generator)
{
	struct vrms_chaos_action action = {0};
	double share = vrms_random_unit(&generator->random);

	/* Half of the faults last less than 5 s, because a fault that ends while the cluster
	 * decides is the hardest case. */
	action.for_ms = 300 + (int)(19700 * share * share);
	action.node = below(generator, generator->node_count);
	action.other =
	    (action.node + 1 + below(generator, generator->node_count - 1)) % generator->node_count;
	action.vm = below(generator, generator->vm_count);
	return action;
}

int vrms_chaos_draw(struct vrms_chaos_generator *generator,
		    struct vrms_chaos_action actions[VRMS_CHAOS_ACTIONS_MAX])
{
	assert(generator->node_count >= 2 && generator->vm_count >= 1);
	int count = 0;

	/* The work comes first, because its preparation can outlast a latent fault. */
	if (has_turn(generator, VRMS_CHAOS_WORK,
		     (generator->has & VRMS_CHAOS_ADMIN) != 0 ? 1 : 2)) {
		actions[count++] = draw_action(generator, VRMS_CHAOS_WORK, draw_aim(generator));
	}
	const struct vrms_chaos_action aim = draw_aim(generator);

	if (has_turn(generator, VRMS_CHAOS_LATENT, 3)) {
		actions[count++] = draw_action(generator, VRMS_CHAOS_LATENT, aim);
	}
	if (has_turn(generator, VRMS_CHAOS_FAULT, 1)) {
		actions[count++] = draw_action(generator, VRMS_CHAOS_FAULT, aim);
	}
	if (!generator->is_limited && has_turn(generator, VRMS_CHAOS_FAULT, 3)) {
		actions[count++] = draw_action(generator, VRMS_CHAOS_FAULT, draw_aim(generator));
	}
	assert(count <= VRMS_CHAOS_ACTIONS_MAX);
	return count;
}
