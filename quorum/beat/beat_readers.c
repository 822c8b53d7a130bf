/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/beat/beat_readers.h"

#include <errno.h>

#include "common/printable.h"

#define FORCE_HINT "if its release reads version 2, \"vrms san upgrade --force\" goes on without it"

static bool is_writing(const struct vrms_beat_readers *readers, unsigned slot)
{
	const struct vrms_beat *beat = &readers->now->beats[slot];

	return beat->state == VRMS_BEAT_BEATING &&
	       (readers->first->states[slot] != VRMS_SLOT_VALID ||
		readers->first->beats[slot].sequence != beat->sequence);
}

static bool is_listed(const struct vrms_beat_readers *readers, uint32_t id)
{
	for (unsigned i = 0; i < VRMS_BEAT_SLOTS; i++) {
		if (readers->ids[i] == id) {
			return true;
		}
	}
	return false;
}

/* A slot that was read in the middle of a write is judged by the first read. */
static int check_releases(const struct vrms_beat_readers *readers, struct vrms_error *error)
{
	for (unsigned slot = 0; slot < VRMS_BEAT_SLOTS; slot++) {
		bool is_torn = readers->now->states[slot] == VRMS_SLOT_BROKEN;
		const struct vrms_beat_area_view *view = is_torn ? readers->first : readers->now;
		const struct vrms_beat *beat = &view->beats[slot];

		if (view->states[slot] == VRMS_SLOT_VALID && beat->reads_version < 2 &&
		    (is_torn || is_writing(readers, slot) || is_listed(readers, beat->node_id))) {
			return vrms_error_set(error, -EPROTONOSUPPORT,
					      "%s reads only version 1 of the heartbeat area: "
					      "upgrade VRMS and restart vrmsd there first",
					      vrms_printable(beat->name).text);
		}
	}
	return 0;
}

static int check_writes(const struct vrms_beat_readers *readers, uint32_t id,
			struct vrms_error *error)
{
	unsigned slot;

	if (vrms_beat_area_find_slot(readers->now, id, &slot, NULL) < 0 ||
	    readers->now->states[slot] != VRMS_SLOT_VALID) {
		return vrms_error_set(error, -EAGAIN,
				      "the host with the node id %u has never written a heartbeat, "
				      "so its release is unknown; " FORCE_HINT,
				      id);
	}
	if (!is_writing(readers, slot)) {
		return vrms_error_set(error, -EAGAIN,
				      "%s writes no heartbeat and could return with an older "
				      "release: start it or remove it first; " FORCE_HINT,
				      vrms_printable(readers->now->beats[slot].name).text);
	}
	return 0;
}

int vrms_beat_check_readers(const struct vrms_beat_readers *readers, struct vrms_error *error)
{
	int rc = check_releases(readers, error);

	for (unsigned i = 0; rc == 0 && !readers->tolerates_absent && i < VRMS_BEAT_SLOTS; i++) {
		rc = readers->ids[i] == 0 ? 0 : check_writes(readers, readers->ids[i], error);
	}
	return rc;
}
