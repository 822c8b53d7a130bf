/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/core/loads.h"

#include "common/cleanup.h"

int64_t vrms_loads_add(struct vrms_loads *loads, int64_t holder, int64_t now_ms, int64_t for_ms)
{
	struct vrms_load *shared = loads->rows, *end = shared + VRMS_COUNT_OF(loads->rows);
	struct vrms_load *own = shared;
	int64_t until_ms = 0;

	for (struct vrms_load *row = shared + 1; row < end && holder != 0; row++) {
		if (row->holder == holder || (own == shared && row->until_ms <= now_ms)) {
			own = row;
		}
	}
	if (own != shared || own->until_ms < now_ms + for_ms) {
		*own = (struct vrms_load){holder, now_ms + for_ms};
	}
	for (struct vrms_load *row = shared; row < end; row++) {
		row->until_ms = for_ms == 0 ? 0 : row->until_ms;
		until_ms = row->until_ms > until_ms ? row->until_ms : until_ms;
	}
	return until_ms;
}
