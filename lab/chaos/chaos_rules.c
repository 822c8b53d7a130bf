/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/chaos/chaos_rules.h"

#include <string.h>

enum {
	HANDOVER_MS = 2000, /* libvirt's state files on two nodes are read at different times */
	/* Without vrmsd, only the power switch ends the old copy, and the switch may be slow. */
	STORAGE_FENCED_MS = 8000,
	HIDDEN_MS = 60000,
};

int64_t vrms_lab_copies_allowed_ms(const struct vrms_lab_copy *one,
				   const struct vrms_lab_copy *other, bool is_san_fenced)
{
	const struct vrms_lab_copy *old = one->start_ticks <= other->start_ticks ? one : other;
	const struct vrms_lab_copy *young = old == one ? other : one;

	if (old->node == young->node || (old->is_incoming && old->is_paused)) {
		return VRMS_LAB_FOR_EVER;
	}
	if (young->is_incoming) {
		return old->is_paused || young->is_paused ? VRMS_LAB_FOR_EVER : HANDOVER_MS;
	}
	if (is_san_fenced) {
		return old->is_frozen ? VRMS_LAB_FOR_EVER : STORAGE_FENCED_MS;
	}
	return 0;
}

bool vrms_lab_has_two_writers(const struct vrms_guest_record *earlier,
			      const struct vrms_guest_record *later)
{
	return later->boot_count < earlier->boot_count ||
	       (later->boot_count == earlier->boot_count &&
		later->tick_count < earlier->tick_count);
}

bool vrms_lab_is_outage_hidden(int64_t down_ms, int64_t alarm_ms, int64_t calm_ms)
{
	return calm_ms - down_ms >= HIDDEN_MS && calm_ms - alarm_ms >= HIDDEN_MS;
}

/* libvirt saves the state of a channel in processSerialChangedEvent() of src/qemu/qemu_driver.c. */
bool vrms_lab_awaits_guest_agent(const char *status)
{
	return status != NULL && strstr(status, "<domstatus state='running'") != NULL &&
	       strstr(status, "name='org.qemu.guest_agent.0' state='disconnected'") != NULL;
}
