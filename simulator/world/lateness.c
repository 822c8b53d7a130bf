/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "simulator/world/lateness.h"

#include <math.h>

enum { VALUES_KEPT = 200 };

/* Sources: Box and Muller 1958, and for the tail beyond a cut Marsaglia 1964. */
static double draw_normal(struct vrms_random *random, double cut)
{
	for (;;) {
		double radius = sqrt(cut * cut - 2 * log(1 - vrms_random_unit(random)));
		double unit = vrms_random_unit(random);

		if (cut == 0) {
			return radius * cos(2 * M_PI * unit);
		}
		if (unit * radius < cut) {
			return radius;
		}
	}
}

double vrms_sim_lateness_us(struct vrms_sim_world *world, const struct vrms_sim_lateness *series)
{
	return (double)world->settings->lateness_us *
	       exp(world->settings->lateness_sigma * draw_normal(&world->sampler, series->cut));
}

void vrms_sim_lateness_advance(struct vrms_sim_world *world, struct vrms_sim_lateness *series)
{
	int64_t gap_s = 1;

	if (series->age_s <= VRMS_TUNER_WINDOW_S && !world->settings->every_second) {
		double cut = fmax(1, series->cut + 0.02), above = erfc(cut * M_SQRT1_2) / 2;

		if (above * (double)series->age_s >= VALUES_KEPT) {
			series->cut = cut;
			series->log_below = log(1 - above);
		}
	}
	if (series->cut > 0) {
		gap_s += (int64_t)(log(1 - vrms_random_unit(&world->sampler)) / series->log_below);
	}
	series->age_s += gap_s;
	series->at_us += gap_s * 1000000;
}
