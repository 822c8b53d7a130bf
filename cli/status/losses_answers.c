/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds out when a guest has answered again after a fail-over. */
#include "cli/status/losses.h"

#include "common/field.h"
#include "hypervisor/records/start_mark.h"

enum {
	/* A guest agent that connects later says nothing about the loss. */
	ANSWER_MS_MAX = 3600000,
	NAMES_SHOWN = 3,
};

/* A later row says more about the guest's service, and replaces an earlier one. */
static const struct {
	const char *name, *note;
} signs[] = {{"agent", VRMS_GUEST_AGENT_NOTE}, {"ready", VRMS_READY_NOTE}};

/* The key has the host, because a guest agent also connects on the target of each migration. */
static struct vrms_format key_of(size_t sign, const char *host, const char *domain)
{
	return vrms_format("%s %s %s", signs[sign].name, host, domain);
}

void vrms_losses_take_answer(json_t *observations, const json_t *line)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(signs); i++) {
		if (!vrms_field_is(line, "text", signs[i].note)) {
			continue;
		}
		struct vrms_format key =
		    key_of(i, vrms_field_text(line, "node"), vrms_field_text(line, "vm"));

		VRMS_EACH_MEMBER (host, observation, observations) {
			json_int_t after_ms = vrms_field_amount(line, "mono_ms") -
					      vrms_field_int(observation, "mono_ms");

			if (after_ms < ANSWER_MS_MAX) {
				json_object_update_missing_new(
				    vrms_field_need(observation, "answers", json_object),
				    json_pack("{s:{s:I}}", key.text, "after_ms", after_ms));
			}
		}
	}
}

void vrms_losses_add_answer(json_t *vm, const json_t *loss, json_int_t zero_ms)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(signs); i++) {
		struct vrms_format key =
		    key_of(i, vrms_field_text(vm, "to"), vrms_field_text(vm, "name"));
		const json_t *answer = vrms_field_inner(loss, "answers", key.text);
		json_int_t answered_ms = vrms_field_int(answer, "after_ms") - zero_ms;

		if (answer != NULL && answered_ms >= vrms_field_int(vm, "down_ms")) {
			vrms_field_set_int(vm, "answered_ms", answered_ms);
			vrms_field_set_text(vm, "answered_by", signs[i].name);
		}
	}
}

struct vrms_format vrms_losses_describe_outage(const json_t *vm)
{
	const json_t *awaited = json_object_get(vm, "waited_for");
	struct vrms_format start = vrms_format("%.2f s%s%s", vrms_field_real(vm, "down_ms") / 1000,
					       awaited != NULL ? ", waited for " : "",
					       vrms_format_list(awaited, NAMES_SHOWN).text);

	if (!vrms_field_has(vm, "answered_ms")) {
		return vrms_format("down for %s, plus the guest's boot", start.text);
	}
	return vrms_format("down for %.2f s until %s (started after %s)",
			   vrms_field_real(vm, "answered_ms") / 1000,
			   vrms_field_is(vm, "answered_by", "ready") ? "it was ready"
								     : "its agent answered",
			   start.text);
}
