/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/load.h"

#include "common/field.h"

enum { HOUR_MS = 3600000, RECENT_MS = 4 * VRMS_LOAD_SAMPLE_MS };
enum { MINUTE_SAMPLES = 60000 / VRMS_LOAD_SAMPLE_MS };

static void add_use(json_t *series, int64_t now_ms, int64_t used_ms, int64_t ran_ms)
{
	json_t *slots = vrms_field_need(series, "slots", json_array);
	json_t *last = json_array_get(slots, json_array_size(slots) - 1);

	if (last == NULL || vrms_field_int(last, "slot") != now_ms / VRMS_LOAD_SLOT_MS) {
		json_array_append_new(slots, json_pack("{s:I}", "slot",
						       (json_int_t)(now_ms / VRMS_LOAD_SLOT_MS)));
		last = json_array_get(slots, json_array_size(slots) - 1);
	}
	vrms_field_add(last, "used_ms", used_ms);
	vrms_field_add(last, "ran_ms", ran_ms);
	vrms_field_set_int(series, "now", 1000 * used_ms / ran_ms);

	json_t *minute = vrms_field_need(series, "minute", json_array);

	json_array_append(minute, json_object_get(series, "now"));
	if (json_array_size(minute) > MINUTE_SAMPLES) {
		json_array_remove(minute, 0);
	}
}

/* Each QEMU process counts its time from 0 and has a new domain id, so two samples are compared
 * only if their ids are equal. */
static void take_domain(json_t *series, const json_t *domain, int64_t now_ms)
{
	int64_t ran_ms = now_ms - vrms_field_int(series, "at_ms");
	int64_t used_ms = vrms_field_int(domain, "cpu_ms") - vrms_field_int(series, "cpu_ms");

	json_object_del(series, "now");
	if (json_equal(json_object_get(series, "id"), json_object_get(domain, "id")) &&
	    used_ms >= 0 && ran_ms > 0 && ran_ms <= VRMS_LOAD_SLOT_MS) {
		add_use(series, now_ms, used_ms, ran_ms);
	} else {
		json_object_del(series, "minute");
	}
	vrms_field_copy(series, domain, "id");
	vrms_field_copy(series, domain, "cpu_ms");
	vrms_field_set_int(series, "at_ms", now_ms);
}

void vrms_load_take(json_t *memory, json_t *domains, int64_t now_ms)
{
	int64_t first = now_ms / VRMS_LOAD_SLOT_MS - VRMS_LOAD_SLOTS + 1;
	const char *name;
	json_t *row;
	void *next;

	VRMS_EACH_MEMBER (key, domain, domains) {
		take_domain(vrms_field_need(memory, key, json_object), domain, now_ms);
	}
	json_object_foreach_safe(memory, next, name, row)
	{
		json_t *slots = json_object_get(row, "slots");

		while (json_array_size(slots) > 0 &&
		       vrms_field_int(json_array_get(slots, 0), "slot") < first) {
			json_array_remove(slots, 0);
		}
		if (json_array_size(slots) == 0 && json_object_get(domains, name) == NULL) {
			json_object_del(memory, name);
		}
	}
}

/* The oldest slot is weighted by the part of it that lies within the hour, so that the sum does not
 * jump. */
static json_t *sum_hour(const json_t *series, int64_t now_ms)
{
	json_int_t used_ms = 0, ran_ms = 0;
	bool is_recent = now_ms - vrms_field_int(series, "at_ms") <= RECENT_MS;

	VRMS_EACH (slot, json_object_get(series, "slots")) {
		int64_t within_ms =
		    (vrms_field_int(slot, "slot") + 1) * VRMS_LOAD_SLOT_MS - (now_ms - HOUR_MS);

		within_ms = within_ms > VRMS_LOAD_SLOT_MS ? VRMS_LOAD_SLOT_MS : within_ms;
		if (within_ms > 0) {
			used_ms += vrms_field_int(slot, "used_ms") * within_ms / VRMS_LOAD_SLOT_MS;
			ran_ms += vrms_field_int(slot, "ran_ms") * within_ms / VRMS_LOAD_SLOT_MS;
		}
	}
	if (ran_ms == 0) {
		return NULL;
	}
	return json_pack("{s:I, s:I, s:O*}", "used_ms", used_ms, "ran_ms", ran_ms, "now",
			 is_recent ? json_object_get(series, "now") : NULL);
}

json_t *vrms_load_hour(json_t *memory, int64_t now_ms)
{
	json_t *hour = json_object();

	VRMS_EACH_MEMBER (name, series, memory) {
		json_object_set_new(hour, name, sum_hour(series, now_ms));
	}
	return hour;
}

json_t *vrms_load_history(json_t *memory, int64_t now_ms)
{
	int64_t used_ms[VRMS_LOAD_SLOTS] = {0}, watched_ms[VRMS_LOAD_SLOTS] = {0};
	json_t *history = json_array();

	VRMS_EACH_MEMBER (name, series, memory) {
		VRMS_EACH (slot, json_object_get(series, "slots")) {
			int64_t ago = now_ms / VRMS_LOAD_SLOT_MS - vrms_field_int(slot, "slot");
			int64_t ran_ms = vrms_field_int(slot, "ran_ms");

			if (ago >= 0 && ago < VRMS_LOAD_SLOTS) {
				used_ms[ago] += vrms_field_int(slot, "used_ms");
				watched_ms[ago] =
				    ran_ms > watched_ms[ago] ? ran_ms : watched_ms[ago];
			}
		}
	}
	for (int ago = VRMS_LOAD_SLOTS - 1; ago >= 0; ago--) {
		if (watched_ms[ago] > 0) {
			json_array_append_new(history,
					      json_integer(1000 * used_ms[ago] / watched_ms[ago]));
		} else if (json_array_size(history) > 0) {
			json_array_append_new(history, json_integer(0));
		}
	}
	return history;
}

static json_t *list_slots(const json_t *series, int64_t now_ms)
{
	json_t *loads = json_array();

	VRMS_EACH (slot, json_object_get(series, "slots")) {
		int64_t ago = now_ms / VRMS_LOAD_SLOT_MS - vrms_field_int(slot, "slot");
		int64_t ran_ms = vrms_field_int(slot, "ran_ms");

		if (ago < 0 || ago >= VRMS_LOAD_SLOTS || ran_ms <= 0) {
			continue;
		}
		for (int64_t i = (int64_t)json_array_size(loads); i <= ago; i++) {
			json_array_append_new(loads, json_null());
		}
		json_array_set_new(loads, (size_t)ago,
				   json_integer(1000 * vrms_field_int(slot, "used_ms") / ran_ms));
	}
	return loads;
}

json_t *vrms_load_slots(json_t *memory, int64_t now_ms)
{
	json_t *all = json_object();

	VRMS_EACH_MEMBER (name, series, memory) {
		json_t *row = json_pack("{s:o}", "slots", list_slots(series, now_ms));
		const json_t *minute = json_object_get(series, "minute");
		json_int_t sum = 0, count = (json_int_t)json_array_size(minute);

		VRMS_EACH (sample, minute) {
			sum += json_integer_value(sample);
		}
		if (count > 0 && now_ms - vrms_field_int(series, "at_ms") <= RECENT_MS) {
			vrms_field_set_int(row, "minute", sum / count);
		}
		json_object_set_new(all, name, row);
	}
	return all;
}
