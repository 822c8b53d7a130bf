/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/chaos/chaos_round.h"

#include "common/cleanup.h"

static const struct vrms_chaos_kind kinds[] = {
    {"power_one", VRMS_CHAOS_FAULT, 0},
    {"power_two", VRMS_CHAOS_FAULT, 0},
    {"power_dc", VRMS_CHAOS_FAULT, 0},
    {"power_all", VRMS_CHAOS_FAULT, 0},
    {"power_cycle", VRMS_CHAOS_FAULT, 0},
    {"freeze", VRMS_CHAOS_FAULT, 0},
    {"partition", VRMS_CHAOS_FAULT, 0},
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
    {"full_run", VRMS_CHAOS_FAULT, 0},
    {"kill_vrmsd", VRMS_CHAOS_FAULT, VRMS_CHAOS_VRMSD},
    {"stop_vrmsd", VRMS_CHAOS_FAULT, VRMS_CHAOS_VRMSD},
    {"kill_guardian", VRMS_CHAOS_FAULT, VRMS_CHAOS_VRMSD},
    {"kill_vm_watch", VRMS_CHAOS_FAULT, VRMS_CHAOS_VRMSD},
    {"stop_vm_watch", VRMS_CHAOS_FAULT, VRMS_CHAOS_VRMSD},
    {"storage_paused", VRMS_CHAOS_FAULT, VRMS_CHAOS_LUNS},
    {"storage_slow", VRMS_CHAOS_FAULT, VRMS_CHAOS_LUNS},
    {"storage_gone", VRMS_CHAOS_FAULT, VRMS_CHAOS_LUNS},
    {"switch_slow", VRMS_CHAOS_HANDICAP, 0},
    {"switch_dead", VRMS_CHAOS_HANDICAP, 0},
    {"guests_cable", VRMS_CHAOS_HANDICAP, 0},
    {"full_cib", VRMS_CHAOS_HANDICAP, 0},
    {"drain", VRMS_CHAOS_WORK, 0},
    {"migrate", VRMS_CHAOS_WORK, 0},
    {"rebalance", VRMS_CHAOS_WORK, 0},
    {"backup", VRMS_CHAOS_WORK, VRMS_CHAOS_FOLDER},
    {"restore", VRMS_CHAOS_WORK, VRMS_CHAOS_FOLDER},
    {NULL},
};
_Static_assert(VRMS_COUNT_OF(kinds) <= VRMS_CHAOS_KINDS_MAX, "each kind is counted");

const struct vrms_chaos_kind *vrms_chaos_kinds(void)
{
	return kinds;
}

static int below(struct vrms_chaos_deck *deck, int bound)
{
	return (int)vrms_random_below(&deck->random, (uint64_t)bound);
}

static int draw_kind(struct vrms_chaos_deck *deck, enum vrms_chaos_role role)
{
	int chosen = 0, equals = 0;

	for (int i = 0; kinds[i].name != NULL; i++) {
		if (kinds[i].role != role || (kinds[i].needs & ~deck->has) != 0) {
			continue;
		}
		if (equals == 0 || deck->counts[i] < deck->counts[chosen]) {
			chosen = i;
			equals = 1;
		} else if (deck->counts[i] == deck->counts[chosen] && below(deck, ++equals) == 0) {
			chosen = i;
		}
	}
	deck->counts[chosen]++;
	return chosen;
}

static struct vrms_chaos_deed draw_deed(struct vrms_chaos_deck *deck, enum vrms_chaos_role role)
{
	struct vrms_chaos_deed deed = {.kind = draw_kind(deck, role)};
	double share = vrms_random_unit(&deck->random);

	/* Half of them under 5 s: what ends while the cluster decides is the hardest. */
	deed.for_ms = 300 + (int)(19700 * share * share);
	deed.node = below(deck, deck->node_count);
	deed.other = (deed.node + 1 + below(deck, deck->node_count - 1)) % deck->node_count;
	deed.vm = below(deck, deck->vm_count);
	return deed;
}

int vrms_chaos_draw(struct vrms_chaos_deck *deck,
		    struct vrms_chaos_deed deeds[VRMS_CHAOS_DEEDS_MAX])
{
	const struct vrms_chaos_deed fault = draw_deed(deck, VRMS_CHAOS_FAULT);
	int count = 0;

	if (below(deck, 3) == 0) {
		deeds[count] = fault;
		deeds[count++].kind = draw_kind(deck, VRMS_CHAOS_HANDICAP);
	}
	if (below(deck, 2) == 0) {
		deeds[count++] = draw_deed(deck, VRMS_CHAOS_WORK);
	}
	deeds[count++] = fault;
	if (below(deck, 3) == 0) {
		deeds[count++] = draw_deed(deck, VRMS_CHAOS_FAULT);
	}
	return count;
}
